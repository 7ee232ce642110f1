"""Typing rules for `a -> b` and `a || b`, and errors for expressions valid only in schedules or timing blocks."""

from typing import assert_never

from dscheck.base.diagnostics import Fix, Label
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.checked import EventMeaning
from dscheck.language.findings import quoted_names
from dscheck.language.keywords import FUNCTIONS
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import walk
from dscheck.language.typechecking.expectations import infer_unwrapped, report_mismatch
from dscheck.language.typechecking.type_rules import fits
from dscheck.language.types import Bool, Id, Type, Unknown

LOGICAL_OPERATORS = {"->": "implies", "||": "or"}
"""The logical operator that each event operator denotes in other languages."""

DESCRIPTIONS = {"->": "means that one event happened before another", "||": "means that two events are concurrent"}


def infer_event_order(ctx: Context, node: syntax.EventOrder) -> Type:
    """Check `enter(p) -> leave(q)` and resolve its events."""
    operands = (node.left, node.right)
    non_events = [operand for operand in operands if not _looks_like_event(ctx, operand)]
    if len(non_events) == 2 or (non_events and not any(_is_emitted(ctx, operand) for operand in operands)):
        _report_other_operator(ctx, node)
    elif ctx.scope.kind not in ("property", "step", "bound"):
        ctx.findings.error(
            "DS0781",
            f"`{node.operator}` is allowed only in properties",
            node.span,
            "a process cannot observe the global order of events",
            advice="declare `clock vector`, and compare two values of `now` with `<`",
        )
    else:
        for operand in operands:
            if operand in non_events:
                _report_no_event(ctx, operand)
            else:
                _infer_event(ctx, operand)
    return Bool()


def refuse_outside_blocks(ctx: Context, node: syntax.Placeholder | syntax.EventQuantifier) -> Type:
    """Report an expression that is valid only in a schedule or timing block."""
    match node:
        case syntax.Placeholder():
            what = "`?`"
            label = "not a value"
            where = "the `expect` of a `schedule`"
            advice = "an optional type is written `Node?`, and its empty value is `none`"
        case syntax.EventQuantifier(kind, names):
            what = f"`{kind} {', '.join(name.name for name in names)}:` without a set"
            label = "the set is missing"
            where = "a `schedule`"
            advice = f"name a set: `{kind} {names[0].name} in Node: …`"
        case _:
            assert_never(node)
    ctx.findings.error("DS0783", f"{what} is allowed only in {where}", node.span, label, advice=advice)
    return Unknown()


# --- Resolving events ---


def _label_of(node: syntax.Expression) -> syntax.Identifier | None:
    """The label in `enter(p)` and `enter`."""
    match node:
        case syntax.Call(function):
            return function
        case syntax.Name(name):
            return syntax.Identifier(name, span=node.span)
        case _:
            return None


def _emitters(ctx: Context, label: str) -> list[str]:
    """The processes that emit events of this label, in the order of declaration."""
    return [process for process in ctx.declarations.processes if (process, label) in ctx.usage.events]


def _is_emitted(ctx: Context, node: syntax.Expression) -> bool:
    """Return whether any body emits the label. Searches the syntax too, since some bodies are not yet checked."""
    label = _label_of(node)
    if label is None or _emitters(ctx, label.name):
        return label is not None
    bodies = tuple(process.declaration for process in ctx.declarations.processes.values())
    return any(isinstance(node, syntax.EmitEvent) and node.label.name == label.name for node in walk(bodies))


def _looks_like_event(ctx: Context, node: syntax.Expression) -> bool:
    """Return whether `node` is an event, or a call to an unknown name that is probably a misspelt label."""
    if _is_emitted(ctx, node):
        return True
    known = ctx.declarations
    taken = FUNCTIONS | known.functions.keys() | known.records.keys()
    return isinstance(node, syntax.Call) and len(node.arguments) == 1 and node.function.name not in taken


def _infer_event(ctx: Context, node: syntax.Expression) -> None:
    label = _label_of(node)
    assert label is not None, "the caller has checked that this looks like an event"
    emitters = _emitters(ctx, label.name)
    if not emitters:
        ctx.findings.unknown(
            "DS0782",
            f"no process emits `{label.name}`",
            label.name,
            label.span,
            [known for _, known in ctx.usage.events],
            "not a label of any event",
            advice=f"write `event {label.name}` in the body whose step it labels",
        )
        return
    if isinstance(node, syntax.Name):
        _infer_bare(ctx, node, emitters)
        return
    assert isinstance(node, syntax.Call)
    if len(node.arguments) != 1:
        _report_process(ctx, node.span, label.name, emitters, f"`{label.name}` takes one process")
        return
    process = _process_of(ctx, node.arguments[0], emitters)
    if process in emitters:
        ctx.tables.event[id(node)] = EventMeaning(process, label.name)
    elif process:
        places = tuple(
            Label(ctx.usage.events[process, label.name], f"`{process}` emits it here") for process in emitters
        )
        _report_process(ctx, node.span, label.name, emitters, f"`{process}` never emits it", places)


def _process_of(ctx: Context, node: syntax.Expression, emitters: list[str]) -> str:
    """Return the process set of an event's argument, or an empty string after reporting an error."""
    actual = infer_unwrapped(ctx, node)
    if isinstance(actual, Id):
        return actual.process
    if isinstance(actual, Unknown):
        return ""
    numbered = [process for process in emitters if fits(actual, Id(process), ctx.declarations.ordered)]
    if len(numbered) != 1:
        report_mismatch(ctx, node, actual, Id(emitters[0]))
        return ""
    return numbered[0]


def _infer_bare(ctx: Context, node: syntax.Name, emitters: list[str]) -> None:
    """Resolve a label without an argument, which must be emitted by exactly one singleton."""
    first = ctx.declarations.processes[emitters[0]]
    if len(emitters) == 1 and first.singleton:
        ctx.tables.event[id(node)] = EventMeaning(first.name, node.name)
        return
    why = f"{' and '.join(f'`{process}`' for process in emitters)} emit{'s' if len(emitters) == 1 else ''} it"
    _report_process(ctx, node.span, node.name, emitters, why)


# --- Errors ---


def _report_other_operator(ctx: Context, node: syntax.EventOrder) -> None:
    word = LOGICAL_OPERATORS[node.operator]
    start = ctx.source.text.index(node.operator, node.left.span.end)
    sign = Span(start, start + len(node.operator))
    ctx.findings.error(
        "DS0780",
        f"write `{word}` instead of `{node.operator}`",
        sign,
        f"`{node.operator}` {DESCRIPTIONS[node.operator]}",
        advice=f"combine Booleans with `{word}`",
        note=f"with `event enter` in a body, a property can use `enter(p) {node.operator} enter(q)`",
        fix=Fix(sign, word, f"write `{word}`"),
    )


def _report_no_event(ctx: Context, node: syntax.Expression) -> None:
    labels = sorted({label for _, label in ctx.usage.events})
    ctx.findings.error(
        "DS0782",
        f"`{ctx.text(node)}` is not an event",
        node.span,
        "an event is needed on both sides",
        advice=f"the labels are {quoted_names(labels)}; write `{labels[0]}(p)`",
    )


def _report_process(
    ctx: Context, span: Span, label: str, emitters: list[str], why: str, places: tuple[Label, ...] = ()
) -> None:
    info = ctx.declarations.processes[emitters[0]]
    example = f"`{label}({info.name})`" if info.singleton else f"`{label}(p)` for a `{info.name}` p"
    ctx.findings.error(
        "DS0784",
        f"the event `{label}` needs a process that emits it",
        span,
        why,
        related=places,
        advice=f"write {example}",
    )
