"""Supplies the sequence numbers and operation ids that a log does not record.

A completion belongs to the last invocation of its process, as in Knossos' `history` namespace.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from dscheck.traces.events.arrays import Marks, Numbers, grouped_order, groups_of, np
from dscheck.traces.events.event import EventKind
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import ABSENT, CodedColumn, EventColumns, PackedEvents

_MAX_CONTINUED_SEQ = 1 << 62  # Counting on from a larger sequence number could overflow a column.


class Pairing:
    """Assigns operation ids to the invocations and completions of a history."""

    def __init__(self) -> None:
        self._open: dict[str, str] = {}
        self._count = 0

    def operation(self, process: str, kind: EventKind) -> str:
        """Return the operation id for the next event of a process.

        A second invocation leaves the first one open, and a completion without an invocation gets a new id. Both
        are left to the checks, because part of the log may be in another file.
        """
        if process in self._open and kind != "invoke":
            return self._open.pop(process)
        self._count += 1
        name = f"{process}#{self._count}"
        if kind == "invoke":
            self._open[process] = name
        return name

    def operations(self, columns: EventColumns, nodes: CodedColumn, by_node: Numbers) -> Numbers | None:
        """Return the numbers in the operation ids of many events, with 0 for events that are not operations.

        Returns None, and changes nothing, unless each process alternates between invoking and completing.

        Args:
            columns: the events.
            nodes: their processes.
            by_node: their offsets, sorted stably by process.
        """
        templates = columns.templates
        ids = np.zeros(len(by_node), np.int64)
        by_node = by_node[_is_operation(columns)[by_node]]
        if not len(by_node):
            return ids
        invokes = np.array([template.kind == "invoke" for template in templates.table])[templates.codes]
        node = nodes.codes[by_node]
        is_first = np.append(True, node[1:] != node[:-1])
        sorted_invokes = invokes[by_node]
        if ((sorted_invokes[1:] == sorted_invokes[:-1]) & ~is_first[1:]).any():
            return None
        processes = [nodes.table[code] for code in node[is_first].tolist()]
        if [process not in self._open for process in processes] != sorted_invokes[is_first].tolist():
            return None
        numbers = self._count + invokes.cumsum()
        self._count = int(numbers[-1])
        sorted_ids = numbers[by_node]
        sorted_ids[1:] = np.where(sorted_invokes[1:], sorted_ids[1:], sorted_ids[:-1])
        ids[by_node] = sorted_ids
        lasts = by_node[np.append(is_first[1:], True)].tolist()
        for process, first, last in zip(processes, by_node[is_first].tolist(), lasts, strict=True):
            if process in self._open:
                ids[first] = int(self._open.pop(process).rpartition("#")[2])
            if invokes[last]:
                self._open[process] = f"{process}#{ids[last]}"
        return ids


def numbered(columns: EventColumns, last_seq: dict[str, int], pairing: Pairing) -> EventColumns | None:
    """Return events with sequence numbers and operation ids.

    Returns None, and changes nothing, if only some events record these, or if the operations do not pair up.

    Args:
        columns: the events.
        last_seq: the latest sequence number of each node, which is updated.
        pairing: the open operations, which are updated.
    """
    lacks_seq = columns.seq == ABSENT
    codes: dict[str, int] = {}
    by_template = [codes.setdefault(template.node, len(codes)) for template in columns.templates.table]
    nodes = CodedColumn(columns.templates.translated(by_template, -1), list(codes))
    previous = [last_seq.get(node, 0) for node in nodes.table]
    if lacks_seq.any() != lacks_seq.all() or max(previous) > _MAX_CONTINUED_SEQ:
        return None
    by_node = grouped_order(nodes.codes, len(nodes.table))
    ids = None
    if columns.operations.table:
        if (_is_operation(columns) & (columns.operations.codes < 0)).any():
            return None
    elif (ids := pairing.operations(columns, nodes, by_node)) is None:
        return None
    sizes = np.bincount(nodes.codes)
    ends = sizes.cumsum()
    seq = columns.seq
    if lacks_seq[0]:
        seq = np.empty_like(seq)
        seq[by_node] = np.arange(1, len(seq) + 1) + np.repeat(previous - (ends - sizes), sizes)
    last_seq.update(zip(nodes.table, seq[by_node[ends - 1]].tolist(), strict=True))
    return replace(columns, seq=seq, generated_ids=ids)


def lacking_seq(of_last: Sequence[bool], count: int) -> Marks:
    """Mark those of the `count` events of a node that lack `seq`, given its entry in `FileOrigins.numbered`."""
    return np.append(np.zeros(count, np.bool_), np.array(of_last, np.bool_))[len(of_last) :]


def in_new_order(of_nodes: Mapping[str, Sequence[bool]], events: PackedEvents, order: Numbers) -> dict[str, list[bool]]:
    """Return the entries of `FileOrigins.numbered` that change when the events are put in an order."""
    if not any(of_nodes.values()):
        return {}
    names, node = events.nodes()
    rank = np.argsort(order)
    return {
        name: lacking_seq(of_nodes[name], len(own))[np.argsort(rank[own])].tolist()
        for own in groups_of(node, 1)
        if of_nodes.get(name := names[node[own[0]]])
    }


def _is_operation(columns: EventColumns) -> Marks:
    templates = columns.templates
    return np.array([template.kind in OPERATION_KINDS for template in templates.table])[templates.codes]
