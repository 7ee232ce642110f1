"""Trace validation and model-based tests of timed specs, which must say what they do not check."""

import pytest

import dscheck
from dscheck.base.source import SourceFile
from dscheck.conformance.simulation.random_runs import simulate
from dscheck.conformance.simulation.saved_runs import as_json_lines
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.run_settings import system_of
from tests.support.fixtures.native import ROOT
from tests.support.fixtures.tiered_cases import default, tiered

CASES = ROOT / "tests" / "cases" / "timed"
PAUSE = CASES / "pause.dsc"


def verified_runs(spec, check, folder):
    _, system = system_of(read_spec(SourceFile.read(spec)), check, {})
    runs = "".join(as_json_lines(system, trace, str(spec), check, {}) for trace in simulate(system, 12, 12, 1))
    (folder / "runs.jsonl").write_text(runs)
    return dscheck.verify(folder / "runs.jsonl")


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("name", "check"), [("pause", "short"), ("waiting_timeout", "urgent"), ("waiting_message", "fifo")]
)
def test_runs_in_which_something_waits_conform_with_a_note_on_durations(name, check, tmp_path):
    report = verified_runs(CASES / f"{name}.dsc", check, tmp_path)
    assert [trace.outcome for trace in report.traces] == ["accepted"] * 12, str(report)
    assert "Durations, drift and delays are ignored" in str(report)


@pytest.mark.second_tier
def test_a_property_with_a_deadline_is_listed_as_unchecked(tmp_path):
    assert "deadline are not checked: `gives_up`" in " ".join(
        str(verified_runs(CASES / "backoff.dsc", "sum", tmp_path)).split()
    )


class Lease:
    def __init__(self, *, releases=True):
        self.free, self.holds, self.releases = False, True, releases

    def timeout_lease(self, _lock):
        self.free = True

    def timeout_mine(self, _client):
        self.holds = not self.releases

    def pause(self, _client):
        pass

    def resume(self, _client):
        pass

    def observe(self):
        return {"Lock.free": self.free, "Client.holds": self.holds}


OVERSLEPT = ["Client pauses", "Client timer mine expires and waits", "Client resumes", "Client timeout mine"]


@pytest.mark.second_tier
@pytest.mark.parametrize("settled", [False, True])
def test_a_driven_run_with_a_pause_can_be_verified(settled):
    trace = dscheck.drive(Lease(), PAUSE, [*OVERSLEPT, "Lock timeout lease"], settled=settled)
    assert dscheck.verify(trace, spec=PAUSE).ok


def test_a_deviation_after_a_pause_is_explained():
    with pytest.raises(AssertionError, match=r"(?s)deviates from Pause.*holds"):
        dscheck.drive(Lease(releases=False), PAUSE, OVERSLEPT)


def test_steps_are_driven_only_in_an_order_that_time_allows():
    with pytest.raises(AssertionError, match="Lock timeout lease"):
        dscheck.drive(Lease(), PAUSE, ["Lock timeout lease"])


WAITING = """
protocol Waiting

process P:
    var x: 0..3 = 0
    timer t = 10
    timer u after t

    action arm when x == 0:
        x = 1
        start t
        start u

    action mark when x == 1:
        x = 2

    action notice when not running(t):
        pass

    action forget when x == 1:
        stop u

    on timeout t when x == READY:
        x = 3

    on timeout u:
        x = 0

"""
PAUSES = "faults:\n    pause up to 1 of P\n"


@pytest.mark.parametrize(
    ("ready", "rest", "actions", "outcome", "text"),
    tiered(
        [
            (2, "invariant i: P.x == 2 implies quiet", ["forget", "mark"], "rejected", "invariant i is broken"),
            (2, "step s: P.x == 2 implies old(quiet)", ["forget", "mark"], "rejected", "step s is broken"),
            (2, "invariant i: P.x == 3 implies quiet", ["forget", "notice", "mark", "timeout t"], "accepted", ""),
            (2, "", ["timeout u"], "rejected", ""),
            (2, "", ["notice", "mark", "timeout t", "timeout u"], "accepted", "expiry t"),
            (1, "", ["notice"], "rejected", ""),
            (1, PAUSES, ["notice"], "accepted", "P may pause any number of times"),
            (1, PAUSES, ["pause", "resume", "notice", "timeout t"], "accepted", "unrecorded: expiry t"),
            default(1, PAUSES, ["pause", "mark"], "rejected", "run.jsonl:3"),
            (1, PAUSES, ["pause", "resume", "pause"], "rejected", "run.jsonl:4"),
            (1, PAUSES, ["notice", "pause"], "rejected", "run.jsonl:2"),
        ]
    ),
)
def test_a_timeout_waits_only_as_it_does_with_time(ready, rest, actions, outcome, text, tmp_path):
    (tmp_path / "waiting.dsc").write_text(WAITING.replace("READY", str(ready)) + rest)
    (tmp_path / "run.jsonl").write_text("".join(f'{{"node": "P", "action": "{one}"}}\n' for one in ("arm", *actions)))
    report = dscheck.verify(tmp_path / "run.jsonl", spec=tmp_path / "waiting.dsc")
    assert report.traces[0].outcome == outcome, str(report)
    assert text in " ".join(str(report).split())
