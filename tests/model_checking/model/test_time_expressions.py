"""Differences and collections of times, and monotonic clocks. Each boundary is checked on both sides."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.options import CheckOptions
from dscheck.model_checking.pipeline import check_text
from dscheck.report.text.as_text import report_as_text
from tests.support.oracles.agreement import system_of

LEASE = """
protocol Lease
const TTL = 818
message Ask(at: time), Lent(at: time)
def age(p) = p.now - p.since
def size(d) = d if d >= 0 else -d
def remaining(p) =
    let elapsed = age(p)
    TTL - elapsed
process Leader:
    clock {clock}
    var since: time? = none
    var expiry: time? = none
    var heard: map[0..1, time] = {{}}
    timer lease
    timer countdown = TTL
    on start:
        send Ask(now) to Follower
        start countdown
    on Lent(at):
        since = at
        expiry = at + 2000 + TTL - 2000
        heard = {{0: at, 1: now}}
        if now < expiry:
            start lease until at + TTL
    on timeout lease:
        pass
    on timeout countdown:
        pass
process Follower:
    clock {clock}
    var free: bool = true
    timer promise
    on Ask(at):
        free = false
        start promise until now + 1000
        send Lent(at) to Leader
    on timeout promise:
        free = true
def holds_lease(p) = p.since != none and ({valid})
invariant safe: not (Follower.free and holds_lease(Leader))
final: true
"""
SPELLINGS = [
    "remaining(p) >= 0",
    "p.now <= p.expiry",
    "p.now <= p.since + TTL",
    "p.now - TTL <= p.since",
    "p.now + 5000 <= p.since + TTL + 5000",
    "p.now - p.since <= TTL",
    "TTL >= p.now - p.since",
    "p.since - p.now >= -TTL",
    "not (age(p) > TTL)",
    "age(p) < TTL or age(p) == TTL",
    "not (age(p) >= TTL and age(p) != TTL)",
    "0 <= age(p) <= TTL",
    "age(p) + 300 - TTL <= 300",
    "TTL - (p.now - p.since) >= 0",
    "size(p.since - p.now) <= TTL",
    "abs(p.since - p.now) <= TTL",
    "max(0, age(p) - TTL) == 0",
    "(age(p) if len(p.heard) > 0 else 0) <= TTL",
    "p.now - min(values(p.heard)) <= TTL",
    "p.now - min(values(p.heard), default = p.now) <= TTL",
    "max({p.now, p.since} + values(p.heard)) <= p.expiry",
    "forall t in values(p.heard): p.now - t <= TTL",
    "running(p.lease)",
    "running(p.countdown)",
]


def assert_met(text):
    report = check_text(text, CheckOptions())
    assert report.exit_code() == 0, report_as_text(report)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("clock", "longest"),
    [
        ("monotonic drift 0.1", 818),
        *(pytest.param(one, 999, marks=pytest.mark.slow) for one in ("monotonic", "physical")),
    ],
)
@pytest.mark.parametrize("valid", [SPELLINGS[0], *(pytest.param(one, marks=pytest.mark.slow) for one in SPELLINGS[1:])])
def test_longest_safe_lease_is_the_same_in_every_spelling(clock, longest, valid):
    checks = f"check a: TTL = {longest} expect holds\ncheck b: TTL = {longest + 1} expect violates safe\n"
    assert_met(LEASE.format(clock=clock, valid=valid) + checks)


NODE = """
protocol Example
message Put(ts: time)
process Node[2]:
    clock monotonic drift 0.1
    durable var x: time? = none
    durable var y: time? = none
    var n: 0..9 = 0
    timer t
    action go when x == none:
        x = now
        {start}
        send Put(now) to others
    on timeout t:
        {timeout}
    on Put(ts):
        {receive}
    on recover:
        {recover}
final: true
"""
RESTARTS = "faults.down = 1"


def node(**bodies):
    return NODE.format(**dict.fromkeys(("start", "timeout", "receive", "recover"), "pass") | bodies)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("bodies", "check"),
    [
        ({"receive": "assert ts <= now"}, "expect violates range"),
        ({"receive": "start t until ts"}, "expect violates range"),
        ({"receive": "assert ts + 1 > ts"}, "expect holds"),
        ({"recover": "assert x == none or x <= now"}, f"{RESTARTS} expect violates range"),
        ({"start": "y = now + 1", "recover": "assert x == none or x < y"}, f"{RESTARTS} expect holds"),
        ({"recover": "y = now", "receive": "assert y == none or y <= now"}, f"{RESTARTS} expect holds"),
        ({"start": "y = now + 100", "receive": "assert y == none or y - now <= 100"}, "expect holds"),
        ({"start": "y = now + 100", "receive": "assert y == none or y - now < 100"}, "expect violates assertion"),
        ({"start": "start t for 100", "timeout": "assert now - x == 100"}, "expect holds"),
        ({"start": "start t until now + 100", "timeout": "assert 99 < now - x < 101"}, "expect holds"),
        # Of the two ways to fail, one is impossible on a single clock.
        ({"start": "start t for 99..100", "timeout": "assert now - x == 100"}, "expect violates assertion"),
        ({"start": "start t for 100..101", "timeout": "assert now - x == 100"}, "expect violates assertion"),
        ({"start": "start t for 99..100", "timeout": "assert now - x >= 100"}, "expect violates assertion"),
    ],
)
def test_times_and_timers_belong_to_one_incarnation_of_one_clock(bodies, check):
    assert_met(f"{node(**bodies)}check c: {check}\n")


@pytest.mark.parametrize(
    ("code", "text"),
    [
        ("DS0322", node(receive="n = now - ts")),
        ("DS0322", node(receive="n += now - ts")),
        ("DS0322", node(receive="start t for ts - now")),
        ("DS0322", node(receive="assert now - ts in 0..5")),
        ("DS0322", node(receive="assert now - ts > x")),
        ("DS0302", node(receive="x = ts + (now - x)")),
        ("DS0302", node(receive="assert (now - x) * 2 > 5")),
        ("DS0303", node(receive="assert [now - x] == [now - y]")),
        ("DS0304", node(receive="assert max(now - x, now - y) > 5")),
        ("DS0304", node(receive="assert max(now - z for z in [ts]) > 5")),
        ("DS0322", node().replace("y: time? = none", "y: time = 0")),
        ("DS0502", node() + "faults:\n    clock back up to 1 of Node\n"),
        ("DS0501", node() + "check c: clock.offset = 1 expect holds\n"),
    ],
    ids=lambda value: value[:6].strip(),
)
def test_what_zones_cannot_express_is_refused(code, text):
    with pytest.raises(SpecError) as refused:
        system_of(text)
    assert code in {one.code for one in refused.value.diagnostics if one.span}


# The token is used at most (1000 - EARLY) / 0.9 after it arrives, and both messages take up to 50.
REFRESH = """
protocol Refresh
const EARLY = 190
message Token, Use
process Client:
    clock monotonic drift 0.1
    var expires: time? = none
    var used: bool = false
    timer t
    on Token:
        expires = now + 1000
    action call when not used and expires != none and {is_fresh}:
        used = true
        {use}
    on timeout t:
        send Use to Server
process Server:
    clock physical
    var issued: time = 0
    on start:
        send Token to Client
    on Use:
        assert now - issued <= 1000
network:
    delay 0..50
final: true
check enough: expect holds
check late: EARLY = 189 expect violates assertion
"""


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("is_fresh", "use"),
    [
        ("expires - now >= EARLY", "send Use to Server"),
        ("now <= expires - EARLY", "send Use to Server"),
        ("now + 500 < expires", "start t until expires - EARLY"),
    ],
)
def test_margin_before_a_stored_expiry_drifts_with_it(is_fresh, use):
    assert_met(REFRESH.format(is_fresh=is_fresh, use=use))


@pytest.mark.second_tier
def test_replay_cache_must_cover_both_signs_of_an_absolute_difference():
    assert_met("""
protocol Replay
const KEEP = 10min
message Auth(ts: time)
process Client:
    clock physical offset 10min
    on start:
        send Auth(now) to Server
process Server:
    clock physical
    var seen: time? = none
    on Auth(ts):
        if abs(now - ts) <= 5min and (seen == none or now - seen > KEEP):
            assert seen == none
            seen = now
network:
    duplicate up to 1
check enough: expect holds
check short: KEEP = 599999ms expect violates assertion
""")


RETRIES = """
protocol Retries
process Client:
    clock monotonic drift 0.01
    var began: time? = none
    var tries: 0..3 = 0
    timer t
    on start:
        began = now
        start t {wait}
    on timeout t:
        tries += 1
        if now - began < 3s:
            start t {wait}
"""


@pytest.mark.second_tier
@pytest.mark.parametrize("wait", ["for 1s", "until began + (tries + 1) * 1s"])
def test_tie_after_repeated_timers_is_decided(wait):
    assert_met(RETRIES.format(wait=wait))
