"""Finds the updates that a read should have seen, in a history whose updates have unique values.

A check of linearizability or isolation searches for an order of all operations. To say that one read is out of date,
real time and the values suffice:

    write x 1   ok
    write x 2   ok          began after the first had ended, so 2 is the newer version
    read x      1           began after the second had ended, so it has missed 2

An indeterminate update counts from the end of the first read that returns its value, or another value of its
transaction. Of two concurrent writes, neither is newer, unless one has read the other's value. A list, set or queue
keeps all its values, so each is missed by itself.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator
from math import inf

from dscheck.base.record import mutable
from dscheck.traces.events.history import COMPARE, READ, TRANSACTION, Operation
from dscheck.traces.events.recorded_values import Truth
from dscheck.traces.histories.models.containers import DEQUEUE, ENQUEUE, SET_ADD
from dscheck.traces.histories.models.registers import WRITE
from dscheck.traces.histories.models.transactions import MicroOperation, micro_operations, steps_in


@mutable
class Version:
    """A value of a key.

    Attributes:
        update: the operation that has written, appended, added or enqueued it.
        replaced: the values of the key that `update` has read before.
        proof: the first operation to end which shows that it took effect: `update`, or a read. None if none does.
        shown: the value that `proof` has, which is another one if a read has seen only part of a transaction.
    """

    value: Hashable
    update: Operation
    replaced: tuple[Hashable, ...]
    proof: Operation | None = None
    shown: Hashable = None

    @property
    def is_aborted(self) -> bool:
        """Whether its update certainly had no effect."""
        return self.update.outcome == "fail" or self.update.result is Truth.FALSE

    @property
    def known_from(self) -> float:
        """The position in the trace from which it is known to have taken effect."""
        return inf if self.proof is None else self.proof.returned or 0


class Versions:
    """The versions of all keys of a history, whose operations `reads_of` and `updates_of` understand.

    Attributes:
        by_key: for each key that may have been updated, its versions by their values.
        repeated: an operation that writes a value which its key has had before. The results are then unreliable.

    Raises:
        ValueError: a transaction has an unrecognised shape.
    """

    def __init__(self, operations: Iterable[Operation]) -> None:
        self.by_key: dict[Hashable, dict[Hashable, Version]] = {}
        self.repeated: Operation | None = None
        self._collections: set[Hashable] = set()
        reads: list[tuple[Operation, Hashable, Hashable]] = []
        of_update: defaultdict[int, list[Version]] = defaultdict(list)
        for operation in operations:
            seen: defaultdict[Hashable, list[Hashable]] = defaultdict(list)
            for key, result in reads_of(operation):
                seen[key].append(result)
                reads.append((operation, key, result))
            for function, key, value in updates_of(operation):
                added = Version(value, operation, tuple(seen[key]))
                self._add(function, key, added)
                of_update[operation.call].append(added)
        for operation, key, result in reads:
            for value in self.values_in(key, result):
                version = self.version(key, value)
                if version and (operation.returned or 0) < version.known_from:
                    # A transaction is atomic, so one of its values proves all the others.
                    for sibling in of_update[version.update.call]:
                        sibling.proof = operation
                        sibling.shown = value
                if version and version.proof is operation:
                    version.shown = value

    def _add(self, function: str, key: Hashable, version: Version) -> None:
        versions = self.by_key.setdefault(key, {})
        if version.value in versions:
            self.repeated = version.update
        versions[version.value] = version
        if version.update.outcome == "ok":
            version.proof = version.update
            version.shown = version.value
        if function == "append":
            self._collections.add(key)

    def version(self, key: Hashable, value: Hashable) -> Version | None:
        """Return the version of a key that has a value, or None if no update has that value."""
        return self.by_key.get(key, {}).get(value)

    def values_in(self, key: Hashable, result: Hashable) -> tuple[Hashable, ...]:
        """Return the values that a read of a key has found."""
        may_be_collection = key in self._collections or key not in self.by_key
        if may_be_collection and isinstance(result, tuple):
            return result
        return () if result is None else (result,)

    def missed(self, key: Hashable, result: Hashable, position: float) -> list[Version]:
        """Return the versions that were known before a position in the trace, and that a result does not reflect."""
        versions = self.by_key.get(key, {}).values()
        known = [one for one in versions if one.known_from < position and not one.is_aborted]
        if key in self._collections:
            found = set(self.values_in(key, result))
            return [one for one in known if one.value not in found]
        old = self.version(key, result)
        if old is None:  # It is the initial value.
            return known
        others = (one for one in known if one.update is not old.update)
        return [one for one in others if old.known_from < one.update.call or result in one.replaced]


def reads_of(operation: Operation) -> Iterator[tuple[Hashable, Hashable]]:
    """Yield each key that a successful operation has read before updating it, with the result."""
    if operation.outcome != "ok":
        return
    function = operation.function.lower()
    if function in TRANSACTION:
        updated = set()
        for step, key, value in micro_operations(operation):
            if step != "read":
                updated.add(key)
            elif key not in updated:
                yield key, value
    elif function in READ or function in DEQUEUE:
        yield operation.key, operation.result
    elif function in COMPARE and operation.result is not Truth.FALSE and isinstance(operation.argument, tuple):
        yield operation.key, operation.argument[0]


def updates_of(operation: Operation) -> list[MicroOperation]:
    """Return what an operation has tried to store: as `write` in a register, and as `append` in any collection."""
    function = operation.function.lower()
    if function in TRANSACTION:
        steps = micro_operations(operation) if operation.outcome == "ok" else steps_in(operation.argument)
        return [step for step in steps if step[0] != "read"]
    if function in WRITE:
        return [("write", operation.key, operation.argument)]
    if function in COMPARE and isinstance(operation.argument, tuple):
        return [("write", operation.key, operation.argument[-1])]
    if function in SET_ADD or function in ENQUEUE:
        return [("append", operation.key, operation.argument)]
    return []
