"""Interpreting one operation per shape gives the same history as interpreting every distinct operation."""

from random import Random

import pytest

from dscheck.traces.checks.histories import PreparedHistory, prepare
from dscheck.traces.events.history import history_of
from dscheck.traces.histories.linearizability.data_independence import shapes_of
from dscheck.traces.histories.models.registers import KEY_VALUE_STORE, Cell
from dscheck.traces.options import UNSET, VerifyOptions
from tests.support.fixtures.history_traces import history_trace, sequential_trace
from tests.support.fixtures.sweeps import further_seeds

VALUES = [
    None,
    "",
    "ok",
    "OK",
    "a",
    "b",
    "ab",
    0,
    1,
    2,
    3,
    2.0,
    True,
    False,
    [],
    ["a"],
    ["a", "b"],
    [1, 2, 3],
    {"a": 1},
]


def random_lines(rng):
    values = rng.sample(VALUES, 6)
    functions = rng.sample(["get", "put", "append", "delete", "cas"], rng.randint(1, 3))
    for process in range(rng.randint(2, 20)):
        function, key = rng.choice(functions), rng.choice("xy")
        argument = rng.choices(values, k=2) if function == "cas" else rng.choice(values)
        yield f"p{process}", "invoke", function, rng.choice([argument, None]) if function == "get" else argument, key
        result = rng.choice([None, argument, rng.choice(values)])
        yield f"p{process}", rng.choice(["ok", "ok", "ok", "info", "fail"]), function, result, key


def interpretation(trace, options):
    prepared = prepare("linearizability", trace, "kv", options)
    if not isinstance(prepared, PreparedHistory):
        return prepared
    parts = [(part.name, part.items) for part in prepared.parts]
    return parts, prepared.evidence, prepared.counts, prepared.assumptions


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(100), *further_seeds(100, 2800)], ids=len)
def test_shapes_preserve_calls_counts_and_omissions(seeds, monkeypatch):
    for seed in seeds:
        rng = Random(seed)
        ignored = rng.choice([(), ("put",)])
        arguments = (
            history_trace(*random_lines(rng)),
            VerifyOptions(initial=rng.choice([UNSET, "a"]), ignored_results=ignored),
        )
        by_shape = interpretation(*arguments)
        with monkeypatch.context() as patch:
            patch.setattr(Cell, "data_independent", frozenset())
            assert by_shape == interpretation(*arguments), seed


@pytest.mark.second_tier
def test_unique_values_share_a_shape():
    calls = [call for n in range(50) for call in (("p", "append", f"v{n}", "ok"), ("p", "get", None, f"w{n}"))]
    shapes = shapes_of(history_of(sequential_trace(*calls).events), KEY_VALUE_STORE)
    assert shapes.groups.sizes() == [50, 50]
