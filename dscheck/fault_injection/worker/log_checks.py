"""Requests the verifications of a run's log: repeatedly while the log grows, and once more at the end of the run.

This code runs in the worker, the process that performs one run. It must keep reading the program's output, so it sends
each `VerifyRequest` to the main process of `dscheck run`, which does what `dscheck verify` would.

The early checks let a run fail within seconds. They look only for *irreparable* violations, which no later line can
undo, such as two leaders in one term. An unanswered request is not one, since the answer may still come:

    1. At growing intervals, a prefix of the log is verified in the background.
    2. If that has a violation, the log is saved in its final order and verified again, for exact line numbers.
    3. If the violation is still there, the run ends. Otherwise only the verification at the end decides.
"""

from dataclasses import replace
from math import inf

from dscheck.fault_injection.channel import CommandChannel
from dscheck.fault_injection.idle_time import run_clock
from dscheck.fault_injection.judging.advice import FLUSH
from dscheck.fault_injection.messages import LOG_NAME, Job, RunEnded, Verification, VerifyRequest, Violation
from dscheck.fault_injection.output.own_lines import STOPPED, own_line
from dscheck.fault_injection.output.run_log import Line
from dscheck.fault_injection.processes.cluster import Cluster
from dscheck.run_results.runs import RunOutcome

_FIRST_INTERVAL = 1.0  # seconds; it doubles, so that all checks together cost about twice as much as the last
_VARIANT_NAME = ".variant.log"


class LogChecks:
    """The verifications of one run. Each method may raise `RunEnded`, as when the user interrupts the run."""

    def __init__(self, job: Job, channel: CommandChannel, cluster: Cluster) -> None:
        self._job = job
        self._config = job.config
        self._channel = channel
        self._cluster = cluster
        self._interval = _FIRST_INTERVAL
        self._next_time: float | None = None
        self._is_pending = False
        self._checked_lines = 0
        self._latest = VerifyRequest()

    def irreparable_violation(self) -> Verification | None:
        """Start an early check if one is due, and return its result once it has confirmed a violation.

        Call this often. It waits only for that confirmation.
        """
        if self._is_pending:
            verification = self._channel.verification
            if verification is None:
                return None
            self._is_pending = False
            if verification.violations:
                return self.confirmed_violation()
        now = run_clock.true_monotonic()
        if self._next_time is None:
            self._next_time = now + self._interval
        if now >= self._next_time and len(self._cluster.log) > self._checked_lines:
            self._next_time = now + self._interval
            self._interval *= 2
            self._request_prefix()
        return None

    def confirmed_violation(self) -> Verification | None:
        """Save the log and verify it. Return the result if it has an irreparable violation. No early check follows."""
        self._next_time = inf
        if self._unreliable_log():
            return None
        self._await_pending()
        self._cluster.log.save()
        verification = self._verify(VerifyRequest(is_ongoing=True))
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
        cluster.log.save(own_line(self._config.events, STOPPED))
        return self._verify(VerifyRequest(trace, fault_times=fault_times))

    def verify_variant(self, lines: list[Line], *, is_ongoing: bool = False) -> tuple[Violation, ...] | None:
        """Verify a changed copy of the log, which helps to explain a failure. Return its violations.

        The result is None if the run is abandoned meanwhile, since its verdict is known already.

        Args:
            lines: the lines of the copy.
            is_ongoing: they are only the start of a log, so only irreparable violations count. Otherwise they are
                verified with the same options as the log was last.
        """
        request = VerifyRequest(is_ongoing=True) if is_ongoing else self._latest
        path = self._job.folder / _VARIANT_NAME
        self._cluster.log.write(path, lines, None if request.is_ongoing else own_line(self._config.events, STOPPED))
        try:
            return self._verify(replace(request, file=_VARIANT_NAME, fault_times=())).violations
        except RunEnded:
            return None
        finally:
            path.unlink()

    def _request_prefix(self) -> None:
        """Start an early check, up to the first line that may still be withdrawn or is only partly written."""
        cluster = self._cluster
        unsettled = [*cluster.seen.provisional_times(), *cluster.output.open_line_times()]
        if not unsettled:
            self._checked_lines = len(cluster.log)
        self._is_pending = True
        prefix = cluster.log.prefix(min(unsettled, default=cluster.log.now()))
        self._channel.send(VerifyRequest(is_ongoing=True, prefix=prefix))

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
        assert self._channel.verification is not None
        return self._channel.verification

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
            return RunEnded(RunOutcome.UNKNOWN, problem, f"Let it {FLUSH}.")
        return None
