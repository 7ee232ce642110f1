"""The sequential algorithms on a decision process, which array operations cannot express.

`Kernels` has them in Python, for use without the native runtime, and `NativeKernels` in C; see `runtime/c/markov.h`.
"""

import ctypes
from heapq import heappop, heappush
from itertools import accumulate
from typing import Any, NamedTuple

import numpy as np
import numpy.typing as npt

from dscheck.model_checking.engines.native.ffi import DecisionProcessStruct, GraphStruct, IterationStruct
from dscheck.model_checking.engines.native.library import Runtime
from dscheck.model_checking.engines.probabilistic.decision_process import DecisionProcess, Floats, Mask, Numbers
from dscheck.model_checking.engines.probabilistic.interval_iteration import Iteration, iterate_component
from dscheck.model_checking.search.components import components


class Components(NamedTuple):
    """Strongly connected components.

    Attributes:
        numbers: The component of each node, from 1 on in reverse topological order; 0 if it was not reached.
        order: The reached nodes, in ascending order of their components.
    """

    numbers: Numbers
    order: Numbers


class Kernels:
    """The algorithms in Python."""

    def components(self, process: DecisionProcess, roots: range) -> Components:
        """Find the strongly connected components that are reachable from `roots`."""
        first = process.first_branch[process.first_choice].tolist()
        targets = process.targets.tolist()
        numbers = [0] * process.size
        order: list[int] = []
        found = components(roots, lambda node: targets[first[node] : first[node + 1]])
        for number, component in enumerate(found, 1):
            order += component
            for node in component:
                numbers[node] = number
        return Components(np.array(numbers, np.uint32), np.array(order, np.uint32))

    def attractor(self, process: DecisionProcess, seeds: Mask, *, forced: bool) -> Mask:
        """Return the nodes from which `seeds` are reached with positive probability.

        If `forced`, this must hold for all ways of choosing, and otherwise for some way.
        """
        choice_of_branch = np.repeat(np.arange(len(process.owners)), process.branch_counts)
        entering = choice_of_branch[np.argsort(process.targets, kind="stable")].tolist()
        first = [0, *accumulate(np.bincount(process.targets, minlength=process.size).tolist())]
        owners = process.owners.tolist()
        missing = process.choice_counts.tolist() if forced else [1] * process.size
        is_counted = [False] * len(owners)
        reached = seeds.tolist()
        queue = np.flatnonzero(seeds).tolist()
        for node in queue:  # the list grows during the loop
            for choice in entering[first[node] : first[node + 1]]:
                owner = owners[choice]
                if is_counted[choice] or reached[owner]:
                    continue
                is_counted[choice] = True
                missing[owner] -= 1
                if not missing[owner]:
                    reached[owner] = True
                    queue.append(owner)
        return np.array(reached, np.bool_)

    def shortest_path(self, process: DecisionProcess, lengths: Floats, start: int, ends: Mask) -> list[int] | None:
        """Return the branches of a shortest path to one of `ends`, or None (Dijkstra, 1959)."""
        first = process.first_branch[process.first_choice].tolist()
        targets = process.targets.tolist()
        branch_lengths = lengths.tolist()
        arrivals: dict[int, tuple[int, int]] = {}
        pending = [(0.0, -1, start, start)]
        while pending:
            distance, branch, node, before = heappop(pending)
            if node in arrivals:
                continue
            arrivals[node] = branch, before
            if ends[node]:
                path = []
                while node != start:
                    branch, node = arrivals[node]
                    path.append(branch)
                return path[::-1]
            for branch in range(first[node], first[node + 1]):
                if targets[branch] not in arrivals:
                    heappush(pending, (distance + branch_lengths[branch], branch, targets[branch], node))
        return None

    def iterate(self, iteration: Iteration, component: int) -> tuple[int, int]:
        """Improve the bounds of the components from `component` on, for a limited time.

        Returns the first component that has not converged, and the number of branch updates spent on it.
        """
        if iteration.is_small(component):
            return component, 0  # Array operations would take longer than the exact solution.
        has_converged, updates = iterate_component(iteration, component)
        return (component + 1, 0) if has_converged else (component, updates)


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
    return int(array.ctypes.data)
