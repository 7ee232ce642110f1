"""Check that the order of a file is causal. By transitivity, it suffices to check immediate causes."""

from dscheck.traces.causality.columns import Columns, TableTooLarge
from dscheck.traces.causality.happens_before import NoOrder, happens_before
from dscheck.traces.causality.messages import SendOf
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import marks_of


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
        order = happens_before(trace)
        if isinstance(order, NoOrder):
            raise TableTooLarge(order.reason)
        effect_rows, cause_rows = order.edges_between_nodes()
        effects.append(index[effect_rows])
        causes.append(index[cause_rows])
    effect = np.concatenate(effects)
    cause = np.concatenate(causes)
    early = np.flatnonzero(effect < cause)
    if not len(early):
        return None
    first = int(effect[early].min())
    return first, int(cause[early[effect[early] == first]].max())
