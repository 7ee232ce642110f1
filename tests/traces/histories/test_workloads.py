"""The checks of Jepsen's workloads, on examples and against direct statements of their rules."""

import json
from collections import Counter
from decimal import localcontext
from itertools import combinations
from math import inf
from random import Random
from types import SimpleNamespace

import numpy as np
import pytest

import dscheck
from dscheck.traces.checks import workloads
from dscheck.traces.checks.definition import WrongQuestion
from dscheck.traces.histories.workloads.catalogue import BY_NAME
from dscheck.traces.options import WORKLOADS, VerifyOptions
from dscheck.verification.runner.verification import verify
from tests.support.fixtures.history_notation import history
from tests.support.fixtures.history_traces import history_trace
from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.tiered_cases import one_healthy

TRANSFER = ("transfer", {"from": 0, "to": 1, "amount": 3})


def lines_of(calls):
    """Operations (function, value[, outcome[, key]]) that do not overlap."""
    lines = []
    for function, value, *rest in calls:
        is_query = function in ("read", "dequeue", "drain", "generate")
        lines.append(("a", "invoke", function, None if is_query else value, *rest[1:]))
        lines.append(("a", rest[0] if rest else "ok", function, value, *rest[1:]))
    return lines


def findings(calls, **options):
    [result] = verify([history_trace(*lines_of(calls))], VerifyOptions(**options)).traces
    return {finding.check: finding for finding in result.answered}


def observed(finding):
    return {name: values for name, values in finding.data.get("observations", {}).items() if values}


ADDS = [("add", 1), ("add", 2)]
ENQUEUES = [("enqueue", 1), ("enqueue", 2)]
CANCELLING = [("add", 1), ("add", -1)]
UUID = "f81d4fae-7dec-11d0-a765-00a0c91e6bf6"
UPPER = UUID.upper()
CASES = [
    ("bank", None, [TRANSFER, ("read", {0: 2, 1: 8}), ("read", [5, 5])], "accepted", {}),
    ("bank", None, [("read", [5, 2]), ("read", [5, 5]), ("read", [2, 8])], "rejected", {"wrong total": [7]}),
    ("bank", None, [TRANSFER, ("read", [5, 5])], "unknown", {"unknown total": [10]}),
    ("bank", None, [TRANSFER, ("read", None), ("read", None)], "unknown", {"unknown total": [0, 0]}),
    ("bank", 11, [("read", [5, 5]), ("read", [2, 8])], "rejected", {"wrong total": [10, 10]}),
    ("bank", 0.3, [("read", [0.1, 0.2])], "accepted", {}),
    ("bank", None, [("read", [10**30, 5.5]), ("read", [10**30, 7.5])], "rejected", {"wrong total": [1e30]}),
    ("bank-with-overdrafts", 0, [TRANSFER, ("read", None), ("read", {})], "unknown", {"no balance": [{}]}),
    ("bank", 10, [("read", [-1, 11])], "rejected", {"negative balance": [-1]}),
    ("bank-with-overdrafts", 10, [("read", [-1, 11])], "accepted", {}),
    ("bank", 10, [("read", [None, 10])], "rejected", {"nil balance": ["0"]}),
    ("bank", {"0": 10, "1": 0}, [("read", {0: 9, 2: 1})], "rejected", {"unexpected account": ["2"]}),
    ("bank", 10, [TRANSFER, ("read", None, "info")], "unknown", {}),
    ("bank", 10, [("read", ["5", 5])], "unknown", {}),
    ("bank", "ten", [("read", [5, 5])], "unknown", {}),
    ("unique-ids", None, [("generate", 1), ("generate", "1"), ("generate", 1, "info")], "accepted", {}),
    ("unique-ids", None, [("generate", [1]), ("generate", 2), ("generate", [1])], "rejected", {"duplicated": [[1]]}),
    ("unique-ids", None, [("generate", 1)], "unknown", {"only ID": [1]}),
    ("unique-ids", None, [("generate", UUID), ("generate", UPPER)], "unknown", {"same UUID": [UPPER]}),
    *(
        ("unique-ids", None, [("generate", UUID), ("generate", other)], "unknown", {"same UUID": [other]})
        for other in (UUID.replace("-", ""), f"urn:uuid:{UUID}", f"{{{UPPER}}}")
    ),
    ("unique-ids", None, [("generate", [UPPER]), ("generate", [UUID])], "unknown", {"same UUID": [[UUID]]}),
    ("unique-ids", None, [("generate", ["a", UUID]), ("generate", ["A", UPPER])], "accepted", {}),
    ("unique-ids", None, [("generate", 1), ("generate", None)], "unknown", {}),
    ("queue", None, [*ENQUEUES, ("dequeue", 2), ("drain", [2, 1])], "accepted", {"duplicated": [2]}),
    ("queue", None, [*ENQUEUES, ("drain", [2, 7])], "rejected", {"lost": [1], "unexpected": [7]}),
    ("queue", None, [*ENQUEUES, ("enqueue", 1), ("drain", [1, 2])], "rejected", {"lost": [1]}),
    ("queue", None, [("enqueue", 1, "info"), ("enqueue", 2, "info"), ("drain", [1])], "accepted", {"recovered": [1]}),
    ("queue", None, [("enqueue", 1, "fail"), ("drain", [1])], "rejected", {"unexpected": [1]}),
    ("queue", None, [*ENQUEUES, ("dequeue", 1)], "unknown", {"not drained": [2]}),
    ("queue", None, [*ENQUEUES, ("dequeue", None, "info"), ("drain", [1])], "unknown", {"possibly lost": [2]}),
    ("queue", None, [*ENQUEUES, ("dequeue", None, "info"), ("drain", [])], "rejected", {"lost": [1, 2]}),
    ("queue", None, [("enqueue", 1, "fail"), ("enqueue", 2, "info"), ("drain", [])], "unknown", {"no value": [[]]}),
    ("queue", None, [("dequeue", None)], "unknown", {"no value": [None]}),
    ("queue", [0], [*ENQUEUES, ("drain", [1, 2])], "rejected", {"lost": [0]}),
    ("set", None, [*ADDS, ("read", [2]), ("read", [2, 1])], "accepted", {"stale": [1]}),
    ("set", None, [*ADDS, ("read", [1, 2]), ("read", [2, 7])], "rejected", {"lost": [1], "unexpected": [7]}),
    ("set", None, [("add", 1), ("read", [1, 1])], "rejected", {"duplicated": [1]}),
    ("set", None, [("add", 1), ("read", [1]), ("add", 2)], "accepted", {"never read": [2]}),
    ("set", None, [("read", []), ("add", 2)], "unknown", {"no element": [[]], "never read": [2]}),
    ("set", None, [("add", 1, "ok", "x"), ("add", 1, "ok", "y"), ("read", [1], "ok", "x")], "unknown", {}),
    ("set", None, [*ADDS, ("remove", 1), ("read", [1, 2])], "unknown", {}),
    ("set", [0], [*ADDS, ("read", [1, 2])], "rejected", {"lost": [0]}),
    ("counter", None, [*ADDS, ("add", 4, "info"), ("read", 7), ("read", 3)], "accepted", {}),
    ("counter", None, [*ADDS, ("read", 2), ("read", 3)], "rejected", {"too low": [2]}),
    ("counter", 10, [*ADDS, ("add", 4, "fail"), ("read", 17)], "rejected", {"too high": [17]}),
    ("counter", None, [("read", 0), *ADDS], "unknown", {"no final read": [0]}),
    ("counter", None, [("read", None), *ADDS, ("read", 3)], "accepted", {}),
    ("counter", None, [*CANCELLING, ("read", None), ("read", 0)], "unknown", {"no count": [None]}),
    ("counter", 0, [("read", None), *ADDS, ("read", 3)], "unknown", {"no count": [None]}),
    ("eventual-counter", None, [*CANCELLING, ("read", None), ("read", 0)], "accepted", {"stale": [None]}),
    ("eventual-counter", None, [*ADDS, ("read", None), ("read", 3)], "accepted", {"stale": [None]}),
    ("eventual-counter", 5, [("add", -5), *ADDS, ("read", None), ("read", 3)], "unknown", {"no count": [None]}),
    ("counter", None, [("add", 0), ("read", None)], "unknown", {"no count": [None]}),
    ("eventual-counter", None, [*CANCELLING, ("read", 0), ("read", None)], "unknown", {"no count": [None]}),
    ("eventual-counter", None, [*ADDS, ("read", 2), ("read", 3)], "accepted", {"stale": [2]}),
    ("eventual-counter", None, [*ADDS, ("read", 3), ("read", 2)], "rejected", {"too low": [2]}),
    ("eventual-counter", None, [*ADDS, ("read", 4), ("read", 3)], "rejected", {"too high": [4]}),
]


@pytest.mark.parametrize(("workload", "initial", "calls", "outcome", "observations"), CASES)
def test_workload_lists_its_observations(workload, initial, calls, outcome, observations):
    [finding] = findings(calls, workload=workload, initial=initial).values()
    assert (finding.check, finding.outcome, observed(finding)) == ("workload", outcome, observations)
    assert ("Not tested: " in finding.reason) is (outcome == "accepted")
    assert "Not tested" not in finding.unconditional
    assert (finding.diagram is not None) is (outcome == "rejected")
    assert json.loads(json.dumps(finding.data)) == finding.data


@pytest.mark.parametrize(
    ("workload", "text", "initial", "outcome"),
    [
        ("bank", "read -> 10", 10, "unknown"),
        ("counter", 'add 1; add -1; read -> ""', None, "unknown"),
        ("counter", "add 1; read -> 1", "", "unknown"),
        ("counter", "add 1 -> false; read -> 1", None, "unknown"),
        ("counter", "add Infinity ?; add 1; read -> 5", None, "unknown"),
        ("counter", "decrement 1; read -> 1", None, "rejected"),
        ("counter", "add 1 !", None, "unknown"),
        ("counter", "increment; read -> 0", None, "rejected"),
        ("queue", "dequeue -> 1; enqueue 1", None, "rejected"),
        ("queue", "enqueue ?; enqueue 1; drain -> [1]", None, "unknown"),
        ("set", 'add "a"; read -> "a"', None, "unknown"),
        ("set", 'read -> ["a"]', "a", "unknown"),
        ("set", "read -> [1]; add 1", None, "rejected"),
        ("set", "add 1; add 2 ?; read -> [1,2]; read -> [1]", None, "rejected"),
        ("set", "add 1; add 2; read -> [2]; add 1", None, "rejected"),
        ("unique-ids", "generate -> 1; generate -> 2", [1], "unknown"),
    ],
)
def test_workload_does_not_accept_an_invalid_value(workload, text, initial, outcome):
    assert workloads.DEFINITION.run(history(text), VerifyOptions(workload=workload, initial=initial)).outcome == outcome


def test_equal_keys_of_a_map_cannot_hide_a_balance():
    assert findings([("read", {1: 7, "1": 10})], workload="bank", initial=10)["workload"].outcome == "unknown"


BANK = [TRANSFER, ("read", [2, 8]), ("read", [2, 8])]


@pytest.mark.parametrize(
    ("calls", "options", "outcomes"),
    [
        (BANK, {}, {"workload": "accepted"}),
        (BANK[:2], {}, {"workload": "unknown"}),
        (BANK, {"initial": 10}, {"workload": "accepted"}),
        (BANK, {"checks": ("linearizability",)}, {"linearizability": "unknown"}),
        (BANK, {"model": "register"}, {"linearizability": "unknown"}),
        ([*BANK, ("audit", 1)], {}, {"linearizability": "unknown"}),
        ([*BANK, ("audit", 1, "fail")], {}, {"workload": "accepted"}),
        (
            [(*TRANSFER, "fail"), ("audit", 1, "fail"), ("read", [-1, 11])],
            {"initial": [-1, 11]},
            {"linearizability": "accepted", "workload": "rejected"},
        ),
        ([("generate", 1), ("generate", 1)], {}, {"workload": "rejected"}),
        ([*ADDS, ("read", [2]), ("read", [1, 2])], {}, {"linearizability": "rejected"}),
        ([*ENQUEUES, ("drain", [2, 1])], {}, {"linearizability": "rejected", "workload": "accepted"}),
        ([*ENQUEUES, ("drain", [2])], {}, {"linearizability": "rejected", "workload": "rejected"}),
        ([*ENQUEUES, ("dequeue", None, "info"), ("drain", [2])], {}, {"linearizability": "accepted"}),
    ],
)
def test_workload_replaces_linearizability_only_if_no_model_applies(calls, options, outcomes):
    assert {name: finding.outcome for name, finding in findings(calls, **options).items()} == outcomes


@pytest.mark.parametrize("options", [{"workload": "bnak"}, {"workload": "set", "model": "set"}])
def test_invalid_workload_option_is_refused(options):
    with pytest.raises(WrongQuestion):
        findings(BANK, **options)


def test_option_names_every_workload():
    assert tuple(BY_NAME) == WORKLOADS


def random_history(workload, rng):
    """Return the lines and the operations of concurrent clients, whose results are plausible but often wrong."""
    lines, operations, running = [], [], {}
    for _ in range(rng.randint(8, 22)):
        client = rng.choice("abc")
        if client not in running:
            function, argument = _random_call(workload, rng)
            running[client] = SimpleNamespace(f=function, value=argument, call=len(lines), end=inf, kind="info")
            operations.append(running[client])
            lines.append((client, "invoke", function, argument))
            continue
        operation = running.pop(client)
        operation.kind = rng.choices(["ok", "info", "fail"], [10, 1, 1])[0]
        if operation.kind == "ok":
            operation.end = len(lines)
            if operation.value is None:
                values = [one.value for one in operations if one.f in ("add", "enqueue") and rng.random() < 0.75]
                operation.value = _random_result(workload, operation.f, values, rng)
        lines.append((client, operation.kind, operation.f, operation.value))
    return lines, [operation for operation in operations if operation.kind != "fail"]


def _random_call(workload, rng):
    if workload == "unique-ids":
        return "generate", None
    if rng.random() < 0.5:
        return rng.choice(["dequeue", "drain", "drain"]) if workload == "queue" else "read", None
    if workload.startswith("bank"):
        return TRANSFER
    return "enqueue" if workload == "queue" else "add", rng.choice([-2, 1, 2, 3, 5])


def _random_result(workload, function, values, rng):
    if workload.startswith("bank"):
        balance = rng.randint(-1, 9)
        return [balance, 10 - balance + (rng.random() < 0.1)]
    if workload == "unique-ids":
        return rng.randrange(20)
    if function == "dequeue":
        return rng.choice([None, *values])
    return {"queue": values, "set": sorted(set(values))}.get(workload, sum(values))


def is_violated(workload, operations):
    """State the rules without regard for speed."""
    updates = [one for one in operations if one.f in ("add", "enqueue", "transfer")]
    reads = [one for one in operations if one not in updates and one.kind == "ok"]
    if workload.startswith("bank"):
        return any(sum(read.value) != 10 or (workload == "bank" and min(read.value) < 0) for read in reads)
    if workload == "unique-ids":
        return any(one.value == other.value for one, other in combinations(reads, 2))
    if workload.endswith("counter"):
        return not all(_is_in_bounds(read, updates, workload == "counter" or read is reads[-1]) for read in reads)
    seen = [(value, read) for read in reads for value in (read.value if read.f != "dequeue" else {read.value} - {None})]
    if any(all(add.value != value or add.call > read.end for add in updates) for value, read in seen):
        return True
    if workload == "set":
        known = [*seen, *((add.value, add) for add in updates)]
        return any(value not in last.value for last in reads[-1:] for value, one in known if one.end < last.call)
    drains = [read for read in reads if read.f == "drain"]
    due = Counter(add.value for add in updates if any(add.end < drain.call for drain in drains))
    excuses = [one.f for one in operations if one.kind == "info" and one not in updates]
    return "drain" not in excuses and (due - Counter(value for value, _ in seen)).total() > len(excuses)


def _is_in_bounds(read, updates, is_fresh):
    sums = {0}
    for add in updates:
        if add.call < read.end:
            sums = {total + add.value for total in sums} | (set() if is_fresh and add.end < read.call else sums)
    return min(sums) <= read.value <= max(sums)


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(15), *further_seeds(15, 2000)], ids=len)
@pytest.mark.parametrize("workload", WORKLOADS)
def test_workload_agrees_with_its_rules(workload, seeds):
    options = VerifyOptions(workload=workload, initial=10 if workload.startswith("bank") else None)
    outcomes = Counter()
    for seed in seeds:
        lines, operations = random_history(workload, Random(seed))
        outcome = workloads.DEFINITION.run(history_trace(*lines), options).outcome
        assert (outcome == "rejected") is is_violated(workload, operations), seed
        outcomes[outcome.value] += 1
    assert min(outcomes["accepted"], outcomes["rejected"]) >= len(seeds) / 30, outcomes


@pytest.mark.second_tier
@pytest.mark.parametrize("function", ["transfer", "generate", "drain"])
def test_micro_operations_are_transactions_whatever_their_name(function):
    updates = [[["r", "x", None], ["w", "x", value]] for value in (1, 2)]
    trace = history_trace(*(("a", kind, function, steps) for steps in updates for kind in ("invoke", "ok")))
    [result] = verify([trace], VerifyOptions()).traces
    assert [(finding.check, finding.outcome) for finding in result.answered] == [("linearizability", "rejected")]


@pytest.mark.parametrize(
    ("workload", "calls"),
    [
        ("bank", [("read", [5000.25, 5000.25]), ("read", [5000.25, 4999.25])]),
        ("counter", [("add", 10000.5), ("add", 1), ("read", 10000)]),
    ],
)
def test_sums_ignore_the_decimal_precision_of_the_caller(workload, calls):
    with localcontext(prec=3):
        assert findings(calls, workload=workload)["workload"].outcome == "rejected"


def test_bank_whose_transfers_all_failed_must_be_linearizable():
    found = findings([(*TRANSFER, "fail"), ("read", {"x": 4, "y": 6})], initial={"x": 5, "y": 5})
    assert found["linearizability"].outcome == "rejected"


@pytest.mark.parametrize(
    ("workload", "calls", "note"),
    [
        ("queue", [("enqueue", 1), ("drain", [1, 1]), ("enqueue", 1), ("drain", [])], "equal values are only counted"),
        ("counter", [("add", 1), ("read", 1), ("add", 5)], "never read (1): 5"),
        ("bank", [("read", {"x": 5, "y": 5}), ("read", {"x": 10})], "whether a read has every account"),
    ],
)
def test_acceptance_says_what_it_left_out(workload, calls, note):
    [finding] = findings(calls, workload=workload).values()
    assert finding.outcome == "accepted"
    assert note in finding.reason


@pytest.mark.parametrize(("drained", "outcome"), [([2, 1, 1], "rejected"), ([1, 1, 2], "accepted")])
def test_sequential_consistency_keeps_the_order_of_an_interrupted_drain(drained, outcome):
    trace = history_trace(
        *lines_of([("enqueue", 1), *ENQUEUES]),
        ("a", "invoke", "drain", None),
        ("b", "invoke", "dequeue", None),
        ("a", "ok", "drain", drained),
        ("b", "ok", "dequeue", None),
    )
    [result] = verify([trace], VerifyOptions(checks=("sequential-consistency",))).traces
    assert [finding.outcome for finding in result.answered] == [outcome]


@pytest.mark.parametrize(("workload", "partial", "whole"), [("set", [1], [1, 2]), ("eventual-counter", 1, 3)])
def test_overlapping_final_reads_that_disagree_are_unknown(workload, partial, whole):
    trace = history_trace(
        *lines_of(ADDS),
        ("a", "invoke", "read", None),
        ("b", "invoke", "read", None),
        ("b", "ok", "read", whole),
        ("a", "ok", "read", partial),
    )
    finding = workloads.DEFINITION.run(trace, VerifyOptions(workload=workload))
    assert (finding.outcome, finding.kind) == ("unknown", "not converged")


def outcomes_with_times(tmp_path, workload, calls, skew, header=()):
    """Check calls `(node, function, value, start, end)`."""
    events = [
        {
            "node": node,
            "kind": kind,
            "f": f,
            "value": value if (kind == "ok") == (f == "read") else None,
            "ts": 1.0 * ts,
        }
        for node, f, value, *times in calls
        for kind, ts in zip(("invoke", "ok"), times, strict=True)
    ]
    path = tmp_path / "history.jsonl"
    events.sort(key=lambda event: event["ts"])
    path.write_text("".join(f"{json.dumps(line)}\n" for line in (*header, *events)))
    [result] = dscheck.verify(path, workload=workload, skew=skew).traces
    return [finding.outcome for finding in result.answered if finding.check == "workload"]


@pytest.mark.parametrize(
    ("first", "second", "skew", "outcome"),
    [
        (([1], 10, 10), ([1, 2], 11, 11), "2s", "unknown"),
        (([1], 10, 10), ([1, 2], 20, 20), "2s", "accepted"),
        (([1, 2], 10, 10), ([1], 11, 11), "2s", "unknown"),
        (([1, 2], 10, 15), ([1], 11, 16), "2s", "unknown"),
        (([1, 2], 10, 15), ([1], 11, 16), None, "rejected"),
        (([1, 2], 10, 10), ([1], 20, 20), "2s", "rejected"),
        (([1], 10, 10), ([1], 11, 11), "2s", "rejected"),
    ],
)
@pytest.mark.parametrize(("workload", "result"), [("set", list), ("eventual-counter", sum)])
def test_final_reads_that_disagree_are_unknown_if_either_may_be_the_last(
    tmp_path, workload, result, first, second, skew, outcome
):
    reads = [(node, "read", result(seen), *times) for node, (seen, *times) in (("b", first), ("c", second))]
    calls = [("a", "add", 1, 0, 0), ("a", "add", 2, 1, 1), *reads]
    assert outcomes_with_times(tmp_path, workload, calls, skew) == [outcome]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("stale", "others", "outcome"),
    [
        ((10, 10), [("b", "add", 4, 11, 12)], "unknown"),
        ((10, 10), [("b", "read", [1, 2], 10.5, 10.5)], "accepted"),
        ((2, 2), [("b", "add", 4, 11, 12)], "accepted"),
    ],
)
def test_stale_read_may_be_the_last_although_its_client_has_later_operations(tmp_path, stale, others, outcome):
    calls = [("a", "add", 1, 0, 0), ("a", "add", 2, 1, 1), ("a", "read", [1, 2], 9, 9), ("b", "read", [1], *stale)]
    assert outcomes_with_times(tmp_path, "set", [*calls, *others, ("c", "read", [1, 2], 11, 11)], "2s") == [outcome]


@pytest.mark.parametrize(("writer", "outcome"), [("b", "unknown"), ("d", "accepted")])
@pytest.mark.parametrize(("workload", "result"), [("set", list), ("eventual-counter", sum)])
def test_own_update_is_due_in_a_read_despite_clock_skew(tmp_path, workload, result, writer, outcome):
    reads = [("b", "read", result([1]), 10, 10), ("c", "read", result([1, 2]), 11, 11)]
    calls = [("a", "add", 1, 8, 8), (writer, "add", 2, 9, 9), *reads]
    assert outcomes_with_times(tmp_path, workload, calls, "2s") == [outcome]


@pytest.mark.parametrize(("last", "outcome"), [(11, "unknown"), (20, "accepted")])
def test_null_read_of_a_counter_is_unknown_if_it_may_be_the_last(tmp_path, last, outcome):
    calls = [("a", "add", 1, 0, 0), ("a", "add", -1, 1, 1), ("b", "read", None, 10, 10), ("c", "read", 0, last, last)]
    assert outcomes_with_times(tmp_path, "eventual-counter", calls, "2s") == [outcome]


@pytest.mark.parametrize(("workload", "result"), [("set", list), ("eventual-counter", sum)])
def test_gaps_do_not_excuse_a_stale_read_that_may_be_the_last(tmp_path, workload, result):
    reads = [("b", "read", result([2]), 10, 10), ("c", "read", result([1, 2]), 11, 11)]
    calls = [("a", "add", 1, 0, 0), ("b", "add", 2, 9, 9), *reads]
    header = [{"format": "dscheck-trace/1", "gaps": True}]
    assert outcomes_with_times(tmp_path, workload, calls, "2s", header) == ["unknown"]


@pytest.mark.parametrize(("name", "outcome"), [("remove", "unknown"), ("add", "accepted"), ("store_item", "accepted")])
def test_workload_follows_a_word_that_changes_the_meaning_of_an_operation(name, outcome):
    found = findings([("add", 1), ("insert", 2), ("read", [1, 2])], workload="set", words={"insert": name})
    assert found["workload"].outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("name", "is_noted"), [("remvoe", True), ("remove", False), ("transfer", False)])
def test_word_that_names_no_operation_is_noted(name, is_noted):
    trace = history_trace(*lines_of([("insert", 2), ("read", [2])]))
    [result] = verify([trace], VerifyOptions(words={"insert": name})).traces
    assert any(f"insert={name}" in note for note in result.notes) is is_noted


@pytest.mark.parametrize("options", [{}, {"initial": 10}])
@pytest.mark.parametrize(("second", "outcomes"), [([4, 6], {"accepted"}), ([6, 4], {"accepted", "rejected"})])
def test_bank_whose_transfers_all_failed_needs_no_initial_balances(options, second, outcomes):
    found = findings([(*TRANSFER, "fail"), ("read", [4, 6]), ("read", second)], **options)
    assert {finding.outcome for finding in found.values()} == outcomes


@pytest.mark.parametrize(("other", "outcome"), [(17, "unknown"), (19, "accepted")])
def test_id_whose_type_a_table_only_suggests_may_be_a_duplicate(tmp_path, other, outcome):
    lines = lines_of([("generate", "17"), ("generate", "18")])
    events = (dict(zip(("node", "kind", "f", "value"), line, strict=True)) for line in lines)
    (tmp_path / "a.jsonl").write_text("".join(f"{json.dumps(event)}\n" for event in events))
    (tmp_path / "b.csv").write_text(f"node,kind,f,value\nb,invoke,generate,\nb,ok,generate,{other}\n")
    assert dscheck.verify([tmp_path / "a.jsonl", tmp_path / "b.csv"]).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("options", [{}, {"workload": "counter"}])
@pytest.mark.parametrize(("amount", "outcome"), [(-5, "unknown"), (1, "accepted"), ("timeout", "accepted")])
def test_amount_that_only_an_info_event_has_is_not_taken_to_be_one(options, amount, outcome):
    timed_out = [("a", "invoke", "add", None), ("a", "info", "add", amount)]
    trace = history_trace(*timed_out, *lines_of([("add", 1), ("read", 2)]))
    [result] = verify([trace], VerifyOptions(**options)).traces
    assert [finding.outcome for finding in result.answered] == [outcome]


@pytest.mark.parametrize(
    ("calls", "options", "outcome"),
    one_healthy(
        [
            ([("put", 1), ("append", 2), ("read", [1, 2])], {}, "unknown"),
            ([("put", "a"), ("append", "b"), ("read", ["a", "b"])], {}, "unknown"),
            ([("append", 2), ("read", [1, 2])], {"initial": 1}, "unknown"),
            ([("cas", [None, 1]), ("append", 2), ("cas", [[1, 2], 3])], {}, "unknown"),
            ([("put", [1]), ("append", 2), ("read", [1, 2])], {}, "accepted"),
            ([("put", 1), ("put", []), ("append", 2), ("append", 3), ("read", [2, 3])], {}, "accepted"),
        ]
    ),
)
def test_append_does_not_make_a_list_of_another_value(calls, options, outcome):
    assert findings(calls, **options)["linearizability"].outcome == outcome


@pytest.mark.parametrize(("initial", "is_noted"), [({"set": [0]}, True), ({"value": []}, False)])
def test_initial_value_under_another_name_is_noted(initial, is_noted):
    trace = history_trace(*lines_of([("add", 1), ("read", [1])]), initial=initial)
    [result] = verify([trace], VerifyOptions(workload="set")).traces
    assert ("`init`" in result.answered[0].reason) is is_noted


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("ids", "outcome"),
    [
        (["12345678901234567891.0", "12345678901234567891"], "rejected"),
        (["1.2345678901234567891e19", "12345678901234567891"], "rejected"),
        (["1e23", f"{10**23}"], "rejected"),
        ([f"{2**70}", f"{2**70}.0"], "rejected"),
        (["12345678901234567891.0", "12345678901234567892"], "accepted"),
    ],
)
def test_long_id_is_the_same_with_a_fraction_or_an_exponent(tmp_path, ids, outcome):
    start = '{"node": "a", "f": "generate", "kind": '
    (tmp_path / "a.jsonl").write_text("".join(f'{start}"invoke"}}\n{start}"ok", "value": {one}}}\n' for one in ids))
    assert dscheck.verify(tmp_path / "a.jsonl").outcome == outcome


def test_balances_may_be_numpy_numbers():
    reads = [("read", [np.float64(balance)]) for balance in (1.5, 1.5, 2.5)]
    assert observed(findings(reads, workload="bank")["workload"]) == {"wrong total": [2.5]}


@pytest.mark.parametrize(("start", "outcome"), [(40, "rejected"), (21, "unknown")])
def test_violation_is_confirmed_despite_skew_without_operation_ids(tmp_path, start, outcome):
    calls = [("a", "add", 1, 1, 1), ("b", "add", 2, 2, 2), ("b", "add", 3, 3, 3), ("a", "add", 4, 20, 20)]
    assert outcomes_with_times(tmp_path, "set", [*calls, ("c", "read", [1, 2, 3], start, start)], "2s") == [outcome]
