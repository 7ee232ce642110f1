"""A brute-force liveness checker that takes only the transitions from the reference semantics.

It derives fairness obligations from the labels, and tries every set of states as the set that a run stays in forever.
This is valid for protocols without clocks, whose states are not shifted.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import combinations
from typing import Any

from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import Instance, System
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of
from dscheck.model_checking.semantics.step import Transition, initial_states, transitions

Obligation = tuple[Any, ...]


class TooLarge(Exception):
    """The system has too many states for this oracle."""


@dataclass
class Known:
    """The transitions of a state.

    Attributes:
        steps: pairs of a successor and the obligations that the step satisfies.
        enabled: the obligations that are enabled.
    """

    steps: list[tuple[State, frozenset[Obligation]]] = field(default_factory=list)
    enabled: set[Obligation] = field(default_factory=set)


def obligations_of(system: System, label: Transition) -> tuple[set[Obligation], set[Obligation]]:
    """Return the obligations that a label enables, and those that it satisfies. Each ends in whether it is strong."""
    rule = system.rules[label.rule]
    values = {binding.name: binding.value for binding in label.bindings}
    fifo = system.settings.get("network.order") == "fifo"
    declared = rule.span.start if rule.span else -1
    match rule.kind:
        case "action" if not rule.fairness:
            return set(), set()
        case "action":
            names = [parameter.name for parameter in rule.parameters]
            strong = rule.fairness == "strong fair"
            found: set[Obligation] = {("action", declared, *(values[name] for name in names if name in values), strong)}
            return set() if rule.torn else found, found
        case "timeout":
            found = {("timeout", rule.process, rule.name, values["self"], False)}
            if rule.fairness == "strong fair":
                found |= {("handler", declared, values["self"], True)}
            return set() if rule.torn else found, found
        case "arrival" | "discard":
            sender = rule.parameters[1].domain.process  # type: ignore[union-attr]
            place = (sender, values["sender"], rule.process, values["self"], *(() if fifo else (values["message"],)))
            arrival: set[Obligation] = {("arrival", *place, False)}
            if rule.kind == "arrival" and rule.fairness:
                arrival |= {("handler", declared, *place, rule.fairness == "strong fair")}
            return set() if rule.torn else arrival, arrival
        case "loss" if fifo and values["place"] > 0:
            return set(), set()
        case "loss":
            ends = [parameter.domain.process for parameter in rule.parameters[:2]]  # type: ignore[union-attr]
            message = () if fifo else (values["message"],)
            return set(), {("arrival", ends[0], values["sender"], ends[1], values["receiver"], *message, False)}
        case _:
            return set(), set()


def explored(system: System, most: int) -> tuple[list[State], dict[State, Known]]:
    """The initial states, and all that can be reached.

    Raises:
        TooLarge: these are more than `most`.
    """
    starts = initial_states(system)[0]
    known: dict[State, Known] = {}
    waiting = list(starts)
    layout = layout_of(system)
    while waiting:
        state = waiting.pop()
        if state in known:
            continue
        if len(known) == most:
            raise TooLarge
        here = known[state] = Known()
        for label in transitions(system, state, layout):
            enables, meets = obligations_of(system, label)
            here.enabled |= enables
            if label.successor is not None:
                here.steps.append((label.successor, frozenset(meets)))
                waiting.append(label.successor)
    return starts, known


def is_violated(system: System, instance: Instance, starts: list[State], known: dict[State, Known]) -> bool | None:
    """Return whether some fair run violates the property, or None if a formula is undefined somewhere."""
    try:
        left = {state: bool(evaluate(instance.left, scope_of(system, state))) for state in known}
        right = {state: bool(evaluate(instance.right, scope_of(system, state))) for state in known}
    except StepFailed:
        return None
    begins = starts if instance.initially else known
    ends = [] if instance.lasting else [state for state in known if right[state]]
    waiting = [state for state in begins if left[state]]
    within: set[State] = set()
    while waiting:
        state = waiting.pop()
        if state not in within and state not in ends:
            within.add(state)
            waiting += [after for after, _ in known[state].steps]
    wrong = (chosen for chosen in _subsets(list(within)) if not all(map(right.get, chosen)))
    return any(_is_fair(set(chosen), known) for chosen in wrong)


def _subsets(states: list[State]) -> Iterator[tuple[State, ...]]:
    for size in range(1, len(states) + 1):
        yield from combinations(states, size)


def _is_fair(states: set[State], known: dict[State, Known]) -> bool:
    """Return whether a fair run can visit exactly these states forever. Taking all steps between them is optimal."""
    for start in states:
        seen, waiting = {start}, [start]
        while waiting:
            for after, _ in known[waiting.pop()].steps:
                if after in states and after not in seen:
                    seen.add(after)
                    waiting.append(after)
        if seen != states:
            return False
    met = {one for state in states for after, meets in known[state].steps if after in states for one in meets}
    for one in set().union(*(known[state].enabled for state in states)) - met:
        where = [one in known[state].enabled for state in states]
        if one[-1] or all(where):
            return False
    return True
