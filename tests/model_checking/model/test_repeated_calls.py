"""Nested function calls keep their meaning and do not grow exponentially."""

import pytest

import dscheck
from tests.support.fixtures.doubted import met_by_search

LEVELS = 30
PROCESS = """protocol P
process A:
    var x: 0..2 = 0
    action go when x < 2:
        x += 1
shared var m: map[0..2, 0..2] = {i: 2 - i for i in 0..2}
final: true
"""


def check_of(first, step, formula, *, levels=LEVELS, engine="reference"):
    """The check of `formula`, with `f` for the last of many functions, each of which calls the one before by `step`."""
    functions = [
        f"def f0(x) = {first}",
        *(f"def f{n}(x) = {step}".replace("f(", f"f{n - 1}(") for n in range(1, levels)),
    ]
    text = "\n".join((PROCESS, *functions, f"invariant i: {formula}\n".replace("f(", f"f{levels - 1}(")))
    (check,) = dscheck.check_text(text, timeout=600, engine=engine).checks
    return check


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("first", "step", "formula"),
    [
        ("x", "f(x) + f(x)", f"f(A.x) == {2 ** (LEVELS - 1)} * A.x"),
        ("m[x]", "f(x) if f(x) > 0 else 0", "f(A.x) == 2 - A.x"),
        ("6 / (x + 1)", "(1 + f(x) + f(x)) % 7", "f(A.x) in 0..6"),
        ("x > 0", "f(x) and (x < 5 implies f(x))", "f(A.x) iff A.x > 0"),
    ],
)
@pytest.mark.parametrize("engine", ["reference", "native", "definition"])
def test_calls_that_repeat_do_not_double_the_cost(first, step, formula, engine):
    check = check_of(first, step, formula, engine=engine)
    assert (met_by_search(check), check.statistics.states) == (True, 3)


@pytest.mark.second_tier
def test_failing_expressions_are_not_hoisted():
    first, step = "4 / (x - 1)", "(f(x) + f(x)) % 5"
    assert met_by_search(
        check_of(first, step, "guarded(A.x)\ndef guarded(x) = x == 1 or f(x) < 5 and f(x) < 6", levels=8)
    )
    assert check_of(first, step, "f(A.x) < 5").counterexamples[0].property == "division"


@pytest.mark.second_tier
def test_excessive_call_depth_is_reported():
    check = check_of("x", "f(x) + f(x)", "f(A.x) < 1")
    assert "A.x" in str(check)
    assert len(str(check).splitlines()) < 4 * LEVELS


def test_repeated_calls_of_one_function_keep_their_own_values():
    functions = f"def g(y) = {' + '.join('y' * 60)}\ndef h(a, b, c) = g(a) + g(a) + g(b) + g(b) + g(c) + g(c)"
    assert met_by_search(check_of("x", "x", f"h(1, 2, A.x) == 120 * (3 + A.x)\n{functions}", levels=1))
