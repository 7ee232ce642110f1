"""The final reads of a history of transactions must reflect every commit, whatever the isolation level."""

import pytest

import dscheck
from dscheck.traces.checks import durability
from dscheck.traces.options import VerifyOptions

W1, W2 = ("write", "x", 1), ("write", "x", 2)
A1, A2 = ("append", "x", 1), ("append", "x", 2)
BOTH = ("a", "info", A1, ("append", "y", 2))


def read(value, key="x"):
    return "read", key, value


def final_reads(client, x, y):
    return (client, "ok", read(x)), (client, "ok", read(y, "y"))


def recorded(*transactions, **header):
    """Record (client, outcome, *steps). The client `f…` is final, and the outcome `open` overlaps the next one."""
    recorder = dscheck.TraceRecorder(**{"order": "total"} | header)
    waiting = []
    for client, outcome, *steps in transactions:
        transaction = recorder.transaction(client, final=client.startswith("f"))
        for function, key, value in steps:
            getattr(transaction, function)(key, value)
        if outcome == "open":
            waiting.append(transaction)
            continue
        getattr(transaction, outcome)()
        while waiting:
            waiting.pop().ok()
    return recorder


CASES = {
    "kept": ("accepted", ("a", "ok", W1), ("a", "ok", W2), ("f", "ok", read(2))),
    "forgotten": ("rejected", ("a", "ok", W1), ("f", "ok", read(None))),
    "older version": ("rejected", ("a", "ok", W1), ("a", "ok", W2), ("f", "ok", read(1))),
    "concurrent writes": ("accepted", ("a", "open", W1), ("b", "ok", W2), ("f", "ok", read(1))),
    "concurrent, but read": ("rejected", ("a", "open", W1), ("b", "ok", read(1), W2), ("f", "ok", read(1))),
    "indeterminate": ("accepted", ("a", "ok", W1), ("a", "info", W2), ("f", "ok", read(1))),
    "indeterminate, and late": ("accepted", ("a", "info", W1), ("a", "ok", W2), ("f", "ok", read(1))),
    "indeterminate, but read": ("rejected", ("a", "info", W1), ("b", "ok", read(1)), ("f", "ok", read(None))),
    "aborted": ("accepted", ("a", "ok", W1), ("a", "fail", W2), ("f", "ok", read(1))),
    "caught up": ("accepted", ("a", "ok", W1), ("f", "ok", read(None)), ("f", "ok", read(1))),
    "one replica": ("rejected", ("a", "ok", W1), ("f1", "ok", read(None)), ("f2", "ok", read(1))),
    "news of a final read": ("accepted", ("a", "info", W1), ("f1", "ok", read(1)), ("f2", "ok", read(None))),
    "half a transaction": ("rejected", BOTH, ("b", "ok", read([1])), ("f", "ok", read([1]), read([], "y"))),
    "whole transaction": ("accepted", BOTH, ("b", "ok", read([1])), ("f", "ok", read([1]), read([2], "y"))),
    "no half": ("accepted", BOTH, ("b", "ok", read([])), ("f", "ok", read([]), read([], "y"))),
    "half at one replica": ("rejected", BOTH, ("f", "ok", read([1])), ("f", "ok", read([], "y"))),
    "half at the second replica": ("rejected", BOTH, *final_reads("f1", [1], [2]), *final_reads("f2", [1], [])),
    "half after nothing": ("rejected", BOTH, *final_reads("f1", [], []), *final_reads("f2", [1], [])),
    "whole after nothing": ("accepted", BOTH, *final_reads("f1", [], []), *final_reads("f2", [1], [2])),
    "nothing after the whole": ("accepted", BOTH, *final_reads("f1", [1], [2]), *final_reads("f2", [], [])),
    "half is news": ("accepted", BOTH, ("f1", "ok", read([1])), ("f2", "ok", read([], "y"))),
    "list": ("accepted", ("a", "ok", A1), ("a", "ok", A2), ("f", "ok", read([1, 2]))),
    "hole in a list": ("rejected", ("a", "ok", A1), ("a", "ok", A2), ("f", "ok", read([2]))),
    "no mark": ("unknown", ("a", "info", W1), ("b", "ok", read(None))),
    "another key": ("unknown", ("a", "ok", W1), ("f", "ok", read(None, "y"))),
    "too early": ("unknown", ("f", "ok", read(None)), ("a", "ok", W1)),
    "repeated value": ("unknown", ("a", "ok", W1), ("a", "ok", W2), ("a", "ok", W1), ("f", "ok", read(2))),
}


def outcome_of(trace):
    return durability.DEFINITION.run(trace, VerifyOptions(durable=True)).outcome


@pytest.mark.parametrize("name", CASES)
def test_verdict(name):
    outcome, *transactions = CASES[name]
    assert outcome_of(recorded(*transactions).trace) == outcome


def test_loss_is_unknown_if_events_may_be_missing():
    assert outcome_of(recorded(*CASES["forgotten"][1:], gaps=True).trace) == "unknown"


def test_loss_is_unknown_if_the_clocks_do_not_prove_the_order(tmp_path):
    recorded(*CASES["forgotten"][1:], order="causal", stream_to=tmp_path / "history.jsonl")
    assert dscheck.verify(tmp_path / "history.jsonl", checks="durability", skew="1h").outcome == "unknown"


def test_option_adds_the_check_to_isolation(tmp_path):
    recorded(*CASES["forgotten"][1:], stream_to=tmp_path / "history.jsonl")
    assert dscheck.verify(tmp_path / "history.jsonl", isolation="serializable", assume="only-null-reads").ok
    report = dscheck.verify(
        tmp_path / "history.jsonl", isolation="serializable", durable=True, assume="only-null-reads"
    )
    outcomes = {finding.check: finding.outcome for finding in report.traces[0].findings}
    assert (outcomes["isolation"], outcomes["durability"]) == ("accepted", "rejected")


def test_plain_operations_are_not_accepted_as_durable():
    recorder = dscheck.TraceRecorder()
    recorder.call("a", "write", 1).ok()
    recorder.call("f", "read", final=True).ok(1)
    assert dscheck.verify(recorder, durable=True).outcome == "unknown"
