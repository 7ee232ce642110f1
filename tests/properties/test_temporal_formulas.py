"""Random temporal formulas, compared with the oracle's tableau and with brute force over lassos."""

from collections import Counter
from random import Random

import pytest

from dscheck.base.options import CheckOptions, Limits, NativeOptions
from dscheck.model_checking.pipeline import check_text
from tests.support.fixtures.doubted import is_unviolated
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols import FEATURE_SETS
from tests.support.generators.protocols.temporal import random_cyclic_spec, random_formula, random_temporal_spec
from tests.support.oracles import voting
from tests.support.oracles.interpreter import Undecided, verdicts
from tests.support.oracles.interpreter.behaviours import shortest_violations

pytestmark = pytest.mark.second_tier

MAX_LENGTH = 7


def checked(text, engine):
    limits = Limits(max_states=400, max_depth=40)
    report = check_text(text, CheckOptions(engine=engine, limits=limits, native=NativeOptions(workers=1)))
    assert report.checks, report.files[0].diagnostics
    return report.checks[0]


def holding(check):
    return {prop.name: is_unviolated(prop) for prop in check.properties if prop.name[1:].isdigit()}


def assert_agreement(texts):
    seen = Counter()
    for text in texts:
        native = checked(text, "native")
        has_other_violation = any(run.property not in holding(native) for run in native.counterexamples)
        if not native.statistics.complete or has_other_violation:
            continue
        assert holding(checked(text, "reference")) == holding(native), text
        try:
            expected = verdicts(text, 400)
        except Undecided:
            continue
        assert holding(native) == {name: expected[name] for name in holding(native)}, text
        seen.update(holding(native).values())
    assert seen[True]
    assert seen[False]


@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 15)])
def test_verdicts_on_cyclic_protocols_match_the_oracle(seeds):
    assert_agreement(random_cyclic_spec(seed, 6) for seed in seeds)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["messages", "timers", "torn", "conveniences"])
def test_verdicts_on_generated_protocols_match_the_oracle(name):
    assert_agreement(random_temporal_spec(seed, FEATURE_SETS[name]) for seed in range(12))


def voting_spec(seed):
    random = Random(seed)

    def atom(bound):
        test = f".phase {random.choice(['==', '>='])} {random.randint(1, 3)}"
        return f"n{test}" if bound else f"{random.choice(['forall', 'exists'])} p in honest(Node): p{test}"

    formulas = "".join(f"progress f{n}: {random_formula(random, atom, 2, ['honest(Node)'])}\n" for n in range(6))
    faults = ["", "    loss up to 1\n", "faults:\n    byzantine up to 1 of Node\n"][seed % 3]
    return voting.text_of(voting.handlers_of(seed), f"{faults}{formulas}final: true\ncheck c: expect holds\n")


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(4), *further_seeds(0, 18)])
def test_verdicts_on_quorum_handlers_match_the_oracle(seeds):
    assert_agreement(map(voting_spec, seeds))


@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 40)])
def test_verdicts_match_brute_force_over_lassos(seeds):
    for seed in seeds:
        text = random_cyclic_spec(seed, 12, is_tiny=True)
        check = checked(text, "native" if seed % 2 else "reference")
        lengths = {run.property: run.length for run in check.counterexamples}
        finite = {run.property for run in check.counterexamples if run.loop_from is None}  # only the start of a lasso
        for name, shortest in shortest_violations(text, MAX_LENGTH).items():
            if shortest is None:
                assert holding(check)[name] or lengths[name] > MAX_LENGTH, (name, text)
            else:
                assert name in finite or lengths.get(name, -1) >= shortest, (name, text)
