"""Each suggested rewrite makes a check smaller and keeps its bug, and none is suggested where it does not fit."""

from contextlib import suppress
from dataclasses import replace

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.options import CheckOptions, Limits, NativeOptions, SearchMode
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.pipeline.lowering import lower_plan
from dscheck.model_checking.verdicts.unfinished import advice as advice_module
from dscheck.model_checking.verdicts.unfinished.bounds import Bounds, bounded_check
from dscheck.model_checking.verdicts.unfinished.causes import Causes
from dscheck.model_checking.verdicts.unfinished.obstacles import obstacle_notes
from dscheck.model_checking.verdicts.unfinished.rewrites import rewrites_of
from dscheck.model_checking.verdicts.unfinished.savings import Savings
from tests.support.fixtures.running_checks import running_check

ELECTION = """protocol Election
const BUG = false
const QUORUM = 1 if BUG else 2
message Ask(t: 1..2), Vote(t: 1..2)
process Candidate[2]:
    var term: 0..2 = 0
    var leads: bool = false
    action campaign when term < 2 and not leads:
        term += 1
        send Ask(term) to Voter
    on QUORUM Vote(t):
        if t == term and not leads:
            leads = true
process Voter[3]:
    var voted: 0..2 = 0
    on Ask(t) from c when t > voted:
        voted = t
        send Vote(t) to c
invariant safe: forall p, q in Candidate: p.leads and q.leads and p.term == q.term implies p == q
final: true
"""
IF = ":\n        if t == term and not leads:\n            leads = true"
WHEN = " when t == term and not leads:\n        leads = true"
KEPT = {"Vote(t: 1..2)": "Vote(t: 1..2) kept"}
JOBS = """protocol Jobs
const BUG = false
message Job, Done
process Boss:
    var busy: bool = true
    var done: set[Worker] = {}
    on start:
        send Job to Worker
    on Done from w:
        done += {w}
        busy = BUG or done != Worker
process Worker[4]:
    on Job:
        send Done to Boss
progress safe: Boss.busy implies eventually not Boss.busy
final: true
"""
TOKEN = """protocol Passing
const BUG = false
message Token
process Node[4] ordered:
    var has: bool = self == Node.first
    var passed: bool = false
    action hand(q in others) when has and not passed:
        has = BUG, passed = true
        send Token to q
    on Token:
        has = true
invariant safe: forall p, q in Node: p < q implies not (p.has and q.has)
final: true
"""
RETRY = """protocol Enrol
message Claim, Granted
process Registry:
    var holder: Agent? = none
    on Claim from a:
        if holder == none or holder == a:
            holder = a
            send Granted to a
process Agent[3]:
    var grants: 0..2 = 0
    timer again
    on start:
        start again
    on timeout again:
        send Claim to Registry
        start again
    on Granted:
        grants = min(2, grants + 1)
        stop again
network:
    order fifo
    capacity 6 drop
invariant alone: count(a in Agent if a.grants > 0) <= 1
final: true
"""
CAPACITY_IN_CHECK = {"    capacity 6 drop\n": "", "final: true": "check c: network.capacity = 6 drop expect holds"}
UNORDERED = {"process": "one starter in Node\nprocess", " ordered": "", "Node.first": "starter", "p < q": "p != q"}


def edited(text, edits):
    for before, after in edits.items():
        assert before in text
        text = text.replace(before, after)
    return text


GUARDED = edited(ELECTION, {IF: WHEN})


def notes_on(text):
    checked = read_spec(SourceFile("spec.dsc", text))
    (plan,) = plans_of(checked, {})
    system = lower(checked, plan.configuration)
    notes = []
    for rewrite in rewrites_of(checked, plan, system):
        with suppress(SpecError):
            bounded_check(checked, plan, rewrite.change, lower_plan)
            notes.append(rewrite.note)
    return [*notes, *obstacle_notes(checked, system, ())]


def result_of(text, bug):
    options = CheckOptions(constants={"BUG": bug}, reduce="values,dead,symmetry", native=NativeOptions(workers=1))
    (check,) = check_text(text, options).checks
    return check


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "line", "advice", "edits"),
    [
        (ELECTION, 11, "`when t == term and not leads`", {IF: WHEN}),
        (GUARDED, 4, "`kept`", KEPT),
        (JOBS, 15, "~>", {"implies eventually": "~>"}),
        (TOKEN, 4, "`one p in Node`", UNORDERED),
    ],
    ids=["when", "kept", "leads to", "one"],
)
def test_following_the_advice_shrinks_the_check_and_keeps_its_bug(text, line, advice, edits):
    note = notes_on(text)[0]
    assert note.startswith(f"line {line}")
    assert advice in note
    rewritten = edited(text, edits)
    assert not any(advice in note for note in notes_on(rewritten))
    before, after = result_of(text, "false"), result_of(rewritten, "false")
    assert (before.outcome, after.outcome) == ("holds", "holds")
    assert after.statistics.states < before.statistics.states
    for faulty in (text, rewritten):
        assert [run.property for run in result_of(faulty, "true").counterexamples] == ["safe"]


def declaring(text):
    return {"final:": f"{text}\nfinal:"}


EARLY_RETURN = ":\n        if t != term:\n            return\n        leads = true"
BOTH = " when not leads:\n        if t == term or t == 2:\n            leads = true"
SPELLINGS = {
    "counter": (GUARDED, {WHEN: ":\n        term += 1"}, "line 11 would", True),
    "bounded counter": (GUARDED, {WHEN: " when term < 2:\n        term = term + 1"}, "line 11 would", True),
    "counter of rounds": (GUARDED, {WHEN: " when t == term:\n        term += 1"}, "would count", False),
    "counter with a flag": (GUARDED, {WHEN: " when not leads:\n        leads = true, term += 1"}, "would count", False),
    "maximum": (GUARDED, {WHEN: ":\n        term = max(term, t)"}, "would count", False),
    "senders": (GUARDED, {WHEN: f" from Q{WHEN}"}, "`Q`", True),
    "early return": (ELECTION, {IF: EARLY_RETURN}, "`when t == term`", True),
    "if beside when": (ELECTION, {IF: BOTH}, "`when not leads and (t == term or t == 2)`", True),
    "else": (ELECTION, {IF: f"{IF}\n        else:\n            leads = false"}, "`if`", False),
    "elif": (ELECTION, {IF: f"{IF}\n        elif t == 1:\n            leads = false"}, "`if`", False),
    "statement after if": (ELECTION, {IF: f"{IF}\n        term = t"}, "`if`", False),
    "test of a constant": (ELECTION, {"t == term and not leads": "BUG"}, "`if`", False),
    "if with kept votes": (ELECTION, KEPT, "`if`", False),
    "loss": (GUARDED, declaring("network: loss up to 1"), "`kept`", True),
    "delay": (GUARDED, declaring("network: delay 1..2"), "`kept`", False),
    "capacity": (GUARDED, declaring("network: capacity 2"), "`kept`", False),
    "fifo": (GUARDED, declaring("network: order fifo"), "`kept`", False),
    "kept in fifo": (GUARDED, KEPT | declaring("network: order fifo"), "remove `kept`", True),
    "retry": (RETRY, {}, "Remove `capacity`, and add `kept` to the declaration of `Claim` and `Granted`", True),
    "retry, only a capacity": (RETRY, {"    order fifo\n": ""}, "Remove `capacity`", True),
    "retry, capacity of the check": (RETRY, CAPACITY_IN_CHECK, "Remove `capacity`", True),
    "retry with resets": (RETRY, {"order fifo": "cut up to 1 drop"}, "`kept`", False),
    "no retry": (RETRY, {"Registry\n        start again": "Registry"}, "`again`", False),
    "all persistent": (GUARDED, declaring("network: duplicate"), "`kept`", False),
    "bound on deliveries": (GUARDED, declaring("bound few: delivered(Vote) <= 6"), "`kept`", False),
    "forall": (JOBS, {"safe:": "safe: forall w in Worker:"}, "~>", True),
    "exists": (JOBS, {"safe:": "safe: exists w in Worker:"}, "~>", False),
    "inner always": (JOBS, {"eventually": "eventually always"}, "~>", False),
    "unselected": (JOBS, declaring("invariant a: true\ncheck c: only = a expect holds"), "~>", False),
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("text", "edits", "advice", "is_given"), SPELLINGS.values(), ids=SPELLINGS)
def test_a_rewrite_is_suggested_only_where_it_fits(text, edits, advice, is_given):
    assert any(advice in note for note in notes_on(edited(text, edits))) == is_given


def savings_of(text):
    check = running_check(text)
    return Savings(replace(check, options=CheckOptions()), Causes(), lower_plan, 60)


@pytest.mark.parametrize(
    ("settings", "helps"),
    [
        ({"TOP": "2"}, True),
        ({"TOP": "8"}, False),
        ({"TOP": "2", "BUG": "true"}, False),
        ({"TOP": "true"}, False),
    ],
    ids=["smaller", "hardly smaller", "new violation", "invalid"],
)
def test_a_change_helps_only_if_it_is_valid_and_saves_much(settings, helps):
    text = """protocol Counter
const TOP = 9
const BUG = false
process P:
    var n: 0..9 = 0
    action count when n < TOP:
        n += 1
invariant safe: not BUG or P.n < 2
final: true
"""
    assert bool(savings_of(text).of(Bounds(settings=settings))) == helps


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "advice"),
    [
        (RETRY, ["add `kept`", "`after silence`"]),
        (edited(RETRY, {"a.grants > 0) <= 1": "a.grants > 0) <= 1\nbound few: delivered(Granted) <= 99"}), ["silence"]),
        (edited(ELECTION, {"Voter[3]": "Voter[4]"}), ["`when t == term", "add `kept`"]),
        (edited(GUARDED, KEPT | declaring("network: order fifo") | {"Voter[3]": "Voter[4]"}), ["remove `kept`"]),
    ],
    ids=["retry", "kept is refused", "votes", "kept in fifo"],
)
def test_the_report_has_the_rewrites_that_a_trial_confirms(text, advice, monkeypatch):
    monkeypatch.setattr(advice_module, "_SECONDS", 30)
    options = CheckOptions(limits=Limits(max_states=1000), search=SearchMode("bfs"))
    (check,) = check_text(text, options).checks
    measured = [note for note in check.notes if "In a trial" in note and note.startswith("line")]
    assert len(measured) == len(advice)
    assert all(part in note for part, note in zip(advice, measured, strict=True))


@pytest.mark.second_tier
def test_without_a_saving_the_largest_variables_are_named(monkeypatch):
    monkeypatch.setattr(Savings, "of", lambda *_: None)
    (check,) = check_text(RETRY, CheckOptions(limits=Limits(max_states=1000), reduce="none")).checks
    assert not any("kept" in note or "network.capacity" in note for note in check.notes)
    assert any("shares" in note and "the channel from Agent to Registry" in note for note in check.notes)


@pytest.mark.second_tier
def test_ctrl_c_leaves_the_advice_that_needs_no_search(monkeypatch):
    def interrupt(_progress):
        monkeypatch.setattr("dscheck.base.interruption._is_interrupted", True)
        raise KeyboardInterrupt

    (check,) = check_text(RETRY, CheckOptions(engine="reference"), observer=interrupt).checks
    assert check.interrupted
    assert "--search guided" in check.notes[-1]


@pytest.mark.second_tier
def test_a_note_lists_only_the_first_of_many_messages():
    kinds = [f"Vote{number}" for number in range(20)]
    declarations = "".join(f"message {kind}\n" for kind in kinds)
    handlers = "".join(f"    on 2 {kind}: pass\n" for kind in kinds)
    sends = "".join(f"        send {kind} to Chair\n" for kind in kinds)
    (note,) = notes_on(f"protocol P\n{declarations}process Chair:\n{handlers}process Voter[2]:\n    on start:\n{sends}")
    assert "Vote19" not in note
    assert note.count("and 12 more") == 2


@pytest.mark.second_tier
@pytest.mark.parametrize(("timeout", "expected"), [(None, 2), (600, 2), (4, 1)])
def test_a_short_timeout_also_shortens_the_advice(monkeypatch, timeout, expected):
    budgets = []
    monkeypatch.setattr(advice_module, "growth_of", lambda _system, seconds: budgets.append(seconds))
    check_text(TOKEN, CheckOptions(limits=Limits(max_states=2, timeout=timeout)))
    assert budgets == [expected]
