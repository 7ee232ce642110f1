"""The steps after the last line of a finished run, which must keep their durations too."""

from dataclasses import replace
from heapq import heappop, heappush
from itertools import count, product
from math import inf

from dscheck.conformance.endings.settling import Settling
from dscheck.conformance.search import SearchLimitExceeded
from dscheck.conformance.timed.intervals import NOW
from dscheck.conformance.timed.search import TimedExplanation, TimedSearch, VisitedZones

_MAX_STATES = 20_000


class TimedSettling:
    """Decides whether unrecorded steps can lead to a valid end in an order that time allows.

    Attributes:
        has_refused: some end was valid only without time.
    """

    def __init__(self, search: TimedSearch, settling: Settling) -> None:
        self.has_refused = False
        self._search = search
        self._settling = settling
        self._visited = VisitedZones(search.system)
        self._numbers = count(1)

    def settles(self, end: TimedExplanation) -> bool:
        """Search best first, by the distance of `final` from true.

        Raises:
            SearchLimitExceeded: all searches together have too many states.
        """
        search = self._search
        queue = [(0.0, 0, _without_origins(end))]
        while queue:
            *_, source = heappop(queue)
            if self._settling.is_settled(source.configuration):
                return True
            if self._visited.covers(source):
                continue
            self._visited.add(source)
            moves = list(self._settling.moves_from(source.configuration))
            choices = product(search.waited(source), moves)
            successors = (one for zone, move in choices for one in search.after(source, zone, move))
            for after in successors:
                if (number := next(self._numbers)) > _MAX_STATES:
                    raise SearchLimitExceeded(f"{_MAX_STATES:,}")
                heappush(queue, (self._settling.distance(after.state), -number, after))
        self.has_refused = True
        return False


def _without_origins(end: TimedExplanation) -> TimedExplanation:
    """Drop the bounds on absolute time, so that the states of a periodic timer recur."""
    kept = {NOW, *(start for _, start in end.running)}
    zone = [
        [bound if row == column or {row, column} <= kept else inf for column, bound in enumerate(bounds)]
        for row, bounds in enumerate(end.zone)
    ]
    return replace(end, zone=zone)
