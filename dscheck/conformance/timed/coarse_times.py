"""What `--durations` concludes from events that may have a resolution of a second. See `causality.whole_seconds`."""

from collections.abc import Iterator

from dscheck.base.time_units import UNITS
from dscheck.conformance.timed.execution import Execution
from dscheck.traces.causality.whole_seconds import (
    coarse_events,
    doubt_at,
    needing_fine_reading,
)
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Place
from dscheck.traces.events.packed_events import packed
from dscheck.traces.finding import DURATIONS, TraceFinding

_SECOND = UNITS["s"]


def with_coarse_doubt(accepted: TraceFinding, execution: Execution) -> TraceFinding:
    """Doubt an acceptance if a duration of its execution is broken in case a coarse line is up to a second later.

    A second search cannot show that: it needs only some times that fit, and the coarse reading allows more.
    """
    trace = execution.search.trace
    coarse = set(packed(trace.events).places_at(np.flatnonzero(coarse_events(trace))))
    if not coarse or not accepted.data[DURATIONS]["is_tested"]:
        return accepted
    place = next(_deciding_lines(execution, coarse, accepted.data[DURATIONS]["measured"]), None)
    return accepted if place is None else needing_fine_reading(accepted, doubt_at(trace, [place]))


def _deciding_lines(execution: Execution, coarse: set[Place], measured: dict[str, bool | None]) -> Iterator[Place]:
    """Yield the coarse lines at which a tested interval begins or ends within a second of its bound."""
    search = execution.search
    slack = search.settings.slack
    tested = {name for name, result in measured.items() if result is not False} or set(measured)
    for span in execution.spans:
        interval = span.interval
        if interval.subject.name not in tested:
            continue
        # A hidden step is dated by the recorded line on its outer side.
        start = execution.line(execution.line_until(span.start))
        end = execution.line(execution.line_from(span.end or len(execution.path)))
        assert start is not None
        assert end is not None
        length = end.time - start.time
        # The deadline grows by the slack, and each of the two lines may be off by half of it.
        may_be_late = length + _SECOND > interval.high + 2 * slack
        if may_be_late and end.witness.place in coarse:
            yield end.witness.place
        may_be_early = max(length - _SECOND, 0) < interval.low - slack and execution.has_elapsed(span)
        if may_be_early and start.witness.place in coarse:
            yield start.witness.place
