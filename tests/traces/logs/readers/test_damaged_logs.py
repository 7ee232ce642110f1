"""Colour codes and stray spaces are tolerated, and unreadable logs get a remedy."""

from pathlib import Path

import pytest

from dscheck.traces.errors import TraceError
from dscheck.traces.logs.readers import read_source
from dscheck.traces.logs.syntax.files.sources import open_source, source_of
from dscheck.traces.logs.syntax.read_options import ReadOptions

EVENT = '{"node": "a", "lock": "L", "hold": true}'
BY_WORDS = "pattern = (?<level>\\S+) (?<node>\\S+) (?<action>.*)\nnode = node\naction = action\n"


def nodes(text: str, mapping: str | None = None) -> list[str]:
    (trace,) = read_source(source_of(text, "log"), None, ReadOptions(mapping=mapping))
    return [event.node for event in trace.events]


def test_colour_codes_are_stripped_from_names() -> None:
    green, plain = "\x1b[1;32m", "\x1b[0m"
    assert nodes(f"{green}INFO{plain} a starts\nINFO {green}a{plain} ends\n", BY_WORDS) == ["a", "a"]
    assert nodes(f"{green}{EVENT}{plain}\n") == ["a"]


def test_spaces_at_the_end_of_lines_hide_no_clock() -> None:
    assert nodes('a {"a":1} \nbegins \nb {"b":1}\nends\n') == ["a", "b"]


def test_trailing_spaces_are_stripped_from_values() -> None:
    (trace,) = read_source(source_of("INFO a begins \nINFO a ends\n"), None, ReadOptions(mapping=BY_WORDS))
    assert [event.action for event in trace.events] == ["begins", "ends"]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "message", "way_out"),
    [
        (f"{EVENT}\n{EVENT[:-5]}\n{EVENT}", "not JSON", "--skip-unmatched"),
        ('[{"place": "a", "ts": 1}]', "no line was recognized", "--mapping"),
        (f"[{EVENT},\n{EVENT}", "expected , or ]", "ends in the middle"),
        ("{:type :invoke, :f :read, :process 0}\n{:type :ok, :f", "is never closed", "ends in the middle"),
        (EVENT + ",\n", "is a damaged record", ""),
        ('{\n "place": "a"\n}\n', "not one object per line", "jq -c"),
        ("PK\x03\x04\x14\0", "a workbook", "CSV"),
        ('{"node": "a", "hold": "true"}\n', "`hold` holds 'true'", "without quotes"),
        ('{"node": "a", "kind": "receive"}\n', "`kind` holds 'receive'", "receive -> recv"),
    ],
)
def test_unreadable_log_gets_a_remedy(text: str, message: str, way_out: str) -> None:
    with pytest.raises(TraceError) as raised:
        nodes(text)
    assert message in raised.value.message
    assert way_out in raised.value.help


def test_table_without_a_node_column_is_recognised_by_its_file_name() -> None:
    with pytest.raises(TraceError, match="its name is that of a table") as raised:
        read_source(source_of("Knoten;Rolle\na;leader\n", "run.CSV"))
    assert "Knoten, Rolle" in raised.value.help


def test_folder_error_suggests_naming_its_files(tmp_path: Path) -> None:
    with pytest.raises(TraceError, match="cannot be read") as raised:
        open_source(str(tmp_path))
    assert str(tmp_path / "*") in raised.value.help


def test_mapping_without_a_node_lists_the_available_fields() -> None:
    with pytest.raises(TraceError) as raised:
        nodes("Node,What\na,begins\n", "node = node\naction = What\n")
    assert "Node, What" in raised.value.help
