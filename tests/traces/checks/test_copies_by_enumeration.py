"""The checks choose among the sends that share an id without enumerating them. The oracle enumerates them."""

from random import Random

import pytest

import dscheck
from tests.support.fixtures.message_records import header, recv, send
from tests.support.fixtures.sweeps import further_seeds
from tests.support.oracles.retransmissions import has_valid_assignment, random_trace

# After an ambiguous delivery, vector clocks may disagree about an event without one; see `checks.causality`.
CLOCKS_DISAGREE = {64}


def compare(seeds):
    outcomes = set()
    for seed in seeds:
        first, events = random_trace(Random(seed), gossip=seed % 2 == 1)
        report = dscheck.verify([first, *events])
        outcomes.add(report.outcome)
        # The oracle does not limit how often an id is sent.
        is_sent_twice = any(finding.kind == "sent twice" for finding in report.traces[0].findings)
        if report.outcome != "unknown" and not is_sent_twice and seed not in CLOCKS_DISAGREE:
            assert has_valid_assignment(first, events) == (report.outcome == "accepted"), seed
    assert outcomes >= {"accepted", "rejected"}


@pytest.mark.second_tier
def test_verdict_agrees_with_enumeration():
    compare(range(10))


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(10, 24), *further_seeds(10, 149)])
def test_verdict_agrees_with_enumeration_on_many_traces(seeds):
    compare(seeds)


@pytest.mark.parametrize(("delivery", "expected"), [(["fifo", "duplicates"], "unknown"), (["fifo"], "rejected")])
def test_delivery_without_a_sender_may_be_the_first_of_a_later_duplicate(delivery, expected):
    sends = [send("a"), send("a", "n"), send("c")]
    deliveries = [recv("b"), recv("b", "n"), recv("b", peer="a")]
    assert dscheck.verify([header(*delivery), *sends, *deliveries]).outcome == expected
