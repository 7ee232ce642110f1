"""Type-checks the contents of declarations: initial values, action and handler bodies, and properties."""

from dataclasses import replace

from dscheck.base.diagnostics import Fix, Label
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.checked import ProcessInfo, Tables
from dscheck.language.findings import Findings
from dscheck.language.keywords import PYTHON_VALUES
from dscheck.language.message_flow import Sends, sender_type
from dscheck.language.omitted_features import FIELD_IN_GUARD
from dscheck.language.restrictions import check_guards_first
from dscheck.language.scopes import COMPOUND_CONSTANT, PROPERTY, Context, Scope
from dscheck.language.syntax.traversal import is_temporal, walk
from dscheck.language.typechecking.calls import check_count, expand_with
from dscheck.language.typechecking.expectations import bind_all, check, check_condition
from dscheck.language.typechecking.referenced_specs import check_refines
from dscheck.language.typechecking.statements import check_body, report_unknown_message, timer_owner
from dscheck.language.typechecking.temporal import check_leads_to, check_temporal_property
from dscheck.language.typechecking.timers import timer_index_type
from dscheck.language.types import Int, Map, Set, Type, Unknown


def check_bodies(ctx: Context, sends: Sends, *, last: bool) -> None:
    """Check all initial values and process bodies.

    Args:
        ctx: The top-level context.
        sends: The sends found so far, which determine the types of senders.
        last: Whether `sends` is complete.
    """
    _check_defaults(ctx.at(COMPOUND_CONSTANT))
    for name, variable in ctx.declarations.shared.items():
        _check_initial(ctx.at(Scope("initial")), variable, "", name)
    for process in ctx.declarations.processes.values():
        for condition in process.declaration.conditions:
            _check_variant_condition(ctx, process, condition)
        for name, variable in process.variables.items():
            _check_initial(ctx.at(Scope("initial", process.name)), variable, process.name, name)
        for action in process.actions.values():
            scope = ctx.at(Scope("body", process.name, body="action"))
            _check_step(bind_all(scope, action.parameters, what="a parameter"), action.when, action.body)
        for handler in process.handlers:
            _check_handler(ctx, process, handler, sends, last=last)
        for timeout in process.timeouts:
            scope = ctx.at(Scope("body", process.name, body="timeout"))
            index_type: Type = Unknown()
            if timer_owner(scope, timeout.timer):
                index_type = timer_index_type(scope, process, timeout.timer, timeout.index)
            if timeout.index is not None:
                scope = scope.bind(timeout.index, index_type, "the index of the timer")
            _check_step(scope, timeout.when, timeout.body)
        for hook in process.hooks.values():
            _check_step(ctx.at(Scope("body", process.name, body=hook.event)), None, hook.body)


def _check_variant_condition(ctx: Context, process: ProcessInfo, condition: syntax.Expression) -> None:
    """Check that the condition of an `if` around members is constant."""
    as_constant, as_guard = Findings(), Findings()
    check_condition(replace(ctx, findings=as_constant, scope=COMPOUND_CONSTANT), condition)
    if as_constant.errors():
        scope = Scope("body", process.name, body="action")
        check_condition(replace(ctx, findings=as_guard, scope=scope, tables=Tables()), condition)
    for error in as_guard.errors():
        ctx.findings.add(error)
    if as_constant.errors() and not as_guard.errors():
        message = "the condition of an `if` around actions or handlers can read only constants"
        advice = "put it into the `when` of each action or handler, or into an `if` in its body"
        ctx.findings.error("DS0446", message, condition.span, "not constant", advice=advice)


def _check_defaults(ctx: Context) -> None:
    """Check that the default of each field is a constant of the field's type."""
    declared = [(node.fields, ctx.types.records[name]) for name, node in ctx.declarations.records.items()]
    declared += [(node.fields, ctx.types.messages[name]) for name, node in ctx.declarations.messages.items()]
    for fields, types in declared:
        for field, wanted in zip(fields, types, strict=True):
            if field.default is not None:
                check(ctx, field.default, wanted, Label(field.name.span, f"`{field.name.name}` is declared here"))


def _check_initial(ctx: Context, variable: syntax.Variable, process: str, name: str) -> None:
    wanted = ctx.types.variables.get((process, name), Unknown())
    because = Label(variable.name.span, f"`{name}` is declared here")
    check(ctx, variable.initial, Set(wanted) if variable.several else wanted, because)


def _check_step(ctx: Context, when: syntax.Expression | None, body: syntax.Block) -> None:
    if when is not None:
        check_condition(ctx, when)
    check_body(ctx, body)
    check_guards_first(ctx, body, ctx.declarations.helpers[ctx.scope.process])


def _check_handler(ctx: Context, process: ProcessInfo, handler: syntax.Handler, sends: Sends, *, last: bool) -> None:
    inner = ctx.at(Scope("body", process.name, body="handler"))
    message = ctx.declarations.messages.get(handler.message.name)
    types = ctx.types.messages.get(handler.message.name, ())
    if message is None:
        report_unknown_message(inner, handler.message)
    else:
        fields = [field.name.name for field in message.fields]
        check_count(inner, handler.message, len(handler.parameters), fields, message.name.span)
        _warn_about_misplaced_field(ctx, handler, fields)
    sender: Type = Unknown()
    names_process = handler.sender is not None and handler.sender.name in ctx.declarations.processes
    if (handler.sender or handler.threshold) and not names_process:
        sender = sender_type(inner, handler, process, sends, last=last)
    if handler.threshold is not None:
        check(inner, handler.threshold, Int())
    elif handler.varying:
        advice = f"remove `each`, or wait for a quorum: `on QUORUM {handler.message.name}(…)`"
        text = "`each` is allowed only in a quorum handler"
        ctx.findings.error(
            "DS0317", text, handler.varying[0].span, "this handler receives a single message", advice=advice
        )
    for position, parameter in enumerate(handler.parameters):
        a_type = types[position] if position < len(types) else Unknown()
        if handler.threshold is not None and parameter in handler.varying:
            a_type = Map(sender, a_type)
        is_variable = parameter.name in process.variables
        inner = inner.bind(parameter, a_type, "a field of the message", "" if is_variable else FIELD_IN_GUARD)
        _warn_about_python_value(ctx, parameter)
    if handler.sender is not None and names_process:
        name = "q" if handler.threshold is None else "Q"
        senders = (handler.sender_process or handler.sender).name
        advice = f"write `from {name} in {senders}`; `{name}` is then who sent it, and `{senders}` the whole set"
        text = f"`{handler.sender.name}` would shadow a process of the same name"
        ctx.findings.error("DS0203", text, handler.sender.span, "this cannot also name the sender", advice=advice)
    elif handler.sender is not None and handler.threshold is not None:
        inner = inner.bind(handler.sender, Set(sender), "the senders of the quorum")
    elif handler.sender is not None:
        inner = inner.bind(handler.sender, sender, "the sender of the message")
    _check_step(inner, handler.when, handler.body)


def _warn_about_misplaced_field(ctx: Context, handler: syntax.Handler, fields: list[str]) -> None:
    """Warn about `on Put(value, key)` for `message Put(key: …, value: …)`."""
    for parameter, field in zip(handler.parameters, fields, strict=False):
        if parameter.name != field and parameter.name in fields:
            ctx.findings.warning(
                "DS0430",
                f"`{parameter.name}` is bound to the field `{field}`, not to the field `{parameter.name}`",
                parameter.span,
                "a handler binds fields by position",
                advice=f"follow the order of `{handler.message.name}({', '.join(fields)})`, or choose another name",
            )
            return


def _warn_about_python_value(ctx: Context, field: syntax.Identifier) -> None:
    """Warn about `on Vote(True)` in a spec where that binds a name."""
    if value := PYTHON_VALUES.get(field.name):
        ctx.findings.warning(
            "DS0429",
            f"`{field.name}` is a new name here, so it matches every value",
            field.span,
            "this does not test the field",
            advice=f"write `{value}`",
            fix=Fix(field.span, value, f"write `{value}`"),
        )


def check_uncalled(ctx: Context) -> None:
    """Check functions and helpers that are never called, using arguments of unknown type.

    Must run after `check_properties`, since properties may call functions too.
    """
    aside = replace(ctx, tables=Tables(), usage=replace(ctx.usage, sends={}, events={}, called=set(), queued_sends=[]))
    for (process, name), declared in ctx.declarations.called.items():
        if (process, name) not in ctx.usage.called | aside.usage.called:
            scope = Scope("body", process, body="handler") if process else PROPERTY
            scope = replace(scope, yields_key=True)  # It may be meant for one.
            expand_with(aside.at(scope), declared, tuple(Unknown() for _ in declared.parameters), declared.name.span)


def _report_temporal_invariant(ctx: Context, node: syntax.Invariant) -> None:
    """Advise the property that also applies in every state. A bare `progress` would test only the first one."""
    operator = next(part for part in walk(node.condition) if isinstance(part, syntax.Temporal))
    keyword = Span(node.span.start, node.span.start + len("invariant"))
    ctx.findings.error(
        "DS0427",
        f"the temporal operator `{operator.operator}` is not allowed in an invariant",
        operator.span,
        "a value of a single state is needed",
        advice=f"write `progress {node.name.name}: always (…)` around the whole formula",
        fix=Fix(keyword, "always", "write `always` instead of `invariant`"),
    )


def check_properties(ctx: Context) -> None:
    """Check all properties and the `final` condition."""
    for node in ctx.declarations.properties.values():
        match node:
            case syntax.Invariant(_, condition) if is_temporal(condition):
                _report_temporal_invariant(ctx, node)
            case syntax.Chance(_, syntax.Temporal("eventually", (goal,)) as condition):
                word = Span(condition.span.start, condition.span.start + len("eventually"))
                message = "`chance` already asks whether its condition eventually holds"
                fix = Fix(Span(word.start, word.end + ctx.source.text.startswith(" ", word.end)), "", "remove it")
                ctx.findings.error("DS0427", message, word, "not needed", advice="remove `eventually`", fix=fix)
                check_condition(ctx.at(PROPERTY), goal)
            case syntax.Invariant(_, condition) | syntax.Reachable(_, condition) | syntax.Chance(_, condition):
                check_condition(ctx.at(PROPERTY), condition)
            case syntax.StepProperty(_, condition):
                check_condition(ctx.at(replace(PROPERTY, kind="step")), condition)
            case syntax.Refines():
                check_refines(ctx.at(PROPERTY), node)
            case syntax.Linearizable():
                from dscheck.language.typechecking.operations import check_linearizable

                check_linearizable(ctx, node)
            case syntax.Bound():
                from dscheck.language.typechecking.bounds import check_bound

                check_bound(ctx.at(replace(PROPERTY, kind="bound")), node)
            case syntax.Mean():
                from dscheck.language.typechecking.bounds import check_mean

                check_mean(ctx.at(replace(PROPERTY, kind="bound")), node)
            case syntax.Progress():
                check_leads_to(ctx.at(PROPERTY), node)
            case syntax.TemporalProperty():
                check_temporal_property(ctx.at(PROPERTY), node)
            case syntax.Eventually(_, binders, _, condition):
                bind_all(ctx.at(PROPERTY), binders, condition, "a parameter")
    if ctx.declarations.final is not None:
        check_condition(ctx.at(PROPERTY), ctx.declarations.final.condition)
