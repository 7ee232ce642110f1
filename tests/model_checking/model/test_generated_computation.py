"""Sorting, locals and functions with statements agree with the oracle, with Python and with TLC."""

import pytest

from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language.formatting.formatter import format_spec
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.fixtures.parsing import parse_text
from tests.support.fixtures.sweeps import assert_exercised, further_seeds
from tests.support.generators.functions import INPUTS, random_function
from tests.support.generators.protocols.computation import random_computation_spec
from tests.support.oracles.agreement import agrees_with_oracle, system_of
from tests.support.oracles.tlc import assert_confirmed, cross_checked, needs_tlc, unreduced

pytestmark = pytest.mark.second_tier

SEARCHES = (("reference", "none"), ("native", "none"), ("native", "all"))
FAILURES = {ZeroDivisionError: "division", IndexError: "absent", ValueError: "choice"}


def few(seeds):
    return pytest.param(seeds, id="few", marks=pytest.mark.second_tier)


def agrees(seed):
    return agrees_with_oracle(random_computation_spec(seed), 150, SEARCHES)


@pytest.mark.parametrize("seeds", [few(range(2)), *further_seeds(2, 20)])
def test_protocols_agree_with_the_oracle(seeds):
    assert_exercised(agrees, seeds, witness=0)


@needs_tlc
@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(1, 2), *further_seeds(0, 5)])
def test_protocols_agree_with_tlc(seeds, tmp_path):
    def is_compared(seed):
        text = random_computation_spec(seed) + "invariant unbreakable: true\ncheck all: expect violates unbreakable\n"
        if ": 0..4 = 2" in text:
            # This counter can overflow in one order of IDs only. The export stops a step that fails in any order. The
            # search reports the failure too, but also continues in the mirrored run, which is a real one.
            return False
        is_small = unreduced(text, max_states=400)[0].statistics.complete
        if is_small:
            (tmp_path / str(seed)).mkdir()
            assert_confirmed(cross_checked(text, "all", tmp_path / str(seed)))
        return is_small

    assert_exercised(is_compared, seeds, witness=0)


@pytest.mark.parametrize("seed", range(5))
def test_formatting_keeps_the_meaning(seed):
    text = random_computation_spec(seed)
    assert parse_text(format_spec(SourceFile.of_bytes("spec.dsc", text.encode()))) == parse_text(text)


def item(items, index):
    if index < 0:
        raise IndexError(index)
    return items[index]


def python_outcomes(source):
    """Yield each input with its result, or with the name of its run-time error."""
    names = {"item": item}
    exec(source, names)
    for items in INPUTS:
        try:
            yield items, names["f"](list(items))
        except tuple(FAILURES) as error:
            yield items, FAILURES[type(error)]


def agrees_with_python(seed):
    """Each input takes another number of steps, so that the depth of a violation identifies it."""
    lines, source = random_function(seed)
    outcomes = list(python_outcomes(source))
    properties = [
        f"invariant case{at}: Caller.at == {at} implies f(Caller.items) == {0 if isinstance(result, str) else result}"
        for at, (_, result) in enumerate(outcomes)
    ]
    text = "\n".join(["protocol Functions", *lines, CALLER, *properties, ""])
    expected = {}
    for at, (_, result) in enumerate(outcomes):
        if isinstance(result, str):
            expected.setdefault(result, at)
    system = system_of(text)
    for engine in ("reference", "native"):
        violations = explore_system(system, engine, Limits(max_states=20), reduce="none").violations
        assert {name: violation.length for name, violation in violations.items()} == expected, text
    return any(not isinstance(result, str) for _, result in outcomes)


CALLER = f"""\
process Caller:
    var at: 0..{len(INPUTS) - 1} = 0
    var items: list[0..3, 4] = []
    action advance when at < {len(INPUTS) - 1}:
        at += 1, items = {list(INPUTS)}[at]
final: true"""


@pytest.mark.parametrize("seeds", [few(range(5)), *further_seeds(5, 100)])
def test_functions_agree_with_python(seeds):
    assert_exercised(agrees_with_python, seeds, witness=0)
