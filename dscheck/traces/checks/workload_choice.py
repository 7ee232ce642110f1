"""Recognises a workload by the operations of a history, when the user names none."""

from contextlib import suppress

from dscheck.traces.checks.definition import Joining, words_of
from dscheck.traces.checks.histories import assumptions_of, model_of, renamings
from dscheck.traces.events.event import Trace
from dscheck.traces.events.history import HistoryError, history_of, operation_names
from dscheck.traces.histories.models.catalogue import BUILT_IN_FUNCTIONS
from dscheck.traces.histories.models.containers import READ
from dscheck.traces.histories.workloads.workload import Workload
from dscheck.traces.options import VerifyOptions

_BY_OPERATION = {"transfer": "bank", "generate": "unique-ids", "drain": "queue"}  # The operation reveals the workload.
ALSO_LINEARIZABLE = frozenset({"queue"})  # A built-in model has the operations of these workloads too.


def workload_named(name: str) -> Workload:
    """Return the workload that `--workload` calls so. The import is deferred to keep start-up fast."""
    from dscheck.traces.histories.workloads.catalogue import BY_NAME

    return BY_NAME[name]


def is_built_in(name: str) -> bool:
    """Whether a model or a workload has an operation of this name. Any other name can only be meant for a spec."""
    return name in BUILT_IN_FUNCTIONS or name in _BY_OPERATION


def detected_workload(trace: Trace, options: VerifyOptions) -> str | None:
    """Return the workload that an operation reveals, if it also has every other one that may have taken effect."""
    words = renamings(trace, options)
    names = {name.lower() for name in operation_names(trace.events, words)}
    candidates = [workload_named(workload) for name, workload in _BY_OPERATION.items() if name in names]
    if any(names - one.updates - one.queries for one in candidates):
        with suppress(HistoryError):  # The foreign operations may all have failed.
            names = {name.lower() for name in history_of(trace.events, words).effective.functions()}
    return next((one.name for one in candidates if names <= one.updates | one.queries), None)


def joins(trace: Trace, options: VerifyOptions) -> Joining:
    """Decide whether the workload check runs unrequested, and whether linearizability is still checked."""
    name = detected_workload(trace, options)
    if name is None or model_of(trace, options) is not None or options.isolation is not None:
        return Joining.NO
    if name in ALSO_LINEARIZABLE or _has_only_reads_to_explain(trace, options):
        return Joining.BESIDE
    return Joining.INSTEAD  # No model has its operations.


def _has_only_reads_to_explain(trace: Trace, options: VerifyOptions) -> bool:
    """Whether all other operations failed, so that the built-in models apply, and some balances may be wrong."""
    try:
        operations = history_of(trace.events, words_of(trace, options)).effective
    except HistoryError:
        return False
    if not operations or not READ.issuperset(name.lower() for name in operations.functions()):
        return False
    initial = assumptions_of(trace, options).value
    results = {(read.key, read.result) for read in operations if read.outcome == "ok"}
    return not isinstance(initial, int | float | None) or len(results) > len({key for key, _ in results})
