"""Small protocols with an indexed timer, each with an equivalent one that has a single timer for each entry."""

import re
from random import Random

from tests.support.generators.protocols.context import indented

ENTRIES = ("0", "1")
PROPERTIES = [
    "invariant i0: not ({} and {})",
    "invariant i1: not ({} and {} and {})",
    "reachable r0: {} and {}",
    "step s0: {} implies A.x >= old(A.x)",
]
LIVENESS = ["progress p0: {} ~> {}", "always eventually e0: {} or {}", "eventually always e1: {}", "eventually e2: {}"]


def random_indexed_spec(seed, *, liveness=False):
    """Return a spec whose timer `t[0..1]` is used with computed indices, and the same spec with `t0` and `t1`."""
    text = "\n".join(_Builder(seed).lines(liveness=liveness)) + "\n"
    return text, _unrolled(text)


def _unrolled(text):
    def for_each_entry(match):
        return "".join(re.sub(r"\bi\b", entry, match[2]) for entry in ENTRIES)

    def loop(match):
        return "".join(f"{match[1]}{match[2].replace('[j]', f'[{entry}]')}\n" for entry in ENTRIES)

    text = re.sub(r"(?m)^( +)timer t\[0..1\](.*)$", r"\1timer t0\2\n\1timer t1\2", text)
    text = re.sub(r"(?m)^( +)for j in 0..1:\n +(.*)\n", loop, text)
    text = re.sub(r"(?m)^()(    .*on timeout t\[i\].*\n(?:        .*\n)+)", for_each_entry, text)
    text = re.sub(r"t\[([01])\]", r"t\1", text)
    text = re.sub(r"running\(t\[([^]]+)\]\)", r"(running(t0) if \1 == 0 else running(t1))", text)
    branches = r"\1if \3 == 0:\n\1    \2 t0\4\n\1else:\n\1    \2 t1\4"
    return re.sub(r"(?m)^( +)(start|stop) t\[([^]]+)\](.*)$", branches, text)


class _Builder:
    def __init__(self, seed):
        self.random = Random(seed)
        self.is_timed = self.one_in(2)

    def pick(self, *options):
        return self.random.choice(options)

    def one_in(self, number):
        return self.random.randrange(number) == 0

    def duration(self, before):
        return f"{before}{self.pick('1', '2', '3', '1..2', '0..2', '2..3')}" * self.is_timed

    def lines(self, *, liveness):
        lines = ["protocol Indexed", "message M(bit: 0..1), R(bit: 0..1)", "process A:", *indented(self._members())]
        lines += ["process B:", "    on M(bit):", "        send R(bit) to A", "network:"]
        network = [self.pick("order fifo", "order unordered"), *["loss up to 1"] * self.one_in(4)]
        lines += indented([*network, self.duration("delay ")] if self.is_timed else network)
        crash = ["crash up to 1 of A", "recover up to 1 of A"]
        if faults := self.pick([], [], [], crash, [*crash, "torn"], ["pause up to 1 of A"]):
            lines += ["faults:", *indented(faults)]
        within = ["progress w0: {} ~> {} within 3"] * self.is_timed
        for template in LIVENESS if liveness else PROPERTIES + within:
            lines.append(template.format(*(self._atom() for _ in range(3))))
        return [*lines, *["final: true"] * self.one_in(2), "check generated: expect holds"]

    def _members(self):
        lines = ["var x: 0..2 = 0", "durable var fuel: 0..2 = 2", f"timer u{self.duration(' = ')}"]
        lines.append(f"timer t[0..1]{self.duration(' = ') or self.pick('', '', '', ' after silence', ' after u')}")
        lines += ["on start:", *indented([*self._change(["0", "1"], "start"), *["start u"] * self.one_in(2)])]
        for _ in range(self.pick(1, 1, 2)):
            lines += self._step(f"{self.pick('', '', 'strong fair ')}on timeout t[i]", ["i", "i", "1 - i"])
        lines += self._step("on timeout u", [])
        lines += self._step("on R(bit)", ["bit", "bit"])
        if self.one_in(2):
            lines += self._step(f"{self.pick('', 'fair ', 'strong fair ')}action act(k in 0..1)", ["k", "k"])
        return lines

    def _step(self, head, own):
        indices = [*own, "0", "1", "x % 2"]
        tests = [f"x != {self.pick(0, 1, 2)}", f"{self.pick('', 'not ')}running(t[{self.pick(*indices)}])"]
        body = [self.pick("x = (x + 1) % 3", "x = min(x + 1, 2)", "x = 1", "pass", f"x = {self.pick(*indices)}")]
        for _ in range(self.pick(0, 1, 1, 2)):
            change = self._change(indices, self.pick("start", "start", "stop", "stop start"))
            body += [f"if {self.pick(*tests)}:", *indented(change)] if self.one_in(4) else change
        body += ["start u"] * self.one_in(3)
        if self.one_in(3):
            body += ["if fuel > 0:", "    fuel -= 1", f"    send M({self.pick(*indices)}) to B"]
        return [f"{head}{f' when {self.pick(*tests)}' * self.one_in(4)}:", *indented(body)]

    def _change(self, indices, verbs):
        if " " not in verbs and self.one_in(3):
            return ["for j in 0..1:", f"    {verbs} t[j]"]
        index, length = self.pick(*indices), self.duration(" for ") * self.one_in(4)
        return [f"{verb} t[{index}]{length * (verb == 'start')}" for verb in verbs.split()]

    def _atom(self):
        value = f"A.x {self.pick('==', '!=')} {self.pick(0, 1, 2)}"
        return self.pick(value, value, f"{self.pick('', 'not ')}running(A.t[{self.pick(*ENTRIES)}])", "quiet")
