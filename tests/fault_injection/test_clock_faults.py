"""The fault `clock` in whole runs, its settings, and what the report says about it."""

from contextlib import closing
from unittest.mock import Mock

import pytest

from dscheck.base.diagnostics import UserError
from dscheck.cli.run import parse_verify_options
from dscheck.fault_injection import clocks
from dscheck.fault_injection.clocks import notes_on_clocks, warnings_on_trace_times
from dscheck.fault_injection.faults.kinds import resources_of
from dscheck.fault_injection.judging.verifier import Verifier
from dscheck.fault_injection.messages import Job, RunEnded
from dscheck.fault_injection.processes.resource import Launch
from dscheck.fault_injection.run_file.reading import read_config
from dscheck.run_results.runs import InjectedFault, ProblemKind, RunOutcome
from dscheck.runtime.errors import CompilerProblem
from tests.support.fixtures.run_files import IDLE, NODE, RULES, WORKLOAD, needs_linux, perform, write_run_file

CLOCK = {"kinds": ["clock"]}
OWN_CLOCK = CLOCK | {"commands": {"clock": ["true", "true"]}}
CAPTURED_TIME = RULES + 'optional event stamps = "stamps {ts}"\n'
DECLARED_TIME = RULES + 'optional event stamps = "stamps {t}" as "lock=L hold=true ts={t}"\n'
TIMES = """\
event reads = "reads {time}"
rule true_time: forall a, b in reads: abs(a.time - b.time) < 1000
"""
READER = 'echo "reads $(date +%s)"; echo ready; while :; do echo "reads $(date +%s)"; sleep 0.02; done'


def config_of(folder, rules=RULES, **keys):
    return read_config(write_run_file(folder, rules, **keys), (), Verifier(parse_verify_options))


def report_of(folder, rules=RULES, **keys):
    return perform(write_run_file(folder, rules, **keys), folder / "runs")


@pytest.mark.parametrize(
    ("rules", "keys", "named"),
    [
        (RULES, {"faults": {"skew": "0s"}}, "`skew`"),
        (RULES, {"faults": {"skew": 10}}, "`skew`"),
        (RULES, {"faults": {"skew": "100000h"}}, "`skew`"),
        (RULES, {"skew": "1s"}, "[faults]"),
        (RULES, {"nodes": {"1": NODE, "skew": "1s"}}, "[faults]"),
        (CAPTURED_TIME, {"faults": CLOCK}, "`stamps`"),
        (DECLARED_TIME, {"faults": CLOCK}, "`stamps`"),
    ],
)
def test_bad_setting_is_refused(rules, keys, named, tmp_path):
    with pytest.raises(UserError) as raised:
        config_of(tmp_path, rules, **keys)
    assert named in f"{raised.value} {raised.value.help}"


@pytest.mark.parametrize("faults", [{}, OWN_CLOCK, CLOCK | {"count": 0}])
def test_captured_time_is_allowed_if_no_clock_is_shifted(faults, tmp_path):
    assert "stamps" in config_of(tmp_path, CAPTURED_TIME, faults=faults).events


def test_process_may_be_named_skew(tmp_path):
    config = config_of(tmp_path, nodes={"skew": NODE})
    assert (list(config.nodes), config.faults.skew) == (["skew"], 10)


@pytest.mark.parametrize(("faults", "resources"), [(CLOCK, [clocks.Clocks]), (OWN_CLOCK, []), ({}, [])])
def test_only_the_built_in_kind_needs_the_library(faults, resources, tmp_path):
    assert resources_of(config_of(tmp_path, faults=faults).faults) == resources


@needs_linux
def test_only_victims_get_the_library(tmp_path):
    keys = {"nodes": {"1": NODE, "2": NODE}, "services": {"store": IDLE}, "faults": CLOCK | {"victims": ["1"]}}
    with closing(clocks.Clocks(Job(config_of(tmp_path, **keys), 1, tmp_path), Mock())) as run_clocks:
        for name in ("1", "2", "store"):
            with run_clocks.launching(name, launch := Launch("true", {})):
                assert bool(launch.variables) == (name == "1")


@needs_linux
def test_unshifted_program_ends_the_run(tmp_path, monkeypatch):
    run_clocks = clocks.Clocks(Job(config_of(tmp_path, faults=CLOCK), 1, tmp_path), Mock())
    monkeypatch.setattr(clocks.NodeClock, "unshifted_program", lambda *_: clocks.UnshiftedProgram("a", clocks.STATIC))
    with pytest.raises(RunEnded) as raised:
        run_clocks.restore("1", [])
    run_clocks.close()
    assert raised.value.verdict.outcome is RunOutcome.INVALID


@needs_linux
def test_missing_library_is_refused_before_anything_starts(tmp_path, monkeypatch):
    def load_library(_):
        raise CompilerProblem("no C compiler was found")

    monkeypatch.setattr("dscheck.fault_injection.preloading.load_library", load_library)
    with pytest.raises(UserError, match="no C compiler"):
        report_of(tmp_path, faults=CLOCK)
    assert not (tmp_path / "runs").exists()


def shift(start: float, end: float | None, readings: int = 1) -> InjectedFault:
    return InjectedFault("clock", "1", 1.0, None, 1, start, end, effect=readings)


@pytest.mark.parametrize(
    ("faults", "shifts", "has_note"),
    [
        (CLOCK, [shift(0, 2), shift(1, 3)], True),
        (CLOCK, [shift(0, None), shift(1, 3)], True),
        (CLOCK, [shift(0, 1), shift(2, None)], False),
    ],
)
def test_note_on_two_shifted_clocks(faults, shifts, has_note, tmp_path):
    assert bool(notes_on_clocks(config_of(tmp_path, faults=faults), shifts)) == has_note


@pytest.mark.parametrize(
    ("trace", "readings", "is_warned"),
    [("h.jsonl", 1, True), ("1/h.jsonl", 1, True), ("c/h.jsonl", 1, False), ("h.jsonl", 0, False), (None, 1, False)],
)
def test_warning_on_a_trace_that_a_node_may_have_dated(trace, readings, is_warned, tmp_path):
    config = config_of(tmp_path, faults=CLOCK, trace=trace, clients={"c": WORKLOAD}, progress="works")
    assert bool(warnings_on_trace_times(config, [shift(0, 1, readings)])) == is_warned


@needs_linux
@pytest.mark.second_tier
class TestRuns:
    def test_shifted_reading_is_found(self, tmp_path):
        faults = CLOCK | {"skew": "10h", "count": 20, "length": "100ms"}
        report = report_of(tmp_path, TIMES, nodes={"1": READER}, faults=faults, patience="5s")
        (run,) = report.runs
        assert report.outcome is RunOutcome.FAILED
        assert run.verdict.verification is not None
        assert all(5 * 3600 <= abs(float(fault.detail.removesuffix(" s"))) <= 10 * 3600 for fault in run.faults)

    def test_node_that_never_reads_its_clock_is_accepted_with_a_warning(self, tmp_path):
        report = report_of(tmp_path, faults=CLOCK)
        assert report.outcome is RunOutcome.ACCEPTED
        assert [fault.effect for fault in report.runs[0].faults] == [0]
        assert len(report.coverage.warnings) == 1

    def test_descendant_without_the_library_is_an_error(self, tmp_path):
        node = f"date; env -i A=1 /usr/bin/setsid /bin/sh -c '{NODE}' & {IDLE}"
        (run,) = report_of(tmp_path, nodes={"1": node}, faults=CLOCK).runs
        assert (run.verdict.outcome, run.verdict.problem_kind) == (RunOutcome.INVALID, ProblemKind.UNSUPPORTED)
