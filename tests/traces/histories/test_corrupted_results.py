"""Property: for every built-in model, a sequential history is accepted, and never after one result is corrupted.

The histories come from plain Python implementations that share no code with the models.
"""

from random import Random

import pytest

from dscheck.traces.checks.evidence import require_evidence
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.histories.models.catalogue import MODELS
from tests.support.fixtures.history_traces import check, sequential_trace
from tests.support.fixtures.sweeps import further_seeds

pytestmark = pytest.mark.second_tier

JUNK = (99, -1, 2.5, "error", [99], {"x": 1})

# Each generator yields (process, function, argument, result, wrong results).


def other_values(result, pool=(None, 0, 1, 2, 3, "1")):
    return [value for value in (*pool, *JUNK) if value != result] + [True, False]


def flag(value, style):
    return style(value), [not value, int(not value), *JUNK]


def acknowledged(random, argument):
    return random.choice([None, argument, "OK"]), [False, *JUNK]


def cell(random, functions):
    value = None
    style = random.choice([bool, int])
    while True:
        function = random.choice(functions)
        new = random.choice("abc" if "append" in functions else [1, 2, 3])
        if function == "read":
            yield "p", "read", None, value, other_values(value, (None, 0, 1, 2, "a", "ab"))
        elif function == "cas":
            old = random.choice([value, new])
            yield "p", "cas", [old, new], *flag(old == value, style)
            value = new if old == value else value
        elif function == "delete":
            yield "p", "delete", None, *flag(value is not None, style)
            value = None
        else:
            yield "p", function, new, *acknowledged(random, new)
            value = new if function == "write" else (value or "") + new


def lock(random, *, owned):
    holder = None
    style = random.choice([bool, int])
    while True:
        process = random.choice("pq")
        if random.random() < 0.5:
            yield process, "acquire", None, *flag(holder is None, style)
            holder = holder or process
        else:
            released = holder == process if owned else holder is not None
            yield process, "release", None, *flag(released, style)
            holder = None if released else holder


def sequence(random, put, take, end):
    items = []
    while True:
        if random.random() < 0.5:
            items.append(random.randint(1, 3))
            yield "p", put, items[-1], *acknowledged(random, items[-1])
        else:
            taken = items.pop(end) if items else None
            yield "p", take, None, taken, other_values(taken)


def counter(random):
    count = 0
    function = random.choice(["add", "incr", "fetch-add"])
    while True:
        amount = random.randint(1, 3)
        result = count if function == "fetch-add" else count + amount
        count += amount
        yield "p", function, amount, result, other_values(result, (None, amount, result + 1, result - amount))
        if random.random() < 0.3:
            yield "p", "read", None, count, other_values(count)


def elements(random, functions):
    members = set()
    style = random.choice([bool, int])
    while True:
        function = random.choice(functions)
        element = random.choice([5, 6, "x"])
        if function == "read":
            listed = sorted(members, key=str)
            wrong = [sorted(members ^ {element}, key=str), *JUNK, *([None, listed * 2] if listed else [])]
            yield "p", "read", None, listed, wrong
            continue
        result, wrong = flag((element in members) != (function == "add"), style)
        yield "p", function, element, result, wrong + [None, element] * (function == "contains")
        members = {"add": members | {element}, "remove": members - {element}, "contains": members}[function]


def transactions(random):
    store = {"x": None, "list": []}
    while True:
        new = random.randint(1, 3)
        update = random.choice([["w", "x", new], ["append", "list", new]])
        store[update[1]] = new if update[0] == "w" else [*store["list"], new]
        key = random.choice(["x", "list"])
        read = ["r", key, store[key]]
        wrong = [[update, ["r", key, value]] for value in other_values(store[key], (0, 1, 2, [1], [2, 1]))]
        wrong += [None, True, [], [update], [[*update[:2], 99], read], *JUNK]
        yield "p", "txn", [update, ["r", key, None]], [update, read], wrong


IMPLEMENTATIONS = {
    "register": lambda random: cell(random, ["read", "write"]),
    "cas-register": lambda random: cell(random, ["read", "write", "cas"]),
    "kv": lambda random: cell(random, ["read", "write", "cas", "append", "delete"]),
    "lock": lambda random: lock(random, owned=False),
    "owned-lock": lambda random: lock(random, owned=True),
    "queue": lambda random: sequence(random, "enqueue", "dequeue", 0),
    "stack": lambda random: sequence(random, "push", "pop", -1),
    "counter": counter,
    "set": lambda random: elements(random, ["add", "remove", "contains", "read"]),
    "element-set": lambda random: elements(random, ["add", "remove", "contains"]),
    "multi-register": transactions,
}


def finding_for(calls, model):
    trace = sequential_trace(*calls)
    [finding] = require_evidence(trace, [check(trace, object_name=model)], ())
    return finding


@pytest.mark.sampled(3)
@pytest.mark.parametrize("seeds", [range(4), *further_seeds(4, 200)])
@pytest.mark.parametrize("model", MODELS)
def test_one_corrupted_result_is_never_accepted(model, seeds):
    for seed in seeds:
        random = Random(seed)
        implementation = IMPLEMENTATIONS[model](random)
        steps = [next(implementation) for _ in range(7)]
        calls = [step[:4] for step in steps]
        correct = finding_for(calls, model)
        assert correct.outcome is TraceOutcome.ACCEPTED or (correct.kind, correct.counts["reads"]) == ("no read", 0)
        for position, (*call, _, wrong_results) in enumerate(steps):
            for wrong in random.sample(wrong_results, 3):
                corrupted = [*calls[:position], (*call, wrong), *calls[position + 1 :]]
                finding = finding_for(corrupted, model)
                assert finding.outcome in (TraceOutcome.REJECTED, TraceOutcome.UNKNOWN), corrupted
