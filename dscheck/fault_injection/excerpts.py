"""Quotes the output of a process that has failed."""

from itertools import groupby

from dscheck.fault_injection.run_log import Line, RunLog
from dscheck.report.text.columns import printable

_MAX_WIDTH = 300


def last_lines(log: RunLog, name: str, count: int = 15, *, prefers_traceback: bool = False) -> str:
    """Quote the last `count` lines of a process, or its last traceback, which later lines may have buried."""
    lines = [line for line in log.output_of(name) if line.text.strip()]
    if not lines:
        return f"  [{name}] has printed nothing"
    traceback = _last_traceback(lines) if prefers_traceback else []
    shown = _shortened(traceback) or lines[-count:]
    return "\n".join(f"  [{line.name}] {printable(line.text[:_MAX_WIDTH])}" for line in shown)


def _last_traceback(lines: list[Line]) -> list[Line]:
    last: list[Line] = []
    for in_stack_trace, group in groupby(lines, lambda line: line.in_stack_trace):
        if in_stack_trace:
            last = list(group)
    return last


def _shortened(traceback: list[Line]) -> list[Line]:
    """Keep both ends, since the JVM names the exception first, and Python last."""
    return traceback[:4] + traceback[4:][-10:]
