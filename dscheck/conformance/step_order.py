"""The recorded steps in the known order of their first events, as the search reads them."""

from collections.abc import Callable, Collection, Hashable, Iterator, Mapping, Sequence
from dataclasses import field, replace
from operator import ge, itemgetter

from dscheck.base.record import record
from dscheck.conformance.constraints import Link, RecordedStep
from dscheck.conformance.grouping import GroupedSteps
from dscheck.model_checking.engines.recordable_steps import Actor
from dscheck.traces.causality.happens_before import may_log_sends_late
from dscheck.traces.causality.known_order import KnownOrder, is_declared_total
from dscheck.traces.causality.late_sends import MAX_LAG, max_lag
from dscheck.traces.causality.time_intervals import FOREVER, Intervals
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Event, Fact, Trace
from dscheck.traces.events.packed_events import kinds_of

# The number of matched steps in each lane.
Cut = tuple[int, ...]
# A step, its position in the trace, and the cut after it.
_Following = tuple[RecordedStep, int, Cut]


@record
class Lane:
    """A sequence of recorded steps.

    Attributes:
        steps: equal steps are one object, which has the `index` and the events of the first of them.
        indices: the position in the trace of the first event of each step.
        needs: for each step, the cut that must precede it. Empty if there is no other lane.
    """

    steps: Sequence[RecordedStep]
    indices: Sequence[int]
    needs: Sequence[Sequence[int]] = ()


@record
class StepOrder:
    """The recorded steps as a partial order, split into totally ordered lanes.

    Attributes:
        events: all events of the trace.
        lanes: a single lane for one interleaving, or one per node.
        ranks: the position of each step in the linear extension of the known order. Empty for a single lane.
        eager: the steps that may be matched before all others; see `independence`.
        eager_if_enabled: the deliveries without an id that are eager once their message is in flight.
    """

    events: Sequence[Event]
    lanes: tuple[Lane, ...]
    ranks: Mapping[int, int] = field(default_factory=dict)
    eager: Collection[int] = ()
    eager_if_enabled: Collection[int] = ()

    @property
    def start(self) -> Cut:
        """The empty cut."""
        return (0,) * len(self.lanes)

    @property
    def length(self) -> int:
        """The number of recorded steps."""
        return sum(len(lane.steps) for lane in self.lanes)

    def following(self, cut: Cut, matches: Callable[[RecordedStep], object] | None = None) -> Sequence[_Following]:
        """Return the steps to try after a cut. They are in file order, which is often the true one.

        Args:
            matches: whether a step is enabled in the state of the spec.
        """
        if len(cut) == 1 and cut[0] < len(self.lanes[0].steps):
            lane = self.lanes[0]
            return ((lane.steps[cut[0]], lane.indices[cut[0]], (cut[0] + 1,)),)
        enabled = sorted(self._enabled(cut), key=itemgetter(1))
        for entry in sorted(enabled, key=self._rank):
            step, index, _ = entry
            if index in self.eager:
                return (entry,)
            is_ready_delivery = matches and index in self.eager_if_enabled and matches(step)
            if is_ready_delivery:
                return (entry,)
        return enabled

    def without_needs(self, indices: Collection[int]) -> StepOrder:
        """Return the order in which some steps wait for no other lane. There must be a lane for each node."""
        lanes = []
        for lane in self.lanes:
            pairs = zip(lane.indices, lane.needs, strict=True)
            lanes.append(replace(lane, needs=[self.start if index in indices else cut for index, cut in pairs]))
        return replace(self, lanes=tuple(lanes))

    def heads(self, cut: Cut) -> list[int]:
        """Return the position in the trace of the next step of each lane."""
        return [lane.indices[at] for lane, at in zip(self.lanes, cut, strict=True) if at < len(lane.steps)]

    def upcoming(self, cut: Cut) -> dict[Actor, RecordedStep]:
        """Return the next step of each process that has one. There must be a lane for each node."""
        steps = (lane.steps[at] for lane, at in zip(self.lanes, cut, strict=True) if at < len(lane.steps))
        return {step.actor: step for step in steps}

    def _enabled(self, cut: Cut) -> Iterator[_Following]:
        for number, lane in enumerate(self.lanes):
            at = cut[number]
            has_ready_step = at < len(lane.steps) and all(map(ge, cut, lane.needs[at]))
            if has_ready_step:
                yield lane.steps[at], lane.indices[at], (*cut[:number], at + 1, *cut[number + 1 :])

    def _rank(self, entry: _Following) -> int:
        return self.ranks.get(entry[1], 0)

    def located(self, step: RecordedStep, index: int) -> RecordedStep:
        """Return one occurrence of a step, with its own index and first event."""
        return replace(step, index=index, first=replace(step.first, event=self.events[index]))

    def steps_after(self, cuts: Collection[Cut]) -> Iterator[tuple[RecordedStep, Cut]]:
        """Yield the steps that may follow one of some incomplete cuts, the earliest first, each with that cut."""
        entries = sorted(
            ((entry, cut) for cut in sorted(cuts) for entry in self.following(cut)),
            key=lambda pair: self._rank(pair[0]),
        )
        return ((self.located(*entry[:2]), cut) for entry, cut in entries)

    def between(self, before: Cut, after: Cut) -> RecordedStep | None:
        """Return the step between two consecutive cuts, or None if they are equal."""
        for lane, one, other in zip(self.lanes, before, after, strict=True):
            if one != other:
                return self.located(lane.steps[one], lane.indices[one])
        return None


def one_interleaving(grouped: GroupedSteps, order: KnownOrder | None) -> StepOrder:
    """Put the steps in the linear extension of an order, or leave them as they are if there is none."""
    indices = list(grouped.steps) if order is None else _linear(grouped, order)
    links = grouped.links.of_steps(indices, grouped.groups, lambda _first, _second: True)
    return StepOrder(grouped.events, (_lane(grouped.steps, indices, links),))


def all_interleavings(grouped: GroupedSteps, order: KnownOrder) -> StepOrder:
    """Put the steps in one lane per node.

    Raises:
        TableTooLarge: the order does not fit in memory.
    """
    linear = _linear(grouped, order)
    by_node: dict[str, list[int]] = {}
    for index in linear:
        by_node.setdefault(grouped.steps[index].first.event.node, []).append(index)
    columns = order.columns
    known = order.known
    rank = columns.rank()

    def precedes(first: int, second: int) -> bool:
        row = columns.row[first]
        return bool(known[columns.row[second], columns.node[row]] >= rank[row])

    links = grouped.links.of_steps(linear, grouped.groups, precedes)
    rows = [columns.row[indices] for indices in by_node.values()]
    lanes = []
    for own, indices in enumerate(by_node.values()):
        needs = np.zeros((len(indices), len(rows)), np.int64)
        for other, other_rows in enumerate(rows):
            if other != own:
                # Each step needs as many steps of the other lane as its vector clock covers.
                clock = known[:, columns.node[other_rows[0]]]
                needs[:, other] = np.searchsorted(clock[other_rows], clock[rows[own]], "right")
        lanes.append(replace(_lane(grouped.steps, indices, links), needs=needs.tolist()))
    return StepOrder(grouped.events, tuple(lanes), {index: at for at, index in enumerate(linear)})


def _linear(grouped: GroupedSteps, order: KnownOrder) -> list[int]:
    return [index for index in order.linear_extension.tolist() if index in grouped.steps]


def _lane(steps: Mapping[int, RecordedStep], indices: list[int], links: Mapping[int, tuple[Link | None, ...]]) -> Lane:
    """Build a lane. Each step gets its links, and a mark if it is followed by a lone send of the same node."""
    variants: dict[Hashable, RecordedStep] = {}
    lone_send_follows: dict[str, bool] = {}
    backwards = []
    for index in reversed(indices):
        step = steps[index]
        node = step.first.event.node
        is_followed = lone_send_follows.get(node, False)
        own = links.get(index, ())
        key = (step.index, is_followed, own, step.circumstances)
        if key not in variants:
            variants[key] = step.linked(own, precedes_lone_send=is_followed) if is_followed or own else step
        backwards.append(variants[key])
        if not step.observes:
            lone_send_follows[node] = step.is_lone_send
    return Lane(backwards[::-1], indices)


def with_early_sends(trace: Trace, order: KnownOrder) -> KnownOrder:
    """Let every declared send precede its timestamp. Without message ids, nothing shows which were logged late."""
    if order.recorded is None or is_declared_total(trace):
        return order
    if Fact.DECLARED not in trace.edges.facts or not may_log_sends_late(trace):
        return order
    earliest = order.recorded.earliest.copy()
    is_send = kinds_of(trace.events, ("send",))[order.columns.index]
    earliest[is_send & (earliest > MAX_LAG - FOREVER)] -= max_lag(trace)
    recorded = Intervals(earliest, order.recorded.latest)
    times = recorded.reconciled(recorded.narrowed(order.causal)).narrowed(order.causal)
    return replace(order, times=times)
