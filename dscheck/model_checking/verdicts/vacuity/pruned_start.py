"""A constraint that prunes every initial state leaves a search that is complete, although it has checked no step."""

from dataclasses import replace

from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of
from dscheck.model_checking.semantics.step import initial_states
from dscheck.model_checking.verdicts.running_check import RunningCheck
from dscheck.results.verdict import Outcome


def with_pruned_start(check: RunningCheck, exploration: Exploration) -> Exploration:
    """If no initial state satisfies the constraint, keep only the violations and witnesses among those states."""
    system = check.system
    if not exploration.statistics.pruned or not _is_start_pruned(system, exploration):
        return exploration
    constraints = " and ".join(system.source.words(formula.span) for formula in check.plan.configuration.constraints)
    starts = f"every state after scenario {system.starts_from}" if system.starts_from else "every initial state"
    has_run = {*exploration.violations, *exploration.witnesses}
    return replace(
        exploration,
        outcomes={name: known if name in has_run else Outcome.UNKNOWN for name, known in exploration.outcomes.items()},
        depths={name: depth for name, depth in exploration.depths.items() if name in has_run},
        pruned_start=f"the constraint `{constraints}` is false in {starts}, so no step was checked",
    )


def _is_start_pruned(system: System, exploration: Exploration) -> bool:
    assert system.constraint is not None
    counts = zip(system.rules, exploration.fired, strict=True)
    if any(count for rule, count in counts if rule.kind != "observation"):  # Observations go on in pruned states.
        return False
    starts, _ = initial_states(system)
    try:
        return not any(evaluate(system.constraint, scope_of(system, state)) for state in starts)
    except StepFailed:  # The search reports that.
        return False
