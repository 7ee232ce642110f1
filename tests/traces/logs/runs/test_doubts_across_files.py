"""What would be doubted in one file is also doubted if the files of a run share its lines."""

import bz2
import gzip
import lzma

import pytest

from dscheck.traces.logs.readers import read_traces
from dscheck.traces.logs.runs.grouping import Runs, raised
from dscheck.traces.logs.syntax.read_options import ReadOptions
from tests.support.fixtures.log_files import lines
from tests.support.fixtures.log_reading import one, refused

CARRIED = "carry = node\nnode = node\nrole = role\n"
COUNTED = "messages = in-order\n"
PING = "node=a kind=send msg_id=ping peer=b\n"


def joined(folder, files, mapping=None):
    for name, text in files.items():
        (folder / name).write_text(text, "utf-8")
    runs = Runs(ReadOptions(mapping=mapping, merge=True), len(files), raised)
    (run,) = runs.of([str(folder / name) for name in files], lambda file: read_traces([file], None, runs.reading))
    return run.trace


# The files, their mapping, and a part of the doubt.
DOUBTED = {
    "line split by a rotation": (
        {"a.log.1": "10:00:01 INFO node=a role=lea", "a.log": "der term=1\n10:00:02 INFO node=a role=follower\n"},
        None,
        "rest of the last line",
    ),
    "part at the end of a rotation": (
        {
            "a.log.1": "2025-03-14T10:00:01Z stdout F node=a role=follower\n2025-03-14T10:00:02Z stdout P ro\n",
            "a.log": "2025-03-14T10:00:02Z stdout F le\n2025-03-14T10:00:03Z stdout F node=a role=follower\n",
        },
        None,
        "rest of the last line",
    ),
    "counted messages in two logs": ({"a.log": PING, "b.log": PING}, COUNTED, "counts them from its start"),
    "node carried into a rotation": (
        {"a.log.1": "node=a role=follower\n", "a.log": "role=leader\nnode=b role=follower\n"},
        CARRIED,
        "may come from a or from b",
    ),
    "carried nodes alternate": (
        {"a.log.1": "node=a role=follower\nnode=b role=follower\n", "a.log": "node=a role=follower\nrole=leader\n"},
        CARRIED,
        "alternate",
    ),
    "name that a native file keeps whole": (
        {"a.log": "node=a hold=true lock=x.\n", "b.jsonl": lines({"node": "b", "hold": True, "lock": "x."})},
        None,
        "has the name",
    ),
}


@pytest.mark.parametrize("case", DOUBTED)
def test_joined_files_are_doubted(case, tmp_path):
    files, mapping, problem = DOUBTED[case]
    assert problem in " ".join(joined(tmp_path, files, mapping).unparsed)


def test_missing_rotation_is_stated(tmp_path):
    trace = joined(tmp_path, dict.fromkeys(("a.log.2", "a.log"), "node=a role=follower\n"))
    assert any("number 1 is missing" in note for note in trace.notes)


def test_error_of_a_time_is_converted_with_its_unit(tmp_path):
    files = {
        "a.jsonl": lines({"node": "a", "ts": 1741946400_000, "ts_err": 5}),
        "b.jsonl": lines({"node": "b", "ts": 1741946400_000_001}),
    }
    trace = joined(tmp_path, files)
    assert (trace.header.unit, trace.events[0].time_error) == ("us", 5000)


def test_files_on_both_sides_of_midnight_are_not_comparable(tmp_path):
    files = {"a.log": "23:59:59 INFO node=a role=leader\n", "b.log": "00:00:01 INFO node=b role=leader\n"}
    bases = joined(tmp_path, files).time_bases
    assert bases["a"].scale != bases["b"].scale


@pytest.mark.parametrize("codec", [gzip, bz2, lzma], ids=lambda codec: codec.__name__)
def test_every_member_of_a_compressed_file_is_read(codec):
    member = codec.compress(b"node=a role=leader\n", **({"preset": 0} if codec is lzma else {}))
    assert len(one(member + member).events) == 2
    assert "compressed data" in refused(member + member[:-5]).message
