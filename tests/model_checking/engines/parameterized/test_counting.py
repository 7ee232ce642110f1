"""Protocols that count are proved as written, and their broken variants are not."""

import re
from pathlib import Path

import pytest
import z3

from dscheck.model_checking.engines.parameterized import obligations
from dscheck.model_checking.engines.parameterized.cardinalities import named, set_axioms
from dscheck.model_checking.verdicts import parameterized
from tests.support.fixtures.parameterized import disable_instance_search, no_search

PROTOCOLS = Path(__file__).resolve().parents[3] / "cases" / "every_size" / "protocols"
QUICK = {"conditional_initial_value", "gather", "sense_barrier"}
# A protocol, the edits that break it, and the smallest instance that shows the bug.
BUGS = {
    "a vote is counted twice": ("election", {"N = every": "N = every, network.duplicate = 2"}, {"N": 4}),
    "one vote is counted twice": ("election", {"N = every": "N = every, network.duplicate = 1"}, {"N": 5}),
    "a tie wins": ("election", {"const N = 3": "const N = 3 in 3..4", "votes > N": "votes >= N"}, {"N": 4}),
    "one vote is enough": ("election_of_others", {"votes + 1 == QUORUM": "votes == 1"}, {"N": 4}),
    "three arrivals are enough": ("barrier", {"arrived == N": "arrived == min(N, 3)"}, {"N": 4}),
    "the countdown starts too low": ("invalidation", {"pending = N": "pending = min(N, 3)"}, {"N": 4}),
    "two copies are enough": ("replication", {"acks >= F + 1": "acks >= 2"}, {"F": 2}),
    "the counter saturates": ("gather", {"total = results + 1": "total = min(results + 1, 3)"}, {"N": 4}),
    "a number is reused": ("registry", {"Welcome(members)": "Welcome(min(members, 3))"}, {"N": 4}),
    "a link is skipped": ("relay", {"to self + 1": "to self + 2 if self == 1 and N > 3 else self + 1"}, {"N": 4}),
    "a fourth reader is not counted": ("readers_writers", {"readers += 1": "readers = min(readers + 1, 3)"}, {"N": 4}),
}
# The inference has no atom that compares two counters.
REFERENDUM = """protocol Referendum
const N = 2
shared var ayes: 0..N = 0
shared var noes: 0..N = 0
shared var carried: bool = false
shared var overturned: bool = false
process Voter[N]:
    var voted: bool = false
    action vote(aye in bool) when not voted and not carried:
        voted = true
        if aye:
            ayes += 1
        else:
            noes += 1
    action close when ayes > noes + 1:
        carried = true
    action recount when carried:
        overturned = ayes <= noes
invariant stands: not overturned
check all: N = every expect holds
"""


def protocol(name):
    return (PROTOCOLS / f"{name}.dsc").read_text("utf-8")


def slow_unless(names, quick):
    return [pytest.param(name, marks=() if name in quick else pytest.mark.slow) for name in names]


@pytest.mark.second_tier
@pytest.mark.parametrize("name", slow_unless(sorted(path.stem for path in PROTOCOLS.glob("*.dsc")), QUICK))
def test_a_protocol_is_proved_as_written(name, run_check):
    result = run_check(protocol(name))
    assert (result["outcome"], result["reason"][:16]) == ("holds", "proved for every")


@pytest.mark.second_tier
@pytest.mark.parametrize("bug", slow_unless(BUGS, {"three arrivals are enough"}))
def test_a_bug_that_needs_many_processes_is_not_proved(bug, run_check, tmp_path, monkeypatch):
    name, edits, smallest = BUGS[bug]
    broken = protocol(name)
    for old, new in edits.items():
        assert broken.count(old) == 1
        broken = broken.replace(old, new)
    result = run_check(broken)
    assert result["outcome"] == "violated"
    assert result["settings"].items() >= smallest.items()

    disable_instance_search(monkeypatch, 1)
    monkeypatch.setattr(obligations, "_EFFORTS", obligations._EFFORTS[:2])
    assert run_check(broken)["outcome"] == "unknown"

    monkeypatch.undo()
    monkeypatch.setattr(obligations.Obligations, "hints_for", lambda *_: ())
    assert run_check(protocol(name), "--certify")["met"]
    disable_instance_search(monkeypatch, 1)
    monkeypatch.setattr(parameterized, "infer_invariant", no_search)
    assert run_check(protocol(name))["met"]
    monkeypatch.setattr(obligations, "_EFFORTS", obligations._EFFORTS[:2])
    result = run_check(broken)
    assert result["outcome"] == "unknown"
    assert "spec.proofs.json no longer proves it; regenerate it with --certify" in result["notes"]


@pytest.mark.second_tier
def test_one_added_invariant_turns_unknown_into_proved(run_check, monkeypatch):
    monkeypatch.setattr(parameterized, "AFTER", parameterized.BEFORE)
    result = run_check(REFERENDUM)
    assert result["outcome"] == "unknown"
    assert "`stands` is not inductive under `Voter recount`" in result["reason"]
    assert (
        run_check(REFERENDUM + "invariant lead: carried implies ayes > noes\n")["reason"] == "proved for every N from 1"
    )


@pytest.mark.second_tier
def test_an_unknown_result_names_only_the_invariant_that_fails(run_check, monkeypatch):
    disable_instance_search(monkeypatch, 1)
    result = run_check(protocol("readers_writers") + "invariant few: readers < 3\ninvariant last: readers >= 0\n")
    assert result["reason"].startswith("no proof: `few` is not inductive under `Thread read` when ")


@pytest.mark.parametrize("total", [1, 2, 3, pytest.param(4, marks=pytest.mark.slow)])
def test_the_axioms_hold_for_the_subsets_of_a_finite_set(total):
    """Sets are bit vectors here, and the witnesses of a region are its lowest and its highest member."""
    sort = "|a Node|"
    sets, member, size = (named(word, sort) for word in ("set", "member", "size"))
    bits = [(f"n{index}", f"(= #b1 ((_ extract {index} {index}) A))") for index in range(total)]
    pair = f"((A {sets}) (B {sets}))"
    model = [
        f"(declare-datatypes (({sort} 0)) (({' '.join(f'({name})' for name, _ in bits)})))",
        f"(define-sort {sets} () (_ BitVec {total}))",
        f"(define-fun {member} ((x {sort}) (A {sets})) Bool (or {' '.join(f'(and (= x {n}) {b})' for n, b in bits)}))",
        f"(define-fun {size} ((A {sets})) Int (+ 0 {' '.join(f'(ite {bit} 1 0)' for _, bit in bits)}))",
        f"(define-fun {named('overlap', sort)} {pair} Int ({size} (bvand A B)))",
        f"(define-fun {named('union', sort)} {pair} {sets} (bvor A B))",
    ]
    regions = {"first only": "(bvand A (bvnot B))", "both": "(bvand A B)", "neither": "(bvnot (bvor A B))"}
    for region, members in regions.items():
        for which, order in (("1", bits), ("2", bits[::-1])):
            witness = "".join(f"(ite ({member} {name} {members}) {name} " for name, _ in order) + "n0" + ")" * total
            model.append(f"(define-fun {named(f'{region} {which}', sort)} {pair} {sort} {witness})")
    for axiom in set_axioms(sort, str(total)):
        without_patterns = re.sub(r":pattern .*\)\)$", ":weight 1))", axiom)
        solver = z3.Solver()
        solver.from_string("".join(model) + f"(assert (not {without_patterns}))")
        assert solver.check() == z3.unsat, axiom
