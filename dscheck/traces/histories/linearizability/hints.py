"""Suggests options for a rejection that may come from a wrong assumption instead of a faulty system."""

from dataclasses import replace

from dscheck.base.limits import WorkBudget
from dscheck.host.terminal import shell_command
from dscheck.traces.events.history import OperationTable
from dscheck.traces.histories.linearizability.checker import decide
from dscheck.traces.histories.linearizability.partitioning import Partition, partition
from dscheck.traces.histories.linearizability.result import PartitionResult
from dscheck.traces.histories.models.containers import COUNTER, DECREMENT, RETURNS_PREVIOUS
from dscheck.traces.histories.models.object_type import Assumptions, ObjectType, format_value


def configuration_hint(refuted: PartitionResult, budget: WorkBudget, *, allows_wildcards: bool) -> str:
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
