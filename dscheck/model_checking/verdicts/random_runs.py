"""Random simulation of models too large for exhaustive search."""

import time
from collections.abc import Callable, Iterator
from dataclasses import replace

from dscheck.base.diagnostics import Refused
from dscheck.base.interruption import stop_if_interrupted
from dscheck.base.limits import SearchEnd, end_of, guarded, memory_limit
from dscheck.base.options import Limits, RandomRuns
from dscheck.base.property_kinds import KINDS, Claim, Method
from dscheck.host.memory import peak_resident_bytes
from dscheck.language import syntax
from dscheck.model_checking.engines.merging import with_notes
from dscheck.model_checking.engines.native.walks import walks
from dscheck.model_checking.explanations.shortening import Finding, Shrinker
from dscheck.model_checking.model.analysis.intervals import arithmetic
from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.domains import Int
from dscheck.model_checking.model.effects import Count, Effect, Effects, Write
from dscheck.model_checking.model.expressions import Apply, Expression, Literal, Read
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.lowering.context import BOOL, implication, negation
from dscheck.model_checking.model.system import Property, System, Variable
from dscheck.model_checking.search.exploration import Exploration, PartialResults
from dscheck.model_checking.search.queries import queries_of
from dscheck.model_checking.semantics.replay import Schedule, ScheduledStep
from dscheck.model_checking.verdicts.expectations import expected_property
from dscheck.results.verdict import Statistics

_COUNTED = Int(0, 10**8)
_ZERO = Literal(0, Int(0, 0))


def at_random(system: System, budget: RandomRuns, limits: Limits, stop_at: Callable[[str], bool]) -> Exploration:
    """Take random steps until the step budget is spent or `stop_at` accepts a violation.

    Raises:
        NotConfirmed: the reference engine cannot reproduce a violation that the interpreter found.
    """
    start_time = time.monotonic()
    results = PartialResults()
    kinds = queries_of(system).kinds
    monitored = _by_invariants(system)
    steps_taken = 0
    end = SearchEnd.SAMPLED
    notes: tuple[str, ...] = ()
    try:
        with guarded(limits):
            shrinker = Shrinker(monitored)
            initial, failures = shrinker.stepper.initial()
            for failed in failures:
                results.violated(failed.failure.property, "failure", Schedule(None), failed)
            while initial and steps_taken < budget.steps and not any(map(stop_at, results.violations)):
                room = memory_limit(limits.max_memory)
                for more, states in walks(
                    monitored, initial, budget.depth, budget.seed + steps_taken, results.violations, room
                ):
                    stop_if_interrupted()
                    steps_taken += more
                    if states:
                        name = _record_finding(
                            system, results, states[0], shrinker, shrinker.shortened(states, results)
                        )
                        monitored = replace(
                            monitored, properties=tuple(prop for prop in monitored.properties if prop.name != name)
                        )
                        shrinker = Shrinker(monitored)
                    if states or steps_taken >= budget.steps:
                        break
    except KeyboardInterrupt as interrupt:
        end = end_of(interrupt)
    except Refused as reason:
        notes += (f"no more runs could be taken: {reason}",)
    end = SearchEnd.FOUND if any(map(stop_at, results.violations)) else end
    caveat = "; a shorter counterexample may exist" if results.violations else ""
    notes = (f"runs of at most {budget.depth:,} steps, seed {budget.seed}{caveat}", *notes)
    statistics = Statistics(
        steps_taken, steps_taken, budget.depth, time.monotonic() - start_time, peak_resident_bytes(), complete=False
    )
    coverage = {"fired": (0,) * len(system.rules), "branches": bytes(2 * len(system.branches))}
    return results.exploration(kinds, end, statistics, engine="native", notes=notes, **coverage)


def without_unevaluated_length(
    expectation: syntax.Expectation, exploration: Exploration
) -> tuple[syntax.Expectation, Exploration]:
    """Remove `in n steps` with a note, unless a shorter run refutes it. Random runs prove no minimum length."""
    if isinstance(expectation, syntax.ExpectHolds) or expectation.steps is None:
        return expectation, exploration
    violation = exploration.violations.get(expected_property(expectation) or "")
    if violation is not None and violation.length < expectation.steps:
        return expectation, exploration
    note = f"`in {expectation.steps} steps` is not judged, because random runs prove no minimum length"
    return replace(expectation, steps=None), with_notes(exploration, note)


def _by_invariants(system: System) -> System:
    """Turn counters into variables, and bounds and `reachable` properties into invariants over single states."""

    def counted(effect: Effect) -> Effects | None:
        if isinstance(effect, Count) and effect.counter in system.counters:
            total = Apply("+", (Read(effect.counter, (), _COUNTED), effect.amount), _COUNTED)
            return (Write(effect.counter, (), total),)
        return None

    def restated(prop: Property) -> Iterator[Property]:
        if prop.method is Method.COUNTERS and prop.claim is Claim.SAFETY and prop.limit is not None:
            total: Expression = _ZERO
            for name, by in prop.counters:
                factors = Literal(by, Int(by, by)), Read(name, (), _COUNTED)
                term = Apply("*", factors, arithmetic("*", Int(by, by), _COUNTED))
                total = Apply("+", (total, term), arithmetic("+", total.domain, term.domain))
            yield Property(prop.name, "invariant", implication(prop.condition, Apply("<=", (total, prop.limit), BOOL)))
        elif prop.method is Method.GOAL:
            yield Property(prop.name, "invariant", negation(prop.condition))
        elif prop.claim is Claim.SAFETY:
            yield Property(prop.name, prop.kind, prop.condition)

    return replace(
        system,
        variables=(*system.variables, *(Variable(name, (), _COUNTED) for name in system.counters)),
        initial=(*system.initial, *(Write(name, (), _ZERO) for name in system.counters)),
        rules=tuple(replace(rule, body=map_effects(rule.body, counted)) for rule in system.rules),
        properties=tuple(item for prop in system.properties for item in restated(prop)),
        counters=(),
    )


def _record_finding(system: System, results: PartialResults, start: State, shrinker: Shrinker, finding: Finding) -> str:
    """Record a finding as a run of the original `system`, and return the name of the property that it decides."""
    width = len(layout_of(system).slots)
    steps = []
    before = start
    for step in finding.steps:
        after = None if step.successor is None else shrinker.stepper.normalise(step.successor)
        counts = after and tuple(new - old for new, old in zip(after[width:], before[width:], strict=True))
        steps.append(ScheduledStep(step.rule, after and after[:width], counts or None, step.failed))
        before = after or before
    schedule = Schedule(start[:width], tuple(steps))
    kinds = queries_of(system).kinds
    if finding.failed is not None:
        results.violated(finding.failed.failure.property, "failure", schedule, finding.failed, finding.name)
    elif KINDS[kinds[finding.name]].claim is Claim.WITNESS:
        results.witnesses[finding.name] = schedule
    else:
        results.violated(finding.name, kinds[finding.name], schedule)
    return finding.name
