"""Lines of an application that concern no check change no verdict, but a logger's report of lost lines does."""

import pytest

import dscheck

HEALTHY = [("a", "true"), ("a", "false"), ("b", "true"), ("b", "false")]
OVERLAP = [("a", "true"), ("b", "true"), ("a", "false"), ("b", "false")]
UNRELATED = [
    'level=warn msg="slow websocket client, dropped 3 messages"',
    'level=warn logger=bus msg="subscriber lagged, 12 messages were lost"',
    '{"level":"warn","logger":"raft","msg":"discarded 2 messages for an unreachable peer"}',
    "level=info msg=audit action=login user_id=7",
    'level=warn msg="slow query" lock=orders',
    'level=warn node=a msg="slow query" lock=orders',
    'level=info msg="toast shown" kind=info',
    'level=info node=a msg="toast shown" kind=info',
]
POSSIBLE_EVENTS = [
    "level=info action=take lock=jobs hold=true",
    'level=info node=a msg="got it" lock=orders',
    "level=info node=a msg=changed lock=orders isHeld=1",
    "level=info node=a msg=finished kind=info key=x",
]
LOST_LINES = [
    "systemd-journald[301]: Suppressed 812 messages from app.service",
    "systemd-journald[301]: Forwarding to syslog missed 4 messages.",
    "Logger Dropped 3 messages",
    "dropped 3 log messages",
]


@pytest.fixture
def verify(tmp_path):
    def verified(steps, line, **options):
        lines = [
            f"time=2026-03-14T10:00:0{second}.120Z level=info node={node} lock=jobs hold={hold}"
            for second, (node, hold) in enumerate(steps)
        ]
        (log := tmp_path / "app.log").write_text("\n".join([*lines[:2], line, *lines[2:], ""]))
        return dscheck.verify(log, **options)

    return verified


@pytest.mark.second_tier
@pytest.mark.parametrize("line", UNRELATED)
@pytest.mark.parametrize(("steps", "outcome"), [(HEALTHY, "accepted"), (OVERLAP, "rejected")])
def test_unrelated_line_keeps_the_verdict(verify, steps, outcome, line):
    assert verify(steps, line).outcome == outcome


@pytest.mark.parametrize("line", [*LOST_LINES, *POSSIBLE_EVENTS])
def test_lost_or_unattributed_event_prevents_acceptance(verify, line):
    assert verify(HEALTHY, line).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(("line", "outcome"), [("level=info msg=ready", "accepted"), ("action=step", "unknown")])
def test_action_without_a_node_prevents_acceptance_by_a_spec(tmp_path, line, outcome):
    (spec := tmp_path / "p.dsc").write_text(
        "protocol P\nprocess Node[2]:\n    var hit: bool = false\n    action step when not hit:\n        hit = true\n"
    )
    (log := tmp_path / "app.log").write_text(f"level=info node=Node[0] action=step\n{line}\n")
    assert dscheck.verify(log, spec=spec).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "outcome"),
    [
        (["node=a role=leader term=1", "node=b role=leader term=2 previous term=1"], "accepted"),
        (["node=a role=leader term=2", "node=b role=leader term=2, previous term=1"], "rejected"),
        (["node=a role=leader term=2", "node=b role=follower term=2 (was role=leader)"], "unknown"),
        (["node=a role=leader term=1", "node=b role=leader term=2 after term=1"], "unknown"),
        (["node=a role=leader term=1", "node=b role=leader term=1", "node=c role=leader term=2 term=1"], "rejected"),
        (["node=a role=leader term=5", "node=b role=leader old term=4 new term=5"], "rejected"),
        (["node=a role=leader term=4", "node=b role=leader old term=4 new term=5"], "accepted"),
        (["node=a role=leader term=5", "node=b role=leader won election (old term=4, new term=5)"], "rejected"),
        (["node=a role=leader term=4", "node=b role=leader won election, old term=4, new term=5"], "accepted"),
        (["node=a role=leader", "node=a role=follower backend=redis:6379", "node=b role=leader"], "accepted"),
        (
            ["node=a role=leader", "node=b role=leader backend=redis-0", "node=a role=follower"],
            "rejected",
        ),
        (
            [
                "node=a kind=invoke f=write value=1",
                "node=a kind=info",
                "node=a kind=invoke f=read",
                "node=a kind=ok value=1",
            ],
            "accepted",
        ),
    ],
)
def test_other_fields_of_a_line_do_not_hide_its_role_or_term(tmp_path, lines, outcome):
    text = "".join(f"time=2026-03-14T10:00:0{at}.120Z level=info msg=noted {line}\n" for at, line in enumerate(lines))
    (log := tmp_path / "app.log").write_text(text)
    assert dscheck.verify(log).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("term", "outcome"), [(4, "accepted"), (5, "rejected")])
def test_a_line_may_begin_with_the_old_term(tmp_path, term, outcome):
    (log := tmp_path / "app.log").write_text(
        f"2026-03-14 10:00:00,120 INFO raft: elected node=a role=leader term={term}\n"
        "2026-03-14 10:00:01,120 INFO raft: elected, old term=4 new term=5 node=b role=leader\n"
    )
    assert dscheck.verify(log).outcome == outcome
