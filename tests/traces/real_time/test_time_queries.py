"""The could-precede and lease checks agree with z3."""

from dataclasses import replace
from itertools import combinations
from typing import Any

import pytest
import z3
from hypothesis import given, settings
from hypothesis import strategies as st

import dscheck
from dscheck.traces.checks import clock_bounds, could_precede
from dscheck.traces.checks.definition import WrongQuestion
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.exclusion.sections import Section, leases_by_lock
from dscheck.traces.finding import TraceFinding, TraceOutcome
from dscheck.traces.real_time.bounds_on_time import ClockModel
from tests.support.generators.executions import trace_of
from tests.support.generators.timed_executions import assumes_that_clocks_agree, in_z3, stamped, timed, with_clock_model


def check_trace(trace: Trace, **model: Any) -> TraceFinding:
    return clock_bounds.check(with_clock_model(trace, ClockModel(**model)))


ACCEPTED, REJECTED, UNKNOWN = TraceOutcome.ACCEPTED, TraceOutcome.REJECTED, TraceOutcome.UNKNOWN


@pytest.mark.second_tier
@settings(max_examples=60, deadline=None)
@given(timed(), st.data())
def test_could_precede_agrees_with_z3(given_: tuple[Trace, ClockModel], data: st.DataObject) -> None:
    trace, model = given_
    solver, times = in_z3(trace, model)
    one, two = (data.draw(st.integers(0, len(times) - 1)) for _ in range(2))
    found = could_precede.check(with_clock_model(trace, model), f":{one + 1}", f"t.jsonl:{two + 1}")
    if one == two:
        assert (found.outcome, found.kind) == (UNKNOWN, "which event")
    elif solver.check() == z3.unsat:
        assert (found.outcome, found.kind) == (UNKNOWN, "contradiction")
    else:
        could = solver.check(times[one] < times[two]) == z3.sat
        must = could and solver.check(times[one] >= times[two]) == z3.unsat
        if found.kind == "clocks":  # possible, but not if the clocks agree
            assert (could, must, model.skew, found.outcome) == (True, False, None, UNKNOWN)
            return
        if found.kind == "certain" and not could:  # a cause, at the same time as its effect
            assert solver.check(times[one] != times[two]) == z3.unsat
            return
        assert found.kind == ("certain" if must else "possible" if could else "impossible"), found.reason
        assert (found.outcome is ACCEPTED) == could
        assert [event.place.line for event in found.core[:2]] == [one + 1, two + 1]
        most = found.data["most_before"]
        if most is not None:
            assert solver.check(times[two] - times[one] > z3.RealVal(str(most)) + z3.Q(1, 1000)) == z3.unsat
            assert solver.check(times[two] - times[one] > z3.RealVal(str(most)) - z3.Q(1, 1000)) == z3.sat


@st.composite
def leased(draw: st.DrawFn) -> tuple[Trace, ClockModel]:
    """Timed events, some of which acquire, renew or release a lease."""
    trace, model = draw(timed())
    events = []
    held: dict[str, bool] = {}
    for event in trace.events:
        match draw(st.sampled_from(("acquire", "acquire", "release", "nothing"))):
            case "acquire":
                held[event.node] = True
                event = replace(event, lock="L", holds=True)  # noqa: PLW2901
            case "release" if held.get(event.node):
                held[event.node] = False
                event = replace(event, lock="L", holds=False)  # noqa: PLW2901
        events.append(event)
    return replace(trace, events=tuple(events)), replace(model, lease=draw(st.integers(1, 8)))


@pytest.mark.slow
@settings(max_examples=150, deadline=None)
@given(leased())
def test_lease_overlap_agrees_with_z3(given_: tuple[Trace, ClockModel]) -> None:
    trace, model = given_
    found = clock_bounds.check(with_clock_model(trace, model))
    if found.outcome is TraceOutcome.NOT_ASKED:
        return
    if found.outcome is not REJECTED and assumes_that_clocks_agree(trace, model):
        model, assumed = replace(model, skew=0), found
        found = clock_bounds.check(with_clock_model(trace, model))
        assert assumed.outcome is (ACCEPTED if found.outcome is ACCEPTED else UNKNOWN)
    solver, times = in_z3(trace, model)
    sections: list[tuple[str, int, int | None]] = []  # node, acquire, what ends it apart from time
    for at, event in enumerate(trace.events):
        if event.holds:
            after = [i for i, e in enumerate(trace.events) if e.node == event.node and e.seq > event.seq and e.lock]
            end = min(after, key=lambda i: trace.events[i].seq, default=None)
            sections.append((event.node, at, end))
            if end is not None and not trace.events[end].holds:
                solver.add(times[end] - times[at] <= model.lease)
    if solver.check() == z3.unsat:
        assert (found.outcome, found.kind) == (REJECTED, "contradiction")
        return

    def over(at: int, end: int | None, other: int) -> Any:
        within = times[other] < times[at] + model.lease
        return within if end is None else z3.And(within, times[other] < times[end])

    shared = any(
        solver.check(over(*one[1:], two[1]), over(*two[1:], one[1])) == z3.sat
        for one, two in combinations(sections, 2)
        if one[0] != two[0]
    )
    if found.outcome is UNKNOWN:
        events = [trace.events[event.place.line - 1] for event in found.core]
        is_unbounded = found.kind == "not ordered" and any(None in (e.time, model.skew) for e in events)
        assert (shared and is_unbounded) or len({event.time for event in events}) == 1, found.reason
        return
    assert (found.outcome, found.kind) == ((REJECTED, "two could hold") if shared else (ACCEPTED, "")), found.reason
    if shared:
        assert len({event.text.split()[0] for event in found.core}) == 2


def uses(*steps: tuple[str, bool, int]) -> Trace:
    last: dict[str, int] = {}
    events = []
    for node, holds, time in steps:
        last[node] = last.get(node, 0) + 1
        events.append(Event(node, last[node], lock="L", holds=holds, time=time))
    return trace_of(events)


CRASHED = uses(("a", True, 0), ("b", True, 120), ("b", False, 130))
RENEWED = uses(("a", True, 0), ("a", True, 90), ("b", True, 180), ("b", False, 190))
RETAKEN = uses(("a", True, 0), ("a", True, 200), ("b", True, 120), ("b", False, 130))
APART = uses(("a", True, 0), ("a", False, 100), ("b", True, 120), ("b", False, 130))


@pytest.mark.parametrize(
    ("trace", "model", "overlaps"),
    [
        (CRASHED, {"skew": 10, "lease": 100}, False),
        (CRASHED, {"skew": 11, "lease": 100}, True),
        (RENEWED, {"skew": 0, "lease": 90}, False),
        (RENEWED, {"skew": 0, "lease": 91}, True),
        (RETAKEN, {"skew": 10, "lease": 100}, False),
        (RETAKEN, {"skew": 0, "lease": 121}, True),
        (APART, {"skew": 10, "lease": 200}, False),
        (APART, {"skew": 11, "lease": 200}, True),
        (APART, {"skew": 11}, False),
        (APART, {"drift_ppm": 1, "lease": 200}, True),
        (uses(("a", False, 100), ("b", True, 90), ("b", False, 130)), {"skew": 0, "lease": 200}, True),
        (uses(("a", False, 100), ("b", True, 110)), {"skew": 5, "lease": 200}, False),
    ],
)
def test_two_nodes_may_hold_a_lease(trace: Trace, model: dict[str, int], overlaps: bool) -> None:
    found = check_trace(trace, **model)
    assert (found.outcome, found.kind) == ((REJECTED, "two could hold") if overlaps else (ACCEPTED, ""))


def test_the_proof_of_an_overlap_has_its_values() -> None:
    found = check_trace(CRASHED, skew=11, lease=100)
    assert [event.place.line for event in found.core] == [2, 1, 3]
    assert all(f"{value} ns" in found.reason for value in (98, 100, 109))


def test_section_without_duration_overlaps_a_lease_and_hides_no_other_overlap() -> None:
    moment = (("b", True, 50), ("b", False, 50))
    assert check_trace(uses(("a", True, 0), *moment, ("a", False, 100)), skew=0, lease=200).outcome is REJECTED
    around = uses(("a", True, 50), *moment, ("c", True, 60), ("a", False, 100), ("c", False, 110))
    found = check_trace(around, skew=0, lease=200)
    assert found.kind == "two could hold"
    assert [event.place.line for event in found.core] == [4, 1, 5, 6]


def test_the_sections_of_a_lease() -> None:
    trace = uses(("a", False, 0), ("a", True, 1), ("b", True, 2), ("a", True, 3), ("a", False, 4), ("a", False, 5))
    assert leases_by_lock(trace) == {
        "L": (Section("a", None, 0), Section("a", 1, 3), Section("a", 3, 4), Section("b", 2, None))
    }
    assert leases_by_lock(trace_of([Event("a", 1)])) == {}


NAMED = (
    Event("n#1", 1, action="go", time=0),
    Event("n#1", 2, action="go", time=50),
    Event("m", 1, kind="invoke", op="7", function="read", time=90),
    Event("m", 2, kind="recv", msg="z", time=100),
)


@pytest.mark.parametrize(
    ("name", "line"),
    [
        (":2", 2), ("t.jsonl:3", 3), ("n#1#2", 2), ("m#2", 4), ("7", 3), ("m receives z", 4),
        ("go", 0), (":5", 0), ("other:2", 0), ("m#3", 0),
    ],
)  # fmt: skip
def test_an_event_is_named_by_line_number_or_words(name: str, line: int) -> None:
    first = could_precede.check(trace_of(NAMED, skew=1), name, ":1")
    assert (first.kind == "which event") == (line == 0)
    if line:
        assert first.core[0].place.line == line


def test_could_precede_runs_alone_or_with_other_checks() -> None:
    trace = trace_of(stamped(("a", "send", "m", 0), ("b", "recv", "m", 5)))
    alone = dscheck.verify(trace, could_precede=(":1", ":2"))
    assert [finding.check for finding in alone.traces[0].findings] == ["could-precede"]
    assert alone.ok
    assert not dscheck.verify(trace, could_precede=(":2", ":1")).ok
    beside = dscheck.verify(trace, checks="delivery", could_precede=(":2", ":1"))
    assert [(finding.check, finding.outcome) for finding in beside.traces[0].findings] == [
        ("delivery", ACCEPTED),
        ("could-precede", REJECTED),
    ]
    unnamed = dscheck.verify(trace, checks="could-precede")
    assert unnamed.outcome is UNKNOWN
    with pytest.raises(WrongQuestion, match="drift"):
        dscheck.verify(trace, could_precede=(":1", ":2"), drift_ppm=1_000_000)
