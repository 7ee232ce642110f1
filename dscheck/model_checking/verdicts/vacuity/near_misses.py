"""Explanations of what a complete search never saw: the closest state to a goal, a guard or a branch."""

import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from math import ceil, inf

from dscheck.base.explanation_errors import explaining, explanatory
from dscheck.base.limits import LimitReached, guarded
from dscheck.base.options import Limits
from dscheck.model_checking.explanations.causes import branch_of, causes_of
from dscheck.model_checking.explanations.descriptions import describe_run
from dscheck.model_checking.explanations.disabled_actions import disabled_at, is_explained
from dscheck.model_checking.explanations.obstacles import is_sent, obstacles_to
from dscheck.model_checking.explanations.state_sample import StateSample
from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.model.analysis.traversal import effects_in
from dscheck.model_checking.model.domains import Int, order_key
from dscheck.model_checking.model.effects import If, LetIn
from dscheck.model_checking.model.expressions import Expression
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import Property, Rule, System
from dscheck.model_checking.model.values import show
from dscheck.model_checking.semantics.evaluate import StepFailed, scope_of
from dscheck.model_checking.semantics.explaining.data_flow import Decision, flow_of, slots_read
from dscheck.model_checking.semantics.explaining.distance import distance, unmet_parts
from dscheck.model_checking.semantics.explaining.explain import explain_goal
from dscheck.model_checking.semantics.normalise import normalise
from dscheck.model_checking.semantics.replay import replay
from dscheck.model_checking.semantics.step import rule_transitions
from dscheck.model_checking.verdicts.next_command import NextCommands
from dscheck.model_checking.verdicts.timed_runs import shows_in_real_time, with_real_times
from dscheck.results.counterexample import Counterexample, Reason

_MAX_CANDIDATES = 100  # The states in which one guard or branch is examined.
_MAX_LISTED_VALUES = 6
_MAX_LISTED_LENGTH = 80  # Characters.
_MAX_LISTED_VARIABLES = 2
_SECONDS = 3  # CPU time for the sample, and again for all guards and branches. Only unusually slow steps reach it.


class _Goal:
    """The distance of states from a goal. It is computed once for each combination of the values that it reads."""

    def __init__(self, system: System, formula: Expression) -> None:
        self._system = system
        self._formula = formula
        self._slots = _slots_in(system, [formula])
        self._known: dict[State, float] = {}

    def distance(self, state: State) -> float:
        values = tuple(state[slot] for slot in self._slots)
        if values not in self._known:
            self._known[values] = distance(self._formula, scope_of(self._system, state))
        return self._known[values]


def _slots_in(system: System, formulas: Iterable[Expression]) -> list[int]:
    """Return the slots of the variables that the formulas name, including those in user definitions."""
    names = read_by(system, tuple(formulas), skipped=("quiet", "silence"))
    return [slot for slot, (variable, _) in enumerate(layout_of(system).slots) if variable.name in names]


class NearMisses:
    """Finds the closest states of one system.

    Describe the unused steps and branches first: `closest_run` prefers a run that passes their closest states.
    """

    def __init__(self, system: System, unreachable: Sequence[Property]) -> None:
        self._system = system
        self._layout = layout_of(system)
        self._goals = {prop.name: _Goal(system, prop.condition) for prop in unreachable}
        self._sample = StateSample(system)
        self._misses: set[int] = set()
        self._deadline = inf  # the CPU time at which all descriptions end; set with the sample

    def _fill_sample(self) -> None:
        """Explore the sample on its first use. A branch that compares times needs none."""
        if self._deadline < inf:
            return
        with explaining(), suppress(LimitReached), guarded(Limits(timeout=_SECONDS), time.process_time):
            self._sample.explore(lambda state: sum(goal.distance(state) for goal in self._goals.values()))
        self._deadline = time.process_time() + _SECONDS

    @contextmanager
    def _in_time(self) -> Iterator[None]:
        self._fill_sample()
        remaining = max(0.01, self._deadline - time.process_time())
        with explaining(), suppress(LimitReached), guarded(Limits(timeout=remaining), time.process_time):
            yield

    def _candidates(self, numbers: Iterable[int], formulas: Iterable[Expression], message: str) -> list[int]:
        """Select visits that differ in the variables of the formulas, ignoring messages of other kinds."""
        if time.process_time() > self._deadline:
            return []
        slots = _slots_in(self._system, formulas)
        channels = [slot for slot in slots if self._layout.slots[slot][0].role == "channel"]
        others = [slot for slot in slots if slot not in channels]
        distinct: dict[object, int] = {}
        for number in numbers:
            state = self._sample.visits[number].state
            held = tuple((slot, item) for slot in channels for item in state[slot] if item[0] == message)
            distinct.setdefault((held, *[state[slot] for slot in others]), number)
        return list(distinct.values())[:: ceil(len(distinct) / _MAX_CANDIDATES) or 1]

    def of_rule(self, unused: Rule) -> str:
        """Describe the false part of the guard of a step that never runs, or return "" if no attempt was found."""
        system = self._system
        if unused.kind in {"arrival", "quorum"} and not is_sent(system, unused.subject):
            return f"no step sends {unused.subject}"
        attempts = []
        with self._in_time():
            for rule in (rule for rule in system.rules if rule.span == unused.span and is_explained(rule)):
                formulas = (rule.guard, *(parameter.over for parameter in rule.parameters))
                for number in self._candidates(range(len(self._sample.visits)), formulas, rule.subject):
                    state = self._sample.visits[number].state
                    for index in range(system.processes[rule.process or ""]):
                        steps = disabled_at(system, rule, index, state)
                        tried = (step for step in steps if step.scope is not None or rule.kind != "arrival")
                        attempts += [(step.remoteness, number, step.text) for step in tried]
        if not attempts:
            return ""
        _, number, text = min(attempts)
        self._misses.add(number)
        return f"closest: {text}"

    def of_branch(self, branch: int) -> str:
        """Describe the condition of an `if` that always goes one way. `branch` indexes `System.branches`."""
        deciding = dict(self._deciding_rules(branch))
        if not deciding:
            return ""
        attempts = []
        with self._in_time():
            for decision, process, number in self._decisions(branch, deciding):
                remoteness = distance(decision.statement.test, decision.scope, wanted=not decision.truth)
                attempts.append((remoteness, number, process, decision))
        if not attempts:
            return ""
        _, number, process, decision = min(attempts, key=lambda attempt: attempt[:2])
        self._misses.add(number)
        with explaining():
            return f"closest: at {process}, {branch_of(decision, process).statement}"
        return ""

    @explanatory
    def _deciding_rules(self, branch: int) -> Iterator[tuple[int, list[Expression]]]:
        """Yield the rules in which a state decides one `if`, each with the formulas on which that depends."""
        system = self._system
        for index, rule in enumerate(system.rules):
            effects = list(effects_in(rule.body))
            formulas = [effect.test for effect in effects if isinstance(effect, If) and effect.branch == branch]
            compares_times = any(system.variable(name).role == "time" for name in read_by(system, tuple(formulas)))
            if not formulas or rule.torn or rule.process is None or compares_times:
                continue
            formulas += [effect.value for effect in effects if isinstance(effect, LetIn)]
            formulas += [parameter.over for parameter in rule.parameters]
            yield index, formulas

    def _decisions(self, branch: int, deciding: dict[int, list[Expression]]) -> Iterator[tuple[Decision, str, int]]:
        """Yield evaluations of one `if`, each with its process and the visit after its step."""
        system = self._system
        for index, formulas in deciding.items():
            rule = system.rules[index]
            assert rule.process is not None
            for number in self._candidates(self._sample.sources[index], formulas, rule.subject):
                state = self._sample.visits[number].state
                for step in rule_transitions(system, index, state):
                    if step.successor is not None and branch in {taken // 2 for taken in step.branches}:
                        after = self._sample.number_of(normalise(self._layout, step.successor))
                        process = system.process_name(rule.process, step.bindings[0].value)
                        for decision in flow_of(system, state, step).decisions:
                            if decision.statement.branch == branch:
                                yield decision, process, number if after is None else after

    @explanatory
    def closest_run(self, prop: Property, opener: NextCommands) -> Iterator[Counterexample]:
        """Yield a run to the closest state to an unreachable goal, unless the time or memory for it ran out."""
        system = self._system
        self._fill_sample()
        ranking: list[tuple[tuple[float, ...], int]] = []
        with suppress(LimitReached), guarded(Limits(timeout=_SECONDS), time.process_time):
            for entry in self._ranking(self._goals[prop.name]):
                ranking.append(entry)  # noqa: PERF402  (an interrupt keeps the entries so far)
        runs = (replay(system, self._sample.schedule(number)) for _, number in sorted(ranking))
        run = next((run for run in runs if shows_in_real_time(system, run)), None)
        if run is None:
            return
        last = run.states[-1]
        obstacles = obstacles_to(system, prop.condition, run)
        missing: tuple[Reason, ...] = ()
        with suppress(StepFailed):
            missing = explain_goal(prop.condition, scope_of(system, last))
        described = replace(
            describe_run(system, prop.name, run),
            shows=f"{prop.name} is unreachable; the closest state found is reached",
            why=(*missing, *self._values_seen(prop.condition, last), *obstacles.reasons),
            line=system.source.line_of(prop.span),
            open_with=opener.command(system, run),
        )
        described = replace(described, causes=causes_of(system, run, described, obstacles.omissions, obstacles.slots))
        yield with_real_times(system, run, described)

    def _ranking(self, goal: _Goal) -> Iterator[tuple[tuple[float, ...], int]]:
        """Yield a sort key for each visit. Among equally close states, the protocol should have got furthest."""
        passed: list[int] = []
        for number, visit in enumerate(self._sample.visits):
            passed.append((number in self._misses) + (passed[visit.parent] if visit.depth else 0))
            progress = (-passed[number], visit.faults, number not in self._sample.final, -visit.used.bit_count())
            yield (goal.distance(visit.state), *progress, visit.depth), number

    def _values_seen(self, goal: Expression, state: State) -> Iterator[Reason]:
        """List the values that the variables of the missing condition take in any state, if there are few."""
        parts = unmet_parts(goal, scope_of(self._system, state), wanted=True)
        read = (self._layout.slots[slot][0] for part, scope, _ in parts for slot in sorted(slots_read(part, scope)))
        variables = [variable for variable in dict.fromkeys(read) if variable.role in {"variable", "shared"}]
        visits = self._sample.visits
        extent = "in every reachable state" if self._sample.complete else f"in the {len(visits):,} states examined"
        for variable in variables[:_MAX_LISTED_VARIABLES]:
            first = self._layout.base[variable.name]
            values = {value for visit in visits for value in visit.state[first : first + variable.size]}
            if isinstance(variable.domain, Int) and len(values) > _MAX_LISTED_VALUES:
                yield Reason(f"{extent}, {variable.name} is between {min(values)} and {max(values)}", "")
            elif len(values) <= _MAX_LISTED_VALUES and not variable.hidden:
                ordered = sorted(values, key=order_key(variable.domain))
                texts = [show(value, variable.domain, self._system.singletons) for value in ordered]
                if not {"true", "false"} <= set(texts) and sum(map(len, texts)) <= _MAX_LISTED_LENGTH:
                    yield Reason(f"{extent}, {variable.name} is {' or '.join(texts)}", "")
