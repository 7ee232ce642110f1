"""Generators for `always reachable`, `refines` and `linearizable`."""

import re
from random import Random

from tests.support.generators.protocols.context import Features
from tests.support.generators.protocols.specs import SpecBuilder

_ACK = (...,)  # `respond` without a result
_FLAGS = (False, True)
_VALUES = (None, 1, 2)
_REGISTER = [("read", (), _VALUES), ("write", (1,), _ACK), ("write", (2,), _ACK)]
_STACK = [("pop", (), _VALUES), ("push", (1,), _ACK), ("push", (2,), _ACK)]
_LOCK = [("acquire", (), _FLAGS), ("release", (), _FLAGS)]
OPERATIONS = {
    "register": _REGISTER,
    "cas_register": [*_REGISTER, ("cas", (1, 2), _FLAGS), ("cas", (None, 1), _FLAGS)],
    "kv": [
        ("get", (0,), _VALUES),
        ("put", (0, 1), _ACK),
        ("put", (1, 2), _ACK),
        ("cas", (0, 1, 2), _FLAGS),
        ("delete", (0,), _FLAGS),
    ],
    "counter": [("read", (), (0, 1, 2)), ("add", (1,), _ACK)],
    "set": [("contains", (1,), _FLAGS), ("add", (1,), _FLAGS), ("remove", (1,), _FLAGS), ("add", (2,), _ACK)],
    "queue": [("dequeue", (), _VALUES), ("enqueue", (1,), _ACK), ("enqueue", (2,), _ACK)],
    "stack": _STACK,
    '"stack_object.dsc"': _STACK,
    "lock": _LOCK,
    "owned_lock": _LOCK,
}
"""For each object, some operations as (name, arguments, possible results). The first observes the state."""


def random_trap_spec(seed):
    """Return the text of a spec whose only property is `always reachable goal`."""
    builder = SpecBuilder(seed, Features(failing=False, faults=seed % 2 == 0, depth=1))
    return builder.text([*builder.system(), f"always reachable goal: {builder.formula('property')}"])


def random_refinement(seed):
    """Return an abstract spec, a copy with one condition or digit changed, and the identity mapping between them."""
    builder = SpecBuilder(seed, Features(messages=False, failing=seed % 3 == 0, depth=1 + seed % 2))
    abstract = builder.text(builder.system())
    mapping = ['refines same "abstract.dsc":']
    left = right = ""
    for line in abstract.splitlines():
        if match := re.match(r"process (\w+)(\[?)", line):
            left, right = (f"{match[1]}[mapped].", "mapped.") if match[2] else (f"{match[1]}.",) * 2
        elif match := re.match(r"(?:\w+ var|one) (\w+)", line):
            mapping.append(f"    {match[1]} = {match[1]}")
        elif match := re.match(r" +(?:\w+ )?var (\w+)", line):
            mapping.append(f"    {left}{match[1]} = {right}{match[1]}")
    changes = {"true": "false", "false": "true", "==": "!=", "when": "when true or", "1": "0", "0": "1"}
    places = re.compile(rf"(?<= )({'|'.join(changes)})(?=[ )\n])").finditer(abstract, abstract.index("\nprocess "))
    place = Random(seed).choice([*places, None])
    concrete = abstract[: place.start()] + changes[place[0]] + abstract[place.end() :] if place else abstract
    return abstract, concrete, "\n".join([*mapping, ""])


def random_clients(seed, target, size=3):
    """Return a spec in which clients can get any result, fail or time out, and the events that `trace` numbers.

    An event is (operation number, client, kind, name, arguments, result).
    """
    random = Random(seed)
    operations = [OPERATIONS[target][0], *random.choices(OPERATIONS[target][seed % 2 :], k=size - 1)]
    random.shuffle(operations)
    lines = ["protocol Generated", f"ghost var trace: list[0..99, {2 * size}] = []", "process Client[2] ordered:"]
    lines.append(f"    var at: 0..{2 * size} = 0")
    events = []

    def add_action(event, guard, position, statement):
        lines.append(f"    action a{len(events)} when self == {event[1]} and {guard}:")
        lines.extend((f"        at = {position}, trace += [{len(events)}]", f"        {statement.lower()}"))
        events.append(event)

    for number, (name, arguments, results) in enumerate(operations):
        client, start = number % 2, number // 2 * 2
        call = f"{name}({', '.join(map(str, arguments))})" if arguments else name
        invocation = (number, client, "invoke", name, arguments, ...)
        add_action(invocation, f"at in {start - 1}..{start}", start + 1, f"invoke {call}")
        endings = [("ok", result, "" if result is ... else f" with {result}") for result in results]
        for kind, result, suffix in [*endings, ("fail", ..., " failed")]:
            response = (number, client, kind, name, arguments, result)
            add_action(response, f"at == {start + 1}", start + 2, f"respond {name}{suffix}")
    return "\n".join([*lines, f"linearizable history: {target}", ""]), events
