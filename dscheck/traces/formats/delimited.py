"""Splits a log into runs at the lines that match `--delimiter`, such as the `=== RUN` of `go test`."""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import field, replace

from dscheck.base.record import mutable
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.formats.json_text import object_or_none, starts_array_of_objects
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.formats.sources import Source
from dscheck.traces.reading.mapping.log_pattern import compiled
from dscheck.traces.reading.mapping.mapping_parser import mapping_of

_ONLY_EVENTS = ("native", "text")  # These formats cannot skip the line of the delimiter.
_OF_LINES = ("log", "ndjson", *_ONLY_EVENTS)
_MAY_BE_JSON_LINES = ("journald", "cloudwatch", "export")
_TITLE = re.compile(r"[\s:=-]+(\w[\w/.#-]{0,80})[\s=-]*")  # ` TestElection` after `=== RUN`
_NO_MATCH = "--delimiter has no effect, since no line matches it."


@mutable
class _Lines:
    """The lines of one run. Those before the first delimiter have no title."""

    title: str
    first: int
    count: int = 0
    blocks: list[bytes] = field(default_factory=list)

    def add(self, lines: Sequence[str], *, is_terminated: bool = True) -> None:
        """Append some lines."""
        if lines:
            self.blocks.append("\n".join(lines).encode() + b"\n" * is_terminated)
            self.count += len(lines)


class LogPart(Source):
    """The lines of one run, under the name and the line numbers of their file.

    Attributes:
        run: the name of its trace.
    """

    def __init__(self, whole: Source, lines: _Lines, run: str) -> None:
        super().__init__(whole.name, lines.blocks, lines.first - 1)
        self.run = run
        self.numbers = range(lines.first, lines.first + lines.count)
        self.doubts += [doubt for doubt in whole.doubts if doubt[0] in self.numbers]


def delimiter_of(options: ReadOptions) -> str:
    """Return the delimiter of the options or their mapping file, or an empty string."""
    return options.delimiter or mapping_of(options).delimiter or ""


def can_split(source: Source, form: str) -> bool:
    """Return whether a source in this format has one record per line."""
    if form in _MAY_BE_JSON_LINES:
        return object_or_none(source.head.partition("\n")[0]) is not None
    return form in _OF_LINES and not starts_array_of_objects(source.head)


def read_parts(
    source: Source, form: str, options: ReadOptions, read: Callable[[Source, ReadOptions], Sequence[Trace]]
) -> tuple[Trace, ...]:
    """Read each run of a source. A part is skipped if it has no events, and no line that may be one.

    Raises:
        TraceError: the delimiter is invalid, or a part cannot be read.
    """
    if not (delimiter_of(options) and can_split(source, form)):
        return tuple(read(source, options))
    delimiter = compiled(delimiter_of(options), Place(source.name, 0), ())
    traces: list[Trace] = []
    longest = _Lines("", 1)
    is_split = False
    for lines in _split(source, delimiter, keeps_delimiter=form not in _ONLY_EVENTS):
        is_split |= bool(lines.title)
        longest = max(longest, lines, key=lambda one: one.count)
        if any(map(bytes.strip, lines.blocks)):
            part = LogPart(source, lines, f"{source.name} ({lines.title})" if lines.title else source.name)
            kept = [one for one in read(part, replace(options, may_lack_events=True)) if one.events or one.unparsed]
            traces += (replace(one, name=one.name.replace(source.name, part.run, 1)) for one in kept)
    if not any(trace.events for trace in traces):  # Reread the longest part, for the reader's own diagnostic.
        return tuple(read(LogPart(source, longest, source.name), options))
    if not is_split:
        return tuple(replace(trace, notes=(*trace.notes, _NO_MATCH)) for trace in traces)
    return tuple(replace(trace, execution_of=source.name) for trace in traces)


def _split(source: Source, delimiter: re.Pattern[str], *, keeps_delimiter: bool) -> Iterator[_Lines]:
    """Yield the parts. With `keeps_delimiter` each begins with its delimiter, which may be an event too."""
    part = _Lines("", 1)
    titles: set[str] = set()
    for block in source.line_blocks("backslashreplace" if keeps_delimiter else "strict"):
        pending: list[str] = []
        for number, line in block.lines():
            match = delimiter.search(line)
            # `^$` may match a blank line, but `=*` must not match every line.
            if match and (match[0] or not line):
                part.add(pending)
                yield part
                title = _title(match) or f"execution {len(titles) + 1}"
                if title in titles:  # as with `go test -count 2`
                    title += f", line {number}"
                titles.add(title)
                part = _Lines(title, number if keeps_delimiter else number + 1)
                pending = []
            if number >= part.first:
                pending.append(line)
        part.add(pending, is_terminated=source.unterminated_line is None)
    yield part


def _title(match: re.Match[str]) -> str:
    """Return the group `trace`, or else the only word after the delimiter, or else an empty string."""
    word = _TITLE.fullmatch(match.string, match.end())
    return match.groupdict().get("trace") or (word[1] if word else "")
