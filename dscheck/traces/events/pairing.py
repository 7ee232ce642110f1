"""Pairs the parts of a recorded collection with those of an expected one, when a part may fit several."""

from collections.abc import Callable, Sequence
from typing import Any


def first_unpaired(parts: Sequence[Any], items: Sequence[Any], fit: Callable[[Any, Any], bool]) -> int | None:
    """Return the index of the first part at which no one-to-one matching with the items exists, or None.

    Uses bipartite matching by augmenting paths, because a part may fit several items.
    H. W. Kuhn: The Hungarian method for the assignment problem. Naval Research Logistics 2, 1955.
    """
    taken_by: dict[int, Any] = {}
    for number, part in enumerate(parts):
        if not _place(part, items, fit, taken_by, set()):
            return number
    return None


def _place(
    part: Any, items: Sequence[Any], fit: Callable[[Any, Any], bool], taken_by: dict[int, Any], tried: set[int]
) -> bool:
    """Give a part an item, moving other parts if necessary. As a closure, this would leave a reference cycle."""
    for at, item in enumerate(items):
        if at not in tried and fit(part, item):
            tried.add(at)
            if at not in taken_by or _place(taken_by[at], items, fit, taken_by, tried):
                taken_by[at] = part
                return True
    return False
