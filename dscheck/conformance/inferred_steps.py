"""Which steps a send may imply, and what an execution has added to the log that it matches.

A log need not name the action behind a send: `1 sends Request to 2` shows that 1 has taken `request`. But in a log
that does record the action, such an *inferred* step would excuse any wrong message:

    the log                       the search would read it as
    Primary write(5)              write(5), whose Update(5) has no line
    Primary sends Update(4)       write(4), which has no line

So a send implies no action or timeout that the log is expected to record, and the messages of a step need their lines.
"""

from collections import Counter
from collections.abc import Collection, Iterator
from dataclasses import replace
from itertools import pairwise

from dscheck.conformance.constraints import RecordedStep, ends_of
from dscheck.conformance.grouping import GroupedSteps
from dscheck.conformance.pending_sends import SPONTANEOUS_KINDS
from dscheck.conformance.search import ConformanceSearch, Explanation
from dscheck.conformance.step_matcher import SENT_KINDS
from dscheck.model_checking.engines.recordable_steps import Actor, Process
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.step import Transition


def expected_rules(system: System, grouped: GroupedSteps, *, names_all_steps: bool) -> frozenset[int]:
    """Return the actions and timeouts that would have a line: all, or else those that some line names."""
    spontaneous = frozenset(at for at, rule in enumerate(system.rules) if rule.kind in SPONTANEOUS_KINDS)
    if names_all_steps:
        return spontaneous
    named = set()
    for step in _distinct(grouped):
        if step.first.event.kind == "internal" and step.first.rules is not None and not step.observes:
            processes = {system.rules[at].process for at in step.rules}
            named |= {at for at in step.first.rules if system.rules[at].process in processes}
    return spontaneous & named


def without_implied(grouped: GroupedSteps, rules: frozenset[int]) -> GroupedSteps:
    """Let no send imply one of some rules. Return `grouped` itself if none could."""
    narrowed = {
        step.index: replace(step, rules=step.rules - rules)
        for step in _distinct(grouped)
        if _implies_its_step(step) and not rules.isdisjoint(step.rules)
    }
    if not narrowed:
        return grouped
    return replace(grouped, steps={index: narrowed.get(step.index, step) for index, step in grouped.steps.items()})


def inferred_steps(search: ConformanceSearch, end: Explanation) -> dict[str, int]:
    """Count the steps of an execution that have no line of their own, by name, the most frequent first."""
    rules = search.moves.steps.system.rules
    counts: Counter[str] = Counter()
    for step, passed in _moves(search, end):
        if step is None or _implies_its_step(step):
            counts.update(rules[transition.rule].name for transition in passed)
    return dict(counts.most_common())


def may_lack_send(
    search: ConformanceSearch, end: Explanation, required: Collection[tuple[str, str]], *, is_finished: bool
) -> bool:
    """Return whether a process of an execution goes on before a message of its last step has a line.

    This is only a quick test. Crashes and late lines can excuse that, which a search with `PendingSends` decides.

    Args:
        required: the pairs of a process set and a kind of message whose sends have lines.
        is_finished: the messages of the last step of each process need lines too.
    """
    owed: dict[Actor, list[tuple[str, Process]]] = {}  # kinds and receivers
    for step, passed in _moves(search, end):
        if step is None or step.observes:
            continue
        if passed:
            if owed.get(step.actor):
                return True
            owed[step.actor] = [one for transition in passed for one in _required_messages(transition, required)]
        for event in (step.first, *step.sends):
            if (pattern := event.message) is None or not pattern.is_send or not (messages := owed.get(step.actor)):
                continue
            recorded = [
                (kind, receiver)
                for kind, receiver in messages
                if (pattern.kinds is None or kind in pattern.kinds) and pattern.peer in (None, receiver)
            ]
            for message in recorded[:1] if pattern.peer else recorded:  # Without a peer, it may be a multicast.
                messages.remove(message)
    return is_finished and any(owed.values())


def _required_messages(step: Transition, required: Collection[tuple[str, str]]) -> Iterator[tuple[str, Process]]:
    for note in step.notes:
        if note.note.kind in SENT_KINDS:
            sender, receiver = ends_of(note)
            if sender != receiver and (sender[0], note.message[0]) in required:
                yield note.message[0], receiver


def _implies_its_step(step: RecordedStep) -> bool:
    return step.first.event.kind == "send" and step.first.rules is None


def _distinct(grouped: GroupedSteps) -> Collection[RecordedStep]:
    return {step.index: step for step in grouped.steps.values()}.values()


def _moves(search: ConformanceSearch, end: Explanation) -> Iterator[tuple[RecordedStep | None, tuple[Transition, ...]]]:
    """Yield the recorded step and the transitions of each move of an execution. A hidden move has no such step."""
    lanes = search.step_order.lanes
    for old, new in pairwise(end.path()):
        step = None
        for lane, before, after in zip(lanes, old.read, new.read, strict=True):
            if before != after:
                step = lane.steps[before]
        yield step, new.passed
