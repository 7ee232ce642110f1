"""When a second reading of a run, another split of its log or an option may change its verdict."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from dscheck.traces.account import Cause, Doubt
from dscheck.traces.checks import CONFORMANCE, replicated_log
from dscheck.traces.checks.evidence import INPUT
from dscheck.traces.checks.replayed_times import CACHED_TEST
from dscheck.traces.finding import EXAMINES_END, MISSING_FIELD
from dscheck.traces.options import VerifyOptions
from dscheck.traces.runner.cached_tests import with_true_times
from dscheck.traces.runner.delimited_runs import IDLE, among_several_files, with_possible_runs, without_idle_checks
from dscheck.traces.runner.stacks import result_of_stack
from dscheck.traces.runner.two_times import confirmed_by_logger
from dscheck.traces.runner.unexamined_options import unless_end_is_unexamined, unless_time_is_unexamined
from dscheck.traces.verdict import TraceReport, Unreadable
from tests.support.fixtures.bare_results import ACCEPTED, REJECTED, UNKNOWN, finding, result, skipped

OTHER = finding("accepted", "causality")
CACHED = finding("unknown", kind=CACHED_TEST)
DAMAGED = finding("unknown", INPUT, kind="damaged")
UNFINISHED = finding("unknown", cause=Cause.UNFINISHED)
VACUOUS = finding("unknown", cause=Cause.VACUOUS)


def report(*results, **fields):
    return TraceReport("", results, **fields)


@pytest.mark.parametrize(
    ("first", "second", "outcome"),
    [
        (CACHED, result(ACCEPTED), "accepted"),
        (CACHED, result(skipped(reason=IDLE)), "accepted"),
        (CACHED, result(REJECTED, DAMAGED), "rejected"),
        (CACHED, result(ACCEPTED, DAMAGED), "unknown"),
        (CACHED, result(ACCEPTED, events=8), "unknown"),
        (CACHED, result(ACCEPTED, name="another run"), "unknown"),
        (CACHED, result(skipped()), "unknown"),
        (CACHED, result(OTHER), "unknown"),
        (UNKNOWN, result(ACCEPTED), "unknown"),
    ],
)
def test_the_true_times_decide_only_what_a_cached_test_has_withheld(first, second, outcome):
    (completed,) = with_true_times(report(result(OTHER, first)), report(second)).traces
    assert completed.outcome == outcome


def test_failures_of_the_reading_by_true_times_are_kept():
    fault = Unreadable("run.log", 0, "internal error", is_fault=True)
    again = report(result(ACCEPTED), result(REJECTED, name="with subtests"), errors=(fault,), interrupted=True)
    completed = with_true_times(report(result(CACHED)), again)
    assert [one.outcome for one in completed.traces] == ["accepted", "rejected"]
    assert (completed.errors, completed.interrupted) == ((fault,), True)


@pytest.mark.parametrize(
    ("by_logger", "outcome"),
    [(ACCEPTED, "accepted"), (UNKNOWN, "accepted"), (REJECTED, "unknown"), (UNFINISHED, "unknown")],
)
def test_the_times_of_the_logger_may_contradict_a_counter(by_logger, outcome):
    assert confirmed_by_logger(result(ACCEPTED), result(by_logger), "time").outcome == outcome


@pytest.mark.parametrize(
    ("other", "with_finished", "with_durations"),
    [
        (OTHER, "unknown", "unknown"),
        (finding("accepted", CONFORMANCE), "accepted", "accepted"),
        (finding("accepted", replicated_log.CHECK), "accepted", "unknown"),
        (finding("accepted", "rule", data={EXAMINES_END: True}), "accepted", "unknown"),
        (skipped(replicated_log.CHECK, IDLE), "accepted", "unknown"),
        (skipped(replicated_log.CHECK), "unknown", "unknown"),
        (skipped(CONFORMANCE, IDLE), "unknown", "unknown"),
    ],
)
def test_an_option_needs_a_check_that_examines_its_subject(other, with_finished, with_durations):
    accepted = result(ACCEPTED, other)
    options = VerifyOptions(finished=True, check_durations=True)
    assert unless_end_is_unexamined(accepted, options).outcome == with_finished
    assert unless_time_is_unexamined(accepted, options).outcome == with_durations


@pytest.mark.parametrize(
    ("alone", "together", "outcomes"),
    [
        (ACCEPTED, ACCEPTED, ["accepted"]),
        (ACCEPTED, UNKNOWN, ["accepted"]),
        (ACCEPTED, REJECTED, ["accepted", "unknown"]),
        (ACCEPTED, UNFINISHED, ["accepted", "unknown"]),
        (REJECTED, ACCEPTED, ["unknown"]),
        (REJECTED, REJECTED, ["rejected"]),
    ],
)
def test_a_subtest_may_continue_the_run_of_its_parent(alone, together, outcomes):
    with_subtests = SimpleNamespace(test="TestElection", members=["run"])
    reviewed = with_possible_runs([result(alone)], [(with_subtests, result(together, name="both"))], "=== RUN")
    assert [one.outcome for one in reviewed] == outcomes


@pytest.mark.parametrize(
    ("alone", "nodes", "outcome"), [(ACCEPTED, 2, "unknown"), (REJECTED, 1, "unknown"), (REJECTED, 2, "rejected")]
)
def test_a_delimited_run_may_span_several_files(alone, nodes, outcome):
    assert among_several_files(result(alone, nodes=nodes)).outcome == outcome


@pytest.mark.parametrize(
    ("here", "elsewhere", "outcome"),
    [
        (VACUOUS, ACCEPTED, "accepted"),
        (replace(VACUOUS, check=INPUT, kind=MISSING_FIELD), ACCEPTED, "accepted"),
        (replace(VACUOUS, check=INPUT), DAMAGED, "unknown"),
        (VACUOUS, VACUOUS, "unknown"),
        (VACUOUS, skipped(), "unknown"),
        (UNKNOWN, ACCEPTED, "unknown"),
    ],
)
def test_a_check_may_be_idle_in_one_part_if_it_examines_another(here, elsewhere, outcome):
    results = [result(OTHER, here), result(OTHER, elsewhere, name="next")]
    assert next(without_idle_checks(results, {"run", "next"})).outcome == outcome
    assert next(without_idle_checks(results, set())).outcome == "unknown"


UNREADABLE = Doubt(Cause.UNREADABLE, "A line is damaged.", "Correct it.")


@pytest.mark.parametrize(
    ("system", "unparsed", "own", "outcome"),
    [
        ("etcd", (), result(VACUOUS), "accepted"),
        ("etcd", (), result(REJECTED), "rejected"),
        ("etcd", (), result(UNKNOWN), "unknown"),
        ("etcd", (), result(VACUOUS, asked=("lease",)), "unknown"),
        ("etcd", (UNREADABLE,), result(VACUOUS), "unknown"),
        ("", (), result(VACUOUS), "unknown"),
    ],
)
def test_only_a_known_system_without_elections_is_omitted_from_a_stack(system, unparsed, own, outcome):
    edges = SimpleNamespace(reading="")
    traces = [SimpleNamespace(system=name, unparsed=unparsed, edges=edges) for name in ("", system)]
    assert result_of_stack(traces, [result(ACCEPTED), own]).outcome == outcome
