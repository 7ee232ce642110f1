"""Steers the `[workload]` of a run of `dscheck run`, with which dscheck itself is the client of a data store.

The clients live in a separate process, the *driver*. This module runs in the worker, the process that performs the run.
The two communicate through files in the driver's folder (see `messages`), and go through these phases:

    worker calls    when                    the driver then
    start           before the nodes run    tries each operation, to learn what an error looks like
    begin           the nodes are ready     learns the replies of the healthy store (the *trial*), and starts to work
    finish          after the faults        stops its clients, and reads all keys once more (the *final reads*)

Afterwards, `summary` and `with_remarks` add to the report what the driver has counted.
"""

import os
import time
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

from dscheck.fault_injection.config.workload import DRIVER, FINAL_READER, HISTORY_NAME, READ, WorkloadSettings
from dscheck.fault_injection.messages import Job, RunEnded
from dscheck.fault_injection.processes.cluster import Cluster
from dscheck.fault_injection.workload.messages import (
    JOB_FILE,
    START_FILE,
    STATE_FILE,
    STOP_FILE,
    DriverJob,
    DriverState,
    Phase,
    Problem,
    load,
    save,
)
from dscheck.host import linux
from dscheck.traces.checks import linearizability, workload_findings
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.histories.workloads.sets import RECOVERED
from dscheck.traces.run_results import (
    NodeOperations,
    OtherReply,
    OutputLine,
    ProblemKind,
    RunOutcome,
    RunVerdict,
    WorkloadSummary,
)

_MAX_OTHER_REPLIES = 20
# The check of a set remarks on values that were read although their `add` had timed out. That remark is dropped: faults
# cause such values in every run, and the history that it cites is deleted after a pass.
_RECOVERED_VALUES = f"{workload_findings.CHECK}: {RECOVERED.name} "
_WEAKER_CHECKS = (
    "If the store allows stale reads, test a set with `add`, which finds lost writes. Registers without `cas` can also "
    'have verify = "--checks session-guarantees", which may miss them.'
)
_SAME_REPLY = (
    "let the command print the same after every success, without the leader, a term or an address. "
    "If it cannot, write a class; see `dscheck docs stores`."
)


class WorkloadControl:
    """The workload of one run. The methods that wait may raise `RunEnded`."""

    def __init__(self, job: Job, settings: WorkloadSettings, cluster: Cluster) -> None:
        self._job = job
        self._settings = settings
        self._cluster = cluster
        self._folder = cluster.folder_of(DRIVER)
        self._recovery_times: dict[str, float] = {}  # of the nodes that outlive the faults

    def start(self) -> None:
        """Start the driver before the nodes, and wait until it has seen what errors look like."""
        config = self._job.config
        if taken := linux.awaiting_ports(os.getpid()).intersection(self._settings.ports.values()):
            raise self._taken_port(min(taken))
        history = self._job.folder / HISTORY_NAME
        save(self._folder / JOB_FILE, DriverJob(self._settings, history, self._job.seed, config.rest, config.patience))
        self._cluster.start(DRIVER)
        self._await_phase_after(None)

    def _taken_port(self, port: int) -> RunEnded:
        """Return the error for a node's port that is in use before the nodes have started."""
        for name in self._job.config.services:
            if linux.holders_of_port(port, os.getpid(), self._cluster.process_ids(name)):
                problem = f"service {name} listens on port {port}, but [ports] gives that to a node"
                remedy = f"List the node's own port. To go through a proxy, write {port} in place of $PORT."
                return RunEnded(RunOutcome.INVALID, problem, remedy)
        problem = f"another program listens on port {port}, and the workload would write to it"
        remedy = "Stop that program, choose another port, or write private_network = true."
        return RunEnded(RunOutcome.INVALID, problem, remedy)

    def begin(self) -> None:
        """Once the nodes are ready, wait until the trial has ended and the clients work."""
        (self._folder / START_FILE).touch()
        self._await_phase_after(Phase.AWAITING_NODES)

    def note_recovery(self) -> None:
        """Note that the last fault is over. Each node that still runs should answer again."""
        self._recovery_times = dict.fromkeys(self._cluster.running, time.monotonic())

    def unrecovered_nodes(self) -> list[str]:
        """Return the nodes that have answered, but not since `note_recovery`, although they were running."""
        state = self._state()
        last_answers = state.last_answers if state else {}
        return sorted(node for node, last in last_answers.items() if last < self._recovery_times.get(node, last))

    def finish(self, stall: RunVerdict | None = None) -> RunVerdict | None:
        """Stop the clients, and await the final reads. Return a verdict if updates or reads no longer work, or None.

        That verdict is unknown, and not failed, if the store seems to work, but with other replies than it gave at
        first.

        Args:
            stall: the failure, if no update was acknowledged after the faults. The replies that came instead are added.
        """
        (self._folder / STOP_FILE).touch()
        state = self._await_phase_after(Phase.WORKING)
        since = max(self._recovery_times.values(), default=0)
        successes = {operation: one.text for operation, one in state.unknown_successes.items() if one.time > since}
        if stall:
            if updates := sorted(successes.keys() - {READ}):
                return _changed_reply(updates[0], successes[updates[0]], state)
            quotes = [one.text for _, one in sorted(state.failed_updates.items()) if one.time > since]
            notes = (
                (f"If one of the replies is a success, {_SAME_REPLY}",) if quotes and self._settings.commands else ()
            )
            output = tuple(OutputLine(DRIVER, text) for text in quotes)
            return replace(stall, output=(*output, *stall.output), notes=(*stall.notes, *notes))
        if state.problem is None:
            return None
        if READ in successes:
            return _changed_reply(READ, successes[READ], state)
        return replace(_ended(RunOutcome.FAILED, state.problem).verdict, problem_kind=ProblemKind.STALLED)

    def summary(self) -> WorkloadSummary | None:
        """Return what the clients have done so far, or None if the trial has not succeeded."""
        state = self._state()
        if state is None or not state.learned:
            return None
        nodes = (
            NodeOperations(node, state.answered.get(node, 0), state.attempted.get(node, 0))
            for node in self._settings.ports
        )
        others = (OtherReply(*row) for row in Counter(state.others).most_common(_MAX_OTHER_REPLIES))
        return WorkloadSummary(tuple(nodes), state.learned, tuple(others))

    def _state(self) -> DriverState | None:
        state: DriverState | None = load(self._folder / STATE_FILE)
        return state

    def _await_phase_after(self, phase: Phase | None) -> DriverState:
        """Wait until the driver has left a phase, and return its state. Raise `RunEnded` if it has given up."""

        def has_advanced() -> bool:
            state = self._state()
            return DRIVER not in self._cluster.running or (state is not None and state.phase is not phase)

        self._cluster.wait(has_advanced)
        state = self._state()
        if state is None or state.phase is phase:
            raise RunEnded(RunOutcome.INVALID, "the workload has exited early", "A client must not end its process.")
        if state.problem and state.phase is Phase.REFUSED:
            raise _ended(RunOutcome.INVALID, state.problem)
        return state


def with_remarks(verdict: RunVerdict, summary: WorkloadSummary | None, unrecovered: Iterable[str] = ()) -> RunVerdict:
    """Add to a verdict what the workload has shown.

    An acceptance gets a warning for each node that never answered, or that is `unrecovered`: silent since the faults. A
    violation of linearizability that may be a mere stale read gets a note on weaker checks.
    """
    if summary and verdict.outcome is RunOutcome.ACCEPTED:
        silent = (one.node for one in summary.nodes if not one.answered)
        warnings = [f"Node {node} never answered, so its replies were not tested." for node in silent]
        warnings += (
            f"Node {node} did not answer after the last fault, so its recovery was not tested. "
            "If it is only slow, raise `rest`."
            for node in unrecovered
        )
        assumptions = tuple(text for text in verdict.assumptions if not text.startswith(_RECOVERED_VALUES))
        return replace(verdict, warnings=(*verdict.warnings, *warnings), assumptions=assumptions)
    traces = () if verdict.verification is None else verdict.verification.traces
    for finding in (finding for trace in traces for finding in trace.findings):
        is_rejected = finding.check == linearizability.CHECK and finding.outcome is TraceOutcome.REJECTED
        # What the final reads miss is lost, which a weaker check would only hide.
        if is_rejected and not any(witness.text.startswith(FINAL_READER) for witness in finding.events):
            return replace(verdict, notes=(*verdict.notes, _WEAKER_CHECKS))
    return verdict


def _changed_reply(operation: str, quote: str, state: DriverState) -> RunVerdict:
    text = f"`{operation}` still seems to work, but its reply is no longer the one that was learned"
    quotes = (quote, f"learned: {state.learned[operation]}")
    return _ended(RunOutcome.UNKNOWN, Problem(text, f"Unless that is an error, {_SAME_REPLY}", quotes)).verdict


def _ended(outcome: RunOutcome, problem: Problem) -> RunEnded:
    return RunEnded(outcome, problem.text, problem.remedy, tuple(OutputLine(DRIVER, one) for one in problem.quotes))
