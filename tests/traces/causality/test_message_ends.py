"""The delivery rules apply to every message that has the data for them, and no summary claims more."""

import random
from itertools import pairwise, product

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import one_healthy


def records(script):
    """Parse events such as `a>b:m1` (a sends m1 to b) and `b<a:m1`. The peer and the id may be empty."""
    for word in script.split():
        ends, _, msg = word.partition(":")
        kind = "send" if ">" in ends else "recv"
        node, peer = ends.split(">" if kind == "send" else "<")
        yield {"node": node, "kind": kind, "peer": peer or None, "msg": msg or None}


def delivery(script, words="", header=None):
    lines = [{"format": "dscheck-trace/1", **(header or {})}, *records(script)]
    return dscheck.verify(lines, checks="delivery", delivery=words.split()).traces[0].findings[0]


@pytest.mark.parametrize(
    ("script", "words", "outcome", "kind"),
    one_healthy(
        [
            ("a>b:m c<a:m b>a:n", "", "rejected", "wrong peer"),
            ("a>b:m b<c:m c>a:n", "", "rejected", "wrong peer"),
            ("a>b:m c<a:m", "", "unknown", "wrong peer"),
            ("a>b:m a>c:m c<a:m", "", "accepted", ""),
            ("a>*:m b<a:m c<:m", "lossless", "accepted", ""),
            ("a>b:m b<a:m b<:m", "", "rejected", "received twice"),
            ("a>b:m b<:m b<a:m", "", "rejected", "received twice"),
            ("a>c:m b>c:m c<:m c<:m", "lossless", "accepted", ""),
            ("a>c:m b>c:m c<:m c<a:m c<:m", "", "rejected", "received twice"),
            ("a>c:m b>c:m c<:m", "lossless", "rejected", "sent but not received"),
            ("a>c:m b>c:m c<:m c<:m", "fifo", "unknown", "not ordered"),
            ("c<:m c>:n a<c:n b<c:n a>c:m b>c:m", "", "rejected", "received before sent"),
            ("a>:m a>:m b<:m c<:m", "", "accepted", ""),
            ("a>:m a>:m b<:m", "", "rejected", "sent twice"),
            ("a>b:m b<a:m a>b:", "lossless", "unknown", "unidentified messages"),
            ("a>b:m b<a:", "lossless", "unknown", "unidentified messages"),
            ("a>b:m c<a: b>a:n a<b:n", "lossless", "rejected", "sent but not received"),
            ("a>b: b<a:m", "", "unknown", "unidentified messages"),
            ("c>b: b<a:m a>c:n", "", "rejected", "received but not sent"),
            ("a>b:m a>b: b<a: b<a:m", "fifo", "unknown", "unidentified messages"),
            ("a>b:m a>b:m a>b:n b<a:n b<a:m", "fifo duplicates", "rejected", "not in FIFO order"),
            ("a>b:m a>b:n a>b:m b<a:n b<a:m", "fifo duplicates", "accepted", ""),
            ("a>b:m a>b:n a>b:m b<a:n b<a:m", "causal duplicates", "accepted", ""),
            ("a>b:m a>b:n b<a:n b<a:m b>a:k a<b:k a>b:m", "fifo duplicates", "rejected", "not in FIFO order"),
            ("a>c:m a>c:m a>b:n b<a:n b>c:k c<b:k c<a:m", "causal duplicates", "rejected", "not in causal order"),
            ("a>c:m a>b:n a>c:m b<a:n b>c:k c<b:k c<a:m", "causal duplicates", "unknown", "not ordered"),
        ],
        column=2,
    ),
)
def test_delivery_verdict(script, words, outcome, kind):
    finding = delivery(script, words)
    assert (finding.outcome, finding.kind) == (outcome, kind), finding.reason


def test_summary_claims_no_order_without_a_matched_message():
    finding = delivery("b<a:m", header={"gaps": True})
    assert (finding.outcome, len(finding.assumptions)) == ("accepted", 1)
    assert finding.data == {"fifo": False, "causal": False}


def test_an_event_without_an_id_limits_the_acceptance():
    assert [one.kind for one in delivery("a>b:m b<a:m a>b:").assumptions] == ["scope"]


def test_loss_is_unknown_in_a_trace_with_gaps():
    assert delivery("a>b:m a>b:n b<a:n", "lossless", {"gaps": True}).outcome == "unknown"


@pytest.mark.parametrize(("skew", "outcome"), [(1, "rejected"), (50, "accepted")])
def test_timestamps_refute_a_delivery_beyond_the_declared_skew(skew, outcome):
    lines = [{**record, "ts": ts} for record, ts in zip(records("a>b:m b<a:m"), (100, 10), strict=True)]
    assert dscheck.verify(lines, checks="delivery", skew=skew).outcome == outcome


@pytest.mark.second_tier
def test_fifo_with_retransmissions_agrees_with_brute_force():
    for seed in range(150):
        rng = random.Random(seed)
        sent = rng.choices("mnk", k=rng.randint(2, 6))
        received = rng.sample(sorted(set(sent)), len(set(sent)))
        copies = [[at for at, other in enumerate(sent) if other == msg] for msg in received]
        is_fifo = any(all(one < two for one, two in pairwise(choice)) for choice in product(*copies))
        script = " ".join([*(f"a>b:{msg}" for msg in sent), *(f"b<a:{msg}" for msg in received)])
        assert delivery(script, "fifo duplicates").outcome == ("accepted" if is_fifo else "rejected"), script
