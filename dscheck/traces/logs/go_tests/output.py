"""Gives the ordinary reader the lines that a Go test has printed, equally for `go test -v` and `go test -json`.

The other members of a record become the envelope of its line.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from json import JSONDecoder
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.go_tests.json_records import (
    KEYS,
    OUTPUT,
    GoRecord,
    RecordJoiner,
    go_record,
    may_have_records,
    split_status,
)
from dscheck.traces.logs.syntax.files.sources import LineBlock, plain_text
from dscheck.traces.logs.syntax.service_logs.log_envelopes import MAPPED_LABELS, WRAPPER, LoggedLine
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER

RECORD_TIME = "@record time"  # in an envelope; unlike a collector's, it outranks the logger's time
ESCAPED_RECORD = '\\"Action\\":\\"output\\"'  # within the JSON of Docker or a collector
# `t.Log` indents `a_test.go:9: sent`. In a record, that line needs no time from an entry before it.
_INDENTATION = lazy_pattern(r" {4,}+(?=[\w.-]++:\d++: )")
# A usual record, which is much faster to match than to parse. The groups are its time and its line, with escapes.
_USUAL_RECORD = lazy_pattern(
    r'\{(?:"Time": ?"([^"]*+)", ?)?"Action": ?"output", ?(?:"Package": ?"[^"]*+", ?)?(?:"Test": ?"[^"]*+", ?)?'
    rf'"Output": ?"(?(1)(?:{_INDENTATION.pattern})?)(.*)\\n"\}}'
)
_QUOTED_KEY = lazy_pattern(rf"""(?:{"|".join(sorted(KEYS))})\\?["']""")
_KEYS_OF_RESULTS = KEYS - {"Time", "Package", "Test", OUTPUT}
_DECODER = JSONDecoder()


class GoOutput:
    """Decodes one log. The envelopes of a block are available until the next block is requested.

    Args:
        mapped: the keys that a mapping reads.

    Attributes:
        mapped: those of them that are members of Go's records.
        exposed: the members that rules read.
        times: the `Time` of each line of the latest block, or None. Empty if that block has no records.
    """

    def __init__(self, mapped: Iterable[str]) -> None:
        self.mapped = KEYS.intersection(mapped)
        self.exposed: frozenset[str] = frozenset()
        self.times: Sequence[Any] = ()
        self._first_line = 0
        self._lines: Sequence[str] = ()
        self._of_whole_records: list[Callable[[str], object]] = []

    def expose(self, fields: Iterable[str]) -> None:
        """Let rules read those of some fields that are members of a record, such as `Test`."""
        self.exposed |= KEYS.intersection(fields)

    def keep_matches(self, text: str, pattern: re.Pattern[str]) -> None:
        """Leave the records that a pattern matches as they are, if its text describes them: `"Action":"fail"`."""
        if _QUOTED_KEY.search(text):
            self._of_whole_records.append(pattern.search)

    def printed(self, blocks: Iterable[LineBlock]) -> Iterator[LineBlock]:
        """Yield the printed lines under the numbers of their records. A number repeats if its line holds several."""
        for block in blocks:
            self.times = ()
            if may_have_records(block.data):
                yield from self._decoded(block)
            elif _has_appended_status(block.data):
                yield from _as_blocks(block.data.decode().split("\n")[:-1], block.first_line)
            else:
                yield block

    def _decoded(self, block: LineBlock) -> list[LineBlock]:
        self._first_line = block.first_line
        lines = block.data.decode().split("\n")[:-1]
        self._lines = lines.copy() if self.mapped or self.exposed else ()
        times: list[Any] = []
        self.times = times
        usual_record = _USUAL_RECORD.fullmatch
        for at, line in enumerate(lines):
            usual = None if self._of_whole_records else usual_record(line)
            time, text = usual.groups() if usual else (None, None)
            if text and ("\\" in text or '"' in text):
                text = _unescaped(text)
            if text is None:
                time, text = self._time_and_text(line, go_record(line))
            times.append(time)
            lines[at] = text
        return list(_as_blocks(lines, block.first_line))

    def _time_and_text(self, line: str, record: GoRecord | None) -> tuple[Any, str]:
        if record is None or any(matches(line) for matches in self._of_whole_records):
            return None, line
        prefix, members = record
        if OUTPUT in members:
            text = members[OUTPUT].removesuffix("\n")
            if "Time" in members and _INDENTATION.match(text):
                text = text.lstrip()
            return members.get("Time"), prefix + text
        is_read = not _KEYS_OF_RESULTS.isdisjoint(self.mapped | self.exposed)  # `e.Action != "fail"`
        return None, line if is_read else ""

    def time_at(self, number: int) -> Any:
        """Return the `Time` of a line of the latest block, or None."""
        at = number - self._first_line
        return self.times[at] if 0 <= at < len(self.times) else None

    def members_at(self, number: int) -> dict[str, Any]:
        """Return the members of a record of the latest block, provided that any are read."""
        at = number - self._first_line
        record = go_record(self._lines[at]) if 0 <= at < len(self._lines) else None
        return record.members if record else {}

    def envelope_at(self, number: int) -> dict[str, Any]:
        """Return the envelope of a line of the latest block."""
        return self._envelope(self.time_at(number), self.members_at(number) if self._lines else {})

    def _envelope(self, time: Any, members: dict[str, Any]) -> dict[str, Any]:
        envelope = {RECORD_TIME: time} if time else {}
        if self.mapped:
            envelope[MAPPED_LABELS] = {key: value for key, value in members.items() if key in self.mapped}
        if self.exposed:
            envelope[WRAPPER] = members
        return envelope

    def within_envelopes(self, lines: Iterable[LoggedLine]) -> Iterator[LoggedLine]:
        """Decode the records that Docker, a collector or an array has wrapped. The source could not join those."""
        for number, envelope, line in _joined(lines):
            record = go_record(line)
            if record is None:
                yield number, envelope, line
                continue
            time, text = self._time_and_text(line, record)
            own = self._envelope(time, record.members)
            for key in own.keys() & envelope.keys():
                own[key] = envelope[key] | own[key]
            yield number, envelope | own, plain_text(text)


def _joined(lines: Iterable[LoggedLine]) -> Iterator[LoggedLine]:
    """Put each printed line into the first of its records, and leave the others blank."""
    joiner = RecordJoiner[tuple[int, dict[str, Any]]]()
    for number, envelope, line in lines:
        for key, (text,) in joiner.add((number, envelope), [line], envelope.get(CONTAINER, "")):
            yield *key, text
    for key, (text,) in joiner.finish():
        yield *key, text


def _unescaped(text: str) -> str | None:
    """Decode the content of a JSON string, or return None if it is not exactly one."""
    quoted = f'"{text}"'
    try:
        decoded, end = _DECODER.raw_decode(quoted)
    except ValueError:
        return None
    return decoded if end == len(quoted) else None


def _has_appended_status(data: bytes) -> bool:
    """Return whether a status may follow other text in some line."""
    for rare, mark in ((b"=", b"=== "), (b")", b"--- ")):
        count = data.count(mark) if rare in data else 0  # A single byte is found much faster.
        if count and count > data.count(b"\n" + mark) + data.startswith(mark):
            return True
    return False


def _as_blocks(texts: list[str], first_line: int) -> Iterator[LineBlock]:
    """Yield the texts of consecutive lines. Each further line within one text begins a block."""
    whole = _block(texts, first_line)
    if whole.data.count(b"\n") == len(texts) and not _has_appended_status(whole.data):
        yield whole
        return
    start = 0
    for at in [at for at, text in enumerate(texts) if "\n" in text or "=== " in text or "--- " in text]:
        printed, status = split_status(texts[at])
        *earlier, texts[at] = (f"{printed}\n{status}" if status else printed).split("\n")
        for line in earlier:
            yield _block([*texts[start:at], line], first_line + start)
            start = at
    yield _block(texts[start:], first_line + start)


def _block(lines: Sequence[str], first_line: int) -> LineBlock:
    return LineBlock(plain_text("\n".join((*lines, ""))).encode(errors="backslashreplace"), first_line, len(lines))
