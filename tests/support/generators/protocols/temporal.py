"""Generators for general temporal formulas, and for protocols with strongly fair timeouts."""

import re
from random import Random

from tests.support.generators.protocols.specs import SpecBuilder

_FAIRNESS = ["", "fair ", "fair ", "strong fair "]


def random_formula(random, atom, depth, binders=(), *, until=True, bound=()):
    """Return a formula with a temporal operator. `atom` makes a state predicate, given the bound variables."""

    def operand(*more, is_temporal=False):
        if depth > 1 and (is_temporal or random.random() < 0.7):
            return f"({random_formula(random, atom, depth - 1, binders, until=until, bound=(*bound, *more))})"
        return f"({atom((*bound, *more))})"

    forms = ["always", "eventually", "always eventually", "eventually always", "~>", *["until"] * 3 * until]
    if depth > 1:
        forms += ["not", "and", "or", "implies", "implies", "iff", *["forall", "exists"] * bool(binders and not bound)]
    match form := random.choice(forms):
        case "forall" | "exists":
            return f"{form} n in {random.choice(binders)}: {operand('n', is_temporal=True)}"
        case "not":
            return f"not {operand(is_temporal=True)}"
        case "and" | "or" | "implies" | "iff":
            return f" {form} ".join(random.sample([operand(is_temporal=True), operand()], 2))
        case "~>" | "until":
            return f"{operand()} {form} {operand()}"
    return f"{form} {operand()}"


def random_temporal_spec(seed, features, count=4, *, until=True):
    """Return a generated protocol with `count` general formulas. Half of its timeouts are strongly fair."""
    builder = SpecBuilder(seed, features)
    random = Random(seed)
    lines = [
        re.sub("on timeout", f"{random.choice(['', '', 'fair ', *['strong fair '] * 3])}on timeout", line)
        for line in builder.system()
    ]
    tests = []
    for line in lines:
        if process := re.match(r"process (\w+)(\[?)", line):
            owner = process
        elif action := re.search(r"action (\w+)", line):
            tests.append(
                f"exists e in {owner[1]}: enabled(e.{action[1]})" if owner[2] else f"enabled({owner[1]}.{action[1]})"
            )

    def atom(_):
        return random.choice(tests) if random.random() < 0.25 else builder.formula()

    formulas = [f"progress f{number}: {random_formula(random, atom, 2, until=until)}" for number in range(count)]
    return builder.text([*lines, *formulas, "final: true"])


def random_cyclic_spec(seed, count, *, until=True, is_tiny=False):
    """Return a protocol whose steps repeat forever under mixed fairness, with `count` general formulas.

    A tiny one has at most four states. The others have two processes, and may have messages, timers and faults.
    """
    random = Random(seed)
    size, top = (1, 3) if is_tiny else (2, 2)
    has_timer = not is_tiny and seed % 2

    def value():
        return random.randint(0, top)

    def test(variable):
        return f"{variable} {random.choice(['==', '==', '!=', '<='])} {value()}"

    lines = ["protocol Cyclic", *["message Ping"] * has_timer, f"process Node[{size}]:"]
    lines.append(f"    var x: 0..{top} {random.choice(['= 0', '= 0', 'in {0, 1}'])}")
    jump = f"action jump(k in {{{value()}, {value()}}}) when x == {value()} and k != x: x = k"
    lines.append(f"    {random.choice(_FAIRNESS)}{jump}")
    for number in range(3):
        update = random.choice([f"x = {value()}", f"x = (x + 1) % {top + 1}"])
        lines.append(f"    {random.choice(_FAIRNESS)}action a{number} when {test('x')}: {update}")
    if has_timer:
        lines += ["    timer t after silence", "    on start: start t"]
        lines += [f"    {random.choice(_FAIRNESS)}on timeout t when {test('x')}:", f"        x = {value()}"]
        lines += ["        send Ping to others", "        start t", "    on Ping:"]
        lines += [f"        {line}" for line in random.choice([["pass"], ["stop t", "start t"], [f"x = {value()}"]])]
    if not is_tiny and seed % 4 == 2:
        lines += ["faults:", "    crash up to 1 of Node"]
    members = "honest(Node)" if not is_tiny and seed % 4 == 0 else "Node"
    if members != "Node":
        lines += ["faults:", "    byzantine up to 1 of Node"]

    def atom(bound):
        who = bound[0] if bound else "p"
        tests = [test(f"{who}.x")] * 5 + [f"enabled({who}.{name})" for name in ("a0", "jump", f"jump({value()})")]
        return ("" if bound else f"{random.choice(['forall', 'exists'])} p in {members}: ") + random.choice(tests)

    for number in range(count):
        lines.append(f"progress f{number}: {random_formula(random, atom, 2 + number % 2, [members], until=until)}")
    return "\n".join([*lines, "final: true", "check generated: expect holds", ""])
