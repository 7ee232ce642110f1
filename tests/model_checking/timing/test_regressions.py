"""Corner cases of timing blocks: cores, infinities, names, constants, Ctrl-C and long conditions."""

import subprocess
import sys

import pytest

from dscheck import check_text
from tests.support.fixtures.timing_blocks import claim, solve_block, values


def lines_of(lines: str, query: str) -> list[str]:
    """Return the names in the core of a query."""
    return [reason.name for reason in claim(solve_block(lines), query).reasons]


def test_a_clock_rate_is_not_blamed_for_an_order_given_elsewhere() -> None:
    block = """
        clock C drift 0.1
        at a
        at b after a
        query backwards = possible C(b) < C(a)
    """
    assert lines_of(block, "backwards") == ["clock C", "at b"]


def test_core_is_minimal_for_unordered_clock_reads() -> None:
    block = """
        clock C drift 0.01
        at e2
        at e3
        at e1
        at e4 after e3
        at e0 after e4, e1 by [2, 5]
        given min((T(e2) - T(e3)), (T(e0) - C(e0))) >= 7
        given ((C(e2) - T(e1)) / 3 + 1) == 3
        query far = possible C(e4) - C(e1) >= 2 and T(e4) - T(e1) == -15
    """
    assert lines_of(block, "far") == ["clock C"]


@pytest.mark.second_tier
def test_a_core_has_no_line_that_only_reads_the_clocks_in_it() -> None:
    block = """
        clock C drift 0.01
        clock D drift 0.02
        at a
        at b after a by [1, 3]
        at c after b by [1, 3]
        given C(a) - D(a) <= 10
        given C(b) - D(b) <= 10
        given C(c) - D(c) <= 10
        query slow = possible C(c) - C(a) < 1
        query fast = possible D(c) - D(b) > 4
    """
    assert lines_of(block, "slow") == ["clock C", "at b", "at c"]
    assert lines_of(block, "fast") == ["clock D", "at c"]


@pytest.mark.parametrize("reading", ["", "given C(a) <= 100", "let shown = C(a)"])
def test_a_clock_that_cannot_keep_its_offset_is_blamed_alone(reading: str) -> None:
    result = solve_block(f"clock C drift 0.1 offset [5, 5 - N]\nat a\n{reading}", constants={"N": 1})
    assert result.met is False
    assert [reason.name for reason in result.claims[0].reasons] == ["clock C"]


def test_a_schedule_near_an_unattained_bound_is_valid() -> None:
    result = solve_block("""
        at ask
        at got after ask by [1, 5]
        at other
        given T(got) < T(ask) + 5
        given T(other) < T(got) or T(other) > T(got) + 2
        query worst = max T(got) - T(ask)
        query least = min T(other) - T(got) if T(other) > T(got) else 100
    """)
    worst = claim(result, "worst")
    assert (worst.value, worst.note) == ("5", "the least upper bound, not attained")
    assert [event.time for event in worst.diagrams[0].events if event.name != "other"] == ["0", "99/20"]
    assert claim(result, "least").value == "2"


def test_unbounded_result_can_be_used_in_arithmetic() -> None:
    result = solve_block("""
        at a
        at b after a
        query w = max T(b) - T(a)
        query more = possible T(b) <= w + 1 and T(b) > 3 - w * 2 and T(a) < abs(-w) and T(a) < w / 2 - 1
        query always_less = always T(b) <= w + 1
        expect w - 1 == inf
    """)
    assert values(result) == {"w": "unbounded", "more": "possible", "always_less": "always"}
    assert result.met is True


@pytest.mark.second_tier
def test_an_irrational_optimum_is_unknown() -> None:
    result = solve_block("at a\ngiven T(a) * T(a) <= 2\nquery w = max T(a)")
    assert result.met is None
    assert "nonlinear" in claim(result, "w").note


@pytest.mark.parametrize("name", ["sum", "any", "all"])
def test_a_clock_may_have_the_name_of_a_function_that_blocks_do_not_have(name: str) -> None:
    result = solve_block(f"clock {name} perfect\nat a\ngiven {name}(a) >= 2\nquery w = min T(a)")
    assert values(result) == {"w": "2"}


@pytest.mark.parametrize(("value", "least"), [(True, "2"), (False, "unbounded")])
def test_boolean_constants_can_be_referenced(value: bool, least: str) -> None:
    text = "protocol P\nconst B = true\ntiming b:\n    at a\n    given B implies T(a) >= 2\n    query w = min T(a)\n"
    (block,) = check_text(text, constants={"B": value}).blocks
    assert claim(block, "w").value == least


def test_a_constant_cannot_move_a_param_out_of_its_bounds() -> None:
    lines = "param p = N in [0, 5]\nat a\nat b after a by p\nquery w = max T(b) - T(a)"
    assert values(solve_block(lines, constants={"N": 3})) == {"w": "3"}
    result = solve_block(lines, constants={"N": 9})
    assert result.met is False
    assert [reason.name for reason in result.claims[0].reasons] == ["param p"]


@pytest.mark.parametrize("condition", ["max(n, 2) <= 3", "abs(n) > 3", "(n if n > 3 else 7) == 5"])
def test_parameter_dependent_result_inside_a_function_is_unknown(condition: str) -> None:
    result = solve_block(f"""
        param p = 1 in [0, 5]
        at a
        at b after a by [p, 5]
        query n = min T(b) - T(a)
        query q = always {condition} for p
    """)
    assert claim(result, "q").met is None
    assert "`n`" in claim(result, "q").note


@pytest.mark.second_tier
@pytest.mark.parametrize("sign", ["<=", ">=", "==", "<", ">"])
def test_a_contradiction_is_found_under_every_comparison(sign: str) -> None:
    result = solve_block(f"""
        param p = 1 in [0, 5]
        at a
        at b after a by [p, 2]
        query most = max T(b) - T(a)
        query q = always most {sign} 2 for p
    """)
    expected = "0 <= p <= 2" if "=" in sign else "for no value"
    assert claim(result, "q").value == expected


@pytest.mark.second_tier
def test_repeated_subconditions_do_not_blow_up() -> None:
    count = 40
    lines = [*(f"at e{number}" for number in range(count)), "let x0 = T(e0) <= 0"]
    lines += [f"let x{number} = x{number - 1} iff T(e{number}) <= {number}" for number in range(1, count)]
    lines += [f"query w = possible x{count - 1}", f"query v = always x{count - 1}"]
    assert values(solve_block("\n".join(lines))) == {"w": "possible", "v": "not always"}


def test_a_long_condition_keeps_its_meaning() -> None:
    long = " and ".join(f"T(a) > {number}" for number in range(9))
    assert values(solve_block(f"at a\nquery q = possible ({long}) iff T(a) <= 8")) == {"q": "impossible"}


@pytest.mark.second_tier
@pytest.mark.parametrize("count", [10, pytest.param(30, marks=pytest.mark.slow)])
def test_the_extremes_of_a_sum_of_many_cases_are_found(count: int) -> None:
    lines = ["at s", *(f"at e{number} after s by [{number % 3}, {5 + number}]" for number in range(count))]
    far = " + ".join(f"abs(T(e{number}) - T(s) - 4)" for number in range(count))
    late = " + ".join(f"(1 if T(e{number}) - T(s) >= 2 * {number} else 0)" for number in range(count))
    lines += [
        f"query {kind}_{name} = {kind} {total}"
        for name, total in (("far", far), ("late", late))
        for kind in ("max", "min")
    ]
    farthest = sum(max(4 - number % 3, number + 1) for number in range(count))
    assert values(solve_block("\n".join(lines))) == {
        "max_far": str(farthest), "min_far": "0", "max_late": "6", "min_late": "1"
    }  # fmt: skip


@pytest.mark.second_tier
def test_summand_may_be_unbounded_or_not_attain_its_bound() -> None:
    lines = ["at s", *(f"at e{number} after s" for number in range(14))]
    lines += [f"given T(e{number}) - T(s) < {number}" for number in range(1, 14)]
    near = " + ".join(f"abs(T(e{number}) - T(s))" for number in range(1, 14))
    lines += [f"query near = max {near}", f"query far = max {near} + abs(T(e0) - T(s))", f"query least = min -({near})"]
    result = solve_block("\n".join(lines))
    assert values(result) == {"near": "91", "far": "unbounded", "least": "-91"}
    assert claim(result, "near").note == "the least upper bound, not attained"


NESTED = """
    param d = 2 in [0, 10]
    at a
    at b after a by [1, d + 1]
    at c after b
    query longest = max T(b) - T(a)
    query endless = max T(c) - T(a)
    query spread = max longest - (T(b) - T(a))
    query hidden = max min(longest, 5) + T(b) - T(a)
    query gained = max (1 if endless + 1 > endless else 0)
    let top = inf
"""


@pytest.mark.parametrize(
    ("condition", "value"),
    [
        pytest.param("longest <= 3", "0 <= d <= 2", marks=pytest.mark.second_tier),
        pytest.param("2 * longest <= longest + 3", "0 <= d <= 2", marks=pytest.mark.second_tier),
        ("spread <= 3", ""),
        ("hidden <= 6", ""),
        ("endless < top", ""),
        ("endless < endless + d", ""),
        pytest.param("endless < 2 * endless", "", marks=pytest.mark.second_tier),
        ("gained >= 1", ""),
    ],
)
def test_a_for_query_over_other_queries_is_right_or_unknown(condition: str, value: str) -> None:
    result = claim(solve_block(f"{NESTED}query narrow = always {condition} for d"), "narrow")
    assert (result.value, result.met) == (value, True if value else None)


@pytest.mark.parametrize(
    ("line", "is_vacuous"),
    [
        ("expect gap > 5 implies gap < 0", True),
        ("expect gap >= 1 and (gap > 1 implies (gap <= 1 implies gap < 0))", True),
        ("query sure = always gap > 5 implies gap < 0", True),
        ("expect gap > 1 implies gap > 0", False),
        ("expect MODE == 2 implies gap < 0", False),
        ("expect gap > gap implies gap < 0", True),
        ("expect 1 == 2 implies gap < 0", True),
    ],
)
def test_an_impossible_antecedent_is_vacuous(line: str, is_vacuous: bool) -> None:
    result = solve_block(f"at a\nat b after a by [1, 2]\nlet gap = T(b) - T(a)\n{line}", constants={"MODE": 1})
    assert result.met
    assert [warning.kind for warning in result.warnings] == ["doubt"] * is_vacuous


@pytest.mark.second_tier
def test_roots_may_be_collected_together_with_their_context() -> None:
    program = """
import gc
from dscheck.base.smt import discard_thread_context
from dscheck.model_checking.timing.elimination import roots_of
from dscheck.model_checking.timing.polynomial import multiply, number, subtract, unknown
from dscheck.model_checking.timing.quantities import Undecided

gc.disable()  # One generation is finalized in the order of creation, so the context goes first.
try:
    roots_of(subtract(multiply(unknown("x"), unknown("x")), number(2)), "x")
except Undecided as error:
    error.cycle = error  # Its traceback holds the roots.
discard_thread_context()
gc.collect()
"""
    finished = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
    assert (finished.returncode, finished.stderr) == (0, "")
