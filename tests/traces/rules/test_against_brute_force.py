"""Compares the verdicts of generated rules with their truth in every interleaving of a generated trace."""

import random
from collections import Counter
from itertools import islice
from pathlib import Path

import pytest

import dscheck
from dscheck.traces.rules.evaluating import trees
from tests.support.fixtures.sweeps import further_seeds
from tests.support.oracles.rule_formulas import SECOND, Formulas, generated_trace, interleavings, truths

MAX_ORDERS = 200


def compare(seed: int, folder: Path, formula: tuple[str, str] | None = None) -> str:
    chance = random.Random(seed)
    while True:
        events, skew = generated_trace(chance)
        orders = list(islice(interleavings(events, skew), MAX_ORDERS + 1))
        if len(orders) * len(events) <= 2 * MAX_ORDERS:
            break
    rule, code = formula or Formulas(chance, is_timed="ts" in events[0]).quantified([], 3)
    (folder / "rules.dsc").write_text(f"optional event p\noptional event q\nrule generated: {rule}\n", "utf-8")
    header = {"format": "dscheck-trace/1", "clock": {"unit": "ms", "skew": skew}}
    report = dscheck.verify([header, *events], rules=folder / "rules.dsc")
    assert not report.errors, (seed, rule, report.errors)
    (finding,) = report.traces[0].findings
    expected = truths(code, events, orders, skew, chance)
    if finding.cause == "vacuous" or finding.outcome == "accepted":
        assert expected == {True}, (seed, rule)
    elif finding.outcome == "rejected":
        assert expected == {False}, (seed, rule)
    else:
        if finding.cause == "setup":
            assert "may be empty" in finding.reason or "may be 0" in finding.reason, (seed, rule, finding.reason)
            return "undefined"
        assert len(orders) > 1 or (".ts" in rule and (skew or ".due" in rule)), (seed, rule, finding.reason)
        return "unknown" if len(expected) > 1 else "unknown without need"
    return "rejected by cases" if "in every order" in finding.reason else finding.outcome.value


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(20), *further_seeds(20, 632)], ids=len)
def test_verdicts_agree_with_all_interleavings(seeds: range, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    outcomes: Counter[str] = Counter()
    for seed in seeds:
        monkeypatch.setattr(trees, "FANOUT", 2 + seed % 3)  # Short traces then have trees of several levels.
        monkeypatch.setattr("dscheck.traces.rules.evaluating.neighbours.MAX_CANDIDATES", 2 if seed % 5 == 0 else 32)
        outcomes[compare(seed, tmp_path)] += 1
    print(outcomes)
    assert min(outcomes["accepted"], outcomes["rejected"]) > len(seeds) // 5
    assert outcomes["unknown without need"] < len(seeds) // 10


BEFORE = "position[{}['at']] < position[{}['at']]".format
TIES = [
    (
        "forall s in p: count(a in p if a -> s) - count(f in q if f -> s) < 2",
        f"all(sum({BEFORE('a', 's')} for a in p) - sum({BEFORE('f', 's')} for f in q) < 2 for s in p)",
    ),
    (
        "forall b in events: forall a in previous(b, events, k): a.action != b.action",
        "all(a['action'] != b['action'] for b in events for a in neighbours('previous', b, events, ['k'], position))",
    ),
    (
        "forall a in p: exists b in next(a, events): b.n != a.n",
        "all(any(n(b) != n(a) for b in neighbours('next', a, events, [], position)) for a in p)",
    ),
]


@pytest.mark.sampled(1)
@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(40, 65), pytest.param(range(200), marks=pytest.mark.slow)], ids=len)
@pytest.mark.parametrize("formula", TIES, ids=["count", "previous", "next"])
def test_verdicts_by_cases_agree_with_all_interleavings(formula: tuple[str, str], seeds: range, tmp_path: Path) -> None:
    outcomes = Counter(compare(seed, tmp_path, formula) for seed in seeds)
    print(outcomes)
    assert outcomes["rejected by cases"]


def test_dates_are_not_blamed_for_a_comparison_with_an_absent_event(tmp_path: Path) -> None:
    rule = "max(b.n for b in q if exists a in p: a.due <= b.due) == 1"
    (tmp_path / "rules.dsc").write_text(f"optional event p\noptional event q\nrule r: {rule}\n", "utf-8")
    report = dscheck.verify([{"node": "a", "action": "p", "due": f"{SECOND}Z"}], rules=tmp_path / "rules.dsc")
    (finding,) = report.traces[0].findings
    assert finding.outcome == "unknown"
    assert "default = 0" in finding.reason
