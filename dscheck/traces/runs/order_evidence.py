"""What several files record about the order of one node's events, and the audit of an order against that.

The audit does not know how the order was chosen. It looks at each pair of neighbours: an order agrees with a source if
all its neighbours do, and is the only one that the sources allow if a source orders each pair.
"""

from collections.abc import Iterator, Mapping

from dscheck.record import record
from dscheck.traces.account import Assumption, AssumptionKind
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import Place

AGAINST_LINES = "The order of {nodes} follows `seq` rather than the lines or rotations, as at {place}."
AGAINST_TIMES = "The order of {nodes} goes against the timestamps, as at {place}."
RESTART = "`seq` of {nodes} starts again, as at {place}, so a restart is assumed."
UNNUMBERED = "Some events of {nodes} have no `seq`, as at {place}. They are assumed to continue the count."
UNCOUNTED = "Some events of {nodes} have no `seq`, and the number at {place} does not count them."
INTERRUPTED = "An operation of {nodes} is open at the end of a file, so a restart is assumed."
BY_TIME = "Events of {nodes} span several files, and are ordered by timestamp, or else by file."
BY_CLOCKS = "Events of {nodes} span several files, and are ordered by their vector clocks, assuming no restart."
UNFORCED = "Neither `seq` nor a timestamp orders the files of {nodes} at {place}, so another order is possible."
UNORDERED = "The files of {nodes} cannot be ordered by timestamp."  # makes an acceptance unknown
_NOTES = (AGAINST_LINES, AGAINST_TIMES, RESTART, UNNUMBERED, UNCOUNTED, INTERRUPTED, UNFORCED, BY_TIME, BY_CLOCKS)
_MAX_SEQ = (1 << 62) - 1  # The difference of larger numbers could overflow.

Remarks = Mapping[str, Mapping[str, Place]]  # for each node, the sentences that apply to it, each with an example


class OrderNote(Assumption):
    """A note on the remarks about rotations. A later join audits their order again, and replaces it."""

    __slots__ = ()


@record
class Evidence:
    """The events of one node as they were read: log by log, each from its oldest line.

    Attributes:
        seq: the recorded or default number of each event.
        is_recorded: the events that record theirs.
        file: a number for the file of each event, ascending.
        log: likewise for its log. Rotations are one log, unless they are to be sorted by time.
        times: the timestamps.
        timed: the events that have one which can be compared with those of other files.
    """

    seq: Numbers
    is_recorded: Marks
    file: Numbers
    log: Numbers
    times: Numbers
    timed: Marks

    def counts(self, order: Numbers) -> tuple[Numbers, Numbers, Numbers, Numbers]:
        """Return the ranks of the recorded numbers, those numbers, and how far both are from the previous ones."""
        ranks = np.flatnonzero(self.is_recorded[order])
        numbers = self.seq[order[ranks]].clip(-_MAX_SEQ, _MAX_SEQ)
        return ranks, numbers, np.diff(numbers, prepend=0), np.diff(ranks, prepend=-1)

    def falls_between_files(self, order: Numbers) -> bool:
        """Return whether the timestamps decrease across a point at which the file changes."""
        order = order[self.timed[order]]
        times = self.times[order]
        latest, earliest = np.maximum.accumulate(times), np.minimum.accumulate(times[::-1])[::-1]
        return bool((latest[:-1] > earliest[1:])[np.diff(self.file[order]) != 0].any())


def audit(evidence: Evidence, order: Numbers) -> Iterator[tuple[str, int]]:
    """Yield a sentence and an event for each source that an order goes against, and for a choice that none forces."""
    ranks, numbers, rises, distances = evidence.counts(order)
    restarts = ranks[(rises < distances) & ((rises <= 0) | (numbers <= distances))]
    restarts = restarts[restarts > 0]
    uncounted = ranks[(rises > 0) & (rises < distances) & (numbers > distances)]
    by_log, timed = order[np.argsort(evidence.log[order], kind="stable")], order[evidence.timed[order]]
    earlier, later = order[:-1], order[1:]
    is_numbered = evidence.is_recorded[earlier] & evidence.is_recorded[later] & (not len(restarts))
    needs_times = (evidence.log[earlier] != evidence.log[later]) & ~is_numbered
    is_later = evidence.timed[earlier] & evidence.timed[later] & (evidence.times[earlier] < evidence.times[later])
    found = {
        AGAINST_LINES: by_log[1:][by_log[1:] < by_log[:-1]],
        AGAINST_TIMES: timed[1:][evidence.times[timed[1:]] < evidence.times[timed[:-1]]],
        RESTART: order[restarts],
        UNNUMBERED: np.flatnonzero(~evidence.is_recorded & (len(ranks) > 0 and not len(uncounted))),
        UNCOUNTED: order[uncounted],
        BY_TIME: later[needs_times],
        UNFORCED: later[needs_times & ~is_later],
    }
    yield from ((sentence, int(events[0])) for sentence, events in found.items() if len(events))


def notes_on(remarks: Remarks) -> tuple[str, ...]:
    """Return the notes of a result."""
    return tuple(OrderNote(AssumptionKind.ORDER, text) for sentence in _NOTES if (text := worded(sentence, remarks)))


def worded(sentence: str, remarks: Remarks) -> str:
    """Return a sentence about all the nodes to which it applies, or an empty string if there are none."""
    names = sorted(name for name, of_node in remarks.items() if sentence in of_node)
    shown = ", ".join(names[:3]) + (", …" if len(names) > 3 else "")
    return sentence.format(nodes=shown, place=remarks[names[0]][sentence]) if names else ""
