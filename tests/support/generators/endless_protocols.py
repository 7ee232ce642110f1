"""Generates small protocols that go on forever, with liveness properties, a capacity, or both.

A `Head` starts rounds. It reaches each `Relay`, which reaches the `Tail`, which may answer. Most deliveries commute, so
partial-order reduction usually applies, and a few random lines make fairness or a full channel depend on their order.
"""

from random import Random

TESTS = ["x == 0", "x == 1", "y == 0", "y == 1", "x == y", "x != y"]
CHANGES = ["x = 1", "x = 0", "y = 1", "y = 0", "x = 1 - x", "y = 1 - y", "y = x", "z = 1 - z", "z = 1", "pass", "pass"]
TIMER_CHANGES = ["start alarm", "stop alarm", "stop alarm; start alarm"]
VARIABLES = "var x: 0..1 = 0\n    var y: 0..1 = 0\n    var z: 0..1 = 0\n    var done: bool = false"
FAULTS = ["    loss up to 1", "faults:\n    crash up to 1 of Relay", "    duplicate up to 1"]


def endless_protocol(seed, *, has_capacity):
    """Each protocol has one property. Without a capacity, a round begins only when the previous one has ended."""
    random = Random(seed)
    pick = random.choice

    def body(*more, chance=0.5):
        lines = []
        while random.random() < chance and len(lines) < 3:
            parts = pick([*CHANGES, *more]).split("; ")
            lines += [f"if {pick(TESTS)}:", *(f"    {part}" for part in parts)] if random.random() < 0.3 else parts
        return "".join(f"\n        {line}" for line in lines or ["pass"])

    def when(chance):
        return f" when {pick(TESTS)}" if random.random() < chance else ""

    def fairness():
        return pick(["fair ", "fair ", "fair ", "strong fair ", ""])

    def extras():
        lines = [VARIABLES, f"timer alarm{pick(['', '', ' after silence'])}"]
        lines.append(
            f"{pick(['', '', '', 'strong fair '])}on timeout alarm{when(0.2)}:{body('done = true', chance=0.8)}"
        )
        if random.random() < 0.5:
            lines.append(f"{fairness()}action turn{when(0.7)}:{body(*TIMER_CHANGES, 'done = true', chance=0.8)}")
        if random.random() < 0.3:
            chosen = pick(["if c == x:\n            done = true", "y = c", "y = (c + x) % 2", "done = c != z"])
            lines.append(f"{fairness()}action serve(c in 0..1){when(0.3)}:\n        {chosen}")
        return "\n    ".join(lines)

    def handler(kind):
        strength = pick(["fair ", "strong fair "]) if random.random() < 0.04 else ""
        return f"{strength}on {kind}{when(0.12)}:{body(*TIMER_CHANGES)}"

    size = pick([1, 2, 2])
    if has_capacity:
        rounds = pick([1, 2, 2, 3])
        start = f"""var round: 0..{rounds} = 0
    fair action retry when pending == 0:
        send Ping to Head
    on Ping:
        pass
    {fairness()}action begin when round < {rounds}:
        round += 1
        send Go to Relay
    on Back:
        pending = 1"""
        if random.random() < 0.4:
            start = start.replace("send Ping to Head", "send Ping to Tail").replace("    on Ping:\n        pass\n", "")
    else:
        start = f"""{fairness()}action begin when pending == 0:
        pending = {size}
        send Go to Relay
    on Back:
        pending = max(0, pending - 1)"""
    relayed = pick(["send On(0) to Tail", "send On(x) to Tail"])
    if has_capacity and random.random() < 0.3:
        relayed += f"\n        send On({pick('01y')}) to Tail"
    who = pick(["Head", "Tail", "Tail", "Relay.first"])
    atoms = [f"{who}.done", f"{who}.done", f"{who}.y == 1", f"{who}.x == 0", "Head.pending == 0", "Head.pending > 0"]
    left, right = random.sample(atoms, 2)
    claims = [
        f"progress claim: {left} ~> {right}",
        f"eventually claim: {right}",
        f"always eventually claim: {right}",
        f"eventually always claim: {right}",
    ]
    is_ordered = who == "Relay.first" or random.random() < 0.3
    claim = f"{pick(claims)}\nfinal: true"
    if has_capacity and random.random() < 0.5:
        claim = pick(
            [f"final: {right}", "final: Tail.count >= 2", f"invariant claim: not ({left} and {right})\nfinal: true"]
        )
    pinged = "    on Ping:\n        pass\n" if "send Ping to Tail" in start else ""
    return f"""protocol Endless
message Go, Back, On(v: 0..1){", Ping" if has_capacity else ""}
process Head:
    var pending: 0..2 = 0
    var x: 0..1 = 0
    var y: 0..1 = 0
    var done: bool = false
    {start}
    fair action note when pending > 0 and y == 0:
        y = 1, done = true
process Relay[{size}]{" ordered" if is_ordered else ""}:
    {extras() if size == 1 else VARIABLES}
    {handler("Go") if size == 1 else f"on Go:{body()}"}
        {relayed}
process Tail:
    var count: 0..2 = 0
    {extras()}
    on start:
        {pick(["start alarm", "pass"])}
{pinged}    {handler("On(v)")}
        {pick(["pass", "pass", "x = v", "count = min(2, count + 1)"])}
        send Back to Head
network:
    order {pick(["fifo", "unordered"])}
    {f"capacity {pick([1, 2, 2, 3])} drop" if has_capacity else ""}
{pick(FAULTS[: 3 if has_capacity else 2]) if random.random() < 0.15 else ""}
{claim}
"""
