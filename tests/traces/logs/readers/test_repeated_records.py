"""The fast paths for JSON documents and for shipped mappings agree with the general reader."""

import json
import random
import re
from pathlib import Path

import pytest

from dscheck.traces.logs.meaning.mapping.field_mapping import FieldMapping
from dscheck.traces.logs.meaning.mapping.named_mappings import named_mapping_text
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, NEVER
from dscheck.traces.logs.readers.mapped.translation import Translator
from dscheck.traces.logs.syntax.read_options import ReadOptions
from tests.support.fixtures.system_logs import patroni_leads
from tests.support.fixtures.tiered_cases import only_first
from tests.support.generators.fast_reading import outcome

FAILOVERS = Path(__file__).parents[1] / "meaning" / "mapping" / "failovers"


def records(seed):
    chance = random.Random(seed)
    for number in range(1500):  # The key of the node is chosen from the first thousand, of which none is a copy.
        record = {"time": f"2026-05-11T10:{number // 60:02}:{number % 60:02}Z", "msg": "state changed"}
        record |= {
            "node": f"n{chance.randrange(3)}",
            "lock": f"row{chance.randrange(99)}",
            "hold": chance.random() < 0.5,
        }
        unusual = [{"hold": "maybe"}, {"msg": "12 lines dropped"}, {"data": {"term": number}}, {"lock": "é\n"}]
        yield record | (chance.choice(unusual[seed % 4 :]) if chance.random() < 0.03 else {})


def by_node(all_records, name="{}"):
    lists = {}
    for record in all_records:
        lists.setdefault(name.format(record.pop("node")), []).append(record)
    return lists


DOCUMENTS = {
    "array": ("log", lambda items: json.dumps(items, indent=2)),
    "array on one line": ("log", json.dumps),
    "document": ("json", lambda items: json.dumps({"seed": 1, "events": items}, indent=1, ensure_ascii=False)),
    "document on one line": ("json", lambda items: json.dumps({"events": items})),
    "lists": ("json", lambda items: json.dumps(by_node(items), indent=1)),
    "lists with spaces": ("json", lambda items: json.dumps(by_node(items, "site {} | x"), indent=1)),
}


@pytest.mark.parametrize("seed", only_first([0, 3]))
@pytest.mark.parametrize("name", DOCUMENTS)
def test_document_is_read_as_by_the_general_reader(name, seed):
    form, write = DOCUMENTS[name]
    data = write(list(records(seed))).encode()
    assert outcome(data, ReadOptions(), AT_ONCE, form) == outcome(data, ReadOptions(), NEVER, form)


def test_later_elements_are_copies(monkeypatch):
    translated = []
    translate = Translator._translate
    monkeypatch.setattr(Translator, "_translate", lambda *given: translated.append(1) or translate(*given))
    (trace,) = outcome(json.dumps(list(records(3)), indent=2).encode(), ReadOptions(), AT_ONCE)
    assert len(translated) < len(trace["events"]) - 300


def with_repetitions(lines, chance):
    """Repeat earlier lines, some with other fractions of a second, and some with any other digit."""
    for at, line in enumerate(lines):
        yield line
        earlier = lines[chance.randrange(max(at - 3, 0), at + 1)]
        yield re.sub(r"(?<=:\d\d[.,]\d\d)\d", lambda _: str(chance.randrange(10)), earlier)
        if chance.random() < 0.1:
            yield re.sub(r"\d(?=\D*$)", "7", earlier)


@pytest.mark.parametrize("log", sorted(FAILOVERS.glob("*/*1*.log")), ids=lambda log: log.parent.name)
def test_shipped_mapping_reads_as_without_examples(log):
    lines = log.read_text().splitlines()[:300]
    data = "\n".join((*with_repetitions(lines, random.Random(1)), "")).encode()

    assert outcome(data, ReadOptions(), AT_ONCE, None) == outcome(data, ReadOptions(), NEVER, None)


def test_shipped_rules_are_applied_once_to_a_repeated_line(monkeypatch):
    applied = []
    record = FieldMapping.record
    monkeypatch.setattr(FieldMapping, "record", lambda *given: applied.append(1) or record(*given))
    (trace,) = outcome("\n".join((*patroni_leads("a", *range(9)), "")).encode(), ReadOptions(), AT_ONCE, None)
    assert (len(applied), len(trace["events"])) == (1, 9)


def test_own_rule_may_depend_on_the_timestamp():
    options = ReadOptions(mapping=named_mapping_text("patroni") + "keep = line\n  /:05,/ -> false\n")
    (trace,) = outcome("\n".join((*patroni_leads("a", *range(9)), "")).encode(), options, AT_ONCE, None)
    assert len(trace["events"]) == 8
