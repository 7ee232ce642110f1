"""The known order has all that a trace proves, and late sends move only as far as a logger explains."""

from dataclasses import replace

import numpy as np
import pytest

import dscheck
from dscheck.conformance.step_order import with_early_sends
from dscheck.traces.causality import vector_rules
from dscheck.traces.causality.history_order import invocations_may_be_swapped
from dscheck.traces.causality.known_order import is_declared_total, known_order
from dscheck.traces.causality.late_sends import with_timely_sends
from dscheck.traces.causality.versions.comparison import Version, is_merge_of
from dscheck.traces.events.event import Fact
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.wording.facts import with_facts
from tests.support.short_traces import trace_in

MILLISECONDS = {"clock": {"unit": "ms"}}
INVERTED = "a send m ts=52; b recv m ts=40"
NUMBERED = "a send m ts=52 seq=1; b recv m ts=40 seq=1"


def declared(events, header=MILLISECONDS):
    return with_facts(replace(trace_in(events, **header), has_header=False), Fact.DECLARED)


def test_undated_send_precedes_whatever_follows_its_delivery():
    assert known_order(trace_in("a send m; b recv m ts=1; c ts=5")).before(0, 2)


def test_sorted_lines_declare_no_total_order():
    trace = trace_in("a ts=1; b ts=1", sort="time")
    assert not is_declared_total(replace(trace, header=replace(trace.header, order="total")))


@pytest.mark.parametrize(
    ("events", "may_be_swapped"),
    [
        ("a invoke read ts=1; b invoke read ts=2", False),
        ("a invoke read ts=1; b invoke read ts=1", True),
        ("a invoke read ts=1; a ok read ts=2; b invoke read ts=2", True),
    ],
)
def test_equal_timestamps_do_not_order_invocations(events, may_be_swapped):
    assert invocations_may_be_swapped(trace_in(events, sort="time")) == may_be_swapped


def test_vector_entry_may_not_fall_between_two_chunks(monkeypatch):
    monkeypatch.setattr(vector_rules, "_CHUNK", 1)
    result = vector_rules.check_vectors(np.array([[1, 1], [2, 0], [0, 1]]), np.array([0, 2, 3]))
    assert result.fault.kind == FindingKind.BACKWARDS


@pytest.mark.parametrize(("number", "is_merge"), [(1, True), (2, False)])
def test_merge_of_dots_has_no_write_that_they_skip(number, is_merge):
    assert is_merge_of({"a": number, "b": 1}, [Version({}, ("a", number)), Version({}, ("b", 1))]) == is_merge


def without_skew(trace):
    return replace(trace, header=replace(trace.header, skew=0))


LATE_SENDS = {
    "declared send": (lambda: declared(INVERTED), [52]),
    "undeclared send": (lambda: replace(trace_in(INVERTED, **MILLISECONDS), format="log", has_header=False), [52]),
    "undeclared send under a skew": (
        lambda: replace(without_skew(trace_in(INVERTED, **MILLISECONDS)), has_header=False),
        [40],
    ),
    "exact log": (lambda: without_skew(trace_in(INVERTED, **MILLISECONDS)), [52]),
    "earlier tick of the sender": (lambda: without_skew(declared(f"a ts=50 lc=1; {INVERTED}")), [50]),
    "numbered send": (lambda: without_skew(declared(NUMBERED)), [52]),
    "unknown unit": (lambda: without_skew(declared(INVERTED, {})), [52]),
    "earlier event of the sender": (lambda: without_skew(declared(f"a ts=50; {INVERTED}")), [40]),
    "short cycle": (lambda: declared("a recv r ts=2; a send m ts=50; b recv m ts=1; b send r ts=1"), [1, 1]),
    "cycle of offset clocks": (
        lambda: declared("a recv r ts=200; a send m ts=201; b recv m ts=1; b send r ts=1"),
        [201, 1],
    ),
    "cycle against a tick": (
        lambda: declared("a recv r ts=2 lc=1; a send m ts=50 lc=2; b recv m ts=1; b send r ts=1"),
        [2, 1],
    ),
    "long cycle": (lambda: declared("a recv r ts=2; a send m ts=500; b recv m ts=1; b send r ts=1"), [500, 1]),
}


@pytest.mark.parametrize(("trace", "times"), LATE_SENDS.values(), ids=LATE_SENDS)
def test_times_of_repaired_sends(trace, times):
    events = sorted(with_timely_sends(trace()).events, key=lambda event: event.node)
    assert [event.time for event in events if event.kind == "send"] == times


@pytest.mark.parametrize(("sent", "time"), [(52, 40), (152, 152)])
def test_send_is_backdated_for_a_spec_without_a_skew(sent, time):
    trace = replace(trace_in(f"a send m ts={sent}; b recv m ts=40", **MILLISECONDS), has_header=False)
    events = with_timely_sends(trace, needs_true_times=True).events
    assert [event.time for event in events if event.kind == "send"] == [time]


@pytest.mark.parametrize("state", ["lock=L hold=false", "role=follower"])
def test_repaired_send_leaves_its_release_or_role_where_it_was_logged(state):
    events = with_timely_sends(without_skew(declared(f"a send m ts=52 {state}; b recv m ts=40"))).events
    assert [event.time for event in events if event.holds is not None or event.role] == [52]


@pytest.mark.parametrize(
    ("facts", "number", "is_ordered"), [([Fact.DECLARED], "", False), ([], "", True), ([Fact.DECLARED], "seq=1", True)]
)
def test_only_a_declared_send_without_a_number_may_precede_its_timestamp(facts, number, is_ordered):
    trace = replace(
        trace_in(f"b ts=40 {number}; a kind=send ts=52 {number}", **MILLISECONDS), format="log", has_header=False
    )
    trace = with_facts(trace, *facts)
    assert with_early_sends(trace, known_order(trace)).before(0, 1) == is_ordered


@pytest.mark.parametrize("name_key", ["kind", "event"], ids=["own fields", "plain trace"])
@pytest.mark.parametrize(("order", "outcome"), [(None, "accepted"), ("total", "rejected")])
def test_only_a_stated_order_of_lines_is_refuted_by_a_message(name_key, order, outcome):
    steps = [("a", "send", 1, 1), ("b", "recv", 1, 2), ("a", "recv", 2, 4), ("b", "send", 2, 3)]
    records = [
        {"node": node, name_key: kind, "msg": f"m{message}", "lc": clock} for node, kind, message, clock in steps
    ]
    (result,) = dscheck.verify(records, order=order).traces
    assert result.outcome == outcome
