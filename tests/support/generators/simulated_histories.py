"""Seeded histories of simulated objects, which are linearizable unless results are corrupted."""

import random
from typing import Any

from dscheck.traces.events.event import Trace
from tests.support.fixtures.history_traces import history_trace

VALUES = [1, 2, 3, "", None, "a", True, [1]]
Line = tuple[str, str, str, Any, Any]  # process, kind, function, value, key


def _cell(rng: random.Random, state: dict, key: Any, functions: list[str]) -> tuple[str, Any, Any]:
    function = rng.choice(functions)
    values = VALUES if state["has odd values"] else VALUES[:3]
    if function == "read":
        return function, None, state.get(key)
    if function == "delete":
        existed = key in state
        state.pop(key, None)
        return function, None, existed
    if function == "append":
        state[key] = f"{state.get(key) or ''}x"
        return function, "x", None
    old, new = rng.choice(values), rng.choice(values)
    applies = function == "write" or (key in state and repr(state[key]) == repr(old))
    if applies:
        state[key] = new
    return (function, new, None) if function == "write" else (function, [old, new], applies)


def _perform(model: str, rng: random.Random, state: dict, key: Any, process: str) -> tuple[str, Any, Any]:
    """Apply a random operation, and return its function, argument and result."""
    if model == "counter":
        if rng.random() < 0.4:
            return "read", None, state.get(key)
        amount = rng.randint(-1, 2)
        state[key] = state.get(key, 0) + amount
        return ("incrby", amount, state[key]) if rng.random() < 0.5 else ("add", amount, None)
    if model == "element-set":
        function = rng.choice(["add", "remove", "contains"])
        element = rng.choice("xy")
        was_member = state.get((key, element), False)
        if function == "contains":
            return function, element, was_member
        state[key, element] = function == "add"
        return function, element, rng.choice([None, was_member != state[key, element]])
    if model in ("lock", "owned-lock"):
        function = rng.choice(["acquire", "release"])
        holder = process if model == "owned-lock" else "anyone"
        succeeds = state.get(key) == (None if function == "acquire" else holder)
        if succeeds:
            state[key] = holder if function == "acquire" else None
        return function, None, succeeds
    functions = {"register": [], "cas-register": ["cas"], "kv": ["cas", "delete"], "append": ["append"]}[model]
    return _cell(rng, state, key, ["read", "write", *functions])


def simulated_lines(
    model: str, rng: random.Random, operations: int, clients: int, keys: int = 1, corruptions: int = 0
) -> list[Line]:
    """Return the events of a history in which some operations time out. `append` is a model like `kv`."""
    state: dict = {"has odd values": model != "append" and rng.random() < 0.3}
    lines: list[Any] = []
    invoked: dict[str, tuple[int, Any]] = {}
    performed: dict[str, Line] = {}
    while operations or invoked or performed:
        process = f"p{rng.randrange(clients)}"
        if process in performed:
            lines.append(performed.pop(process))
        elif process in invoked:
            position, key = invoked.pop(process)
            kind = rng.choices(["ok", "info", "fail"], [12, 2, 1])[0]
            takes_effect = kind == "ok" or (kind == "info" and rng.random() < 0.5)
            function, argument, result = _perform(model, rng, state if takes_effect else dict(state), key, process)
            lines[position] = (process, "invoke", function, argument, key)
            performed[process] = (process, kind, function, result if kind == "ok" else None, key)
        elif operations:
            operations -= 1
            invoked[process] = (len(lines), f"k{rng.randrange(keys)}")
            lines.append(None)
    results = [at for at, line in enumerate(lines) if line[1] == "ok" and (line[3] is not None or line[2] == "read")]
    for position in rng.sample(results, min(corruptions, len(results))):
        process, kind, function, result, key = lines[position]
        is_flag = isinstance(result, bool) and function != "read"
        lines[position] = (process, kind, function, not result if is_flag else rng.randint(0, 3), key)
    return lines


def simulated_trace(model: str, rng: random.Random, *sizes: int, corruptions: int = 0) -> Trace:
    """Return such a history as a trace."""
    return history_trace(*simulated_lines(model, rng, *sizes, corruptions=corruptions))
