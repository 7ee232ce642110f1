"""A quorum that counts the votes of an earlier round gets a remark after a pass, and a reason in a counterexample."""

import re
import time
from itertools import count

import pytest

import dscheck
from dscheck.base.options import CheckOptions, Limits
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.pipeline.lowering import lower_plan
from dscheck.model_checking.verdicts.running_check import RunningCheck
from dscheck.model_checking.verdicts.vacuity import reused_votes
from tests.support.fixtures.manual import ROOT
from tests.support.oracles.tlc import plan_of

# In the cases, `|` separates the members of a process, and `;` the lines of a member.
DEFAULTS = {
    "messages": "Ask, Ok",
    "size": 3,
    "server": "on Ask:; send Ok to Client",
    "ask": "action ask when not asking and won < 3:; asking = true; send Ask to Server",
    "handler": "on 2 Ok when asking:; asking = false, won += 1",
    "rest": "",
}
NUMBERED = {
    "messages": "Ask(n: 0..3), Ok(n: 0..3)",
    "server": "on Ask(n):; send Ok(n) to Client",
    "handler": "on 2 Ok(n) when asking and n == round:; asking = false, won += 1",
}
WITH_VALUES = {"messages": "Ask, Ok(v: 0..1)", "server": "on Ask:; choose v in 0..1:;     send Ok(v) to Client"}
KEPT = {"messages": "Ask\nmessage Ok kept"}
RESENDS = "action ask when round < 3:; round += 1; send Ask to Server"
LEASE = "timer lease | on timeout lease:; pass | "
ABANDONS = {
    "ask": "action ask when not asking and won == 0 and round < 2:; asking = true, round += 1; send Ask to Server"
    " | action give_up when asking:; asking = false"
}
SLOTS = {
    **NUMBERED,
    "ask": "action ask when round < 3:; round += 1; send Ask(min(round, 2)) to Server",
    "handler": "on 2 Ok(n) when n == 1:; won += 1",
}


def numbering(change):
    ask = f"action ask when not asking and won < 3:; asking = true; {change}; send Ask(round) to Server"
    return {**NUMBERED, "ask": ask}


REUSED = {
    "plain": {},
    "nine_servers": {"size": 9, "handler": "on 5 Ok when asking:; asking = false, won += 1"},
    "kept": KEPT,
    "kept_fifo": {**KEPT, "rest": "network:\n    order fifo"},
    "duplicates": {"rest": "network:\n    duplicate"},
    "byzantine": {**KEPT, "rest": "faults:\n    byzantine up to 1 of Server"},
    "delay": {"rest": "network:\n    delay 0..10"},
    "faults": {"rest": "check c: faults.crash.Client = 1, faults.recover.Client = 1, faults.torn = true expect holds"},
    "if_for_when": {"handler": "on 2 Ok:; if asking:;     asking = false, won += 1"},
    "require_for_when": {"handler": "on 2 Ok:; require asking; asking = false, won += 1"},
    "senders": {"handler": "on 2 Ok from Q when asking and len(Q) == 2:; asking = false, won += 1"},
    "each": {**WITH_VALUES, "size": 5, "handler": "on 3 Ok(each v) when asking:; asking = false, won = max(values(v))"},
    "each_in_a_loop": {
        **WITH_VALUES,
        "ask": "on start:; send Ask to Server",
        "handler": "on 2 Ok(each v) when round < 2:; round += 1, won = max(values(v)); send Ask to Server",
    },
    "round_bit": numbering("round = 1 - round"),
    "round_wraps": numbering("round = (round + 1) % 2"),
    "round_saturates": numbering("if round < 2:;     round += 1"),
    "round_is_reset": numbering("round += 1; if round == 2:;     round = 0"),
    "round_wraps_in_the_handler": {**numbering("round += 1"), "handler": NUMBERED["handler"] + "; round = round % 2"},
    "each_of_eleven_kept": {
        **WITH_VALUES,
        "size": 11,
        "messages": "Ask\nmessage Ok(v: 0..1) kept",
        "handler": "on 6 Ok(each v) when asking:; asking = false, won = max(values(v))",
    },
    "one_term": numbering("pass"),
    "only_the_request_is_numbered": {
        **NUMBERED,
        "server": "on Ask(n):; send Ok(0) to Client",
        "ask": "action ask when round < 3:; round += 1; send Ask(round) to Server",
        "handler": LEASE + "on 2 Ok(n) when n == won:; start lease",
    },
    "restarts_a_timer": {"ask": RESENDS, "handler": LEASE + "on 2 Ok:; if won == 0:;     start lease"},
    "action_votes": {
        "server": "var due: bool = true | on Ask:; due = true | action end when due:; due = false; send Ok to Client",
        "ask": "",
        "handler": "on 3 Ok when won < 2:; won += 1; send Ask to Server",
    },
    "timer_votes": {
        "server": "timer work | on Ask:; start work | on timeout work:; send Ok to Client",
        "ask": "on start:; send Ask to Server",
        "handler": "on 3 Ok when won < 2:; won += 1; send Ask to Server",
    },
    "relayed": {
        "messages": "Ask, Ok, Call",
        "ask": "action ask when not asking and won < 3:; asking = true; send Call to Proxy",
        "rest": "process Proxy:\n    on Call:\n        send Ask to Server",
    },
    "barrier": {
        "messages": "Ok",
        "server": "var n: 0..2 = 0 | on start:; send Ok to Server | on 3 Ok when n < 2:; n += 1; send Ok to Server",
        "ask": "",
        "handler": "",
    },
    "guard_without_a_value": {
        "ask": "var op: 0..1? = none | action ask when op == none and won < 3:; op = 1; send Ask to Server",
        "handler": "on 2 Ok when op > 0:; op = none, won += 1",
    },
    "guard_reads_a_time": {
        "ask": "clock physical offset 5 | var since: time? = none"
        " | action ask when not asking and won < 3:; asking = true, since = now; send Ask to Server",
        "handler": "on 2 Ok when since != none:; if now < since + 50:;     won += 1; asking = false, since = none",
    },
    "guard_tests_signatures": {
        **KEPT,
        "handler": "on 2 Ok when asking and any(signed(Ok, s) for s in Server):; asking = false, won += 1",
        "rest": "faults:\n    byzantine up to 1 of Server",
    },
    "after_a_scenario": {"rest": "scenario first:\n    Client ask\ncheck c: from first expect holds"},
    "abandoned": ABANDONS,
    "abandoned_kept_with_liveness": {**ABANDONS, **KEPT, "rest": "eventually wins: Client.won == 1"},
}
NOT_REUSED = {
    "numbered": numbering("round += 1"),
    "numbered_otherwise": numbering("round = won + 1"),
    "retransmission": {"ask": RESENDS, "handler": "on 2 Ok when won < 1:; won += 1"},
    "idempotent": {"ask": RESENDS, "handler": "on 2 Ok:; won = 1"},
    "starts_a_timer_once": {"ask": RESENDS, "handler": LEASE + "on 2 Ok:; if won == 0:;     won = 1;     start lease"},
    "commit_index": {**SLOTS, "handler": "on 2 Ok(each n):; won = max(won, min(values(n)))"},
    "asks_for_another_slot": SLOTS,
    "quorum_of_one": {"size": 1, "handler": "on 1 Ok when asking:; asking = false, won += 1"},
    "abandoned_kept": {**ABANDONS, **KEPT},
    "asks_after_a_crash": {
        **KEPT,
        "ask": "action ask when not asking and won == 0:; asking = true; send Ask to Server",
        "rest": "faults:\n    crash up to 1 of Client\n    recover up to 1 of Client",
    },
    "asks_before_its_first_round": {"ask": RESENDS, "handler": "on 2 Ok when round == 2 and won < 1:; won += 1"},
    "busy_receiver": {
        "server": "on start:; send Ok to Client | on Ask:; pass",
        "ask": "action work when round < 3:; asking = not asking, round += 1; send Ask to Server",
        "handler": "on 2 Ok when asking and won < 1:; won += 1",
    },
}


def spec(**changes):
    parts = DEFAULTS | changes
    for name in ("server", "ask", "handler"):
        parts[name] = parts[name].replace(" | ", "\n    ").replace("; ", "\n        ")
    return """protocol Polls
message {messages}
process Server[{size}]:
    {server}
process Client:
    var asking: bool = false
    var won: 0..3 = 0
    var round: 0..3 = 0
    {handler}
    {ask}
final: true
{rest}
""".format(**parts)


def remarks(text):
    return reused_votes.reused_votes(lower_plan(*plan_of(text)))


@pytest.mark.parametrize("name", REUSED)
@pytest.mark.second_tier
def test_reuse_gets_one_remark_at_the_handler(name):
    text = spec(**REUSED[name])
    (remark,) = remarks(text)
    assert re.match(r" +on \d Ok", text.splitlines()[remark.line - 1])


@pytest.mark.parametrize("name", NOT_REUSED)
@pytest.mark.second_tier
def test_healthy_rounds_get_no_remark(name):
    assert remarks(spec(**NOT_REUSED[name])) == ()


@pytest.mark.second_tier
def test_numbered_rounds_need_no_random_runs(monkeypatch):
    monkeypatch.delattr(reused_votes, "_RandomRuns")
    assert remarks(spec(**NOT_REUSED["numbered"])) == ()


@pytest.mark.second_tier
def test_reuse_beyond_the_depth_bound_gets_no_remark():
    (check,) = dscheck.check_text(spec(rest="check c: expect holds within 5 steps")).checks
    assert check.met
    assert check.warnings == ()


@pytest.mark.second_tier
def test_random_runs_stop_at_their_work_limit(monkeypatch):
    monkeypatch.setattr(reused_votes, "_WORK", 10)
    assert remarks(spec()) == ()


@pytest.mark.second_tier
def test_remark_is_the_same_on_a_slow_machine(monkeypatch):
    expected = remarks(spec())
    monkeypatch.setattr(time, "process_time", count(step=100).__next__)
    assert remarks(spec()) == expected != ()


@pytest.mark.second_tier
def test_ordinary_votes_with_too_many_quorums_are_not_delivered():
    system = lower_plan(*plan_of(spec(**REUSED["each"] | {"size": 7})))
    subjects = {rule.about for rule in reused_votes._affordable_rules(system)}
    assert subjects & {"Ask", "Ok"} == {"Ask"}


@pytest.mark.second_tier
def test_each_check_of_a_file_gets_the_remark():
    text = spec(size=2, rest="check a: expect holds\ncheck b: faults.crash.Server = 1 expect holds")
    checks = dscheck.check_text(text).checks
    assert [[warning.kind for warning in check.warnings] for check in checks] == [["remark"]] * 2


@pytest.mark.second_tier
def test_remark_leaves_a_strict_check_met():
    (check,) = check_text(spec(size=2), CheckOptions(strict=True)).checks
    assert check.met
    assert [warning.kind for warning in check.warnings] == ["remark"]


@pytest.mark.parametrize(
    ("changes", "invariant", "steps"),
    [
        ({}, "Client.won < 2", [("8", "6")]),
        (KEPT, "Client.won < 2", [("6", "5")]),
        ({"handler": "on 2 Ok when asking:; assert won == 0; asking = false, won = 1"}, "true", [("8", "6")]),
        ({}, "Client.won < 1", []),
        (NOT_REUSED["numbered"], "Client.won < 2", []),
    ],
)
@pytest.mark.second_tier
def test_counterexample_names_the_quorum_and_the_request(changes, invariant, steps):
    (check,) = dscheck.check_text(spec(**changes, size=2, rest=f"invariant safe: {invariant}")).checks
    reasons = "\n".join(reason.text for reason in check.counterexamples[0].why)
    assert re.findall(r"quorum in step (\d+) .*Server\[\d].* step (\d+)", reasons) == steps


@pytest.mark.slow
@pytest.mark.parametrize("path", sorted((ROOT / "specs").glob("*.dsc")), ids=lambda path: path.stem)
def test_shipped_spec_gets_no_remark(path):
    checked = read_spec(SourceFile.of_bytes(str(path), path.read_bytes()))
    for plan in plans_of(checked, {}):
        if not plan.every and not isinstance(plan.expectation, syntax.ExpectViolates):
            assert reused_votes.reused_votes(lower_plan(checked, plan)) == (), plan.name


def phases(number):
    """Return a spec with a quorum handler for each of many phases."""
    messages = "".join(f"message Ask{n}, Ok{n}\n" for n in range(number))
    answers = "".join(f"    on Ask{n}:\n        send Ok{n} to Boss\n" for n in range(number))
    handlers = "".join(
        f"    on 2 Ok{n} when phase == {n}:\n        phase = {(n + 1) % number}\n"
        f"        send Ask{(n + 1) % number} to Node\n"
        for n in range(number)
    )
    boss = f"process Boss:\n    var phase: 0..{number} = 0\n    on start:\n        send Ask0 to Node\n{handlers}"
    return f"protocol Phases\n{messages}process Node[2]:\n{answers}{boss}"


@pytest.mark.second_tier
def test_compiling_many_handlers_counts_as_work(monkeypatch):
    compiled = []
    compile_rule = reused_votes.Steps._compiled
    monkeypatch.setattr(reused_votes.Steps, "_compiled", lambda *given: compiled.append(1) or compile_rule(*given))
    system = lower_plan(*plan_of(phases(60)))
    reused_votes.reused_votes(system)
    assert 0 < len(compiled) < len(system.rules) / 2


@pytest.mark.second_tier
def test_the_time_limit_ends_the_search_for_a_remark_and_keeps_the_verdict(monkeypatch):
    def endless(*_):
        while True:
            time.sleep(0.01)

    monkeypatch.setattr(reused_votes, "reused_votes", endless)
    monkeypatch.setattr(RunningCheck, "remaining_limits", lambda _: Limits(timeout=2))
    text = phases(1).replace("phase = 0\n        send Ask0 to Node", "phase = 1") + "final: true\n"
    [check] = check_text(text, CheckOptions()).checks
    assert check.met


def test_a_pass_with_reused_votes_has_the_remark(monkeypatch):
    monkeypatch.setattr(reused_votes, "_STEPS", 40)
    (check,) = dscheck.check_text(spec(size=2)).checks
    assert (check.met, [warning.kind for warning in check.warnings]) == (True, ["remark"])
