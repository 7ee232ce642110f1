"""A slow program is not a faulty one, but a settled violation needs no wait. The logs are written by hand."""

from itertools import count

import pytest

from dscheck.fault_injection.judging.advice import late_line, notes_on_log
from dscheck.fault_injection.messages import VerifyRequest, Violation
from dscheck.fault_injection.output.own_lines import WORKLOAD_ENDS
from dscheck.run_results.runs import RunOutcome
from tests.support.fixtures.run_files import RULES
from tests.support.fixtures.scripted_runs import ScriptedRun
from tests.support.fixtures.tiered_cases import default, tiered

ACCEPTED, FAILED, UNKNOWN = RunOutcome.ACCEPTED, RunOutcome.FAILED, RunOutcome.UNKNOWN
ASKED = ["asks for 1", "asks for 2", "asks for 3"]
# Its report begins with `started`, although it blames the request.
SINCE_START = RULES.replace("forall a in asks:", "forall a in asks: forall s in started: s -> a implies")
LAST_VIEW = RULES + (
    'event view = "follows {leader}"\n'
    "rule settled: forall v in view: next(v, view, node) != {} or v.leader == 9 or cut_short(v, GRACE, stopped)\n"
)


def verdict_of(folder, stages, rules=RULES, **facts):
    """Node 1 prints a line each second. The run is verified after each stage."""
    seconds = count()
    stages = [["node 1 starts up", *stages[0]], *stages[1:]]
    timed = [[f"{next(seconds)} 1 {text}" for text in stage] for stage in stages]
    return ScriptedRun(folder, rules).verdict(timed, **facts)


BUSY_RUNS = {
    "in order": default([ASKED, ["gets 1"], ["gets 2", "gets 3"]], {}, ACCEPTED),
    "oldest last": ([ASKED, ["gets 3"], ["gets 2", "gets 1"]], {}, ACCEPTED),
    "same start": ([ASKED, ["gets 1", "asks for 4"], ["gets 2", "gets 3", "gets 4"]], {"rules": SINCE_START}, ACCEPTED),
    "always behind": default([ASKED, ["gets 1", "asks for 4"]], {"is_overdue": True}, UNKNOWN),
    "starved": default([ASKED, ["gets 2", "gets 3"], ["asks for 4", "gets 4"]], {}, FAILED),
    "unsafe, without a wait": default([["goes wrong"]], {}, FAILED),
    "repeats a wrong view": default([["follows 2"], ["follows 2"]], {"rules": LAST_VIEW, "is_overdue": True}, FAILED),
    "still changes its view": default(
        [["follows 2"], ["follows 3", "follows 2"]], {"rules": LAST_VIEW, "is_overdue": True}, UNKNOWN
    ),
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("stages", "facts", "outcome"), tiered(BUSY_RUNS.values()), ids=BUSY_RUNS)
def test_busy_run_is_rejected_only_without_headway(tmp_path, stages, facts, outcome):
    assert verdict_of(tmp_path, stages, **facts).outcome is outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("line", "is_noted"), [("asks for 1", True), ("goes wrong", False)])
@pytest.mark.parametrize("facts", [{"is_at_rest": True}, {"is_at_rest": False}, {"may_wait": False}], ids=str)
def test_rejection_for_a_missing_line_says_how_long_it_was_awaited(tmp_path, line, is_noted, facts):
    verdict = verdict_of(tmp_path, [[line, "works"], []], waited_seconds=12.5, **facts)
    assert verdict.outcome is FAILED
    assert ["12.5 s" in note and "`rest`" in note for note in verdict.notes] == [True] * is_noted


def test_latest_work_is_not_excused_at_rest(tmp_path):
    rules = RULES.replace("1ms", "1500ms")
    assert verdict_of(tmp_path, [["works", "asks for 1"], []], rules, is_at_rest=True).outcome is FAILED


def test_acceptance_does_not_advise_a_refused_option(tmp_path):
    verdict = verdict_of(tmp_path, [["works", "asks for 1"]], RULES.replace("1ms", "1500ms"))
    assert verdict.outcome is ACCEPTED
    assert verdict.warnings
    assert "--finished" not in " ".join((*verdict.warnings, *verdict.assumptions))


@pytest.mark.parametrize(("end", "violated"), [(9, ["sound"]), (2, [])])
def test_only_irreparable_violations_in_the_settled_part_end_a_run_early(tmp_path, end, violated):
    run = ScriptedRun(tmp_path, RULES.replace(" or cut_short(a, GRACE, stopped)", "").replace("const GRACE = 1ms", ""))
    run.add("2 1 goes wrong", "0 1 asks for 1", "0 1 works")
    verification = run.verify(VerifyRequest(is_ongoing=True, prefix=run.log.prefix(end * 10**6)))
    assert [violation.rule for violation in verification.violations] == violated


TWO_LEADERS = ["0 1 role=leader term=1", "1 2 role=leader term=1"]
SHARDS = ["2 1 role=leader term=2 shard=a", "3 2 role=leader term=2 shard=b"]
STALE_READ = [
    "0 1 kind=invoke f=write value=1",
    "1 1 kind=ok f=write value=1",
    "2 1 kind=invoke f=write value=2",
    "3 1 kind=ok f=write value=2",
    "4 2 kind=invoke f=read",
    "5 2 kind=ok f=read value=1",
]
WINS = 'event wins = "{node} wins {term}" as "role=leader term={term}"\n'
WINS_SHARD = 'optional event shard = "{node} gets {shard} in {term}" as "role=leader term={term} group={shard}"\n'
TWO_WINNERS = ["0 1 1 wins 1", "1 2 2 wins 1"]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "keys", "ends_run"),
    [
        (TWO_LEADERS, {"verify": "--checks single-leader"}, False),
        ([*SHARDS, "4 2 role=leader term=2 shard=a"], {"verify": "--checks single-leader"}, True),
        (TWO_WINNERS, {"rules": WINS}, True),
        (TWO_WINNERS, {"rules": WINS + WINS_SHARD}, False),
        (TWO_WINNERS, {"rules": WINS, "nodes": dict.fromkeys(["1", "2", "db-1"], "true")}, False),
        (STALE_READ, {"verify": "--checks linearizability"}, False),
        (STALE_READ, {"verify": "--model register"}, True),
    ],
    ids=["logged", "logged groups", "declared", "some with a group", "services", "detected model", "stated model"],
)
def test_rejection_that_rests_on_a_guess_awaits_the_end(tmp_path, lines, keys, ends_run):
    run = ScriptedRun(tmp_path, **keys)
    run.add(*lines)
    assert bool(run.verify(VerifyRequest(is_ongoing=True)).violations) == ends_run
    assert run.verify(VerifyRequest()).violations


def test_undelivered_message_does_not_end_a_run_early(tmp_path):
    run = ScriptedRun(tmp_path, verify="--delivery lossless")
    run.add("0 1 kind=send msg=a peer=2", "1 2 kind=recv msg=a peer=1", "2 1 kind=send msg=b peer=2", "3 2 idle")
    assert not run.verify(VerifyRequest(is_ongoing=True)).violations
    assert [violation.is_irreparable for violation in run.verify(VerifyRequest()).violations] == [False]


@pytest.mark.parametrize(("name", "second", "advice"), [("c", 9, [WORKLOAD_ENDS]), ("c", 1, []), ("1", 9, ["finally"])])
def test_last_request_of_a_killed_client_is_explained(tmp_path, name, second, advice):
    run = ScriptedRun(tmp_path, clients={"c": "c"}, progress="works", rest="2s")
    run.add(f"{second} {name} asks for 1", f"10 dscheck {WORKLOAD_ENDS}")
    notes = notes_on_log(run.config, run.log.lines(), [Violation("served", 2, lacks_line=True)])
    assert all(word in note for word, note in zip(advice, notes, strict=True))
    assert not list(
        notes_on_log(run.config, run.log.lines(), [Violation("served", 2, lacks_line=True)], has_stalled=True)
    )


@pytest.mark.parametrize(
    ("text", "is_noted"),
    [("gets 1gets 2", True), ("gets 1asks for 2", True), ("gets 1tick 7", True), ("Choice: gets 1", False)],
)
def test_empty_line_is_suspected_only_after_two_messages(tmp_path, text, is_noted):
    run = ScriptedRun(tmp_path)
    run.add("1 1 tick 5", f"2 1 {text}", "2 1 ")
    assert bool(list(notes_on_log(run.config, run.log.lines(), [Violation("sound", 3)]))) is is_noted


@pytest.mark.parametrize(("later", "number"), [("0.001 c works", 3), ("1 c works", None), ("0.001 py works", None)])
def test_only_a_close_line_of_a_program_that_may_buffer_can_be_late(tmp_path, later, number):
    run = ScriptedRun(tmp_path, nodes={"1": "./a.out", "c": "./a.out", "py": "python3 node.py"})
    run.add("0 1 goes wrong", later)
    assert late_line(run.config, run.log.lines(), Violation("sound", moment=2)) == number
