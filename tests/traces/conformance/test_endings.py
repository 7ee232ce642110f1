"""`--finished` on small logs. Each rejection has a twin that differs in one line or one declaration."""

import pytest

import dscheck
from dscheck.traces.conformance.endings import check
from tests.support.fixtures.conformance_inputs import SPECS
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
    "boss_out": '"boss posts {m}" as "node=Boss kind=send message={m}"',
    "out": '"{node} sends {m} to {q}" as "kind=send message={m} peer={q}"',
    "got": '"{node} got {m} from {q}" as "kind=recv message={m} peer={q}"',
    "mode": '"{node} is {mode}" as "observes=true vars.mode={mode}"',
    "dies": '"{node} dies" as "action=crash"',
    "notices": '"{node} notices" as "action=notice"',
    "wins": '"{node} wins" as "kind=send message=Coordinator peer=*"',
    "hears": '"{node} hears {q}" as "kind=recv message=Coordinator peer={q}"',
    "follows": '"{node} follows {q}" as "observes=true vars.leader={q}"',
    "prepares": '"{node} prepares" as "kind=send message=Prepare peer=*"',
    "votes": '"{node} votes {yes}" as "kind=send message=Vote args.yes={yes}"',
    "commits": '"{node} commits" as "kind=send message=Decide peer=* args.commit=true"',
    "wants": '"{node} wants" as "action=request"',
    "enters": '"{node} enters" as "action=enter"',
    "leaves": '"{node} leaves" as "action=leave"',
    "holds": '"{node} holds {it}" as "lock=L hold={it}"',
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
SETTLED = {
    "live winner": ("out got dies", f"{ELECTED}; 0 dies", RING),
    "answered operations": ("out got", f"{WRITTEN}; {WRITTEN}", REPLICAS),
    "only sends": ("out", f"{QUEUED}; Server sends Grant to client1; client1 sends Release to Server", LOCK),
    "only sections": ("enters leaves", "0 enters; 0 leaves; 1 enters; 1 leaves", TWO),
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
    "any action": ("does job_in", "Boss does ask; Worker takes", {}),
    "declared delivery": ("asks job_in", "Boss asks", {}),
    "declared send": ("asks done_out", "Boss asks", {}),
    "send whose delivery is declared": ("asks done_in", "Boss asks", {}),
    "any message": ("out", "Boss sends Job to Worker", {}),
    "message never sent": ("asks job_out", "Boss asks", {}),
    "unfair action": ("asks", "Boss asks", {"spec": JOBS.replace("fair ", "")}),
    "violation after the end": ("asks", "Boss asks", {"spec": JOBS + "invariant lazy: Worker.mode != busy\n"}),
    "hidden crash": ("asks finishes rests", "Boss asks; Boss rests", {"hidden": ["crash"]}),
    "hidden send before the end": ("asks done_out rests", "Boss asks; Boss rests", WORKER),
    "observed variable": ("asks mode", "Worker is idle; Boss asks", {}),
    "observed on the way": ("asks mode", "Worker is idle; Boss asks", {"spec": SERVED}),
    "observed before the end": ("asks mode rests", "Boss asks; Worker is busy; Boss rests", WORKER),
    "no declarations": ("", "node=Boss action=ask", {}),
    "one vote": ("out got", f"{VOTES}; Chair got Vote from Voter[0]", {"spec": QUORUM}),
    "no vote": ("out got", VOTES, {"spec": QUORUM}),
    "two leaders": ("notices wins follows", SPLIT % (1, 1), {"spec": BULLY}),
    "announcement to lower nodes": ("out got follows", UNHEARD, {"spec": BULLY}),
    "lower leader": ("notices wins hears", f"{ROUND_OF_2}; {ROUND_OF_1}", {"spec": BULLY}),
    "dead leader": ("dies out", "Node[2] dies", {"spec": BULLY}),
    "never enters": ("out got does", GRANTED, TWO),
    "lock never released": ("out got holds", f"{GRANTED}; 0 holds true", TWO),
    "lock never taken again": ("out got holds", f"{GRANTED}; 0 holds true; 0 holds false; {GRANTED}", TWO),
}


@pytest.mark.parametrize(("events", "log", "options"), SETTLED.values(), ids=SETTLED)
def test_run_that_settles_is_accepted_without_a_note(verify, events, log, options):
    assert conformance(report := verify(events, log, **options)).outcome == "accepted", str(report)
    assert "--finished" not in str(verify(events, log, finished=False, **options))


@pytest.mark.parametrize(("events", "log", "options"), STUCK.values(), ids=STUCK)
def test_stuck_run_is_rejected_only_if_finished(verify, events, log, options):
    finding = conformance(verify(events, log, **options))
    assert (finding.outcome, finding.kind) == ("rejected", "stuck"), finding.reason
    stopped = conformance(verify(events, log, finished=False, **options))
    assert stopped.outcome == "accepted", stopped.reason
    assert "--finished" in stopped.reason or "holds" in events


@pytest.mark.parametrize(
    ("events", "log", "options"),
    [
        ("out", f"{QUEUED}; Server sends Grant to client0", LOCK),
        ("enters leaves", "0 enters; 1 enters; 0 leaves; 1 leaves", TWO),
    ],
)
def test_unseen_deliveries_excuse_no_wrong_step(verify, events, log, options):
    assert verify(events, log, finished=False, **options).outcome == "rejected"


def test_hold_lines_that_match_no_steps_do_not_prove_a_deadlock(verify):
    waiting = f"{GRANTED}; 0 holds true; {delivered('1 Request 0')}; 0 sends Reply to 1; 0 holds false"
    assert verify("out got holds", waiting, **TWO).outcome == "rejected"
    served = f"{waiting}; 1 got Reply from 0; 1 holds true; 1 holds false"
    assert verify("out got holds", served, **TWO).outcome != "rejected"
    alone = verify("wants holds", "client0 wants; client0 holds true; client0 holds false", **LOCK)
    assert conformance(alone).outcome == "unknown"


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
    assert "action=crash" in finding.reason


@pytest.mark.parametrize("options", [{}, {"sends_only": True}])
def test_log_that_ends_before_a_send_is_rejected_although_final_holds(verify, options):
    spec = JOBS.replace(" when not asked", "").replace("up(Worker) implies Worker.mode == over", "Boss.asked")
    log = "Boss asks; Boss sends Job to Worker"
    assert verify("asks out", log, spec, **options).ok
    assert verify("asks out", f"{log}; Boss asks", spec, **options).outcome == "rejected"
    ended = f"{log}; Worker takes; Boss asks"
    assert verify("asks out job_in", ended, spec, **options).outcome == "rejected"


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
