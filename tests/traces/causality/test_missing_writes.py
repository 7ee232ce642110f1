"""Each dot has one context: that of its write, or with `gaps` any one that fits the whole trace."""

import random
from itertools import permutations, product

import pytest

from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.tiered_cases import one_healthy
from tests.support.fixtures.versioned_writes import (
    A1,
    A2,
    A5,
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

DOTS = [(replica, number) for replica in "ab" for number in (1, 2, 3)]


def random_store(rng):
    """Two nodes store some dots, of which few have a write. A message orders a part of their events."""
    unwritten = rng.sample(DOTS, 4)
    dots = list(unwritten)
    events = []
    for _ in range(rng.randint(2, 4)):
        event = {"node": rng.choice("ppq"), "siblings": rng.sample(dots, rng.choice((1, 1, 2)))}
        if rng.random() < 0.3:
            replica, number = dot = unwritten.pop()
            context = {"a": rng.choice((0, 0, 1, 2)), "b": rng.choice((0, 0, 1, 2))}
            event |= {"f": "put", "dot": dot, "vv_context": {**context, replica: rng.randrange(number)}}
        events.append(event)
    at = rng.randint(0, len(events))
    events[at:at] = [{"node": "q", "kind": "send", "msg": "m"}, {"node": "p", "kind": "recv", "msg": "m"}]
    return events


def includes(context, dot):
    return dot[1] <= context[dot[0]]


def can_be_completed(events):
    """Try all contexts for the siblings without a write."""
    sent = next(at for at, event in enumerate(events) if "msg" in event)
    recorded = {event["dot"]: event["vv_context"] for event in events if "dot" in event}
    missing = sorted({dot for event in events for dot in event.get("siblings", ())} - recorded.keys())

    def later_writes(at):
        for after, event in enumerate(events[at + 1 :], at + 1):
            is_later = event["node"] == events[at]["node"] or (event["node"] == "p" and at < sent < after)
            if is_later and "dot" in event:
                yield event["dot"]

    def supersedes(contexts, upper, lower):
        is_newer = upper not in recorded and lower in recorded and includes(recorded[lower], upper)
        return includes(contexts[upper], lower) and not is_newer

    def fit(contexts):
        held = {}
        for at, event in enumerate(events):
            if stored := event.get("siblings"):
                own = [event["dot"]] if "dot" in event else []
                named = [{"a": 0, "b": 0, replica: number} for replica, number in (*own, *stored)]
                named += [contexts[dot] for dot in (*own, *stored)]
                if any(includes(vector, write) for write in later_writes(at) for vector in named):
                    return False
                if any(includes(contexts[one], other) for one, other in permutations(stored, 2)):
                    return False
                for dot in (*held.get(event["node"], ()), *own):
                    if not any(dot == kept or supersedes(contexts, kept, dot) for kept in stored):
                        return False
                held[event["node"]] = stored
        return True

    vectors = [{"a": a, "b": b} for a in range(4) for b in range(4)]
    stores = [event.get("siblings", ()) for event in events]
    beside = [{other for stored in stores if dot in stored for other in stored} for dot in missing]
    choices = [[vector for vector in vectors if not any(includes(vector, dot) for dot in dots)] for dots in beside]
    return any(fit(recorded | dict(zip(missing, chosen, strict=True))) for chosen in product(*choices))


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(5), *further_seeds(5, 100)])
def test_gaps_are_accepted_exactly_if_some_contexts_fit(seeds):
    for seed in seeds:
        events = random_store(random.Random(seed))
        result = result_of(events, gaps=True)
        assert result.outcome == ("accepted" if can_be_completed(events) else "rejected"), seed
        lacks_write = {dot for event in events for dot in event.get("siblings", ())} - {e.get("dot") for e in events}
        if lacks_write and result.outcome == "accepted":
            assert "unconfirmed_versions" in result.findings[0].data, seed


def get(**fields):
    return {"node": "c", "f": "get", "dot": A1, **fields}


PLAIN = [put("a", vv={"a": 1}), put("b", vv=BOTH)]
RELAYED = [{"node": "d", "kind": "send", "msg": "m", "dot": A1, "vv": BOTH}, {"node": "c", "kind": "recv", "msg": "m"}]
GREATER = {"dot": A1, "vv": BOTH, "vv_context": {}}
LACKS_B = put("c", vv={"a": 1, "c": 1})
CALLED = [*CONCURRENT, put("c", C1, kind="invoke")]
BOTH_STORED = stores(A1, C1) | {"node": "q"}
AFTER_A, FOREIGN = {"a": 1, "c": 1}, {"vv": {"a": 1, "b": 1}, "vv_context": {}}


CASES = {
    "the dot comes first": ([*CONCURRENT, *operation({"dot": C1}, {"vv": AFTER_A}), BOTH_STORED], "rejected"),
    "the dot comes last": ([*CONCURRENT, *operation({"vv": AFTER_A}, {"dot": C1}), BOTH_STORED], "rejected"),
    "that write is concurrent": ([*CONCURRENT, *operation({"dot": C1}, {"vv": {"c": 1}}), BOTH_STORED], "accepted"),
    "the context grows": (
        [*CONCURRENT, *operation({"dot": C1, "vv_context": {}}, {"vv_context": {"a": 1}}), BOTH_STORED],
        "rejected",
    ),
    "it is returned": (operation({"dot": C1, "vv_context": {}}, {"vv_context": {"c": 1}}), "accepted"),
    "the vector lacks it": (
        [*CONCURRENT, *operation({"vv": {"c": 1}}, {"dot": C1, "vv_context": {"a": 1}})],
        "rejected",
    ),
    "each end adds an entry": (operation({"vv": {"c": 1}}, {"vv": AFTER_A}), "rejected"),
    "both add the same two": (operation(FOREIGN, FOREIGN), "rejected"),
    "one of them is written": ([put("a", A1), *operation(FOREIGN, FOREIGN)], "accepted"),
    "the vector grows": ([*CONCURRENT, *operation({"vv": {"c": 1}}, {"vv": AFTER_A}), BOTH_STORED], "rejected"),
    "only the completion adds an entry": (
        [*CONCURRENT, stores(A1), *operation({"vv": BOTH}, {"vv": BOTH | {"c": 1}})],
        "accepted",
    ),
    "the key comes last": ([put("c", A1, key="x"), *operation({"dot": A1}, {"key": "x", "dot": C1})], "rejected"),
    "the function comes last": (
        [put("a", A1), *operation({"f": None, "dot": B1}, {"f": "get", "dot": B1})],
        "rejected",
    ),
    "a read vector hides a context": (
        [*PLAIN, MERGED | {"vv": {"b": 1}}, SEND | {"dot": B1}, DELIVERY, stores({"b": 1})],
        "rejected",
    ),
    "a stored dot hides a sent vector": ([*CONCURRENT, stores(A1), *RELAYED, stores({"a": 1})], "rejected"),
    "a delivery adds an earlier dot": (
        [put("a", A1), put("a", A2), SEND | {"dot": A2}, DELIVERY | {"vv": {"a": 2}, "siblings": [{"a": 2}]}],
        "rejected",
    ),
    "that number was skipped": (
        [put("a", A2), SEND | {"dot": A2}, DELIVERY | {"vv": {"a": 2}, "siblings": [{"a": 2}]}],
        "accepted",
    ),
    "a write lacks a vector that was read": ([*CONCURRENT, get(vv=BOTH, siblings=[A1]), LACKS_B], "rejected"),
    "or one that was stored": ([put("b", B1), put("c", **GREATER), LACKS_B], "rejected"),
    "or one that was received": ([*CONCURRENT, SEND | GREATER, DELIVERY, LACKS_B], "rejected"),
    "a delivery lacks the vector": ([*CONCURRENT, SEND | GREATER, DELIVERY | {"vv": {"a": 1}}], "rejected"),
    "a completion adds a sibling": ([*CALLED, stores(C1, B1) | {"kind": "ok"}], "rejected"),
    "it adds its own": ([*CALLED, stores(C1) | {"kind": "ok"}], "accepted"),
    "only it has the context": ([*CALLED, put("c", C1, kind="ok", vv_context=BOTH), stores(A1, C1)], "rejected"),
    "only it has the vector": ([*CALLED, put("c", C1, kind="ok", vv={"a": 1, "c": 1}), stores(A1, C1)], "rejected"),
    "it has a smaller context": (
        [*CONCURRENT, put("c", kind="invoke", vv_context=BOTH), LACKS_B | {"kind": "ok", "vv_context": {}}],
        "rejected",
    ),
    "a plain write is sent with another context": ([*PLAIN, SEND | {"dot": A1, "vv_context": {"b": 1}}], "rejected"),
    "it is sent with its own": ([*PLAIN, SEND | {"dot": B1, "vv_context": {"a": 1}}], "accepted"),
    "a read merges its siblings": ([*CONCURRENT, MERGED | {"siblings": [A1, B1]}], "accepted"),
    "it merges the stored ones": ([*CONCURRENT, stores(A1, B1), MERGED, stores(A1, B1)], "accepted"),
    "that merge is stored": ([*CONCURRENT, stores(A1, B1), MERGED, put("c", C1, siblings=[BOTH, C1])], "accepted"),
    "a delivery stores its merge": (
        [*CONCURRENT, put("c", C1), SEND | {"siblings": [A1, B1]}, DELIVERY | {"vv": BOTH, "siblings": [BOTH, C1]}],
        "accepted",
    ),
    "a sibling is lost after that": ([*CONCURRENT, stores(A1, B1), MERGED, stores(A1)], "rejected"),
    "a write lacks that merge": ([*CONCURRENT, stores(A1, B1), MERGED, LACKS_B], "rejected"),
    "the merge is a write": (
        [*CONCURRENT, put("p", vv=BOTH | {"p": 1}), MERGED | {"vv": BOTH | {"p": 1}, "siblings": [BOTH, {"p": 1}]}],
        "rejected",
    ),
    "the vector of a read hides a loss": ([*CONCURRENT, stores(B1), get(vv=BOTH), stores(A1)], "rejected"),
    "that of a message does": ([*CONCURRENT, stores(B1), *RELAYED, stores(A1)], "rejected"),
    "it hides a later loss": ([*CONCURRENT, get(vv=BOTH), get(dot=B1), stores(A1)], "rejected"),
    "a plain sibling lacks that vector": ([*CONCURRENT, *RELAYED, stores({"a": 1})], "rejected"),
    "both are kept": ([*CONCURRENT, stores(B1), get(vv=BOTH), stores(A1, B1)], "accepted"),
    "a dot supersedes a later one": ([put("p", A2, vv={"a": 5}), put("q", A5), stores(A5), stores(A2)], "rejected"),
    "the dot of a plain write is superseded": ([*PLAIN, stores(A1, B1)], "rejected"),
    "the dot of a plain write supersedes": ([*PLAIN, stores(A1), stores(B1)], "accepted"),
    "a sibling had read a later write": ([put("b", B1, vv_context={"a": 1}), stores(B1), put("c", A1)], "rejected"),
    "so had a dot that is read": ([put("a", A1, vv_context={"b": 1}), get(), put("c", B1)], "rejected"),
    "a plain write repeats a dot": ([put("a", A1), put("p", vv={"a": 1})], "rejected"),
    "both ends of a write": ([put("a", A1, kind="invoke"), put("a", vv={"a": 1}, kind="ok")], "accepted"),
    "a read returns a context": ([*CONCURRENT, get(vv_context=BOTH, siblings=[A1, B1])], "accepted"),
    "that context lacks a sibling": ([*CONCURRENT, get(vv_context={"a": 1}, siblings=[A1, B1])], "rejected"),
    "that context supersedes nothing": ([*CONCURRENT, stores(B1), get(vv_context=BOTH), stores(A1)], "rejected"),
}


@pytest.mark.parametrize(("events", "outcome"), one_healthy(CASES.values()), ids=CASES)
def test_a_dot_has_the_context_of_its_write(events, outcome):
    assert result_of(events, gaps=False).outcome == outcome


@pytest.mark.parametrize(
    ("events", "key"),
    [
        (operation({"dot": C1}, {"dot": ("c", 2)}), "unconfirmed_versions"),
        ([put("a", A1, kind="invoke"), {"node": "a", "kind": "fail"}, stores(A1)], "unconfirmed_versions"),
        (operation({"f": "incr"}, {"f": None, "vv": {"c": 1}}), "taken_for_reads"),
        ([put("b", vv=BOTH)], "unconfirmed_versions"),
    ],
)
def test_an_acceptance_names_what_it_assumes(events, key):
    finding = result_of(events, gaps=True).findings[0]
    assert (finding.outcome, key in finding.data, bool(finding.assumptions)) == ("accepted", True, True)
