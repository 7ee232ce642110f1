"""Combines ranks with `tie_breaks` and `eager_deliveries`, and turns their proofs into results of the exact system.

Both preserve only safety. So `progress_proofs` replaces the liveness properties, and goals are left to exact runs.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import cached_property

from dscheck.base.diagnostics import Refused
from dscheck.base.property_kinds import Claim
from dscheck.model_checking.engines.errors import Prevented
from dscheck.model_checking.engines.reductions.eager_deliveries import EagerDeliveries, eager_deliveries
from dscheck.model_checking.engines.reductions.lamport_ranks import ranked_system
from dscheck.model_checking.engines.reductions.progress_proofs import declared_premise, new_attempt
from dscheck.model_checking.engines.reductions.ranked_assumptions import GUESSES
from dscheck.model_checking.engines.reductions.symmetry import symmetric_sets, with_strict_failures
from dscheck.model_checking.engines.reductions.tie_breaks import tie_breaking_clock, without_ties
from dscheck.model_checking.model.analysis.branches import hidden_outcomes
from dscheck.model_checking.model.analysis.failures import FailureAnalysis
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.expressions import Apply, Expression, Failure, Invoke
from dscheck.model_checking.model.lowering.context import BOOL, conjunction, negation
from dscheck.model_checking.model.lowering.formulas.failure_conditions import failure_condition
from dscheck.model_checking.model.system import Property, System, Variable
from dscheck.model_checking.search.exploration import Coverage, Exploration
from dscheck.model_checking.search.queries import queries_of
from dscheck.results.verdict import Outcome


class RankedAbstractions:
    """The abstractions of one system that ranks apply to. A method that builds one raises `Refused` if it cannot."""

    def __init__(self, system: System) -> None:
        self._system = system

    def symmetric(self, min_permutations: int = 2) -> System:
        """Return the ranked system without ties."""
        clock = self._clock  # Its refusals come sooner than those of `_ranked`, and say more.
        system = without_ties(self._ranked, clock)
        with_strict_failures(system, symmetric_sets(system, min_permutations))  # Otherwise nothing would be gained.
        return system

    def eager(self, guesses: Collection[Failure] = GUESSES) -> EagerDeliveries:
        """Return the ranked system with eager deliveries. Only `final` keeps its premises: it skips no end."""
        properties = tuple(
            prop if prop.kind == "final" else replace(prop, antecedents=()) for prop in self._ranked.properties
        )
        return eager_deliveries(replace(self._ranked, properties=properties), guesses)

    def symmetric_and_eager(self, eager: EagerDeliveries) -> System:
        """Return the system of `eager` without ties. It has the same precedences."""
        return without_ties(eager.system, self._clock)

    def restored(self, proof: Exploration, *, is_eager: bool) -> Exploration:
        """See `Attempt.restore`. The orders that eager deliveries omit may exercise anything."""
        system = self._system
        queries = queries_of(system)
        if is_eager:
            fired = (1,) * len(system.rules)
            hidden = hidden_outcomes(system)  # No exact run would confirm them. They get searches of their own.
            branches = bytes(is_taken or at not in hidden for at, is_taken in enumerate(proof.branches))
            proof = replace(proof, fired=fired, branches=branches)
        unexercised = tuple(map(declared_premise, proof.unexercised))
        goals = frozenset(prop.name for prop in system.properties if prop.claim is Claim.WITNESS)
        return replace(
            proof,
            kinds=queries.kinds,
            outcomes={name: Outcome.UNKNOWN if name in goals else Outcome.HOLDS for name in queries.kinds},
            unexercised=unexercised,
            only_abstract=Coverage(
                frozenset(rule for rule, count in enumerate(proof.fired) if count),
                frozenset(branch for branch, is_taken in enumerate(proof.branches) if is_taken),
                frozenset(queries.antecedents).difference(unexercised),
                goals,
            ),
        )

    def describe(self) -> Iterator[str]:
        """Yield the sentences of `show --reductions`."""
        try:
            self.symmetric()
            process = self._clock.indices[0].process
            yield f"tie-breaks: {process} is symmetric, provided that it compares `(ts, p)` pairs where p issued ts"
        except Refused as reason:
            yield f"tie-breaks are not applied: {located(self._system, reason)}"
        try:
            for handler, refusal in self.eager().handlers:
                subject = f"{handler.about} to {handler.process}"
                if refusal is None:
                    yield f"eager deliveries: {subject} is prioritised where it commutes"
                else:
                    yield f"eager deliveries omit {subject}: {located(self._system, refusal)}"
        except Refused as reason:
            yield f"eager deliveries are not applied: {located(self._system, reason)}"

    @cached_property
    def _clock(self) -> Variable:
        return tie_breaking_clock(self._system)

    @cached_property
    def _ranked(self) -> System:
        system = replace(self._system, properties=tuple(_without_goals(self._system)))
        liveness = next((prop for prop in system.properties if prop.claim is Claim.LIVENESS), None)
        if liveness is not None:
            try:
                system = new_attempt(system, allows_clocks=True).system
            except Refused as reason:
                text = f"liveness cannot be proved by safety properties, as {reason}; omit it with `only`"
                raise Prevented(text, liveness.span) from None
        return ranked_system(system)


def located(system: System, reason: Refused) -> str:
    """Return the text of a refusal, with its line if that is known."""
    if isinstance(reason, Prevented) and reason.span is not None:
        return f"in line {system.source.line_of(reason.span)}, {reason}"
    return str(reason)


def _without_goals(system: System) -> Iterator[Property]:
    """Yield the properties, but of a goal only the invariant that its formulas have a value."""
    can_fail = FailureAnalysis(system.definitions).can_fail
    for prop in system.properties:
        if prop.claim is not Claim.WITNESS:
            yield prop
            continue
        tests: list[Expression] = []
        for formula in filter(can_fail, filter(None, (prop.condition, prop.limit))):
            if any(isinstance(part, Invoke) for part in parts_of(formula)):
                tests.append(Apply("==", (formula, formula), BOOL))
            else:  # This observes less than the formula does.
                tests.append(negation(failure_condition(formula, system.processes)))
        if tests:
            yield Property(f"{prop.name} has a value", "invariant", conjunction(*tests), span=prop.span)
