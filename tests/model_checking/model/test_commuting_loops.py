"""Loops over unordered IDs that accumulate, lists whose order is discarded, and locals without a cell."""

from textwrap import indent

import pytest

import dscheck
from dscheck.base.diagnostics import Refused, SpecError
from dscheck.base.options import Limits
from dscheck.model_checking.engines.sat_proofs.outcomes import settled_by
from dscheck.model_checking.engines.sat_proofs.proof import Refuted
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.results.verdict import Outcome
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.loops import (
    byzantine_loop_spec,
    loop_spec,
    random_body_with_locals,
    random_loop,
    results_in_python,
)
from tests.support.oracles import history_proofs
from tests.support.oracles.agreement import agrees_with_oracle, system_of


def violated(system, reduce="none"):
    return set(explore_system(system, "reference", Limits(max_states=5000), reduce=reduce).violations)


def system_or_code(text):
    try:
        return system_of(text)
    except SpecError as error:
        return error.diagnostics[0].code


def compare_with_python(body, values, *, in_function):
    """Return the system of an accepted loop, which must behave as in Python in every order. Otherwise return None."""
    results = results_in_python(body, values)
    errors = {result for result in results if isinstance(result, str)}
    finished = set(results) - errors
    text = loop_spec(body, values, min(finished, default=None), in_function=in_function)
    system = system_or_code(text)
    if system == "DS0411":
        return None
    assert not isinstance(system, str), f"{system}\n{text}"
    assert len(finished) <= 1, text
    failures = violated(system)
    assert failures == errors, text
    assert violated(system, "symmetry") == failures, text
    return system


def compare_proof_with_python(body, values, *, in_function):
    """The proof from histories must prove a loop only if no order fails. Return whether it came to a result."""
    results = set(results_in_python(body, values))
    errors = {result for result in results if isinstance(result, str)}
    text = byzantine_loop_spec(body, values, min(results - errors, default=None), in_function=in_function)
    try:
        result = history_proofs.result_of_proof(system := history_proofs.system_of(text))
    except Refused:
        return False
    if isinstance(result, Refuted):
        assert set(result.violations) <= errors, text
        return True
    proved = {name for name, outcome in settled_by(system, result).items() if outcome is Outcome.HOLDS}
    assert not proved & errors, text
    return "assertion" in proved


ACCEPTED = [
    "if x[q] > a:\n    a = x[q]",
    "if b >= x[q] and x[q] > 0:\n    b = x[q]",
    "a = a if a > x[q] else x[q]",
    "if best == none or x[q] < best:\n    best = x[q]",
    "if x[q] > 0 and (best == none or 6 // x[q] < best):\n    best = 6 // x[q]",
    "let v = x[q]\nif (best == none or v < best) and v > 0:\n    best = v",
    "if x[q] == 0:\n    continue\na += 6 // x[q]",
    "if x[q] > 0:\n    if x[q] == 2:\n        continue\n    b += 1\na += 1",
    "if x[q] > 0:\n    a += 1\n    break",
    "let v = x[q]\nif v == 0:\n    continue\nif 6 // v == 2:\n    found = true\n    break",
    "ok = ok and x[q] > 0",
    "if not found and x[q] == 2:\n    found = true",
    "tally[x[q] % 2] = get(tally, x[q] % 2, 0) + 1",
    "if x[q] > 0:\n    a += 2\nelse:\n    a -= 3",
    "a = a + x[q] - 1",
    "a, b = a + 1, max(b, x[q])",
    "b = b + 1 if x[q] > 0 else b",
    "if 1 not in tally or x[q] > tally[1]:\n    tally[1] = x[q]",
]
REFUSED = [
    "if x[q] > 0:\n    a = x[q]\n    break",
    "let v = x[q]\nif v > 0:\n    a = v\n    break",
    "a += 1\nif x[q] > 0:\n    break",
    "if x[q] == 2:\n    a = 1\n    break\nif x[q] == 3:\n    b = 2\n    break",
    "if x[q] != a:\n    a = x[q]",
    "if x[q] > a:\n    a = 1",
    "if x[q] > a:\n    a = x[q]\n    b = x[q] % 2",
    "if x[q] > a and a < 2:\n    a = x[q]",
    "if x[q] > a:\n    a = x[q]\nif x[q] < a:\n    a = x[q]",
    "a = x[q] - a",
    "a = a + x[q] if a < 2 else a",
    "a = a + x[q] if x[q] > 0 else 0",
    "if 2 not in tally or x[q] > tally[1]:\n    tally[1] = x[q]",
    "a = a + a + x[q]",
    "b = b * x[q]",
    "b += x[q]\nb -= 1",
    "ok = ok and x[q] > 0\nok = ok or x[q] == 1",
    "ok = ok and x[q] > 0\nif ok:\n    a += 1",
    "tally[1] = get(tally, 1, x[q]) + 1",
    "tally[x[q]] = get(tally, 1, 0) + 1",
    "tally[1] = get(tally, 1, 0) + 1\nif x[q] > 0:\n    tally[1] = get(tally, 1, 1) + 1",
    "if best == none or get_or_none(q) < best:\n    best = get_or_none(q)",
    "let s = {x[q]}\nif s > seen:\n    seen = s",
]
# Each fails for the process whose `x` is 0, but only if that comes early, or in the last two if it comes late.
FAILING_IN_SOME_ORDERS = [
    "ok = ok and 2 // x[q] > 5",
    "if 2 // x[q] >= 0:\n    found = true\n    break",
    "if not found:\n    found = 2 // x[q] >= 0",
    "if x[q] + 1 > a and 2 // x[q] >= 0:\n    a = x[q] + 1",
    "tally[1] = get(tally, 1, -1) + x[q]",
    "b = b + (x[q] - 2) + 0",
    "b = b + (x[q] - 2) if x[q] < 9 else b",
    "if 1 not in tally or x[q] - 1 > tally[1]:\n    tally[1] = x[q] - 1",
    "if (best == none or 6 // x[q] < best) and x[q] > 0:\n    best = 6 // x[q]",
    "if (1 not in tally or tally[1] < 6 // x[q]) and x[q] > 0:\n    tally[1] = 6 // x[q]",
]
PLACES = ["step", "function"]
BOTH_PLACES = pytest.mark.parametrize("in_function", [False, True], ids=PLACES)


@pytest.mark.second_tier
@pytest.mark.parametrize("in_function", [False, pytest.param(True, marks=pytest.mark.second_tier)], ids=PLACES)
@pytest.mark.parametrize("body", ACCEPTED)
def test_an_accumulation_is_accepted_and_keeps_symmetry(body, in_function):
    system = compare_with_python(body, [2, 0, 3], in_function=in_function)
    assert system.symmetric == {"Node"}


@pytest.mark.parametrize("body", REFUSED)
def test_a_loop_that_depends_on_the_order_is_refused(body):
    text = loop_spec(body, [2, 0, 3], None, in_function=False)
    text = text.replace("    action fill", "    def get_or_none(p) = x[p] if x[p] > 0 else none\n    action fill")
    assert system_or_code(text) == "DS0411"


def test_a_refused_break_is_blamed_instead_of_its_hidden_flag():
    with pytest.raises(SpecError) as error:
        system_of(leader("for q in Node:\n    n += 1\n    if x[q] > 1:\n        break"))
    (diagnostic,) = error.value.diagnostics
    assert diagnostic.code == "DS0411"
    assert "`break`" in diagnostic.label


@BOTH_PLACES
@pytest.mark.parametrize("values", [[0, 3], [3, 0]])
@pytest.mark.parametrize("body", FAILING_IN_SOME_ORDERS)
def test_symmetry_hides_no_failure_of_an_accumulation(body, values, in_function):
    """The reduction keeps one of the two states, which it chooses by the values. Mirroring them gives the other."""
    assert len(set(results_in_python(body, values))) == 2
    if values[0]:
        body, values = body.replace("x[q]", "(3 - x[q])"), [0, 3]
    assert compare_with_python(body, values, in_function=in_function)


@BOTH_PLACES
def test_an_accumulation_skips_what_the_oracle_skips(in_function):
    assert agrees_with_oracle(loop_spec(FAILING_IN_SOME_ORDERS[0], [0, 1], None, in_function=in_function), 100)


def test_a_function_whose_total_can_fall_within_a_longer_sum_has_no_symmetry():
    text = loop_spec("b = b + (x[q] % 2 - 1) + 0", [0, 1], None, in_function=True).replace("0..4", "1..4")
    assert system_of(text).symmetric == set()


@pytest.mark.parametrize("seeds", [pytest.param(range(20), marks=pytest.mark.second_tier), *further_seeds(500, 100)])
def test_a_generated_loop_is_refused_or_equals_python_in_every_order(seeds):
    accepted = [compare_with_python(*random_loop(seed), in_function=seed % 2 == 1) is not None for seed in seeds]
    assert len(seeds) / 4 < sum(accepted) < len(seeds)


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(2), *further_seeds(0, 25)])
def test_a_generated_loop_equals_python_under_all_reductions_and_the_proof(seeds):
    decided = 0
    for seed in seeds:
        body, values = random_loop(seed)
        system = compare_with_python(body, values, in_function=seed % 2 == 1)
        if system is not None:
            for reduce in ("auto", "all"):
                assert set(explore_system(system, reduce=reduce).violations) == violated(system), seed
            decided += compare_proof_with_python(body, values, in_function=seed % 2 == 1)
    assert decided


@pytest.mark.second_tier
@BOTH_PLACES
def test_the_proof_finds_a_failure_that_the_first_iteration_skips(in_function):
    assert compare_proof_with_python(FAILING_IN_SOME_ORDERS[-2], [0, 2, 3], in_function=in_function)


def leader(body, top=""):
    return f"""protocol P
{top}
process Node[2]:
    var idle = true
process Leader:
    var x: map[Node, 0..2] = {{q: 1 for q in Node}}
    var n: 0..9 = 0
    action raise(q in Node) when x[q] < 2:
        x[q] += 1
    action run:
{indent(body, "        ")}
final: true
"""


@pytest.mark.parametrize("removing", [1, 2])
def test_symmetry_hides_no_subtraction_from_a_removed_entry(removing):
    body = f"""require sum(x[q] for q in Node) == 3
var m: map[0..1, 0..2] = {{0: 2}}
for q in Node:
    if x[q] == {removing}:
        m -= {{0}}
    else:
        m[0] -= 1"""
    assert violated(system_of(leader(body)), "symmetry") == {"absent"}


def test_an_accumulation_that_skips_comparisons_of_times_is_refused():
    text = """protocol Times
process Node[2]:
    var idle = true
process Leader:
    clock monotonic drift 0.01
    var seen: map[Node, time] = {}
    var ok = true
    action run:
        for q in seen:
            ok = ok and now < seen[q] + 300
"""
    assert system_or_code(text) == "DS0411"


@pytest.mark.parametrize(("update", "symmetric"), [("n += x[q]", {"Node"}), ("if x[q] > n:\n        n = x[q]", set())])
def test_an_accumulation_in_an_abstract_spec_disables_symmetry(update, symmetric, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "abstract.dsc").write_text(leader(f"for q in Node:\n    {update}"))
    mapping = """refines same "abstract.dsc":
    Node[p].idle = p.idle
    Leader.x = Leader.x
    Leader.n = Leader.n
"""
    assert system_of(leader("pass") + mapping).symmetric == symmetric


def test_a_maximum_of_both_a_record_and_its_field_is_refused():
    body = "var r = R(0, 0)\nfor q in Node:\n    r = max(r, R(x[q], 2))\n    r.a = max(r.a, x[q] + 1)"
    assert system_or_code(leader(body, top="record R(a: 0..3, b: 0..3) ordered")) == "DS0411"


@pytest.mark.parametrize(
    "claim",
    [
        "sorted([x[q] for q in Node] + [0] + [3 for q in Node], reverse = true)[4] == 0",
        "sum([x[q] for q in Node] + [1]) > len([0] + [x[q] for q in Node]) - 1",
        "max([x[q] for q in Node] + [0]) > min([x[q] for q in Node if false] + [0], default = 5)",
    ],
)
def test_a_call_that_discards_the_order_takes_a_concatenation(claim):
    system = system_of(leader(f"assert {claim}"))
    assert system.symmetric == {"Node"}
    assert violated(system) == set()


@pytest.mark.parametrize(
    "value",
    [
        "([x[q] for q in Node] + [0])[1]",
        "tail([x[q] for q in Node] + [0])[0]",
        "0 + max([x[q] for q in Node] + [0], key = lambda v: 0)",
        "sorted([x[q] for q in Node] + [0], key = lambda v: 0)[0]",
        "max([x[q] for q in Node] + [0], [1])[0]",
    ],
)
def test_a_concatenation_whose_order_shows_is_refused(value):
    assert system_or_code(leader(f"n = {value}")) in {"DS0412", "DS0304", "DS0441"}


def test_the_length_of_a_constant_list_can_bound_a_type():
    text = """protocol P
const STEPS = [3, 1, 2]
process Node[len(STEPS) - 1]:
    var at: 0..len(STEPS) - 1 = 0
    var done: list[0..3, len(STEPS)] = []
    action next:
        done += [STEPS[at]]
        at += 1
final: true
"""
    system = system_of(text)
    assert system.processes == {"Node": 2}
    assert violated(system) == {"range"}


ELECTION = """protocol Election
message Ask(t: 0..3), Vote(t: 0..3)
process Candidate:
    var term: 0..3 = 0
    var votes: set[Voter] = {{}}
    var leads = false
    def is_current(t):
        if leads:
            return false
        return t == term
    action stand when term < 3:
        term += 1, leads = false, votes = {{}}
        send Ask(term) to Voter
    on Vote(t) from v:
{test}
            votes += {{v}}
            leads = len(votes) > 1
process Voter[2]:
    var term: 0..3 = 0
    on Ask(t):
        if t > term:
            term = t
            send Vote(t) to Candidate
invariant backed: Candidate.leads implies count(v in Voter if v.term >= Candidate.term) > 1
final: true
"""


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "test",
    ["if is_current(t):", "var counts = t == term\nif leads:\n    counts = false\nif counts:"],
    ids=["function", "local"],
)
def test_a_function_or_a_flag_costs_no_reduction(test):
    def states(spelling):
        system = system_of(ELECTION.format(test=indent(spelling, " " * 8)))
        return explore_system(system, "reference", Limits(max_states=5000), reduce="dead").statistics.states

    assert states(test) == states("if not leads and t == term:")


@pytest.mark.parametrize(
    ("body", "failures"),
    [
        ("n = 0\nvar u = 0\nif n == 0:\n    n = 1\n    u = n\nassert u == 1", set()),
        ("n = 0\nvar u = 0\nif n == 0:\n    if true:\n        n = 2, u = 1\n    u = n\nassert u == 2", set()),
        ("var u = 0\nif n == 0:\n    require n > 0\n    u = 1 / n\nn = u", set()),
        ("var u = 0\nif n == 0:\n    assert n > 0\n    u = 1 / n\nn = u", {"assertion"}),
        ("var u = 0\nchoose c in {1, 2}:\n    u = c\nassert u == 1", {"assertion"}),
    ],
)
def test_a_local_without_a_cell_is_computed_in_the_order_of_its_statements(body, failures):
    system = system_of(leader(body))
    assert not any(variable.role == "local" for variable in system.variables)
    assert violated(system) == failures


@pytest.mark.second_tier
def test_a_refuted_flag_is_explained_by_its_last_assignment(tmp_path):
    path = tmp_path / "flag.dsc"
    path.write_text(leader("var ok = true\nif n == 0:\n    ok = false\nif n == 1:\n    ok = true\nassert ok"))
    text = str(dscheck.check(path, engine="reference"))
    assert "ok = false" in text
    assert "ok = true" not in text


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "branch",
    ["if n < 9:\n    n += 1\n    u = n\n", "if u < 9:\n    u += 1\n", "if n > 0:\n    u = v\nif n > 1:\n    v = u\n"],
)
def test_a_local_keeps_its_cell_where_copies_would_multiply(branch):
    body = "var u = 0\nvar v = 0\n" + branch * 12 + "assert u == 9 or u == 0"
    system = system_of(leader(body))
    assert any(variable.role == "local" for variable in system.variables)
    assert violated(system) == set()


@pytest.mark.parametrize("seeds", [pytest.param(range(13), marks=pytest.mark.second_tier), *further_seeds(0, 100)])
def test_generated_locals_agree_with_the_oracle(seeds):
    assert all(agrees_with_oracle(random_body_with_locals(seed), 100) for seed in seeds)
