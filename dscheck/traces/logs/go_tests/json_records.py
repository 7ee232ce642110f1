"""The records of `go test -json`, and the joining of those that hold parts of one printed line.

Go splits a line of over 1,024 bytes, and also ends a record before each of its own status lines.
See https://pkg.go.dev/cmd/test2json.
"""

import json
from collections import deque
from collections.abc import Iterator
from typing import Any, NamedTuple

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.syntax.json_text import object_or_none

OUTPUT = "Output"
KEYS = frozenset(
    {"Time", "Action", "Package", "Test", "Elapsed", OUTPUT, "OutputType", "ImportPath", "FailedBuild"}
    | {"Key", "Value", "Path"}  # of `t.Attr` and `t.ArtifactDir`
)
_TEST_NAME = r'(?>[^\s"]|"[^\s"]*+")*+'  # `%q` may name a subtest, but an unpaired quote ends a logger's message.
# Under -v, one of these directly follows a print without a newline.
STATUS = lazy_pattern(rf"(?:=== (?:RUN  |PAUSE|CONT |NAME ) {_TEST_NAME}|--- (?:PASS|FAIL|SKIP): \S++ \([\d.]++s\))$")
_T_LOG = lazy_pattern(r" ++[^\s:]+\.go:\d++: ")  # `t.Log` always ends its line.
_OWN_LINE = lazy_pattern(r" *+(?:=== [A-Z]++ |--- [A-Z]++: )|(?:PASS|FAIL|exit status \d++)$|(?:ok  |FAIL)\t")
_ACTIONS = "start|run|pause|cont|pass|bench|fail|output|skip|attr|artifacts|build-output|build-fail"
_ACTION = lazy_pattern(rf'"Action": ?"(?:{_ACTIONS})"')
_WHOLE_END = '\\n"}'
_QUOTED_END = '\\\\n"}'  # The part of a line may end in the two characters `\n`, as `%q` prints them.


class GoRecord(NamedTuple):
    """The members of a record, and what a container runtime or a CI has put before it."""

    prefix: str
    members: dict[str, Any]


def go_record(line: str) -> GoRecord | None:
    """Parse a line, or return None if it is no complete record of Go."""
    start = line.find('{"')
    members = object_or_none(line[start:]) if start >= 0 and _ACTION.search(line) else None
    if members is None or not members.keys() <= KEYS or not isinstance(members.get(OUTPUT, ""), str):
        return None
    names_no_test = members.keys().isdisjoint((OUTPUT, "Package", "Test", "ImportPath"))
    if names_no_test and not members.keys() <= {"Time", "Action", "Elapsed"}:  # `go tool test2json` has no package.
        return None
    return GoRecord(line[:start], members)


def may_have_records(data: bytes) -> bool:
    """Return whether some lines may include a record of Go. This is cheap for other logs."""
    return b"{" in data and b'"Action"' in data and _ACTION.search(data.decode()) is not None


def split_status(text: str, test: str = "") -> tuple[str, str]:
    """Separate a print without a newline from the status line that follows it. The second part is empty without one.

    Args:
        test: the name of the running test, if it is known.

    >>> split_status("sent 1--- PASS: TestA (0.00s)")
    ('sent 1', '--- PASS: TestA (0.00s)')
    """
    status = STATUS.search(text) if "=== " in text or "--- " in text else None
    printed = text[: status.start()] if status else ""
    is_prefix = printed.endswith(("\t", ": ", "| ", "] ", "> ", "Z "))  # `a_test.go:9: ` before a child's output
    if not printed.strip() or (is_prefix and not _starts_next_subtest(printed, text[len(printed) :], test)):
        return text, ""
    if text.endswith("}") and object_or_none(text) is not None:  # Docker has wrapped the record of a status.
        return text, ""
    return printed, text[len(printed) :]


def _starts_next_subtest(printed: str, status: str, test: str) -> bool:
    """Return whether a status line after a print leaves a subtest for another one of the same top-level test."""
    top_level, _, subtest = test.partition("/")
    if not subtest or _T_LOG.match(printed):
        return False
    started = status.removeprefix("=== RUN   ")
    is_running = f"{test}/".startswith(f"{started}/")
    return started.startswith(f"{top_level}/") and not is_running


class _OpenLine(NamedTuple):
    """A printed line whose end is still to come, and the position of its first record among the lines of a block."""

    first: GoRecord
    block: list[str]
    position: int
    parts: list[str]


class RecordJoiner[Key]:
    """Puts each printed line into the first of its records. The others become blank, so all keep their numbers.

    A block of lines may have to wait for later ones, so it is returned with the key that its caller has given it.
    """

    def __init__(self) -> None:
        self._open: dict[tuple[str, str], _OpenLine] = {}  # by container and package
        self._held: deque[tuple[Key, list[str]]] = deque()  # the blocks since the oldest of those began

    def needs(self, data: bytes) -> bool:
        """Return whether the next block of whole lines must be added. Any other is complete as it is."""
        return bool(self._open) or (may_have_records(data) and _may_have_parts(data))

    def add(self, key: Key, lines: list[str], container: str = "") -> Iterator[tuple[Key, list[str]]]:
        """Take the next block, whose lines are of one container, and yield each block that is complete."""
        self._held.append((key, lines))
        for at, line in enumerate(lines):
            may_be_part = self._open or not line.endswith(_WHOLE_END) or line.endswith(_QUOTED_END)
            if may_be_part and (record := go_record(line)):
                self._add_record(record, container, lines, at)
        while self._held and all(line.block is not self._held[0][1] for line in self._open.values()):
            yield self._held.popleft()

    def finish(self) -> Iterator[tuple[Key, list[str]]]:
        """End the open lines, and yield the remaining blocks."""
        for stream in list(self._open):
            self._close(stream)
        yield from self._held

    def _add_record(self, record: GoRecord, container: str, lines: list[str], at: int) -> None:
        stream = (container, str(record.members.get("Package")))
        text = record.members.get(OUTPUT, "")
        if stream in self._open and (OUTPUT not in record.members or _OWN_LINE.match(text)):
            self._close(stream)
        if stream in self._open:
            self._open[stream].parts.append(text)
            lines[at] = ""
            if text.endswith("\n"):
                self._close(stream)
        elif text and not text.endswith("\n") and not STATUS.match(text):
            self._open[stream] = _OpenLine(record, lines, at, [text])

    def _close(self, stream: tuple[str, str]) -> None:
        first, block, position, parts = self._open.pop(stream)
        if len(parts) > 1:
            members = first.members | {OUTPUT: "".join(parts)}
            block[position] = first.prefix + json.dumps(members, separators=(",", ":"), ensure_ascii=False)


def _may_have_parts(data: bytes) -> bool:
    return data.count(b'"Output"') != data.count(f"{_WHOLE_END}\n".encode()) or _QUOTED_END.encode() in data
