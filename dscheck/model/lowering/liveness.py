"""Lowers liveness properties to one leads-to instance for each binding of their parameters.

progress A ~> B          every reachable state with A leads to B
eventually B             every initial state leads to B
always eventually B      every reachable state leads to B
eventually always B      every initial state leads to B holding forever
always reachable B       every reachable state has some path to B
"""

from collections.abc import Iterator

from dscheck.language import syntax
from dscheck.model import domains
from dscheck.model.analysis.traversal import parts_of
from dscheck.model.domains import Value, element_of
from dscheck.model.expressions import Apply, Expression, Invoke, Literal, Read
from dscheck.model.lowering.antecedents import antecedents_of
from dscheck.model.lowering.context import BOOL, FALSE, TRUE, Lowering, conjunction, disjunction, implication
from dscheck.model.lowering.expressions import lower_expression
from dscheck.model.lowering.persistent_messages import nothing_expired
from dscheck.model.lowering.scope import LoweringScope
from dscheck.model.system import Instance, Property
from dscheck.model.values import show
from dscheck.property_kinds import Method
from dscheck.source import Span

_MAX_VALUES = 1024  # For one parameter.


def liveness_property(lowering: Lowering, item: syntax.Progress | syntax.Eventually) -> Property:
    """Lower a liveness property, or raise a `SpecError` if a parameter has no fixed set of values."""
    instances = tuple(_instances(lowering, item))
    return Property(
        item.name.name,
        syntax.kind_of(item),
        TRUE,
        antecedents=_antecedents(lowering, item, instances),
        text=_text(lowering, item),
        span=item.span,
        instances=instances,
    )


def _text(lowering: Lowering, item: syntax.Progress | syntax.Eventually) -> str:
    right = lowering.checked.source.slice(item.condition.span)
    return f"{lowering.checked.source.slice(item.left.span)} ~> {right}" if isinstance(item, syntax.Progress) else right


def _instances(lowering: Lowering, item: syntax.Progress | syntax.Eventually) -> Iterator[Instance]:
    for bindings, scope, belongs in _bindings(lowering, item.binders, LoweringScope(lowering.checked.tables)):
        left = belongs
        if isinstance(item, syntax.Progress):
            left = conjunction(belongs, lower_expression(lowering, item.left, scope))
        if syntax.described(item).method is Method.TRAPS:
            # Expiry only serves fairness. The states in which nothing has expired have all the paths of the protocol.
            left = conjunction(belongs, nothing_expired(lowering))
        right = lower_expression(lowering, item.condition, scope)
        # The property does not apply to Byzantine processes.
        if any(isinstance(part, Read) for part in parts_of(belongs)):
            right = implication(belongs, right)
        lasting = syntax.kind_of(item) == "eventually always"
        yield Instance(bindings, left, right, lasting or syntax.kind_of(item) == "eventually", lasting)


def _bindings(
    lowering: Lowering, binders: tuple[syntax.Binder, ...], scope: LoweringScope
) -> Iterator[tuple[dict[str, str], LoweringScope, Expression]]:
    """Yield each candidate binding as text, as a scope, and with the formula that its values are in range."""
    if not binders:
        yield {}, scope, TRUE
        return
    first = binders[0]
    name = binders[0].name.name
    over = lower_expression(lowering, first.over, scope)
    read = {lowering.variables[part.variable].role for part in parts_of(over) if isinstance(part, Read)}
    if read - {"honest"} or any(isinstance(part, Invoke) for part in parts_of(over)):
        raise lowering.refuse(
            "DS0506",
            f"the values of `{name}` change from state to state",
            first.over.span,
            f"let `{name}` range over a fixed set, such as a process set, and put the condition before `~>`",
        )
    of = element_of(over.domain)
    singletons = frozenset(set_name for set_name, info in lowering.checked.processes.items() if info.singleton)
    for value, belongs in _members(lowering, name, over, of, first.over.span):
        inner = scope.with_local(name, Literal(value, of))
        for bindings, deeper, belong in _bindings(lowering, binders[1:], inner):
            yield {name: show(value, of, singletons), **bindings}, deeper, conjunction(belongs, belong)


def _members(
    lowering: Lowering, name: str, over: Expression, of: domains.Domain, span: Span | None
) -> Iterator[tuple[Value, Expression]]:
    """Yield the candidate values of a parameter, each with the formula that it is in the parameter's range."""
    if isinstance(over, Literal) and isinstance(over.value, frozenset):
        key = domains.order_key(of)
        yield from ((value, TRUE) for value in sorted(over.value, key=key))
        return
    try:
        values = [value for value, _ in zip(domains.members(of), range(_MAX_VALUES + 1), strict=False)]
    except ValueError:
        values = None
    if values is None or len(values) > _MAX_VALUES:
        raise lowering.refuse(
            "DS0506",
            f"`{name}` has more than {_MAX_VALUES:,} possible values",
            span,
            "use process IDs, enum values or a small integer range",
        )
    for value in values:
        belongs = Apply("in", (Literal(value, of), over), BOOL)
        yield value, belongs


def _antecedents(
    lowering: Lowering, item: syntax.Progress | syntax.Eventually, instances: tuple[Instance, ...]
) -> tuple[tuple[str, Expression], ...]:
    """Return the left sides of `~>` and of the implications in the goal, which should be true for some binding."""
    lefts = [instance.left for instance in instances]
    in_goal = antecedents_of(lowering.checked.source, (instance.right for instance in instances))
    if not isinstance(item, syntax.Progress) or TRUE in lefts:
        return in_goal
    return ((lowering.checked.source.slice(item.left.span), disjunction(FALSE, *lefts)), *in_goal)
