"""Defines when a step has an effect, so that an endless futile retransmission is reported as a deadlock.

A step has an effect if it ends in another state of the protocol, or if it sends a persistent message again whose
delivery would have an effect. Ghost variables are erased first. An action is a futile *retry* if each of its paths
sends a persistent message and none has an effect. A retry neither masks a deadlock nor disturbs `quiet`.

A FIFO network remembers no earlier sends, so there the first send is judged like a repeated one. Cyclic chains of
replies are followed for three messages only, and the result lists that assumption.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from dscheck.language import syntax
from dscheck.language.checked import walk_with_callees
from dscheck.model.analysis.read_sets import reads_in, writes_in
from dscheck.model.analysis.rewriting import map_effects, rewritten, rewritten_in
from dscheck.model.analysis.traversal import children_of, effects_in, has_requirement, parts_of
from dscheck.model.effects import Assert, Choose, Effect, Effects, ForEach, If, LetIn, Require, Write
from dscheck.model.expressions import Apply, Bound, Conditional, Expression, Let, Literal, Quantified, Read
from dscheck.model.lowering.byzantine import ghost_signatures
from dscheck.model.lowering.context import (
    BOOL,
    FALSE,
    TRUE,
    Lowering,
    conjunction,
    disjunction,
    enabled_somewhere,
    negation,
)
from dscheck.model.lowering.failure_conditions import true_or_failing
from dscheck.model.lowering.paths import always_runs, avoiding
from dscheck.model.lowering.persistent_messages import all_mailboxes
from dscheck.model.lowering.preconditions import GuardTooLarge, precondition
from dscheck.model.lowering.sending import channel_name, queued_by
from dscheck.model.system import EffectTest, Rule
from dscheck.model.timer_entries import is_start

_MAX_RELAYS = 3  # From this many replies on, a reply of a kind that the chain already has counts as an effect.
_ASSIGNABLE = frozenset({"variable", "shared", "local", "timer"})  # The roles of variables that a step can set back.
_COPY = "copy of "


def changes(lowering: Lowering, effects: Effects, of_write: Callable[[Write], Expression] | None = None) -> Expression:
    """Return the formula that some path through `effects` fails an assertion or changes a variable.

    The state is unchanged up to the first such write, so no substitution is needed. `of_write` overrides the test
    for whether a write counts as a change.
    """
    result: Expression = FALSE
    for effect in reversed(effects):
        inner = changes(lowering, getattr(effect, "body", ()), of_write)
        if not isinstance(effect, Require) and has_requirement((effect,)):
            result = conjunction(_requirements_hold(lowering, effect), result)
        match effect:
            case Require(test):
                result = conjunction(test, result)
            case Assert(test):
                result = disjunction(negation(test), result)
            case Write():
                result = disjunction(_is_new(lowering, effect) if of_write is None else of_write(effect), result)
            case If(test, then, otherwise):
                yes = changes(lowering, then, of_write)
                no = changes(lowering, otherwise, of_write)
                result = disjunction(yes if yes == no else Conditional(test, yes, no, BOOL), result)
            case ForEach(name, over) | Choose(name, over) if inner != FALSE:
                result = disjunction(Quantified("exists", name, over, inner, BOOL), result)
            case LetIn(name, value) if inner != FALSE:
                result = disjunction(Let(name, value, inner, BOOL), result)
    return result


def changes_state(lowering: Lowering, effects: Effects) -> Expression:
    """Like `changes`, but a write to the cell of a local is no change, unless that is too complex to determine."""
    assignable = {name for name, variable in lowering.variables.items() if variable.role in _ASSIGNABLE}
    if _writes_cell(lowering, effects):
        with suppress(GuardTooLarge):
            return _net_change(lowering, effects, assignable, partial(_is_new, lowering))
    return changes(lowering, effects)


def _writes_cell(lowering: Lowering, effects: Effects) -> bool:
    return any(lowering.variables[write.variable].role == "local" for write in writes_in(effects))


def _requirements_hold(lowering: Lowering, effect: Effect) -> Expression:
    try:
        return precondition(lowering, (effect,))
    except GuardTooLarge:
        message = "the requirements of this step are too complex to determine whether it has an effect"
        raise lowering.refuse("DS0505", message, children_of(effect)[0].span, "split it into several steps") from None


def _is_new(lowering: Lowering, write: Write) -> Expression:
    variable = lowering.variables[write.variable]
    if variable.role in {"budget", "channel"}:  # A loss is not the step's own effect, and a send always is.
        return Literal(variable.role == "channel", BOOL)
    if is_start(write, variable.name) and tuple(variable.name.split(".")) in lowering.configuration.durations.timers:
        return TRUE  # It postpones a timer that is already running.
    return Apply("!=", (write.value, Read(write.variable, write.indices, variable.domain)), BOOL)


def addition_tested_by(formula: Expression) -> tuple[Read, Expression] | None:
    """Return the set and the element, if this part of an `EffectTest` asks whether adding an element changes a set."""
    match formula:
        case Apply("!=", (Apply("union", (_, Apply("set", (element,)))), Read() as entry)):
            return entry, element
    return None


def may_retransmit(lowering: Lowering, action: syntax.Action) -> bool:
    """Return whether an action can send a persistent message. Only such an action can be a futile retry."""
    nodes = walk_with_callees(action.body, lowering.checked.tables)
    return any(isinstance(node, syntax.Send) and lowering.is_persistent(node.message.name) for node, _ in nodes)


def with_retries(lowering: Lowering, rules: Sequence[Rule]) -> Iterator[Rule]:
    """Split each action that sends persistent messages into a useful variant and a futile `retry` variant."""
    analysis = _EffectAnalysis(lowering) if lowering.tracks_due_messages else None
    for rule in rules:
        is_action = rule.kind == "action" and not rule.torn
        action = lowering.checked.processes[rule.process].actions[rule.name] if is_action and rule.process else None
        if analysis and action and analysis.may_be_futile(action, rule):
            useful = true_or_failing(analysis.is_useful(rule), lowering.unordered)
            lowering.effect_tests.append(EffectTest(rule.parameters, rule.guard, useful))
            yield replace(rule, guard=conjunction(rule.guard, useful))
            yield replace(rule, guard=conjunction(rule.guard, negation(useful)), fault_variant="retry")
        else:
            yield rule


class _EffectAnalysis:
    """Builds the formulas that a step has an effect."""

    def __init__(self, lowering: Lowering) -> None:
        self._lowering = lowering
        mails = list(all_mailboxes(lowering))
        receipts = [status for mail in mails for status in mail.receipts]
        self._due = {status.due.variable.name for status in receipts}
        self._marks = {box.variable.name for status in receipts for box in (status.repeated, status.spent)}
        self._marks |= {mail.waiting.variable.name for mail in mails}
        self._queues = {(channel_name(*mail.pair), mail.kind): mail.single.due.variable.name for mail in mails}
        self._ghosts = {name for name, variable in lowering.variables.items() if variable.ghost}
        self._unread = self._ghosts | ghost_signatures(lowering)

    def may_be_futile(self, action: syntax.Action, rule: Rule) -> bool:
        """Return whether the rule of an action gets a `retry` variant."""
        if self._lowering.link_format_1:
            return any(map(self._is_persistent_send, effects_in(rule.body)))
        return may_retransmit(self._lowering, action)

    def is_useful(self, action: Rule) -> Expression:
        """Return the formula that some path of an action has an effect, or sends no persistent message."""
        body = self._without_ghosts(action.body)
        sends_nothing: Expression = FALSE
        if not always_runs(body, self._is_persistent_send) and not self._lowering.link_format_1:
            try:
                sends_nothing = precondition(self._lowering, avoiding(body, self._is_persistent_send))
            except GuardTooLarge:
                self._assume(action, "always sends a persistent message")
        return disjunction(self._has_effect(action, ()), sends_nothing)

    def _is_persistent_send(self, effect: Effect) -> bool:
        match effect:
            case LetIn(_, Apply("message", (Literal(str(kind)), *_))):
                return self._lowering.is_persistent(kind)
        return False

    def _without_ghosts(self, effects: Effects) -> Effects:
        """Erase ghost code. The type checker ensures that whatever reads a ghost controls nothing else."""

        def erase(effect: Effect) -> Effects | None:
            reads_ghost = any(read.variable in self._ghosts for read in reads_in(*children_of(effect)))
            return () if reads_ghost or (isinstance(effect, Write) and effect.variable in self._unread) else None

        return map_effects(effects, erase)

    def _assume(self, rule: Rule, claim: str) -> None:
        line = self._lowering.checked.source.line_of(rule.span)
        self._list(f"`{rule.name}` in line {line} {claim} (its body is too complex to analyse)")

    def _list(self, text: str) -> None:
        """Add an assumption to the result, unless neither deadlock nor quiescence depends on retries."""
        if self._affects_verdict:
            self._lowering.approximate(text)

    @property
    def _affects_verdict(self) -> bool:
        return self._lowering.checks_deadlock or self._lowering.uses_quiescence

    def _has_effect(self, rule: Rule, chain: tuple[str, ...]) -> Expression:
        """Return the formula that some path of a rule has an effect. `chain` has the messages that led to it."""
        lowering = self._lowering
        if lowering.link_format_1:
            return changes(lowering, rule.body, lambda write: self._matters(write, chain))
        body = self._without_ghosts(rule.body)
        assignable = {name for name, variable in lowering.variables.items() if variable.role in _ASSIGNABLE}
        if _written_twice(body) & assignable:
            try:
                return _net_change(lowering, body, assignable, lambda write: self._matters(write, chain))
            except GuardTooLarge:
                if self._affects_verdict and _writes_cell(lowering, body):  # A step always sets its cells back.
                    message = f"`{rule.name}` is too complex to determine whether a retransmission has an effect"
                    advice = "move the computation with locals into a function that returns its result"
                    raise lowering.refuse("DS0505", message, rule.span, advice) from None
                self._assume(rule, "never undoes its own assignments")
        return changes(lowering, body, lambda write: self._matters(write, chain))

    def _made_due(self, write: Write) -> tuple[str, Expression] | None:
        """If the write sends a persistent message, return its key in `lowering.listeners` and the message."""
        match write.value, queued_by(write):
            case Apply("union", (_, Apply("set", (message,)))), _ if write.variable in self._due:
                return write.variable, message
            case _, (str(kind), Bound() as message) if (write.variable, kind) in self._queues:
                return self._queues[write.variable, kind], message
        return None

    def _matters(self, write: Write, chain: tuple[str, ...]) -> Expression:
        sent = self._made_due(write)
        is_new = _is_new(self._lowering, write)
        if sent is None:
            return FALSE if write.variable in self._marks | self._due else is_new
        key, message = sent
        if len(chain) >= _MAX_RELAYS and (key in chain or self._lowering.link_format_1):
            self._list(f"a retransmission that causes a chain of {_MAX_RELAYS} or more replies has an effect")
            return is_new
        given = {"self": write.indices[1], "sender": write.indices[0], "message": message}
        reactions = [
            _handler_reacts(handler, self._has_effect(handler, (*chain, key)), given, len(chain))
            for handler in self._lowering.listeners.get(key, ())
        ]
        return conjunction(is_new, disjunction(*reactions))


def _written_twice(effects: Effects) -> set[str]:
    """Return the variables that one path may write more than once."""
    written = set[str]()
    twice = set[str]()
    for effect in effects:
        names = {write.variable for write in writes_in((effect,))}
        match effect:
            case If(_, then, otherwise):
                twice |= _written_twice(then) | _written_twice(otherwise)
            case Choose(_, _, body) | LetIn(_, _, body):
                twice |= _written_twice(body)
            case ForEach():
                twice |= names
        twice |= written & names
        written |= names
    return twice


def _net_change(
    lowering: Lowering, effects: Effects, assignable: set[str], of_write: Callable[[Write], Expression]
) -> Expression:
    """Like `changes`, but compare the final values of the `assignable` variables, since a write can undo another.

    The body runs on copies of those variables. The formulas of `of_write` refer to the state before the step and can
    be large, so placeholders stand for them until the precondition is derived.

    Raises:
        GuardTooLarge: The formula would be too large.
    """
    flag = Read("effect·", (), BOOL)
    entries = {
        write.variable: Read(write.variable, write.indices, lowering.variables[write.variable].domain)
        for write in writes_in(effects)
        if write.variable in assignable
    }

    placeholders: dict[str, tuple[tuple[Bound, ...], Expression]] = {}

    def read_copy(part: Expression) -> Expression | None:
        if isinstance(part, Read) and part.variable in entries:
            return replace(part, variable=_COPY + part.variable)
        return None

    def write_copy(effect: Effect) -> Effects | None:
        if not isinstance(effect, Write):
            return None
        if effect.variable in entries:
            return (replace(effect, variable=_COPY + effect.variable),)
        parts = (part for operand in children_of(effect) for part in parts_of(operand))
        names = tuple(dict.fromkeys(part for part in parts if isinstance(part, Bound)))
        placeholder = Read(f"write {len(placeholders)}·", names, BOOL)
        placeholders[placeholder.variable] = names, of_write(effect)
        return (If(placeholder, (Write(flag.variable, (), TRUE),), ()),)

    def initial_value(part: Expression) -> Expression | None:
        if isinstance(part, Read) and part.variable.startswith(_COPY):
            return replace(part, variable=part.variable.removeprefix(_COPY))
        if isinstance(part, Read) and part.variable in placeholders:
            names, formula = placeholders[part.variable]
            for name, value in zip(names, part.indices, strict=True):  # Unrolling a loop renames its variables.
                formula = formula if name == value else Let(name.name, value, formula, BOOL)
            return formula
        return FALSE if part == flag else None

    differs = (Apply("!=", (rewritten(entry, read_copy), entry), BOOL) for entry in entries.values())
    on_copies = map_effects(rewritten_in(effects, read_copy), write_copy)
    # The fallback assumes that no write is undone, which is never true of a cell.
    changed = precondition(lowering, on_copies, disjunction(flag, *differs), needed=_writes_cell(lowering, effects))
    return rewritten(changed, initial_value)


def _handler_reacts(handler: Rule, effect: Expression, given: dict[str, Expression], depth: int) -> Expression:
    """Return the formula that a handler is enabled and satisfies `effect`, for a given receiver, sender and message."""
    unbound = tuple(parameter for parameter in handler.parameters if parameter.name not in given)
    reacts = enabled_somewhere(replace(handler, parameters=unbound, guard=conjunction(handler.guard, effect)))

    def renamed(part: Expression) -> Expression | None:
        return replace(part, name=f"{part.name}·{depth}") if isinstance(part, Bound) and part.name in given else None

    result = rewritten(reacts, renamed)
    for name, value in given.items():
        result = Let(f"{name}·{depth}", value, result, BOOL)
    return result
