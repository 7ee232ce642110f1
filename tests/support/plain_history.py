"""Pairs operations one event at a time, as an oracle for the bulk pairing of `OperationTable`."""

from dscheck.traces.events.history import (
    History,
    Irregularities,
    _names_another_key,
    _operation,
    _pairs,
    has_stray_result,
)


def history_of(trace, words=None):
    """Return the history of a trace, with a tuple of `Operation` objects for each list."""
    operations = []
    wrong_key = []
    for invocation, position, completion in sorted(_pairs(trace.events), key=lambda pair: pair[0][0]):
        operations.append(_operation(invocation, words or {}, position, completion))
        if completion is not None and _names_another_key(completion, invocation[1]):
            wrong_key.append(operations[-1])
    return History(
        operations=tuple(operation for operation in operations if operation.outcome != "fail"),
        failed=tuple(operation for operation in operations if operation.outcome == "fail"),
        irregular=Irregularities(tuple(wrong_key), tuple(filter(has_stray_result, operations))),
        event_count=sum(1 if operation.completed is None else 2 for operation in operations),
    )
