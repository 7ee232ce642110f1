"""A violation is marked as irreparable only if it remains in every longer log."""

import random
from collections import Counter
from pathlib import Path

import pytest

import dscheck
from dscheck.traces.finding import IRREPARABLE
from tests.support.fixtures.sweeps import further_seeds
from tests.support.oracles.rule_formulas import Formulas, generated_trace, truths
from tests.support.rule_logs import verified

EVENTS = """
event ask = "{node} asks {id}"
optional event ack = "{node} acks {id}"
optional event stopped = "over"
"""
ASKS = "@1 a asks 1 ; @2 b asks 1"
RULES = Path(__file__).parents[3] / "specs/rules"


def marks(report) -> dict[str, bool]:
    """Return whether each rejected rule is marked."""
    assert not report.errors, str(report)
    return {one.check: IRREPARABLE in one.data for one in report.traces[0].findings if one.outcome == "rejected"}


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("rule", "log", "is_irreparable"),
    [
        ("forall a, b in ask: a.id == b.id implies a.node == b.node", ASKS, True),
        ("forall a in ask: exists k in ack: k.id == a.id", ASKS, False),
        ("forall a in ask: exists k in ack: k.id == a.id and k -> a", ASKS, True),
        ("forall a in ask: exists k in ack: not (a -> k)", ASKS, True),
        ("forall a in ask: exists k in ack: a -> k", ASKS, False),
        ("forall a in ask: exists k in ack: k -> a or k.id == 1", ASKS, False),
        ("forall a in ask: exists k in ack: exists b in ask: k -> b and b -> a", ASKS, True),
        ("forall a in ask: exists k in ack: exists b in ask: k -> b", ASKS, False),
        ("forall a in ask: previous(a, ack) != {}", ASKS, True),
        ("forall a in ask: next(a, ack) != {}", ASKS, False),
        ("forall a in ask: forall b in next(a, ask): a.node == b.node", ASKS, True),
        ("forall a in ask: forall b in next(a, {e for e in ask if next(e, ack) == {}}): a.id != b.id", ASKS, False),
        ('forall a in ask: a.node == "a" or next(a, ack) != {}', ASKS, False),
        ('forall a in ask: a.node == "a" and next(a, ack) != {}', ASKS, True),
        ("len(ask) < 2", ASKS, True),
        ("len(ask) > 2", ASKS, False),
        ("len(ask) == 1", ASKS, True),
        ("len(ask) == 3", ASKS, False),
        ("len(ask) != 2", ASKS, False),
        ("len(ask) <= len(ack)", ASKS, False),
        ("len(ask) - len(ack) <= 0", ASKS, False),
        ("2 * len(ask) + 1 < 4", ASKS, True),
        ("-2 * len(ask) < -5", ASKS, False),
        ("len(ask) / 2 < 1", ASKS, True),
        ("2 / len(ask) < 1", ASKS, False),
        ("count(a, b in ask if a != b) < 1", ASKS, True),
        ("sum(a.id for a in ask) < 2", ASKS, False),
        ("len(ask) * len(ack) > 1", ASKS, False),
        ("2 == len(ask) + 1 - len(ack)", ASKS, False),
        ("3 == len(ask)", ASKS, False),
        ("len(ack) + 1 > 1", ASKS, False),
        ("sum(sum(b.id for b in ask if b -> a) for a in ask) < 1", ASKS, False),
        ("forall a in ask: sum(1 for b in ask if b -> a and next(b, ack) != {}) > 0", ASKS, False),
        ('forall a in ask: sum(len(ack) for b in ask if b -> a) > 0 or a.node == "a"', ASKS, False),
        ("len({a.id for a in ask}) > 9 and len({a.id for a in ask}) < 1", "@1 a asks 1.1 ; @2 a asks 1.10", False),
        ("sum(a.id for a in ask) > 5", ASKS, False),
        ("max(a.id for a in ask) < 1", ASKS, True),
        ("max(a.id for a in ask) > 1", ASKS, False),
        ("min(a.id for a in ask) > 1", ASKS, True),
        ("max(k.id for k in ack, default = 9) < 5", ASKS, False),
        ("forall a in ask: sum(b.id for b in ask if b -> a) > 5", ASKS, True),
        ("forall a in ask: remaining(a) > 5s", ASKS, False),
        ("forall a in ask: not cut_short(a, 2s, stopped)", "@1 a asks 1 ; @8 b asks 1 ; @9 over", False),
        ("forall a in ask: has_ended(stopped) or a.id == 2", ASKS, False),
        ("has_ended(stopped) implies len(ask) < 2", f"{ASKS} ; @3 over", False),
        ("forall a in ask: as_node(a.id) == a.node", "@1 n1 asks 2", False),
        ("forall a in ask: forall k in ack: a.id != k.id", "@1 a asks 1.1 ; @2 a acks 1.10", False),
    ],
)
def test_forms(rule, log, is_irreparable, tmp_path):
    assert marks(verified(tmp_path, f"{EVENTS}rule r: {rule}", log, order="total")) == {"r": is_irreparable}


def test_a_log_without_a_declared_order_has_no_mark(tmp_path):
    assert marks(verified(tmp_path, f"{EVENTS}rule r: len(ask) < 2", ASKS)) == {"r": False}


def test_the_irreparable_offender_is_explained(tmp_path):
    rule = 'rule r: forall a in ask: a.node == "a" and next(a, ack) != {}'
    (finding,) = verified(tmp_path, EVENTS + rule, ASKS, order="total").traces[0].findings
    assert finding.events[0].place.line == 2


REPLICAS = "replica 1 starts up ; replica 2 starts up ; replica 1 applies x at index 1"
SERVERS = "server 1 starts ; server 2 starts ; server 3 starts ; server 1 stands in term 1 ; server 2 stands in term 1"
VOTE = "server 3 votes for {} in term 1, last entry 0 of term 0"
WINS = "server 1 wins term 1 ; server 2 wins term 1 ; server 1 counts the vote of 3 in term 1"
COMMIT = "server 2 stores up to 1 in term 1 ; server 1 commits up to 2 in term 1"
APPLIES = "server 1 applies x at index 1 ; server 2 applies y at index 1"
ELECTED = "node {0} starts up ; node {0} becomes the leader in term 1"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("name", "log", "expected"),
    [
        ("election", f"{ELECTED.format(1)} ; {ELECTED.format(2)}", {"one_per_term": True, "one_leader": False}),
        (
            "replication",
            f"{REPLICAS} ; replica 1 applies x at index 2 ; write y is acknowledged",
            {"once": True, "copied_first": True, "everywhere": False},
        ),
        (
            "raft",
            f"{SERVERS} ; {VOTE.format(1)} ; {WINS} ; {COMMIT} ; {APPLIES}",
            {"one_leader": True, "elected": True, "same_command": True, "stored_first": True}
            | {"counted_majority": False},
        ),
    ],
    ids=["election", "replication", "raft"],
)
def test_shipped_safety_rules(name, log, expected, tmp_path):
    rules = (RULES / f"{name}_rules.dsc").read_text("utf-8")
    assert marks(verified(tmp_path, rules, log, order="total", finished=name != "raft")) == expected


def compare(seed: int, folder: Path) -> str:
    """Check a random rule on a prefix of a log, and if that is marked, evaluate it in Python on longer logs."""
    chance = random.Random(seed)
    events, _ = generated_trace(chance)
    rule, code = Formulas(chance, is_timed="ts" in events[0]).quantified([], 3)
    (folder / "rules.dsc").write_text(f"optional event p\noptional event q\nrule r: {rule}\n", "utf-8")
    prefix = events[: chance.randint(1, 6)]
    header = {"format": "dscheck-trace/1", "order": "total", "clock": {"unit": "ms", "skew": 0}}
    mark = marks(dscheck.verify([header, *prefix], rules=folder / "rules.dsc")).get("r")
    if not mark:
        return "other" if mark is None else "reparable"
    for _ in range(30):
        longer = list(prefix)
        for event in generated_trace(chance)[0][: chance.randint(0, 6)]:
            longer.append(event | {"at": len(longer), "ts": prefix[-1].get("ts", 0) + len(longer)})
        assert truths(code, longer, [list(range(len(longer)))], 0, chance) == {False}, (seed, rule)
    return "irreparable"


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(20), *further_seeds(20, 600)], ids=len)
def test_marked_violations_remain_in_random_extensions(seeds, tmp_path):
    outcomes = Counter(compare(seed, tmp_path) for seed in seeds)
    print(outcomes)
    assert min(outcomes["irreparable"], outcomes["reparable"]) >= len(seeds) // 20
