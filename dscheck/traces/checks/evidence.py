"""Accepts a trace only on evidence: whatever was recorded but not checked makes the result unknown.

Each check attaches `Evidence` to its finding: the events and values that it used, and the omissions that it knows of.
This module compares that evidence with the contents of the trace. A rejection stands, unless it rests on
timestamps that cannot be compared. A check that `--checks` excluded has no finding to review.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import compress, repeat
from typing import Literal

from dscheck.record import record
from dscheck.traces.causality.happens_before import NoOrder, happens_before, matching_of
from dscheck.traces.causality.history_order import (
    OF_LINES,
    rests_on_timestamps,
    why_files_overlap,
    why_numbers_are_ambiguous,
)
from dscheck.traces.causality.known_order import DECLARE_SKEW, is_declared_total, ordinary_skew
from dscheck.traces.causality.time_intervals import has_declared_error
from dscheck.traces.checks import (
    CHECKS,
    CONFORMANCE,
    causality,
    clock_bounds,
    could_precede,
    delivery,
    mutual_exclusion,
    single_leader,
)
from dscheck.traces.checks.claims import CLAIMED_NAMES
from dscheck.traces.checks.histories import guesses_types, of_two_types, with_lossy_value
from dscheck.traces.event_descriptions import counted_with, listed_values, shortened
from dscheck.traces.events.arrays import Marks, np
from dscheck.traces.events.confused_values import ConfusedValues
from dscheck.traces.events.event import ALIKE, CONFUSED, GROUP_NAMES, LOSSY, REPORTED_LEADER, Event, Trace
from dscheck.traces.events.history import FAULT_INJECTOR, OPERATION_KINDS
from dscheck.traces.events.lossy_values import (
    equals_no_copy,
    is_lossy,
    is_lossy_for_class,
    is_lossy_in_file,
    lossy_example,
)
from dscheck.traces.events.packed_events import (
    REVISION_FIELDS,
    at_nodes,
    column_of,
    kinds_of,
    marks_of,
    nodes_in,
    packed,
    times_of,
)
from dscheck.traces.events.recorded_values import parts_of
from dscheck.traces.finding import Evidence, Omission, TraceFinding, TraceOutcome, with_omissions
from dscheck.traces.formats.header_fields import header_value, is_from_recorder
from dscheck.traces.formats.time_bases import MIXED_AT, scale_name, time_bases_of
from dscheck.traces.formats.timestamps import LOCAL, NO_DATE, NO_YEAR
from dscheck.traces.histories.models.locks import LOCK, OWNED_LOCK
from dscheck.traces.options import UNSET, VerifyOptions
from dscheck.traces.time_formatting import format_duration
from dscheck.wording import counted, listed

INPUT = "input"  # the name of findings about the input as a whole
MISSING_FIELD = "missing field"
UNPARSED = "unparsed lines"

_MAX_VARIABLES = 6
_ONE_NODE = "one node"
_HISTORY_CHECKS = tuple(check.name for check in CHECKS if check.of_history)
_REAL_TIME_CHECKS = tuple(check.name for check in CHECKS if check.in_real_time)
MESSAGE_CHECKS = (causality.CHECK, delivery.CHECK, clock_bounds.CHECK, could_precede.CHECK)
_VERSION_FIELDS = ("version", "dot", "context", "siblings")
_Selector = Callable[[Sequence[Event]], Marks]


def _having(attribute: str) -> _Selector:
    return lambda events: marks_of(events, attribute)


def _in_trace_with_roles(events: Sequence[Event]) -> Marks:
    """Select all events if any has a role, since a node may record its terms and its roles separately."""
    roles = marks_of(events, "role")
    selected: Marks = roles | roles.any()
    return selected


def _naming_a_leader(events: Sequence[Event]) -> Marks:
    selected = packed(events).with_other_fields((REPORTED_LEADER,))
    for at in np.flatnonzero(selected).tolist():
        selected[at] = events[at].other.get(REPORTED_LEADER) not in (None, "")
    return selected


def _by_clients(events: Sequence[Event]) -> Marks:
    return ~at_nodes(events, (FAULT_INJECTOR, f":{FAULT_INJECTOR}"))


def _operation_events(events: Sequence[Event]) -> Marks:
    return kinds_of(events, OPERATION_KINDS) & _by_clients(events)


def _invocations_with_arguments(events: Sequence[Event]) -> Marks:
    """Select the invocations whose `args` belong to no action of a spec. A model would run without them."""
    return marks_of(events, "arguments") & kinds_of(events, ("invoke",)) & ~marks_of(events, "action")


def _events_naming_operations(events: Sequence[Event]) -> Marks:
    """Select the events with `f`, except those that carry versions, which the causality check examines."""
    selected = marks_of(events, "function")
    if (selected & ~kinds_of(events, OPERATION_KINDS)).any():
        for name in _VERSION_FIELDS:
            selected &= ~marks_of(events, name)
    return selected & _by_clients(events)


@record
class _Subject:
    """The events that a check must examine before it may accept.

    Attributes:
        noun: what one such event is called.
        contested: the check cannot fail unless two nodes have such events with the same value of this attribute. It
            is empty if any two nodes will do, and None if one node can fail the check.
    """

    noun: str
    select: _Selector
    contested: str | None = None


_SUBJECTS = {
    **dict.fromkeys(_HISTORY_CHECKS, _Subject("operation event", _operation_events)),
    mutual_exclusion.CHECK: _Subject("lock event", _having("holds"), contested="lock"),
    single_leader.CHECK: _Subject("role event", _having("role"), contested=""),
}


@record
class _FieldPair:
    """A field that has no meaning without a companion field.

    Attributes:
        checks: the checks that read the field.
        if_partial: what follows if only some events lack the companion. If all do, the checks are unknown.
    """

    checks: tuple[str, ...]
    field: str
    with_field: _Selector
    companion: str
    with_companion: _Selector
    if_partial: Literal["unknown", "note", "nothing"]


_FIELD_PAIRS = (
    _FieldPair(
        _HISTORY_CHECKS,
        "`f`",
        _events_naming_operations,
        "`kind` that is invoke, ok, fail or info",
        lambda events: kinds_of(events, OPERATION_KINDS),
        "unknown",
    ),
    _FieldPair(_HISTORY_CHECKS, "`args`", _invocations_with_arguments, "`value`", _having("value"), "unknown"),
    _FieldPair(
        (delivery.CHECK,),
        "`msg`",
        _having("msg"),
        "`kind` that is send or recv",
        lambda events: kinds_of(events, ("send", "recv")),
        "note",
    ),
    _FieldPair((mutual_exclusion.CHECK,), "`lock`", _having("lock"), "`hold`", _having("holds"), "note"),
    _FieldPair((mutual_exclusion.CHECK,), "`hold`", _having("holds"), "`lock`", _having("lock"), "unknown"),
    _FieldPair((single_leader.CHECK,), "`term`", _having("term"), "`role`", _in_trace_with_roles, "nothing"),
    _FieldPair(
        (single_leader.CHECK,),
        f"`{REPORTED_LEADER}`",
        _naming_a_leader,
        "`role` or `term`",
        lambda events: marks_of(events, "role") | marks_of(events, "term"),
        "unknown",
    ),
    _FieldPair((clock_bounds.CHECK,), "`ts_err`", _having("time_error"), "`ts`", _having("time"), "note"),
)


def require_evidence(
    trace: Trace, findings: Sequence[TraceFinding], required: Collection[str]
) -> tuple[TraceFinding, ...]:
    """Turn each finding that lacks evidence into an unknown one, with the reason and the remedy.

    Args:
        trace: the trace that was checked.
        findings: the results of all checks that ran.
        required: the names of the checks that the user requested.
    """
    scales = _scales(trace)
    reviewed = [_review(trace, _review_overlap(trace, _review_times(trace, finding, scales))) for finding in findings]
    if any(_compares_times(trace, one) for one in reviewed) and (skew := ordinary_skew(trace)):
        reason = f"Messages show that the clocks differ by {format_duration(skew, trace.header.unit)}. {DECLARE_SKEW}"
        reviewed = [
            replace(one, outcome=TraceOutcome.UNKNOWN, kind="clocks", reason=reason, order=())
            if one.outcome is TraceOutcome.ACCEPTED and _compares_times(trace, one)
            else one
            for one in reviewed
        ]
    for position, finding in enumerate(reviewed):
        if finding.check not in required and _is_covered_by_linearizability(trace, finding, reviewed):
            reason = "there is only one client, and linearizability has checked its lock operations"
            reviewed[position] = TraceFinding(finding.check, TraceOutcome.NOT_ASKED, reason)
    if trace.unparsed:
        reviewed.append(TraceFinding(INPUT, TraceOutcome.UNKNOWN, "\n".join(trace.unparsed), kind=UNPARSED))
    elif causality.CHECK not in required and _only_own_clocks_checked(trace, reviewed):
        reason = (
            "Only the clocks that the recorder generated were checked, and they say nothing about the system. "
            "Record operations, messages, locks or roles, or name a spec with --spec."
        )
        reviewed.append(TraceFinding(INPUT, TraceOutcome.UNKNOWN, reason, kind="nothing checked"))
    return tuple(reviewed)


def unless_confused(
    trace: Trace, finding: TraceFinding, options: VerifyOptions, *, has_own_model: bool
) -> TraceFinding:
    """Make a finding about a history unknown if it confuses two values. Either verdict may be wrong.

    Otherwise an acceptance names a value that was checked in a lossy form, if there is one.
    """
    if finding.outcome is TraceOutcome.NOT_ASKED:
        return finding
    initial, example = options.initial, None
    for marks in _confusion_marks(trace, initial):
        example = example or marks.get(LOSSY)
        if reason := marks.get(CONFUSED) or (has_own_model and marks.get(ALIKE)):
            return TraceFinding(finding.check, TraceOutcome.UNKNOWN, str(reason), kind="confused values")
    if initial is not UNSET and not has_own_model and trace.format != "records":
        for part, simpler in parts_of(initial):
            if simpler is part and equals_no_copy(part):
                name = type(part).__name__
                reason = f"`{name}` in the initial value has no `__eq__`, so no recorded copy equals it. Use an id."
                return TraceFinding(finding.check, TraceOutcome.UNKNOWN, reason, kind="confused values")
    if finding.outcome is not TraceOutcome.ACCEPTED:
        return finding
    return with_lossy_value(finding, example or _unmarked_example(trace, options))


def _unmarked_example(trace: Trace, options: VerifyOptions) -> str | None:
    """Return a lossy value that no recorder can have marked: in the option `initial`, or for a model class."""
    given = [] if options.initial is UNSET else [options.initial]
    example = lossy_example(given, is_lossy if trace.format in ("recorded", "records") else is_lossy_in_file)
    if example or not isinstance(options.object, type):
        return example
    arguments = (part for event in trace.events if event.kind == "invoke" for part in (event.key, event.value))
    return lossy_example([*(given or [trace.header.initial.get("value")]), *arguments], is_lossy_for_class)


def _confusion_marks(trace: Trace, initial: object) -> Iterator[Mapping[str, object]]:
    """Yield those of the recorder, and those for Python values that no recorder has seen."""
    for index in np.flatnonzero(packed(trace.events).with_other_fields([CONFUSED, ALIKE, LOSSY])):
        yield trace.events[int(index)].other
    formats = trace.format.split(" and ")
    if "records" in formats or ("recorded" in formats and initial is not UNSET):
        confused = ConfusedValues(trace.header.initial.get("value") if initial is UNSET else initial)
        for event in trace.events:
            if event.function is not None:
                yield confused.examine(event.function, event.key, event.value)


def incomplete_event_notes(trace: Trace) -> tuple[str, ...]:
    """Return a note for each field or operation that was skipped, where that does not affect the verdict."""
    incomplete = (_incomplete_events(trace.events, pair) for pair in _FIELD_PAIRS if pair.if_partial == "note")
    notes = [f"{text} Those fields are not checked." for text, affects_all in incomplete if text and not affects_all]
    if (kinds_of(trace.events, ("ok",)) & ~_by_clients(trace.events)).any():
        notes.append(f"`{FAULT_INJECTOR}` is taken for a fault injector, so its operations are not checked.")
    return tuple(notes)


def unread_state_notes(trace: Trace, findings: Sequence[TraceFinding], *, promotes: bool) -> Iterator[str]:
    """Yield notes on the variables and fencing tokens that an acceptance of leaders or locks has not compared.

    Args:
        promotes: variables with the names of fields were read as those fields.
    """
    accepted = {finding.check for finding in findings if finding.outcome is TraceOutcome.ACCEPTED}
    events = packed(trace.events)
    has_lease = clock_bounds.CHECK in accepted and header_value(trace.header, "lease") is not None
    of_locks = (has_lease or mutual_exclusion.CHECK in accepted) and marks_of(events, "holds").any()
    if not of_locks and single_leader.CHECK not in accepted:
        return
    if of_locks and (with_token := events.with_other_fields(REVISION_FIELDS) & marks_of(events, "holds")).any():
        name = next(name for name in REVISION_FIELDS if name in events[int(with_token.argmax())].other)
        yield f"Fencing is not checked: the `{name}` of one holder is not compared with that of the next."
    if any(finding.check == CONFORMANCE and finding.outcome is not TraceOutcome.NOT_ASKED for finding in findings):
        return
    # A history reads `init`, and reports on it.
    names = events.variable_names.union(trace.header.initial if accepted.isdisjoint(_HISTORY_CHECKS) else ())
    if promotes:
        groups = [name for name in GROUP_NAMES if name in names and events.with_other_fields((name,)).any()]
        names -= {*CLAIMED_NAMES, *groups}
    if names:
        shown = listed((f"`{shortened(name)}`" for name in sorted(map(str, names))), _MAX_VARIABLES)
        yield f"No check compares the variable{'s' if len(names) > 1 else ''} {shown}."


def tied_operation_notes(trace: Trace) -> tuple[str, ...]:
    """Return a note if only their lines order operations of different nodes, because their times are too coarse."""
    resolutions = [base.resolution for base in trace.time_bases.values() if base.scale]
    resolutions += [1] if trace.header.unit == "s" else []
    if not resolutions or trace.header.order == "total" or OF_LINES in trace.notes or rests_on_timestamps(trace):
        return ()
    chosen = _operation_events(trace.events) & marks_of(trace.events, "time")
    times = times_of(trace.events)[chosen] // max(resolutions)
    nodes = packed(trace.events).nodes()[1][chosen]
    if not ((np.diff(times) == 0) & (np.diff(nodes) != 0)).any():
        return ()
    return ("Where operations have equal timestamps, their lines are assumed to be in real-time order.",)


def _review(trace: Trace, finding: TraceFinding) -> TraceFinding:
    if finding.outcome in (TraceOutcome.REJECTED, TraceOutcome.UNKNOWN):
        return finding
    evidence = finding.evidence or Evidence(0)
    omissions = (*_missing_fields(trace, finding.check), *_unread_times(trace, finding), *evidence.omissions)
    omissions = (*omissions, *_split_identities(trace, finding), *_doubtful_nodes(trace, finding))
    omissions = omissions or tuple(_unexamined(trace, finding, evidence))
    if not omissions:
        return _noting_missing_order(trace, finding)
    return with_omissions(finding, *omissions)


def _noting_missing_order(trace: Trace, finding: TraceFinding) -> TraceFinding:
    """Say that an acceptance did without happens-before, if times or the choice of a copy need it."""
    if finding.outcome is not TraceOutcome.ACCEPTED or finding.check not in MESSAGE_CHECKS:
        return finding
    # The constraints of clock-bounds follow all chains themselves.
    has_times = finding.check != clock_bounds.CHECK and (
        OF_LINES in trace.notes or marks_of(trace.events, "time").any()
    )
    if (has_times or matching_of(trace).candidates) and isinstance(order := happens_before(trace), NoOrder):
        note = f"chains of messages are assumed to fit the real-time order and the copies sent: {order.reason}"
        return finding if order.cycle else replace(finding, reason=f"{finding.reason}\nnote: {note}")
    return finding


def _scales(trace: Trace) -> dict[str, str]:
    """Return one node for each scale of timestamps that the readers found."""
    bases = time_bases_of(trace) if trace.time_bases else {}
    return {base.scale: node for node, base in reversed(list(bases.items()))}


def _compares_times(trace: Trace, finding: TraceFinding) -> bool:
    orders_events = finding.check in (*_REAL_TIME_CHECKS, CONFORMANCE) and not is_declared_total(trace)
    return finding.outcome is not TraceOutcome.NOT_ASKED and bool(finding.data.get("by_timestamps", orders_events))


def _review_times(trace: Trace, finding: TraceFinding, scales: Mapping[str, str]) -> TraceFinding:
    """Make a finding unknown if it compares timestamps whose zone, date or unit may differ."""
    # A bound on drift relates the timestamps of one node. So do one on skew, by their order, and sorting.
    uses_drift = finding.check == could_precede.CHECK and trace.header.drift_ppm is not None
    uses_own_times = uses_drift or finding.check == clock_bounds.CHECK or header_value(trace.header, "sort") == "time"
    is_mixed = uses_own_times and any(MIXED_AT in scale for scale in scales)
    if not (len(scales) > 1 or trace.unit_doubt or is_mixed) or finding.outcome is TraceOutcome.NOT_ASKED:
        return finding
    orders_events = finding.check in (*_REAL_TIME_CHECKS, CONFORMANCE)
    # The reader of a table of operations derives their total order from the columns of times.
    is_ordered_by_times = bool(trace.unit_doubt) or not is_declared_total(trace)
    compares_times = (orders_events and is_ordered_by_times) or _confirms_causes_by_times(trace, finding)
    if not (finding.data.get("by_timestamps", compares_times) or is_mixed or (uses_drift and trace.unit_doubt)):
        return finding
    reason = _why_incomparable(scales) if len(scales) > 1 or is_mixed else trace.unit_doubt
    if finding.outcome is TraceOutcome.REJECTED:
        reason += f"\nTaken at face value, they show a violation: {finding.reason}"
    return replace(finding, outcome=TraceOutcome.UNKNOWN, kind="incomparable times", reason=reason, order=())


def _confirms_causes_by_times(trace: Trace, finding: TraceFinding) -> bool:
    """Whether an acceptance says that no effect precedes its cause by more than the declared errors of the clocks."""
    if finding.outcome is not TraceOutcome.ACCEPTED or finding.check not in (causality.CHECK, delivery.CHECK):
        return False
    has_causes = any(map(finding.counts.get, ("messages", "learned entries", "receipts")))
    return has_causes and bool(has_declared_error(trace).any())


def _why_incomparable(scales: Mapping[str, str]) -> str:
    used = "; ".join(f"{node} uses {scale_name(scale)}" for scale, node in sorted(scales.items()))
    omitted = {LOCAL: "the zone with --time-zone", NO_YEAR: "the year with --year"}
    options = [option for words, option in omitted.items() if words in used and NO_DATE not in used]
    remedy = "Log the date, zone and unit in the same way at every node"
    remedy += f", or give {' and '.join(options)}." if options else "."
    return f"The timestamps cannot be compared: {used}. {remedy}"


def _review_overlap(trace: Trace, finding: TraceFinding) -> TraceFinding:
    """Make a verdict unknown if it may use the order of a node's events, and its operations overlap across files."""
    needs_order = finding.check in (*_HISTORY_CHECKS, CONFORMANCE, could_precede.CHECK)
    is_in_doubt = finding.outcome is TraceOutcome.ACCEPTED or (needs_order and finding.outcome is TraceOutcome.REJECTED)
    if not (trace.overlap and is_in_doubt):
        return finding
    if finding.check == clock_bounds.CHECK and header_value(trace.header, "lease") is None:
        return finding  # Real times that fit one order are evidence enough.
    data = finding.data
    if "levels" in data:  # An invalid read has no cycle, and the isolation check itself doubts real time.
        is_invalid_read = data["levels"]["read-committed"] is False and "cycle" not in data
        if is_invalid_read or not data["session_order"]:
            return finding
    reason = why_files_overlap(trace)
    return TraceFinding(finding.check, TraceOutcome.UNKNOWN, reason, kind="order", counts=finding.counts)


def _unread_times(trace: Trace, finding: TraceFinding) -> Iterator[Omission]:
    """Report that an acceptance rests on the order of the lines, which times that were not read contradict."""
    uses_lines = finding.check in _REAL_TIME_CHECKS and trace.header.order != "total"
    if trace.unread_time and uses_lines and finding.outcome is TraceOutcome.ACCEPTED:
        yield Omission(
            MISSING_FIELD,
            f"The lines may not be in real-time order: {trace.unread_time} looks like a time, and goes backwards.",
            "Read it with a mapping file that sets `ts`, or pass --order total if the lines are in real-time order.",
        )


def _text_of_two_types(trace: Trace, field: Literal["key", "value"]) -> str | None:
    """Return a key or value that is both a string and another type, if a log or a table leaves types to a guess."""
    if not guesses_types(trace):
        return None
    events = packed(trace.events)
    codes = np.unique(events.codes(field)[_operation_events(events)]).tolist()
    return of_two_types(field, [events.decoded(code) for code in codes])


def _split_identities(trace: Trace, finding: TraceFinding) -> Iterator[Omission]:
    is_accepted = finding.check in _HISTORY_CHECKS and finding.outcome is TraceOutcome.ACCEPTED
    if is_accepted and (twice := _text_of_two_types(trace, "key")) is not None:
        yield Omission(
            MISSING_FIELD,
            f"The key {twice} is read both as a string and as another type, which were checked as two objects.",
            'Write it in one way, or pass a mapping file with `key = "#" + key`.',
        )
    # Other results that wrongly differ cause a rejection, and `prepare` has compared the arguments.
    if is_accepted and finding.data.get("workload") == "unique-ids" and (twice := _text_of_two_types(trace, "value")):
        reason = f"The ID {twice} is read both as a string and as another type, so it may be a duplicate."
        yield Omission(MISSING_FIELD, reason, "Record all IDs in one format.")


def _doubtful_nodes(trace: Trace, finding: TraceFinding) -> Iterator[Omission]:
    """Report a node whose events have no order, and a client that was taken for the fault injector."""
    if finding.outcome is not TraceOutcome.ACCEPTED:
        return
    if reason := why_numbers_are_ambiguous(trace):
        yield Omission("order", reason, "Continue `seq` after a restart, or omit it.")
    if finding.check not in _HISTORY_CHECKS:
        return
    rows = [(row.node.lstrip(":") == FAULT_INJECTOR, row) for row in packed(trace.events).rows()]
    of_clients = {row.function for is_injector, row in rows if not is_injector and row.kind == "invoke"}
    if any(is_injector and row.kind == "ok" and row.function in of_clients for is_injector, row in rows):
        reason = f"`{FAULT_INJECTOR}` names Jepsen's fault injector, so its successful operations were not checked."
        yield Omission("not examined", reason, "Give that client another name.")


def _missing_fields(trace: Trace, check: str) -> Iterator[Omission]:
    checks_leases = check == clock_bounds.CHECK and header_value(trace.header, "lease") is not None
    for pair in _FIELD_PAIRS:
        if check in pair.checks or (checks_leases and mutual_exclusion.CHECK in pair.checks):
            text, affects_all = _incomplete_events(trace.events, pair)
            if text and (affects_all or pair.if_partial == "unknown"):
                remedy = "Record the missing field, supply it with --mapping, or select other checks with --checks."
                yield Omission(MISSING_FIELD, text, remedy)


def _incomplete_events(events: Sequence[Event], pair: _FieldPair) -> tuple[str, bool]:
    """Describe the events that lack the companion field, if any, and say whether all events with the field do."""
    with_field = pair.with_field(events)
    lacking = with_field & ~pair.with_companion(events) if with_field.any() else with_field
    if not lacking.any():
        return "", False
    subject = counted_with(int(lacking.sum()), "event", "has", "have")
    text = f"{subject} {pair.field} but no {pair.companion}, the first at {events[int(lacking.argmax())].place}."
    return text, bool((lacking == with_field).all())


def _unexamined(trace: Trace, finding: TraceFinding, evidence: Evidence) -> Iterator[Omission]:
    is_unpaired = finding.check == delivery.CHECK and finding.counts.get("sends") and not finding.counts["receipts"]
    if is_unpaired and kinds_of(trace.events, ("recv",)).any():
        reason = "No receipt has a message id, so none was compared with a send."
        yield Omission(MISSING_FIELD, reason, "Record it as `msg_id`, or supply `msg` with --mapping.")
    subject = _SUBJECTS.get(finding.check)
    if subject is None:
        return
    selected = subject.select(trace.events)
    if finding.check == single_leader.CHECK:  # It skips the roles that belong to no election.
        selected &= packed(trace.events).map_rows(lambda row: row.role in evidence.values, bool)
    present = int(selected.sum())
    if evidence.events < present:
        reason = f"The check examined {evidence.events:,} of {counted(present, subject.noun)}."
        is_skipped = finding.outcome is TraceOutcome.NOT_ASKED
        yield Omission("not examined", reason, finding.reason if is_skipped else "Select another check with --checks.")
    elif present and subject.contested is not None:
        nodes = compress(column_of(trace.events, "node"), selected)
        names = compress(column_of(trace.events, subject.contested), selected) if subject.contested else repeat(None)
        uses = set(zip(names, nodes, strict=False))
        # Other nodes that are recorded could have competed, unless a guessed reading has missed their events.
        recorded = {node for node in nodes_in(trace.events) if node.lstrip(":") != FAULT_INJECTOR}
        users = {node for _, node in uses}
        is_sole_user = len(users) == 1 and not recorded <= users
        if trace.is_guessed or not is_sole_user:
            yield from _uncontested(uses, subject, evidence)


def _uncontested(uses: Collection[tuple[object, str]], subject: _Subject, evidence: Evidence) -> Iterator[Omission]:
    """Report that no two nodes compete for anything, given the pairs of a lock or other object and its user."""
    nodes = {node for _, node in uses}
    remedy = "Pass the logs of all nodes together, with --merge if necessary."
    if len(nodes) == 1:
        reason = f"The {subject.noun}s come from only one node, {nodes.pop()}, so they cannot show a conflict"
        yield Omission(_ONE_NODE, f"{reason} (seen: {listed_values(evidence.values)}).", remedy)
    elif len({name for name, _ in uses}) == len(uses):
        reason = f"No two nodes use the same {subject.contested}, so the trace cannot show a conflict"
        yield Omission(_ONE_NODE, f"{reason} (seen: {listed_values(evidence.values)}).", f"Check the names. {remedy}")


def _is_covered_by_linearizability(trace: Trace, finding: TraceFinding, findings: Sequence[TraceFinding]) -> bool:
    """Whether the lock events of a single client are all operations of a lock. One client can refute that model."""
    if (finding.check, finding.kind) != (mutual_exclusion.CHECK, _ONE_NODE):
        return False
    checks_a_lock = any(other.data.get("object") in (LOCK.name, OWNED_LOCK.name) for other in findings)
    return checks_a_lock and not (marks_of(trace.events, "holds") & ~_operation_events(trace.events)).any()


def untested_notes(trace: Trace, findings: Sequence[TraceFinding]) -> tuple[str, ...]:
    """Return a note if none of the checks that accept a trace had two events to compare."""
    lacks = [_lack_of(trace, finding) for finding in findings if finding.outcome is not TraceOutcome.NOT_ASKED]
    reason = " and ".join(dict.fromkeys(lacks))
    return (f"No check had two events to compare: {reason}.",) if lacks and all(lacks) else ()


def _lack_of(trace: Trace, finding: TraceFinding) -> str:
    """Return what left an accepting check without two events to compare, or an empty string."""
    if finding.outcome is not TraceOutcome.ACCEPTED:
        return ""
    counts, events = finding.counts, trace.events
    if finding.check == delivery.CHECK and counts.get("receipts") == 0:
        return "no message is received"
    if finding.data.get("object") in (LOCK.name, OWNED_LOCK.name) and counts.get("operations") == 1:
        return "there is only one lock operation"
    has_only_counters = finding.check == causality.CHECK and counts.keys() <= {"events", "nodes", "Lamport clocks"}
    if has_only_counters or (finding.check == clock_bounds.CHECK and trace.header.order != "total"):
        is_linked = kinds_of(events, ("recv",)) | marks_of(events, "vector") | marks_of(events, "holds")
        if not is_linked.any() and len(events) == len(nodes_in(events)):
            return "no node has two events, and no message links two nodes"
    return ""


def _only_own_clocks_checked(trace: Trace, findings: Sequence[TraceFinding]) -> bool:
    applied = [
        (finding.check, finding.outcome) for finding in findings if finding.outcome is not TraceOutcome.NOT_ASKED
    ]
    from_recorder = trace.format == "recorded" or is_from_recorder(trace.header)
    return from_recorder and applied == [(causality.CHECK, TraceOutcome.ACCEPTED)]
