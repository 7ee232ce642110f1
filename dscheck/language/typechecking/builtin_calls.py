"""Typing rules for calls to built-in functions."""

from dataclasses import replace
from typing import Literal

from dscheck.base.diagnostics import Label
from dscheck.base.wording import counted
from dscheck.language import syntax
from dscheck.language.builtins import BUILTINS, Builtin
from dscheck.language.checked import BuiltinMeaning, CounterMeaning
from dscheck.language.named_fields import has_named
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import has_key
from dscheck.language.typechecking.comparisons import check_ordered, share_enum_order
from dscheck.language.typechecking.derived_forms import (
    infer_absolute_value,
    infer_as,
    infer_map_function,
    infer_on_keys,
    infer_with_default,
)
from dscheck.language.typechecking.expectations import (
    check,
    infer_unwrapped,
    refuse_order,
    report_wrong_type,
    warn_about_merged_values,
)
from dscheck.language.typechecking.temporal import check_enabled
from dscheck.language.typechecking.timers import check_timer_index, report_no_timer
from dscheck.language.typechecking.type_rules import element_of, join, phrase
from dscheck.language.types import Bool, Difference, DistinctValues, Id, Int, List, Map, Set, Type, Unknown, Unordered

WHERE = {
    "state": "bodies and properties",
    "handler": "handlers and properties",
    "property": "properties",
    "step": "`step` properties",
    "bound": "`bound` and `mean` properties",
}


def infer_builtin(ctx: Context, node: syntax.Call, expected: Type | None) -> Type:
    """The type of a call of one of `BUILTINS`."""
    builtin = BUILTINS[node.function.name]
    if not _check_allowed_here(ctx, node, builtin):
        return Unknown()
    if builtin.name == "next" and node.arguments and isinstance(node.arguments[0], syntax.LazyGenerator):
        from dscheck.language.typechecking.first_match import infer_first_match

        return infer_first_match(ctx, node, node.arguments[0], expected)
    if len(node.arguments) < builtin.min_arguments or (
        builtin.max_arguments is not None and len(node.arguments) > builtin.max_arguments
    ):
        for argument in node.arguments:
            if builtin.where != "bound" and builtin.name not in {"running", "signed", "said", "enabled"}:
                ctx.infer(argument)
        ctx.findings.error(
            "DS0309",
            f"`{builtin.name}` takes {counted(builtin.min_arguments, 'argument')}, but got {len(node.arguments)}",
            node.function.span,
            builtin.description,
            advice=f"write `{builtin.signature}`",
        )
        return Unknown()
    if builtin.where != "bound" and builtin.name != "running":  # counters and timers are resolved below
        ctx.tables.call[id(node)] = BuiltinMeaning(builtin.name)
    match builtin.name:
        case "range" | "reversed" | "enumerate" | "zip":
            from dscheck.language.typechecking.sequences import infer_sequence

            return infer_sequence(ctx, node, expected)
        case _ if builtin.is_python:
            from dscheck.language.typechecking.conversions import infer_conversion

            return infer_conversion(ctx, node, expected)
        case "len" | "sum" | "tail":
            return _of_collection(ctx, node)
        case "abs":
            return infer_absolute_value(ctx, node)
        case "subsets":
            return Set(check(ctx, node.arguments[0], Set(Unknown())))
        case "get" | "keys" | "values":
            return infer_map_function(ctx, node, expected)
        case "sorted":
            from dscheck.language.typechecking.sorting import infer_sorted

            return infer_sorted(ctx, node)
        case "min" | "max" if has_key(node):
            from dscheck.language.typechecking.sorting import infer_best

            return infer_best(ctx, node, expected)
        case "min" | "max" if isinstance(node.arguments[-1], syntax.NamedArgument):
            return infer_with_default(ctx, node, node.arguments[-1], expected)
        case "min" | "max":
            return _infer_min_max(ctx, node)
        case "next" | "previous":
            return _neighbour(ctx, node)
        case "crashed" | "linked" | "up" | "paused":
            for argument in node.arguments:
                _process_of(ctx, argument)
            return Bool()
        case "honest":
            return _honest(ctx, node.arguments[0])
        case "signed" | "said":
            _signed(ctx, node)
            return Bool()
        case "running":
            return _running(ctx, node)
        case "enabled":
            _enabled(ctx, node)
            return Bool()
        case "old":
            return ctx.at(replace(ctx.scope, kind="property")).infer(node.arguments[0], expected)
        case "fired":
            _fired(ctx, node)
            return Int()
        case "sent" | "delivered":
            _messages(ctx, node)
            return Int()
        case _:
            raise AssertionError(f"the built-in `{builtin.name}` has no typing rule")


def _check_allowed_here(ctx: Context, node: syntax.Call, builtin: Builtin) -> bool:
    scope = ctx.scope
    allowed = {
        "anywhere": True,
        "state": scope.kind not in ("constant", "initial"),
        "handler": scope.body == "handler" or scope.sees_everything,
        "property": scope.sees_everything,
        "step": scope.kind == "step",
        "bound": scope.kind == "bound",
    }[builtin.where]
    if allowed:
        return True
    related = () if ctx.call is None else (Label(ctx.call, "called from here"),)
    match builtin.name:
        case "up":
            code = "DS0212"
            advice = "in a body, use the failure detector `crashed(p)`"
        case "paused":
            code = "DS0212"
            advice = "a process cannot observe a pause; use a timer, or test `paused(p)` in a property"
        case "honest":
            code = "DS0212"
            advice = "a process cannot know who is Byzantine; wait for a quorum: `on 2 * F + 1 M:`"
        case "signed" | "said":
            code = "DS0212"
            advice = "check the certificate in a handler: `on M(v, by) when signed(Vote(v), by):`"
        case "enabled":
            code = "DS0212"
            advice = "write the condition of the action, or share it through a function"
        case "old" if ctx.results is not None:
            code = "DS0415"
            advice = "a function with statements reads one state; call it as `old(f(…))`, or pass it the old value"
        case "old":
            code = "DS0415"
            advice = "declare `step NAME: …` to compare the states before and after a step"
        case "sent" | "delivered" | "fired":
            code = "DS0414"
            advice = "use a `bound` or `mean` property, or keep a count in a `ghost var`"
        case _:
            code = "DS0212"
            advice = "there is no state yet; move the call into a body or property"
    ctx.findings.error(
        code,
        f"`{builtin.name}` is allowed only in {WHERE[builtin.where]}",
        node.span,
        builtin.description,
        related=related,
        advice=advice,
    )
    return False


def _of_collection(ctx: Context, node: syntax.Call) -> Type:
    """The type of `len(s)`, `sum(s)` and `tail(l)`."""
    (collection,) = node.arguments
    if node.function.name != "tail":
        ctx.tables.discard_order(collection)
    if node.function.name == "sum":
        ctx.tables.count_repetitions(collection)
    actual = infer_unwrapped(ctx, collection)
    element = element_of(actual)
    text = ctx.text(collection)
    match node.function.name:
        case "len":
            message = f"`{text}` has no size"
            advice = "`len` takes a set, a map or a list"
            fits = element is not None
            is_count = not isinstance(node, syntax.BuiltinCall) and id(node) not in ctx.tables.agreements
            if isinstance(actual, DistinctValues) and is_count:
                warn_about_merged_values(ctx, collection)
        case "sum" if isinstance(actual, Set | List) and element == Bool():
            name = ctx.fresh_name("term", node)
            is_true = syntax.Name(name, span=collection.span)
            count = syntax.Count((syntax.Binder(syntax.Identifier(name), collection),), is_true, span=node.span)
            return infer_as(ctx, node, count)
        case "sum":
            message = "`sum` needs a set or list of numbers"
            advice = "write `sum(e for x in s)`"
            fits = isinstance(actual, Set | List) and isinstance(element, Int | Unknown)
        case _ if isinstance(actual, Unordered):
            return refuse_order(ctx, collection, "`tail`")
        case _:
            message = f"`{text}` has no first element"
            advice = "`tail` takes a list"
            fits = isinstance(actual, List)
    if not fits:
        report_wrong_type(ctx, "DS0310", message, collection, actual, advice)
    return Int() if node.function.name != "tail" else actual if fits else Unknown()


def _infer_min_max(ctx: Context, node: syntax.Call) -> Type:
    name = node.function.name
    first = node.arguments[0]
    if len(node.arguments) == 1:
        ctx.tables.discard_order(first)
    actual = infer_unwrapped(ctx, first)
    if len(node.arguments) == 1:
        element = element_of(actual) if isinstance(actual, Set | List | Map | Unknown) else None
        if element is None:
            advice = f"write `{name}(a, b)`, or `{name}(e for x in s)`"
            report_wrong_type(ctx, "DS0310", f"`{name}` with one argument needs a set or a list", first, actual, advice)
            return Unknown()
        if not check_ordered(ctx, first, element, f"`{name}` compares"):
            return Unknown()
        return infer_on_keys(ctx, node) if isinstance(actual, Map) else element
    others = [infer_unwrapped(ctx, argument) for argument in node.arguments[1:]]
    actual, *others = share_enum_order(ctx, node.arguments, [actual, *others])
    if [one for one in (actual, *others) if one != Int()] == [Difference()]:
        return Difference()
    if not check_ordered(ctx, first, actual, f"`{name}` compares"):
        return Unknown()
    joined = actual
    for argument, other in zip(node.arguments[1:], others, strict=True):
        if not check_ordered(ctx, argument, other, f"`{name}` compares"):
            return Unknown()
        wider = join(joined, other, ctx.declarations.ordered)
        if wider is None:
            ctx.findings.error(
                "DS0303",
                f"`{name}` compares values of different types",
                argument.span,
                f"this is {phrase(other)}, but the earlier arguments are each {phrase(joined)}",
            )
            return Unknown()
        joined = wider
    return joined


def _process_of(ctx: Context, node: syntax.Expression) -> str | None:
    """Check that `node` is a process ID and return its process. Return None after reporting an error."""
    actual = infer_unwrapped(ctx, node)
    if isinstance(actual, Id):
        return actual.process
    text = ctx.text(node)
    advice = ""
    if isinstance(actual, Set):
        advice = f"test each member: `all(… for p in {text})`"
    elif isinstance(actual, Int) and ctx.declarations.ordered:
        whose = (f"`{process}[{text}]`" for process in sorted(ctx.declarations.ordered))
        advice = f"convert the number to an ID: {' or '.join(whose)}"
    message = f"`{text}` is {phrase(actual)}, but a process ID is needed here"
    report_wrong_type(ctx, "DS0301", message, node, actual, advice)
    return None


def _honest(ctx: Context, argument: syntax.Expression) -> Type:
    actual = infer_unwrapped(ctx, argument)
    if isinstance(actual, Set) and isinstance(actual.element, Id):
        return actual
    return Bool() if _process_of(ctx, argument) else Unknown()


def _signed(ctx: Context, node: syntax.Call) -> None:
    claim, signer = node.arguments
    _process_of(ctx, signer)
    name, given = (claim.function.name, claim.arguments) if isinstance(claim, syntax.Call) else (ctx.text(claim), ())
    known = ctx.declarations.messages
    if name not in known:
        ctx.findings.unknown("DS0206", f"`{name}` is not a message, so it cannot be signed", name, claim.span, known)
        return
    if has_named(given):  # They remain only if they have an error of their own.
        return
    fields = [field.name.name for field in known[name].fields]
    if len(given) != len(fields):
        message = f"`{name}` takes {counted(len(fields), 'argument')}, but got {len(given)}"
        ctx.findings.error(
            "DS0309",
            message,
            claim.span,
            "a signature covers all fields",
            advice=f"write `{name}({', '.join(fields)})`",
        )
    for value, wanted in zip(given, ctx.types.messages[name], strict=False):
        check(ctx, value, wanted)
    if node.function.name == "signed":
        ctx.usage.signed.add(name)
    ctx.tables.call[id(node)] = BuiltinMeaning(node.function.name, message=name)


def _neighbour(ctx: Context, node: syntax.Call) -> Type:
    name = node.function.name
    process = _process_of(ctx, node.arguments[0])
    if process is None:
        return Unknown()
    info = ctx.declarations.processes[process]
    if not (info.ring or info.ordered):
        ctx.findings.error(
            "DS0320",
            f"`{name}` is not defined for `{process}`",
            node.span,
            f"`{process}` is neither a ring nor ordered",
            related=(Label(info.declaration.name.span, "declared here"),),
            advice="a singleton has no neighbours" if info.singleton else f"declare `process {process}[…] ring`",
        )
    return Id(process)


def _running(ctx: Context, node: syntax.Call) -> Type:
    argument, index = syntax.timer_and_index(node.arguments[0])
    own = ctx.process() if ctx.scope.sees_own else None
    match argument:
        case syntax.Name(name) if own is not None and name in own.timers:
            check_timer_index(ctx, own, syntax.Identifier(name, span=argument.span), index)
            ctx.tables.call[id(node)] = BuiltinMeaning("running", (own.name, name))
        case syntax.Attribute(base, timer):
            process = _process_of(ctx, base)
            if process is None:
                return Bool()
            info = ctx.declarations.processes[process]
            if timer.name not in info.timers:
                _report_timer(ctx, timer, process)
            elif not ctx.scope.sees_everything and not (ctx.is_self(base) and process == ctx.scope.process):
                ctx.findings.error(
                    "DS0210",
                    f"the timer `{ctx.text(argument)}` belongs to another process",
                    argument.span,
                    "a body sees only its own process",
                    related=(Label(info.timers[timer.name].name.span, f"a timer of `{process}`"),),
                    advice="send the information in a message; only properties can read other processes",
                )
            else:
                check_timer_index(ctx, info, timer, index)
                ctx.tables.call[id(node)] = BuiltinMeaning("running", (process, timer.name))
        case syntax.Name(name):
            _report_timer(ctx, syntax.Identifier(name, span=argument.span), own.name if own is not None else None)
        case _:
            ctx.findings.error(
                "DS0207",
                "`running` takes the name of a timer",
                argument.span,
                "not a timer",
                advice="write `running(t)` in a body, `running(p.t)` in a property",
            )
    return Bool()


def _enabled(ctx: Context, node: syntax.Call) -> None:
    match node.arguments[0]:
        case syntax.Attribute(base, name) | syntax.MemberCall(syntax.Attribute(base, name)):
            if process := _process_of(ctx, base):
                check_enabled(ctx, node, process, name)
        case other:
            advice = "write `enabled(p.serve)`, or `enabled(p.serve(x))` for given arguments"
            ctx.findings.error(
                "DS0428", "`enabled` takes an action of a process", other.span, "not an action", advice=advice
            )


def _report_timer(ctx: Context, name: syntax.Identifier, process: str | None) -> None:
    """Report an unknown timer. `process` is None for an unqualified name outside a process."""
    infos = ctx.declarations.processes
    if process is not None:
        report_no_timer(ctx, name, infos[process])
        return
    owners = [info.name for info in infos.values() if name.name in info.timers]
    ctx.findings.error(
        "DS0207",
        f"the timer `{name.name}` must be qualified with a process" if owners else f"there is no timer `{name.name}`",
        name.span,
        "the process is missing" if owners else "not declared",
        advice=f"write `running(p.{name.name})` with `p in {owners[0]}`" if owners else "",
    )


def _messages(ctx: Context, node: syntax.Call) -> None:
    names: list[str] = []
    for argument in node.arguments:
        if isinstance(argument, syntax.Name) and argument.name in ctx.declarations.messages:
            names.append(argument.name)
            continue
        text = ctx.text(argument)
        message = f"`{node.function.name}` counts messages, but `{text}` is not a message"
        known = ctx.declarations.messages if isinstance(argument, syntax.Name) else ()
        ctx.findings.unknown("DS0206", message, text, argument.span, known, "not a message")
    kind: Literal["sent", "delivered"] = "sent" if node.function.name == "sent" else "delivered"
    ctx.tables.call[id(node)] = CounterMeaning(kind, tuple(names))


def _fired(ctx: Context, node: syntax.Call) -> None:
    argument = node.arguments[0]
    infos = ctx.declarations.processes
    match argument:
        case syntax.Name(name):
            owners = [info.name for info in infos.values() if name in info.actions]
        case syntax.Attribute(syntax.Name(process), action):
            name = action.name
            owners = [process] if process in infos and name in infos[process].actions else []
        case _:
            name = ctx.text(argument)
            owners = []
    if len(owners) == 1:
        ctx.tables.call[id(node)] = CounterMeaning("fired", action=(owners[0], name))
    elif owners:
        ctx.findings.error(
            "DS0208",
            f"several processes have an action `{name}`",
            argument.span,
            "ambiguous action name",
            related=tuple(
                Label(infos[process].actions[name].name.span, f"an action of `{process}`") for process in owners
            ),
            advice=f"write `fired({owners[0]}.{name})`",
        )
    else:
        actions = [action for info in infos.values() for action in info.actions]
        ctx.findings.unknown("DS0208", f"there is no action `{name}`", name, argument.span, actions)
