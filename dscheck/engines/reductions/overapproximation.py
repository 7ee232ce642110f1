"""Searching an abstraction that has all the runs of a system and more, so that it can only prove.

Counterexamples, witnesses and the evidence against vacuity come from exact searches.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import LimitReached, SearchEnd, guarded, memory_limit
from dscheck.engines.merging import FINISHED, merge, with_notes
from dscheck.engines.reductions.interface import Explore, ReductionContext, SearchProblem
from dscheck.engines.reductions.race import Race, TurnSizes, is_proof
from dscheck.engines.zone_merging import Confirmation
from dscheck.model.system import System
from dscheck.results.verdict import Outcome
from dscheck.search.exploration import Coverage, Exploration
from dscheck.semantics.replay import Schedule

WALK_LENGTH = 4  # times the depth of the abstraction, whose merging shortens the runs


class Overapproximation:
    """The searches of a reduction that adds runs.

    The added runs may be without end where the real ones are not, so the abstract and the exact search take turns.

    Attributes:
        abstract: the first turn, which any violation ends.
    """

    def __init__(
        self,
        name: str,
        exact: SearchProblem,
        abstract: SearchProblem,
        context: ReductionContext,
        sizes: TurnSizes,
        budgets: Sequence[int],
        note: str,
    ) -> None:
        """Prepare the searches, or raise `Refused` under a depth limit.

        Args:
            name: that of the reduction.
            exact: the original problem.
            abstract: its abstraction.
            context: that of the reduction.
            sizes: those of the turns.
            budgets: the exact states that may be spent on vacuity, before and after the random runs.
            note: says what an abstract state stands for.
        """
        if context.limits().max_depth is not None:
            raise Refused("the depth is limited")
        self._race = Race(exact, replace(abstract, stop_at=lambda _: True), sizes)
        self.abstract = self._race.abstract
        self._name = name
        self._exact = exact
        self._context = context
        self._budgets = budgets
        self._meaning = note

    def lift(self, result: Exploration, explore: Explore) -> Exploration:
        """See `Reduction`."""
        abstract, exact = self._race.run(result, explore)
        if is_proof(abstract):
            assert abstract.only_abstract is not None
            return self._confirmed(abstract, abstract.only_abstract, explore)
        exact = exact or explore(self._exact)
        if abstract.end is not SearchEnd.FOUND or exact.end in FINISHED or exact.violations:
            return exact
        return with_notes(
            exact,
            f"the reduction `{self._name}` found a possible violation, which the exact search has not reached; "
            "try `--search guided`, or select fewer properties with `only`",
        )

    def _confirmed(self, proof: Exploration, seen: Coverage, explore: Explore) -> Exploration:
        """Look for runs that exercise what the abstraction has. Only the search for witnesses has no budget."""
        missing = replace(seen, branches=seen.branches & _written_branches(self._exact.system))
        witnesses: dict[str, Schedule] = {}
        end = proof.end
        states = 0
        for budget in self._budgets:
            exact = explore(replace(self._exact, confirmation=Confirmation(missing, budget)))
            if exact.end is SearchEnd.MAX_MEMORY and missing.goals - exact.witnesses.keys():
                exact = merge(exact, explore(self._exact))  # Only a whole search continues in the compact store.
            assert not exact.violations, "the abstraction contains every run"
            states = max(states, exact.statistics.states)
            if exact.end is SearchEnd.EXHAUSTED:
                return replace(exact, statistics=proof.statistics, notes=(*proof.notes, self._note(states)))
            witnesses |= exact.witnesses
            missing = missing.without(_coverage_in(exact, missing))
            if exact.end is not SearchEnd.FOUND:  # A limit of the user has ended it.
                end = exact.end if missing.goals or exact.end is SearchEnd.INTERRUPTED else end
                break
            if budget == self._budgets[0]:
                missing = self._not_walked(missing, WALK_LENGTH * proof.statistics.depth)
            if missing == Coverage():
                break
        return replace(
            with_notes(proof, self._note(states)),
            end=end,
            statistics=replace(proof.statistics, complete=end is SearchEnd.EXHAUSTED),
            outcomes={**proof.outcomes, **dict.fromkeys(witnesses, Outcome.HOLDS)},
            witnesses=witnesses,
            only_abstract=missing,
        )

    def _not_walked(self, missing: Coverage, depth: int) -> Coverage:
        """Remove what random runs exercise. A long timeout lies too deep for breadth-first search."""
        if self._context.walks is None:
            return missing
        limits = self._context.limits()
        memory = memory_limit(limits.max_memory)
        with suppress(LimitReached, MemoryError), guarded(limits):
            for covered in self._context.walks(self._exact.system, missing, depth, memory):
                missing = missing.without(covered)
        return missing

    def _note(self, exact_states: int) -> str:
        return f"{self._meaning}; a separate search of {exact_states:,} exact states looked for witnesses and vacuity"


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
