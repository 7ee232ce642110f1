"""Checks the name and the index by which a statement, a handler or `running` refers to a timer."""

from dscheck.base.diagnostics import Label
from dscheck.language import syntax
from dscheck.language.checked import ProcessInfo
from dscheck.language.scopes import Context
from dscheck.language.typechecking.expectations import check
from dscheck.language.types import Type, Unknown


def timer_index_type(ctx: Context, process: ProcessInfo, name: syntax.Identifier, index: syntax.Node | None) -> Type:
    """Return the index type of a timer, and report an error unless it has an index exactly if it is declared so."""
    declared = process.timers[name.name]
    if (index is None) != (declared.index is None):
        if declared.index is None:
            message, advice = "has no index", f"remove the index, or declare `timer {name.name}[Peer]`"
        else:
            message = f"has one entry for each of `{ctx.source.words(declared.index.span)}`, and needs an index"
            advice = f"write `{name.name}[i]`; a `for` loop or a quantifier covers all entries"
        related = (Label(declared.name.span, "declared here"),)
        span = (index or name).span
        ctx.findings.error("DS0207", f"the timer `{name.name}` {message}", span, "", related=related, advice=advice)
    return ctx.types.timer_indices.get((process.name, name.name), Unknown())


def check_timer_index(
    ctx: Context, process: ProcessInfo, name: syntax.Identifier, index: syntax.Expression | None
) -> None:
    """Check the index with which a statement or `running` names a timer."""
    wanted = timer_index_type(ctx, process, name, index)
    if index is not None:
        check(ctx, index, wanted)


def report_no_timer(ctx: Context, name: syntax.Identifier, process: ProcessInfo) -> None:
    """Report that `process` has no timer called `name`."""
    ctx.findings.unknown(
        "DS0207",
        f"`{process.name}` has no timer `{name.name}`",
        name.name,
        name.span,
        process.timers,
        related=(Label(process.declaration.name.span, f"`{process.name}` is declared here"),),
        advice=f"declare it in the process: `timer {name.name}`",
    )
