"""Logs that begin while the store holds data, and tables whose operations touch."""

import json
import random
from itertools import permutations, product

import pytest

import dscheck
from dscheck.traces.account import Cause
from dscheck.traces.checks import isolation, linearizability, sequential
from dscheck.traces.histories import starting_values
from dscheck.traces.options import VerifyOptions
from tests.support.fixtures.history_notation import history
from tests.support.fixtures.tiered_cases import one_healthy

CHECKS = ("linearizability", "sequential-consistency", "session-guarantees")


def records_of(calls):
    """Return the events of operations `(node, f, key, argument, result, start, end)`, in the order of their times."""
    timed = []
    for node, function, key, argument, result, start, end in calls:
        fields = {"node": node, "f": function, "key": key}
        timed += [(start, {**fields, "kind": "invoke", "value": argument})]
        timed += [(end, {**fields, "kind": "fail" if result == "fail" else "ok", "value": result})]
    return [record for _, record in sorted(timed, key=lambda pair: pair[0])]


def in_sequence(*calls):
    return [("a", *call, 2 * at, 2 * at + 1) for at, call in enumerate(calls)]


def verify(tmp_path, calls, check="linearizability", header=None, **options):
    """Check the calls as a service log, or as a native trace if `header` lists its first records."""
    path = tmp_path / "store.jsonl"
    records = records_of(calls)
    records = [{"level": "info", "message": "call", **one} for one in records] if header is None else header + records
    path.write_text("".join(json.dumps(record) + "\n" for record in records), encoding="utf-8")
    [finding] = (
        one for one in dscheck.verify(path, checks=[check], **options).traces[0].findings if one.check == check
    )
    return finding


def read(value, key="x"):
    return "read", key, None, value


def write(value, key="x"):
    return "write", key, value, None


FILLED = [read(4), read(9, "y"), write(5), read(5), read(9, "y")]
OF_REGISTERS = {
    "each key has its own value": (FILLED, "accepted"),
    "the initial value returns": ([*FILLED, read(4)], "rejected"),
    "two initial values": ([read(4), read(6)], "rejected"),
    "empty, and then filled without a write": ([read(None), read(4)], "rejected"),
    "invented after a write": ([write(1), read(7)], "rejected"),
    "stale in an empty store": ([write(1), write(2), read(1)], "rejected"),
    "read of a failed write": ([("write", "x", 4, "fail"), read(4), read(4)], "unknown"),
    "violation beside a doubtful key": ([read(4), write(4), write(1, "y"), read(None, "y")], "rejected"),
    "value of another key": ([write("tok_9f"), read("tok_9f", "y"), read("tok_9f")], "unknown"),
    "large number of another key": ([write(4711), read(4711, "y"), read(4711)], "unknown"),
    "small number of another key": ([write(7), read(7, "y"), read(7)], "accepted"),
    "random float of another key": ([write(0.731942), read(0.731942, "y"), read(0.731942)], "unknown"),
    "negative number as text": ([write("-1"), read("-1", "y"), read("-1")], "accepted"),
    "Python's Boolean as text": ([write("True"), read("True", "y"), read("True")], "accepted"),
    "empty object of another key": ([write({}), read({}, "y"), read({})], "accepted"),
    "Boolean of another key": ([write(True), read(True, "y"), read(True)], "accepted"),
    "value copied to another key": ([read("tok_9f", "y"), write("tok_9f"), read("tok_9f", "y")], "accepted"),
    "value of several other keys": ([write("idle"), write("idle", "z"), read("idle", "y"), read("idle")], "accepted"),
    "only first reads": ([read(4), read(9, "y"), write(5)], "unknown"),
}
OF_STORES = {
    "swap of the initial value": ([("cas", "x", [4, 5], True), read(5)], "accepted"),
    "second swap of the initial value": ([("cas", "x", [4, 5], True), ("cas", "x", [4, 6], True)], "rejected"),
    "delete of an earlier value": ([("delete", "x", None, True), write(1), read(1)], "accepted"),
    "second delete": ([("delete", "x", None, True), ("delete", "x", None, True), read(None)], "rejected"),
    "append to an earlier text": ([("append", "x", "b", None), read("ab")], "accepted"),
    "append to an earlier list": ([("append", "x", 2, None), read([1, 2])], "accepted"),
    "append applied twice": ([("append", "x", "b", None), read("bb")], "unknown"),
    "element of another key": ([("append", "x", "e1", None), read(["e1"], "y"), read(["e1"])], "unknown"),
    "swap finds the value of another key": ([write("t1"), ("cas", "y", ["t1", "t2"], True), read("t1")], "unknown"),
    "text of another key": (
        [("append", "x", "c0-1;", None), ("append", "x", "c0-2;", None), *(read("c0-1;c0-2;", key) for key in "yx")],
        "unknown",
    ),
    "lost append": ([("append", "x", "b", None), ("append", "x", "c", None), read("ac")], "rejected"),
}


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("check", CHECKS)
@pytest.mark.parametrize(("calls", "outcome"), OF_REGISTERS.values(), ids=OF_REGISTERS)
def test_register_of_a_log_may_start_with_any_value(tmp_path, check, calls, outcome):
    found = verify(tmp_path, in_sequence(*calls), check)
    assert found.outcome == outcome, found.reason
    assert bool(found.assumptions) == (found.outcome == "accepted")
    if found.outcome == "unknown":
        assert found.cause in (Cause.INCOMPLETE, Cause.VACUOUS)
        assert "--initial" in found.remedy
    assert verify(tmp_path, in_sequence(*calls), check, initial=None).outcome == "rejected"


def direct_outcome(check, text):
    return check.DEFINITION.run(history(text), VerifyOptions()).outcome


@pytest.mark.parametrize(
    ("check", "text", "outcome"),
    [
        (linearizability, "read@x -> 4; read@y -> 9; write@x 5", "unknown"),
        (linearizability, "write 4 !; read -> 4; read -> 4", "unknown"),
        (linearizability, "cas [1,4] !; read -> 4; read -> 4", "unknown"),
        (linearizability, "append 2; read -> [2,2]", "unknown"),
        (sequential, "read -> 4; read -> 4", "accepted"),
        (sequential, "read -> 4; write 4; read -> 4", "unknown"),
        (sequential, "read; write 1; read", "rejected"),
        (sequential, "write@x 1; b: write@y 1; read@y; b: read@x", "rejected"),
    ],
)
def test_initial_value_excuses_only_the_first_reads(check, text, outcome):
    assert direct_outcome(check, text) == outcome


def test_isolation_level_assumes_an_empty_store():
    trace = history("write@x 1; write@x 1; read@y -> 4; read@y -> 4")
    assert isolation.DEFINITION.run(trace, VerifyOptions(isolation="causal")).outcome == "rejected"


def test_too_many_combinations_of_initial_values_are_unknown(monkeypatch):
    monkeypatch.setattr(starting_values, "MAX_COMBINATIONS", 0)
    assert direct_outcome(sequential, "read -> 4; read -> 4") == "unknown"


@pytest.mark.parametrize("check", CHECKS)
@pytest.mark.parametrize("writer", ["a", "b"])
def test_read_before_its_write(tmp_path, check, writer):
    calls = [("a", *read(4), 0, 1), (writer, *write(4), 2, 3), (writer, *write(5), 4, 5), ("a", *read(5), 6, 7)]
    expected = {
        ("linearizability", "a"): "unknown",
        ("linearizability", "b"): "unknown",
        ("sequential-consistency", "a"): "unknown",
        ("session-guarantees", "a"): "unknown",
    }
    assert verify(tmp_path, calls, check).outcome == expected.get((check, writer), "accepted")


@pytest.mark.second_tier
@pytest.mark.parametrize(("calls", "outcome"), one_healthy(OF_STORES.values()), ids=OF_STORES)
def test_key_of_a_store_may_start_with_any_value(tmp_path, calls, outcome):
    assert verify(tmp_path, in_sequence(*calls)).outcome == outcome


def test_empty_store_needs_no_assumption(tmp_path):
    found = verify(tmp_path, in_sequence(read(None), write(1), read(1)))
    assert (found.outcome, found.assumptions) == ("accepted", ())


@pytest.mark.parametrize("header", [[], [{"format": "dscheck-trace/1"}]])
def test_native_trace_starts_empty(tmp_path, header):
    assert verify(tmp_path, in_sequence(*FILLED), header=header).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(("last", "outcome"), [(1999, "accepted"), (-1, "rejected")])
def test_long_history_has_an_initial_value_per_key(tmp_path, last, outcome):
    calls = [read(-1), read(-2, "y")]
    calls += [call for value in range(2000) for call in (write(value), read(value), read(-2, "y"))]
    assert verify(tmp_path, in_sequence(*calls, read(last))).outcome == outcome


def is_legal(order, values):
    for _, function, key, argument, result, *_ in order:
        if function == "write":
            values[key] = argument
        elif result != (values[key] if function == "read" else values[key] == argument[0]):
            return False
        elif function == "cas" and result:
            values[key] = argument[1]
    return True


def by_brute_force(calls, check):
    """Try every order with every initial value of both keys."""
    orders = [
        order
        for order in permutations(calls)
        if not any(
            later[6] < earlier[5] and (check == "linearizability" or later[0] == earlier[0])
            for at, earlier in enumerate(order)
            for later in order[at + 1 :]
        )
    ]
    written = {(call[2], call[3][1] if call[1] == "cas" else call[3]) for call in calls if call[1] != "read"}
    starts = (dict(zip("xy", values, strict=True)) for values in product((None, 1, 2, 3, 4), repeat=2))
    valid = [start for start in starts if any(is_legal(order, dict(start)) for order in orders)]
    return (
        "accepted" if any(written.isdisjoint(start.items()) for start in valid) else "unknown" if valid else "rejected"
    )


def random_calls(rng):
    calls, clocks = [], dict.fromkeys("abc", 0.0)
    for _ in range(rng.randint(3, 5)):
        node, key, value = rng.choice("abc"), rng.choice("xxy"), rng.randint(1, 3)
        start = clocks[node] + rng.random()
        clocks[node] = start + rng.random()
        swap = ("cas", key, [rng.randint(1, 3), value], rng.random() < 0.6)
        call = rng.choice([read(value, key), read(rng.choice([None, value]), key), write(value, key), swap])
        calls.append((node, *call, start, clocks[node]))
    return calls


@pytest.mark.second_tier
@pytest.mark.parametrize("check", CHECKS[:2])
@pytest.mark.parametrize("count", [60, pytest.param(1000, marks=pytest.mark.slow)])
def test_verdict_agrees_with_brute_force(tmp_path, check, count):
    seen = set()
    for seed in range(count):
        calls = random_calls(random.Random(seed))
        found = verify(tmp_path, calls, check)
        is_vacuous = found.cause is Cause.VACUOUS or found.kind == "no read"
        assert ("accepted" if is_vacuous else found.outcome) == by_brute_force(calls, check), (seed, found.reason)
        seen.add(found.outcome)
    assert seen == {"accepted", "rejected", "unknown"}


@pytest.mark.second_tier
@pytest.mark.parametrize(("start", "outcome"), [(5, "accepted"), (6, "rejected")])
def test_operations_that_touch_in_a_table_are_concurrent(tmp_path, start, outcome):
    rows = [("1,put,x,1,", 0, 2), ("1,put,x,2,", 3, 5), ("2,get,x,,1", start, 7), ("2,get,x,,2", 8, 9)]
    lines = [f"{fields},{1741946400000 + call},{1741946400000 + end}\n" for fields, call, end in rows]
    path = tmp_path / "table.csv"
    path.write_text("client,op,key,arg,result,start,end\n" + "".join(lines), encoding="utf-8")
    [found] = (one for one in dscheck.verify(path).traces[0].findings if one.check == "linearizability")
    assert found.outcome == outcome
    assert any("overlap" in text for text in found.assumptions) == (outcome == "accepted")


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("layout", "result", "exit_code"),
    [
        ("2026-03-02 10:00:0{}", 1, 3),
        ("2026-03-02 10:00:0{}", 2, 0),
        ("174194640{}", 1, 3),
        ("2026-03-02 10:00:00.{}", 1, 3),
        ("2026-03-02 10:00:00.00{}", 1, 0),
        ("{}", 1, 0),
    ],
)
def test_only_a_tie_within_a_millisecond_excuses_a_stale_read(tmp_path, layout, result, exit_code):
    rows = [("1,put,x,1,", 1), ("1,put,x,2,", 5), (f"2,get,x,,{result}", 5), ("2,get,x,,2", 8)]
    lines = [
        f"{fields},{layout.format(time - 1 if 'put' in fields else time)},{layout.format(time)}\n"
        for fields, time in rows
    ]
    path = tmp_path / "table.csv"
    path.write_text("client,op,key,arg,result,start,end\n" + "".join(lines), encoding="utf-8")
    assert dscheck.verify(path).exit_code() == exit_code


@pytest.mark.parametrize(
    ("workload", "stale", "complete"),
    [("eventual-counter", "2", "5"), ("set", "#{2}", "#{2 3}")],
    ids=["counter", "set"],
)
@pytest.mark.parametrize(("mark", "outcome"), [("", "accepted"), (" :final? true", "rejected")])
def test_every_final_read_must_be_up_to_date(tmp_path, workload, stale, complete, mark, outcome):
    calls = [
        ("add", "2", "2", ""),
        ("add", "3", "3", ""),
        ("read", "nil", stale, mark),
        ("read", "nil", complete, mark),
    ]
    path = tmp_path / "history.edn"
    lines = (
        f"{{:type :{kind} :process {process} :f :{function} :value {value}{extra}}}\n"
        for process, (function, argument, result, extra) in enumerate(calls)
        for kind, value in (("invoke", argument), ("ok", result))
    )
    path.write_text("".join(lines), encoding="utf-8")
    assert dscheck.verify(path, workload=workload).traces[0].outcome == outcome
