"""Dead-variable reduction preserves results, alone and with other reductions."""

from pathlib import Path

import pytest

from dscheck.engines.reductions.description import describe_reductions
from dscheck.engines.strategy import explore_system
from tests.support.fixtures.sweeps import assert_exercised, slow_blocks
from tests.support.oracles.unreduced_search import agree, compared, systems

SPECS = sorted((Path(__file__).resolve().parents[3] / "specs").glob("*.dsc"))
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


@pytest.mark.parametrize(("more", "claim", "note", "states"), CASES)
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
@pytest.mark.parametrize("seeds", slow_blocks(range(5_000, 5_500), 20))
def test_thousands_of_protocols_agree(reduce, seeds):
    assert_exercised(lambda seed: agree(reduce, [seed]), seeds, witness=5_001)


@pytest.mark.slow
@pytest.mark.parametrize("reduce", ["values", "values,symmetry"])
@pytest.mark.parametrize("spec", SPECS, ids=lambda path: path.stem)
def test_shipped_specs_agree(spec, reduce):
    for system in systems(spec.read_text("utf-8")):
        compared(system, reduce, 50_000)
