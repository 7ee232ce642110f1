"""The ready-made rules for each problem but Raft, on healthy runs and their faulty twins."""

import re
import subprocess
import sys
from collections import defaultdict

import pytest

import dscheck
from dscheck.cli import commands
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.tiered_cases import one_healthy

LOGS = ROOT / "traces" / "services"
BUGS = {"lock": "served", "election": "live_leader", "replication": "copied_first", "ledger": "longer"}
# The lines of the cases below are abbreviated. Each begins with the file to which it is written.
WORDINGS = {
    r"(\w+) up": r"node \1 starts up",
    r"T kill (\w+)": r"killed node \1",
    r"(\w+) asks": r"node \1 requests the lock",
    r"(\w+) in": r"node \1 takes the lock",
    r"(\w+) out": r"node \1 releases the lock",
    r"(\w+) quits": r"node \1 withdraws its request",
    r"(\w+) leads": r"node \1 becomes the leader",
    r"(\w+) wins (\d)": r"node \1 becomes the leader in term \2",
    r"(\w+) follows (\w+)": r"node \1 follows \2",
    r"(\w+) resigns": r"node \1 steps down",
    r"(\w+) w(\d)": r"node \1 applies w\2 at index \2",
    r"(\w+) keeps (\d)": r"node \1 stores w\2",
    r"(\w+) loads (\d)": r"node \1 loads a snapshot up to index \2",
    r"\w+ ack (\d)": r"write w\1 is acknowledged",
    r"(\w+) ([a-z](\d))<(\w+)": r"node \1 adopts block \2 at height \3 with parent \4",
    r"(\w+) tip ([a-z](\d))": r"node \1 switches to block \2 at height \3",
    r"(\w+) hears": r"node \1 receives a chain",
    r"(\w+) mines": r"node \1 mines a block",
    r"(\w+) casts (\w)": r"node \1 multicasts \2",
    r"(\w+) gets (\w)": r"node \1 delivers \2",
    r"\w+ wrote (\w)": r"the client has written \1",
    r"\w+ reads (\w)": r"the client reads \1",
}
TWO = "1 up; 2 up"
ELECTED = f"{TWO}; 2 leads; 1 follows 2"
WRITTEN = f"{TWO}; 1 w1; 2 w1; C ack 1"
FORK = f"{TWO}; 1 a1<g; 1 a2<a1; 2 b1<g; 2 b2<b1; 2 b3<b2"
AHEAD = f"{TWO}; 1 a1<g; 2 a1<g; 2 a2<a1; 2 a3<a2"
TIED = f"{TWO}; 1 a1<g; 2 b1<g"
CROSSED = f"{TWO}; 1 casts a; 2 casts b; 1 gets a; 2 gets b; 1 gets b; 2 gets a"
# A problem, a run, the rules that reject it, and constants.
CASES = [
    ("lock", "1 asks; 2 asks; 1 in; 1 out; 2 in; 2 out", "", {}),
    ("lock", "1 asks; 2 asks; 1 in; 2 in; 1 out; 2 out", "mutual-exclusion", {}),
    ("lock", "1 asks; 2 asks; 1 in; 1 out", "served", {}),
    ("lock", "2 asks; 2 in; 2 out; 1 asks; 2 asks; 1 in; 2 quits; 1 out", "", {}),
    ("lock", "1 asks; 2 asks; 1 in; T kill 1; 2 in; 2 out", "", {}),
    ("lock", f"{TWO}; 1 asks; 1 in; 2 asks; T kill 1; 1 up; 2 in; 2 out; 1 asks; 1 in; 1 out", "", {}),
    ("lock", "1 asks; 1 in; 1 out; 2 asks; T kill 1; T kill 2", "survivor", {}),
    ("election", ELECTED, "", {"HIGHEST": True}),
    ("election", f"{TWO}; 1 leads; 2 follows 1", "", {}),
    ("election", f"{TWO}; 1 leads; 2 follows 1", "highest", {"HIGHEST": True}),
    ("election", "n1 up; n2 up; n3 up; n3 leads; T kill 3; n2 follows 2; n1 follows 2", "", {"HIGHEST": True}),
    ("election", f"{TWO}; 2 leads", "informed", {}),
    ("election", f"{TWO}; 1 leads; 2 leads", "one_leader", {}),
    ("election", f"{ELECTED}; T kill 2", "live_leader", {}),
    ("election", f"{ELECTED}; T kill 2; 1 leads", "", {}),
    ("election", f"{ELECTED}; T kill 2; 1 leads; 2 up; 2 leads; 1 follows 2; 1 resigns", "", {"HIGHEST": True}),
    ("election", f"{ELECTED}; T kill 2; 1 leads; 2 up", "informed", {}),
    ("election", f"{ELECTED}; 2 resigns", "informed live_leader", {}),
    ("election", f"{ELECTED}; T kill 1; T kill 2", "survivor", {}),
    ("election", f"{ELECTED}; T kill 7", "known_nodes", {}),
    ("election", f"{TWO}; 1 wins 1; 2 wins 2; 1 follows 2", "", {}),
    ("election", f"{TWO}; 1 wins 1; 2 wins 1; 1 follows 2", "one_per_term", {}),
    ("replication", WRITTEN, "", {}),
    ("replication", f"{WRITTEN}; 1 w2; C ack 2", "everywhere", {}),
    ("replication", f"{WRITTEN}; T kill 2; 1 w2; C ack 2", "", {}),
    ("replication", f"{WRITTEN}; 1 w2; T kill 1; 2 w3; C ack 3", "", {}),
    ("replication", f"{WRITTEN}; 3 up", "everywhere", {}),
    ("replication", f"{WRITTEN}; 3 up; 3 loads 1", "", {}),
    ("replication", f"{WRITTEN}; 3 up; 3 loads 0", "everywhere", {}),
    ("replication", f"{WRITTEN}; T kill 2; 2 up; 2 w1", "", {}),
    ("replication", f"{WRITTEN}; T kill 2; 2 up", "everywhere", {}),
    ("replication", f"{WRITTEN}; T kill 2; 2 up", "", {"DURABLE": True}),
    ("replication", f"{WRITTEN}; 2 w1", "once", {}),
    ("replication", f"{WRITTEN}; 1 w2; 1 w3; 2 w3; 2 w2", "one_order", {}),
    ("replication", f"{TWO}; 1 w1; 1 ack 1; 2 w1", "", {}),
    ("ledger", f"{FORK}; 1 tip b3", "", {"STRICTLY_LONGER": True}),
    ("ledger", f"{FORK}; 1 hears; 1 b1<g; 1 b2<b1; 1 b3<b2", "", {"STRICTLY_LONGER": True}),
    ("ledger", f"{FORK}; 1 b3<b2", "heals linked", {}),
    ("ledger", f"{FORK}; 1 b3<b2", "", {"ONLY_TIPS": True}),
    ("ledger", FORK, "heals spreads", {}),
    ("ledger", f"{FORK}; T kill 1", "", {}),
    ("ledger", f"{FORK}; 1 tip b1; 1 tip b3", "longer", {}),
    ("ledger", f"{FORK}; 1 hears; 1 b1<g; 1 hears; 1 b2<b1; 1 b3<b2", "longer", {}),
    ("ledger", f"{FORK}; 1 tip b3; T kill 1; 1 up", "spreads", {}),
    ("ledger", f"{FORK}; 1 tip b3; T kill 1; 1 up", "", {"DURABLE": True}),
    ("ledger", f"{AHEAD}; T kill 1; 1 up; 1 a3<a2", "", {"DURABLE": True}),
    ("ledger", f"{AHEAD}; T kill 1; 1 up; 1 a3<a2", "linked", {}),
    ("ledger", f"{AHEAD}; 1 a3<a2", "linked", {"DURABLE": True}),
    ("ledger", f"{AHEAD}; 2 a4<a3; T kill 1; 1 up; 1 a4<a3", "linked", {"DURABLE": True}),
    ("ledger", f"{AHEAD}; T kill 1; 1 up; 1 b1<a2; 1 tip a3", "linked", {}),
    ("ledger", TIED, "heals", {}),
    ("ledger", TIED, "", {"TIE": 1}),
    ("ledger", f"{TIED}; 1 tip b1", "", {}),
    ("ledger", f"{TIED}; 1 tip b1", "longer", {"STRICTLY_LONGER": True}),
    ("multicast", CROSSED, "", {}),
    ("multicast", CROSSED, "total_order", {"TOTAL": True}),
    ("multicast", f"{CROSSED}; T kill 2", "", {"TOTAL": True}),
    ("multicast", f"{TWO}; 1 casts a; 2 casts b; 1 gets b; 2 gets b; 1 gets a; 2 gets a", "", {"TOTAL": True}),
    ("multicast", f"{CROSSED}; 1 casts c", "everywhere", {}),
    ("multicast", f"{CROSSED}; 1 casts c; 1 gets c; T kill 1", "", {}),
    ("multicast", f"{TWO}; 3 up; 1 casts a; 2 gets a; T kill 1", "everywhere", {}),
    ("multicast", f"{CROSSED}; T kill 1; T kill 2", "survivor", {}),
    ("multicast", f"{CROSSED}; 3 gets a", "known_nodes", {}),
    ("multicast", f"{CROSSED}; 3 casts c", "known_nodes", {}),
    ("clock", "C wrote a; C reads a; C wrote b; C reads b", "", {}),
    ("clock", "C wrote a; C reads a; C wrote a; C reads a", "new_values", {}),
    ("clock", "C wrote a; C reads a; C wrote b; C reads a", "none_lost", {}),
]
LAYOUTS = ("timed files", "untimed files", "one untimed file")


def rules_of(problem):
    return ROOT / "specs" / "rules" / f"{problem}_rules.dsc"


def line_of(problem, short):
    (line,) = (re.sub(pattern, text, short) for pattern, text in WORDINGS.items() if re.fullmatch(pattern, short))
    return line.replace("node", "replica") if problem == "replication" else line


def verified(folder, problem, run, layout, **options):
    files = defaultdict(str)
    for at, short in enumerate(run.split("; ")):
        name = "all" if layout == "one untimed file" else short.split()[0]
        time = f"2025-04-02T08:00:00.{2 * at + 1:03}Z " if layout == "timed files" else ""
        files[name] += f"{time}{line_of(problem, short)}\n"
    for name, text in files.items():
        (folder / f"log-{name}.log").write_text(text, "utf-8")
    order = "total" if layout == "one untimed file" else None
    return dscheck.verify(folder, rules=rules_of(problem), order=order, **options)


def rejecting(report):
    assert not report.errors, str(report)
    (result,) = report.traces
    assert result.outcome != "unknown", str(report)
    return " ".join(sorted(one.check for one in result.findings if one.outcome == "rejected"))


@pytest.mark.sampled(35)
@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("problem", "run", "expected", "constants", "layout"),
    [(*case, layout) for case in CASES for layout in LAYOUTS if (case[0], layout) != ("lock", "untimed files")],
)
def test_verdict_is_the_same_in_every_layout(tmp_path, problem, run, expected, constants, layout):
    report = verified(tmp_path, problem, run, layout, finished=problem != "clock", constants=constants)
    assert rejecting(report) == expected, str(report)


@pytest.mark.parametrize(
    ("end", "expected"),
    [
        ("1 gets c; 2 gets c; 1 gets d; 2 gets d", ""),
        ("1 gets c; 2 gets c; 1 gets d", "everywhere"),
        ("1 gets c; 2 gets d; 1 gets d; 2 gets c", "total_order"),
    ],
)
def test_restarted_nodes_owe_the_later_multicasts(tmp_path, end, expected):
    run = f"{TWO}; T kill 1; 1 up; T kill 2; 1 casts a; 1 gets a; 2 up; 1 casts c; 1 casts d; {end}"
    report = verified(tmp_path, "multicast", run, "one untimed file", finished=True, constants={"TOTAL": True})
    assert rejecting(report) == expected, str(report)


ANSWERED = f"{TWO}; 3 up; 1 casts q; 1 gets q; 2 gets q; 2 casts a; 1 gets a; 2 gets a"
CAUSAL = {"delivery": ["causal"]}


@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize(
    ("run", "options", "expected"),
    one_healthy(
        [
            (f"{ANSWERED}; 3 gets a; T kill 3", CAUSAL, "has_causes"),
            (f"{ANSWERED}; 3 gets q; T kill 3", CAUSAL, ""),
            (f"{CROSSED}; 2 gets a", {"checks": ["delivery"]}, "delivery"),
            (f"{ANSWERED}; 3 gets a; T kill 3", {"delivery": ["fifo"]}, ""),
            (f"{TWO}; 1 casts a; 1 casts b; 1 gets a; 1 gets b; 2 gets b; T kill 2", {"delivery": ["fifo"]}, "no_gap"),
        ],
        "",
    ),
)
def test_required_order_forbids_skipping_a_message_before_a_crash(tmp_path, run, options, expected):
    assert rejecting(verified(tmp_path, "multicast", run, "one untimed file", finished=True, **options)) == expected


@pytest.mark.parametrize(("words", "code"), [("fifo,lossless", 0), ("lossless, causal", 1), ("causal,", 2)])
def test_delivery_takes_several_guarantees(tmp_path, words, code):
    run = f"{TWO}; 3 up; 1 casts a; 1 gets a; 2 gets a; 2 casts b; 2 gets b; 1 gets b; 3 gets b; 3 gets a"
    log = tmp_path / "run.log"
    log.write_text("".join(f"{line_of('multicast', short)}\n" for short in run.split("; ")), "utf-8")
    options = ["--rules", str(rules_of("multicast")), "--order", "total", "--finished", "--delivery", words]
    assert commands.run(["verify", str(log), *options]) == code


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("problem", "run", "options", "advice"),
    [
        ("lock", "1 asks; 1 in; 1 out; 2 asks; 2 in; 2 out", {}, "order"),
        ("election", f"{ELECTED}; T kill 2", {}, "--finished"),
        ("election", "2 leads; 1 follows 2", {"finished": True}, "No event matches `started`"),
        ("replication", WRITTEN, {"finished": True, "constants": {"COPIES": 2}}, "order"),
        ("ledger", f"{FORK}; 1 b1<g; 1 b2<b1; 1 b3<b2", {"finished": True}, "`hears`"),
    ],
)
def test_log_that_lacks_something_is_unknown_with_advice(tmp_path, problem, run, options, advice):
    report = verified(tmp_path, problem, run, "untimed files", **options)
    assert report.outcome == "unknown", str(report)
    assert advice in " ".join(str(report).split())


def assert_only_the_bug_is_rejected(problem, healthy, faulty):
    constants = {"COPIES": 3} if problem == "replication" else {}
    options = {"rules": rules_of(problem), "finished": True, "constants": constants}
    dscheck.assert_rules(healthy, strict=True, **options)
    assert BUGS[problem] in rejecting(dscheck.verify(faulty, **options))


@pytest.mark.second_tier
@pytest.mark.parametrize("problem", BUGS)
def test_shipped_logs_have_their_verdicts(problem):
    assert_only_the_bug_is_rejected(problem, LOGS / f"{problem}_healthy.log", LOGS / f"{problem}_faulty.log")


@pytest.mark.slow
@pytest.mark.parametrize("problem", BUGS)
def test_new_runs_of_the_program_have_the_same_verdicts(tmp_path, problem):
    for name, flags in (("healthy", ()), ("faulty", ("--bug",))):
        command = [sys.executable, LOGS / "cluster.py", problem, *flags]
        (tmp_path / f"{name}.log").write_bytes(subprocess.check_output(command, timeout=60))
    assert_only_the_bug_is_rejected(problem, tmp_path / "healthy.log", tmp_path / "faulty.log")


def test_lock_rules_without_their_fields_do_not_pass(tmp_path):
    rules = tmp_path / "rules.dsc"
    rules.write_text(re.sub(r' as "lock=.*', "", rules_of("lock").read_text("utf-8")), "utf-8")
    assert rejecting(dscheck.verify(LOGS / "lock_healthy.log", rules=rules, finished=True)) == "declared"


@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize(
    ("run", "expected"),
    one_healthy(
        [
            ("1 w1; 1 w2; 2 keeps 2; 2 keeps 1; C ack 1; C ack 2; 2 w1; 2 w2", ""),
            ("1 w1; C ack 1; 2 keeps 1; 2 w1", "copied_first"),
            ("1 keeps 1; 1 w1; C ack 1; 2 w1", "copied_first"),
            ("1 w1; 2 keeps 1; C ack 1", "everywhere"),
            ("1 w1; T kill 2; 2 up; 2 loads 1; C ack 1", ""),
            ("1 w1; T kill 2; 2 up; 2 loads 0; C ack 1; 2 w1", "copied_first"),
            ("1 w1; T kill 2; 2 up; C ack 1; 2 loads 1", "copied_first"),
            ("1 w1; 1 loads 1; C ack 1; 2 w1", "copied_first"),
        ],
        "",
    ),
)
def test_stored_write_counts_as_a_copy_but_not_as_applied(tmp_path, run, expected):
    options = {"finished": True, "constants": {"COPIES": 2}}
    assert rejecting(verified(tmp_path, "replication", f"{TWO}; {run}", "one untimed file", **options)) == expected


@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize(
    ("run", "expected"),
    one_healthy(
        [
            ("2 a2<a1; T kill 1; 1 up; 2 a3<a2; 1 a3<a2", ""),
            ("2 a2<a1; 1 up; 2 a3<a2; 1 a3<a2", ""),
            ("T kill 1; 1 up; 2 a2<a1; 2 a3<a2; 1 a3<a2", ""),  # Node 1 may have mined a2.
            ("T kill 1; 2 a2<a1; 1 up; 2 a3<a2; 1 a3<a2", "linked"),
            ("T kill 1; 2 a2<a1; T kill 2; 2 up; 1 up; 2 a3<a2; 1 a3<a2", "linked"),
            ("T kill 1; 2 a2<a1; 1 up; 2 a3<a2; 1 a3<a2; T kill 1; 1 up", "linked"),
            ("2 a2<a1; T kill 2; 2 up; 2 a3<a2; 1 a3<a2", "linked"),
            ("2 a2<a1; 2 a3<a2; T kill 1; 1 up; 2 a4<a3; 1 a4<a3", "linked"),
            ("2 a2<a1; 2 a3<a2; T kill 1; 1 up; 1 tip a3; 2 a4<a3; 1 a4<a3", ""),
            ("2 a2<a1; T kill 1; 1 up", "spreads"),
            ("2 a2<a1; T kill 1; 1 up; 1 tip a2", ""),
        ],
        "",
    ),
)
def test_kill_excuses_only_a_block_that_its_victim_can_have_written(tmp_path, run, expected):
    options = {"finished": True, "constants": {"DURABLE": True}}
    report = verified(tmp_path, "ledger", f"{TWO}; 1 a1<g; 2 a1<g; {run}", "one untimed file", **options)
    assert rejecting(report) == expected


@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize(("burst", "expected"), [("50ms", ""), ("0ms", "linked")])
def test_line_of_a_block_may_lag_behind_the_kill(tmp_path, burst, expected):
    run = f"{TWO}; 1 a1<g; 2 a1<g; T kill 1; 2 a2<a1; 1 up; 2 a3<a2; 1 a3<a2"
    options = {"finished": True, "constants": {"DURABLE": True, "BURST": burst}}
    assert rejecting(verified(tmp_path, "ledger", run, "timed files", **options)) == expected


@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize(
    ("run", "is_durable", "expected"),
    [
        ("T kill 2; 2 loads 2; 2 up; C ack 2", True, ""),
        ("T kill 2; 2 up; C ack 2", True, "copied_first everywhere"),
        ("T kill 2; 2 up; 2 loads 1; C ack 2", True, "copied_first everywhere"),
        ("T kill 1; 1 up; 1 loads 2; C ack 2", True, "copied_first everywhere"),
        ("2 w2; C ack 2; T kill 2; 2 up; 2 loads 1", False, "everywhere"),
    ],
)
def test_only_restored_tells_an_unprinted_write_from_a_lost_one(tmp_path, run, is_durable, expected):
    options = {"finished": True, "constants": {"COPIES": 2, "DURABLE": is_durable}}
    report = verified(tmp_path, "replication", f"{WRITTEN}; 1 w2; {run}", "one untimed file", **options)
    assert rejecting(report) == expected
