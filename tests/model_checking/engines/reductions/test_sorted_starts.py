"""Listing only the sorted initial states loses no class of them, and changes no verdict."""

from dataclasses import replace
from random import Random

import pytest

import dscheck
from dscheck.base.diagnostics import Refused
from dscheck.base.options import Limits
from dscheck.model_checking.engines.reductions.local_states import LocalAnalysis
from dscheck.model_checking.engines.reductions.permutations import Symmetry
from dscheck.model_checking.engines.reductions.sorted_starts import with_sorted_starts
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.semantics.replay import replay
from dscheck.model_checking.semantics.step import initial_states
from dscheck.model_checking.verdicts.unfinished import initial_states as many_initial_states
from tests.support.fixtures.sweeps import further_seeds
from tests.support.oracles.unreduced_search import assert_agreement, systems

SPEC = """protocol Offers
message Offer(level: 0..{top}){kept}
{shared}
process Replica[{size}]:
    {first}
    var level: 0..{top} in {levels}
    {last}
    on start:
        {start}
process Hub:
    var highest: 0..{top} = 0
    var heard: set[Replica] = {{}}
    on Offer(level) from r when r not in heard:
        highest = {merged}
        heard += {{r}}
invariant covers: Hub.heard == Replica implies all(r.level <= Hub.highest for r in Replica)
{rest}
final: true
"""
SEND = "send Offer(level) to Hub"
LEADER = "one leader in Replica"
DEFAULTS = {
    "top": 2,
    "size": 3,
    "kept": "",
    "shared": "",
    "first": "",
    "levels": "0..2",
    "last": "",
    "start": SEND,
    "merged": "max(highest, level)",
    "rest": "",
}
ONLY_THE_LEADER_IS_HIGH = {"shared": LEADER, "levels": "({2} if self == leader else {0, 1})"}


def spec(**changes):
    return SPEC.format(**{**DEFAULTS, **changes})


def whole_and_sorted(**changes):
    (system,) = systems(spec(**changes))
    return system, with_sorted_starts(system, Limits())


SORTABLE = {
    "one choice": ({}, 10),
    "two choices": ({"last": "var lit: bool in {false, true}"}, 56),
    "a bound counts the first sends": ({"rest": "bound few: sent(Offer) <= 3"}, 10),
    "a quantifier divides by a constant": ({"rest": "reachable odd: any(r.level % 2 == 1 for r in Replica)"}, 10),
    "sets": ({"levels": "{0}", "last": "var bits: set[0..1] in {{0}, {1}, {0, 1}}"}, 10),
    "optional": ({"levels": "{0}", "last": "var bit: 0..1? in {none, 0}"}, 4),
    "an ID is chosen too": ({"levels": "0..1", "first": "var peer: Replica in others"}, 32),
    "the choice depends on a leader": (ONLY_THE_LEADER_IS_HIGH, 3),
    "on start overwrites the choice": ({"start": f"level = 2 - level\n        {SEND}"}, 10),
}


@pytest.mark.parametrize(("changes", "count"), SORTABLE.values(), ids=SORTABLE)
def test_sorted_starts_are_initial_and_cover_every_class(changes, count):
    whole, part = whole_and_sorted(**changes)
    listed = initial_states(part)[0]
    assert len(listed) == count
    assert set(listed) < set(initial_states(whole)[0])
    assert set(Symmetry(part, ["Replica"]).initial) == set(Symmetry(whole, ["Replica"]).initial)


UNSORTABLE = {
    "on start takes a ticket": {
        "shared": "shared var next: 0..3 = 0",
        "start": f"level = next, next += 1\n        {SEND}",
    },
    "Byzantine processes": {"kept": " kept", "rest": "faults:\n    byzantine up to 1 of Replica"},
    "timestamps": {"first": "clock lamport\n    var at: stamp? = none", "start": f"at = now\n        {SEND}"},
    "a quantifier may fail": {"rest": "invariant some: any(2 / r.level > 0 for r in Replica)"},
    "a constraint may fail": {"rest": "check it: constraint any(2 / r.level > 0 for r in Replica) expect holds"},
    "a quantifier of on start may fail": {
        "first": "var peer: Replica in others",
        "start": f"level = 1 if any(r == peer or 1 / level > 0 for r in others) else 0\n        {SEND}",
    },
}


@pytest.mark.parametrize("changes", UNSORTABLE.values(), ids=UNSORTABLE)
def test_start_that_may_tell_processes_apart_is_not_sorted(changes):
    (system,) = systems(spec(**changes))
    with pytest.raises(Refused):
        with_sorted_starts(system, Limits())


def test_liveness_up_to_a_depth_keeps_all_starts():
    (system,) = systems(spec(rest="eventually heard: Hub.heard == Replica"))
    with pytest.raises(Refused):
        with_sorted_starts(system, Limits(max_depth=2))


def test_ring_is_not_sorted():
    system, _ = whole_and_sorted()
    with pytest.raises(Refused):
        with_sorted_starts(replace(system, symmetric=frozenset(), rings=frozenset({"Replica"})), Limits())


def test_change_that_singles_out_processes_lists_all_starts_again():
    _, part = whole_and_sorted()
    assert len(initial_states(part.without_symmetry())[0]) == 27


def test_partial_order_reduction_analyses_each_process_in_every_role():
    def local_states_and_messages(system):
        analysis = LocalAnalysis(system, None)
        messages = {slot: set(sent) for slot, sent in analysis.sent.items()}
        return [set(graph.states) for graph in analysis.graphs], messages

    whole, part = whole_and_sorted(**ONLY_THE_LEADER_IS_HIGH)
    assert local_states_and_messages(part) == local_states_and_messages(whole)


@pytest.mark.parametrize("engine", ["native", "reference"])
def test_counterexample_begins_in_a_listed_state(engine):
    whole, part = whole_and_sorted(start=f"level = 2 - level\n        {SEND}", merged="level")
    schedule = explore_system(part, engine, reduce="symmetry").violations["covers"].schedule
    assert replay(part, schedule) == replay(whole, schedule)


def test_lasso_begins_in_a_listed_state():
    goal = "progress low for r in Replica: r.level == 2 ~> Hub.highest == 0 or all(q.level == 2 for q in Replica)"
    whole, part = whole_and_sorted(start=f"level = 2 - level\n        {SEND}", rest=goal)
    schedule = explore_system(part, reduce="symmetry").violations["low"].schedule
    assert replay(part, schedule) == replay(whole, schedule)


def checked(reduce, **changes):
    (check,) = dscheck.check_text(spec(**changes) + "check it: expect holds", reduce=reduce).checks
    return check


@pytest.mark.parametrize(("reduce", "states"), [("auto", 80), ("values", 216), ("none", 216)])
def test_check_sorts_many_starts_only_if_symmetry_is_wanted(reduce, states, monkeypatch):
    monkeypatch.setattr(many_initial_states, "_WORTH_SORTING", 0)
    check = checked(reduce)
    assert (check.met, check.statistics.states) == (True, states)


@pytest.mark.second_tier
def test_bug_is_found_among_millions_of_starts():
    check = checked("auto", size=11, top=3, levels="0..3", merged="level")
    assert check.counterexamples[0].length == 11


@pytest.mark.second_tier
def test_vacuity_is_found_among_millions_of_starts():
    start = f"if level > 3:\n            level = 0\n        else:\n            {SEND}"
    rest = "eventually silent: Hub.heard == {}"
    check = checked("auto", size=11, top=3, levels="0..3", start=start, rest=rest)
    assert (check.met, check.doubt) == (None, "goal-at-start")
    assert [warning.kind for warning in check.warnings] == ["doubt"]


@pytest.mark.second_tier
def test_time_for_listing_starts_is_reported():
    text = spec(size=8, top=19, levels="0..19") + "check it: expect holds"
    (check,) = dscheck.check_text(text, reduce="none", timeout=0.3).checks
    assert check.met is None
    assert check.statistics.seconds >= 0.25


def random_changes(random):
    pick = random.choice
    changes = pick([{}, {}, {"levels": "0..1", "first": "var peer: Replica in others"}, ONLY_THE_LEADER_IS_HIGH])
    starts = [
        SEND,
        f"level = 2 - level\n        {SEND}",
        f"if level > 0:\n            {SEND}",
        f"{SEND}\n        level = 0",
        "choose less in 0..level:\n            send Offer(less) to Hub",
    ]
    actions = [
        "",
        "fair action drop when level == 2: level = 1",
        "action rise when level < 2 and not risen: level += 1, risen = true\n    var risen: bool = false",
    ]
    rests = [
        "",
        "reachable apart: exists r in Replica: r.level == 2 and r not in Hub.heard and len(Hub.heard) == 2",
        "progress heard for r in Replica: r.level == 0 ~> r in Hub.heard",
        "eventually low: all(r.level < 2 for r in Replica)",
        "bound few: sent(Offer) <= 2",
        "faults:\n    crash up to 1 of Replica",
    ]
    merged = pick(["max(highest, level)", "max(highest, level)", "level"])  # The last is the planted bug.
    return {**changes, "start": pick(starts), "last": pick(actions), "merged": merged, "rest": pick(rests)}


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(16), *further_seeds(16, 100)])
def test_random_specs_have_the_unreduced_results(seeds):
    verdicts = set()
    for seed in seeds:
        random = Random(seed)
        whole, part = whole_and_sorted(**random_changes(random))
        reduce = random.choice(["none", "symmetry", "all"])
        expected = explore_system(whole, reduce="none")
        assert_agreement(part, reduce, expected, explore_system(part, reduce=reduce))
        verdicts.add(bool(expected.violations))
    assert verdicts == {False, True}
