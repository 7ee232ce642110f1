"""Explains the value of a formula as a tree of the subexpressions and variables that determine it.

A false conjunction is explained by its first false operand, a false `forall` by its first counterexample, and a
true `exists` by its first witness. A comparison shows both sides, and a count shows the counted elements.
The value of a function is shown under its call.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import field, replace
from functools import cache

from dscheck.base.explanation_errors import explanatory
from dscheck.base.record import record
from dscheck.base.source import Span, on_one_line
from dscheck.model.analysis.traversal import free_names, parts_of
from dscheck.model.domains import Bool, Domain, Id, Message, Value, element_of
from dscheck.model.expressions import (
    COMPUTED,
    Apply,
    Bound,
    Collected,
    Conditional,
    Connective,
    Expression,
    Invoke,
    Let,
    Literal,
    Narrow,
    Quantified,
    Read,
)
from dscheck.model.layout import State
from dscheck.model.physical_time import LIVENESS_FLAG
from dscheck.model.system import System
from dscheck.results.counterexample import Reason
from dscheck.semantics.data_flow import slots_read
from dscheck.semantics.display_names import entry_text, owned, written_binder
from dscheck.semantics.distance import distance
from dscheck.semantics.evaluate import EvaluationScope, StepFailed, elements, evaluate, scope_of

_MAX_NON_WITNESSES = 4  # A false `exists` over at most this many elements explains each of them.
_MAX_MEMBERS = 8  # The number of elements that a reason lists.
_CRASHED = " (crashed)"
_ORDERINGS = frozenset({"==", "!=", "<", "<=", ">", ">="})
_MONOTONE = frozenset({"length", "+", "*", "/", "union", "min", "max"})
_QUIESCENCE = frozenset({"quiet", "silence"})
_ASSIGNED_ROLES = frozenset({"variable", "shared", "timer", "up"})


def explain_formula(system: System, expression: Expression, state: State, old: State) -> tuple[Reason, ...]:
    """Explain the value of a closed formula in `state`. `old` is the previous state for a step property, or `state`."""
    return explain_in_scope(expression, scope_of(system, state, old))


@explanatory
def explain_goal(formula: Expression, scope: EvaluationScope) -> tuple[Reason, ...]:
    """Explain why a goal is false. Of the elements of an `exists`, only the one that comes closest is shown."""
    return _finished(_Explanation(scope.system, closest=True).reasons(formula, scope), scope)


@explanatory
def explain_in_scope(expression: Expression, scope: EvaluationScope) -> tuple[Reason, ...]:
    """Explain the value of a formula whose free names are bound in `scope`."""
    return _finished(_Explanation(scope.system).reasons(expression, scope), scope)


def explain_in_step(condition: Expression, scope: EvaluationScope) -> tuple[Reason, ...]:
    """Explain a condition in a body, with the values of the parameters, message fields and `let` names that it uses."""
    explanation = _Explanation(scope.system)
    reasons = list(explanation.reasons(condition, scope))
    shown = {reason.text for reason in _nodes(reasons)}
    unexplained = {word for text in shown for word in re.findall(r"\w+", text)} - shown
    names = [reason for reason in explanation.locals(condition, scope) if reason.text in unexplained]
    if len(reasons) == 1:
        return _finished([replace(reasons[0], because=(*reasons[0].because, *names))], scope)
    return _finished([*reasons, *names], scope)


def values_read(formula: Expression, scope: EvaluationScope) -> list[str]:
    """Return the variables and local names that determine a formula, with their values: `Node[0].mode = idle`."""
    explanation = _Explanation(scope.system, closest=True)
    variables = {variable.name for variable in scope.system.variables}
    seen: dict[int, bool] = {}
    facts = list(explanation.locals(formula, scope))

    def collect(reason: Reason) -> bool:
        """Add the innermost values below a reason, and return whether there are any."""
        if id(reason) not in seen:
            has_facts = any([collect(part) for part in reason.because])  # noqa: C419  (every part is collected)
            # Such names are bound inside the formula or a function, and could be mistaken for those of the step.
            is_inner_name = reason.text.isidentifier() and reason.text not in {*variables, *scope.system.definitions}
            is_fact = not (has_facts or is_inner_name or (reason.because and reason.value in {"true", "false"}))
            if is_fact:
                facts.append(reason)
            seen[id(reason)] = has_facts or is_fact
        return seen[id(reason)]

    reasons = tuple(explanation.reasons(formula, scope))
    for reason in reasons:
        collect(reason)
    return list(dict.fromkeys(fact.statement for fact in facts if fact.text and not fact.text.startswith("network ")))


def source_of(formula: Expression) -> Span | None:
    """Return the location of a formula, or of its first part that was written in the spec."""
    return next((part.span for part in parts_of(formula) if part.span is not None), None)


def _finished(reasons: Iterable[Reason], scope: EvaluationScope) -> tuple[Reason, ...]:
    """Remove repeated reasons, and say so below the first variable of a crashed process, unless the tree does."""
    tree = tuple(_deduplicate(reasons, []))
    statements = "\n".join(reason.statement for reason in _nodes(tree))
    unmentioned = {
        name for name in _crashed(scope) if f"{name} up" not in statements and name + _CRASHED not in statements
    }

    def annotated(reason: Reason) -> Reason:
        owner = next((name for name in unmentioned if reason.text.startswith(owned(name, ""))), None)
        if owner is not None and not reason.because:
            unmentioned.remove(owner)
            return replace(reason, because=(Reason(f"{owner} has crashed", ""),))
        return replace(reason, because=tuple(map(annotated, reason.because)))

    return tuple(map(annotated, tree)) if unmentioned else tree


def _crashed(scope: EvaluationScope) -> set[str]:
    """Return the names of the processes that are down."""
    return {
        scope.system.process_name(variable.indices[0].process, index)
        for variable in scope.system.variables
        if variable.role == "up"
        for index in range(variable.size)
        if not scope.state[scope.layout.slot(variable.name, (index,))]
    }


def _nodes(reasons: Iterable[Reason]) -> Iterator[Reason]:
    for reason in reasons:
        yield reason
        yield from _nodes(reason.because)


def _deduplicate(reasons: Iterable[Reason], reported: list[Reason]) -> Iterator[Reason]:
    """Remove repeated reasons from a tree, keeping the first occurrence of each, and values that have no name."""
    for reason in reasons:
        if (reason.text or reason.because) and reason not in reported:
            reported.append(reason)
            yield replace(reason, because=tuple(_deduplicate(reason.because, reported)))


@record
class _Explanation:
    """Explains the formulas of one system.

    Attributes:
        given: A lazy explanation for each name bound by `Let`, such as a function parameter.
        closest: Whether a false `exists` is explained by its closest element alone.
        is_low: Whether a comparison depends on this value being small. Then a count is determined by the elements
            that it omits, and otherwise by those that it includes.
    """

    system: System
    closest: bool = False
    is_low: bool = False
    given: dict[str, Callable[[], tuple[Reason, ...]]] = field(default_factory=dict)

    def reasons(self, formula: Expression, scope: EvaluationScope) -> Iterator[Reason]:
        """Yield the reasons for a formula's truth value."""
        match formula:
            case _ if formula.span is not None and formula.span.calls:
                yield self._call(formula, formula.span, scope)
            case Let(name, value) if name == COMPUTED:
                yield from self._describe(formula, scope, tuple(self._inputs(value, scope)))
            case Connective(kind, left, right):
                yield from self._connective(kind, left, right, scope)
            case Apply("not", (negated,)) if formula.span is not None and negated.span == formula.span:  # `not in`
                parts = self._operands(negated, scope) if isinstance(negated, Apply) else self.facts(negated, scope)
                yield from self._describe(formula, scope, tuple(parts))
            case Apply("not", (negated,)):
                yield from self.reasons(negated, scope)
            case Quantified():
                yield from self._quantified(formula, scope)
            case Conditional(test, then, otherwise):
                yield from self.reasons(test, scope)
                yield from self.reasons(then if self._value(test, scope) else otherwise, scope)
            case Let(name, value, body):
                yield from self._within(name, value, scope).reasons(body, scope.bind(name, evaluate(value, scope)))
            case Invoke(name, arguments):
                definition = self.system.definitions[name]
                values = [evaluate(argument, scope) for argument in arguments]
                names = [parameter for parameter, _ in definition.parameters]
                inner = EvaluationScope(
                    scope.system, scope.layout, scope.state, scope.old, dict(zip(names, values, strict=True))
                )
                # That nothing can happen has no witness, so only the variables that prevent a step are shown.
                is_settled = name in _QUIESCENCE and self._value(formula, scope)
                explain = self.facts if is_settled else self.reasons
                yield from self._describe(formula, scope, tuple(explain(definition.body, inner)))
            case Literal():
                return
            case _:
                yield from self._describe(formula, scope, tuple(self._operands(formula, scope)))

    def _call(self, inlined: Expression, span: Span, scope: EvaluationScope) -> Reason:
        """Explain the value of an inlined function under the text of its call."""
        body = replace(inlined, span=replace(span, calls=span.calls[1:]))
        text = on_one_line(self.system.source.slice(span.calls[0]))
        value = self._show(self._value(inlined, scope), inlined.domain)
        if text.isidentifier():  # A compound constant, whose definition says no more than its value.
            return Reason(text, value)
        return _named(text, value, tuple(self._operand(body, scope)))

    def _within(self, name: str, value: Expression, scope: EvaluationScope) -> "_Explanation":
        """Return the explanation for the body of a `Let`. Its value may use an outer binding of the same name."""
        explain = cache(lambda: tuple(self._operand(value, scope)))  # A name can occur many times.
        return replace(self, given={**self.given, name: explain})

    def _connective(self, kind: str, left: Expression, right: Expression, scope: EvaluationScope) -> Iterator[Reason]:
        first = self._value(left, scope)
        if kind == "implies":
            if first and not isinstance(left, Literal):
                yield from self._describe(left, scope, tuple(self.facts(left, scope)))
            yield from self.reasons(right if first else left, scope)
        elif first == (kind == "or"):
            yield from self.reasons(left, scope)  # The left operand short-circuits.
        elif self._value(right, scope) == (kind == "or"):
            yield from self.reasons(right, scope)
        else:
            yield from self.reasons(left, scope)
            yield from self.reasons(right, scope)

    def _quantified(self, formula: Quantified, scope: EvaluationScope) -> Iterator[Reason]:
        """Yield the deciding elements, combining nested quantifiers of the same kind."""
        decisive = formula.kind == "exists"
        if self._value(formula, scope) != decisive:
            parameters = (part for part in parts_of(formula) if isinstance(part, Literal | Bound))
            given = (reason for part in parameters for reason in self._parameter(part, scope))
            listed = tuple(self._non_witnesses(formula, scope))
            variables = () if listed else self._variables([(formula, scope)])
            for reason in self._describe(formula, scope, (*dict.fromkeys(given), *listed)):
                yield replace(reason, variables=variables)
            return
        bindings: list[str] = []
        ranges: list[tuple[Expression, EvaluationScope]] = []
        arguments: list[Reason] = []
        inner: Expression = formula
        while isinstance(inner, Quantified) and inner.kind == formula.kind:
            domain = element_of(inner.over.domain)
            ranges.append((inner.over, scope))
            if isinstance(inner.over, Bound) and inner.over.name in self.given:
                arguments += self._operand(inner.over, scope)
            for element in elements(inner.over, scope):
                deeper = scope.bind(inner.name, element)
                if self._value(inner.body, deeper) == decisive:
                    bindings.append(f"{written_binder(self.system, inner)} = {self._element(element, domain, scope)}")
                    scope = deeper
                    inner = inner.body
                    break
        because = (*self.reasons(inner, scope), *arguments)
        yield Reason(f"for {', '.join(bindings)}", "true" if decisive else "false", because, self._variables(ranges))

    def _non_witnesses(self, formula: Quantified, scope: EvaluationScope) -> Iterator[Reason]:
        """For a false `exists` over few elements, explain why each is not a witness."""
        domain = element_of(formula.over.domain)
        tried = list(elements(formula.over, scope))
        if self.closest and tried:
            tried = [min(tried, key=lambda element: distance(formula.body, scope.bind(formula.name, element)))]
        if formula.kind == "forall" or len(tried) > _MAX_NON_WITNESSES:
            return
        for element in tried:
            reasons = tuple(self.reasons(formula.body, scope.bind(formula.name, element)))
            yield Reason(
                f"for {written_binder(self.system, formula)} = {self._element(element, domain, scope)}",
                "false",
                reasons,
            )

    def _describe(
        self, expression: Expression, scope: EvaluationScope, because: tuple[Reason, ...] = ()
    ) -> Iterator[Reason]:
        text = self._text(expression)
        if text or not because:
            yield _named(text, self._show(self._value(expression, scope), expression.domain), because)
        else:
            yield from because  # A generated expression has no source text, so show its operands instead.

    def locals(self, formula: Expression, scope: EvaluationScope) -> Iterator[Reason]:
        """Yield the parameters, message fields and `let` names of the enclosing step that a formula uses."""
        span = source_of(formula)
        written = re.findall(r"\w+", "" if span is None else self.system.source.slice(span))
        for part in parts_of(formula):
            match part:
                case Bound(name) | Apply("payload", (Bound(name), _)) if name in scope.bindings:
                    text = self._text(part)
                    if text in written and text != "self":  # An inlined argument has the text of its parameter.
                        yield Reason(text, self._show(self._value(part, scope), part.domain))
                case _:
                    pass

    def facts(self, formula: Expression, scope: EvaluationScope) -> Iterator[Reason]:
        """Yield each variable that determines a formula once."""
        reported: set[str] = set()
        seen: set[int] = set()
        for reason in tuple(self.reasons(formula, scope)):
            for fact in _leaves(reason, seen):
                if fact.text not in reported:
                    reported.add(fact.text)
                    yield fact

    def _operands(self, expression: Expression, scope: EvaluationScope) -> Iterator[Reason]:
        """Yield the values that an expression was computed from."""
        match expression:
            case Apply(operator, (left, right)) if operator in _ORDERINGS:
                is_low = self._is_smaller(operator, left, right, scope)
                yield from replace(self, is_low=is_low is True)._operand(left, scope)
                yield from replace(self, is_low=is_low is False)._operand(right, scope)
            case Apply(operator, arguments):
                inner = self if operator in _MONOTONE else replace(self, is_low=False)
                for argument in arguments:
                    yield from inner._operand(argument, scope)
            case Collected():
                yield from self._members(expression, scope)
            case Read(variable) if not variable.startswith(LIVENESS_FLAG):  # A flag has the span of its formula.
                yield from self._read(expression, scope)
            case Bound(name) if name in self.given:
                yield from self.given[name]()
            case _:
                return

    def _is_smaller(self, operator: str, left: Expression, right: Expression, scope: EvaluationScope) -> bool | None:
        """Return whether a comparison has its value because the left side is small, or None if neither side is."""
        first, second = self._value(left, scope), self._value(right, scope)
        if not any(isinstance(first, kind) and isinstance(second, kind) for kind in (int, frozenset)):
            return None
        if first == second:
            return None if operator in {"==", "!="} else operator in {"<=", ">"}
        return bool(first < second)

    def _operand(self, expression: Expression, scope: EvaluationScope) -> Iterator[Reason]:
        match expression:
            case _ if expression.span is not None and expression.span.calls:
                yield self._call(expression, expression.span, scope)
            case Literal() | Bound():
                yield from self._parameter(expression, scope)
            case Narrow(value):
                yield from self._operand(value, scope)
            case Read():
                yield from self._read(expression, scope)
            case Let(name) if name == COMPUTED:
                yield from self.reasons(expression, scope)
            case Let(name, value, body):
                yield from self._within(name, value, scope)._operand(body, scope.bind(name, evaluate(value, scope)))
            case _ if expression.domain == Bool():
                yield from self.reasons(expression, scope)
            case Conditional(test, then, otherwise):
                if expression.span is not None and test.span is not None:
                    yield from self.reasons(test, scope)
                yield from self._operand(then if self._value(test, scope) else otherwise, scope)
            case Apply("tuple" | "set" | "list" | "field" | "payload", arguments):
                for argument in arguments:
                    yield from self._operand(argument, scope)
            case _ if expression.span is None:
                yield from self._operands(expression, scope)
            case _:
                yield from self._describe(expression, scope, tuple(self._operands(expression, scope)))

    def _inputs(self, computed: Expression, scope: EvaluationScope) -> Iterator[Reason]:
        """Yield the parameters and the variables from which a function with statements or a sort computes its value."""
        parts = parts_of(computed)
        given = free_names(computed) & self.given.keys()
        for part in {part.name: part for part in parts if isinstance(part, Bound) and part.name in given}.values():
            yield from self._parameter(part, scope)
        ages = {part.old for part in parts if isinstance(part, Read)}
        if len(ages) > 1:
            return  # A slot does not say in which state it was read.
        for slot in sorted(slots_read(computed, scope)):
            variable, indices = scope.layout.slots[slot]
            if variable.role in _ASSIGNED_ROLES or variable.role == "local":
                at = tuple(Literal(index, ids) for index, ids in zip(indices, variable.indices, strict=True))
                yield from self._read(Read(variable.name, at, variable.domain, old=True in ages), scope)

    def _parameter(self, expression: Literal | Bound, scope: EvaluationScope) -> Iterator[Reason]:
        """Explain a function parameter by its argument. Other names are explained where they are bound."""
        text = self._text(expression)
        if isinstance(expression, Bound):
            if expression.name not in scope.bindings:
                return  # The name is bound by an inner quantifier.
            if expression.name in self.given and expression.name.endswith("·"):  # Internal names are not shown.
                yield from self.given[expression.name]()
                return
            if expression.name in self.given:
                shown = self._show(scope.bindings[expression.name], expression.domain)
                argument = self.given[expression.name]()
                is_alias = [(reason.value, reason.because) for reason in argument] == [(shown, ())]
                yield argument[0] if is_alias else _named(text or expression.name, shown, argument)
                return
        shown = self._show(self._value(expression, scope), expression.domain)
        named = text.isidentifier() and text not in {shown, "self", "others", *self.system.settings}
        if named and text not in self.system.processes and text != getattr(expression, "name", ""):
            yield Reason(text, shown)

    def _read(self, read: Read, scope: EvaluationScope) -> Iterator[Reason]:
        if self.system.variable(read.variable).role == "knowledge":
            return  # This variable is internal. The event comparison that reads it is shown as a unit.
        indices = tuple(self._value(index, scope) for index in read.indices)
        name = entry_text(self.system, read.variable, indices)
        value = self._show(self._value(read, scope), read.domain)
        yield Reason(f"old {name}" if read.old else name, value)

    def _members(self, expression: Collected, scope: EvaluationScope) -> Iterator[Reason]:
        """List the elements that were counted or aggregated."""
        domain = element_of(expression.over.domain)
        if expression.condition is None and expression.element == Bound(expression.name, domain):
            yield from self._operand(expression.over, scope)  # There is no filter or mapping to explain.
            return
        shown: list[str] = []
        deciding: list[tuple[Expression, EvaluationScope]] = []
        has_values = expression.kind != "count" and expression.element != Bound(expression.name, domain)
        for element in elements(expression.over, scope):
            inner = scope.bind(expression.name, element)
            is_member = expression.condition is None or self._value(expression.condition, inner)
            if expression.condition is not None and is_member != self.is_low:
                deciding.append((expression.condition, inner))
            if not is_member:
                continue
            text = self._element(element, domain, scope)
            if expression.element is not None and has_values:
                deciding.append((expression.element, inner))
                text += f": {self._show(self._value(expression.element, inner), expression.element.domain)}"
            shown.append(text)
        if len(shown) > _MAX_MEMBERS:
            shown[_MAX_MEMBERS:] = ["…"]
        variables = self._variables([*deciding, (expression.over, scope)])
        is_repeated = expression.kind in {"set", "list"} and not has_values and _CRASHED not in "".join(shown)
        if shown and not is_repeated and not expression.name.endswith("·"):
            yield Reason(written_binder(self.system, expression), ", ".join(shown), (), variables)
        elif expression.span is not None:  # The value already shows the elements.
            yield Reason(
                self._text(expression), self._show(self._value(expression, scope), expression.domain), (), variables
            )

    def _variables(self, expressions: Iterable[tuple[Expression, EvaluationScope]]) -> tuple[str, ...]:
        """Return the names of the variables that evaluating the expressions reads."""
        read = (scope.layout.slots[slot] for part, scope in expressions for slot in sorted(slots_read(part, scope)))
        assigned = ((variable.name, indices) for variable, indices in read if variable.role in _ASSIGNED_ROLES)
        return tuple(entry_text(self.system, *entry) for entry in dict.fromkeys(assigned))

    def _element(self, element: Value, domain: Domain, scope: EvaluationScope) -> str:
        """Format the value of a bound name, and mark a process that is down."""
        text = self._show(element, domain)
        return text + _CRASHED if isinstance(domain, Id) and text in _crashed(scope) else text

    def _value(self, expression: Expression, scope: EvaluationScope) -> Value:
        try:
            return evaluate(expression, scope)
        except StepFailed:
            return None

    def _show(self, value: Value, domain: Domain) -> str:
        return "no value" if value is None and not _has_none(domain) else self.system.value_text(value, domain)

    def _text(self, expression: Expression) -> str:
        return "" if expression.span is None else on_one_line(self.system.source.slice(expression.span))


def _named(text: str, value: str, because: Iterable[Reason]) -> Reason:
    """Build a reason. It absorbs the parts that have no text of their own."""
    parts: list[Reason] = []
    variables: list[str] = []
    for part in because:
        if part.text in {"", text}:
            parts += part.because
            variables += part.variables
        else:
            parts.append(part)
    return Reason(text, value, tuple(parts), tuple(variables))


def _has_none(domain: Domain) -> bool:
    return not isinstance(domain, Bool | Id | Message)


def _leaves(reason: Reason, seen: set[int]) -> Iterator[Reason]:
    """Yield the leaves of a tree of reasons. `seen` has the identities of the visited nodes."""
    if id(reason) not in seen:
        seen.add(id(reason))
        if not reason.because:
            yield reason
        for part in reason.because:
            yield from _leaves(part, seen)
