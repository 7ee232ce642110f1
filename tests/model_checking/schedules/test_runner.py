"""The outcome, value, note and diagram of each line of a schedule."""

import re
from dataclasses import replace
from pathlib import Path

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.schedules.runner import check_schedule
from dscheck.results.spacetime import Arrow
from dscheck.results.verdict import Outcome
from tests.support.fixtures.worksheet import WORKSHEET, run_schedule

SPECS = Path(__file__).parents[3] / "specs"


def last_claim(*lines):
    return run_schedule("\n".join((WORKSHEET, *lines))).claims[-1]


def test_worksheet_claims_are_met():
    result = run_schedule(
        "\n".join(
            (
                WORKSHEET,
                "expect L(c) == 3 and L(f) == 5",
                "expect a -> f",
                "expect e || d",
                "forall x, y: x -> y implies L(x) < L(y)",
                "forall x, y: x -> y iff V(x) < V(y)",
                "find x, y: L(x) < L(y) and x || y",
            )
        )
    )
    assert (result.kind, result.outcome, result.met, result.reason) == ("schedule", Outcome.HOLDS, True, "")
    assert result.counted == {"events": 7, "messages": 2}
    assert [(claim.kind, claim.met, claim.note) for claim in result.claims] == [
        ("expect", True, ""),
        ("expect", True, ""),
        ("expect", True, ""),
        ("forall", True, "for all 42 pairs of events"),
        ("forall", True, "for all 42 pairs of events"),
        ("find", True, "6 witnesses, (x, y) = (g, d), (g, f), (e, b), (e, g), (e, c), (e, d)"),
    ]
    assert [claim.line for claim in result.claims] == [9, 10, 11, 12, 13, 14]
    assert not result.warnings


@pytest.mark.parametrize(
    ("line", "kind", "note"),
    [
        # what is false, and the values and the order of events that make it so
        ("expect L(c) == 4", "expect", "L(c) = 3"),
        ("expect a || f", "expect", "a -> f"),
        ("expect f -> a", "expect", "a -> f"),
        ("expect d -> e", "expect", "d || e"),
        ("expect a -> a", "expect", "a == a"),
        ("expect V(f)[P1] == 3 and V(f) != [0, 0, 0]", "expect", "V(f)[P1] = 2, V(f) = [2, 2, 2]"),
        ("expect L(a) < L(a)", "expect", "L(a) = 1"),
        ("expect false", "expect", ""),
        (
            "forall x, y: L(x) < L(y) implies x -> y",
            "forall",
            "fails for x = g, y = d: L(x) = 3, L(y) = 4, x || y (and for 5 more of 42 pairs of events)",
        ),
        ("forall x: L(x) < 5", "forall", "fails for x = f: L(x) = 5"),
        ("expect forall x: L(x) < 5", "expect", "fails for x = f: L(x) = 5"),
        ("find x: L(x) > 5", "find", "none of the 7 events"),
        ("find x, y, z: x -> y and y -> z and z -> x", "find", "none of the 210 triples of events"),
        ("find w, x, y, z: w -> w", "find", "none of the 840 choices of 4 events"),
        ("expect exists x: L(x) > 5", "expect", "none of the 7 events"),
    ],
)
def test_a_false_claim_is_explained(line, kind, note):
    claim = last_claim(line)
    assert (claim.kind, claim.text, claim.outcome, claim.met, claim.note) == (kind, line, Outcome.VIOLATED, False, note)


@pytest.mark.parametrize(
    ("line", "note"),
    [
        ("forall x: L(x) < 6", "for all 7 events"),
        ("forall x, y, z: x -> y and y -> z implies x -> z", "for all 210 triples of events"),
        ("find x: L(x) == 5", "1 witness, x = f"),
        ("find x: L(x) < 5", "6 witnesses, x = a, b, g, c, d, e"),
        ("expect exists x: L(x) == 5", "1 witness, x = f"),
        ("expect forall x: L(x) < 6", "for all 7 events"),
    ],
)
def test_a_true_claim_reports_its_match_count(line, note):
    claim = last_claim(line)
    assert (claim.met, claim.note) == (True, note)


@pytest.mark.parametrize(
    ("line", "value", "json"),
    [
        ("expect L(c) == ?", "3", 3),
        ("expect ? == L(c)", "3", 3),
        ("expect L(f) - L(c) == ?", "2", 2),
        ("expect V(d) == ?", "[2, 2, 0]", [2, 2, 0]),
        ("expect V(d)[P2] == ?", "2", 2),
    ],
)
def test_a_queried_value_is_reported(line, value, json):
    claim = last_claim(line)
    assert (claim.kind, claim.outcome, claim.met, claim.value, claim.value_json) == (
        "ask", Outcome.HOLDS, True, value, json,
    )  # fmt: skip


def test_the_value_of_a_matrix():
    result = run_schedule("P1: a sends m, d\nP2: receives m as b\nclock matrix as M\nexpect M(b) == ?")
    assert (result.claims[0].value, result.claims[0].value_json) == ("[[1, 0], [1, 1]]", [[1, 0], [1, 1]])


def test_one_false_claim_fails_the_block():
    result = run_schedule(f"{WORKSHEET}\nexpect a -> f\nexpect L(c) == 4\nexpect f -> a")
    assert (result.outcome, result.met) == (Outcome.VIOLATED, False)
    assert result.reason == "`expect L(c) == 4`: L(c) = 3"


def test_the_diagram_has_causes_first_and_the_values_of_the_clocks():
    diagram = run_schedule(f"{WORKSHEET}\nexpect a -> f").diagram
    assert diagram is not None
    assert diagram.lanes == ("P1", "P2", "P3")
    assert [(event.name, event.lane, event.kind, event.values["L"]) for event in diagram.events] == [
        ("a", 0, "local", "1"),
        ("e", 2, "local", "1"),
        ("b", 0, "send", "2"),
        ("g", 0, "local", "3"),
        ("c", 1, "receive", "3"),
        ("d", 1, "send", "4"),
        ("f", 2, "receive", "5"),
    ]
    assert diagram.events[-1].values == {"L": "5", "V": "[2, 2, 2]"}
    assert diagram.arrows == (Arrow("m1", 2, 4), Arrow("m2", 5, 6))


def test_multicast_is_drawn_as_two_arrows_and_a_lost_message_has_no_end():
    diagram = run_schedule(
        "P1: a sends m, b sends lost\nP2: receives m as c\nP3: receives m as d\nexpect a -> d"
    ).diagram
    assert diagram is not None
    arrows = sorted(diagram.arrows, key=lambda arrow: (arrow.start, arrow.end or 0))
    assert arrows == [Arrow("m", 0, 2), Arrow("m", 0, 3), Arrow("lost", 1, None)]
    assert [event.name for event in diagram.events] == ["a", "b", "c", "d"]


def test_a_lost_message_goes_towards_the_process_that_it_was_sent_to():
    assert run_schedule("P1: a\nP2: b sends m to P1, c sends n").diagram.arrows == (
        Arrow("m", 1, to=0),
        Arrow("n", 2),
    )


def test_diagram_shows_only_the_selected_clocks_in_order():
    diagram = run_schedule(f"{WORKSHEET}\nclock matrix as M\nshow V, L\nexpect a -> f").diagram
    assert diagram is not None
    assert {tuple(event.values) for event in diagram.events} == {("V", "L")}


@pytest.mark.parametrize(
    ("lines", "text"),
    [
        ("P1: a\nforall x, y: x -> y", "there are fewer than 2 events, so `forall x, y` holds vacuously"),
        ("P1: a\nP2: b\nforall x, y: x -> y implies false", "the antecedent `x -> y` is never true"),
        ("P1: a\nexpect forall x, y: x -> y", "there are fewer than 2 events, so `forall x, y` holds vacuously"),
        ("P1: a\nP2: b\nforall x: forall y: x -> y implies false", "the antecedent `x -> y` is never true"),
        ("P1: a, b\nforall x, y: x -> y implies (y -> x implies false)", "the antecedent `y -> x` is never true"),
        ("P1: a, b\nexpect a -> b and (b -> a implies false)", "the antecedent `b -> a` is never true"),
    ],
)
def test_a_vacuous_formula_is_a_warning(lines, text):
    result = run_schedule(lines)
    assert result.met is True
    assert [(warning.kind, warning.text) for warning in result.warnings] == [("doubt", text)]


@pytest.mark.parametrize("name", ["lamport_worksheet", "vector_worksheet"])
def test_the_worksheets_of_the_corpus_are_met_without_warnings(name):
    source = SourceFile.read(SPECS / f"{name}.dsc")
    block = read_spec(source).blocks["sheet"]
    result = check_schedule(source, block, Limits())
    assert (result.met, result.warnings) == (True, ())


@pytest.mark.second_tier
@pytest.mark.parametrize("claim", ["V(c) == @", "V(a) < @", "V(f) <= @", "@ >= V(d)", "@[P1] == 2"])
@pytest.mark.parametrize("entries", ["2, 1, 0", "0, 9, 9", "2, 2, 2", "L(a), 0, 0"])
def test_a_vector_in_parentheses_equals_one_in_brackets(claim, entries):
    round_, square = (last_claim("expect " + claim.replace("@", text)) for text in (f"({entries})", f"[{entries}]"))
    assert replace(round_, text="") == replace(square, text="")


@pytest.mark.parametrize(
    ("formula", "value", "note"),
    [("e -> d", False, "e || d"), ("f -> a", False, "a -> f"), ("a -> f", True, ""), ("L(c) == 3", True, "")],
)
def test_a_formula_is_answered(formula, value, note):
    claim = last_claim(f"expect ({formula}) == ?")
    assert (claim.kind, claim.met, claim.value, claim.note) == ("ask", True, str(value).lower(), note)
    assert claim.value_json is value


@pytest.mark.parametrize(("wrong", "value"), [("M(e) || M(d)", True), ("M(a) || M(f)", False), ("M(a) -> M(f)", True)])
def test_the_help_for_related_matrices_gives_formulas_that_answer(wrong, value):
    def claim(line):
        return last_claim(f"clock matrix as M\n{line}")

    with pytest.raises(SpecError) as error:
        claim(f"expect {wrong}")
    formulas = re.findall(r": `(.*?)`", error.value.diagnostics[0].help)
    assert [claim(f"expect ({formula}) == ?").value_json for formula in formulas] == [value, value]


@pytest.mark.second_tier
@pytest.mark.parametrize(("formula", "note"), [("a -> c", "in every explanation"), ("d -> b", "in another")])
def test_a_formula_is_answered_for_all_explanations(formula, note):
    lines = ["P1: a, b", "P2: d, c", "clock vector as V", "given V(c) == [1, 2]", "solve messages"]
    claim = run_schedule("\n".join((*lines, f"expect ({formula}) == ?"))).claims[-1]
    assert claim.met
    assert note in claim.note


def test_a_query_without_parentheses_is_shown_with_them():
    with pytest.raises(SpecError) as error:
        last_claim("expect a -> f == ?")
    assert "(a -> b) == ?" in error.value.diagnostics[0].help
