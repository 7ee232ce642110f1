"""`break`, `continue`, `a, b = x, y`, and `expect violates assert` or `final`."""

from textwrap import indent

import pytest

import dscheck
from dscheck.base.diagnostics import SpecError
from dscheck.base.options import Limits
from dscheck.language.shorthands.python_forms import MAX_JUMPS
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.loops import random_body_with_jumps
from tests.support.oracles.agreement import agrees_with_oracle, system_of


def spec(body, members="", rest="final: true"):
    return f"""protocol P
process P:
    var a: 0..3 = 0
    var b: 0..3 = 1
    var done = false
    ghost var g: 0..3 = 2
    ghost var h: 0..3 = 3
{indent(members, "    ")}
    action run when not done:
        done = true
{indent(body, "        ")}
{rest}
"""


def outcome(text):
    """Return the code of the first error, or the names of the violated checks."""
    try:
        return set(explore_system(system_of(text), "reference", Limits(max_states=100), reduce="none").violations)
    except SpecError as error:
        return error.diagnostics[0].code


def report_of(text, tmp_path):
    (tmp_path / "spec.dsc").write_text(text, "utf-8")
    return dscheck.check(tmp_path / "spec.dsc", engine="reference")


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ("a, b = b, a\nassert a == 1 and b == 0", set()),
        ("var l = [5, 6]\na, l[a] = 1, l[a]\nassert l == [5, 5]", set()),
        ("a, b = 4, 1 / a", {"division"}),
        ("g, h = h, g\nassert g == 3 and h == 2", set()),
        ("g, a = 1, g", "DS0218"),
        ("a, b = 1", "DS0341"),
        ("a, b += 1, 1", "DS0127"),
        ("for i in 0..3:\n    if i == 2: break\n    a += 1\nassert a == 2", set()),
        ("for i in 0..1, j in 0..1:\n    if j == 1: break\n    a += 1\nassert a == 1", set()),
        ("for i in 0..1, j in [[1]][i]:\n    a += j\n    break\nassert a == 1", set()),
        ("for i in 0..0:\n    a, b = b, a\nassert a == 1 and b == 0", set()),
        ("for i in 0..0:\n    done, a, b = true, 2, min(a, 3)\nassert b == 0", set()),
        ("for i in 0..1:\n    for j in 0..1:\n        if j == 1: break\n        a += 1\nassert a == 2", set()),
        ("for i in 0..2:\n    if i > 0:\n        if i == 1: continue\n    a += 1\nassert a == 2", set()),
        ("for i in 0..2:\n    choose c in {1}:\n        continue\n    a += 1\nassert a == 0", set()),
        ("for i in 0..2:\n    if i > 0:\n        a = i\n        break\nassert a == 1", set()),
        ("for i in 0..2:\n    if i >= 0:\n        if b == 1: continue\n    a = 1\n    break\nassert a == 0", set()),
        ("for i in 0..2:\n    if b > 0:\n        if b == 1: continue\n    a = 1\n    break\nassert a == 0", set()),
        (
            "for i in 0..2:\n    if i > 0:\n        if i == 3:\n            a = 1\n            break\nassert a == 0",
            set(),
        ),
        ("for i in 0..2:\n    if i == 3: break\n    elif 1 / i == 1: break", {"division"}),
        ("b, a = 4, 1 / a", {"division"}),
        ("if g == 2:\n    var v = 1", "DS0218"),
        ("for i in [1, 0]:\n    if 1 / i == 1: break", set()),
        ("for i in 0..3:\n    if i == g: break\n    h = i\nassert h == 1", set()),
        ("for i in 0..3:\n    if i == g: break\n    a = i", "DS0218"),
        ("for i in 0..1:\n    break\n    a = missing", "DS0201"),
        ("if a == 0: break", "DS0406"),
    ],
)
def test_statement_means_what_it_does_in_python(body, expected):
    assert outcome(spec(body)) == expected


def test_search_explores_each_tie_of_a_maximum():
    body = "for i in 0..0:\n    let m = max({false, true}, key = lambda v: 0)\n    if m:\n        a = 1\n        break"
    assert outcome(spec(f"{body}\nassert a == 0")) == {"assertion"}


def test_function_in_a_parallel_assignment_reads_the_old_values():
    assert outcome(spec("for i in 0..0:\n    a, b = 2, current()\nassert b == 0", "def current() = a")) == set()


def test_helper_cannot_leave_the_loop_of_its_caller():
    assert outcome(spec("for i in 0..1:\n    leave()", "def leave():\n    continue")) == "DS0406"


@pytest.mark.parametrize(
    ("jumps", "expected"), [(MAX_JUMPS + 1, "DS0505"), pytest.param(MAX_JUMPS, set(), marks=pytest.mark.second_tier)]
)
def test_number_of_jumps_is_limited(jumps, expected):
    skips = "    if a == 1: continue\n" * (jumps - 1)
    assert outcome(spec(f"for i in 0..1:\n{skips}    a = 1\n    break")) == expected


def test_break_and_continue_remain_valid_names():
    members = "var break: 0..3 = 0\ndef continue():\n    break += 1"
    body = "for i in 0..2:\n    continue()\n    break, a = 2, break\n    break\nassert break == 2 and a == 1"
    assert outcome(spec(body, members)) == set()


def test_constant_can_call_a_function_with_a_jump():
    function = "def f():\n    var n = 0\n    for i in 1..3:\n        if i == 3: break\n        n += i\n    return [n]"
    assert outcome(spec("assert L == [3]", rest=f"final: true\nconst L = f()\n{function}")) == set()


@pytest.mark.parametrize(
    ("body", "rest", "is_met"),
    [
        ("assert a == b", "check c: expect violates assert in 1 step", True),
        ("pass", "final: true\ncheck c: expect violates assert", False),
        ("pass", "final: false\ncheck c: expect violates final", True),
        ("pass", "final: false\ncheck c: expect violates final in 2 steps", False),
        ("pass", "invariant assert: not P.done\ncheck c: expect violates assert", True),
        ("pass", "final: false\ninvariant final: true\ncheck c: expect violates final", False),
        ("pass", "final: false\nscenario s:\n    P run\n    expect violates final", True),
    ],
)
def test_keyword_names_its_check_unless_a_property_has_that_name(body, rest, is_met, tmp_path):
    assert report_of(spec(body, rest=rest), tmp_path).checks[-1].met is is_met


@pytest.mark.second_tier
def test_break_in_the_last_iteration_leaves_no_branch_untaken():
    system = system_of(spec("for i in 0..1:\n    a += 1\n    if i == 1: break"))
    assert len(system.branches) == 1


@pytest.mark.parametrize("seeds", [pytest.param(range(6), marks=pytest.mark.second_tier), *further_seeds(0, 100)])
def test_generated_jumps_agree_with_the_oracle(seeds):
    assert all(agrees_with_oracle(random_body_with_jumps(seed), 100) for seed in seeds)


SEARCHER = """protocol P
const IS_ON = false
process Node[2]{order}:
    var x: map[Node, 0..2] = {{q: 1 for q in Node}}
    var found = false
    action search when not found:
        for {loop}
    action change(q in Node) when x[q] == 1:
        x[q] = 2
final: IS_ON or true
check c: expect holds
"""
STOP = "found = true; break"


@pytest.mark.parametrize(
    ("order", "loop", "dead_lines"),
    [
        ("", f"q in Node:|if x[q] == 1: {STOP}|elif x[q] == 0: {STOP}", [12]),
        ("", f"q in Node:|if x[q] == 1: {STOP}|elif x[q] == 2: {STOP}", []),
        ("", f"q in Node:|if x[q] == 0: continue|if x[q] == 2: {STOP}", [9]),
        ("", f"q in Node:|if x[q] == 1: {STOP}|elif IS_ON and x[q] == 2: {STOP}", []),
        ("", f"q in Node:|let n = x[q]|if n == 1: {STOP}|if n <= 1: {STOP}", [13]),
        (" ordered", f"q in Node:|if x[q] == 2: {STOP}|elif x[q] == 1: {STOP}", []),
        ("", f"i in [1, 0]:|if x[self] / i > 0: {STOP}|elif x[self] > i: {STOP}", [12]),
        ("", f"q in Node, i in 0..1:|if x[q] > i: {STOP}|elif x[q] == i: {STOP}", [12]),
        ("", f"q in Node:|if x[q] > 0: {STOP}|else: continue", [12]),
        ("", f"q in Node:|if x[q] > 0: {STOP}|found = true|break", [11]),
        ("", "q in Node:|if x[q] > 0:|    if x[q] == 0:|        continue|    found = true|    break", [10]),
    ],
    ids=[
        "elif",
        "live",
        "continue",
        "constant",
        "second if",
        "ordered",
        "later element",
        "joined",
        "else",
        "rest",
        "nested",
    ],
)
def test_branch_of_a_search_that_never_runs_is_reported(order, loop, dead_lines, tmp_path):
    lines = loop.replace(": found", ":|    found").replace("; ", "|    ").replace(": continue", ":|    continue")
    text = SEARCHER.format(order=order, loop=lines.replace("|", "\n            "))
    (check,) = report_of(text, tmp_path).checks
    assert check.met
    assert [warning.line for warning in check.warnings] == dead_lines
