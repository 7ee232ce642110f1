"""Lowers a function with statements to one expression.

An assignment binds its local again. Where paths join, they hand over a *frame*: a tuple that says whether the function
has returned, with its result and the locals that were assigned. A loop is unrolled into a frame for each iteration,
which also gives each local an interval. No statement is copied into a branch, and none is evaluated after `return`.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial

from dscheck.language import syntax, types
from dscheck.language.syntax.traversal import assigned_outside, walk
from dscheck.language.typechecking.accumulations import accumulation_of
from dscheck.model import domains
from dscheck.model.analysis.failures import can_fail
from dscheck.model.analysis.intervals import as_interval, join
from dscheck.model.analysis.traversal import parts_of
from dscheck.model.domains import Int, element_of, iteration_order_depends_on
from dscheck.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Expression,
    Failure,
    Let,
    Literal,
    Narrow,
    Quantified,
    fields_of,
    tuple_of,
)
from dscheck.model.lowering.assignments import local_binding
from dscheck.model.lowering.context import BOOL, FALSE, TRUE, Lowering, conjunction, disjunction, negation
from dscheck.model.lowering.expressions import lower_expression, lower_iterated
from dscheck.model.lowering.failure_conditions import as_list, compare, item_at, length
from dscheck.model.lowering.locals import most_elements
from dscheck.model.lowering.scope import LoweringScope, internal
from dscheck.model.range_checks import as_member, with_typed_empties

MAX_STATEMENTS = 100  # Each nests the expression, and later passes recurse through it.
MAX_LOOP_NODES = 100_000  # of one unrolled loop

_NO_RESULT = Literal(None, domains.Optional(domains.Tuple(())))

_Statements = Sequence[syntax.Statement | syntax.Assign]
_Continue = Callable[[LoweringScope], Expression]
_Return = Callable[[Expression, LoweringScope], Expression]


def lower_function_body(lowering: Lowering, body: syntax.FunctionBody, scope: LoweringScope) -> Expression:
    """Lower the statements of a function.

    Raises:
        SpecError: The function is too long, or one of its loops can run too often.
    """
    if (
        sum(
            isinstance(node, syntax.Assign | syntax.LocalValue | syntax.LocalVariable | syntax.If | syntax.For)
            for node in walk(body)
        )
        > MAX_STATEMENTS
    ):
        message = f"this function has more than {MAX_STATEMENTS} statements"
        raise lowering.refuse("DS0505", message, body.statements[0].span, "split it into several functions")

    def falls_off(_scope: LoweringScope) -> Expression:
        raise AssertionError("the type checker ensures that every path returns")

    function = _Function(lowering, scope.tables.type_of[id(body)])
    return function.block(syntax.single_statements(body.statements), scope, falls_off, lambda result, _: result)


class _Function:
    """Lowers statements, given what to evaluate after the last one and what to make of a returned value."""

    def __init__(self, lowering: Lowering, result: types.Type) -> None:
        self._lowering = lowering
        self._result = result

    def block(self, statements: _Statements, scope: LoweringScope, after: _Continue, returns: _Return) -> Expression:
        if not statements:
            return after(scope)
        statement = statements[0]
        rest = partial(self.block, statements[1:], after=after, returns=returns)
        match statement:
            case syntax.LocalValue() | syntax.LocalVariable() | syntax.Assign():
                name, value, domain, scope = local_binding(self._lowering, statement, scope)
                inner, bound = scope.bind(name, domain)
                return _let(bound, value, rest(inner))
            case syntax.Return(result) if result is not None:
                value = lower_expression(self._lowering, result, scope)
                return returns(with_typed_empties(value, self._lowering.domain_of_static(self._result)), scope)
            case syntax.If() if sum(not syntax.always_returns(block) for block in syntax.blocks_of(statement)) <= 1:
                return self._branches(statement, scope, rest, returns)
            case syntax.If():
                frame = _Frame(statement, scope)
                return self._resumed(
                    frame, self._branches(statement, scope, frame.going_on, frame.returned), rest, returns
                )
            case syntax.For():
                frame = _Frame(statement, scope)
                return self._resumed(frame, self._loop(statement, frame), rest, returns)
            case _:
                return rest(scope)

    def _branches(self, node: syntax.If, scope: LoweringScope, after: _Continue, returns: _Return) -> Expression:
        result = self.block(syntax.single_statements(node.otherwise or ()), scope, after, returns)
        for condition, body in reversed(node.branches):
            test = lower_expression(self._lowering, condition, scope)
            then = self.block(syntax.single_statements(body), scope, after, returns)
            result = Conditional(test, then, result, join(then.domain, result.domain))
        return result

    def _resumed(self, frame: "_Frame", value: Expression, rest: _Continue, returns: _Return) -> Expression:
        """Continue with the frame that a statement has computed."""
        outcome = frame.named("outcome", value.domain)
        has_returned, result, *_ = fields_of(outcome)

        def go_on(scope: LoweringScope) -> Expression:
            continued = rest(scope)
            is_optional = isinstance(self._result, types.Optional | types.Nothing)
            # A loop over a collection that is always empty has no result.
            if not frame.may_return or (result.domain == _NO_RESULT.domain and not is_optional):
                return continued
            assert isinstance(result.domain, domains.Optional)
            returned = returns(result if is_optional else as_member(result, result.domain.inner), scope)
            return Conditional(has_returned, returned, continued, join(returned.domain, continued.domain))

        return _let(outcome.name, value, frame.unpacked(outcome, go_on))

    def _loop(self, loop: syntax.For, frame: "_Frame") -> Expression:
        """Return the frame after a loop."""
        over = lower_iterated(self._lowering, loop.binder.over, frame.scope)
        elements = as_list(over)
        items = frame.named("items", elements.domain)
        start = frame.going_on(frame.scope)
        steps = [start]
        names = []
        iterations = most_elements(over)
        for position in range(iterations):
            before = frame.named(f"before {position}", steps[-1].domain)
            item = item_at(items, Literal(position, Int(position, position)))
            iteration = self._iteration(loop, frame, before, item)
            if position == 0 and iterations * len(parts_of(iteration)) > MAX_LOOP_NODES:
                advice = "loop over a list or a smaller type, or use `sum`, `count`, `any`, `min` or `max`"
                message = f"this loop can have too many iterations for a function: {iterations:,} or more"
                raise self._lowering.refuse("DS0505", message, loop.binder.span, advice)
            is_running = negation(fields_of(before)[0]) if frame.may_return else TRUE
            runs = conjunction(is_running, compare(">", length(items), position))
            steps.append(Conditional(runs, iteration, before, join(iteration.domain, before.domain)))
            names.append(before.name)
        unrolled = _let(items.name, elements, _chained(steps, names))
        return self._for_any_order(loop, frame, over, unrolled) if iterations else unrolled

    def _iteration(self, loop: syntax.For, frame: "_Frame", before: Bound, item: Expression) -> Expression:
        def run(scope: LoweringScope) -> Expression:
            inner, name = scope.bind(loop.binder.name.name, item.domain)
            body = self.block(syntax.single_statements(loop.body), inner, frame.going_on, frame.returned)
            return _let(name, item, body)

        return frame.unpacked(before, run)

    def _for_any_order(self, loop: syntax.For, frame: "_Frame", over: Expression, unrolled: Let) -> Expression:
        """Let symmetry reduction see the failures that depend on the order of IDs, which unrolling hides.

        The type checker has ensured that the values do not depend on it.
        """
        lowering = self._lowering
        processes = [name for name in lowering.unordered if iteration_order_depends_on(over.domain, {name})]
        if not processes:
            return unrolled
        # The widest frame has all range checks that any iteration has.
        before = frame.named("any frame", unrolled.domain)
        member = frame.named("member", element_of(over.domain))
        iteration = self._iteration(loop, frame, before, member)
        if not can_fail(iteration):
            return unrolled
        amounts = list(_checked_amounts(iteration)) if frame.names else []
        if amounts and (frame.may_return or any(amount.low < 0 for amount in amounts)):
            # Whether a running total overflows depends on the iterations that come before it.
            lowering.asymmetric.update({name: lowering.asymmetric.get(name, loop.binder.span) for name in processes})
            return unrolled
        deciding = _conditional_accumulators(loop, frame)
        if frame.may_return or deciding:
            # Until an iteration returns or changes one of these locals, the loop evaluates what it would evaluate
            # first. A quantifier stops there, and the reduction makes it fail if it fails in some order.
            after = frame.named("frame after", iteration.domain)
            stops = fields_of(after)[0] if frame.may_return else FALSE
            for name, old, new in zip(frame.names, fields_of(before)[2:], fields_of(after)[2:], strict=True):
                if name in deciding:
                    stops = disjunction(stops, Apply("!=", (old, new), BOOL))
            first = Quantified("exists", member.name, over, _let(after.name, iteration, stops), BOOL)
            return _let(
                frame.named("stops", BOOL).name, _let(before.name, frame.going_on(frame.scope), first), unrolled
            )
        assert isinstance(unrolled.value, Collected)
        label = Failure("absent", "the order of this loop decides which failure comes first", loop.binder.span)
        return replace(unrolled, value=replace(unrolled.value, failure=label))


class _Frame:
    """The tuple that an `if` or a `for` hands over: whether it has returned, its result, and the locals in `names`."""

    def __init__(self, statement: syntax.If | syntax.For, scope: LoweringScope) -> None:
        self.scope = scope
        self.may_return = any(isinstance(node, syntax.Return) for node in walk(statement))
        self.names = sorted(assigned_outside(statement))
        self._offset = statement.span.start

    def named(self, stem: str, domain: domains.Domain) -> Bound:
        """Return a name that no other statement binds."""
        return internal(f"{stem} of {self._offset}", domain)

    def going_on(self, scope: LoweringScope) -> Expression:
        """Return the frame of a path that reaches the end of the statement."""
        return tuple_of((FALSE, _NO_RESULT, *(scope.local[name] for name in self.names)))

    def returned(self, result: Expression, scope: LoweringScope) -> Expression:
        """Return the frame of a path that returns."""
        frame = tuple_of((TRUE, result, *(scope.local[name] for name in self.names)))
        return replace(frame, domain=join(frame.domain, self.going_on(scope).domain))

    def unpacked(self, frame: Bound, body: _Continue) -> Expression:
        """Evaluate `body` with the locals of a frame."""
        scope = self.scope
        lets = []
        for name, field in zip(self.names, fields_of(frame)[2:], strict=True):
            scope, bound = scope.bind(name, field.domain)
            lets.append((bound, field))
        result = body(scope)
        for bound, field in reversed(lets):
            result = _let(bound, field, result)
        return result


def _let(name: str, value: Expression, body: Expression) -> Let:
    return Let(name, value, body, body.domain, body.span)


def _chained(steps: list[Expression], names: list[str]) -> Expression:
    """Evaluate steps in order, each with the result of the previous one under its name, in a tree of small depth."""
    if len(steps) == 1:
        return steps[0]
    half = len(steps) // 2
    return _let(names[half - 1], _chained(steps[:half], names[: half - 1]), _chained(steps[half:], names[half:]))


def _checked_amounts(iteration: Expression) -> Iterator[Int]:
    """Yield the interval of the operands of each sum or difference that has a range check."""
    for part in parts_of(iteration):
        if isinstance(part, Narrow):
            yield from (as_interval(term.domain) for term in _terms(part.value))


def _terms(total: Expression) -> Iterator[Expression]:
    """Yield the operands of a sum or difference, and those of the sums among them or in either branch."""
    if isinstance(total, Apply) and total.operator in {"+", "-"}:
        for operand in total.arguments:
            yield operand
            yield from _terms(operand)
    elif isinstance(total, Conditional):
        yield from _terms(total.then)
        yield from _terms(total.otherwise)


def _conditional_accumulators(loop: syntax.For, frame: _Frame) -> set[str]:
    """Return the locals whose value decides what an iteration evaluates, as `ok` does in `ok = ok and e`."""
    statements = (node for node in walk(loop) if isinstance(node, syntax.If | syntax.Assign))
    updates = (accumulation_of(statement, frame.scope.tables) for statement in statements)
    names = {update.assignment.root.name for update in updates if update and update.is_conditional}
    return names & frame.scope.tables.accumulators.get(id(loop), frozenset())
