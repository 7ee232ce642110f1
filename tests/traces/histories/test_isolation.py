"""The isolation check: named anomalies, real histories, and agreement with a brute-force execution of each level."""

import json
import os
import random
from collections import Counter
from contextlib import suppress
from dataclasses import replace
from itertools import count, permutations, product
from pathlib import Path

import pytest

import dscheck
from dscheck.traces.checks import WrongQuestion, dependency_graph
from dscheck.traces.events.event import TraceHeader
from dscheck.traces.options import ISOLATION_LEVELS
from tests.support.history_traces import history_trace


def parsed(text):
    """Build a sequential history from text such as `w x 1, r y null; fail: append z 2`."""
    lines = []
    for number, transaction in enumerate(text.split(";")):
        outcome, _, body = transaction.rpartition(":")
        steps = [[name, key, json.loads(value)] for name, key, value in map(str.split, body.split(", "))]
        lines += [(f"c{number}", kind, "txn", steps) for kind in ("invoke", outcome.strip() or "ok")]
    return history_trace(*lines)


def edited(history, edit):
    return replace(history, events=tuple(map(edit, history.events)))


def finding_of(history, level, **options):
    return dscheck.verify(history, checks="isolation", isolation=level, **options).traces[0].findings[0]


@pytest.mark.parametrize(
    ("text", "levels", "anomaly"),
    [
        ("append x 1, append y 1; append x 2, append y 2; r x [1,2], r y [2,1]", 0, "G0 (dirty write)"),
        ("fail: w x 1; r x 1", 0, "G1a (aborted read)"),
        ("fail: append x 1; append x 2; r x [1,2]", 0, "G1a (aborted read)"),
        ("w x 1, w x 2; r x 1", 0, "G1b (intermediate read)"),
        ("append x 1, append x 2; r x [1]", 0, "G1b (intermediate read)"),
        ("w x 1, r y 1; w y 1, r x 1", 0, "G1c"),
        ("w x 1; r x true", 0, "unwritten value"),
        ("append x 1; r x [true]", 0, "unwritten value"),
        ("append x 1; r x [1,1]", 0, "duplicate element"),
        ("append x 1; append x 2; r x [1,2]; r x [2,1]", 0, "incompatible order"),
        ("append x 1, append x 2; r x [2]", 0, "incompatible order"),
        ("w x 1, r x null", 0, "missed own write"),
        ("append x 1, r x []", 0, "missed own write"),
        ("r x 1, w x 1", 0, "future read"),
        ("r x null, w x 1; r x null, w x 2", 1, "G-single (lost update)"),
        ("r x [], append x 1; r x [], append x 2; r x [1,2]", 1, "G-single (lost update)"),
        ("w x 1; r x null, r x 1", 1, "G-single (non-repeatable read)"),
        ("info: w x 1, w y 1; r x null, r y 1", 1, "G-single (read skew)"),
        ("w x 1; w y 1; r x 1, r y null; r x null, r y 1", 1, "G-nonadjacent"),
        ("r x [], append y 1, append z 1; r y [], append x 1, append z 2", 1, "G-single"),
        ("r x null, w y 1; r y null, w x 1", 2, "G2-item (write skew)"),
        ("w x 1; r x null", 3, "G-single-realtime"),
        ("w x 1; w x 2; r x 1", 3, "G-single-realtime"),
        ("info: w x 1; r x null; r x 1", 4, None),
        ("fail: w x 1; w x 1; r x 1", 4, None),
    ],
)
def test_anomalies_are_named(text, levels, anomaly):
    for rank, level in enumerate(ISOLATION_LEVELS):
        finding = finding_of(parsed(text), level)
        assert finding.outcome == ("accepted" if rank < levels else "rejected")
        assert (sum(finding.data["levels"].values()), finding.data["anomaly"]) == (levels, anomaly)
        assert rank < levels or finding.diagram


@pytest.mark.parametrize(
    ("history", "phrase"),
    [
        (parsed("r x null, w x 1; r x null, w x 1"), "more than once"),
        (parsed("w x 1; append x 2; r x 7"), "both written and appended"),
        (parsed("append x 1; r x 7"), "as a list"),
        (parsed("scan x 1"), "cannot `scan`"),
        (parsed("w x 1"), "tests nothing"),
        (parsed("info: r x 1"), "tests nothing"),
        (history_trace(("a", "invoke", "read", None), ("a", "ok", "read", None)), "applies to transactions"),
        (history_trace(("a", "ok", "txn", [])), "not a history"),
        (history_trace(("a", "invoke", "txn", [["r", 1, None]]), ("a", "ok", "txn", None)), "values that were read"),
        (history_trace(("a", "invoke", "txn", [["w", 1, 1]]), ("a", "ok", "txn", [["r", 1, None]])), "other micro"),
        (
            history_trace(
                ("a", "invoke", "txn", None), ("b", "invoke", "txn", None), ("b", "ok", "txn", [["r", 1, 1]])
            ),
            "unfinished transaction",
        ),
        (
            history_trace(("a", "invoke", "txn", []), ("b", "invoke", "txn", None), ("b", "ok", "txn", [["r", 1, 1]])),
            "unfinished transaction",
        ),
        (edited(parsed("w x 1; r x 1"), lambda event: replace(event, key=event.node)), "separate databases"),
        (replace(parsed("r x 1"), header=TraceHeader("total", gaps=True)), "declares `gaps`"),
    ],
)
def test_what_cannot_be_checked_is_unknown(history, phrase):
    finding = finding_of(history, "snapshot-isolation")
    assert finding.outcome == "unknown"
    assert phrase in finding.reason


def test_repeated_values_are_searched():
    assert finding_of(parsed("w x 1; w x 2; w x 1; r x 1"), "serializable").outcome == "accepted"
    assert finding_of(parsed("w x 1; w x 1; w x 2; r x 1"), "strict-serializable").outcome == "rejected"


def test_initial_values():
    initial = {"x": 0, "y": [7]}
    dscheck.assert_isolated(parsed("r x 0, r y [7], append y 1; r y [7,1]"), "strict-serializable", initial=initial)
    for text in ("r x null", "append y 1; r y [1]", "append y 1; r y []"):
        assert finding_of(parsed(text), "read-committed", initial=initial).outcome == "rejected"


def test_a_numbered_key_takes_the_initial_value_of_its_digits():
    for value, outcome in ((5, "accepted"), (None, "rejected")):
        history = history_trace(*(("a", kind, "txn", [["r", 0, value]]) for kind in ("invoke", "ok")))
        assert finding_of(history, "serializable", initial={"0": 5}).outcome == outcome


def test_lines_are_not_real_time_if_the_known_timestamps_disagree():
    history = replace(parsed("r x null; w x 1; w y 1"), header=TraceHeader("per-node"))
    times = {"c0": 9, "c1": 1}
    history = edited(history, lambda event: replace(event, time=times.get(event.node)))
    assert finding_of(history, "strict-serializable").outcome == "unknown"
    assert finding_of(history, "serializable").outcome == "accepted"


def test_invalid_options():
    for options in ({"isolation": "snapshot"}, {"isolation": "serializable", "model": "queue"}):
        with pytest.raises(WrongQuestion):
            dscheck.verify(parsed("r x null"), **options)


@pytest.mark.parametrize(("error", "outcome"), [(TimeoutError, "accepted"), (KeyError, "rejected")])
def test_the_recorder_keeps_the_writes_of_unsuccessful_transactions(error, outcome):
    recorder = dscheck.TraceRecorder()
    with suppress(error), recorder.transaction("a", fail_on=KeyError) as transaction:
        transaction.append("x", 1)
        raise error
    with recorder.transaction("b") as transaction:
        transaction.read("x", [1])
    assert dscheck.verify(recorder, isolation="read-committed").outcome == outcome
    assert dscheck.verify(recorder).outcome == outcome


@pytest.mark.skipif("DSCHECK_HISTORIES" not in os.environ, reason="DSCHECK_HISTORIES is not set")
@pytest.mark.parametrize(
    ("pattern", "levels"),
    [
        ("pg_*_ser.*", 4),
        ("pg_lost_update_rr.*", 4),
        ("pg_append_rc.*", 1),
        ("pg_rw_rc.*", 1),
        ("pg_write_skew_rc.*", 2),
        ("elle/paper-example.*", 1),
        ("elle/list-append-gh-30.edn", 2),
        ("elle/si-without-g-single.edn", 2),
        pytest.param("elle/huge-scc.*", 3, marks=pytest.mark.slow),
    ],
)
def test_real_histories(pattern, levels):
    paths = Path(os.environ["DSCHECK_HISTORIES"]).glob(pattern)
    assert {sum(finding_of(path, "serializable").data["levels"].values()) for path in paths} == {levels}


# --- Brute force: try every commit order and every snapshot, without any graph ---


def applied(state, steps):
    state = dict(state)
    for function, key, value in steps:
        if function != "r":
            state[key] = value if function == "w" else [*state.get(key, ()), value]
    return state


def written_keys(steps):
    return {key for function, key, _ in steps if function != "r"}


def strength_of_order(order):
    """Return the number of levels that permit the transactions to commit in this order."""
    states = [{}]
    strength = 4
    for index, (steps, outcome, _, end) in enumerate(order):
        snapshots = set(range(index + 1))
        for at, (function, key, value) in enumerate(steps):
            if function == "r" and outcome == "ok":
                fitting = {
                    number for number, state in enumerate(states) if applied(state, steps[:at]).get(key) == value
                }
                if not fitting or (key in written_keys(steps[:at]) and index not in fitting):
                    return 0
                snapshots &= fitting
        concurrent = order[max(snapshots, default=0) : index]
        if not snapshots or any(written_keys(other[0]) & written_keys(steps) for other in concurrent):
            strength = 1
        elif concurrent:
            strength = min(strength, 2)
        elif outcome == "ok" and any(end < other[2] for other in order[:index]):
            strength = min(strength, 3)
        states.append(applied(states[-1], steps))
    return strength


def brute_force(transactions):
    fates = [{"ok": [True], "fail": [False], "info": [True, False]}[outcome] for _, outcome, *_ in transactions]
    return max(
        strength_of_order(order)
        for commits in product(*fates)
        for order in permutations([one for one, commit in zip(transactions, commits, strict=True) if commit])
    )


def random_transactions(chance, size, *, staleness, faults, keys="xyz", list_share=0.5):
    """Simulate a database that serves old snapshots, and with faults also mixed or uncommitted states."""
    functions = {key: "append" if chance.random() < list_share else "w" for key in keys}
    values = count(1)
    states = [{}]
    dirty = [{}]
    transactions = []
    for number in range(size):
        snapshot = chance.choice(states[-1 - staleness :])
        steps = []
        for key in chance.choices(keys, k=chance.randint(1, 4)):
            if chance.random() < 0.5:
                steps.append([functions[key], key, next(values)])
                dirty.append(applied(snapshot, steps))
            else:
                steps.append(["r", key, applied(snapshot, steps).get(key)])
        outcome = chance.choice(["ok"] * 8 + ["fail", "info"])
        if not faults and any(snapshot.get(key) != states[-1].get(key) for key in written_keys(steps)):
            outcome = "fail"
        if outcome == "ok" or (outcome == "info" and chance.random() < 0.5):
            states.append(applied(states[-1], steps))
        transactions.append((steps, outcome, number - 2 * chance.random(), number + 2 * chance.random()))
    for steps, *_ in transactions:
        for step in steps:
            if step[0] == "r" and chance.random() < faults:
                step[2] = chance.choice(chance.choice([states, dirty])).get(step[1])
    return transactions


def corrupted(chance, transactions):
    """Replace some values read by ones that no database state need have had."""
    steps = [step for steps, *_ in transactions for step in steps]
    for step in steps:
        updates = [other for other in steps if other[0] != "r" and other[1] == step[1]]
        if step[0] != "r" or not updates or chance.random() < 0.6:
            continue
        values = [value for _, _, value in updates]
        if updates[0][0] == "w":
            step[2] = chance.choice([None, *values])
        elif chance.random() < 0.7:
            step[2] = [value for value in values if chance.random() < 0.6] or None
        else:
            step[2] = chance.choices(values, k=chance.randint(1, 3))
    return transactions


def levels_of(transactions, level):
    lines = {}
    for number, (steps, outcome, start, end) in enumerate(transactions):
        lines[start] = (f"c{number}", "invoke", "txn", steps)
        lines[end] = (f"c{number}", outcome, "txn", steps)
    return dependency_graph.check(history_trace(*map(lines.get, sorted(lines))), level).data["levels"]


@pytest.mark.parametrize("seeds", [range(300), pytest.param(range(300, 10_000), marks=pytest.mark.slow)])
def test_agreement_with_brute_force(seeds):
    seen = Counter()
    for seed in seeds:
        chance = random.Random(seed)
        transactions = random_transactions(chance, chance.randint(3, 5), staleness=2, faults=chance.choice([0, 0.2]))
        if seed % 3 == 0:
            transactions = corrupted(chance, transactions)
        expected = brute_force(transactions)
        assert sum(levels_of(transactions, chance.choice(ISOLATION_LEVELS)).values()) == expected, seed
        seen[expected] += 1
    assert len(seen) == 5


@pytest.mark.parametrize(("level", "staleness"), [("serializable", 0), ("snapshot-isolation", 2)])
def test_the_version_order_is_found_when_times_mislead(level, staleness):
    for seed in range(40):
        chance = random.Random(seed)
        transactions = random_transactions(chance, 30, staleness=staleness, faults=0, keys="uvxyz", list_share=0)
        chance.shuffle(transactions)
        shuffled = [(steps, outcome, number, number + 0.5) for number, (steps, outcome, *_) in enumerate(transactions)]
        assert levels_of(shuffled, level)[level], seed
