"""Evaluates `step` properties and `final` inside each step, if they depend on comparisons of times.

Before the stored times are renumbered, the zone has both their old and their new values. A step then records in a flag
whether it violates the property, and the property reads only that flag.

A state is a deadlock if `final` is false on entering it, and no delay enables a step. That may be so for only a part
of a zone, which the flag turns into a state of its own.
"""

from collections.abc import Iterator

from dscheck.model_checking.model.analysis.failures import can_fail
from dscheck.model_checking.model.analysis.rewriting import rewritten, with_suffixed_names
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.effects import Effects, If, LetIn, Write
from dscheck.model_checking.model.expressions import Apply, Expression, Invoke, Quantified, Read, fields_of
from dscheck.model_checking.model.lowering.context import (
    BOOL,
    FALSE,
    Lowering,
    conjunction,
    disjunction,
    enabled_somewhere,
    negation,
)
from dscheck.model_checking.model.lowering.formulas.failure_conditions import true_or_failing
from dscheck.model_checking.model.lowering.steps.deliveries import is_kind
from dscheck.model_checking.model.lowering.timed.clock_deadlines import ClockDeadlines
from dscheck.model_checking.model.lowering.timed.time_comparisons import first_comparison
from dscheck.model_checking.model.lowering.timed.timed_guards import TimedGuards
from dscheck.model_checking.model.physical_time import STUCK, TIME_KEY
from dscheck.model_checking.model.system import Definition, Property, System, Variable

_ENABLED = "a step is enabled at all times·"
_SUFFIX = " checked!"  # Keeps the bound names of a property apart from those of the step.


class TimedProperties:
    """The flags of one system, and the effects that set them."""

    def __init__(self, lowering: Lowering, deadlines: ClockDeadlines, system: System) -> None:
        self._lowering = lowering
        self._deadlines = deadlines
        self._guards = TimedGuards(lowering, deadlines)
        self._rules = [rule for rule in system.rules if not rule.is_fault]
        self._waiting = [rule for rule in self._rules if first_comparison(rule.guard)]
        self._steps = [prop for prop in system.properties if prop.kind == "step" and first_comparison(prop.condition)]
        finals = (prop for prop in system.properties if prop.kind == "final" and self._can_be_violated(prop))
        self._final = next((prop for prop in finals if self._waiting or first_comparison(prop.condition)), None)

    def _can_be_violated(self, final: Property) -> bool:
        """The default `final` cannot, if each message and timer has a deadline at which it is always handled."""
        lowering = self._lowering
        if final.text:
            return lowering.checks_deadlock
        durations = lowering.configuration.durations
        timers = sum(len(info.timers) for info in lowering.checked.processes.values())
        has_untimed_messages = bool(lowering.checked.messages) and durations.delay is None
        return has_untimed_messages or timers > len(durations.timers) or bool(self._deadlines.may_wait)

    def flag_of(self, prop: Property) -> Read | None:
        """Return the flag that says that a property is violated, or None if it needs none."""
        if prop is self._final:
            return STUCK
        return _step_flag(prop) if prop in self._steps else None

    @property
    def is_stuck(self) -> Expression:
        """The formula that the state is a deadlock. Guards must test it, since widening may add times to its zone."""
        return STUCK if self._final else FALSE

    def variables(self) -> Iterator[Variable]:
        """Yield the variables that the effects need. Call this last."""
        for flag in self._flags():
            yield Variable(flag.variable, (), BOOL, "time", hidden=True)
        if self._final:
            yield from self._guards.variables()

    def definitions(self) -> Iterator[Definition]:
        """Yield the definitions that the effects invoke."""

        def without_deadlines(part: Expression) -> Expression | None:
            return FALSE if isinstance(part, Apply) and part.operator == "is_possible" else None

        if self._final:
            guards = (enabled_somewhere(rule) for rule in self._rules if rule not in self._waiting)
            is_enabled = rewritten(disjunction(*guards), without_deadlines)
            yield Definition(_ENABLED, (), true_or_failing(is_enabled, self._lowering.unordered))

    def clearing(self) -> Effects:
        """Return the effects that lower all flags."""
        return tuple(Write(flag.variable, (), FALSE) for flag in self._flags())

    def checking_steps(self) -> Effects:
        """Return the effects that set the flags of the step properties.

        Raises:
            SpecError: One of them reads a clock before the step.
        """
        effects: Effects = ()
        for prop in self._steps:
            self._refuse_old_readings(prop)
            flag = _step_flag(prop)
            is_violated = with_suffixed_names(negation(prop.condition), _SUFFIX)
            effects += self._splitting_only_if(flag, (Write(flag.variable, (), is_violated),))
        return effects

    def checking_deadlock(self) -> Effects:
        """Return the effects that set the flag of `final`."""
        if self._final is None:
            return ()
        deadlines = self._deadlines
        key = deadlines.fresh("key", deadlines.keys)
        no_deadline = Quantified(
            "forall", key.name, fields_of(deadlines.advanced())[0], is_kind(key, TIME_KEY.name), BOOL
        )
        is_idle = conjunction(negation(Invoke(_ENABLED, (), BOOL)), no_deadline)
        is_invalid = with_suffixed_names(negation(self._final.condition), _SUFFIX)
        waiting = self._guards.unless_ever_enabled(self._waiting, STUCK)
        if can_fail(is_invalid) or first_comparison(is_invalid):  # It must not fail in a state that has a step.
            last = Write(STUCK.variable, (), conjunction(STUCK, is_invalid))
            effects = (Write(STUCK.variable, (), is_idle), *waiting, last)
        else:
            effects = (Write(STUCK.variable, (), conjunction(is_invalid, is_idle)), *waiting)
        return (*self._splitting_only_if(STUCK, effects), *self._guards.clearing())

    def _flags(self) -> Iterator[Read]:
        yield from map(_step_flag, self._steps)
        if self._final:
            yield STUCK

    def _splitting_only_if(self, flag: Read, effects: Effects) -> Effects:
        """Forget the comparisons of the effects unless they raise the flag, so a property that holds adds no state."""
        for read in self._deadlines.records:
            saved = self._deadlines.fresh("saved", read.domain)
            effects = (LetIn(saved.name, read, (*effects, If(flag, (), (Write(read.variable, (), saved),)))),)
        return effects

    def _refuse_old_readings(self, prop: Property) -> None:
        clocks = {name for name, variable in self._lowering.variables.items() if variable.role == "reading"}
        for part in parts_of(prop.condition):
            if isinstance(part, Read) and part.old and part.variable in clocks:
                advice = "steps take no time, so read `now` outside `old`; keep an earlier reading in a `ghost var`"
                raise self._lowering.refuse("DS0513", "`old` cannot read a clock", part.span or prop.span, advice)


def _step_flag(prop: Property) -> Read:
    return Read(f"violates {prop.name}·", (), BOOL)
