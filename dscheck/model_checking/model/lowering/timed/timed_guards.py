"""Decides whether waiting can enable an action whose guard compares times.

While no deadline is pending, stored times stay as they are, and a clock can come to show any later time. A guard reads
only the clock of its own process, and changes its value only where that passes a time with which it is compared. So it
is enough to evaluate the guard at the present reading and at those *test points*. That is virtual substitution
(R. Loos and V. Weispfenning, "Applying Linear Quantifier Elimination", 1993), with the points found during evaluation.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from dscheck.base.source import Span
from dscheck.model_checking.model.analysis.rewriting import rewritten, with_suffixed_names
from dscheck.model_checking.model.domains import Int, List, Tuple
from dscheck.model_checking.model.effects import Assert, Effect, Effects, ForEach, If, LetIn, Write
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Conditional,
    Expression,
    Failure,
    Literal,
    Read,
    empty_collection,
    fields_of,
    tuple_of,
)
from dscheck.model_checking.model.lowering.context import (
    BOOL,
    FALSE,
    TRUE,
    Lowering,
    conjunction,
    disjunction,
    enabled_somewhere,
    negation,
)
from dscheck.model_checking.model.lowering.encodings.deadlines import ZERO, number
from dscheck.model_checking.model.lowering.formulas.failure_conditions import item_at, length, true_or_failing
from dscheck.model_checking.model.lowering.timed.clock_deadlines import ClockDeadlines
from dscheck.model_checking.model.lowering.timed.time_comparisons import ZoneComparisons
from dscheck.model_checking.model.physical_time import INTEGER, TIME, reading_variable, variable_time
from dscheck.model_checking.model.real_time import NATURAL
from dscheck.model_checking.model.system import Rule, Variable

_POINT = Tuple((INTEGER, INTEGER, BOOL))  # The fields of a time, and whether the point lies just after that time.
_QUESTION = Tuple((TIME, TIME, BOOL))  # Asks whether `<=` on the two times has this value.
_POINTS = Read("test points·", (), List(_POINT, None))
_TESTED = Read("tested points·", (), NATURAL)
_FUTURE = number(-1_000_000)  # The variable that `now` has in a guard under test. No zone contains it.
_LAST = Literal((_FUTURE.value, 0, False), _POINT)  # After all times. Tested first, it decides an expiry with no split.
_SUFFIX = " later!"

# Effects have no `while`. Two nested loops of this length end quickly if there are few points.
_ROUNDS = Literal(tuple(range(32)), List(Int(0, 31), 32))


class TimedGuards(ZoneComparisons):
    """Builds the effects that test guards at later readings. Those effects still compare times in the ordinary way."""

    def __init__(self, lowering: Lowering, deadlines: ClockDeadlines) -> None:
        super().__init__(lowering, deadlines, "of a guard ")
        self._point = deadlines.fresh("point", _POINT)

    def variables(self) -> Iterator[Variable]:
        """See `Comparisons`."""
        yield from super().variables()
        for read in (_POINTS, _TESTED):
            yield Variable(read.variable, (), read.domain, "time", hidden=True)

    def clearing(self) -> Effects:
        """See `Comparisons`."""
        no_points = Write(_POINTS.variable, (), empty_collection(_POINTS.domain))
        return (*super().clearing(), no_points, Write(_TESTED.variable, (), ZERO))

    def unless_ever_enabled(self, actions: Sequence[Rule], is_stuck: Read) -> Effects:
        """Return the effects that make `is_stuck` false if an action is enabled now or after some delay."""
        return tuple(self._testing(action, is_stuck) for action in actions)

    def _testing(self, action: Rule, is_stuck: Read) -> Effect:
        assert action.process is not None
        members = action.parameters[0]
        own = Bound(members.name + _SUFFIX, members.domain)
        points: list[Expression] = [_LAST]
        if reading_variable(action.process) in self._lowering.variables:
            now = Read(reading_variable(action.process), (own,), TIME)
            points.append(Apply("tuple", (*fields_of(now), FALSE), _POINT))
        test = self.block((Write(is_stuck.variable, (), negation(self._guard_under_test(action))),))
        loop: Effects = (
            LetIn(self._point.name, item_at(_POINTS, _TESTED), test),
            Write(_TESTED.variable, (), Apply("+", (_TESTED, number(1)), NATURAL)),
        )
        is_open = conjunction(is_stuck, Apply("<", (_TESTED, length(_POINTS)), BOOL))
        for _ in range(2):
            loop = (ForEach(self._deadlines.fresh("round", NATURAL).name, _ROUNDS, (If(is_open, loop, ()),)),)
        message = f"`{action.name}` compares `now` with too many times to decide deadlock; set `deadlock = false`"
        body = (
            Write(_POINTS.variable, (), Apply("list", tuple(points), _POINTS.domain)),
            Write(_TESTED.variable, (), ZERO),
            *loop,
            Assert(negation(is_open), Failure("capacity", message, action.span, action.name)),
        )
        return ForEach(own.name, members.over, (If(is_stuck, body, ()),))

    def _guard_under_test(self, action: Rule) -> Expression:
        """A guard that fails counts as enabled, because its own step reports that failure."""
        now = reading_variable(action.process or "")

        def at_point(part: Expression) -> Expression | None:
            return variable_time(_FUTURE) if isinstance(part, Read) and part.variable == now else None

        guard = enabled_somewhere(replace(action, parameters=action.parameters[1:]))
        return with_suffixed_names(rewritten(true_or_failing(guard, self._lowering.unordered), at_point), _SUFFIX)

    def _choosing(self, left: Expression, right: Expression, result: Read, span: Span | None) -> Effects:
        """Evaluate `left <= right` at the current test point, and note the later one at which that changes."""
        left_moves, right_moves = (Apply("==", (fields_of(one)[0], _FUTURE), BOOL) for one in (left, right))
        is_fixed = negation(disjunction(left_moves, right_moves))
        turn = self._deadlines.fresh("turn", _POINT)
        # All cases share one comparison, which is large once it is lowered.
        question = self._deadlines.fresh("question", _QUESTION)
        earlier, later, expected = fields_of(question)
        answer = Apply("iff", (Apply("<=", (earlier, later), BOOL, span=span), expected), BOOL)
        asked = Conditional(is_fixed, tuple_of((left, right, TRUE)), _is_at_or_after(self._point, turn), _QUESTION)
        is_new = negation(disjunction(result, Apply("in", (turn, _POINTS), BOOL)))
        moving = (
            If(is_new, (Write(_POINTS.variable, (), _with_item(_POINTS, turn)),), ()),
            Write(result.variable, (), Apply("iff", (result, right_moves), BOOL)),
        )
        is_last = conjunction(negation(is_fixed), Apply("==", (self._point, _LAST), BOOL))
        asking = LetIn(question.name, asked, (Write(result.variable, (), disjunction(is_last, answer)),))
        where = Conditional(left_moves, _meeting(left, right, TRUE), _meeting(right, left, FALSE), _POINT)
        by_zone = LetIn(turn.name, where, (asking, If(is_fixed, (), moving)))
        by_shifts = Write(result.variable, (), Apply("<=", (fields_of(left)[1], fields_of(right)[1]), BOOL))
        return (If(conjunction(left_moves, right_moves), (by_shifts,), (by_zone,)),)


def _with_item(items: Expression, item: Expression) -> Expression:
    return Apply("concatenate", (items, Apply("list", (item,), items.domain)), items.domain)


def _meeting(moving: Expression, fixed: Expression, is_after: Expression) -> Expression:
    """Return the point at which a time that moves with the clock equals a fixed one."""
    variable, shift = fields_of(fixed)
    return Apply("tuple", (variable, Apply("-", (shift, fields_of(moving)[1]), INTEGER), is_after), _POINT)


def _is_at_or_after(point: Expression, other: Expression) -> Expression:
    """Return the `_QUESTION` whether one point has reached another."""
    time, other_time = (Apply("tuple", tuple(fields_of(one)[:2]), TIME) for one in (point, other))
    is_strict = conjunction(fields_of(other)[2], negation(fields_of(point)[2]))
    return Conditional(is_strict, tuple_of((time, other_time, FALSE)), tuple_of((other_time, time, TRUE)), _QUESTION)
