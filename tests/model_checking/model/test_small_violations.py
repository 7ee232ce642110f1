"""Specs of a few lines, each with a violation that one rule of the lowering exposes."""

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.lowering.context import Lowering
from dscheck.model_checking.model.lowering.network.persistent_messages import runs_once
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of
from dscheck.model_checking.semantics.step import initial_states, transitions
from tests.support.fixtures.small_specs import block, process, spec
from tests.support.oracles.agreement import system_of


def acting(variables, *statements):
    return process("A", *variables.split("; "), block("action go", *statements))


def client(target, statements):
    action = block("action go when not done", "done = true", *statements.split("; "))
    return [process("A", "var done = false", action), f"linearizable history: {target}"]


TWO = "var n: 0..2 = 2"
TIMER = "timer t; on timeout t: pass"
DRAW = "choose k in {} by chance: pass"

# The declarations, and the run-time error of the first step.
FAILURES = {
    "item of a list": ([acting(f"{TWO}; var l: list[0..1, 2] = []", "l = [n]")], "range"),
    "key of a map": ([acting(f"{TWO}; var m: map[0..1, 0..2] = {{}}", "m = {n: 0}")], "range"),
    "value of a map": ([acting(f"{TWO}; var m: map[0..2, 0..1] = {{}}", "m = {0: n}")], "range"),
    "optional number": ([acting(f"{TWO}; var o: 0..1? = none", "o = n")], "range"),
    "ID above a range": ([process("A[3] ordered", "var n: 0..1 = 0", "action go: n = self")], "range"),
    "ID below a range": ([process("A[2] ordered", "var n: 1..2 = 1", "action go: n = self")], "range"),
    "negative remainder": ([acting("var n: 0..2 = 1; var d: -2..-2 = -2", "n = n % d")], "range"),
    "last of no processes": (
        [process("B[0] ordered", "var x = false"), acting("var o: B? = none", "o = B.last")],
        "absent",
    ),
    "minimum of nothing before a requirement": (
        [acting(f"{TWO}; var s: set[0..2] = {{}}", "let least = min(k for k in s)", "require false")],
        "choice",
    ),
    "item of a list before a requirement": (
        [acting(f"{TWO}; var l: list[0..2, 2] = [1, 0]", block("for k in l", "assert k == 0", "require k == 1"))],
        "assertion",
    ),
    "negative duration": ([acting(f"var n: -1..1 = -1; {TIMER}", "start t for n..inf")], "range"),
    "zero duration": ([acting(f"var n: 0..1 = 0; {TIMER}", "start t for n")], "range"),
    "empty duration": ([acting(f"{TWO}; {TIMER}", "start t for n..1")], "range"),
    "equal literal keys of weights": (["const K = 1", acting(TWO, DRAW.format("{1: 1, K: 2}"))], "choice"),
    "equal computed keys of weights": ([acting(TWO, DRAW.format("{2: 1, n: 2}"))], "choice"),
    "equal keys of weights in a list": ([acting(TWO, block("for w in [{2: 1, n: 2}]", DRAW.format("w")))], "choice"),
    "equal keys of weights in a comprehension": (
        [acting(TWO, block("for w in [{2: 1, j: 2} for j in [n]]", DRAW.format("w")))],
        "choice",
    ),
}

# Formulas that are true in the initial state. A wrong value would let the opposite claim pass.
STATE = process("A", "var n: 0..3 = 2", "var s: set[0..2] = {0, 1}", "var l: list[0..2, 3] = [2, 1, 0]")
FORMULAS = {
    "ranges": ["A.n not in 0..1", "0..A.n == {0, 1, 2}", "A.n..3 == {2, 3}"],
    "subsets": ["A.s > {0}", "not (A.s > A.s)", "A.s >= A.s", "len(subsets(A.s)) == 4", "{2} not in subsets(A.s)"],
    "slices": ["A.l[..1] == [2]", "A.l[1..2] == [1]"],
    "aggregates": [
        "count(a, b in A.s if a <= b) == 3",
        "not any(k == 0 for k in A.s if k > 0)",
        "max(b for a in A.s for b in A.s if b < a) == 0",
    ],
}

# The definition of a constant, and its value.
CONSTANTS = {
    "1 if N > 2 else 0": 0,
    "min(N, 5) + max(N, 5) * 10": 52,
    "sum(k for k in 0..3 if k != N)": 4,
    "count(k in 0..3 if k > N)": 1,
    "len({k / 2 for k in 0..3})": 2,
    "forall k in 0..3: k < N": False,
    "all(k < N for k in 0..3)": False,
    "min(k for k in N..5) + max(k for k in N..5) * 10": 52,
}

VOTE = "on start: send M to A"
RESTART = "faults:\n    crash up to 1 of A\n    recover up to 1 of A"
COUNTING = process("A", "var n: 0..2 = 0", "action go when n < 2: n += 1")
PING = ["message M", process("A", VOTE, "on M: pass")]

# The declarations, and the violated properties.
VIOLATIONS = {
    "old of a parameter": (["def same(v) = v == old(v)", COUNTING, "step p: same(A.n)"], {"p"}),
    "old of quiet": ([COUNTING.replace("action", "fair action"), "step p: old(quiet) == quiet"], {"p"}),
    "old of an event order": (
        [
            process("A", "var x = false", block("action go when not x", "x = true", "event a", "event b")),
            "step p: old(a -> b) == (a -> b)",
        ],
        {"p"},
    ),
    "concurrent events": (
        [process("A", "action go: event a"), process("B", "action go: event b"), "invariant p: not (a || b)"],
        {"p"},
    ),
    "return in a choice": (
        [
            acting(TWO, block("choose early in bool", block("if early", "n = 1", "return")), "n = 2"),
            "invariant p: A.n != 1",
        ],
        {"p"},
    ),
    "difference of counters": ([*PING, "bound p: sent(M) - delivered(M) >= 1"], {"p"}),
    "factor after a counter": ([*PING, "bound p: delivered(M) * 2 <= 1"], {"p"}),
    "pause": ([acting(TWO, "pass"), "faults:\n    pause up to 1", "invariant p: not paused(A)"], {"p"}),
    "crash in a pause": (
        [
            process("A", "var x = false"),
            f"{RESTART}\n    pause up to 1 of A",
            "step p: old(paused(A) and up(A)) and not up(A) implies paused(A)",
        ],
        {"p"},
    ),
    "link within a set": (
        [
            "message M",
            process("A[2]", "action go when false: send M to others", "on M: pass"),
            "network:\n    cut up to 1 of A",
            "invariant p: forall a, b in A: linked(a, b)",
        ],
        {"p"},
    ),
    "torn step that would block": (
        [
            "message M",
            acting("durable var x = false; on M: pass", "x = true", "send M to self", "send M to self"),
            "network:\n    capacity 1 block",
            "faults:\n    crash up to 1\n    torn",
            "invariant p: not A.x",
        ],
        {"p"},
    ),
    "votes that a crash erases": (
        [
            "message M",
            process("V[2]", VOTE),
            process("A", "durable var won = false", "on 2 M: won = true"),
            RESTART,
            "bound p: not A.won implies delivered(M) <= 1",
            "final: true",
        ],
        {"p"},
    ),
    "queue": (
        client(
            "queue",
            "invoke enqueue(1); respond enqueue; invoke enqueue(2); respond enqueue; "
            "invoke dequeue; respond dequeue with 2",
        ),
        {"history"},
    ),
    "stack": (
        client("stack", "invoke push(1); respond push; invoke push(2); respond push; invoke pop; respond pop with 1"),
        {"history"},
    ),
    "release of a free lock": (client("lock", "invoke release; respond release"), {"history"}),
    "lost put": (client("kv", "invoke put(0, 1); respond put; invoke get(0); respond get with none"), {"history"}),
    "lost element": (
        client("set", "invoke add(1); respond add; invoke contains(1); respond contains with false"),
        {"history"},
    ),
    "minimum of concurrent vectors": (
        [
            process("A[2]", "clock vector", "var at: vector[A]? = none", "action go when at == none: at = now"),
            "def marked() = forall a in A: a.at != none",
            "invariant least: marked() implies exists a in A: min(b.at for b in A) == a.at",
            "invariant greatest: marked() implies exists a in A: max(b.at for b in A) == a.at",
        ],
        {"least", "greatest"},
    ),
    "restarted entry of a timer": (
        [
            process(
                "A",
                "var x = false",
                "timer t[0..0]",
                "on start: start t[0]",
                "on timeout t[i]: x = true",
                block("action again", "stop t[0]", "start t[0]"),
            ),
            "eventually p: A.x",
        ],
        {"p"},
    ),
    "strong fairness with torn steps": (
        [
            process("A", "durable var x = false", "strong fair action save: x = true"),
            "faults:\n    down up to 1\n    torn",
            "progress p: (always eventually up(A)) implies eventually A.x",
        ],
        {"p"},
    ),
    "vote that a failed link withholds": (
        [
            "message M kept",
            process("V", VOTE),
            process("A", "var x = false", "on 1 M: x = true"),
            "network:\n    cut up to 1",
            "always reachable p: A.x",
        ],
        {"p"},
    ),
}

# Claims about the times `t` and `u = t + 3`.
TIMES = {
    "differences": ["u - t == 3", "2 < u - t", "5 - (u - t) == 2", "u - 1 == t + 2", "min(u - t, 2) == 2"],
    "collections": ["min(t, u) == t", "max(v for v in {t, u}) == u", "u in {t} + {u}", "(t, 1) < (u, 0)"],
}

# The guard and the statements of a quorum handler, and whether it can run only once.
QUORUM_HANDLERS = {
    "flag": ("n == 0", "n = 1", True),
    "early return": ("n == 0", "if v == 0: return; n = 1", False),
    "computed value": ("n == 0", "n = v", False),
    "computed first value": ("n == v", "n = 1", False),
    "shared flag": ("not s", "s = true", False),
    "set of fields": ("v not in done", "done += {v}", True),
    "set without the field": ("v not in done", "done += {0}", False),
    "set that shrinks": ("v not in done", "done += {v}; done -= {1 - v}", False),
}


@pytest.mark.parametrize("name", FAILURES)
def test_a_step_reports_its_error(name):
    declarations, failure = FAILURES[name]
    system = system_of(spec(*declarations))
    (state,), _ = initial_states(system)
    assert {step.failed.failure.property for step in transitions(system, state) if step.failed} == {failure}


@pytest.mark.parametrize("name", FORMULAS)
def test_a_formula_has_its_value(name):
    system = system_of(spec(STATE, *(f"invariant p{at}: {text}" for at, text in enumerate(FORMULAS[name]))))
    (state,), _ = initial_states(system)
    assert [prop.text for prop in system.properties if not evaluate(prop.condition, scope_of(system, state))] == []


def test_constants_have_their_values():
    constants = (f"const C{at} = {text}" for at, text in enumerate(CONSTANTS))
    settings = system_of(spec("const N = 2", *constants, STATE)).settings
    found = {text: settings[f"C{at}"] for at, text in enumerate(CONSTANTS)}
    assert found == {text: str(value).lower() for text, value in CONSTANTS.items()}


@pytest.mark.parametrize("name", VIOLATIONS)
def test_the_violation_is_found(name):
    declarations, violated = VIOLATIONS[name]
    assert explore_system(system_of(spec(*declarations)), "definition", reduce="none").violations.keys() == violated


def test_equal_keys_of_a_nested_comprehension_disable_symmetry():
    variables = "var m: map[0..0, 0..1] = {0: 0}", "var v: map[A, 0..1] = {q: 0 for q in A}"
    assert not system_of(
        spec(process("A[2]", *variables, "action go: m = {k: v[q] for k in 0..0 for q in A}"))
    ).symmetric


@pytest.mark.parametrize(
    "condition",
    ["not A.x and B.x", "B.x if not A.x else false", "count(b in {B} if b.x) > 0", "sum(b.n for b in {B}) > 0"],
)
def test_an_assumption_does_not_wait_for_a_crashed_process(condition):
    waiting = process("A", "var x = false", "timer t", "on start: start t", "on timeout t: x = true")
    awaited = process("B", "var x = false", "var n: 0..1 = 0")
    text = spec(waiting, awaited, f"assume t waits until {condition}", "faults:\n    crash up to 1 of B")
    system = system_of(text)
    (state,), _ = initial_states(system)
    (crash,) = transitions(system, state)
    assert [system.rules[step.rule].kind for step in transitions(system, crash.successor)] == ["timeout"]


@pytest.mark.parametrize("name", TIMES)
def test_a_claim_about_times_has_its_value(name):
    claims = (f"assert {claim}" for claim in TIMES[name])
    system = system_of(spec(acting("clock physical offset 1", "let t = now", "let u = t + 3", *claims)))
    (state,), _ = initial_states(system)
    assert {step.failed for step in transitions(system, state)} == {None}


@pytest.mark.parametrize("name", QUORUM_HANDLERS)
def test_only_a_quorum_handler_that_disables_itself_for_good_runs_once(name):
    guard, statements, expected = QUORUM_HANDLERS[name]
    handler = block(f"on 1 M(v) when {guard}", *statements.split("; "))
    chair = process("A", "var n: 0..1 = 0", "var done: set[0..1] = {}", "on start: send M(0) to A", handler)
    checked = read_spec(SourceFile("spec", spec("message M(v: 0..1) kept", "shared var s = false", chair)))
    lowering = Lowering(checked, plans_of(checked, {})[0].configuration)
    assert runs_once(lowering, checked.processes["A"].handlers[0], "A") == expected
