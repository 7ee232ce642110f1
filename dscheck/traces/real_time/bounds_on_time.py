"""Translates timestamps and bounds on clocks and messages into difference constraints on real times.

K. Marzullo, S. Owicki: Maintaining the time in a distributed system. PODC 1983.
A. Duda, G. Harrus, Y. Haddad, G. Bernard: Estimating global time in distributed systems. ICDCS 1987.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from enum import Enum
from fractions import Fraction
from math import lcm
from operator import itemgetter

from dscheck.base.record import record
from dscheck.traces.account import Cause
from dscheck.traces.causality.columns import Columns, columns_of
from dscheck.traces.causality.happens_before import HappensBefore, NoOrder, happens_before, matching_of
from dscheck.traces.causality.known_order import is_declared_total
from dscheck.traces.causality.messages import SendOf
from dscheck.traces.causality.possible_sends import has_partial_vectors, possible_sends
from dscheck.traces.causality.time_intervals import truncations
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import kinds_of, marks_of
from dscheck.traces.exclusion.sections import Section
from dscheck.traces.finding import Omission
from dscheck.traces.formats.header_fields import header_value
from dscheck.traces.real_time.difference_constraints import Bounds, Distances, NegativeCycle, Times, solve


class BoundKind(Enum):
    """The assumption from which a constraint is derived."""

    NOT_LATER = "clock skew, upper bound"
    NOT_EARLIER = "clock skew, lower bound"
    CLOCK_SLOW = "clock drift, maximum elapsed time"
    CLOCK_FAST = "clock drift, minimum elapsed time"
    PERIOD_START = "the start of the period that a truncated timestamp stands for"
    PERIOD_END = "the end of that period, which it excludes"
    NODE_ORDER = "program order"
    SIMULTANEOUS = "simultaneous deliveries"
    FILE_ORDER = "events happen in the order of the file"
    CAUSE = "causes by vector clocks"
    DELAY_MIN = "minimum message delay"
    DELAY_MAX = "maximum message delay"
    LEASE = "lease duration"


@record
class ClockModel:
    """Assumptions about clocks and messages, in the unit of the trace. None means unbounded.

    Attributes:
        skew: the maximum offset of a clock from real time.
        drift_ppm: the maximum rate error of a clock, in parts per million; less than a million.
        delay_min: the minimum message delay; at least 0.
        delay_max: the maximum message delay.
        lease: the maximum real time from an acquire to its release.
    """

    skew: int | None = None
    drift_ppm: int | None = None
    delay_min: int = 0
    delay_max: int | None = None
    lease: int | None = None


def clock_model(trace: Trace) -> ClockModel:
    """Return the assumptions that the header of a trace states."""
    header = trace.header
    lease = header_value(header, "lease")
    return ClockModel(header.skew, header.drift_ppm, header.delay_min or 0, header.delay_max, lease)


@record
class TimeSystem:
    """The constraints of a trace, with one variable per event and then one for the time origin.

    If a drift bound applies to truncated timestamps, another variable per event follows: the time at which its clock
    began to show its timestamp. The drift bounds relate these ticks, so that truncation errors do not add up.

    Attributes:
        bounds: the constraints, in units of 1/`scale`.
        why: the kind of each constraint.
        scale: the factor that makes all constraints integers.
        origin: the timestamp that counts as 0.
        start: the solver's initial values: each timestamp, or just over its latest real time if its error is
            bounded.
        omissions: the evidence that the constraints lack.
        strict: the indices of the strict upper bounds of truncated timestamps, which are stored as 1 less. This decides
            satisfiability exactly, because `scale` is so large that this makes no positive simple cycle negative.
    """

    columns: Columns
    bounds: Bounds
    why: tuple[BoundKind, ...]
    scale: int
    origin: int
    start: tuple[int, ...]
    omissions: tuple[Omission, ...] = ()
    strict: frozenset[int] = frozenset()

    def solved(self) -> Times | NegativeCycle:
        """Return real times that satisfy the constraints, or a contradictory cycle."""
        return solve(self.bounds, self.start)


def time_system(
    trace: Trace,
    model: ClockModel,
    sections: Sequence[Section] = (),
    *,
    exact: bool = False,
    copies: Mapping[int, int] | None = None,
    or_later: bool = False,
) -> TimeSystem:
    """Build the constraints on the real times of a trace's events.

    Args:
        trace: events without a timestamp are constrained only by causality.
        model: the assumptions about clocks and messages.
        sections: the critical sections whose length the lease bounds.
        exact: take truncated timestamps as exact.
        copies: the send to assume for deliveries that have several. The others get the bounds that hold for any.
        or_later: a later copy than the one in `copies` may have arrived.

    Raises:
        ValueError: the drift is out of range.
    """
    columns = columns_of(trace)
    faster = Fraction(1)
    slower = Fraction(1)
    if model.drift_ppm is not None:
        if not 0 <= model.drift_ppm < 1_000_000:
            raise ValueError(f"drift must be at least 0 and less than a million ppm, not {model.drift_ppm}")
        drift = Fraction(model.drift_ppm, 1_000_000)
        faster, slower = 1 / (1 + drift), 1 / (1 - drift)  # real time per clock tick
    scale = lcm(faster.denominator, slower.denominator)
    truncated = np.zeros(len(columns.row), np.int64) if exact else truncations(trace, columns)[columns.row]
    with_ticks = model.drift_ppm is not None and bool(truncated.any())
    if with_ticks:  # A simple cycle has at most one strict bound from each tick, and one from the time origin.
        scale *= int(np.count_nonzero(truncated)) + 1
    clocks = _clocks(trace, model, truncated, int(slower * scale))
    order = happens_before(trace) if marks_of(trace.events, "vector").any() else None
    parts = (
        _skew(clocks, scale),
        _nodes(columns, clocks, model, int(faster * scale), int(slower * scale)),
        _messages(trace, model, scale, copies or {}, or_later=or_later),
        *([_causes(order, matching_of(trace).edges())] if isinstance(order, HappensBefore) else []),
        _simultaneous(trace),
        _file_order(trace),
        _leases(sections, model, scale),
    )
    source, target, most = ([value for part in parts for value in part[at].tolist()] for at in range(3))
    why = tuple([_BOUND_KINDS[number] for part in parts for number in part[3].tolist()])
    start = _start(columns, clocks, scale, with_ticks=with_ticks)
    bounds = Bounds(len(start), source, target, most)
    omissions: tuple[Omission, ...] = ()
    if isinstance(order, NoOrder):
        reason = f"The timestamps were not compared with the causal order of the trace: {order.reason}."
        omissions = (Omission("no causal order", reason, "Correct the vector clocks, or omit them.", Cause.ORDER),)
    from_origin = (2 * np.flatnonzero(truncated[clocks.bounded])).tolist()  # `_skew` comes first, in pairs
    from_ticks = [at for at, kind in enumerate(why) if kind is BoundKind.PERIOD_END] if with_ticks else []
    return TimeSystem(columns, bounds, why, scale, clocks.origin, start, omissions, frozenset(from_origin + from_ticks))


@record
class _Clocks:
    """The timestamp columns of a trace. They hold Python integers if 64 bits could overflow."""

    origin: int
    timed: Marks
    shown: Numbers  # the timestamp relative to the origin, or 0 if there is none
    off: Numbers  # its maximum distance from real time
    bounded: Marks  # whether that distance is known
    truncated: Numbers  # how much more than the timestamp the clock may have shown


def _clocks(trace: Trace, model: ClockModel, truncated: Numbers, factor: int) -> _Clocks:
    """Extract the timestamp columns, in a type that can be multiplied by `factor` without overflow."""
    times, errors = ([getattr(event, name) for event in trace.events] for name in ("time", "time_error"))
    known = [time for time in times if time is not None]
    origin = min(known, default=0)
    skew = model.skew or 0
    greatest = max(known, default=0) - origin + skew + max([error for error in errors if error is not None], default=0)
    greatest += int(truncated.max(initial=0))
    number = np.int64 if 4 * (greatest + 1) * factor < 1 << 63 else np.object_
    timed = np.array([time is not None for time in times], bool)
    has_error = np.array([error is not None for error in errors], bool)
    return _Clocks(
        origin,
        timed,
        np.array([0 if time is None else time - origin for time in times], number),
        np.array([skew if error is None else skew + error for error in errors], number),
        timed & (has_error | (model.skew is not None)),
        truncated.astype(number),
    )


_BOUND_KINDS = tuple(BoundKind)
_Part = tuple[Numbers, Numbers, Numbers, Numbers]  # sources, targets, upper bounds, indices of `BoundKind`


def _part(order: Numbers, *groups: tuple[Numbers, Numbers, Numbers, BoundKind]) -> _Part:
    """Concatenate groups of constraints, and sort them by `order`, which has one key per constraint."""
    source, target, most = (np.concatenate([group[at] for group in groups]) for at in range(3))
    why = np.repeat([_BOUND_KINDS.index(group[3]) for group in groups], [len(group[0]) for group in groups])
    chosen = np.argsort(order, kind="stable")
    return source[chosen], target[chosen], most[chosen], why[chosen]


def _skew(clocks: _Clocks, scale: int) -> _Part:
    at = np.flatnonzero(clocks.bounded)
    zero = np.full(len(at), len(clocks.timed))
    shown = clocks.shown[at]
    off = clocks.off[at]
    return _part(
        np.concatenate([at, at]),
        (zero, at, (shown + off + clocks.truncated[at]) * scale - (clocks.truncated[at] > 0), BoundKind.NOT_LATER),
        (at, zero, (off - shown) * scale, BoundKind.NOT_EARLIER),
    )


def _nodes(columns: Columns, clocks: _Clocks, model: ClockModel, faster: int, slower: int) -> _Part:
    """Constrain consecutive events of each node. The bounds for more distant events follow by summation."""
    index = columns.index
    node = columns.node
    rows = np.flatnonzero(node[1:] == node[:-1]) + 1
    follows = (index[rows], index[rows - 1], np.zeros(len(rows), np.int64), BoundKind.NODE_ORDER)
    if model.drift_ppm is None:
        return _part(rows, follows)
    timed = np.flatnonzero(clocks.timed[index])
    pairs = np.flatnonzero(node[timed[1:]] == node[timed[:-1]])
    later = timed[pairs + 1]
    one = index[timed[pairs]]
    two = index[later]
    shown = clocks.shown[two] - clocks.shown[one]
    least = np.minimum(shown * faster, shown * slower)
    most = np.maximum(shown * faster, shown * slower)
    tick = np.arange(len(index)) + np.where(clocks.truncated > 0, len(index) + 1, 0)
    coarse = timed[clocks.truncated[index[timed]] > 0]
    at = index[coarse]
    return _part(
        np.concatenate([rows * 3, later * 3 + 1, later * 3 + 2, coarse * 3, coarse * 3]),
        follows,
        (tick[one], tick[two], most, BoundKind.CLOCK_SLOW),
        (tick[two], tick[one], -least, BoundKind.CLOCK_FAST),
        (at, tick[at], np.zeros(len(at), np.int64), BoundKind.PERIOD_START),
        (tick[at], at, clocks.truncated[at] * slower - 1, BoundKind.PERIOD_END),
    )


def _messages(trace: Trace, model: ClockModel, scale: int, copies: Mapping[int, int], *, or_later: bool) -> _Part:
    """Bound the delays. A retransmitted message arrives after its first possible copy, and soon after its last."""
    matching = matching_of(trace)
    is_bounded = model.delay_min or model.delay_max is not None or has_partial_vectors(trace)
    fixed = {} if or_later else copies
    retransmitted = (got for got, sent in matching.ambiguous.items() if sent is not None and got not in fixed)
    possible = {got: itemgetter(0, -1)(possible_sends(trace).by_causes(got)) for got in retransmitted if is_bounded}
    first = {**matching.edges(), **{got: sends[0] for got, sends in possible.items()}, **copies}
    edges = np.array(list(first.items()), np.int64).reshape(-1, 2)
    receipts = edges[:, 0]
    sends = edges[:, 1]
    least = (receipts, sends, _constant(-model.delay_min * scale, len(edges)), BoundKind.DELAY_MIN)
    number = np.arange(len(edges)) * 2
    if model.delay_max is None:
        return _part(number, least)
    last_sends = np.array([possible.get(got, (sent,))[-1] for got, sent in first.items()], np.int64)
    most = (last_sends, receipts, _constant(model.delay_max * scale, len(edges)), BoundKind.DELAY_MAX)
    return _part(np.concatenate([number, number + 1]), least, most)


def _causes(order: HappensBefore, edges: SendOf) -> _Part:
    """Place each event no earlier than the causes that its vector clock adds, unless its message implies that."""
    columns = order.columns
    effects, causes = (columns.index[rows] for rows in order.edges_between_nodes())
    send_of = np.full(len(columns.index), -1)
    send_of[edges.deliveries] = edges.sends
    sends = send_of[effects]
    new = np.flatnonzero((sends < 0) | ((causes != sends) & ~order.before_all(causes, sends)))
    return _part(new, (effects[new], causes[new], np.zeros(len(new), np.int64), BoundKind.CAUSE))


def _simultaneous(trace: Trace) -> _Part:
    """Make the deliveries that share a node and an operation id simultaneous."""
    first: dict[tuple[str, str | None], int] = {}
    index = columns_of(trace).index
    receipts = index[(kinds_of(trace.events, ("recv",)) & marks_of(trace.events, "op"))[index]].tolist()
    together = [(first.setdefault((trace.events[at].node, trace.events[at].op), at), at) for at in receipts]
    pairs = np.array([pair for pair in together if pair[0] != pair[1]], np.int64).reshape(-1, 2)
    number = np.arange(len(pairs))
    return _part(number, (pairs[:, 0], pairs[:, 1], np.zeros(len(pairs), np.int64), BoundKind.SIMULTANEOUS))


def _constant(value: int, count: int) -> Numbers:
    return np.full(count, value, np.int64 if abs(value) < 1 << 62 else np.object_)


def _file_order(trace: Trace) -> _Part:
    at = np.arange(len(trace.events) - 1 if is_declared_total(trace) else 0)
    return _part(at, (at + 1, at, np.zeros(len(at), np.int64), BoundKind.FILE_ORDER))


def _leases(sections: Sequence[Section], model: ClockModel, scale: int) -> _Part:
    ends = [
        (section.start, section.end) for section in sections if section.start is not None and section.end is not None
    ]
    pairs = np.array(ends if model.lease is not None else [], np.int64).reshape(-1, 2)
    lasts = _constant((model.lease or 0) * scale, len(pairs))
    return _part(np.arange(len(pairs)), (pairs[:, 0], pairs[:, 1], lasts, BoundKind.LEASE))


def _start(columns: Columns, clocks: _Clocks, scale: int, *, with_ticks: bool) -> tuple[int, ...]:
    """Return the solver's initial values, from the latest timestamp of each event's node."""
    index = columns.index
    rows = np.arange(len(columns.index))
    last = np.maximum.accumulate(np.where(clocks.timed[index], rows, -1))
    shown = np.where(last >= columns.starts[columns.node], clocks.shown[index[last]], 0)
    values = np.zeros(len(rows) + 1, clocks.shown.dtype)
    values[index] = (shown + clocks.off[index] + clocks.truncated[index]) * scale + clocks.bounded[index]
    ticks = (values[:-1] - clocks.truncated * scale).tolist() if with_ticks else []
    return (*values.tolist(), *ticks)


class RealTime:
    """Queries about the real times of a trace whose constraints are satisfiable."""

    def __init__(self, system: TimeSystem, times: Times) -> None:
        self.system = system
        most = list(system.bounds.most)
        for at in system.strict:  # A difference can be positive exactly if its least upper bound is.
            most[at] += 1
        self._distances = Distances(replace(system.bounds, most=most), times)

    def most_between(self, first: int, second: int) -> Fraction | None:
        """Return the maximum time from event `first` to event `second`, or None if it is unbounded."""
        most = self._distances.most(first, second)
        return None if most is None else Fraction(most, self.system.scale)

    def why_most_between(self, first: int, second: int) -> tuple[int, ...]:
        """Return the indices of the constraints that add up to that maximum; none if it is unbounded."""
        path = self._distances.shortest_path(first, second)
        return () if path is None else path[1]

    def could_precede(self, first: int, second: int) -> bool:
        """Whether event `first` can have happened strictly before event `second`."""
        most = self._distances.most(first, second)
        return most is None or most > 0

    def could_both_hold(self, first: Section, second: Section, lease: int | None = None) -> bool:
        """Whether each of two sections can have begun before the other ended, even if one lasted only an instant.

        These differences can all be positive together if each can be by itself.

        Args:
            first: a section. Without a start it began before the trace, and without an end it lasts forever.
            second: another section.
            lease: the time after which a section expires.
        """
        return self.could_begin_within(first, second, lease) and self.could_begin_within(second, first, lease)

    def could_begin_within(self, later: Section, section: Section, lease: int | None = None) -> bool:
        """Whether `later` can have begun before `section` ended or expired."""
        if later.start is None:
            return True
        if section.end is not None and not self.could_precede(later.start, section.end):
            return False
        if lease is None or section.start is None:
            return True
        most = self.most_between(later.start, section.start)
        return most is None or most + lease > 0
