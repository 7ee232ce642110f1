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

from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.findings import Findings
from dscheck.language.syntax.traversal import copied, walk

_Members = tuple[syntax.Node, ...]
_Step = syntax.Action | syntax.Handler | syntax.Timeout
_NEVER_NONE = syntax.Process | syntax.EnumType | syntax.RecordType | syntax.TypeAlias
_PLAIN_TYPES = syntax.RangeType | syntax.SetType | syntax.MapType | syntax.ListType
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


def without_variants(
    process: syntax.Process, spec: syntax.Spec, source: SourceFile, findings: Findings
) -> syntax.Process:
    """Return the process with the members of all branches."""
    variants = (node for node in walk(process) if isinstance(node, syntax.Variants))
    conditions = tuple(condition for node in variants for condition, _ in node.branches)
    _refuse_mixed_handlers(process, findings)
    members = tuple(_Flattener(process, spec, source, findings).flattened(process.members))
    return replace(process, members=members, conditions=conditions)  # type: ignore[arg-type]  # see `Process`


def _refuse_mixed_handlers(process: syntax.Process, findings: Findings) -> None:
    """Refuse an ordinary handler beside a quorum handler of the same message, if either is switched.

    Which of them a process has decides how a message leaves its channel, so one that is off would still have an effect.
    """
    handlers = [node for node in walk(process) if isinstance(node, syntax.Handler)]
    counted = {handler.message.name for handler in handlers if handler.threshold is not None}
    mixed = counted & {handler.message.name for handler in handlers if handler.threshold is None}
    variants = (member for member in process.members if isinstance(member, syntax.Variants))
    switched = (node for member in variants for node in walk(member) if isinstance(node, syntax.Handler))
    for kind, handler in {one.message.name: one for one in switched if one.message.name in mixed}.items():
        message = f"`{kind}` has both a quorum handler and an ordinary one, so neither can be under `if`"
        advice = f"make the ordinary handler a quorum of one, `on 1 {kind}`, or give each variant its own message"
        findings.error("DS0446", message, handler.message.span, "this handler is switched", advice=advice)


class _Flattener:
    """Moves the members of one process out of their branches."""

    def __init__(self, process: syntax.Process, spec: syntax.Spec, source: SourceFile, findings: Findings) -> None:
        self._source = source
        self._findings = findings
        shared = (node.variable for node in spec.declarations if isinstance(node, syntax.SharedVariable))
        own = (node for node in walk(process) if isinstance(node, syntax.Variable))
        declared = (node for node in spec.declarations if isinstance(node, _NEVER_NONE))
        self._never_none = {"self", "others", "bool", "true", "false", *(node.name.name for node in declared)}
        self._never_none.update(one.name.name for one in (*shared, *own) if isinstance(one.type, _PLAIN_TYPES))
        constants = (node for node in spec.declarations if isinstance(node, syntax.Constant))
        self._never_none.update(node.name.name for node in constants if syntax.Name("none") not in walk(node))

    def flattened(self, members: _Members) -> Iterator[syntax.Node]:
        """Yield the members, with those of each branch in place of an `if`."""
        for member in members:
            if isinstance(member, syntax.Variants):
                yield from self._members_of(member)
            else:
                yield member

    def _members_of(self, node: syntax.Variants) -> Iterator[syntax.Node]:
        hooks: dict[str, dict[int, syntax.Hook]] = {}  # by event, and by the position of the branch
        for position, block in enumerate((*(block for _, block in node.branches), node.otherwise or ())):
            for member in self.flattened(block):
                match member:
                    case syntax.Action() | syntax.Handler() | syntax.Timeout():
                        yield self._guarded(member, node, position)
                    case syntax.Hook(event) if position not in hooks.get(event, ()):
                        hooks.setdefault(event, {})[position] = member
                    case _:  # A second hook is reported with the declarations, and the rest are kept for their names.
                        _refuse_in_branch(member, self._findings)
                        yield member
        for by_position in hooks.values():
            yield _joined_hook(node, by_position)

    def _guarded(self, step: _Step, node: syntax.Variants, position: int) -> _Step:
        """Return a step that evaluates nothing in other variants. Its ranges and threshold precede its guard."""

        def switched(value: syntax.Expression, otherwise: syntax.Expression) -> syntax.Expression:
            if not self._may_fail(value):
                return value
            test = self._guard(node, position, None)
            return syntax.IfElse(copied(value), test, otherwise, switches_step=True, span=value.span)

        if isinstance(step, syntax.Action):
            parameters = (
                replace(one, over=switched(one.over, syntax.SetOf((), span=one.over.span))) for one in step.parameters
            )
            step = replace(step, parameters=tuple(parameters))
        elif isinstance(step, syntax.Handler) and step.threshold is not None:
            step = replace(step, threshold=switched(step.threshold, syntax.Number(1, span=step.threshold.span)))
        return replace(step, when=self._guard(node, position, step.when))

    def _guard(self, node: syntax.Variants, position: int, when: syntax.Expression | None) -> syntax.Expression:
        """Return the guard of a step in the branch at `position`."""
        conditions = [copied(condition) for condition, _ in node.branches[: position + 1]]
        tests = [*map(self._negated, conditions[:position]), *conditions[position:]]
        guard = tests.pop() if when is None else when
        for test in reversed(tests):
            wording = f"{self._conjunct(test)} and {self._conjunct(guard)}"
            guard = syntax.Binary("and", test, guard, span=replace(guard.span, wording=wording))
        return guard

    def _negated(self, condition: syntax.Expression) -> syntax.Expression:
        words = self._source.words(condition.span)
        wording = f"not {words}" if isinstance(condition, syntax.Name) else f"not ({words})"
        if isinstance(condition, syntax.Unary) and isinstance(condition.operand, syntax.Name):
            wording = condition.operand.name if condition.operator == "not" else wording
        return syntax.Unary("not", condition, span=replace(condition.span, wording=wording))

    def _conjunct(self, test: syntax.Expression) -> str:
        """Return the text of an operand of `and`."""
        words = self._source.words(test.span)
        is_conjunction = isinstance(test, syntax.Binary) and test.operator == "and"
        binds_tightly = isinstance(test, syntax.Name | syntax.Comparison | syntax.Unary | syntax.Call)
        return words if is_conjunction or binds_tightly else f"({words})"

    def _may_fail(self, value: syntax.Expression) -> bool:
        """Return False only if the evaluation cannot fail. Even a name can, if it is `none` where a value is needed."""
        match value:
            case syntax.Number():
                return False
            case syntax.Name(name):
                return name not in self._never_none
            case syntax.SetOf(items) | syntax.ListOf(items):
                return any(not isinstance(item, syntax.Name) and self._may_fail(item) for item in items)
            case syntax.Binary("/" | "//" | "%", left, syntax.Number(divisor)) if divisor > 0:
                return self._may_fail(left)
            case syntax.Interval(left, right) | syntax.Binary("+" | "-" | "*" | "|" | "&", left, right):
                return self._may_fail(left) or self._may_fail(right)
        return True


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
