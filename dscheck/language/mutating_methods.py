"""The methods that change a list, set or map in place. `shorthands.methods` rewrites them to assignments."""

RECEIVERS: dict[str, dict[str, tuple[int, int]]] = {
    "append": {"list": (1, 1)},
    "appendleft": {"list": (1, 1)},
    "extend": {"list": (1, 1)},
    "insert": {"list": (2, 2)},
    "reverse": {"list": (0, 0)},
    "sort": {"list": (0, 2)},
    "popleft": {"list": (0, 0)},
    "add": {"set": (1, 1)},
    "discard": {"set": (1, 1)},
    "difference_update": {"set": (1, 1)},
    "intersection_update": {"set": (1, 1)},
    "setdefault": {"map": (1, 2)},
    "remove": {"set": (1, 1), "list": (1, 1)},
    "pop": {"list": (0, 1), "map": (1, 2)},
    "update": {"map": (1, 1), "set": (1, 1)},
    "clear": {"set": (0, 0), "map": (0, 0), "list": (0, 0)},
}
"""For each method, the kinds of collection that have it, with the least and the greatest number of arguments."""

WITH_RESULT = frozenset({"pop", "popleft", "setdefault"})
"""The methods that also have a value."""
