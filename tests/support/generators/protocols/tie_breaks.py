"""Random protocols of `ordered` processes that exchange Lamport timestamps, and mostly compare them with their issuers.

Handlers are short, so that many commute. All runs are finite.
"""

from random import Random

from tests.support.generators.protocols.context import indented

OPERATORS = ("<", "<", "<=", ">", ">=", "==", "!=")
NETWORKS = (*[[]] * 12, ["loss up to 1"], ["duplicate up to 1"], ["cut up to 1", "heal up to 1"], ["capacity 1 drop"])
CRASH = "crash up to 1 of P"
FAULTS = (*[[]] * 12, [CRASH], [CRASH, "recover up to 1 of P"], [CRASH, "torn"])
# `@` stands for `p.` in a property, and for nothing in a step.
LOCAL_TESTS = (
    "@mark == 0", "@mark == 1", "@mark == 2", "@mark != 1", "@mine == none", "@mine != none", "@fuel == 0",
    "@heard == {}", "len(@heard) == 1", "len(@queue) > 0", "@got == 0", "@got >= 1", "@got == 2", "@best == none",
    "@heard <= {k for k in @queue}", "count(k in @queue if k not in @heard) == 1",
)  # fmt: skip
LOCAL_STATEMENTS = (
    "mark = 1", "mark = 2", "mark = max(mark, 1)", "mark = 2 - mark", "mark = (mark + 1) % 3", "got = min(got + 1, 2)",
    "heard = {}", "mine = none", "queue = {k: queue[k] for k in queue if k in heard}", "start wait", "stop wait",
)  # fmt: skip
SENDER_STATEMENTS = ("heard += {q}", "heard += {q}", "heard -= {q}", "queue -= {q}", "got = min(got + 1, 2)")
REQUEST_STATEMENTS = (
    "queue[q] = ts", "queue[q] = ts", "send Ack to q", "send Ack to q", "send Done to q", "best = Tag(ts, q)",
    "best = Tag(ts, q) if best == none else max(best, Tag(ts, q))",
    "queue[q] = max(ts, queue[q]) if q in queue else ts",
)  # fmt: skip
RARE_STATEMENTS = ("mine = now", "got += 1", "assert mark != 2", "require mark != 1", "choose m in 1..2:\n    mark = m")
PROBES = 8


def random_tie_break_spec(seed):
    """Return the text of a spec without checks. Its goals `probe0`, `probe1`, … describe states of `silence`."""
    return _Builder(seed).text()


class _Builder:
    def __init__(self, seed):
        self.random = Random(seed)
        self.pick = self.random.choice
        self.observes_ties = self.random.random() < 0.2

    def comparison(self, s, p, t, q):
        operator = self.pick(OPERATORS)
        if self.observes_ties and self.random.random() < 0.2:
            return self.pick([f"{s} {operator} {t}", f"({s}, {q}) {operator} ({t}, {p})", f"{p} {operator} {q}"])
        return f"({s}, {p}) {operator} ({t}, {q})"

    def test(self, names):
        tests = [self.pick(LOCAL_TESTS).replace("@", "") for _ in range(4)]
        tests.append(f"mine != none and (forall k in queue: {self.comparison('mine', 'self', 'queue[k]', 'k')})")
        if "q" in names:
            tests += ["q in heard", "q not in queue"]
        if "ts" in names:
            tests += [f"mine != none and {self.comparison('mine', 'self', 'ts', 'q')}"] * 4
        return self.pick(tests)

    def statement(self, names):
        if self.random.random() < 0.05:
            return self.pick(RARE_STATEMENTS)
        if "ts" in names and self.random.random() < 0.6:
            return self.pick(REQUEST_STATEMENTS)
        if "q" in names and self.random.random() < 0.6:
            return self.pick(SENDER_STATEMENTS)
        return self.pick(LOCAL_STATEMENTS)

    def body(self, *names):
        lines = self.statement(names).splitlines()
        if self.random.random() < 0.4:
            lines = [f"if {self.test(names)}:", *indented(lines)]
            if self.random.random() < 0.5:
                lines += ["else:", *indented(self.statement(names).splitlines())]
        return lines

    def handler(self, head, *names):
        guard = f" when {self.test(names)}" if self.random.random() < 0.1 else ""
        return f"on {head} from q{guard}", self.body("q", *names)

    def members(self):
        head, target = self.pick([("begin", "others")] * 6 + [("begin(k in others)", "k")] * 3 + [("begin", "P")])
        yield f"action {head} when fuel > 0", ["fuel -= 1, mine = now", f"send Request(now) to {target}"]
        head, body = self.handler("Request(ts)", "ts")
        yield head, [*body, *self.pick([[], ["send Ack to q"], ["queue[q] = ts"]])]
        yield self.handler("Ack")
        yield self.handler("Done")
        finish = [*self.pick([[], self.body()]), "done = true", f"send Done to {self.pick(['others', 'heard'])}"]
        yield f"fair action finish when not done and fuel == 0 and {self.test(())}", finish
        yield "on timeout wait", [self.pick(LOCAL_STATEMENTS[:7])]
        yield "action never when false", ["send Ack to others", "start wait"]
        extras = [
            ("on start", ["send Ack to others"]),
            ("action forget(k in heard)", ["heard -= {k}"]),
            ("action oldest when best == none and queue != {}", ["best = min(Tag(queue[k], k) for k in queue)"]),
            self.handler("Ack"),
        ]
        yield from self.random.sample(extras, self.pick([0, 0, 1]))

    def formula(self):
        parts = [self.pick(LOCAL_TESTS).replace("@", owner) for owner in self.pick([["p."], ["p.", "q."]])]
        relations = [
            "q in p.heard",
            "q not in p.queue and p.done",
            "p.best != none and p.best.node == q",
            "p.mark != q.mark",
            f"p.mine != none and q.mine != none and {self.comparison('p.mine', 'p', 'q.mine', 'q')}",
        ]
        return f"(exists p in P, q in P: p != q and {' and '.join(parts)} and {self.pick(relations)})"

    def properties(self):
        local = self.pick(LOCAL_TESTS).replace("@", "p.")
        yield f"invariant i0: not {self.formula()}"
        yield f"invariant i1: count(p in P if p.done and {local}) <= 1"
        yield f"step s: forall p in P: old({local}) and p.done implies {local}"
        yield f"bound b: sent(Done) <= sent(Ack) + {self.pick([0, 1, 2])}"
        yield f"progress live for p in P: p.fuel == 0 ~> p.done or {local}"
        yield f"final: not {self.formula()}"
        for number in range(PROBES):
            yield f"reachable probe{number}: silence and {self.formula()}"

    def text(self):
        size, fuel = self.pick([(2, 1), (2, 1), (2, 1), (2, 2), (3, 1)])
        process = [
            "clock lamport",
            "timer wait",
            "var mine: stamp? = none",
            "var queue: map[P, stamp] = {}",
            "var best: Tag? = none",
            "var heard: set[P] = {}",
            "var mark: 0..2 = 0",
            "var got: 0..2 = 0",
            "var done: bool = false",
            f"{self.pick(['', 'durable '])}var fuel: 0..{fuel} = {fuel}",
        ]
        for head, body in self.members():
            process += [f"{head}:", *indented(body)]
        lines = [
            "protocol Generated",
            "record Tag(ts: stamp, node: P) ordered",
            "message Request(ts: stamp), Ack, Done",
        ]
        lines += [f"process P[{size}] ordered:", *indented(process)]
        lines += ["network:", *indented([self.pick(["order fifo", "order unordered"]), *self.pick(NETWORKS)])]
        if faults := self.pick(FAULTS):
            lines += ["faults:", *indented(faults)]
        return "\n".join([*lines, *self.properties(), ""])
