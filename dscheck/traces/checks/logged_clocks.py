"""Checks the logical clocks of a log that may lack messages, or whose clocks need not always tick.

That is a plain trace, or a clock that stands still under `--ticks some`. In a plain trace, for example:

    a  send m1  lc=3
    b  recv m1  lc=4
    b  send m2  lc=4     a doubt: the clock stands still, which only some schemes allow
    a  recv m2  lc=4     rejected: a receive must be beyond its send

Each receive is paired with its send once, in `Messages`. Each kind of clock then goes through three sets of rules, of
which the later ones rely on the earlier:

1. `clock_condition`: no clock goes back, and none is behind a send that it has received.
2. `standing_clocks`: a clock ticks where its scheme says so. A hybrid one also stays near its timestamp.
3. `exact_merges`: a vector counts no more than its node has received.

What a correct program could have logged raises at most a doubt. So lines that show the timestamp of a message are
left out first (`message_stamps`), and a clock that goes back is tried again in the order of its ticks (`late_lines`).
"""

from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from dscheck.base.wording import counted
from dscheck.traces.account import Assumption, Cause, Doubt
from dscheck.traces.causality.clock_condition import ClockCondition
from dscheck.traces.causality.clock_table import ClockTable, clock_tables
from dscheck.traces.causality.columns import TableTooLarge, columns_of
from dscheck.traces.causality.exact_merges import MergeResult, check_merges
from dscheck.traces.causality.late_lines import unless_printed_late
from dscheck.traces.causality.logged_messages import EARLIEST_SEND, Messages
from dscheck.traces.causality.message_stamps import without_held_back_lines, without_resends
from dscheck.traces.causality.scalar_clocks import bounded_hybrid_fault
from dscheck.traces.causality.standing_clocks import StandingClocks
from dscheck.traces.causality.unread_sends import unread_sends
from dscheck.traces.causality.vector_rules import check_vectors
from dscheck.traces.doubt_names import DoubtName
from dscheck.traces.doubts import named_doubt, with_doubts
from dscheck.traces.events.arrays import Marks, np
from dscheck.traces.events.clock_kinds import HYBRID
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import kinds_of
from dscheck.traces.finding import (
    Evidence,
    Fault,
    Omission,
    TraceFinding,
    accepted,
    limitations,
    rejected,
    unknown,
)
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.wording.event_descriptions import counted_with

UNPAIRED_RECEIVES = "unpaired receives"  # among the counts: they fit several sends, or none


class _Result(NamedTuple):
    """What the rules say about one kind of clock.

    Attributes:
        fault: its reason is a `Doubt` if it is not certain.
        compared: the number of receives that were compared with a send.
        unbounded: the number of receives whose vectors may count too much.
    """

    fault: Fault | None
    doubts: tuple[Omission, ...] = ()
    assumptions: tuple[Assumption, ...] = ()
    compared: int = 0
    unbounded: int = 0


def check_logged_clocks(check: str, trace: Trace) -> TraceFinding:
    """Return the finding, under the name `check`, for a trace that has a logical clock."""
    try:
        of_nodes = without_resends(without_held_back_lines(trace))
        return unless_printed_late(_finding(check, of_nodes), of_nodes, partial(_finding, check))
    except TableTooLarge as error:
        doubt = Doubt(Cause.UNFINISHED, f"{error}.", "Verify a shorter trace.")
        return unknown(check, FindingKind.TOO_LARGE, doubt)


def _finding(check: str, trace: Trace) -> TraceFinding:
    """Combine the results of all kinds of clock."""
    messages = Messages(trace)
    tables = clock_tables(trace)
    clocks = {table.kind.plural: int(table.stamped.sum()) for table in tables}
    counts = {"events": len(trace.events), "nodes": len(columns_of(trace).nodes), **clocks}
    if unpaired := messages.unsent + messages.ambiguous:
        counts[UNPAIRED_RECEIVES] = unpaired
    results = [_with_unread_sends(table, messages) for table in tables]
    faults = [result.fault for result in results if result.fault]
    if faults:
        fault = min(faults, key=_is_doubtful)  # A certain one goes first.
        if isinstance(fault.reason, Doubt):
            return unknown(check, fault.kind, fault.reason, events=fault.core, core=fault.core, counts=counts)
        return rejected(check, fault, counts)
    if not any(result.compared for result in results):
        problem = "No clock goes back, but no receive could be compared with a send."
        doubt = Doubt(Cause.VACUOUS, problem, _remedy_for_uncompared(trace))
        return unknown(check, FindingKind.NO_MESSAGE_COMPARED, doubt, counts=counts)
    counts["messages"] = max(result.compared for result in results)
    subjects = (*clocks, "messages")
    tested = ", ".join(counted(counts[name], name.removesuffix("s")) for name in subjects)
    evidence = Evidence(len(trace.events), subjects)
    finding = accepted(check, tested, *_assumptions(results, messages), counts=counts, evidence=evidence)
    return with_doubts(finding, *(doubt for result in results for doubt in result.doubts))


def _is_doubtful(fault: Fault) -> bool:
    return isinstance(fault.reason, Doubt)


def _with_unread_sends(table: ClockTable, messages: Messages) -> _Result:
    """Apply the rules. If a vector is behind a send, try again without the receives that point to an unread one."""
    result = _by_rules(table, messages)
    if table.is_scalar or result.fault is None or result.fault.kind != FindingKind.CLOCK_BEHIND_A_SEND:
        return result
    unread = unread_sends(table, messages, table.is_receive & table.stamped)
    excused = unread.without_line | unread.of_unknown_kind
    if not excused.any():
        return result
    retried = _by_rules(table, messages.without_receives(excused))
    if table.trace.header.gaps:
        return retried
    event = int(excused.argmax())
    problem = f"{table.at_clock(event)}, which points to a send that was not read, so it was not compared."
    remedy = "Log that send, or name its line with --word. To leave such receives unchecked, pass --gaps."
    place = table.events[event].place
    doubt = named_doubt(
        DoubtName.UNLOGGED_MESSAGES, FindingKind.UNKNOWN_SENDER, Cause.INCOMPLETE, problem, remedy, place
    )
    return retried._replace(doubts=(doubt, *retried.doubts))


def _by_rules(table: ClockTable, messages: Messages) -> _Result:
    """Apply the three sets of rules to one kind of clock, and return the first fault. A certain one goes first.

    A fault is doubtful if the receives may show another clock than their node's, such as that of their message.
    """
    condition = ClockCondition(table, messages)
    hybrid = condition.allow_hybrid_schemes() if table.kind is HYBRID else None
    contradiction = condition.fault()
    if contradiction and not _is_doubtful(contradiction):
        return _Result(contradiction)
    standing = StandingClocks(table, messages, receives_tick=hybrid is None or hybrid.receives_tick)
    if forbidden := standing.forbidden_by_option():  # That is certain, whatever the receives show.
        return _Result(forbidden)
    if contradiction:
        return _Result(contradiction)
    if forbidden := standing.forbidden_by_kind():
        return _Result(condition.unless_logged_otherwise(forbidden))
    if table.kind is HYBRID and (runaway := bounded_hybrid_fault(table.trace)):
        return _Result(runaway)
    merges = MergeResult() if table.is_scalar else check_merges(table, messages, standing)
    if fault := merges.fault or _impossible_vector(table, standing.missed):
        return _Result(condition.unless_logged_otherwise(fault))
    doubts = [standing.doubt(), merges.doubt, _receive_without_clock(table, condition)]
    assumptions: tuple[Assumption, ...] = (standing.scheme,) if standing.scheme else ()
    if hybrid:
        doubts.append(hybrid.doubt())
        assumptions += hybrid.assumptions()
    return _Result(condition.doubt(), tuple(filter(None, doubts)), assumptions, condition.compared(), merges.uncompared)


def _receive_without_clock(table: ClockTable, condition: ClockCondition) -> Omission | None:
    """Doubt a receive that shows no merge. It is no violation, since such messages may carry no clock at all."""
    if (found := condition.unmerged_without_clock()) is None:
        return None
    receive, send, later = found
    place = table.events[receive].place
    seen = f"The receive at {place} has no clock. Its send has {table.cited(send)}, but then {table.at_clock(later)}."
    remedy = "If the receive should merge that clock, it has not. Log the clock of each receive."
    return named_doubt(DoubtName.UNCOMPARED_RECEIVES, FindingKind.UNREAD_CLOCK, Cause.INCOMPLETE, seen, remedy, place)


def _impossible_vector(table: ClockTable, missed: Marks) -> Fault | None:
    """Find vectors that fit no execution, whatever events are missing. The other rules skip some of these."""
    if table.is_scalar or not _counts_identify_sends(table, missed):
        return None
    ticking = table.order[(~table.stands_still & (table.counts > 0))[table.order]]
    starts = np.searchsorted(table.node[ticking], np.arange(len(table.columns.nodes) + 1))
    if (fault := check_vectors(table.values[ticking], starts, gaps=True).fault) is None:
        return None
    event, cause = int(ticking[fault.row]), int(ticking[fault.other])
    problem = f"No execution has these vectors: {table.at_clock(event)}, so it follows {table.cited(cause)}."
    return table.fault(fault.kind, problem, event, cause)


def _counts_identify_sends(table: ClockTable, missed: Marks) -> bool:
    """Return whether an entry such as `a: 3` means that the third tick of the node `a` is known, and no more."""
    are_named_after_nodes = (table.own_entry == np.arange(len(table.own_entry))).all()
    has_send_without_tick = (table.is_send & (missed | (table.counts == 0))).any()
    return bool(are_named_after_nodes and not has_send_without_tick)


def _assumptions(results: Sequence[_Result], messages: Messages) -> list[Assumption]:
    """Return the schemes that were assumed, and a sentence for each kind of receive that was not fully compared."""
    sentences = []
    if messages.ambiguous:
        sentences.append(f"{EARLIEST_SEND.capitalize()}.")
    if messages.unsent:
        sentences.append(f"{counted(messages.unsent, 'receive')} had no known send to compare with.")
    if unbounded := max(result.unbounded for result in results):
        receives = counted_with(unbounded, "receive", "was", "were")
        sentences.append(f"{receives} not checked for counting too much, since a tick or a line is missing.")
    return [*(scheme for result in results for scheme in result.assumptions), *limitations(*sentences)]


def _remedy_for_uncompared(trace: Trace) -> str:
    """Say which of the sends and the receives were not read. They may be in the log under other names."""
    for kind, plural in (("send", "sends"), ("recv", "receives")):
        if not kinds_of(trace.events, (kind,)).any():
            return f"No {plural} were read. If the log has them, name them with --word NAME={kind}. If not, log them."
    return "Check that the sends and the receives have clocks, and name each node and each message alike."
