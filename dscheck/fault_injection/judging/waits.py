"""Tells whether a line that never came was overdue before the first fault. This is a heuristic, and decides no outcome.

A request without an answer may precede the first fault, and still be its victim. So its wait is compared with the
earlier ones: if those took up to 0.05 s, and the fault came after 0.8 s, the answer was overdue by then.
"""

from collections.abc import Sequence
from itertools import pairwise

from dscheck.base.record import record
from dscheck.fault_injection.config import RunConfig
from dscheck.fault_injection.judging.observations import captures_of
from dscheck.fault_injection.run_log import MICROSECONDS, Line

_MIN_SAMPLES = 3
_FACTOR = 2
_JITTER_SECONDS = 0.05


@record
class EarlierWaits:
    """How many waits of one kind have ended, and the seconds of the longest. It is 0 if no answer came late."""

    count: int = 0
    longest: float = 0.0

    def is_overdue(self, seconds: float, rest: float) -> bool:
        """Return whether a wait is too long. With few others, it must also exceed the `rest` of the run file."""
        if self.count < _MIN_SAMPLES:
            return seconds > max(rest, _FACTOR * self.longest)
        return not self.longest or seconds > _FACTOR * self.longest + _JITTER_SECONDS


def waits_between(lines: Sequence[Line]) -> EarlierWaits:
    """Return the waits from each line to the next."""
    return _summary([later.time - earlier.time for earlier, later in pairwise(lines)])


def waits_for_answers(config: RunConfig, lines: Sequence[Line], blamed: Line, awaited: Sequence[str]) -> EarlierWaits:
    """Return how long the other events like `blamed` have waited for an `awaited` one.

    A rule is not consulted. An answer belongs to the latest request that has the same values under the same names, or
    to the next if there is none. If they share no name but `node`, it belongs to a request of the same process.
    """
    request = next((name for name, event in config.events.items() if captures_of(event, blamed.text) is not None), None)
    if request is None:
        return EarlierWaits()
    events = [line for line in lines if line.event]
    requests = _values(config, events, [request])
    answers = _values(config, events, [name for name in awaited if name != request])
    if not requests or not answers:
        return EarlierWaits()
    shared = sorted(set.intersection(*map(set, (*requests.values(), *answers.values()))) - {"node"})
    is_answered_by_itself = any(events[at].name == blamed.name for at in answers)

    def key(at: int, values: dict[str, str]) -> tuple[str, ...]:
        return tuple(values[name] for name in shared) or (events[at].name if is_answered_by_itself else "",)

    latest: dict[tuple[str, ...], int] = {}
    early_answers = set()
    waits: dict[int, int] = {}
    for at, line in enumerate(events):
        if at in requests:
            latest[own := key(at, requests[at])] = at
            if own in early_answers:
                early_answers.remove(own)
                waits[at] = 0
        elif at in answers and (own := key(at, answers[at])) in latest:
            waits[latest[own]] = line.time - events[latest[own]].time
        elif at in answers and shared:
            early_answers.add(own)
    return _summary([wait for at, wait in waits.items() if events[at] is not blamed])


def _values(config: RunConfig, lines: Sequence[Line], names: Sequence[str]) -> dict[int, dict[str, str]]:
    """Return the captures of the lines that are one of some events, by their index."""
    patterns = [config.events[name] for name in names if name in config.events]
    captured = ((at, captures_of(pattern, line.text)) for at, line in enumerate(lines) for pattern in patterns)
    return {at: values for at, values in captured if values is not None}


def _summary(microseconds: Sequence[int]) -> EarlierWaits:
    return EarlierWaits(len(microseconds), max(microseconds, default=0) / MICROSECONDS)
