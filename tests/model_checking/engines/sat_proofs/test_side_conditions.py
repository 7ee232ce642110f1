"""Each condition on which a proof rests has a protocol that would pass without it. No search is behind the proof."""

from dataclasses import replace

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.sat_proofs import proof
from dscheck.model_checking.engines.sat_proofs.applicability import problem_of
from dscheck.model_checking.engines.sat_proofs.outcomes import is_sufficient, settled_by
from dscheck.model_checking.engines.sat_proofs.proof import Proved, Refuted
from dscheck.model_checking.model.analysis.rewriting import rewritten_in
from dscheck.model_checking.model.constraints import constrained
from dscheck.model_checking.model.domains import Bool, Id
from dscheck.model_checking.model.effects import Require, Write
from dscheck.model_checking.model.expressions import Apply, Literal, Read
from dscheck.model_checking.model.lowering.context import TRUE, negation
from dscheck.model_checking.model.lowering.encodings.byzantine import signature_tested_by
from dscheck.model_checking.model.system import TimeLimit
from dscheck.model_checking.semantics.replay import replay
from dscheck.results.verdict import Outcome
from tests.support.fixtures.tiered_cases import only_first
from tests.support.generators.history_protocols import protocol
from tests.support.oracles.history_proofs import result_of_proof, system_of

SET_FLAG = "action act when not flag:\n    flag = true"
COUNT_UP = "action up when level < 2:\n    level += 1"
PING_ONCE = "action act when not flag:\n    flag = true\n    send Ping(0) to others"
NEVER_SENDS = "action never when false:\n    send Vote(0) to Node\n    send Ping(0) to Node"
NO_FLAG = "invariant safe: all(not n.flag for n in honest(Node))"
LOW_LEVEL = "invariant safe: all(n.level < 2 for n in honest(Node))"
TRIVIAL = "invariant safe: len(seen) < 3"
ONE_PING = "invariant safe: count(n in Node if said(Ping(0), n)) != 1"
GREETER = (
    "message Hello kept\nprocess Greeter:\n    action greet:\n        send Hello to self\n    on Hello:\n        pass"
)
BYZANTINE = "faults.byzantine = 1"
CRASH = "faults.crash = 1"


def spec(members, properties=TRIVIAL, settings="", *, ordered=False, **shape):
    text = protocol(members, properties, settings, **shape)
    return text.replace("]:\n", "] ordered:\n", 1) if ordered else text


VIOLATED = {
    "the start fails": ("choice", spec(["on start:\n    choose p in others:\n        peer = p"], size=1)),
    "a process crashes inside `on start`": (
        "safe",
        spec(
            [
                "on start:\n    disk = 1\n    send Ping(0) to others",
                "on Ping(v) from q when crashed(q):\n    flag = true",
            ],
            "invariant safe: all(n.flag implies all(m.disk == 1 for m in Node) for n in Node)",
            "faults.crash = 1, faults.torn = true",
        ),
    ),
    "the constraint fails": (
        "choice",
        spec(["action act:\n    got += {1}"], TRIVIAL, "constraint min(Node.got) < 1", size=1).replace(
            "Node[1]:", "Node:"
        ),
    ),
    "the first pruned state is checked": (
        "safe",
        spec([COUNT_UP], LOW_LEVEL, "constraint all(n.level < 2 for n in Node)"),
    ),
    "a goal fails": ("division", spec([COUNT_UP], f"{TRIVIAL}\nreachable goal: any(1 / n.level == 2 for n in Node)")),
    "an invariant fails": (
        "absent",
        spec([SET_FLAG], "invariant safe: all(n.flag or n.table[0] >= 0 or true for n in Node)"),
    ),
    "`none` is not the empty set": (
        "safe",
        spec(
            ["action act when not flag:\n    flag = true, got += {0}\n    if len(got) > 1:\n        cert = got"],
            "invariant safe: all(n.flag implies n.cert != none for n in Node)",
        ),
    ),
    "the test of an empty branch fails": ("absent", spec(["action act:\n    if table[0] == 1:\n        pass"])),
    "the range of a parameter fails": ("absent", spec(["action act(v in groups[0]):\n    level = v"])),
    "a guard fails without a Byzantine signature": (
        "absent",
        spec(
            [
                "action talk:\n    send Vote(0) to Node\n    send Ping(0) to Node",
                "on Ping(v) from q when signed(Vote(v), q) or table[0] == 1:\n    flag = true",
            ],
            TRIVIAL,
            BYZANTINE,
        ),
    ),
    "a ghost sees a Byzantine signature": (
        "safe",
        spec(
            [
                "ghost var noted = false",
                "on Ping(v) from q:\n    noted = signed(Hello, q)",
                NEVER_SENDS,
            ],
            "invariant safe: all(not n.noted for n in honest(Node))",
            "faults.byzantine.Node = 1",
        ).replace("ghost var seen", f"{GREETER}\nghost var seen"),
    ),
    "a step needs a Byzantine signature": (
        "safe",
        spec([NEVER_SENDS, "on Ping(v) from q when signed(Vote(v), q):\n    flag = true"], NO_FLAG, BYZANTINE),
    ),
    "a loop visits a set in ascending order": (
        "safe",
        spec(["action act:\n    for v in {0, -1}:\n        level = 2 * v + 2"], LOW_LEVEL, size=1),
    ),
    "a step reads what it has added": (
        "assertion",
        spec(["action act when not flag:\n    flag = true, seen += {0}\n    assert len(seen) == 0"], size=1),
    ),
    "only the start sends": (
        "safe",
        spec(["on start:\n    send Ping(0) to others", "on Ping(v):\n    flag = true"], NO_FLAG),
    ),
    "a ghost set overflows": ("range", spec([COUNT_UP, "action act:\n    seen += {level}"])),
    "a step only sends": (
        "safe",
        spec(["action act:\n    send Ping(0) to others", "on Ping(v):\n    flag = true"], NO_FLAG),
    ),
    "a history is longer than that of a similar process": (
        "safe",
        spec(["action up when level < (1 if self == 0 else 2):\n    level += 1"], LOW_LEVEL, ordered=True),
    ),
    "the last process of an ordered set is Byzantine": (
        "safe",
        spec(
            ["action act when false:\n    send Ping(0) to Node", "on Ping(v) from q when q == 1:\n    flag = true"],
            NO_FLAG,
            BYZANTINE,
            ordered=True,
        ),
    ),
    "the whole crash budget is used": (
        "safe",
        spec(
            [SET_FLAG],
            "invariant safe: any(up(n) for n in Node)",
            "faults.crash = 2, faults.down = 2, faults.recover = 0",
        ),
    ),
    "the whole total budget is used": (
        "safe",
        spec([SET_FLAG], "invariant safe: any(up(n) for n in honest(Node))", f"{CRASH}, {BYZANTINE}, faults.total = 2"),
    ),
    "a message to a process that crashes later is handled": (
        "safe",
        spec(
            [PING_ONCE, "on Ping(v):\n    level = 2"], "invariant safe: all(n.level < 2 or up(n) for n in Node)", CRASH
        ),
    ),
    "dependent steps come in either order": (
        "safe",
        spec(["action first when flag:\n    level = 2", "action second when level == 0:\n    flag = true"], LOW_LEVEL),
    ),
    "a step enables one that is declared earlier": (
        "safe",
        spec(["action first when flag:\n    level = 2", "action second:\n    flag = true"], LOW_LEVEL),
    ),
    "a step is disabled by one that is declared earlier": (
        "safe",
        spec(
            ["action first:\n    flag = true", "action second when not flag:\n    level = 2"],
            "invariant safe: not any(n.flag and n.level == 2 for n in Node)",
        ),
    ),
    "independent steps both run": (
        "safe",
        spec(
            ["action first:\n    flag = true", "action second:\n    level = 2"],
            "invariant safe: not any(n.flag and n.level == 2 for n in Node)",
        ),
    ),
    "each process sends its own facts": (
        "safe",
        spec(["action act:\n    flag = true\n    send Ping(0) to Node"], ONE_PING),
    ),
    "each message is a fact of its own": (
        "safe",
        spec(
            ["action act(v in 0..1) when not flag:\n    flag = true\n    seen += {v}"],
            "invariant safe: len(seen) != 1",
            size=1,
        ),
    ),
    "the weight of a choice fails": (
        "division",
        spec(["action act:\n    choose x in {0: 1 / level, 1: 1} by chance:\n        pick = x"]),
    ),
    "steps that send come in either order": (
        "safe",
        spec(
            [
                "on Vote(v) when self == 0:\n    send Ping(1) to others",
                "action act when self == 0:\n    send Ping(0) to others",
                "on Ping(v) when self == 1:\n    got += {v}\n    send Vote(0) to others",
            ],
            "invariant safe: all(1 not in n.got for n in Node)",
            ordered=True,
        ),
    ),
    "a value of a map overflows": (
        "range",
        spec([SET_FLAG, "action fill:\n    table = {x: (3 if flag else 0) for x in 0..1}"], size=1),
    ),
    "a key of a map overflows": (
        "range",
        spec([COUNT_UP, "action act:\n    table = {x: 0 for x in 0..2 if x == level}"], size=1),
    ),
    "a condition selects between maps": (
        "safe",
        spec(
            [SET_FLAG, "action fill:\n    table = {x: 2 for x in 0..1} if flag else {x: level for x in 0..1}"],
            "invariant safe: all(get(n.table, 0, 0) < 2 for n in Node)",
            size=1,
        ),
    ),
    "`none` is a member of a set": (
        "safe",
        spec(
            ["var picks: set[0..1?] = {}", "action act:\n    picks += {pick}"],
            "invariant safe: all(x != none for n in Node for x in n.picks)",
            size=1,
        ),
    ),
    "the only possible operands fail": (
        "division",
        spec([SET_FLAG, "action divide:\n    level = 1 / (0 if flag else 1)"], size=1),
    ),
    "an echo has an origin": (
        "safe",
        spec([PING_ONCE, "on Ping(v) when level < 2:\n    level += 1\n    send Ping(v) to others"], LOW_LEVEL),
    ),
    "an echo starts in `on start`": (
        "safe",
        spec(
            [
                "on start:\n    send Ping(0) to others",
                "on Ping(v) when level < 2:\n    level += 1\n    send Ping(v) to others",
            ],
            LOW_LEVEL,
        ),
    ),
}


@pytest.mark.usefixtures("backend")
@pytest.mark.parametrize(("name", "text"), VIOLATED.values(), ids=VIOLATED)
def test_violation_is_found_and_replays(name, text):
    system = system_of(text)
    result = result_of_proof(system)
    assert isinstance(result, Refuted)
    replay(constrained(system), result.violations[name].schedule)


SIGNED = "on Ping(v) when any(signed(Vote(v), q) for q in Node):\n    flag = true"
TALK = "action talk:\n    send Ping(0) to Node\n    send Vote(0) to Node"
UNSAID = "invariant safe: not any(said(Vote(1), n) for n in Node)"
REFUSED = {
    "may disable": spec(["action act(p in others) when not crashed(p):\n    flag = true"], NO_FLAG, CRASH),
    "depends on what others": spec(["action act(p in others):\n    flag = crashed(p)"], NO_FLAG, CRASH),
    "the effect of a step": spec(["action act(p in others):\n    if crashed(p):\n        seen += {0}"], TRIVIAL, CRASH),
    "other than by `\\+=`": spec(["action act:\n    seen -= {0}"]),
    "not a ghost set": spec(["action act:\n    seen += {0}"]).replace("ghost var", "shared var"),
    "shared variable `turns`": spec(["action act:\n    turns = 1"], f"ghost var turns: 0..1 = 0\n{TRIVIAL}"),
    "which signatures": spec([TALK, SIGNED, "on Vote(v) when false:\n    pass"], UNSAID, BYZANTINE),
    "not persistent and unordered": spec([TALK], UNSAID, BYZANTINE, kept=""),
    "`said` reads": spec([TALK], UNSAID, f"{BYZANTINE}, network.order = fifo"),
    "`recover` steps": spec([SET_FLAG], TRIVIAL, f"{CRASH}, faults.recover = 1"),
    "`cut` steps": spec([PING_ONCE], TRIVIAL, "network.cut = 1"),
    "`pause` steps": spec([SET_FLAG], TRIVIAL, "faults.pause = 1"),
    "`capacity`": spec([PING_ONCE], TRIVIAL, "network.capacity = 1", kept=""),
    "`reset`": spec([PING_ONCE], TRIVIAL, f"{CRASH}, network.reset = true", kept=""),
    "real time": spec(["on start:\n    start alarm"]).replace("timer alarm", "timer alarm = 5"),
    "timing assumption": spec(["on start:\n    start alarm"], f"{TRIVIAL}\nassume alarm waits until true"),
    "uses `quiet`": spec([PING_ONCE], "invariant safe: quiet implies len(seen) < 3"),
    "clock of Node": spec(["clock lamport", "var last: stamp? = none", "action act:\n    last = now"]),
    "scenario": spec([SET_FLAG]).replace("check one: ", "scenario begun:\n    Node[0] act\ncheck one: from begun "),
    "prunes every initial state": spec([SET_FLAG], TRIVIAL, "constraint len(seen) > 0"),
    "too complex": spec([TALK, "on level Vote(v) when v == 70:\n    level = 1"]).replace(
        "Vote(v: 0..1)", "Vote(v: 0..70)"
    ),
    "no invariant": spec([SET_FLAG], "reachable goal: any(n.flag for n in Node)"),
    "possible values": spec(["var wide: 0..9999 = 0", "action act:\n    wide = 1"]),
}


def test_counterexample_to_an_awaited_property_is_preferred():
    members = [
        "action act(v in 0..2) when not flag:\n    flag = true, level = v",
        "action fail when flag:\n    assert level != 0",
    ]
    invariants = "\n".join(f"invariant not_{v}: all(n.level != {v} for n in Node)" for v in (1, 2))
    problem = problem_of(system_of(spec(members, invariants, size=1)))
    for name in ("not_1", "not_2", "assertion"):
        *_, result = proof.prove(problem, {name})
        assert name in result.violations


@pytest.mark.parametrize(("reason", "text"), REFUSED.items(), ids=REFUSED)
def test_unsupported_check_is_refused(reason, text):
    system = system_of(text)
    with pytest.raises(Refused, match=reason):
        result_of_proof(system)


def test_failure_that_needs_a_late_byzantine_process_gives_no_proof():
    formula = "len(honest(Node)) == 2 or (exists n in Node: not honest(n) or 1 / len(seen) == 1)"
    with pytest.raises(Refused, match="no run of the protocol"):
        result_of_proof(system_of(spec([SET_FLAG], f"invariant safe: {formula}", BYZANTINE)))


def test_byzantine_processes_may_be_anywhere_if_a_loop_can_hide_a_failure():
    loop = "action act:\n    for p in Node:\n        level += (1 if p == self else -1)"
    assert problem_of(system_of(spec([SET_FLAG], TRIVIAL, BYZANTINE))).symmetric == ("Node",)
    assert problem_of(system_of(spec([loop], TRIVIAL, BYZANTINE))).symmetric == ()


@pytest.mark.parametrize("access", ["reads", "writes"])
def test_access_to_another_process_is_refused(access):
    """No spec can do that today."""
    problem = problem_of(system_of(spec([SET_FLAG])))
    other = (Literal(1, Id("Node", 2)),)
    body = Require(Read("Node.flag", other, Bool())) if access == "reads" else Write("Node.flag", other, TRUE)
    (rule,) = problem.system.rules
    system = replace(problem.system, rules=(replace(rule, body=(body, *rule.body)),))
    with pytest.raises(Refused, match=f"{access} `Node.flag` of another process"):
        list(proof.prove(replace(problem, system=system), ()))


def test_step_that_needs_a_withheld_signature_is_refused():
    """No spec can do that today. Only the Byzantine process could sign, so no fact shows the negation."""
    text = spec([NEVER_SENDS, "on Ping(v) from q when signed(Vote(v), q):\n    flag = true"], NO_FLAG, BYZANTINE)
    problem = problem_of(system_of(text))

    def negated(part):
        if signature_tested_by(part) is None:
            return None
        unsent = replace(
            part.right, arguments=(part.right.arguments[0], Literal(frozenset(), part.right.arguments[1].domain))
        )
        return negation(replace(part, right=unsent))

    system = replace(problem.system, rules=rewritten_in(problem.system.rules, negated))
    with pytest.raises(Refused, match="a Byzantine signature may disable"):
        list(proof.prove(replace(problem, system=system), ()))


def test_property_that_reads_a_mailbox_is_refused():
    """No spec can do that today, except through `quiet`."""
    system = system_of(spec([PING_ONCE]))
    mailbox = system.variable("kept Ping Node->Node")
    sent = Read(mailbox.name, (Literal(0, Id("Node", 2)),) * 2, mailbox.domain)
    reading = replace(system.properties[0], condition=Apply("==", (sent, sent), Bool()))
    with pytest.raises(Refused, match="reads the network"):
        problem_of(replace(system, properties=(reading,)))


def test_property_that_observes_the_steps_is_refused():
    system = system_of(spec([SET_FLAG]))
    observing = replace(system.properties[0], origin=TimeLimit(()))
    with pytest.raises(Refused, match="observes the steps"):
        problem_of(replace(system, properties=(observing,)))


def test_operator_that_is_not_listed_is_refused(monkeypatch):
    monkeypatch.setattr("dscheck.model_checking.engines.sat_proofs.applicability.OPERATORS", frozenset())
    with pytest.raises(Refused, match="the operator"):
        problem_of(system_of(spec([COUNT_UP])))


def test_history_beyond_the_limit_gives_no_proof(monkeypatch):
    monkeypatch.setattr(proof, "MAX_STEPS", 1)
    with pytest.raises(Refused, match="over 1 steps"):
        result_of_proof(system_of(spec([COUNT_UP], LOW_LEVEL)))


def test_solution_that_does_not_replay_is_no_counterexample():
    text = spec([PING_ONCE, "on Ping(v) when level < 2:\n    level += 1"], LOW_LEVEL, kept="")
    with pytest.raises(Refused, match="no run of the protocol"):
        result_of_proof(system_of(text))


HOLDING = {
    "the crash budget": spec([SET_FLAG], "invariant safe: any(up(n) for n in Node)", CRASH),
    "the limit on those that are down": spec(
        [SET_FLAG], "invariant safe: any(up(n) for n in Node)", "faults.crash = 2, faults.down = 1, faults.recover = 0"
    ),
    "the total budget": spec(
        [SET_FLAG], "invariant safe: any(up(n) for n in honest(Node))", f"{CRASH}, {BYZANTINE}, faults.total = 1"
    ),
    "a lost message": spec([PING_ONCE], TRIVIAL, "network.loss = 1"),
    "echoes without an origin": spec(
        ["on Ping(v):\n    flag = true\n    send Vote(v) to others", "on Vote(v):\n    send Ping(v) to others"], NO_FLAG
    ),
    "a Byzantine process handles nothing": spec(
        [
            "on start:\n    send Ping(0) to Node",
            "on Ping(v) from q when q != self and v == 0:\n    send Vote(0) to Node",
        ],
        "invariant safe: all(honest(n) or not said(Vote(0), n) for n in Node)",
        BYZANTINE,
    ).replace("on Vote(v):", "on Vote(v) when false:"),
    "a timer that waits for silence": spec(["on start:\n    start alarm"]).replace(
        "timer alarm", "timer alarm after silence"
    ),
}


@pytest.mark.usefixtures("backend")
@pytest.mark.parametrize("text", only_first(HOLDING.values()), ids=HOLDING)
def test_invariant_is_proved(text):
    assert isinstance(result_of_proof(system_of(text)), Proved)


def outcomes_of(text):
    system = system_of(text)
    return settled_by(constrained(system), result_of_proof(system))


LEFT_TO_THE_SEARCH = {
    "deadlock": ("deadlock", spec([SET_FLAG]).replace("final: true", "final: false")),
    "step property": ("still", spec([SET_FLAG], f"{TRIVIAL}\nstep still: all(n.flag == old(n.flag) for n in Node)")),
    "failure of a step property": ("division", spec([SET_FLAG], f"{TRIVIAL}\nstep odd: 1 / len(seen) == 1")),
    "witness that delivers twice": (
        "goal",
        spec(
            [PING_ONCE, "on Ping(v) when level < 2:\n    level += 1"],
            f"{TRIVIAL}\nreachable goal: any(n.level == 2 for n in Node)",
            kept="",
        ),
    ),
    "goal in a pruned state": (
        "goal",
        spec(
            [COUNT_UP],
            f"{TRIVIAL}\nreachable goal: all(n.level == 2 for n in Node)",
            "constraint all(n.level < 1 for n in Node)",
        ),
    ),
    "goal beyond the constraint": (
        "goal",
        spec(
            [SET_FLAG],
            f"{TRIVIAL}\nreachable goal: count(n in honest(Node) if n.flag) == 2",
            f"{BYZANTINE}, constraint len(honest(Node)) < 2",
        ),
    ),
}


@pytest.mark.parametrize(("name", "text"), LEFT_TO_THE_SEARCH.values(), ids=LEFT_TO_THE_SEARCH)
def test_proof_does_not_settle(name, text):
    outcomes = outcomes_of(text)
    assert outcomes["safe"] is Outcome.HOLDS
    assert name not in outcomes


def test_goal_that_only_circular_echoes_reach_is_violated():
    members = ["on Ping(v):\n    flag = true\n    send Vote(v) to others", "on Vote(v):\n    send Ping(v) to others"]
    assert (
        outcomes_of(spec(members, f"{TRIVIAL}\nreachable goal: any(n.flag for n in Node)"))["goal"] is Outcome.VIOLATED
    )


def test_premise_that_only_a_pruned_state_meets_is_exercised():
    invariant = "invariant safe: all(n.level == 1 implies len(seen) == 0 for n in Node)"
    proved = result_of_proof(system_of(spec([COUNT_UP], invariant, "constraint all(n.level < 1 for n in Node)")))
    assert not proved.refuted.premises


@pytest.mark.parametrize(("test", "dead"), [("level == 2", {0}), ("level < 2", {1})], ids=["if", "else"])
def test_written_branch_that_never_runs_is_refuted(test, dead):
    rise = "action rise when level == 0:\n    level = 1"
    branch = f"action act when not flag:\n    if {test}:\n        flag = true\n    else:\n        flag = true, pick = 1"
    assert result_of_proof(system_of(spec([rise, branch], size=1))).refuted.branches == dead


def test_unconfirmed_step_does_not_end_a_strict_search():
    members = [PING_ONCE, "on Ping(v) when level < 2:\n    level += 1", "action late when level == 2:\n    pick = 1"]
    system = system_of(spec(members, kept=""))
    proved = result_of_proof(system)
    assert is_sufficient(system, proved, is_strict=False)
    assert not is_sufficient(system, proved, is_strict=True)
