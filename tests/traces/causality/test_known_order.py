"""The known order against a transitive closure that is computed pair by pair."""

import random
from dataclasses import replace
from itertools import product

import pytest

from dscheck.traces.causality.known_order import KnownOrder, certain_order, known_order
from dscheck.traces.events.event import Event, TimeBase, Trace
from tests.support.generators.executions import trace_of
from tests.support.generators.partly_recorded_runs import partly_recorded, random_run


def closure(trace: Trace, counts) -> set[tuple[int, int]]:
    """All ordered pairs. `counts` selects the events whose timestamps are used."""

    def error(event: Event) -> int:
        return (trace.header.skew or 0) + (event.time_error or 0)

    def directly_before(one: Event, two: Event) -> bool:
        step = trace.time_bases.get(one.node, TimeBase()).resolution
        return (
            (one.node == two.node and one.seq < two.seq)
            or (one.msg is not None and (one.msg, one.kind, two.kind) == (two.msg, "send", "recv"))
            or (one.node != two.node and (two.vector or {}).get(one.node, 0) >= one.seq)
            or (counts(one) and counts(two) and one.time + step + error(one) <= two.time - error(two))
        )

    events = list(trace.events)
    indices = range(len(events))
    pairs = {(i, j) for i, j in product(indices, repeat=2) if directly_before(events[i], events[j])}
    for k, i, j in product(indices, repeat=3):
        if (i, k) in pairs and (k, j) in pairs:
            pairs.add((i, j))
    return pairs


def ordered_pairs(order: KnownOrder) -> set[tuple[int, int]]:
    """The pairs by `before`, after checking that the matrix and the linear extension agree with them."""
    columns = order.columns
    everything = list(product(range(len(columns.index)), repeat=2))
    pairs = {pair for pair in everything if order.before(*pair)}
    row, rank = columns.row, columns.rank()
    assert pairs == {
        (i, j) for i, j in everything if i != j and order.known[row[j], columns.node[row[i]]] >= rank[row[i]]
    }
    position = order.linear_extension.argsort()
    assert all(position[i] < position[j] for i, j in pairs)
    return pairs


@pytest.mark.second_tier
@pytest.mark.parametrize("skew", [None, 0, 3])
def test_known_order_is_the_transitive_closure_of_its_sources(skew):
    contradictions = 0
    for seed in range(150):
        rng = random.Random(seed)
        trace = trace_of(partly_recorded(rng, random_run(rng, rng.choice((0, 3, 12)))), skew=skew)
        trace = replace(trace, time_bases={"a": TimeBase(rng.choice((1, 4)))})
        for order, counts in (
            (known_order(trace), lambda event: event.time is not None),
            (certain_order(trace), lambda event: event.time is not None and (skew, event.time_error) != (None, None)),
        ):
            expected = closure(trace, counts)
            pairs = ordered_pairs(order)
            if all(i != j for i, j in expected):
                assert (pairs, order.contradiction) == (expected, None), seed
            else:
                contradictions += 1
                causal = closure(trace, lambda _: False)
                assert order.contradiction in causal, seed
                assert causal <= pairs <= expected, seed
    assert contradictions


def test_contradicted_timestamps_leave_the_others_in_force():
    events = [Event("a", 1, time=10), Event("b", 1, time=20), Event("c", 1, time=90), Event("c", 2, time=1)]
    order = known_order(trace_of(events))
    assert order.contradiction == (2, 3)
    assert ordered_pairs(order) == {(0, 1), (2, 3)}


def test_extreme_timestamps_and_skews_do_not_overflow():
    events = [Event("a", 1, time=2 - 2**63), Event("b", 1, time=2**63 - 2)]
    assert ordered_pairs(known_order(trace_of(events, skew=2**40))) == {(0, 1)}
    assert ordered_pairs(known_order(trace_of(events, skew=2**70))) == set()
