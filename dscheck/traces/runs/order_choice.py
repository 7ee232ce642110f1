"""Chooses the order of a node whose events are in several files.

If all events record `seq` and it shows no restart, that is the order. Otherwise the logs are merged by timestamp, or
else by file. If the numbers do not count up along that order, a depth-first search finds the nearest in which they do.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice, pairwise, product
from math import inf
from operator import itemgetter
from typing import Any

from dscheck.record import record
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.packed_events import ABSENT
from dscheck.traces.runs.order_evidence import Evidence

_MAX_LAYOUTS = 16
_SPARE_STEPS = 20_000  # of a search, besides two for each event
_Layout = tuple[list[Numbers], Numbers]  # the events of each log, and their merge by timestamp
_State = tuple[tuple[int, ...], int, int]  # the events taken from each log, the last recorded number, and its distance


@record
class _Counting:
    """How a node may have numbered its events.

    Attributes:
        restarts: it may start again from 1.
        counts_all: events without `seq` advance the count too.
        gaps: events may be missing.
    """

    restarts: bool
    counts_all: bool
    gaps: bool

    def allows(self, number: Any, rise: Any, distance: Any) -> Any:
        """Return whether a number may come `distance` events after one that is `rise` lower. Arrays work too."""
        continues = (rise >= (distance if self.counts_all else 1)) & ((rise <= distance) | self.gaps)
        return continues | (self.restarts & (number <= distance))

    def fits(self, evidence: Evidence, order: Numbers) -> bool:
        """Return whether all recorded numbers are possible in an order."""
        return bool(self.allows(*evidence.counts(order)[1:]).all())


def chosen_order(evidence: Evidence, inside: Marks | None, *, gaps: bool) -> tuple[Numbers, bool]:
    """Return the events in order, and whether the sources conflict so that no acceptance may rest on it.

    Args:
        evidence: what the files record.
        inside: if each file pairs its own operations, the events that no other file may immediately precede.
        gaps: events may be missing.
    """
    repeats = has_duplicates(evidence.seq[evidence.is_recorded])
    if evidence.is_recorded.all() and not repeats:
        return np.arange(len(evidence.seq)) if gaps and _restarts_once(evidence) else np.argsort(evidence.seq), False
    is_short = not gaps and _lacks_events(evidence)
    if is_short and not repeats:
        return chosen_order(evidence, inside, gaps=True)[0], False
    readings = [_readings(evidence, lines) for lines in runs(np.arange(len(evidence.seq)), evidence.file)]
    by_oddness: dict[int, list[_Layout]] = {}
    for files in islice(product(*readings), _MAX_LAYOUTS):
        logs = runs(np.concatenate([lines for _, lines in files]), evidence.log)
        by_oddness.setdefault(sum(oddness for oddness, _ in files), []).append((logs, _merged(evidence, logs, inside)))
    logs, plain = by_oddness[min(by_oddness)][0]
    if is_short:
        return plain, False
    countings = [_Counting(restarts, counts_all, gaps) for counts_all in (True, False) for restarts in (repeats, True)]
    if not repeats:  # Even with `gaps`, events without a number first fill those that are skipped.
        countings.insert(0, _Counting(restarts=False, counts_all=True, gaps=False))
    for oddness, counting in product(sorted(by_oddness), dict.fromkeys(countings)):
        layouts = by_oddness[oddness]
        fitting = [merged for _, merged in layouts if counting.fits(evidence, merged)]
        if fitting or (gaps and repeats):  # With `gaps`, any number may be the first after a restart.
            return (fitting or [layouts[0][1]])[0], False
        for chains, merged in layouts:
            if len(order := _search(evidence, chains, merged, counting)[0]):
                return order, _splits_files(evidence, order, merged) and (counting.restarts or inside is not None)
    untimed = replace(evidence, timed=np.zeros_like(evidence.timed))
    order, gave_up = _search(untimed, logs, np.concatenate(logs), _Counting(repeats, counts_all=False, gaps=gaps))
    if len(order) and not repeats and (evidence.counts(plain)[2][1:] < 0).any():
        return order, True  # Numbers that do not repeat outweigh timestamps.
    return plain, gave_up or (len(order) > 0 and not _splits_files(evidence, order, plain))


def _restarts_once(evidence: Evidence) -> bool:
    """Return whether a log's rotations and timestamps agree that 1 comes later, and `seq` falls nowhere else."""
    falls = np.flatnonzero(np.diff(evidence.seq) < 0) + 1
    if evidence.seq[falls].tolist() != [1] or np.ptp(evidence.log) or not evidence.timed.all():
        return False
    times = evidence.times
    return bool(np.diff(evidence.file)[falls[0] - 1] and times[0] < times[-1] and (times[:-1] <= times[1:]).all())


def _lacks_events(evidence: Evidence) -> bool:
    """Return whether, in any order, the events are too few to count up from 1 to each recorded number."""
    numbers, counts = np.unique(evidence.seq[evidence.is_recorded & (evidence.seq > 0)], return_counts=True)
    needed = np.maximum.accumulate(counts[::-1])[::-1] * np.diff(numbers, prepend=0).astype(float)
    return bool(needed.sum() > len(evidence.seq))


def _splits_files(evidence: Evidence, order: Numbers, plain: Numbers) -> bool:
    """Return whether an order changes files more often than the timestamps do."""
    return bool(np.count_nonzero(np.diff(evidence.file[order])) > np.count_nonzero(np.diff(evidence.file[plain])))


def _readings(evidence: Evidence, lines: Numbers) -> list[tuple[int, Numbers]]:
    """Return the orders that the events of one file may have, each after a measure of its oddness, the least first."""
    seq = evidence.seq
    if (seq[lines[1:]] > seq[lines[:-1]]).all():
        return [(0, lines)]

    def time_steps(order: Numbers) -> Numbers:
        return np.diff(evidence.times[order[evidence.timed[order]]])

    def oddness(order: Numbers) -> int:
        """Weigh a fall that is no restart above a skipped number, and that above a clock that is set back."""
        rises = np.diff(seq[order])
        falls = (rises <= 0) & (seq[order[1:]] != 1)
        return int(4 * falls.sum() + 2 * (rises > 1).sum() + (time_steps(order) < 0).any())

    forwards = [lines] if has_duplicates(seq[lines]) else [lines, lines[np.argsort(seq[lines])]]
    is_newest_first = time_steps(lines).any() and (time_steps(lines) <= 0).all()
    readings = sorted(((oddness(order), order) for order in forwards), key=itemgetter(0))
    return [(-1, lines[::-1]), *readings] if is_newest_first else readings


def _merged(evidence: Evidence, logs: Sequence[Numbers], inside: Marks | None) -> Numbers:
    """Merge logs by timestamp, or else in their order. They are left whole if operations would overlap."""
    whole = np.concatenate(logs)
    if len(logs) == 1 or (inside is not None and not evidence.timed.all()):
        return whole
    keys: list[Numbers] = []
    for log in logs:  # An event without a timestamp stays with the one before it.
        has_time = evidence.timed[log] if inside is None else ~inside[log]
        known = evidence.times[log[evidence.timed[log]]]
        first = known[0] if len(known) else keys[-1][-1] if keys else ABSENT
        keys.append(np.maximum.accumulate(np.where(has_time, evidence.times[log], first)))
    order = whole[np.argsort(np.concatenate(keys), kind="stable")]
    return whole if inside is not None and evidence.falls_between_files(order) else order


def _search(
    evidence: Evidence, logs: Sequence[Numbers], preferred: Numbers, counting: _Counting
) -> tuple[Numbers, bool]:
    """Find the merge of some logs that fits the timestamps and the count, with a preference for staying in a log.

    Args:
        preferred: the order in which to try the events of other logs.

    Returns:
        The order, which is empty if none was found, and whether the search ran out of steps.
    """
    if len(logs) == 1:
        return preferred[: len(preferred) * counting.fits(evidence, preferred)], False
    rank, log_of = np.argsort(preferred).tolist(), evidence.log.tolist()
    seq, is_recorded, timed = evidence.seq.tolist(), evidence.is_recorded.tolist(), evidence.timed.tolist()
    chains, due = [log.tolist() for log in logs], [_due_times(evidence, log) for log in logs]
    following = dict(pairwise([0, *sorted(evidence.seq[evidence.is_recorded].tolist())]))

    def moves(taken: tuple[int, ...], last: int, distance: int) -> Iterator[tuple[int, _State]]:
        now = min(times[count] for times, count in zip(due, taken, strict=True))
        expected = None if counting.restarts else following.get(last)
        for log, count in enumerate(taken):
            if count == len(chains[log]) or (timed[event := chains[log][count]] and due[log][count] > now):
                continue
            after = (*taken[:log], count + 1, *taken[log + 1 :])
            if not is_recorded[event]:
                if expected is None or not counting.counts_all or last + distance < expected:
                    yield event, (after, last, distance + 1)
            elif expected in (None, seq[event]) and counting.allows(seq[event], seq[event] - last, distance):
                yield event, (after, seq[event], 1)

    order: list[int] = []
    path: list[_State] = [((0,) * len(logs), 0, 1)]
    dead_ends: set[_State] = set()
    for _ in range(2 * len(seq) + _SPARE_STEPS):
        if not path or len(order) == len(seq):
            return np.array(order, np.int64), False
        if options := {event: state for event, state in moves(*path[-1]) if state not in dead_ends}:
            staying = [event for event in options if order and log_of[event] == log_of[order[-1]]]
            order.append(min(staying or options, key=rank.__getitem__))
            path.append(options[order[-1]])
        else:
            dead_ends.add(path.pop())
            del order[-1:]
    return preferred[:0], True


def _due_times(evidence: Evidence, log: Numbers) -> list[float]:
    """Return the next timestamp from each event of a log on, and from its end. A clock set back counts as stopped."""
    timed = evidence.timed[log]
    latest = [*np.maximum.accumulate(evidence.times[log[timed]]).tolist(), inf]
    return [latest[before] for before in (0, *timed.cumsum().tolist())]


def runs(positions: Numbers, column: Numbers) -> list[Numbers]:
    """Split positions wherever their value in a column changes."""
    return np.split(positions, np.flatnonzero(np.diff(column[positions])) + 1)


def has_duplicates(values: Numbers) -> bool:
    """Return whether a value occurs twice."""
    return bool((np.diff(np.sort(values)) == 0).any())
