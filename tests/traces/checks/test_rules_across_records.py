"""A verdict does not depend on how operations are named, on the order of the lines, or on unrelated events."""

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import one_healthy

SKEW = {"clock": {"skew": 0}}
TOTAL = {"order": "total"}
GAPS = {"gaps": True}
DUPLICATES = {"delivery": ["duplicates"]}
LEASE = SKEW | {"lease": 10}


def event(node, kind="internal", **fields):
    return {"node": node, "kind": kind, **fields}


def put(kind, **fields):
    return event("a", kind, f="put", key="x", **fields)


def get(node, dot, **fields):
    return [event(node, "invoke", f="get", key="x", **fields), event(node, "ok", dot=dot, **fields)]


def lock(node, hold, ts=None, kind="internal"):
    return event(node, kind, lock="L", hold=hold, ts=ts)


def operation(node, f, value, *times):
    return [event(node, kind, f=f, value=value, ts=ts) for kind, ts in zip(("invoke", "ok"), times, strict=True)]


def verify(check, header, events, **options):
    report = dscheck.verify([{"format": "dscheck-trace/1", **header}, *events], checks=check, **options)
    assert not report.errors
    return report.traces[0]


CYCLE = [event("z", "recv", msg="q"), event("z", "send", msg="q")]
STALE_READ = [*operation("c", "write", 0, -9, -8), *operation("b", "read", 0, 8, 9), *operation("a", "write", 1, 0, 10)]
LATE_RETURN = [line | {"ts_err": 100 if line["ts"] == 10 else 0} for line in STALE_READ]
STALE_BY_MESSAGE = [
    line | {"ts": None}
    for line in (*STALE_READ[:2], event("b", "recv", msg="m"), *STALE_READ[2:], event("a", "send", msg="m"))
]
TIED_LEASES = [lock("a", True, 0), event("a", "recv", msg="m", ts=2), lock("a", False, 2)]
TIED_LEASES += [lock("b", True, 2), event("b", "send", msg="m", ts=2), lock("b", False, 4)]
FAILED_RELEASE = [lock("a", True, 0), lock("a", False, 2, "fail"), lock("b", True, 3), lock("b", False, 4)]
FAILED_ACQUIRE = [lock("a", True, 0), lock("b", False, 2, "fail"), lock("a", False, 3), lock("b", True, 4)]
LATE_COPY = [event("b", "recv", msg="m", ts=1), event("b", "send", msg="ack", ts=2)]
LATE_COPY += [event("a", "recv", msg="ack", ts=3), event("a", "send", msg="m", ts=4)]
FIRST_WRITE = [put("invoke", op="1"), put("ok", op="1", dot=["a", 1])]
SECOND_READ = get("b", ["a", 2])

VERDICTS = {
    "imprecise return": ("linearizability", {}, LATE_RETURN, "accepted"),
    "return before a precise event": ("linearizability", {}, [*LATE_RETURN, event("a", ts=5, ts_err=0)], "rejected"),
    "contradicted total order beside a cycle": ("linearizability", TOTAL, STALE_BY_MESSAGE + CYCLE, "unknown"),
    "tied leases": ("mutual-exclusion", LEASE, TIED_LEASES, "rejected"),
    "tied leases beside a cycle": ("mutual-exclusion", LEASE, TIED_LEASES + CYCLE, "unknown"),
    "bounds of tied leases beside a cycle": ("clock-bounds", LEASE, TIED_LEASES + CYCLE, "unknown"),
    "simultaneous deliveries on swapped lines": (
        "clock-bounds",
        SKEW,
        [event("b", "recv", op="x", ts=100, seq=2), event("b", "recv", op="x", ts=1, seq=1)],
        "rejected",
    ),
    "failed release": ("mutual-exclusion", SKEW, FAILED_RELEASE, "rejected"),
    "failed release of a lease": ("mutual-exclusion", LEASE, FAILED_RELEASE, "rejected"),
    "failed acquire": ("mutual-exclusion", SKEW, FAILED_ACQUIRE, "accepted"),
    "failed acquire by the only other node": ("mutual-exclusion", SKEW, FAILED_ACQUIRE[:3], "accepted"),
    "read of a later write with the same id": (
        "causality",
        {},
        [*get("a", ["a", 1], op="1"), put("invoke", op="1", dot=["a", 1]), put("ok", op="1")],
        "rejected",
    ),
    "one dot at the end and the start of two writes with one id": (
        "causality",
        {},
        [*FIRST_WRITE, put("invoke", op="1", dot=["a", 1]), put("ok", op="1")],
        "rejected",
    ),
    "read of a write whose failure lacks the id": (
        "causality",
        {},
        [*FIRST_WRITE, put("invoke", op="2", dot=["a", 2]), put("fail"), *SECOND_READ],
        "rejected",
    ),
    "failed read stores an invented sibling": (
        "causality",
        {},
        [*FIRST_WRITE, event("b", "invoke", f="get", key="x"), event("b", "fail", siblings=[["a", 7]])],
        "rejected",
    ),
    "read of a pending write": ("causality", {}, [*FIRST_WRITE, put("invoke"), *SECOND_READ], "unknown"),
    "read of a write without a version": (
        "causality",
        {},
        [*FIRST_WRITE, put("invoke"), event("a", "ok"), *SECOND_READ],
        "unknown",
    ),
    "invented dot beside a write that is versioned at its invocation": (
        "causality",
        {},
        [put("invoke", dot=["a", 1]), put("ok"), *SECOND_READ],
        "rejected",
    ),
    **{
        f"{name} in {check}": (check, SKEW | header, LATE_COPY, outcome)
        for check in ("causality", "delivery", "clock-bounds")
        for name, header, outcome in (
            ("first copy in a gap", GAPS | DUPLICATES, "unknown"),
            ("gaps without copies", GAPS, "rejected"),
            ("copies without gaps", DUPLICATES, "rejected"),
        )
    },
}


@pytest.mark.parametrize(("check", "header", "events", "outcome"), one_healthy(VERDICTS.values()), ids=VERDICTS)
def test_verdict(check, header, events, outcome):
    assert verify(check, header, events).outcome == outcome


def test_option_allows_a_copy_in_a_gap():
    assert verify(None, SKEW | GAPS, LATE_COPY, delivery=["duplicates"]).outcome == "unknown"


def test_could_precede_is_unknown_if_a_copy_without_an_id_allows_it():
    events = [event("a", "send"), event("b", "recv", msg="m", action="x"), event("a", action="y")]
    events.append(event("a", "send", msg="m"))
    assert verify("could-precede", DUPLICATES, events, could_precede=("x", "y")).outcome == "unknown"


def test_could_precede_is_unknown_beside_a_cycle():
    events = [event("a", action="x", ts=9), event("b", action="y", ts=1), event("z", ts=5), event("z", ts=4), *CYCLE]
    assert verify("could-precede", {}, events, could_precede=("x", "y")).outcome == "unknown"


@pytest.mark.parametrize(("header", "is_assumed"), [(GAPS | DUPLICATES, True), (GAPS, False), (DUPLICATES, False)])
def test_mutual_exclusion_states_that_it_rests_on_the_recorded_copies(header, is_assumed):
    events = [lock("a", True), lock("a", False), event("a", "send", msg="m"), event("b", "recv", msg="m")]
    (finding,) = verify("mutual-exclusion", header, [*events, lock("b", True), lock("b", False)]).findings
    assert finding.outcome == "accepted"
    assert any(one.kind == "identity" for one in finding.assumptions) == is_assumed


def test_acceptance_states_that_lines_order_ties_in_whole_seconds():
    events = [*operation("c", "write", 0, 1, 1), *operation("b", "read", 0, 5, 5), *operation("a", "write", 1, 5, 5)]
    result = verify("linearizability", {"clock": {"unit": "s"}}, events)
    assert result.outcome == "accepted"
    assert any("equal timestamps" in note for note in result.assumptions)
