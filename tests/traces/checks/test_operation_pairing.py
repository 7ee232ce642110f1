"""Every short sequence of invocations and completions at one node, against all the ways to pair them.

A step is written `LOG:KIND:OP`. The step `put` invokes the write, and `get` another operation. A pairing is plausible
if it is among the best by some measure. Unless an acceptance names a doubt, all those agree on the end of the write.
"""

import json
from collections.abc import Iterator, Sequence
from functools import cache
from itertools import islice, product
from pathlib import Path

import pytest

import dscheck
from dscheck.traces.causality.columns import columns_of
from dscheck.traces.causality.versions.events import VersionedEvents
from dscheck.traces.causality.versions.operations import paired_operations
from dscheck.traces.causality.versions.writes import Writes
from dscheck.traces.events.event import Event, FileEdges, Place, Trace, TraceHeader

Step = tuple[str, str, str]
Pairing = dict[int, int]  # the completion of each invocation
CALLS = ("put", "get")


def sequences(length: int, logs: str, ends: Sequence[str]) -> Iterator[tuple[Step, ...]]:
    """Yield the sequences with one write and a later failure that begin with an invocation, up to renaming."""
    in_logs = [names for names in product(logs, repeat=length) if names[0] == "x"]
    ids = [names for names in product(("", "1", "2"), repeat=length) if not "".join(names).startswith("2")]
    for kinds in product((*CALLS, *ends), repeat=length):
        if kinds.count("put") == 1 and kinds[0] in CALLS and "fail" in kinds[kinds.index("put") :]:
            yield from (tuple(zip(log, kinds, op, strict=True)) for log, op in product(in_logs, ids))


@cache
def plausible_pairings(steps: tuple[tuple[str, bool, str], ...]) -> list[Pairing]:
    """Return the pairings with the most pairs, then the most with equal ids, then with equal ids in one log.

    If every pairing leaves a completion over, any measure may come first. A step says only whether it invokes.
    """
    pairings: list[Pairing] = [{}]
    for end, (_, invokes, name) in enumerate(steps):
        calls = [at for at, (_, is_call, op) in enumerate(steps[:end]) if is_call and (op == name or "" in (op, name))]
        pairings += [{**one, call: end} for one in pairings for call in calls if not invokes and call not in one]

    def measures(pairing: Pairing) -> tuple[int, int, int]:
        alike = [(steps[call], steps[end]) for call, end in pairing.items() if steps[call][2] == steps[end][2]]
        return len(pairing), len(alike), sum(call[0] == end[0] for call, end in alike)

    scores = list(map(measures, pairings))
    is_complete = max(scores)[0] == sum(not invokes for _, invokes, _ in steps)
    best = {max(scores, key=lambda score: (score[first], *score)) for first in range(1 if is_complete else 3)}
    return [pairing for pairing, score in zip(pairings, scores, strict=True) if score in best]


def silent_pairings(cases: Sequence[tuple[Step, ...]]) -> Iterator[tuple[tuple[Step, ...], Pairing]]:
    """Check each case at a node and key of its own. Yield the pairing of those about which no doubt is named."""
    events = [
        Event(
            node=str(case),
            seq=at + 1,
            kind="invoke" if kind in CALLS else kind,
            place=Place(log, at + 1),
            op=op or None,
            key=case,
            function=kind if kind in CALLS else None,
            dot=(str(case), 1) if kind == "put" else None,
        )
        for case, steps in enumerate(cases)
        for at, (log, kind, op) in enumerate(steps)
    ]
    trace = Trace("x", "native", "", TraceHeader(), events, edges=FileEdges(merges_histories=True))
    invocations, doubts = paired_operations(trace)
    versioned = VersionedEvents(columns_of(trace), {}, invocations)
    Writes(versioned, gaps=False)
    named = {event.node for event in (*doubts, *versioned.unconfirmed)}
    pairings: list[Pairing] = [{} for _ in cases]
    for end, call in invocations.items():
        pairings[int(events[end].node)][events[call].seq - 1] = events[end].seq - 1
    return ((steps, pairings[case]) for case, steps in enumerate(cases) if str(case) not in named)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("length", "logs", "ends"),
    [(2, "xy", "ok fail info"), (3, "xy", "ok fail info"), (4, "xy", "ok fail"), (5, "x", "ok fail")],
)
def test_no_unpaired_or_ambiguous_failure_passes_unnamed(length: int, logs: str, ends: str) -> None:
    remaining, outcomes = sequences(length, logs, ends.split()), set()
    while cases := list(islice(remaining, 1000)):
        for steps, pairing in silent_pairings(cases):
            kinds = [kind for _, kind, _ in steps]
            write = kinds.index("put")
            failures = {at for at, kind in enumerate(kinds) if kind == "fail" and at > write}
            others = plausible_pairings(tuple((log, kind in CALLS, op) for log, kind, op in steps))
            has_failed = pairing.get(write) in failures
            assert failures <= set(pairing.values()), steps
            assert {other.get(write) in failures for other in others} == {has_failed}, steps
            outcomes.add(has_failed)
    assert outcomes == ({True, False} if length > 2 else {True})


def verified(tmp_path: Path, records: Sequence[dict[str, object]]) -> tuple[int, bool]:
    (tmp_path / "x.jsonl").write_text("".join(json.dumps({"node": "a", **one}) + "\n" for one in records))
    result = dscheck.verify(str(tmp_path), checks="causality")
    return result.exit_code(), "unconfirmed_versions" in result.traces[0].findings[0].data


INVALID_WRITE = {"kind": "invoke", "f": "put", "key": "k", "op": "1", "dot": ["a", 2], "vv_context": {"a": 2}}


@pytest.mark.parametrize(
    ("ends", "exit_code", "is_assumed"),
    [
        ([{"kind": "fail"}, {"kind": "ok", "op": "1"}], 1, False),
        ([{"kind": "fail"}, {"kind": "ok"}], 0, True),
        ([{"kind": "fail", "op": "1"}, {"kind": "ok", "op": "1"}], 0, True),
        ([{"kind": "fail", "f": "get"}], 0, True),
        ([{"kind": "fail", "key": "j"}], 0, True),
        ([{"kind": "fail", "f": "delete"}], 0, True),
        ([{"kind": "fail", "dot": ["a", 3]}], 0, True),
        ([{"kind": "fail", "f": "put", "key": "k", "vv": {"a": 1}}], 0, False),
    ],
)
def test_a_stray_failure_hides_no_invalid_write(
    tmp_path: Path, ends: list[dict[str, object]], exit_code: int, is_assumed: bool
) -> None:
    assert verified(tmp_path, [{"f": "put", "key": "k", "dot": ["a", 1]}, INVALID_WRITE, *ends]) == (
        exit_code,
        is_assumed,
    )


def test_an_assumption_alone_is_no_acceptance(tmp_path: Path) -> None:
    assert verified(tmp_path, [{"kind": "invoke", "f": "get"}, {**INVALID_WRITE, "op": None}, {"kind": "fail"}])[0] == 3
