"""Generates small symmetric protocols whose fair cycles treat the processes unequally.

The processes compete for a shared `owner` under mixed fairness, so that one can starve while the others take turns.
"""

from random import Random

_FAIRNESS = ["", "fair ", "fair ", "fair ", "strong fair ", "strong fair "]
# With five processes, the canonical state is found by transpositions.
SHAPES = ("two", "three", "three", "five", "ring", "messages", "two sets", "timed", "crash", "two")
_SIZES = {"two": 2, "five": 5, "ring": 4, "messages": 2, "two sets": 2, "timed": 2}


def shape_of(seed):
    return SHAPES[seed % len(SHAPES)]


def random_symmetric_spec(seed):
    """Return a protocol with one liveness property of each kind that symmetry reduction preserves."""
    random = Random(seed)
    shape = shape_of(seed)
    size = _SIZES.get(shape, 3)
    top = 2 if shape == "two" else 1

    def value():
        return random.randint(0, top)

    def fair():
        return random.choice(_FAIRNESS)

    def surely_fair():
        return random.choice(_FAIRNESS[1:])

    def test(who=""):
        me = who.removesuffix(".") or "self"
        own = [f"{who}x == {value()}", f"{who}x != {value()}"]
        return random.choice([*own, *own, f"owner == {me}", f"owner != {me}", "owner == none"])

    def update():
        passed = ["owner = next(self)"] * 3 * (shape == "ring")
        return random.choice([f"x = {value()}", f"x = (x + 1) % {top + 1}", "owner = none", "owner = self", *passed])

    eager = random.choice(["", "", "", f" and x != {value()}"])  # Mostly, no run may stutter.
    lines = ["protocol Competition", *["message Ping(about: Node)"] * (shape == "messages")]
    lines += ["shared var owner: Node? = none", f"process Node[{size}]{' ring' * (shape == 'ring')}:"]
    lines += [
        f"    var x: 0..{top} {random.choice(['= 0', '= 0', 'in {0, 1}'])}",
        f"    {surely_fair()}action take when owner == none{eager}: owner = self, x = {value()}",
        f"    {surely_fair()}action leave when owner == self: owner = none, x = {value()}",
        f"    {fair()}action hand(q in others) when owner == self and {test()}: owner = q",
        *(f"    {fair()}action a{number} when {test()}: {update()}" for number in range(random.randint(1, 2))),
    ]
    if size <= 3 and random.random() < 0.5:  # Nothing reads `turns`, and `note` is read only while x is 1.
        lines += random.choice(
            [
                ["    var turns: 0..2 = 0", f"    {fair()}action turn when {test()}: turns = (turns + 1) % 3"],
                [
                    "    var note: bool = false",
                    f"    {fair()}action write when x == 0: note = owner == self, x = 1",
                    f"    {fair()}action erase when x == 0: note = not note",
                ],
            ]
        )
    if shape == "messages":
        lines += [
            "    var waits: bool = false",
            f"    {fair()}action ask(q in Node) when not waits:",
            "        waits = true",
            "        send Ping(q) to self",
            f"    {fair()}on Ping(q) when {test()}: waits = false, {random.choice(['owner = q', update()])}",
        ]
    if shape == "timed":
        lines += [f"    timer t = {random.choice(['1', '1..2', '2..3'])}", "    on start: start t"]
        lines += [f"    {random.choice(['', 'strong fair '])}on timeout t:", f"        {update()}", "        start t"]
    if shape == "two sets":
        lines += ["process Judge[2]:", "    var favours: Node? = none"]
        lines += [f"    {fair()}action favour(q in Node) when owner == q and favours != q: favours = q"]
        lines += [f"    {fair()}action grant when owner == none and favours != none: owner = favours, favours = none"]
    lines += {
        "crash": ["faults:", "    crash up to 1 of Node"],
        "messages": ["network:", f"    order {random.choice(['fifo', 'unordered'])}"],
    }.get(shape, [])
    somebody = random.choice(["forall", "exists"])
    lines += [
        f"progress leads for p in Node: {test('p.')} ~> {test('p.')}",
        f"progress pair for p in Node, q in Node: p != q and {test('p.')} ~> {test('q.')} or {test('p.')}",
        f"eventually once for p in Node: {test('p.')}",
        f"always eventually often for p in Node: {test('p.')} or {test('p.')}",
        f"eventually always stays for p in Node: {test('p.')} or {test('p.')}",
        f"always eventually together: {somebody} p in Node: {test('p.')}",
        *[f"always reachable possible for p in Node: {test('p.')}"] * (shape != "timed"),
    ]
    return "\n".join([*lines, "final: true", ""])
