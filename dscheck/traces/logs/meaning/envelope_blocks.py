"""A block of entries whose payloads a container runtime or a collector has wrapped in a name and a time."""

from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.go_tests.output import GoOutput
from dscheck.traces.logs.meaning.detection.log_fields import native_record
from dscheck.traces.logs.meaning.detection.writers import Writer
from dscheck.traces.logs.meaning.entry_blocks import EntryBlock, sample_lines
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.service_logs.collection_times import COLLECTED, time_of_writing, written_time
from dscheck.traces.logs.syntax.service_logs.log_envelopes import is_part, may_have_second_prefix
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER, TIME, split_prefix
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines

_DIGITS_AS_ONES = bytes.maketrans(b"023456789", b"1" * 9)
# Signs of a time outside the preamble: `10:00` later in the line, zap's `1.746522000e+09`, or a pair such as `ts=12`.
_MAY_BE_DATED = lazy_pattern(r""":\d\d|e\+09|t(?:(?<!\wt)s?|ime[\w.-]*+)(?:=|["']:)""")
UNUSUAL = " "  # a placeholder: blocks treat an indented line, and the line before it, as irregular


class EnvelopeBlock(EntryBlock):
    """A block of payloads, with the parts of their envelopes.

    Args:
        collected: the time of each envelope; empty if they have none.
        containers: the name in each envelope, or an empty string.
    """

    def __init__(
        self, payloads: EntryBlock, collected: Sequence[str], containers: Sequence[str], skipped: SkippedLines
    ) -> None:
        self.first_line = payloads.first_line
        self.lines = payloads.lines
        self.texts = payloads.texts
        self.irregular = payloads.irregular
        self.is_prose = payloads.is_prose
        self.has_all_fields = payloads.has_all_fields
        self._payloads = payloads
        self._collected = collected
        self._containers = containers
        self._skipped = skipped
        self._times: dict[int, str] = {}  # caches the results of `times`, by index
        self._is_leading: dict[bytes, bool] = {}  # by the start of a line, up to its timestamp
        self.irregular.update(list(self._unusual()))

    def _unusual(self) -> Iterator[int]:
        """Yield the payloads that only the general reader combines with their envelopes."""
        regular = self.regular(range(len(self.lines)))
        for at, time in zip(regular, self._payloads.times(regular), strict=True):
            if self.is_prose:
                has_prefix = self.texts[at] != self.lines[at]  # `db-1 | ready` names its container itself.
                may_hide_time = not time and _MAY_BE_DATED.search(self.lines[at].lower())
                if has_prefix or may_hide_time:
                    yield at
                elif not time:
                    self._skipped.assume(COLLECTED)
            elif self._collected and not self._has_final_time(at, time):
                yield at

    def undated(self) -> list[int]:
        """Return the regular payloads of text without a timestamp."""
        regular = self.regular(range(len(self.lines))) if self.is_prose else []
        return [at for at, time in zip(regular, self._payloads.times(regular), strict=True) if not time]

    def _has_final_time(self, index: int, time: Any) -> bool:
        """Return whether the time in a JSON payload is that of its entry."""
        key = self._payloads.time_key(index)
        return key != TIME and _outranks_collector(key, time)

    def show_examples(self, indices: Sequence[int], reader: Hashable) -> None:
        """Let the general reader see each key of some payloads."""
        self._payloads.show_examples(indices, reader)

    def read_fields(self, indices: Sequence[int], are_plain: dict[tuple[str, ...], bool]) -> None:
        """Read the fields within some payloads."""
        self._payloads.read_fields(indices, are_plain)

    def records(self, indices: Sequence[int]) -> Sequence[Mapping[str, Any]]:
        """Return the records of the payloads."""
        return self._payloads.records(indices)

    def with_fields(self, indices: Sequence[int]) -> list[int]:
        """Return the payloads that have a field."""
        return self._payloads.with_fields(indices)

    def processes(self, indices: Sequence[int]) -> list[str]:
        """Return the process ids in the payloads."""
        return self._payloads.processes(indices)

    def values(self, indices: Sequence[int], name: str, member: Callable[[Any, str], Any]) -> list[Any]:
        """Return the level, the message or a field of the payloads."""
        return self._payloads.values(indices, name, member)

    def time_key(self, index: int) -> str:
        """Return where a payload has its timestamp."""
        return self._payloads.time_key(index)

    def times(self, indices: Sequence[int]) -> list[Any]:
        """Return the timestamps: a JSON record's own, or for text the result of `time_of_writing`."""
        written = self._payloads.times(indices)
        if not self.is_prose or not self._collected:
            return written
        known = self._times
        for at, time in zip(indices, written, strict=True):
            if at not in known:
                leading = self._leading_time(self.texts[at], time) if time else None
                known[at] = time_of_writing(self._collected[at], leading)
        return list(map(known.__getitem__, indices))

    def _leading_time(self, line: str, time: str) -> str | None:
        """Return `written_time(line)`, skipping the call if it returned `time` for a line that starts the same way.

        The two differ in an access log, whose date is in the middle of the line.
        """
        start = line[: line.index(time) + len(time) + len("] ")].encode().translate(_DIGITS_AS_ONES)
        if self._is_leading.get(start):
            return time
        leading = written_time(line)
        self._is_leading[start] = leading == time
        if leading is None:
            self._skipped.assume(COLLECTED)
        return leading

    def writers(self, indices: Sequence[int]) -> list[Writer]:
        """Return the writers, with the names of their containers or streams."""
        names = map(self._containers.__getitem__, indices)
        pairs = zip(self._payloads.writers(indices), names, strict=True)
        return [(*writer, (CONTAINER, name)) if name else writer for writer, name in pairs]


class GoBlock(EnvelopeBlock):
    """A block of lines that `go test -json` has wrapped in records."""

    def __init__(self, payloads: EntryBlock, go: GoOutput, skipped: SkippedLines) -> None:
        self._go = go
        self._record_times = [go.time_at(number) for number in payloads.numbers(range(len(payloads.lines)))]
        super().__init__(payloads, (), (), skipped)

    def _unusual(self) -> Iterator[int]:
        """Yield the lines without any time."""
        undated = self.regular([at for at, time in enumerate(self._record_times) if not time])
        return (at for at, time in zip(undated, self._payloads.times(undated), strict=True) if not time)

    def times(self, indices: Sequence[int]) -> list[Any]:
        """Return the `Time` of each record, or without one the logger's."""
        return [self._record_times[at] or own for at, own in zip(indices, self._payloads.times(indices), strict=True)]

    def time_key(self, index: int) -> str:
        """Return where a line has its timestamp."""
        return TIME if self._record_times[index] else self._payloads.time_key(index)

    def writers(self, indices: Sequence[int]) -> list[Writer]:
        """Return the writers of the payloads."""
        return self._payloads.writers(indices)

    def with_fields(self, indices: Sequence[int]) -> list[int]:
        """Return the lines that have a field, as all do if a rule reads a member of the records."""
        return list(indices) if self._go.exposed else super().with_fields(indices)

    def fields(self, indices: Sequence[int]) -> Sequence[Mapping[str, Any]]:
        """Return the records of the payloads, with the members of Go's."""
        pairs = zip(self.numbers(indices), self.records(indices), strict=True)
        return [{**self._go.members_at(number), **record} for number, record in pairs]

    def values(self, indices: Sequence[int], name: str, member: Callable[[Any, str], Any]) -> list[Any]:
        """Return a value of the payloads, or else a member of Go's records."""
        values = super().values(indices, name, member)
        if name not in self._go.exposed:
            return values
        pairs = zip(self.numbers(indices), values, strict=True)
        return [self._go.members_at(number).get(name) if own is None else own for number, own in pairs]


def needs_stripping(block: LineBlock) -> bool:
    """Return whether most lines have a runtime's time, or JSON behind the name of a container.

    Text behind a mere name, as in `db-1 | ready`, needs no stripping: `plain_lines` reads it in place.
    """
    lines = sample_lines(block)
    parts = (split_prefix(line) for line in lines if not line.startswith("{"))
    return 2 * sum(TIME in prefix or text.startswith("{") for prefix, text in parts) > len(lines)


def read_behind_prefixes(
    block: LineBlock, read: Callable[..., EntryBlock | None], skipped: SkippedLines
) -> EntryBlock | None:
    """Strip the prefixes of Compose, kubectl or CRI. Return None if `read(payloads, is_dated=...)` returns None."""
    lines = block.data.decode().split("\n")[:-1]
    parts = list(map(split_prefix, lines))
    times = [prefix.get(TIME, "") for prefix, _ in parts]
    is_dated = 2 * times.count("") < len(times)
    texts = [
        text if (TIME in prefix) is is_dated and _is_whole_payload(line, text) else UNUSUAL
        for line, (prefix, text) in zip(lines, parts, strict=True)
    ]
    payloads = read(LineBlock("\n".join((*texts, "")).encode(), block.first_line, block.line_count), is_dated=is_dated)
    if payloads is None:
        return None
    containers = [prefix.get(CONTAINER, "") for prefix, _ in parts]
    entries = EnvelopeBlock(payloads, times if is_dated else (), containers, skipped)
    entries.lines = lines  # The general reader needs the prefixes of the irregular ones.
    return entries


def _is_whole_payload(line: str, text: str) -> bool:
    """Return whether the rest of a line is exactly one line of its service. In Docker's JSON it may be several."""
    return not (line.startswith("{") or is_part(line, text) or may_have_second_prefix(text))


def _outranks_collector(key: str, time: Any) -> bool:
    """Return whether the payload's time overrides the collector's. `"time": null` does not.

    The value is reduced to its shape, such as 1000 for 1234, so that the result can be cached.
    """
    if isinstance(time, str):
        return time.isascii() and _is_chosen(key, time.encode().translate(_DIGITS_AS_ONES).decode())
    return type(time) in (int, float) and time > 0 and _is_chosen(key, type(time)(10 ** (len(str(int(time))) - 1)))


@lru_cache(maxsize=256, typed=True)
def _is_chosen(key: str, example: str | float) -> bool:
    """Return whether `native_record` prefers this key and value to the time of a collector."""
    native = native_record({key: example, TIME: "2025-01-01T00:00:00Z"})
    return bool(native.get("ts", native.get("timestamp")) == example)
