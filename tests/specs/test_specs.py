"""Tests that every shipped spec meets its expectations, with exactly the recorded state counts.

To record a new check, run `pytest tests/specs -m "" -k NAME --update-golden`.
"""

import json
import math
import re
from collections.abc import Mapping
from itertools import takewhile
from typing import Any

import pytest

import dscheck
from dscheck.model_checking import pipeline
from dscheck.report.serialization.reports import report_as_json, report_from_json
from dscheck.results.verdict import FileResult, Outcome, Report
from tests.support.fixtures.spec_counts import COUNTS, SPECS, row, rows, run_check
from tests.support.fixtures.tiered_cases import slow_except

pytestmark = pytest.mark.second_tier

NAMES = sorted(path.stem for path in SPECS.glob("*.dsc"))
BLOCKS = [(name, block) for name in NAMES for block, _ in pipeline.block_names(SPECS / f"{name}.dsc")]
CHECKS = [
    (name, check)
    for name in NAMES
    for check, _ in pipeline.check_names(SPECS / f"{name}.dsc")
    if (name, check) not in BLOCKS
]
SMALL = 150  # Checks of up to this many states are in the second tier, and suit the slow reference engine.
LARGE = 30_000  # Checks of this many states or more are always slow.

# Published message costs, as (spec, check, bound).
MESSAGE_COSTS = [
    ("centralized_lock", "two", "cost"),
    ("centralized_lock", "three", "cost"),
    ("ricart_agrawala", "two", "cost"),
    ("ricart_agrawala", "three", "cost"),
    ("lamport_mutex", "two", "cost"),
    ("bully", "synchronous[N=3]", "best"),
    ("bully", "synchronous[N=4]", "best"),
    ("bully", "synchronous[N=3]", "worst"),
    ("bully", "synchronous[N=4]", "worst"),
    ("chang_roberts", "worst_ring[N=5]", "most"),
    ("chang_roberts", "best_ring[N=5]", "most"),
    ("chang_roberts", "best_ring[N=5]", "least"),
    ("ring_election", "three", "cost"),
    ("ring_election", "four", "cost"),
]


def states_on_record(name: str, check: str) -> float:
    """Return the recorded size of a check, or infinity if it is unknown."""
    return rows(name).get(check, {}).get("states", math.inf)


def write_rows(name: str, table: Mapping[str, Any]) -> None:
    """Write the rows of one spec, in the order of its checks; those of checks that it no longer has are dropped."""
    ordered = {check: table[check] for owner, check in CHECKS if owner == name and check in table}
    lines = ",\n".join(f"  {json.dumps(check)}: {json.dumps(values)}" for check, values in ordered.items())
    (COUNTS / f"{name}.json").write_text(f"{{\n{lines}\n}}\n", "utf-8")


def tier_of(name: str, check: str) -> list[pytest.MarkDecorator]:
    """Mark a check as slow, unless it is small, or the smallest of its spec that has its outcome.

    A check without a record is not slow, so that it is reported.
    """
    table = rows(name)
    if check not in table or table[check]["states"] <= SMALL:
        return []
    alike = [other for other in table if table[other]["outcome"] == table[check]["outcome"]]
    is_smallest = check == min(alike, key=lambda other: table[other]["states"])
    return [] if is_smallest and table[check]["states"] < LARGE else [pytest.mark.slow]


@pytest.mark.parametrize(("name", "check"), [pytest.param(*check, marks=tier_of(*check)) for check in CHECKS])
def test_check_is_met_with_the_recorded_counts(name: str, check: str, request: pytest.FixtureRequest) -> None:
    result = run_check(name, check)
    assert result.met, result.reason
    assert [caution.text for caution in result.warnings if caution.kind in {"doubt", "vacuity"}] == []
    if request.config.getoption("--update-golden"):
        write_rows(name, {**rows(name), check: row(result)})
    assert row(result) == rows(name).get(check), f"counts/{name}.json says otherwise, or nothing, of {check}"
    report = Report("", (FileResult(name, "", None, (result,)),))
    assert report_from_json(report_as_json(report), "saved.json") == report


@pytest.mark.parametrize("name", dict(BLOCKS))
def test_block_results_round_trip(name: str) -> None:
    report = dscheck.check(SPECS / f"{name}.dsc", checks=[block for owner, block in BLOCKS if owner == name])
    assert report.blocks
    assert report_from_json(report_as_json(report), "saved.json") == report


def test_recorded_counts_have_no_stale_row() -> None:
    recorded = {(file.stem, check) for file in COUNTS.glob("*.json") for check in rows(file.stem)}
    assert recorded - set(CHECKS) == set()


# A parameterized proof explores larger instances than the one whose counts it reports.
SMALL_CHECKS = [check for check in CHECKS if states_on_record(*check) <= SMALL and not check[1].startswith("all")]
QUICK_CHECKS = (
    "bank_account-small", "bully-torn", "bully-recovery", "byzantine_generals-four", "causal_broadcast-fifo_channels",
    "chang_roberts-two_winners", "clock_ids-too_soon", "commit_wait-drift_tie", "dotted_version_vectors-dotted",
    "ewd998-uncounted", "heartbeat-tie", "hybrid_clocks-physical", "lamport_mutex-crash", "paxos-keeps_to_its_own",
    "peterson-stays", "ricart_agrawala-lossy", "selfish_mining-forks", "two_phase_commit-overtaken",
)  # fmt: skip


@pytest.mark.sampled(5)
@pytest.mark.may_skip
@pytest.mark.parametrize(
    ("name", "check"), slow_except(QUICK_CHECKS, {"-".join(check): check for check in SMALL_CHECKS})
)
def test_the_reference_semantics_gives_the_same_counts(name: str, check: str) -> None:
    if any(
        note.startswith(("convex hull", "zone inclusion", "timestamp ranks")) for note in run_check(name, check).notes
    ):
        pytest.skip("the recorded counts are those of merged zones or ranks")
    assert row(run_check(name, check, "definition")) == rows(name)[check]


def test_each_spec_names_its_reference() -> None:
    """The comment below the first line says who, where and when."""
    for name in NAMES:
        lines = (SPECS / f"{name}.dsc").read_text("utf-8").splitlines()
        first = next(number for number, line in enumerate(lines) if line.startswith("protocol "))
        comment = takewhile(lambda line: line.startswith("#"), lines[first + 1 :])
        assert re.search(r"\b(19|20)\d\d\b", " ".join(comment)), name


def test_each_spec_has_passing_and_failing_checks() -> None:
    """A spec that only ever holds does not show that its properties could fail."""
    for name in sorted({name for name, _ in CHECKS}):
        outcomes = {values["outcome"] for values in rows(name).values()}
        assert Outcome.HOLDS in outcomes, name
        assert outcomes & {Outcome.VIOLATED, Outcome.DEADLOCK}, name


@pytest.mark.parametrize(("name", "check", "bound"), MESSAGE_COSTS)
def test_a_message_cost_holds_and_is_tight(name: str, check: str, bound: str) -> None:
    found = {prop.name: prop.outcome for prop in run_check(name, check).properties}
    assert found[bound] is Outcome.HOLDS
    assert found[f"tight {bound}"] is Outcome.HOLDS


@pytest.mark.slow
def test_no_fault_overflows_the_tokens_of_the_elected_lock() -> None:
    (table,) = dscheck.sweep(SPECS / "election_with_lock.dsc", constants={"N": 2}, timeout=120).tables
    cells = [cell for row in table.rows for cell in row.properties]
    assert {cell.outcome for cell in cells if cell.kind == "failure"} == {Outcome.HOLDS}
