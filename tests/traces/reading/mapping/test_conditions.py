"""Remembering the outcomes of conditions changes neither the records nor what the lines of a mapping note."""

from dataclasses import asdict
from itertools import product

import pytest

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Place
from dscheck.traces.formats.service_logs.log_lines import LogRecord, TextRecord
from dscheck.traces.reading.mapping import conditions
from dscheck.traces.reading.mapping.conditions import Conditions
from dscheck.traces.reading.mapping.mapping_parser import parse_mapping
from dscheck.traces.reading.mapping.rules import Rule

MAPPING = r"""
node = n
vars.x = a + " " + b.c
  * -> =
vars.y = b.c + "/" + a
  1/1 -> [1]
  /^(\w+)/true$/ -> \1
vars.replaced = a + b.c
  * -> =
vars.replaced = n
send.peer = a + b.c
  11 -> z
vars.z = own(b) + a
  * -> =
"""
VALUES = [1, True, 1.0, "1", "1.0", "true", 0.0, -0.0, None, "null", [1], [True], "[1]"]


def reading(records):
    mapping = parse_mapping(MAPPING)
    natives = [repr(mapping.record(one, Place("log", line), {})) for line, one in enumerate(records, 1)]
    return natives, [asdict(line) | {"paths": None} for rule in mapping.rules for line in rule.lines]


@pytest.mark.parametrize("limit", [3, 1000])
def test_remembered_outcomes_equal_computed_ones(monkeypatch, limit):
    objects = [*({"c": value} for value in VALUES[:4]), {}]
    records = [kind(n=n, a=a, b=b) for kind, n, a, b in product((LogRecord, TextRecord), "cd", VALUES, objects)]
    records += [LogRecord(n="c", a=1, b=b) for b in ('{"c": 1}', '{"c": 1', {})]
    monkeypatch.setattr(conditions, "MAX_VALUES", limit)
    remembered = reading(records)
    monkeypatch.setattr(Conditions, "outcomes", lambda _, __: {})
    assert remembered == reading(records)


def test_a_condition_is_evaluated_once_for_equal_values(monkeypatch):
    evaluated = []
    monkeypatch.setattr(Rule, "outcome", lambda rule, _, __: evaluated.append(rule.name))
    remembered = Conditions(parse_mapping(MAPPING).rules)
    for time in range(3):
        remembered.outcomes({"a": 1, "b": {"c": [1]}, "time": time})
    assert evaluated == ["vars.x", "vars.y", "vars.replaced"]


def test_a_failing_condition_is_reported_with_its_rule():
    with pytest.raises(TraceError, match=r"`vars\.x` cannot be computed"):
        reading([{"n": "c", "a": 10**5000, "b": {"c": 1}}])
