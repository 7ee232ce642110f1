"""A report keeps the attributes of its texts, and one that was saved without the newer keys recovers them."""

import json
from dataclasses import replace

import pytest

import dscheck
from dscheck.report.serialization.marks import CHECK_MARKS, REASON_MARKS
from dscheck.report.serialization.reports import report_as_json, report_from_json
from dscheck.results.counterexample import Reason
from dscheck.results.marked_text import (
    Basis,
    Bindings,
    CheckReason,
    CommandAdvice,
    DatedTruth,
    IdleStatus,
    SolverRefutation,
    UnfairStatus,
)
from tests.support.fixtures.sample_reports import SAMPLES

HISTORY = "0 :invoke :write 1\n0 :ok :write 1\n2 :invoke :write 2\n" + "".join(
    f"1 :invoke :read nil\n1 :ok :read {value}\n" for value in (2, 1)
)
OVERLAP = """2024-05-01T10:00:01Z INFO locked node=a hold=true lock=L
2024-05-01T10:00:12Z INFO locked node=b hold=true lock=L
2024-05-01T10:00:23Z INFO unlocked node=a hold=false lock=L
2024-05-01T10:00:34Z INFO unlocked node=b hold=false lock=L
"""
OUTAGE = """protocol Outage
process Server:
    action serve: pass
faults:
    crash up to 1 of Server
invariant running: up(Server)
scenario outage:
    Server crashes
check after: from outage expect holds
"""


def assert_is_recovered(report, keys):
    def without_keys(item):
        kept = {"starts_from"} if "counterexamples" in item else set()  # A check has always named its scenario.
        return {key: value for key, value in item.items() if key not in keys - kept}

    saved = report_as_json(report)
    older = json.loads(saved, object_hook=without_keys)
    assert older != json.loads(saved)
    del older["revision"]
    assert report_as_json(report_from_json(json.dumps(older), "older.json")) == saved


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("log", "keys"), [(HISTORY, {"operation"}), (OVERLAP, {"offset", "position"})], ids=["history", "overlap"]
)
def test_keys_of_witnesses_are_recovered(log, keys, tmp_path):
    (tmp_path / "run.log").write_text(log, "utf-8")
    assert_is_recovered(dscheck.verify(tmp_path / "run.log"), keys)


def test_scenario_of_a_run_is_recovered():
    assert_is_recovered(dscheck.check_text(OUTAGE), {"starts_from"})


STOPS_EARLY = """protocol StopsEarly
process A:
    var x: 0..1 = 0
    action go when x == 0: x = 1
eventually moved: A.x == 1
final: true
"""


def test_attributes_of_texts_are_recovered():
    assert_is_recovered(dscheck.check_text(STOPS_EARLY), {*CHECK_MARKS, *REASON_MARKS})


def described(text):
    """Return the class and the attributes of a string, which its equality ignores."""
    return type(text), text, [getattr(text, name) for name in getattr(text, "__slots__", ())]


def texts_of(report):
    (check,) = report.checks
    (run,) = check.counterexamples
    reasons = (text for one in run.why for text in (one.text, one.value))
    return [*map(described, (check.reason, check.advice, *check.notes, *reasons, *(one.value for one in run.fairness)))]


def with_texts(values, bindings, **texts):
    (file,) = SAMPLES["broken"].files
    check = file.checks[0]
    why = tuple(Reason(bindings, value) for value in values)
    run = replace(check.counterexamples[0], why=why, fairness=why, loop_from=0)
    return replace(SAMPLES["broken"], files=(replace(file, checks=(replace(check, counterexamples=(run,), **texts),)),))


REWORDED = with_texts(
    (DatedTruth("a"), UnfairStatus("b"), IdleStatus("c; d", "e; f"), IdleStatus("g; h"), "i"),
    Bindings("j"),
    reason=CheckReason("k", "mutex", Basis.HISTORIES, 3, is_out_of_memory=True),
    notes=("l", SolverRefutation("m")),
    advice=CommandAdvice("n"),
)
MISLEADING = with_texts(
    ("false alarm", "not fair", "never enabled here"),
    "for ever",
    reason=CheckReason("the search was exhaustive"),
    notes=("a SAT solver found a counterexample",),
    advice="dscheck is slow here",
)


@pytest.mark.parametrize("report", [REWORDED, MISLEADING], ids=["reworded", "misleading"])
def test_saved_attributes_do_not_depend_on_the_wording(report):
    assert texts_of(report_from_json(report_as_json(report), "saved.json")) == texts_of(report)
