"""Compares reduced searches with unreduced ones, on specs and on generated protocols."""

from contextlib import contextmanager
from dataclasses import replace
from random import Random
from unittest.mock import patch

from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits, reductions_in
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.engines.reductions import dead_guesses, progress_proofs
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of
from dscheck.model_checking.semantics.replay import replay
from dscheck.results.verdict import Outcome


def systems(text):
    checked = read_spec(SourceFile.of_bytes("x.dsc", text.encode()))
    return [lower(checked, plan.configuration) for plan in plans_of(checked, {})]


def compared(system, reduce, most=None, **how):
    """Assert that the unreduced and the reduced search agree, and return both results."""
    whole = explore_system(system, reduce="none", limits=Limits(max_states=most))
    less = explore_system(system, reduce=reduce, limits=Limits(max_states=most), **how)
    assert_agreement(system, reduce, whole, less)
    return whole, less


@contextmanager
def unfiltered_guesses():
    """Keep random runs from refuting a guess, so that only the search can."""
    with (
        patch.object(dead_guesses.Guesses, "learn"),
        patch.object(dead_guesses, "STATES_AFTER_REFUTATION", 0),
        patch.object(progress_proofs, "longest_sampled_run", return_value=10),
    ):
        yield


def assert_agreement(system, reduce, whole, less):
    """Assert equal outcomes, coverage and lengths of counterexamples, and that the reduced search shows real runs."""
    if whole.end is SearchEnd.EXHAUSTED:
        assert less.end is whole.end
        # The rounds of a violated bound end at its first excess, so its tightness is known only if shown before.
        undecided = {f"tight {name}" for name in whole.violations}
        for name in undecided.intersection(whole.outcomes):
            assert Outcome.VIOLATED not in {less.outcomes[name], whole.outcomes[name]}
        assert without(less.outcomes, undecided) == without(whole.outcomes, undecided)
        assert dict(less.kinds) == dict(whole.kinds)
        assert less.violations.keys() == whole.violations.keys()
        assert less.witnesses.keys() - undecided == whole.witnesses.keys() - undecided
        if {"dead", "order"}.isdisjoint(reductions_in(reduce)):
            assert lengths(less) == lengths(whole)
        assert lengths(replace(less, witnesses={})) == lengths(replace(whole, witnesses={}))
        assert all(less.lower_bound(name) is None for name in less.violations if less.kinds[name] != "release")
        for rule, one, other in zip(system.rules, less.fired, whole.fired, strict=True):
            assert rule.is_fault or rule.kind == "discard" or (one > 0) == (other > 0), rule.name
        assert written_branches(system, less) == written_branches(system, whole)
        assert less.branches == whole.branches or "dead" in reductions_in(reduce)
        assert less.unexercised == whole.unexercised
    for run in (*less.violations.values(), *less.witnesses.values()):
        replay(system, getattr(run, "schedule", run))
    for prop in system.properties:
        if run := less.witnesses.get(prop.name):
            replayed = replay(system, run)
            end = scope_of(system, replayed.states[-1])
            assert evaluate(prop.condition, end)
            if prop.kind == "tight":
                counts = (
                    factor * step.counts.get(name, 0) for step in replayed.steps for name, factor in prop.counters
                )
                assert sum(counts) == evaluate(prop.limit, end)


def without(outcomes, names):
    return {name: outcome for name, outcome in outcomes.items() if name not in names}


def written_branches(system, found):
    """Return the branches taken. An implicit `else` counts only if its `if` was never true."""
    pairs = zip(system.branches, found.branches[::2], found.branches[1::2], strict=True)
    return [(then, otherwise or (then and spans is not None and spans[1] is None)) for spans, then, otherwise in pairs]


def lengths(found):
    """Return the lengths of the witnesses and finite counterexamples. No lasso is claimed to be shortest."""
    finite = {name: violation for name, violation in found.violations.items() if violation.loop is None}
    return {name: steps(run) for name, run in {**finite, **found.witnesses}.items()}


def steps(run):
    return len(getattr(run, "schedule", run).steps)


# Handlers built from these lines have an effect only sometimes.
TESTS = ["t > v", "t == v", "t < v", "mode == a", "mode != b", "q in seen", "t == v and mode == a", "known == q"]
CHANGES = [
    "v = t",
    "mode = a",
    "mode = b",
    "mode = c",
    "seen += {q}",
    "seen = {}",
    "known = q",
    "send K(v) to q",
    "pass",
]
ACTIONS = [
    "action begin when v < 2 and mode != c:\n        v += 1\n        send M(v) to others",
    "action ask(q in others) when q not in seen:\n        seen += {q}\n        send K(v) to q",
    "action rest when mode == b:\n        mode = c",
    "action again when mode == c and v == 2:\n        v = 0, mode = a",
]
FAULTS = [
    "",
    "faults:\n    crash up to 1 of P",
    "faults:\n    crash up to 1 of P\n    recover up to 1 of P",
    "faults:\n    crash up to 1 of P\n    recover up to 1 of P\n    torn",
    "    loss up to 1",
    "    cut up to 1\n    heal up to 1",
    "    duplicate up to 1",
]


def random_protocol(seed):
    random = Random(seed)

    def body(depth=0):
        for _ in range(random.randint(1, 2)):
            yield f"{'    ' * depth}if {random.choice(TESTS)}:"
            yield f"{'    ' * depth}    {random.choice(CHANGES)}"
            if depth == 0 and random.random() < 0.3:
                yield from body(1)

    handlers = [f"    on {kind}(t) from q:\n        " + "\n        ".join(body()) for kind in ("M", "K")]
    claim = random.choice(["", "step grows: forall p in P: p.v >= old(p.v)\n"])
    return f"""protocol Made
message M(t: 0..2), K(t: 0..2)
process P[{random.choice([2, 2, 3])}]:
    {random.choice(["", "durable "])}var v: 0..2 = 0
    var mode: a | b | c = {random.choice("abc")}
    var seen: set[P] = {{}}
    var known: P? = none
    {(chr(10) + "    ").join(random.sample(ACTIONS, 2))}
{chr(10).join(handlers)}
network:
    order unordered
{random.choice(FAULTS)}
invariant low: forall p in P: p.v < 2 or p.mode != c
reachable met: exists p in P: p.known != none and p.mode == b
{claim}{random.choice(["final: true"] * 4 + ["final: forall p in P: p.mode != b"])}
"""


def agree(reduce, seeds):
    """Compare generated protocols, and return how many have fewer states when reduced."""
    smaller = 0
    for seed in seeds:
        text = random_protocol(seed)
        (system,) = systems(text)
        try:
            whole, less = compared(system, reduce, 20_000)
        except AssertionError as different:
            raise AssertionError(text) from different
        smaller += less.statistics.states < whole.statistics.states
    return smaller
