"""A form from Python that the language lacks is refused with its repair, and the repair compiles."""

from textwrap import indent

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec

pytestmark = pytest.mark.second_tier

FRAME = """protocol P
const N = 2
enum Level = low | high
record R(a: 0..3)
record Pair(a: 0..3, z: 0..3) ordered
message Vote(yes: bool), Put(n: 0..3), Raise(level: Level), Ping
process Node[2] ordered:
    timer t
    var n: 0..3 = 0
    var b: bool = false
    var o: Node? = none
    var e: Level = low
    var s: set[0..3] = {}
    var l: list[0..3, 3] = []
    var m: map[0..3, 0..3] = {}
    on timeout t: pass
    on Ping: pass
"""

# Each row has the wrong form, a part of the advice, and the corrected form.
STATEMENTS = [
    ("n = FoldLeft(max, 0, l)", "`for x in l: ", "for x in l: n = max(n, x)"),
    ("n = reduce(lambda a, x: a * x, l)", "`for x in l: ", "for x in l: n = n * x"),
    ("n = l.foldl(0, max)", "`for x in l: ", "for x in l: n = max(n, x)"),
    ("l = map(abs, l)", "`list(map(abs, l))`", "l = list(map(abs, l))"),
    ("l = list(map(max, l, l))", "zip(k, l)", "l = [max(x, y) for x, y in zip(l, l)]"),
    ("n = round(n / 2)", "(2 * a + b) // (2 * b)", "n = (2 * n + 2) // (2 * 2)"),
    ("n = n << 1", "a * 2 ** b", "n = n * 2 ** 1"),
    ("n = n >> 1", "a // 2 ** b", "n = n // 2 ** 1"),
    ("n = n & 1", "n % 2", "n = n % 2"),
    ("n = k if (k := n + 1) > 2 else 0", "`k = n + 1`", "k = n + 1\nn = k if k > 2 else 0"),
    ("l = list(itertools.accumulate(l))", "sum(l[:i + 1])", "l = [sum(l[:i + 1]) for i in range(len(l))]"),
    (
        "l = list(takewhile(lambda x: x > 1, l))",
        "enumerate(l) if all(",
        "l = [x for i, x in enumerate(l) if all(y > 1 for y in l[:i + 1])]",
    ),
    ("n = Counter(l).most_common(1)[0][0]", "key = l.count", "n = max(l, key = l.count)"),
    ("n = math.prod(l)", "total *= x", "total = 1\nfor x in l: total *= x\nn = total"),
    ("n = statistics.median_low(l)", "sorted(l)[", "n = sorted(l)[(len(l) - 1) // 2]"),
    ("n = len(list(combinations(l, n)))", "subsets(S)", "n = len({q for q in subsets(set(l)) if len(q) == n})"),
    ("s.pop()", "`choose x in s:`", "choose x in s: s.remove(x)"),
    ("l -= [1]", "[y for y in l if y != x]", "l = [y for y in l if y != 1]"),
    ("for k, v in m.items(): n = v", "sorted(m.items())", "for k, v in sorted(m.items()): n = v"),
    ("n = random.choice(s)", "`choose x in s:`", "choose x in s: n = x"),
    ("s = l", "{x for x in l}", "s = {x for x in l}"),
    ("s += l", "{x for x in l}", "s += {x for x in l}"),
    ("l += s", "[x for x in s]", "l += [x for x in s]"),
    ("l = list(s)", "`sorted(…)`", "l = sorted(s)"),
    ("l = sort(l)", "`sorted(l)`", "l = sorted(l)"),
    ("l = l * N", "`[0] * n`", "l = [0] * N"),
    ("n = b", "1 if b else 0", "n = 1 if b else 0"),
    ("n = R(1)[n]", "R(1).…", "n = R(1).a"),
    ("if o: pass", "o != none", "if o != none: pass"),
    ("b = b ^ true", "`(a) != (b)`", "b = (b) != (true)"),
    ("n = self.id", "`self`", "n = self"),
    ("let f = lambda x: x", "must be an argument", "n = min(l, key = lambda x: x)"),
    ("while n in s: n += 1", "`for i in 1..N:`", "for i in 1..N:\n    if n in s: n += 1"),
    ("if b:\n    let y = 1\nn = y", "in every branch", "if b: y = 1\nelse: y = 0\nn = y"),
    ("choose y in s: pass\nn = y", "indent the statements", "choose y in s:\n    n = y"),
    ("b = Pair(0, 1) == (n, n)", "`Pair(…)`", "b = Pair(0, 1) == Pair(n, n)"),
    ("b = (n, n) < Pair(0, 1)", "`Pair(…)`", "b = Pair(n, n) < Pair(0, 1)"),
    ("forall p in Node:\n    send Ping to p", "`for x in s:`", "for p in Node:\n    send Ping to p"),
    ("n = 1 if b else\n    2", "parentheses", "n = (1 if b else\n    2)"),
    ("b = b and\nn = 1", "remove the `and`", "b = b\nn = 1"),
    ("n = n +  # more\nm[n] += 1", "remove the `+`", "n = n\nm[n] += 1"),
    ("n = n -\nsend Ping to o", "remove the `-`", "n = n\nsend Ping to o"),
    ("if exists x in s:\n    n = 1", "`len(s) > 0`", "if len(s) > 0:\n    n = 1"),
    ("if b and\n        n = 1:\n    pass", "`==`", "if b and\n        n == 1:\n    pass"),
    ("if b:\n    send to o", "needs a message", "if b:\n    send Ping to o"),
    ("if b:\n    m[] = 1", "found `]`", "if b:\n    m[0] = 1"),
    ("n = sum((x for x in l))", "`sum(x for x in l)`", "n = sum(x for x in l)"),
    ("n = max((x for x in l), 0)", "default = 0", "n = max((x for x in l), default = 0)"),
    ("n = m.get(1, default = 0)", "by position", "n = m.get(1, 0)"),
    ('"Resets it."\nn = 0', '`"""`', '"""Resets it."""\nn = 0'),
    ('"""Resets it.\nn = 0', '`"""`', '"""Resets it.\n"""\nn = 0'),
    ("start t(5)", "for 100", "start t for 5"),
]
MEMBERS = [
    ("var v: Set[Node] = {}", "set[T]", "var v: set[Node] = {}"),
    ("var v: List[Node] = []", "list[T, max]", "var v: list[Node, 2] = []"),
    ("var v: Optional[Node] = none", "T?", "var v: Node? = none"),
    ("var v: str = low", "enum", "var v: low | high = low"),
    ("var v: Pair? = (0, 1)", "`Pair(…)`", "var v: Pair? = Pair(0, 1)"),
    ("var v = 0", "var n: 0..3 = 0", "var v: 0..3 = 0"),
    ("var v: bool", "var n: 0..3 = 0", "var v: bool = false"),
    ("def f(v) =\n    if v:\n        1", "`def f(x):`", "def f(v):\n    if v:\n        return 1\n    return 0"),
    ("def f(v) = n += v", "`def advance(): last += 1`", "def f(v): n += v"),
    ("on Vote(yes = true): pass", "when v ==", "on Vote(v) when v == true: pass"),
    ("on Put(k) from Node: send Ping to Node", "`from q in Node`", "on Put(k) from q in Node: send Ping to q"),
    ("var v: Node | None = None", "`Node?`", "var v: Node? = None"),
    ("var v: 1 | 2 = 1", "a range", "var v: 1..2 = 1"),
    ("on Vote(yes: bool): pass", "on Vote(yes):", "on Vote(yes): pass"),
]
DECLARATIONS = [
    ("reachable i for p in Node: p.b", "`exists p in Node:`", "reachable i: exists p in Node: p.b"),
    ("bound i for k in 0..2: sent(Ping) <= k", "sweeps", "const K = 0\nbound i: sent(Ping) <= K"),
    ("def f(a, x) = a + x\nfinal: fold(f, 0, [1]) > 0", "`sum`", "final: sum(x for x in [1]) > 0"),
    ("type K = 0..len(Node)", "use `N` here", "type K = 0..N"),
    ("invariant i: len(in_flight(Ping)) <= 2", "sent(M) - delivered(M)", "bound i: sent(Ping) - delivered(Ping) <= 2"),
    ('type K = "x" | "y"', "without quotes", "type K = x | y"),
    ("process Q:\n    var v: set[Node | Q] = {}", "`set[Node]` and `set[Q]`", "process Q:\n    var v: set[Q] = {}"),
    ("const K: int = 3", "const N = 3", "const K = 3"),
    ("enum E: x | y", "= red | green", "enum E = x | y"),
]
ROWS = [
    pytest.param(head + indent(wrong, margin), advice, head + indent(right, margin), id=wrong)
    for rows, head, margin in (
        (STATEMENTS, "    action go:\n", " " * 8),
        (MEMBERS, "", " " * 4),
        (DECLARATIONS, "", ""),
    )
    for wrong, advice, right in rows
]


def read(text):
    return read_spec(SourceFile("p.dsc", f"{FRAME}{text}\n"))


def errors_of(text):
    with pytest.raises(SpecError) as raised:
        read(text)
    return raised.value.diagnostics


@pytest.mark.parametrize(("wrong", "advice", "right"), ROWS)
def test_the_error_gives_a_repair_that_compiles(wrong, advice, right):
    (error,) = errors_of(wrong)
    assert advice in f"{error.message} {error.help}"
    assert error.fix is None or error.fix.replacement in advice or error.fix.replacement in right
    read(right)


@pytest.mark.parametrize(
    "wrong",
    [
        "    def f() = n += 1",
        "    def f() =\n        n -= 1",
        "    def f() = b = true",
        "    action go:\n        let c = b = false",
        "    action go:\n        let y += 1",
        "    action go: n =+ 1",
        "    action go: n <= 1",
        "    action go: n /= n + 1",
        "    action go: b = n == 1 xor n == 2",
        "step grows: Node[0].n' >= Node[0].n",
        "check c: N >= 2 expect holds",
    ],
)
def test_no_fix_is_offered_that_would_compile_with_another_meaning(wrong):
    assert [error.fix for error in errors_of(wrong)] == [None]


@pytest.mark.parametrize(("rest", "is_offered"), [("", True), ("\n        n = = =", False)])
@pytest.mark.parametrize("line", ["n 1", "n = max(1 2)"])
def test_a_guessed_token_is_offered_only_if_the_declaration_then_parses(line, rest, is_offered):
    assert (errors_of(f"    action go:\n        {line}{rest}")[0].fix is not None) is is_offered


@pytest.mark.parametrize(
    ("handler", "is_a_name"),
    [("(True): pass", True), ("(False): b = False", True), ("(True): b = False", False), ("(true): pass", False)],
)
def test_a_python_value_in_a_pattern_is_a_name_only_if_the_spec_has_no_such_value(handler, is_a_name):
    assert any(warning.code == "DS0429" for warning in read(f"    on Vote{handler}").warnings) is is_a_name
