"""Finds the lines that `go test` has replayed from its cache, and removes the times of the replay from them.

A *replay* is the output of one package in one call of `go test`, if its summary is `ok  depot  (cached)`. Go prints it
within microseconds. The `Time` of its records, and the timestamps that Docker or a CI adds, therefore show the order of
its lines, but no durations, and no order against other lines. Only the times that the test has printed are true.
"""

import re
from array import array
from collections.abc import Iterable, Sequence

from dscheck.traces.events.arrays import np
from dscheck.traces.events.suites import Replays
from dscheck.traces.logs.go_tests.json_records import OUTPUT
from dscheck.traces.logs.readers.log_splitting import without_prefixes
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.json_text import object_or_none
from dscheck.traces.logs.syntax.service_logs.log_lines import TIME_OF_DAY

_RECORD = re.compile(r'"Action": ?"([a-z]++)"(?:,\s*+"Package": ?"([^"]*+)")?')
# Successive records of the tests of one package.
_TEST_RECORDS = re.compile(
    rb'\{"Time":"[^"]*+","Action":"[^"]*+","Package":"([^"]*+)","Test":.*+\n'
    rb'(?>\{"Time":"[^"]*+","Action":"[^"]*+","Package":"\1","Test":.*+\n)*+'
)
_SUMMARY = re.compile(r"(?:ok  |FAIL)\t(?P<package>\S++)\s(?P<cached>\(cached\))?")
_FIRST_TEST = "=== RUN"
_RECORD_TIME = re.compile(r'(?<="Time":) ?"[^"]*+"')
_DOCKER = '{"log":'
_DOCKER_TIME = re.compile(r'(?<="time":) ?"[^"]*+"')
_TIME_IN_DOCKER = re.compile(r'(?<=\\"Time\\":) ?\\"[^\\]*+\\"')


def find_replays(blocks: Iterable[LineBlock]) -> Replays:
    """Find the replays in the lines of a file."""
    finder = _Finder(is_wrapped=False)
    for block in blocks:
        finder.add_block(block)
    return finder.replays


def find_wrapped_replays(messages: Iterable[tuple[int, str, str]]) -> Replays:
    """Find the replays in an export or a JSON array, given the line, the container and the text of each message."""
    finder = _Finder(is_wrapped=True)
    for number, container, text in messages:
        finder.add(number, container, text)
    return finder.replays


class _Finder:
    """Follows each package to its summary. Its lines are a *stream*, named by container and package."""

    def __init__(self, *, is_wrapped: bool) -> None:
        self.replays = Replays(array("i"), {}, is_wrapped)
        self._count = 0
        self._open: dict[tuple[str, str | None], array[int]] = {}  # the numbers of the lines that await a summary
        self._ended: dict[tuple[str, str | None], int] = {}  # the replays whose last record is still to come

    def add_block(self, block: LineBlock) -> None:
        data = block.data
        number = block.first_line
        start = 0
        while start < len(data):
            if records := _TEST_RECORDS.match(data, start):
                end = records.end()
                count = data.count(b"\n", start, end - 1)
                self._open.setdefault(("", records[1].decode()), array("q")).extend(range(number, number + count))
                number += count
                # The last record may be the summary, if a test has not reported its end.
                start = data.rfind(b"\n", 0, end - 1) + 1
            end = data.index(b"\n", start)
            self.add(number, "", data[start:end].decode())
            number += 1
            start = end + 1

    def add(self, number: int, container: str, line: str) -> None:
        text = line
        if not line.startswith('{"Time"'):
            own, text = without_prefixes(line)
            container = own or container
        if record := _RECORD.search(text):
            self._add_record(number, (container, record[2] or ""), record[1], text)
        else:
            self._add_text(number, (container, None), line, text)

    def _add_record(self, number: int, stream: tuple[str, str], action: str, text: str) -> None:
        ended = self._ended.pop(stream, None)
        if ended and action == "pass":
            self._mark([number], ended)
            return
        if action == "start" or stream not in self._open:  # An interrupted call leaves no summary.
            self._open[stream] = array("q")
        self._open[stream].append(number)
        may_be_summary = '"ok  \\t' in text or '"FAIL\\t' in text
        if not may_be_summary:
            return
        record = object_or_none(text[text.find("{") :]) or {}
        summary = _SUMMARY.match(str(record.get(OUTPUT)))
        if summary and stream[1] in ("", summary["package"]):  # A test may print the summary of another package.
            numbers = self._open.pop(stream)
            if summary["cached"]:
                self._ended[stream] = self._add_replay(numbers)

    def _add_text(self, number: int, stream: tuple[str, None], line: str, text: str) -> None:
        """Follow `go test -v`, whose lines have the replay's time only if something else has dated them."""
        if stream not in self._open:
            if _FIRST_TEST not in text:
                return
            self._open[stream] = array("q")
        self._open[stream].append(number)
        if summary := _SUMMARY.search(text):
            numbers = self._open.pop(stream)
            prefix = line.removesuffix(text[summary.start() :])
            if summary["cached"] and (self.replays.keeps_times or TIME_OF_DAY.search(prefix)):
                self.replays.prefixes[self._add_replay(numbers)] = re.sub(r"\d+", r"\\d+", re.escape(prefix))

    def _add_replay(self, numbers: Sequence[int]) -> int:
        self._count += 1
        self._mark(numbers, self._count)
        return self._count

    def _mark(self, numbers: Sequence[int], replay: int) -> None:
        by_line = self.replays.by_line
        missing = int(np.max(numbers)) + 1 - len(by_line)
        by_line.frombytes(bytes(by_line.itemsize * max(missing, 0)))
        np.asarray(by_line)[np.asarray(numbers)] = replay


def without_replay_times(block: LineBlock, replays: Replays) -> LineBlock:
    """Leave each replayed line only the time that the test has printed."""
    lines = []
    for number, line in block.lines():
        replay = replays.at(number)
        lines.append(_undated(line, replays.prefixes.get(replay)) if replay else line)
    return LineBlock("\n".join((*lines, "")).encode(), block.first_line, block.line_count)


def _undated(line: str, prefix: str | None) -> str:
    """Remove the prefixes of a line except its container, and empty its `Time`.

    The key stays. Without it, an indented line of `t.Log` would get the time of the line before it.
    """
    is_record = prefix is None
    if line.startswith(_DOCKER):
        line = _DOCKER_TIME.sub('""', line)
        return _TIME_IN_DOCKER.sub(r'\\"\\"', line, count=1) if is_record else line
    container, text = without_prefixes(line)
    if prefix is None:
        text = _RECORD_TIME.sub('""', text[max(text.find("{"), 0) :], count=1)
    elif found := re.match(prefix, line):
        text = line[found.end() :]
    return f"{container} | {text}" if container else text
