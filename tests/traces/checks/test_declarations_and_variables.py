"""What a header, an option or a variable states is applied, or reported as unread."""

import json

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import default, one_healthy, tiered


def event(node, **fields):
    return {"node": node, **fields}


def operation(node, function, start=None):
    ends = {"invoke": start, "ok": start and start + 1}
    return [event(node, kind=kind, f=function, value=1, ts=time) for kind, time in ends.items()]


@pytest.fixture
def verify(tmp_path):
    def run(header, events, **options):
        path = tmp_path / "run.jsonl"
        path.write_text("".join(f"{json.dumps(line)}\n" for line in [{"format": "dscheck-trace/1", **header}, *events]))
        return dscheck.verify(path, **options)

    return run


SEND, RECV = event("a", kind="send", msg="m"), event("b", kind="recv", msg="m")
CAUSAL, TOTAL = {"order": "causal"}, {"order": "total"}
ELECTED = [event("a", role="leader", term=1), event("b", role="follower", term=1)]
TURNS = [event(node, lock="L", hold=hold) for node in "ab" for hold in (True, False)]
WAS_LEADER, HAD_LOCK = {"role": "leader"}, {"lock": "L", "hold": True}
SUCCESSION = [event(node, role="leader") for node in "aabb"]
CRASHES = {"crashes": True, **TOTAL}
FREE = event("a", lock="L", hold=False, observes=True)
TWO_LOCKS = [*TURNS, TURNS[0], event("b", lock="M", hold=True)]
FAILED_RELEASE = [
    event("b", kind="invoke", f="release"),
    event("b", kind="fail", f="release", lock="L", hold=False, vars_before=HAD_LOCK),
]
GAPS = {"gaps": True, **TOTAL}
LEASE = {"lease": 100, "clock": {"skew": 0}}
OBSERVED = FREE | HAD_LOCK
TIMED_TURNS = [turn | {"ts": time} for turn, time in zip(TURNS, (1, 10, 130, 140), strict=True)]
LATE_MESSAGE = [TIMED_TURNS[0], event("c", kind="send", msg="m", ts=90), RECV | {"node": "a"}]


def lock_operations(key="L"):
    return [event("a", kind=kind, f=name, key=key) for name in ("acquire", "release") for kind in ("invoke", "ok")]


CALLS = lock_operations()


def following_elsewhere(fields):
    roles = (("a", "leader", "east"), ("a", "follower", "west"), ("b", "leader", "east"))
    return [event(node, role=role, **fields(group)) for node, role, group in roles]


VERDICTS = {
    "lines that causes sort": (CAUSAL, [RECV, *operation("b", "read"), *operation("a", "write"), SEND], 1),
    "lines that times sort": (CAUSAL, [*operation("b", "read", 5), RECV, *operation("a", "write", 1), SEND], 1),
    "causal lines that times sort": (CAUSAL, [*operation("c", "read", 5), *operation("a", "write", 1), SEND, RECV], 0),
    "setting with a dot": ({"delay.max": 5}, [SEND, RECV], 3),
    "delay as a number": ({"delay": 0}, [SEND | {"ts": 1}, RECV | {"ts": 2}], 3),
    "initial role of all": ({"init": {"role": "leader"}}, ELECTED, 3),
    "initial followers": ({"init": {"role": "follower", "term": 0}}, ELECTED, 0),
    "initial role by node": ({"init": {"role": {"b": "leader"}}}, ELECTED, 3),
    "initial role of a silent node": ({"init": {"c.role": "leader"}}, ELECTED, 3),
    "initial role by a word": ({"init": {"b.role": "active"}, "words": {"active": "leader"}}, ELECTED, 3),
    "initial hold of all": ({"init": HAD_LOCK, **TOTAL}, TURNS, 3),
    "global state": ({}, [*ELECTED, event("system", vars={"b.role": "leader"})], 3),
    "node called system": ({}, [*ELECTED, event("system", vars={"role": "leader", "term": 1})], 3),
    "observed process": ({}, [*ELECTED, event("network", observes=True, vars={"Node[1].role": "leader"})], 3),
    "falling term without roles": ({}, [SEND, RECV, *(event("a", vars={"term": term}) for term in (5, 3))], 1),
    "rising term without roles": ({}, [SEND, RECV, *(event("a", vars={"term": term}) for term in (3, 5))], 0),
    "reported leader": ({}, [*ELECTED, event("b", vars={"reported_leader": "c", "term": 1})], 1),
    "reported leader alone": ({}, [*ELECTED, event("b", term=1, vars={"reported_leader": "c"})], 1),
    "true report": ({}, [*ELECTED, event("b", vars={"reported_leader": "a", "term": 1})], 0),
    "leader before a step": ({}, [*ELECTED, event("b", vars_before=WAS_LEADER, role="follower")], 3),
    "known leader before a step": ({}, [*ELECTED, event("a", vars_before=WAS_LEADER, role="follower")], 0),
    "leader before the first step": ({}, [ELECTED[0] | {"vars_before": WAS_LEADER}, ELECTED[1]], 0),
    "holder before a step": (TOTAL, [TURNS[0], event("b", vars_before=HAD_LOCK), *TURNS[1:]], 3),
    "known holder before a step": (TOTAL, [TURNS[0], event("a", vars_before=HAD_LOCK), *TURNS[1:]], 0),
    "holder before the first release": (TOTAL, [TURNS[1] | {"vars_before": HAD_LOCK}, *TURNS[2:]], 0),
    "word in a transition": ({"words": {"on": "leader"}}, [ELECTED[0], event("b", role="off->on", term=1)], 1),
    "resignation in a transition": (CRASHES, [*SUCCESSION, event("a", role="leader->resigned")], 1),
    "resignation as a keyword": (CRASHES, [*SUCCESSION, event("a", role=":resigned")], 1),
    "leader that had not crashed": (CRASHES, [*SUCCESSION, event("a", role="follower", vars_before=WAS_LEADER)], 1),
    "leader that restarts": (CRASHES, [*SUCCESSION, event("a", role="follower")], 0),
    "observation against its variable": (TOTAL, [TURNS[0], FREE | {"node": "b", "vars": {"hold": True}}], 3),
    "observation of two locks": (TOTAL, [*TWO_LOCKS, TWO_LOCKS[-1] | {"observes": True, "vars": HAD_LOCK}], 3),
    "acquire beside another lock": (TOTAL, [*TWO_LOCKS[:-1], TWO_LOCKS[-1] | {"vars": HAD_LOCK}], 3),
    "release beside another lock": (TOTAL, [*TWO_LOCKS, event("b", lock="M", hold=False, vars_before=HAD_LOCK)], 3),
    "late observation without a time": (
        {"lease": 10},
        [TURNS[0] | {"ts": 1}, event("a", ts=50), FREE | HAD_LOCK, TURNS[2] | {"ts": 45}],
        3,
    ),
    "early observation without a time": (
        {"lease": 10},
        [TURNS[0] | {"ts": 1}, FREE | HAD_LOCK, TURNS[2] | {"ts": 45}],
        0,
    ),
    "observation that a delay makes late": (
        LEASE | {"delay": {"min": 50}},
        [*LATE_MESSAGE, OBSERVED, *TIMED_TURNS[2:]],
        3,
    ),
    "observation after a fast message": (LEASE, [*LATE_MESSAGE, OBSERVED, *TIMED_TURNS[2:]], 0),
    "late observation with an inexact time": (
        LEASE,
        [*LATE_MESSAGE, event("a", ts=120), OBSERVED | {"ts": 90, "ts_err": 50}, *TIMED_TURNS[2:]],
        3,
    ),
    "observation in a section without a release": (GAPS, [TURNS[0], *TURNS[2:], OBSERVED, *TURNS[:2]], 3),
    "observation in a whole section": (GAPS, [TURNS[0], *TURNS[2:], TURNS[0], OBSERVED, TURNS[1]], 0),
    "observation before a renewal": (
        GAPS | LEASE,
        [TIMED_TURNS[0], OBSERVED, TURNS[0] | {"ts": 5}, *TIMED_TURNS[1:]],
        0,
    ),
    "operation after a section of its node": (TOTAL, [*TURNS[:3], *CALLS, TURNS[3]], 3),
    "operation before a section of its node": (TOTAL, [TURNS[2], *CALLS, TURNS[3], *TURNS[:2]], 3),
    "operations around a section": (TOTAL, [*CALLS[:2], *TURNS[:2], *CALLS[2:], *TURNS[2:]], 0),
    "operation that waits for its own node": (
        TOTAL,
        [
            *(CALLS[0] | {"op": op} for op in "12"),
            *(CALLS[1] | {"op": "1"}, TURNS[0], TURNS[1], *(call | {"op": "3"} for call in CALLS[2:])),
            *(CALLS[1] | {"op": "2"} | HAD_LOCK, *TURNS[1:]),
        ],
        0,
    ),
    "operation with a float as its key": (TOTAL, [TURNS[2] | {"lock": 1}, *lock_operations(1.0)], 3),
    "leader only in a transition": (TOTAL, [SUCCESSION[0], event("b", role="leader->follower")], 3),
    "known leader in a transition": (TOTAL, [SUCCESSION[0], event("a", role="leader->follower"), SUCCESSION[2]], 0),
    "transition after a follower": ({}, [*ELECTED, event("b", role="leader->follower", term=2)], 3),
    "transition that is no restart": (CRASHES, [*SUCCESSION, event("a", role="leader->follower")], 1),
    "other spelling before a step": (
        CRASHES,
        [*SUCCESSION, event("a", role="follower", vars_before={"role": "Leader"})],
        1,
    ),
    "leader before a new term": ({}, [*ELECTED, event("b", role="leader", term=2, vars_before=WAS_LEADER)], 3),
    "leader of another term before a step": (
        {},
        [*ELECTED, event("b", role="leader", term=2), event("a", vars_before=WAS_LEADER | {"term": 2})],
        3,
    ),
    "leader of another group before a step": (
        {},
        [
            *(one | {"group": 1} for one in ELECTED),
            event("b", role="leader", term=1, group=2),
            event("a", group=1, vars_before=WAS_LEADER | {"group": 2, "term": 1}),
        ],
        3,
    ),
    "leader after its resignation": (
        TOTAL,
        [
            event("a", role="leader", group=1),
            event("a", role="resigned"),
            event("b", role="leader", group=1),
            event("a", group=1, vars_before=WAS_LEADER),
        ],
        3,
    ),
    "variant before a step": ({}, [*ELECTED, event("b", vars_before={"role": {"tag": "Leader"}})], 3),
    "qualified variant": ({"init": {"b.role": {"Leader": {}}}}, ELECTED, 3),
    "initial roles in a list": ({"init": {"role": ["leader", "leader"]}}, ELECTED, 3),
    "initial followers in a list": ({"init": {"role": ["follower", "follower"]}}, ELECTED, 0),
    "invalid hold before a step": (TOTAL, [TURNS[0], event("b", vars_before={"hold": "yes"}), *TURNS[1:]], 3),
    "nested global state": ({}, [*ELECTED, event("system", vars={"nodes": {"b": WAS_LEADER}})], 3),
    "global state in a list": ({}, [*ELECTED, event("system", vars={"nodes": [WAS_LEADER] * 2})], 3),
    "synonym beside a group": (
        {},
        [one | {"group": group, "vars": {"role": one["role"], "range": 7}} for group in (1, 2) for one in ELECTED],
        0,
    ),
    "initial leaders without later roles": ({"init": WAS_LEADER}, [SEND, RECV], 3),
    "release that observes nothing": (TOTAL, [*TURNS, TURNS[3] | {"observes": "false"}], 1),
    "falling term in the only group": (
        {},
        [SEND, RECV, event("a", vars={"term": 5, "group": 1}), event("a", vars={"term": 3})],
        1,
    ),
    "group in the variables of a field": (TOTAL, following_elsewhere(lambda name: {"vars": {"group": name}}), 1),
    "second synonym": (TOTAL, following_elsewhere(lambda name: {"region_id": 1, "tablet": name}), 3),
    "partition with a name": (TOTAL, following_elsewhere(lambda name: {"partition": name}), 3),
    "group against its variable": (TOTAL, following_elsewhere(lambda name: {"group": 1, "vars": {"group": name}}), 3),
    "groups that list their members": (TOTAL, following_elsewhere(lambda name: {"group": ["a", "b", name]}), 3),
    "second synonym as a list": (TOTAL, following_elsewhere(lambda name: {"shard": 1, "range": [name]}), 3),
    "term that falls below a shared one": (
        {},
        [
            event("a", term=7),
            event("a", role="leader", group=2),
            *(one | {"group": g} for one in ELECTED for g in (1, 2)),
        ],
        1,
    ),
    "leader that speaks in another group": (
        CRASHES,
        [
            *(one | {"group": 1} for one in SUCCESSION),
            event("a", role="follower", group=2, vars=WAS_LEADER | {"group": 1}),
            event("a", role="follower", group=1),
        ],
        1,
    ),
    "observation that names its lock afterwards": (
        TOTAL,
        [*TWO_LOCKS, event("b", observes=True, vars={"lock": "L"}, vars_before={"hold": True})],
        3,
    ),
    "observation that names its lock beforehand": (
        TOTAL,
        [*TWO_LOCKS, event("b", observes=True, vars={"hold": True}, vars_before={"lock": "L"})],
        3,
    ),
    "variant with a string": ({}, [*ELECTED, event("b", vars_before={"role": {"Leader": "since noon"}})], 3),
    "initial role of a node named like a leader": ({"init": {"role": {"master-1": "follower"}}}, ELECTED, 0),
    "no reported leader": ({}, [ELECTED[0], *(ELECTED[1] | {"reported_leader": one} for one in ("none", False))], 0),
    "report of a node called none": ({}, [*ELECTED, event("none", term=1, reported_leader="none")], 1),
    "reported leader as a float": ({}, [ELECTED[0] | {"node": "1"}, ELECTED[1] | {"reported_leader": 1.0}], 0),
    "first transition": ({}, [ELECTED[0], event("b", role="leader->follower", term=1)], 0),
    "leader without events": ({}, [*ELECTED, event("b", vars={"c.role": "leader"})], 0),
    "term beside the field": ({}, [*ELECTED, event("b", term=1, vars={"term": 0})], 0),
    "initial term": ({"init": {"b.term": 5}}, ELECTED, 0),
    "observation without a time": (LEASE, [TIMED_TURNS[0], OBSERVED, *TIMED_TURNS[2:]], 0),
    "lock without a name": (TOTAL, [*TWO_LOCKS[:-1], TURNS[2] | {"lock": ""}], 3),
    "group as a float": (
        {},
        [ELECTED[0] | {"group": 1}, ELECTED[1] | {"group": 1}, ELECTED[1] | WAS_LEADER | {"group": 1.0}],
        1,
    ),
    **{
        f"{name} in the variables": (
            TOTAL,
            [
                event(node, vars={"role": role, name: group})
                for node, role, group in (("a", "leader", 1), ("a", "follower", 2), ("b", "leader", 1))
            ],
            1,
        )
        for name in ("group", "shard")
    },
}


@pytest.mark.parametrize(("header", "events", "exit_code"), one_healthy(VERDICTS.values(), 0), ids=VERDICTS)
def test_verdict(verify, header, events, exit_code):
    report = verify(header, events)
    assert report.exit_code() == exit_code, str(report)


@pytest.mark.parametrize(
    ("events", "exit_code"),
    [([TURNS[0], *TURNS], 0), ([TURNS[0], *TURNS[2:], *TURNS[:2]], 3)],
    ids=["by the holder", "after another holder"],
)
def test_renewal_without_a_time(verify, events, exit_code):
    report = verify({"lease": 5, **TOTAL}, events, assume="untimed-lease")
    assert report.exit_code() == exit_code, str(report)


HANDED_OVER = [TIMED_TURNS[0], event("a", ts=200), TURNS[1], SEND, RECV, *TIMED_TURNS[2:]]
DISAGREEMENT = [SEND | {"ts": 60}, RECV | {"ts": 20}]
SINGLE_CHECKS = {
    "untimed release against a message": ("mutual-exclusion", {}, HANDED_OVER, 3),
    "untimed release against a skew": ("mutual-exclusion", {"clock": {"skew": 0}}, HANDED_OVER, 1),
    "untimed step down against a message": (
        "single-leader",
        {},
        [
            SUCCESSION[0] | {"ts": 1},
            event("a", ts=9),
            event("a", role="follower"),
            SEND,
            RECV,
            SUCCESSION[2] | {"ts": 5},
        ],
        3,
    ),
    "late observation among clocks that disagree": (
        "mutual-exclusion",
        {"lease": 10},
        [TURNS[0], event("a", ts=1), event("a", ts=50), OBSERVED, *DISAGREEMENT],
        3,
    ),
    "late release among clocks that disagree": (
        "mutual-exclusion",
        {"lease": 10},
        [TURNS[0], event("a", ts=1), event("a", ts=50), TURNS[1], *DISAGREEMENT, *TURNS[2:]],
        3,
    ),
    "late release without a time, with gaps": (
        "mutual-exclusion",
        {"lease": 10, **GAPS},
        [TURNS[0], event("a", ts=1), event("a", ts=50), *TURNS[1:]],
        3,
    ),
    "operation within a lease": ("clock-bounds", LEASE | TOTAL, [*TIMED_TURNS[:3], *CALLS, TIMED_TURNS[3]], 3),
    "operation on the key of a lock": (
        "mutual-exclusion",
        TOTAL,
        [*TURNS[2:], lock_operations("k")[0], lock_operations("k")[1] | HAD_LOCK]
        + [call | {"node": "b"} for call in lock_operations("k")],
        3,
    ),
    "holder of no lock": ("clock-bounds", LEASE, [event("b", hold=True, ts=5), *TIMED_TURNS], 3),
}


@pytest.mark.parametrize(("check", "header", "events", "exit_code"), SINGLE_CHECKS.values(), ids=SINGLE_CHECKS)
def test_verdict_of_a_single_check(verify, check, header, events, exit_code):
    report = verify(header, events, checks=check)
    assert report.exit_code() == exit_code, str(report)


ASSUMPTIONS = {
    **{
        f"renewal in a gap, {check}": (GAPS | LEASE, TIMED_TURNS, {"checks": check}, "renewal")
        for check in ("mutual-exclusion", "clock-bounds")
    },
    "lease from before the trace": (LEASE, TIMED_TURNS[1:], {"checks": "clock-bounds"}, "begun before the trace"),
    "second resignation": (
        {},
        [ELECTED[0], *(event("a", role="resigned", term=term) for term in (1, 2)), event("b", role="leader", term=2)],
        {},
        "resigns without a recorded leadership",
    ),
    "second resignation without terms": (
        TOTAL,
        [SUCCESSION[0], event("a", role="resigned"), SUCCESSION[2], event("a", role="resigned")],
        {},
        "resigns without a recorded leadership",
    ),
    "leader that speaks again without a term": (
        {},
        [*ELECTED, event("b", role="leader", term=2), SUCCESSION[0]],
        {},
        "the last term of its node",
    ),
    "empty role": (TOTAL, [SUCCESSION[0], event("a", role=""), SUCCESSION[2]], {}, "(empty)"),
    "only invalid roles": ({}, [SEND | {"vars": {"role": {"tag": "Leader"}}}, RECV], {}, "not a valid `role`"),
    "resigning follower": ({}, [*ELECTED, event("b", role="resigned")], {}, "resigns without a recorded leadership"),
    "two units": ({"clock": {"unit": "us"}}, [SEND, RECV], {"time_unit": "ms"}, "The unit ms is not used"),
    "skipped number": ({}, [ELECTED[0] | {"seq": 3}, ELECTED[1]], {"checks": "single-leader"}, "`seq` skips a number"),
    "settings without a spec": ({"settings": {"N": 1}, "set": {"N": 2}}, ELECTED, {}, "`set`, the header's `settings`"),
    "lease of another check": ({"lease": 5}, [*ELECTED, TURNS[0]], {"checks": "single-leader"}, "--lease: not used"),
    "Unix time in nanoseconds": (
        {"delay": {"max": "5ms"}},
        [SEND | {"ts": 1_700_000_000_000}, RECV | {"ts": 1_700_000_009_000}],
        {},
        "Timestamps are read as nanoseconds",
    ),
    "skew beside seconds": (
        {},
        [turn | {"ts": at + 0.5} for at, turn in enumerate(TURNS)],
        {"skew": 3, "checks": "mutual-exclusion"},
        "A duration without a unit is read in ns",
    ),
    "late step down": (
        {},
        [ELECTED[0], event("a", term=2), event("a", role="follower", term=5), event("b", role="leader", term=2)],
        {},
        "steps down",
    ),
}


@pytest.mark.parametrize(("header", "events", "options", "words"), ASSUMPTIONS.values(), ids=ASSUMPTIONS)
def test_acceptance_states_what_it_did_not_read(verify, header, events, options, words):
    report = verify(header, events, **options)
    assert report.ok
    assert words in " ".join(report.traces[0].assumptions)


@pytest.mark.parametrize("order", ["total", "causal"])
def test_order_option_keeps_a_trace_with_a_header_from_being_reversed(verify, order):
    events = [event("a", role="leader", term=5, ts=9), event("a", role="follower", term=3, ts=8), ELECTED[1]]
    assert verify({}, events, order=order).outcome == "rejected"


def test_declared_causal_order_of_sorted_events_gets_a_note(verify):
    report = verify({"sort": "time"}, [RECV | {"ts": 5}, SEND | {"ts": 1}], order="causal")
    assert "--order causal applies to the events after sorting" in str(report)


RESTARTS = {
    "single-leader": [
        *(event("a", role="leader", term=term, seq=seq) for seq, term in ((1, 5), (2, 6), (1, 5))),
        ELECTED[1],
    ],
    "delivery": [SEND, SEND | {"msg": "n"}, event("b"), RECV | {"msg": "n"}, RECV | {"seq": 1}],
}


@pytest.mark.parametrize(("check", "events"), RESTARTS.items(), ids=RESTARTS)
def test_numbers_that_restart_do_not_hide_a_violation(verify, check, events):
    report = verify({"delivery": ["fifo"]}, events, checks=check)
    assert (report.outcome, "Continue `seq` after a restart" in str(report)) == ("unknown", True)


def test_states_of_a_model_checker_are_left_to_conformance(tmp_path):
    path = tmp_path / "run.itf.json"
    path.write_text(json.dumps({"vars": ["role"], "states": [{"role": "follower"}, {"role": "leader"}]}))
    assert not dscheck.verify(path).traces[0].answered


@pytest.mark.parametrize(
    ("events", "exit_code"),
    [([TURNS[0], FREE, TURNS[2]], 1), ([TURNS[0], FREE | HAD_LOCK, *TURNS[1:]], 0), ([TURNS[2], FREE | HAD_LOCK], 3)],
)
def test_observations_neither_acquire_nor_release_in_a_trace_with_a_spec(verify, events, exit_code):
    assert verify({"spec": "unused.dsc", **TOTAL}, events, checks="mutual-exclusion").exit_code() == exit_code


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("header", "exit_code"),
    [
        ({"clock": {"unit": "ms"}, "lease": 50}, 1),
        ({"clock": {"unit": "us"}, "lease": 50}, 0),
        ({"clock": {"unit": "ms", "skew": 0}, "lease": None, "words": None, "delivery": None}, 1),
    ],
)
def test_bounds_of_a_file_without_timestamps_keep_their_unit(tmp_path, header, exit_code):
    files = {
        tmp_path / "idle.jsonl": (header, [event("c")]),
        tmp_path / "locks.jsonl": ({"clock": {"unit": "us"}}, [TURNS[0] | {"ts": 1}, TURNS[2] | {"ts": 400}]),
    }
    for path, (fields, events) in files.items():
        path.write_text("".join(f"{json.dumps(line)}\n" for line in [{"format": "dscheck-trace/1", **fields}, *events]))
    assert dscheck.verify(list(files), merge=True).exit_code() == exit_code


@pytest.mark.parametrize(
    ("events", "exit_code"),
    [([TURNS[0], *FAILED_RELEASE, TURNS[1]], 3), ([*TURNS[:3], *FAILED_RELEASE, FREE | HAD_LOCK | {"node": "b"}], 0)],
)
def test_failed_release_neither_explains_nor_ends_a_holder(verify, events, exit_code):
    assert verify(TOTAL, events, checks="mutual-exclusion").exit_code() == exit_code


def acquire(node, time=None, **fields):
    return event(node, lock="L", hold=True, ts=time, **fields)


def release(node, time=None):
    return event(node, lock="L", hold=False, ts=time)


LEASE = {"lease": 100, "clock": {"unit": "ms", "skew": 0}}
DRIFTING = {"lease": 100, "clock": {"unit": "ms", "drift_ppm": 10_000}, **TOTAL}
INSTANT = [acquire("c", 10), release("c", 10)]
BOTH_ACQUIRE, BOTH_RELEASE = [acquire("a", 0), acquire("b", 10)], [release("a", 10), release("b", 20)]
HOLDING = acquire("a", observes=True)
TOLD = [event("b", kind="send", msg="m"), event("a", kind="recv", msg="m")]
LEASES = {
    "overlap across an instant": (LEASE, [*BOTH_ACQUIRE, *TOLD, *BOTH_RELEASE, *INSTANT], 1),
    "overlap behind a doubt": (LEASE, [*BOTH_ACQUIRE, *TOLD, release("a", 10), *INSTANT], 1),
    "lines across an instant": default(LEASE, [*BOTH_ACQUIRE, *BOTH_RELEASE, *INSTANT], 3),
    "turns around an instant": (LEASE, [acquire("a", 0), release("a", 10), *INSTANT, acquire("b", 10)], 0),
    "instant at a renewal": (LEASE, [acquire("a", 0), acquire("a", 10), release("a", 20), *INSTANT], 1),
    "instant at a late renewal": (LEASE | {"lease": 10}, [acquire("a", 0), *INSTANT, acquire("a", 10)], 0),
    "release at a renewal": (LEASE, [acquire("a", 0), acquire("a", 10), release("a", 10), acquire("b", 10)], 0),
    "untimed release after a renewal": default(
        LEASE, [acquire("a", 0), acquire("a", 10), release("a"), acquire("b", 10)], 3
    ),
    "held after another lease began": (
        LEASE,
        [
            *(acquire("a", 0), acquire("b", 100, ts_err=100) | {"lock": "M"}, *TOLD, HOLDING),
            *(release("b", 250) | {"lock": "M"}, acquire("b", 300)),
        ],
        3,
    ),
    "held on a later line": (LEASE | TOTAL, [acquire("a", 0), event("b", ts=200), HOLDING, acquire("b", 300)], 3),
    "held on an early line": (LEASE | TOTAL, [acquire("a", 0), event("b", ts=50), HOLDING, acquire("b", 300)], 0),
    "held by a slow clock": (
        DRIFTING,
        [acquire("a", 0), event("b", ts=0), acquire("b", 102), HOLDING | {"ts": 100}],
        3,
    ),
    "held with unrelated clocks": (DRIFTING, [acquire("a", 0), event("b", ts=900), HOLDING, acquire("b", 1100)], 0),
    "held by a bad clock": (LEASE, [acquire("a", 0), acquire("b", 110), *TOLD, HOLDING | {"ts": 90, "ts_err": 50}], 3),
    "held until renewed": (LEASE, [acquire("a", 0), acquire("a", 50, vars_before=HAD_LOCK), acquire("b", 200)], 0),
}


@pytest.mark.parametrize(("header", "events", "exit_code"), tiered(LEASES.values()), ids=LEASES)
def test_lease(verify, header, events, exit_code):
    report = verify(header, events)
    assert report.exit_code() == exit_code, str(report)


@pytest.mark.parametrize(
    ("events", "words"),
    [
        ([acquire("a", 0, token=5), acquire("b", 200, token=3)], "Fencing is not checked"),
        ([event("b", ts=0), release("a", 300), acquire("b", 310)], "begun before the trace"),
    ],
)
def test_accepted_lease_states_what_it_did_not_check(verify, events, words):
    report = verify(LEASE, events)
    assert (report.ok, words in " ".join(report.traces[0].assumptions)) == (True, True)


@pytest.mark.parametrize("check", ["mutual-exclusion", "clock-bounds"])
def test_lease_is_not_handed_over_by_a_message_that_contradicts_a_total_order(verify, check):
    events = [acquire("a", 0), acquire("b", 10) | RECV, release("a", 10) | SEND]
    assert verify(LEASE | TOTAL, events, checks=check).outcome == "unknown"


@pytest.mark.second_tier
def test_reported_leader_of_a_service_log_is_not_called_unread(tmp_path):
    path = tmp_path / "run.log"
    path.write_text("node=a role=leader term=2\nnode=b role=follower term=2 reported_leader=a\n")
    report = dscheck.verify(path)
    assert (report.ok, "`reported_leader`" in str(report)) == (True, False)
