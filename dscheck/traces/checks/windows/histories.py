"""Repairs a history of client operations that an incomplete log has damaged, so that its consistency can be checked.

As in Jepsen, an operation has two events, its *halves*: an invocation, and a completion that is `ok`, `fail`, or `info`
for an unknown outcome. A log may lack one half if a client was killed, if the log begins in the middle of a run, or if
the user has declared with `--gaps` that lines may be missing anywhere. The check would call such a history malformed.
So the missing half is supplied, in the way that allows the most:

    in the log                           repaired
    invoke write 1, restart, invoke …    The write ends with `info`: it may take effect later, or never.
    ok write 3, as a client's first      Its invocation is added, before all other events.
    invoke write 1, gap, ok read 2       These are halves of two operations, so both repairs are made.
    invoke write 1, gap, fail write 2    Likewise, if such a completion repeats the argument of its operation.

A pass lists these repairs as assumptions. A violation may still be due to operations that the log lacks entirely, so
`confirmation` examines it.
"""

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterator, KeysView, Mapping, Sequence
from dataclasses import field, replace

from dscheck.base.record import mutable
from dscheck.base.wording import counted
from dscheck.traces.account import Assumption, AssumptionKind
from dscheck.traces.causality.log_starts import (
    is_complete,
    lies_between,
    starts_before,
)
from dscheck.traces.checks import linearizability
from dscheck.traces.checks.histories import built_in_words
from dscheck.traces.checks.windows.confirmation import Decide, confirmed
from dscheck.traces.checks.windows.cut_history import Changes, changed, counterpart
from dscheck.traces.checks.windows.gaps import is_service_log
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.history import (
    ACKNOWLEDGEMENTS,
    COMPARE,
    READ,
    TRANSACTION,
    is_operation,
    recorded_id,
)
from dscheck.traces.events.packed_events import marks_of, times_of
from dscheck.traces.events.recorded_values import frozen
from dscheck.traces.finding import TraceFinding, TraceOutcome, assuming
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.histories.models.containers import ENQUEUE, PUSH
from dscheck.traces.histories.models.registers import APPEND, WRITE
from dscheck.traces.histories.models.transactions import has_other_updates, steps_in
from dscheck.traces.options import STRICT, VerifyOptions

_WITHOUT_RESULT = WRITE | APPEND | COMPARE | ENQUEUE | PUSH  # A success may repeat their argument.
_NO_DIGITS = str.maketrans("", "", "0123456789")
_Echoes = Counter[tuple[str | None, str, bool]]  # by function, kind of completion, and whether it repeats the argument


@mutable
class _Halves:
    """The operations of which a log has only one event. A *position* is an index into the events of the trace.

    Attributes:
        unanswered: each invocation whose completion a restart or a gap has lost, by the position of the client's next
            invocation.
        crossed: each invocation that a gap has put right before the completion of another operation, by its own
            position.
        begun: each completion without an invocation, by its position.
        earliest: for such a completion, the position of the previous event of its client and operation id, if there is
            one. The lost invocation must have followed that.
        arguments: for each function, such as `write`, the kinds of argument in its complete operations: `none`,
            `echoed` if the completion repeats it, or `other`.
        keys: the keys of all invocations, by their hashable forms.
    """

    unanswered: dict[int, Event] = field(default_factory=dict)
    crossed: dict[int, Event] = field(default_factory=dict)
    begun: dict[int, Event] = field(default_factory=dict)
    earliest: dict[int, int] = field(default_factory=dict)
    arguments: dict[str | None, set[str]] = field(default_factory=dict)
    keys: dict[Hashable, object] = field(default_factory=dict)


def with_missing_halves(finding: TraceFinding, decide: Decide, trace: Trace, options: VerifyOptions) -> TraceFinding:
    """Return the finding of a consistency check, revised for what an incomplete log may lack.

    Args:
        finding: the result of the check on the history as it was logged.
        decide: runs the same check on another history.
        trace: the history, with its events in real-time order.
        options: those of `dscheck verify`.
    """
    if finding.kind != FindingKind.MALFORMED_HISTORY and finding.outcome is not TraceOutcome.REJECTED:
        return finding
    words = built_in_words(trace, options)
    halves = (
        _halves_in(trace, words) if finding.kind == FindingKind.MALFORMED_HISTORY or trace.header.gaps else _Halves()
    )
    if finding.kind != FindingKind.MALFORMED_HISTORY and not halves.crossed:
        # The checks of isolation and of workloads allow for the gaps of a trace themselves.
        if not is_service_log(trace) and finding.check != linearizability.CHECK:
            return finding
        halves = _Halves()
    unread: list[Event] = []  # the completions whose invocation cannot be reconstructed
    if halves.unanswered or halves.begun:
        invocations = {at: _invocation_of(event, halves, words) for at, event in halves.begun.items()}
        unread = [halves.begun[at] for at, invocation in invocations.items() if invocation is None]
        trace = _completed(trace, halves, invocations)
        malformed, finding = finding, decide(trace)
        needs_real_time = options.isolation in (None, STRICT)
        if not halves.keys and needs_real_time and finding.outcome is not TraceOutcome.REJECTED:
            return malformed  # Without any invocation, no transaction is known to follow that of another client.
        if finding.outcome is TraceOutcome.ACCEPTED and finding.evidence:
            supplied = len(halves.unanswered) + len(halves.crossed) + len(halves.begun) - len(unread)
            logged = finding.evidence.events - supplied + len(unread)
            finding = replace(finding, evidence=replace(finding.evidence, events=logged))
            return assuming(finding, *_assumptions(halves, unread, has_gaps=trace.header.gaps))
    if finding.outcome is not TraceOutcome.REJECTED:
        return finding
    return confirmed(finding, decide, trace, options, list(halves.begun.values()))


def _halves_in(trace: Trace, words: Mapping[str, str]) -> _Halves:
    """Pair the events by client and operation id, and collect the leftovers that an incomplete log can explain."""
    halves = _Halves()
    pending: defaultdict[str, dict[str | None, Event]] = defaultdict(dict)
    latest: defaultdict[str, dict[str | None, int]] = defaultdict(dict)  # positions, by client and id
    has_gaps = trace.header.gaps
    echoes = _echoes_in(trace) if has_gaps else Counter()
    for at, event in enumerate(trace.events):
        log = trace.node_logs.get(event.node)
        if not is_operation(event) or not (log or has_gaps):
            continue
        seen = latest[event.node]
        own = pending[event.node]
        identity = recorded_id(event)
        if event.kind == "invoke":
            restarts = log.restarts if log else ()
            if identity in own and (has_gaps or lies_between(restarts, own[identity].place, event.place)):
                halves.unanswered[at] = own[identity]
            own[identity] = event
            halves.keys[frozen(event.key)] = event.key
        elif invocation := own.pop(identity, None):
            if has_gaps and _are_of_different_operations(invocation, event, echoes, words):
                halves.crossed[seen[identity]] = invocation
                halves.begun[at], halves.earliest[at] = event, seen[identity]
            elif event.kind == "ok":
                halves.arguments.setdefault(invocation.function, set()).add(_kind_of_argument(invocation, event))
        elif has_gaps:
            if not own or (identity is not None and None not in own):  # Otherwise it may complete an open one.
                halves.begun[at] = event
            if identity in seen:
                halves.earliest[at] = seen[identity]
        elif log and _may_be_first(identity, seen.keys()):
            may_be_cut = not (is_complete(trace) or starts_before(log, event.place))
            if may_be_cut:
                halves.begun[at] = event
        seen[identity] = at
    # A log without any invocation was not merely cut. But the completion of a transaction says all that it did.
    has_only_transactions = has_gaps and all(steps_in(frozen(one.value)) for one in halves.begun.values())
    return halves if halves.keys or has_only_transactions else _Halves()


def _echoes_in(trace: Trace) -> _Echoes:
    """Count the completions that repeat the argument of the invocation before them, and those with another value."""
    echoes: _Echoes = Counter()
    pending: dict[tuple[str, str | None], Event] = {}
    for event in filter(is_operation, trace.events):
        caller = (event.node, recorded_id(event))
        if event.kind == "invoke":
            pending[caller] = event
        elif (invocation := pending.pop(caller, None)) and invocation.value is not None:
            echoes[invocation.function, event.kind, invocation.value == event.value] += 1
    return echoes


def _are_of_different_operations(
    invocation: Event, completion: Event, echoes: _Echoes, words: Mapping[str, str]
) -> bool:
    """Whether a completion has another function, key or argument than the invocation before it."""
    pairs = ((invocation.function, completion.function), (invocation.key, completion.key))
    if any(None not in (invoked, completed) and invoked != completed for invoked, completed in pairs):
        return True
    argument, value = frozen(invocation.value), frozen(completion.value)
    if argument is None or argument == value or type(argument) is not type(value) or value in ACKNOWLEDGEMENTS:
        return False
    if steps_in(argument):
        return has_other_updates(value, argument)
    repeating = echoes[invocation.function, completion.kind, True]
    if completion.kind == "ok":  # The value may be a result, such as the previous value or the length of a list.
        function = (invocation.function or "").lower()
        others = echoes[invocation.function, "ok", False] - 1
        return words.get(function, function) in _WITHOUT_RESULT and repeating > others
    if repeating or not isinstance(value, str):
        return True
    # After `write v2`, the value `v3` is an argument, and `timeout` is an error.
    return len(value) == len(str(argument)) or value.translate(_NO_DIGITS) == str(argument).translate(_NO_DIGITS)


def _may_be_first(identity: str | None, seen: KeysView[str | None]) -> bool:
    """Whether a completion is the first event of its client or, if that runs several operations, of its id."""
    return not seen or (identity is not None and seen.isdisjoint((identity, None)))


def _kind_of_argument(invocation: Event, completion: Event) -> str:
    if invocation.value is None:
        return "none"
    return "echoed" if invocation.value == completion.value else "other"


def _invocation_of(completion: Event, halves: _Halves, words: Mapping[str, str]) -> Event | None:
    """Return the invocation that a completion implies, or None if it omits the function, the key or the argument.

    `kind=ok f=write value=3` implies a write of 3 if the other writes repeat their arguments. `value=OK` does not.
    `words` translates the log's names of functions to the built-in ones, such as `read`.
    """
    is_key_unknown = completion.key is None and len(halves.keys) > 1
    if completion.function is None or is_key_unknown:
        return None
    key = next(iter(halves.keys.values()), None) if completion.key is None else completion.key
    function = completion.function.lower()
    arguments = halves.arguments.get(completion.function, {"echoed"})
    invocation = counterpart(completion, "invoke", key=key)
    if words.get(function, function) in READ or arguments == {"none"}:
        return invocation
    if function in TRANSACTION and (steps := steps_in(frozen(completion.value))):
        pairs = zip(completion.value, steps, strict=True)
        invoked = [[*step[:2], None] if verb == "read" else step for step, (verb, _, _) in pairs]
        return replace(invocation, value=invoked)
    if arguments == {"echoed"} and frozen(completion.value) not in ACKNOWLEDGEMENTS:
        return replace(invocation, value=completion.value)
    return None


def _completed(trace: Trace, halves: _Halves, invocations: Mapping[int, Event | None]) -> Trace:
    """Return the repaired history.

    Each reconstructed invocation is put as early as possible, and each open operation ends with `info`. A completion
    whose invocation cannot be reconstructed is removed.
    """
    changes: Changes = {at: () for at, invocation in invocations.items() if invocation is None}
    for at, unanswered in halves.unanswered.items():
        successor = trace.events[at]
        changes[at] = (counterpart(unanswered, "info", time=successor.time), successor)
    for at, crossed in halves.crossed.items():
        changes[at] = (*changes.get(at, (crossed,)), counterpart(crossed, "info"))
    times = times_of(trace.events)[marks_of(trace.events, "time")]
    step = max((base.resolution for base in trace.time_bases.values()), default=1)
    before_all = int(times.min()) - step if len(times) else None
    first = []
    for at, invocation in invocations.items():
        if invocation and at in halves.earliest:
            previous = trace.events[position := halves.earliest[at]]
            changes[position] = (*changes.get(position, (previous,)), replace(invocation, time=previous.time))
        elif invocation:
            first.append(replace(invocation, time=before_all))
    changes[0] = (*first, *changes.get(0, (trace.events[0],)))
    return changed(trace, changes)


def _assumptions(halves: _Halves, unread: Sequence[Event], *, has_gaps: bool) -> Iterator[Assumption]:
    """Yield a sentence for each kind of repair that was made, with its count and its first location."""
    begun = [event for event in halves.begun.values() if event not in unread]
    cut = "A client's first event completes an operation that began before its log"
    origin, cause = ("whose invocation is missing", "gap") if has_gaps else ("that began before the log", "restart")
    left_open = [*halves.unanswered.values(), *halves.crossed.values()]
    for events, text in (
        (begun, f"An operation {origin} may have begun at any earlier time" if has_gaps else cut),
        (unread, f"An operation {origin} is not checked, since its argument or key is not known"),
        (left_open, f"An operation that a {cause} left open may take effect later, or never"),
    ):
        if events:
            where = f"{counted(len(events), 'time')}, first {events[0].place}"
            yield Assumption(AssumptionKind.COMPLETENESS, f"{text} ({where}).")
