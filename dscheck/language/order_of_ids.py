"""Finds out why a process set has to be `ordered`, by checking the spec without that word."""

from dataclasses import replace

from dscheck.base.diagnostics import Severity, SpecError
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.analysis import analyse
from dscheck.language.checked import CheckedSpec, walk_with_callees


def why_ordered(checked: CheckedSpec, process: str) -> str:
    """Name the first expression that requires a process set to be `ordered`."""
    result = without_order(checked, process)
    if isinstance(result, CheckedSpec):
        return ", but nothing needs the order: remove `ordered`"
    return (
        f": `{checked.source.words(result)}` in line {checked.source.line_of(result)} needs the order. "
        f"`one p in {process}` and `choose` single out a process without an order"
    )


def without_order(checked: CheckedSpec, process: str, *, breaks_ties: bool = False) -> CheckedSpec | Span:
    """Return the spec in which a process set is not `ordered`, or the first place that needs the order.

    With `breaks_ties`, an ID that follows a timestamp may still be compared, as in `(s, p) < (t, q)`.
    """
    declarations = tuple(
        replace(declaration, modifiers=tuple(word for word in declaration.modifiers if word != "ordered"))
        if isinstance(declaration, syntax.Process) and declaration.name.name == process
        else declaration
        for declaration in checked.spec.declarations
    )
    spec = replace(checked.spec, declarations=declarations)
    try:
        unordered = analyse(checked.source, spec, tie_breaker=process if breaks_ties else "")
    except SpecError as error:
        return next(
            diagnostic.span
            for diagnostic in error.diagnostics
            if diagnostic.span and diagnostic.severity is Severity.ERROR
        )
    changed = _open_orders(unordered) - _open_orders(checked)
    return min(changed) if changed else unordered


def _open_orders(checked: CheckedSpec) -> set[Span]:
    """Return the places that are valid without an order, but then mean something else or depend on the network."""
    nodes = walk_with_callees(checked.spec, checked.tables)
    ties = {tables.choices[id(node)].span for node, tables in nodes if id(node) in tables.choices}
    return ties | {queued.send for queued in checked.queued_sends}
