"""Structural rules for bodies and timers.

Guards must precede effects, so that each step has a pure guard. The `after` dependencies of timers must be
acyclic.
"""

from dscheck.base.diagnostics import Label
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.checked import ProcessInfo
from dscheck.language.scopes import Context

Helpers = dict[str, syntax.Helper]


def check_guards_first(ctx: Context, block: syntax.Block, helpers: Helpers) -> None:
    """Report every `require` and `defer` that some path reaches after an effect."""
    _GuardChecker(ctx, helpers).walk(block, None)


class _GuardChecker:
    """Searches a body and the helpers that it calls for guards that follow an effect."""

    def __init__(self, ctx: Context, helpers: Helpers) -> None:
        self.ctx = ctx
        self.helpers = helpers
        # Memoised by helper and by whether an effect precedes the call. Otherwise nested helpers would take exponential
        # time.
        self.known: dict[tuple[str, bool], Span | None] = {}

    def walk(self, block: syntax.Block, effect: Span | None) -> Span | None:
        """Check `block`, given the first effect before it. Return the first effect on any path up to its end."""
        for node in block:
            match node:
                case syntax.Assignments(items) if not any(self._is_state(item.root.name) for item in items):
                    pass
                case (
                    syntax.Assignments() | syntax.Send() | syntax.StartTimer() | syntax.StopTimer() | syntax.EmitEvent()
                    | syntax.InvokeOperation() | syntax.Respond()
                ):  # fmt: skip
                    effect = effect or node.span
                case syntax.Require() | syntax.Defer():
                    if effect is not None:
                        _report_guard(self.ctx, node, effect)
                case syntax.CallHelper(name):
                    effect = self.helper(name.name, effect)
                case syntax.If(branches, otherwise):
                    ends = [self.walk(inner, effect) for inner in (*(block for _, block in branches), otherwise or ())]
                    effect = effect or next((end for end in ends if end is not None), None)
                case syntax.For(_, body):
                    after = self.walk(body, effect)
                    if effect is None and after is not None:
                        self.walk(body, after)  # the second iteration comes after the effects of the first
                    effect = after
                case syntax.Choose(_, body):
                    effect = self.walk(body, effect)
                case syntax.Assert() | syntax.Pass() | syntax.Return() | syntax.LocalValue() | syntax.LocalVariable():
                    pass
        return effect

    def _is_state(self, name: str) -> bool:
        return self.ctx.own_variable(name) is not None or name in self.ctx.declarations.shared

    def helper(self, name: str, effect: Span | None) -> Span | None:
        """Like `walk`, for a call to the helper `name`."""
        key = (name, effect is not None)
        if name in self.helpers and key not in self.known:
            self.known[key] = effect  # a helper that calls itself is reported elsewhere
            self.known[key] = self.walk(self.helpers[name].body, effect)
        return effect or self.known.get(key)


def _report_guard(ctx: Context, node: syntax.Require | syntax.Defer, effect: Span) -> None:
    word = "require" if isinstance(node, syntax.Require) else "defer"
    ctx.findings.error(
        "DS0404",
        f"`{word}` must come before any effect",
        node.span,
        "this guard follows an effect",
        related=(Label(effect, "the effect is here"),),
        advice=f"move `{word}` up, before the first assignment, `send`, `start`, `stop` and `event`; "
        "it then reads the old values, so `x += 1` before `x < 3` needs `x + 1 < 3`",
        note="a failed guard disables the whole step, so no effect may precede it",
    )


def check_timers(ctx: Context, process: ProcessInfo) -> None:
    """Check the `after` clause of each timer, and that the timer is handled and started."""
    for timer in process.timers.values():
        after = timer.after
        if after is not None and after.name != "silence" and after.name not in process.timers:
            ctx.findings.unknown(
                "DS0207",
                f"`{process.name}` has no timer `{after.name}`",
                after.name,
                after.span,
                ["silence", *process.timers],
                advice="a timer fires `anytime`, `after silence`, or after another timer of its process",
            )
    _check_timer_cycles(ctx, process)
    handled = {timeout.timer.name for timeout in process.timeouts}
    for name, timer in process.timers.items():
        if name not in handled and handled <= set(process.timers):
            index = "" if timer.index is None else "[i]"
            ctx.findings.error(
                "DS0409",
                f"nothing happens when the timer `{name}` expires",
                timer.name.span,
                "this timer has no handler",
                advice=f"add `on timeout {name}{index}:` to `{process.name}`; its body may be `pass`",
            )
        elif name in handled and (process.name, name) not in ctx.usage.started:
            ctx.findings.warning(
                "DS0410",
                f"the timer `{name}` is never started",
                timer.name.span,
                "its handler can never run",
                advice=f"write `start {name}` where the wait begins",
            )


def _check_timer_cycles(ctx: Context, process: ProcessInfo) -> None:
    waits = {name: timer.after.name for name, timer in process.timers.items() if timer.after is not None}
    reported: set[str] = set()
    for start in waits:
        path = [start]
        while path[-1] in waits and waits[path[-1]] not in path:
            path.append(waits[path[-1]])
        if waits.get(path[-1]) == start and start not in reported:
            reported.update(path)
            ctx.findings.error(
                "DS0408",
                f"the timer `{start}` waits for itself",
                process.timers[start].span,
                " after ".join(f"`{name}`" for name in [*path, start]),
                advice="declare one of these timers `after silence`",
            )
