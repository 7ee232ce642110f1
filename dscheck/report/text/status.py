"""Shared parts of text reports: status labels, headlines, notes, counts and durations."""

from collections.abc import Iterable, Iterator
from dataclasses import KW_ONLY

from dscheck.base.record import record
from dscheck.report.text.assumptions import Qualifier, qualifiers
from dscheck.report.text.columns import WIDTH, beside, pad, printable, sentence_lines
from dscheck.report.text.style import Role, Style, plain
from dscheck.results.verdict import (
    EXIT_MET,
    EXIT_NOT_MET,
    EXIT_UNKNOWN,
    BlockResult,
    CheckResult,
    FileResult,
    verdict_code,
)

STATUS: dict[int, tuple[str, Role]] = {
    EXIT_MET: ("MET", "good"),
    EXIT_NOT_MET: ("NOT MET", "bad"),
    EXIT_UNKNOWN: ("UNKNOWN", "unsure"),
}
ANSWERED: tuple[str, Role] = ("ANSWERED", "name")
Line = tuple[Role | None, str]  # A line of text with its style role.
LEFT = 9  # Width of the status column, including two spaces.
KEY = 10  # Width of the column for keys such as `violated`, including two spaces.


@record
class TextOptions:
    """The level of detail of a text report.

    By default, a result that is met takes one line, unless it is the only one.

    Attributes:
        full_runs: print everything: the details of all results, whole explanations, fairness and all diagrams. For
            traces, also the reasons for skipped checks and the order of operations.
        details: print the details of the results that are met, including their expected counterexamples.
        quiet: omit results that meet their expectation.
        arguments: those of the command that prints the report, which is never suggested as the next one.
        of_clients: the nodes of a trace are the clients of a store, and are counted as such.
    """

    _: KW_ONLY
    full_runs: bool = False
    details: bool = False
    quiet: bool = False
    arguments: tuple[str, ...] = ()
    of_clients: bool = False

    @property
    def shows_met(self) -> bool:
        """Whether a result that is met is printed with its runs and diagrams."""
        return self.details or self.full_runs


def status(result: CheckResult | BlockResult) -> tuple[str, Role]:
    """Return `MET`, `NOT MET` or `UNKNOWN`, with its style role."""
    return STATUS[verdict_code(result)]


def label(result: CheckResult | BlockResult) -> tuple[str, Role]:
    """Return the status to print. A timing block without `expect` states no expectation, so it is only `ANSWERED`."""
    if isinstance(result, BlockResult) and result.kind == "timing" and verdict_code(result) == EXIT_MET:
        kinds = {claim.kind for claim in result.claims}
        if kinds == {"query"}:
            return ANSWERED
    return status(result)


def headline(
    file: FileResult,
    result: CheckResult | BlockResult,
    description: str,
    *,
    line: int = 0,
    name_width: int = 0,
    style: Style = plain,
) -> str:
    """Format a result's first line: status, name, description and, unless it is met, source location.

    The location is `line`, or else that of the result's declaration.
    """
    word, role = label(result)
    name = pad(printable(result.name), name_width)
    line = line or result.line
    location = f"{printable(file.path)}:{line}" if line and verdict_code(result) != EXIT_MET else ""
    styled = style(role, word) + " " * (LEFT - len(word)) + style("name", name) + "  " + description
    if not location:
        return styled
    return styled + " " * beside(f"{pad(word, LEFT)}{name}  {description}", location) + style("place", location)


def keyed(key: str, lines: Iterable[str], role: Role | None = None) -> Iterator[Line]:
    """Indent the lines, and put `key` in front of the first."""
    for number, line in enumerate(lines):
        yield role, pad(key if number == 0 else "", KEY) + line


def remarks(file: FileResult, result: CheckResult | BlockResult, options: TextOptions) -> Iterator[Line]:
    """Yield the result's assumptions, warnings and all of its notes."""
    for qualifier in qualifiers(result, with_routine=True):
        yield from qualifier_lines(file, qualifier if options.full_runs else qualifier.abridged())


def qualifier_lines(file: FileResult, qualifier: Qualifier) -> Iterator[Line]:
    """Yield the text of a qualifier with its key and location, followed by each line of its detail."""
    room = WIDTH - LEFT - KEY
    lines = sentence_lines(qualifier.text + (f" ({file.path}:{qualifier.line})" if qualifier.line else ""), room)
    yield from keyed(qualifier.key, lines, "unsure" if qualifier.key in {"doubt", "warning"} else None)
    for detail in qualifier.detail.splitlines():
        yield from keyed("", (f"  {line}" for line in _item_lines(detail, room - 2)))


def _item_lines(text: str, room: int) -> list[str]:
    """Wrap a sentence, or an item of a list with a hanging indent."""
    if not text.startswith("- "):
        return sentence_lines(text, room)
    return [("  " if number else "- ") + line for number, line in enumerate(sentence_lines(text[2:], room - 2))]


def duration(seconds: float) -> str:
    """Format a duration: `0.04 s`, `62 min 05 s`."""
    if seconds < 60:
        return f"{seconds:.2f} s"
    minutes, rest = divmod(round(seconds), 60)
    return f"{minutes} min {rest:02} s"
