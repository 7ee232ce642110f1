"""One run, from the start of its processes to its verdict."""

import time
from dataclasses import replace

from dscheck.fault_injection.advice import EXEMPT_LAST_REQUESTS, FLUSH, notes_on_log, notes_on_restarts
from dscheck.fault_injection.channel import Channel
from dscheck.fault_injection.cluster import Cluster
from dscheck.fault_injection.config import PARTITION
from dscheck.fault_injection.excerpts import last_lines
from dscheck.fault_injection.injector import Injector
from dscheck.fault_injection.killed_clients import KilledClients
from dscheck.fault_injection.own_lines import STOPPED, WORKLOAD_ENDS, own_line
from dscheck.fault_injection.results import Job, Offender, RunEnded, RunOutcome, Status, Verdict, VerifyRequest
from dscheck.fault_injection.schedule import plan_faults

_SILENT_SERVICE_SECONDS = 1.0  # after which a service without its own `ready` counts as ready
_LONGER_REST = 4  # times `rest`, before a rejection is believed
_MAX_EXTENSION = 6  # times `patience`, for a rejected run in which events still appear
_LINES_PER_PROCESS = 4


class Run:
    """The phases of a run. Each may raise `RunEnded`."""

    def __init__(self, job: Job, channel: Channel, cluster: Cluster, injector: Injector) -> None:
        self._job = job
        self._config = job.config
        self._channel = channel
        self._cluster = cluster
        self._injector = injector
        self._seen = cluster.seen
        self._killed_clients: KilledClients | None = None
        self._verified_events = 0  # in the log that was verified last
        self._verified_time = 0.0  # when that log ended

    def perform(self) -> Verdict:
        """Start the processes, inject the faults, let the system come to rest, and verify its log."""
        config = self._config
        self._start_processes()
        plan = plan_faults(config.faults, self._job.seed)
        for number, fault in enumerate(plan, 1):
            self._report(f"fault {number} of {len(plan)}")
            self._injector.inject(fault)
        self._report("recovering")
        self._injector.recover()
        self._cluster.wait(lambda: False, config.faults.gap)
        without_progress = self._await_new_progress()
        if self._cluster.networks:
            self._cluster.networks.require_declared_ports()
            if any(fault.kind == PARTITION for fault in self._injector.injected()):
                self._cluster.networks.require_used_ports()
        self._end_clients()
        verdict = self._verify_trace() if config.trace else self._verify_log(is_lost=_has_stalled(without_progress))
        return self._reviewed(verdict, without_progress)

    def _report(self, text: str) -> None:
        self._channel.send(Status(text))

    # --- Starting ---

    def _start_processes(self) -> None:
        config = self._config
        cluster = self._cluster
        self._report("starting")
        for name in config.services:
            self._start_service(name)
        for name in config.nodes:
            cluster.start(name)
        try:
            self._await_ready(list(config.nodes), config.ready.text)
            for name in config.clients:
                cluster.start(name)
            self._await_first_progress()
        finally:
            if cluster.networks:  # An unreachable port explains any failure so far.
                cluster.networks.require_declared_ports()

    def _start_service(self, name: str) -> None:
        self._cluster.start(name)
        if own_ready := self._config.services[name].ready:
            self._await_ready([name], own_ready.text)
        else:
            self._cluster.wait(lambda: name in self._seen.ready, _SILENT_SERVICE_SECONDS)
            self._seen.ready.add(name)

    def _await_ready(self, names: list[str], ready: str) -> None:
        patience = self._config.patience
        if self._cluster.wait(lambda: self._seen.ready.issuperset(names), patience):
            return
        name = next(name for name in names if name not in self._seen.ready)
        problem = f"{self._cluster.title_of(name)} did not print `{ready}` within {patience:g} s"
        remedy = f"Correct `ready`, or raise `patience`. If the program buffers its output, {FLUSH}."
        raise RunEnded(RunOutcome.INVALID, problem, remedy, last_lines(self._cluster.log, name))

    def _await_first_progress(self) -> None:
        config = self._config
        if config.progress and not self._cluster.wait(lambda: self._seen.progress_count, config.patience):
            problem = f"nothing was tested: no line matched `{config.progress.text}` within {config.patience:g} s"
            remedy = f"Correct `progress` or the clients, or raise `patience`. If output is buffered, {FLUSH}."
            raise RunEnded(RunOutcome.UNKNOWN, problem, remedy, self._last_lines_of_all())

    # --- After the faults ---

    def _await_new_progress(self) -> Verdict | None:
        """Wait until work succeeds again. If it does not, return the verdict for a log that violates no rule."""
        config = self._config
        if config.progress is None:
            return None
        self._report(f"awaiting `{config.progress.text}`")
        before = self._seen.progress_count
        self._cluster.wait(lambda: self._seen.progress_count > before or not self._has_workload(), config.patience)
        if self._seen.progress_count > before:
            return None
        if self._has_workload():
            problem = f"progress has stopped: no line matched `{config.progress.text}` within {config.patience:g} s"
            remedy = "If the program is only slow, raise `patience`. The workload must not end, or wait for ever."
            if not config.clients:
                remedy += " If a settled system prints nothing, as after an election, remove `progress`."
            return RunEnded(RunOutcome.FAILED, f"{problem} after the faults", remedy, self._last_lines_of_all()).verdict
        if config.faults.count == 0:
            return None
        workload = "clients" if config.clients else "nodes"
        problem = f"the {workload} ended before the faults did, so nothing shows that the system still works"
        return RunEnded(RunOutcome.UNKNOWN, problem, "Let them work until they are killed.").verdict

    def _has_workload(self) -> bool:
        return any(name in self._cluster.running for name in self._config.clients or self._config.nodes)

    def _last_lines_of_all(self) -> str:
        config = self._config
        names = (*config.services, *config.nodes, *config.clients)
        log = self._cluster.log
        return "\n".join(last_lines(log, name, _LINES_PER_PROCESS, prefers_traceback=True) for name in names)

    def _end_clients(self) -> None:
        clients = [name for name in self._config.clients if name in self._cluster.running]
        for name in clients:
            self._cluster.end(name)
        if clients:
            end = self._cluster.say(WORKLOAD_ENDS)
            self._killed_clients = KilledClients(self._config, self._seen, set(clients), end)

    def _uninterrupted(self, verdict: Verdict) -> tuple[Offender, ...]:
        """Return the offenders that the kill of the clients does not explain."""
        if self._killed_clients is None:
            return verdict.offenders
        lines = self._cluster.log.lines()
        return tuple(one for one in verdict.offenders if not self._killed_clients.may_explain(one, lines))

    def _unless_interrupted(self, verdict: Verdict) -> Verdict:
        """Turn a rejection into unknown if it only blames requests whose clients were killed meanwhile."""
        interrupted = len(verdict.offenders) - len(self._uninterrupted(verdict))
        if verdict.outcome is not RunOutcome.FAILED or not interrupted or interrupted < verdict.violation_count:
            return verdict
        reason = f"`{verdict.offenders[0].rule}` awaits a line of a client that dscheck has killed"
        note = (
            f"Only the last requests are blamed, and {reason}. To decide such runs, {EXEMPT_LAST_REQUESTS}, as in "
            "`… or (exists e in ends: e.ts - REQUEST.ts <= 2s)`."
        )
        return _with_notes(replace(verdict, outcome=RunOutcome.UNKNOWN, reason=reason), note)

    def _await_rest(self, seconds: float, start_time: float) -> bool:
        """Wait until no event has appeared for `seconds`, after `start_time`. Give up after `patience` more."""

        def is_at_rest() -> bool:
            return time.monotonic() - max(start_time, self._seen.last_event_time) >= seconds

        return self._cluster.wait(is_at_rest, seconds + self._config.patience)

    # --- Verifying ---

    def _verify_trace(self) -> Verdict:
        """Verify a file that the processes have written. They end first, so that it does not change meanwhile."""
        self._report("coming to rest")
        is_at_rest = self._await_rest(self._config.rest, time.monotonic())
        for name in list(self._cluster.running):
            self._cluster.end(name)
        if not (self._job.folder / str(self._config.trace)).exists():
            remedy = "That path is relative to the folder of the run, which is `..` for each process."
            raise RunEnded(RunOutcome.INVALID, f"no process has written the trace {self._config.trace}", remedy)
        return self._verify(is_at_rest=is_at_rest)

    def _verify_log(self, *, is_lost: bool = False) -> Verdict:
        """Verify the log. After a rejection, give the nodes more time, since a slow program is not a faulty one.

        Args:
            is_lost: the run fails anyway, so more time would change nothing.
        """
        config = self._config
        self._report("coming to rest")
        is_at_rest = self._await_rest(config.rest, time.monotonic())
        verdict = self._verify(is_at_rest=is_at_rest)
        if is_lost:
            return verdict
        verdict = self._unless_interrupted(verdict)
        was_rejected = verdict.outcome is RunOutcome.FAILED
        deadline = time.monotonic() + _MAX_EXTENSION * config.patience
        while verdict.outcome is RunOutcome.FAILED and not verdict.is_conclusive:
            self._report("rejected so far, waiting for late events")
            is_at_rest = self._await_rest(_LONGER_REST * config.rest, self._verified_time)
            silence = time.monotonic() - self._seen.last_event_time
            earlier = replace(verdict, offenders=self._uninterrupted(verdict))
            if self._seen.event_count > self._verified_events:
                verdict = self._unless_interrupted(self._verify(is_at_rest=is_at_rest))
            if verdict.outcome is not RunOutcome.FAILED:
                break
            if is_at_rest:
                note = f"No event appeared in the last {silence:.1f} s."
                return _with_advice_on_time(verdict, f"{note} If the program may go on after that, raise `rest`.")
            if not verdict.is_about_end or verdict.is_stuck_since(earlier):
                note = "Events still appeared at the end, but the violation remained."
                return _with_advice_on_time(verdict, f"{note} If the program may need longer, raise `patience`.")
            if time.monotonic() >= deadline:
                note = (
                    "Only rules about the end are violated, and events still appeared, so the program may just be "
                    "slow. Let the work end when the clients do, or raise the rule file's GRACE with --set."
                )
                verdict = replace(verdict, outcome=RunOutcome.UNKNOWN, reason="the run never came to rest")
                return _with_notes(verdict, note)
        if was_rejected and verdict.outcome is RunOutcome.ACCEPTED:
            advice = "raise `rest`" if is_at_rest else "raise `rest`, or the rule file's GRACE"
            verdict = replace(verdict, warnings=(*verdict.warnings, f"Accepted only after a longer wait; {advice}."))
        if not is_at_rest:
            assumption = "Events still appeared at the end, so the latest work did not have to be finished."
            verdict = replace(verdict, assumptions=(*verdict.assumptions, assumption))
        return verdict

    def _verify(self, *, is_at_rest: bool) -> Verdict:
        cluster = self._cluster
        if not self._config.trace:
            self._require_reliable_log()
        self._report("verifying")
        self._verified_events = self._seen.event_count
        self._verified_time = time.monotonic()
        cluster.log.save(own_line(self._config.events, STOPPED))
        self._channel.send(VerifyRequest(is_at_rest))
        cluster.wait(lambda: self._channel.verdict, checks_processes=False)
        assert self._channel.verdict is not None
        return self._channel.verdict

    def _require_reliable_log(self) -> None:
        for node in self._config.nodes:
            if other := self._seen.other_name_of(node):
                problem = f"node {node} calls itself `{other}` in its lines, so its faults would be misattributed"
                raise RunEnded(RunOutcome.INVALID, problem, f"Name it `{other}` in [nodes].")
        output = self._cluster.output
        if output.has_overflowed:
            problem = "the processes printed faster than their output was read, so lines may be missing"
            raise RunEnded(RunOutcome.UNKNOWN, problem, "Print less.")
        if buffering := output.buffering_processes():
            problem = f"{self._cluster.title_of(buffering[0])} buffers its output, so the order of lines is unknown"
            raise RunEnded(RunOutcome.UNKNOWN, problem, f"Let it {FLUSH}.")

    # --- Reviewing ---

    def _reviewed(self, verdict: Verdict, without_progress: Verdict | None) -> Verdict:
        """Combine the verdict on the log with what else the run has shown."""
        config = self._config
        if verdict.outcome is RunOutcome.FAILED:
            if without_progress and _has_stalled(without_progress):
                verdict = replace(verdict, report=f"{verdict.report}\n\n{without_progress.report}")
                verdict = _with_notes(verdict, *without_progress.notes)
            if not config.trace:
                verdict = _with_notes(verdict, *notes_on_log(config, self._cluster, verdict))
            return _with_notes(verdict, *notes_on_restarts(self._cluster))
        is_open = verdict.outcome in (RunOutcome.ACCEPTED, RunOutcome.UNKNOWN)
        if without_progress and _has_stalled(without_progress) and is_open:
            stalled = replace(without_progress, verify=verdict.verify)
            if verdict.outcome is RunOutcome.UNKNOWN:
                stalled = replace(stalled, report=f"{verdict.report}\n\n{stalled.report}")
            return _with_notes(stalled, *notes_on_restarts(self._cluster))
        untested = self._untested()
        if untested and verdict.outcome is RunOutcome.UNKNOWN:  # The report of `verify` names the nearest templates.
            return _with_notes(replace(verdict, reason=untested.reason), *untested.notes)
        if verdict.outcome is not RunOutcome.ACCEPTED:
            return verdict
        if without_progress:
            return without_progress
        injected = len(self._injector.injected())
        if injected < config.faults.count:
            problem = f"only {injected} of {config.faults.count} faults were injected, since the victims had exited"
            return RunEnded(RunOutcome.UNKNOWN, problem, "Let them run for longer, or lower `count`.").verdict
        return untested or verdict

    def _untested(self) -> Verdict | None:
        """Return the verdict for a log in which the program has done nothing that the rules are about."""
        config = self._config
        if config.trace or self._seen.has_worked or not config.events:
            return None
        problem = "nothing was tested: no process has printed an event of the rule file"
        remedy = f"Correct its templates. If output is buffered, {FLUSH}."
        return RunEnded(RunOutcome.UNKNOWN, problem, remedy, self._last_lines_of_all()).verdict


def _has_stalled(without_progress: Verdict | None) -> bool:
    return without_progress is not None and without_progress.outcome is RunOutcome.FAILED


def _with_advice_on_time(verdict: Verdict, note: str) -> Verdict:
    return _with_notes(verdict, note) if verdict.lacks_line else verdict


def _with_notes(verdict: Verdict, *notes: str) -> Verdict:
    return replace(verdict, notes=(*verdict.notes, *notes))
