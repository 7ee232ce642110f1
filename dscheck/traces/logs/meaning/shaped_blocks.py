"""A block of entries in any layout, whose columns are cut from the lines by the plans of their shapes."""

from collections import Counter
from collections.abc import Callable, Hashable, Mapping, Sequence
from itertools import repeat
from typing import Any

from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.logs.meaning.detection.writers import Writer
from dscheck.traces.logs.meaning.entry_blocks import EntryBlock, marked_lines
from dscheck.traces.logs.meaning.entry_parts import corrected_times, stands_alone
from dscheck.traces.logs.meaning.shape_plans import FIELD, RECORD, WRITER, ShapePlan
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.service_logs.log_lines import STACK_PHRASES, TIME
from dscheck.traces.logs.syntax.shapes import Shape

_Cut = Callable[[ShapePlan, Shape], Sequence[Any]]  # gives a value for each line of a shape


class ShapedBlock(EntryBlock):
    """The lines of a block. Those without a plan are irregular.

    Args:
        planned: some shapes with their plans; at least one.
        prefers_preamble: as for `LogEntry.level`.
    """

    has_all_fields = True

    def __init__(self, block: LineBlock, planned: Sequence[tuple[Shape, ShapePlan]], *, prefers_preamble: bool) -> None:
        sizes: Counter[tuple[bool, str]] = Counter()
        for shape, plan in planned:
            sizes[_style_of(plan)] += len(shape.indices)
        usual = max(sizes, key=sizes.__getitem__)
        self.is_prose, self._time_key = usual
        self._planned = [(shape, plan) for shape, plan in planned if _style_of(plan) == usual]
        self._level = "level of preamble" if prefers_preamble else "level"
        self._size = block.line_count
        has_no_plan = np.ones(self._size, bool)
        for shape, _ in self._planned:
            has_no_plan[shape.indices] = False
        lines = block.data.decode().split("\n")[:-1]
        texts = self._column(np.arange(self._size), _texts, "")
        unplanned = np.flatnonzero(has_no_plan).tolist()
        unusual = [*(at for at in unplanned if not stands_alone(lines[at])), *about_other_lines(block, lines)]
        super().__init__(block, lines, texts, unusual)
        self.irregular.update(unplanned)

    def show_examples(self, indices: Sequence[int], reader: Hashable) -> None:
        """Make the first of some lines irregular for each plan, unless this reader has seen a line of the plan."""
        is_wanted = np.zeros(self._size, bool)
        is_wanted[indices] = True
        for shape, plan in self._planned:
            if reader not in plan.shown_to and len(own := shape.indices[is_wanted[shape.indices]]):
                plan.shown_to.add(reader)
                self.irregular.add(own.item(0))

    def _column(self, indices: Sequence[int] | Numbers, cut: _Cut, default: Any = None) -> list[Any]:
        positions = np.asarray(indices, np.intp)
        is_wanted = np.zeros(self._size, bool)
        is_wanted[positions] = True
        column = np.full(self._size, default, object)
        for shape, plan in self._planned:
            rows = np.flatnonzero(is_wanted[shape.indices])
            if len(rows):
                column[shape.indices[rows]] = np.fromiter(cut(plan, shape.only(rows)), object, len(rows))
        values: list[Any] = column[positions].tolist()
        return values

    def _part(self, indices: Sequence[int], name: Hashable) -> list[Any]:
        return self._column(indices, lambda plan, shape: plan.copied(name, shape))

    def records(self, indices: Sequence[int]) -> Sequence[Mapping[str, Any]]:
        """Return the records."""
        return self._column(indices, lambda plan, shape: _members(plan, RECORD, shape))

    def fields(self, indices: Sequence[int]) -> Sequence[Mapping[str, Any]]:
        """Return the fields, including the pairs in the message of a record."""
        return self._column(indices, lambda plan, shape: _members(plan, FIELD, shape))

    def with_fields(self, indices: Sequence[int]) -> list[int]:
        """Return the lines that have any field."""
        have_fields = self._column(indices, lambda plan, shape: [bool(plan.keys(FIELD))] * len(shape.indices))
        return [at for at, has_fields in zip(indices, have_fields, strict=True) if has_fields]

    def messages(self, indices: Sequence[int]) -> list[str]:
        """Return the messages."""
        return self._part(indices, "message")

    def processes(self, indices: Sequence[int]) -> list[str]:
        """Return the process ids."""
        return self._part(indices, "process")

    def time_key(self, index: int) -> str:  # noqa: ARG002 - the same for all lines
        """Return where the lines have their timestamps."""
        return self._time_key

    def times(self, indices: Sequence[int]) -> list[Any]:
        """Return the timestamps."""
        if self._time_key == TIME:
            return self._column(indices, lambda plan, shape: corrected_times(plan, "time", shape))
        return self._part(indices, "time")

    def writers(self, indices: Sequence[int]) -> list[Writer]:
        """Return the writers."""
        return self._column(indices, _writers)

    def values(self, indices: Sequence[int], name: str, member: Callable[[Any, str], Any]) -> list[Any]:
        """Return the level, the message or a field."""
        if name == "level":
            return self._part(indices, self._level)

        def cut(plan: ShapePlan, shape: Shape) -> Sequence[Any]:
            if name == "message" and plan.parts.get((FIELD, name)) is None:
                return plan.copied(name, shape)
            is_nested = (FIELD, name) not in plan.parts and member(plan.entry.fields(), name) is not None
            if is_nested:
                return [member(fields, name) for fields in _members(plan, FIELD, shape)]
            return plan.copied((FIELD, name), shape)

        return self._column(indices, cut)


def about_other_lines(block: LineBlock, lines: Sequence[str]) -> list[int]:
    """Return the lines whose free text may report lost or repeated lines, or belong to a stack trace."""
    return marked_lines(block, lines, ("message repeated", *STACK_PHRASES), escape="\\")


def _texts(plan: ShapePlan, shape: Shape) -> list[str]:
    return plan.copied("text", shape) if plan.parts else [""] * len(shape.indices)


def _style_of(plan: ShapePlan) -> tuple[bool, str]:
    return plan.entry.is_prose, plan.entry.time_key


def _rows(plan: ShapePlan, group: str, shape: Shape) -> list[tuple[Any, ...]]:
    columns = [plan.copied((group, key), shape) for key in plan.keys(group)]
    return list(zip(*columns, strict=True) if columns else repeat((), len(shape.indices)))


def _members(plan: ShapePlan, group: str, shape: Shape) -> list[dict[str, Any]]:
    keys = plan.keys(group)
    return [dict(zip(keys, row, strict=True)) for row in _rows(plan, group, shape)]


def _writers(plan: ShapePlan, shape: Shape) -> list[Writer]:
    keys = plan.keys(WRITER)
    rows = _rows(plan, WRITER, shape)
    writers = {row: tuple(zip(keys, row, strict=True)) for row in set(rows)}
    return list(map(writers.__getitem__, rows))
