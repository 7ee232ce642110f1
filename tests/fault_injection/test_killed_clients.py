"""The kill of a client explains only the absence of its own next lines. The logs are written by hand."""

import pytest

from dscheck.fault_injection.judging.killed_clients import KilledClients
from dscheck.fault_injection.messages import Violation
from dscheck.fault_injection.output.own_lines import WORKLOAD_ENDS
from dscheck.run_results.runs import RunOutcome
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.run_files import RULES
from tests.support.fixtures.scripted_runs import ScriptedRun

ACCEPTED, FAILED, UNKNOWN = RunOutcome.ACCEPTED, RunOutcome.FAILED, RunOutcome.UNKNOWN
SERVED = ["1 c asks for 0", "2 c gets 0"]
KILL_SECOND = 30
WITH_EXEMPTION = RULES.replace("cut_short(a, GRACE, stopped)", "(exists e in ends: e.ts - a.ts <= GRACE)")
WITH_EXEMPTION += f'event ends = "{WORKLOAD_ENDS}"\n'
WITH_COPIES = RULES + (
    'optional event copies = "copies {id}"\n'
    "rule copied: forall g in gets: (exists c in copies: c.id == g.id) or cut_short(g, GRACE, stopped)\n"
)


def outcome_of(folder, before, rules=RULES, later=()):
    """Script a run that never rests. `later` has the lines of each longer wait."""
    run = ScriptedRun(folder, rules, clients={"c": "c", "gone": "gone"}, progress="works", rest="2s", patience="10s")
    run.add(*before)
    run.kill_clients(KILL_SECOND, "c")
    return run.verdict([[], *later, []]).outcome


CASES = {
    "in progress": ([*SERVED, "29 c asks for 1", "29 c asks for 2"], RULES, UNKNOWN),
    "slow": ([*SERVED, "25 c asks for 1"], RULES, UNKNOWN),
    "hangs": ([*SERVED, "15 c asks for 1"], RULES, FAILED),
    "lost": ([*SERVED, "25 c asks for 1", "26 c asks for 2", "27 c gets 2"], RULES, FAILED),
    "lost and in progress": ([*SERVED, "5 c asks for 1", "29 c asks for 2"], RULES, FAILED),
    "request of a node": ([*SERVED, "29 c asks for 1", "29 1 asks for 2"], RULES, FAILED),
    "client was not killed": ([*SERVED, "29 gone asks for 1"], RULES, FAILED),
    "answer of a node": (["1 c asks for 0", "2 1 gets 0", "29 c asks for 1"], RULES, FAILED),
    "never answered": (["29 c asks for 1"], RULES, FAILED),
    "also unsafe": ([*SERVED, "29 c goes wrong", "29 c asks for 1"], RULES, FAILED),
    "older than the exemption": ([*SERVED, "29 c asks for 1"], WITH_EXEMPTION, FAILED),
    "not exempt by its rule": ([*SERVED, "29 c asks for 1"], RULES + f'event ends = "{WORKLOAD_ENDS}"\n', FAILED),
    "exempt": ([*SERVED, "30 c asks for 1"], WITH_EXEMPTION, ACCEPTED),
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("lines", "rules", "outcome"), CASES.values(), ids=CASES)
def test_only_an_interrupted_request_is_unknown(tmp_path, lines, rules, outcome):
    assert outcome_of(tmp_path, lines, rules) is outcome


def test_interrupted_request_does_not_end_the_wait_for_a_slow_node(tmp_path):
    lines = [*SERVED, "3 c asks for 1", "4 c gets 1", "29 c asks for 2"]
    later = [["35 1 copies 0"], ["45 1 copies 1"]]
    assert outcome_of(tmp_path, lines, WITH_COPIES, later) is UNKNOWN


LOCK_RULES = (ROOT / "specs/rules/lock_rules.dsc").read_text("utf-8")
_LOCK_LINES = {"asks": "requests the lock", "enters": "takes the lock", "leaves": "releases the lock"}
ROUND = ["1 1 asks", "2 1 enters", "5 1 leaves"]
HELD = ["26 1 asks", "26 1 enters", "27 2 asks"]
EXEMPTING_LOCK_RULES = LOCK_RULES.replace("or is_void(w)", "or is_void(w) or (exists e in ends: e.ts - w.ts <= 6s)")
EXEMPTING_LOCK_RULES += f'event ends = "{WORKLOAD_ENDS}"\n'
RULES_OF_TWO_LOCKS = LOCK_RULES + 'event other = "takes M" as "lock=M hold=true"\n'
HOLDS = {
    "awaits its client": ([*ROUND, *HELD], {}, UNKNOWN),
    "with the advised exemption": (
        [*ROUND, "6 2 asks", "6 2 enters", "7 2 leaves", *HELD],
        {"rules": EXEMPTING_LOCK_RULES},
        ACCEPTED,
    ),
    "holds for too long": ([*ROUND, "9 1 asks", "9 1 enters", "27 2 asks"], {}, FAILED),
    "release served nobody": (["1 2 asks", *ROUND, *HELD[:2]], {}, FAILED),
    "nobody holds it": ([*ROUND, "27 2 asks"], {}, FAILED),
    "holder has crashed": ([*ROUND, *HELD, "28 dscheck killed node 1"], {}, FAILED),
    "holder is no node": ([*ROUND, "26 c asks", "26 c enters", "27 2 asks"], {}, FAILED),
    "two locks": ([*ROUND, "6 2 takes M", *HELD], {"rules": RULES_OF_TWO_LOCKS}, FAILED),
    "holder waits itself": ([*ROUND, *HELD, "28 1 asks"], {}, FAILED),
    "round was completed": ([*ROUND, *HELD], {"finally": "true"}, FAILED),
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("lines", "keys", "outcome"), HOLDS.values(), ids=HOLDS)
def test_lock_that_awaits_a_killed_client_is_unknown(tmp_path, lines, keys, outcome):
    keys = {"rules": LOCK_RULES, "nodes": {"1": "a", "2": "b"}, "clients": {"c": "c"}, "progress": "asks"} | keys
    run = ScriptedRun(tmp_path, rest="2s", **keys)
    for second, name, text in (line.split(" ", 2) for line in lines):
        run.add(
            f"{second} {name} node {name} {_LOCK_LINES[text]}" if text in _LOCK_LINES else f"{second} {name} {text}"
        )
    run.kill_clients(KILL_SECOND, "c")
    verdict = run.verdict([[], []], is_at_rest=True)
    assert verdict.outcome is outcome
    if outcome is UNKNOWN:
        assert "node 1" in verdict.problem
        assert "<= 6s" in verdict.notes[0]


def test_violation_without_a_line_is_not_explained(tmp_path):
    run = ScriptedRun(tmp_path, clients={"c": "c"}, progress="works", rest="2s")
    run.add(*SERVED)
    clients = KilledClients(run.config, run.seen, {"c"}, run.log.lines()[-1])
    assert [clients.may_explain(Violation("r", line, awaited=("gets",)), run.log.lines()) for line in (3, 0)] == [
        True,
        False,
    ]
