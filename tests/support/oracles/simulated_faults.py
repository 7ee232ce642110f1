"""The schedules and faults of `asyncio_simulation.scheduler`, as a brute-force interpreter of scripted nodes.

It imports nothing from dscheck. A script is a tuple of instructions, of which those in `WAITS` end a step. An outcome
is the sequence of what all nodes recorded, each entry with the node's wall clock. Time is a whole number of ticks.

`outcomes` has two modes. Without a bound it takes every event and every fault at every moment, which is the model.
With one it follows the default order and counts deviations, which is what the exhaustive search promises.
"""

from itertools import product
from math import inf
from typing import NamedTuple

TICKS = 60  # per unit of time; a sleep is a whole number of ticks on a clock that is a quarter fast or slow
WAITS = ("sleep", "receive", "connect", "accept", "read", "job")
COUNTED = ("loss", "duplicate", "split", "reset", "crash", "cut")


class Node(NamedTuple):
    at: int | None = None  # the instruction at which it waits; None before its first step
    timer: int | None = 0
    paused: int | None = None  # the end of a pause or postponement
    datagrams: tuple = ()
    backlog: tuple = ()
    end: int | None = None


class Clock(NamedTuple):
    quarters: int  # its rate
    offset: int


class End(NamedTuple):
    """One end of a connection. The two have the indices 2n and 2n + 1."""

    node: int
    state: str
    unread: bytes = b""
    ended: bool = False  # No more data will come.
    broken: bool = False
    closed: bool = False


class Packet(NamedTuple):
    kind: str
    source: int
    target: int
    end: int | None  # the end that sent it, for TCP
    data: bytes | int
    due: int
    limit: int
    postponed: bool


class State(NamedTuple):
    now: int
    nodes: tuple
    ends: tuple
    packets: tuple
    cuts: tuple  # by node, the end of its isolation
    budget: tuple  # in the order of `COUNTED`
    last: int | None  # the node that last ran or got a job's packet
    log: tuple
    result: Packet | None = None  # of the job that is about to end


def outcomes(scripts, faults, bound=None):
    """Return the outcomes of all runs, or of those with up to `bound` deviations. Durations are in units of time."""
    found = set()
    rates = (4, 5, 3) if faults.get("drift") else (4,)
    skew = faults.get("skew", 0) * TICKS
    for clocks in product({Clock(*pair) for pair in product(rates, (0, skew, -skew))}, repeat=len(scripts)):
        errors = sum((clock.quarters != 4) + (clock.offset != 0) for clock in clocks)
        if bound is None or errors <= bound:
            found |= _Model(scripts, faults, clocks).search(None if bound is None else bound - errors)
    return found


def _with(items, index, item):
    return (*items[:index], item, *items[index + 1 :])


def _node(state, index, **changes):
    return state._replace(nodes=_with(state.nodes, index, state.nodes[index]._replace(**changes)))


def _end(state, index, /, **changes):
    return state._replace(ends=_with(state.ends, index, state.ends[index]._replace(**changes)))


def _packet(state, index, *packets):
    return state._replace(packets=(*state.packets[:index], *packets, *state.packets[index + 1 :]))


class _Model:
    def __init__(self, scripts, faults, clocks):
        self.faults, self.clocks = faults, clocks
        self.scripts = [
            [part for each in script for part in ([each, ("resolved",)] if each[0] == "job" else [each])]
            for script in scripts
        ]
        self.delay, self.pause, self.cut_for = (faults.get(name, 0) * TICKS for name in ("delay", "pause", "cut_for"))
        self.until = faults.get("until", inf) * TICKS

    def search(self, bound):
        count = len(self.scripts)
        budget = tuple(self.faults.get(name, 0) for name in COUNTED)
        level = [State(0, (Node(),) * count, (), (), (0,) * count, budget, None, ())]
        seen, found, spent = set(), set(), 0
        while level:  # A state is expanded once, with the fewest deviations that reach it.
            deviating = []
            while level:
                if (state := level.pop()) in seen:
                    continue
                seen.add(state)
                if state.now > self.until:
                    found.add(state.log)
                    continue
                moves = self.results(state) if state.result else self.moves(state, any_order=bound is None)
                if (default := next(moves)) is None:
                    found.add(state.log)
                else:
                    level.append(default)
                if bound is None or spent < bound:
                    deviating += moves
            level, spent = deviating, spent + 1
        return found

    # The choices

    def moves(self, state, any_order):
        """Yield the state after the default event, or None at the end of the run, and then after each other choice."""
        now, nodes, packets = state.now, state.nodes, state.packets
        ready = [index for index in range(len(nodes)) if self.is_ready(state, index)]
        awake = sorted((index for index in ready if nodes[index].paused is None), key=lambda index: index != state.last)
        postponed = [index for index in ready if nodes[index].paused is not None and nodes[index].paused <= now]
        due = [index for index, packet in enumerate(packets) if packet.due <= now and self.is_first(state, index)]
        due.sort(key=lambda index: packets[index].postponed)
        times = [packet.due for packet in packets] + [node.paused or node.timer or 0 for node in nodes]
        later = min((time for time in times if time > now), default=None)

        next_nodes = awake if any_order else awake[:1]
        next_packets = due if any_order else [] if awake else due[:1]
        for index in next_nodes:
            yield self.step(state, index)
        for index in due:
            if any_order or not awake or packets[index].target == awake[0]:
                yield self.deliver(state, index)
        for index in postponed:
            yield self.step(state, index)
        if later is None and not (ready or due):
            yield None
        elif later is not None and not (awake or postponed) and all(later <= packets[index].limit for index in due):
            yield state._replace(now=later)

        for index in next_nodes:
            for length in {0, self.pause} - ({0} if any_order else set()):
                yield _node(state, index, paused=now + length)
        for index in next_packets:
            packet = packets[index]
            if not packet.postponed:
                for time in {now, packet.limit} - ({now} if any_order else set()):
                    yield _packet(state, index, packet._replace(due=time, postponed=True))
        for kind, after in self.counted_faults(state, next_packets):
            place = COUNTED.index(kind)
            yield after._replace(budget=_with(state.budget, place, state.budget[place] - 1))

    def counted_faults(self, state, next_packets):
        left = dict(zip(COUNTED, state.budget, strict=True))
        for index in next_packets:
            packet = state.packets[index]
            if packet.kind == "datagram" and left["loss"]:
                yield "loss", _packet(state, index)
            if packet.kind == "datagram" and left["duplicate"]:
                yield "duplicate", state._replace(packets=(*state.packets, packet))
            if packet.kind == "data" and (half := len(packet.data) // 2) and left["split"]:
                halves = packet._replace(data=packet.data[:half]), packet._replace(data=packet.data[half:])
                yield "split", _packet(state, index, *halves)
        for index in range(len(state.nodes)):
            if left["crash"]:
                yield "crash", self.crash(state, index)
            if left["cut"]:
                cuts = _with(state.cuts, index, state.now + self.cut_for)
                yield "cut", self.hold_up(state._replace(cuts=cuts))
        for index in range(0, len(state.ends), 2):
            if state.ends[index].state == "connected" and left["reset"]:
                after = state._replace(packets=tuple(p for p in state.packets if p.end not in (index, index + 1)))
                yield "reset", _end(_end(after, index, ended=True, broken=True), index + 1, ended=True, broken=True)

    def is_first(self, state, index):
        end = state.packets[index].end
        return end is None or all(packet.end != end for packet in state.packets[:index])

    def is_ready(self, state, index):
        node, script = state.nodes[index], self.scripts[index]
        if node.timer is not None:
            return node.timer <= state.now
        verb = script[node.at][0] if node.at < len(script) else None
        if verb == "connect":
            return state.ends[node.end].state != "connecting"
        if verb == "read":
            return bool(state.ends[node.end].unread) or state.ends[node.end].ended
        return bool(node.datagrams if verb == "receive" else verb == "accept" and node.backlog)

    # The network

    def send(self, state, kind, source, target, end=None, data=b"", after=0):
        due = state.now + after
        packet = Packet(kind, source, target, end, data, due, due + self.delay, False)
        return self.hold_up(state._replace(packets=(*state.packets, packet)))

    def send_on(self, state, end, kind, data=b""):
        return self.send(state, kind, state.ends[end].node, state.ends[end ^ 1].node, end, data)

    def healing(self, state, packet):
        return 0 if packet.source == packet.target else max(state.cuts[packet.source], state.cuts[packet.target])

    def hold_up(self, state):
        """Send each TCP packet that meets a cut again at the end of the cut."""
        for index, packet in enumerate(state.packets):
            if packet.end is not None and (time := self.healing(state, packet)) > packet.due:
                state = _packet(state, index, packet._replace(due=time, limit=time + self.delay, postponed=False))
        return state

    def deliver(self, state, index):
        packet = state.packets[index]
        state, target = _packet(state, index), packet.target
        if packet.kind == "result":
            return _node(state._replace(last=target), target, timer=state.now)
        if packet.kind != "job":
            return self.arrive(state, packet) if self.healing(state, packet) <= state.now else state
        state = self.record(state._replace(last=target), target, "job")
        if packet.data:  # the length of its sleep
            return self.send(state, "job", target, target, after=self.length(target, packet.data))
        return state._replace(result=packet._replace(kind="result", due=state.now, postponed=True))

    def results(self, state):
        """Yield the states after the result of a job has arrived within its last step, been postponed or delayed."""
        packet = state.result
        state = state._replace(result=None)
        yield _node(state, packet.target, timer=state.now)
        for time in {state.now, packet.limit}:
            yield state._replace(packets=(*state.packets, packet._replace(due=time)))

    def arrive(self, state, packet):
        node = state.nodes[packet.target]
        has_sockets = node.at is not None
        if packet.kind == "datagram":
            return _node(state, packet.target, datagrams=(*node.datagrams, packet.data)) if has_sockets else state
        if packet.kind == "open":
            if state.ends[packet.end].closed or not has_sockets:
                return _end(state, packet.end, state="refused", ended=True, broken=True)
            state = _end(_end(state, packet.end, state="connected"), packet.end + 1, state="connected")
            return _node(state, packet.target, backlog=(*node.backlog, packet.end + 1))
        index = packet.end ^ 1
        end = state.ends[index]
        if packet.kind == "data":
            return self.abort(state, index) if end.closed else _end(state, index, unread=end.unread + packet.data)
        return _end(state, index, ended=True, broken=end.broken or packet.kind == "abort")

    def abort(self, state, index):
        return state if state.ends[index].broken else self.send_on(_end(state, index, broken=True), index, "abort")

    def close(self, state, index):
        end = state.ends[index]
        state = _end(state, index, closed=True)
        if end.closed or end.broken or end.state != "connected":
            return state
        return self.abort(state, index) if end.unread else self.send_on(state, index, "close")

    def crash(self, state, index):
        node = state.nodes[index]
        for end in node.backlog:
            state = self.abort(_end(state, end, closed=True), end)
        if node.end is not None:
            state = self.close(state, node.end)
        packets = tuple(p for p in state.packets if p.kind not in ("job", "result") or p.target != index)
        last = None if state.last == index else state.last
        return state._replace(nodes=_with(state.nodes, index, Node()), packets=packets, last=last)

    # The scripts

    def length(self, index, units):
        return units * TICKS * 4 // self.clocks[index].quarters

    def record(self, state, index, value):
        clock = self.clocks[index]
        return state._replace(log=(*state.log, (index, state.now * clock.quarters + 4 * clock.offset, value)))

    def step(self, state, index):
        """Finish the instruction at which a node waits, and execute those up to its next wait."""
        node, script = state.nodes[index], self.scripts[index]
        state = _node(state._replace(last=index), index, paused=None, timer=None)
        verb, value = "start" if node.at is None else script[node.at][0], None
        if verb == "job":  # This step only resolves the future, whose callback runs in the next one.
            return _node(state, index, at=node.at + 1, timer=state.now)
        if verb == "receive":
            state, value = _node(state, index, datagrams=node.datagrams[1:]), node.datagrams[0]
        elif verb == "connect":
            value = not state.ends[node.end].broken
        elif verb == "accept":
            state = _node(state, index, backlog=node.backlog[1:], end=node.backlog[0])
        elif verb == "read":
            state, value = _end(state, node.end, unread=b""), state.ends[node.end].unread
        state = self.record(state, index, (verb, value))
        for at in range(0 if node.at is None else node.at + 1, len(script)):
            state = self.begin(state, index, *script[at])
            if script[at][0] in WAITS:
                return _node(state, index, at=at)
        return _node(state, index, at=len(script))

    def begin(self, state, index, verb, *arguments):
        node = state.nodes[index]
        if verb == "sleep":
            return _node(state, index, timer=state.now + self.length(index, arguments[0]))
        if verb == "job":
            return self.send(state, "job", index, index, data=arguments[0])
        if verb == "send":
            return self.send(state, "datagram", index, arguments[0], data=arguments[1])
        if verb == "peek":
            return self.record(state, index, node.datagrams[0] if node.datagrams else None)
        if verb == "connect":
            end = len(state.ends)
            state = state._replace(ends=(*state.ends, End(index, "connecting"), End(arguments[0], "connecting")))
            return self.send_on(_node(state, index, end=end), end, "open")
        if verb == "write":
            is_broken = state.ends[node.end].broken
            state = self.record(state, index, not is_broken)
            return state if is_broken else self.send_on(state, node.end, "data", arguments[0])
        return self.close(state, node.end) if verb == "close" else state
