"""Probabilities and expected costs agree with Storm on generated models in which fairness excludes no scheduler.

The only action is fair and stands for all choices, so fairness merely forbids stopping, as Storm does. The deliveries
of the counted messages change nothing.
"""

from fractions import Fraction
from math import inf
from random import Random

import pytest

import dscheck
from tests.support.fixtures.markov import assert_encloses, exact_extremes, with_bounds_only
from tests.support.fixtures.sweeps import further_seeds

pytestmark = pytest.mark.slow
SPEC = """protocol Random
message M
network: capacity 1 drop
def weights(state) = {weights}[state]
def messages(state) = {messages}[state]
process P:
    var s: 0..{goal} = 0
    fair action move when s < {goal}:
        choose pick in 0..len(weights(s)) - 1:
            choose t in weights(s)[pick] by chance:
                for n in 1..messages(s)[pick][t]:
                    send M to self
                s = t
    on M:
        pass
chance goal: P.s == {goal}
mean cost: {step_cost} * fired(move) + sent(M) until P.s == {goal}
final: true
"""


def random_model(seed):
    """Return the cost of a step, and for each state its choices as {target: (weight, messages)}."""
    random = Random(seed)
    size = random.randint(2, 25)
    progress = random.choice([0.5, 0.9, 1, 1])  # how often a choice can move towards the goal

    def choice(state):
        targets = random.sample(range(size + 1), random.randint(1, 3))
        if random.random() < progress:
            targets.append(random.randint(state + 1, min(size, state + 3)))
        return {target: (random.randint(1, 9), random.choice([0, 0, 1, 2])) for target in targets}

    return random.choice([0, 0, 1, 5]), [[choice(state) for _ in range(random.randint(1, 3))] for state in range(size)]


def as_spec(step_cost, states):
    weights, messages = (
        [[{target: pair[part] for target, pair in branches.items()} for branches in choices] for choices in states]
        for part in (0, 1)
    )
    return SPEC.format(goal=len(states), step_cost=step_cost, weights=weights, messages=messages)


def as_prism(step_cost, states):
    commands = []
    rewards = []
    for state, choices in enumerate(states):
        for pick, branches in enumerate(choices):
            total = sum(weight for weight, _ in branches.values())
            updates = " + ".join(f"{weight}/{total}:(s'={target})" for target, (weight, _) in branches.items())
            commands.append(f"[a{state}_{pick}] s={state} -> {updates};")
            cost = step_cost + Fraction(sum(weight * sent for weight, sent in branches.values()), total)
            rewards.append(f"[a{state}_{pick}] true: {cost};")
    module = ["mdp", "module random", f"s: [0..{len(states)}] init 0;", *commands, "endmodule"]
    return "\n".join([*module, "rewards", *rewards, "endrewards", ""])


def by_storm(stormpy, path, goal):
    """Return the extremes of the probability and of the cost, in sound mode."""
    program = stormpy.parse_prism_program(str(path))
    queries = ";".join(f"{operator}=? [F s={goal}]" for operator in ("Pmin", "Pmax", "Rmin", "Rmax"))
    properties = stormpy.parse_properties(queries, program)
    model = stormpy.build_model(program, properties)
    environment = stormpy.Environment()
    environment.solver().force_soundness = True
    results = (stormpy.model_checking(model, query, environment=environment) for query in properties)
    return [result.get_value(model.initial_states[0]) for result in results]


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(0, 20)])
def test_storm_agrees(tmp_path, seeds):
    stormpy = pytest.importorskip("stormpy", minversion="2")
    path = tmp_path / "random.prism"
    finite = 0
    for seed in seeds:
        step_cost, states = random_model(seed)
        text = as_spec(step_cost, states)
        path.write_text(as_prism(step_cost, states))
        chance, mean = map(exact_extremes, dscheck.check_text(text).checks[0].properties[:2])
        expected = by_storm(stormpy, path, len(states))
        assert [float(value) for value in (*chance, *mean)] == pytest.approx(expected, rel=1e-5, abs=1e-9), text
        with with_bounds_only():
            assert_encloses(dscheck.check_text(text).checks[0].properties[1], mean, text)
        finite += mean[0] < mean[1] < inf
    assert finite > 0
