"""Seeded histories of collections whose values are unique, and a brute-force test that shares no code with dscheck."""

from functools import cache
from math import inf

UPDATES = {
    "queue": ["enqueue"],
    "stack": ["push"],
    "set": ["add"],
    "shrinking set": ["add", "remove"],
    "list": ["append", "append", "append", "put"],
    "string": ["append", "append", "append", "put"],
    "digits": ["append", "append", "append", "put"],  # strings that can be split in several ways
}
READS = {"queue": "dequeue", "stack": "pop"}
MODELS = {"shrinking set": "set", "list": "kv", "string": "kv", "digits": "kv"}


def initial_state(kind):
    return "" if kind in ("string", "digits") else ()


def apply(state, function, argument):
    """Return the next state and the result."""
    if function == "read":
        return state, state
    if function == "put":
        return argument, None
    if function == "dequeue":
        return state[1:], state[0] if state else None
    if function == "pop":
        return state[:-1], state[-1] if state else None
    if function == "add":
        return tuple(sorted((*state, argument))), None
    if function == "remove":
        return tuple(element for element in state if element != argument), None
    return state + (argument if isinstance(state, str) else (argument,)), None


def _argument(kind, function, number, state, rng):
    if kind in ("string", "digits"):
        return f"x{number}" if kind == "string" else f"{number:b}"
    if function == "remove":
        return rng.choice([*state, number - 1, number + 1])
    return (number,) if function == "put" else number


def unique_lines(kind, rng, operations, clients, timeouts, initial=None):
    """Return the events of a linearizable history. An operation that times out takes effect later, or never."""
    state, lines, running, late = initial or initial_state(kind), [], {}, []
    number = 0
    while number < operations or running:
        client = f"c{rng.randrange(clients)}"
        if late and rng.random() < 0.2:
            state, _ = apply(state, *late.pop())
        if client not in running:
            if number < operations:
                number += 1
                function = rng.choice(UPDATES[kind]) if rng.random() < 0.5 else READS.get(kind, "read")
                argument = _argument(kind, function, number, state, rng) if function in UPDATES[kind] else None
                running[client] = [function, argument]
                lines.append((client, "invoke", *running[client]))
        elif len(running[client]) == 3:
            function, _, result = running.pop(client)
            lines.append((client, "ok", function, result))
        elif rng.random() < timeouts:
            late += [running[client]] * rng.randrange(2)
            lines.append((client, "info", running.pop(client)[0], None))
        else:
            state, result = apply(state, *running[client])
            running[client].append(result)
    return lines


def corrupted(lines, rng):
    """Exchange or replace some results, or reverse or shorten one."""
    lines = list(lines)
    reads = [at for at, line in enumerate(lines) if line[1] == "ok" and line[2] in ("read", "dequeue", "pop")]
    if reads:
        one, other = rng.choice(reads), rng.choice(reads)
        value, replacement = lines[one][3], lines[other][3]
        if rng.random() < 0.5:
            lines[other] = (*lines[other][:3], value)
        elif isinstance(value, tuple | str):
            replacement = rng.choice([value[1:], value[:-1], value[::-1], value + value[-1:], replacement])
        lines[one] = (*lines[one][:3], replacement)
    return lines


def is_linearizable(kind, lines):
    """Try every order of the operations."""
    operations, running = [], {}
    for position, (client, event, function, value) in enumerate(lines):
        if event == "invoke":
            running[client] = [position, inf, function, value, None]
            operations.append(running[client])
        elif event == "ok":
            running[client][1] = position
            running[client][4] = tuple(sorted(value)) if kind.endswith("set") and function == "read" else value

    @cache
    def can_finish(state, remaining):
        first_return = min((operations[index][1] for index in remaining), default=inf)
        for index in remaining:
            called, returned, function, argument, recorded = operations[index]
            after, result = apply(state, function, argument)
            is_possible = called < first_return and (returned == inf or result == recorded)
            if is_possible and can_finish(after, remaining - {index}):
                return True
        return first_return == inf

    return can_finish(initial_state(kind), frozenset(range(len(operations))))
