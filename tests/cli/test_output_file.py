"""`-o` replaces an earlier output, but no file that is named like an input."""

import gzip
from pathlib import Path

import pytest

from dscheck import TraceRecorder
from dscheck.cli.output_options import TRACE_FORMATS

LOG = """\
{"node": "a", "ts": 1, "lock": "L", "hold": true, "vc": {"a": 1}}
{"node": "b", "ts": 2, "lock": "L", "hold": true, "vc": {"b": 1}}
{"node": "a", "ts": 3, "lock": "L", "hold": false, "vc": {"a": 2}}
{"node": "b", "ts": 4, "lock": "L", "hold": false, "vc": {"b": 2}}
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(*names):
    for name in names:
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).write_bytes(gzip.compress(LOG.encode()) if name.endswith(".gz") else LOG.encode())


@pytest.mark.parametrize("command", [("verify",), ("convert", "--to", "native")])
@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("n1.log", "n2.log"),
        ("n1.JSON", "n2.json"),
        ("n1", "n2"),
        ("app.log", "app.log.1"),
        ("app.log", "app.log-20250314.gz"),
        ("client.out", "n1.log"),
        ("client.txt", "server.log"),
        ("log.n1", "log.n2"),
        ("n1.log", "more/n2.log"),
    ],
)
def test_first_file_of_a_glob_is_not_replaced(dscheck, command, first, second):
    write(first, second)
    code, _, _ = dscheck(*command, "-o", first, second.partition("/")[0])
    assert (code, Path(first).read_text("utf-8")) == (2, LOG)


def test_text_file_that_begins_a_glob_is_not_replaced(dscheck):
    write("client.txt", "n1.log", "n2.log")
    assert dscheck("verify", "-o", "client.txt", "n1.log", "n2.log")[0] == 2


def test_saved_report_is_not_written_over_another_json_file(dscheck):
    write("n1.log", "a.json")
    dscheck("verify", "n1.log", "-o", "b.json")
    assert dscheck("report", "-o", "a.json", "b.json")[0] == 2
    assert Path("a.json").read_text("utf-8") == LOG


@pytest.mark.parametrize(("name", "text"), [("old.log", ""), ("a.txt", "notes\n"), ("old.out", "notes\n")])
def test_empty_file_or_one_with_another_suffix_is_replaced(dscheck, name, text):
    write("n1.log", "other.log")
    Path(name).write_text(text, "utf-8")
    assert dscheck("verify", "n1.log", "-o", name)[0] == 1
    assert "REJECTED" in Path(name).read_text("utf-8")


@pytest.mark.second_tier
@pytest.mark.parametrize("form", ["text", *TRACE_FORMATS])
def test_earlier_report_is_replaced(dscheck, form):
    write("n1.log")
    assert [dscheck("verify", "n1.log", "--format", form, "-o", "out.log")[0] for _ in range(2)] == [1, 1]


def test_report_of_an_error_is_replaced(dscheck):
    dscheck("verify", "n1.log", "-o", "out.log")
    write("n1.log")
    assert dscheck("verify", "n1.log", "-o", "out.log")[0] == 1


@pytest.mark.parametrize("form", ["native", "itf", "shiviz"])
def test_convert_replaces_an_earlier_conversion(dscheck, form):
    write("n1.jsonl")
    assert [dscheck("convert", "n1.jsonl", "--to", form, "-o", "out.jsonl")[0] for _ in range(2)] == [0, 0]


def test_report_does_not_replace_a_conversion(dscheck):
    write("n1.jsonl")
    dscheck("convert", "n1.jsonl", "-o", "out.jsonl")
    assert dscheck("verify", "-o", "out.jsonl", "n1.jsonl")[0] == 2


@pytest.mark.parametrize("is_streamed", [True, False])
def test_recorded_trace_is_no_conversion(dscheck, is_streamed):
    write("n2.jsonl")
    with TraceRecorder(stream_to="n1.jsonl" if is_streamed else None) as recorder:
        recorder.acquire("a", "L")
    if not is_streamed:
        recorder.save("n1.jsonl")
    assert dscheck("convert", "-o", "n1.jsonl", "n2.jsonl")[0] == 2
