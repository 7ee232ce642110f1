"""Vacuity is weighed over the members of a check, and does not depend on how an invariant is spelled."""

import pytest

import dscheck
from dscheck.cli.commands import run

LOCK = """protocol Lock
const N = 2
const GRANTS = true
const FAST = true
message Request, Grant
process Client[N]:
    var st: idle | waiting | cs | error = idle
    action ask when st == idle:
        st = waiting
        send Request to Server
    on Grant:
        if st == idle:
            st = error
        else:
            st = cs
process Server:
    var busy = false
    var queue: set[Client] = {}
    on Request from c:
        if busy:
            queue.add(c)
        else:
            busy = true
            if GRANTS:
                send Grant to c
"""
NO_GRANT = LOCK.replace("if GRANTS:", "if GRANTS and not busy:")
QUEUED = "invariant queued: forall c in Client: c in Server.queue implies Server.busy\n"
MUTEX = "invariant mutex: count(c in Client if c.st == cs) <= 1\n"
ASKED = "invariant asked: Server.busy implies any(c.st != idle for c in Client)\n"
SHORT = "invariant short: len(Server.queue) <= 1\n"
PARTLY_OFF = """invariant p: (Server.busy implies N > len(Server.queue))
    and (FAST and len(Server.queue) == N implies Server.busy)
"""

COMMIT = """protocol Commit
message Vote(yes: bool), Decide(commit: bool)
process Coordinator:
    var yeses: set[Part] = {}
    on Vote(yes) from p:
        if yes:
            yeses.add(p)
            if len(yeses) == QUORUM:
                send Decide(true) to Part
        else:
            send Decide(false) to Part
process Part[2]:
    var st: working | ready | committed | aborted = working
    action vote(yes in bool) when st == working:
        st = ready if yes else aborted
        send Vote(yes) to Coordinator
    on Decide(commit):
        st = committed if commit else aborted
"""


def details_of(report):
    return " ".join(one.detail for check in report.checks for one in check.warnings)


@pytest.mark.parametrize(
    ("text", "settings", "met"),
    [
        (LOCK + QUEUED, "N in 1..2", [True, True]),
        (LOCK + QUEUED, "N in {1}", [None]),
        (LOCK + QUEUED, "N = 1, FAST in {false, true}", [None, None]),
        (LOCK + SHORT, "N in {1, 3}", [True, False]),
        (LOCK + "invariant p: FAST implies N > len(Server.queue)\n", "FAST in {false, true}", [True, True]),
        (NO_GRANT + MUTEX + ASKED, "N in 1..2", [True, None]),
        (LOCK + PARTLY_OFF, "FAST in {false, true}", [True, None]),
    ],
)
def test_a_member_is_in_doubt_only_if_no_other_examines_the_property(text, settings, met, tmp_path):
    path = tmp_path / "lock.dsc"
    path.write_text(f"{text}check sizes: {settings} expect holds\n", "utf-8")
    report = dscheck.check(path, workers=1)
    assert [check.met for check in report.checks] == met, report.text
    alone = [dscheck.check(path, checks=[check.name], workers=1).checks for check in report.checks]
    assert [check.met for (check,) in alone] == met


def test_another_check_settles_no_doubt():
    report = dscheck.check_text(f"{LOCK}{QUEUED}check one: N = 1 expect holds\ncheck two: N in 2..3 expect holds\n")
    assert [check.met for check in report.checks] == [None, True, True]


@pytest.mark.parametrize(("sizes", "exit_code"), [("1..2", 0), ("1..1", 3)])
def test_the_command_and_pytest_weigh_a_single_member(sizes, exit_code, pytester):
    path = pytester.makefile(".dsc", test_lock=f"{LOCK}{QUEUED}check sizes: N in {sizes} expect holds\n")
    assert run(["check", str(path), "--check", "sizes[N=1]"]) == exit_code
    result = pytester.runpytest_inprocess(f"{path}::sizes[N=1]")
    assert result.ret == (1 if exit_code else 0)


@pytest.mark.parametrize(
    ("text", "settings", "advises_only"),
    [
        (QUEUED + ASKED, "N = 1, FAST in {false, true}", True),
        (QUEUED + ASKED, "N in 1..2", False),
        (QUEUED + ASKED, "N in {1, 6}", False),  # The limit leaves open whether the second member examines it.
        (QUEUED, "N = 1", False),
    ],
)
def test_only_is_not_advised_if_it_could_hide_a_violation_or_leaves_nothing(text, settings, advises_only):
    report = dscheck.check_text(f"{LOCK}{text}check sizes: {settings} expect holds\n", max_states=40)
    assert ("`only = " in details_of(report)) == advises_only, report.text


@pytest.mark.parametrize(
    "formula",
    [
        "forall a, b in Part: not (a.st == committed and b.st == aborted)",
        "forall a, b in Part: a.st != committed or b.st != aborted",
        "forall a, b in Part: a.st == aborted implies b.st != committed",
        "len({p.st for p in Part if p.st in {committed, aborted}}) <= 1",
    ],
)
@pytest.mark.parametrize(("quorum", "exit_code"), [("2", 0), ("3", 3)])
def test_agreement_is_in_doubt_if_nobody_commits(formula, quorum, exit_code):
    report = dscheck.check_text(f"{COMMIT.replace('QUORUM', quorum)}invariant atomic: {formula}\n")
    assert report.exit_code() == exit_code, report.text


@pytest.mark.parametrize(
    ("text", "exit_code"),
    [
        (NO_GRANT + MUTEX, 3),
        (LOCK + MUTEX, 0),
        (LOCK + MUTEX + ASKED + "check off: GRANTS = false expect holds\n", 0),
        (LOCK + "invariant calm: forall c in Client: c.st != error\n", 0),
        (LOCK + "invariant calm: forall c in Client: Server.busy implies c.st != error\n", 0),
        (LOCK + "invariant calm: forall c in Client: not (Server.busy and c.st == error)\n", 0),
    ],
)
def test_an_unreached_value_is_no_doubt_if_the_invariant_forbids_it(text, exit_code):
    report = dscheck.check_text(text)
    assert report.exit_code() == exit_code, report.text


@pytest.mark.parametrize(
    ("guard", "next_turn", "exit_code"),
    [("st == idle and turn == 1", 2, 3), ("st == waiting and turn == 1", 1, 3), ("st == waiting and turn == 1", 2, 0)],
)
def test_two_processes_are_in_doubt_unless_both_enter(guard, next_turn, exit_code):
    body = "    var st: idle | waiting | cs = idle\n    action ask when st == idle and turn == 0:\n"
    body += "        st = waiting\n    action enter when GUARD:\n        st = cs\n"
    first = body.replace("GUARD", guard).replace("st = waiting", "st = waiting\n        turn = 1")
    first += f"    action leave when st == cs:\n        st = idle, turn = {next_turn}\n"
    second = body.replace("GUARD", "turn == 2")
    text = f"protocol Pair\nshared var turn: 0..2 = 0\nprocess A:\n{first}process B:\n{second}"
    report = dscheck.check_text(f"{text}invariant mutex: not (A.st == cs and B.st == cs)\n")
    assert report.exit_code() == exit_code, report.text


@pytest.mark.parametrize(("sizes", "exit_code"), [("3..4", 3), ("2..3", 0)])
def test_only_a_larger_member_makes_up_for_a_vacuous_one(sizes, exit_code):
    text = f"""protocol OddMajority
const N = 3
shared var votes: 0..N = 0
process Node[N]:
    var voted: bool = false
    var leads: bool = false
    action vote when not voted:
        voted = true
        votes += 1
    action lead when 2 * votes == N + 1:
        leads = true
invariant elected: forall n in Node: n.leads implies any(m.voted for m in Node)
check sizes: N in {sizes} expect holds
"""
    assert dscheck.check_text(text).exit_code() == exit_code


@pytest.mark.parametrize(("text", "exit_code"), [(LOCK, 0), (NO_GRANT, 3)])
def test_unreached_values_are_sought_under_a_constraint(text, exit_code):
    check = "check bounded: N = 2, deadlock = false, constraint len(Server.queue) <= 1 expect holds\n"
    assert dscheck.check_text(f"{text}{MUTEX}{check}").exit_code() == exit_code


@pytest.mark.parametrize(
    ("capacity", "statement", "exit_code"),
    [
        (2, "log[i] = 1", 0),
        (2, "pass", 3),
        (3, "log[i] = 1", 3),  # It has room for the `append` that is missing.
    ],
)
def test_the_fixed_length_of_an_array_is_no_doubt(capacity, statement, exit_code):
    text = f"""protocol Slots
process Store:
    var log: list[0..1, {capacity}] = [0, 0]
    action put(i in 0..1):
        {statement}
invariant sized: len(Store.log) == 2
"""
    assert dscheck.check_text(text).exit_code() == exit_code


JOBS = """protocol Jobs
const FAST = true
process Worker[2]:
    var st: idle | busy | done | failed = idle
    var saved = false
    var tries: 0..1 = 0
    var peer: Worker? = none
    action begin when st == idle:
        st = busy, peer = self
"""
DEAD_STEP = "    action finish when st == busy and saved:\n        st = done, saved = false\n"
DEAD_BRANCH = "    action finish when st == busy and tries == 0:\n        tries = 1\n        if saved:\n"
DEAD_BRANCH += "            st = done\n"
RETRY = "    action finish when st == busy:\n        st = idle if tries == 0 else done\n"
LIVE = "    action finish when st == busy:\n        st = done, saved = true\n"
DEAD_FAILURE = "    action fail when tries == 1:\n        st = failed\n"
KEPT = "final: true\ninvariant kept: forall w in Worker: "
OPERANDS = {
    "or": (DEAD_STEP + KEPT + "w.st != done or w.saved", 3),
    "last of three": (DEAD_STEP + KEPT + "w.saved or w.tries > 0 or w.st != done", 3),
    "not and": (DEAD_STEP + KEPT + "not (w.st == done and not w.saved)", 3),
    "the other values": (DEAD_STEP + KEPT + "w.st == idle or w.saved or w.st == busy", 3),
    "dead branch": (DEAD_BRANCH + KEPT + "w.st != done or w.saved", 3),
    "live, beside a dead step": (LIVE + DEAD_FAILURE + KEPT + "w.st != done or w.saved", 0),
    "not exists": (
        DEAD_STEP + "final: true\ninvariant p: not (exists w in Worker: w.st == done and not w.saved)",
        3,
    ),
    "right side": (DEAD_STEP + KEPT + "w.st != idle implies w.st != done or w.saved", 3),
    "conjunct": (DEAD_STEP + KEPT + "(w.st == idle) == (w.peer == none) and (w.st != done or w.saved)", 3),
    "step": (DEAD_STEP + "final: true\nstep kept: forall w in Worker: w.st != done or old(w.saved)", 3),
    "final": (DEAD_STEP + "final: forall w in Worker: w.st != done or w.saved", 3),
    "permitted ends": (LIVE + DEAD_FAILURE + "final: forall w in Worker: w.st == done or w.st == failed", 0),
    "switched off": (DEAD_STEP + KEPT + "(FAST or w.st != done or w.saved) and (w.st == idle) == (w.peer == none)", 0),
    "undefined": (LIVE + DEAD_FAILURE + KEPT + "w.peer == none or w.peer.st == busy or w.saved", 0),
    "the other values, live": (LIVE + DEAD_FAILURE + KEPT + "w.st == idle or w.st == busy or w.saved", 0),
    "ends, in parts": (
        LIVE + DEAD_FAILURE + "final: forall w in Worker: w.st == done or w.st == failed or w.tries > 0",
        0,
    ),
    "harmless value": (RETRY + DEAD_FAILURE + KEPT + "w.st != done or w.saved", 0),
}


@pytest.mark.parametrize(
    "case", [*list(OPERANDS)[:6], *(pytest.param(case, marks=pytest.mark.second_tier) for case in list(OPERANDS)[6:])]
)
def test_an_operand_that_dead_code_leaves_decisive_is_a_doubt(case):
    text, exit_code = OPERANDS[case]
    report = dscheck.check_text(f"{JOBS}{text}\n")
    assert report.exit_code() == exit_code, report.text
    assert ("false-premise" in report.text) == bool(exit_code)
    assert "unconfirmed" not in report.text
