"""Runs a check in dscheck and in TLC. Tests that use TLC are skipped unless `TLA2TOOLS_JAR` is set."""

import os
from dataclasses import replace
from functools import partial
from itertools import count, islice
from random import Random

import pytest

from dscheck.base.options import CheckOptions, Limits, NativeOptions
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.pipeline.tla import compare_check
from dscheck.model_checking.tla.tlc import JAR_VARIABLE, Tlc
from dscheck.results.verdict import Outcome
from tests.support.fixtures.doubted import is_in_doubt
from tests.support.generators.protocols import FEATURE_SETS, random_liveness_spec, random_spec
from tests.support.generators.protocols.partitions import with_dropping_cuts
from tests.support.generators.protocols.timed import goals_for_all_values, random_timed_spec
from tests.support.oracles import voting
from tests.support.oracles.agreement import system_of

needs_tlc = pytest.mark.skipif(not os.environ.get(JAR_VARIABLE), reason=f"{JAR_VARIABLE} does not name tla2tools.jar")


def plan_of(text, check=None):
    """Return the type-checked spec, and the named check or else the first."""
    spec = read_spec(SourceFile.of_bytes("spec.dsc", text.encode()))
    return spec, next(plan for plan in plans_of(spec, {}) if check in (None, plan.name))


def unreduced(text, check=None, **limits):
    """Return dscheck's result without reductions, and the options that gave it."""
    options = CheckOptions(
        checks=(check,) if check else (), reduce="none", limits=Limits(**limits), native=NativeOptions(workers=1)
    )
    result = check_text(text, options).checks[0]
    # Generated properties are often vacuous. TLC has no doubts, and must confirm that they hold.
    properties = (replace(one, outcome=Outcome.HOLDS) if is_in_doubt(one) else one for one in result.properties)
    return replace(result, properties=tuple(properties)), options


def cross_checked(text, check, directory, **limits):
    return compare_check(Tlc.find(), *plan_of(text, check), *unreduced(text, check, **limits), directory)


def assert_confirmed(agreements):
    assert [entry for entry in agreements if entry.status not in ("agrees", "skipped")] == []
    assert any(entry.status == "agrees" for entry in agreements)


def _voting_spec(seed):
    """Return a protocol of persistent messages and quorum handlers, with faults and liveness properties."""
    random = Random(seed)
    faults = [
        "network.loss = 1",
        "faults.byzantine = 1",
        "faults.crash = 1, faults.recover = 1",
        "network.cut = 1, network.heal = 1",
        "network.order = fifo",
        "faults.crash = 1, faults.torn = true",
    ]
    rest = f"""
eventually advances for p in honest(Node): p.phase > 1 or not up(p)
eventually always settles: quiet
final: forall p in honest(Node): p.phase > 1
check generated: {random.choice(faults)} expect holds"""
    return voting.text_of(voting.handlers_of(seed), rest)


def _timed_spec(seed):
    text = random_timed_spec(seed)
    return text + goals_for_all_values(text)


def generated_spec(kind, seed):
    """Return a `safety`, `liveness`, `voting` or `timed` protocol whose check does not stop at the first violation."""
    features = list(FEATURE_SETS.values())[seed % len(FEATURE_SETS)]
    generate = random_spec if kind == "safety" else random_liveness_spec
    special = {"voting": _voting_spec, "timed": _timed_spec}
    text = special[kind](seed) if kind in special else generate(seed, features)
    return text.replace("expect holds", "expect violates unbreakable") + "\ninvariant unbreakable: true\n"


def generated_specs(kind, first_seed, number, *, drops=False):
    """Yield the next generated protocols that have between 8 and 1,500 states. `drops` adds lossy cuts."""

    def is_suitable(text):
        if drops and all(rule.kind != "cut" for rule in system_of(text).rules):
            return False
        max_states = 300 if drops and kind == "liveness" else 1500
        statistics = unreduced(text, max_states=max_states, max_depth=40)[0].statistics
        is_wanted = kind != "timed" or (statistics.states <= 400 and plan_of(text)[1].configuration.durations.is_timed)
        return statistics.complete and statistics.states >= 8 and is_wanted

    generate = partial(generated_spec, kind)
    texts = with_dropping_cuts(generate, first_seed) if drops else map(generate, count(first_seed))
    return islice(filter(is_suitable, texts), number)
