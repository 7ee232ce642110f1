"""The order of the transactions within each process.

A transaction precedes those that its process invokes after it has succeeded. An indeterminate transaction may take
effect at any later time, so it precedes nothing. Transactions of one process that overlap are not ordered.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from functools import cached_property

from dscheck.traces.events.history import NEVER, OperationTable

Keys = Callable[[int], Iterable[int]]  # the indices of the keys that a transaction accesses


class SessionOrder:
    """The session order of a history."""

    def __init__(self, table: OperationTable) -> None:
        self._processes: list[int] = table.events.row_codes(lambda row: row.node)[table.calls].tolist()
        self._calls: list[int] = table.calls.tolist()
        self._returns: list[int] = table.returns.tolist()

    @cached_property
    def pairs(self) -> list[tuple[int, int]]:
        """Each transaction after each of its immediate predecessors."""
        return [(earlier, later) for earlier, later, _ in self.latest_writers(lambda _: (0,), lambda _: (0,))]

    def latest_writers(self, read_keys: Keys, written_keys: Keys) -> Iterator[tuple[int, int, int]]:
        """Yield (writer, reader, key) for the last transactions that wrote a key before a read in their session."""
        calls, returns = self._calls, self._returns
        candidates: dict[tuple[int, int], list[int]] = defaultdict(list)
        for transaction, (process, call) in enumerate(zip(self._processes, calls, strict=True)):
            for key in read_keys(transaction):
                if writers := candidates.get((process, key)):
                    last_call = max((calls[writer] for writer in writers if returns[writer] < call), default=-1)
                    writers[:] = [writer for writer in writers if returns[writer] > last_call]
                    yield from ((writer, transaction, key) for writer in writers if returns[writer] < call)
            if returns[transaction] != NEVER:
                for key in written_keys(transaction):
                    candidates[process, key].append(transaction)
