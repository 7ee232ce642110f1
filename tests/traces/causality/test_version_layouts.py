"""However the version fields are laid out, a broken rule is rejected, or the acceptance is qualified."""

import json
import random

import pytest

import dscheck
from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.versioned_writes import (
    A1,
    B1,
    BOTH,
    C1,
    CONCURRENT,
    DELIVERY,
    MERGED,
    SEND,
    operation,
    put,
    result_of,
    stores,
)
from tests.support.oracles.versions import broken_rule, mutate, random_trace


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 25)])
def test_a_trace_that_breaks_a_rule_gets_no_plain_acceptance(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        events = random_trace(rng)
        (finding,) = result_of(events, gaps=False).findings
        assert (broken_rule(events), finding.outcome, finding.data) == (None, "accepted", {}), seed
        for _ in range(10):
            changed = [dict(event) for event in events]
            mutate(changed, rng)
            if rule := broken_rule(changed):
                (finding,) = result_of(changed, gaps=False).findings
                assert finding.outcome != "accepted" or finding.data, (seed, rule)


NO_F = {"f": None}
FETCH = {"node": "c", "f": "fetch", "dot": A1, "vv_context": BOTH}
RULED = {
    "a delivery adds a write by the vector of its dot": (
        [*CONCURRENT, SEND | {"dot": A1}, DELIVERY | {"dot": A1, "vv": BOTH, "siblings": [BOTH]}],
        "rejected",
    ),
    "a completion without f repeats the vector": (
        [*CONCURRENT, *operation(NO_F | {"vv": {"c": 1}}, NO_F | {"vv": {"c": 1}, "vv_context": {"a": 1}})],
        "rejected",
    ),
    "the context at one end overrides the vector at both": (
        [
            *CONCURRENT,
            stores(A1),
            *operation({"dot": C1, "vv": {"a": 1, "c": 1}}, {"vv": {"a": 1, "c": 1}, "vv_context": {}}),
            stores(C1),
        ],
        "rejected",
    ),
    "a read with a vector returns too little": (
        [*CONCURRENT, MERGED | {"vv_context": {"a": 1}, "siblings": [A1, B1]}],
        "rejected",
    ),
    "a read shares the id of a later write": ([stores(C1) | {"f": "get", "op": 1}, put("c", C1, op=1)], "rejected"),
    "a store shares the id of a later invocation": (
        [stores(C1) | {"op": 1}, *operation({"op": 1}, {"op": 1, "dot": C1})],
        "rejected",
    ),
    "a lone vector drops the one beside a dot": (
        [*CONCURRENT, SEND | {"node": "a", "dot": A1, "vv": BOTH}, {"node": "a", "vv": {"a": 1}}],
        "rejected",
    ),
    "a lone vector drops the one beside a context": (
        [*CONCURRENT, put("c", C1, vv={"a": 1, "c": 1}, vv_context={}), {"node": "c", "vv": {"c": 1}}],
        "rejected",
    ),
    "a lone vector drops a superseded version": (
        [
            *CONCURRENT,
            put("c", C1, vv_context={"a": 1}),
            put("c", ("c", 2), vv_context={"c": 1}),
            {"node": "c", "vv": {"c": 2}},
        ],
        "rejected",
    ),
    "a lone vector falls after an invocation with a context": (
        [put("c", C1), put("c", ("c", 2)), *operation(NO_F | {"vv_context": {}}, NO_F | {"vv": {"c": 1}})],
        "rejected",
    ),
    "a completion repeats the context": (operation({"dot": C1}, {"vv_context": {}, "siblings": [C1]}), "accepted"),
    "it returns one that lacks a sibling": (
        [
            *CONCURRENT,
            stores(A1),
            *operation({"dot": C1, "vv_context": {}}, {"vv_context": {"c": 1}, "siblings": [A1, C1]}),
        ],
        "rejected",
    ),
}


@pytest.mark.parametrize(("events", "outcome"), RULED.values(), ids=RULED)
def test_a_rule_holds_in_every_layout(events, outcome):
    assert result_of(events, gaps=False).outcome == outcome


@pytest.mark.parametrize(
    ("header", "is_invoked"),
    [({"order": "total"}, True), ({"clock": {"skew": 0}}, True), ({"clock": {"skew": 0}}, False)],
)
def test_a_write_that_began_early_hides_no_later_one(header, is_invoked):
    events = [
        *[put("a", kind="invoke", ts=0)] * is_invoked,
        {"node": "b", "f": "get", "vv": {"a": 2}, "ts": 5},
        put("a", list(A1), ts=10),
        put("a", ["a", 2], kind="ok", ts=12),
    ]
    result = dscheck.verify([{"format": "dscheck-trace/1", **header}, *events], checks="causality").traces[0]
    assert result.outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "events",
    [
        [SEND | {"dot": A1}, SEND | {"dot": A1}, DELIVERY],
        [*operation({"dot": C1}, {"kind": "fail"}), *operation({"dot": C1}, {})],
        operation({"f": "get"}, {"f": "get", "kind": "fail"}),
        operation({"key": "other"}, {"key": "other", "kind": "fail"}),
    ],
    ids=["equal copies", "a retry", "a failed read", "another key"],
)
def test_a_copy_or_a_failure_without_doubt_is_no_assumption(events):
    (finding,) = result_of([*CONCURRENT, *events], gaps=False).findings
    assert (finding.outcome, finding.data) == ("accepted", {})


@pytest.mark.parametrize(
    ("events", "outcome"),
    [
        ([FETCH], "accepted"),
        (operation({"f": "fetch"}, {"f": None, "dot": A1, "vv_context": BOTH}), "accepted"),
        ([FETCH | {"dot": C1, "vv_context": {"c": 1}}], "rejected"),
        ([FETCH | {"siblings": [A1, B1], "vv_context": {"a": 1}}], "rejected"),
        ([FETCH | {"f": "put"}], "rejected"),
        ([FETCH | SEND], "rejected"),
        ([SEND | {"dot": A1}, FETCH | DELIVERY], "rejected"),
    ],
    ids=["a read", "two ends", "no such write", "a sibling is not returned", "a write", "a send", "a delivery"],
)
def test_an_unknown_operation_may_return_a_context_that_includes_its_dot(events, outcome):
    (finding,) = result_of([*CONCURRENT, *events], gaps=False).findings
    assert finding.outcome == outcome
    assert outcome == "rejected" or finding.data == {"taken_for_reads": ["fetch"]}


@pytest.mark.parametrize(
    ("ends", "outcome"),
    [([{"kind": "fail"}], "accepted"), ([{"kind": "fail"}, {"kind": "ok", "op": "1"}], "rejected")],
)
def test_only_its_own_failure_excuses_an_invalid_write(ends, outcome):
    invalid = put("a", ("a", 2), kind="invoke", op="1", vv_context={"a": 2})
    assert result_of([*CONCURRENT, invalid, *({"node": "a"} | end for end in ends)], gaps=False).outcome == outcome


def test_a_node_that_only_siblings_name_is_a_replica():
    assert result_of([stores(C1), {"node": "c", "vv": {}}], gaps=True).outcome == "rejected"


def test_a_sibling_that_an_unknown_sender_may_have_sent_is_not_rejected():
    sends = [SEND | {"dot": A1}, SEND | {"node": "b", "dot": B1}]
    (finding,) = result_of([*CONCURRENT, *sends, DELIVERY, put("c", C1, siblings=[A1, C1])], gaps=False).findings
    assert (finding.outcome, finding.kind) == ("unknown", "ambiguous send")


@pytest.mark.parametrize("sibling", [A1, {"a": 1}])
def test_a_sibling_joins_the_files_of_a_run(tmp_path, sibling):
    for node, event in {"a": put("a", A1), "b": {"node": "b", "siblings": [sibling]}}.items():
        (tmp_path / f"{node}.jsonl").write_text(f'{json.dumps(event)}\n{{"node": "{node}2"}}\n', "utf-8")
    result = dscheck.verify(sorted(tmp_path.iterdir()), checks="causality")
    assert [trace.outcome for trace in result.traces] == ["accepted"]
