"""Type-checks durations and drifts. Their values depend on the check, so `model/durations.py` validates those."""

from collections.abc import Container

from dscheck.base.diagnostics import Label
from dscheck.language import syntax
from dscheck.language.checked import Tables
from dscheck.language.scopes import CONSTANT, Context
from dscheck.language.syntax.traversal import walk
from dscheck.language.typechecking.exact import check_exact
from dscheck.language.typechecking.expectations import check, check_inferred
from dscheck.language.types import Difference, Int, Time


def duration_bounds(
    duration: syntax.Expression, names: Container[str]
) -> tuple[syntax.Expression, syntax.Expression | None]:
    """Return the least and the greatest value of a duration as written.

    The latter is None for `inf`, unless that is one of the declared `names`.
    """
    if not isinstance(duration, syntax.Interval):
        return duration, duration
    is_unbounded = duration.high == syntax.Name("inf") and "inf" not in names
    return duration.low, None if is_unbounded else duration.high


def start_bounds(duration: syntax.Expression, tables: Tables) -> tuple[syntax.Expression, syntax.Expression | None]:
    """Return the `duration_bounds` in a `start t for e` that has been checked. Only a declared `inf` has a type."""
    is_declared = isinstance(duration, syntax.Interval) and id(duration.high) in tables.type_of
    return duration_bounds(duration, ["inf"] if is_declared else [])


def check_duration(ctx: Context, duration: syntax.Expression) -> None:
    """Check an integer, or a range of integers whose upper bound may be `inf`."""
    process = ctx.process()
    names = {
        *ctx.declarations.constants,
        *ctx.declarations.shared,
        *ctx.locals,
        *(process.variables if process else ()),
    }
    low, high = duration_bounds(duration, names)
    if low == syntax.Name("inf") and "inf" not in names:
        advice = "write `5..inf` for a duration without an upper bound"
        ctx.findings.error(
            "DS0511", "a duration cannot be infinite", low.span, "only an upper bound can", advice=advice
        )
        return
    _check_bound(ctx, low)
    if high is not None and high is not low:
        _check_bound(ctx, high)


def _check_bound(ctx: Context, bound: syntax.Expression) -> None:
    actual = ctx.infer(bound, Int())
    if not isinstance(actual, Difference):
        check_inferred(ctx, bound, actual, Int())
        return
    target = "x"
    match bound:
        case syntax.Binary("-", left, syntax.Name("now")):
            target = ctx.text(left)
    ctx.findings.error(
        "DS0322",
        "a duration cannot be a difference of times",
        bound.span,
        "an int is needed here",
        advice=f"to wait until the clock shows a time, write `start … until {target}`",
        note=(
            "the two differ on a clock with an offset: `until` follows the clock if it stalls, jumps or is set back, "
            "but a sleep for the remaining time does not, and may end when the clock is up to twice the offset away"
        ),
    )


def check_start_duration(ctx: Context, node: syntax.StartTimer) -> None:
    """Check the duration in `start t for e` or the time in `start t until x`, which may depend on the state."""
    process = ctx.declarations.processes[ctx.scope.process]
    if node.until is not None:
        _refuse_after(ctx, process.timers[node.timer.name], node.until)
        if process.physical_clock is None:
            message, advice = "`until` needs a physical clock", f"add `clock physical` to `{process.name}`"
            ctx.findings.error("DS0322", message, node.span, "this process has none", advice=advice)
        else:
            check(ctx, node.until, Time())
    if node.duration is not None:
        check_duration(ctx, node.duration)
        _refuse_after(ctx, process.timers[node.timer.name], node.duration)


def check_declared_durations(ctx: Context) -> None:
    """Check the durations of timers, the drifts of clocks and the deadlines of properties."""
    constant = ctx.at(CONSTANT)
    for process in ctx.declarations.processes.values():
        if process.drift is not None:
            check_exact(constant, process.drift)
        if process.physical_clock and process.physical_clock.offset is not None:
            check(constant, process.physical_clock.offset, Int())
        for timer in process.timers.values():
            if timer.duration is not None:
                check_duration(constant, timer.duration)
                _refuse_after(ctx, timer, timer.duration)
    for item in ctx.declarations.properties.values():
        if isinstance(item, syntax.Progress) and item.within is not None:
            check(constant, item.within, Int())


def note_constants(ctx: Context, value: syntax.Node) -> None:
    """Record the constants in the value of a setting as used."""
    ctx.usage.read.update(("", node.name) for node in walk(value) if isinstance(node, syntax.Name))


def _refuse_after(ctx: Context, timer: syntax.Timer, duration: syntax.Expression) -> None:
    if timer.after is not None:
        ctx.findings.error(
            "DS0511",
            f"the timer `{timer.name.name}` has both a duration and an `after` clause",
            duration.span,
            "this says when it expires",
            related=(Label(timer.after.span, "and so does this"),),
            advice=f"remove `after {timer.after.name}`, or the duration",
        )
