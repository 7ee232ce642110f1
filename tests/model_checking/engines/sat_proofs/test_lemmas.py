"""The lemmas exclude messages that justify each other, and no run. No search is behind the proof."""

from functools import cache
from random import Random

import pytest

from dscheck.model_checking.engines.circuit import TRUE, Circuit
from dscheck.model_checking.engines.sat_proofs.applicability import problem_of
from dscheck.model_checking.engines.sat_proofs.formula import Formula
from dscheck.model_checking.engines.sat_proofs.lemmas import Lemmas
from dscheck.model_checking.engines.sat_proofs.proof import Proved
from dscheck.model_checking.engines.sat_proofs.start import Start
from dscheck.model_checking.engines.sat_proofs.steps import steps_of
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.history_protocols import protocol
from tests.support.oracles.history_lemmas import check_lemmas, check_seed
from tests.support.oracles.history_proofs import result_of_proof, system_of

CERTIFIED = """on Ping(v) when not flag and count(q in Node if signed(Vote(v), q)) >= 2:
    flag = true
    send Vote(v) to Node"""
PINGS = "on start:\n    send Ping(0) to Node"
BOTH_VOTE = f"{PINGS}\naction vote:\n    send Vote(0) to Node"
ONE_VOTES = BOTH_VOTE.replace("vote:", "vote when self == 0:")
START_VOTES = f"{PINGS}\n    choose v in 0..1:\n        send Vote(v) to Node"
NO_FLAG = "invariant safe: all(not n.flag for n in honest(Node))"


def voting(start):
    """Return a system of two nodes that begin so, and otherwise vote only for a certificate."""
    return system_of(protocol([start, CERTIFIED], NO_FLAG, "").replace("]:\n", "] ordered:\n", 1))


def test_certificate_does_not_justify_its_own_votes(monkeypatch):
    monkeypatch.setattr(Lemmas, "of_group", lambda *_: TRUE)
    assert isinstance(result_of_proof(voting(ONE_VOTES)), Proved)


@pytest.mark.parametrize("start", [BOTH_VOTE, START_VOTES], ids=["steps", "start"])
def test_run_that_reaches_a_certificate_satisfies_the_lemmas(start):
    assert check_lemmas(voting(start), Random(0), runs=5)


@cache
def formula_with_certificate():
    problem = problem_of(voting(BOTH_VOTE))
    return Formula(problem, steps_of(problem, Start(problem, Circuit())), [2, 2])


def test_condition_that_a_further_fact_falsifies_has_no_lemma():
    formula = formula_with_certificate()
    first, second = sorted(set(formula.facts.values()))[-2:]
    lemmas = Lemmas(formula)
    assert lemmas.of_quorum(formula.circuit.both(first, second)) != TRUE
    assert lemmas.of_quorum(formula.circuit.both(first, -second)) == TRUE


def test_condition_whose_negation_a_guard_needs_has_no_lemma():
    """The steps of no spec are like that, since each is tested for monotonicity."""
    formula = formula_with_certificate()
    lemmas = Lemmas(formula)
    quorum = next(bit for node in lemmas.quorums for bit in (node, -node) if lemmas.of_quorum(bit) != TRUE)
    lemmas._bits_in_guards |= {-quorum}
    assert lemmas.of_quorum(quorum) == TRUE


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [pytest.param(range(2), id="quick"), *further_seeds(0, 40)])
def test_random_runs_satisfy_every_lemma(seeds):
    assert any([check_seed(seed) for seed in seeds])  # noqa: C419 - every seed must run
