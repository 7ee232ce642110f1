"""Generated mappings give the same events as the reference interpreter, in every format."""

from random import Random

import pytest

from dscheck.traces.errors import TraceError
from tests.support.fixtures.log_reading import one
from tests.support.generators.mapped_records import (
    LOGS,
    SHIVIZ,
    SPANS,
    STATEMENTS,
    mapping_with,
    records_for,
    statement,
)
from tests.support.oracles.mappings import Invalid, Mapping, text_of

pytestmark = pytest.mark.second_tier

ATTRIBUTES = {"f": "function", "ts": "time", "lc": "lamport", "hold": "holds"}
OBJECTS = {
    "vars.x": "variables",
    "vars_before.x": "before",
    "args.x": "arguments",
    "other.x": "other",
    "vc.k": "vector",
}
FIELDS = ("node", "kind", "role", "term", "group", "lock", "action", "key", "value", "msg", "peer", *ATTRIBUTES)
STATE = ("role", "term", "group", "lock", "hold")
PARTS = 24


def comparable(fields):
    """Return the texts of the fields, which tell 1 from "1" and true. Only an entry can be null."""
    given = {"kind": "internal"} | fields
    return {name: repr(value) for name, value in given.items() if value is not None or name in OBJECTS}


def fields_of(event):
    fields = {name: getattr(event, ATTRIBUTES.get(name, name)) for name in FIELDS}
    for name, attribute in OBJECTS.items():
        if name[-1] in (entries := getattr(event, attribute) or {}):
            fields[name] = entries[name[-1]]
    texts = {name: text_of(fields[name]) for name in ("group", "other.x") if fields.get(name) is not None}
    return comparable(fields | texts)


def read(form, records, rules):
    try:
        return one(form.written(records), form.name, mapping=form.start + rules)
    except TraceError:
        return None


def expected(compute):
    try:
        return compute()
    except Invalid:
        return None


def compare_log(form, records, rules):
    trace, answer = read(form, records, rules), expected(lambda: Mapping(rules, form.writing).run(records))
    found = trace and ([fields_of(event) for event in trace.events], repr(trace.header.initial.get("x")))
    assert found == (answer and ([comparable(event) for event in answer[0]], repr(answer[1]))), (
        form.name,
        rules,
        records,
    )


def compare_shiviz(records, rules, setting):
    """Every record is an event. The result names what does not apply."""
    applied = setting if setting.startswith("header.") else ""
    oracle, trace = Mapping(rules + applied, SHIVIZ.writing), read(SHIVIZ, records, rules + setting)
    hosts = [record.get("n", "a") for record in records]
    answer = expected(lambda: [{"node": at} | oracle.fields(of, at) for of, at in zip(records, hosts, strict=True)])
    found = trace and [fields_of(event) for event in trace.events]
    assert found == (answer and [comparable(event) for event in answer]), (rules, records)
    if trace:
        is_filtered = not all(map(oracle.keeps, records, hosts))
        assert is_filtered == ("`keep` excludes" in str(trace.unparsed)), (rules, records)
        assert setting == applied or f"`{setting.split()[0]}` (mapping:" in str(trace.notes)


def compare_spans(form, records, rules):
    oracle, trace = Mapping(rules, form.writing), read(form, records, rules)
    for record, span in zip(records, trace.spans, strict=True):
        found = {name: text_of(span.attributes[name]) for name in STATE if name in span.attributes}
        values = {name: oracle.field(name, record, record["n"]) for name in STATE}
        assert found == {name: text_of(value.data) for name, value in values.items() if value}, (rules, record)


def compare(statements, seed):
    random = Random(seed)
    for first in statements:
        rules, setting = mapping_with(first, random)
        records = records_for(setting, random)
        for form in LOGS.values():
            compare_log(form, records, rules + setting)
        compare_shiviz(records, rules, setting)
        partial = statement(*first) + statement(*random.choice(STATEMENTS))
        native = [record | {"node": record["n"], "term": 4, "action": "go"} for record in records_for("", random)]
        for form in random.sample([LOGS[name] for name in ("json", "logfmt", "csv", "pattern")], 2):
            compare_log(form, native, partial)
        if first[0] in STATE:
            second = statement(random.choice((first[0], *STATE)), *random.choice(STATEMENTS)[1:])
            for form in SPANS.values():
                compare_spans(form, records_for("", random), statement(*first) + second)


def test_some_statements():
    compare(Random(0).sample(STATEMENTS, 3), 0)


@pytest.mark.parametrize(
    ("seed", "count"), [(1, 20), *(pytest.param(seed, 50, marks=pytest.mark.slow) for seed in (1, 2, 3))]
)
def test_more_statements(seed, count):
    statements = Random(seed).sample(STATEMENTS, count)
    assert any(first[0] in STATE for first in statements), "no statement applies to spans"
    compare(statements, seed)


@pytest.mark.slow
@pytest.mark.parametrize(("part", "parts"), [(0, 10 * PARTS), *((part, PARTS) for part in range(PARTS))])
def test_every_statement(part, parts):
    compare(STATEMENTS[part::parts], part)
