"""Which processes are up or down in a search state, where no event says so.

A spec with crashes has a variable `up` for each process. The log seldom records it: a node without any line is assumed
to be up, and a node whose lines end may have crashed. An explanation must not present either as a recorded fact.
"""

from collections.abc import Iterator

from dscheck.conformance.search import ConformanceSearch, Explanation
from dscheck.model_checking.engines.recordable_steps import Process


def presumed_down(search: ConformanceSearch, end: Explanation) -> list[str]:
    """Name the nodes that must have crashed for an execution to match, although no event records a crash."""
    moves = search.moves
    if not moves.silent_crashes or not moves.ends_are_crashes:
        return []
    matcher = moves.matcher
    down = silently_crashed(search, end)
    if moves.pending:
        down |= moves.pending.omitted_receivers(end.configuration.unrecorded)
    nodes = {actor: node for node, actor in reversed(list(matcher.names.actors.items()))}
    return [nodes.get(actor) or matcher.system.process_name(*actor) for actor in sorted(down)]


def silently_crashed(search: ConformanceSearch, end: Explanation) -> set[Process]:
    """Return the processes that are down in a search state, if no event records a crash."""
    if not search.moves.ends_are_crashes:
        return set()
    return {process for process, is_up in _statuses(search, end) if not is_up}


def assumed_up(search: ConformanceSearch, end: Explanation) -> set[Process]:
    """Return the processes that may crash and are up in a search state, but have had no event."""
    lanes = zip(search.step_order.lanes, end.read, strict=True)
    acting = {step.actor for lane, read in lanes for step in lane.steps[:read]}
    return {process for process, is_up in _statuses(search, end) if is_up and process not in acting}


def _statuses(search: ConformanceSearch, end: Explanation) -> Iterator[tuple[Process, bool]]:
    """Yield each process that may crash, and whether it is up in a search state."""
    for (variable, indices), value in zip(search.moves.matcher.layout.slots, end.state, strict=True):
        if variable.role == "up":
            yield (variable.indices[0].process, indices[0]), bool(value)
