"""Lowers calls of built-in functions."""

from typing import Literal as OneOf

from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.checked import BuiltinMeaning
from dscheck.language.types import Type
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.intervals import as_interval, hull, join, max_elements
from dscheck.model_checking.model.domains import Int, element_of
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Expression,
    Failure,
    Literal,
    Read,
)
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, TRUE, Lowering, negation
from dscheck.model_checking.model.lowering.encodings.byzantine import honest, signed
from dscheck.model_checking.model.lowering.scope import LoweringScope
from dscheck.model_checking.model.lowering.values.enabled import is_enabled
from dscheck.model_checking.model.lowering.values.enum_order import ranked, unranked
from dscheck.model_checking.model.lowering.values.sets import subsets
from dscheck.model_checking.model.lowering.values.time_arithmetic import clamped_difference
from dscheck.model_checking.model.physical_time import DIFFERENCE
from dscheck.model_checking.model.range_checks import unwrap

# These fold to a constant when the fault cannot occur, but their arguments must still be evaluated.
FAULT_PREDICATES = frozenset({"up", "crashed", "paused", "linked", "honest", "signed", "said"})


def value_arguments(call: syntax.Call, builtin: BuiltinMeaning) -> tuple[syntax.Expression, ...]:
    """Return the arguments to evaluate. A timer or action contributes its owner and index, and a message its fields."""
    first, *rest = call.arguments
    if builtin.action and isinstance(first, syntax.MemberCall):
        return first.member.base, *first.arguments
    if builtin.timer or builtin.action:
        named, index = syntax.timer_and_index(first)
        return (*([named.base] if isinstance(named, syntax.Attribute) else []), *([] if index is None else [index]))
    if builtin.message:
        return (*(first.arguments if isinstance(first, syntax.Call) else ()), *rest)
    return call.arguments


def lower_builtin(
    lowering: Lowering,
    builtin: BuiltinMeaning,
    arguments: tuple[Expression, ...],
    call: syntax.Call,
    scope: LoweringScope,
) -> Expression:
    """Lower a call of a built-in function, given its lowered value arguments."""
    span = call.span
    declared = builtin.timer or builtin.action
    has_owner = isinstance(syntax.timer_and_index(call.arguments[0])[0], syntax.Attribute | syntax.MemberCall)
    if declared and has_owner and declared[0] in lowering.configuration.byzantine:
        lowering.approximate(f"`{builtin.name}` is false for a Byzantine {declared[0]}")
    match builtin.name:
        case "len":
            return Apply("length", arguments, Int(0, max_elements(arguments[0].domain)), span=span)
        case "tail":
            return Apply("rest", arguments, arguments[0].domain, span=span)
        case "subsets":
            return subsets(lowering, arguments[0], span)
        case "min" | "max" as name if len(arguments) == 1:
            return _extreme_element(lowering, name, arguments[0], scope.tables.type_of[id(call)], span)
        case "min" | "max" as name:
            static = scope.tables.type_of[id(call)]
            ranks = tuple(ranked(lowering, argument, static) for argument in arguments)
            return unranked(lowering, _least_or_greatest(name, ranks, span), static)
        case "sum":
            member = Bound("sum·", element_of(arguments[0].domain))
            return total(member.name, arguments[0], None, member, span)
        case "up":
            return _is_up(lowering, arguments[0], scope)
        case "honest":
            return honest(lowering, arguments[0], span)
        case "signed" | "said":
            return signed(lowering, builtin, arguments, span, old=scope.old)
        case "crashed":
            return negation(_is_up(lowering, arguments[0], scope))
        case "paused":
            return _is_paused(lowering, arguments[0], scope, span)
        case "running":
            assert builtin.timer is not None
            process, timer = builtin.timer
            lowering.tested_timers.add((process, timer))
            owner, *index = arguments if has_owner else (scope.local["self"], *arguments)
            held = Read(
                f"{process}.{timer}", (owner,), lowering.variables[f"{process}.{timer}"].domain, scope.old, span
            )
            return Apply("in", (*index, held), BOOL, span=span) if index else held
        case "enabled":
            assert builtin.action is not None
            return is_enabled(lowering, builtin.action, arguments, span)
        case "linked":
            return is_linked(lowering, *arguments, old=scope.old)
        case "next" | "previous" as name:
            id_domain = arguments[0].domain
            assert isinstance(id_domain, domains.Id)
            return _neighbour(arguments[0], id_domain, 1 if name == "next" else id_domain.size - 1, span)
        case name:
            raise AssertionError(f"the type checker knows a built-in that has no meaning here: {name}")


def _least_or_greatest(name: str, arguments: tuple[Expression, ...], span: Span) -> Expression:
    if any(argument.domain == DIFFERENCE for argument in arguments):
        return clamped_difference(name, arguments, span)
    of = join(*(argument.domain for argument in arguments))
    if isinstance(of, Int):
        intervals = [as_interval(argument.domain) for argument in arguments]
        pick = min if name == "min" else max
        of = hull(pick(i.low for i in intervals), pick(i.high for i in intervals))
    return Apply(name, arguments, of, span=span)


def _extreme_element(
    lowering: Lowering, name: OneOf["min", "max"], collection: Expression, static: Type, span: Span
) -> Expression:
    """Lower `min` or `max` of a collection, which fails if the collection is empty."""
    text = lowering.checked.source.slice(span)
    element = Bound(f"{name}·", element_of(collection.domain))
    failure = Failure("choice", f"`{text}`: there is nothing to choose from", span, text)
    value = ranked(lowering, unwrap(element, f"an element of `{text}`", span), static)
    best = Collected(name, element.name, collection, None, value, value.domain, failure, span)
    return unranked(lowering, best, static)


def total(name: str, over: Expression, condition: Expression | None, element: Expression, span: Span) -> Expression:
    """Build the sum of `element` over the members of `over` that satisfy `condition`."""
    interval = as_interval(element.domain)
    max_count = max_elements(over.domain)
    of = Int(min(0, interval.low * max_count), max(0, interval.high * max_count))
    return Collected("sum", name, over, condition, element, of, span=span)


def _is_up(lowering: Lowering, who: Expression, scope: LoweringScope) -> Expression:
    assert isinstance(who.domain, domains.Id)
    return lowering.is_up(who.domain.process, who, old=scope.old)


def paused_name(process: str) -> str:
    """Return the name of the variable that says which members of a process set are paused."""
    return f"paused {process}"


def _is_paused(lowering: Lowering, who: Expression, scope: LoweringScope, span: Span) -> Expression:
    assert isinstance(who.domain, domains.Id)
    if not lowering.configuration.may_pause(who.domain.process):
        return FALSE
    return Read(paused_name(who.domain.process), (who,), BOOL, scope.old, span)


def _neighbour(who: Expression, domain: domains.Id, distance: int, span: Span) -> Expression:
    moved = Apply("+", (who, Literal(distance, Int(distance, distance))), Int(0, 2 * domain.size))
    return Apply("%", (moved, Literal(domain.size, Int(domain.size, domain.size))), domain, span=span)


def is_linked(lowering: Lowering, a: Expression, b: Expression, *, old: bool = False) -> Expression:
    """Return the formula that the link between two processes is intact. A process is always linked to itself."""
    assert isinstance(a.domain, domains.Id)
    assert isinstance(b.domain, domains.Id)
    variable = cut_variable(lowering, a.domain.process, b.domain.process)
    if variable is None:
        return TRUE
    order = (a, b) if variable == f"cut {a.domain.process}-{b.domain.process}" else (b, a)
    uncut = negation(Read(variable, order, BOOL, old))
    if a.domain.process != b.domain.process:
        return uncut
    return Conditional(Apply("==", (a, b), BOOL), TRUE, uncut, BOOL) if a != b else TRUE


def links(lowering: Lowering) -> tuple[tuple[str, str], ...]:
    """Return the unordered pairs of process sets whose links can fail, in declaration order."""
    configuration = lowering.configuration
    if not configuration.cut:
        return ()
    order = list(lowering.checked.processes)
    result = {tuple(sorted(pair, key=order.index)) for pair in lowering.linked_sets}
    if configuration.cut_of is not None:
        result = {pair for pair in result if set(pair) == {configuration.cut_of}}
    kept = [pair for pair in result if pair[0] != pair[1] or lowering.sizes[pair[0]] > 1]
    return tuple((a, b) for a, b in sorted(kept, key=lambda pair: (order.index(pair[0]), order.index(pair[1]))))


def may_cut(lowering: Lowering) -> bool:
    """Return whether some link can fail."""
    return bool(links(lowering)) and lowering.configuration.total != 0


def cut_variable(lowering: Lowering, a: str, b: str) -> str | None:
    """Return the variable that records the failed links between two process sets, or None if none can fail."""
    for pair in links(lowering):
        if set(pair) == {a, b}:
            return f"cut {pair[0]}-{pair[1]}"
    return None
