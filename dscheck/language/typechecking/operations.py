"""Typing rules for `linearizable`, `invoke` and `respond`."""

from dscheck.language import syntax
from dscheck.language.findings import quoted_names
from dscheck.language.scopes import Context, Scope
from dscheck.language.typechecking.calls import check_count
from dscheck.language.typechecking.expectations import check, check_comparable, report_mismatch
from dscheck.language.typechecking.referenced_specs import imported_type, with_enum_values_of
from dscheck.language.typechecking.sequential_objects import (
    BUILT_IN_OBJECTS,
    INITIAL_VALUES,
    Signature,
    Slot,
    signatures_of,
)
from dscheck.language.typechecking.type_rules import element_of, fits, join, phrase, plain
from dscheck.language.types import Id, Nothing, Set, Unknown


def check_invoke(ctx: Context, node: syntax.InvokeOperation) -> None:
    """Check `invoke operation(arguments)`."""
    signature = _signature(ctx, node.operation)
    if signature is None:
        return
    ctx.usage.operations.invoked.setdefault((ctx.scope.process, node.operation.name), node.operation.span)
    assert ctx.declarations.linearizable is not None
    declared = ctx.declarations.linearizable.target.span
    if check_count(ctx, node.operation, len(node.arguments), list(signature.parameters), declared):
        for argument, slot in zip(node.arguments, signature.parameters.values(), strict=True):
            _check_slot(ctx, argument, slot)
    if signature.caller is not None and not fits(Id(ctx.scope.process), signature.caller, ctx.declarations.ordered):
        message = f"the `caller` of `{node.operation.name}` must be {phrase(signature.caller)}"
        advice = f"declare `{ctx.scope.process}` in both specs, or make it `ordered` so that its IDs are numbers"
        ctx.findings.error("DS0426", message, node.operation.span, advice=advice)


def check_respond(ctx: Context, node: syntax.Respond) -> None:
    """Check `respond operation with result`."""
    signature = _signature(ctx, node.operation)
    if signature is None:
        return
    name = node.operation.name
    ctx.usage.operations.responded.setdefault((ctx.scope.process, name), node.operation.span)
    if ctx.scope.body == "start":
        advice = "respond in an action or handler, so that all orders of the operations are explored"
        ctx.findings.error("DS0426", "an operation cannot complete in `on start`", node.span, advice=advice)
    elif node.result is not None and signature.result is not None:
        _check_slot(ctx, node.result, signature.result)
    elif node.result is not None:
        ctx.findings.error("DS0426", f"`{name}` has no result", node.result.span, advice=f"write `respond {name}`")
    elif signature.result is not None and signature.if_omitted == "error" and not node.failed:
        advice = f"write `respond {name} with …`, or `respond {name} failed`"
        ctx.findings.error("DS0426", f"the result of `{name}` is missing", node.span, advice=advice)


def _signature(ctx: Context, operation: syntax.Identifier) -> Signature | None:
    declaration = ctx.declarations.linearizable
    if declaration is None:
        advice = "name the object at the top level: `linearizable history: register`"
        ctx.findings.error("DS0426", "this operation belongs to no object", operation.span, advice=advice)
        return None
    signatures = signatures_of(declaration, ctx.declarations.referenced)
    if signatures is None:  # The declaration has its own error.
        return None
    if operation.name not in signatures:
        message = f"{ctx.text(declaration.target)} has no operation `{operation.name}`"
        advice = f"its operations are {quoted_names(signatures)}"
        ctx.findings.unknown("DS0426", message, operation.name, operation.span, signatures, advice=advice)
    return signatures.get(operation.name)


def _check_slot(ctx: Context, node: syntax.Expression, slot: Slot) -> None:
    assert ctx.declarations.linearizable is not None
    if isinstance(slot, str):
        _infer_type_argument(ctx, node, slot)
    elif spec := ctx.declarations.referenced.get(ctx.declarations.linearizable.name.name):
        check(with_enum_values_of(spec, ctx), node, imported_type(ctx, spec, slot, node.span))
    else:
        check(ctx, node, slot)


def _infer_type_argument(ctx: Context, node: syntax.Expression, slot: str) -> None:
    """Widen the key or value type of a built-in object so that it includes the type of `node`."""
    if slot == "set[value]":
        actual = element_of(check(ctx, node, Set(Unknown()))) or Unknown()
    else:
        actual = plain(check_comparable(ctx, node, ctx.infer(node)))
    if isinstance(actual, Nothing) and slot != "value?":
        ctx.findings.error("DS0426", "`none` cannot be a key or an element", node.span, advice="pass another value")
    if isinstance(actual, Nothing | Unknown):
        return
    inferred = ctx.usage.operations.type_arguments
    name = "key" if slot == "key" else "value"
    if widened := join(inferred.setdefault(name, actual), actual, ctx.declarations.ordered):
        inferred[name] = widened
    else:
        report_mismatch(ctx, node, actual, inferred[name])


def check_linearizable(ctx: Context, node: syntax.Linearizable) -> None:
    """Check the declaration of the object, after all bodies have been checked."""
    if isinstance(node.target, syntax.Name):
        _check_built_in(ctx, node.target, node.settings)
    if ctx.findings.errors() or signatures_of(node, ctx.declarations.referenced) is None:
        return
    uses = ctx.usage.operations
    for (process, operation), span in uses.responded.items():
        if (process, operation) not in uses.invoked:
            advice = "put `invoke` and `respond` into the client: where it sends the request and gets the reply"
            ctx.findings.error("DS0426", f"`{process}` never invokes `{operation}`", span, advice=advice)
    if not uses.responded:
        advice = "mark the operations of the clients, as in `invoke read` and `respond read with v`"
        ctx.findings.error("DS0426", "no operation ever completes, so nothing is checked", node.span, advice=advice)
    for (process, operation), span in uses.invoked.items():
        if (process, operation) not in uses.responded:
            message = f"`{operation}` never completes, so it need not take effect"
            ctx.findings.warning("DS0426", message, span, advice=f"add `respond {operation}` where the reply arrives")


def _check_built_in(ctx: Context, target: syntax.Name, settings: tuple[syntax.NamedArgument, ...]) -> None:
    if target.name not in BUILT_IN_OBJECTS:
        message = f"there is no built-in object `{target.name}`"
        advice = f'use one of {quoted_names(BUILT_IN_OBJECTS)}, or a spec: `"object.dsc"`'
        ctx.findings.unknown("DS0426", message, target.name, target.span, BUILT_IN_OBJECTS, advice=advice)
        return
    for setting in settings:
        if setting is settings[0] and setting.name.name == "initial" and target.name in INITIAL_VALUES:
            _check_slot(ctx.at(Scope("initial")), setting.value, INITIAL_VALUES[target.name])
        else:
            advice = f"only {quoted_names(INITIAL_VALUES)} take a setting: `with initial = 0`"
            ctx.findings.error("DS0426", f"`{target.name}` does not take this setting", setting.span, advice=advice)
