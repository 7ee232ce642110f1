"""The sequential algorithms on a decision process, in the C runtime; see `runtime/c/markov.h`."""

import ctypes
from typing import Any

import numpy as np
import numpy.typing as npt

from dscheck.engines.native.ffi import DecisionProcessStruct, GraphStruct, IterationStruct
from dscheck.engines.native.library import Runtime
from dscheck.engines.probabilistic.decision_process import DecisionProcess, Floats, Mask
from dscheck.engines.probabilistic.interval_iteration import Iteration
from dscheck.engines.probabilistic.kernels import Components, Kernels


class NativeKernels(Kernels):
    """The algorithms in C. Each call returns after work that is about linear in the size of the process."""

    def __init__(self, runtime: Runtime) -> None:
        self._c = runtime.functions

    def components(self, process: DecisionProcess, roots: range) -> Components:
        """See `Kernels`."""
        first = process.first_branch[process.first_choice]
        degrees = np.diff(first).astype(np.uint32)
        edges = np.column_stack((process.targets, process.label_numbers))
        graph = GraphStruct(_address(first), _address(degrees), _address(edges))
        numbers = np.zeros(process.size, np.uint32)
        order = np.empty(process.size, np.uint32)
        work = np.zeros(5 * process.size, np.uint32)
        count = self._c.markov_components(
            graph, process.size, roots.start, roots.stop, _address(numbers), _address(order), _address(work)
        )
        return Components(numbers, order[:count])

    def attractor(self, process: DecisionProcess, seeds: Mask, *, forced: bool) -> Mask:
        """See `Kernels`."""
        reached = seeds.copy()
        missing = process.choice_counts.astype(np.uint32) if forced else np.ones(process.size, np.uint32)
        work = np.zeros(2 * process.size + len(process.owners) + len(process.targets) + 2, np.uint32)
        self._c.markov_attractor(_struct_of(process), _address(reached), _address(missing), _address(work))
        return reached

    def shortest_path(self, process: DecisionProcess, lengths: Floats, start: int, ends: Mask) -> list[int] | None:
        """See `Kernels`."""
        arrivals = np.empty(process.size, np.uint64)
        queue = np.empty((len(process.targets), 2), np.uint64)
        path = np.empty(process.size, np.uint64)
        count = self._c.markov_shortest_path(
            _struct_of(process), _address(lengths), start, *map(_address, (ends, arrivals, queue, path))
        )
        return path[:count][::-1].tolist() if count else None

    def iterate(self, iteration: Iteration, component: int) -> tuple[int, int]:
        """See `Kernels`."""
        tables = iteration.first_node, iteration.weights, iteration.costs
        bounds = iteration.low, iteration.high, iteration.gathered, iteration.escape
        count = len(iteration.first_node) - 1
        struct = IterationStruct(count, iteration.maximize, iteration.negligible, *map(_address, (*tables, *bounds)))
        updates = ctypes.c_uint64()
        return self._c.markov_iterate(_struct_of(iteration.process), struct, component, updates), updates.value


def _struct_of(process: DecisionProcess) -> DecisionProcessStruct:
    arrays = process.first_choice, process.first_branch, process.owners, process.targets, process.label_numbers
    return DecisionProcessStruct(process.size, *map(_address, arrays))


def _address(array: npt.NDArray[Any]) -> int:
    """Return the address of an array's items. The caller must keep the array alive."""
    assert array.flags.c_contiguous
    return array.ctypes.data
