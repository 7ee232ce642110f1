"""*Pruning* applies `values` and `dead` to a timed system, for the searches that only prove.

Omit from a real run all that happens to dead messages, reset its dead variables, and keep the times. Fewer deadlines
forbid no delay, so the result is a run of the pruned system. In a FIFO channel a dead message is accepted whenever its
successors could be, and its bounds precede theirs, so it holds nothing up. A real final state stays final.
`refuse_timed_observers` excludes what could see the time of an omitted step.

The converse is not needed: no run of the pruned system is reported.
"""

from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from functools import partial

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.merging import with_notes, without_properties
from dscheck.model_checking.engines.reductions.dead_guesses import Guesses
from dscheck.model_checking.engines.reductions.dead_messages import describe, inboxes_of, with_omitted_coverage
from dscheck.model_checking.engines.reductions.dead_variables import DeadVariable, find_dead_variables, with_resets
from dscheck.model_checking.engines.reductions.message_removal import added_invariants, eliminate
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Coverage, Exploration

_WALK_LENGTH = 300  # steps
_WALK_MEMORY = 1 << 30  # bytes

Walks = Callable[[System, Coverage, int, int], Iterator[Coverage]]


def timed_guesses(system: System, walks: Walks, seen: Coverage) -> Guesses:
    """Guess the dead messages of a timed system, of which a search of hulls has covered `seen`, or raise `Refused`."""
    return Guesses(system, inboxes_of(system, only_proves=True), partial(_coverage_in_time, system, walks, seen))


def _coverage_in_time(system: System, walks: Walks, seen: Coverage, sampled: Coverage) -> Coverage:
    """The samples ignore time, so they only say what one batch of timed runs should look for."""
    walked = next(walks(system, sampled.without(seen), _WALK_LENGTH, _WALK_MEMORY), seen)
    return Coverage(seen.rules, seen.branches).union(walked)


class Pruning:
    """The dead variables of a timed system, and the current guess of its dead messages.

    Attributes:
        system: the pruned system.
        refusals: for each wanted reduction, why it removes nothing, or None if it applies.
    """

    def __init__(self, system: System, wanted: Collection[str], walks: Walks, seen: Coverage) -> None:
        """Analyse a system. For the last two arguments, see `timed_guesses`."""
        self.refusals: dict[str, str | None] = dict.fromkeys(wanted)
        self._variables: tuple[DeadVariable, ...] = ()
        self._guesses: Guesses | None = None
        if "values" in wanted:
            try:
                self._variables = find_dead_variables(system, only_proves=True)
                system = with_resets(system, self._variables)
            except Refused as reason:
                self.refusals["values"] = str(reason)
        if "dead" in wanted:
            try:
                self._guesses = timed_guesses(system, walks, seen)
            except Refused as reason:
                self.refusals["dead"] = str(reason)
        self._with_resets = system
        self.system = self._pruned()

    @property
    def applied(self) -> list[str]:
        """The names of the reductions that remove something."""
        return [name for name, refusal in self.refusals.items() if refusal is None]

    def refine_from(self, failed: Exploration) -> bool:
        """Guess again if a search of `system` has refuted the guess, in a real run or not. Return whether it has."""
        if self._guesses is None or not self._guesses.refine_from_proof(self.system, failed):
            return False
        self.system = self._pruned()
        return True

    def _pruned(self) -> System:
        if self._guesses is not None and not self._guesses.dead:
            self._guesses = None
            self.refusals["dead"] = "no message was found to stay without effect"
        if self._guesses is None:
            return self._with_resets
        return eliminate(self._with_resets, self._guesses.dead)

    def restore(self, proof: Exploration) -> Exploration:
        """See `Attempt.restore`."""
        proof = with_notes(proof, *(variable.text for variable in self._variables))
        if self._guesses is None:
            return proof
        covered = self._guesses.covered  # It has the omitted deliveries, which exact runs must confirm like the rest.
        proof = with_omitted_coverage(proof, covered)
        proof = without_properties(proof, added_invariants(self._with_resets, self.system))
        proof = with_notes(proof, *describe(self._with_resets, self._guesses.dead))
        assert proof.only_abstract is not None
        return replace(proof, only_abstract=proof.only_abstract.union(covered))
