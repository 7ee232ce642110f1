"""Random protocols with physical clocks, as data for `oracles/interpreter/clocks.py` and as the text of a spec.

There are the process sets `A` and `B`. Each process has a clock, a timer `t` and a time `x`, and sends `M(ts)` to the
other set. Sends and starts spend the shared `fuel`, except that a timeout may restart its timer for ever.

    time       (base, amount), where the base is "now", "ts", "x", or in a property ("now" | "x", set, index)
    condition  (operator, time, time), which is false if it reads an `x` that is none
    statement  ("set" | "raise" | "send" | "until", time), ("clear" | "start" | "again" | "stop",), ("mark", number),
               ("unmark", number), ("put", time, key) or ("if", condition, block, block)

"pass", "wait" and "again" are "send", "until" and "start" without spending fuel.
With a `collection`, each process also has up to two times in `m`, and the bases "min" and "max" read them.
With monotonic clocks, `B` only echoes the times of `A`, so that no process compares the times of two clocks.
"""

import random
import re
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
    drifts: bool = False  # whether its monotonic clock runs at any rate from 1/2 to 3/2
    is_fair: bool = False  # its action


class Protocol(NamedTuple):
    roles: dict
    fuel: int
    delay: tuple | None
    is_fifo: bool
    faults: dict  # the budgets of "crash", "recover", "pause", "loss", "duplicate", "cut", "heal" and "back"
    victim: str  # the set that crashes and pauses
    pause: tuple
    goals: list  # pairs of the marks that must be set, and a condition or None
    greatest: int = GREATEST
    is_torn: bool = False
    is_monotonic: bool = False
    collection: str = ""  # or "list" or "map"
    bad_step: tuple | None = None  # a condition on "x" and "old" of A[0] that violates the step property
    bad_end: tuple | None = None  # a goal that violates `final` while fuel is left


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


FEATURES = ("back", "drift", "torn", "collection")


def faulty_protocol(seed):
    """Return a protocol of two processes with one of `FEATURES` by turns, and sometimes with another."""
    rng = random.Random(f"faulty {seed}")
    features = {FEATURES[seed % len(FEATURES)], rng.choice((None, None, None, "back", "torn", "collection"))}
    protocol = random_protocol(seed)
    roles = {name: role._replace(size=1) for name, role in protocol.roles.items()}
    faults = dict(protocol.faults) if rng.random() < 0.3 else {}
    victim = protocol.victim

    def condition(left, right):
        return rng.choice(OPERATORS), (left, 0), (right, rng.choice((-1, 0, 0, 1, 2)))

    def of_one_process(name):
        return condition(("now", name, 0), ("x", name, 0))

    goals = [((mark,), None) for mark in range(MARKS)]
    goals += [((), of_one_process(victim)), ((rng.randrange(MARKS),), of_one_process(rng.choice("AB")))]
    if "drift" in features:
        goals.append(((0, 1), None))
    else:
        goals.append(((), condition(("x", "A", 0), ("x", "B", 0))))
    if rng.random() < 0.25:
        for name, role in roles.items():
            roles[name] = role._replace(
                guard=condition("now", "x"), bodies={**role.bodies, "start": [("set", ("now", 0))]}
            )
    if "torn" in features:
        faults |= {"crash": 1, "recover": rng.randint(0, 1)}
    if "collection" in features:
        roles = {name: _with_collection(role, rng) for name, role in roles.items()}
    if "drift" in features:
        drifting = rng.choice(("A", "A", "B", "AB"))
        roles = {name: _with_monotonic_clock(name, role, drifts=name in drifting) for name, role in roles.items()}
        if "recover" in faults and (victim == "A" or roles[victim].is_durable):
            faults["recover"] = 0  # A time would outlive its clock.
    elif "back" in features:
        faults["back"] = 1
        roles[victim] = roles[victim]._replace(offset=1)
    protocol = protocol._replace(roles=roles, faults=faults, goals=goals)
    if rng.random() < 0.3:
        protocol = protocol._replace(bad_step=condition("x", "old"))
    if all(role.guard for role in roles.values()):
        protocol = protocol._replace(bad_end=((), rng.choice((None, of_one_process("A")))))
    collection = rng.choice(("list", "map")) if "collection" in features else ""
    return protocol._replace(is_torn="torn" in features, is_monotonic="drift" in features, collection=collection)


def _with_collection(role, rng):
    bodies = dict(role.bodies)
    for event, base in (("action", "now"), ("message", "ts")):
        put = "put", (base, rng.randint(0, 1)), rng.randint(0, 1)
        bodies[event] = [put, *bodies[event]]
    left, right = rng.sample(("min", "max", "now"), 2)
    condition = rng.choice(OPERATORS), (left, 0), (right, rng.randint(-GREATEST, GREATEST))
    bodies["message"][1] = "if", condition, [("mark", rng.randrange(MARKS))], []
    return role._replace(bodies=bodies)


def _with_monotonic_clock(name, role, *, drifts):
    def echoing(tree, event):
        match tree:
            case ("send", (_, amount)):
                return ("send", ("ts", amount)) if event == "message" else ("start",)
            case ("ts", amount):
                return "now", amount
            case tuple() | list():
                return type(tree)(echoing(part, event) for part in tree)
        return tree

    bodies = role.bodies
    if name == "B":
        bodies = {event: echoing(body, event) for event, body in bodies.items()}
        bodies["message"].append(("send", ("ts", 0)))
    return role._replace(offset=0, starts_at_zero=False, bodies=bodies, drifts=drifts)


def spec_of(protocol):
    """Return the text. Goal n is `reachable gn` if n is even, and otherwise its negation is `invariant gn`."""
    lines = ["protocol Generated", "message M(ts: time)", f"shared var fuel: 0..{protocol.fuel} = {protocol.fuel}"]
    lines += [f"shared var mark{number}: bool = false" for number in range(MARKS)]
    for name, role in protocol.roles.items():
        other = "B" if name == "A" else "A"
        clock = f"monotonic drift {role.drifts / 2}" if protocol.is_monotonic else f"physical offset {role.offset}"
        lines += [
            f"process {name}[{role.size}] ordered:",
            f"    clock {clock}",
            f"    timer t = {_span(role.duration)}",
            f"    {'durable ' * role.is_durable}var x: time? = {'0' if role.starts_at_zero else 'none'}",
        ]
        if protocol.collection:
            declaration, *helpers = _COLLECTIONS[protocol.collection]
            lines += [f"    {line}" for line in ("durable " * role.is_durable + declaration, *helpers)]
        guard = f" and {_condition(role.guard)}" if role.guard else ""
        heads = {"start": "on start", "action": f"{'fair ' * role.is_fair}action go when fuel > 0{guard}"}
        for event, head in {**heads, "message": "on M(ts)", "timeout": "on timeout t"}.items():
            lines += [f"    {head}:", *_block(role.bodies[event], other, 2)] if role.bodies[event] else []
        lines += ["    action never when false:", f"        send M(now) to {other}", "        start t"]
    lines += ["network:", f"    order {'fifo' if protocol.is_fifo else 'unordered'}"]
    lines += [f"    delay {_span(protocol.delay)}"] if protocol.delay else []
    modes = {"loss": "", "duplicate": "", "cut": " drop" if "drop" in protocol.faults else "", "heal": ""}
    lines += [f"    {fault} up to 1{mode}" for fault, mode in modes.items() if fault in protocol.faults]
    ends = {"crash": f" of {protocol.victim}", "recover": f" of {protocol.victim}"}
    ends["pause"] = f" of {protocol.victim} for {_span(protocol.pause)}"
    faults = [f"    {fault} up to 1{end}" for fault, end in ends.items() if protocol.faults.get(fault)]
    faults += [f"    clock back up to 1 of {protocol.victim}"] * ("back" in protocol.faults)
    faults += ["    torn"] * protocol.is_torn
    lines += ["faults:", *faults] if faults else []
    for number, (marks, condition) in enumerate(protocol.goals):
        goal = " and ".join([*(f"mark{one}" for one in marks), *([_condition(condition)] if condition else [])])
        lines.append(f"invariant g{number}: not ({goal})" if number % 2 else f"reachable g{number}: {goal}")
    if protocol.bad_step:
        operator, _, (_, amount) = protocol.bad_step
        bad = f"A[0].x != none and old(A[0].x) != none and A[0].x - old(A[0].x) {operator} {amount}"
        lines.append(f"step bad_step: not ({bad})")
    final = "true"
    if protocol.bad_end:
        _, condition = protocol.bad_end
        final = f"fuel == 0 or not ({_condition(condition) if condition else 'true'})"
    return "\n".join([*lines, f"final: {final}", ""])


_COLLECTIONS = {
    "list": (
        "var m: list[time, 2] = []",
        "def least() = min(m)",
        "def greatest() = max(m)",
        "def put(key, value):",
        "    m = (tail(m) if len(m) == 2 else m) + [value]",
    ),
    "map": (
        "var m: map[0..1, time] = {}",
        "def least() = min(values(m))",
        "def greatest() = max(m[k] for k in m)",
        "def put(key, value):",
        "    m[key] = value",
    ),
}


def symmetric_spec_of(seed):
    """Return the text of a protocol with several unordered processes `A`, whose goals quantify over them."""
    protocol = random_protocol(seed)
    roles = {**protocol.roles, "A": protocol.roles["A"]._replace(size=3 if seed % 4 == 0 else 2)}
    small = protocol._replace(roles=roles, fuel=2 if seed % 5 == 1 else 1, goals=protocol.goals[seed % 3 :: 3])
    text = spec_of(small).replace(" ordered:", " ring:" if seed % 16 == 0 else ":")
    if seed % 7 == 2:
        text = text.replace("final: true", "final: exists p in A: p.x == none or p.x < p.now")
    if seed % 7 == 3:
        text += "step grows: forall p in A: p.x == none or old(p.x) == none or old(p.x) <= p.x\n"
    if seed % 7 > 4 and "faults:" not in text:
        text += "faults:\n    clock back up to 1 of A\n"
    for name, variable in (("A[0].", "p."), ("A[1].", "q."), ("B[0].", "b.")):
        text = text.replace(name, variable)
    return re.sub(
        r"(?m)^(reachable g\d+: |invariant g\d+: not \()", r"\1exists p in A, q in A, b in B: p != q and ", text
    )


def _span(bounds):
    return f"{bounds[0]}..{bounds[1]}"


def _base(base):
    if isinstance(base, str):
        return {"min": "least()", "max": "greatest()"}.get(base, base)
    return f"{base[1]}[{base[2]}].{base[0]}"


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
        if kind == "put":
            lines.append(f"put({operands[1]}, {_time(operands[0])})")
            continue
        has_time = kind in {"set", "raise", "send", "until", "pass", "wait"}
        value = _time(operands[0]) if has_time else ""
        text = {
            "set": f"x = {value}",
            "raise": f"x = {value} if x == none else max(x, {value})",
            "send": f"send M({value}) to {other}",
            "until": f"start t until {value}",
            "mark": f"mark{operands[0] if operands else ''} = true",
            "unmark": f"mark{operands[0] if operands else ''} = false",
            "pass": f"send M({value}) to {other}",
            "wait": f"start t until {value}",
            "clear": "x = none",
            "stop": "stop t",
        }.get(kind, "start t")
        spends = kind in {"send", "until", "start"}
        tests = ["fuel > 0"] * spends + _defined(*operands * has_time)
        lines += [f"if {' and '.join(tests)}:", *["    fuel -= 1"] * spends, f"    {text}"] if tests else [text]
    return ["    " * depth + line for line in lines]
