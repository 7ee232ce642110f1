"""The findings for a trace that no execution matches, or whose execution violates a property.

The core of a rejection consists of the event, the other end of its message, the last event that changed a variable
which the explanation mentions, and the previous event of its node.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import islice, pairwise
from typing import Any, NamedTuple

from dscheck.base.explanation_errors import explanatory
from dscheck.base.property_kinds import Method
from dscheck.model.layout import State
from dscheck.results.counterexample import Reason
from dscheck.semantics.explain import entry_text, explain_formula, explain_goal
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.conformance.constraints import RecordedStep
from dscheck.traces.conformance.enabling_steps import disabled_enabler
from dscheck.traces.conformance.near_misses import NearMiss, NearMisses
from dscheck.traces.conformance.search import ConformanceSearch, Explanation, SearchResult
from dscheck.traces.conformance.send_causes import (
    describe_reading,
    describe_step,
    step_behind_missing,
    step_behind_surplus,
    step_behind_unsent,
)
from dscheck.traces.conformance.step_matcher import StepMatcher
from dscheck.traces.conformance.steps import Actor
from dscheck.traces.conformance.unprinted_steps import UnprintedSteps
from dscheck.traces.event_descriptions import described, witness
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.packed_events import column_of, sequence_numbers
from dscheck.traces.finding import UNPRINTED, TraceFinding, TraceOutcome, Witness, unconfirmed

NAME = "conformance"
MISSING_SEND = "missing send"
_MAX_LINE_LENGTH = 200
_MAX_SOURCES = 200  # search states that are compared with the event
_MAX_EXPLANATIONS = 2
_MAX_REASONS = 8
_MAX_CORE = 4


class _Change(NamedTuple):
    """The last recorded step that changed a variable, its search state, and whether no hidden step did so later."""

    step: RecordedStep
    matched: Explanation
    is_last: bool


def rejected(kind: str, reason: str, core: Sequence[Witness] = (), **data: Any) -> TraceFinding:
    """Return a finding that rejects the trace at the first event of the core."""
    return TraceFinding(NAME, TraceOutcome.REJECTED, reason, tuple(core[:1]), tuple(core[:_MAX_CORE]), kind, data=data)


def explain_rejection(trace: Trace, search: ConformanceSearch, found: SearchResult) -> TraceFinding:
    """Explain why the search could not match the next recorded step."""
    item, sources = _refused_step(search, found)
    finding = _explain_refusal(trace, search, item, sources)
    if not search.moves.habits.omits_steps:
        return finding
    unprinted = UnprintedSteps(search)
    if needed := unprinted.needed_after(found.furthest):
        return replace(finding, data={**finding.data, UNPRINTED: needed})
    if finding.kind != MISSING_SEND and (awaited := unprinted.awaited_messages(item)):
        problem = f"This step waits for {', '.join(awaited)}, but no delivery is declared."
        remedy = "Declare the lines of the messages. If the program prints none, omit --spec."
        return unconfirmed(finding, "no deliveries", Doubt(Cause.INCOMPLETE, problem, remedy))
    return finding


def _explain_refusal(
    trace: Trace, search: ConformanceSearch, item: RecordedStep, sources: Sequence[Explanation]
) -> TraceFinding:
    system = search.moves.matcher.system
    if item.observes:
        states = [candidate.state for candidate in sources]
        quiet = [state for state in states if not search.moves.is_active(state)] if item.quiet else []
        return _explain_observation(search.moves.matcher, item, quiet or states)
    if (finding := _explain_missing_send(search, item, sources)) is not None:
        return finding
    follows_handler = step_behind_surplus(search, sources[0], item) is not None
    misses = [
        (NearMisses(search.moves, item, source.configuration).closest(follows_handler=follows_handler), source)
        for source in sources
    ]
    misses.sort(key=lambda pair: pair[0].distance)
    event = item.first.event
    lines = [f"{_where(event)}{described(event)}: no step of {system.protocol} matches this event"]
    refused = list(map(list, dict.fromkeys(miss.lines for miss, _ in misses)))[:_MAX_EXPLANATIONS]
    best, source = misses[0]
    core = {item.index: "refused"}
    unsent: list[str] = []
    if deciding := step_behind_surplus(search, source, item):
        qualifier = "" if best.kind == "values" else "only "
        refused = [[*describe_step(search, deciding, qualifier), *best.lines]]
        core[deciding.item.index] = "decides what is sent"
    elif unsent := _explain_unsent(search, item, sources, core):
        refused = [unsent]
    changes = list(_last_changes(search, "\n".join(refused[0]), source.path()))
    if not unsent:
        # Later sources have taken more hidden steps, such as the deliveries of the replies that were sent.
        latest = next(miss for miss, _ in reversed(misses) if miss.lines == best.lines)
        refused[0] += _inferred_steps(search, item, latest, changes)
    causes = [line for own in refused for line in own]
    text = "\n".join(causes)
    mentioned = (one for one in search.moves.steps.actors if one and system.process_name(*one) in text)
    lines += identities(search.moves.matcher, [item.actor, *mentioned])
    lines += causes
    if early := _send_ahead_of(search, item, source):
        send = early.first.event
        lines.append(f"{_where(send)}{described(send)} too early: that is part of `{event.action}`")
        lines.append(
            f"if the program only prints its line after those sends, do not record it as `action={event.action}`"
        )
        core[early.index] = "sent too early"
    for index, role in _related_events(trace, event, changes):
        core.setdefault(index, role)
    witnesses = [witness(trace.events[index], role) for index, role in core.items()]
    action = item.first.recorded_name()
    return rejected(best.kind, joined(lines), witnesses, event=item.index, action=action, refused=refused)


@explanatory
def _inferred_steps(
    search: ConformanceSearch, item: RecordedStep, miss: NearMiss, changes: Sequence[_Change]
) -> Iterator[str]:
    """Explain a refusal by a step that no event names: one that the search has taken, or one that it could not take."""
    for change in changes:
        if change.is_last and (reading := describe_reading(search, change.step, change.matched)):
            yield from reading
            return
    if item.actor is None:
        return
    for unmet in miss.unmet:
        if found := disabled_enabler(unmet, item.actor, UnprintedSteps(search).unlogged):
            rule, guard = found
            reasons = reason_lines(explain_goal(*guard))
            yield f"an unlogged `{rule.name}` would establish that, but is disabled{':' if reasons else ''}"
            yield from (f"  {line}" for line in reasons)
            return


def _explain_unsent(
    search: ConformanceSearch, item: RecordedStep, sources: Sequence[Explanation], core: dict[int, str]
) -> list[str]:
    """Say why the sender of a delivered message has not sent it, and add any event that decides this to the core."""
    views = [NearMisses(search.moves, item, source.configuration) for source in sources]
    sender = views[0].silent_sender()
    if sender is None or not all(view.silent_sender() for view in views):
        return []
    matcher = search.moves.matcher
    name = matcher.system.process_name(*sender)
    head = f"{matcher.text.pattern(item.first)} cannot be delivered: in the spec, {name} has none in flight"
    if deciding := step_behind_unsent(search, sources[0], item, sender):
        core[deciding.item.index] = "decides what is sent"
        return [head, *describe_step(search, deciding, "only ")]
    misses = filter(None, (view.of_sender(sender) for view in views))
    closest = min(misses, key=lambda miss: miss.distance, default=None)
    return [head, *closest.lines] if closest else []


def _send_ahead_of(search: ConformanceSearch, action: RecordedStep, source: Explanation) -> RecordedStep | None:
    """Return a send that belongs to a refused action but precedes its line, as `sends Reply` before `leaves`."""
    if action.first.message or not action.first.event.action:
        return None
    for new, old in pairwise(reversed(source.path())):
        step = search.step_order.between(old.read, new.read)
        if step is None or step.actor != action.actor:
            continue
        if new.passed:
            return step if step.is_lone_send and step.rules == action.rules else None
    return None


def _refused_step(search: ConformanceSearch, found: SearchResult) -> tuple[RecordedStep, list[Explanation]]:
    """Return the earliest step that cannot follow the longest prefixes, and the explanations of its prefix.

    A delivery without an id comes last, because it may only be waiting for a node that is stuck.
    """
    waiting = []
    for item, cut in islice(search.step_order.steps_after({one.read for one in found.furthest}), _MAX_SOURCES):
        sources = [candidate for candidate in found.furthest if candidate.read == cut][:_MAX_SOURCES]
        configuration = sources[0].configuration
        is_delivery_without_id = item.first.event.kind == "recv" and not item.links
        if not is_delivery_without_id or search.moves.matching(configuration, item):
            return item, sources
        if not NearMisses(search.moves, item, configuration).closest().lacks_message:
            return item, sources
        waiting.append((item, sources))
    return waiting[0]


def _explain_missing_send(
    search: ConformanceSearch, item: RecordedStep, sources: Sequence[Explanation]
) -> TraceFinding | None:
    """Explain a step that matches, but leaves behind a message which the rest of the trace lacks."""
    moves = search.moves
    if moves.pending is None:
        return None
    ways = ((source, after) for source in sources for after, _ in moves.matching(source.configuration, item))
    for source, after in ways:
        if (missing := moves.pending.missing(after.unrecorded, item.actor, item.index)) is None:
            continue
        deciding = step_behind_missing(search, source, missing)
        assert deciding is not None  # The messages of `on start` are not required.
        event = deciding.item.first.event
        head = f"{_where(event)}{event.node} never sends {moves.matcher.text.message(missing)}"
        own = describe_step(search, deciding)
        advice = "if the program logs this send, or a failed attempt, in other words, record that line as a send too"
        core = [witness(event, f"must send {missing.message[0]}"), witness(item.first.event, "continues without it")]
        reason = joined((head, *identities(moves.matcher, missing.ends), *own, advice))
        return rejected(MISSING_SEND, reason, core, refused=[own])
    return None


def identities(matcher: StepMatcher, processes: Collection[Actor]) -> Iterator[str]:
    """Yield a line that names the nodes of some processes, unless they have the names of the spec."""
    system = matcher.system
    nodes = {actor: node for node, actor in reversed(list(matcher.names.actors.items()))}
    names = {nodes[actor]: system.process_name(*actor) for actor in processes if actor and actor in nodes}
    if clauses := [f"{node} is {name}" for node, name in names.items() if node != name]:
        yield f"{', '.join(clauses)} of {system.protocol}"


def presumed_down(search: ConformanceSearch, end: Explanation) -> list[str]:
    """Name the nodes that must have crashed for an execution to match, although no event records a crash."""
    moves = search.moves
    if not moves.silent_crashes or not moves.ends_are_crashes:
        return []
    matcher = moves.matcher
    slots = zip(matcher.layout.slots, end.state, strict=True)
    down = {(one.indices[0].process, at[0]) for (one, at), is_up in slots if one.role == "up" and not is_up}
    if moves.pending:
        down |= moves.pending.omitted_receivers(end.configuration.unrecorded)
    nodes = {actor: node for node, actor in reversed(list(matcher.names.actors.items()))}
    return [nodes.get(actor) or matcher.system.process_name(*actor) for actor in sorted(down)]


def unfinished_step(search: ConformanceSearch, end: Explanation) -> Doubt | None:
    """Return a doubt if the log of a node ends with a step, but before any of its sends, as in a deadlock."""
    moves = search.moves
    owed = {one.sender: one for one in end.configuration.unrecorded if one.is_required and not one.is_overtaken}
    if not owed or not moves.habits.omits_steps:
        return None
    for new, old in pairwise(reversed(end.path())):
        step = search.step_order.between(old.read, new.read)
        if step is None or step.actor is None:
            continue
        missing = owed.pop(step.actor, None)
        has_begun_sending = step.first.event.kind == "send"
        if missing and not has_begun_sending:
            event = step.first.event
            lines = [f"{_where(event)}{event.node} must send {moves.matcher.text.message(missing)}, but its log ends."]
            lines += identities(moves.matcher, missing.ends)
            if deciding := step_behind_missing(search, end, missing):
                lines += describe_step(search, deciding)
            remedy = "If the program hangs there, --finished rejects the run. If it was stopped, remove that last line."
            return Doubt(Cause.INCOMPLETE, joined(lines) + "\n", remedy, event.place)
    return None


def _explain_observation(matcher: StepMatcher, item: RecordedStep, states: Sequence[State]) -> TraceFinding:
    """Explain how an observation differs from the closest of the possible states."""
    event = item.first.event
    nearest = min(
        (list(matcher.variable_mismatches((*item.first.before, *item.first.after), state)) for state in states), key=len
    )
    text = matcher.text.differences(nearest) or "the spec reaches this state, but it is not quiescent"
    head = f"{_where(event)}{matcher.system.protocol} cannot reach the observed state after the preceding steps"
    return rejected("values", joined((head, text)), [witness(event, "refused")], event=item.index, refused=[[text]])


def violation_finding(trace: Trace, search: ConformanceSearch, found: SearchResult) -> TraceFinding | None:
    """Report the first property violation along the execution that was found, if there is one."""
    path = found.furthest[0].path()
    at, violation = next(((at, entry.violation) for at, entry in enumerate(path) if entry.violation), (0, None))
    if violation is None:
        return None
    order = search.step_order
    steps = [order.between(one.read, other.read) for one, other in pairwise(path[: at + 1])]
    item = next(filter(None, reversed(steps)), order.located(order.lanes[0].steps[0], order.lanes[0].indices[0]))
    event, broken = item.first.event, violation.property
    lines = [f"{broken.kind} {broken.name} is broken: {broken.text}"]
    if steps and steps[-1] is None:
        lines.append(f"by a hidden step, {'after' if any(steps) else 'before'} {_where(event)}{described(event)}")
    elif broken.method is Method.STEPS:
        lines.append(f"by {_where(event)}{described(event)}")
    reasons = explain_formula(search.moves.matcher.system, broken.condition, violation.after, violation.before)
    lines += reason_lines(reasons)
    core = [witness(event, "broken here")]
    core += (witness(trace.events[index], "before it") for index in _previous_at_node(trace, event))
    return rejected(broken.kind, "\n  ".join(lines), core, property=broken.name)


def reason_lines(reasons: Sequence[Reason]) -> list[str]:
    """Format the beginning of a tree of reasons as indented lines."""
    return list(islice(_reason_lines(reasons), _MAX_REASONS))


def _reason_lines(reasons: Sequence[Reason]) -> Iterator[str]:
    for reason in reasons:
        yield f"{reason.text}: {reason.value}" if reason.value else reason.text
        yield from (f"  {line}" for line in _reason_lines(reason.because))


def _last_changes(search: ConformanceSearch, text: str, path: Sequence[Explanation]) -> Iterator[_Change]:
    """Yield the last recorded change of each variable whose value the explanation `text` of a refusal gives."""
    matcher = search.moves.matcher
    for slot, (variable, indices) in enumerate(matcher.layout.slots):
        names = (matcher.text.slot(slot), entry_text(matcher.system, variable.name, indices))
        if not any(f" {name} {verb} " in text for name in names for verb in ("is", "=")):
            continue
        changes = ((old, new) for new, old in pairwise(reversed(path)) if old.state[slot] != new.state[slot])
        for later, (old, new) in enumerate(changes):
            if step := search.step_order.between(old.read, new.read) or new.anticipated:
                yield _Change(step, new, is_last=later == 0)
                break


def _related_events(trace: Trace, event: Event, changes: Sequence[_Change]) -> Iterator[tuple[int, str]]:
    """Yield the index and the role of the events that help to understand why an event is refused."""
    if event.msg is not None:
        ends = enumerate(zip(column_of(trace.events, "msg"), column_of(trace.events, "kind"), strict=True))
        others = [index for index, (msg, kind) in ends if msg == event.msg and kind != event.kind]
        yield from ((index, "the other end of the message") for index in others[:1])
    for change in changes:
        yield change.step.index, "changed it last" if change.is_last else "changed it earlier"
    yield from ((index, "previous event of that node") for index in _previous_at_node(trace, event))


def _previous_at_node(trace: Trace, event: Event) -> list[int]:
    """Return the index of the event that precedes an event in program order, if there is one."""
    numbered = zip(column_of(trace.events, "node"), sequence_numbers(trace.events).tolist(), strict=True)
    earlier = {index: seq for index, (node, seq) in enumerate(numbered) if node == event.node and seq < event.seq}
    return [max(earlier, key=earlier.__getitem__)] if earlier else []


def _where(event: Event) -> str:
    return f"{event.place}: " if event.place.line else ""


def joined(lines: Sequence[str]) -> str:
    """Indent all lines but the first, and truncate long ones."""
    return "\n  ".join(line if len(line) <= _MAX_LINE_LENGTH else line[: _MAX_LINE_LENGTH - 1] + "…" for line in lines)
