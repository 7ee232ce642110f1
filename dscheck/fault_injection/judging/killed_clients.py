"""Recognizes the violations that the runner itself may have caused by killing the clients.

    12:00:09.9 [ann] submitting 57
    12:00:10.0 [dscheck] the workload ends

No wait brings ann's line `57 confirmed`, so a rule that demands it would reject a correct program. But the request
may also hang, so such a run is unknown, and not accepted.
"""

from collections.abc import Set as AbstractSet

from dscheck.fault_injection.config import RunConfig
from dscheck.fault_injection.messages import Violation
from dscheck.fault_injection.output.observations import Observations, matches
from dscheck.fault_injection.output.own_lines import WORKLOAD_ENDS
from dscheck.fault_injection.output.run_log import MICROSECONDS, Line


class KilledClients:
    """The clients that were killed just before the line `end`."""

    def __init__(self, config: RunConfig, seen: Observations, names: AbstractSet[str], end: Line) -> None:
        self._config = config
        self._seen = seen
        self._names = names
        self._end = end

    def may_explain(self, violation: Violation, lines: list[Line]) -> bool:
        """Return whether a rule only lacks lines of these clients, for requests that may have been in progress."""
        if any(matches(event, WORKLOAD_ENDS) for event in self._config.events.values()):
            return False  # The rules say themselves what the kill excuses.
        if not violation.awaited or not all(map(self._is_own_event, violation.awaited)):
            return False
        blamed = violation.all_lines or (violation.line,)
        return all(0 < number <= len(lines) and self._was_in_progress(lines[number - 1]) for number in blamed)

    def _is_own_event(self, event: str) -> bool:
        printers = self._seen.printers.get(event)
        return printers is not None and printers <= self._config.clients.keys()

    def _was_in_progress(self, request: Line) -> bool:
        """Return whether a line is recent. That of a client which has been waiting since then may be older."""
        if request.name not in self._names:
            return False
        config = self._config
        is_waiting = self._seen.last_events.get(request.name) is request
        seconds = max(config.rest, config.patience) if is_waiting else config.rest
        return self._end.time - request.time <= seconds * MICROSECONDS
