"""Dead-variable reduction preserves results, alone and with other reductions."""

from dataclasses import replace
from pathlib import Path

import pytest

from dscheck.model_checking.engines.reductions.dead_variables import DeadVariable, classify_variables, never_read_again
from dscheck.model_checking.engines.reductions.description import describe_reductions
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.analysis.read_sets import reads_in
from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.effects import Write
from dscheck.model_checking.model.expressions import Invoke, Literal, Read
from dscheck.model_checking.model.system import Definition
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of
from dscheck.model_checking.semantics.step import initial_states, rule_transitions
from tests.support.fixtures.sweeps import assert_exercised, further_seeds
from tests.support.fixtures.tiered_cases import one_healthy
from tests.support.oracles.unreduced_search import agree, compared, systems

SPECS = sorted((Path(__file__).resolve().parents[4] / "specs").glob("*.dsc"))
TEMPLATE = """protocol Phases
message M(n: 0..3)
process P:
    var mode: idle | busy | done = idle
    var x: 0..3 = 0
    action begin(n in 1..3) when mode == idle:
        x = n, mode = busy
    action finish when x > 0 and mode == busy:
        mode = done
    on M(n): pass
    {more}
final: true
{claim}
"""
BOTH = "when mode == idle or mode == done"
CASES = [
    ("", "", BOTH, 5),
    ("action again when mode == done: mode = idle", "", BOTH, 5),
    ("action back when mode == done: mode = busy", "", "when mode == idle", 7),
    ("action turn when mode == done: x = 3 - x", "", BOTH, 5),
    ("action grow when mode == done: x += 1", "", "when mode == idle", 7),
    ("action odd when 6 / (3 - x) > 1 and mode == busy: pass", "", "no variable is ever dead", 7),
    ("action look when mode == done: assert x != 2", "", "when mode == idle", 7),
    ("action back when mode == done: x = 3 - x, mode = busy", "", "when mode == idle", 8),
    ("action back when mode == done:\n        for i in 1..0: x = 1\n        mode = busy", "", "when mode == idle", 7),
    ("", "invariant low: P.mode != done or P.x < 3", "no variable is ever dead", 7),
    ("", "eventually ends: P.mode == done", BOTH, 5),
    ("", "faults: crash up to 1 of P", f"{BOTH} or not up", 6),
]


@pytest.mark.parametrize(("more", "claim", "note", "states"), one_healthy(CASES, healthy=BOTH, column=2))
def test_dead_variable_is_reset(more, claim, note, states):
    (system,) = systems(TEMPLATE.format(more=more, claim=claim))
    _, less = compared(system, "values")
    assert less.notes[-1].endswith(note)
    assert less.statistics.states == states


@pytest.mark.parametrize("engine", ["definition", "reference", "native"])
def test_every_engine_resets_the_same_variables(engine):
    (system,) = systems(TEMPLATE.format(more="", claim=""))
    assert explore_system(system, engine, reduce="values").statistics.states == 5


def test_each_variable_is_listed_with_its_reason():
    (system,) = systems(TEMPLATE.format(more="", claim="reachable ends: P.mode == done"))
    assert list(describe_reductions(system))[:3] == [
        "dead variables",
        "  P.mode is kept: ends reads it",
        f"  dead-variable reduction: P.x is reset {BOTH}",
    ]


@pytest.mark.second_tier
def test_generated_protocols_agree():
    assert agree("values,dead,symmetry", range(100, 112)) > 5


@pytest.mark.slow
@pytest.mark.parametrize("reduce", ["values", "values,dead", "values,symmetry", "dead,symmetry", "all"])
@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(5000, 5002), *further_seeds(5_000, 20)])
def test_thousands_of_protocols_agree(reduce, seeds):
    assert_exercised(lambda seed: agree(reduce, [seed]), seeds, witness=5_001)


@pytest.mark.slow
@pytest.mark.parametrize("reduce", ["values", "values,symmetry"])
@pytest.mark.parametrize("spec", SPECS, ids=lambda path: path.stem)
def test_shipped_specs_agree(spec, reduce):
    for system in systems(spec.read_text("utf-8")):
        compared(system, reduce, 50_000)


# `x` is set once and then read by the assertion. `n` is too large to be a phase, so the analysis cannot know its value.
TRAP = """protocol Trap
process P:
    var x: 0..3 = 0
    var n: 0..99 = 0
    var mode: idle | waiting | busy = idle
    var held: 0..1? = none
    var spare: 0..1? = none
    action begin when mode == idle: x = 3, mode = waiting, held = 1
    action go{}
    action use when {}: assert x != 3
final: true
"""
WAITING = " when mode == waiting:\n "
BUSY = "mode == busy"
USES = {
    "parameter": ("(k in {x}) when mode == waiting: assert k != 3", BUSY),
    "then": (WAITING + "if n == 0:\n     mode = busy", BUSY),
    "else": (WAITING + "if n == 1:\n     pass\n else:\n     mode = busy", BUSY),
    "choice": (WAITING + "choose k in {0, 1}:\n     mode = busy", BUSY),
    "let": (WAITING + "let k = n\n mode = busy", BUSY),
    "loop": (
        WAITING + "for k in {0, 1}:\n     if mode == busy:\n         assert x != 3\n     mode = busy\n x = 0",
        BUSY,
    ),
    "unknown phase": (WAITING + "mode = busy if n == 0 else idle", BUSY),
    "unknown operand": (
        WAITING + "require (n == 0 and mode == waiting) != (n == 1 and mode == waiting)\n mode = busy",
        BUSY,
    ),
    "failing operand": (" when 1 / (3 - x) == 1 and mode == busy and n == 0: pass", BUSY),
    "known branch": (WAITING + "assert (x if mode == waiting else 0) != 3", BUSY),
    "known else branch": (WAITING + "assert (0 if mode == busy else x) != 3", BUSY),
    "unknown branch": (WAITING + "assert (0 if n == 1 else x) != 3", BUSY),
    "failing test": (WAITING + "assert (1 if 1 / (3 - x) == 1 and mode == busy else 0) == 0", BUSY),
    "optional becomes none": (": held = spare", "held == none"),
    "optional has some value": (": pass", "held == 1"),
    "optional in a set": (": pass", "held != none and 1 in {held, none}"),
    "own value as the phase": (": pass", "x == 3"),
}


@pytest.mark.parametrize(("go", "guard"), USES.values(), ids=USES)
def test_variable_that_is_read_later_keeps_its_value(go, guard):
    (system,) = systems(TRAP.format(go.replace("\n ", "\n        "), guard))
    assert explore_system(system, "definition", reduce="values").violations


def reset_variables(system):
    return {one.variable.name: one for one in classify_variables(system) if isinstance(one, DeadVariable)}


def test_crash_of_another_process_is_no_phase():
    (system,) = systems("""protocol Detector
process P[2]:
    var x: 0..1 = 0
    action begin: x = 1
    action use(q in others) when crashed(q): assert x == 0
faults:
    crash up to 1 of P
""")
    condition = reset_variables(system)["P.x"].condition
    assert not evaluate(condition, scope_of(system, initial_states(system)[0][0]).bind("self", 0))


def test_phase_of_another_process_does_not_reset_a_variable():
    (system,) = systems("""protocol Foreign
process P:
    var x: 0..1 = 0
    action begin: x = 1
    action use when not crashed(Q): assert x == 0
process Q:
    var y: bool = false
faults:
    crash up to 1 of Q
""")
    assert "P.x" not in reset_variables(system)


SCRATCH = """protocol Scratch
process P:
    clock lamport
    var start_value: 0..1 in 0..1
    var x: {}
    var n: 0..1 = 0
    {}
"""
OVERWRITE = "action go: x = 1, n = x\ninvariant it: P.n < 2"


def scratch(declaration, steps):
    return systems(SCRATCH.format(declaration, steps))[0]


@pytest.mark.parametrize(
    ("declaration", "steps", "is_reset"),
    [
        ("0..1 = 0", OVERWRITE, True),
        ("0..1 in 0..1", OVERWRITE, False),
        ("0..1 in 0..1", "action go: x = 1", False),
        ("stamp? = none", "action go: x = now", True),
        ("stamp? = none", "action go: x = now\neventually it: P.n == 1", False),
    ],
)
def test_reset_needs_a_constant_and_no_timestamp_in_a_cycle(declaration, steps, is_reset):
    assert ("P.x" in reset_variables(scratch(declaration, steps))) == is_reset


def test_writes_are_kept_if_the_start_sets_the_variable():
    assert not reset_variables(scratch("0..1 = 0", "on start: x = start_value\n    action go: x = 1"))["P.x"].is_unread


@pytest.mark.parametrize("reader", ["old", "other", "definition"])
def test_variable_that_is_read_from_outside_the_step_is_kept(reader):
    system = scratch("0..1 = 0", OVERWRITE)
    (rule,) = system.rules
    own = next(read for read in reads_in(rule.body) if read.variable == "P.x")
    other = replace(own, indices=(Literal(0, own.indices[0].domain),))
    read = {"old": replace(own, old=True), "other": other, "definition": Invoke("peek", (), own.domain)}[reader]
    rule = replace(rule, body=(*rule.body, Write("P.n", own.indices, read)))
    definitions = {**system.definitions, "peek": Definition("peek", (), other)}
    assert "P.x" not in reset_variables(replace(system, rules=(rule,), definitions=definitions))


def test_variable_is_never_read_again_only_after_its_last_phase():
    (system,) = systems(TRAP.format(": pass", "mode == waiting"))
    (state,) = initial_states(system)[0]
    (begun,) = rule_transitions(system, 0, state)
    condition = never_read_again(system, "P.x", system.variable("P.x").indices[0])
    assert not evaluate(condition, scope_of(system, begun.successor).bind("self", 0))


def test_bookkeeping_variable_is_never_reset():
    system = scratch("0..1 = 0", "action go: x = 1")
    variables = tuple(replace(one, role="timer") if one.name == "P.x" else one for one in system.variables)
    assert "P.x" in reset_variables(system)
    assert "P.x" not in reset_variables(replace(system, variables=variables))


def test_initial_value_that_reads_the_state_is_no_constant():
    system = scratch("0..1 = 0", OVERWRITE)

    def copying(effect):
        is_first = isinstance(effect, Write) and effect.variable == "P.x"
        source = (Literal(0, system.variable("P.x").indices[0]),)
        return (replace(effect, value=Read("P.start_value", source, effect.value.domain)),) if is_first else None

    assert "P.x" not in reset_variables(replace(system, initial=map_effects(system.initial, copying)))


@pytest.mark.parametrize(("stored", "is_reset"), [(None, True), (1, False)])
def test_time_that_a_scenario_has_stored_is_no_constant(stored, is_reset):
    (system,) = systems(
        "protocol Stored\nprocess P:\n    clock physical\n    var x: time? = none\n    action go: x = now + 1\n"
    )
    x = system.variable("P.x")
    initial = (Write(x.name, (Literal(0, x.indices[0]),), Literal(stored, x.domain)), *system.initial)
    outcomes = classify_variables(replace(system, initial=initial, starts_midway=True), only_proves=True)
    assert any(isinstance(one, DeadVariable) and one.variable == x for one in outcomes) == is_reset
