"""Quorums and signature guards with too many subsets to enumerate."""

import pytest

import dscheck
from tests.support.fixtures.doubted import is_unviolated
from tests.support.fixtures.tiered_cases import one_healthy

WIDE_QUORUM = """protocol Wide
const N = 13
message Vote kept, Ask
process Voter[N] ordered:
    on start:
        send Vote to Counter
    on Ask:
        send Vote to Counter
process Counter:
    var all_voted: bool = false
    var most_voted: bool = false
    var restarted: bool = false
    var was_cut: bool = false
    on N Vote when not all_voted:
        all_voted = true
    on (N - 1) Vote when not most_voted:
        most_voted = true
        was_cut = exists v in Voter: not linked(v, self)
    on recover:
        restarted = true
        send Ask to Voter.first
"""
RESTART = "faults:\n    crash up to 1 of Counter\n    recover up to 1 of Counter\n"
CUT = "network:\n    cut up to 1\n"

WIDE_SIGNATURES = """protocol Wide
message Vote(v: 0..7, w: 0..7) kept
message Decide(v: 0..7, w: 0..7)
process Node[4]:
    action vote when false:
        send Vote(0, 0) to Leader
process Leader:
    on start:
        send Decide(0, 0) to Learner
    on Vote(v, w) when false:
        send Decide(v, w) to Learner
process Learner:
    var decided: bool = false
    on Decide(v, w) from leader in Leader when count(q in Node if signed(Vote(v, w), q)) >= 2:
        decided = true
faults:
    byzantine up to 2 of Node
"""
VERIFIED_TWICE = WIDE_SIGNATURES.replace(
    "        decided = true\n",
    """        send Again to Learner
        verified = true
    var verified = false
    on Again when count(q in Node if signed(Vote(0, 0), q)) >= 2:
        decided = true
""",
).replace("process Node", "message Again\nprocess Node")
ALL_IF_MOST = "final: not up(Counter) or Counter.all_voted or Counter.was_cut or not Counter.most_voted\n"
FOLLOWS = "progress follows: Learner.verified ~> Learner.decided\n"
SETTLED = "final: not up(Counter) or Counter.restarted or Counter.all_voted\n"
WIDE_CASES = {
    "signatures that liveness needs": (VERIFIED_TWICE + FOLLOWS + "final: true\n", "unknown"),
    "votes that may be left out": (WIDE_QUORUM + RESTART + ALL_IF_MOST, "unknown"),
    "votes that may be cut off": (WIDE_QUORUM + CUT + ALL_IF_MOST, "unknown"),
    "few votes that are left out": (WIDE_QUORUM.replace("13", "3") + RESTART + ALL_IF_MOST, "deadlock"),
    "few votes that are cut off": (WIDE_QUORUM.replace("13", "3") + CUT + ALL_IF_MOST, "deadlock"),
    "votes that are all due": (WIDE_QUORUM + RESTART + SETTLED, "holds"),
    "votes that are never sent again": (WIDE_QUORUM + RESTART + "final: Counter.most_voted\n", "deadlock"),
    "votes and quiet": (WIDE_QUORUM + RESTART + "invariant any: quiet or true\nfinal: true\n", "unknown"),
    "signatures that are needed again": (VERIFIED_TWICE + "final: Learner.decided == Learner.verified\n", "unknown"),
    "signatures that are needed once": (
        WIDE_SIGNATURES + "final: not Learner.decided or honest(Node) != Node\n",
        "holds",
    ),
    "signatures that nobody forges": (WIDE_SIGNATURES + "final: Learner.decided\n", "deadlock"),
}


@pytest.mark.parametrize("case", one_healthy(WIDE_CASES, healthy="holds"))
def test_too_many_subsets_to_enumerate_leave_unknown_only_what_depends_on_them(case):
    text, outcome = WIDE_CASES[case]
    (check,) = dscheck.check_text(text).checks
    assert check.outcome.value == outcome


def test_too_many_subsets_to_enumerate_leave_other_invariants_decided():
    text = WIDE_QUORUM + RESTART + ALL_IF_MOST + "invariant any_value: Counter.all_voted or true\n"
    (check,) = dscheck.check_text(text).checks
    assert [prop.name for prop in check.properties if not is_unviolated(prop)] == ["deadlock"]


def test_a_signature_that_is_not_recorded_leaves_said_unknown():
    claim = "invariant silent: forall q in Node: not said(Vote(0, 0), q)\nfinal: true\n"
    (check,) = dscheck.check_text(WIDE_SIGNATURES + claim).checks
    assert check.outcome.value == "unknown"


def test_a_scenario_that_reads_unrecorded_signatures_is_unknown():
    scenario = "scenario start:\n    expect not said(Vote(0, 0), Node[0])\n"
    (check,) = dscheck.check_text(WIDE_SIGNATURES + scenario, checks=["start"]).checks
    assert check.met is None
