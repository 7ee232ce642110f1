"""Pairs the invocation and completion events of a trace into a history of operations.

The vocabulary is Jepsen's. `invoke` starts an operation, `ok` means that it took effect, and `fail` that it did not.
`info` marks an indeterminate operation, which may take effect at any later time or never. An operation that is still
open at the end of the trace is also indeterminate.
"""

from collections.abc import Hashable, Iterator, Mapping, Sequence
from itertools import compress
from typing import Any, Literal

from dscheck.record import record
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.events.event import NOTHING, Event, Place
from dscheck.traces.events.packed_events import RESULT_FIELDS, REVISION_FIELDS, PackedEvents, SharedFields, packed
from dscheck.traces.events.recorded_values import Truth, frozen

FAULT_INJECTOR = "nemesis"  # Jepsen's fault injection process. Its events are not operations.
OPERATION_KINDS = ("invoke", "ok", "fail", "info")
TRANSACTION = frozenset({"txn", "transaction"})

ACKNOWLEDGEMENTS = (None, Truth.TRUE, "ok", "OK")  # results that only confirm success

OK, FAILED, INDETERMINATE = range(3)  # outcomes in an `OperationTable`
OPEN = -1  # the position of a completion that is missing
_OUTCOMES = {"ok": OK, "fail": FAILED}

OperationOutcome = Literal["ok", "fail", "info"]
_Invocation = tuple[int, Event]  # an invocation event and its position in the trace


class HistoryError(Exception):
    """The events cannot be paired. `place` locates the offending event, and `opened` the conflicting invocation."""

    def __init__(self, place: Place, message: str, opened: Place | None = None) -> None:
        super().__init__(f"{place}: {message}")
        self.place = place
        self.message = message
        self.opened = opened


@record
class Operation:
    """One call by one process. Keys, arguments and results are in the hashable form that `frozen` returns.

    Attributes:
        function: the name of the operation, without a leading colon.
        key: identifies the object, if the history has several.
        result: the value of the `ok` event; None if there is none.
        call: the position of the invocation in the trace.
        returned: the position of the `ok` event; None if there is none.
        invoked: the location of the invocation.
        completed: the location of the completion, whatever its kind; None if the operation is still open.
        revision: the revision number that came with the result, if any.
        stray_result: the name and value of another field of the `ok` event that looks like a result.
    """

    process: str
    function: str
    key: Hashable
    argument: Hashable
    result: Hashable
    call: int
    returned: int | None
    outcome: OperationOutcome
    invoked: Place
    completed: Place | None
    revision: int | None = None
    stray_result: tuple[str, Hashable] | None = None


@record
class Irregularities:
    """The operations whose completion has more than the checks read, in invocation order.

    Attributes:
        wrong_key: those whose completion names another key than their invocation.
        stray_results: those that have a result in another field than `value`.
    """

    wrong_key: tuple[Operation, ...] = ()
    stray_results: tuple[Operation, ...] = ()


@record
class History:
    """The operations of a trace, in invocation order.

    Attributes:
        operations: the successful and the indeterminate operations.
        failed: the operations that certainly had no effect.
        event_count: the number of invocations and completions.
    """

    operations: Sequence[Operation]
    failed: Sequence[Operation]
    irregular: Irregularities
    event_count: int


class OperationTable:
    """The operations of a trace as columns, in invocation order. An `Operation` is built only when it is accessed.

    The events must be in real-time order. A process may have several open operations if each has its own id. `words`
    has replacement names for operations, by their recorded names in lower case.

    Attributes:
        calls: the position of each invocation in the trace.
        ends: the position of each completion, or `OPEN`.
        outcomes: `OK`, `FAILED` or `INDETERMINATE`.

    Raises:
        HistoryError: a completion matches no invocation, or two open operations cannot be distinguished.
    """

    def __init__(self, events: Sequence[Event], words: Mapping[str, str] = NOTHING) -> None:
        self.events = packed(events)
        self._words = words
        self.calls, self.ends = _alternating_pairs(self.events) or _paired_positions(events)
        outcomes = self.events.map_rows(lambda row: _OUTCOMES.get(row.kind, INDETERMINATE), np.int8)
        self.outcomes = np.where(self.ends == OPEN, INDETERMINATE, outcomes[self.ends])

    def __len__(self) -> int:
        return len(self.calls)

    def __getitem__(self, number: int) -> Operation:
        call = self.calls.item(number)
        end = self.ends.item(number)
        return _operation((call, self.events[call]), self._words, end, None if end == OPEN else self.events[end])

    @property
    def event_count(self) -> int:
        """The number of invocations and completions."""
        return len(self) + int((self.ends != OPEN).sum())

    def count(self, outcome: int) -> int:
        """Return the number of operations with an outcome."""
        return int((self.outcomes == outcome).sum())

    def function_codes(self) -> Numbers:
        """Return numbers that are equal for operations of the same name."""
        return self.events.row_codes(_name)[self.calls]

    def functions(self) -> tuple[str, ...]:
        """Return the distinct names of the operations, sorted."""
        return operation_names(self.events, self._words)

    def values(self) -> Iterator[tuple[Any, Any]]:
        """Yield the values of each invocation and its completion as recorded. The latter is arbitrary if it is open."""
        return zip(self.events.values_at(self.calls), self.events.values_at(self.ends), strict=True)

    def irregular_operations(self) -> Iterator[Operation]:
        """Yield the operations whose completion names another key, or may have its result in another field."""
        keys = self.events.codes("key")
        suspect = (keys[self.ends] != keys[self.calls]) & (keys[self.ends] != 0) & (keys[self.calls] != 0)
        suspect |= self.events.with_other_fields(RESULT_FIELDS)[self.ends]
        for number in np.flatnonzero(suspect & (self.ends != OPEN)).tolist():
            operation = self[number]
            if has_stray_result(operation) or _names_another_key(self.events[self.ends.item(number)], operation):
                yield operation

    def irregularities(self) -> Irregularities:
        """Return the irregular operations by kind."""
        irregular = list(self.irregular_operations())
        numbers = np.searchsorted(self.calls, [operation.call for operation in irregular])
        completions = (self.events[end] for end in self.ends[numbers].tolist())
        wrong_key = compress(irregular, map(_names_another_key, completions, irregular))
        return Irregularities(tuple(wrong_key), tuple(filter(has_stray_result, irregular)))


def operation_names(events: Sequence[Event], words: Mapping[str, str]) -> tuple[str, ...]:
    """Return the distinct names of the invoked operations after renaming, sorted."""
    names = {_name(row) for row in packed(events).rows() if row.kind == "invoke" and _is_operation(row)}
    return tuple(sorted({words.get(name.lower(), name) for name in names}))


def has_stray_result(operation: Operation) -> bool:
    """Whether another field holds more than an acknowledgement, while `value` is absent or echoes the argument."""
    if operation.stray_result is None or operation.result not in (None, operation.argument):
        return False
    return operation.stray_result[1] not in (*ACKNOWLEDGEMENTS, operation.argument)


def _is_operation(event: Event | SharedFields) -> bool:
    return event.kind in OPERATION_KINDS and event.node.lstrip(":") != FAULT_INJECTOR


def _names_another_key(completion: Event, invoked: Event | Operation) -> bool:
    return completion.key is not None and invoked.key is not None and frozen(completion.key) != frozen(invoked.key)


def _pairs(events: Sequence[Event]) -> Iterator[tuple[_Invocation, int, Event | None]]:
    """Yield each invocation with the position and the event of its completion, or else with `OPEN` and None."""
    open_by_process: dict[str, dict[str | None, _Invocation]] = {}
    for position, event in enumerate(events):
        if not _is_operation(event):
            continue
        pending = open_by_process.setdefault(event.node, {})
        if event.kind != "invoke":
            yield _take_invocation(pending, event), position, event
            continue
        identity = _recorded_id(event)
        if identity in pending:
            _, earlier = pending[identity]
            if earlier.place.file == event.place.file:
                message = (
                    f"process {event.node} invokes {_name(event)} while its {_name(earlier)} of {earlier.place} is open"
                )
                raise HistoryError(event.place, message, earlier.place)
            yield pending[identity], OPEN, None  # The process restarted with a new log file.
        pending[identity] = (position, event)
    for pending in open_by_process.values():
        for invocation in pending.values():
            yield invocation, OPEN, None


def _paired_positions(events: Sequence[Event]) -> tuple[Numbers, Numbers]:
    pairs = np.array(sorted((call, end) for (call, _), end, _ in _pairs(events)), np.int32).reshape(-1, 2)
    return pairs[:, 0], pairs[:, 1]


def _alternating_pairs(events: PackedEvents) -> tuple[Numbers, Numbers] | None:
    """Pair in bulk if each process completes every operation before it invokes the next. Otherwise return None."""
    is_operation = events.map_rows(_is_operation, bool)
    invokes = events.map_rows(lambda row: row.kind == "invoke", bool) & is_operation
    process = events.row_codes(lambda row: row.node if _is_operation(row) else None)
    by_process = np.argsort(process, kind="stable").astype(np.int32)
    following = np.full(len(events), OPEN, np.int32)
    following[by_process[:-1]] = np.where(process[by_process[:-1]] == process[by_process[1:]], by_process[1:], OPEN)
    calls = np.flatnonzero(invokes).astype(np.int32)
    ends = following[calls]
    invocations = calls[ends != OPEN]
    completions = ends[ends != OPEN]
    if invokes[completions].any() or len(calls) + len(completions) != is_operation.sum():
        return None
    names = events.row_codes(_name)
    renamed = (names[invocations] != names[completions]) & events.marks("function")[completions]
    ids = events.codes("op")
    return None if renamed.any() or (ids[invocations] != ids[completions]).any() else (calls, ends)


def first_overlap(history: History) -> Operation | None:
    """Return the first operation that a process invoked before its previous successful operation returned."""
    last_return: dict[str, int] = {}
    for operation in history.operations:
        if operation.call < last_return.get(operation.process, -1):
            return operation
        if operation.returned is not None:
            last_return[operation.process] = operation.returned
    return None


def _recorded_id(event: Event) -> str | None:
    """Return the operation id, unless it has the form NODE#N that readers generate for logs without ids."""
    return None if event.op is None or event.op.startswith(f"{event.node}#") else event.op


def _take_invocation(pending: dict[str | None, _Invocation], completion: Event) -> _Invocation:
    """Remove and return the open invocation that a completion belongs to."""
    identity = _recorded_id(completion)
    if len(pending) == 1 and (identity is None or None in pending):
        [identity] = pending
    if identity in pending and (completion.function is None or _name(completion) == _name(pending[identity][1])):
        return pending.pop(identity)
    subject = f"process {completion.node} completes {_name(completion)} ({completion.kind})"
    if not pending:
        raise HistoryError(completion.place, f"{subject}, which it has not invoked")
    _, invocation = pending.get(identity) or next(iter(pending.values()))
    raise HistoryError(completion.place, f"{subject}, but its {_name(invocation)} is open", invocation.place)


def _operation(
    started: _Invocation, words: Mapping[str, str], position: int | None = None, completion: Event | None = None
) -> Operation:
    call, invocation = started
    outcome: OperationOutcome = "info"
    if completion is not None and completion.kind in ("ok", "fail"):
        outcome = "ok" if completion.kind == "ok" else "fail"
    success = completion if outcome == "ok" else None
    name = _name(invocation)
    name = words.get(name.lower(), name)
    argument = invocation.value
    if argument is None and completion is not None and success is None and name.lower() in TRANSACTION:
        # The micro-operations of an interactive transaction are only known at its end.
        argument = completion.value if isinstance(completion.value, list | tuple) else None
    key = completion.key if invocation.key is None and completion is not None else invocation.key
    return Operation(
        process=invocation.node,
        function=name,
        key=frozen(key),
        argument=frozen(argument),
        result=None if success is None else frozen(success.value),
        call=call,
        returned=None if success is None else position,
        outcome=outcome,
        invoked=invocation.place,
        completed=None if completion is None else completion.place,
        revision=None if success is None else _revision(success),
        stray_result=_stray_result(success) if success is not None and success.other else None,
    )


def _revision(event: Event) -> int | None:
    if not event.other:
        return None
    values = (event.other.get(name) for name in REVISION_FIELDS)
    return next((value for value in values if isinstance(value, int) and not isinstance(value, bool)), None)


def _stray_result(event: Event) -> tuple[str, Hashable] | None:
    return next(((name, frozen(event.other[name])) for name in RESULT_FIELDS if name in event.other), None)


def _name(event: Event | SharedFields) -> str:
    return str(event.function or event.action or "?").lstrip(":")
