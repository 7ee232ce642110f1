"""Mappings mean the same in ShiViz logs, spans and exports as in other logs, or a note says how they differ."""

import json

import pytest

from tests.support.fixtures.log_files import verify
from tests.support.fixtures.log_reading import one
from tests.support.fixtures.mapped_rows import SHIVIZ, span

START = 1741946400  # 2025-03-14T10:00:00Z


def test_an_entry_leaves_the_other_variables_of_a_shiviz_event():
    trace = one('a {"a":1} s {"vars":{"x":1}}\n', mapping=SHIVIZ + "(?<dscheck>.*)\nvars.y = 2")
    assert trace.events[0].variables == {"x": 1, "y": 2}


def test_a_rule_replaces_the_shiviz_group_of_its_field():
    trace = one('a {"a":1} e1 7\na {"a":2} s 9\n', mapping=SHIVIZ + "(?<term>.*)\nterm = event\n  /e(\\d)/ -> \\1")
    assert [event.term for event in trace.events] == [1, None]


def test_an_error_in_seconds_gets_the_unit_of_a_shiviz_log():
    trace = one(f'a {{"a":1}} 0.002 {START}000\n', mapping=SHIVIZ + "(?<ts>.*)\nts_err = seconds(event)")
    assert (trace.header.unit, trace.events[0].time_error) == ("ms", 2)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("attributes", "mapping", "note"),
    [
        ({"r": "boss"}, "role = r\n  leader -> leader", "'boss' match no translation"),
    ],
)
def test_merged_spans_say_how_a_mapping_read_them(tmp_path, attributes, mapping, note):
    files = {
        "a.json": span("a", 1, {"r": "leader"}),
        "b.json": span("b", 3, {"r": "leader"}) + span("b", 5, attributes),
    }
    assert note in str(verify(files, tmp_path, mapping=mapping, merge=True))


def test_a_span_event_shares_the_group_of_its_span_rather_than_a_default():
    trace = one(span("a", 1, {"g": "x"}, {"role": "leader"}), mapping='group = "main"\ngroup = g')
    assert [event.group for event in trace.events if event.role] == ["x"]


def patroni(node, second, _):
    return json.dumps(
        {
            "asctime": f"2025-03-14 10:00:{second:02},000",
            "message": f"no action. I am ({node}), the leader with the lock",
        }
    )


def zap(_, second, words):
    return json.dumps({"level": "info", "ts": START + second + 0.25, "msg": f"{words} lease a/b"})


def logfmt(_, second, words):
    return f'level=info ts=2025-03-14T10:00:{second:02}.000Z msg="{words} lease a/b"'


@pytest.mark.second_tier
@pytest.mark.parametrize("line", [patroni, zap, logfmt])
@pytest.mark.parametrize(("written", "outcome"), [(5, "rejected"), (15, "accepted")])
def test_a_structured_line_that_was_collected_late_keeps_its_own_time(tmp_path, line, written, outcome):
    steps = [
        ("a", 1, 1, "successfully acquired"),
        ("a", 10, 10, "failed to renew"),
        ("b", written, 20, "successfully acquired"),
        ("b", 21, 21, "successfully renewed"),
    ]
    log = "".join(
        f"{node} | 2025-03-14T10:00:{at:02}.500000000Z {line(node, own, words)}\n" for node, own, at, words in steps
    )
    assert verify({"all.log": log}, tmp_path).outcome == outcome
