"""Typing rules for `p.f(a)`, the function `f` of the process `p`.

It abbreviates a call of a top-level function that takes `p` as its first parameter, and reads `p.x` for each `x`.
"""

from dataclasses import replace

from dscheck.base.diagnostics import Fix, Label
from dscheck.language import syntax
from dscheck.language.builtins import METHODS
from dscheck.language.call_arguments import in_parameter_order
from dscheck.language.checked import ProcessInfo
from dscheck.language.omitted_features import PYTHON_MODULES, method_call
from dscheck.language.qualified_names import qualified
from dscheck.language.scopes import Context
from dscheck.language.typechecking.calls import check_count, expand
from dscheck.language.typechecking.expectations import infer_unwrapped
from dscheck.language.types import Empty, Id, List, Map, Record, Set, Type, Unknown


def infer_member_call(ctx: Context, node: syntax.MemberCall, expected: Type | None) -> Type:
    """Resolve `p.f(a)` and return its type."""
    base, name = node.member.base, node.member.name
    is_module = isinstance(base, syntax.Name) and base.name in PYTHON_MODULES and base.name not in dict(ctx.visible())
    owner = None if is_module else infer_unwrapped(ctx, base)
    is_collection = isinstance(owner, Set | Map | List | Empty)
    if (
        owner is not None
        and name.name in METHODS
        and (is_collection or (name.name == "copy" and isinstance(owner, Record)))
    ):
        from dscheck.language.typechecking.methods import infer_method

        return infer_method(ctx, node, owner, expected)
    if not isinstance(owner, Id):
        if owner != Unknown():
            ctx.findings.add(method_call(name.name, name.span))
        return Unknown()
    known = ctx.declarations
    key = (owner.process, name.name)
    function = known.process_functions.get(key)
    if function is None:
        _report_unknown(ctx, name, known.processes[owner.process])
        return Unknown()
    ctx.usage.called.add(key)
    if not ctx.scope.sees_everything:
        _report_outside_property(ctx, node)
        return Unknown()
    given = in_parameter_order(name, node.arguments, function, ctx.findings)
    names = [parameter.name.name for parameter in function.parameters]
    if given is None or not check_count(ctx, name, len(given), names, function.name.span):
        return Unknown()
    if key not in known.qualified_functions:
        known.qualified_functions[key] = _qualified(ctx, known.processes[owner.process], function)
    # If the node is typed again, the copies of the defaults in its first expansion must get their types.
    core = ctx.tables.core.setdefault(id(node), syntax.Call(name, (base, *given), span=node.span))
    arguments = core.arguments if isinstance(core, syntax.Call) and core.function is name else (base, *given)
    expansion = expand(ctx, known.qualified_functions[key], name, arguments, expected)
    if expansion is None:
        return Unknown()
    ctx.tables.call[id(node)] = ctx.tables.call[id(core)] = expansion
    ctx.tables.type_of[id(core)] = expansion.tables.type_of.get(id(expansion.declaration.body), Unknown())
    return ctx.tables.type_of[id(core)]


def _qualified(ctx: Context, process: ProcessInfo, function: syntax.Function) -> syntax.Function:
    """Rewrite a function of a process so that its first parameter stands for `self`."""
    parameter = ctx.fresh_name("owner", function)

    first = syntax.Parameter(syntax.Identifier(parameter), syntax.NamedType(process.name))
    body = qualified(function.body, process.declaration, parameter)
    return replace(function, parameters=(first, *function.parameters), body=body)


def _report_unknown(ctx: Context, name: syntax.Identifier, process: ProcessInfo) -> None:
    known = ctx.declarations
    if name.name in process.actions:
        advice = f"in a property, `enabled(p.{name.name}(…))` says whether it can be taken"
        if "enabled" in known.named or ctx.own_function("enabled"):
            advice = "rename the spec's own `enabled`, which hides the built-in"
        message = "only the built-in `enabled` takes an action"
        ctx.findings.error("DS0428", message, name.span, "not a value", advice=advice)
    elif name.name in known.helpers[process.name]:
        advice = "a property can call only a `def` that returns a value and has no effect"
        ctx.findings.error("DS0205", f"`{name.name}` is not a pure function", name.span, advice=advice)
    else:
        ctx.findings.unknown(
            "DS0205",
            f"`{process.name}` has no function `{name.name}`",
            name.name,
            name.span,
            [function for owner, function in known.process_functions if owner == process.name],
            related=(Label(process.declaration.name.span, f"`{process.name}` is declared here"),),
            advice=f"call the top-level function as `{name.name}(p)`" if name.name in known.functions else "",
        )


def _report_outside_property(ctx: Context, node: syntax.MemberCall) -> None:
    member = node.member
    is_own = ctx.is_self(member.base) and ctx.scope.lexical
    ctx.findings.error(
        "DS0210",
        f"only a property can call `{ctx.text(member)}`",
        member.span,
        "a body sees only its own process",
        advice=f"a process calls its own function as `{member.name.name}(…)`, and learns of others from messages",
        fix=Fix(member.span, member.name.name, f"remove `{ctx.text(member.base)}.`") if is_own else None,
    )
