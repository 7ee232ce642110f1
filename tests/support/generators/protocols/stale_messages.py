"""Random timed protocols whose messages and variables often lose their effect."""

from random import Random

CLOCKS = [*[""] * 6, "drift 0.5", "physical", "physical offset 1", "monotonic", "monotonic drift 50%"]
TESTS = ["t > v", "t > v", "t == v", "t >= v", "not done", "not done", "v == 0", "running(alarm)"]
CHANGES = ["done = true", "done = true", "v = max(v, 1)", "v = 2", "scratch = v"]
REVIVALS = ["done = false", "v = 0"]
ATOMS = ["{}.v == 0", "{}.v == 1", "{}.v == 2", "{}.done", "{}.late", "running({}.alarm)"]
RECOVERY = ["crash up to 1 of Q", "recover up to 1 of Q"]
# The lines of `network:` and of `faults:`.
FAULTS_WITH_KEPT_VOTES = [
    *[([], [])] * 3,
    (["cut up to 1", "heal up to 1"], []),
    ([], ["crash up to 1 of Q", "torn"]),
    ([], RECOVERY),
    ([], ["pause up to 1 of Q for 1..3"]),
    ([], ["pause up to 1 of P"]),
]
FAULTS = [
    *FAULTS_WITH_KEPT_VOTES,
    (["loss up to 1"], []),
    (["duplicate up to 1"], []),
    (["cut up to 1 drop", "heal up to 1"], []),
    (["reset"], RECOVERY),
    (["duplicate up to 1"], ["pause up to 1 of Q for 0..2"]),
]
GOALS = 8


def random_stale_messages_spec(seed):
    """Return a spec in which P sends requests on a timer, and Q replies. Every fifth seed has kept votes."""
    return "\n".join(_Generator(seed).lines()) + "\n"


def block(header, lines):
    return [header, *(f"    {line}" for line in lines if line)]


class _Generator:
    def __init__(self, seed):
        self.random = Random(seed)
        self.pick = self.random.choice
        self.has_votes = seed % 5 == 0
        self.clock = self.pick(CLOCKS[:7] if self.has_votes else CLOCKS)
        self.has_times = self.clock.startswith(("physical", "monotonic"))
        self.size = 2 if self.has_votes or "monotonic" in self.clock else self.pick([1, 1, 1, 2])

    def lines(self):
        fields = self.fields("t: 0..2", "at: time")
        yield "protocol Generated"
        yield f"message M({fields})"
        yield f"message K({fields})" + " kept" * self.has_votes
        yield from block("process P:", [*self.common(), *self.requester()])
        yield from block(f"process Q[{self.size}]:", [*self.common(), *self.replier()])
        network, faults = self.pick(FAULTS_WITH_KEPT_VOTES if self.has_votes else FAULTS)
        order = "unordered" if self.has_votes else self.pick(["fifo", "unordered"])
        delay = "" if self.has_votes or self.random.random() < 0.1 else f"delay {self.interval(0, 3)}"
        yield from block("network:", [f"order {order}", delay, *network])
        if faults:
            yield from block("faults:", faults)
        yield self.claim()
        yield self.pick([*["final: true"] * 3, "", "", "final: P.done or P.v > 0"])
        for number in range(GOALS):
            yield f"reachable g{number}: {self.formula()}"

    def fields(self, first, time):
        return f"{first}, {time}" if self.has_times else first

    def interval(self, least, most):
        low = self.random.randint(least, most)
        return f"{low}..{max(1, low + self.pick([0, 0, 1, 2]))}"

    def change(self, *more):
        return self.pick(REVIVALS if self.random.random() < 0.06 else [*CHANGES, *more])

    def common(self):
        tests = ["scratch > 0"]
        if self.clock:
            yield f"clock {self.clock}"
        yield self.pick(["", "durable "]) + "var v: 0..2 = 0"
        yield from ("var done: bool = false", "var late: bool = false", "var scratch: 0..2 = 0")
        if self.has_times:
            yield "var since: time? = none"
            tests += [f"since != none and now - since > {self.random.randint(1, 3)}"] * 3
        yield f"timer alarm = {self.interval(1, 5)}"
        body = [*block(f"if not done and {self.pick(tests)}:", ["late = true"]), self.change()]
        yield from block(f"on timeout alarm{self.pick(['', '', ' when v > 0'])}:", body)

    def requester(self):
        def request(*terms):
            return f"send M({self.fields(self.pick(terms), 'now')}) to Q"

        yield f"var left: 0..3 = {1 if self.size == 2 else 2}"
        yield f"timer beat = {self.interval(1, 5)}"
        early = self.pick(["", request(*"012")]) if self.size == 1 or not self.has_times else ""
        yield from block("on start:", ["start alarm", "start beat", early])
        again = block("if left > 0:", ["start beat"])
        yield from block("on timeout beat:", ["left -= 1", request("v", "left", "1", "2 - left"), *again])
        header = f"on K({self.fields('t', 'at')})"
        if self.has_votes:
            header = self.pick([header, "on 2 K(t)", "on 1 K(t)"])
        yield from self.handler(header, ["since = at", "late = now - at > 3"] * self.has_times)

    def replier(self):
        yield from block("on start:", ["start alarm"])
        replies = [f"send K({self.fields(term, 'at')}) to P" for term in "tv"]
        yield from self.handler(f"on M({self.fields('t', 'at')})", replies + ["since = now"] * 2 * self.has_times)
        if self.has_votes:
            yield from block(f"action resend when {self.pick(['done', 'v == 1', 'late'])}:", ["send K(v) to P"])

    def handler(self, header, endings):
        test = self.pick(TESTS)
        body = [
            self.change("v = max(v, t)", "v = max(v, t)", "stop alarm", "start alarm"),
            self.pick([*endings, "late = not running(alarm)"]),
        ]
        if self.random.random() < (0.6 if self.has_votes else 0.25):
            return block(f"{header} when {test}:", body)
        return block(f"{header}:", block(f"if {test}:", body))

    def atom(self, process):
        return self.pick(["", "", "not "]) + self.pick(ATOMS).format(process)

    def formula(self):
        return f"(exists q in Q: {self.atom('P')} and {self.atom('q')} and {self.atom(self.pick('Pq'))})"

    def claim(self):
        return self.pick(
            [
                "",
                f"invariant c: not {self.formula()}",
                f"invariant c: quiet implies not {self.formula()}",
                f"progress c: P.left == 0 ~> {self.atom('P')} or {self.formula()} within {self.random.randint(2, 9)}",
                "step c: P.v >= old(P.v)",
            ]
        )
