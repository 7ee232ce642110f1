"""The workload check: a history must obey the rules of one of Jepsen's workloads.

These rules are weaker than linearizability, so they replace it only on request, or if no model has the operations.
Every acceptance says what was not tested.
"""

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from decimal import MAX_PREC, Context, localcontext
from functools import partial
from itertools import chain, islice

from dscheck.base.wording import hint
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.causality.history_order import invocations_may_be_swapped, order_is_uncertain, order_of_operations
from dscheck.traces.causality.known_order import KnownOrder, too_close
from dscheck.traces.checks import linearizability
from dscheck.traces.checks.definition import TraceCheck, WrongQuestion
from dscheck.traces.checks.histories import (
    assumptions_of,
    header_caveats,
    ignored_updates,
    key_caveats,
    lacks_operations,
    malformed,
    misread_results,
    paired,
    renamings,
    unannounced_writes,
    without_result,
)
from dscheck.traces.checks.operation_order import in_possible_orders, unless_unordered
from dscheck.traces.checks.workload_choice import WITH_MODEL, detected_workload, is_built_in, joins, workload_named
from dscheck.traces.checks.workload_findings import CHECK, finding_of, unread_keys
from dscheck.traces.event_descriptions import listed_values
from dscheck.traces.events.event import Trace
from dscheck.traces.events.history import (
    NEVER,
    Operation,
)
from dscheck.traces.events.recorded_values import frozen
from dscheck.traces.finding import (
    Evidence,
    TraceFinding,
    TraceOutcome,
    assuming,
    limitations,
    unconfirmed,
)
from dscheck.traces.histories.models.object_type import ignored_argument
from dscheck.traces.histories.workloads.workload import (
    NO_COUNT,
    NOT_CONVERGED,
    Observation,
    Severity,
    Workload,
)
from dscheck.traces.options import WORKLOADS, VerifyOptions

_GAPS = Doubt(Cause.INCOMPLETE, "The header declares `gaps`, so operations may be missing.", "Record them all.")


def _run(trace: Trace, options: VerifyOptions) -> TraceFinding:
    name = options.workload or detected_workload(trace, options)
    if name is None:
        return TraceFinding(CHECK, TraceOutcome.NOT_ASKED, f"Name one with --workload: {', '.join(WORKLOADS)}.")
    # The history in the known order no longer shows this doubt, so it is settled here.
    in_real_time = partial(_in_real_time, last_read_is_known=not invocations_may_be_swapped(trace))
    run = in_possible_orders(in_real_time) if workload_named(name).uses_real_time else _check
    finding = run(trace, replace(options, workload=name))
    if name in WITH_MODEL and not (options.workload or options.checks) and finding.outcome is TraceOutcome.UNKNOWN:
        # Nobody requested this check, so linearizability decides.
        events = Evidence(len(trace.events))
        return TraceFinding(CHECK, TraceOutcome.NOT_ASKED, finding.reason, evidence=events)
    return finding


def _in_real_time(trace: Trace, options: VerifyOptions, *, last_read_is_known: bool) -> TraceFinding:
    """Check the history. A verdict that rests on a doubtful order becomes unknown."""
    finding = unless_unordered(trace, _check(trace, options, last_read_is_known=last_read_is_known))
    is_unclear = finding.outcome is TraceOutcome.REJECTED and order_is_uncertain(trace)
    return unconfirmed(finding, "order", too_close(trace)) if is_unclear else finding


def _check(trace: Trace, options: VerifyOptions, *, last_read_is_known: bool = True) -> TraceFinding:
    assert options.workload is not None
    workload = workload_named(options.workload)
    functions = workload.updates | workload.queries
    words = {word: name for word, name in renamings(trace, options).items() if is_built_in(name)}
    history = paired(CHECK, trace, words)
    if isinstance(history, TraceFinding):
        return history
    if others := sorted({name.lower() for name in history.effective.functions()} - functions):
        reason = lacks_operations(f"The {workload.name} workload", functions, others)
        return TraceFinding(CHECK, TraceOutcome.NOT_ASKED, reason)
    ignored = ignored_updates(workload.updates, words, options)
    history = history.changed(lambda operation: without_result(operation, ignored))
    by_key: dict[Hashable, list[Operation]] = {}
    for operation in history:
        by_key.setdefault(operation.key, []).append(operation)
    assumed = assumptions_of(trace, options)
    initial = frozen(assumed.value)
    try:
        with localcontext(Context(prec=MAX_PREC)):  # The caller's context would round the sums of amounts.
            observations = [seen for operations in by_key.values() for seen in workload.examine(operations, initial)]
            is_stale = any(one.category.name == "stale" for one in observations)
            is_valid = all(one.category.severity is Severity.REMARK for one in observations)
            if is_stale and is_valid and order_is_uncertain(trace) and (order := order_of_operations(trace)):
                for operations in by_key.values():
                    observations += _of_other_last_reads(workload, operations, initial, order)
    except ValueError as error:
        return malformed(CHECK, error)
    if not last_read_is_known:
        observations = [replace(one, category=NOT_CONVERGED) if one.needs_last_read else one for one in observations]
    assumptions = limitations(
        f"Not tested: {workload.untested_with(initial)}.",
        f"--ignore-result left the results of {listed_values(sorted(ignored))} unchecked." if ignored else "",
        ignored_argument(chain.from_iterable(by_key.values()), workload.queries, "a query"),
        *key_caveats(by_key),
        *header_caveats(trace, has_initial=assumed.given),
    )
    unannounced = islice(unannounced_writes(history), 1)
    omissions = (*misread_results(history, ignored), *unannounced, *unread_keys(workload, by_key))
    finding = finding_of(workload, history, observations, omissions)
    if finding.outcome is TraceOutcome.REJECTED and trace.header.gaps and workload.uses_real_time:
        return unconfirmed(finding, "gaps", _GAPS)
    return assuming(finding, *assumptions) if finding.outcome is TraceOutcome.ACCEPTED else finding


def _of_other_last_reads(
    workload: Workload, operations: Sequence[Operation], initial: Hashable, order: KnownOrder
) -> Iterator[Observation]:
    """Test each client's last read that may really be the last of all, against what is known to precede it."""
    reads = workload.answers(operations)
    for read in {one.process: one for one in reads}.values():
        # Whatever is due for this read is due for the recorded last one, whose result is valid.
        if read.result == reads[-1].result or order.before(read.returned or 0, reads[-1].call):
            continue
        possible = []
        for one in operations:
            if one.returned is not None and order.before(one.returned, read.call):
                possible.append(one)
            elif one.function.lower() in workload.updates:
                possible.append(replace(one, returned=None))
        for seen in workload.examine([*possible, replace(read, call=NEVER - 1, returned=NEVER)], initial):
            if seen.category.severity is Severity.VIOLATION or seen.category is NO_COUNT:
                yield Observation(NOT_CONVERGED, seen.value, (read,))


def _validate(options: VerifyOptions) -> None:
    name = options.workload
    if name is None:
        return
    if name not in WORKLOADS:
        raise WrongQuestion(f"`{name}` is not a workload", hint(name, WORKLOADS, f"choose from {', '.join(WORKLOADS)}"))
    if options.model is not None or options.object is not None or options.isolation is not None:
        raise WrongQuestion("--workload cannot be combined with --model or --isolation", "remove one of them")


DEFINITION = TraceCheck(
    CHECK,
    _run,
    options=("workload", "initial"),
    validate=_validate,
    by_name=True,
    selected_by="workload",
    replaces=(linearizability.CHECK,),
    joins=joins,
    of_history=True,
    in_real_time=True,
)
