"""Explains the value of a formula as a tree of the subexpressions and variables that determine it.

Printing the state, as TLC does, leaves the reader to evaluate the formula again, and printing every subexpression
buries the few that matter. So this module follows only the parts that decide. `forall p in Node: p.mode == busy` gives:

    for p = Node[0] is false
      p.mode == busy is false
        Node[0].mode = idle

A false conjunction is explained by its first false operand, a false `forall` by its first counterexample, and a
true `exists` by its first witness. A comparison shows both sides, and a count shows the counted elements.
The value of a function is shown under its call.

The formula is already lowered, so functions are inlined, and some expressions are generated. An expression's `span`
leads back to its source text, if it has any. A name that the lowering invents ends in `·`, and is never shown.
`_Explanation` builds the tree, and `explanation_trees` tidies it.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import field, replace
from functools import cache
from typing import Literal as OneOf
from typing import NamedTuple

from dscheck.base.explanation_errors import explanatory
from dscheck.base.record import record
from dscheck.base.source import Span, on_one_line
from dscheck.model.analysis.traversal import free_names, parts_of
from dscheck.model.domains import Bool, Domain, Id, Message, Optional, Value, element_of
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
from dscheck.semantics.display_names import entry_text, is_member_variable, written_binder
from dscheck.semantics.distance import distance
from dscheck.semantics.evaluate import EvaluationScope, StepFailed, elements, evaluate, scope_of
from dscheck.semantics.explanation_trees import (
    Node,
    Process,
    Subject,
    all_nodes,
    distinct_leaves,
    finished,
    innermost_values,
    with_children,
)

_MAX_NON_WITNESSES = 4  # A false `exists` over at most this many elements explains each of them.
_MAX_MEMBERS = 8  # The number of elements that a reason lists.
_COMPARISONS = frozenset({"==", "!=", "<", "<=", ">", ">="})
_MONOTONE = frozenset({"length", "+", "*", "/", "union", "min", "max"})  # These pass on `is_small`.
_QUIESCENCE = frozenset({"quiet", "silence"})  # the built-in definitions which say that nothing can happen
_ASSIGNED_ROLES = frozenset({"variable", "shared", "timer", "up"})  # of the variables that a report can trace to a step
_SUBJECT_BY_ROLE = {"channel": Subject.CHANNEL, "local": Subject.NAME}
_GENERATED = "·"  # ends a name that the lowering invents

_Side = OneOf["left", "right", "neither"]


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
    trees = list(explanation.reasons(condition, scope))
    unexplained = _words_without_value(trees)
    names = [node for node in explanation.locals(condition, scope) if node.text in unexplained]
    if len(trees) == 1:
        return _finished([replace(trees[0], because=(*trees[0].because, *names))], scope)
    return _finished([*trees, *names], scope)


def _words_without_value(trees: Iterable[Node]) -> set[str]:
    """Return the words that a reader sees in some line, but that have no line of their own."""
    lines = {node.text for node in all_nodes(trees)}
    return {word for line in lines for word in re.findall(r"\w+", line)} - lines


def values_read(formula: Expression, scope: EvaluationScope) -> list[str]:
    """Return the variables and local names that determine a formula, with their values: `Node[0].mode = idle`."""
    explanation = _Explanation(scope.system, closest=True)
    nodes = [*explanation.locals(formula, scope), *innermost_values(explanation.reasons(formula, scope))]
    shown = (node for node in nodes if node.text and node.subject is not Subject.CHANNEL)
    return list(dict.fromkeys(Reason(node.text, node.value).statement for node in shown))


def source_of(formula: Expression) -> Span | None:
    """Return the location of a formula, or of its first part that was written in the spec."""
    return next((part.span for part in parts_of(formula) if part.span is not None), None)


def _finished(trees: Iterable[Node], scope: EvaluationScope) -> tuple[Reason, ...]:
    return finished(trees, scope.system, _crashed(scope))


def _crashed(scope: EvaluationScope) -> set[Process]:
    """Return the processes that are down."""
    return {
        (variable.indices[0].process, index)
        for variable in scope.system.variables
        if variable.role == "up"
        for index in range(variable.size)
        if not scope.state[scope.layout.slot(variable.name, (index,))]
    }


class _Element(NamedTuple):
    """An element of a collection as it is shown. `crashed` has the element itself if it is a process that is down."""

    text: str
    crashed: frozenset[Process]


@record
class _Explanation:
    """Explains the formulas of one system. The methods call each other, following the structure of the formula.

        method       explains                                  example
        `reasons`    why a condition is true or false          `a and b`, by `b`
        `_operands`  the values below a line                   `x + 1 < y`, by `x + 1` and `y`
        `_operand`   one of those values, with its own line    `x + 1 = 3`, and below it `x = 2`
        `_call`      an inlined function, under its call       `votes(p) = 2`, and below it the body
        `_parameter` a name in such a body, by its argument    `p = Node[0]`

    An expression with `span.calls` is the whole of an inlined function. It may have any form, so that case comes
    first. A `Let` named `COMPUTED` marks the result of an algorithm, such as a sort, which is explained by its
    `_inputs` instead of its steps. The variables behind a count or a quantifier are only named, in `Node.variables`.

    Attributes:
        given: A lazy explanation for each name bound by `Let`, such as a function parameter.
        closest: Whether a false `exists` is explained by its closest element alone.
        is_small: Whether the enclosing comparison depends on this value being small, as when `count(…) >= 2` is
            false. Then a count is determined by the elements that it omits, and otherwise by those that it includes.
    """

    system: System
    closest: bool = False
    is_small: bool = False
    given: dict[str, Callable[[], tuple[Node, ...]]] = field(default_factory=dict)

    # --- Conditions ---

    def reasons(self, formula: Expression, scope: EvaluationScope) -> Iterator[Node]:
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

    def _call(self, inlined: Expression, span: Span, scope: EvaluationScope) -> Node:
        """Explain the value of an inlined function under the text of its call."""
        body = replace(inlined, span=replace(span, calls=span.calls[1:]))
        text = on_one_line(self.system.source.slice(span.calls[0]))
        node = self._quote(text, self._value(inlined, scope), inlined.domain)
        if text.isidentifier():  # A compound constant, whose definition says no more than its value.
            return node
        return with_children(node, self._operand(body, scope))

    def _within(self, name: str, value: Expression, scope: EvaluationScope) -> "_Explanation":
        """Return the explanation for the body of a `Let`. Its value may use an outer binding of the same name."""
        explain = cache(lambda: tuple(self._operand(value, scope)))  # A name can occur many times.
        return replace(self, given={**self.given, name: explain})

    def _connective(self, kind: str, left: Expression, right: Expression, scope: EvaluationScope) -> Iterator[Node]:
        """Explain `and`, `or` or `implies` by the operand that decides it, or else by both."""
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

    def _quantified(self, formula: Quantified, scope: EvaluationScope) -> Iterator[Node]:
        """Explain a quantifier by the element that decides it, or else as a whole."""
        decisive = formula.kind == "exists"  # the value of the body that decides
        if self._value(formula, scope) == decisive:
            yield self._deciding_elements(formula, scope)
            return
        names = (part for part in parts_of(formula) if isinstance(part, Literal | Bound))
        parameters = (node for name in names for node in self._parameter(name, scope))
        listed = tuple(self._non_witnesses(formula, scope))
        variables = () if listed else self._variables([(formula, scope)])
        for node in self._describe(formula, scope, (*dict.fromkeys(parameters), *listed)):
            yield replace(node, variables=variables)

    def _deciding_elements(self, formula: Quantified, scope: EvaluationScope) -> Node:
        """Explain the first witness or counterexample. Nested quantifiers of one kind share a line."""
        decisive = formula.kind == "exists"
        chosen: list[tuple[Quantified, _Element]] = []
        ranges: list[tuple[Expression, EvaluationScope]] = []
        arguments: list[Node] = []
        inner: Expression = formula
        while isinstance(inner, Quantified) and inner.kind == formula.kind:
            domain = element_of(inner.over.domain)
            ranges.append((inner.over, scope))
            if isinstance(inner.over, Bound) and inner.over.name in self.given:
                arguments += self._operand(inner.over, scope)
            for element in elements(inner.over, scope):
                deeper = scope.bind(inner.name, element)
                if self._value(inner.body, deeper) == decisive:
                    chosen.append((inner, self._element(element, domain, scope)))
                    scope = deeper
                    inner = inner.body
                    break
        node = self._choice(chosen, (*self.reasons(inner, scope), *arguments), is_true=decisive)
        return replace(node, variables=self._variables(ranges))

    def _non_witnesses(self, formula: Quantified, scope: EvaluationScope) -> Iterator[Node]:
        """For a false `exists` over few elements, explain why each is not a witness."""
        domain = element_of(formula.over.domain)
        tried = list(elements(formula.over, scope))
        if self.closest and tried:
            tried = [min(tried, key=lambda element: distance(formula.body, scope.bind(formula.name, element)))]
        if formula.kind == "forall" or len(tried) > _MAX_NON_WITNESSES:
            return
        for element in tried:
            because = tuple(self.reasons(formula.body, scope.bind(formula.name, element)))
            yield self._choice([(formula, self._element(element, domain, scope))], because, is_true=False)

    def _choice(self, chosen: list[tuple[Quantified, _Element]], because: tuple[Node, ...], *, is_true: bool) -> Node:
        """Return a line such as `for p = Node[0] is false`."""
        bindings = ", ".join(f"{written_binder(self.system, binder)} = {element.text}" for binder, element in chosen)
        crashed = _crashed_among(element for _, element in chosen)
        value = "true" if is_true else "false"
        return Node(f"for {bindings}", value, because, is_boolean=True, shows_status_of=crashed)

    def _describe(
        self, expression: Expression, scope: EvaluationScope, because: tuple[Node, ...] = ()
    ) -> Iterator[Node]:
        """Yield the line of an expression, with some reasons below it."""
        text = self._text(expression)
        if text or not because:
            yield with_children(self._quote(text, self._value(expression, scope), expression.domain), because)
        else:
            yield from because  # A generated expression has no source text, so show its operands instead.

    def locals(self, formula: Expression, scope: EvaluationScope) -> Iterator[Node]:
        """Yield the parameters, message fields and `let` names of the enclosing step that a formula uses."""
        span = source_of(formula)
        written = re.findall(r"\w+", "" if span is None else self.system.source.slice(span))
        for part in parts_of(formula):
            match part:
                case Bound(name) | Apply("payload", (Bound(name), _)) if name in scope.bindings:
                    text = self._text(part)
                    if text in written and text != "self":  # An inlined argument has the text of its parameter.
                        yield self._quote(text, self._value(part, scope), part.domain)
                case _:
                    pass

    def facts(self, formula: Expression, scope: EvaluationScope) -> Iterator[Node]:
        """Yield each variable that determines a formula once, without the expressions in between."""
        return distinct_leaves(self.reasons(formula, scope))

    # --- Values: the operands of a formula ---

    def _operands(self, expression: Expression, scope: EvaluationScope) -> Iterator[Node]:
        """Yield the values that an expression was computed from."""
        match expression:
            case Apply(operator, (left, right)) if operator in _COMPARISONS:
                side = self._small_side(operator, left, right, scope)
                yield from replace(self, is_small=side == "left")._operand(left, scope)
                yield from replace(self, is_small=side == "right")._operand(right, scope)
            case Apply(operator, arguments):
                inner = self if operator in _MONOTONE else replace(self, is_small=False)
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

    def _small_side(self, operator: str, left: Expression, right: Expression, scope: EvaluationScope) -> _Side:
        """Return the side of a comparison whose being small gives it its value."""
        first, second = self._value(left, scope), self._value(right, scope)
        if not any(isinstance(first, kind) and isinstance(second, kind) for kind in (int, frozenset)):
            return "neither"
        if first != second:
            return "left" if first < second else "right"
        if operator in {"==", "!="}:
            return "neither"
        # The sides are equal, so the small one is that whose growth would change the result.
        return "left" if operator in {"<=", ">"} else "right"

    def _operand(self, expression: Expression, scope: EvaluationScope) -> Iterator[Node]:
        """Explain one value. Literals, conversions and constructors get no line of their own."""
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

    def _inputs(self, computed: Expression, scope: EvaluationScope) -> Iterator[Node]:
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

    def _parameter(self, expression: Literal | Bound, scope: EvaluationScope) -> Iterator[Node]:
        """Explain a function parameter by its argument. Other names are explained where they are bound."""
        text = self._text(expression)
        if isinstance(expression, Bound):
            if expression.name not in scope.bindings:
                return  # The name is bound by an inner quantifier.
            if expression.name in self.given:
                yield from self._argument(expression, scope)
                return
        # The lowering has put a value or another name in the place of the parameter, and kept the parameter's span.
        node = self._quote(text, self._value(expression, scope), expression.domain)
        is_obvious = text in {node.value, "self", "others", *self.system.settings} or text in self.system.processes
        is_own_name = isinstance(expression, Bound) and text == expression.name
        if text.isidentifier() and not is_obvious and not is_own_name:
            yield node

    def _argument(self, parameter: Bound, scope: EvaluationScope) -> Iterator[Node]:
        """Explain a name that a `Let` binds. It gets a line unless it is generated, or only renames a variable."""
        argument = self.given[parameter.name]()
        node = self._quote(self._text(parameter) or parameter.name, scope.bindings[parameter.name], parameter.domain)
        is_alias = [(one.value, one.because) for one in argument] == [(node.value, ())]
        if is_alias or parameter.name.endswith(_GENERATED):
            yield from argument
        else:
            yield with_children(node, argument)

    def _read(self, read: Read, scope: EvaluationScope) -> Iterator[Node]:
        """Show a variable of the state."""
        variable = self.system.variable(read.variable)
        if variable.role == "knowledge":
            return  # This variable is internal. The event comparison that reads it is shown as a unit.
        indices = tuple(self._value(index, scope) for index in read.indices)
        name = entry_text(self.system, read.variable, indices)
        value = self._show(self._value(read, scope), read.domain)
        subject = _SUBJECT_BY_ROLE.get(variable.role, Subject.VARIABLE)
        node = Node(f"old {name}" if read.old else name, value, subject=subject)
        if variable.role == "up":
            node = replace(node, shows_status_of=frozenset({(variable.indices[0].process, indices[0])}))
        elif subject is Subject.VARIABLE and is_member_variable(variable) and not read.old:
            node = replace(node, owner=(variable.indices[0].process, indices[0]))
        yield node

    def _members(self, expression: Collected, scope: EvaluationScope) -> Iterator[Node]:
        """List the elements that were counted or aggregated."""
        domain = element_of(expression.over.domain)
        is_unmapped = expression.element == Bound(expression.name, domain)
        if expression.condition is None and is_unmapped:
            yield from self._operand(expression.over, scope)  # There is no filter or mapping to explain.
            return
        members: list[_Element] = []
        deciding: list[tuple[Expression, EvaluationScope]] = []
        has_values = expression.kind != "count" and not is_unmapped
        for element in elements(expression.over, scope):
            inner = scope.bind(expression.name, element)
            is_member = expression.condition is None or self._value(expression.condition, inner)
            if expression.condition is not None and is_member != self.is_small:
                deciding.append((expression.condition, inner))
            if not is_member:
                continue
            member = self._element(element, domain, scope)
            if expression.element is not None and has_values:
                deciding.append((expression.element, inner))
                value = self._show(self._value(expression.element, inner), expression.element.domain)
                member = member._replace(text=f"{member.text}: {value}")
            members.append(member)
        if len(members) > _MAX_MEMBERS:
            members[_MAX_MEMBERS:] = [_Element("…", frozenset())]
        variables = self._variables([*deciding, (expression.over, scope)])
        crashed = _crashed_among(members)
        repeats_value = expression.kind in {"set", "list"} and not has_values and not crashed
        if members and not repeats_value and not expression.name.endswith(_GENERATED):
            name = written_binder(self.system, expression)
            listing = ", ".join(member.text for member in members)
            yield Node(name, listing, variables=variables, subject=Subject.NAME, shows_status_of=crashed)
        elif expression.span is not None:
            node = self._quote(self._text(expression), self._value(expression, scope), expression.domain)
            yield replace(node, variables=variables)

    # --- Single lines and values ---

    def _quote(self, source: str, value: Value, domain: Domain) -> Node:
        """Return the line for a piece of the spec's source, and its value."""
        is_name = source.isidentifier() and source not in self.system.definitions
        is_name = is_name and all(source != variable.name for variable in self.system.variables)
        subject = Subject.NAME if is_name else Subject.EXPRESSION
        is_boolean = value is not None and _is_boolean(domain)
        return Node(source, self._show(value, domain), subject=subject, is_boolean=is_boolean)

    def _variables(self, expressions: Iterable[tuple[Expression, EvaluationScope]]) -> tuple[str, ...]:
        """Return the names of the variables that evaluating the expressions reads."""
        read = (scope.layout.slots[slot] for part, scope in expressions for slot in sorted(slots_read(part, scope)))
        assigned = ((variable.name, indices) for variable, indices in read if variable.role in _ASSIGNED_ROLES)
        return tuple(entry_text(self.system, *entry) for entry in dict.fromkeys(assigned))

    def _element(self, element: Value, domain: Domain, scope: EvaluationScope) -> _Element:
        """Format the value of a bound name, and mark a process that is down."""
        text = self._show(element, domain)
        if isinstance(domain, Id) and (domain.process, element) in _crashed(scope):
            return _Element(f"{text} (crashed)", frozenset({(domain.process, element)}))
        return _Element(text, frozenset())

    def _value(self, expression: Expression, scope: EvaluationScope) -> Value:
        """Evaluate an expression. One that fails, such as an index out of range, is None."""
        try:
            return evaluate(expression, scope)
        except StepFailed:
            return None

    def _show(self, value: Value, domain: Domain) -> str:
        return "no value" if value is None and not _has_none(domain) else self.system.value_text(value, domain)

    def _text(self, expression: Expression) -> str:
        return "" if expression.span is None else on_one_line(self.system.source.slice(expression.span))


def _has_none(domain: Domain) -> bool:
    return not isinstance(domain, Bool | Id | Message)


def _is_boolean(domain: Domain) -> bool:
    return _is_boolean(domain.inner) if isinstance(domain, Optional) else isinstance(domain, Bool)


def _crashed_among(shown: Iterable[_Element]) -> frozenset[Process]:
    return frozenset(process for element in shown for process in element.crashed)
