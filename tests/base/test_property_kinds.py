"""The descriptions of the kinds of property, compared with what checks do."""

from typing import get_args

import pytest

from dscheck.base.options import REDUCTIONS, ZONE_REDUCTIONS, CheckOptions
from dscheck.base.property_kinds import KINDS, PropertyKind
from dscheck.model_checking.pipeline import check_text

SPEC = """protocol Count
process Node[2]:
    var x: 0..3 = 0
    fair action up when x < 3: x += 1
final: true
{declaration}
check small: {clauses}
"""
LOW, TOP = "(forall n in Node: n.x <= 3)", "(forall n in Node: n.x == 3)"
EVERY_REDUCTION, NOT_ORDER = set(REDUCTIONS) - {"ranks", *ZONE_REDUCTIONS}, {"values", "dead", "symmetry"}
# The declaration of a true property, the reductions that preserve it, and its outcome within one step.
CASES = {
    "invariant": (f"invariant it: {LOW}", EVERY_REDUCTION, "holds_within"),
    "step": ("step it: forall n in Node: n.x >= old(n.x)", EVERY_REDUCTION, "holds_within"),
    "reachable": (f"reachable it: {TOP}", EVERY_REDUCTION, "unknown"),
    "bound": ("bound it: fired(up) <= 6", EVERY_REDUCTION, "holds_within"),
    "chance": (f"chance it: {TOP}", NOT_ORDER, "unknown"),
    "mean": (f"mean it: fired(up) until {TOP}", NOT_ORDER, "unknown"),
    "progress": (f"progress it: {LOW} ~> {TOP}", EVERY_REDUCTION, "holds_within"),
    "eventually": (f"eventually it: {TOP}", EVERY_REDUCTION, "holds_within"),
    "always eventually": (f"always eventually it: {TOP}", EVERY_REDUCTION, "holds_within"),
    "eventually always": (f"eventually always it: {TOP}", EVERY_REDUCTION, "holds_within"),
    "temporal": (f"progress it: {LOW} until {TOP}", {"values"}, "unknown"),
    "always reachable": (f"always reachable it: {TOP}", {"values", "symmetry"}, "unknown"),
}


def checked(kind, clauses, **options):
    (check,) = check_text(SPEC.format(declaration=CASES[kind][0], clauses=clauses), CheckOptions(**options)).checks
    return check


@pytest.mark.second_tier
@pytest.mark.parametrize("kind", CASES)
def test_ranks_apply_unless_added_runs_can_satisfy_the_property(kind):
    clock = "    clock lamport\n    var began: stamp? = none\n    on start: began = now\n"
    text = SPEC.replace("    fair", clock + "    fair").format(declaration=CASES[kind][0], clauses="expect holds")
    (check,) = check_text(text, CheckOptions(reduce="ranks")).checks
    assert any("not applied" in note for note in check.notes) == (kind in {"chance", "mean", "always reachable"})


def test_every_kind_has_a_description():
    assert KINDS.keys() == set(get_args(PropertyKind))


@pytest.mark.second_tier
@pytest.mark.parametrize("kind", CASES)
def test_a_reduction_that_does_not_preserve_a_property_names_it(kind):
    notes = checked(kind, "expect holds", reduce="all").notes
    refused = {note.split("`")[1] for note in notes if "not applied: `it` is" in note or "not applied: it is" in note}
    assert EVERY_REDUCTION - refused == CASES[kind][1]


@pytest.mark.parametrize("kind", CASES)
def test_a_depth_limit_leaves_only_the_outcome_that_it_supports(kind):
    (result,) = (prop for prop in checked(kind, "expect holds within 1 steps").properties if prop.name == "it")
    assert (result.kind, result.outcome) == (kind, CASES[kind][2])


@pytest.mark.parametrize("kind", [kind for kind in CASES if kind not in {"chance", "mean", "always reachable"}])
def test_zones_are_merged_only_for_properties_of_states_and_steps(kind):
    text = SPEC.replace("    fair", "    timer t = 1\n    on start: start t\n    on timeout t: pass\n    fair")
    text = text.format(declaration=CASES[kind][0], clauses="expect holds")
    (check,) = check_text(text, CheckOptions(reduce="hull,inclusion")).checks
    refused = {note.split("`")[1] for note in check.notes if "not applied" in note}
    assert refused == (set() if kind in {"invariant", "step", "reachable"} else set(ZONE_REDUCTIONS))
