"""Checks the targets and values of assignments."""

from dscheck.base.diagnostics import Label
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.checked import LocalMeaning, OwnVariableMeaning, SharedVariableMeaning
from dscheck.language.scopes import Context
from dscheck.language.typechecking.attributes import field_type
from dscheck.language.typechecking.collections import entry_type
from dscheck.language.typechecking.expectations import check, report_mismatch, unwrapped
from dscheck.language.typechecking.functions import refuse_effect
from dscheck.language.typechecking.names import WORDS
from dscheck.language.typechecking.operators import combine
from dscheck.language.typechecking.type_rules import fits, plain
from dscheck.language.types import Bool, Id, Int, List, Map, Set, Type, Unknown

_RECOVER = "do it in `on recover`; only a `ghost var` may record the crash itself"
_DETECT_CRASH = (
    "let another process notice the crash with `crashed(p)`, as in `action release(p in Node) when crashed(p):`"
)


def check_assign(ctx: Context, node: syntax.Assign) -> None:
    """Check one `target = value`, `target += value` or `target -= value`."""
    root, dotted = _root(node.target)
    variable = None if root is None else _variable(ctx, root)
    local = ctx.locals.get(node.root.name)
    ctx = ctx.for_value(node.value)
    if local is not None and local.declaration is not None:
        from dscheck.language.typechecking.local_types import learn_from

        learn_from(ctx, node, local.declaration)
        _check_value(ctx, node, Label(local.span, f"`{node.root.name}` is declared here"))
        return
    if root is None or variable is None or variable.kind == "one":
        _report_target(ctx, node, root, dotted)
        ctx.infer(node.value)
        return
    if ctx.results is not None:
        refuse_effect(ctx, node.span, f"assign the variable `{root.name}`")
    because = Label(variable.name.span, f"`{variable.name.name}` is declared here")
    if variable.kind != "ghost":
        does = f"writes `{variable.name.name}`, which is not a ghost variable"
        is_shared = ctx.own_variable(root.name) is None
        refuse_in_crash(ctx, node.span, does, (because,), _DETECT_CRASH if is_shared else _RECOVER)
    else:
        ctx.tables.ghost_updates.add(id(node))
    _check_value(ctx.with_ghosts() if variable.kind == "ghost" else ctx, node, because)


def _check_value(ctx: Context, node: syntax.Assign, because: Label) -> None:
    wanted = _target_type(ctx, node.target)
    local = ctx.locals.get(node.root.name)
    if local is not None and local.is_stored_as_optional and (node.operator != "=" or node.target is not node.root):
        ctx.tables.unwrap.add(id(node.root))
    if node.method and not _is_assumed_receiver(ctx, node, plain(wanted)):
        return
    if node.operator == "=":
        check(ctx, node.value, wanted, because)
        return
    result = combine(ctx, node.operator[0], node.target, wanted, node.value, node, wanted)
    match node:
        case syntax.Assign(_, _, syntax.SetOf((item,)), "discard" | "pop") if id(item) in ctx.tables.unwrap:
            ctx.usage.receivers[item.span] = "optional"  # The next attempt ignores `none`, as Python does.
            ctx.findings.error("DS0310", f"`{ctx.text(item)}` may be `none`", item.span)
    if not fits(result, wanted, ctx.declarations.ordered):
        report_mismatch(ctx, node.value, ctx.tables.type_of[id(node.value)], wanted, because)


def _is_assumed_receiver(ctx: Context, node: syntax.Assign, actual: Type) -> bool:
    """Return whether a method was rewritten for the right kind of collection. If not, the analysis starts again."""
    kinds = {"list": List, "set": Set, "map": Map, "Boolean": Bool, "number": Int}
    kind = next((name for name, kind in kinds.items() if isinstance(actual, kind)), "other")
    if kind == node.receiver or isinstance(actual, Unknown):
        return True
    ctx.usage.receivers[node.span] = kind
    message = f"`{ctx.text(node.target)}` is not a {node.receiver} in every call"
    ctx.findings.error("DS0310", message, node.target.span, advice="write a `def` for each kind of collection")
    return False


def _root(target: syntax.Expression) -> tuple[syntax.Name | None, syntax.Attribute | None]:
    """Return the name at the base of a chain of indices and fields, and the attribute applied directly to it, if
    any.
    """
    parent = target
    while isinstance(target, syntax.Index | syntax.Attribute):
        parent = target
        target = target.base
    if isinstance(target, syntax.Name):
        return target, parent if isinstance(parent, syntax.Attribute) else None
    return None, None


def _variable(ctx: Context, root: syntax.Name) -> syntax.Variable | None:
    if root.name in ctx.locals:
        return None
    return ctx.own_variable(root.name) or ctx.declarations.shared.get(root.name)


def assigns_ghost(ctx: Context, node: syntax.Assign) -> bool:
    """Return whether the target of an assignment is a ghost variable, or a part of one."""
    root, _ = _root(node.target)
    return root is not None and is_ghost(ctx, root)


def is_ghost(ctx: Context, name: syntax.Name) -> bool:
    """Return whether a name stands for a ghost variable."""
    variable = _variable(ctx, name)
    return variable is not None and variable.kind == "ghost"


def refuse_in_crash(
    ctx: Context, span: Span, does: str, related: tuple[Label, ...] = (), advice: str = _RECOVER
) -> None:
    """Report the effect described by `does` if it occurs in `on crash`."""
    if ctx.scope.body == "crash":
        ctx.findings.error(
            "DS0407",
            f"`on crash` {does}",
            span,
            "a crashing process stops immediately",
            related=related,
            advice=advice,
        )


def _target_type(ctx: Context, node: syntax.Expression) -> Type:
    """Return the type of an assignment target. Its indices count as read, but its variable does not."""
    match node:
        case syntax.Name(name) if name in ctx.locals:
            declaration = ctx.locals[name].declaration
            ctx.tables.name[id(node)] = LocalMeaning(name, grows=declaration is not None and declaration.grows)
            actual = ctx.locals[name].type
        case syntax.Name(name):
            own = ctx.own_variable(name) is not None
            process = ctx.scope.process if own else ""
            meaning = OwnVariableMeaning(process, name) if own else SharedVariableMeaning(name)
            ctx.tables.name[id(node)] = meaning
            actual = ctx.types.variables.get((process, name), Unknown())
        case syntax.Index(base):
            actual = entry_type(ctx, node, unwrapped(ctx, base, _target_type(ctx, base)))
        case syntax.Attribute(base):
            actual = unwrapped(ctx, base, _target_type(ctx, base))
            if isinstance(actual, Id):
                _report_remote(ctx, node, node.span, actual.process)
                actual = Unknown()
            actual = field_type(ctx, node, actual)
        case _:
            actual = Unknown()
    ctx.tables.type_of[id(node)] = actual
    return actual


def _report_target(
    ctx: Context, node: syntax.Assign, root: syntax.Name | None, dotted: syntax.Attribute | None
) -> None:
    """Report why the target is not assignable."""
    if root is None:
        ctx.findings.error(
            "DS0315", f"`{ctx.text(node.target)}` cannot be assigned", node.target.span, "not a variable",
            advice="assign to a variable, an entry `m[key]` or a field `r.f`",
        )  # fmt: skip
        return
    known = ctx.declarations
    name = root.name
    local = ctx.locals.get(root.name)
    owner = local.type if local is not None else Id(name) if name in known.processes else None
    if dotted is not None and isinstance(owner, Id):
        _report_remote(ctx, dotted, node.target.span, owner.process)
        return
    if local is not None:
        what = local.what
        span = local.span
    elif name in known.named:
        what, span = known.named[name]
    elif name in known.literals:
        what = "an enum value"
        span = known.literals[name]
    elif name in WORDS:
        ctx.findings.error("DS0315", f"`{name}` cannot be assigned", root.span, "a built-in value")
        return
    else:
        ctx.infer(root)
        return
    ctx.findings.error(
        "DS0315",
        f"`{name}` cannot be assigned",
        root.span,
        f"it is {what}",
        related=(Label(span, "declared here"),),
        advice=f"give the new value another name, as in `new_{name} = …`, or use a `var` of the process",
    )


def _report_remote(ctx: Context, dotted: syntax.Attribute, span: Span, process: str) -> None:
    ctx.findings.error(
        "DS0315",
        f"`{ctx.text(dotted)}` belongs to another process",
        span,
        f"only that `{process}` itself can change it",
        advice="send it a message, and let its handler change it",
        note="a process changes only its own variables and those declared `shared`",
    )
