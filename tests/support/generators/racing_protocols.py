"""Generates small protocols in which the order of steps only occasionally matters."""

from random import Random

from tests.support.oracles.unreduced_search import FAULTS

TESTS = ["x == 0", "x == 1", "y == 0", "y == 1", "x < y", "x == y", "x == 2"]
CHANGES = ["x = 1", "x = 2", "y = 1", "y = 0", "y = 1 - y", "x = y", "x = max(x, 1)", "x = min(x + 1, 2)", "pass"]


def racing_protocol(seed):
    """Each protocol has one property, since any violation triggers an unreduced search that would hide a bug."""
    random = Random(seed)
    pick = random.choice

    def body(*more):
        lines = []
        for _ in range(pick([1, 1, 2])):
            line = pick([*CHANGES, *more])
            if random.random() < 0.06:
                line = pick(["x += 1", f"assert not ({pick(TESTS)})", "choose c in 0..1:\n                y = c"])
            lines += [f"if {pick(TESTS)}:", f"    {line}"] if random.random() < 0.35 else [line]
        return "\n        ".join(lines)

    def when():
        return pick(["", "", "", f" when {pick(TESTS)}"])

    def of(name):
        return pick(TESTS).replace("x", f"{name}.x").replace("y", f"{name}.y")

    def process(name, size, others):
        lines = [
            "",
            "",
            f"action turn{when()}:\n        {body()}",
            f"action once when {pick(TESTS)} and not done:\n        done = true\n        {body()}",
        ]
        return f"""process {name}[{size}]:
    var x: 0..2 = 0
    var y: 0..1 = 0
    var begun: bool = false
    var done: bool = false
    timer alarm{pick(["", "", "", "", " after silence"])}
    action begin when not begun:
        begun = true
        send M({pick("01y")}) to {others}
        {pick(["pass", f"send K to {others}", f"send M(1) to {others}", "start alarm", "start alarm"])}
    {pick(lines)}
    on timeout alarm:
        {body()}
    on M(t) from q{when()}:
        {body("x = t", "y = t", "send K to q", "send K to q", *["send M(y) to q"] * (seed % 5 == 0))}
    on K{when()}:
        {body()}
"""

    other = pick("PQ")
    processes = process("P", 2, "others") if other == "P" else process("P", pick([1, 1, 2]), "Q") + process("Q", 1, "P")
    both = f"exists p in P, q in {other}: {of('p')} and {of('q')} and {pick(['p.x > 0', 'p.y > 0', 'q.begun'])}"
    claims = [
        "",
        f"invariant never: not ({both})",
        f"invariant never: not ({both} and not p.begun)",
        f"invariant settled: silence implies not ({both})",
        f"invariant follows: forall p in P, q in {other}: {of('p')} and q.x > 0 implies {of('q')}",
        f"invariant few: count(p in P if {of('p')}) - count(q in {other} if {of('q')}) {pick(['< 1', '> -1'])}",
        f"reachable met: {both}",
        f"step grows: forall p in P: p.x >= old(p.x) or {of('p')}",
        f"step still: forall p in P, q in {other}: old(p.x) < 2 or q.y {pick(['==', '!='])} old(q.y)",
        f"assume P.alarm waits until forall q in {other}: {of('q')} or not q.begun",
    ]
    return f"""protocol Racing
message M(t: 0..1), K
{processes}
network:
    order {pick(["fifo", "unordered"])}
{pick(FAULTS) if random.random() < 0.25 else ""}
{pick([f"{claim}{chr(10)}final: true" for claim in claims] + [f"final: not ({both})"] * 3)}
"""
