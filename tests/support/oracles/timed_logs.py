"""Decides with z3 whether a timed execution of a `Table` explains a log. It uses nothing of dscheck but a z3 context.

The untimed executions that match the log form an acyclic graph. Each node has a Boolean, and each depth has
the time of its step and the starts of whatever runs then.
A true node that has lines left needs a true successor whose times fit.
"""

from fractions import Fraction
from functools import cache
from typing import NamedTuple

from dscheck.base.smt import check, new_solver, thread_context
from tests.support.generators.timed_tables import FUEL, PEER

RESOLUTION = 1
OTHER_LINE = "other"  # a last line that is no event


class _State(NamedTuple):
    """Pairs are in the order A, B. `running` has (kind, process, index of a timer, low, high)."""

    read: tuple = (0, 0)
    x: tuple = (0, 0)
    fuel: tuple = (FUEL, FUEL)
    running: tuple = ()
    has_fault: bool = True
    has_stopped: tuple = (False, False)


def fits(table, lines, declared, slack, skew):
    """Decide a log of (time, process, kind of step), in which the (process, kind) of `declared` leave lines."""
    solver = new_solver(thread_context())
    solver.from_string(_Encoding(table, lines, declared, slack, skew).text())
    return check(solver)


def _number(value):
    value = Fraction(value)
    return f"(/ {value.numerator}.0 {value.denominator}.0)"


def _with(pair, process, value):
    return (value, pair[1]) if process == "A" else (pair[0], value)


def _of(pair, process):
    return pair[process == "B"]


class _Encoding:
    def __init__(self, table, lines, declared, slack, skew):
        self.table = table
        self.logs = {name: [(time, kind) for time, process, kind in lines if process == name] for name in PEER}
        self.declared = declared
        self.slack = slack
        self.skew = skew
        self.commands = []
        self.reals = {}
        self.node = cache(self._node)

    def text(self):
        for name in PEER:
            self.commands.append(
                f"(declare-const offset{name} Real) (assert (<= (- {self.skew}) offset{name} {self.skew}))"
            )
        undated = tuple(("timeout", name, 0, 0, None) for name in sorted(self.table.started))
        root = self.node(_State(running=undated), 0)
        return "\n".join([*(f"(declare-const {one} Real)" for one in self.reals), *self.commands, f"(assert {root})"])

    def _node(self, state, depth):
        name = f"n{len(self.commands)}"
        self.reals |= dict.fromkeys([f"d{depth}t", *(f"d{depth}s{at}" for at in range(len(state.running)))])
        self.commands.append(f"(declare-const {name} Bool)")
        if any(self._next_line(state, process) for process in PEER):
            edges = [self._edge(depth, state, *move) for move in self._moves(state)]
            self.commands.append(f"(assert (=> {name} (or false {' '.join(edges)})))")
        return name

    def _edge(self, depth, state, after, running, elapsed, reader):
        """`running` pairs each item with its position in the old state, or with None if it starts now."""
        running = sorted(running, key=lambda pair: pair[0][:3])
        if reader:
            after = after._replace(read=_with(state.read, reader, _of(state.read, reader) + 1))
        target = self.node(after._replace(running=tuple(item for item, _ in running)), depth + 1)
        name = f"d{depth}"
        now = f"d{depth + 1}t"
        parts = [target, f"(<= {name}t {now})"]
        parts += [
            f"(= d{depth + 1}s{at} {now if old is None else f'{name}s{old}'})" for at, (_, old) in enumerate(running)
        ]
        in_time = [
            f"(<= (- {now} {name}s{at}) {_number(item[4] + self.slack)})"
            for at, item in enumerate(state.running)
            if item[4] is not None and self._has_deadline(state, at)
        ]
        parts.append(f"(or (= {name}t {now}) (and true {' '.join(in_time)}))")
        if elapsed is not None:
            parts.append(f"(>= (- {now} {name}s{elapsed}) {_number(state.running[elapsed][3])})")
        if reader:
            time = _number(self._next_line(state, reader)[0])
            margin = _number(Fraction(self.slack, 2))
            parts.append(f"(<= (- {time} {margin}) (- {now} offset{reader}) (+ {time} {margin} {RESOLUTION}))")
        return f"(and {' '.join(parts)})"

    def _next_line(self, state, process):
        return next(iter(self.logs[process][_of(state.read, process) :]), None)

    def _may_read(self, state, process, kind):
        """Events keep the order of their timestamps, as far as the skew shows it."""
        own = self._next_line(state, process)
        other = self._next_line(state, PEER[process])
        if own is None or own[1] != kind:
            return False
        return other is None or OTHER_LINE in (kind, other[1]) or own[0] <= other[0] + 2 * self.skew

    def _is_paused(self, state, process):
        return any(item[:2] == ("pause", process) for item in state.running)

    def _accepts(self, state, process, kind):
        row = None if _of(state.has_stopped, process) else self.table.rows.get((process, kind))
        return row is not None and row.blocked_at != _of(state.x, process) and not self._is_paused(state, process)

    def _is_enabled(self, state, at):
        kind, process = state.running[at][:2]
        is_behind = kind == "receive" and any(item[:2] == (kind, process) for item in state.running[:at])
        return self._accepts(state, process, kind) and not (self.table.is_fifo and is_behind)

    def _has_deadline(self, state, at):
        kind, process = state.running[at][:2]
        if kind == "within":
            return True
        if _of(state.has_stopped, process):
            return False
        is_bound = self._next_line(state, process) or (process, kind) not in self.declared
        return is_bound and (kind == "pause" or self._is_enabled(state, at))

    def _moves(self, state):
        """Yield the next state, what runs in it, the position of what has elapsed, and the process of the line."""
        table = self.table
        running = [(item, at) for at, item in enumerate(state.running)]
        spent = state._replace(has_fault=False)
        for process in PEER:
            if self._accepts(state, process, "act") and self._may_read(state, process, "act"):
                yield *self._step(state, running, process, "act"), None, process
            if self._may_read(state, process, OTHER_LINE) and not self._is_paused(state, process):
                yield state, running, None, process
            if self.logs[process] and not self._next_line(state, process) and not _of(state.has_stopped, process):
                yield state._replace(has_stopped=_with(state.has_stopped, process, True)), running, None, None
            if state.has_fault and table.fault == process:
                yield spent, [*running, (("pause", process, 0, *table.pause), None)], None, None
        for at, (kind, process, *_) in enumerate(state.running):
            rest = running[:at] + running[at + 1 :]
            if kind == "pause":
                yield state, rest, at, None
            elif self._is_enabled(state, at) and (process, kind) not in self.declared:
                yield *self._step(state, rest, process, kind), at, None
            elif self._is_enabled(state, at) and self._may_read(state, process, kind):
                yield *self._step(state, rest, process, kind), at, process
            if kind == "receive" and state.has_fault and table.fault in ("loss", "duplicate"):
                yield spent, rest if table.fault == "loss" else running[: at + 1] + running[at:], None, None

    def _step(self, state, running, process, kind):
        table = self.table
        row = table.rows[process, kind]
        x = (_of(state.x, process) + 1) % 3
        state = state._replace(x=_with(state.x, process, x))
        if process == "A" and table.within:
            running = [pair for pair in running if pair[0][0] != "within"]
            if x == 1:
                running.append((("within", "A", 0, 0, table.within), None))
        if not (fuel := _of(state.fuel, process)):
            return state, running
        ended = {("timeout", process, index) for index in (*row.stops, *dict(row.starts))}
        running = [pair for pair in running if pair[0][:3] not in ended]
        drift = table.drift[process]
        for index, (low, high) in row.starts:
            running.append((("timeout", process, index, low / (1 + drift), high and high / (1 - drift)), None))
        if row.sends:
            running.append((("receive", PEER[process], 0, *table.delay), None))
        return state._replace(fuel=_with(state.fuel, process, fuel - 1)), running
