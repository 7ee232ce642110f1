"""The order of a node whose events are in several files, and of which only some record `seq`.

A default number says nothing about other files. The events are therefore sorted topologically (Kahn's algorithm) by
what is recorded: the order of each log, the sequence numbers and the timestamps.
"""

from collections.abc import Mapping, Sequence
from graphlib import CycleError, TopologicalSorter
from heapq import heappop, heappush
from itertools import pairwise

from dscheck.traces.events.arrays import Marks, Numbers, np

_MAX_SEQ = 1 << 62  # Counting on from a larger number could overflow.


def order_by_evidence(
    seq: Numbers,
    is_recorded: Marks,
    files: Sequence[Numbers],
    logs: Sequence[Numbers],
    times: Numbers,
    timed: Marks,
    *,
    fills: bool,
) -> tuple[Numbers, Numbers] | None:
    """Return the positions of the events in order, and their new numbers. None if the evidence conflicts.

    Where the evidence leaves a choice, the lowest position is first. Numbers that are skipped remain so, unless
    events without a number fill the gap.

    Args:
        seq: the recorded or default number of each event.
        is_recorded: the events that record theirs.
        files: the positions in each file, in order.
        logs: the positions in each log, which may consist of several files, in order.
        times: the timestamps.
        timed: the events whose timestamps order the logs.
        fills: use the choice to put events without a number where numbers are skipped.
    """
    is_known = is_recorded.copy()
    for file in files:
        if (np.diff(seq[file]) <= 0).any() or seq[file[0]] < 1 or seq[file[-1]] >= _MAX_SEQ:
            return None
        # Default numbers that lead up to a recorded one without a gap have no alternative.
        skipped = seq[file] - np.arange(len(file))
        is_known[file] = skipped == np.minimum.accumulate(np.where(is_recorded[file], skipped, _MAX_SEQ)[::-1])[::-1]
    known = np.flatnonzero(is_known)
    known = known[np.argsort(seq[known])]
    if (np.diff(seq[known]) == 0).any():
        return None
    graph = TopologicalSorter[int](dict.fromkeys(range(len(seq)), ()))
    for chain in (known, *logs):
        for earlier, later in pairwise(chain.tolist()):
            graph.add(later, earlier)
    latest = times.copy()
    for log in logs:  # A clock that is set back does not reorder a log.
        latest[log[timed[log]]] = np.maximum.accumulate(times[log[timed[log]]])
    _, ranks = np.unique(latest[timed], return_inverse=True)
    for at, rank in zip(np.flatnonzero(timed).tolist(), ranks.tolist(), strict=True):
        graph.add(at, -1 - rank)  # Negative vertices separate the timestamps.
        graph.add(-2 - rank, at)
    skips = dict(zip(known.tolist(), (np.diff(seq[known], prepend=0) - 1).tolist(), strict=True)) if fills else {}
    if (order := _lowest_first(graph, skips)) is None:
        return None
    steps = np.ones(len(order), np.int64)
    at_known = np.flatnonzero(is_known[order])
    steps[at_known] += np.maximum(0, np.diff(seq[known], prepend=0) - np.diff(at_known, prepend=-1))
    return order, steps.cumsum()


def _lowest_first(graph: TopologicalSorter[int], skips: Mapping[int, int]) -> Numbers | None:
    """Return the least topological order, without the negative vertices. None if the graph has a cycle.

    The vertices in `skips` form a chain. If possible, that many others come between each and its predecessor.
    """
    try:
        graph.prepare()
    except CycleError:
        return None
    ready: list[int] = []
    order = []
    waiting, filled = None, 0
    while graph.is_active():
        for vertex in graph.get_ready():
            if vertex in skips:
                waiting = vertex
            else:
                heappush(ready, vertex)
        if waiting is not None and (not ready or filled >= skips[waiting]):
            order.append(waiting)
            waiting, filled = None, 0
        else:
            order.append(heappop(ready))
            filled += order[-1] >= 0
        graph.done(order[-1])
    return np.array([vertex for vertex in order if vertex >= 0])
