"""Seeded protocols with sorting, ordered enums, locals, functions with statements and sends in loops."""

from random import Random
from string import Formatter

from tests.support.generators.protocols.context import indented

_PREAMBLE = """\
protocol Computation
enum Level = low | mid | high ordered
record Vote(level: Level, value: 0..1) ordered
const WEIGHT = {{low: 1, mid: 0, high: 1}}
const TOP = sum(WEIGHT[w] for w in Level)
message Note(about: Node, vote: Vote){kept}
process Node[{size}]{modifier}:
    var done = false
    {durable}var n: 0..TOP = 0
    var level: Level = mid
    var score: map[Node, 0..TOP] = {{q: 0 for q in Node}}
    var votes: set[Vote] = {{Vote(mid, 0)}}
    var log: list[0..TOP, 3] = [1]
    var peer: Node? = none
"""

# A placeholder names another table, and `{x}` is a name that is unique in the spec. `»` begins a nested line.
_TABLES = {
    "int": [
        "n", "1", "2", "len(log)", "score[self]", "{median}", "{median}", "{of_log}", "{of_log}", "{best_vote}.value",
        "({int} if {bool} else {int})", "({int} + {int}) % 3", "{risky}",
    ],
    "risky": ["n", "n", "n", "log[n]", "2 / n", "n + 1", "score[peer]", "min(tail(log), key=abs)"],
    "median": [
        "sorted([score[{x}] for {x} in Node])[1]", "sorted(score[{x}] for {x} in Node)[-1]",
        "sorted(log + [n], reverse=true)[0]",
        "sorted([{x}.value for {x} in votes], reverse={bool})[0]",
    ],
    "of_log": [
        "sorted(log, key=lambda {x}: {x} % 2)[0]", "max(log, key=lambda {x}: {x} % 2)", "min(log, key=by_parity)",
        "min([{x} for {x} in log if {x} > n], key=lambda {x}_: -{x}_, default=0)",
    ],
    "best_vote": [
        "max(votes)", "min(votes, key=lambda {x}: {x}.value)", "sorted(votes, key=lambda {x}: -{x}.value)[0]",
        "[{x} for {x} in votes][0]", "max(votes, key=lambda {x}: ({x}.level, -{x}.value))",
    ],
    "level": [
        "level", "low", "high", "max(level, {level})", "min({x}.level for {x} in votes)", "{best_vote}.level",
        "[{x} for {x} in WEIGHT][n]", "sorted([level, high, low])[1]",
    ],
    "bool": ["n > 0", "{int} < {int}", "{level} < {level}", "Vote({level}, 0) >= min(votes)", "(level, n) > (mid, 0)"],
    "effect": [
        "n = {int} % 3", "n = {int}", "level = {level}", "votes += {{Vote({level}, {int} % 2)}}",
        "score[self] = {int} % 3", "log = sorted([{int} % 3, log[0]], reverse={bool})", "assert {int} < 3",
        "peer = min(score, key=lambda {x}: score[{x}])", "peer = max(others, key=lambda {x}: score[{x}], default=none)",
        "let {x} = max([Vote(low, score[{x}_] % 2) for {x}_ in Node], key=lambda {x}__: {x}__.level)\nvotes += {{{x}}}",
    ],
    # These leave a number in `t`, and may occur in a function.
    "count": [
        "t += {int}", "t = {int}", "if {bool}:\n»t += 1", "if {bool}:\n»t = {int}\nelif {bool}:\n»t -= 1\nelse:\n»pass",
        "for {x} in Node:\n»t += score[{x}]", "for {x} in others:\n»t = max(t, score[{x}] + {int})",
        "for {x} in Node:\n»if score[{x}] == n:\n»»t = t + 1", "for {x} in log:\n»t = t + 1 if {x} == 1 else 0",
        "for {x} in votes:\n»t = (2 * t + {x}.value + WEIGHT[{x}.level]) % 5",
        "var {x} = low\nfor {x}_ in Level:\n»if {x}_ < level:\n»»{x} = {x}_\nt += WEIGHT[{x}]",
        "var {x}: set[Node] = {{}}\nfor {x}_ in Node:\n»if score[{x}_] > 0:\n»»{x} += {{{x}_}}\nt += len({x})",
        "var {x} = {{{x}_: 0 for {x}_ in Node}}\nfor {x}_ in Node:\n»{x}[{x}_] += score[{x}_] + n\nt += {x}[self]",
        "var {x}: 0..2 = n\nfor {x}_ in Node:\n»{x} += score[{x}_]\nt += {x}",
        "var {x}: 0..4 = 2\nfor {x}_ in Node:\n»{x} += 2 * score[{x}_] - 1\nt += {x}",
        "var {x} = max(votes)\nif {bool}:\n»{x}.value = {int} % 2, {x}.level = {level}\nt += {x}.value",
        "var {x} = [n]\nfor {x}_ in log:\n»{x} += [{x}_ + t]\n»{x}[0] += 1\nt = sum({x})",
        "var {x}: Node? = none\nif n > 0:\n»{x} = self\nif {x} != none:\n»t += score[{x}]",
        "for {x} in Node:\n»var {x}_ = 0\n»for {x}__ in log:\n»»{x}_ += {x}__ * score[{x}]\n»t += {x}_",
    ],
    "exit": [
        "if {bool}:\n»return {int}", "for {x} in log:\n»t += 1\n»if {x} == n:\n»»return t + {x}",
        "for {x} in Node:\n»if score[{x}] > n:\n»»return 1",
        "for {x} in votes:\n»if {x}.value == 1:\n»»return WEIGHT[{x}.level]",
        "if {bool}:\n»if {bool}:\n»»return t\n»t += 1",
    ],
    "guard": ["require t != 2", "if t == 1:\n»return", "if t == 0:\n»require {bool}"],
    "mixed": [
        "for {x} in log:\n»t += {x}\n»n = max(n, t % 3)", "choose {x} in {{0, 1}}:\n»t += {x}\n»log = [{x}]",
        "for {x} in Node:\n»score[{x}] = t % 3", "if {bool}:\n»n = 0\n»t += n + 1", "bump(t)",
        "var {x} = self\nif {bool}:\n»{x} = min(score, key=lambda {x}_: score[{x}_])\nscore[{x}] = 2",
    ],
    "send": [
        "for {x} in others:\n»send Note({x}, Vote({level}, t % 2)) to self",
        "for {x} in Node:\n»if score[{x}] == n:\n»»send Note({x}, max(votes)) to self",
        "send Note(self, Vote({level}, t % 2)) to others",
    ],
    "faults": ["", "", "", "network:\n»capacity 1 block", "network:\n»capacity 1", "faults:\n»crash up to 1\n»torn"],
}  # fmt: skip


def random_computation_spec(seed):
    """Return a small spec that is valid by construction. Some of its steps fail at run time."""
    return _Writer(seed).spec()


class _Writer:
    def __init__(self, seed):
        self.random = Random(seed)
        self.serial = 0

    def text(self, table, depth=0):
        templates = _TABLES[table]
        leaves = [template for template in templates if not set(_placeholders(template)) & _TABLES.keys()]
        template = self.random.choice(leaves if depth >= 2 and leaves else templates)
        self.serial += 1
        name = f"x{self.serial}"
        parts = Formatter().parse(template)
        return "".join(
            literal + ("" if field is None else name if field == "x" else self.text(field, depth + 1))
            for literal, field, _, _ in parts
        )

    def lines(self, *tables):
        return [line for table in tables for line in self.text(table).replace("»", "    ").splitlines()]

    def some(self, table):
        return [table] * self.random.randint(0, 1)

    def spec(self):
        pick = self.random.choice
        kept = pick(["", "", "", " kept"])
        head = _PREAMBLE.format(
            size=pick([2, 2, 2, 3]),
            modifier=pick(["", "", " ordered", " ring"]),
            durable=pick(["", "durable "]),
            kept=kept,
        )
        function = self.lines("count", *self.some("exit"), *self.some("count"), *self.some("exit"))
        step = self.lines("count", *self.some("guard"), *self.some("mixed"), "effect", *self.some("mixed"), "send")
        handler = self.lines(*self.some("count"), *self.some("mixed"), *self.some("effect"))
        members = [
            "def value(a):", *indented(["var t = a", *function, "return t"]),
            "def bump(a):", *indented(["var t = a", "if t > 0:", "    t += n", "n = t % 3"]),
            f"action go when not done{pick(['', ' and value(1) != 2'])}:",
            *indented([f"var t = {pick(['0', 'value(n)'])}", *step, "done = true, n = (n + t) % 3"]),
            "on Note(about, vote):",
            *indented(["var t = vote.value", *handler, "votes += {vote}", "score[about] = t % 3"]),
        ]  # fmt: skip
        properties = [
            "def by_parity(a) = (a % 2, -a)",
            f"invariant small: forall p in Node: p.value(0) < {pick([2, 4, 9])}",
            "reachable risen: exists p in Node: p.level > mid or max(p.votes).level == high",
            "step steady: forall p in Node: p.value(1) >= old(p.value(0)) - 3",
            "final: true",
        ]
        faults = [line for line in self.lines("faults") if not kept or "capacity" not in line]
        return head + "\n".join([*indented(members), *properties, *(faults if faults[1:] else []), ""])


def _placeholders(template):
    return [field for _, field, _, _ in Formatter().parse(template)]
