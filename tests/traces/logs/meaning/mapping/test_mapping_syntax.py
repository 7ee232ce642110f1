"""The rules and the syntax errors of mapping files."""

import pytest

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Place, TraceHeader
from dscheck.traces.logs.meaning.mapping.mapping_parser import parse_mapping
from tests.support.fixtures.log_mappings import CCF, ETCD_RAFT, EWD998, FS_LOCK, POBSERVE
from tests.support.fixtures.log_reading import one, refused
from tests.support.fixtures.log_samples import NDJSON, NDJSON_MAPPING


@pytest.mark.second_tier
def test_ndjson_through_a_mapping() -> None:
    trace = one(NDJSON, mapping=NDJSON_MAPPING)
    sent, got = trace.events
    assert trace.header == TraceHeader("causal", ("a", "b"), initial={"N": 2})
    assert (sent.node, sent.kind, sent.msg, sent.time, sent.arguments, sent.peer) == (
        "a",
        "send",
        "Ping#1",
        500_000_000,
        {"x": 2},
        "b",
    )
    assert (got.node, got.kind, got.msg, got.peer, got.place.line) == ("b", "recv", "Ping#1", None, 4)
    array = "[" + ",".join(NDJSON.splitlines(keepends=True)) + "]"
    assert one(array, mapping=NDJSON_MAPPING).events == trace.events
    assert refused("[{},\n3]", mapping="node = x\nkeep = x").place.line == 2
    assert "--mapping" in refused(NDJSON, "ndjson").help
    assert "keeps no record" in refused(NDJSON, mapping=NDJSON_MAPPING.replace("t -> true", "x -> true")).message


@pytest.mark.parametrize("text", [ETCD_RAFT, EWD998, CCF, POBSERVE, FS_LOCK])
def test_example_mappings_parse(text: str) -> None:
    assert parse_mapping(text).rules


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "message", "help_text"),
    [
        ("nod = x", "there is no field `nod`", "did you mean `node`?"),
        ("  a -> b", "does not follow a rule", ""),
        ("node", "expected `field = path`", ""),
        ("node = a..b", "invalid path", ""),
        ("node = x\n  /(/ -> 1", "is invalid", ""),
        (r"node = x" + "\n  /a/ -> \\1", "is invalid", ""),
        ("node = x\n  a", "expected `pattern -> value`", ""),
        ("header.order = some", "not one of total, causal, per-node", ""),
        ("sort = name", "not one of time", ""),
    ],
)
def test_invalid_mapping_is_reported(text: str, message: str, help_text: str) -> None:
    with pytest.raises(TraceError) as raised:
        parse_mapping(text, "m.map")
    assert message in raised.value.message
    assert help_text in raised.value.help
    assert raised.value.place == Place("m.map", text.count("\n") + 1)


def test_times_of_a_mapping() -> None:
    text = '{"d": "2023-12-01 16:10:34.000911", "n": "a"}\n{"d": "2023-12-01T17:10:34,000911+01:00", "n": "a"}\n'
    first, second = one(text, mapping="node = n\nts = date(d)").events
    assert first.time == second.time == 1_701_447_034_000_911_000
    error = refused('{"d": "soon", "n": "a"}', mapping="node = n\nts = date(d)")
    assert "'soon' is not a date" in error.message
    assert error.help == "mapping:2"


@pytest.mark.parametrize(
    ("rules", "nodes"),
    [("keep = id", ("0", "1")), ("keep = x\nkeep = y", ("0", "1")), ("keep = id\n  * -> =", ("1",))],
)
def test_keep_skips_only_records_whose_last_value_is_absent_or_false(rules, nodes):
    text = '{"id":0,"r":"leader","x":true}\n{"id":1,"r":"leader","y":true}\n{"r":"leader","x":true,"y":false}\n'
    assert one(text, mapping=f"{rules}\nnode = id\nrole = r").header.nodes == nodes
