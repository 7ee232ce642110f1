"""Chooses the recorded step that a rejection blames.

When the search is stuck, each node has a next step that it could not match. The choice among them can change a verdict,
since the checker tries other interpretations of the log according to the rejected event.
"""

from collections.abc import Sequence
from functools import partial
from itertools import filterfalse, islice

from dscheck.conformance.constraints import RecordedStep
from dscheck.conformance.rejections.near_misses import NearMisses
from dscheck.conformance.search import ConformanceSearch, Explanation, SearchResult

_MAX_SOURCES = 200  # search states that are compared with the event


def refused_step(search: ConformanceSearch, found: SearchResult) -> tuple[RecordedStep, list[Explanation]]:
    """Return the earliest step that cannot follow the longest prefixes, and the explanations of its prefix.

    A delivery without an id comes last, because it may only be waiting for a node that is stuck.
    """
    waiting = []
    for item, cut in islice(search.step_order.steps_after({one.read for one in found.furthest}), _MAX_SOURCES):
        sources = [candidate for candidate in found.furthest if candidate.read == cut][:_MAX_SOURCES]
        configuration = sources[0].configuration
        is_delivery_without_id = item.first.event.kind == "recv" and not item.links
        if not is_delivery_without_id or search.moves.matching(configuration, item):
            return item, sources
        if not NearMisses(search.moves, item, configuration).closest().lacks_message:
            return item, sources
        waiting.append((item, sources))
    return waiting[0]


def blocking_step(search: ConformanceSearch, item: RecordedStep, sources: Sequence[Explanation]) -> RecordedStep | None:
    """If a step does match, return the step that stopped the search, which partial-order reduction put first."""

    def matches(step: RecordedStep) -> bool:
        return any(search.recorded_moves(source, step, step.index) for source in sources)

    if not matches(item):
        return None
    order = search.step_order
    tried = order.following(sources[0].read, partial(search.moves.matching, sources[0].configuration))
    return next(filterfalse(matches, (order.located(step, index) for step, index, _ in tried)), None)
