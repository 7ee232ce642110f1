"""The proof by finite runs accepts quorums of ordinary votes, and alone refuses every stall."""

from types import SimpleNamespace

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.reductions.applicability import require_local_analysis
from dscheck.model_checking.engines.reductions.interface import ProofAttempt, ProofFailed
from dscheck.model_checking.engines.reductions.progress_proofs import new_attempt
from dscheck.results.verdict import Outcome
from tests.support.generators.ballot_polls import BALLOTS, poll
from tests.support.oracles.unreduced_polls import is_proved_alone, searched
from tests.support.oracles.unreduced_search import systems

CLOSE = "fair action close when carried and not done: done = true"
WAKE = f"{CLOSE}\n    var awake: bool = false\n    {{}}action wake when not awake: awake = true"
POLLS = {
    "healthy": (True, {}),
    "quorum waits for a fair step": (True, {"test": "b == ballot and awake", "extra": WAKE.format("fair ")}),
    "quorum waits for an unfair step": (False, {"test": "b == ballot and awake", "extra": WAKE.format("")}),
    "unfair last step": (False, {"extra": ""}),
    "repeated votes": (False, {"reaction": "choose v in Voter:\n            send Ask(b) to v"}),
    "refused quorum": (False, {"test": "b == ballot and round == 1"}),
    "blocked body": (False, {"reaction": "require round == 1\n        carried = true"}),
}


def system_of(**changes):
    options = {"test": "b == ballot", "extra": CLOSE, "rest": "eventually ends: Chair.done", **changes}
    return systems(poll(BALLOTS["integer"], **options))[0]


@pytest.mark.second_tier
@pytest.mark.parametrize(("holds", "changes"), POLLS.values(), ids=POLLS)
def test_proof_alone_has_the_unreduced_verdict(holds, changes):
    system = system_of(**changes)
    assert (searched(system, "none").outcomes["ends"] is Outcome.HOLDS) == holds
    assert is_proved_alone(system) == holds


def test_proof_refuses_persistent_votes():
    with pytest.raises(Refused, match="persistent"):
        new_attempt(system_of(kept=" kept"))


def test_proof_refuses_a_general_formula():
    with pytest.raises(Refused, match="form"):
        new_attempt(system_of(rest="progress ends: Chair.carried ~> always Chair.done"))


def test_partial_order_reduction_refuses_a_tally():
    with pytest.raises(Refused, match="quorum"):
        require_local_analysis(system_of(rest=""), "order")


@pytest.mark.parametrize("field", ["violations", "unevaluated"])
def test_a_fact_that_is_false_or_has_no_value_refutes_the_proof(field):
    def result_with(name):
        return SimpleNamespace(**{"violations": {}, "unevaluated": {}, field: {name: None}})

    attempt = ProofAttempt(system_of(), frozenset({"fact"}))
    attempt.require_unrefuted(result_with("another property"))
    assert not attempt.has_failed
    with pytest.raises(ProofFailed):
        attempt.require_unrefuted(result_with("fact"))
    assert attempt.has_failed
