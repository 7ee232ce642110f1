"""Requests the verifications of a run's log: repeatedly while the log grows, and once more at the end of the run.

This code runs in the worker, the process that performs one run. It must keep reading the program's output, so it sends
each `VerifyRequest` to the main process of `dscheck run`, which does what `dscheck verify` would.

The early checks let a run fail within seconds. They look only for *irreparable* violations, which no later line can
undo, such as two leaders in one term. An unanswered request is not one, since the answer may still come:

    1. Now and then (see `pacing`), a prefix of the log is verified in the background.
    2. If that has a violation, the log is saved in its final order and verified again, for exact line numbers.
    3. If the violation is still there, the run ends. Otherwise only the verification at the end decides.

The history of a `[workload]` is checked likewise, except that step 2 kills its clients. A `trace` that the user's
program writes is not, since its lines may be buffered.
"""

from collections.abc import Iterable
from dataclasses import replace
from math import inf
from pathlib import Path

from dscheck.fault_injection.channel import CommandChannel
from dscheck.fault_injection.config.workload import DRIVER, HISTORY_NAME
from dscheck.fault_injection.idle_time import run_clock
from dscheck.fault_injection.judging.advice import FLUSH
from dscheck.fault_injection.messages import LOG_NAME, Job, RunEnded, Verification, VerifyRequest, Violation, WholeLines
from dscheck.fault_injection.output.own_lines import STOPPED, own_line
from dscheck.fault_injection.output.run_log import Line
from dscheck.fault_injection.processes.cluster import Cluster
from dscheck.fault_injection.worker.pacing import Pace
from dscheck.fault_injection.workload.kinds.catalogue import WORKLOADS
from dscheck.run_results.runs import ProblemKind, RunOutcome

_VARIANT_NAME = ".variant.log"
_MAX_COST_OF_COPIES = 20  # CPU seconds
_MAX_READINGS = 8  # for `read_owners`, since a program with random words has ever new shapes of lines
_MAX_READING_SECONDS = 3  # The checks of a history may take far longer than reading it.
_SECONDS_AFTER_TIMEOUT = 1  # The main process soon abandons the run, and its verdict with it.


class LogChecks:
    """The verifications of one run. Each method may raise `RunEnded`, as when the user interrupts the run."""

    def __init__(self, job: Job, channel: CommandChannel, cluster: Cluster) -> None:
        self._job = job
        self._config = job.config
        self._channel = channel
        self._cluster = cluster
        workload = job.config.workload
        # A set or a queue shows a loss only in its final reads.
        self._checks_early = workload is None or WORKLOADS[workload.kind].reads_during_faults
        self._pace = Pace(inf)  # No check is due before `begin`.
        self._request_time = 0.0
        self._cost_of_copies = 0.0
        self._is_pending = False
        self._checked_lines = 0
        self._latest = VerifyRequest()
        self._readings = 0

    def begin(self) -> None:
        """Schedule the early checks from now on. While the processes start, there is little to check."""
        self._pace = Pace(run_clock.true_monotonic())

    def has_found_violation(self) -> bool:
        """Start an early check if one is due, and return whether one has found an irreparable violation.

        Call this often. It does not wait.
        """
        now = run_clock.true_monotonic()
        if self._is_pending:
            verification = self._channel.verification
            if verification is None:
                return False
            self._is_pending = False
            self._pace.add(self._request_time, verification.cpu_seconds)
            if verification.violations:
                return True
        if self._checks_early and self._pace.is_due(now):
            self._request_prefix(now)
        return False

    def confirmed_violation(self, fault_times: tuple[tuple[int, int], ...]) -> Verification | None:
        """Verify the whole log or history so far, and return the result if it has an irreparable violation.

        No early check follows, and a workload has no clients afterwards.
        """
        self._checks_early = False
        request = VerifyRequest(is_ongoing=True)
        if self._config.workload:
            self._cluster.end_together([DRIVER] if DRIVER in self._cluster.running else [])
            request = VerifyRequest(HISTORY_NAME, is_ongoing=True, fault_times=fault_times)
        elif self._unreliable_log():
            return None
        self._await_pending()
        self._cluster.log.save()
        verification = self._verify(request)
        return verification if verification.violations else None

    def verify_log(
        self, fault_times: tuple[tuple[int, int], ...], *, is_at_rest: bool, is_interim: bool = False
    ) -> Verification:
        """Save the log with a last line which says that the test is over, and verify it.

        Args:
            fault_times: when the faults began; see `VerifyRequest`.
            is_at_rest: the program has ceased to print events, so all its work must be finished.
            is_interim: further faults follow.
        """
        if problem := self._unreliable_log():
            raise problem
        self._await_pending()
        self._cluster.log.save(own_line(self._config.events, STOPPED))
        return self._verify(VerifyRequest(is_at_rest=is_at_rest, is_interim=is_interim, fault_times=fault_times))

    @property
    def may_read_new_owners(self) -> bool:
        """Whether there is a new kind of line, in which a verification may find a leader or a holder."""
        owners = self._cluster.seen.owners
        return owners.is_read_from_log and owners.shapes.has_new_shape and self._readings < _MAX_READINGS

    def read_owners(self) -> None:
        """Learn from a verification which lines make a node a leader or a holder, if there may be anything new."""
        if not self.may_read_new_owners:
            return
        self._readings += 1
        self._await_pending()
        self._checked_lines = 0  # The result of a pending check is lost.
        self._cluster.seen.owners.shapes.has_new_shape = False
        lines = self._verified_lines()
        path = (self._job.folder / _VARIANT_NAME).with_suffix(Path(self._config.trace or LOG_NAME).suffix)
        if self._config.trace:
            path.write_text("".join(f"{line.text}\n" for line in lines), "utf-8")
        else:
            self._cluster.log.write(path, lines, None)
        request = VerifyRequest(path.name, is_ongoing=True, seconds=_MAX_READING_SECONDS, is_for_ownership=True)
        try:
            self._learn_owners(self._verify(request), lines)
        finally:
            path.unlink()

    def _verified_lines(self) -> list[Line]:
        return list(self._cluster.trace.lines) if self._cluster.trace else self._cluster.log.lines()

    def _learn_owners(self, verification: Verification, verified: list[Line]) -> None:
        owners = self._cluster.seen.owners
        if verification.ownership is None:
            owners.is_read_from_log = False
        elif verification.ownership and verified:
            later = (line for line in self._verified_lines() if line.time > verified[-1].time)
            owners.learn(verification.ownership, verified, later)

    def verify_trace(self, fault_times: tuple[tuple[int, int], ...]) -> Verification:
        """Verify the file in the run file's key `trace`, which the program has written, instead of the log.

        All processes are killed first, so that the file does not change meanwhile.
        """
        cluster = self._cluster
        trace = str(self._config.trace)
        cluster.end_together(list(cluster.running))
        if not (self._job.folder / trace).exists():
            remedy = "That path is relative to the folder of the run, which is `..` for each process."
            raise RunEnded(RunOutcome.INVALID, f"no process has written the trace {trace}", remedy)
        self._await_pending()
        cluster.log.save(own_line(self._config.events, STOPPED))
        verification = self._verify(VerifyRequest(trace, fault_times=fault_times))
        self._learn_owners(verification, self._verified_lines())
        return verification

    def verify_variant(self, lines: list[Line], *, is_ongoing: bool = False) -> tuple[Violation, ...] | None:
        """Verify a changed copy of the log, which helps to explain a failure. Return its violations.

        The result is None if the run is abandoned meanwhile, since its verdict is known already.

        Args:
            lines: the lines of the copy.
            is_ongoing: they are only the start of a log, so only irreparable violations count. Otherwise they are
                verified with the same options as the log was last.
        """
        return self._verify_copy(lines, VerifyRequest(is_ongoing=True) if is_ongoing else self._latest)

    def verify_without(self, lines: list[Line]) -> Verification:
        """Remove some lines from the saved log, and verify it with the same options as last time."""
        log = self._cluster.log
        for line in lines:
            log.withdraw(line)
        log.save(None if self._latest.is_ongoing else own_line(self._config.events, STOPPED))
        return self._verify(self._latest)

    def verify_as_finished(self, lines: list[Line]) -> tuple[Violation, ...] | None:
        """Return the violations of a run that would have come to rest after some first lines of the log.

        The result is None if the run is abandoned, or its explanation has taken too long.
        """
        return self._verify_copy(lines, VerifyRequest(is_at_rest=True)) if self._may_explain() else None

    def verify_start_of_history(self, count: int, fault_times: tuple[tuple[int, int], ...]) -> tuple[Violation, ...]:
        """Return the irreparable violations in so many first lines of a workload's history, if they show in time."""
        if not self._may_explain():
            return ()
        request = VerifyRequest(HISTORY_NAME, is_ongoing=True, prefix=WholeLines(count), fault_times=fault_times)
        try:
            verification = self._verify(replace(request, seconds=_MAX_COST_OF_COPIES))
        except RunEnded:
            return ()
        self._cost_of_copies += verification.cpu_seconds
        return verification.violations

    def outcome_of_history(self, lines: Iterable[str]) -> RunOutcome:
        """Verify a changed copy of a workload's history. The outcome is unknown if the run is abandoned meanwhile."""
        path = self._job.folder / f"variant-{HISTORY_NAME}"
        with path.open("w", encoding="utf-8") as file:
            file.writelines(lines)
        try:
            return self._verify(VerifyRequest(path.name)).verdict.outcome
        except RunEnded:
            return RunOutcome.UNKNOWN
        finally:
            path.unlink()

    def _may_explain(self) -> bool:
        is_late = run_clock.true_monotonic() > self._job.deadline + _SECONDS_AFTER_TIMEOUT
        return not is_late and self._cost_of_copies <= _MAX_COST_OF_COPIES

    def _verify_copy(self, lines: list[Line], request: VerifyRequest) -> tuple[Violation, ...] | None:
        path = self._job.folder / _VARIANT_NAME
        self._cluster.log.write(path, lines, None if request.is_ongoing else own_line(self._config.events, STOPPED))
        try:
            verification = self._verify(replace(request, file=_VARIANT_NAME, fault_times=()))
        except RunEnded:
            return None
        finally:
            path.unlink()
        self._cost_of_copies += verification.cpu_seconds
        return verification.violations

    def _request_prefix(self, now: float) -> None:
        """Start an early check, up to the first line that may still be withdrawn or is only partly written."""
        cluster = self._cluster
        request = VerifyRequest(is_ongoing=True)
        if self._config.workload:
            request = replace(request, file=HISTORY_NAME, prefix=WholeLines(), seconds=self._pace.time_limit(now))
        elif len(cluster.log) > self._checked_lines:
            unsettled = [*cluster.seen.provisional_times(), *cluster.output.open_line_times()]
            if not unsettled:
                self._checked_lines = len(cluster.log)
            request = replace(request, prefix=cluster.log.prefix(min(unsettled, default=cluster.log.now())))
        else:
            return
        self._is_pending = True
        self._request_time = now
        self._channel.send(request)

    def _await_pending(self) -> None:
        if self._is_pending:
            with run_clock.held():
                self._cluster.wait(lambda: self._channel.verification, checks_processes=False)
            self._is_pending = False

    def _verify(self, request: VerifyRequest) -> Verification:
        if request.file == LOG_NAME:
            self._latest = request
        self._channel.send(request)
        self._is_pending = True
        self._await_pending()
        verification = self._channel.verification
        assert verification is not None
        if request.file == LOG_NAME:
            self._learn_owners(verification, self._cluster.log.saved_lines)
        return verification

    def _unreliable_log(self) -> RunEnded | None:
        """Return why the log may misrepresent the run, or None."""
        config = self._config
        for node in config.nodes:
            if other := self._cluster.seen.other_name_of(node):
                problem = f"node {node} calls itself `{other}` in its lines, so its faults would be misattributed"
                return RunEnded(RunOutcome.INVALID, problem, f"Name it `{other}` in [nodes].")
        output = self._cluster.output
        if output.has_overflowed:
            problem = "the processes printed faster than their output was read, so lines may be missing"
            return RunEnded(RunOutcome.UNKNOWN, problem, "Print less.")
        if buffering := output.buffering_processes():
            problem = f"{config.title_of(buffering[0])} buffers its output, so the order of lines is unknown"
            return RunEnded(RunOutcome.UNKNOWN, problem, f"Let it {FLUSH}.", kind=ProblemKind.SET_UP)
        return None
