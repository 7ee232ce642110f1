"""The binding of `runtime/c/histories/linearizer.h`, which searches for linearizations on several threads."""

import ctypes
from enum import IntEnum
from typing import Any

from dscheck.base.record import record
from dscheck.traces.events.arrays import Numbers, np

UNSET_COUNT = -(1 << 63)
NO_GUARD, EITHER, NEITHER = range(3)
NO_EFFECT, SET, ADD = range(3)


class Decision(IntEnum):
    """The status of one object."""

    UNDECIDED = 0
    LINEARIZABLE = 1
    NOT_LINEARIZABLE = 2
    NO_MEMORY = 3
    INTERNAL_ERROR = 4


class Result(IntEnum):
    """The fields of a `struct object_result`."""

    DECISION = 0
    NODES = 1
    STEPS = 2
    EXPLAINED = 3
    FAILING = 4
    ORDER_LENGTH = 5


@record
class ObjectHistories:
    """The input of a linearizer. The header describes the fields. A row of `transitions` is a `struct transition`."""

    starts: Numbers
    initial_states: Numbers
    transitions: Numbers
    kinds: Numbers
    called: Numbers
    returned: Numbers
    repeatable: bool = False


_ARRAYS = ("starts", "initial_states", "transitions", "kinds", "called", "returned", "results", "order")


class _Histories(ctypes.Structure):
    _fields_ = (
        ("objects", ctypes.c_uint64),
        ("repeatable", ctypes.c_uint64),
        *((name, ctypes.c_void_p) for name in _ARRAYS),
    )


def _address(array: Any) -> int | None:
    """Return the address of a writable array, or None if it is empty. This is faster than `ndarray.ctypes`."""
    return ctypes.addressof(ctypes.c_char.from_buffer(array)) if array.size else None


class Linearizer:
    """The searches of several objects.

    Attributes:
        results: a row per object, indexed by `Result`.
        order: the linearization of each object, at its start.

    Raises:
        MemoryError: the system refused memory.
    """

    def __init__(self, library: ctypes.CDLL, histories: ObjectHistories, workers: int) -> None:
        library.linearizer_new.restype = ctypes.c_void_p
        library.linearizer_run.restype = ctypes.c_uint64
        library.linearizer_begin_turn.restype = library.linearizer_free.restype = None
        objects = len(histories.initial_states)
        self._library = library
        self._workers = min(workers, objects)
        self.results = np.zeros((objects, len(Result)), np.int64)
        self.order = np.empty(len(histories.kinds), np.int32)
        wide = (histories.starts, histories.initial_states, histories.transitions)
        narrow = (histories.kinds, histories.called, histories.returned)
        self._inputs = [
            *(np.ascontiguousarray(array, np.int64) for array in wide),
            *(np.ascontiguousarray(array, np.int32) for array in narrow),
        ]
        addresses = map(_address, (*self._inputs, self.results, self.order))
        struct = _Histories(objects, histories.repeatable, *addresses)
        self._handle = ctypes.c_void_p(library.linearizer_new(ctypes.byref(struct)))
        if not self._handle:
            raise MemoryError("no memory is left for the search")

    def close(self) -> None:
        """Free the searches."""
        self._library.linearizer_free(self._handle)

    def begin_turn(self, nodes_per_operation: int, max_nodes: int) -> None:
        """Raise the node limit of each undecided object in proportion to its size, up to a maximum."""
        limits = map(ctypes.c_uint64, (nodes_per_operation, max_nodes))
        self._library.linearizer_begin_turn(self._handle, *limits)

    def run(self, quantum: int) -> int:
        """Let each thread do about `quantum` steps. Return the steps done, or 0 if the turn is over."""
        steps: int = self._library.linearizer_run(self._handle, self._workers, ctypes.c_uint64(quantum))
        return steps
