"""Adds a remark to a pass if seeded random runs show a quorum handler that counts the votes of an earlier round.

The search cannot tell, because its states do not record the age of a vote. Random runs reach a second round at any
size, but may miss a rare one. It is no warning, since some votes rightly stay valid: a stored write stays stored.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import cache
from itertools import cycle
from random import Random

from dscheck.base.explanation_errors import explanatory
from dscheck.base.limits import Deadline
from dscheck.base.property_kinds import Claim
from dscheck.base.wording import counted
from dscheck.explanations.old_votes import Reuse, reuses_in
from dscheck.model.analysis.vote_requests import may_ask_again, requests_for
from dscheck.model.constraints import restricted_rules
from dscheck.model.layout import State, layout_of
from dscheck.model.system import Rule, System
from dscheck.results.verdict import Caution
from dscheck.semantics.replay import Run
from dscheck.semantics.step import Transition, initial_states
from dscheck.traces.conformance.steps import Steps

_STEPS = 600
_STEPS_PER_RUN = 150
_SECONDS = 0.35  # Steps with large zones or many possible quorums are slow, so the CPU time is limited too.
_SHARE_OF_SEARCH = 0.2  # A long search allows more.
_DELIVERY_WEIGHTS = (100, 10, 1)  # The runs take turns. Prompt deliveries complete rounds, and slow ones abandon them.
_FAULT_WEIGHT = 0.1
_LOOP_PROBABILITY = 0.3


@explanatory
def reused_votes(system: System, search_seconds: float, max_depth: int | None = None) -> Iterator[Caution]:
    """Yield at most one remark, preferably on votes that have already formed a quorum."""
    deadline = Deadline(max(_SECONDS, _SHARE_OF_SEARCH * search_seconds), counts_cpu_time=True)
    handlers = [(quorum, requests_for(system, quorum)) for quorum in system.quorums if may_ask_again(system, quorum)]
    if not handlers:
        return
    # Forged votes are slow to enumerate, so the runs have no Byzantine process.
    system = replace(system, rules=tuple(rule for rule in restricted_rules(system) if rule.fault_variant != "lie"))
    found: list[Reuse] = []
    for run in _RandomRuns(system, deadline, max_depth):
        for quorum, requests in handlers:
            found += (reuse for reuse in reuses_in(system, run, quorum, requests) if _may_mislead(system, reuse))
        if any(reuse.formed_quorum for reuse in found):
            break
    if found:
        yield _remark(system, min(found, key=lambda reuse: (not reuse.formed_quorum, reuse.new_votes)))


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
    """Runs of `_STEPS` steps in total, or fewer at the deadline, in which all processes are honest."""

    def __init__(self, system: System, deadline: Deadline, max_depth: int | None) -> None:
        self._length = _STEPS_PER_RUN if max_depth is None else min(max_depth, _STEPS_PER_RUN)
        self._system = system
        self._deadline = deadline
        self._random = Random(0)  # noqa: S311  (nothing secret)
        self._steps = Steps(system)
        self._enabled = cache(self._find_enabled)  # The runs of a small system repeat the same few states.

    def __iter__(self) -> Iterator[Run]:
        starts = self._honest_starts()
        delivery_weights = cycle(_DELIVERY_WEIGHTS)
        left = _STEPS
        while starts and left > 0 and self._deadline.left:
            run = self._run(self._random.choice(starts), min(left, self._length), next(delivery_weights))
            left -= max(1, len(run.steps))
            yield run

    def _honest_starts(self) -> list[State]:
        base = layout_of(self._system).base
        flags = (variable for variable in self._system.variables if variable.role == "honest")
        slots = [base[variable.name] + index for variable in flags for index in range(variable.size)]
        return [state for state in initial_states(self._system)[0] if all(state[slot] for slot in slots)]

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
            if not self._deadline.left:
                break
            steps = self._enabled(rule, state)
            # A step that leaves the state unchanged may still repeat a persistent request, or restart a timer.
            if self._system.rules[rule].kind == "arrival" or random.random() >= _LOOP_PROBABILITY:
                steps = [step for step in steps if step.successor != state]
            if steps:
                return random.choice(steps)
        return None

    def _find_enabled(self, rule: int, state: State) -> list[Transition]:
        return [step for step in self._steps.of_rule(rule, state, {}) if step.failed is None]


def _weight(rule: Rule, delivery_weight: int) -> float:
    if rule.is_fault:
        return _FAULT_WEIGHT
    return delivery_weight if rule.kind in {"arrival", "quorum"} else 1
