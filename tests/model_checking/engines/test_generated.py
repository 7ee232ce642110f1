"""The generated Python is deterministic and compiles quickly."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from dscheck.model_checking.engines.generated.stepper import source_of
from dscheck.model_checking.engines.registry import ENGINES, UnknownEngine, engine_named, stepper_of
from dscheck.model_checking.search.queries import queries_of
from dscheck.model_checking.search.stepper import Formulas
from tests.support.fixtures.native import system_of
from tests.support.fixtures.systems import ricart_agrawala
from tests.support.fixtures.unusual_systems import ZOO

TESTS = Path(__file__).resolve().parents[2]
PRINT = """
import sys; sys.path.insert(0, sys.argv[1])
from tests.support.fixtures.systems import ricart_agrawala
from tests.support.fixtures.unusual_systems import ZOO
from dscheck.model_checking.engines.generated.stepper import source_of
from dscheck.model_checking.search.queries import queries_of
for system in (ricart_agrawala(3), *ZOO.values()):
    print(source_of(system, queries_of(system).formulas))
"""


@pytest.mark.second_tier
def test_the_source_is_the_same_in_every_process() -> None:
    texts = set()
    for seed in ("1", "2", "3"):
        environment = {**os.environ, "PYTHONHASHSEED": seed, "PYTHONPATH": str(TESTS.parent)}
        command = [sys.executable, "-c", PRINT, str(TESTS)]
        texts.add(subprocess.run(command, env=environment, capture_output=True, check=True).stdout)
    assert len(texts) == 1
    assert len(texts.pop()) > 10_000


def test_the_source_names_its_purpose() -> None:
    system = ricart_agrawala(3)
    text = source_of(system, queries_of(system).formulas)
    assert "def normalise(state)" in text
    assert "# on Request" in text


@pytest.mark.second_tier
@pytest.mark.parametrize("size", [4, 8, 12])
def test_large_systems_stay_compilable(size: int) -> None:
    system = ricart_agrawala(size)
    formulas = queries_of(system).formulas
    assert len(source_of(system, formulas)) < 200_000
    stepper = stepper_of(ENGINES[0], system, formulas)
    assert len(stepper.edges(stepper.initial()[0][0])) == size


def test_engines_are_looked_up_by_name() -> None:
    assert engine_named("auto") is ENGINES[0]
    assert [engine_named(entry.name) for entry in ENGINES] == list(ENGINES)
    with pytest.raises(UnknownEngine, match="reference, native, definition"):
        engine_named("faster")


def test_without_formulas_nothing_is_violated() -> None:
    stepper = stepper_of(ENGINES[0], ZOO["no rules"], Formulas())
    state = stepper.initial()[0][0]
    assert (stepper.violations(state), stepper.step_violations(state, state), stepper.edges(state)) == (0, 0, [])


@pytest.mark.parametrize(
    ("comprehension", "expected"),
    [
        ("{x for x in some}", {0, 1}),
        ("{x for x in some if x > 0}", {1}),
        ("{x for x in some if false}", set()),
        ("{k for x in some}", {2}),
        ("{x for x in items}", {1}),
    ],
)
def test_only_a_copy_of_a_set_is_replaced_by_that_set(comprehension, expected):
    system = system_of(
        "protocol Copies\nprocess P:\n    var made: set[0..2] = {}\n    var some: set[0..2] = {0, 1}\n"
        f"    var items: list[0..2, 2] = [1, 1]\n    action go(k in {{2}}):\n        made = {comprehension}\n"
    )
    stepper = stepper_of(ENGINES[0], system, Formulas())
    ((_, successor, _, _),) = stepper.edges(stepper.initial()[0][0])
    assert successor[0] == expected
