"""Finds the values with which the keys of a store may have started, for a log that began while it held data.

A key's initial value matters only until the key is overwritten, so only the values that its first operations show
need to be tried, and one that no operation mentions. A value that the log also writes is suspect: the operation that
shows it may have seen a write that had not happened yet, or that had been overwritten.
"""

from collections.abc import Callable, Hashable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import islice, product
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.events.history import NEVER, Operation, OperationTable
from dscheck.traces.events.recorded_values import Truth
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.models.object_type import Call
from dscheck.traces.histories.models.registers import APPEND, EMPTY, written_values

MAX_COMBINATIONS = 32
_MAX_CHANCE_MATCH = 3  # characters with which unrelated strings may well end alike
_COMMON = lazy_pattern(r"(?i)true|false|-?\d{1,3}(?:\.\d\d?)?")  # A float with more digits is as unique as an id.
UNSEEN = "(an earlier value)"  # stands for every value that no operation mentions

Holds = Callable[[Sequence[Partition]], bool | None]  # whether some keys satisfy a check; None if that is undecided


class Writes:
    """What the operations of a history write to each key, including those that failed."""

    def __init__(self, history: OperationTable) -> None:
        self._values: dict[Hashable, set[Hashable]] = {}
        self._appended: dict[Hashable, set[Hashable]] = {}
        self._first_writes: dict[Hashable, dict[Hashable, Operation]] = {}  # by value and key
        for first in history.grouped_by("contents", "key").representatives:
            for value in written_values(first):
                self._add(self._values, first, value)
            if first.function.lower() in APPEND:
                self._add(self._appended, first, first.argument)

    def _add(self, by_key: dict[Hashable, set[Hashable]], write: Operation, value: Hashable) -> None:
        by_key.setdefault(write.key, set()).add(value)
        earliest = self._first_writes.setdefault(value, {})
        if write.call <= earliest.get(write.key, write).call:
            earliest[write.key] = write

    def to_another_key(self, part: Partition) -> tuple[Operation, Operation] | None:
        """Return a write to another key that may have supplied a key's initial value, and the read that shows it.

        A store that confuses two keys looks like this. A common value, or one that several keys get, proves nothing.
        """
        suppliers = []
        for value in (part.initial, *self._possible_appends(part.initial)):
            by_key = self._first_writes.get(value, {})
            if len(by_key) == 1 and not _is_common(value):
                [write] = by_key.values()
                if value is part.initial or value in self._appended.get(write.key, ()):
                    suppliers.append(write)
        if not suppliers:
            return None
        read = first_to_show(part)
        earlier = (write for write in suppliers if read.returned is not None and write.call < read.returned)
        return next(((write, read) for write in earlier), None)

    def _possible_appends(self, value: Hashable) -> Sequence[Hashable]:
        """Return the elements of a list, or the ends of a string that are as long as some appended one."""
        if isinstance(value, str):
            return [value[-length:] for length in self._appended_lengths]
        return value if isinstance(value, tuple) else ()

    @cached_property
    def _appended_lengths(self) -> set[int]:
        texts = (piece for pieces in self._appended.values() for piece in pieces if isinstance(piece, str))
        return {len(text) for text in texts if len(text) > _MAX_CHANCE_MATCH}

    def explain(self, key: Hashable, value: Hashable) -> bool:
        """Whether a value that is not null, or a part of it, is written to a key."""
        if value is None or value is UNSEEN:
            return False
        pieces = self._appended.get(key, set())
        if isinstance(value, str) and any(str(piece) in value for piece in pieces):
            return True
        elements = value if isinstance(value, tuple) else (value,)
        return value in self._values.get(key, ()) or not pieces.isdisjoint(elements)

    def prefixes(self, key: Hashable, value: Hashable) -> Iterator[Hashable]:
        """Yield the beginnings of a string or a list that appends may have extended to it, the shortest first."""
        pieces = self._appended.get(key, set())
        if isinstance(value, str) and pieces:
            texts = tuple(map(str, pieces))
            yield from (value[:end] for end in range(1, len(value)) if value.startswith(texts, end))
        elif isinstance(value, tuple):
            yield from (value[:end] for end in range(1, len(value)) if value[end] in pieces)


def _is_common(value: Hashable) -> bool:
    """Whether unrelated keys often share a value: an empty one, a Boolean or a small number (text, in Redis)."""
    if isinstance(value, int | float | str) and _COMMON.fullmatch(str(value)):
        return True
    return isinstance(value, Truth) or value in (*EMPTY, {})


def with_starting_values(
    parts: Sequence[Partition], writes: Writes, holds: Holds, *, in_real_time: bool, is_local: bool
) -> tuple[list[Partition], bool | None]:
    """Give each key an initial value under which a check holds, preferring null and then a value that is not written.

    Args:
        parts: the keys of a store, all of which start with null.
        writes: those of the whole history.
        holds: decides the check.
        in_real_time: the check uses real time, and not only the order of each process.
        is_local: the check holds for all keys if it does for each.

    Returns:
        The keys with their initial values, and whether the check may hold with them. If it cannot, they are some that
        show the violation. None means that there are too many combinations to try.
    """
    starts = [
        [replace(part, initial=value) for value in _candidates(part, writes, in_real_time=in_real_time)]
        for part in parts
    ]
    # Most keys leave no choice. They are tested together, so that a hard one cannot delay the violation of another.
    certain = [options[0] for options in starts if len(options) == 1]
    if certain and holds(certain) is False:
        return certain, False
    choices = []
    is_refuted = False
    for options in starts:
        fitting = (start for start in options if len(options) == 1 or holds([start]) is not False)
        valid = list(islice(fitting, 1 if is_local else None))
        is_refuted |= not valid
        choices.append(valid or options[:1])
    preferred = [valid[0] for valid in choices]
    if is_local or is_refuted:
        return preferred, not is_refuted
    for tried, combination in enumerate(product(*choices)):
        if tried == MAX_COMBINATIONS:
            return preferred, None
        if holds(combination) is not False:
            return list(combination), True
    return preferred, False


def first_to_show(part: Partition) -> Operation:
    """Return the first operation to return the initial value of a key, or else the first to return any value."""
    shown = _first_shown(part, in_real_time=False)
    return part.operations[min(shown, key=lambda index: (shown[index] != part.initial, part.ends[index]), default=0)]


def is_tested(part: Partition) -> bool:
    """Whether the result of some operation could contradict another operation, whatever the initial value."""
    observes = part.where(lambda call: call.function in ("read", "cas", "delete")) & (part.ends != NEVER)
    return bool(observes.any() and (observes.sum() > 1 or part.called[observes][0] > part.ends.min()))


def _candidates(part: Partition, writes: Writes, *, in_real_time: bool) -> list[Hashable]:
    """Return the values to try for a key, in order of preference."""
    shown = _first_shown(part, in_real_time=in_real_time)
    for index, value in shown.items():
        is_definite = part.ends[index] != NEVER and value not in EMPTY
        if is_definite and not writes.explain(part.name, value):
            return [value]  # Nothing else can have supplied it.
    values = [start for value in shown.values() for start in (*writes.prefixes(part.name, value), value)]
    # A failed comparison and a delete that found something show only that the key had some other value.
    unseen = [UNSEEN] if part.where(lambda call: call.function in ("cas", "delete")).any() else []
    return sorted(dict.fromkeys((None, *values, *unseen)), key=lambda value: writes.explain(part.name, value))


def _first_shown(part: Partition, *, in_real_time: bool) -> dict[int, Hashable]:
    """Return by index the values that operations show which may precede every other read and every overwrite."""
    shown = {}
    settled: dict[str | None, int] = {}  # for a process or all, the first return of a read or an overwrite
    for index, operation in enumerate(part.operations):
        scope = None if in_real_time else operation.process
        if operation.call > settled.get(scope, NEVER):
            if in_real_time:
                break
            continue
        call = part.calls[part.kinds.item(index)]
        if _shows_value(call):
            argument: Any = call.argument
            shown[index] = call.result if call.function == "read" else argument[0]
        if operation.returned is not None and (_shows_value(call) or call.function in ("write", "delete")):
            settled[scope] = min(operation.returned, settled.get(scope, NEVER))
    return shown


def _shows_value(call: Call) -> bool:
    return call.function == "read" or (call.function == "cas" and call.result is not False)
