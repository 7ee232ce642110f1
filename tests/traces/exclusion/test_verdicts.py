"""Short traces of locks and leases, each of which depends on one rule."""

import pytest

import dscheck
from tests.support.short_traces import trace_in

TOTAL = {"order": "total"}
LEASE = {"lease": 10, "clock": {"unit": "ms", "skew": 0}}
GAPS = {"gaps": True}


def verify(text, header):
    return dscheck.verify(trace_in(text, **header), checks="mutual-exclusion")


LOCKS = {
    "each begins before the other ends, despite gaps": (
        "a acquire; a send m; b acquire; b send n; a recv n; b recv m; a release; b release",
        GAPS,
        "rejected",
    ),
    "concurrent by vector clocks, despite gaps": (
        'a acquire vc={"a":1}; a release vc={"a":2}; b acquire vc={"b":1}; b release vc={"b":2}; c vc={"a":2,"c":1}',
        GAPS,
        "rejected",
    ),
    "never released before a message": ("a acquire; a send m; b recv m; b acquire; b release", {}, "rejected"),
    "both hold from the start": ("a send m; b recv m; b send n; a recv n; a release; b release", {}, "rejected"),
    "two leases from before the trace": ("a release ts=5; b release ts=6", LEASE, "rejected"),
    "hold of a variable without an acquire": (
        'a acquire; a release; b vars={"hold":{"0":true}}',
        TOTAL,
        "unknown",
    ),
}


@pytest.mark.parametrize(("text", "header", "outcome"), LOCKS.values(), ids=LOCKS)
def test_lock(text, header, outcome):
    assert verify(text, header).outcome == outcome


def test_acceptance_says_that_a_failed_event_renews_a_lease():
    text = "a acquire ts=1; a acquire ts=5 kind=info; a release ts=9; b acquire ts=30; b release ts=31"
    finding = verify(text, LEASE).traces[0].findings[0]
    assert finding.outcome == "accepted"
    assert any("renews a lease" in one for one in finding.assumptions)
