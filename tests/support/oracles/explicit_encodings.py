"""Compares quorums and unbounded duplication in a generated protocol with encodings that count explicitly."""

import pytest

from dscheck import Outcome
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.oracles.unreduced_search import systems
from tests.support.oracles.voting import (
    by_dscheck,
    by_the_oracle,
    by_the_oracle_in_order,
    handlers_of,
    text_of,
    with_tallies,
)

ORDERS = ["unordered", "fifo"]
BYZANTINE = "faults: byzantine up to 1 of Node\n"
PROPERTIES = """
invariant same: forall p, q in honest(Node): p.phase < 2 or q.phase < 2 or p.x == q.x
invariant ends: quiet implies all(p.phase > 1 for p in honest(Node))
final: any(p.phase > 1 for p in honest(Node))
"""
PROGRESS = """
eventually goes_on for p in honest(Node): p.phase > 1
eventually always rests for p in honest(Node): p.phase != 2 or p.x == 1
"""


def ending(handlers):
    """Make each handler run only once, so that queues stay short."""
    return [handler._replace(after=handler.before + 1) for handler in handlers]


def outcomes(text):
    """Check each property separately, because a search ends at its first violation."""
    checks = "".join(
        f"check {name}: only = {name}, deadlock = false expect holds\n" for name in ("same", "ends", "goes_on", "rests")
    )
    return [
        explore_system(system).outcomes for system in systems(text + checks + "check stuck: only = {} expect holds\n")
    ]


def assert_same_states_as_tallies(seed, order):
    handlers = ending(handlers_of(seed)) if order == "fifo" else handlers_of(seed)
    wanted = (by_the_oracle_in_order if order == "fifo" else by_the_oracle)(handlers, 2, 1)
    for properties in ("final: true", PROPERTIES):
        text = text_of(handlers, BYZANTINE + properties, network=f"order {order}\n    duplicate")
        found = by_dscheck(*systems(text), most=50_000)
        if found is None and properties == PROPERTIES:
            pytest.skip("the encoding that tracks new votes has too many states for a search in Python")
        assert found == wanted


def assert_same_as_counted_duplication(seed, order):
    handlers = ending(handlers_of(seed, quorums=False))
    networks = [f"order {order}\n    duplicate{most}" for most in ("", " up to 4")]
    free, counted = (by_dscheck(*systems(text_of(handlers, network=network))) for network in networks)
    assert free is not None
    assert free == counted
    sent_once = [handler._replace(sends=None) if at else handler for at, handler in enumerate(handlers)]
    late = (PROPERTIES + PROGRESS).replace("phase > 1", f"phase > {1 + seed % 2}")
    free, counted = (
        outcomes(text_of(sent_once, late, size=1 + seed // 2 % 2, network=network)) for network in networks
    )
    assert free == counted


def assert_same_fairness_as_tallies(seed, order):
    handlers = [handler._replace(threshold=handler.threshold or 1, each=False) for handler in ending(handlers_of(seed))]
    loss, faults = [("", ""), ("", BYZANTINE), ("\n    loss up to 2", "")][seed % 3]
    text = text_of(handlers, faults + PROPERTIES + PROGRESS, network=f"order {order}\n    duplicate{loss}")
    text = text.replace("begin(v in 0..1)", f"begin(v in 0..{seed % 2})")
    for ours, by_hand in zip(outcomes(text), outcomes(with_tallies(text)), strict=True):
        # A tally keeps a lie, and then owes it to the next handler too.
        assert ours == by_hand or (faults and Outcome.VIOLATED not in by_hand.values())
