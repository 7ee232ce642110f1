"""A bounded part of the state space, with a path to each state.

The engines keep no states once a search has ended, so explanations of what never happens explore the model again.
The bound counts transitions, which makes the sample the same on every machine.
"""

from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import replace
from heapq import heapify, heappop, heappush
from typing import NamedTuple

from dscheck.model_checking.engines.generated.stepper import GeneratedStepper
from dscheck.model_checking.model.constraints import restricted_rules
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.real_time import ZONE
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.stepper import Formulas
from dscheck.model_checking.semantics.replay import Schedule, ScheduledStep

MAX_TRANSITIONS = 30_000
TIMED_COST = 4  # A transition with a zone counts as this many.
MIN_TIMED_VISITS = 300  # From here on, at most `MAX_ZONES` sampled states differ only in their zones.
MAX_ZONES = 2


class Visit(NamedTuple):
    """A sampled state and the path on which it was first reached.

    Attributes:
        parent: the index of the previous visit; -1 for an initial state.
        rule: the index of the rule that led here.
        faults: the number of faults on the path.
        used: a bit for each source line whose action or handler ran on the path.
    """

    state: State
    parent: int = -1
    rule: int = -1
    depth: int = 0
    faults: int = 0
    used: int = 0


class StateSample:
    """The sampled states of one system. The attributes are valid even if `explore` was interrupted.

    Attributes:
        visits: the states, each after its parent.
        sources: for each rule, the visits in which it is enabled.
        final: the visits in which only a fault can change the state.
        complete: whether the sample has all reachable states.
    """

    def __init__(self, system: System) -> None:
        self.visits: list[Visit] = []
        self.sources: dict[int, list[int]] = defaultdict(list)
        self.final: set[int] = set()
        self.complete = False
        self._system = system
        self._numbers: dict[State, int] = {}
        self._zone_slot = layout_of(system).base.get(ZONE)
        self._zone_counts = Counter[State]()  # by the rest of the state
        self._has_omitted_zones = False
        self._is_fault = [rule.is_fault for rule in system.rules]
        self._bits = [1 << system.source.line_of(rule.span) if rule.span else 0 for rule in system.rules]

    def explore(self, remoteness: Callable[[State], float]) -> None:
        """Search breadth-first with half of the budget, then best-first by `remoteness` and the handlers used."""
        stepper = GeneratedStepper(replace(self._system, rules=restricted_rules(self._system)), Formulas())
        for state in stepper.initial()[0]:
            self._add(Visit(state))
        spent = 0
        expanded = 0
        while expanded < len(self.visits) and spent < MAX_TRANSITIONS // 2:
            spent += self._expand(stepper, expanded)
            expanded += 1

        def priority(number: int) -> tuple[float, int, int, int, int]:
            visit = self.visits[number]
            return remoteness(visit.state), -visit.used.bit_count(), visit.faults, -visit.depth, number

        waiting = [priority(number) for number in range(expanded, len(self.visits))]
        heapify(waiting)
        while waiting and spent < MAX_TRANSITIONS:
            known = len(self.visits)
            spent += self._expand(stepper, heappop(waiting)[-1])
            for number in range(known, len(self.visits)):
                heappush(waiting, priority(number))
        self.complete = not waiting and not self._has_omitted_zones

    def _expand(self, stepper: GeneratedStepper, number: int) -> int:
        """Add the successors of a visit, and return the cost in transitions."""
        visit = self.visits[number]
        edges = stepper.edges(visit.state)
        is_final = True
        for rule, raw, _, _ in edges:
            if self.sources[rule][-1:] != [number]:
                self.sources[rule].append(number)
            if raw is not None:
                state = stepper.normalise(raw)
                is_fault = self._is_fault[rule]
                is_final = is_final and (is_fault or state == visit.state)
                used = visit.used if is_fault else visit.used | self._bits[rule]
                self._add(Visit(state, number, rule, visit.depth + 1, visit.faults + is_fault, used))
        if is_final:
            self.final.add(number)
        return max(1, len(edges)) * (1 if self._system.timing is None else TIMED_COST)

    def _add(self, visit: Visit) -> None:
        if visit.state in self._numbers:
            return
        if self._zone_slot is not None:
            rest = visit.state[: self._zone_slot] + visit.state[self._zone_slot + 1 :]
            if len(self.visits) >= MIN_TIMED_VISITS and self._zone_counts[rest] >= MAX_ZONES:
                self._has_omitted_zones = True
                return
            self._zone_counts[rest] += 1
        self.visits.append(visit)
        self._numbers[visit.state] = len(self.visits) - 1

    def number_of(self, state: State) -> int | None:
        """Return the index of the visit to a normalised state, if it was sampled."""
        return self._numbers.get(state)

    def schedule(self, number: int) -> Schedule:
        """Return the path to a visit."""
        steps = []
        visit = self.visits[number]
        while visit.parent >= 0:
            steps.append(ScheduledStep(visit.rule, visit.state))
            visit = self.visits[visit.parent]
        return Schedule(visit.state, tuple(reversed(steps)))
