"""Rules for one kind give the events that the manual describes, in single events and in whole operations."""

import json
from itertools import product
from random import Random

import pytest

from dscheck.traces.errors import TraceError
from tests.support.fixtures.log_reading import one

KINDS = ("", "invoke", "ok", "fail", "info", "internal")
VALUES = {  # that of the first rule for all kinds, or of the log, and those of further rules
    "node": ("a", "b", "c", "d"),
    "f": ("write", "read", "add", "get"),
    "call": (1, 2, 3, 4),
    "return": (5, 6, 7, 8),
    "key": ("w", "x", "y", "z"),
    "value": (10, 11, 12, 13),
    "term": (20, 21, 22, 23),
    "result": (30, 31, 32, 33),
}
RESULTS = (("ok", "value"), ("", "result"), ("ok", "result"))
# The manual does not say what these mean in a whole operation.
UNDEFINED = {("internal", "f"), ("internal", "call"), ("internal", "return"), ("invoke", "result")}
RULES = [(kind, name) for kind in KINDS for name in VALUES if (kind, name) not in UNDEFINED]
OUTCOMES = (None, "ok", "fail", "info", "internal", "invoke", None, "ok")


def events_by_the_manual(rules, logged, outcome):
    """Return the native events of a record. A rule is a kind, a field and its value in the record, or None."""

    def field(name, *kinds):
        values = [value for kind, field, value in rules if field == name and kind in ("", *kinds)]
        is_replaced = any(rule[:2] == ("", name) for rule in rules)
        return next((one for one in values[::-1] if one is not None), None if is_replaced else logged.get(name))

    end = outcome or "ok"
    returned = field("return", "invoke", end)
    is_open = end == "ok" and returned is None
    end = "info" if is_open else end

    def shared(name):
        return field(name, "invoke", end) or (field(name, "ok") if is_open else None)

    if not (shared("f") and (shared("call") or returned)):
        kind = outcome or "internal"
        return [{"kind": kind} | {name: field(name, kind) for name in ("node", "f", "key", "value", "term")}]
    if end not in ("ok", "fail", "info") or not shared("call"):
        return None
    ends = [
        {"kind": kind, "node": shared("node"), "term": field("term", kind)}
        | {name: field(name, kind) or shared(name) for name in ("f", "key")}
        for kind in ("invoke", end)
    ]
    ends[0] |= {"ts": shared("call"), "value": field("value", "invoke")}
    if end == "ok":
        results = [one for kind, name, one in rules if (kind, name) in RESULTS]
        result = next((one for one in results[::-1] if one is not None), None)
        ends[1] |= {"ts": returned, "value": result if results else field("value", "ok")}
    kinds = {kind for kind, name, _ in rules if name == "value"}
    if kinds and kinds.isdisjoint(("", "invoke")) and ends[0]["value"] is None:
        del ends[0]["value"]  # The result may stand in for it, with a note.
    return ends


def fields_read(record, mapping, form):
    table = f"{','.join(record)}\n{','.join(map(str, record.values()))}\n"
    try:
        events = one(table if form == "csv" else json.dumps(record) + "\n", form, mapping=mapping).events
    except TraceError:
        return None
    return [
        {name: getattr(event, name) for name in ("kind", "node", "key", "value", "term")}
        | {"f": event.function, "ts": event.time}
        for event in events
    ]


def compare(base, extra, outcome, is_partial, form="log", overruled_kind=None):
    """Compare one record. `base` names the fields that all kinds have, in the log if the mapping is partial."""
    logged = {name: VALUES[name][0] for name in base} if is_partial else {}
    rules = [] if is_partial else [("", name, VALUES[name][0]) for name in base]
    rules += [(kind, name, VALUES[name][at] if has else None) for at, (kind, name, has) in enumerate(extra, 1)]
    lines = [f"{kind}.{name} = c{at}".lstrip(".") for at, (kind, name, _) in enumerate(rules)]
    mapping = "\n".join(lines if is_partial else [*lines, "kind = kind"])
    record = logged | {f"c{at}": rule[2] for at, rule in enumerate(rules)} | {"kind": outcome}
    if overruled_kind and is_partial:
        mapping += "\nkind = status"
        record |= {"kind": overruled_kind, "status": outcome}
    record = {name: value for name, value in record.items() if value is not None}
    expected, found = events_by_the_manual(rules, logged, outcome), fields_read(record, mapping, form)
    if expected and not all(event["node"] for event in expected):
        expected = None
    if expected and found and len(expected) == len(found):
        found = [{name: event[name] for name in known} for known, event in zip(expected, found, strict=True)]
    assert found == expected, (mapping, record, form)


@pytest.mark.slow
@pytest.mark.parametrize("is_partial", [False, True])
@pytest.mark.parametrize("name", VALUES)
def test_every_pair_of_rules_for_a_field(name, is_partial):
    rules = [(*rule, True) for rule in RULES if rule[1] == name]
    for pair, outcome, lacking in product(product(rules, rules), (None, "fail", "info"), ("result", "return")):
        compare([field for field in VALUES if field not in (lacking, "result")], pair, outcome, is_partial)


@pytest.mark.second_tier
@pytest.mark.parametrize("seed", range(4))
def test_random_rules(seed):
    random = Random(seed)
    for _ in range(300):
        base = ["node", *(name for name in ("f", "call", "key", "value", "term") if random.random() < 0.75)]
        base += ["return"] if "call" in base and random.random() < 0.6 else []
        is_partial = random.random() < 0.5
        names = random.sample(list(VALUES)[is_partial:], 2)  # A rule for `node` could make the mapping complete.
        rules = random.choices([rule for rule in RULES if rule[1] in names], k=random.randint(1, 3))
        extra = [(*rule, random.random() < 0.8) for rule in rules]
        if "call" in base or "return" not in names:
            form = "log" if is_partial or seed % 2 else "csv"
            compare(base, extra, random.choice(OUTCOMES), is_partial, form, random.choice((None, None, "ok", "fail")))


@pytest.mark.parametrize("rule", [("ok", "f", True), ("info", "call", True)])
def test_a_rule_for_another_outcome_fills_no_gap(rule):
    compare([name for name in VALUES if name not in (rule[1], "result")], [rule], "fail", True)


def test_a_replaced_kind_does_not_choose_the_rules():
    compare(["node", "f", "return", "value"], [("ok", "call", True)], None, True, overruled_kind="fail")
