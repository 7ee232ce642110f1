"""Ordinary logs of elections, locks and messages are accepted, and their twins with a planted violation are not."""

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import one_healthy


def log(*lines):
    """Return logfmt lines from tuples of the seconds after 10:00, the node and the other fields."""
    return "".join(f"time=2026-03-14T10:00:{at:06.3f}Z level=info node={node} {rest}\n" for at, node, rest in lines)


def in_seconds(text):
    return text.replace(".000Z", "Z")


TAKE, FREE = "lock=jobs hold=true", "lock=jobs hold=false"
LEADER, FOLLOWER, ADMIN = "role=leader", "role=follower", "role=admin"
SEND, RECEIVE = "kind=send msg_id=m1", "kind=recv msg_id=m1"
LOCKS = [(1, "a", TAKE), (2, "a", FREE), (3, "b", TAKE), (4, "b", FREE)]
TERMS = [(1, "a", "role=leader term=2"), (1, "b", "role=follower term=2")]
HANDOVER = [(1.101, "a", TAKE), (1.106, "a", FREE), (1.106, "b", TAKE), (1.111, "b", FREE)]
INSTANT = [*HANDOVER[:3], (1.106, "b", FREE), (1.106, "c", TAKE), (1.111, "c", FREE)]
INTERLEAVED = [HANDOVER[at] for at in (0, 2, 1, 3)]
CONSUMERS = log((1, "a", SEND), (2, "b", RECEIVE), (3, "c", RECEIVE))
SINGLE = {"delivery": ["single-consumer"]}
ACQUIRED = (
    "[pod/op-{0}/manager] 2024-02-05T10:00:{1:02}.100000000Z I0205 10:00:{1:02}.100000       1 "
    "leaderelection.go:260] successfully acquired lease ops/backup\n"
).format
RESIGNED = (
    "[pod/op-0/manager] 2024-02-05T10:00:02.100000000Z I0205 10:00:02.100000       1 "
    "leaderelection.go:285] failed to renew lease ops/backup: timed out\n"
)

ONE_SEND_IS_MISSING = log((1, "a", SEND), (2, "b", RECEIVE), (3, "b", "kind=recv msg_id=m2"))
CASES = {
    "user's role beside locks": (log(*LOCKS, (5, "a", ADMIN)), {}, "accepted"),
    "static role beside locks": (log(*LOCKS, (5, "a", "role=worker"), (6, "b", "role=worker")), {}, "accepted"),
    "unknown role, term": (log(*LOCKS, (5, "a", "role=boss term=1"), (6, "b", "role=boss term=1")), {}, "unknown"),
    "followers without a leader": (log(*LOCKS, (5, "a", FOLLOWER), (6, "b", "role=boss")), {}, "unknown"),
    "active pair": (log(*LOCKS, (5, "a", "role=active"), (6, "b", "role=active")), {}, "unknown"),
    "renamed role": (log((5, "a", "role=boss"), (6, "b", "role=boss")), {"words": {"boss": "leader"}}, "rejected"),
    "requested election": (log(*LOCKS, (5, "a", ADMIN)), {"checks": ["single-leader"]}, "unknown"),
    "user's role in an election": (
        log((1, "a", LEADER), (2, "a", ADMIN), (3, "a", FOLLOWER), (4, "b", LEADER)), {}, "accepted",
    ),
    "user's role before an overlap": (
        log((1, "a", LEADER), (2, "a", ADMIN), (3, "b", LEADER), (4, "a", FOLLOWER)), {}, "rejected",
    ),
    "leader stops": (log((1, "a", LEADER), (2, "a", "role=stopped"), (3, "b", LEADER)), {}, "accepted"),
    "only an unknown role ends it": (log((1, "a", LEADER), (2, "a", "role=drone"), (3, "b", LEADER)), {}, "unknown"),
    "term of a peer": (log(*TERMS, (2, "a", "peer=c term=1")), {}, "accepted"),
    "term of a sender": (log(*TERMS, (2, "a", "from=c term=3"), (3, "a", "role=leader term=2")), {}, "accepted"),
    "own term falls": (log(*TERMS, (2, "a", "term=1")), {"exact": True}, "rejected"),
    "term with a role and a peer": (log(*TERMS, (2, "b", "role=follower peer=a term=1")), {"exact": True}, "rejected"),
    "term only in the votes": (
        log(*TERMS, (2, "b", "term=3"), (3, "b", "peer=a term=4"), (4, "b", LEADER),
            (5, "c", "role=leader term=4")), {}, "rejected",
    ),
    "handover": (log(*HANDOVER), {}, "accepted"),
    "handover of a lease": (log(*HANDOVER), {"lease": "1s"}, "accepted"),
    "two handovers in a millisecond": (log(*INSTANT), {}, "accepted"),
    "two handovers of a lease": (log(*INSTANT), {"lease": "1s"}, "accepted"),
    "acquire on the line before the release": (log(*INTERLEAVED), {}, "unknown"),
    "lease acquired on the line before": (log(*INTERLEAVED), {"lease": "1s"}, "unknown"),
    "handover, then overlap": (log(*HANDOVER[:3], (1.108, "c", TAKE), (1.109, "c", FREE), HANDOVER[3]), {}, "rejected"),
    "handover with skew": (log(*HANDOVER), {"skew": "2ms"}, "unknown"),
    "handover in a second": (in_seconds(log(*LOCKS[:2], (2, "b", TAKE), LOCKS[3])), {}, "unknown"),
    "ordinary skew": (log((1.005, "a", SEND), (1.001, "b", RECEIVE)), {}, "accepted"),
    "skew beyond its bound": (log((1.205, "a", SEND), (1.001, "b", RECEIVE)), {"skew": "1ms"}, "rejected"),
    "send that may be logged late": (log((1.005, "a", SEND), (1.001, "b", RECEIVE)), {"skew": "1ms"}, "unknown"),
    "delivery seconds before its send": (log((5, "a", SEND), (1, "b", RECEIVE)), {}, "unknown"),
    "the same, assumed": (log((5, "a", SEND), (1, "b", RECEIVE)), {"assume": ["early-receive"]}, "accepted"),
    "the same in an exact log": (log((5, "a", SEND), (1, "b", RECEIVE)), {"exact": True}, "unknown"),
    "the same beside a lock": (
        log((5, "a", SEND), (1, "b", RECEIVE), (6, "a", "lock=L hold=true"), (7, "a", "lock=L hold=false"),
            (8, "c", "lock=L hold=true"), (9, "c", "lock=L hold=false")),
        {"checks": ["mutual-exclusion"], "gaps": True}, "unknown",
    ),
    "skew that a reply rules out": (
        log((1.05, "a", SEND), (1.001, "b", RECEIVE), (2, "b", "kind=send msg_id=m2"),
            (2.002, "a", "kind=recv msg_id=m2")),
        {"exact": True}, "unknown",
    ),
    "skew in a history": (
        log((1.005, "a", SEND), (1.001, "b", RECEIVE), (2, "a", "kind=invoke f=write value=1"),
            (3, "a", "kind=ok f=write value=1"), (4, "b", "kind=invoke f=read"), (5, "b", "kind=ok f=read value=1")),
        {}, "unknown",
    ),
    "multicast": (CONSUMERS, {}, "accepted"),
    "second consumer": (CONSUMERS, SINGLE, "rejected"),
    "single consumer": (log((1, "a", SEND), (2, "b", RECEIVE)), SINGLE, "accepted"),
    "explicit broadcast": (CONSUMERS.replace(SEND, f"{SEND} peer=*"), SINGLE, "accepted"),
    "no sends": (log((1, "b", RECEIVE)), {}, "unknown"),
    "no sends, received twice": (log((1, "b", RECEIVE), (2, "b", RECEIVE)), {"checks": ["delivery"]}, "rejected"),
    "no sends, second consumer": (log((1, "b", RECEIVE), (2, "c", RECEIVE)), SINGLE, "rejected"),
    "one send is missing": (ONE_SEND_IS_MISSING, {}, "accepted"),
    "one send is missing in a complete log": (ONE_SEND_IS_MISSING, {"complete": True}, "rejected"),
    "one send is missing in an exact log": (ONE_SEND_IS_MISSING, {"exact": True}, "rejected"),
    "retry": (log((1, "a", SEND), (2, "a", SEND), (3, "b", RECEIVE), (4, "b", RECEIVE)), {}, "accepted"),
    "duplicate with and without its sender": (
        log((1, "a", SEND), (2, "b", "kind=recv msg_id=m1"), (3, "b", "kind=recv msg_id=m1 peer=a")), {}, "unknown",
    ),
    "wrong receiver": (log((1, "a", "kind=send msg_id=m1 peer=b"), (2, "b", "lc=1"), (3, "c", RECEIVE)), {}, "unknown"),
    "leader within the lease": (ACQUIRED(0, 1) + ACQUIRED(1, 3), {"lease": "15s"}, "rejected"),
    "leader after the lease": (ACQUIRED(0, 1) + ACQUIRED(1, 30), {"lease": "15s"}, "unknown"),
    "leader after a resignation": (ACQUIRED(0, 1) + RESIGNED + ACQUIRED(1, 3), {"lease": "15s"}, "accepted"),
}  # fmt: skip


@pytest.mark.parametrize(("text", "options", "outcome"), one_healthy(CASES.values()), ids=CASES)
def test_verdict(tmp_path, text, options, outcome):
    (path := tmp_path / "app.log").write_text(text)
    report = dscheck.verify(path, **options)
    assert not report.errors
    assert report.outcome == outcome


@pytest.mark.second_tier
def test_falling_term_does_not_hide_two_leaders(tmp_path):
    (path := tmp_path / "app.log").write_text(log(*TERMS, (2, "b", "term=1"), (3, "b", "role=leader term=2")))
    (finding,) = dscheck.verify(path, exact=True).traces[0].answered
    assert {member.place.line for member in finding.core} == {1, 2, 3, 4}


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("last", "outcome"),
    [
        ("trying to bootstrap from leader 'pg2'", "accepted"),
        ("no action. I am (pg1), the leader with the lock", "rejected"),
    ],
)
def test_patroni_member_that_is_rebuilt_has_not_led_since_its_crash(tmp_path, last, outcome):
    line = "2025-03-14 10:00:{:02},100 INFO: {}\n".format
    leads = "no action. I am ({}), the leader with the lock".format
    lines = [(1, leads("pg1")), (11, leads("pg1")), (50, "Lock owner: pg2; I am pg1"), (51, last)]
    (tmp_path / "n1.log").write_text("".join(line(*one) for one in lines))
    (tmp_path / "n2.log").write_text("".join(line(at, leads("pg2")) for at in (41, 45, 55)))
    assert dscheck.verify(tmp_path).outcome == outcome
