"""Runs with physical clocks: their times as numbers, and the readings that their steps use."""

from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from functools import cache, partial

from dscheck.base.explanation_errors import explanatory
from dscheck.base.time_units import time_text
from dscheck.model_checking.explanations.assertions import explain_assertion, involves_times
from dscheck.model_checking.explanations.causes import branch_of
from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.model.analysis.traversal import free_names, parts_of
from dscheck.model_checking.model.domains import Domain, Map, Message, Optional, Record, Tuple, Value, element_of
from dscheck.model_checking.model.expressions import Bound, Expression
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.lowering.encodings.deadlines import timer_kind
from dscheck.model_checking.model.physical_time import KNOWN_IN, PRESENT, TIME, holds_times, reading_variable
from dscheck.model_checking.model.system import System
from dscheck.model_checking.model.values import show
from dscheck.model_checking.semantics.evaluate import EvaluationScope, Failed, scope_of
from dscheck.model_checking.semantics.explaining.data_flow import flow_of, slots_read
from dscheck.model_checking.semantics.explaining.display_names import entry_text
from dscheck.model_checking.semantics.replay import Run
from dscheck.model_checking.semantics.step import Transition
from dscheck.model_checking.timing.polynomial import Polynomial, value_at
from dscheck.model_checking.timing.runs.confirm import Times
from dscheck.model_checking.timing.runs.history import Clock
from dscheck.model_checking.timing.runs.readings import Readings
from dscheck.results.counterexample import Cause, ClockReading, Counterexample, Reason


class NumberedRun:
    """A run that begins at the instant `start`, with each time replaced by the pair of `KNOWN` and its value.

    The ordinary operators are right for such pairs, so the formulas of the spec can be evaluated in its states.

    Attributes:
        run: the run with those pairs.
    """

    def __init__(self, run: Run, times: Times, start: int) -> None:
        self._system = times.run.system
        self._unit = times.run.timing.durations.unit
        self._layout = layout_of(self._system)
        self._original = run
        self._times = times
        self._start = start
        self._readings = Readings(times.run)
        states = run.states
        self._flow = cache(lambda number: flow_of(self._system, states[number - 1], run.steps[number - 1]))
        steps = (self._step(step, instant) for instant, step in enumerate(run.steps, start + 1))
        self.run = Run(self._state(states[0], self._readings.after[start]), tuple(steps))

    def _known(self, domain: Domain, value: Value, variables: Mapping[Value, Polynomial]) -> Value:
        match domain:
            case _ if value is None or not holds_times(domain):
                return value
            case _ if domain == TIME:
                return KNOWN_IN[self._unit], value_at(variables[PRESENT[0], value[0]], self._times.values) + value[1]
            case Optional(inner):
                return self._known(inner, value, variables)
            case Map(_, images):
                return tuple((key, self._known(images, image, variables)) for key, image in value)
            case Message():
                return (value[0], *self._known(domain.kind(value[0]), value[1:], variables))
            case Record(items=items) | Tuple(items):
                return tuple(self._known(of, item, variables) for of, item in zip(items, value, strict=True))
        return tuple(self._known(element_of(domain), item, variables) for item in value)

    def _state(self, state: State, variables: Mapping[Value, Polynomial]) -> State:
        return tuple(
            value if variable.hidden else self._known(variable.domain, value, variables)
            for (variable, _), value in zip(self._layout.slots, state, strict=True)
        )

    def _step(self, step: Transition, instant: int) -> Transition:
        known = partial(self._known, variables=self._readings.during[instant])
        return replace(
            step,
            bindings=tuple(replace(one, value=known(one.domain, one.value)) for one in step.bindings),
            notes=tuple(replace(one, message=known(one.note.message.domain, one.message)) for one in step.notes),
            successor=step.successor and self._state(step.successor, self._readings.after[instant]),
        )

    def _scope(self, number: int, condition: Expression, scope: EvaluationScope) -> EvaluationScope:
        """Give numbers to the times that a condition sees in the middle of the step with this 1-based number."""
        variables = self._readings.during[self._start + number]
        free = free_names(condition)
        names = (part for part in parts_of(condition) if isinstance(part, Bound) and part.name in free)
        bindings = {one.name: self._known(one.domain, scope.bindings[one.name], variables) for one in names}
        return replace(scope, state=self._state(scope.state, variables), bindings={**scope.bindings, **bindings})

    def assertion(self, failed: Failed) -> tuple[Reason, ...]:
        """Explain the failure of the last step, if it is that of an assertion."""
        return explain_assertion(self._system, self._original, failed, partial(self._scope, len(self.run.steps)))

    def _with_values(self, cause: Cause, process: str) -> Cause:
        """Add the readings to the conditions on times that a step decided."""
        values = {}
        for decision in self._flow(cause.step).decisions:
            if involves_times(decision.condition):
                branch = branch_of(decision, process, self._scope(cause.step, decision.condition, decision.scope))
                values[branch.line, branch.condition, branch.taken] = branch.values
        branches = (
            replace(one, values=values.get((one.line, one.condition, one.taken), one.values)) for one in cause.branches
        )
        return replace(cause, branches=tuple(branches))

    def _used(self, needed: Container[tuple[Clock, int]]) -> Iterator[ClockReading]:
        """Yield the initial readings, those that the steps use, and those at the `needed` instants."""
        for number in range(len(self.run.steps) + 1):
            instant = self._start + number
            for clock in self._times.run.timing.clocks:
                is_read = self.is_read(clock, number)
                if is_read or not number or (clock, instant) in needed:
                    yield self._reading(clock, number, is_read=is_read)

    def is_read(self, clock: Clock, number: int) -> bool:
        """Return whether a step reads a clock, sets it back, or ends a wait for it. Step 0 is `on start`."""
        process, index = clock
        if not number:
            return not self._start and reading_variable(process) in read_by(self._system, self._system.initial)
        step = self.run.steps[number - 1]
        rule = self._system.rules[step.rule]
        if rule.process == process and step.bindings[0].value == index:
            timer = timer_kind(process, rule.about)
            has_waited = rule.kind in {"timeout", "expiry"} and any(key[0] == timer for _, key in self._times.expiries)
            if has_waited or rule.kind == "clock_back":
                return True
        return self._layout.slot(reading_variable(process), (index,)) in self._flow(number).reads

    def _value(self, clock: Clock, instant: int) -> Fraction:
        key = PRESENT[0], self._times.run.timing.clocks[clock]
        return value_at(self._readings.during[instant][key], self._times.values)

    def _reading(self, clock: Clock, number: int, *, is_read: bool) -> ClockReading:
        instant = self._start + number
        value = self._value(clock, instant)
        ahead = value - self._times.real[instant]
        set_back = ""
        is_fault = number and self._system.rules[self.run.steps[number - 1].rule].kind == "clock_back"
        if is_fault and (earlier := self._value(clock, instant - 1)) > value:
            set_back = time_text(earlier - self._times.real[instant - 1] - ahead, self._unit)
        process = self._system.process_name(*clock)
        return ClockReading(
            number, process, time_text(value, self._unit), time_text(ahead, self._unit), set_back, is_read
        )

    def with_readings(self, described: Counterexample, needed: Container[tuple[Clock, int]]) -> Counterexample:
        """Add the readings to the description of the run and to its causes."""
        steps = described.steps
        causes = tuple(self._with_values(cause, steps[cause.step - 1].process) for cause in described.causes)
        return replace(described, readings=tuple(self._used(needed)), causes=causes)


@explanatory
def readings_in(system: System, formula: Expression, state: State, told: Sequence[Reason]) -> Iterator[Reason]:
    """Yield what the clocks that a formula reads show in a state with numbers, unless some reason already says so."""

    def texts(reasons: Sequence[Reason]) -> set[str]:
        return {text for reason in reasons for text in (reason.text, *texts(reason.because))}

    slots = layout_of(system).slots
    for slot in sorted(slots_read(formula, scope_of(system, state))):
        variable, indices = slots[slot]
        if variable.role == "reading" and (name := entry_text(system, variable.name, indices)) not in texts(told):
            yield Reason(name, show(state[slot], TIME))
