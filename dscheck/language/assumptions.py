"""Validates `assume` declarations: the timer, the condition and the timing block cited as proof."""

from collections.abc import Mapping

from dscheck.base.diagnostics import Label
from dscheck.language import syntax
from dscheck.language.checked import ProcessInfo
from dscheck.language.findings import did_you_mean, quoted_names
from dscheck.language.scopes import Context, Scope
from dscheck.language.typechecking.expectations import check_condition

SWITCH = "assumptions"
"""The setting that enables or disables assumptions."""


def assumption_name(node: syntax.Assume) -> str:
    """Return the assumption's name, which is its timer as written: `lease` or `Lock.lease`."""
    return node.timer.name if node.process is None else f"{node.process.name}.{node.timer.name}"


def owners_of(node: syntax.Assume, processes: Mapping[str, ProcessInfo]) -> list[str]:
    """Return the processes that have the named timer. A valid assumption matches exactly one."""
    owners = [name for name, info in processes.items() if node.timer.name in info.timers]
    return owners if node.process is None else [name for name in owners if name == node.process.name]


def check_assumptions(ctx: Context) -> None:
    """Report errors in `assume` declarations and `assumptions` settings."""
    symbols = ctx.declarations
    seen: dict[tuple[str, str], syntax.Assume] = {}
    for node in symbols.assumes:
        _check_because(ctx, node)
        owners = owners_of(node, symbols.processes)
        if len(owners) != 1:
            _report_timer(ctx, node, owners)
            continue
        if symbols.processes[owners[0]].timers[node.timer.name].index is not None:
            message = f"`assume` does not apply to the indexed timer `{node.timer.name}`"
            advice = "give the timer a duration instead"
            ctx.findings.error("DS0760", message, node.timer.span, "it has several entries", advice=advice)
        _check_names(ctx, node, seen.setdefault((owners[0], node.timer.name), node))
        check_condition(ctx.at(Scope("assumption", owners[0])), node.condition)
    for check in symbols.checks.values():
        for setting in check.settings:
            if [part.name for part in setting.key] == [SWITCH]:
                for one in syntax.each_value(setting):
                    _check_setting(ctx, one)


def _report_timer(ctx: Context, node: syntax.Assume, owners: list[str]) -> None:
    processes = ctx.declarations.processes
    timer = node.timer
    if owners:
        ctx.findings.error(
            "DS0761",
            f"several processes have a timer `{timer.name}`",
            timer.span,
            "ambiguous timer name",
            related=tuple(
                Label(processes[owner].timers[timer.name].name.span, f"declared in `{owner}`") for owner in owners
            ),
            advice=f"write {' or '.join(f'`assume {owner}.{timer.name} waits until …`' for owner in owners)}",
        )
    elif node.process is None or ctx.has_process(node.process):
        chosen = [info for name, info in processes.items() if node.process is None or name == node.process.name]
        timers = [name for info in chosen for name in info.timers]
        whose = "no process has" if node.process is None else f"`{node.process.name}` does not have"
        advice = f"the timers are {quoted_names(timers)}" if timers else "declare it: `timer NAME`"
        message = f"{whose} a timer `{timer.name}`"
        ctx.findings.unknown("DS0760", message, timer.name, timer.span, timers, advice=advice)


def _check_names(ctx: Context, node: syntax.Assume, first: syntax.Assume) -> None:
    """Reject a second assumption about a timer, and a property whose name would clash with it in results."""
    name = assumption_name(node)
    if first is not node:
        ctx.findings.error(
            "DS0765",
            f"the timer `{node.timer.name}` already has an assumption",
            node.timer.span,
            "second assumption",
            related=(Label(first.timer.span, "the first is here"),),
            advice="join the conditions with `and` in one line",
        )
    prop = ctx.declarations.properties.get(name)
    if prop is not None:
        ctx.findings.error(
            "DS0766",
            f"the property `{name}` has the same name as an assumption",
            prop.name.span,
            "results would be ambiguous",
            related=(Label(node.timer.span, "assumed here"),),
            advice="give the property another name",
        )


def _check_because(ctx: Context, node: syntax.Assume) -> None:
    if node.because is None:
        return
    name = node.because.name
    span = node.because.span
    blocks = ctx.declarations.blocks
    block = blocks.get(name)
    if block is None:
        timings = [name for name, block in blocks.items() if isinstance(block, syntax.Timing)]
        advice = f"the timing blocks are {quoted_names(timings)}" if timings else "write `timing …:`"
        ctx.findings.unknown("DS0762", f"there is no timing block `{name}`", name, span, timings, advice=advice)
        return
    if not isinstance(block, syntax.Timing):
        code = "DS0763"
        message = f"`{name}` is not a timing block"
        label = "it is a schedule"
        advice = "cite a `timing` block that proves that the timer never fires too early"
    elif not any(isinstance(line, syntax.Expect) for line in block.lines):
        code = "DS0764"
        message = f"the block `{name}` proves nothing"
        label = "it has no `expect` line"
        advice = "add the claim to prove, such as `expect late <= 0`"
    else:
        return
    ctx.findings.error(code, message, span, label, related=(Label(block.name.span, "this block"),), advice=advice)


def _check_setting(ctx: Context, setting: syntax.Setting) -> None:
    """Validate an `assumptions` setting: a Boolean, or the names of the assumptions to keep enabled."""
    value = setting.value
    if isinstance(value, syntax.RangeType | syntax.SweptSet):
        _report_invalid_setting(ctx, setting, "this setting cannot be swept over a range")
        return
    if selected_assumptions(value) is None:
        _report_invalid_setting(ctx, setting, "expected `true`, `false` or timer names")
        return
    names = {assumption_name(node) for node in ctx.declarations.assumes}
    for written in selected_assumptions(value) or ():
        if written not in ("true", "false") and written not in names:
            label, fix = did_you_mean(written, value.span, names)
            ctx.findings.error(
                "DS0767",
                f"there is no assumption about a timer `{written}`",
                value.span,
                label or (f"the assumptions are {quoted_names(names)}" if names else "the spec has no assumptions"),
                fix=fix if isinstance(value, syntax.Name) else None,
            )


def _report_invalid_setting(ctx: Context, setting: syntax.Setting, why: str) -> None:
    ctx.findings.error(
        "DS0767",
        f"`{SWITCH}` takes `true`, `false` or names of timers",
        setting.span,
        why,
        advice=f"write `{SWITCH} = false`, or `{SWITCH} = {{a, b}}` to enable only those",
    )


def selected_assumptions(value: syntax.Expression) -> tuple[str, ...] | None:
    """Return the timer names in an `assumptions` setting, a single "true" or "false", or None if it is invalid.

    Args:
        value: For example `false`, `0`, `{}`, `true`, `1`, `lease` or `{lease, Lock.lease}`.
    """
    match value:
        case syntax.Number(0):
            return ("false",)
        case syntax.Number(1):
            return ("true",)
        case syntax.Name(name):
            return (name,)
        case syntax.Attribute(syntax.Name(process), timer):
            return (f"{process}.{timer.name}",)
        case syntax.SetOf(items):
            names = [selected_assumptions(item) for item in items if not isinstance(item, syntax.Number)]
            flat = [name for item in names if item is not None for name in item]
            is_valid = len(flat) == len(items) and not {"true", "false"} & set(flat)
            return tuple(flat) if is_valid else None
        case _:
            return None
