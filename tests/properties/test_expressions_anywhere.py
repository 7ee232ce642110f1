"""A well-formed expression in any kind of declaration is accepted or gets a diagnostic, never an internal error."""

import re
from random import Random

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of
from tests.support.fixtures.sweeps import further_seeds

pytestmark = pytest.mark.second_tier

FRAME = """protocol P
const N = 2
enum E = a | b | c
type T = 0..1
record R(x: T, y: E)
const ROWS = {a: {}, b: {a}}
const ORIGIN = R(0, a)
const HEAD = Node[0]
const STEPS = [1, N]
message M(v: T)
shared var g: T = 0
one chosen in Node
def same(v) = v
process Node[2] ordered:
    var n: T = 0
    timer t
    on timeout t: pass
    on M(v): pass
"""
ATOMS = [
    "0", "1", "N", "true", "none", "a", "c", "E", "T", "R", "Node", "ROWS", "ORIGIN", "HEAD", "STEPS", "g", "chosen",
    "{}", "[]", "self", "n", "K", "0.5", "1s", "Node.first", "ROWS[c]", "STEPS[0]", "ORIGIN.x", "R(1, b)", "quiet",
]  # fmt: skip
FORMS = [
    "{@}", "{@, @}", "[@, @]", "{@: @}", "{a: @, b: @}", "(@..@)", "R(@, a)", "R(y = @, x = 0)", "(@).x", "(@).n",
    "@[@]", "@[..@]", "Node[@]", "len(@)", "max(@)", "min(@, @)", "same(@)", "keys(@)", "get(ROWS, @, @)", "subsets(@)",
    "next(@)", "(@ + @)", "(@ - @)", "(@ * @)", "(@ / @)", "(@ == @)", "(@ < @)", "(@ in @)", "(not @)",
    "(@ if N > 1 else @)", "{i for i in @}", "{j: @ for j in @}", "(forall k in @: k == @)", "said(M(v = @), @)",
]  # fmt: skip
DECLARATIONS = [
    "const K = @", "const K = @\ninvariant i: K == K", "const K = @\ninvariant i: len(K) >= 0", "const K = @ in 0..@",
    "const K = @\nconst L = @\ninvariant i: L == L", "const K = @\ncheck k: K = @ expect holds", "type U = 0..@",
    "record S(f: list[T, @])", "message Q(f: @..2)", "def f() = @\ninvariant i: f() == f()", "shared var h: T = @",
    "ghost var h: E in @", "process W[@]:\n    var w: T = 0", "network: loss up to @", "network: delay @",
    "network: capacity @", "faults: crash up to @", "invariant i: @", "step i: old(@) == @", "reachable i: @",
    "final: @", "bound i: sent(M) <= @", "chance i: @", "mean i: sent(M) until @", "progress i for p in @: true ~> @",
    "progress i: true ~> true within @", "eventually i: @", "assume t waits until @", "check k: N = @ expect holds",
    "check k: timers.t = @ expect holds", "check k: network.loss = @ expect holds", "check k: N in 1..@ expect holds",
    "check k: constraint @ expect holds", "scenario s:\n    expect @", "timing k:\n    param p = @",
    "schedule k:\n    A: e\n    expect @", "linearizable h: register with initial = @", "    var w: set[E] = @",
    "    timer u = @", "    clock drift @", "    clock physical offset @", "    action go(p in @): pass",
    "    action go: send M(v = @) to @", "    action go: start t for @", "    action go: n = @",
    "    on (@) M(v): pass",
]  # fmt: skip


def filled(template, random, depth):
    """Replace each `@` by a random expression."""

    def expression(_):
        if depth == 0 or random.random() < 0.5:
            return random.choice(ATOMS)
        return filled(random.choice(FORMS), random, depth - 1)

    return re.sub("@", expression, template)


def is_accepted(text):
    try:
        checked = read_spec(SourceFile("p.dsc", text))
        for plan in plans_of(checked, {}):
            lower(checked, plan.configuration)
    except SpecError:
        return False
    return True


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_no_expression_causes_an_internal_error(seeds):
    outcomes = set()
    for seed in seeds:
        random = Random(seed)
        outcomes |= {is_accepted(f"{FRAME}{filled(template, random, 2)}\n") for template in DECLARATIONS}
    assert outcomes == {False, True}
