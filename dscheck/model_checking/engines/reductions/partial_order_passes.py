"""Partial-order reduction as a `Reduction`: the reduced search, and the passes that complete it.

The reduced search proves that no property is violated. Shortest counterexamples, and the witnesses and coverage that it
misses, need all interleavings, which are explored only until those are found.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import partial
from typing import Self

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import SearchEnd, end_of
from dscheck.base.property_kinds import Claim, Method
from dscheck.base.record import record
from dscheck.model_checking.engines.merging import NOT_SHORTEST, not_searched, with_notes, without_properties
from dscheck.model_checking.engines.reductions import partial_order
from dscheck.model_checking.engines.reductions.interface import Explore, ReductionContext, SearchProblem
from dscheck.model_checking.engines.reductions.message_removal import stuttering_invariants
from dscheck.model_checking.engines.reductions.partial_order import Order, coverage_mask
from dscheck.model_checking.engines.reductions.symmetry import refuse_order_dependent_failure, with_strict_failures
from dscheck.model_checking.model.analysis.failures import FailureAnalysis
from dscheck.model_checking.model.domains import Bool
from dscheck.model_checking.model.expressions import Apply, Expression
from dscheck.model_checking.model.system import Property, System
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.search.queries import queries_of
from dscheck.results.verdict import Outcome

_GOAL = "goal of the unreduced search"


@record
class PartialOrderReduction:
    """The `Reduction` that lets the engine prioritise the moves that `partial_order` finds.

    Attributes:
        system: The original system.
        permuted_sets: The process sets that a later reduction may permute.
        unreduced: The problem with all interleavings, and with strict failures in those sets.
        stuttering: The auxiliary invariants of the reduced search.
    """

    name = "order"
    system: System
    permuted_sets: Collection[str]
    unreduced: SearchProblem
    order: Order
    stuttering: Sequence[Property]
    context: ReductionContext

    @classmethod
    def analyse(cls, problem: SearchProblem, context: ReductionContext) -> Self:
        """See `Reduction`."""
        if context.limits().max_depth is not None:
            raise Refused("a prioritised step may push a violation beyond the depth limit")
        # A prioritised move may postpone a failure, which must still occur after the processes are permuted.
        sets = problem.system.symmetric | problem.system.rings if "symmetry" in context.wanted else ()
        strict = with_strict_failures(problem.system, sets)
        order = _order_keeping(strict, 0, context)
        # A prioritised step looks like stuttering to a step property, and stuttering could violate it in a later state.
        steps = replace(strict, properties=tuple(prop for prop in strict.properties if prop.claim is Claim.SAFETY))
        stuttering = [
            replace(prop, name=f"a prioritised step and {prop.name}") for prop in stuttering_invariants(steps)
        ]
        return cls(problem.system, sets, replace(problem, system=strict), order, stuttering, context)

    def apply(self) -> SearchProblem:
        """See `Reduction`. The search stops at any violation, because that needs all interleavings anyway."""
        releases = _releases(self.system)
        return replace(
            _with_properties(self.unreduced, self.stuttering),
            precedences=self.order.precedences,
            stop_at=lambda name: name not in releases,
        )

    def lift(self, result: Exploration, explore: Explore) -> Exploration:
        """See `Reduction`."""
        is_violated = bool(result.violations.keys() - _releases(self.system))  # The auxiliary invariants count too.
        result = with_notes(without_properties(result, {prop.name for prop in self.stuttering}), *self.order.sentences)
        if is_violated:
            result = _with_shortest_counterexamples(self.unreduced, result, explore)
        elif result.unevaluated:  # Some other order may violate a bound before its formula fails.
            result = _explore_unreduced(self.unreduced, explore, "a formula cannot be evaluated in some state")
        elif result.end is SearchEnd.EXHAUSTED:
            result = self._with_coverage_and_witnesses(result, explore)
        else:
            result = _note_not_shortest(result)
        refuse_order_dependent_failure(self.system, self.permuted_sets, result)
        return result

    def _with_coverage_and_witnesses(self, result: Exploration, explore: Explore) -> Exploration:
        """Complete an exhaustive search. What it has not covered may run only in the omitted interleavings."""
        system = self.unreduced.system
        fired = [rule for rule, count in enumerate(result.fired) if count]
        missing = ~coverage_mask(system, fired, result.branches)
        if self.order.doubtful & missing:
            try:
                order = _order_keeping(system, missing, self.context)
                careful = explore(replace(self.unreduced, precedences=order.precedences))
            except KeyboardInterrupt as interrupt:
                return not_searched(system, result, end_of(interrupt))
            result = replace(
                careful,
                fired=tuple(map(max, result.fired, careful.fired)),
                branches=bytes(map(max, result.branches, careful.branches)),
                notes=result.notes,
            )
            if result.unevaluated:
                return _explore_unreduced(self.unreduced, explore, "a formula cannot be evaluated in some state")
            if result.end is not SearchEnd.EXHAUSTED:
                return _note_not_shortest(result)
        return _with_witnesses(self.unreduced, result, explore)


def _order_keeping(system: System, coverage: int, context: ReductionContext) -> Order:
    """Return the prioritised moves that preserve the given coverage mask."""
    analyse = partial(partial_order.order_of, system, coverage, context.new_stepper, context.is_search_small)
    return context.cache.get((PartialOrderReduction.name, coverage, system), analyse, context.limits())


def _releases(system: System) -> set[str]:
    return {prop.name for prop in system.properties if prop.claim is Claim.EXPECTED_VIOLATION}


def _with_shortest_counterexamples(unreduced: SearchProblem, result: Exploration, explore: Explore) -> Exploration:
    """Search all interleavings. If a limit ends that, keep the counterexamples of the reduced `result`."""
    whole = _explore_unreduced(unreduced, explore, "a violation needs its shortest counterexample")
    if whole.end in {SearchEnd.EXHAUSTED, SearchEnd.FOUND}:
        return whole
    # A formula that fails may be a `reachable` that the unreduced search no longer evaluates by then.
    always_evaluated = {
        prop.name for prop in unreduced.system.properties if prop.method in {Method.STATES, Method.STEPS}
    }
    more = {
        name: violation
        for name, violation in result.violations.items()
        if name not in whole.violations and (not violation.formula or violation.formula in always_evaluated)
    }
    outcomes = {**whole.outcomes, **dict.fromkeys(more, Outcome.VIOLATED)}
    combined = replace(whole, outcomes=outcomes, violations={**whole.violations, **more})
    return _note_not_shortest(combined) if more else whole


def _with_witnesses(unreduced: SearchProblem, result: Exploration, explore: Explore) -> Exploration:
    """Add the missing witnesses to a result, and find out which antecedents of implications are ever true.

    The analysis lets prioritised moves hide the states that satisfy a goal, so only an unreduced search shows that a
    goal is unreachable, or that its formula has a value in all states before it.
    """
    system = unreduced.system
    if any(prop.kind == "tight" and prop.name not in result.witnesses for prop in system.properties):
        return _explore_unreduced(unreduced, explore, "no prioritised run meets a bound exactly")
    can_fail = FailureAnalysis(system.definitions).can_fail
    sought_properties = [
        prop
        for prop in system.properties
        if prop.claim is Claim.EXPECTED_VIOLATION
        or (prop.method is Method.GOAL and (prop.name not in result.witnesses or can_fail(prop.condition)))
    ]
    # The deepest goal comes first, because the others are found on the way.
    sought_properties.sort(key=lambda prop: -len(run.steps) if (run := result.witnesses.get(prop.name)) else 0)
    goals: dict[str | tuple[str, str], Property] = {
        prop.name: _never(prop.condition) if prop.claim is Claim.WITNESS else replace(prop, name=_GOAL, antecedents=())
        for prop in sought_properties
    }
    at_ends = queries_of(system).at_ends  # The reduced search has reached every final state.
    for prop in system.properties:
        goals |= {
            (prop.name, text): _never(left)
            for text, left in prop.antecedents
            if (prop.name, text) in result.unexercised and (prop.name, text) not in at_ends
        }
    whole = None
    for name, goal in goals.items():
        if whole is None or not _shows(whole, name):
            sought = explore(replace(_with_properties(unreduced, [goal]), stop_at=lambda name: name == _GOAL))
            if sought.unevaluated:
                return _explore_unreduced(unreduced, explore, "a formula cannot be evaluated in some state")
            whole = without_properties(sought, {_GOAL})
            if whole.end is SearchEnd.FOUND:
                continue
            if whole.end is not SearchEnd.EXHAUSTED and all(_shows(result, key) for key in goals):
                return _note_not_shortest(result)
            return replace(
                whole, notes=(*whole.notes, "all interleavings were explored: a goal is deep or unreachable")
            )
    if whole is None:
        return result
    fewer, all_orders = result.statistics.states, whole.statistics.states
    note = f"{fewer:,} states with partial-order reduction, and {all_orders:,} without it to find witnesses"
    return replace(
        result,
        statistics=result.statistics if fewer >= all_orders else replace(whole.statistics, complete=True),
        outcomes={**result.outcomes, **{prop.name: whole.outcomes[prop.name] for prop in sought_properties}},
        violations=whole.violations,
        witnesses={**result.witnesses, **whole.witnesses},
        unexercised=tuple(key for key in result.unexercised if key in at_ends),
        notes=(*result.notes, note),
    )


def _never(condition: Expression) -> Property:
    return Property(_GOAL, "invariant", Apply("not", (condition,), Bool()))


def _shows(result: Exploration, name: str | tuple[str, str]) -> bool:
    return name in {*result.witnesses, *result.violations} if isinstance(name, str) else name not in result.unexercised


def _explore_unreduced(unreduced: SearchProblem, explore: Explore, reason: str) -> Exploration:
    return with_notes(explore(unreduced), f"all interleavings were explored: {reason}")


def _note_not_shortest(result: Exploration) -> Exploration:
    return replace(result, notes=(*result.notes, *[NOT_SHORTEST] * bool(result.violations or result.witnesses)))


def _with_properties(problem: SearchProblem, more: Sequence[Property]) -> SearchProblem:
    return replace(problem, system=replace(problem.system, properties=(*problem.system.properties, *more)))
