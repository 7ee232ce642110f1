"""Why an `assert` fails: its condition, explained like an invariant, with the values that it saw in mid-step."""

from collections.abc import Callable, Iterator

from dscheck.base.explanation_errors import explanatory
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.expressions import Expression
from dscheck.model_checking.model.physical_time import holds_times
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.evaluate import EvaluationScope, Failed
from dscheck.model_checking.semantics.explaining.data_flow import flow_of, initial_flow
from dscheck.model_checking.semantics.explaining.explain import explain_in_step
from dscheck.model_checking.semantics.replay import Run
from dscheck.results.counterexample import Reason


def involves_times(condition: Expression) -> bool:
    """Return whether the values in a condition can be shown only once the times of its run are known."""
    return any(holds_times(part.domain) for part in parts_of(condition))


@explanatory
def explain_assertion(
    system: System,
    run: Run,
    failed: Failed,
    with_numbers: Callable[[Expression, EvaluationScope], EvaluationScope] | None = None,
) -> Iterator[Reason]:
    """Explain the failure that ends a run, if it is that of an assertion. One on times needs `with_numbers`."""
    is_in_formula = run.initial is not None and not (run.steps and run.steps[-1].failed)
    if is_in_formula or failed.failure.property != "assertion":
        return
    flow = initial_flow(system, failed) if run.initial is None else flow_of(system, run.states[-1], run.steps[-1])
    if flow.refuted is None:
        return
    condition, scope = flow.refuted
    if not involves_times(condition):
        yield from explain_in_step(condition, scope)
    elif with_numbers is not None:
        yield from explain_in_step(condition, with_numbers(condition, scope))
