"""An explanation names the right argument, process and function, and marks the right steps."""

import pytest

import dscheck
from dscheck.cli import commands
from dscheck.results.blame import blamed_steps

pytestmark = pytest.mark.second_tier

JOBS = """
process Runner:
    var done: map[0..2, bool] = {0: true, 1: false, 2: false}
    var blocked: set[0..2] = {1, 2}
    var ticks: bool = false
"""
STEPS = """
process Node[3] ordered:
    var x: 0..2 = 0
    var seen: set[0..2] = {}
"""
RAISE = STEPS + "    action raise when x < 2: x += 1\n"
LEADER = """
process Server:
    var leads: bool = true
process Node[2] ordered:
    var leads: bool = self == Node.first
    action take_over when not leads and (crashed(Node.first) or crashed(Server)): leads = true
"""
PHASES = """
const FAST = false
process Worker:
    var phase: first | second | third = first
    var saved: first | second | third = first
    var other: first | second | third = second
    var rounds: 0..1 = 0
"""
GRANTS = """
message Grant
process Server:
    var banned: set[Client] = {Client.last}
    var told: set[Client] = {}
    fair action grant(c in Client) when c not in told and c not in banned:
        told += {c}
        send Grant to c
process Client[2] ordered:
    var served: bool = false
    on Grant: served = true
"""
ASKS = """
message Ask(k: 0..2)
process Server:
    var got: set[0..2] = {}
    var closed: set[0..2] = {0, 2}
    on Ask(k) when k not in closed: got += {k}
process Client:
    on start:
        for k in 0..2: send Ask(k) to Server
"""
ENDS = "\neventually ends: Worker.phase == second"

# A spec without its first line, statements that `why` must contain, and after "not" those that it must not.
WHY = {
    "stuck argument, blocking conjunct first": (
        JOBS + "    fair action finish(i in 0..2) when i not in blocked and not done[i]: done[i] = true\n"
        "eventually all_done: Runner.done[2]",
        "finish(2) needs i not in blocked",
    ),
    "stuck argument while another one repeats": (
        JOBS + "    fair action finish(i in 0..2) when i not in blocked: done[i] = true, ticks = not ticks\n"
        "eventually all_done: Runner.done[2]",
        "finish(2) needs i not in blocked",
        "not last ran",
    ),
    "stuck argument in a deadlock": (
        JOBS + "    action finish(i in 0..2) when not done[i] and i not in blocked: done[i] = true\n"
        "final: Runner.done[2]",
        "finish(2) needs i not in blocked",
    ),
    "stuck argument of an unreachable goal": (
        JOBS + "    action finish(i in 0..2) when i not in blocked: done[i] = true\nreachable last: Runner.done[2]",
        "finish(2) needs i not in blocked",
    ),
    "stuck receiver": (
        GRANTS + "eventually all_served: forall c in Client: c.served",
        "grant(Client[1]) needs c not in banned",
    ),
    "stuck message": (
        ASKS + "final: true\neventually last: 2 in Server.got",
        "on Ask(2) from Client needs k not in closed",
        "not Ask(0)",
    ),
    "two variables must change together": (
        PHASES + "    fair action both when rounds == 1: phase = third, other = third\n"
        "eventually same: Worker.phase == Worker.other",
        "no step can set phase to a value that helps on its own",
    ),
    "no branch of a conditional helps": (
        PHASES + "    fair action again when rounds == 1: phase = third if saved == first else first" + ENDS,
        "no step can set phase so that Worker.phase == second is true",
    ),
    "a constant disables the branch that helps": (
        PHASES + "    fair action again when rounds == 1: phase = second if FAST else first" + ENDS,
        "no step can set phase so that Worker.phase == second is true",
    ),
    "a computed value is not promised": (
        PHASES + "    fair action finish when phase == second: phase = third\n"
        "    fair action again when phase == third: phase = saved\neventually ends: Worker.phase == third",
        "only `again` might set phase",
    ),
    "an unfair step whose value does not help": (
        PHASES + "    action lazy: phase = saved" + ENDS,
        "not could set phase",
    ),
    "an unfair step whose value helps": (
        PHASES + "    action lazy: phase = other" + ENDS,
        "lazy could set phase, but is not fair",
    ),
    "a condition accepts another value that a step assigns": (
        PHASES + "    action leave when rounds == 1: phase = third\n"
        "final: Worker.phase == second or Worker.phase == third",
        "leave needs rounds == 1",
        "not no step can",
    ),
    "a guard that flickers": (
        PHASES
        + "    fair action flip: rounds = 1 - rounds\n    fair action go when rounds == 1: phase = second"
        + ENDS,
        "`strong fair action go`",
    ),
    "a starved step that the goal does not need": (
        PHASES + "    fair action flip: rounds = 1 - rounds\n    fair action go when rounds == 1: saved = third" + ENDS,
        "not starved",
    ),
    "calls with bound arguments": (
        RAISE + "def twice(p) = 2 * p.x\ninvariant same: forall p, q in Node: twice(p) == twice(q)",
        "twice(p) = 2",
        "twice(q) = 0",
        "Node[1].x = 0",
    ),
    "nested calls and a condition": (
        RAISE + "def cap(n) = 1 if n > 1 else n\ndef load(p) = cap(p.x + 1)\n"
        "invariant low: forall p in Node: p.x == 0 or load(p) == 0",
        "load(p) = 1",
        "cap(p.x + 1) = 1",
        "n > 1 is true",
    ),
    "a name that hides another": (
        RAISE + "def total() = sum(p.x for p in Node)\ninvariant low: forall p in Node: total() <= p.x",
        "p = Node[0]: 1, Node[1]: 0",
        "not p_2",
    ),
    "generator of its own elements": (
        RAISE + "invariant low: max(q for q in Node if q.x == 0) != Node.last",
        "q = Node[0], Node[1], Node[2]",
    ),
    "crashed member": (
        LEADER + "faults: crash up to 1 of Node\ninvariant one: len({p for p in Node if p.leads}) <= 1",
        "p = Node[0] (crashed), Node[1]",
    ),
    "crashed witness": (
        LEADER
        + "faults: crash up to 1 of Node\ninvariant one: forall p, q in Node: p.leads and q.leads implies p == q",
        "for p = Node[0] (crashed), q = Node[1]",
        "not has crashed",
    ),
    "crashed owner": (
        LEADER + "faults: crash up to 1 of Server\ninvariant one: not (Server.leads and Node.last.leads)",
        "Server has crashed",
    ),
}
NAMED = STEPS + "    action set(v in 1..2) when x == 0: x = v\n"
RELAY = STEPS + "    action ask when x == 0:\n        x = 1\n        send Go to others\n    on Go: x = 2\nmessage Go\n"
# A spec, and the numbers of the marked steps.
MARKED = {
    "set of values": (NAMED + "invariant one: len({p.x for p in Node if p.x != 0}) <= 1", [1, 2]),
    "sum": (NAMED + "invariant low: sum(p.x for p in Node) < 6", [1, 2, 3]),
    "count through a function": (
        NAMED + "def busy(n) = n.x > 0\ninvariant few: count(p in Node if busy(p)) < 3",
        [1, 2, 3],
    ),
    "count that is too low": (NAMED + "invariant spare: count(p in Node if p.x == 0) >= 1", [1, 2, 3]),
    "element that is not counted": (RELAY + "invariant few: count(p in Node if p.x == 2) < 1", [2]),
    "forall without a counterexample": (NAMED + "invariant spare: not (forall p in Node: p.x > 0)", [1, 2, 3]),
    "entries of one set": (
        STEPS + "    action see(v in 0..2): seen += {v}\ninvariant few: len(Node.first.seen) < 3",
        [1, 2, 3],
    ),
    "range of a quantifier": (
        STEPS + "    action see(v in 0..2): seen += {v}\ninvariant one: forall a, b in Node.first.seen: a == b",
        [1, 2],
    ),
    "overwritten value": (RAISE + "invariant low: Node.first.x < 2", [2]),
}


def run_of(text):
    (check,) = dscheck.check_text(f"protocol P\n{text}\n", engine="definition").checks
    return (*check.counterexamples, *check.closest)[0]


def statements(reasons):
    return "".join(f"{reason.statement}\n{statements(reason.because)}" for reason in reasons)


@pytest.mark.parametrize("case", WHY)
def test_why(case):
    text, *expected = WHY[case]
    why = statements(run_of(text).why)
    for statement in expected:
        assert (statement.removeprefix("not ") in why) != statement.startswith("not "), why


@pytest.mark.parametrize("case", MARKED)
def test_writers_of_offending_values_are_marked(case):
    text, expected = MARKED[case]
    run = run_of(text)
    assert [number + 1 for number in blamed_steps(run)] == expected, statements(run.why)
    assert {cause.step for cause in run.causes} >= set(expected)


def test_random_runs_mention_shorter_counterexamples_only_after_finding_one(tmp_path, capsys):
    for bound, is_violated in ((2, True), (3, False)):
        (tmp_path / "a.dsc").write_text(f"protocol P\n{RAISE}invariant low: Node.first.x < {bound}\n")
        commands.run(["simulate", str(tmp_path / "a.dsc"), "--judge", "--runs", "3", "--format", "json"])
        assert ("a shorter counterexample" in capsys.readouterr().out) == is_violated
