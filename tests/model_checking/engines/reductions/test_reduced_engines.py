"""Every engine prunes the same states, with any reductions, store and number of workers."""

from itertools import combinations

import pytest

from dscheck.base.options import REDUCTIONS, STORES, ZONE_REDUCTIONS, Limits, NativeOptions
from dscheck.base.property_kinds import Claim
from dscheck.model_checking.engines.strategy import explore_system, first_search
from tests.support.fixtures.native import PEERS, ROOT
from tests.support.fixtures.reducible_specs import TWO_SETS, ricart_agrawala
from tests.support.generators import protocols as generator
from tests.support.generators.racing_protocols import racing_protocol
from tests.support.oracles.unreduced_search import compared, random_protocol, systems

pytestmark = pytest.mark.second_tier

WAYS = [
    {"engine": "reference"},
    *({"engine": "native", "native": NativeOptions(workers=2, store=store)} for store in STORES),
    {"engine": "definition"},
]
UNTIMED = [name for name in REDUCTIONS if name not in {"ranks", *ZONE_REDUCTIONS}]
COMBINATIONS = [",".join(member) for many in range(len(UNTIMED)) for member in combinations(UNTIMED, many + 1)]
POINTING = """protocol Pointing
process Node[5] KIND:
    var target: Node? = none
    action point(q in others) when target == none and pointing < 3:
        target = q, pointing += 1
shared var pointing: 0..3 = 0
final: true
invariant no_pair: forall p, q in Node: not (p.target == q and q.target == p and pointing == 3)
"""


def counts(found):
    return found.statistics.states, found.statistics.transitions, found.statistics.depth


def agree(system, reduce, ways):
    """Compare the engines, and return whether the reductions removed any state."""
    whole, less = compared(system, reduce, native=NativeOptions(workers=1))
    for way in ways:
        _, found = compared(system, reduce, **way)
        assert (found.engine, counts(found)) == (way["engine"], counts(less))
    return less.statistics.states < whole.statistics.states


def central_lock(clients):
    return systems((PEERS / "central.dsc").read_text("utf-8").replace("= 3 in", f"= {clients} in"))[0]


@pytest.mark.parametrize(
    "text", [TWO_SETS, POINTING.replace("KIND", ""), POINTING.replace("KIND", "ring")], ids=["few", "many", "ring"]
)
def test_symmetry_reduction(text):
    assert agree(systems(text)[0], "symmetry", WAYS)


def test_partial_order_reduction():
    assert agree(ricart_agrawala(), "order", WAYS[:-1])


@pytest.mark.parametrize("name", ["auto", "reference", "definition", "native"])
def test_a_large_search_is_reduced_automatically(name, monkeypatch):
    monkeypatch.setattr(first_search, "SMALL", 100)
    assert explore_system(central_lock(5), name).statistics.states == 66


def test_several_workers_agree():
    (system,) = systems(POINTING.replace("5] KIND", "7] ring").replace("3", "5"))
    one, four = (explore_system(system, reduce="symmetry", native=NativeOptions(workers=many)) for many in (1, 4))
    assert counts(one) == counts(four)
    assert one.statistics.states == 1 + (7 * 6 + 21 * 6**2 + 35 * 6**3 + 35 * 6**4 + 21 * 6**5) // 7


def is_small(system, most):
    return explore_system(system, reduce="none", limits=Limits(max_states=most, max_depth=100)).statistics.complete


@pytest.mark.slow
@pytest.mark.parametrize("reduce", COMBINATIONS)
@pytest.mark.parametrize("offset", range(0, 25, 5))
def test_generated_protocols(reduce, offset):
    features, first = generator.Features(timers=True, faults=True), 100 * COMBINATIONS.index(reduce)
    for seed in range(first + offset, first + offset + 5):
        generated = generator.random_spec(seed, features)
        for text in (racing_protocol(seed), random_protocol(seed), generated):
            system = systems(text)[0]
            if is_small(system, 1_500):
                agree(system, reduce, WAYS[: 1 if seed % 10 else 2])


@pytest.mark.slow
@pytest.mark.parametrize("spec", sorted((ROOT / "specs").glob("*.dsc")), ids=lambda path: path.stem)
def test_specs(spec):
    for system in systems(spec.read_text("utf-8")):
        if not is_small(system, 5_000):
            continue
        # Only the native engine applies symmetry to liveness. Its verdicts are still compared with an unreduced search.
        if any(prop.claim is Claim.LIVENESS for prop in system.properties):
            agree(system, "values,symmetry", [])
            agree(system, "values", WAYS[:1])
        else:
            agree(system, "values,symmetry", WAYS[:1])
