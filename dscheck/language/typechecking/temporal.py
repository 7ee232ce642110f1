"""Typing rules for temporal formulas, and for the state predicate `enabled`.

If the spec declares a name `always`, `eventually` or `enabled`, that name wins wherever both readings are possible.
"""

from dataclasses import replace

from dscheck.base.diagnostics import Label
from dscheck.base.wording import counted
from dscheck.language import syntax
from dscheck.language.checked import BuiltinMeaning, Tables, walk_with_callees
from dscheck.language.findings import Findings
from dscheck.language.scopes import Context, Scope
from dscheck.language.syntax.traversal import children, is_temporal, walk
from dscheck.language.typechecking.expectations import bind_all, check, check_condition
from dscheck.language.types import Bool, Type, Unknown

_IMPLIED_OPERATORS = {"invariant": "always", "mean": "eventually", "chance": "eventually", "reachable": "eventually"}
"""The operator that a kind of property applies to its condition."""


def check_leads_to(ctx: Context, node: syntax.Progress) -> None:
    """Check `A ~> B` over state predicates."""
    if not _report_short_quantifier(ctx, node.left, "~>", node.condition):
        check_condition(bind_all(ctx, node.binders, node.left, "a parameter"), node.condition)


def _report_short_quantifier(ctx: Context, left: syntax.Expression, operator: str, right: syntax.Expression) -> bool:
    """Report `forall p in S: a ~> b` if `b` needs `p`, although the quantifier ends at `~>`. Return whether it does."""
    if not isinstance(left, syntax.Quantifier):
        return False
    names = {binder.name.name for binder in left.binders} - ctx.declarations.named.keys()
    names -= {part.name.name for part in walk(right) if isinstance(part, syntax.Binder)}
    use = next((part for part in walk(right) if isinstance(part, syntax.Name) and part.name in names), None)
    if use is not None:
        advice = (
            f"write `{left.kind} {ctx.source.words(left.binders[0].span.to(left.binders[-1].span))}: (… {operator} …)`"
        )
        message = f"`{left.kind}` ends at `{operator}`, so `{use.name}` is not in scope here"
        ctx.findings.error("DS0130", message, use.span, "outside the quantifier", advice=advice)
    return use is not None


def check_temporal_property(ctx: Context, node: syntax.TemporalProperty) -> None:
    """Check a `progress` property that is not of the form `A ~> B` over state predicates."""
    if not is_temporal(node.condition):
        text = ctx.text(node.condition)
        ctx.findings.error(
            "DS0427",
            f"the formula of `{node.name.name}` has no temporal operator",
            node.condition.span,
            "this describes a single state",
            advice=f"write `eventually ({text})` or `A ~> B`, or declare an `invariant`",
        )
        return
    _check_formula(bind_all(ctx, node.binders, what="a parameter"), node.condition)


def _check_formula(ctx: Context, node: syntax.Expression) -> None:
    operands: tuple[syntax.Expression, ...] = ()
    match node if is_temporal(node) else None:
        case syntax.Temporal(operator, (left, right)) if _report_short_quantifier(ctx, left, operator, right):
            pass
        case syntax.Temporal(_, operands):
            pass
        case syntax.Unary("not", operand):
            operands = (operand,)
        case syntax.Binary("and" | "or" | "implies" | "iff", left, right):
            operands = left, right
        case syntax.Quantifier(_, binders, body):
            ctx, operands = bind_all(ctx, binders), (body,)
        case _:
            check_condition(ctx, node)
            return
    ctx.tables.type_of[id(node)] = Bool()
    for operand in operands:
        _check_formula(ctx, operand)


def refuse_temporal(ctx: Context, node: syntax.Temporal) -> Type:
    """Report a temporal operator where a value of a single state is needed."""
    advice = "use it in `progress NAME: …`, under `not`, `and`, `or`, `implies`, `iff`, `forall` and `exists` only"
    for declared in ctx.declarations.properties.values():
        kind = syntax.kind_of(declared)
        if _IMPLIED_OPERATORS.get(kind) == node.operator and any(part is node for part in children(declared)):
            advice = f"remove `{node.operator}`, which `{kind}` already implies"
    ctx.findings.error(
        "DS0427",
        f"the temporal operator `{node.operator}` is not allowed here",
        node.span,
        "a value of a single state is needed",
        advice=advice,
    )
    return Unknown()


def check_enabled(ctx: Context, node: syntax.Call, process: str, name: syntax.Identifier) -> None:
    """Check the action and the arguments of `enabled(p.name)` or `enabled(p.name(…))`."""
    actions = ctx.declarations.processes[process].actions
    if name.name not in actions:
        advice = "`enabled` applies to actions, not to handlers or timers"
        ctx.findings.unknown(
            "DS0428", f"`{process}` has no action `{name.name}`", name.name, name.span, actions, advice=advice
        )
        return
    ctx.tables.call[id(node)] = BuiltinMeaning("enabled", action=(process, name.name))
    (call,) = node.arguments
    if not isinstance(call, syntax.MemberCall):
        return
    action = actions[name.name]
    if len(call.arguments) != len(action.parameters):
        ctx.findings.error(
            "DS0309",
            f"`{name.name}` takes {counted(len(action.parameters), 'argument')}, but got {len(call.arguments)}",
            call.span,
            "give a value for each parameter",
            related=(Label(action.name.span, "declared here"),),
            advice=f"for any values, write `enabled({ctx.text(call.member)})`",
        )
        return
    # The action's own errors are reported where it is declared.
    body = replace(ctx, scope=Scope("body", process, body="action"), locals={}, findings=Findings(), tables=Tables())
    parameters = bind_all(replace(body, expansions={}, active=()), action.parameters).locals
    for argument, binder in zip(call.arguments, action.parameters, strict=True):
        declared = Label(binder.span, f"`{binder.name.name}` is declared here")
        check(ctx, argument, parameters[binder.name.name].type, declared)


def check_enabled_in_steps(ctx: Context) -> None:
    """Report `enabled` in the formulas that are evaluated on steps or that restrict them."""
    on_steps = [
        node for node in ctx.declarations.properties.values() if isinstance(node, syntax.StepProperty | syntax.Refines)
    ]
    for node, tables in walk_with_callees((*on_steps, *ctx.declarations.assumes), ctx.tables):
        meaning = tables.call.get(id(node))
        if isinstance(node, syntax.Call) and isinstance(meaning, BuiltinMeaning) and meaning.action:
            message = "`enabled` is not allowed in `step`, `refines` or `assume`"
            advice = "write the condition of the action instead"
            ctx.findings.error("DS0428", message, node.span, "not allowed here", advice=advice)
