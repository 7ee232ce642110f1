"""Sharing equal steps, caching their successors and storing events in columns do not change any finding."""

from dataclasses import replace
from random import Random
from threading import Lock

import pytest

from dscheck.conformance import event_classes
from dscheck.conformance.event_classes import EventClasses
from dscheck.traces.events.event import Event, Place
from dscheck.traces.events.packed_events import PackedEvents
from tests.support.fixtures.simulated_runs import SMALL, check_trace, system, walks
from tests.support.generators.altered_traces import mutations, with_events


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "different",
    [
        {"node": "b"},
        {"kind": "send"},
        {"peer": "b"},
        {"action": "go"},
        {"arguments": {"x": 1}},
        {"before": {"x": 1}},
        {"variables": {"x": True}},
        {"variables": {"x": "1"}},
        {"variables": {"x": Lock()}},
        {"other": {"message": "Ask"}},
        {"other": {"torn": True}},
        {"other": {"observes": "quiet"}},
    ],
)
def test_events_that_constrain_the_spec_differently_are_in_different_classes(different):
    event = Event("a", 1, variables={"x": 1})
    equal = replace(event, seq=2, msg="m2", time=7, other={"step": 2})
    assert EventClasses([event, equal, replace(event, **different)]).class_of == [0, 0, 2]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("spec", "check", "seeds"),
    [
        ("centralized_lock", "", range(1)),
        *(pytest.param(*row, range(1, 5), marks=pytest.mark.slow) for row in (*SMALL, ("paxos", "two"))),
    ],
)
def test_findings_are_those_of_a_search_without_sharing(spec, check, seeds, monkeypatch):
    of = system(spec, check)
    traces = []
    for seed in seeds:
        run = next(walks(of, 1, 30 if seed else 12, seed))
        run = with_events(run, [replace(event, place=Place("log", at)) for at, event in enumerate(run.events, 1)])
        for trace in (run, *(mutant for _, mutant in mutations(run, Random(seed)))):
            unlabelled = [replace(event, other={**event.other, "step": None}) for event in trace.events]
            per_node = replace(trace, header=replace(trace.header, order="per-node"))
            traces += [trace, with_events(trace, unlabelled), per_node]
    findings = [check_trace(trace, of, invariants=True, effort=500) for trace in traces]
    assert len({finding.kind for finding in findings}) > 2
    packed = [replace(trace, events=PackedEvents(trace.events)) for trace in traces]
    assert [check_trace(trace, of, invariants=True, effort=500) for trace in packed] == findings
    monkeypatch.setattr(event_classes, "fingerprint", lambda _: object())
    assert [check_trace(trace, of, invariants=True, effort=500) for trace in traces] == findings
