"""Each statement and expression in a loop over unordered IDs counts with all that it reads and writes."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from tests.support.fixtures.spec_problems import indented

SPEC = """protocol P
message Go(v: 0..3)
enum Job = first | second
process Node[3]:
    var x: map[Node, 0..3] = {{}}
    var s: set[Node] = {{}}
    var n: 0..3 = 0
    timer t[Node]
    on timeout t[p]: pass
{members}
    action loop:
        for q in others:
{body}
{rest}
"""
AUDIT = "def audit():\n    assert all(x[q] < n for q in s)"
ERRORS = {
    "a local": ("let v = n\nn += 1\nx[q] = v", ""),
    "an assertion": ("n += 1\nassert n < 3", ""),
    "an inner range": ("s += {q}\nfor r in s:\n    x[q] += 1", ""),
    "the rest of a set": ("s -= s - {q}", ""),
    "the element of another": ("if q in s:\n    n += 1\ns += {self}", ""),
    "a message": ("n += 1\nsend Go(n) to q", ""),
    "the index of a timer": ("n += 1\nstart slot[n]", "timer slot[0..3]"),
    "the timer of another": ("start t[self]\nstop t[self]", ""),
    "a test of another's timer": ("if not running(t[self]):\n    start t[q]", ""),
    "a deadline": ("start wait until due[q]", "clock physical offset 1\nvar due: map[Node, time] = {}\ntimer wait"),
    "an operation": ("invoke write(1)", ""),
    "a single iteration": ("if q == self:\n    n = x[q]", ""),
    "the entry of another, by get": ("x[q] = get(x, self, 0)", ""),
    "a qualified variable": ("x[q] = len(self.x)", ""),
    "an argument of a helper": ("n += 1\ntest(n)", "def test(v):\n    assert v < 3"),
    "a helper that writes another's entry": ("put(self, len({q}))", "def put(p, v):\n    x[p] = v"),
    "a helper that only reads": ("n += 1\ntest()", "def test():\n    assert n < 3"),
    "a helper with its own q": ("n += 1\ntell()", "def tell():\n    for q in s:\n        send Go(n) to q"),
    "a function of another's entry": ("x[q] = entry(self)", "def entry(p) = x[p]"),
    "an enumeration": ("for j in Job:\n    x[q] = 1 if j == first else 2", ""),
}
WARNINGS = {
    "a pure helper with its own q": ("n += 1\naudit()", AUDIT),
    "a qualified timer": ("if not running(self.t[self]):\n    start t[q]", ""),
    "a qualified timer of a stranger": ("if not waits(self):\n    start t[q]", "def waits(p) = running(self.t[p])"),
    "a qualified timer in a function": ("if not waits(self):\n    start t[q]", "def waits(q) = running(self.t[q])"),
}


def conflicts(body, members):
    rest = "linearizable history: register" if "invoke" in body else ""
    text = SPEC.format(members=indented(members, 4), body=indented(body, 12), rest=rest)
    try:
        diagnostics = read_spec(SourceFile("<test>", text)).warnings
    except SpecError as error:
        diagnostics = error.diagnostics
    return [one for one in diagnostics if one.code == "DS0411"]


@pytest.mark.parametrize("name", [*ERRORS, *WARNINGS])
def test_conflict_between_iterations_is_reported(name):
    (conflict,) = conflicts(*(ERRORS | WARNINGS)[name])
    assert conflict.severity == ("error" if name in ERRORS else "warning")


@pytest.mark.parametrize(
    ("body", "cause"),
    [("x[self] = x[q]", "overwrites"), ("if q in s:\n    n = 1\nelse:\n    n = 2", "last iteration")],
)
def test_conflict_names_its_cause(body, cause):
    assert [cause in conflict.label for conflict in conflicts(body, "")] == [True]


def test_own_entries_do_not_conflict():
    assert not conflicts("if not running(t[q]):\n    start t[q]\n    x[q] = entry(q)", "def entry(p) = x[p]")
