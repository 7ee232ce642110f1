"""Slices as targets, stars, `next`, the `else` of a loop and storing an entry back are as in Python."""

from textwrap import indent

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language.formatting.formatter import format_spec
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.oracles.agreement import agrees_with_oracle, system_of

FRAME = """protocol P
const K = 2
const LAST = -1
const ZEROS = [0] * K + [*[1, 2]]
enum Level = low | high
record R(a: 0..3, b: 0..3, c: 0..3 = 3)
message Put(a: 0..3, b: 0..3)
process Node[2]:
    var idle = true
process P:
    var n: 0..9 = 0
    var l: list[0..9, 5] = [1, 2, 3]
    var pairs: list[(0..3, 0..3), 2] = [(1, 2), (3, 0)]
    var m: map[0..1, 0..3] = {0: 1, 1: 1}
    var rows: map[0..1, list[0..9, 3]] = {0: [1]}
    var log: list[R, 2] = [R(0, 0)]
    var levels: list[Level?, 2] = [None] * K
    var ids: set[Node] = Node
    var maybe: bool? = None
    var done = false
    on Put(a, b):
        assert (a, b) == (1, 2)
    def size() = len(rows[0])
    def both() = maybe and done
    def find(x):
        for i, y in enumerate(l):
            if x == y:
                return i
        else:
            return 9
"""


def spec(body):
    return f"{FRAME}    action run when not done:\n        done = true\n{indent(body, ' ' * 8)}\nfinal: true\n"


def outcome(body):
    """Return the code of the first error, or the names of the violated checks."""
    try:
        return set(explore_system(system_of(spec(body)), "reference", Limits(max_states=100), reduce="none").violations)
    except SpecError as error:
        return error.diagnostics[0].code


AS_IN_PYTHON = [
    "del self.l[1:]\nself.l[:0] = [4]\nassert self.l == [4, 1] and ZEROS == [0, 0, 1, 2]",
    "x = R(*pairs.pop())\nassert x == R(3, 0, 3) and len(pairs) == 1\nsend Put(*pairs[0]) to P",
    "assert l[-K] == 2 and l[LAST] == 3 and l[-n] == 1 and l[K - 1] == 2\nl[-K] = 7\nassert l == [1, 7, 3]",
    "assert not maybe and not both() and both() == None and (maybe or done)",
    "levels = [low] * 2\nassert next((6 // (3 - x) for x in l if x > 1), 0) == 6 and find(2) + find(7) == 10",
    "for p in ids:\n    if p in ids:\n        break\nelse:\n    n = 1\nassert n == 0",
    "x = rows.get(1, [])\nif n == 0:\n    x.append(2)\nrows[1] = x\nx.append(3)\nrows[1] = x\nassert rows[1] == [2, 3]",
    "for k, x in rows.items():\n    x.append(2)\n    rows[k] = x\nassert size() == 2",
    "x = log[0]\nx.a = 1\nlog[0] = x\ny = l\ny.pop()\nl = y\nassert log[0].a == 1 and l == [1, 2]",
]


@pytest.mark.parametrize("body", AS_IN_PYTHON)
def test_an_idiom_means_what_it_does_in_python(body):
    assert outcome(body) == set()


@pytest.mark.second_tier
@pytest.mark.parametrize("body", AS_IN_PYTHON)
def test_the_interpreter_and_the_formatter_agree(body):
    formatted = format_spec(SourceFile("p.dsc", spec(body)))
    assert indent(body, " " * 8) in formatted
    assert agrees_with_oracle(formatted, 100)


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ("n = l[-K - 2]", {"absent"}),
        ("n = l[n - 1]", {"absent"}),
        ("n = 1 + sum(x for x in [maybe, True])", {"absent"}),
        ("n = int(maybe)", {"absent"}),
        ("n = max(0, *l[3:])", {"choice"}),
        ("n = next((k for k in m if m[k] > 0), 0)", "DS0412"),
        ("n = next(iter(l), 1, 2)", "DS0309"),
        ("n = find(*l)", "DS0341"),
        ("l[::2] = [1, 2]", "DS0315"),
        ("n ^= 2", "DS0310"),
        ("maybe ^= True", {"absent"}),
        ("done ^= 2", "DS0301"),
        ("l[1..2] = [1]", "DS0315"),
        ("del ZEROS[1:]", "DS0315"),
        ("n = next((x for x in []), 1)", "DS0310"),
        ("m = dict(**m)", "DS0127"),
        ("x, *y = l, l", "DS0127"),
        ("for x in (*l, 4):\n    n = x\nassert n in (*l[:1], 4)", set()),
        ("x = rows[1] if 1 in rows else []\nx.append(1)\nrows[1] = x", set()),
        ("for x in l:\n    del l[:1]", "DS0444"),
        ("for x in l:\n    l[:1] = []", "DS0444"),
        ("for x in l:\n    if x > 1:\n        break\n    y = x\nelse:\n    y = 0\nn = y", "DS0442"),
        ("for x in l:\n    y = x\n    break\nelse:\n    n = 1\nn = y", "DS0442"),
        ("x = [[0]] * 2\nn = len(x)", "DS0443"),
        ("x = next((e for e in log if e.a == 0), R(1, 1))\nx.a = 1\nn = x.a", "DS0443"),
        ("x = l\ndel x[1:]\nn = len(x)", "DS0443"),
    ],
)
def test_an_idiom_that_would_differ_is_reported(body, expected):
    assert outcome(body) == expected


@pytest.mark.parametrize(
    "rest",
    [
        "n = len(x)",
        "rows[1] = x",
        "if done:\n    rows[k] = x",
        "if done:\n    return\nrows[k] = x",
        "n = len(rows[0])\nrows[k] = x",
        "n = size()\nrows[k] = x",
        "k = 1\nrows[k] = x",
        "x = [7]\nrows[k] = x",
        "rows[k] = x\nx.append(3)",
    ],
)
def test_a_changed_entry_must_be_stored_back_at_once(rest):
    assert outcome(f"k = n\nx = rows[k]\nx.append(2)\n{rest}") == "DS0443"


@pytest.mark.parametrize(
    "body",
    [
        "x = log[0]\nlog.insert(0, R(1, 1))\nx.a = 1\nlog[0] = x",
        "x = rows.get(1, rows[0])\nx.pop()\nrows[1] = x",
        "x = rows[find(1)]\nl = [2, 1]\nx.pop()\nrows[find(1)] = x",
    ],
)
def test_storing_back_does_not_excuse_a_change_of_another_entry(body):
    assert outcome(body) == "DS0443"


@pytest.mark.parametrize("word", ["every", "each"])
def test_a_broadcast_may_be_spelt_with_another_word(word):
    def formatted(recipients):
        return format_spec(SourceFile("p.dsc", f"{FRAME}    action go:\n        send Put(1, 2) to {recipients}\n"))

    assert formatted(f"{word} Node") == formatted("all Node")
    assert formatted(f"{word} if done else self").endswith(f"to {word} if done else self\n")
