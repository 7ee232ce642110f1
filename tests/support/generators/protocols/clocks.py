"""Random protocols with physical clocks, as data for `oracle/clocks.py` and as the text of a spec.

There are the process sets `A` and `B`. Each process has a clock, a timer `t` and a time `x`, and sends `M(ts)` to the
other set. Sends and starts spend the shared `fuel`, except that a timeout may restart its timer for ever.

    time       (base, amount), where the base is "now", "ts", "x", or in a property ("now" | "x", set, index)
    condition  (operator, time, time), which is false if it reads an `x` that is none
    statement  ("set" | "raise" | "send" | "until", time), ("clear" | "start" | "again" | "stop",), ("mark", number),
               or ("if", condition, block, block)
"""

import random
from typing import NamedTuple

OPERATORS = ("<", "<=", ">", ">=", "==", "!=")
MARKS = 3
GREATEST = 2  # of all amounts and durations


class Role(NamedTuple):
    size: int
    offset: int
    duration: tuple
    is_durable: bool
    starts_at_zero: bool
    guard: tuple | None
    bodies: dict  # for "start", "action", "message" and "timeout"


class Protocol(NamedTuple):
    roles: dict
    fuel: int
    delay: tuple | None
    is_fifo: bool
    faults: dict  # the budgets of "crash", "recover", "pause", "loss", "duplicate", "cut" and "heal"
    victim: str  # the set that crashes and pauses
    pause: tuple
    goals: list  # pairs of the marks that must be set, and a condition or None
    greatest: int = GREATEST


def random_protocol(seed):
    rng = random.Random(seed)

    def span():
        low = rng.randint(0, GREATEST)
        return low, rng.randint(max(low, 1), GREATEST)

    def time(bases):
        base = rng.choice(bases)
        return base, rng.randint(-1, GREATEST) if base == "now" else rng.choice((0, 0, 1)) * (base == "ts")

    def condition(bases):
        left, right = rng.sample(sorted(set(bases), key=str), 2)
        return rng.choice(OPERATORS[:4] * 3 + OPERATORS), (left, 0), (right, rng.randint(-GREATEST, GREATEST))

    def mark():
        return [("mark", rng.randrange(MARKS))]

    def statement(bases, kinds):
        match kind := rng.choice(kinds):
            case "if":
                then = mark() + [statement(bases, SIMPLE)] * (rng.random() < 0.3)
                return "if", condition(bases), then, mark() * (rng.random() < 0.2)
            case "set" | "raise" | "send" | "until":
                return kind, time(bases)
        return (kind,)

    def body(bases, first):
        return [statement(bases, first), *(statement(bases, [*SIMPLE, "if"]) for _ in range(rng.randint(1, 2)))]

    def role(size):
        own = ["now", "now", "x"]
        bodies = {
            "start": [statement(["now"], ["set", "start", "until"])] * (rng.random() < 0.3),
            "action": [statement(own, ["send", "send", "until", "start"]), statement(own, SIMPLE)],
            "message": body([*own, "ts", "ts", "ts"], ["if"]),
            "timeout": body(own, ["if"]) + [("again",)] * (rng.random() < 0.15),
        }
        guard = condition(own) if rng.random() < 0.2 else None
        return Role(size, rng.choice((0, 1, 1)), span(), rng.random() < 0.5, rng.random() < 0.2, guard, bodies)

    roles = {"A": role(rng.choice((1, 1, 1, 2))), "B": role(1)}
    faults = {}
    for fault in rng.sample(("crash", "pause", "loss", "duplicate", "cut"), rng.choice((0, 1, 1, 1, 1, 2))):
        repair = {"crash": "recover", "cut": "heal"}.get(fault)
        faults |= dict.fromkeys(filter(None, (fault, repair)), 1)
    everywhere = [(what, name, at) for name, one in roles.items() for at in range(one.size) for what in ("now", "x")]
    goals = [((one,), None) for one in range(MARKS)] + [((0, 1), None), ((1, 2), None)]
    goals += [(tuple(rng.sample(range(MARKS), count)), condition(everywhere)) for count in (0, 0, 1, 1)]
    delay = span() if rng.random() < 0.85 else None
    return Protocol(roles, rng.choice((1, 2, 2)), delay, rng.random() < 0.4, faults, rng.choice("AB"), span(), goals)


SIMPLE = ["set", "set", "set", "raise", "send", "until", "start", "stop", "clear"]


def spec_of(protocol):
    """Return the text. Goal n is `reachable gn` if n is even, and otherwise its negation is `invariant gn`."""
    lines = ["protocol Generated", "message M(ts: time)", f"shared var fuel: 0..{protocol.fuel} = {protocol.fuel}"]
    lines += [f"shared var mark{number}: bool = false" for number in range(MARKS)]
    for name, role in protocol.roles.items():
        other = "B" if name == "A" else "A"
        lines += [
            f"process {name}[{role.size}] ordered:",
            f"    clock physical offset {role.offset}",
            f"    timer t = {_span(role.duration)}",
            f"    {'durable ' * role.is_durable}var x: time? = {'0' if role.starts_at_zero else 'none'}",
        ]
        guard = f" and {_condition(role.guard)}" if role.guard else ""
        heads = {"start": "on start", "action": f"action go when fuel > 0{guard}"}
        for event, head in {**heads, "message": "on M(ts)", "timeout": "on timeout t"}.items():
            lines += [f"    {head}:", *_block(role.bodies[event], other, 2)] if role.bodies[event] else []
        lines += ["    action never when false:", f"        send M(now) to {other}", "        start t"]
    lines += ["network:", f"    order {'fifo' if protocol.is_fifo else 'unordered'}"]
    lines += [f"    delay {_span(protocol.delay)}"] if protocol.delay else []
    lines += [f"    {fault} up to 1" for fault in ("loss", "duplicate", "cut", "heal") if fault in protocol.faults]
    ends = {"crash": f" of {protocol.victim}", "recover": f" of {protocol.victim}"}
    ends["pause"] = f" of {protocol.victim} for {_span(protocol.pause)}"
    faults = [f"    {fault} up to 1{end}" for fault, end in ends.items() if fault in protocol.faults]
    lines += ["faults:", *faults] if faults else []
    for number, (marks, condition) in enumerate(protocol.goals):
        goal = " and ".join([*(f"mark{one}" for one in marks), *([_condition(condition)] if condition else [])])
        lines.append(f"invariant g{number}: not ({goal})" if number % 2 else f"reachable g{number}: {goal}")
    return "\n".join([*lines, "final: true", ""])


def _span(bounds):
    return f"{bounds[0]}..{bounds[1]}"


def _base(base):
    return base if isinstance(base, str) else f"{base[1]}[{base[2]}].{base[0]}"


def _time(time):
    base, amount = time
    return _base(base) + (f" {'+' if amount > 0 else '-'} {abs(amount)}" if amount else "")


def _defined(*times):
    return [f"{_base(base)} != none" for base, _ in times if _base(base).endswith("x")]


def _condition(condition):
    operator, left, right = condition
    as_difference = f"{_time(left)} - {_base(right[0])} {operator} {right[1]}"
    return " and ".join(
        [*_defined(left, right), as_difference if right[1] % 2 else f"{_time(left)} {operator} {_time(right)}"]
    )


def _block(statements, other, depth):
    lines = []
    for kind, *operands in statements:
        if kind == "if":
            condition, then, otherwise = operands
            lines += [f"if {_condition(condition)}:", *_block(then, other, 1)]
            lines += ["else:", *_block(otherwise, other, 1)] if otherwise else []
            continue
        has_time = kind in {"set", "raise", "send", "until"}
        value = _time(operands[0]) if has_time else ""
        text = {
            "set": f"x = {value}",
            "raise": f"x = {value} if x == none else max(x, {value})",
            "send": f"send M({value}) to {other}",
            "until": f"start t until {value}",
            "mark": f"mark{operands[0] if operands else ''} = true",
            "clear": "x = none",
            "stop": "stop t",
        }.get(kind, "start t")
        spends = kind in {"send", "until", "start"}
        tests = ["fuel > 0"] * spends + _defined(*operands * has_time)
        lines += [f"if {' and '.join(tests)}:", *["    fuel -= 1"] * spends, f"    {text}"] if tests else [text]
    return ["    " * depth + line for line in lines]
