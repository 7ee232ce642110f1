"""Decides linearizability by trying every order, or by a search without pruning."""

import itertools
from collections.abc import Sequence
from copy import copy
from dataclasses import replace

from dscheck.traces.histories.linearizability.checker import decide
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult


def has_order(part: Partition) -> bool:
    """The definition: some order of all that returned and some that did not, none before one that it followed."""
    optional = [index for index, item in enumerate(part.items) if item.returned is None]
    needed = [index for index, item in enumerate(part.items) if item.returned is not None]
    for size in range(len(optional) + 1):
        for chosen in itertools.combinations(optional, size):
            for order in itertools.permutations([*needed, *chosen]):
                if _explained(part, order):
                    return True
    return False


def _explained(part: Partition, order: Sequence[int]) -> bool:
    for first, second in itertools.combinations(order, 2):
        returned = part.items[second].returned
        if returned is not None and returned < part.items[first].called:
            return False
    states = {part.initial}
    for index in order:
        states = {after for state in states for after in part.object.step(state, part.items[index].call)}
    return bool(states)


def plain_search(part: Partition) -> PartitionResult:
    """Search in Python, without the pruning that a model supplies."""
    model = copy(part.object)
    vars(model).update(looks_ahead=False, expiries=lambda *_: {})
    return decide([replace(part, object=model)], nodes=1_000_000, shortcuts=False, native=False)[0]
