"""The binding of `runtime/c/histories/order_repair.h`, a local search for an order without conflicting versions."""

import ctypes

from dscheck.traces.events.arrays import Numbers, np

_TIME_RANGE = 1 << 30
_LANES = 4
_SEED = 88172645463325252
_INPUT_ARRAYS = 11
_WORKING_ARRAYS = 5  # the weights and the working memory

Pairs = tuple[Numbers, Numbers]


class _Repair(ctypes.Structure):
    _fields_ = (
        ("random", ctypes.c_uint64),
        ("work", ctypes.c_uint64),
        ("nodes", ctypes.c_int32),
        ("versions", ctypes.c_int32),
        ("snapshot_offset", ctypes.c_int32),
        ("arrays", ctypes.c_void_p * (_INPUT_ARRAYS + 1 + _WORKING_ARRAYS)),
    )


class NativeRepair:
    """One search, which is deterministic. The header describes its input.

    Args:
        order: the nodes in topological order, which the attribute of this name keeps up to date.
        edges: the sources and the targets.
        versions: the keys, in ascending order, and the writers.
        reads: the versions and the snapshot nodes that read them.
    """

    def __init__(
        self, library: ctypes.CDLL, order: Numbers, snapshot_offset: int, edges: Pairs, versions: Pairs, reads: Pairs
    ) -> None:
        self._library = library
        self.order = order
        keys, writers = versions
        nodes, count = len(order), len(keys)
        sources, targets = edges
        read_versions, readers = reads
        writing = [writers + offset for offset in sorted({0, snapshot_offset})]
        accessed = np.concatenate([np.tile(np.arange(count), len(writing)), read_versions])
        inputs = (
            *_index_lists(sources, targets, nodes),
            *_index_lists(targets, sources, nodes),
            *_index_lists(np.concatenate([*writing, readers]), accessed, nodes),
            *_index_lists(read_versions, readers, count),
            writers,
            np.searchsorted(keys, keys, "left"),
            np.searchsorted(keys, keys, "right"),
        )
        self._times = np.empty(nodes, np.int32)
        self._arrays = [
            *(np.ascontiguousarray(array, np.int32) for array in inputs),
            self._times,
            *np.zeros((_WORKING_ARRAYS, count + _LANES), np.int32),
        ]
        addresses = tuple(array.ctypes.data for array in self._arrays)
        self._struct = _Repair(_SEED, 0, nodes, count, snapshot_offset, addresses)

    def run_round(self, max_work: int) -> tuple[int, int]:
        """Improve the order. Return the number of versions that were in conflict before, and the work done."""
        count = len(self.order)
        self._times[self.order] = np.arange(1, count + 1) * (_TIME_RANGE // (count + 2))
        conflicts: int = self._library.order_repair_round(ctypes.byref(self._struct), ctypes.c_uint64(max_work))
        self.order = self.order[np.argsort(self._times[self.order], kind="stable")]
        return conflicts, self._struct.work


def _index_lists(indices: Numbers, items: Numbers, count: int) -> Pairs:
    """Return the fields of a `struct index_lists` that has each item in the list of its index."""
    by_index = np.argsort(indices, kind="stable")
    return np.searchsorted(indices[by_index], np.arange(count + 1)), items[by_index]
