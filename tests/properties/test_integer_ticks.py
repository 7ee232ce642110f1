"""On generated timed protocols, state classes give the same discrete states and verdicts as integer ticks."""

from itertools import islice

import pytest

from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.semantics.normalise import normalise
from dscheck.model_checking.semantics.step import initial_states, transitions
from dscheck.results.verdict import Outcome
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.sweeps import further_range
from tests.support.generators.protocols.partitions import with_dropping_cuts
from tests.support.generators.protocols.tallies import random_tally_spec
from tests.support.generators.protocols.timed import random_drifting_spec, random_timed_spec
from tests.support.oracles import interpreter as oracle
from tests.support.oracles.agreement import oracle_valuation, system_of, valuation
from tests.support.oracles.exact_zones import compare_merged

pytestmark = pytest.mark.second_tier

MIN_CLASSES = 8
MAX_CLASSES = 200
MAX_TICK_STATES = 1500


def discrete_state(layout, state):
    """Return the variables, messages, running timers, failed links, and crashed and paused processes."""
    facts = set(valuation(layout, state))
    for (variable, indices), value in zip(layout.slots, state, strict=True):
        ids = [f"{index.process}[{number}]" for index, number in zip(variable.indices, indices, strict=True)]
        match variable.role:
            case "timer" if value:
                facts.add(("timer", *ids, variable.name.partition(".")[2]))
            case "paused" | "cut" if value:
                facts.add((variable.role, frozenset(ids)))
            case "up" if not value:
                facts.add(("down", *ids))
            case "channel" if value:
                facts.add(("channel", *ids, value))
    return frozenset(facts)


def discrete_state_of_oracle(state, *, is_fifo):
    facts = set(oracle_valuation(state))
    facts |= {("down", str(pid)) for pid in state["down"]}
    facts |= {("cut", frozenset(map(str, link))) for link in state["cut"]}
    for key, value in state.items():
        match key if value else None:
            case "timer", pid, name:
                facts.add(("timer", str(pid), name))
            case "pause", pid:
                facts.add(("paused", frozenset({str(pid)})))
            case "channel", sender, receiver:
                messages = [(message.kind, *message.fields) for message in value]
                facts.add(("channel", str(sender), str(receiver), tuple(messages if is_fifo else sorted(messages))))
    return frozenset(facts)


def class_graph(system):
    """Return the discrete part of each state class of the reference semantics, and the steps between these parts."""
    layout = layout_of(system)
    parts = {}
    queue = []

    def visit(raw):
        state = normalise(layout, raw)
        if state not in parts:
            parts[state] = discrete_state(layout, state)
            queue.append(state)
        return parts[state]

    for state in initial_states(system)[0]:
        visit(state)
    steps = {
        (parts[state], visit(step.successor))
        for state in queue
        for step in transitions(system, state, layout)
        if not step.failed
    }
    return list(parts.values()), steps


def search(system, reduce="none"):
    return explore_system(system, "auto", Limits(max_states=MAX_CLASSES), reduce=reduce)


def is_small(result):
    return result.end is SearchEnd.EXHAUSTED and result.statistics.states >= MIN_CLASSES


def assert_same(actual, expected, text):
    shown = [[sorted(map(str, item)) for item in islice(items, 1)] for items in (actual - expected, expected - actual)]
    assert actual == expected, f"unexpected: {shown[0]}\nmissing: {shown[1]}\n{text}"


def compare_safety(text):
    """Compare states, steps, verdicts and the lengths of the shortest runs. Return False if the spec is too large."""
    system = system_of(text)
    if not system.timing or not is_small(unreduced := search(system)):
        return False
    try:
        ticks = oracle.explore_ticks(text, MAX_TICK_STATES)
    except oracle.Undecided:
        return False

    def part(state):
        return discrete_state_of_oracle(state, is_fifo="order fifo" in text)

    classes, steps = class_graph(system)
    assert_same(set(classes), set(map(part, ticks.states)), text)
    assert_same(steps, {(part(source), part(target)) for source, target in ticks.steps}, text)
    assert unreduced.statistics.states == len(classes), text
    reductions = ["inclusion", "hull", *(["symmetry", "all"] if "A[2]" in text else [])]
    for result in (unreduced, *(search(system, reduce) for reduce in reductions)):
        assert {name: violation.length for name, violation in result.violations.items()} == ticks.violated, text
        assert {name: len(run.steps) for name, run in result.witnesses.items()} == ticks.reached, text
    compare_merged(system, unreduced, text)
    return True


def compare_liveness(text):
    system = system_of(text)
    if not system.timing or not is_small(result := search(system)):
        return False
    try:
        expected = oracle.verdicts(text, MAX_TICK_STATES)
    except oracle.Undecided:
        return False
    del expected["deadlock"]
    assert {name: result.outcomes[name] is Outcome.HOLDS for name in expected} == expected, text
    return True


def blocks(fast, size):
    """The first seed and the number of protocols of each test."""
    marked = [pytest.param(first, size, marks=pytest.mark.slow) for first in further_range(1000, 1000)[::1000]]
    return [(0, fast), *marked]


@pytest.mark.parametrize(("first_seed", "number"), blocks(6, 50))
def test_states_steps_and_safety_verdicts_equal_those_of_ticks(first_seed, number):
    compared = filter(compare_safety, map(random_timed_spec, range(first_seed, first_seed + 1000)))
    assert len(list(islice(compared, number))) == number


@pytest.mark.parametrize(("first_seed", "number"), blocks(1, 20))
def test_quorums_of_ordinary_messages_equal_those_of_ticks(first_seed, number):
    def compare(seed):
        is_compared = compare_safety(random_tally_spec(seed, timed=True))
        return is_compared and compare_liveness(random_tally_spec(seed, timed=True, liveness=True))

    compared = filter(compare, range(first_seed, first_seed + 1000))
    assert len(list(islice(compared, number))) == number


@pytest.mark.parametrize(("first_seed", "number"), blocks(3, 50))
def test_liveness_verdicts_equal_those_of_ticks(first_seed, number):
    texts = (random_timed_spec(seed, liveness=True) for seed in range(first_seed, first_seed + 1000))
    compared = filter(compare_liveness, texts)
    assert len(list(islice(compared, number))) == number


@pytest.mark.parametrize(("first_seed", "number"), blocks(2, 20))
@pytest.mark.parametrize("liveness", [False, True])
def test_cuts_that_drop_equal_those_of_ticks(first_seed, number, liveness):
    texts = with_dropping_cuts(lambda seed: random_timed_spec(seed, liveness=liveness), first_seed)
    compared = filter(compare_liveness if liveness else compare_safety, texts)
    assert len(list(islice(compared, number))) == number


@pytest.mark.slow
@pytest.mark.parametrize("number", [5, 50])
def test_timers_of_one_drifting_clock_keep_their_order_as_with_ticks(number):
    compared = filter(compare_safety, map(random_drifting_spec, range(1000)))
    assert len(list(islice(compared, number))) == number


def without_checks(path):
    """Return the text of a test case without its checks, since the oracle reads no settings."""
    return (ROOT / "tests" / path).read_text("utf-8").partition("\ncheck ")[0]


def test_equal_timers_keep_their_order_as_with_ticks():
    assert compare_safety(without_checks("model_checking/tla/cases/timer_order.dsc"))


@pytest.mark.parametrize("beat", ["1..4", "2", "3..4"])
def test_a_strongly_fair_timeout_is_as_fair_as_with_ticks(beat):
    text = without_checks("cases/timed/fair_timeout.dsc").replace("= 1..4", f"= {beat}")
    outcome = search(system_of(text)).outcomes["fires"]
    assert (outcome is Outcome.HOLDS) == oracle.verdicts(text, MAX_TICK_STATES)["fires"] == (beat == "3..4")


def test_alternating_guards_are_as_fair_as_with_ticks():
    text = without_checks("cases/timed/alternating_guards.dsc")
    assert compare_liveness(text)
    assert compare_liveness(text.replace("        start alarm\n", "").replace("        pass", "        rang = true"))


def test_paused_agrees_with_the_oracle():
    assert compare_safety(without_checks("cases/timed/paused_predicate.dsc"))
