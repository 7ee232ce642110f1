"""Finds the line of a log at which a failed run of `dscheck run` began to go wrong.

The user wants to know whether a fault caused the failure, and which. But a failure is often noticed only at the end of
the run, long after it began. So each kind of failure is traced back to its *sign*, which `timing` then places among the
faults:

    failure                          sign
    two nodes hold a lock            the line that completes the violation
    a request is never answered      the line of the request, which the violation *blames*
    work stops (a *stall*)           the last line that matches the run file's `progress`
    a node exits                     the end of the run

In the second and third case, an expected line is missing. A later fault may have prevented it, unless it was *overdue*
by the time of the first fault: it had already taken much longer than such lines usually did (`waits`).
"""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import PurePath

from dscheck.base.wording import counted
from dscheck.fault_injection.config import RunConfig
from dscheck.fault_injection.judging.timing import Sign, as_seconds
from dscheck.fault_injection.judging.waits import waits_between, waits_for_answers
from dscheck.fault_injection.messages import LOG_NAME, Violation
from dscheck.fault_injection.output.run_log import MICROSECONDS, Line, RunLog
from dscheck.run_results.runs import InjectedFault
from dscheck.traces.events.durations import NANOSECONDS


class Signs:
    """Builds the signs of one failed run.

    Args:
        lines_before: for each fault, the number of the last line of the log that it cannot have caused.

    Attributes:
        log_name: the file name to put before a line number of the log. It is empty unless the run has a *trace*, a
            separate file that is verified instead of the log.
        faultless_lines: the lines of the log before the first fault.
    """

    def __init__(
        self, config: RunConfig, log: RunLog, faults: Sequence[InjectedFault], lines_before: Sequence[int]
    ) -> None:
        self._config = config
        self._log = log
        self._lines = log.lines()
        self._end = max(log.now(), log.end_time())
        self.faults = tuple(faults)
        self._lines_before = lines_before
        self.log_name = LOG_NAME if config.trace else ""
        self.faultless_lines = self._lines[: lines_before[0]] if faults else self._lines

    def at_line(self, name: str, line: Line) -> Sign:
        """Return a sign at a line of the log. `name` describes it for the report, as "the violation" does."""
        number = self._log.number_of(line)
        begun = sum(last < number for last in self._lines_before)
        return Sign(f"{name} ({self.log_name}:{number})", number, line.time / MICROSECONDS, begun)

    def at_end(self, name: str) -> Sign:
        """Return a sign at the present time, for what has just ended the run, such as an exit."""
        return Sign(name, 0, self._end / MICROSECONDS, len(self.faults))

    def of_violation(self, violation: Violation) -> Sign:
        """Return a sign at the line that completes a violation, or at the one that it blames if a line is missing.

        If the run file has the key `trace`, that line is in the program's own file, and so has no number in the log.
        """
        number = violation.first_sign
        name = f"the line that `{violation.rule}` blames" if violation.lacks_line else "the violation"
        if self._config.trace and number:
            seconds = violation.time and (violation.time - self._log.unix_time(0)) / NANOSECONDS["s"]
            # Clients that buffer their lines may write one from before a fault after one from after it.
            begun = sum(fault.trace_line < number or fault.start < (seconds or 0) for fault in self.faults)
            sign = Sign(f"{name} ({PurePath(self._config.trace).name}:{number})", line=0, seconds=seconds, begun=begun)
        elif 0 < number <= len(self._lines):  # The file has one more line, which ends the test, and may be blamed.
            sign = self.at_line(name, self._lines[number - 1])
        else:
            return self._violated_at_end(violation)
        return replace(sign, awaits_line=violation.lacks_line, is_repairable=not violation.is_irreparable)

    def of_unanswered(self, violation: Violation, at_first_fault: Sequence[Violation]) -> Sign:
        """Like `of_violation`, if the blamed line precedes the first fault, and some line should have followed it.

        There are two cases, which the log up to the first fault tells apart:

        - That shorter log is rejected for the same line, as for a request without an answer. The sign is that line,
          and says whether the answer was overdue.
        - It is not. For example, `node 2 follows 3` violates "every node follows a live leader" only once node 3 has
          been killed. The line's own time then says nothing, so the sign is the end of the run.

        Args:
            violation: of the whole log.
            at_first_fault: the violations of the `faultless_lines` alone.
        """
        sign = self.of_violation(violation)
        of_rule = (one for one in at_first_fault if one.rule == violation.rule)
        if not any(violation.line in (one.line, *one.all_lines) for one in of_rule):
            evidence = f"line {violation.line} did not violate it before the first fault"
            return replace(self._violated_at_end(violation), evidence=evidence)
        blamed = self._lines[violation.line - 1]
        waits = waits_for_answers(self._config, self.faultless_lines, blamed, violation.awaited)
        awaited = " or ".join(f"`{name}`" for name in violation.awaited)
        speed = f"within {as_seconds(waits.longest)}" if waits.longest else "beforehand"
        evidence = f"until then, {counted(waits.count, 'such line')} had {awaited} {speed}" if waits.count else ""
        is_overdue = waits.is_overdue(self._seconds_to_first_fault(blamed), self._config.rest)
        return replace(sign, is_overdue=is_overdue, evidence=evidence)

    def of_stall(self, progress: Sequence[Line]) -> Sign:
        """Return a sign at the last of the lines that match `progress`, and say if the next one was overdue."""
        assert self._config.progress is not None
        sign = replace(self.at_line(f"the last `{self._config.progress.text}`", progress[-1]), awaits_line=True)
        if sign.begun or not self.faults:
            return sign
        waits = waits_between(progress)
        evidence = f"until then, one came at least every {as_seconds(waits.longest)}" if waits.count else ""
        is_overdue = waits.is_overdue(self._seconds_to_first_fault(progress[-1]), self._config.rest)
        return replace(sign, is_overdue=is_overdue, evidence=evidence)

    def _violated_at_end(self, violation: Violation) -> Sign:
        """Return a sign at the log's last line or its last fault. The present is later, since the runner has waited."""
        sign = self.at_end(f"the end of the log, which violates `{violation.rule}`,")
        last_change = max((fault.end or fault.start for fault in self.faults), default=0)
        return replace(sign, seconds=max(last_change, self._log.end_time() / MICROSECONDS))

    def _seconds_to_first_fault(self, line: Line) -> float:
        return self.faults[0].start - line.time / MICROSECONDS
