"""What physical clocks add to the accesses to a zone; see `model/physical_time.py`.

A step reads every clock after time has passed. A timer of `start … until x` has an ordinary deadline, within the
clock's offset of x, and a *target* that holds x. The clock cannot pass the target, and shows it at the deadline.
"""

from collections.abc import Callable, Iterator, Sequence
from fractions import Fraction
from functools import reduce
from itertools import count, product
from math import lcm

from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.model.domains import Int, List, Map, Record, Set, Value, members
from dscheck.model_checking.model.effects import Effect, Effects, If, Write
from dscheck.model_checking.model.expressions import Apply, Expression, Failure, Literal, Read, fields_of, tuple_of
from dscheck.model_checking.model.lowering.context import BOOL, Lowering
from dscheck.model_checking.model.lowering.encodings.deadlines import (
    ZERO,
    Deadlines,
    kind_of_key,
    number,
    timer_kind,
    value_of_key,
)
from dscheck.model_checking.model.physical_time import EMPTY_CLOCK_ZONE, INTEGER, PRESENT, PULSE_KEY, TIME_KEY
from dscheck.model_checking.model.real_time import CHANGES, ZONE, Operation
from dscheck.model_checking.model.timer_entries import Entry

UsingTime = Callable[[Expression], Effects]
UsingTimes = Callable[[Expression, Expression], Effects]


class ClockDeadlines(Deadlines):
    """The `Deadlines` of a system with physical clocks.

    Attributes:
        ticks: The number of ticks in one unit. Any integer can be added to a time, so a tick is no longer than that.
        clocks: The variable of each clock, by process set and ID.
    """

    def __init__(self, lowering: Lowering, kinds: list[Record]) -> None:
        pulse = [PULSE_KEY] if lowering.checks_liveness else []
        super().__init__([*kinds, *pulse, TIME_KEY])
        durations = lowering.configuration.durations
        self.ticks = lcm(*(Fraction(1 + sign * one).numerator for one in durations.drift.values() for sign in (1, -1)))
        self._offsets = durations.offsets
        numbers = count(-1, -1)
        self.clocks = {
            (process, owner): next(numbers) if offset or process in durations.monotonic else 0
            for process, offset in self._offsets.items()
            for owner in range(lowering.sizes[process])
        }
        self._targets: dict[str, dict[Value, int]] = {}  # The variables by kind of timer and entry.
        self._owners: dict[str, str] = {}
        for process in self._offsets:
            nodes = walk(lowering.checked.processes[process].declaration)
            for timer in (node.timer.name for node in nodes if isinstance(node, syntax.StartTimer) and node.until):
                held = lowering.variables[f"{process}.{timer}"].domain
                indices = [members(held.element)] if isinstance(held, Set) else []
                entries = product(range(lowering.sizes[process]), *indices)
                self._targets[timer_kind(process, timer)] = {entry: next(numbers) for entry in entries}
                self._owners[timer_kind(process, timer)] = process

    @property
    def records(self) -> tuple[Read, ...]:
        """The variables that a comparison of times changes."""
        return (self.changes,)

    def targets(self) -> dict[Value, int]:
        """Return `Timing.targets`."""
        return {(kind, *entry): one for kind, entries in self._targets.items() for entry, one in entries.items()}

    def initial(self) -> Effects:
        """See `Deadlines`."""
        empty = Write(ZONE, (), Literal(EMPTY_CLOCK_ZONE, self.zone.domain))
        return (*super().initial(), empty, self.read_clocks())

    def is_due(self, key: Expression, ignored: Expression | None = None) -> Expression:
        """See `Deadlines`. No key can be ignored."""
        assert ignored is None
        return self.is_possible(self._passing(Operation.REACH, key))

    def is_possible(self, changes: Expression) -> Expression:
        """Return the formula that some times of the zone allow these changes."""
        return Apply("is_possible", (self.zone, changes, Literal(PRESENT, self.keys)), BOOL)

    def can_precede(self, variable: Expression, other: Expression) -> Expression:
        """Return the formula that one variable of the zone can be less than another, after the recorded changes."""
        is_less = self._item(Operation.LIMIT, self.time_key(variable), self.time_key(other))
        return self.is_possible(self._joined(self.changes, is_less))

    def advanced(self) -> Expression:
        """Return the zone after the recorded changes."""
        return Apply("advance_clocks", (self.zone, self.changes, Literal(PRESENT, self.keys)), self.zone.domain)

    def commit_observing(self, observers: Sequence[Apply]) -> Effects:
        """See `Deadlines`. The tests come first, since the update widens the zone."""
        tests = (
            If(self._can_pass(key, observers), (self._note_overdue(key), self.change(Operation.STOP, key)), ())
            for key in observers
        )
        return (*tests, *self.commit())

    def _can_pass(self, key: Apply, observers: Sequence[Apply]) -> Expression:
        """Return the formula that time can pass strictly beyond one of the observers, none of which holds it back."""
        reached = self.time_key(_REACHED)
        present = self.time_key(ZERO)
        others = (value_of_key(one) for one in observers if one != key)
        changes = (
            Literal(tuple((int(Operation.STOP), other, 0, 0, 0, ()) for other in others), self.changes.domain),
            self._item(Operation.REACH, key),
            self._item(Operation.ASSIGN, reached, present),
            self._item(Operation.STOP, key),
            self._passing(Operation.WAIT, self.now),
            self._item(Operation.LIMIT, reached, present),
        )
        return self.is_possible(self._joined(self.changes, reduce(self._joined, changes)))

    def change(
        self,
        operation: Operation,
        key: Expression,
        position: Expression = ZERO,
        bounds: tuple[Expression, Expression] = (ZERO, ZERO),
        after: Expression | None = None,
    ) -> Write:
        """See `Deadlines`. The clocks follow the passage of time, and a timer takes its target along."""
        if operation in {Operation.WAIT, Operation.REACH}:
            return self._recording(self._passing(operation, key))
        if operation is Operation.STOP and (target := self._target(key)):
            return self._recording(self._joined(self._item(operation, key), self._item(operation, target)))
        return super().change(operation, key, position, bounds, after)

    def relate(self, operation: Operation, key: Expression, other: Expression, amount: Expression) -> Write:
        """Record a change that concerns two keys."""
        return self._recording(self._item(operation, key, other, amount))

    def time_key(self, variable: Expression) -> Expression:
        """Return the key of a variable of the zone."""
        return self.key(TIME_KEY.name, variable)

    def in_ticks(self, amount: Expression, factor: int = 1) -> Expression:
        """Convert units to ticks, and multiply them."""
        return Apply("*", (amount, number(factor * self.ticks)), INTEGER)

    def in_real_time(self, time: Expression, using: UsingTime) -> Effects:
        """Run the effects that `using` builds from an equal time whose added amount is in real time."""
        return using(time)

    def comparing(self, left: Expression, right: Expression, _span: Span | None, using: UsingTimes, /) -> Effects:
        """Like `in_real_time`, for each of some pairs with the order of these times. It fails if they have none."""
        return using(left, right)

    def require_order(self, earlier: Expression, later: Expression, *, strict: bool) -> Write:
        """Record that one time is not after another, or with `strict` that it is before it."""
        (left, left_shift), (right, right_shift) = fields_of(earlier), fields_of(later)
        twice = self.in_ticks(Apply("-", (right_shift, left_shift), INTEGER), 2)
        bound = twice if strict else Apply("+", (twice, number(1)), INTEGER)
        return self.relate(Operation.LIMIT, self.time_key(left), self.time_key(right), bound)

    def aim(self, process: str, timer: str, entry: Entry, time: Expression) -> Iterator[Effect]:
        """Make a timer, which has just been started without a bound, expire when its clock shows a time."""
        key = self.key(timer_kind(process, timer), *entry)
        target = self._target(key)
        assert target is not None

        def assigning(real: Expression) -> Effects:
            variable, shift = fields_of(real)
            return (self.relate(Operation.ASSIGN, target, self.time_key(variable), self.in_ticks(shift)),)

        yield from self.in_real_time(time, assigning)
        offset = number(2 * self._offsets[process] * self.ticks + 1)
        yield self.relate(Operation.LIMIT, key, target, offset)
        yield self.relate(Operation.LIMIT, target, key, offset)

    def read_clocks(self) -> Write:
        """Record that every clock moves on, as far as its offset and its targets allow."""
        return self._recording(self._readings())

    def _readings(self) -> Expression:
        changes: list[Value] = [
            (int(Operation.READ), (TIME_KEY.name, clock), 0, self._offsets[process] * self.ticks, 0, ())
            for (process, _), clock in self.clocks.items()
            if clock
        ]
        for kind, targets in self._targets.items():
            for entry, target in targets.items():
                clock = self.clocks[self._owners[kind], entry[0]]
                changes.append((int(Operation.LIMIT), (TIME_KEY.name, clock), 0, 0, 1, ((TIME_KEY.name, target),)))
        return Literal(tuple(changes), self.changes.domain)

    def _passing(self, operation: Operation, key: Expression) -> Expression:
        """Return the changes with which a step begins."""
        changes = self._joined(self._item(operation, key), self._readings())
        if not (target := self._target(key)):
            return changes
        assert isinstance(key, Apply)
        process = self._owners[kind_of_key(key)]
        clocks = tuple(clock for (owner, _), clock in self.clocks.items() if owner == process)
        clock = Apply("item", (Literal(clocks, List(INTEGER, None)), key.arguments[1]), INTEGER, _NO_ENTRY)
        return self._joined(changes, self._item(Operation.LIMIT, target, self.time_key(clock), number(1)))

    def _target(self, key: Expression) -> Expression | None:
        """Return the key of the target of a timer, or None for a deadline that never has one."""
        if not isinstance(key, Apply) or (targets := self._targets.get(kind_of_key(key))) is None:
            return None
        entry = tuple_of(key.arguments[1:])
        table = Literal(tuple(sorted(targets.items())), Map(self.keys.kind(kind_of_key(key)), INTEGER))
        return self.time_key(Apply("lookup", (table, entry), Int(-INTEGER.high, -1), _NO_ENTRY))

    def _item(
        self, operation: Operation, key: Expression, other: Expression | None = None, amount: Expression = ZERO
    ) -> Expression:
        others = self.no_keys if other is None else Apply("list", (other,), self.no_keys.domain)
        return self._listed(operation, key, ZERO, ZERO, amount, others)

    def _joined(self, first: Expression, second: Expression) -> Expression:
        return Apply("concatenate", (first, second), self.changes.domain)

    def _recording(self, changes: Expression) -> Write:
        return Write(CHANGES, (), self._joined(self.changes, changes))


_REACHED = number(9_999)  # A variable for one test, whose number is between those of stored times and of sums.
_NO_ENTRY = Failure("absent", "a timer has no entry {value}")
