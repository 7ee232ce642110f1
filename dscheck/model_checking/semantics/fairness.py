"""The reference semantics of fairness, used to confirm that the cycle of a liveness counterexample is fair."""

from collections.abc import Sequence
from typing import NamedTuple

from dscheck.base.record import record
from dscheck.model_checking.model.domains import Clock, Value
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.lowering.fairness import takes_message_with_times
from dscheck.model_checking.model.physical_time import TIME_KEY, times_in
from dscheck.model_checking.model.real_time import Operation, ZoneChange
from dscheck.model_checking.model.system import Obligation, Rule, System
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of
from dscheck.model_checking.semantics.normalise import Floors, clocks_within, floors_of, normalise
from dscheck.model_checking.semantics.step import Transition, transitions

# An obligation of a transition: its index in `System.obligations`, followed by the values of its key.
KeyedObligation = tuple[Value, ...]
# The identity of an obligation across rules: its group and the values of its key.
Identity = tuple[str, tuple[Value, ...]]


def obligations_of(
    system: System, state: State, transition: Transition, numbers: dict[Obligation, int]
) -> tuple[KeyedObligation, ...]:
    """Return the fairness obligations of a transition from `state`.

    `numbers` maps obligations to their indices. If the step failed while binding its parameters, the keys are
    truncated there.
    """
    rule = system.rules[transition.rule]
    if not rule.obligations:
        return ()
    values = {binding.name: binding.value for binding in transition.bindings}
    scope = scope_of(system, state)
    for name, value in values.items():
        scope = scope.bind(name, value)
    bound = [parameter.name in values for parameter in rule.parameters]
    result: list[KeyedObligation] = []
    for obligation in rule.obligations:
        if not all(bound):
            # Only the parameters of an action can fail, and its key consists of those parameters in order.
            result.append((numbers[obligation], *(evaluate(part, scope) for part in obligation.key[: sum(bound)])))
        elif evaluate(obligation.condition, scope):
            result.append((numbers[obligation], *(evaluate(part, scope) for part in obligation.key)))
    return tuple(result)


def identity(obligations: Sequence[Obligation], keyed: KeyedObligation, floors: Floors | None = None) -> Identity:
    """Return the identity of an obligation. If `floors` is given, the timestamps in its key are normalised."""
    obligation = obligations[keyed[0]]
    if floors is None:
        return obligation.group, keyed[1:]
    key = zip(obligation.key, keyed[1:], strict=False)
    return obligation.group, tuple(floors.lowered(part.domain, value) for part, value in key)


def clocks_of_key(obligation: Obligation, keyed: KeyedObligation) -> frozenset[Clock]:
    """Return the clocks whose timestamps occur in an obligation's key."""
    key = zip(obligation.key, keyed[1:], strict=False)
    return frozenset(clock for part, value in key for clock in clocks_within(part.domain, value))


@record
class ObligationStatus:
    """The status of one fairness obligation on a cycle.

    Attributes:
        obligation: A declaration of the obligation, with its key as expressions.
        keyed: The same obligation with the key's values.
        example: A transition that has the obligation.
        state: A state in which that transition is enabled.
        enabled: The indices of the cycle's states in which the obligation is enabled.
        taken: The indices of the cycle's steps that take it.
        fades: Whether its key has a timestamp of a clock that advances on the cycle, so that it eventually
            disappears.
    """

    obligation: Obligation
    keyed: KeyedObligation
    example: Transition
    state: State
    enabled: tuple[int, ...]
    taken: tuple[int, ...]
    fades: bool

    def is_met(self, states: int) -> bool:
        """Return whether repeating the cycle, which has this many states, is fair to the obligation."""
        if self.fades or self.taken:
            return True
        return not self.enabled if self.obligation.strength == "strong" else len(self.enabled) < states


def is_fair_cycle(system: System, states: Sequence[State], steps: Sequence[Transition]) -> bool:
    """Return whether steps lead back to their first state, and may repeat forever. See `obligation_statuses`."""
    layout = layout_of(system)
    return normalise(layout, states[0]) == normalise(layout, states[-1]) and all(
        status.is_met(max(1, len(steps))) for status in obligation_statuses(system, states, steps)
    )


def passed_over(system: System, states: Sequence[State], steps: Sequence[Transition]) -> Rule | None:
    """Return a strongly fair handler that never runs on a cycle, although it could take what another handler takes.

    With real time, such a handler is enabled at the instant of that step, which no state class shows.
    """
    obligations = system.obligations
    numbers = {obligation: number for number, obligation in enumerate(obligations)}

    def identities(state: State, step: Transition, strength: str) -> set[Identity]:
        own = obligations_of(system, state, step, numbers)
        return {identity(obligations, keyed) for keyed in own if obligations[keyed[0]].strength == strength}

    def consumed(state: State, step: Transition) -> set[Identity]:
        rule = system.rules[step.rule]
        if rule.kind not in {"timeout", "arrival"}:
            return set()
        first = obligations_of(system, state, step, numbers)[:1]  # Any others are for the timers that it restarts.
        return {identity(obligations, keyed) for keyed in first}

    cycle = list(zip(states, steps, strict=False))
    taken = {one for state, step in cycle for one in identities(state, step, "strong")}
    for state, step in cycle:
        for other in transitions(system, state):
            if identities(state, other, "strong") - taken and consumed(state, other) & consumed(state, step):
                return system.rules[other.rule]
    return None


class _Copy(NamedTuple):
    """A message of an unordered channel: its kind, its obligation, and the zone's key for each of its times."""

    kind: str
    obligation: Identity
    times: tuple[Value, ...]


class _Turn(NamedTuple):
    """What one step of a cycle does to the copies. `insisting` are those that a strongly fair handler could take."""

    deliverable: set[_Copy]
    insisting: set[_Copy]
    taken: set[_Copy]
    renamed: dict[Value, Value]


def starved_message(system: System, states: Sequence[State], steps: Sequence[Transition]) -> str | None:
    """Return the kind of a message that stays deliverable forever on a cycle, while others overtake it.

    For a strongly fair handler, it is enough that the message is deliverable in every round.
    Messages that differ only in their times share an obligation, so each is followed through the renumbering here.
    """
    obligations = system.obligations
    numbers = {obligation: number for number, obligation in enumerate(obligations)}

    def copies(state: State, step: Transition) -> set[_Copy]:
        if not takes_message_with_times(system.rules[step.rule]):
            return set()
        message = next(one for one in step.bindings if one.name == "message")
        times = tuple((TIME_KEY.name, variable) for variable, _ in times_in(message.domain, message.value))
        of_network = obligations_of(system, state, step, numbers)[0]
        return {_Copy(message.value[0], identity(obligations, of_network), times)}

    if not steps or not any(map(takes_message_with_times, system.rules)):
        return None
    cycle = []
    for state, step in zip(states, steps, strict=False):
        deliveries = [one for one in transitions(system, state) if not system.rules[one.rule].is_fault]
        strong = [one for one in deliveries if system.rules[one.rule].fairness == "strong fair"]
        changes = map(ZoneChange._make, step.timing)
        cycle.append(
            _Turn(
                deliverable={copy for one in deliveries for copy in copies(state, one)},
                insisting={copy for one in strong for copy in copies(state, one)},
                taken=copies(state, step),
                renamed={
                    one.key: one.after[0] for one in changes if one.operation == Operation.RENAME and not one.high
                },
            )
        )
    starved = _never_taken(cycle[0].deliverable, cycle, stays_deliverable=True)
    for place, turn in enumerate(cycle):
        starved |= _never_taken(turn.insisting, cycle[place:] + cycle[:place], stays_deliverable=False)
    return min((copy.kind for copy in starved), default=None)


def _never_taken(candidates: set[_Copy], cycle: Sequence[_Turn], *, stays_deliverable: bool) -> set[_Copy]:
    """Return the copies that no step takes, and that are among the candidates at the start of every round."""
    waiting = set(candidates)
    for _ in candidates:  # A copy that survives this many rounds has had the same numbers twice.
        for turn in cycle:
            if stays_deliverable:
                waiting &= turn.deliverable
            waiting = {copy._replace(times=tuple(map(turn.renamed.get, copy.times))) for copy in waiting - turn.taken}
        waiting &= candidates
    return waiting


def obligation_statuses(
    system: System, states: Sequence[State], steps: Sequence[Transition]
) -> tuple[ObligationStatus, ...]:
    """Return the status of every obligation that is enabled on a cycle.

    `states` are unnormalised, and the last equals the first up to a shift of the clocks. A stuttering execution
    has one state and no steps.
    """
    obligations = system.obligations
    numbers = {obligation: number for number, obligation in enumerate(obligations)}
    layout = layout_of(system)
    around = states[:-1] if steps else states
    first = floors_of(layout, states[0])
    last = floors_of(layout, states[-1])
    enabled: dict[Identity, dict[int, None]] = {}
    taken: dict[Identity, list[int]] = {}
    seen: dict[Identity, tuple[KeyedObligation, Transition, State]] = {}
    for place, state in enumerate(around):
        for transition in transitions(system, state, layout):
            for keyed in obligations_of(system, state, transition, numbers):
                if obligations[keyed[0]].enables:
                    one = identity(obligations, keyed)
                    seen.setdefault(one, (keyed, transition, state))
                    enabled.setdefault(one, {})[place] = None
    for place, step in enumerate(steps):
        for keyed in obligations_of(system, around[place], step, numbers):
            taken.setdefault(identity(obligations, keyed), []).append(place)
    result: list[ObligationStatus] = []
    for one, (keyed, transition, state) in seen.items():
        obligation = obligations[keyed[0]]
        fades = any(first.of(clock) != last.of(clock) for clock in clocks_of_key(obligation, keyed))
        where = tuple(enabled.get(one, ()))
        result.append(ObligationStatus(obligation, keyed, transition, state, where, tuple(taken.get(one, ())), fades))
    return tuple(result)
