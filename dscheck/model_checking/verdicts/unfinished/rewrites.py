"""Finds constructs that have a much cheaper spelling. Each may change the meaning, so only the user can apply it."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from dscheck.base.diagnostics import SpecError
from dscheck.base.limits import for_at_most
from dscheck.base.record import record
from dscheck.base.wording import listed
from dscheck.language import syntax, types
from dscheck.language.checked import CheckedSpec, walk_with_callees
from dscheck.language.formatting.expressions import format_expression
from dscheck.language.syntax.traversal import is_temporal, walk
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import Plan
from dscheck.model_checking.model.quorum_handlers import allows_kept, quorum_handlers
from dscheck.model_checking.model.settings import Configuration
from dscheck.model_checking.model.system import System
from dscheck.model_checking.verdicts.unfinished.syntax_queries import negation, variable_of, variables_in

_MAX_LISTED = 8  # lines or names in one note


@record
class Rewrite:
    """The lines to edit, and a text that says how and what it changes."""

    lines: tuple[int, ...]
    text: str

    @property
    def note(self) -> str:
        """The text after its lines."""
        noun = "line" if len(self.lines) == 1 else "lines"
        return f"{noun} {listed(self.lines, _MAX_LISTED)}: {self.text}"


def rewrites_of(checked: CheckedSpec, plan: Plan, system: System, seconds: float) -> Iterator[Rewrite]:
    """Yield at most one rewrite of each kind. Trying one out takes at most `seconds` of CPU time."""
    settings = plan.configuration
    ordinary = [
        handler
        for _, handler in quorum_handlers(checked)
        if not settings.is_persistent(checked.messages[handler.message.name])
    ]
    yield from _leads_to(checked, system)
    yield from _guards_for_tests(checked, ordinary)
    if settings.order == "unordered":  # A FIFO network delivers persistent votes one by one, which saves nothing.
        yield from _kept_votes(checked, settings, ordinary, seconds)


def _rewrite(checked: CheckedSpec, nodes: Iterable[syntax.Node], text: str) -> Rewrite:
    return Rewrite(tuple(sorted({checked.source.line_of(node.span) for node in nodes})), text)


def _names(names: Iterable[str]) -> str:
    quoted = [f"`{name}`" for name in dict.fromkeys(names)]
    return " and ".join(quoted) if len(quoted) <= _MAX_LISTED else listed(quoted, _MAX_LISTED)


# `P implies eventually Q`


def _leads_to(checked: CheckedSpec, system: System) -> Iterator[Rewrite]:
    selected = (checked.properties.get(prop.name) for prop in system.properties)
    formulas = (item for item in selected if isinstance(item, syntax.TemporalProperty))
    if found := [item for item in formulas if _is_initial_response(item.condition)]:
        text = (
            "write `P ~> Q` for `P implies eventually Q`, which allows more reductions. "
            "That claims more: Q must follow whenever P is true, not only if P is true at the start"
        )
        yield _rewrite(checked, found, text)


def _is_initial_response(formula: syntax.Expression) -> bool:
    match formula:
        case syntax.Quantifier("forall", _, body):
            return _is_initial_response(body)
        case syntax.Binary("implies", premise, syntax.Temporal("eventually", (goal,))):
            return not is_temporal(premise) and not is_temporal(goal)
    return False


# `if` in a quorum handler


def _guards_for_tests(checked: CheckedSpec, handlers: Iterable[syntax.Handler]) -> Iterator[Rewrite]:
    guards = [(handler, guard) for handler in handlers if (guard := _guard_with_test(checked, handler))]
    if guards:
        text = (
            f"test with `when` instead of `if`, as in `when {guards[0][1]}`, so that old votes can be discarded. "
            "A quorum that fails the test then waits, and is handled if the test becomes true later"
        )
        yield _rewrite(checked, (handler for handler, _ in guards), text)


def _guard_with_test(checked: CheckedSpec, handler: syntax.Handler) -> str:
    """Return the `when` that includes an `if` on which the whole body depends, or else an empty string."""
    match handler.body:
        case (syntax.If(((test, (syntax.Return(),)),), None), *_):
            guard = negation(test)
        case (syntax.If(((test, _),), None),):
            guard = test
        case _:
            return ""
    if not variables_in(test, checked.tables):  # A vote gets old only by a change of its receiver.
        return ""
    return format_expression(guard if handler.when is None else syntax.Binary("and", handler.when, guard))


# Ordinary votes


def _kept_votes(
    checked: CheckedSpec, settings: Configuration, handlers: Sequence[syntax.Handler], seconds: float
) -> Iterator[Rewrite]:
    votes = {handler.message.name: checked.messages[handler.message.name] for handler in handlers}
    if not votes or not allows_kept(settings):
        return
    kept = {kind: replace(message, kept=True) for kind, message in votes.items()}
    try:
        with for_at_most(seconds):  # A property may exclude them too, such as a bound on deliveries.
            lower(replace(checked, messages={**checked.messages, **kept}), settings)
    except SpecError:
        return
    text = (
        f"add `kept` to the declaration of {_names(votes)}, so that one step stands for "
        "all deliveries of a quorum. That adds runs: the handler may run later, and again unless its guard prevents "
        "that"
    )
    if senders := next((handler.sender for handler in handlers if handler.sender), None):
        text += f". `{senders.name}` may then have more senders than the first quorum"
    if counting := next((handler for handler in handlers if _counts_repetitions(checked, handler)), None):
        text += (
            f". The handler in line {checked.source.line_of(counting.span)} would count one quorum many times. First "
            "give it a guard that one run makes false, such as `not done`, or `r == round` for a round in the message"
        )
    yield _rewrite(checked, votes.values(), text)


def _counts_repetitions(checked: CheckedSpec, handler: syntax.Handler) -> bool:
    """Return whether a handler advances a number or a list, and no test seems to stop a second run."""
    assigned: set[str] = set()
    advanced: set[str] = set()
    for node, tables in walk_with_callees(handler.body, checked.tables):
        if isinstance(node, syntax.Assign):
            assigned.add(variable_of(node.target))
            is_update = node.operator != "=" or (
                isinstance(node.value, syntax.Binary) and node.target in walk(node.value)
            )
            if is_update and isinstance(tables.type_of.get(id(node.value)), types.Int | types.List):
                advanced.add(variable_of(node.target))
    if not advanced or variables_in(handler.when, checked.tables) & (assigned - advanced):
        return False
    equations = (node for node in walk(handler) if isinstance(node, syntax.Comparison) and "==" in node.operators)
    return not variables_in(tuple(equations), checked.tables) & assigned
