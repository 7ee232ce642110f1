"""The queries of a proof, and their results.

1. Can the start fail? It then has no history, so the formula would not show that.
2. How many steps can each process take? `summaries` finds that, up to `MAX_STEPS`.
3. At the end of the histories, can an invariant be false, a formula or a step fail, or a process that has reached
   `MAX_STEPS` take a further step?
4. If so, can that happen with fewer steps? Otherwise the invariants hold and nothing fails, and `evidence` looks for
   witnesses and for vacuity.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import field, replace

from dscheck.base.diagnostics import Refused
from dscheck.base.record import record
from dscheck.model_checking.engines.circuit import Bit, Circuit
from dscheck.model_checking.engines.sat_proofs.applicability import Problem
from dscheck.model_checking.engines.sat_proofs.evidence import Evidence, Walks
from dscheck.model_checking.engines.sat_proofs.formula import Formula
from dscheck.model_checking.engines.sat_proofs.replaying import replayed, schedule_of, transitions_of
from dscheck.model_checking.engines.sat_proofs.sat import Solver
from dscheck.model_checking.engines.sat_proofs.solutions import Solution, Solutions
from dscheck.model_checking.engines.sat_proofs.start import Start
from dscheck.model_checking.engines.sat_proofs.steps import Step, steps_of
from dscheck.model_checking.engines.sat_proofs.summaries import summaries_of
from dscheck.model_checking.model.expressions import FAILURES
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Coverage, PartialResults, Violation
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of
from dscheck.model_checking.semantics.replay import Run, Schedule
from dscheck.model_checking.semantics.step import initial_states

MAX_STEPS = 16  # of one history. The solver seldom finishes with more.
_NOT_REPLAYED = "the solver found a possible violation that is no run of the protocol"


@record
class Proved:
    """No run violates an invariant or has a run-time error, and no process takes more than `steps` steps with effect.

    Attributes:
        covered: What runs of the real system have exercised so far.
        refuted: What no run exercises.
        is_unconfirmed: Whether anything that matters is in neither.
        is_final: Whether no further result follows.
    """

    steps: int
    covered: Coverage = Coverage()
    refuted: Coverage = Coverage()
    witnesses: Mapping[str, Schedule] = field(default_factory=dict)
    is_unconfirmed: bool = True
    is_final: bool = False


@record
class Refuted:
    """Counterexamples that the reference semantics has produced. Unless `is_final`, shorter ones may follow."""

    violations: Mapping[str, Violation]
    is_final: bool = False


def prove(problem: Problem, awaited: Collection[str], walks: Walks = lambda *_: ()) -> Iterator[Proved | Refuted]:
    """Yield ever more complete results. A counterexample to one of the `awaited` properties is preferred.

    Raises:
        Refused: There is neither a proof nor a counterexample.
    """
    circuit = Circuit()
    start = Start(problem, circuit)
    steps = steps_of(problem, start)
    if Solver(circuit).solve(start.fails) is not None:
        yield _failing_start(problem.real)
        return
    _require_unpruned_start(problem, steps)
    summaries = list(summaries_of(problem, steps, MAX_STEPS))
    lengths = [summary.length for summary in summaries]
    formula = Formula(problem, steps, lengths)
    can_continue = []
    for history, summary in zip(formula.histories, summaries, strict=True):
        formula.required += summary.constraints(formula.circuit, history)
        if not summary.is_bounded:
            can_continue.append(history.can_continue())
    solutions = Solutions(formula)
    conditions = _conditions_of_violations(formula)
    is_violated = formula.circuit.any(conditions.values())
    solution = solutions.find(is_violated, excuse=formula.circuit.any(can_continue))
    if solution is None:
        yield from _with_evidence(Proved(max(lengths, default=0)), Evidence(solutions), walks)
        return
    if is_violated not in solution.true:
        solution = solutions.find(is_violated)
        if solution is None:
            raise Refused(f"a process can take over {MAX_STEPS} steps that have an effect")
    yield from _refutations(solutions, solution, conditions, awaited)


def _failing_start(real: System) -> Refuted:
    results = PartialResults()
    for failed in initial_states(real)[1]:
        results.violated(failed.failure.property, "failure", Schedule(None), failed)
    if not results.violations:
        raise Refused(_NOT_REPLAYED)
    return Refuted(results.violations, is_final=True)


def _require_unpruned_start(problem: Problem, steps: Sequence[Step]) -> None:
    """A constraint that prunes every initial state is a mistake, which the search reports."""
    if problem.system.constraint is None:
        return
    formula = Formula(problem, steps, [0] * len(steps))
    solver = Solver(formula.circuit)
    solver.require(formula.required)
    if solver.solve(formula.circuit.any(formula.at_end(problem.system.constraint))) is None:
        raise Refused("the constraint prunes every initial state")


def _conditions_of_violations(formula: Formula) -> dict[str | None, Bit]:
    """Return the condition that each invariant is false at the end, and under None that of a run-time error."""
    conditions: dict[str | None, Bit] = {}
    failures = [formula.step_fails]
    for prop in formula.problem.system.properties:
        holds, fails = formula.at_end(prop.condition)
        failures.append(fails)
        if prop.kind == "invariant":
            conditions[prop.name] = -holds
    conditions[None] = formula.circuit.any(failures)
    return conditions


def _refutations(
    solutions: Solutions, solution: Solution, conditions: Mapping[str | None, Bit], awaited: Collection[str]
) -> Iterator[Refuted]:
    formula = solutions.formula
    violations = _violations_in(formula, solution, conditions[None])
    decisive = [bit for name, bit in conditions.items() if name in awaited]
    if not FAILURES.keys().isdisjoint(awaited):
        decisive.append(conditions[None])
    goal = formula.circuit.any(decisive)
    if goal not in solution.true and (other := solutions.find(goal)):
        solution = other
        violations |= _violations_in(formula, other, conditions[None])
    if not violations:
        raise Refused(_NOT_REPLAYED)
    yield Refuted(violations)
    if goal not in solution.true:
        goal = formula.circuit.any(conditions.values())
    for shorter in solutions.shorter_than(solution, goal):
        found = _violations_in(formula, shorter, conditions[None]).items()
        better = {name: one for name, one in found if name not in violations or one.length < violations[name].length}
        violations = violations | better
        yield Refuted(violations)
    yield Refuted(violations, is_final=True)


def _violations_in(formula: Formula, solution: Solution, fails: Bit) -> dict[str, Violation]:
    """Replay a solution, and return what the run violates."""
    real = formula.problem.real
    run = replayed(formula, solution)
    if run.initial is None:
        return {}
    if fails in solution.true:
        run = _with_failing_step(formula, run)
    results = PartialResults()
    for length, state in enumerate(run.states):
        for prop in real.properties:
            if prop.kind not in {"invariant", "reachable"}:
                continue
            try:
                if not evaluate(prop.condition, scope_of(real, state)) and prop.kind == "invariant":
                    results.violated(prop.name, prop.kind, schedule_of(run, length))
            except StepFailed as stopped:
                results.without_value(prop.name, schedule_of(run, length), stopped.failed)
    if run.steps and (failed := run.steps[-1].failed):
        results.violated(failed.failure.property, "failure", schedule_of(run, len(run.steps)), failed)
    return results.violations


def _with_failing_step(formula: Formula, run: Run) -> Run:
    if run.steps and run.steps[-1].failed:
        return run
    for history in formula.histories:
        for transition in transitions_of(formula.problem.real, history.step.process, run.states[-1]):
            if transition.failed:
                return Run(run.initial, (*run.steps, transition))
    return run


def _with_evidence(proved: Proved, evidence: Evidence, walks: Walks) -> Iterator[Proved]:
    yield proved
    for _ in evidence.collect(walks):
        witnesses = dict(evidence.witnesses)
        proved = Proved(proved.steps, evidence.covered, evidence.refuted, witnesses, bool(evidence.missing()))
        yield proved
    yield replace(proved, is_final=True)
