"""The algorithms for appends, queues, stacks and sets with unique values agree with brute force."""

from collections import Counter
from dataclasses import replace
from random import Random

import pytest

from dscheck.traces.events.history import history_of
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.histories.linearizability.checker import decide
from dscheck.traces.histories.linearizability.partitioning import partition
from dscheck.traces.histories.linearizability.shortcuts import shortcut_for
from dscheck.traces.histories.models.catalogue import object_named
from dscheck.traces.histories.models.object_type import Assumptions, ObjectType
from tests.support.fixtures.history_traces import check, history_trace, sequential_trace
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.unique_histories import MODELS, UPDATES, corrupted, is_linearizable, unique_lines

SEEDS = [range(40), *further_seeds(40, 2000)]


def only_partition(kind, lines):
    operations = history_of(history_trace(*lines).events).effective
    return partition(operations, object_named(MODELS.get(kind, kind)), Assumptions())[0]


def small_history(kind, rng):
    lines = unique_lines(kind, rng, rng.randint(4, 12), rng.randint(1, 4), rng.choice([0, 0.15, 0.3]))
    for _ in range(rng.randrange(3)):
        lines = corrupted(lines, rng)
    return lines


def has_duplicates(lines):
    return any(isinstance(line[3], tuple) and len(set(line[3])) < len(line[3]) for line in lines)


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", SEEDS, ids=len)
def test_search_with_expiring_set_updates_agrees_with_brute_force(seeds):
    verdicts = Counter()
    for seed in seeds:
        lines = small_history("shrinking set", Random(seed))
        if not has_duplicates(lines):
            [found] = decide([only_partition("shrinking set", lines)], shortcuts=False)
            verdicts[found.linearizable] += 1
            assert found.linearizable is is_linearizable("shrinking set", lines), seed
    assert min(verdicts[True], verdicts[False]) >= len(seeds) / 20


@pytest.mark.second_tier
def test_indeterminate_set_updates_do_not_multiply_the_search():
    lines = unique_lines("shrinking set", Random(1), 600, 5, 0.1)
    assert check(history_trace(*lines), nodes=6_000, with_order=False).outcome is TraceOutcome.ACCEPTED


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", SEEDS, ids=len)
@pytest.mark.parametrize("kind", [kind for kind in UPDATES if kind != "shrinking set"])
def test_special_case_agrees_with_brute_force(kind, seeds):
    verdicts = Counter()
    for seed in seeds:
        lines = small_history(kind, Random(seed))
        if kind == "set" and has_duplicates(lines):
            continue
        found = shortcut_for(only_partition(kind, lines))
        verdicts[found and found.linearizable] += 1
        assert found is None or found.linearizable is is_linearizable(kind, lines), seed
    assert min(verdicts[True], verdicts[False]) >= len(seeds) / 10
    assert verdicts[None] <= len(seeds) * {"digits": 0.5, "stack": 0.01}.get(kind, 0), verdicts


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(8), *further_seeds(8, 590)], ids=len)
@pytest.mark.parametrize("kind", ["queue", "stack", "string"])
def test_special_case_agrees_with_search_on_prefixes(kind, seeds):
    for seed in seeds:
        rng = Random(seed)
        lines = small_history(kind, rng)
        part = only_partition(kind, lines)
        for end in rng.sample(range(len(lines)), 3):
            prefix, _ = part.prefix(end)
            found = shortcut_for(prefix)
            assert found is None or found.linearizable is decide([prefix], shortcuts=False)[0].linearizable, seed


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", SEEDS, ids=len)
@pytest.mark.parametrize(("kind", "put"), [("queue", "enqueue"), ("stack", "push")])
def test_initial_values_are_like_puts_before_the_history(kind, put, seeds):
    for seed in seeds:
        rng = Random(seed)
        before = [line for value in (-1, -2) for line in (("c0", "invoke", put, value), ("c0", "ok", put, None))]
        lines = unique_lines(kind, rng, 8, 3, 0.15, initial=(-1, -2))
        lines = corrupted(lines, rng) if seed % 2 else lines
        found = shortcut_for(replace(only_partition(kind, lines), initial=(-1, -2)))
        assert found or kind == "stack", seed
        assert found is None or found.linearizable is is_linearizable(kind, before + lines), seed


@pytest.mark.second_tier
@pytest.mark.parametrize("kind", UPDATES)
def test_replay_without_copies_agrees_with_steps(kind):
    for seed in range(30):
        rng = Random(seed)
        part = only_partition(kind, unique_lines(kind, rng, 8, 2, 0.1))
        calls = part.calls_at(range(len(part)))
        for end in range(len(calls) + 1):
            expected = ObjectType.is_legal(part.object, part.initial, calls[:end])
            assert part.object.is_legal(part.initial, calls[:end]) is expected


@pytest.mark.second_tier
@pytest.mark.parametrize("kind", ["queue", "stack", "string", "list", "set"])
def test_long_history_with_timeouts_needs_no_search(kind):
    found = check(history_trace(*unique_lines(kind, Random(1), 400, 5, 0.05)), with_order=False)
    assert (found.outcome, found.counts["nodes"]) == (TraceOutcome.ACCEPTED, 0)


@pytest.mark.parametrize(("put", "take"), [("enqueue", "dequeue"), ("push", "pop")])
@pytest.mark.parametrize(("timeouts", "outcome"), [(2, TraceOutcome.REJECTED), (3, TraceOutcome.ACCEPTED)])
def test_each_indeterminate_take_explains_one_missing_value(put, take, timeouts, outcome):
    lines = [("a", event, put, value) for value in (1, 2, 3) for event in ("invoke", "ok")]
    lines += [("b", event, take, None) for _ in range(timeouts) for event in ("invoke", "info")]
    found = check(history_trace(*lines, ("a", "invoke", take, None), ("a", "ok", take, None)))
    assert (found.outcome, found.counts["nodes"]) == (outcome, 0)


def test_read_that_splits_in_two_ways_is_searched():
    appends = [("a", "append", text, None) for text in ("a", "b", "ab")]
    found = check(sequential_trace(*appends, ("a", "read", None, "abab")))
    assert (found.outcome, found.data["methods"]) == (TraceOutcome.ACCEPTED, ["search"])
