"""Proofs for all sizes and recorded traces check `always P` as an invariant."""

import json

import pytest

import dscheck
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.always_invariants import with_always_as_invariants

LOCK = """protocol Lock
const N = 2
process Node[N]:
    var inside = false
    action enter when not inside:
        inside = true
"""
MUTEX = "always mutex for p, q in Node: p.inside and q.inside implies p == q\n"


@pytest.mark.parametrize(
    ("formula", "is_invariant"),
    [
        ("forall p in Node: always p.inside", True),
        ("forall p in Node: (always p.inside) and (not eventually up(p))", True),
        ("forall p in Node: p.inside and (always up(p))", False),
        ("forall p in Node: (always p.inside) or (always up(p))", False),
        ("forall p in Node: always eventually p.inside", False),
        ("exists p in Node: always p.inside", False),
        ("forall p in {q for q in Node if q.inside}: always up(p)", False),
    ],
)
def test_only_an_equivalent_formula_becomes_an_invariant(formula, is_invariant):
    checked = with_always_as_invariants(read_spec(SourceFile("lock.dsc", f"{LOCK}progress f: {formula}\n")))
    assert isinstance(checked.properties["f"], syntax.Invariant) == is_invariant


def test_a_check_of_every_size_finds_the_violation(tmp_path):
    spec = tmp_path / "lock.dsc"
    spec.write_text(f"{LOCK}{MUTEX}check all: N = every expect violates mutex\n", encoding="utf-8")
    assert dscheck.check(spec).exit_code() == 0


@pytest.mark.parametrize(("nodes", "exit_code"), [(["a"], 0), (["a", "b"], 1)])
def test_a_trace_that_violates_it_is_rejected(nodes, exit_code, tmp_path):
    spec, trace = tmp_path / "lock.dsc", tmp_path / "run.jsonl"
    spec.write_text(LOCK + MUTEX, encoding="utf-8")
    trace.write_text("".join(json.dumps({"node": node, "action": "enter"}) + "\n" for node in nodes), encoding="utf-8")
    assert dscheck.verify(trace, spec=spec).exit_code() == exit_code
