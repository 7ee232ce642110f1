"""A block of entries in any layout, whose columns are cut from the lines by the plans of their shapes.

Only ordinary lines are read in this way. `entries` reads all others one by one, and is the reference.
"""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import repeat
from typing import Any, NamedTuple

from dscheck.traces.events.arrays import Bytes, Marks, Numbers, np
from dscheck.traces.logs.meaning.detection.writers import Writer
from dscheck.traces.logs.meaning.entries import LogEntry
from dscheck.traces.logs.meaning.entry_parts import corrected_times
from dscheck.traces.logs.meaning.shape_plans import FIELD, RECORD, WRITER, ShapePlan
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.service_logs.log_lines import STACK_PHRASES, TIME
from dscheck.traces.logs.syntax.shapes import Shape, word_counts
from dscheck.traces.logs.syntax.signals import LOSS_WORDS, reports_lost_lines

_PHRASES = ("message repeated", *STACK_PHRASES)
ABOUT_OTHER_LINES = (*_PHRASES, *LOSS_WORDS)
_Cut = Callable[[ShapePlan, Shape], list[Any]]  # gives a value for each line of a shape
_NO_PLAN = -1


class PlannedLines(NamedTuple):
    """What an `EntryBlock` is made from.

    Attributes:
        planned: some shapes of the block with their plans; at least one.
        word_counts: those of the lines, for `ABOUT_OTHER_LINES` and all words that the caller will ask for.
        prefers_preamble: as for `LogEntry.level`.
    """

    block: LineBlock
    planned: Sequence[tuple[Shape, ShapePlan]]
    word_counts: Mapping[str, Bytes]
    prefers_preamble: bool


class EntryBlock:
    """Consecutive lines of a log. The methods take the indices of lines that are not irregular, in rising order.

    Attributes:
        texts: for each line, the text in which templates are searched.
        words_in_lines: see `PlannedLines.word_counts`.
        irregular: the indices of the lines that must be read one by one. A caller may add more.
        is_prose: as for a `LogEntry`. The lines of a less frequent style are irregular.
    """

    def __init__(self, lines: PlannedLines) -> None:
        block, planned, self.words_in_lines, prefers_preamble = lines
        sizes: Counter[tuple[bool, str]] = Counter()
        for shape, plan in planned:
            sizes[self._style_of(plan.entry)] += len(shape.indices)
        usual = max(sizes, key=sizes.__getitem__)
        self.is_prose, self._time_key = usual
        self.first_line = block.first_line
        self._block = block
        self._level = "level of preamble" if prefers_preamble else "level"
        self._planned = [(shape, plan) for shape, plan in planned if self._style_of(plan.entry) == usual]
        self._plan_of = np.full(block.line_count, _NO_PLAN)  # for each line, its place in `_planned`
        self._row_of = np.zeros(block.line_count, np.int64)  # and its row in that shape
        for number, (shape, _) in enumerate(self._planned):
            self._plan_of[shape.indices] = number
            self._row_of[shape.indices] = np.arange(len(shape.indices))
        self._has_whole_lines = all(
            one.entry.texts[0] is one.entry.text and not one.envelope_size for _, one in planned
        )
        self.texts = self.lines if self._has_whole_lines else self._column(np.arange(block.line_count), _texts, "")
        unusual = [*np.flatnonzero(self._plan_of == _NO_PLAN).tolist(), *self.about_other_lines()]
        # An unusual line may continue or repeat the one before it, also in the next block.
        self.irregular = {*unusual, *(at - 1 for at in unusual if at), block.line_count - 1}

    def _style_of(self, entry: LogEntry) -> tuple[bool, str]:
        return entry.is_prose, entry.time_key

    @cached_property
    def lines(self) -> list[str]:
        """The lines as they are in the file."""
        return self._block.data.decode().split("\n")[:-1]

    def about_other_lines(self) -> Iterator[int]:
        """Yield the lines whose free text may report lost or repeated lines, or belong to a stack trace."""
        counts = self.words_in_lines
        for phrase in _PHRASES:
            yield from np.flatnonzero(counts[phrase]).tolist()
        with_loss_word = np.flatnonzero(np.any([counts[word] for word in LOSS_WORDS], axis=0)).tolist()
        for at in with_loss_word:
            # An escape hides where a word begins, as in Docker's `WARN\t12 lines dropped`.
            if "\\" in self.lines[at] or reports_lost_lines(self.lines[at].lower()):
                yield at

    def words_in_texts(self, words: Iterable[str]) -> Mapping[str, Bytes]:
        """Like `words_in_lines`, for the texts."""
        if self._has_whole_lines:
            return self.words_in_lines
        return word_counts("\0".join((*self.texts, "")).encode(errors="surrogatepass"), words, "\0")

    def show_examples(self, indices: Numbers, reader: Hashable) -> None:
        """Make the first of some lines irregular for each plan, unless this reader has seen a line of the plan.

        The general reader thereby learns every key, which lets it correct a rule that misspells one.
        """
        new = [number for number, (_, plan) in enumerate(self._planned) if reader not in plan.shown_to]
        if not new:
            return
        numbers, firsts = np.unique(self._plan_of[indices], return_index=True)
        for number, first in zip(numbers.tolist(), firsts.tolist(), strict=True):
            if number in new:
                self._planned[number][1].shown_to.add(reader)
                self.irregular.add(indices.item(first))

    def irregular_lines(self, needs_next_line: Callable[[], bool]) -> Iterator[tuple[int, str]]:
        """Yield the irregular lines with their numbers.

        While `needs_next_line` holds, as inside a traceback, the following lines become irregular too.
        """
        at = 0
        for selected in sorted(self.irregular):
            while at < selected and needs_next_line():
                self.irregular.add(at)
                yield self.first_line + at, self.lines[at]
                at += 1
            yield self.first_line + selected, self.lines[selected]
            at = selected + 1

    def regular(self, indices: Numbers) -> Numbers:
        """Return the given indices without the irregular ones."""
        return indices[self.are_regular(indices)]

    def are_regular(self, indices: Numbers) -> Marks:
        """Return which of some lines are not irregular."""
        is_regular = np.ones(len(self._plan_of), bool)
        is_regular[list(self.irregular)] = False
        return is_regular[indices]

    def undated(self) -> Numbers:
        """Return the regular lines of text that have no timestamp except that of their envelope."""
        return self.regular(self._with_plan(lambda plan: self.is_prose and plan.entry.heading[1] is None))

    def _with_plan(self, is_wanted: Callable[[ShapePlan], bool]) -> Numbers:
        numbers = [number for number, (_, plan) in enumerate(self._planned) if is_wanted(plan)]
        return np.flatnonzero(np.isin(self._plan_of, numbers))

    def numbers(self, indices: Numbers) -> Numbers:
        """Return the line numbers."""
        return indices + self.first_line

    def _column(self, indices: Numbers, cut: _Cut, default: Any = None) -> list[Any]:
        plans = self._plan_of[indices]
        column = np.full(len(indices), default, object)
        for number in np.flatnonzero(np.bincount(plans[plans != _NO_PLAN])).tolist():
            shape, plan = self._planned[number]
            positions = np.flatnonzero(plans == number)
            values = cut(plan, shape.only(self._row_of[indices[positions]]))
            if len(positions) == len(indices):
                return values
            column[positions] = np.fromiter(values, object, len(positions))
        return list(column)

    def _part(self, indices: Numbers, name: Hashable) -> list[Any]:
        return self._column(indices, lambda plan, shape: plan.copied(name, shape))

    def records(self, indices: Numbers) -> Sequence[Mapping[str, Any]]:
        """Return the records."""
        return self._column(indices, lambda plan, shape: _members(plan, RECORD, shape))

    def fields(self, indices: Numbers) -> Sequence[Mapping[str, Any]]:
        """Return the fields, including the pairs in the message of a record."""
        return self._column(indices, lambda plan, shape: _members(plan, FIELD, shape))

    def with_fields(self, indices: Numbers) -> Numbers:
        """Return the lines that have any field."""
        return np.intersect1d(indices, self._with_plan(lambda plan: bool(plan.keys(FIELD))), assume_unique=True)

    def messages(self, indices: Numbers) -> list[str]:
        """Return the messages, even if a field has that name."""
        return self._part(indices, "message")

    def processes(self, indices: Numbers) -> list[str]:
        """Return the process ids, or empty strings."""
        return self._part(indices, "process")

    def streams(self, indices: Numbers) -> list[tuple[tuple[str, str], ...]]:  # noqa: ARG002 - for exports
        """Return the labels of the stream of each line, or nothing if the lines are not those of an export."""
        return []

    def time_key(self, index: int) -> str:  # noqa: ARG002 - for Go's records
        """Return where a line has its timestamp."""
        return self._time_key

    def times(self, indices: Numbers) -> list[Any]:
        """Return the timestamps as they were written."""
        if self._time_key == TIME:
            return self._column(indices, lambda plan, shape: corrected_times(plan, "time", shape))
        return self._part(indices, "time")

    def writers(self, indices: Numbers) -> list[Writer]:
        """Return the writers."""
        return self._column(indices, _writers)

    def values(self, indices: Numbers, name: str, member: Callable[[Any, str], Any]) -> list[Any]:
        """Return the level, the message or a field, which `member` looks up in a record if it is nested."""
        if name == "level":
            return self._part(indices, self._level)

        def cut(plan: ShapePlan, shape: Shape) -> list[Any]:
            if name == "message" and plan.parts.get((FIELD, name)) is None:
                return plan.copied(name, shape)
            is_nested = (FIELD, name) not in plan.parts and member(plan.entry.fields(), name) is not None
            if is_nested:
                return [member(fields, name) for fields in _members(plan, FIELD, shape)]
            return plan.copied((FIELD, name), shape)

        return self._column(indices, cut)


def _texts(plan: ShapePlan, shape: Shape) -> list[str]:
    return plan.copied("text", shape) if plan.parts else [""] * len(shape.indices)


def _rows(plan: ShapePlan, group: str, shape: Shape) -> list[tuple[Any, ...]]:
    columns = [plan.copied((group, key), shape) for key in plan.keys(group)]
    return list(zip(*columns, strict=True) if columns else repeat((), len(shape.indices)))


def _members(plan: ShapePlan, group: str, shape: Shape) -> list[dict[str, Any]]:
    keys = plan.keys(group)
    return [dict(zip(keys, row, strict=True)) for row in _rows(plan, group, shape)]


def _writers(plan: ShapePlan, shape: Shape) -> list[Writer]:
    keys = plan.keys(WRITER)
    if len(keys) == 1:  # the usual case, which needs no tuple for each line
        names = plan.copied((WRITER, keys[0]), shape)
        return list(map({name: ((keys[0], name),) for name in set(names)}.__getitem__, names))
    rows = _rows(plan, WRITER, shape)
    return list(map({row: tuple(zip(keys, row, strict=True)) for row in set(rows)}.__getitem__, rows))
