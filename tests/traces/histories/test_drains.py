"""A drain is a sequence of dequeues that ends with an empty one, and other operations may take effect in between."""

from collections import Counter
from dataclasses import replace
from functools import cache
from math import inf
from random import Random

import pytest

from dscheck.traces.finding import TraceOutcome
from tests.support.fixtures.history_traces import check, history_trace, sequential_trace
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.unique_histories import corrupted, unique_lines

ACCEPTED, REJECTED, UNKNOWN = TraceOutcome.ACCEPTED, TraceOutcome.REJECTED, TraceOutcome.UNKNOWN


def with_drains(lines, rng):
    """Merge some runs of one client's dequeues that end with an empty one, and permute or shorten a few results."""
    lines = list(lines)
    for client in sorted({line[0] for line in lines}):
        run = []
        for at in [at for at, line in enumerate(lines) if line and line[0] == client]:
            _, kind, function, value = lines[at]
            run = [*run, at] if function == "dequeue" and kind != "info" else []
            if run and kind == "ok" and value is None:
                values = [lines[end][3] for end in run[1:-1:2]]
                values = rng.choice([values, values, values[::-1], values[1:]])
                for merged in run:
                    lines[merged] = None
                lines[run[0]], lines[at] = (client, "invoke", "drain", None), (client, "ok", "drain", values)
                run = []
    return [line for line in lines if line]


def has_order(lines):
    """Try every interleaving of the steps of all operations."""
    operations, running = [], {}
    for position, (client, kind, function, value) in enumerate(lines):
        if kind == "invoke":
            running[client] = [position, inf, function, [value]]
            operations.append(running[client])
        elif kind == "ok":
            running[client][1] = position
            if function != "enqueue":
                running[client][3] = [*value, None] if function == "drain" else [value]

    @cache
    def can_finish(queue, progress):
        unfinished = [index for index, done in enumerate(progress) if done < len(operations[index][3])]
        first_return = min((operations[index][1] for index in unfinished), default=inf)
        for index in unfinished:
            called, returned, function, values = operations[index]
            value = values[progress[index]]
            is_legal = function == "enqueue" or returned == inf or value == (queue[0] if queue else None)
            after = (*queue, value) if function == "enqueue" else queue[1:]
            advanced = (*progress[:index], progress[index] + 1, *progress[index + 1 :])
            if called < first_return and is_legal and can_finish(after, advanced):
                return True
        return first_return == inf

    return can_finish((), (0,) * len(operations))


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(13), *further_seeds(13, 1500)], ids=len)
def test_drains_agree_with_brute_force(seeds):
    outcomes = Counter()
    for seed in seeds:
        rng = Random(seed)
        lines = unique_lines("queue", rng, rng.randint(6, 14), rng.randint(1, 3), rng.choice([0, 0.15]))
        lines = with_drains(corrupted(lines, rng) if rng.random() < 0.3 else lines, rng)
        if any(line[1] == "ok" and line[3] is not None for line in lines):
            outcome = check(history_trace(*lines), with_order=False).outcome
            assert outcome is (ACCEPTED if has_order(lines) else REJECTED), seed
            outcomes[outcome] += 1
    assert len(outcomes) == 2


def overlapped(values, drained):
    lines = [("a", kind, "enqueue", value) for value in values for kind in ("invoke", "ok")]
    lines += [("b", "invoke", "drain", None), ("c", "invoke", "drain", None)]
    return history_trace(*lines, ("b", "ok", "drain", drained), ("c", "ok", "drain", []))


@pytest.mark.parametrize(
    ("values", "drained", "outcome"),
    [
        ([1, 2], [1, 2], ACCEPTED),
        ([1, 2], [2, 1], REJECTED),
        ([1, 2], [1], REJECTED),
        ([1, 1, 2], [2, 1, 1], UNKNOWN),
        ([1], 1, UNKNOWN),
        ([1], [1, None], UNKNOWN),
    ],
)
def test_concurrent_drain_is_accepted_only_in_order(values, drained, outcome):
    assert check(overlapped(values, drained)).outcome is outcome


def test_indeterminate_drain_explains_missing_values_and_says_so():
    lines = [("a", kind, "enqueue", value) for value in (1, 2, 3) for kind in ("invoke", "ok")]
    lines += [("b", "invoke", "drain", None), ("b", "info", "drain", None)]
    found = check(history_trace(*lines, ("b", "invoke", "drain", None), ("b", "ok", "drain", [3])))
    assert found.outcome is ACCEPTED
    assert "indeterminate drain" in found.reason


def test_drain_returns_the_initial_values_first():
    trace = sequential_trace(("a", "enqueue", 2, None), ("a", "drain", None, [1, 2]))
    assert [check(trace, initial=initial).outcome for initial in ([1], [], [0, 1])] == [ACCEPTED, REJECTED, REJECTED]


@pytest.mark.second_tier
@pytest.mark.parametrize("fields", [{"key": None}, {"op": "first"}], ids=["key at the end", "id at the start"])
def test_indeterminate_drain_may_have_a_field_on_only_one_event(fields):
    lines = [("a", kind, "enqueue", value, "q") for value in (1, 2) for kind in ("invoke", "ok")]
    lines += [("a", kind, "drain", None, "q") for kind in ("invoke", "info", "invoke", "ok")]
    trace = history_trace(*lines)
    events = [replace(event, **fields) if at == 4 else event for at, event in enumerate(trace.events)]
    assert check(replace(trace, events=tuple(events))).outcome is ACCEPTED


def test_renamed_drains_with_equal_ids_are_not_steps_of_one_drain():
    lines = [("a", kind, "enqueue", value) for value in (1, 2) for kind in ("invoke", "ok")]
    lines += [(client, "invoke", "drain", None) for client in "bc"] + [("b", "ok", "drain", 2), ("c", "ok", "drain", 1)]
    trace = history_trace(*lines)
    trace = replace(trace, events=tuple(replace(event, op="1") for event in trace.events))
    assert check(trace, words={"drain": "dequeue"}).outcome is ACCEPTED
