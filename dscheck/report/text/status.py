"""Shared parts of text reports: status labels, headlines, notes, counts and durations."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import KW_ONLY

from dscheck.record import record
from dscheck.report.text.columns import WIDTH, beside, pad, printable, sentence_lines
from dscheck.report.text.style import Role, Style, plain
from dscheck.results.verdict import (
    EXIT_INTERRUPTED,
    EXIT_MET,
    EXIT_NOT_MET,
    EXIT_UNKNOWN,
    BlockResult,
    CheckResult,
    FileResult,
    check_exit_code,
)

STATUS: dict[int, tuple[str, Role]] = {
    EXIT_MET: ("MET", "good"),
    EXIT_NOT_MET: ("NOT MET", "bad"),
    EXIT_UNKNOWN: ("UNKNOWN", "unsure"),
    EXIT_INTERRUPTED: ("UNKNOWN", "unsure"),
}
Line = tuple[Role | None, str]  # A line of text with its style role.
LEFT = 9  # Width of the status column, including two spaces.
KEY = 10  # Width of the column for keys such as `violated`, including two spaces.


@record
class TextOptions:
    """The level of detail of a text report.

    Attributes:
        full_runs: also print expected counterexamples and the diagrams of blocks that are met. For traces, print
            whole explanations, the reasons for skipped checks, and the order of operations.
        quiet: omit results that meet their expectation.
    """

    _: KW_ONLY
    full_runs: bool = False
    quiet: bool = False


def status(result: CheckResult | BlockResult) -> tuple[str, Role]:
    """Return `MET`, `NOT MET` or `UNKNOWN`, with its style role."""
    return STATUS[check_exit_code(result)]


def headline(
    file: FileResult,
    result: CheckResult | BlockResult,
    description: str,
    *,
    name_width: int = 0,
    style: Style = plain,
) -> str:
    """Format a result's first line: status, name, description and, unless it is met, source location."""
    word, role = status(result)
    name = pad(printable(result.name), name_width)
    location = f"{printable(file.path)}:{result.line}" if result.line and word != "MET" else ""
    styled = style(role, word) + " " * (LEFT - len(word)) + style("name", name) + "  " + description
    if not location:
        return styled
    return styled + " " * beside(f"{pad(word, LEFT)}{name}  {description}", location) + style("place", location)


def keyed(key: str, lines: Iterable[str], role: Role | None = None) -> Iterator[Line]:
    """Indent the lines, and put `key` in front of the first."""
    for number, line in enumerate(lines):
        yield role, pad(key if number == 0 else "", KEY) + line


def remarks(file: FileResult, result: CheckResult | BlockResult, *first: tuple[str, Sequence[str]]) -> Iterator[Line]:
    """Yield the keyed sentences in `first`, then the result's notes, then its warnings with their locations."""
    room = WIDTH - LEFT - KEY
    for key, texts in (*first, ("note", result.notes)):
        for text in texts:
            yield from keyed(key, sentence_lines(text, room))
    for warning in result.warnings:
        lines = sentence_lines(warning.text + (f" ({file.path}:{warning.line})" if warning.line else ""), room)
        yield from keyed("warning", lines, "unsure") if warning.kind == "vacuity" else keyed("remark", lines)
        yield from keyed("", (f"  {line}" for line in sentence_lines(warning.detail, room - 2)))


def duration(seconds: float) -> str:
    """Format a duration: `0.04 s`, `62 min 05 s`."""
    if seconds < 60:
        return f"{seconds:.2f} s"
    minutes, rest = divmod(round(seconds), 60)
    return f"{minutes} min {rest:02} s"
