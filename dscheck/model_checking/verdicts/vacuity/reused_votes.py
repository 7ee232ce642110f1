"""Adds a remark to a pass if seeded random runs show a quorum handler that counts the votes of an earlier round.

The search cannot tell, because its states do not record the age of a vote. Random runs soon reach a second
round, but may miss a rare one. It is no warning, since some votes rightly stay valid: a stored write stays stored.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import cache
from itertools import cycle
from random import Random

from dscheck.base.explanation_errors import explanatory
from dscheck.base.property_kinds import Claim
from dscheck.base.wording import counted
from dscheck.model_checking.engines.recordable_steps import Steps
from dscheck.model_checking.explanations.old_votes import Reuse, quorums_in, reuses_in
from dscheck.model_checking.model.analysis.vote_requests import VoteRequests
from dscheck.model_checking.model.constraints import restricted_rules
from dscheck.model_checking.model.domains import Set
from dscheck.model_checking.model.expressions import Literal
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.lowering.encodings.byzantine import with_byzantine_choice
from dscheck.model_checking.model.real_time import EMPTY_ZONE, ZONE
from dscheck.model_checking.model.system import Parameter, QuorumGuard, Rule, System
from dscheck.model_checking.semantics.replay import Run
from dscheck.model_checking.semantics.step import Transition, initial_states
from dscheck.results.verdict import Caution

_STEPS = 600
_STEPS_PER_RUN = 150
# Some steps are far slower than others, so their work is limited too. It is counted, and not timed, so that a command
# always prints the same. One unit is a plain transition, or an attempt to find one.
_WORK = 5000
_BOUNDS_PER_UNIT = 16  # of a zone that a transition updates
_EVENTS_PER_UNIT = 2  # messages that it sends or receives
_DECLARATIONS_PER_UNIT = 8  # rules and variables of the system, for each rule that is compiled
_MAX_HANDLERS = 200  # A system with more has no work left for a run once its rules are compiled.
_FEW_VOTERS = 5  # With more, a single step that tries every quorum can take seconds.
_SAMPLED_QUORUMS = 4
_DELIVERY_WEIGHTS = (100, 10, 1)  # The runs take turns. Prompt deliveries complete rounds, and slow ones abandon them.
_FAULT_WEIGHT = 0.1
_LOOP_PROBABILITY = 0.3


@explanatory
def reused_votes(system: System, max_depth: int | None = None) -> Iterator[Caution]:
    """Yield at most one remark, preferably on votes that have already formed a quorum."""
    analysis = VoteRequests(system)
    if not any(map(analysis.may_ask_again, system.quorums[:_MAX_HANDLERS])):
        return
    system = replace(system, rules=_affordable_rules(system))
    found: list[Reuse] = []
    for run in _RandomRuns(system, max_depth):
        for quorum in filter(analysis.may_ask_again, quorums_in(system, run)):
            requests = analysis.requests_for(quorum)
            found += (reuse for reuse in reuses_in(system, run, quorum, requests) if _may_mislead(system, reuse))
        if any(reuse.formed_quorum for reuse in found):
            break
    if found:
        yield _remark(system, min(found, key=lambda reuse: (not reuse.formed_quorum, reuse.new_votes)))


def _affordable_rules(system: System) -> tuple[Rule, ...]:
    """Omit the steps that are too slow to enumerate. The remaining runs are still runs of the system.

    These are forged votes, and most quorums among many voters. Ordinary votes must run their handler for any quorum,
    so they are then not delivered at all if it reads them.
    """
    undelivered = {rule.about for rule in system.rules if rule.tally and _sender_sets(rule) > 1 << _FEW_VOTERS}
    rules = []
    for rule in restricted_rules(system):
        if rule.fault_variant == "lie" or rule.about in undelivered:
            continue
        parameters = rule.parameters
        if rule.quorum and rule.quorum.voters.size > _FEW_VOTERS and not rule.tally:
            parameters = tuple(_with_few_quorums(parameter, rule.quorum) for parameter in parameters)
        rules.append(replace(rule, parameters=parameters))
    return tuple(rules)


def _sender_sets(rule: Rule) -> int:
    """Return a bound on the sets of senders that a handler of ordinary votes tries."""
    return 1 << rule.quorum.voters.size if rule.quorum and rule.quorum.reads_votes else 1


def _with_few_quorums(parameter: Parameter, quorum: QuorumGuard) -> Parameter:
    """Restrict a parameter to a sample of its values, if it is the set of senders."""
    over = parameter.over
    if parameter.shown or parameter.domain != Set(quorum.voters) or not isinstance(over, Literal):
        return parameter
    every = sorted(over.value, key=sorted)
    sample = Random(0).sample(every, min(len(every), _SAMPLED_QUORUMS))  # noqa: S311  (nothing secret)
    return replace(parameter, over=Literal(frozenset(sample), over.domain))


def _may_mislead(system: System, reuse: Reuse) -> bool:
    """A handler of persistent votes need not run, so those of an abandoned round hide no violation of safety."""
    has_liveness = any(prop.claim is Claim.LIVENESS for prop in system.properties)
    return reuse.formed_quorum or bool(reuse.rule.tally) or has_liveness


def _remark(system: System, reuse: Reuse) -> Caution:
    rule = reuse.rule
    new = f"only {counted(reuse.new_votes, 'new vote')}" if reuse.new_votes else "no new vote"
    text = (
        f"after {rule.process} asks again, its quorum of `{rule.about}` is complete with {new}, since earlier votes "
        "still count. If they should not, give each round a number that never repeats, or collect the senders in a set"
    )
    return Caution("remark", text, system.source.line_of(rule.span))


class _RandomRuns:
    """Runs of `_STEPS` steps in total, or fewer if `_WORK` runs out, in which all processes are honest."""

    def __init__(self, system: System, max_depth: int | None) -> None:
        self._length = _STEPS_PER_RUN if max_depth is None else min(max_depth, _STEPS_PER_RUN)
        self._system = system
        self._work_left = _WORK
        self._zone_slot = layout_of(system).base.get(ZONE)
        self._attempt_work = _attempt_work(system)
        self._compilation_work = (len(system.rules) + len(system.variables)) // _DECLARATIONS_PER_UNIT
        self._compiled: set[int] = set()
        self._random = Random(0)  # noqa: S311  (nothing secret)
        self._steps = Steps(system)
        self._enabled = cache(self._find_enabled)  # The runs of a small system repeat the same few states.

    def __iter__(self) -> Iterator[Run]:
        starts = self._honest_starts()
        delivery_weights = cycle(_DELIVERY_WEIGHTS)
        left = _STEPS
        while starts and left > 0 and self._work_left > 0:
            run = self._run(self._random.choice(starts), min(left, self._length), next(delivery_weights))
            left -= max(1, len(run.steps))
            yield run

    def _honest_starts(self) -> list[State]:
        base = layout_of(self._system).base
        flags = (variable for variable in self._system.variables if variable.role == "honest")
        slots = [base[variable.name] + index for variable in flags for index in range(variable.size)]
        starts, _ = initial_states(with_byzantine_choice(self._system, lambda _: ()))
        return [state for state in starts if all(state[slot] for slot in slots)]

    def _run(self, start: State, length: int, delivery_weight: int) -> Run:
        weights = [_weight(rule, delivery_weight) for rule in self._system.rules]
        state = start
        steps: list[Transition] = []
        while len(steps) < length and (step := self._step(state, weights)):
            assert step.successor is not None
            steps.append(step)
            state = step.successor
        return Run(start, tuple(steps))

    def _step(self, state: State, weights: list[float]) -> Transition | None:
        """Try the rules in a weighted random order, so that only one of them computes its successors."""
        random = self._random
        for rule in sorted(range(len(weights)), key=lambda rule: random.expovariate(weights[rule])):
            if self._work_left <= 0:
                break
            steps = self._enabled(rule, state)
            # A step that leaves the state unchanged may still repeat a persistent request, or restart a timer.
            if self._system.rules[rule].kind == "arrival" or random.random() >= _LOOP_PROBABILITY:
                steps = [step for step in steps if step.successor != state]
            if steps:
                return random.choice(steps)
        return None

    def _find_enabled(self, rule: int, state: State) -> list[Transition]:
        if rule not in self._compiled:
            self._compiled.add(rule)
            self._work_left -= self._compilation_work
        self._work_left -= self._attempt_work[rule]
        _, bounds = EMPTY_ZONE if self._zone_slot is None else state[self._zone_slot]
        steps = []
        for step in self._steps.of_rule(rule, state, {}):
            self._work_left -= 1 + len(bounds) // _BOUNDS_PER_UNIT + len(step.notes) // _EVENTS_PER_UNIT
            if step.failed is None:
                steps.append(step)
            if self._work_left <= 0:
                break
        return steps


def _attempt_work(system: System) -> list[int]:
    """Return the work of testing each rule. It tries every set of senders if a handler reads its ordinary votes."""
    by_vote: dict[str, int] = {}
    for rule in system.rules:
        if rule.tally:
            by_vote[rule.about] = max(by_vote.get(rule.about, 1), _sender_sets(rule))
    return [by_vote.get(rule.about, 1) for rule in system.rules]


def _weight(rule: Rule, delivery_weight: int) -> float:
    if rule.is_fault:
        return _FAULT_WEIGHT
    return delivery_weight if rule.kind in {"arrival", "quorum"} else 1
