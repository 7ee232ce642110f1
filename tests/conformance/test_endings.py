"""`--finished` on small logs. Each rejection has a twin that differs in one line or one declaration."""

import pytest

import dscheck
from dscheck.conformance.endings import check
from tests.support.fixtures.conformance_inputs import SPECS
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.generators.course_programs import Bully, PrimaryBackup

JOBS = """
protocol Jobs

message Job, Done

process Boss:
    var asked: bool = false
    var served: bool = false

    action ask when not asked:
        asked = true
        send Job to Worker

    action rest:
        asked = asked

    on Done:
        served = true

process Worker:
    var mode: idle | busy | over = idle

    on Job:
        mode = busy

    fair action finish when mode == busy:
        mode = over
        send Done to Boss

faults:
    crash up to 1 of Worker

final: up(Worker) implies Worker.mode == over
"""
SERVED = JOBS.partition("final")[0] + "final: Boss.served\n"
QUORUM = """
protocol Ballot

message Vote kept

process Voter[2]:
    action vote:
        send Vote to Chair

process Chair:
    var won: bool = false

    on 2 Vote when not won:
        won = true

final: Chair.won
"""
EVENTS = {
    "asks": '"{node} asks" as "action=ask"',
    "rests": '"{node} rests" as "action=rest"',
    "finishes": '"{node} finishes" as "action=finish"',
    "does": '"{node} does {what}" as "action={what}"',
    "job_out": '"{node} posts" as "kind=send message=Job"',
    "job_in": '"{node} takes" as "kind=recv message=Job"',
    "done_out": '"{node} reports" as "kind=send message=Done"',
    "done_in": '"{node} thanks" as "kind=recv message=Done"',
    "finish_out": '"{node} reports" as "kind=send action=finish"',
    "moves": '"{node} does {k} a job" as "kind={k} message=Job"',
    "boss_out": '"boss posts {m}" as "node=Boss kind=send message={m}"',
    "out": '"{node} sends {m} to {q}" as "kind=send message={m} peer={q}"',
    "got": '"{node} got {m} from {q}" as "kind=recv message={m} peer={q}"',
    "mode": '"{node} is {mode}" as "observes=true vars.mode={mode}"',
    "rests_in": '"{node} rests while {mode}" as "action=rest observes=true vars.mode={mode}"',
    "served": '"{node} sees it served" as "observes=true vars.served=true"',
    "dies": '"{node} dies" as "action=crash"',
    "notices": '"{node} notices" as "action=notice"',
    "wins": '"{node} wins" as "kind=send message=Coordinator peer=*"',
    "hears": '"{node} hears {q}" as "kind=recv message=Coordinator peer={q}"',
    "follows": '"{node} follows {q}" as "observes=true vars.leader={q}"',
    "prepares": '"{node} prepares" as "kind=send message=Prepare peer=*"',
    "votes": '"{node} votes {yes}" as "kind=send message=Vote args.yes={yes}"',
    "commits": '"{node} commits" as "kind=send message=Decide peer=* args.commit=true"',
    "granted": '"{node} has it" as "kind=recv message=Grant"',
    "becomes": '"{node} becomes {state}" as "vars.state={state}"',
    "tells": '"{node} tells {yes}" as "kind=send message=News peer=* args.yes={yes}"',
    "news": '"{node} news" as "kind=send message=News"',
    "wants": '"{node} wants" as "action=request"',
    "enters": '"{node} enters" as "action=enter"',
    "leaves": '"{node} leaves" as "action=leave"',
    "holds": '"{node} holds {it}" as "lock=L hold={it}"',
    "locks": '"{node} locks" as "lock=L hold=true"',
    "unlocks": '"{node} unlocks" as "lock=L hold=false"',
}
BULLY, RICART_AGRAWALA = ((SPECS / f"{name}.dsc").read_text("utf-8") for name in ("bully", "ricart_agrawala"))
SPLIT = "1 notices; 1 wins; 1 follows 1; 0 follows 1; 2 notices; 2 wins; 0 follows %d; 1 follows %d; 2 follows 2"
ROUND_OF_1 = "1 notices; 1 wins; 0 hears 1; 2 hears 1"
ROUND_OF_2 = "2 notices; 2 wins; 0 hears 2; 1 hears 2"
UNHEARD = "1 sends Election to 2; 1 sends Coordinator to 0; 0 got Coordinator from 1; 2 follows 2; 1 follows 1"
VOTES = "Voter[0] sends Vote to Chair; Voter[1] sends Vote to Chair"
GRANTED = "0 sends Request to 1; 1 got Request from 0; 1 sends Reply to 0; 0 got Reply from 1"


@pytest.fixture
def verify(tmp_path):
    def run(events, log, spec=JOBS, *, finished=True, **options):
        (tmp_path / "run.log").write_text(log.replace("; ", "\n") + "\n", "utf-8")
        if events:
            options["rules"] = tmp_path / "events.dsc"
            lines = (f"optional event {name} = {EVENTS[name]}\n" for name in events.split())
            options["rules"].write_text("".join(lines), "utf-8")
        if spec:
            options["spec"] = tmp_path / "spec.dsc"
            options["spec"].write_text(spec, "utf-8")
        return dscheck.verify(tmp_path / "run.log", order="total", finished=finished, **options)

    return run


def conformance(report):
    return next(one for one in report.traces[0].findings if one.check == "conformance")


WORKER = {"hidden": ["on Job", "finish"]}
TWO = {"spec": RICART_AGRAWALA, "constants": {"N": 2}}
RING, LOCK, REPLICAS = (
    {**TWO, "spec": (SPECS / f"{name}.dsc").read_text("utf-8")}
    for name in ("chang_roberts", "centralized_lock", "primary_backup")
)


def delivered(messages):
    """Return the lines of some messages, each given as its sender, its kind and its receiver."""
    parts = map(str.split, messages.split(", "))
    return "; ".join(f"{p} sends {kind} to {q}; {q} got {kind} from {p}" for p, kind, q in parts)


ELECTED = delivered("1 Elect 0, 0 Elect 1, 1 Elected 0, 0 Elected 1")
WRITTEN = delivered("Client Operation 0, 0 Update 1, 1 Ack 0, 0 Done Client")
QUEUED = (
    "client0 sends Request to Server; client1 sends Request to Server; Server sends Grant to client0; "
    "client0 sends Release to Server"
)
SERVED_BY_1 = delivered("Client Operation 1, 1 Done Client")
CALLS_0, CALLS_1 = (delivered(f"Client Operation {number}") for number in range(2))
COLLECTING = {"spec": (SPECS / "ring_election.dsc").read_text("utf-8"), "constants": {"N": 3}}
FIRST_LAP = "0 sends Election to 1; 1 sends Election to 2; 2 sends Election to 0; 0 sends Coordinator to 1"
TAKES_TURNS = (
    "client0 sends Request to Server; Server sends Grant to client0; client0 has it; client1 sends Request to Server; "
    "client0 sends Release to Server; Server sends Grant to client1; client1 has it; client1 sends Release to Server"
)
TORN = {
    "spec": JOBS.replace("of Worker\n", "of Worker\n    torn\n").replace(
        "= busy\n", "= busy\n        send Done to Boss\n"
    ),
    "hidden": ["on Job"],
}
ECHO = """
protocol Echo
message Job, Done
process Boss:
    var asked: 0..2 = 0
    action ask when asked < 2:
        asked += 1
        send Job to Worker
    on Done: pass
process Worker:
    var served: 0..2 = 0
    on Job:
        served += 1
        send Done to Boss
final: Worker.served == Boss.asked
"""
UNANSWERED = "node=Boss kind=send message=Job; node=Worker kind=send message=Done; node=Boss kind=send message=Job"
SETTLED = {
    "live winner": ("out got dies", f"{ELECTED}; 0 dies", RING),
    "answered operations": ("out got", f"{WRITTEN}; {WRITTEN}", REPLICAS),
    "only sends": ("out", f"{QUEUED}; Server sends Grant to client1; client1 sends Release to Server", LOCK),
    "only sections": ("enters leaves", "0 enters; 0 leaves; 1 enters; 1 leaves", TWO | {"hidden": ["request"]}),
    "unrecorded steps": ("asks", "Boss asks", {}),
    "recorded steps": ("asks job_in finishes", "Boss asks; Worker takes; Worker finishes", {}),
    "hidden action": ("asks finishes", "Boss asks", {"hidden": ["finish"]}),
    "ignored message": ("out", "Boss sends Job to Worker", {"ignored": ["Done"]}),
    "declaration of another process": ("boss_out", "boss posts Job", {}),
    "declared crash": ("asks finishes dies", "Boss asks; Worker dies", {}),
    "server without a log": ("asks done_in", "Boss asks; Boss thanks", WORKER),
    "observed end": ("asks mode", "Boss asks; Worker is over", WORKER),
    "hidden without declarations": ("", "node=Boss action=ask", WORKER),
    "all votes": ("out got", f"{VOTES}; Chair got Vote from Voter[0]; Chair got Vote from Voter[1]", {"spec": QUORUM}),
    "unrecorded votes": ("out", VOTES, {"spec": QUORUM}),
    "one leader": ("notices wins follows", SPLIT % (2, 2), {"spec": BULLY}),
    "race at start-up": ("notices wins hears", f"{ROUND_OF_1}; {ROUND_OF_2}", {"spec": BULLY}),
    "lock released": ("out got holds", f"{GRANTED}; 0 holds true; 0 holds false", TWO),
}
STUCK = {
    "dead winner": ("out got dies", f"{ELECTED}; 1 dies", RING),
    "dropped operation": ("out got", f"{WRITTEN}; {delivered('Client Operation 0')}", REPLICAS),
    "only sends": ("out", QUEUED, LOCK),
    "only sections": ("wants enters leaves", "0 wants; 1 wants; 0 enters; 0 leaves", TWO),
    "declared action": ("asks finishes", "Boss asks", {}),
    "any action": default("does job_in", "Boss does ask; Worker takes", {}),
    "declared delivery": default("asks job_in", "Boss asks", {}),
    "declared send": default("asks done_out", "Boss asks", {}),
    "send whose delivery is declared": default("asks done_in", "Boss asks", {}),
    "send that is named after its step": default("asks finish_out", "Boss asks", {"hidden": ["finish"]}),
    "either direction": default("asks moves", "Boss asks", {}),
    "declared hold": default("asks holds", "Boss asks", {}),
    "declared halves of a hold": default("asks locks unlocks", "Boss asks", {}),
    "hidden crash within a step": default("asks finishes rests", "Boss asks; Boss rests", TORN),
    "unlogged reply among sends": default("", UNANSWERED, {"spec": ECHO, "sends_only": True}),
    "any message": ("out", "Boss sends Job to Worker", {}),
    "message never sent": default("asks job_out", "Boss asks", {}),
    "unfair action": default("asks", "Boss asks", {"spec": JOBS.replace("fair ", "")}),
    "violation after the end": default("asks", "Boss asks", {"spec": JOBS + "invariant lazy: Worker.mode != busy\n"}),
    "hidden crash": default("asks finishes rests", "Boss asks; Boss rests", {"hidden": ["crash"]}),
    "hidden send before the end": default("asks done_out rests", "Boss asks; Boss rests", WORKER),
    "observed in a step": default("asks rests_in", "Boss asks", {}),
    "observed variable": ("asks mode", "Worker is idle; Boss asks", {}),
    "observed on the way": default("asks mode", "Worker is idle; Boss asks", {"spec": SERVED}),
    "observed before the end": default("asks mode rests", "Boss asks; Worker is busy; Boss rests", WORKER),
    "no declarations": default("", "node=Boss action=ask", {}),
    "one vote": default("out got", f"{VOTES}; Chair got Vote from Voter[0]", {"spec": QUORUM}),
    "no vote": default("out got", VOTES, {"spec": QUORUM}),
    "two leaders": ("notices wins follows", SPLIT % (1, 1), {"spec": BULLY}),
    "announcement to lower nodes": ("out got follows", UNHEARD, {"spec": BULLY}),
    "lower leader": ("notices wins hears", f"{ROUND_OF_2}; {ROUND_OF_1}", {"spec": BULLY}),
    "dead leader": ("dies out", "Node[2] dies", {"spec": BULLY}),
    "never enters": ("out got does", GRANTED, TWO),
    "lock never released": default("out got holds", f"{GRANTED}; 0 holds true", TWO),
    "lock never taken again": ("out got holds", f"{GRANTED}; 0 holds true; 0 holds false; {GRANTED}", TWO),
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("events", "log", "options"), SETTLED.values(), ids=SETTLED)
def test_run_that_settles_is_accepted_without_a_note(verify, events, log, options):
    assert conformance(report := verify(events, log, **options)).outcome == "accepted", str(report)
    assert "--finished" not in str(verify(events, log, finished=False, **options))


@pytest.mark.sampled(4)
@pytest.mark.parametrize(("events", "log", "options"), tiered(STUCK.values()), ids=STUCK)
def test_stuck_run_is_rejected_if_finished(verify, events, log, options):
    finding = conformance(verify(events, log, **options))
    assert (finding.outcome, finding.kind) == ("rejected", "stuck"), finding.reason


@pytest.mark.sampled(6)
@pytest.mark.second_tier
@pytest.mark.parametrize(("events", "log", "options"), STUCK.values(), ids=STUCK)
def test_stuck_run_is_accepted_with_a_note_unless_finished(verify, events, log, options):
    stopped = conformance(verify(events, log, finished=False, **options))
    assert stopped.outcome == "accepted", stopped.reason
    assert "--finished" in stopped.reason or "holds" in events or "locks" in events


WAITS = """
protocol Waits
process P:
    var mode: idle | waiting = idle
    action request: mode = waiting
    action rest: pass
final: P.mode == idle
"""
CLOSING = JOBS.replace(
    "    on Done:", "    var shut: bool = false\n    fair action close when not shut: shut = true\n    on Done:"
)
ASKS_BY_MESSAGE = WAITS.replace("process P:", "message Ask\nprocess Q:\n    on Ask: pass\nprocess P:").replace(
    "request: mode = waiting", "request:\n        mode = waiting\n        send Ask to Q"
)
UNSEEN_WAITS = {
    "undeclared message": ("rests", "P rests", {"spec": ASKS_BY_MESSAGE}, "unknown"),
    "hold that cannot be the message": ("rests holds", "P rests", {"spec": ASKS_BY_MESSAGE}, "unknown"),
    "undeclared request": ("rests", "P rests", {"spec": WAITS}, "unknown"),
    "declared request": ("rests wants", "P rests", {"spec": WAITS}, "accepted"),
    "observed request": ("rests mode", "P rests", {"spec": WAITS}, "accepted"),
    "hidden request": ("rests", "P rests", {"spec": WAITS, "hidden": ["request"]}, "accepted"),
    "step left at the only log": ("asks", "Boss asks", {"spec": CLOSING}, "unknown"),
    "step left beside the waiting node": ("asks job_in", "Boss asks; Worker takes", {"spec": CLOSING}, "accepted"),
    "periodic step": ("asks", "Boss asks", {"spec": JOBS.replace("action rest", "fair action rest")}, "accepted"),
}


@pytest.mark.parametrize(("events", "log", "options", "outcome"), UNSEEN_WAITS.values(), ids=UNSEEN_WAITS)
def test_wait_that_would_leave_no_line_is_unknown(verify, events, log, options, outcome):
    finding = conformance(verify(events, log, **options))
    assert finding.outcome == outcome, finding.reason
    assert ("cannot see" in finding.reason) == (outcome == "unknown")


ENDS = {
    "first operation dropped": ("out got", CALLS_0, REPLICAS, "rejected"),
    "first operation only sent": ("out", "Client sends Operation to 0", REPLICAS, "rejected"),
    "dropped before an answered one": ("out got", f"{CALLS_0}; {WRITTEN}", REPLICAS, "rejected"),
    "dropped among sends": ("out", f"{WRITTEN}; {CALLS_0}", REPLICAS, "rejected"),
    "answered among sends": ("out", f"{WRITTEN}; {WRITTEN}", REPLICAS, "accepted"),
    "nobody takes over": ("out got dies", f"{WRITTEN}; 0 dies; {CALLS_1}", REPLICAS, "rejected"),
    "successor drops one": ("out got dies", f"0 dies; {SERVED_BY_1}; {CALLS_1}; {SERVED_BY_1}", REPLICAS, "rejected"),
    "retry during a failover": ("out got dies", f"{WRITTEN}; 0 dies; {CALLS_1}; {SERVED_BY_1}", REPLICAS, "accepted"),
    "backup ignores a call": ("out got dies", f"{CALLS_1}; {WRITTEN}; 0 dies", REPLICAS, "accepted"),
    "announcement stops": ("out", FIRST_LAP, COLLECTING, "rejected"),
    "second lap": ("out", f"{FIRST_LAP}; 1 sends Coordinator to 2; 2 sends Coordinator to 0", COLLECTING, "accepted"),
    "only clients log deliveries": ("out granted", TAKES_TURNS, LOCK, "accepted"),
    "reported leader": ("follows dies", "0 follows 2; 2 dies; 1 follows 1; 0 follows 1", {"spec": BULLY}, "accepted"),
    "reported split": ("follows dies", "2 follows 2; 1 follows 1; 0 follows 1", {"spec": BULLY}, "rejected"),
    "missing report": ("follows dies", "2 dies; 1 follows 1", {"spec": BULLY}, "rejected"),
}


@pytest.mark.sampled(6)
@pytest.mark.second_tier
@pytest.mark.parametrize(("events", "log", "options", "outcome"), ENDS.values(), ids=ENDS)
def test_end_of_a_course_program(verify, events, log, options, outcome):
    finding = conformance(verify(events, log, **options))
    assert (finding.outcome, finding.kind == "stuck") == (outcome, outcome == "rejected"), finding.reason


@pytest.mark.second_tier
def test_rejection_names_the_option_for_a_delivery_without_a_line(verify):
    log = "Boss sends Job to Worker; Worker got Job from Boss; Worker sends Done to Boss"
    assert "--ignore 'recv Done'" in conformance(verify("out got", log, SERVED)).reason
    assert verify("out got", log, SERVED, ignored=["recv Done"]).ok


def test_report_before_the_last_event_of_a_node_proves_no_bad_end(verify, monkeypatch):
    monkeypatch.setattr(check, "_STATES_BEFORE_PROOF", 0)
    spec = JOBS.replace("    on Job:", "    action nap:\n        mode = mode\n\n    on Job:")
    assert verify("mode does", "Boss does ask; Worker is idle; Worker does nap", spec, **WORKER).ok


@pytest.mark.second_tier
@pytest.mark.parametrize(("events", "outcome"), [("prepares commits becomes", "unknown"), ("becomes", "accepted")])
def test_declared_sends_of_a_node_without_events_are_not_invented(verify, events, outcome):
    log = "rm0 votes true; rm1 votes true; rm0 becomes committed"
    spec = (SPECS / "two_phase_commit.dsc").read_text("utf-8")
    assert verify(f"votes {events}", log, spec, finished=False).outcome == outcome


def test_declared_send_of_a_worker_without_events_is_not_invented(verify):
    log = "Boss asks; Boss sees it served"
    assert verify("asks done_out served", log, finished=False).outcome == "unknown"


@pytest.mark.parametrize(("values", "recorded"), [("Node", "Node[1]"), ("Colour", "green")])
def test_argument_with_two_types_leaves_a_stuck_run_rejected(verify, values, recorded):
    spec = f"""
protocol Names
type Colour = red | green
process Node[2]:
    var level: 0..3 = 0
    var picked: {values}? = none
    action pick(x in {values}):
        picked = x
    action lift(x in 0..3):
        level = x
final: forall p in Node: p.level == 1
"""
    finding = conformance(verify("", f"node=Node[0] action=pick args.x={recorded}", spec))
    assert (finding.outcome, finding.kind) == ("rejected", "stuck"), finding.reason


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("events", "log", "options"),
    [
        ("out", f"{QUEUED}; Server sends Grant to client0", LOCK),
        ("out granted", TAKES_TURNS.replace("client0 sends Release to Server; ", ""), LOCK),
        ("enters leaves", "0 enters; 1 enters; 0 leaves; 1 leaves", TWO),
    ],
)
def test_unseen_deliveries_excuse_no_wrong_step(verify, events, log, options):
    assert verify(events, log, finished=False, **options).outcome == "rejected"


@pytest.mark.second_tier
def test_hold_lines_that_match_no_steps_do_not_prove_a_deadlock(verify):
    waiting = f"{GRANTED}; 0 holds true; {delivered('1 Request 0')}; 0 sends Reply to 1; 0 holds false"
    assert verify("out got holds", waiting, **TWO).outcome == "rejected"
    served = f"{waiting}; 1 got Reply from 0; 1 holds true; 1 holds false"
    assert verify("out got holds", served, **TWO).outcome != "rejected"
    alone = verify("wants holds", "client0 wants; client0 holds true; client0 holds false", **LOCK)
    assert conformance(alone).outcome == "unknown"


@pytest.mark.second_tier
def test_log_cut_before_a_late_send_keeps_its_earlier_answers(verify):
    asked = delivered("1 Election 2")
    log = f"{asked}; {asked}; {delivered('2 Answer 1, 2 Answer 1')}; {asked}; 1 got Answer from 2"
    assert verify("out got", log, BULLY, finished=False).ok
    assert verify("out got", f"{log}; 1 got Answer from 2", BULLY, finished=False).outcome == "rejected"


def test_rejection_marks_the_waiting_node_and_names_the_crash_that_would_accept(verify):
    finding = conformance(verify("asks job_in finishes", "Boss asks; Worker takes"))
    assert finding.data["nodes"] == ["Worker"]
    assert "`finish`" in finding.data["open"][0]
    assert [finding.diagram.lanes[one.lane] for one in finding.diagram.events if one.guilty] == ["Worker"]
    assert "stuck" in finding.diagram.title
    assert "action=crash" in finding.reason


@pytest.mark.second_tier
@pytest.mark.parametrize("options", [{}, {"sends_only": True}])
def test_log_that_ends_before_a_send_is_rejected_although_final_holds(verify, options):
    spec = JOBS.replace(" when not asked", "").replace("up(Worker) implies Worker.mode == over", "Boss.asked")
    log = "Boss asks; Boss sends Job to Worker"
    assert verify("asks out", log, spec, **options).ok
    assert verify("asks out", f"{log}; Boss asks", spec, **options).outcome == "rejected"
    ended = f"{log}; Worker takes; Boss asks"
    assert verify("asks out job_in", ended, spec, **options).outcome == "rejected"


@pytest.mark.second_tier
def test_log_without_declarations_must_end_as_a_program_does(verify):
    assert verify("", "node=Node[0] action=crash", BULLY).ok
    assert verify("", "node=Node[2] action=crash", BULLY).outcome == "rejected"


@pytest.mark.parametrize("final", ["", "final: true"])
def test_spec_without_a_condition_is_unknown(verify, final):
    assert conformance(verify("asks", "Boss asks", JOBS.partition("final")[0] + final)).kind == "no final"


def test_check_without_deadlocks_keeps_final(verify):
    spec = JOBS + "check quick: deadlock = false expect holds\n"
    assert verify("asks finishes", "Boss asks", spec, check="quick").outcome == "rejected"


def test_end_that_no_check_examines_is_unknown(verify):
    log = "a holds true; a holds false; b holds true"
    assert verify("holds", log, None, finished=False).ok
    assert verify("holds", log, None).outcome == "unknown"


def test_trace_with_gaps_does_not_pass(verify):
    log = '{"format": "dscheck-trace/1", "gaps": true}; {"node": "Boss", "action": "ask"}'
    assert verify("", log, finished=False).ok
    assert not verify("", log).ok


def test_limit_is_unknown_and_prints_no_note(verify, monkeypatch):
    for name in ("_FOR_VERDICT", "_FOR_NOTE"):
        monkeypatch.setattr(check, name, check._Limits(settling=1, local=0))
    assert verify("asks finishes", "Boss asks").outcome == "unknown"
    stopped = verify("asks finishes", "Boss asks", finished=False)
    assert stopped.ok
    assert "--finished" not in str(stopped)


@pytest.mark.second_tier
@pytest.mark.parametrize("program", [Bully, PrimaryBackup])
def test_undeclared_kill_is_rejected_with_the_remedy(program, tmp_path):
    log, rules = program(seed=1, rounds=6).write(tmp_path)
    report = dscheck.verify(log, SPECS / f"{program.spec}.dsc", rules=rules, constants={"N": 5}, finished=True)
    assert report.outcome == "rejected"
    assert "action=crash" in str(report)


@pytest.mark.second_tier
@pytest.mark.parametrize(("vote", "outcome"), [("true", "accepted"), ("false", "rejected")])
def test_multicast_to_everyone_matches_no_step_that_skips_it(verify, vote, outcome):
    log = f"Coordinator prepares; rm0 votes true; rm1 votes {vote}; Coordinator commits"
    spec = (SPECS / "two_phase_commit.dsc").read_text("utf-8")
    assert verify("prepares votes commits", log, spec, finished=False).outcome == outcome


@pytest.mark.parametrize(("receivers", "outcome"), [("others", "rejected"), ("waiting", "accepted")])
def test_conditional_multicast_reaches_nobody_only_if_its_set_may_be_empty(verify, receivers, outcome):
    spec = f"""
protocol Announce
message Coordinator
process Node[2]:
    var waiting: set[Node] = {{}}
    action announce:
        if len({receivers}) == 0:
            send Coordinator to {receivers}
    on Coordinator from q:
        waiting += {{q}}
"""
    assert verify("wins", "0 wins; 1 wins", spec, finished=False).outcome == outcome


NEWS = """
protocol Gossip
message News(yes: bool)
process Node[2]:
    var waiting: set[Node] = {}
    var won: bool = false
    var begun: bool = false
    action ask when not begun:
        begun = true
        BODY
    action rest:
        begun = true
    on News(yes) from q:
        waiting += {q}, won = yes
"""
TO_NOBODY = "send News(true) to waiting"


def gossip(body):
    """Return the spec with the statements of `ask`. A colon opens a block."""
    lines = body.replace("; ", "\n        ").split(": ")
    indented = (" " * (8 + 4 * depth) + line for depth, line in enumerate(lines))
    return NEWS.replace("        BODY", ":\n".join(indented))


@pytest.mark.parametrize(
    ("body", "outcome"),
    tiered(
        [
            (f"if not won: {TO_NOBODY}", "accepted"),
            (f"if won: {TO_NOBODY}", "rejected"),
            default("send News(won) to waiting", "rejected"),
            ("for q in waiting: send News(q != self) to q", "accepted"),
            default("for q in waiting: send News(won) to q", "rejected"),
            ("if won: for q in others: send News(true) to q", "rejected"),
            ("for q in others: if q in waiting: send News(true) to q", "accepted"),
            default("for q in others: if won: send News(true) to q", "rejected"),
            default("for q in others: if q != self and won: send News(true) to q", "rejected"),
            ("for q in waiting: if 2 / len(waiting) > 0: send News(true) to q", "accepted"),
        ]
    ),
)
def test_multicast_to_nobody_matches_only_a_step_that_executes_it(verify, body, outcome):
    assert verify("tells", "0 tells true; 1 tells true", gossip(body), finished=False).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "outcome"),
    tiered(
        [
            ("0 tells true", "accepted"),
            ("1 asks; 1 sends Job to 0; 0 got Job from 1; 0 tells true", "accepted"),
            ("0 tells true; 0 tells true", "rejected"),
            default("0 rests; 0 tells true", "rejected"),
            default("0 news; 1 tells true", "rejected"),
            ("0 tells true; 1 got News from 0", "rejected"),
        ]
    ),
)
def test_multicast_to_nobody_may_be_the_last_line_of_its_step(verify, lines, outcome):
    spec = gossip(f"send Job to others; {TO_NOBODY}") + "    on Job:\n        won = true\nmessage Job\n"
    log = f"0 asks; 0 sends Job to 1; {lines}"
    assert verify("asks rests tells news out got", log, spec, finished=False).outcome == outcome
