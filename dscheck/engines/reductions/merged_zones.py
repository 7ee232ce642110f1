"""Zone inclusion and the convex hull (C. Daws and S. Tripakis, TACAS 1998).

The native runtime merges the zones. `property_kinds.py` says why that is sound for a kind of property.
"""

from contextlib import suppress
from dataclasses import replace
from itertools import islice
from typing import Self

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import LimitReached, SearchEnd, guarded, memory_limit
from dscheck.base.record import record
from dscheck.engines.merging import with_notes
from dscheck.engines.reductions.applicability import require_mergeable_zones
from dscheck.engines.reductions.interface import Explore, ReductionContext, SearchProblem
from dscheck.engines.zone_merging import Confirmation, ZoneMerging
from dscheck.model.system import System
from dscheck.results.verdict import Outcome
from dscheck.search.exploration import Coverage, Exploration
from dscheck.semantics.replay import Schedule

FIRST_TURN = 125_000  # states
TURN_GROWTH = 8
CONFIRMATION_BUDGETS = (5_000, 100_000)  # states, before and after the random runs
WALK_BATCHES = 10
WALK_LENGTH = 4  # times the depth of the hull, whose merging shortens the runs


@record
class ZoneInclusion:
    """The `Reduction` that drops a state whose zone lies inside that of another, which is equal otherwise.

    Every stored state is the successor of another, so runs are exact. The larger zone is never deeper, so they are
    shortest.
    """

    name = "inclusion"
    problem: SearchProblem

    @classmethod
    def analyse(cls, problem: SearchProblem, context: ReductionContext) -> Self:
        """See `Reduction`."""
        require_mergeable_zones(problem.system, cls.name, has_plain_store=context.walks is not None)
        return cls(problem)

    def apply(self) -> SearchProblem:
        """See `Reduction`."""
        return replace(self.problem, merging=max(self.problem.merging, ZoneMerging.INCLUDED))

    def lift(self, result: Exploration, _explore: Explore) -> Exploration:
        """See `Reduction`."""
        if result.only_in_hull is not None or result.engine != "native":
            return result
        return with_notes(result, "zone inclusion: one state stands for all whose times it includes")


@record
class ConvexHull:
    """The `Reduction` that replaces the zones of otherwise equal states by the least zone that contains them all.

    That adds runs, so it can only prove. Everything else comes from a search of exact zones. The added runs may be
    without end where time bounds the real ones, so the two searches take turns with growing limits.
    """

    name = "hull"
    problem: SearchProblem
    context: ReductionContext

    @classmethod
    def analyse(cls, problem: SearchProblem, context: ReductionContext) -> Self:
        """See `Reduction`."""
        require_mergeable_zones(problem.system, cls.name, has_plain_store=context.walks is not None)
        if context.limits().max_depth is not None:
            raise Refused("the depth is limited")
        return cls(problem, context)

    def apply(self) -> SearchProblem:
        """See `Reduction`."""
        return replace(self.problem, stop_at=lambda _: True, merging=ZoneMerging.HULL, max_states=FIRST_TURN)

    def lift(self, result: Exploration, explore: Explore) -> Exploration:
        """See `Reduction`."""
        turn = FIRST_TURN
        while result.end is not SearchEnd.EXHAUSTED or result.only_in_hull is None:
            if result.end is not SearchEnd.MAX_STATES or turn >= (self.context.limits().max_states or turn + 1):
                return explore(self.problem)
            exact = explore(replace(self.problem, max_states=turn))
            if exact.end is not SearchEnd.MAX_STATES:
                return exact
            if exact.violations:
                return explore(self.problem)
            has_merged = result.statistics.transitions != exact.statistics.transitions
            turn *= TURN_GROWTH if has_merged else TURN_GROWTH**3  # Otherwise both searches do the same work.
            result = explore(replace(self.apply(), max_states=turn))
        return self._confirmed(result, result.only_in_hull, explore)

    def _confirmed(self, proof: Exploration, seen: Coverage, explore: Explore) -> Exploration:
        """Look for runs that exercise what the hull has exercised. Only the search for witnesses has no budget."""
        missing = replace(seen, branches=seen.branches & _written_branches(self.problem.system))
        witnesses: dict[str, Schedule] = {}
        end, states = proof.end, 0
        for budget in CONFIRMATION_BUDGETS:
            exact = explore(replace(self.problem, confirmation=Confirmation(missing, budget)))
            assert not exact.violations, "the hull contains every run"
            states = max(states, exact.statistics.states)
            if exact.end is SearchEnd.EXHAUSTED:
                return replace(exact, statistics=proof.statistics, notes=(*proof.notes, _note(states)))
            witnesses |= exact.witnesses
            missing = missing.without(_coverage_in(exact, missing))
            if exact.end is not SearchEnd.FOUND:  # A limit of the user has ended it.
                end = exact.end if missing.goals or exact.end is SearchEnd.INTERRUPTED else end
                break
            if budget == CONFIRMATION_BUDGETS[0]:
                missing = self._not_walked(missing, WALK_LENGTH * proof.statistics.depth)
            if missing == Coverage():
                break
        return replace(
            with_notes(proof, _note(states)),
            end=end,
            statistics=replace(proof.statistics, complete=end is SearchEnd.EXHAUSTED),
            outcomes={**proof.outcomes, **dict.fromkeys(witnesses, Outcome.HOLDS)},
            witnesses=witnesses,
            only_in_hull=missing,
        )

    def _not_walked(self, missing: Coverage, depth: int) -> Coverage:
        """Remove what random runs exercise. A long timeout lies too deep for breadth-first search."""
        if self.context.walks and (missing.rules or missing.branches):
            limits = self.context.limits()
            with suppress(LimitReached, MemoryError), guarded(limits):
                walks = self.context.walks(self.problem.system, depth, memory_limit(limits.max_memory))
                for covered in islice(walks, WALK_BATCHES):
                    missing = missing.without(covered)
                    if not (missing.rules or missing.branches):
                        break
        return missing


def _written_branches(system: System) -> set[int]:
    """Return the branch outcomes that have a block in the source. No warning says that another one never runs."""
    places = ((number, spans) for number, spans in enumerate(system.branches) if spans is not None)
    return {2 * number + side for number, spans in places for side, span in enumerate(spans) if span is not None}


def _coverage_in(exact: Exploration, wanted: Coverage) -> Coverage:
    has_begun = any(exact.fired)  # Otherwise it lists nothing as unexercised.
    return Coverage(
        frozenset(rule for rule in wanted.rules if exact.fired[rule]),
        frozenset(branch for branch in wanted.branches if exact.branches[branch]),
        wanted.premises - set(exact.unexercised) if has_begun else frozenset(),
        frozenset(exact.witnesses),
    )


def _note(exact_states: int) -> str:
    return (
        "convex hull: one state stands for all that differ only in their times; "
        f"a separate search of {exact_states:,} exact states looked for witnesses and vacuity"
    )
