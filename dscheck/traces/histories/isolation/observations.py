"""Collects what the transactions of a history wrote and read, key by key.

A read is traced to its writer by its value, so the values of a key must be unique. The reads of failed and
indeterminate transactions are not evidence, and are ignored.
"""

from collections.abc import Hashable, Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from dscheck.traces.events.history import FAILED, OK, READ, TRANSACTION, Operation, OperationTable
from dscheck.traces.events.progress import report_progress
from dscheck.traces.histories.isolation.anomalies import NO_STEP, InvalidRead
from dscheck.traces.histories.linearizability.formatting import key_label
from dscheck.traces.histories.models.object_type import Assumptions, format_value
from dscheck.traces.histories.models.registers import EMPTY, WRITE
from dscheck.traces.histories.models.transactions import (
    MULTI_REGISTER,
    MicroOperation,
    initial_value_of,
    micro_operations,
    plain_micro_operations,
)

Steps = list[MicroOperation] | None  # None if the micro-operations of an unsuccessful transaction were not recorded
UNTRACED_READ = "untraced read"  # the function of a micro-operation that is ignored
_TRANSACTIONS_BETWEEN_REPORTS = 20_000


class Untraceable(Exception):
    """No dependency graph can be built for the history. The arguments are the problem and the remedy."""


class RepeatedValue(Untraceable):
    """A value has several possible origins."""


class Write(NamedTuple):
    """The origin of a value.

    Attributes:
        rank: the number of earlier writes to the same key in its transaction.
        is_final: the transaction does not write the key again.
    """

    transaction: int
    rank: int
    is_final: bool


class KeyObservations:
    """The reads and writes of one register or list.

    Attributes:
        function: `write` for a register, `append` for a list, and None if no transaction updates the key.
        writes: the origin of each value, except for those of failed transactions.
        aborted: the failed transaction that wrote each value.
        reads: (transaction, step, value) for each read of other transactions' writes. A list is given without the
            reader's own appends.
        longest: the longest list that was read, including the reader's own appends, in the same form.
    """

    __slots__ = ("aborted", "function", "initial", "key", "longest", "reads", "writes")

    def __init__(self, key: Hashable, initial: Any) -> None:
        self.key = key
        self.initial = initial
        self.function: str | None = None
        self.writes: dict[Hashable, Write] = {}
        self.aborted: dict[Hashable, int] = {}
        self.reads: list[tuple[int, int, Any]] = []
        self.longest: tuple[int, int, tuple[Hashable, ...]] = (0, NO_STEP, ())


class Observations:
    """The reads and writes of a history.

    Attributes:
        invalid_reads: the reads that contradict their own transaction.
        own_list_reads: (transaction, step, key, list) for each read that follows an append of its transaction.
        reads: the number of reads in successful transactions.
        has_values: one of those reads returned something other than null.
        unrecorded: an indeterminate transaction whose micro-operations are not known, if there is one.
        repeated: the error about a value that is written twice, if there is one.

    Raises:
        Untraceable: a key is neither a register nor a list.
    """

    def __init__(self, table: OperationTable, transactions: Iterable[Steps], initial: Mapping[Hashable, Any]) -> None:
        self.table = table
        self._initial = initial
        self.keys: dict[Hashable, KeyObservations] = {}
        self.invalid_reads: list[InvalidRead] = []
        self.own_list_reads: list[tuple[int, int, KeyObservations, tuple[Hashable, ...]]] = []
        self.reads = 0
        self.has_values = False
        self.unrecorded: Operation | None = None
        self.repeated: RepeatedValue | None = None
        for number, (outcome, steps) in enumerate(zip(table.outcomes.tolist(), transactions, strict=True)):
            if number % _TRANSACTIONS_BETWEEN_REPORTS == _TRANSACTIONS_BETWEEN_REPORTS - 1:
                report_progress("transactions", number + 1, len(table))
            if steps is not None:
                self._add(number, outcome, steps)
            elif outcome != FAILED:
                self.unrecorded = table[number]

    def _add(self, transaction: int, outcome: int, steps: list[MicroOperation]) -> None:
        own_writes: dict[KeyObservations, list[Hashable]] = {}
        for step, (function, key, value) in enumerate(steps):
            if function == UNTRACED_READ:
                continue
            observed = self.keys.get(key)
            if observed is None:
                observed = self.keys[key] = KeyObservations(key, initial_value_of(key, self._initial))
            if function != "read":
                if observed.function not in (function, None):
                    raise Untraceable(f"The {key_label(key)} is both written and appended to.", "Use separate keys.")
                observed.function = function
                own_writes.setdefault(observed, []).append(value)
            elif outcome == OK:
                self.reads += 1
                self.has_values |= value is not None
                if isinstance(value, tuple) and len(value) > len(observed.longest[2]):
                    observed.longest = (transaction, step, value)
                if observed in own_writes:
                    self._add_read_after_write(transaction, step, observed, value, own_writes[observed])
                else:
                    observed.reads.append((transaction, step, value))
        for observed, values in own_writes.items():
            for rank, value in enumerate(values):
                if outcome == FAILED:
                    observed.aborted[value] = transaction
                elif value in observed.writes:
                    self.repeated = self.repeated or not_unique(observed.key, value)
                else:
                    observed.writes[value] = Write(transaction, rank, rank == len(values) - 1)

    def _add_read_after_write(
        self, transaction: int, step: int, observed: KeyObservations, value: Hashable, written: list[Hashable]
    ) -> None:
        if observed.function == "write":
            if value == written[-1]:
                return
            problem = f"although it had written {format_value(written[-1])}"
        else:
            elements = as_list(observed.key, value)
            if elements[-len(written) :] == tuple(written):
                observed.reads.append((transaction, step, elements[: -len(written)]))
                self.own_list_reads.append((transaction, step, observed, elements))
                return
            problem = f"which does not end with its own appends, {format_value(tuple(written))}"
        self.invalid_reads.append(InvalidRead("missed own write", transaction, step, problem))


def is_plain(table: OperationTable) -> bool:
    """Whether a history consists of single reads and writes, each of which is then a transaction."""
    return all(name.lower() in READ or name.lower() in WRITE for name in table.functions())


def steps_of(operation: Operation) -> list[MicroOperation]:
    """Return the micro-operations of a valid transaction, or the only one of a plain read or write."""
    function = operation.function.lower()
    if function in TRANSACTION:
        return micro_operations(operation)
    if function in READ:
        return [("read", operation.key, operation.result)]
    return [("write", operation.key, operation.argument)]


def transactions_of(table: OperationTable) -> Iterator[Steps]:
    """Yield the micro-operations of each transaction.

    Raises:
        Untraceable: a transaction is malformed.
    """
    if is_plain(table):
        yield from map(steps_of, table)
        return
    for number, (outcome, (argument, result)) in enumerate(zip(table.outcomes.tolist(), table.values(), strict=True)):
        yield plain_micro_operations(argument, result if outcome == OK else argument) or _validated_steps(table[number])


def _validated_steps(operation: Operation) -> Steps:
    """Parse a transaction of any shape, under the rules of the multi-register model."""
    if operation.outcome != "ok" and operation.argument in (None, ()):
        return None
    try:
        MULTI_REGISTER.call(operation, Assumptions())
        if MULTI_REGISTER.checks_result(operation, Assumptions()):
            return micro_operations(operation)
    except ValueError as error:
        raise Untraceable(f"{error}.", "Correct the transaction.") from None
    raise Untraceable(
        f"The result at {operation.completed} has other micro-operations than its invocation.",
        "Only the values read may differ.",
    )


def as_list(key: Hashable, value: Hashable) -> tuple[Hashable, ...]:
    """Return the elements of a list that was read, or raise `Untraceable` if the value is no list."""
    if isinstance(value, tuple):
        return value
    if value in EMPTY:
        return ()
    raise Untraceable(f"The {key_label(key)} is appended to, but holds {format_value(value)}.", "Record it as a list.")


def not_unique(key: Hashable, value: Hashable) -> RepeatedValue:
    """Build the error for a value with several possible origins."""
    return RepeatedValue(
        f"The {key_label(key)} gets the value {format_value(value)} more than once, so reads cannot be traced.",
        "Write unique values that differ from the initial one.",
    )
