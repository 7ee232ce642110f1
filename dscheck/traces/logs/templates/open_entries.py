"""Tracks the entries of a text log whose last phrase, such as `{statement...}`, a further line may continue.

Each container has its own latest entry, because Compose and kubectl interleave the lines of several:

    db-1 | 10:00:01 applies DELETE FROM jobs
    db-2 | 10:00:01 ready
    db-1 |     WHERE id < 9
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from itertools import islice
from typing import NamedTuple

from dscheck.traces.logs.meaning.entries import RECORD_START, Line
from dscheck.traces.logs.meaning.entry_blocks import EntryBlock
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER, leading_time, split_prefix
from dscheck.traces.logs.templates.matching import TemplateMatcher
from dscheck.traces.logs.templates.unclear_phrases import OpenPhrases

# The most line numbers between two lines of one entry. A logger writes them at once, so few others come between.
_MAX_DISTANCE = 200


class _OpenEntry(NamedTuple):
    """An entry with open phrases. `last_line` is the number of its latest line."""

    phrases: OpenPhrases
    last_line: int
    is_dated: bool


class OpenEntries:
    """The open entries of one file. It is true while there is one."""

    def __init__(self, matcher: TemplateMatcher, *, is_export: bool) -> None:
        self._matcher = matcher
        self._is_export = is_export
        self._by_container: dict[str, _OpenEntry] = {}

    def __bool__(self) -> bool:
        return bool(self._by_container)

    def begin(self, line: Line, *, is_dated: bool) -> None:
        """Note the line whose events the matcher has just found."""
        number, envelope, _, _, _ = line
        if phrases := self._matcher.phrases.take_open():
            self._by_container[envelope.get(CONTAINER, "")] = _OpenEntry(phrases, number, is_dated)

    def offer(self, line: Line) -> None:
        """Add a line to the open entry of its container, unless it begins an entry of its own."""
        number, envelope, text, _, is_exception = line
        container = envelope.get(CONTAINER, "")
        if not self._is_export:  # The numbers of an export's records say nothing about their distance.
            entries = self._by_container.items()
            self._by_container = {name: one for name, one in entries if number - one.last_line <= _MAX_DISTANCE}
        entry = self._by_container.pop(container, None)
        if entry is None:
            return
        is_next = self._is_export or container or number - entry.last_line <= 1
        is_indented = text[:1].isspace()
        is_bare = is_indented or (entry.is_dated and not RECORD_START.match(text))
        if is_next and is_bare and not (is_exception or leading_time(text.lstrip()) or self._is_event(text)):
            phrases = self._matcher.phrases.continue_entry(entry.phrases, text, is_indented=is_indented)
            if phrases:
                self._by_container[container] = _OpenEntry(phrases, number, entry.is_dated)

    def _is_event(self, text: str) -> bool:
        return any(template.exact.search(text) for template in self._matcher.candidates(text))


def mark_continuations(block: EntryBlock, events: set[int]) -> None:
    """Make the lines of a block irregular that may continue an entry or be continued. `events` match a template."""
    if block.has_all_fields:  # Its lines without a plan may lack a time, and so continue the one before.
        block.irregular.update([at - 1 for at in block.irregular if at])
    undated = set(block.undated())
    if not undated.issuperset(block.regular(sorted(events))):  # Only a dated entry goes on without indentation.
        bare = undated - events
        block.irregular.update(bare, (at - 1 for at in bare if at))
    block.irregular.update(continuable_lines(block.lines, list(block.irregular)))


def continuable_lines(lines: Sequence[str], indices: Iterable[int]) -> Iterator[int]:
    """Yield the lines of containers that one at `indices`, or one in the next block, may continue."""

    @cache
    def container_at(index: int) -> str | None:
        return split_prefix(lines[index])[0].get(CONTAINER)

    for at in indices:
        if container := container_at(at):
            yield from islice((one for one in _before(at) if container_at(one) == container), 1)
    yield from {container_at(at): at for at in reversed(_before(len(lines)))}.values()


def _before(index: int) -> range:
    """Return the lines that are close enough before one to be in its entry, nearest first."""
    return range(max(index - _MAX_DISTANCE, 0), index)[::-1]
