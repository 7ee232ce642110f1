"""FIFO and causal order of deliveries.

FIFO order means that messages between two nodes arrive in the order in which they were sent. Causal order means
that a node receives two messages in the happens-before order of their sends. Only the first delivery of a message at
a node counts. Of a retransmitted message, any copy may have arrived, because the others may have been lost.

A. Schiper, J. Eggli, A. Sandoz: A new algorithm to implement causal ordering. WDAG 1989.
"""

from bisect import bisect_left
from itertools import pairwise

from dscheck.traces.causality.columns import Columns
from dscheck.traces.causality.happens_before import HappensBefore, message_cycle
from dscheck.traces.causality.messages import Matching, SendOf
from dscheck.traces.events.arrays import np
from dscheck.traces.finding import Fault
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.wording.event_descriptions import placed, witness


def first_deliveries(matching: Matching, *, once: bool = True) -> SendOf:
    """Return the first delivery of each message whose sender is known, with the first copy that was sent.

    Args:
        once: duplicates are forbidden. Otherwise a delivery that may be one is omitted.
    """
    edges = matching.edges()
    duplicates = [*(second for _, second in matching.again), *(() if once else matching.maybe_again)]
    return edges.selected(np.flatnonzero(~np.isin(edges.deliveries, duplicates)))


def with_last_copies(matching: Matching, messages: SendOf) -> SendOf:
    """Replace the send of each retransmitted message by its last copy."""
    return SendOf.of({got: matching.candidates.get(got, (sent,))[-1] for got, sent in messages.items()})


def fifo_fault(columns: Columns, matching: Matching, messages: SendOf) -> tuple[Fault | None, SendOf]:
    """Find a violation of FIFO order, whichever copies arrived.

    Returns:
        The violation, if any, and `messages` with the earliest copies that FIFO order allows.
    """
    fault = _overtaking_on_channel(columns, messages)
    if fault is None or not matching.candidates:
        return fault, messages
    chosen = _earliest_copies_in_order(columns, matching, messages)
    if (remaining := _overtaking_on_channel(columns, chosen)) is not None:
        return remaining, messages
    # No earlier copies are in order, and later ones only add to a causal cycle.
    return (None, chosen) if message_cycle(columns, chosen) is None else (fault, messages)


def _earliest_copies_in_order(columns: Columns, matching: Matching, messages: SendOf) -> SendOf:
    """Give each delivery the first copy after that of the previous delivery on its channel, or else the last copy."""
    row = columns.row.tolist()
    node = columns.node.tolist()
    latest: dict[tuple[int, int], int] = {}
    chosen = {}
    for got in sorted(messages, key=row.__getitem__):
        copies = matching.candidates.get(got, (messages[got],))
        channel = node[row[copies[0]]], node[row[got]]
        at = bisect_left(copies, latest.get(channel, 0), key=row.__getitem__)
        chosen[got] = copies[min(at, len(copies) - 1)]
        latest[channel] = row[chosen[got]]
    return SendOf.of({got: chosen[got] for got in messages})


def distinct_copies(columns: Columns, choices: dict[int, list[int]], *, in_order: bool) -> SendOf:
    """Try to give each delivery another of its sends; if `in_order`, in FIFO order. This greedy choice may fail.

    The deliveries of an id with the fewest sends choose first, and then those whose nodes have had earlier sends.

    Args:
        choices: the possible sends of each delivery, in program order. They are narrowed in place.
    """
    row, node = columns.row.tolist(), columns.node[columns.row].tolist()
    channels = sorted(choices, key=lambda got: (node[choices[got][0]], row[got])) if in_order else []
    pairs = [(one, two) for one, two in pairwise(channels) if node[one] == node[two]]
    before = {two: one for one, two in pairs if node[choices[one][0]] == node[choices[two][0]]}
    after = {one: two for two, one in before.items()}

    def narrow(got: int) -> None:
        least = row[choices[before[got]][0]] if got in before else -1
        most = row[choices[after[got]][-1]] if got in after else len(row)
        choices[got] = [sent for sent in choices[got] if least < row[sent] < most] or choices[got]

    for got in reversed(channels):
        narrow(got)
    by_id: dict[int, list[int]] = {}
    ids = columns.events.messages()[0].tolist()
    for got in sorted(choices, key=lambda got: row[choices[got][0]]):
        by_id.setdefault(ids[got], []).append(got)
    used: set[int] = set()
    latest: dict[int, int] = {}  # by receiver
    for deliveries in by_id.values():
        for got in deliveries:
            narrow(got)
        deliveries.sort(key=lambda got: (len(choices[got]), row[choices[got][-1]], latest.get(node[got], -1)))
        for got in deliveries:
            choices[got] = [next((sent for sent in choices[got] if sent not in used), choices[got][0])]
            used.update(choices[got])
            latest[node[got]] = row[choices[got][0]]
    return SendOf.of({got: sends[0] for got, sends in choices.items()})


def _overtaking_on_channel(columns: Columns, messages: SendOf) -> Fault | None:
    sends = columns.row[messages.sends]
    receipts = columns.row[messages.deliveries]
    # Rows are in program order, so this sorts the messages of each channel by their sends.
    order = np.lexsort((sends, columns.node[receipts]))
    sends = sends[order]
    receipts = receipts[order]
    same = (columns.node[sends][1:] == columns.node[sends][:-1]) & (
        columns.node[receipts][1:] == columns.node[receipts][:-1]
    )
    overtaken = np.flatnonzero(same & (receipts[1:] < receipts[:-1]) & (sends[1:] > sends[:-1]))
    if not len(overtaken):
        return None
    at = int(overtaken[np.argmin(columns.index[receipts[overtaken + 1]])])
    return _overtaken(
        columns, FindingKind.NOT_IN_FIFO_ORDER, (sends[at], receipts[at]), (sends[at + 1], receipts[at + 1])
    )


def causal_fault(order: HappensBefore, messages: SendOf, last_copies: SendOf | None = None) -> Fault | None:
    """Find a message that is delivered before another one whose send is in its causal past.

    Args:
        messages: the first deliveries and their sends.
        last_copies: the same deliveries with the last copies of their sends. If given, a message counts as overtaken
            only if all its copies were sent earlier.
    """
    columns = order.columns
    sends = columns.row[messages.sends]
    last_sends = sends if last_copies is None else columns.row[last_copies.sends]
    receipts = columns.row[messages.deliveries]
    violations: dict[int, tuple[tuple[np.int64, np.int64], tuple[np.int64, np.int64]]] = {}  # by overtaking event
    receivers = columns.node[receipts]
    for receiver in np.flatnonzero(np.bincount(receivers)):
        to_it = receivers == receiver
        mine = sends[to_it]
        last = last_sends[to_it]
        got = receipts[to_it]
        senders = columns.node[mine]
        for sender in np.flatnonzero(np.bincount(senders)):
            chosen = np.flatnonzero(senders == sender)
            chosen = chosen[np.argsort(last[chosen], kind="stable")]
            numbers = last[chosen] - columns.starts[sender] + 1
            latest = np.maximum.accumulate(got[chosen])
            # A send is in its own past, which is harmless: its delivery is not later than itself.
            before = np.searchsorted(numbers, order.known[mine, sender], "right") - 1
            wrong = np.flatnonzero((before >= 0) & (latest[before] > got))
            if len(wrong):
                second = int(wrong[np.argmin(columns.index[got[wrong]])])
                first = int(chosen[np.flatnonzero(got[chosen] == latest[before[second]])[0]])
                violations[int(columns.index[got[second]])] = (last[first], got[first]), (mine[second], got[second])
    return _overtaken(columns, FindingKind.NOT_IN_CAUSAL_ORDER, *violations[min(violations)]) if violations else None


def _overtaken(
    columns: Columns, kind: str, first: tuple[np.int64, np.int64], second: tuple[np.int64, np.int64]
) -> Fault:
    """Report that the second message was sent after the first but received before it."""
    sent, got = (columns.event(int(row)) for row in first)
    sent_later, got_first = (columns.event(int(row)) for row in second)
    reason = f"{placed(got_first)} before {placed(got)}, although {sent_later.place} was sent after {sent.place}"
    core = (
        witness(got_first, "overtakes"),
        witness(got, "overtaken"),
        witness(sent, "sent first"),
        witness(sent_later, "sent later"),
    )
    return Fault(kind, reason, core)
