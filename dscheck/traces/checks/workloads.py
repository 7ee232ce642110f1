"""The workload check: a history must obey the rules of one of Jepsen's workloads.

These rules are weaker than linearizability, so they replace it only on request, or if no model has the operations.
Every acceptance says what was not tested.
"""

import json
from collections.abc import Hashable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from decimal import MAX_PREC, Context, localcontext
from functools import partial
from itertools import chain, islice

from dscheck.base.wording import counted, hint, listed
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.causality.history_order import invocations_may_be_swapped, order_is_uncertain, order_of_operations
from dscheck.traces.causality.known_order import KnownOrder, too_close
from dscheck.traces.checks import linearizability
from dscheck.traces.checks.definition import TraceCheck, WrongQuestion, words_of
from dscheck.traces.checks.histories import (
    assumptions_of,
    header_caveats,
    ignored_updates,
    key_caveats,
    lacks_operations,
    malformed,
    misread_results,
    model_of,
    paired,
    renamings,
    unannounced_writes,
    without_result,
)
from dscheck.traces.checks.operation_order import in_possible_orders, unless_unordered
from dscheck.traces.event_descriptions import listed_values
from dscheck.traces.events.event import Trace
from dscheck.traces.events.history import (
    INDETERMINATE,
    NEVER,
    HistoryError,
    Operation,
    OperationTable,
    history_of,
    operation_names,
)
from dscheck.traces.events.recorded_values import frozen, text_of
from dscheck.traces.finding import (
    Evidence,
    Fault,
    Omission,
    TraceFinding,
    TraceOutcome,
    accepted,
    assuming,
    limitations,
    rejected,
    unconfirmed,
    with_omissions,
)
from dscheck.traces.histories.linearizability.formatting import describe_with_location, key_label, witness
from dscheck.traces.histories.models.catalogue import BUILT_IN_FUNCTIONS
from dscheck.traces.histories.models.containers import READ
from dscheck.traces.histories.models.object_type import format_value, ignored_argument
from dscheck.traces.histories.workloads.workload import (
    NO_COUNT,
    NOT_CONVERGED,
    Category,
    Observation,
    Severity,
    Workload,
)
from dscheck.traces.options import WORKLOADS, VerifyOptions

CHECK = "workload"
_MAX_LISTED = 10  # values per category in a message; `data` has all
_BY_OPERATION = {"transfer": "bank", "generate": "unique-ids", "drain": "queue"}  # The operation reveals the workload.
_WITH_MODEL = frozenset({"queue"})  # Linearizability applies to these too.
_GAPS = Doubt(Cause.INCOMPLETE, "The header declares `gaps`, so operations may be missing.", "Record them all.")


def _named(name: str) -> Workload:
    from dscheck.traces.histories.workloads.catalogue import BY_NAME

    return BY_NAME[name]


def is_built_in(name: str) -> bool:
    """Whether a model or a workload has an operation of this name. Any other name can only be meant for a spec."""
    return name in BUILT_IN_FUNCTIONS or name in _BY_OPERATION


def _detected(trace: Trace, options: VerifyOptions) -> str | None:
    """Return the workload that the operations reveal, if it has all that may have taken effect."""
    words = renamings(trace, options)
    names = {name.lower() for name in operation_names(trace.events, words)}
    candidates = [_named(workload) for name, workload in _BY_OPERATION.items() if name in names]
    if any(names - one.updates - one.queries for one in candidates):
        with suppress(HistoryError):
            names = {name.lower() for name in history_of(trace.events, words).effective.functions()}
    return next((one.name for one in candidates if names <= one.updates | one.queries), None)


def _joins(trace: Trace, options: VerifyOptions) -> tuple[str, ...] | None:
    name = _detected(trace, options)
    if name is None or model_of(trace, options) is not None or options.isolation is not None:
        return None
    return () if name in _WITH_MODEL or _has_only_reads_to_explain(trace, options) else (linearizability.CHECK,)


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


def _run(trace: Trace, options: VerifyOptions) -> TraceFinding:
    name = options.workload or _detected(trace, options)
    if name is None:
        return TraceFinding(CHECK, TraceOutcome.NOT_ASKED, f"Name one with --workload: {', '.join(WORKLOADS)}.")
    # The history in the known order no longer shows this doubt, so it is settled here.
    in_real_time = partial(_in_real_time, last_read_is_known=not invocations_may_be_swapped(trace))
    run = in_possible_orders(in_real_time) if _named(name).uses_real_time else _check
    finding = run(trace, replace(options, workload=name))
    if name in _WITH_MODEL and not (options.workload or options.checks) and finding.outcome is TraceOutcome.UNKNOWN:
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
    workload = _named(options.workload)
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
    omissions = (*misread_results(history, ignored), *unannounced, *_unread_keys(workload, by_key))
    finding = _finding(workload, history, observations, omissions)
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


def _unread_keys(workload: Workload, by_key: dict[Hashable, list[Operation]]) -> Iterator[Omission]:
    used = {key: operations for key, operations in by_key.items() if any(one.outcome != "fail" for one in operations)}
    unread = [key_label(key) for key, operations in used.items() if not workload.answers(operations)]
    if unread or not used:
        where = f" for {listed(unread, _MAX_LISTED)}" if any(unread) else ""
        reason = f"No {' or '.join(sorted(workload.queries))} succeeded{where}, so nothing was tested there."
        yield Omission("no read", reason, "Check that they succeed, and are recorded as `ok`.", Cause.VACUOUS)


def _finding(
    workload: Workload, history: OperationTable, observations: Sequence[Observation], omissions: tuple[Omission, ...]
) -> TraceFinding:
    groups: dict[Category, list[Observation]] = {category: [] for category in workload.categories}
    for observation in sorted(observations, key=_chronological):
        groups[observation.category].append(observation)
    lines = {category: _summary(group) for category, group in groups.items() if group}
    operations = len(history.effective)
    counts = {
        "operations": operations,
        "failed": len(history.failed),
        "never returned": history.count_of(INDETERMINATE),
    }
    values = {category.name: [_as_json(seen.value) for seen in group] for category, group in groups.items()}
    data = {"workload": workload.name, "observations": values}
    omissions += tuple(
        Omission(
            category.name,
            line,
            category.remedy,
            place=next((one.invoked for one in groups[category][0].operations), None),
        )
        for category, line in lines.items()
        if category.severity is Severity.UNDECIDED
    )
    evidence = Evidence(history.event_count, history.functions(), omissions)
    violated = next((category for category in lines if category.severity is Severity.VIOLATION), None)
    if violated is not None:
        culprit, *others = groups[violated][0].operations
        core = (witness(culprit, f"{violated.name}: {format_value(groups[violated][0].value)}"), *map(witness, others))
        reason = "\n".join([f"The {workload.name} workload is violated.", *lines.values()])
        return replace(rejected(CHECK, Fault(violated.name, reason, core), counts, data), evidence=evidence)
    tested = f"In {counted(operations, 'operation')} of the {workload.name} workload, {workload.tested}."
    finding = accepted(CHECK, tested, *limitations(*lines.values()), counts=counts, data=data, evidence=evidence)
    return with_omissions(finding, *omissions)


def _chronological(observation: Observation) -> tuple[list[int], tuple[bool, float | str]]:
    """Return a sort key that does not depend on the iteration order of sets."""
    value = observation.value
    rank = (False, value) if isinstance(value, int | float) else (True, text_of(value))
    return [operation.call for operation in observation.operations], rank


def _summary(group: Sequence[Observation]) -> str:
    """Describe the observations of one category, as in `lost (2): 1, 4; …`."""
    first = group[0]
    values = listed(list(dict.fromkeys(format_value(observation.value) for observation in group)), _MAX_LISTED)
    text = f"{first.category.name} ({len(group):,}): {values}; {first.category.meaning}."
    if first.operations:
        detail = f": {first.detail}" if first.detail else ""
        text += f" See {describe_with_location(first.operations[0])}{detail}."
    return text


def _as_json(value: Hashable) -> object:
    """Return a value as JSON data, or as text if it contains a set."""
    text = text_of(value)
    try:
        return json.loads(text)
    except ValueError:
        return text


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
    joins=_joins,
    of_history=True,
    in_real_time=True,
)
