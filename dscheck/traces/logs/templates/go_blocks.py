"""A block of the lines that `go test -json` has wrapped in records."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from dscheck.traces.events.arrays import Numbers
from dscheck.traces.logs.go_tests.output import GoOutput
from dscheck.traces.logs.meaning.entries import LogEntry
from dscheck.traces.logs.meaning.entry_blocks import EntryBlock, PlannedLines
from dscheck.traces.logs.syntax.service_logs.log_lines import TIME


class GoBlock(EntryBlock):
    """What the tests have printed, with the times and the members of Go's records."""

    def __init__(self, lines: PlannedLines, go: GoOutput) -> None:
        super().__init__(lines)
        self._go = go
        self._record_times = list(map(go.time_at, lines.block.numbers))
        self.irregular.update(at for at in self.undated().tolist() if not self._record_times[at])

    def _style_of(self, entry: LogEntry) -> tuple[bool, str]:
        return entry.is_prose, entry.time_key or TIME

    def times(self, indices: Numbers) -> list[Any]:
        """Return the `Time` of each record, or without one the logger's."""
        return [self._record_times[at] or own for at, own in zip(indices.tolist(), super().times(indices), strict=True)]

    def time_key(self, index: int) -> str:
        """Return where a line has its timestamp."""
        return TIME if self._record_times[index] else super().time_key(index)

    def with_fields(self, indices: Numbers) -> Numbers:
        """Return the lines that have a field, as all do if a rule reads a member of the records."""
        return indices if self._go.exposed else super().with_fields(indices)

    def fields(self, indices: Numbers) -> Sequence[Mapping[str, Any]]:
        """Return the printed fields, with the members of Go's records."""
        pairs = zip(self.numbers(indices).tolist(), super().fields(indices), strict=True)
        return [{**self._go.members_at(number), **fields} for number, fields in pairs]

    def values(self, indices: Numbers, name: str, member: Callable[[Any, str], Any]) -> list[Any]:
        """Return a printed value, or else a member of Go's records."""
        values = super().values(indices, name, member)
        if name not in self._go.exposed:
            return values
        pairs = zip(self.numbers(indices).tolist(), values, strict=True)
        return [self._go.members_at(number).get(name) if own is None else own for number, own in pairs]
