"""`solve messages` finds an explanation exactly when one exists, and detects whether it is unique."""

from itertools import chain, combinations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import dscheck
from dscheck.base.internal_errors import NotConfirmed
from dscheck.base.options import Limits
from dscheck.base.smt import thread_context
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.model_checking.schedules import puzzle, solving
from dscheck.model_checking.schedules.execution import (
    Execution,
    ExecutionEvent,
    ExecutionMessage,
    causality,
    clock_values,
    lamport_times,
)
from dscheck.model_checking.schedules.formulas import evaluator_of, interpret, vocabulary_of
from dscheck.model_checking.schedules.puzzle import solve_puzzle
from dscheck.model_checking.schedules.solving import (
    TIMED_OUT,
    Explanation,
    Undecided,
    another_explanation,
    contradiction,
    explain,
    puzzle_of,
    with_messages,
)
from dscheck.model_checking.schedules.symbolic import term_of, unknowns_of
from dscheck.results.verdict import Outcome
from tests.support.fixtures.parsing import parse_text

LANES = """
schedule sheet:
    P1: a, b, g
    P2: c, d
    P3: e, f
    clock lamport as L
    clock vector as V
"""
VECTORS = [
    f"given V({event}) == {vector}"
    for event, vector in {
        "a": [1, 0, 0],
        "b": [2, 0, 0],
        "g": [3, 0, 0],
        "c": [2, 1, 0],
        "d": [2, 2, 0],
        "e": [0, 0, 1],
        "f": [2, 2, 2],
    }.items()
]


def schedules_in(text):
    return [block for block in parse_text(text).declarations if isinstance(block, syntax.Schedule)]


def solve_lines(*lines, head=LANES, **limits):
    text = "\n".join(f"    {line}" for line in lines)
    source = SourceFile("<text>", f"protocol Test\n{head}{text}\n")
    (block,) = schedules_in(source.text)
    return solve_puzzle(source, block, Limits(**limits))


@pytest.mark.second_tier
def test_the_vectors_of_the_worksheet_have_one_explanation():
    result = solve_lines(*VECTORS, "solve messages", "expect a -> f", "expect e || d", "expect L(f) == ?")
    solved, *claims = result.claims
    assert (solved.value, solved.value_json) == ("b → c, d → f", [["b", "c"], ["d", "f"]])
    assert solved.note == "the only explanation"
    assert [claim.met for claim in claims] == [True, True, True]
    assert claims[2].value == "5"
    assert result.outcome is Outcome.HOLDS
    assert result.counted == {"events": 7, "messages": 2, "givens": 7}
    drawn = {event.name: event.values["L"] for event in result.diagram.events}
    assert drawn == {"a": "1", "b": "2", "g": "3", "c": "3", "d": "4", "e": "1", "f": "5"}
    assert [arrow.message for arrow in result.diagram.arrows] == ["m1", "m2"]


@pytest.mark.second_tier
def test_lamport_times_allow_several_explanations():
    result = solve_lines(
        "given L(c) == 3",
        "given L(f) == 5",
        "solve messages",
        "expect a -> f",
        "expect L(d) == 4",
        "expect L(c) == ?",
        "expect L(d) == ?",
        "forall x, y: x -> y iff V(x) < V(y)",
        "find x, y: L(x) == 6",
    )
    solved, a_f, d, c_query, d_query, exact, six = result.claims
    assert solved.note.startswith("not the only explanation; another: ")
    assert (a_f.met, a_f.note) == (True, "in every explanation")
    assert d.met is False
    assert d.note.startswith("in another explanation, ")
    assert d.diagrams
    assert (c_query.value, c_query.note) == ("3", "in every explanation")
    assert (d_query.met, d_query.value) == (True, "4")
    assert "in another explanation" in d_query.note
    assert (exact.met, exact.note) == (True, "in every explanation")
    assert six.met is False
    assert result.outcome is Outcome.VIOLATED


def test_inconsistent_values_get_a_minimal_core():
    impossible = [
        "given V(a) == [1, 0, 0]",
        "given early: V(c) == [2, 1, 0]",
        "given V(b) == [2, 1, 0]",
        "given L(e) == 1",
    ]
    result = solve_lines(*impossible, "solve messages expect none")
    (solved,) = result.claims
    assert (solved.met, solved.note) == (True, "no messages explain these 2 values together")
    assert [(line.name, line.line, line.text) for line in solved.reasons] == [
        ("early", 10, "given early: V(c) == [2, 1, 0]"),
        ("given", 11, "given V(b) == [2, 1, 0]"),
    ]
    assert result.met

    wanted = solve_lines(*impossible, "solve messages", "expect a -> b")
    assert [claim.met for claim in wanted.claims] == [False, False]
    assert wanted.reason.startswith("`solve messages`")
    assert wanted.claims[1].note == "no explanation exists"


def test_unexpected_solution_fails_the_block():
    result = solve_lines("given L(c) == 3", "solve messages expect none")
    assert (result.met, result.claims[0].met) == (False, False)
    assert result.claims[0].note == "there is an explanation: b → c"
    assert result.claims[0].diagrams


def test_explicit_messages_are_kept():
    head = LANES.replace("a, b, g", "a, b sends m1, g").replace("c, d", "receives m1 as c, d")
    result = solve_lines("given V(f) == [2, 2, 2]", "given L(e) == 1", "solve messages", head=head)
    assert result.claims[0].value == "d → f"
    assert [arrow.message for arrow in result.diagram.arrows] == ["m1", "m2"]
    assert solve_lines("given V(c)[P1] == 1", "solve messages", head=head).met is False


def test_a_zero_timeout_gives_unknown():
    result = solve_lines(*VECTORS, "solve messages", "expect a -> f", timeout=0)
    assert (result.outcome, result.met) == (Outcome.UNKNOWN, None)
    assert result.claims[0].note == "timed out after 0 s: which messages explain the given values?"
    assert [claim.met for claim in result.claims] == [None, None]


def test_a_later_timeout_leaves_the_rest_unknown(monkeypatch):
    monkeypatch.setattr(puzzle, "another_explanation", lambda *_: Undecided(TIMED_OUT))
    real = puzzle.explain
    monkeypatch.setattr(puzzle, "explain", lambda problem, *more: Undecided(TIMED_OUT) if more else real(problem))
    result = solve_lines("given L(c) == 3", "solve messages", "expect L(c) == 3", "expect L(c) == ?", timeout=600)
    assert [claim.met for claim in result.claims] == [True, None, True]
    assert [claim.note for claim in result.claims] == [
        "timed out after 600 s: is it the only explanation?",
        "timed out after 600 s: does it hold in every explanation?",
        "timed out after 600 s: does it hold in every explanation?",
    ]


def test_an_invalid_solver_model_is_an_internal_error(monkeypatch):
    monkeypatch.setattr(puzzle, "explain", lambda *_: Explanation(((0, 3),)))
    with pytest.raises(NotConfirmed, match=r"V\(b\)|V\(c\)"):
        solve_lines(*VECTORS, "solve messages")


class GivesUp:
    """A solver that returns unknown with a reason."""

    def __init__(self, reason):
        self.reason = reason

    def interrupt(self):
        pass

    def check(self, *_):
        import z3

        return z3.unknown

    def reason_unknown(self):
        return self.reason

    def set(self, **_): ...
    def push(self): ...
    def pop(self): ...
    def add(self, *_): ...


def test_the_reason_for_unknown_comes_from_z3(monkeypatch):
    monkeypatch.setattr("z3.Solver", lambda *_: GivesUp("max. memory exceeded"))
    result = solve_lines("given L(c) == 3", "solve messages")
    assert result.claims[0].note == "z3 gave up (max. memory exceeded): which messages explain the given values?"


@pytest.mark.second_tier
def test_a_puzzle_that_is_too_hard_is_unknown():
    """40 events, and a product that z3 has to search for."""
    lanes = "".join(f"    P{lane}: {', '.join(f'e{lane}{at}' for at in range(8))}\n" for lane in range(1, 6))
    hard = "given L(e17) * L(e27) * L(e37) * L(e47) * L(e57) == 30030 * 17"
    result = solve_lines(hard, "solve messages", head=f"schedule hard:\n{lanes}    clock lamport as L\n", timeout=0.05)
    assert result.claims[0].note == "timed out after 0.05 s: which messages explain the given values?"
    assert (result.outcome, result.met) == (Outcome.UNKNOWN, None)


# --- random sheets -----------------------------------------------------------------------------

KINDS = {"L": "lamport", "V": "vector", "W": "version", "M": "matrix"}


@st.composite
def sheets(draw):
    """A sheet with up to 7 events, in which each message has one receiver; and some of its messages."""
    lanes = draw(st.integers(1, 3))
    run, free, pairs = [], [], []
    for number in range(draw(st.integers(1, 7))):
        lane = draw(st.integers(0, lanes - 1))
        run.append(lane)
        source = draw(st.sampled_from([None, *(event for event in free if run[event] != lane)]))
        if source is None:
            free.append(number)
        else:
            free.remove(source)
            pairs.append((source, number))
    order = sorted(range(len(run)), key=lambda number: (run[number], number))
    place = {number: at for at, number in enumerate(order)}
    names = "".join(sorted("abcdefg"[: len(run)]))
    sheet = Execution(
        tuple(f"P{number + 1}" for number in range(lanes)),
        tuple(ExecutionEvent(names[at], run[number]) for at, number in enumerate(order)),
    )
    found = tuple(sorted((place[start], place[end]) for start, end in pairs))
    written = tuple(pair for pair in found if draw(st.booleans()))
    return sheet, written, tuple(pair for pair in found if pair not in written)


def entries(value):
    return [entry for part in value for entry in entries(part)] if isinstance(value, tuple) else [value]


def equal(terms, values):
    return [term == value for term, value in zip(entries(terms), entries(values), strict=True)]


@pytest.mark.second_tier
@settings(deadline=None, max_examples=40)
@given(sheets(), st.sampled_from(sorted(KINDS)))
def test_inferred_messages_reproduce_the_given_clock_values(case, clock):
    import z3

    bare, written, hidden = case
    known = with_messages(bare, Explanation(written))
    whole = with_messages(known, Explanation(hidden))
    values = clock_values(KINDS[clock], whole, causality(whole))
    unknowns = unknowns_of(known, KINDS)
    givens = [
        z3.And(equal(unknowns.interpretation.clocks[list(KINDS).index(clock)][at], value), thread_context())
        for at, value in enumerate(values)
    ]
    problem = puzzle_of(unknowns, givens)
    found = explain(problem)
    assert isinstance(found, Explanation)
    assert len(found.messages) <= len(hidden)
    solved = with_messages(known, found)
    assert clock_values(KINDS[clock], solved, causality(solved)) == values
    other = another_explanation(problem, found)
    if other is None:
        assert set(found.messages) == set(hidden)
    else:
        solved = with_messages(known, other)
        assert set(other.messages) != set(found.messages)
        assert clock_values(KINDS[clock], solved, causality(solved)) == values


FORMULAS = [
    "forall x, y: x -> y iff V(x) < V(y)",
    "forall x, y: x -> y implies L(x) < L(y)",
    "forall x, y: L(x) < L(y) implies x -> y",
    "exists x, y: x || y and W(x) <= W(y)",
    "forall x, y: M(x) < M(y) or M(x) >= M(y) or x || y",
    "exists x: V(x)[P1] == 2 and not (L(x) != 3)",
    "forall x: exists y: L(y) == L(x) + 1 or x -> y",
    "exists x, y: L(x if L(x) < 2 else y) * 2 - 1 == 3",
    "exists x, y: (x if V(x) != V(y) else y) -> y",
    "exists x, y: (x if L(x) > 1 else y) == y",
    "forall x, y: (true if L(x) < L(y) else false) == (x -> y)",
    "exists x: {P1: 1} == V(x) or V(x) > {P1: 1}",
    "forall x: -L(x) < 0 and 0 < L(x) <= 9 and V(x)[P1] >= W(x)[P1] > -1",
    "exists x: M(x)[P1] == V(x) and {P1: V(x)} != M(x)",
    "exists x, y: (V(x) if x -> y else V(y)) == W(x)",
]


@pytest.mark.second_tier
@settings(deadline=None, max_examples=60)
@given(sheets(), st.sampled_from(FORMULAS))
def test_solver_terms_agree_with_formula_evaluation(case, formula):
    """When the messages are fixed, z3 gives each formula the value that plain evaluation gives it."""
    import z3

    bare, written, hidden = case
    known = with_messages(bare, Explanation(written))
    whole = with_messages(known, Explanation(hidden))
    (block,) = schedules_in(f"protocol Test\nschedule one:\n    P1: a\n    expect {formula}\n")
    (condition,) = (line.condition for line in block.lines if isinstance(line, syntax.Expect))
    value = evaluator_of(condition, (), vocabulary_of(whole, KINDS))(interpret(whole, KINDS), ())
    unknowns = unknowns_of(known, KINDS)
    solver = z3.Solver(ctx=thread_context())
    solver.add(*unknowns.facts)
    solver.add([there if pair in hidden else z3.Not(there) for pair, there in unknowns.messages.items()])
    assert solver.check() == z3.sat
    term = term_of(condition, unknowns)
    solver.add(z3.Not(term, solver.ctx) if value else term)
    assert solver.check() == z3.unsat


def test_inferred_messages_create_no_causal_cycle():
    """P: a, b. Q: c, d. Messages b to c and d to a would each have to come before the other."""
    import z3

    sheet = Execution(
        ("P", "Q"), (ExecutionEvent("a", 0), ExecutionEvent("b", 0), ExecutionEvent("c", 1), ExecutionEvent("d", 1))
    )
    unknowns = unknowns_of(sheet, {})
    both = [unknowns.messages[1, 2], unknowns.messages[3, 0]]
    assert explain(puzzle_of(unknowns, both)) is None
    assert contradiction(puzzle_of(unknowns, both)) == (0, 1)
    assert explain(puzzle_of(unknowns, both[:1])) == Explanation(((1, 2),))
    assert explain(puzzle_of(unknowns, [z3.Not(both[0])])) == Explanation(())


@pytest.mark.second_tier
@settings(deadline=None, max_examples=25)
@given(sheets(), st.integers(1, 5))
def test_the_first_minimal_explanation_is_reported(case, time):
    """Compared with trying every one and every two messages."""
    bare, _, _ = case
    unknowns = unknowns_of(bare, {"L": "lamport"})
    found = explain(puzzle_of(unknowns, [unknowns.interpretation.clocks[0][-1] == time]))
    expected = None
    for pairs in chain.from_iterable(combinations(unknowns.messages, size) for size in range(3)):
        busy = [event for pair in pairs for event in pair]
        if len(set(busy)) < len(busy):
            continue
        whole = with_messages(bare, Explanation(pairs))
        try:
            causes = causality(whole)
        except ValueError:  # an event would come before itself
            continue
        if lamport_times(causes)[-1] == time:
            expected = Explanation(pairs)
            break
    assert found == expected or (expected is None and found is not None and len(found.messages) > 2)


def test_inferred_messages_get_fresh_names():
    sheet = Execution(
        ("m1", "Q"),
        (ExecutionEvent("a", 0, "send"), ExecutionEvent("b", 0), ExecutionEvent("m3", 1)),
        (ExecutionMessage("m2", 0, ()),),
    )
    assert with_messages(sheet, Explanation(((1, 2),))).messages[1] == ExecutionMessage("m4", 1, (2,))


def test_minimising_messages_has_a_time_limit(monkeypatch):
    monkeypatch.setattr(solving, "_SIMPLIFICATION_CPU_SECONDS", 0.0)
    assert solve_lines("given L(c) == 3", "solve messages").met


@pytest.mark.second_tier
@pytest.mark.parametrize(("time", "warnings"), [(5, []), (9, ["the antecedent `L(x) == 9` is never true"])])
def test_a_claim_is_vacuous_if_it_is_so_in_every_explanation(time, warnings):
    result = solve_lines("solve messages", f"forall x: L(x) == {time} implies L(x) > 1")
    assert result.met
    assert [warning.text for warning in result.warnings] == warnings


@pytest.mark.parametrize(
    ("lines", "omitted"),
    [
        ("clock vector as V; given V(b) == [1, 1]; solve messages", []),
        ("R: c; clock vector as V; given V(b) == [1, 1, 0]; solve messages", ["messages with several receivers"]),
        (
            "R: c; clock vector as V; given V(b) == [1, 1, 0] and V(c) == [1, 0, 1]; solve messages expect none",
            ["messages with several receivers"],
        ),
        ("clock version as W; given W(a) == [0, 0] and W(b) == [0, 1]; solve messages expect none", ["lost messages"]),
    ],
)
def test_the_result_lists_the_kinds_of_message_that_were_not_considered(lines, omitted):
    body = "".join(f"    {line}\n" for line in f"P: a; Q: b; {lines}".split("; "))
    (result,) = dscheck.check_text(f"protocol Puzzle\nschedule sheet:\n{body}").files[0].blocks
    assert result.met
    assert list(result.notes) == [f"not checked: explanations that add {kind}" for kind in omitted]
