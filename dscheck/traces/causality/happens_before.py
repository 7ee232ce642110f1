"""The happens-before relation, with constant-time queries on recorded or reconstructed vector clocks.

L. Lamport: Time, clocks, and the ordering of events in a distributed system. CACM 21(7), 1978.

C. Fidge: Timestamps in message-passing systems that preserve the partial ordering. ACSC 1988.

F. Mattern: Virtual time and global states of distributed systems. 1989.
"""

from bisect import bisect_left
from collections import deque
from functools import cached_property
from typing import Literal

from dscheck.base.record import record
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.causality.columns import Columns, TableTooLarge, columns_of, once_per_trace, require_memory
from dscheck.traces.causality.messages import Ends, Matching, SendOf, matched_messages
from dscheck.traces.causality.vector_rules import VectorResult, check_vectors
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import kinds_of, marks_of
from dscheck.traces.formats.header_fields import header_value

_MAX_CYCLE_STARTS = 64  # starting points of the search for a shortest cycle

Basis = Literal["vector clocks", "messages", "program order"]


@record
class HappensBefore:
    """The happens-before relation on the events of a trace, which are identified by index.

    Attributes:
        matrix: the value of `known`, or None if nothing relates different nodes.
        basis: the source of the relation; `program order` if nothing relates different nodes.
    """

    columns: Columns
    matrix: Numbers | None
    basis: Basis

    @cached_property
    def known(self) -> Numbers:
        """The clock matrix. An entry counts a node's events in the causal past of a row, including the row itself.

        Raises:
            TableTooLarge: it does not fit in memory.
        """
        if self.matrix is not None:
            return self.matrix
        columns = self.columns
        require_memory(len(columns.index), len(columns.nodes))
        known = np.zeros((len(columns.index), len(columns.nodes)), np.int64)
        known[np.arange(len(known)), columns.node] = columns.rank()
        return known

    def before(self, first: int, second: int) -> bool:
        """Return whether `first` happened before `second`."""
        return bool(self._before(self.columns.row[first], self.columns.row[second]))

    def before_all(self, first: Numbers, second: Numbers) -> Marks:
        """Apply `before` elementwise."""
        return self._before(self.columns.row[first], self.columns.row[second])

    def _before(self, rows: Numbers, later: Numbers) -> Marks:
        node = self.columns.node[rows]
        if self.matrix is None:
            before: Marks = (rows < later) & (node == self.columns.node[later])
        else:
            before = (rows != later) & (self.matrix[later, node] >= self.matrix[rows, node])
        return before

    def heights(self) -> Numbers:
        """Return the size of each event's causal past. Sorting by it gives a linear extension."""
        by_row = self.columns.rank() if self.matrix is None else self.matrix.sum(axis=1)
        return by_row[self.columns.row]

    def relates_nodes(self) -> bool:
        """Return whether any event depends on another node. If none does, communication was simply not recorded."""
        return self.matrix is not None and bool(((self.matrix[self.columns.starts[1:] - 1] > 0).sum(axis=1) > 1).any())

    def edges_between_nodes(self) -> tuple[Numbers, Numbers]:
        """Return the rows of effects and causes for the entries that increase. With program order, they imply all."""
        columns = self.columns
        effects = [np.zeros(0, np.int64)]
        causes = [np.zeros(0, np.int64)]
        for node, start, end in columns.spans() if self.matrix is not None else ():
            block = self.known[start:end]
            grew = np.concatenate([block[:1] > 0, block[1:] > block[:-1]])
            grew[:, node] = False
            rows, nodes = np.nonzero(grew)
            effects.append(start + rows)
            causes.append(columns.starts[nodes] + block[rows, nodes] - 1)
        return np.concatenate(effects), np.concatenate(causes)

    def greatest_in_past(self, values: Numbers) -> Numbers:
        """For each row, return the maximum of `values` over its causal past, including itself. Both are by row."""
        greatest = values.copy()
        for node, start, end in self.columns.spans():
            so_far = np.maximum.accumulate(values[start:end])
            if self.matrix is None:
                greatest[start:end] = so_far
            else:
                count = self.matrix[:, node]
                np.maximum(greatest, so_far[count - 1], out=greatest, where=count > 0)
        return greatest

    def least_in_future(self, values: Numbers) -> Numbers:
        """For each row, return the minimum of `values` over its causal future, including itself. Both are by row."""
        least = values.copy()
        for node, start, end in self.columns.spans():
            if self.matrix is not None:  # Each row bounds the last event of this node that it knows.
                knowing = np.flatnonzero(self.matrix[:, node])
                np.minimum.at(least, start - 1 + self.matrix[knowing, node], values[knowing])
            least[start:end] = np.minimum.accumulate(least[start:end][::-1])[::-1]
        return least


@record
class NoOrder:
    """The reason why a trace has no happens-before relation.

    Attributes:
        cycle: the sends and deliveries on a causal cycle, alternating; empty if the reason is not a cycle.
    """

    reason: str
    cycle: tuple[int, ...] = ()

    def doubt(self) -> Doubt:
        """Return the doubt of a check that needs the order."""
        remedy = "Correct or omit the vector clocks and message ids; --checks causality shows what is wrong."
        return Doubt(Cause.ORDER, f"The trace has no causal order: {self.reason}.", remedy)


@once_per_trace
def matching_of(trace: Trace) -> Matching:
    """Match the deliveries of a trace with its sends."""
    matching = matched_messages(trace.events)
    if not (trace.header.gaps or has_anonymous_sends(trace)):
        return matching
    # A node that receives an id and then sends it may relay a message whose own send is missing or not identified.
    columns = columns_of(trace)
    got, sent = columns.row[matching.send_of.deliveries], columns.row[matching.send_of.sends]
    is_relay = (got < sent) & (columns.node[got] == columns.node[sent])
    peer = Ends.of(columns.events).peer  # A peer at either end shows that the node sends to itself.
    is_relay &= (peer[matching.send_of.deliveries] < 0) & (peer[matching.send_of.sends] < 0)
    return matching.without(is_relay) if is_relay.any() else matching


def has_anonymous_sends(trace: Trace) -> bool:
    """Return whether some send is recorded without its id."""
    return bool((kinds_of(trace.events, ("send",)) & ~marks_of(trace.events, "msg")).any())


@once_per_trace
def happens_before(trace: Trace) -> HappensBefore | NoOrder:
    """Compute the transitive closure of program order, message ids and vector clocks, wherever each is recorded.

    A clock may refer to events that the trace lacks. Whether it may is for the causality check to say.
    """
    columns = columns_of(trace)
    edges = matching_of(trace).edges()
    stamped = marks_of(trace.events, "vector")[columns.index]
    if not stamped.any():
        return with_messages(program_order(columns), edges)
    try:
        require_memory(2 * len(columns.index), len(columns.nodes))
    except TableTooLarge as error:
        return NoOrder(str(error))
    known = _known_from_vectors(trace, stamped)
    if known is None:
        return NoOrder("its vector clocks are invalid; see the `causality` check")
    return with_messages(HappensBefore(columns, known, "vector clocks"), edges)


@once_per_trace
def has_unrecorded_causes(trace: Trace) -> Marks:
    """Return a mask of the events whose causal past may be larger than `happens_before` says, even without gaps.

    A vector clock gives the whole past. An event without one may follow a delivery whose send is unknown.
    """
    order = happens_before(trace)
    if isinstance(order, NoOrder):
        return np.ones(len(trace.events), bool)
    columns = order.columns
    stamped = marks_of(trace.events, "vector")
    blind = may_receive(trace) if stamped.any() else kinds_of(trace.events, ("recv",))
    blind[matching_of(trace).send_of.deliveries] = False
    inherited = order.greatest_in_past((blind & ~stamped)[columns.index].astype(np.int8))[columns.row]
    unrecorded: Marks = inherited.astype(bool) & ~stamped
    return unrecorded


def may_receive(trace: Trace) -> Marks:
    """Return a mask of the events that may merge a clock. If messages have ids, a delivery is marked as one."""
    has_ids = (marks_of(trace.events, "msg") & kinds_of(trace.events, ("send", "recv"))).any()
    omits_deliveries = header_value(trace.header, "sends_only") and not kinds_of(trace.events, ("recv",)).any()
    if not has_ids or omits_deliveries:
        return np.ones(len(trace.events), bool)
    return ~kinds_of(trace.events, ("internal", "send"))


def program_order(columns: Columns) -> HappensBefore:
    """Return the order that relates only the events of one node."""
    return HappensBefore(columns, None, "program order")


def with_messages(order: HappensBefore, edges: SendOf) -> HappensBefore | NoOrder:
    """Return the transitive closure of an order and `edges`, which maps deliveries to sends by index."""
    graph = _graph_with(order, edges)
    if not isinstance(graph, _DeliveryGraph):
        return graph or order
    known = _propagate_clocks(order.columns, graph)
    basis: Basis = "vector clocks" if order.basis == "vector clocks" else "messages"
    return known if isinstance(known, NoOrder) else HappensBefore(order.columns, known, basis)


def message_cycle(columns: Columns, edges: SendOf) -> NoOrder | None:
    """Find a causal cycle among the messages, without allocating a clock matrix."""
    graph = _graph_with(program_order(columns), edges)
    return graph if isinstance(graph, NoOrder) else None


def _graph_with(order: HappensBefore, edges: SendOf) -> "_DeliveryGraph | NoOrder | None":
    """Build the graph of an order and some messages, unless it is cyclic. Return None if the order implies them all."""
    columns = order.columns
    is_new = ~order.before_all(edges.sends, edges.deliveries)
    if not is_new.any():
        return None
    receipts, sends = columns.row[edges.deliveries[is_new]], columns.row[edges.sends[is_new]]
    effects, causes = order.edges_between_nodes()
    graph = _delivery_graph(columns, np.concatenate([effects, receipts]), np.concatenate([causes, sends]))
    if len(graph.order) == len(graph.receipts):
        return graph
    rows = _shortest_cycle(columns, graph)
    messages = set(zip(sends.tolist(), receipts.tolist(), strict=True))
    on_cycle = [pair for pair in zip(rows[::2], rows[1::2], strict=True) if pair in messages]
    cycle = tuple(int(columns.index[row]) for pair in on_cycle for row in pair)
    if order.basis == "vector clocks":
        return NoOrder("its vector clocks and its messages contradict each other", cycle)
    return NoOrder("its messages form a cycle: some event would have to happen before itself", cycle)


def _propagate_clocks(columns: Columns, graph: "_DeliveryGraph") -> Numbers | NoOrder:
    """Compute the clock matrix by propagating clocks through the deliveries in topological order."""
    count = len(columns.index)
    width = len(columns.nodes)
    rank = columns.rank()
    receipts = graph.receipts
    sends = graph.sends
    last = graph.last
    try:
        require_memory(len(receipts) + count, width)
    except TableTooLarge as error:
        return NoOrder(str(error))
    learned = np.zeros((len(receipts) + 1, width), np.int64)  # the extra row, index -1, is the zero clock
    learned[np.arange(len(receipts)), columns.node[receipts]] = rank[receipts]
    before = graph.earlier
    at_send = graph.through
    sender = columns.node[sends].tolist()
    sent = rank[sends].tolist()
    for at in graph.order:
        mine = learned[at]
        np.maximum(mine, learned[before[at]], out=mine)
        np.maximum(mine, learned[at_send[at]], out=mine)
        mine[sender[at]] = max(mine[sender[at]], sent[at])
    known: Numbers = learned[last]
    known[np.arange(count), columns.node] = rank
    return known


@record
class _DeliveryGraph:
    """The dependency graph of the deliveries, which are numbered by row. The number -1 means none.

    Attributes:
        receipts: the rows of the deliveries, ascending. A row with several causes is repeated.
        sends: the row of each delivery's send.
        last: for each row of the trace, the last delivery of its node at or before it.
        earlier: for each delivery, the previous one at the same node.
        through: for each delivery, the sender's last delivery before the send.
        order: a topological order, without the deliveries on or after a cycle.
    """

    receipts: Numbers
    sends: Numbers
    last: Numbers
    earlier: list[int]
    through: list[int]
    order: list[int]


def _shortest_cycle(columns: Columns, graph: _DeliveryGraph) -> tuple[int, ...]:
    """Return the rows of a short causal cycle, alternating between sends and deliveries.

    Following dependencies from a blocked delivery leads to some cycle. The result is the shortest cycle through
    one of its messages.
    """
    done = set(graph.order)
    at = next(delivery for delivery in range(len(graph.receipts)) if delivery not in done)
    walked: dict[int, bool] = {}  # visited deliveries, and whether their send is blocked
    while at not in walked:
        walked[at] = graph.through[at] >= 0 and graph.through[at] not in done
        at = graph.through[at] if walked[at] else graph.earlier[at]
    several = list(walked)
    on_cycle = [delivery for delivery in several[several.index(at) :] if walked[delivery]]
    outgoing: dict[int, list[tuple[int, int]]] = {}  # the (send, delivery) pairs of each node
    for send, receipt in sorted(zip(graph.sends.tolist(), graph.receipts.tolist(), strict=True)):
        outgoing.setdefault(int(columns.node[send]), []).append((send, receipt))
    messages = [
        (int(graph.sends[delivery]), int(graph.receipts[delivery])) for delivery in on_cycle[:_MAX_CYCLE_STARTS]
    ]
    return min((_shortest_cycle_through(columns, outgoing, delivery) for delivery in messages), key=len)


def _shortest_cycle_through(
    columns: Columns, outgoing: dict[int, list[tuple[int, int]]], first: tuple[int, int]
) -> tuple[int, ...]:
    """Find the shortest cycle through a message by breadth-first search.

    A message is followed by any message that its receiver sends later. Only the earliest delivery at each node
    matters, so each level visits each message at most once.
    """
    home = int(columns.node[first[0]])
    came_back = first[0]
    # the path to each node's earliest delivery
    front: dict[int, tuple[int, ...]] = {int(columns.node[first[1]]): first}
    earliest = {node: path[-1] for node, path in front.items()}
    while home not in front or front[home][-1] > came_back:
        reached: dict[int, tuple[int, ...]] = {}
        for node, path in front.items():
            messages = outgoing.get(node, [])
            for send, receipt in messages[bisect_left(messages, (path[-1], -1)) :]:
                there = int(columns.node[receipt])
                if receipt < earliest.get(there, receipt + 1):
                    earliest[there] = receipt
                    reached[there] = (*path, send, receipt)
        front = reached
    return front[home]


def _delivery_graph(columns: Columns, effects: Numbers, causes: Numbers) -> _DeliveryGraph:
    """Build the dependency graph for parallel arrays of effect rows and cause rows."""
    sorting = np.argsort(effects, kind="stable")
    receipts = effects[sorting]
    sends = causes[sorting]
    last = _last_at_or_before(columns, receipts)
    # A delivery depends on the previous one at its node, and on the sender's last one before the send.
    own = np.arange(len(receipts))
    earlier = np.where((own > 0) & (columns.node[receipts] == columns.node[receipts[own - 1]]), own - 1, -1)
    through = last[sends]
    position = np.append(columns.index[receipts], -1)  # in the file; the last entry serves -1
    if (position[earlier] <= position[:-1]).all() and (position[through] < position[:-1]).all():
        order = np.argsort(position[:-1], kind="stable").tolist()  # The file is in causal order.
    else:
        order = _topological(earlier.tolist(), through.tolist())
    return _DeliveryGraph(receipts, sends, last, earlier.tolist(), through.tolist(), order)


def _last_at_or_before(columns: Columns, chosen: Numbers) -> Numbers:
    """For each row, return the position in `chosen` (ascending) of its node's last row at or before it, or -1."""
    count = len(columns.index)
    last = np.cumsum(np.bincount(chosen, minlength=count)) - 1
    first = np.searchsorted(chosen, columns.starts[columns.node])
    result: Numbers = np.where(last >= first, last, -1)
    return result


def _topological(*needs: list[int]) -> list[int]:
    """Sort 0, 1, … topologically, omitting vertices on or after a cycle. Each list gives one predecessor, or -1.

    A. B. Kahn: Topological sorting of large networks. CACM 5(11), 1962.
    """
    count = len(needs[0])
    waiting = [0] * count
    needed_by: list[list[int]] = [[] for _ in range(count)]
    for need in needs:
        for at, other in enumerate(need):
            if other >= 0:
                waiting[at] += 1
                needed_by[other].append(at)
    ready = deque(at for at in range(count) if not waiting[at])
    order = []
    while ready:
        at = ready.popleft()
        order.append(at)
        for later in needed_by[at]:
            waiting[later] -= 1
            if not waiting[later]:
                ready.append(later)
    return order


@once_per_trace
def check_recorded_vectors(trace: Trace) -> VectorResult:
    """Check the vector clocks by themselves. Its rows count only the events that have one; the others are gaps."""
    columns = columns_of(trace)
    stamped = marks_of(trace.events, "vector")[columns.index]
    starts = np.searchsorted(np.flatnonzero(stamped), columns.starts)
    return check_vectors(columns.recorded_vectors, starts, gaps=trace.header.gaps or not stamped.all())


def _known_from_vectors(trace: Trace, stamped: Marks) -> Numbers | None:
    """Compute the clock matrix from the recorded vectors; return None if they are invalid.

    An event without a clock inherits that of the previous event at its node.
    """
    columns = columns_of(trace)
    gaps = trace.header.gaps
    rows = np.flatnonzero(stamped)
    vectors = columns.recorded_vectors
    starts = np.searchsorted(rows, columns.starts)
    if check_recorded_vectors(trace).fault is None:
        if stamped.all() and not gaps:
            return vectors
    elif check_vectors(vectors, starts, gaps=True).fault is not None:
        return None
    rank = columns.rank()
    known = np.zeros((len(rows) + 1, len(columns.nodes)), np.int64)  # row -1 is the zero clock
    for node, first, end in columns.spans():
        own = np.concatenate([[0], vectors[starts[node] : starts[node + 1], node]])
        ranks = np.concatenate([[0], rank[rows[starts[node] : starts[node + 1]]], [end - first + 1]])
        at = np.searchsorted(own, vectors[:, node], "right") - 1
        # An entry beyond that clock counts later events without one. Each of them added at most 1.
        beyond = 0 if gaps else np.minimum(vectors[:, node] - own[at], ranks[at + 1] - ranks[at] - 1)
        known[:-1, node] = ranks[at] + beyond
    known = known[_last_at_or_before(columns, rows)]
    known[np.arange(len(columns.index)), columns.node] = rank
    return known
