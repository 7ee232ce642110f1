"""Reads the similar records of a `RecordTable` as columns, as `copied_events` reads the similar lines of a file."""

from collections.abc import Hashable, Iterator, Sequence
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.events.arrays import Numbers, dense_codes, groups_of, np
from dscheck.traces.events.packed_events import Numbering
from dscheck.traces.logs.meaning.detection.log_fields import Entry
from dscheck.traces.logs.meaning.thresholds import THRESHOLDS
from dscheck.traces.logs.readers.mapped.event_plans import EventPlan, event_plan
from dscheck.traces.logs.readers.mapped.pending_events import PendingEvents, Stages
from dscheck.traces.logs.readers.mapped.plain_names import LITERALS, may_be_signal
from dscheck.traces.logs.syntax.record_table import Example, RecordTable
from dscheck.traces.logs.syntax.service_logs.log_lines import FILE, TIME

_CHUNK_SIZE = 1 << 16  # records; bounds the size of the columns
_PLAIN = lazy_pattern(r"\w(?:[\w .:/@+-]*\w)?")
_MIN_RUN = 6  # Fewer consecutive copies are faster to read one by one.

# The number of a layout, and then the values of the keys that its plan pins.
_Group = tuple[Hashable, ...]


class CopiedRecords:
    """Passes one record of each group to the general reader, and derives the events of the others from its event."""

    def __init__(self, table: RecordTable[Any], stages: Stages) -> None:
        self._table = table
        self._stages = stages
        self._plans: dict[_Group, EventPlan | None] = {}  # None if no record may be copied
        self._min_group = min(THRESHOLDS.get().repetitions, _MIN_RUN)
        self._layouts = _layouts(table.examples)
        self._chunk: Numbers = np.arange(0)
        self._pending = PendingEvents(stages, self._chunk)
        self._candidates: dict[int, tuple[_Group, Numbers]] = {}  # by the index in the chunk of a group's next record

    def other_records(self, positions: Numbers) -> Iterator[tuple[int, dict[str, Any]]]:
        """Yield some records of the table, except for copies. The stages must consume each before the next."""
        for start in range(0, len(positions), _CHUNK_SIZE):
            self._chunk = positions[start : start + _CHUNK_SIZE]
            self._pending = PendingEvents(self._stages, self._table.numbers[self._chunk])
            self._candidates.clear()
            layouts = self._layouts[self._table.owners[self._chunk]]
            for indices in groups_of(layouts, self._min_group):
                self._classify((layouts.item(indices.item(0)),), indices)
            yield from self._records_of_chunk()

    def _records_of_chunk(self) -> Iterator[tuple[int, dict[str, Any]]]:
        start = 0
        while start < len(self._chunk):
            stop = self._pending.end_of_copies(start)
            if stop - start >= _MIN_RUN:
                self._pending.count_roles(np.arange(start, stop))
                self._pending.append(np.arange(start, stop))
                start = stop
            if stop in self._candidates:
                yield from self._table.records(self._chunk[start:stop])
                yield from self._try_as_example(stop)
            else:
                yield from self._table.records(self._chunk[start : stop + 1])
            start = stop + 1

    def _try_as_example(self, index: int) -> Iterator[tuple[int, dict[str, Any]]]:
        """Yield a record to the general reader. If it becomes an event there, that decides for its group."""
        stages = self._stages
        group, indices = self._candidates.pop(index)
        position = self._chunk.item(index)
        ((number, record),) = self._table.records([position])
        earlier_notes = stages.context.notes_on_values()
        yield number, record
        if latest := stages.event_at(number):
            entry, event = latest
            copies = self._table.example_of(position).copies
            varying = set(record).intersection(copies.cuts if copies else record)
            plan = None
            if stages.may_be_example(entry, earlier_notes):
                plan = event_plan(
                    entry, event, stages.context.mapping, stages.nodes.key, *_sources(entry, record, varying)
                )
            self._plans[group] = plan
        if len(indices) > 1:
            self._classify(group, indices[1:])

    def _classify(self, group: _Group, indices: Numbers) -> None:
        """Make some records of a group copies if it has an example, and otherwise candidates for one."""
        if group not in self._plans:
            self._candidates[indices.item(0)] = group, indices
            return
        plan = self._plans[group]
        if plan is None:
            return
        positions = self._chunk[indices]
        if plan.pinned and len(group) == 1:  # Each mode of a lock, for example, needs an example of its own.
            columns = [self._table.column(key, positions) for key in sorted(plan.pinned)]
            for rows in groups_of(dense_codes([column.codes for column in columns])[0], self._min_group):
                values = (repr(column.at(rows[:1]).values()) for column in columns)
                self._classify((*group, *values), indices[rows])
        elif attributes := plan.attributes({key: self._table.column(key, positions) for key in plan.transferred}):
            self._pending.add(indices, plan, attributes)


def _layouts(examples: Sequence[Example]) -> Numbers:
    """Number the examples. Those without copies share a number if they differ only in plain values."""
    kinds = _KindsOfTexts()

    def layout_of(record: dict[str, Any]) -> tuple[object, ...]:
        of_values = (
            type(value) if type(value) is not str else len(value) if key == TIME else kinds[value]
            for key, value in record.items()
        )
        return *record, *of_values

    numbers = Numbering()
    return np.array([numbers[at if one.copies else layout_of(one.record)] for at, one in enumerate(examples)], np.int32)


class _KindsOfTexts(dict[str, Hashable]):
    """Each text that the general reader may do more with than to store it is a kind of its own."""

    def __missing__(self, text: str) -> Hashable:
        is_plain = _PLAIN.fullmatch(text) and text.lower() not in LITERALS and not may_be_signal(text)
        kind = self[text] = (text[0].isdigit(), ":" in text) if is_plain else text
        return kind


def _sources(entry: Entry, record: dict[str, Any], varying: set[str]) -> tuple[set[str], set[str]]:
    """Return the keys that vary, and those of them that are pinned because the reader may have derived others."""
    derived = {key for key, value in entry.logged.items() if key != FILE and record.get(key) is not value}
    if not derived and record.keys() <= entry.logged.keys():
        return varying, set()
    spellings = {key.lower() for key in derived}
    has_parts = {key for key in varying if isinstance(record[key], dict) or "=" in str(record[key])}
    return varying, has_parts | {key for key in varying if key.lower() in spellings or key not in entry.logged}
