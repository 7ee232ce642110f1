"""Shared by the tests of schedules: a worksheet, and helpers that parse and check a schedule."""

from dscheck.language import syntax
from dscheck.language.analysis import read_spec
from dscheck.options import Limits
from dscheck.results.verdict import BlockResult
from dscheck.schedules.execution import Execution, execution_of
from dscheck.schedules.runner import check_schedule
from dscheck.source import SourceFile

WORKSHEET = """\
P1: a, b sends m1, g
P2: receives m1 as c, d sends m2
P3: e, receives m2 as f
clock lamport as L
clock vector as V"""


def source_of(lines: str) -> SourceFile:
    indented = "\n".join(f"    {line}" for line in lines.strip().splitlines())
    return SourceFile("<test>", f"protocol Test\n\nschedule sheet:\n{indented}\n")


def schedule_of(lines: str) -> syntax.Schedule:
    """Parse the schedule with these lines, which must have no static errors."""
    block = read_spec(source_of(lines)).blocks["sheet"]
    assert isinstance(block, syntax.Schedule)
    return block


def sheet_from(lines: str) -> Execution:
    return execution_of(schedule_of(lines))


def run_schedule(lines: str) -> BlockResult:
    """Return the result of the schedule with these lines."""
    return check_schedule(source_of(lines), schedule_of(lines), Limits())
