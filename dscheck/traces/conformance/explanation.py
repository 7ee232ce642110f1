"""Diagnosis of a recorded step that no transition matches.

For a few of the states that explain the preceding events, this finds the closest transition and reports its first
false guard conjunct or its differing values. The core consists of the event, its predecessor at the same node,
the other end of its message, and the last event that changed a relevant variable.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Any

from dscheck.base.property_kinds import Method
from dscheck.base.record import record
from dscheck.model.analysis.traversal import conjuncts, parts_of
from dscheck.model.expressions import Expression, Let, Literal, Read
from dscheck.model.layout import State
from dscheck.model.system import Rule, System
from dscheck.results.counterexample import Reason
from dscheck.semantics.evaluate import EvaluationScope, StepFailed, evaluate, scope_of
from dscheck.semantics.explain import explain_formula
from dscheck.semantics.step import Transition
from dscheck.traces.conformance.constraints import ObservedValue, RecordedStep
from dscheck.traces.conformance.missing_messages import (
    OUT_OF_ORDER,
    compare_lone_send,
    explain_missing_delivery,
    explain_other_message,
    explain_undeliverable,
)
from dscheck.traces.conformance.moves import Configuration, Moves, delivery_of
from dscheck.traces.conformance.nearest import (
    is_reply,
    matches_arguments,
    matches_message,
    nearest_bindings,
    nearest_values,
)
from dscheck.traces.conformance.properties import PropertyViolation
from dscheck.traces.conformance.search import ConformanceSearch, Explanation, SearchResult
from dscheck.traces.conformance.step_matcher import StepMatcher
from dscheck.traces.event_descriptions import described, witness
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.packed_events import column_of, sequence_numbers
from dscheck.traces.events.recorded_values import text_of
from dscheck.traces.finding import TraceFinding, TraceOutcome, Witness

NAME = "conformance"
_MAX_LINE_LENGTH = 150  # characters per line
_GUARD_FALSE = 3  # the distance of a transition whose guard is false
_MAX_SOURCES = 200  # search states that are compared with the event
_MAX_EXPLANATIONS = 3
_MAX_LINES = 16
_MAX_REASONS = 8
_MAX_VALUES = 4
_Filter = Callable[[StepMatcher, RecordedStep, Rule, EvaluationScope], bool]


@record
class _NearMiss:
    """The transition that comes closest to the recorded step in one state.

    Attributes:
        distance: smaller is closer.
        lines: why it does not match.
        slots: the state slots that cause the mismatch.
        kind: `no such name`, `values` or `not possible`.
    """

    distance: tuple[int, int]
    lines: tuple[str, ...]
    slots: tuple[int, ...] = ()
    kind: str = "not possible"


def explain_initial_mismatch(system: System, pattern: Sequence[ObservedValue]) -> TraceFinding:
    """Explain that no initial state agrees with the header."""
    shown = ", ".join(f"{one.name} = {text_of(one.recorded)}" for one in pattern) or "no initial state at all"
    return rejected(f"no run of {system.protocol} starts with the header's initial values: {shown}", kind="initial")


def rejected(
    reason: str,
    events: tuple[Witness, ...] = (),
    core: tuple[Witness, ...] = (),
    kind: str = "",
    data: Mapping[str, Any] | None = None,
) -> TraceFinding:
    """Return a finding that rejects the trace."""
    return TraceFinding(NAME, TraceOutcome.REJECTED, reason, events, core, kind, data=data or {})


def explain_rejection(trace: Trace, search: ConformanceSearch, found: SearchResult) -> TraceFinding:
    """Explain why the search could not match the next recorded step."""
    item, cut = search.step_order.first_after({candidate.read for candidate in found.furthest})
    sources = [candidate for candidate in found.furthest if candidate.read == cut][:_MAX_SOURCES]
    matcher = search.moves.matcher
    if item.observes:
        states = [candidate.state for candidate in sources]
        quiet = [state for state in states if not search.moves.is_active(state)] if item.quiet else []
        return _explain_observation(matcher, item, quiet or states)
    nearest = sorted(
        ((_nearest(search, item, candidate), candidate) for candidate in sources),
        key=lambda candidate: candidate[0].distance,
    )
    event = item.first.event
    lines = [f"{_where(event)}{described(event)}: no step of {matcher.system.protocol} matches this event"]
    if item.actor is not None and (process := matcher.system.process_name(*item.actor)) != event.node:
        lines.append(f"  {event.node} is {process} of {matcher.system.protocol}")
    best, explanation = nearest[0]
    distinct = list(dict.fromkeys(near.lines for near, _ in nearest))[:_MAX_EXPLANATIONS]
    lines += [f"  {line}" for near in distinct for line in near]
    core = _core(trace, search, item, best.slots, explanation.path())
    refused = [list(candidate) for candidate in distinct]
    shown = [_truncate(line) for line in lines]
    if len(shown) > _MAX_LINES:
        shown[_MAX_LINES - 1 :] = ["  …"]
    data = {"event": item.index, "action": item.first.recorded_name(), "refused": refused}
    return rejected("\n".join(shown), (witness(event, "refused"),), core, best.kind, data)


def violation_finding(trace: Trace, search: ConformanceSearch, found: SearchResult) -> TraceFinding | None:
    """Report the first property violation along the execution that was found, if there is one."""
    path = found.furthest[0].path()
    at, violation = next(
        ((at, entry.violation) for at, entry in enumerate(path) if entry.violation is not None), (0, None)
    )
    if violation is None:
        return None
    order = search.step_order
    steps = [order.between(one.read, other.read) for one, other in pairwise(path[: at + 1])]
    item = next(filter(None, reversed(steps)), order.located(order.lanes[0].steps[0], order.lanes[0].indices[0]))
    event, broken = item.first.event, violation.property
    lines = [f"{broken.kind} {broken.name} is broken: {broken.text}"]
    if steps and steps[-1] is None:
        lines.append(f"  by a hidden step, {'after' if any(steps) else 'before'} {_where(event)}{described(event)}")
    elif broken.method is Method.STEPS:
        lines.append(f"  by {_where(event)}{described(event)}")
    lines += _violation_details(search.moves.matcher, violation)
    here = witness(event, "broken here")
    core = (here, *(witness(trace.events[index], "before it") for index in _previous_at_node(trace, event)))
    return rejected("\n".join(lines), (here,), core, broken.kind, {"property": broken.name})


def _violation_details(matcher: StepMatcher, violation: PropertyViolation) -> list[str]:
    """Return the changes that break a step property, except those of channels, and why the property is false."""
    broken, before, after = violation.property, violation.before, violation.after
    changes = [
        f"    {matcher.text.slot(slot)}: {matcher.text.at(slot, before)}, then {matcher.text.at(slot, after)}"
        for slot, (variable, _) in enumerate(matcher.layout.slots)
        if broken.method is Method.STEPS and before[slot] != after[slot] and variable.role != "channel"
    ]
    try:
        reasons = _reason_lines(explain_formula(matcher.system, broken.condition, after, before))
    except StepFailed:
        reasons = ["  it cannot be evaluated here"]
    return [*changes[:_MAX_VALUES], *(["    …"] if changes[_MAX_VALUES:] else []), *reasons[:_MAX_REASONS]]


def _reason_lines(reasons: Sequence[Reason], depth: int = 1) -> list[str]:
    """Format a tree of reasons as indented lines."""
    lines = []
    for reason in reasons:
        lines.append("  " * depth + (f"{reason.text}: {reason.value}" if reason.value else reason.text))
        lines += _reason_lines(reason.because, depth + 1)
    return lines


def _where(event: Event) -> str:
    return f"{event.place}: " if event.place.line else ""


def _explain_observation(matcher: StepMatcher, item: RecordedStep, states: Iterable[State]) -> TraceFinding:
    """Explain how an observation differs from the closest of the possible states."""
    event = item.first.event
    seen = (*item.first.before, *item.first.after)
    nearest = min((tuple(matcher.values(seen, state)) for state in states), key=len, default=())
    lines = [matcher.text.difference(mismatch) for mismatch in nearest[:_MAX_VALUES]]
    if len(nearest) > _MAX_VALUES:
        lines.append(f"and {len(nearest) - _MAX_VALUES} more differ")
    lines = lines or ["the spec reaches this state, but it is not quiescent"]
    head = f"{_where(event)}{matcher.system.protocol} cannot reach the observed state after the preceding steps"
    refused = (witness(event, "refused"),)
    data = {"event": item.index, "refused": [lines]}
    return rejected("\n  ".join(map(_truncate, (head, *lines))), refused, refused, "values", data)


def _nearest(search: ConformanceSearch, item: RecordedStep, explanation: Explanation) -> _NearMiss:
    matcher = search.moves.matcher
    state = explanation.state
    rules = sorted(item.rules)
    receipt = explain_missing_delivery(matcher, item)
    if not rules and receipt is None:
        actor = "the network" if item.actor is None else matcher.system.process_name(*item.actor)
        actor = matcher.system.protocol if item.of_anyone else actor
        process = item.actor and item.actor[0]
        own = [rule for rule in matcher.system.rules if item.of_anyone or rule.process == process]
        if item.is_torn and not any(rule.torn for rule in own):
            return _NearMiss((9, 0), (f"`torn` is recorded, but {actor} cannot crash in the middle of a step",))
        if any(matcher.system.rules[at] in own for at in item.first.rules or ()):
            text = f"`{item.first.recorded_name()}` cannot match an event of this kind, or with this message"
            return _NearMiss((9, 0), (text,), (), "no such name")
        named = sorted({rule.name for rule in own})
        shown = ", ".join(named[:12]) + (", …" if len(named) > 12 else "")
        return _NearMiss(
            (9, 0), (f"{actor} has no step called `{item.first.recorded_name()}`; it has: {shown}",), (), "no such name"
        )
    elsewhere = explain_undeliverable(matcher, item, state)
    if elsewhere is not None:
        return _NearMiss((7, 0), *elsewhere)
    misses = [
        _refused(search.moves, item, explanation.configuration, step)
        for index in rules
        for step in search.moves.steps.of_rule(
            index, state, nearest_values(matcher, item, matcher.system.rules[index], state)
        )
    ]
    if item.is_lone_send:
        mine = dict(explanation.configuration.unrecorded).get(item.actor, ())
        for structural, number, lines, slots in compare_lone_send(matcher, item, state, mine):
            misses.append(_NearMiss((structural, number), lines, slots, "values"))
    nearest = min(misses, key=lambda near: near.distance, default=None)
    if item.first.arguments and (nearest is None or nearest.distance[0]):
        argued = [_blocked(matcher, item, state, index, matches_arguments) for index in rules]
        argued = [near for near in argued if near.distance[0] == _GUARD_FALSE]
        if argued:  # a false guard for the recorded arguments is more informative than a match with other arguments
            return min(argued, key=lambda near: near.distance)
    if item.is_lone_send and (nearest is None or nearest.distance[0]):
        # The handler that would have sent this reply says more than a step that sends something else.
        replies = (_blocked(matcher, item, state, index, is_reply) for index in rules)
        if guarded := next((near for near in replies if near.distance[0] == _GUARD_FALSE), None):
            return replace(guarded, distance=(0, _MAX_VALUES))
    if nearest is not None:
        return nearest
    if receipt is not None:
        return _NearMiss((2, 0), receipt)
    blocked = [_blocked(matcher, item, state, index) for index in rules]
    return min(blocked, key=lambda near: near.distance)


def _refused(moves: Moves, item: RecordedStep, source: Configuration, step: Transition) -> _NearMiss:
    """Describe an enabled transition that differs from the recorded step."""
    matcher = moves.matcher
    mismatches = list(matcher.mismatches(item, source.state, step))
    rule = matcher.system.rules[step.rule]
    if step.rule not in moves.steps.queued_quorums and moves.bypasses(item, step, source.state):
        text = f"{rule.about} cannot just join the tally: its link is down, or an ordinary handler accepts it"
        return _NearMiss((8 if mismatches else 1, 0), (text,))
    if not mismatches:
        return _NearMiss((0, 0), (_refused_by_messages(moves, item, source, step),))
    differences = [matcher.text.difference(mismatch) for mismatch in mismatches[:_MAX_VALUES]]
    text = f"`{rule.name}` is enabled, but {'; '.join(differences)}"
    slots = tuple(mismatch.place for mismatch in mismatches if mismatch.place >= 0)
    structural = sum(mismatch.place < 0 for mismatch in mismatches)
    return _NearMiss((structural, len(mismatches)), (text,), slots, "values")


def _refused_by_messages(moves: Moves, item: RecordedStep, source: Configuration, step: Transition) -> str:
    """Explain why a transition with the recorded values does not fit the sends and deliveries before it."""
    name = moves.matcher.system.rules[step.rule].name
    if source.ledger is not None:
        return f"`{name}` needs a message that has not been sent yet"
    delivery = delivery_of(item)
    # A quorum in a FIFO network counts messages that earlier transitions took from the channels.
    is_counted = step.rule in moves.steps.queued_quorums
    ways = [] if is_counted else moves.delivering(item, source.tags, source, None, step)
    votes = source.votes if is_counted else next((votes for _, votes in ways), None)
    if votes is not None and (too_few := moves.deliveries.mismatch(source.state, step, votes)):
        return f"`{name}` needs a quorum of {too_few.spec}, and {too_few.recorded} is recorded"
    if delivery is not None and (is_counted or not ways):
        return explain_other_message(moves.matcher, item, delivery, moves.tags, source.tags)
    if any(event.is_broadcast for event in (item.first, *item.sends)):
        return f"`{name}` is enabled, but a broadcast stands for all copies of a message, and it sends no further ones"
    return f"`{name}` is enabled, but {OUT_OF_ORDER}"


# Disabled transitions


def _blocked(
    matcher: StepMatcher, item: RecordedStep, state: State, index: int, is_wanted: _Filter | None = None
) -> _NearMiss:
    """Find the closest binding of a disabled rule, and the conjunct that is false for it.

    Args:
        is_wanted: restricts the bindings that are considered.
    """
    rule = matcher.system.rules[index]
    scope = scope_of(matcher.system, state, layout=matcher.layout)
    if item.actor is not None:
        scope = scope.bind("self", item.actor[1])
    best: _NearMiss | None = None
    empty: Expression | None = None
    try:
        for bound in nearest_bindings(matcher, item, rule, scope):
            if isinstance(bound, Read):
                empty = bound
                continue
            if not matches_message(matcher, item, rule, bound) or (
                is_wanted is not None and not is_wanted(matcher, item, rule, bound)
            ):
                continue
            near = _first_false(matcher, rule, bound)
            if best is None or near.distance < best.distance:
                best = near
    except StepFailed as stopped:
        return _NearMiss((5, 0), (f"`{rule.name}` fails: {stopped.failed.failure.message}",))
    if best is not None:
        return best
    slots = () if empty is None else _slots_read(empty, scope)
    if not slots:
        return _NearMiss((6, 0), (f"`{rule.name}` has no such arguments",))
    of = "; ".join(f"{matcher.text.slot(slot)}: {matcher.text.at(slot, state)}" for slot in slots)
    return _NearMiss((6, 0), (f"`{rule.name}` has nothing to choose from: {of}",), slots)


def _first_false(matcher: StepMatcher, rule: Rule, scope: EvaluationScope) -> _NearMiss:
    passed = 0
    for conjunct in conjuncts(rule.guard):
        try:
            if evaluate(conjunct, scope):
                passed += 1
                continue
            closed = _closed(conjunct, rule, scope)
            because = _reason_lines(explain_formula(matcher.system, closed, scope.state, scope.state))
        except StepFailed as stopped:
            return _NearMiss((4, -passed), (f"`{rule.name}` fails: {stopped.failed.failure.message}",))
        text = "" if conjunct.span is None else matcher.system.source.slice(conjunct.span)
        if not text and rule.kind == "quorum" and not isinstance(conjunct, Read):
            text, because = "a quorum, and too few messages can have been delivered", []
        head = f"`{rule.name}` needs {text}" if text else f"`{rule.name}` is disabled"
        tail = [line for line in because[:_MAX_VALUES] if line.strip() != f"{text}: false"]
        lines = (head + (", but:" if tail else ""), *tail)
        return _NearMiss((_GUARD_FALSE, -passed), lines, _slots_read(conjunct, scope))
    return _NearMiss((4, -passed), (f"`{rule.name}` is disabled",))


def _closed(conjunct: Expression, rule: Rule, scope: EvaluationScope) -> Expression:
    """Wrap a conjunct in bindings for the rule's parameters, so that it has no free variables."""
    closed = conjunct
    for parameter in reversed(rule.parameters):
        value = Literal(scope.bindings[parameter.name], parameter.domain)
        closed = Let(parameter.name, value, closed, closed.domain)
    return closed


def _slots_read(conjunct: Expression, scope: EvaluationScope) -> tuple[int, ...]:
    """Return the state slots that a conjunct reads, where their indices can be evaluated."""
    slots = []
    for part in parts_of(conjunct):
        if isinstance(part, Read):
            try:
                slots.append(scope.layout.slot(part.variable, tuple(evaluate(index, scope) for index in part.indices)))
            except (StepFailed, KeyError):
                continue  # the index depends on a variable that is bound inside the conjunct
    return tuple(dict.fromkeys(slots))


# The core of a rejection


def _core(
    trace: Trace, search: ConformanceSearch, item: RecordedStep, slots: Sequence[int], way: Sequence[Explanation]
) -> tuple[Witness, ...]:
    event = item.first.event
    core: dict[int, Witness] = {item.index: witness(event, "refused")}
    for other in _other_end(trace, item):
        core.setdefault(other, witness(trace.events[other], "the other end of the message"))
    for slot in slots:
        for after, before in pairwise(reversed(way)):
            if before.state[slot] == after.state[slot]:
                continue
            if (changing := search.step_order.between(before.read, after.read)) is not None:
                core.setdefault(changing.index, witness(changing.first.event, "changed it last"))
                break
    for last in _previous_at_node(trace, event):
        core.setdefault(last, witness(trace.events[last], "previous event of that node"))
    return tuple(core.values())[:4]


def _previous_at_node(trace: Trace, event: Event) -> list[int]:
    """Return the index of the event that precedes an event in program order, if there is one."""
    numbered = zip(column_of(trace.events, "node"), sequence_numbers(trace.events).tolist(), strict=True)
    earlier = {index: seq for index, (node, seq) in enumerate(numbered) if node == event.node and seq < event.seq}
    return [max(earlier, key=earlier.__getitem__)] if earlier else []


def _other_end(trace: Trace, item: RecordedStep) -> list[int]:
    message = item.first.event.msg
    if message is None:
        return []
    ends = enumerate(zip(column_of(trace.events, "msg"), column_of(trace.events, "kind"), strict=True))
    return [index for index, (other, kind) in ends if other == message and kind != item.first.event.kind][:1]


def _truncate(line: str) -> str:
    """Truncate a long line."""
    return line if len(line) <= _MAX_LINE_LENGTH else line[: _MAX_LINE_LENGTH - 1] + "…"
