"""Check that the order of a file is causal. By transitivity, it suffices to check immediate causes."""

from dscheck.traces.arrays import Numbers, np
from dscheck.traces.causality.columns import Columns, TableTooLarge
from dscheck.traces.causality.happens_before import HappensBefore, happens_before
from dscheck.traces.causality.messages import SendOf
from dscheck.traces.event import Trace
from dscheck.traces.packed_events import marks_of

_CHUNK = 1 << 16  # rows at a time


def effect_before_cause(trace: Trace, columns: Columns, edges: SendOf) -> tuple[int, int] | None:
    """Return the indices of the first event that precedes one of its causes, and of its last such cause.

    Args:
        trace: its vector clocks must be valid and its messages acyclic.
        edges: maps the index of a delivery to that of a send that happened before it.

    Raises:
        TableTooLarge: the vector clocks do not fit in memory.
    """
    index = columns.index
    same_node = columns.node[1:] == columns.node[:-1]
    effects = [index[1:][same_node], edges.deliveries]
    causes = [index[:-1][same_node], edges.sends]
    if marks_of(trace.events, "vector").any():
        known = _clock_matrix(trace, columns)
        for start in range(0, len(index), _CHUNK):
            learned = _learned(columns, known, start, min(start + _CHUNK, len(index)))
            effects.append(learned[0])
            causes.append(learned[1])
    effect = np.concatenate(effects)
    cause = np.concatenate(causes)
    early = np.flatnonzero(effect < cause)
    if not len(early):
        return None
    first = int(effect[early].min())
    return first, int(cause[early[effect[early] == first]].max())


def _clock_matrix(trace: Trace, columns: Columns) -> Numbers:
    if not trace.header.gaps and len(columns.recorded_vectors) == len(columns.index):
        return columns.recorded_vectors
    order = happens_before(trace)
    if not isinstance(order, HappensBefore):
        raise TableTooLarge(order.reason)
    return order.known


def _learned(columns: Columns, known: Numbers, start: int, end: int) -> tuple[Numbers, Numbers]:
    """Return the effects and causes implied by clock entries that increase in the rows from `start` to `end`."""
    block = known[start:end]
    before = np.zeros_like(block)
    before[1:] = block[:-1]
    if start:
        before[0] = known[start - 1]
    before[np.isin(np.arange(start, end), columns.starts)] = 0  # a node's first event has no predecessor
    grew = block > before
    grew[np.arange(end - start), columns.node[start:end]] = False
    rows, nodes = np.nonzero(grew)
    causes = columns.starts[nodes] + block[rows, nodes] - 1
    effects: Numbers = columns.index[start + rows]
    return effects, columns.index[causes]
