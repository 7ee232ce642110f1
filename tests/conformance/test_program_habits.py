"""The habits of real programs are accepted, and a twin of each with a planted bug is rejected."""

from itertools import pairwise

import pytest

import dscheck
from tests.support.fixtures.conformance_inputs import SPECS
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.generators.course_programs import PROGRAMS

DECLARATIONS = """
optional event plain = "at {node} {k} {m} {q} end" as "kind={k} message={m} peer={q}"
optional event named = "at {node} {k} {m} {q} msg_id={i} end" as "kind={k} message={m} peer={q} msg={i}"
optional event holding = "at {node} {k} {m} {q} msg_id={i} hold={h} end"
    as "kind={k} message={m} peer={q} msg={i} lock=L hold={h}"
optional event acts = "at {node} does {a} end" as "action={a}"
"""


def verify(tmp_path, events, spec=None, *, declared=False, **options):
    """Verify events such as `a send Ask b lc=1` and `a does enter`. A leading `@5` is a time in milliseconds."""
    lines = []
    for words in map(str.split, events.split(", ")):
        time = f"2025-02-03T09:00:00.{int(words.pop(0)[1:]):03}001Z " if words[0].startswith("@") else ""
        if declared:
            lines.append(f"{time}at {' '.join(words)} end\n")
            continue
        node, kind, name, *rest = words
        fields = f"action={name}" if kind == "does" else f"kind={kind} message={name} peer={' '.join(rest)}"
        lines.append(f"{time and 'time='}{time}node={node} {fields}\n")
    (tmp_path / "run.log").write_text("".join(lines), "utf-8")
    if declared:
        options["rules"] = tmp_path / "events.dsc"
        options["rules"].write_text(DECLARATIONS, "utf-8")
    report = dscheck.verify(tmp_path / "run.log", spec and SPECS / f"{spec}.dsc", **options)
    assert not report.errors, str(report)
    return report


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("sent", "second", "received", "outcome"),
    [
        ("lc=1", "c", "lc=2", "accepted"),
        ("lc=1", "c", "lc=1", "rejected"),
        ("lc=1", "b", "lc=2", "rejected"),
        ('vc={"a":1}', "c", 'vc={"a":1,"c":1}', "accepted"),
        ('vc={"a":1}', "c", 'vc={"c":1}', "rejected"),
        ('vc={"a":1}', "b", 'vc={"a":1,"b":1}', "rejected"),
    ],
)
def test_broadcast_may_tick_once(tmp_path, sent, second, received, outcome):
    sends = f"a send Hi b msg_id=1 {sent}, a send Hi {second} msg_id=2 {sent}"
    report = verify(tmp_path, f"{sends}, {second} recv Hi a msg_id=2 {received}", exact=True)
    assert report.outcome == outcome, str(report)


CYCLE = "@1 b recv Ask a msg_id=1, @2 b send Ok a msg_id=2, @3 a recv Ok b msg_id=2, @{} a send Ask b msg_id=1"
HANDOVER = "@0 a send Hi b msg_id=0 hold=true, @5 b recv Go a msg_id=1 hold=true, @9 a send Go b msg_id=1 hold=false"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("events", "declared", "outcome"),
    [
        ("@1 b recv Ask a msg_id=1, @90 a send Ask b msg_id=1", True, "unknown"),
        ("@1 b recv Ask a msg_id=1, @110 a send Ask b msg_id=1", True, "rejected"),
        ("@1 b recv Ask a msg_id=1, @90 a send Ask b msg_id=1", False, "unknown"),
        ("@1 b recv Ask a msg_id=1, @110 a send Ask b msg_id=1", False, "rejected"),
        ("@1 b recv Ask a msg_id=1 seq=1, @90 a send Ask b msg_id=1 seq=1", False, "rejected"),
        ("@1 b recv Ask a msg_id=1, @9 a send Ask b msg_id=1, @10 b recv Ask a msg_id=1", False, "unknown"),
        (CYCLE.format(4), True, "unknown"),
        (CYCLE.format(200), True, "rejected"),
        (CYCLE.format(4), False, "unknown"),
        (HANDOVER, True, "rejected"),
    ],
)
def test_send_may_be_logged_late(tmp_path, events, declared, outcome):
    report = verify(tmp_path, events, declared=declared, skew=0)
    assert report.outcome == outcome, str(report)


def call(asker, peer, request="", reply=""):
    asking = f"{asker} send Request {peer} {request}, {peer} recv Request {asker}"
    return f"{asking}, {peer} send Reply {asker}, {asker} recv Reply {peer} {reply}"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("events", "declared", "outcome"),
    [
        (f"{call('n0', 'n1')}, {call('n0', 'n2')}, n0 does enter", False, "accepted"),
        (f"{call('n0', 'n1')}, n0 send Request n2, n0 does enter", False, "rejected"),
        (f"{call('n0', 'n1')}, {call('n0', 'n2')}, n0 send Request n1", False, "rejected"),
        (call("n0", "n1"), True, "rejected"),
        (call("n0", "n1"), False, "rejected"),
        ("n0 send Request n1, n1 recv Request n0", True, "accepted"),
    ],
)
def test_reply_may_arrive_inside_a_broadcast(tmp_path, events, declared, outcome):
    report = verify(tmp_path, events, "ricart_agrawala", declared=declared, hidden="request")
    assert report.outcome == outcome, str(report)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("reply", "then", "outcome"),
    [
        ("", "n0 send Request n1 args.ts=8", "accepted"),
        ("", "n0 send Request n1 args.ts=7", "rejected"),
        ("", "n1 send Request n0 args.ts=70", "accepted"),
        ("", "n1 send Request n0 args.ts=7", "rejected"),
        ("lc=20", "n0 send Request n1 args.ts=21", "accepted"),
        ("lc=20", "n0 send Request n1 args.ts=8", "rejected"),
    ],
)
def test_now_is_any_number_above_those_seen(tmp_path, reply, then, outcome):
    events = f"{call('n0', 'n1', 'args.ts=7', reply)}, n0 does enter, n0 does leave, {then}"
    report = verify(tmp_path, events, "ricart_agrawala", constants={"N": 2}, checks="conformance", hidden="request")
    assert report.outcome == outcome, str(report)


@pytest.mark.second_tier
def test_surplus_send_names_the_branch_and_its_values(tmp_path):
    served = [f"{c} send Request Server, Server recv Request {c}, Server send Grant {c}" for c in ("c0", "c1")]
    text = " ".join(str(verify(tmp_path, ", ".join(served), "centralized_lock", hidden="request")).split())
    for part in ("`on Request`", "`holder == none`", "Server.holder = c0", "message=Grant peer=c1"):
        assert part in text


@pytest.mark.second_tier
@pytest.mark.parametrize(("ignored", "outcome"), [((), "unknown"), (("Operation",), "accepted")])
def test_delivery_from_a_node_without_a_log_is_unknown(tmp_path, ignored, outcome):
    events = "1 recv Operation client, 1 send Update 2, 2 recv Update 1"
    report = verify(tmp_path, events, "primary_backup", declared=True, ignored=ignored)
    assert report.outcome == outcome, str(report)


@pytest.mark.second_tier
def test_timeout_is_unknown_if_its_answer_is_never_recorded(tmp_path):
    events = "2 send Election 3, 3 recv Election 2, 2 send Coordinator 1, 3 send Coordinator 1"
    report = verify(tmp_path, events, "bully", declared=True)
    assert report.outcome == "unknown", str(report)


PRINTED = """
event sends = "{node} sends {m} to {q}" as "kind=send message={m} peer={q}"
event got = "{node} is asked by {q}" as "kind=recv message=Request peer={q}"
event enters = "{node} enters" as "action=enter"
"""
ANY_DELIVERY = 'optional event gets = "{node} gets {m} from {q}" as "kind=recv message={m} peer={q}"\n'
ELECTION = f"""{ANY_DELIVERY}
event sends = "{{node}} sends {{m}} to {{q}}" as "kind=send message={{m}} peer={{q}}"
optional event wins = "{{node}} wins" as "observes=true vars.leader={{node}}"
optional event down = "{{node}} is down" as "action=crash"
"""
ASKED = "1 sends Request to *, 1 enters, 2 is asked by 1"
ANSWERED = "2 sends Election to *, 3 gets Election from 2, 3 sends Answer to 2, 2 gets Answer from 3"


@pytest.mark.parametrize(
    ("rules", "lines", "outcome"),
    tiered(
        [
            (PRINTED, f"{ASKED}, 3 is asked by 1", "accepted"),
            (PRINTED, ASKED, "rejected"),
            (PRINTED + ANY_DELIVERY, f"{ASKED}, 3 is asked by 1", "unknown"),
            default(PRINTED.splitlines()[-1], "1 enters, 2 enters", "unknown"),
            (ELECTION, f"{ANSWERED}, 3 sends Election to *, 3 sends Coordinator to *", "accepted"),
            (ELECTION, f"{ANSWERED}, 3 sends Coordinator to *, 1 gets Coordinator from 3", "accepted"),
            (ELECTION, f"{ANSWERED}, 2 sends Coordinator to *", "rejected"),
            (ELECTION, f"{ANSWERED}, 1 gets Election from 2", "rejected"),
            (ELECTION, "3 is down, 3 is down, 2 sends Election to 3, 2 wins, 2 sends Coordinator to 1", "accepted"),
            (ELECTION, f"{ANSWERED}, 2 wins, 2 sends Coordinator to 1", "rejected"),
            (ELECTION, "2 sends Election to 3, 1 gets Coordinator from 2", "accepted"),
            (ELECTION, f"{ANSWERED}, 1 gets Coordinator from 2", "rejected"),
        ]
    ),
)
def test_program_may_print_only_a_part_of_its_steps(tmp_path, rules, lines, outcome):
    (tmp_path / "events.dsc").write_text(rules, "utf-8")
    (tmp_path / "run.log").write_text(lines.replace(", ", "\n") + "\n", "utf-8")
    spec = SPECS / ("bully.dsc" if rules is ELECTION else "ricart_agrawala.dsc")
    report = dscheck.verify(tmp_path / "run.log", spec, rules=tmp_path / "events.dsc")
    assert report.outcome == outcome, str(report)


@pytest.mark.parametrize(("then", "outcome"), tiered([default("", "unknown"), (", n0 send Reply n1", "accepted")]))
def test_log_may_not_end_before_a_deferred_reply(tmp_path, then, outcome):
    events = f"{call('n0', 'n1')}, n0 does enter, n1 send Request n0, n0 recv Request n1, n0 does leave{then}"
    report = verify(tmp_path, events, "ricart_agrawala", declared=True, constants={"N": 2})
    assert report.outcome == outcome, str(report)


WITHOUT_3 = "@1 1 send Update 2, @2 2 recv Update 1, @3 2 send Ack 1, @4 1 recv Ack 2, @5 1 send Done Client"
WITHOUT_1 = "@1 3 does notice, @2 3 send Coordinator 2, @3 2 recv Coordinator 3"


@pytest.mark.second_tier
@pytest.mark.parametrize(("spec", "events", "omitted"), [("primary_backup", WITHOUT_3, 3), ("bully", WITHOUT_1, 1)])
@pytest.mark.parametrize("outcome", ["accepted", "unknown"])
def test_node_that_still_prints_has_not_crashed(tmp_path, spec, events, omitted, outcome):
    events = f"@0 {omitted} idles, {events}, @900 {omitted if outcome == 'unknown' else 2} idles"
    shared = verify(tmp_path, events, spec, declared=True, constants={"N": 3})
    lines = (tmp_path / "run.log").read_text("utf-8").splitlines(keepends=True)
    files = [tmp_path / f"node{node}.log" for node in "123"]
    for node, file in enumerate(files, 1):
        file.write_text("".join(line for line in lines if f"at {node} " in line), "utf-8")
    separate = dscheck.verify(files, SPECS / f"{spec}.dsc", rules=tmp_path / "events.dsc", constants={"N": 3})
    assert (shared.outcome, separate.outcome) == (outcome, outcome), f"{shared}{separate}"


@pytest.mark.second_tier
@pytest.mark.parametrize(("ring", "outcome"), [("1321", "accepted"), ("121", "rejected")])
def test_ring_may_have_any_order(tmp_path, ring, outcome):
    laps = (f"{p} send {m} {q}, {q} recv {m} {p}" for m in ("Election", "Coordinator") for p, q in pairwise(ring))
    events = ", ".join(("4 does crash", *laps))
    report = verify(tmp_path, events, "ring_election", declared=True, constants={"ASCENDING": False})
    assert report.outcome == outcome, str(report)


LATE_START = "@0 2 does recover, @1 2 does notice, @2 1 does recover, @200 2 send Coordinator 1"
RESTART = "@400 3 does recover, @401 3 send Coordinator 2, @402 2 recv Coordinator 3, @600 3 does recover"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("last", "outcome"),
    [
        ("3 send Coordinator 1", "accepted"),
        ("2 send Coordinator 1", "accepted"),
        ("2 send Coordinator 1, @900 3 does notice", "rejected"),
    ],
)
def test_recovery_implies_an_unrecorded_crash(tmp_path, last, outcome):
    report = verify(tmp_path, f"{LATE_START}, {RESTART}, @800 {last}", "bully", declared=True, skew=0)
    assert report.outcome == outcome, str(report)


@pytest.mark.sampled(3)
@pytest.mark.second_tier
@pytest.mark.parametrize("seed", [3, *(pytest.param(seed, marks=pytest.mark.slow) for seed in (1, 2, 5))])
@pytest.mark.parametrize(("program", "bug"), [(one, bug) for one in PROGRAMS for bug in ("", *one.bugs)])
def test_program_is_accepted_unless_it_has_a_bug(tmp_path, program, bug, seed):
    log, rules = program(seed, bug).write(tmp_path)
    report = dscheck.verify(log, SPECS / f"{program.spec}.dsc", rules=rules, constants={"N": 5})
    assert report.outcome == ("rejected" if bug else "accepted"), str(report)
