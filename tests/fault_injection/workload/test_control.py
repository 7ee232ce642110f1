"""What the driver has saved decides how a run goes on."""

import os
import socket
from contextlib import suppress
from math import inf
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

import dscheck
from dscheck.fault_injection.messages import Job, RunEnded, Verification
from dscheck.fault_injection.workload.control import WorkloadControl, with_remarks
from dscheck.fault_injection.workload.messages import STATE_FILE, DriverState, Phase, Problem, save
from dscheck.fault_injection.workload.replies import FIRST_VALUE, Indeterminate, Request
from dscheck.traces.run_results import RunOutcome, RunVerdict
from tests.support.fixtures.run_files import needs_linux
from tests.support.fixtures.workloads import REGISTERS, MemoryStore, clients_of, workload_config

PROBLEM = Problem("it has failed", "Repair it.", ("node 1: exit 7",))


def control_after(folder, phase, problem=None, running=(), last_answers=(), **keys):
    """Return the control of a driver that has exited in a phase."""
    config = workload_config(folder, **keys)
    state = DriverState(phase, {"1": 3}, {"1": 4, "2": 5}, {"write": "OK"}, {"busy": 6}, problem, dict(last_answers))
    save(folder / STATE_FILE, state)
    cluster = SimpleNamespace(folder_of=lambda _: folder, running=running, wait=lambda condition: condition())
    return WorkloadControl(Job(config, 1, folder), config.workload, cluster)


def test_unreadable_key_fails_the_run(tmp_path):
    assert control_after(tmp_path, Phase.DONE).finish() is None
    assert control_after(tmp_path, Phase.UNREADABLE, PROBLEM).finish().outcome is RunOutcome.FAILED


@needs_linux
@pytest.mark.parametrize(
    ("phase", "problem", "expected"),
    [(Phase.DONE, None, RunOutcome.ACCEPTED), (Phase.UNREADABLE, PROBLEM, RunOutcome.FAILED)],
)
def test_accepted_history_passes_only_if_the_final_reads_succeed(tmp_path, phase, problem, expected):
    from dscheck.fault_injection.worker.phases import Run

    job = Job(workload_config(tmp_path, faults={"count": 0}), 1, tmp_path)
    cluster = Mock(running=(), resources=(), folder_of=lambda _: tmp_path)
    run = Run(job, Mock(), cluster, Mock(injected=tuple, lines_before=tuple))
    run.workload = control_after(tmp_path, phase, problem)
    run._start_processes = run._await_new_progress = lambda: None
    run._verify = lambda _: Verification(RunVerdict(RunOutcome.ACCEPTED))
    assert run._test().outcome is expected


@pytest.mark.parametrize(
    ("step", "phase", "problem"),
    [("begin", Phase.REFUSED, PROBLEM), ("begin", Phase.AWAITING_NODES, None), ("finish", Phase.WORKING, None)],
)
def test_driver_that_ends_early_is_an_error(tmp_path, step, phase, problem):
    with pytest.raises(RunEnded) as end:
        getattr(control_after(tmp_path, phase, problem), step)()
    assert end.value.verdict.outcome is RunOutcome.INVALID


def test_driver_that_has_saved_nothing_is_an_error(tmp_path):
    control = control_after(tmp_path, Phase.DONE)
    (tmp_path / STATE_FILE).unlink()
    assert control.summary() is None
    with pytest.raises(RunEnded):
        control.begin()


@needs_linux
@pytest.mark.second_tier
@pytest.mark.parametrize(("is_service", "culprit"), [(True, "service proxy"), (False, "another program")])
def test_service_that_holds_the_port_of_a_node_is_named(tmp_path, is_service, culprit):
    with socket.create_server(("127.0.0.1", 0)) as proxy:
        config = workload_config(tmp_path, ports={"1": [proxy.getsockname()[1]]}, services={"proxy": "proxy"})
        cluster = SimpleNamespace(folder_of=lambda _: tmp_path, process_ids=lambda _: [os.getpid()] * is_service)
        with pytest.raises(RunEnded, match=culprit):
            WorkloadControl(Job(config, 1, tmp_path), config.workload, cluster).start()


def test_workload_does_not_write_to_a_program_that_it_has_not_started(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as other:
        control = control_after(tmp_path, Phase.DONE, ports={"1": [other.getsockname()[1]]})
        with pytest.raises(RunEnded, match="another program"):
            control.start()


def test_acceptance_warns_of_a_node_that_never_answered(tmp_path):
    summary = control_after(tmp_path, Phase.DONE).summary()
    (warning,) = with_remarks(RunVerdict(RunOutcome.ACCEPTED), summary).warnings
    assert "Node 2" in warning


def test_acceptance_does_not_list_the_indeterminate_adds(tmp_path):
    recorder = dscheck.TraceRecorder()
    recorder.call("c1@1", "add", 7000001).info()
    recorder.call("c1@1", "add", 7000002).ok()
    recorder.call("final@1", "read").ok([7000001, 7000002])
    verdict = RunVerdict(
        RunOutcome.ACCEPTED, assumptions=dscheck.verify(recorder, workload="set").traces[0].assumptions
    )
    remaining = with_remarks(verdict, control_after(tmp_path, Phase.DONE).summary()).assumptions
    assert ["7000001" in text for text in verdict.assumptions if text not in remaining] == [True]


@pytest.mark.parametrize(("reader", "notes"), [("c2@1", 1), ("final1@1", 0)])
def test_weaker_checks_are_named_under_a_stale_read_but_not_under_a_loss(reader, notes):
    recorder = dscheck.TraceRecorder()
    recorder.call("c1@1", "write", 7000001).ok()
    recorder.call(reader, "read").ok(None)
    verdict = RunVerdict(RunOutcome.FAILED, verification=dscheck.verify(recorder, model="cas-register"))
    assert len(with_remarks(verdict, None).notes) == notes


@pytest.mark.parametrize(
    ("last_answer", "running", "is_warned"),
    [(-inf, ["1"], True), (inf, ["1"], False), (-inf, [], False)],
    ids=["silent since", "answers again", "killed"],
)
def test_acceptance_warns_of_a_node_that_did_not_answer_after_the_faults(tmp_path, last_answer, running, is_warned):
    control = control_after(tmp_path, Phase.DONE, running=running, last_answers={"1": last_answer})
    control.note_recovery()
    verdict = with_remarks(RunVerdict(RunOutcome.ACCEPTED), control.summary(), control.unrecovered_nodes())
    assert any("Node 1" in warning for warning in verdict.warnings) == is_warned


class ReadOnlyStore(MemoryStore):
    def apply(self, request):
        return "write" if request.operation == "write" else super().apply(request)


@pytest.mark.parametrize(
    ("store", "is_before_recovery", "outcome", "quoted"),
    [
        (MemoryStore(write=(0, "OK, term 2")), False, RunOutcome.UNKNOWN, "term 2"),
        (MemoryStore(write=(0, "OK, term 2"), read=(0, "{values}, term 2")), False, RunOutcome.UNKNOWN, "term 2"),
        (MemoryStore(read=(0, "{values}, term 2")), False, RunOutcome.UNKNOWN, "term 2"),
        (ReadOnlyStore(write=(0, "READONLY")), False, RunOutcome.FAILED, "READONLY"),
        (MemoryStore(write=(1, "no quorum")), False, RunOutcome.FAILED, "no quorum"),
        (MemoryStore(write=(0, "OK, term 2")), True, RunOutcome.FAILED, ""),
        (MemoryStore(read=(0, "corrupt at 1234567")), False, RunOutcome.FAILED, "exit 7"),
    ],
    ids=["write", "both", "read", "refused", "applied error", "during the faults", "garbled"],
)
def test_changed_reply_is_told_from_a_store_that_has_stopped(tmp_path, store, is_before_recovery, outcome, quoted):
    control = control_after(tmp_path, Phase.DONE, running=["1"])
    control.note_recovery()
    (client,), _, tally = clients_of([store], REGISTERS)
    for request in (Request("write", "key", FIRST_VALUE), Request("read", "key")):
        with suppress(Indeterminate):
            client.perform(request)
    if is_before_recovery:
        control.note_recovery()
    quotes = tally.other_replies.quotes()
    stall = RunVerdict(RunOutcome.FAILED) if quotes[0] else None
    learned = {"write": "OK", "read": "$VALUE"}
    save(tmp_path / STATE_FILE, DriverState(Phase.UNREADABLE, {}, {}, learned, {}, PROBLEM, {}, *quotes))
    verdict = control.finish(stall)
    assert verdict.outcome is outcome
    assert [quoted in line.text for line in verdict.output[:1]] == [True] * bool(quoted)
