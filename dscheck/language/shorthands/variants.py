"""Rewrites an `if` around members of a process, whose condition reads only constants.

    if SYNC:                            on Write(v) when SYNC and v > 0: …
        on Write(v) when v > 0: …       action flush when not SYNC: …
        on recover: A                   on recover:
    else:                                   if SYNC: A
        action flush: …                     else: B
        on recover: B

One checked spec thus serves all variants. The process keeps the conditions, so that the type checker can demand that
they are constant.
"""

from collections.abc import Iterator
from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.findings import Findings
from dscheck.language.syntax.traversal import copied, walk

_Members = tuple[syntax.Node, ...]
_SHARED_STATE = "all variants have the same state, so declare it outside the `if`"
_REFUSED: tuple[tuple[type, str, str], ...] = (
    (syntax.Variable, "a variable", _SHARED_STATE),
    (syntax.Timer, "a timer", _SHARED_STATE),
    (syntax.Clock, "a clock", _SHARED_STATE),
    (syntax.Helper, "a helper", "declare it outside the `if`; its body may test the constants"),
    (syntax.Function, "a function", "declare it outside the `if`; its body may test the constants"),
    (syntax.Invariant, "a property", "move it out, and write `CONDITION implies …`, or select it with `only`"),
    (syntax.StepProperty, "a property", "move it out, and write `CONDITION implies …`, or select it with `only`"),
)


def without_variants(process: syntax.Process, findings: Findings) -> syntax.Process:
    """Return the process with the members of all branches."""
    variants = (node for node in walk(process) if isinstance(node, syntax.Variants))
    conditions = tuple(condition for node in variants for condition, _ in node.branches)
    members = tuple(_flattened(process.members, findings))
    return replace(process, members=members, conditions=conditions)  # type: ignore[arg-type]  # see `Process`


def _flattened(members: _Members, findings: Findings) -> Iterator[syntax.Node]:
    for member in members:
        if isinstance(member, syntax.Variants):
            yield from _members_of(member, findings)
        else:
            yield member


def _members_of(node: syntax.Variants, findings: Findings) -> Iterator[syntax.Node]:
    hooks: dict[str, dict[int, syntax.Hook]] = {}  # by event, and by the position of the branch
    for position, block in enumerate((*(block for _, block in node.branches), node.otherwise or ())):
        for member in _flattened(block, findings):
            match member:
                case syntax.Action(parameters=parameters, when=when):
                    parameters = tuple(_guarded_parameter(node, position, one) for one in parameters)
                    yield replace(member, parameters=parameters, when=_guard(node, position, when))
                case syntax.Handler() | syntax.Timeout():
                    yield replace(member, when=_guard(node, position, member.when))
                case syntax.Hook(event) if position not in hooks.get(event, ()):
                    hooks.setdefault(event, {})[position] = member
                case _:  # A second hook is reported with the declarations, and the rest are kept for their names.
                    _refuse_in_branch(member, findings)
                    yield member
    for by_position in hooks.values():
        yield _joined_hook(node, by_position)


def _guard(node: syntax.Variants, position: int, when: syntax.Expression | None) -> syntax.Expression:
    """Return the guard of a step in the branch at `position`."""
    conditions = [copied(condition) for condition, _ in node.branches[: position + 1]]
    tests: list[syntax.Expression] = [syntax.Unary("not", one, span=one.span) for one in conditions[:position]]
    tests += conditions[position:]
    guard = tests.pop() if when is None else when
    for test in reversed(tests):
        guard = syntax.Binary("and", test, guard, span=guard.span)
    return guard


def _guarded_parameter(node: syntax.Variants, position: int, parameter: syntax.Binder) -> syntax.Binder:
    """Empty the range of a parameter in other variants if it may fail, since it is evaluated before the guard."""
    over = parameter.over
    if not any(map(_may_fail, walk(over))):
        return parameter
    guarded = syntax.IfElse(
        copied(over), _guard(node, position, None), syntax.SetOf((), span=over.span), span=over.span
    )
    return replace(parameter, over=guarded)


def _may_fail(node: object) -> bool:
    if isinstance(node, syntax.Binary):
        return node.operator in ("/", "//", "%", "**")
    return isinstance(node, syntax.Index | syntax.Slice | syntax.Attribute | syntax.Call | syntax.Aggregate)


def _joined_hook(node: syntax.Variants, hooks: dict[int, syntax.Hook]) -> syntax.Hook:
    """Return one hook that runs that of the chosen branch."""
    first = hooks[min(hooks)]
    span = first.span.to(hooks[max(hooks)].span)
    branches: list[tuple[syntax.Expression, syntax.Block]] = []
    for position, (condition, _) in enumerate(node.branches[: max(hooks) + 1]):
        body = hooks[position].body if position in hooks else (syntax.Pass(span=condition.span),)
        branches.append((copied(condition), body))
    last = hooks.get(len(node.branches))
    return syntax.Hook(first.event, (syntax.If(tuple(branches), last.body if last else None, span=span),), span=span)


def _refuse_in_branch(member: syntax.Node, findings: Findings) -> None:
    for kind, what, advice in _REFUSED:
        if isinstance(member, kind):
            label = "only actions, handlers, timeouts and hooks can be switched"
            span = getattr(member, "name", member).span
            findings.error("DS0446", f"{what} cannot be declared under `if`", span, label, advice=advice)
