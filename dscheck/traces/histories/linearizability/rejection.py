"""Locates, shrinks and explains a violation of linearizability, and suggests options if an assumption may be wrong.

Each stage has a work budget. The rejection stands when a budget or a limit runs out.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from dscheck.base.limits import BudgetExhausted, LimitReached, WorkBudget
from dscheck.host.terminal import shell_command
from dscheck.results.timeline import Timeline
from dscheck.traces.events.history import OperationTable
from dscheck.traces.finding import TraceFinding, TraceOutcome
from dscheck.traces.histories.linearizability.checker import decide
from dscheck.traces.histories.linearizability.explanation import explain, explain_briefly
from dscheck.traces.histories.linearizability.first_violation import earlier_violations, with_reason
from dscheck.traces.histories.linearizability.order_replay import prefix_order
from dscheck.traces.histories.linearizability.partitioning import Partition, partition
from dscheck.traces.histories.linearizability.result import PartitionResult
from dscheck.traces.histories.linearizability.shrinking import shrink_refutation
from dscheck.traces.histories.linearizability.timeline import TimelineBuilder
from dscheck.traces.histories.models.containers import COUNTER, DECREMENT, DRAIN, QUEUE, RETURNS_PREVIOUS
from dscheck.traces.histories.models.object_type import Assumptions, ObjectType, format_value

# Work budgets, in the units of `WorkBudget`. Locating the first violation repeats the check on a few prefixes, so its
# budget also grows with the history and with the work that the verdict took.
_WORK_PER_STAGE = 400_000
_LOCATION_WORK_PER_OPERATION = 250
_LOCATION_WORK_FACTOR = 3
_WEAKER_RULES = {
    "set": "If reads may be stale, --workload set lists only the lost and unexpected elements.",
    "counter": "If reads may be stale, --workload eventual-counter checks weaker rules.",
    "queue": "If values may be reordered or duplicated, --workload queue checks only for lost and unexpected ones.",
}


def rejection(
    check: str,
    results: Sequence[PartitionResult],
    history: OperationTable,
    verdict_work: int,
    builder: TimelineBuilder | None,
    *,
    allows_wildcards: bool,
) -> TraceFinding:
    """Explain a rejection as well as the budgets and the limits allow.

    Args:
        check: the name of the calling check.
        results: those of all objects, of which one is refuted.
        history: all operations.
        verdict_work: the work that the results took.
        builder: builds the timeline, if one is wanted.
        allows_wildcards: a read of null is a wildcard, provided that the initial value is not null.
    """
    refuted = next(result for result in results if result.linearizable is False)
    location_work = _LOCATION_WORK_PER_OPERATION * len(history.effective)
    location_work += _WORK_PER_STAGE + _LOCATION_WORK_FACTOR * verdict_work
    caveat = "The budget for locating the violation ran out, so an earlier line may be impossible too."
    explanation = order = None
    hint = ""
    timelines: tuple[Timeline, ...] = ()
    with suppress(LimitReached, MemoryError):
        with suppress(BudgetExhausted):
            for earlier in earlier_violations(results, WorkBudget(location_work)):
                refuted = earlier
            caveat = ""
        refuted = with_reason(refuted)
        contradiction = shrink_refutation(refuted, WorkBudget(_WORK_PER_STAGE))
        if contradiction and contradiction.operations[-1] != refuted.culprit:
            refuted = replace(refuted, failing=contradiction.operations[-1], reason="")
        if contradiction or builder or not refuted.reason:
            order = prefix_order(refuted, WorkBudget(location_work))
        if contradiction:
            explanation = explain(refuted, contradiction, order, history.failed, WorkBudget(2 * _WORK_PER_STAGE))
        else:
            explanation = explain_briefly(refuted, order, WorkBudget(_WORK_PER_STAGE))
        with suppress(BudgetExhausted):
            hint = _configuration_hint(refuted, WorkBudget(location_work), allows_wildcards=allows_wildcards)
        timelines = builder.rejected(refuted, explanation, order) if builder else ()
    explanation = explanation or explain_briefly(refuted, None, WorkBudget())
    model = refuted.part.object
    if not hint and (model is not QUEUE or DRAIN & {name.lower() for name in history.functions()}):
        hint = _WEAKER_RULES.get(model.name, "")
    reason = "\n".join(filter(None, (explanation.reason, hint, caveat)))
    data = {
        "key": refuted.part.name,
        "orders": list(explanation.orders),
        "minimal": explanation.minimal,
        "first": not caveat,
    }
    return TraceFinding(
        check,
        TraceOutcome.REJECTED,
        reason,
        explanation.events,
        explanation.core,
        "no order",
        data=data,
        timelines=timelines,
    )


def _configuration_hint(refuted: PartitionResult, budget: WorkBudget, *, allows_wildcards: bool) -> str:
    """Return a sentence about an option that makes the refuted object linearizable, or an empty string.

    Raises:
        BudgetExhausted: the budget ran out.
    """
    part = refuted.part
    if part.object is COUNTER:
        return _previous_value_hint(part, budget)
    initial = None if part.assumed.given else part.object.guess_initial(part.operations.distinct.representatives)
    if initial is None:
        return ""
    assumed = Assumptions(initial, given=True, null_is_wildcard=allows_wildcards)
    if not _is_linearizable(part.operations, part.object, assumed, budget):
        return ""
    return (
        f"The initial value was assumed to be nil. With {format_value(initial)}, which was read first, this object is "
        "linearizable; --initial sets it."
    )


def _previous_value_hint(part: Partition, budget: WorkBudget) -> str:
    names = sorted((part.assumed.numeric_results & COUNTER.updates) - RETURNS_PREVIOUS)
    words = {name: "fetch-sub" if name in DECREMENT else "fetch-add" for name in names}
    renamed = part.operations.changed(
        lambda operation: replace(operation, function=words.get(operation.function.lower(), operation.function))
    )
    if not words or not _is_linearizable(renamed, COUNTER, part.assumed, budget):
        return ""
    options = shell_command(part for name, word in words.items() for part in ("--word", f"{name}={word}"))
    return f"Updates were assumed to return the new value. If they return the previous value, pass {options}."


def _is_linearizable(operations: OperationTable, model: ObjectType, assumed: Assumptions, budget: WorkBudget) -> bool:
    return all(result.linearizable for result in decide(partition(operations, model, assumed), budget=budget))
