"""Spares the three stages the events of a long log that differ from an earlier one only in their data.

The first line of each `EventPlan` passes the stages. If it becomes an event there without any doubt, the later ones are
withheld, and their events are added as columns before the next event that the stages deliver.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.events.event import Place
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import ABSENT, ATTRIBUTE_DEFAULTS, Numbering
from dscheck.traces.logs.meaning.detection.log_fields import Entry
from dscheck.traces.logs.meaning.entries import all_lines
from dscheck.traces.logs.meaning.shape_plans import MAX_SHAPES, ShapePlan, ShapePlans
from dscheck.traces.logs.meaning.thresholds import THRESHOLDS
from dscheck.traces.logs.readers.mapped.context import FileContext
from dscheck.traces.logs.readers.mapped.conversion import EventConverter
from dscheck.traces.logs.readers.mapped.event_plans import EventPlan, event_plan
from dscheck.traces.logs.readers.mapped.nodes import NodeAssigner
from dscheck.traces.logs.readers.mapped.selection import EventSelector
from dscheck.traces.logs.syntax.fields import is_valid
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.service_logs.log_lines import split_prefix
from dscheck.traces.logs.syntax.shapes import Shape, shapes_in
from dscheck.traces.logs.syntax.times.time_columns import parsed_times

_Selection = Callable[[Iterable[LineBlock], Sequence[Numbers]], Iterator[tuple[int, str]]]
_MANY = 100  # events; fewer times are faster to parse one by one
# Adding a run of copies takes about as long as reading four events. If so many runs of a block have been shorter than
# that on average, its other events are read one by one.
_SHORT_RUN = 4
_MAX_SHORT_RUNS = 200


class CopiedEvents:
    """Adds the copies of events to the converter of one file.

    Args:
        plans: those of the lines of the file.
    """

    def __init__(
        self,
        plans: ShapePlans,
        context: FileContext,
        selector: EventSelector,
        nodes: NodeAssigner,
        converter: EventConverter,
    ) -> None:
        self._context = context
        self._selector = selector
        self._nodes = nodes
        self._converter = converter
        self._plans = plans
        self._known: dict[bytes, EventPlan | None] = {}  # by shape
        # These are about the current block, by the index of a line.
        self._first_line = 0
        self._examples: Any = None  # the shape and any plan, if the line may be the example of an `EventPlan`
        self._copies: Any = None  # the `EventPlan` of which the line is a copy
        self._columns: dict[str, Any] = {}
        self._withheld: list[int] = []
        self._short_runs = 0.0  # how many more runs there were than their events have paid for

    def other_lines(
        self,
        block: LineBlock,
        may_withhold: Callable[[], bool],
        select: _Selection = lambda blocks, _: all_lines(blocks),
    ) -> Iterator[tuple[int, str]]:
        """Yield the selected lines of a block, except for copies. The stages must consume each before the next.

        Args:
            may_withhold: whether the reader can do without the next line.
            select: like `Prefilter.lines`.
        """
        mapping = self._context.mapping
        is_short = block.first_line + block.line_count <= THRESHOLDS.get().lines + 1
        needs_every_record = mapping.carry or mapping.mentions or mapping.messages or mapping.sort or mapping.parts
        if is_short or needs_every_record:
            yield from select([block], ())
            return
        alike = self._begin(block)
        first = block.first_line
        copies = self._copies
        last_lines: dict[str, str] = {}  # by container, of the lines that were withheld since the last one was yielded
        is_idle = may_withhold()
        for number, line in select([block], alike):
            if is_idle and (plan := copies[number - first]):
                self._withheld.append(number - first)
                self._selector.role_count += plan.has_role
                last_lines.pop(plan.container, None)
                last_lines[plan.container] = line
                continue
            for container, last in last_lines.items():
                self._context.skipped.remember(split_prefix(last)[1], container)
            last_lines.clear()
            remarks = self._remarks() if is_idle and self._examples[number - first] else None
            yield number, line
            if remarks:
                self._learn(number, is_plain=remarks == self._remarks())
            is_idle = may_withhold() and self._short_runs < _MAX_SHORT_RUNS
        self._add_withheld()

    def in_turn(self, entries: Iterator[Entry]) -> Iterator[Entry]:
        """Pass on entries, each after the events of the earlier lines were added."""
        for entry in entries:
            self._add_withheld()
            yield entry

    def _begin(self, block: LineBlock) -> list[Numbers]:
        """Prepare the copies in a block. Return the groups of lines that a prefilter cannot tell apart."""
        self._first_line = block.first_line
        self._examples = np.full(block.line_count, None)
        self._copies = np.full(block.line_count, None)
        self._columns = {}
        self._short_runs = 0
        if len(self._known) >= MAX_SHAPES:
            self._known.clear()
        shapes = list(shapes_in(block, self._plans.min_lines))
        for shape in shapes:
            self._examples[shape.indices] = _objects([(shape, None)])
        mapping = self._context.mapping
        may_look_for_ids = any(rule.table for rule in (*mapping.rules, *mapping.keep))
        return [shape.indices for shape in shapes if not (shape.has_codes or (may_look_for_ids and shape.has_ids))]

    def _prepare(self, shape: Shape, plan: ShapePlan) -> None:
        """Make the lines of a shape copies, or else candidates for its example."""
        if shape.masked not in self._known:
            self._examples[shape.indices] = _objects([(shape, plan)])
            return
        self._examples[shape.indices] = None
        known = self._known[shape.masked]
        if known is None:
            return
        if pinned := shape.varying(known.pinned):
            for narrower in shape.pinned(pinned, self._plans.min_lines):
                self._prepare(narrower, plan)
        elif (columns := known.columns(shape)) is not None:
            self._copies[shape.indices] = known
            self._copies[-1] = None  # The last line of a file may be cut, or continue in another.
            for name, values in columns.items():
                if name not in self._columns:
                    default = None if name == "seq" else ATTRIBUTE_DEFAULTS[name]
                    self._columns[name] = np.repeat(_objects([default]), len(self._copies))
                self._columns[name][shape.indices] = _objects(values)

    def _remarks(self) -> tuple[int, ...]:
        """Return the counters that show whether a line has left a trace which depends on its data."""
        context = self._context
        drops = sum(rule.lines[0].drop_count for rule in (*context.mapping.rules, *context.mapping.keep))
        return context.skipped.doubt_count, context.spellings.comparisons, context.guards.claim_count, drops

    def _learn(self, number: int, *, is_plain: bool) -> None:
        """Make a line that the stages have just read the example of its shape, if it has become an event."""
        latest = self._converter.latest
        if latest is None or latest[0].place.line != number:  # The stages also hold their first entries back.
            return
        entry, event = latest
        index = number - self._first_line
        shape, plan = self._examples[index]
        if plan is None:  # Only now is it known that the shape has events, and is worth a plan.
            self._examples[shape.indices] = None
            for planned in self._plans.planned(shape):
                self._prepare(*planned)
        while self._examples[index]:  # The line is also the example of the narrower shape that it belongs to.
            shape, plan = self._examples[index]
            known = None
            if is_plain and self._context.guards.may_skip_copies(entry):
                line = shape.only(shape.indices == index)
                known = event_plan(plan, line, entry, event, self._context.mapping, self._nodes.key)
            self._known[shape.masked] = known
            self._prepare(shape, plan)

    def _add_withheld(self) -> None:
        """Append the events of the withheld lines."""
        if not self._withheld:
            return
        indices = np.array(self._withheld)
        self._withheld.clear()
        self._short_runs += 1 - len(indices) / _SHORT_RUN
        converter = self._converter
        lines = indices + self._first_line
        plans = self._copies[indices].tolist()
        columns = {name: values[indices].tolist() for name, values in self._columns.items()}
        nodes = columns["node"]
        nothing = [None] * len(plans)
        distinct = Numbering()
        codes = np.fromiter(distinct.numbers(plans), np.int64, len(plans))
        columns["seq"] = list(map(converter.builder.next_seq, nodes, columns.get("seq", nothing)))
        if "time" in columns:
            clocks = Numbering()
            by_plan = np.array([clocks[plan.event.node, plan.time_field] for plan in distinct.known])
            columns["time"] = self._times(columns, plans, lines, by_plan[codes])
        if any(plan.event.kind in OPERATION_KINDS for plan in distinct.known):
            paired = converter.builder.pairing.operation
            columns["op"] = [
                paired(node, kind) if op is None and kind in OPERATION_KINDS else op
                for node, kind, op in zip(nodes, columns["kind"], columns.get("op", nothing), strict=True)
            ]
        if "role" in columns:
            for plan, term in zip(plans, columns.get("term", nothing), strict=True):
                if plan.has_role:
                    self._context.guards.add_role(plan.native if term is None else {**plan.native, "term": term})
        converter.entry_count += len(plans)
        converter.collected.events().extend_attributes(self._context.file, lines, columns)

    def _times(self, columns: dict[str, Any], plans: list[EventPlan], lines: Numbers, clocks: Numbers) -> list[Any]:
        """Parse the times of some events. As for the converter, a logger's invalid `timestamp` becomes an entry."""
        parser = self._converter.times
        builder = self._converter.builder
        written = columns["time"]

        def parse(at: int) -> int | None:
            plan = plans[at]
            place = Place(self._context.file, lines.item(at))
            if not plan.time_field:
                return None
            if plan.time_field == "ts":
                time: int | None = parser.read("ts", written[at], place, plan.native["node"])
            else:
                time = parser.optional(written[at], place, plan.native["node"])
            if time is not None and not is_valid("ts", time):
                builder.event({"ts": time}, place)  # It raises the error.
            return time

        if len(plans) < _MANY or parser.defaults.layout or parser.has_integers:
            times = list(map(parse, range(len(plans))))
        else:
            parsed, models = parsed_times(written, clocks, parse, in_seconds=parser.defaults.unit in (None, "s"))
            parser.fractions.add_alike(lines, lines[models])
            times = [None if time == ABSENT else time for time in parsed.tolist()]
        for at in [at for at, time in enumerate(times) if time is None and plans[at].time_field]:
            others = columns.setdefault("other", [ATTRIBUTE_DEFAULTS["other"]] * len(plans))
            others[at] = {"timestamp": written[at], **others[at]}
            builder.unknown.setdefault("timestamp", Place(self._context.file, lines.item(at)))
        return times


def _objects(values: list[Any]) -> Any:
    """Return an array with the values as they are. NumPy repeats a single one where more are needed."""
    return np.fromiter(values, object, len(values))
