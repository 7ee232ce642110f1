"""Embeds the transition relation of a referenced spec into the expressions of another.

A state of the embedded system is one record, with a map for each array. Its effects become an expression for the
list of their outcomes: a choice concatenates lists, and a failed guard gives the empty one.
"""

from collections.abc import Callable
from dataclasses import fields, replace
from itertools import count
from typing import Any

from dscheck.base.source import Span
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.intervals import join, max_elements
from dscheck.model_checking.model.analysis.traversal import children_of
from dscheck.model_checking.model.domains import Domain, Int, Value
from dscheck.model_checking.model.effects import Assert, Choose, Effect, Effects, ForEach, If, LetIn, Require, Write
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Conditional,
    Expression,
    Failure,
    Let,
    Literal,
    Read,
    empty_collection,
    fields_of,
)
from dscheck.model_checking.model.lowering.context import TRUE, Lowering, disjunction, negation
from dscheck.model_checking.model.lowering.formulas.failure_conditions import (
    as_list,
    compare,
    failure_condition,
    item_at,
    length,
)
from dscheck.model_checking.model.lowering.formulas.flattening import entry_at, flat_map
from dscheck.model_checking.model.lowering.scope import internal
from dscheck.model_checking.model.system import Parameter, Rule, System, Variable

MAX_LOOP_ITERATIONS = 16  # Loops are unrolled.


def match_process_sets(lowering: Lowering, spec: CheckedSpec, system: System, span: Span) -> None:
    """Require equal sizes of the process sets that two specs share, and keep only the symmetry that both have."""
    for name in sorted(system.processes.keys() & lowering.sizes.keys()):
        if system.processes[name] != lowering.sizes[name]:
            message = f"`{name}` has {lowering.sizes[name]} members, but {system.processes[name]} in {spec.source.path}"
            advice = "pass the size after the path, as in `with N = N`"
            if name in system.singletons or lowering.checked.processes[name].singleton:
                advice = "rename one of them: processes with the same name are the same in both specs"
            raise lowering.refuse("DS0424", message, span, advice)
        is_ring_in_both = name in system.rings and lowering.checked.processes[name].ring
        is_symmetric = (name in system.symmetric or is_ring_in_both) and "start" not in spec.processes[name].hooks
        # Symmetry reduction makes only the loops of the checked spec fail in every order.
        if name in lowering.unordered and (system.accumulators or not is_symmetric):
            lowering.asymmetric.setdefault(name, span)


def is_array(system: System, variable: Variable) -> bool:
    """Return whether a variable belongs to a process set, so that its embedded value is a map."""
    return any(index.process not in system.singletons for index in variable.indices)


def list_of(item: Expression) -> Expression:
    """Build the list with one item."""
    return Apply("list", (item,), domains.List(item.domain, 1))


def only_if(condition: Expression, items: Expression) -> Expression:
    """Build `items if condition else []`."""
    return items if condition == TRUE else Conditional(condition, items, empty_collection(items.domain), items.domain)


class Embedding:
    """Translates the initial states and the actions of a system. A step that fails has no successor.

    Attributes:
        domain: The record that represents a state.
    """

    def __init__(self, lowering: Lowering, system: System, span: Span, *, reports_overflow: bool = False) -> None:
        """Prepare a system that is named at `span`. With `reports_overflow`, a failing assignment stays a failure."""
        self._lowering = lowering
        self._system = system
        self._span = span
        self._reports_overflow = reports_overflow
        self._serial = count()
        self._positions = {variable.name: position for position, variable in enumerate(system.variables)}
        self.domain = domains.Record(system.protocol, tuple(map(self._field, system.variables)))

    def _field(self, variable: Variable) -> tuple[str, Domain]:
        if is_array(self._system, variable):
            return variable.name, domains.Map(variable.indices[0], variable.domain)
        return variable.name, variable.domain

    def initial_states(self) -> Expression:
        """Return the list of the initial states."""
        return self._block(self._system.initial, Literal(_placeholder(self.domain), self.domain))

    def parameter(self, parameter: Parameter) -> Bound:
        """Return the name under which `outcomes` binds a parameter."""
        return Bound(_renamed(parameter.name), parameter.domain)

    def outcomes(
        self,
        rule: Rule,
        state: Expression,
        accepts: Callable[[Parameter], Expression] = lambda _: TRUE,
        outcome: Callable[[Expression], Expression] = lambda successor: successor,
    ) -> Expression:
        """Return the list of `outcome(successor)` for the transitions of a rule whose parameters satisfy `accepts`."""
        successor = self._new_state()
        successors = self._block((Require(rule.guard), *rule.body), state)
        result = flat_map(successor.name, successors, None, list_of(outcome(successor)))
        for parameter in reversed(rule.parameters):
            result = flat_map(_renamed(parameter.name), self._at(parameter.over, state), accepts(parameter), result)
            result = only_if(self._are_defined(state, parameter.over), result)
        return result

    def _new_state(self) -> Bound:
        return internal(f"state {next(self._serial)}", self.domain)

    def _block(self, effects: Effects, state: Expression) -> Expression:
        if len(effects) <= 1:
            return self._effect(effects[0], state) if effects else list_of(state)
        half = len(effects) // 2  # A balanced tree keeps long bodies within the recursion limit.
        middle = self._new_state()
        return flat_map(middle.name, self._block(effects[:half], state), None, self._block(effects[half:], middle))

    def _effect(self, effect: Effect, state: Expression) -> Expression:
        result = list_of(state)
        match effect:
            case Write():
                result = list_of(self._written(effect, state))
                if self._reports_overflow:
                    return result
            case Require(test) | Assert(test):
                result = only_if(self._at(test, state), result)
            case If(test, then, otherwise):
                yes = self._block(then, state)
                no = self._block(otherwise, state)
                result = Conditional(self._at(test, state), yes, no, join(yes.domain, no.domain))
            case LetIn(name, value, body):
                result = self._block(body, state)
                result = Let(_renamed(name), self._at(value, state), result, result.domain)
            case Choose(name, over, body):
                result = flat_map(_renamed(name), self._at(over, state), None, self._block(body, state))
                return only_if(self._are_defined(state, over), result)
            case ForEach():
                return self._effect(self._unrolled(effect), state)
        return only_if(self._are_defined(state, *children_of(effect)), result)

    def _are_defined(self, state: Expression, *expressions: Expression) -> Expression:
        unordered = self._system.symmetric | self._system.rings
        return self._at(negation(disjunction(*(failure_condition(part, unordered) for part in expressions))), state)

    def _unrolled(self, loop: ForEach) -> Effect:
        elements = as_list(loop.over)
        iterations = max_elements(elements.domain)
        if iterations > MAX_LOOP_ITERATIONS:
            path = self._system.source.path
            message = f"a loop or process set in {path} can have more than {MAX_LOOP_ITERATIONS} elements"
            raise self._lowering.refuse("DS0424", message, self._span, "use a comprehension, or smaller constants")
        items = internal(f"items {next(self._serial)}", elements.domain)
        copies = []
        for position in range(iterations):
            iteration = LetIn(loop.name, item_at(items, Literal(position, Int(position, position))), loop.body)
            copies.append(If(compare(">", length(items), position), (iteration,), ()))
        return LetIn(items.name, elements, tuple(copies))

    def _written(self, write: Write, state: Expression) -> Expression:
        position = self._positions[write.variable]
        values = fields_of(state)
        value = self._at(write.value, state)
        if is_array(self._system, self._system.variables[position]):
            value = Apply("put", (values[position], self._at(write.indices[0], state), value), values[position].domain)
        values[position] = value
        return Apply("tuple", tuple(values), self.domain)

    def _at(self, expression: Expression, state: Expression) -> Expression:
        """Copy an expression so that it reads `state`, binds only internal names and has no foreign locations."""
        if isinstance(expression, Read):
            position = self._positions[expression.variable]
            value = fields_of(state)[position]
            has_index = is_array(self._system, self._system.variables[position])
            return entry_at(value, self._at(expression.indices[0], state)) if has_index else value
        changes: dict[str, Any] = {"span": None}
        for field in fields(expression):
            part = getattr(expression, field.name)
            if isinstance(part, Failure):
                changes[field.name] = replace(
                    part, message=f"{self._system.source.path}: {part.message}", span=self._span
                )
            elif isinstance(part, Expression):
                changes[field.name] = self._at(part, state)
            elif field.name == "arguments":
                changes[field.name] = tuple(self._at(argument, state) for argument in part)
            elif field.name == "name":
                changes[field.name] = _renamed(part)
        return replace(expression, **changes)


def _renamed(name: str) -> str:
    return f"abstract {name}·"


def _placeholder(domain: Domain) -> Value:
    """Return some value of a domain, for a variable that is not initialised yet."""
    match domain:
        case domains.Set() | domains.Map() | domains.List():
            return empty_collection(domain).value
        case domains.Record(items=items) | domains.Tuple(items):
            return tuple(map(_placeholder, items))
        case _:
            return next(domains.members(domain), 0)
