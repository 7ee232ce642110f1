"""`dscheck report` renders every format and rejects invalid input."""

import json

import pytest

from dscheck.cli.commands import run
from dscheck.report.formats import FORMATS

pytestmark = pytest.mark.second_tier

SPEC = "specs/lamport_mutex.dsc"


@pytest.fixture(scope="module")
def saved(tmp_path_factory):
    file = tmp_path_factory.mktemp("saved") / "saved.json"
    assert run(["check", SPEC, "--check", "tied", "--graph", "--format", "json", "-o", str(file), "-q"]) == 0
    return file


@pytest.mark.parametrize("form", ["text", *FORMATS])
def test_every_format(form, saved, tmp_path, capsys):
    out = tmp_path / "out"
    assert run(["report", str(saved), "--format", form, "-o", str(out)]) == 0
    assert "written to" in capsys.readouterr().err
    assert (out.stat().st_size > 0) == (form != "github")  # It has no output when every check is met.
    assert run(["report", str(saved), "--format", form]) == 0
    assert capsys.readouterr().out == out.read_text(encoding="utf-8")


@pytest.mark.parametrize("form", [form for form in FORMATS if form != "json"])  # The timings differ.
def test_a_saved_report_renders_like_the_original(form, saved, capsys):
    assert run(["report", str(saved), "--format", form]) == 0
    from_saved = capsys.readouterr().out
    assert run(["check", SPEC, "--check", "tied", "--format", form]) == 0
    at_once = capsys.readouterr().out
    if form in {"junit", "html"}:  # They include timings.
        assert len(at_once) == len(from_saved)
    else:
        assert at_once == from_saved


def test_single_run_format_reports_omitted_runs(saved, capsys):
    assert run(["report", str(saved), "--format", "mermaid"]) == 0
    output = capsys.readouterr()
    assert "for 1 other run, use" in output.err
    assert "mutex is violated" in output.out
    assert run(["report", str(saved), "--format", "mermaid", "--run", "2"]) == 0
    output = capsys.readouterr()
    assert output.err == ""
    assert "in_order" in output.out


def test_ascii(saved, capsys):
    assert run(["report", str(saved), "--format", "diagram", "--ascii"]) == 0
    body = capsys.readouterr().out
    assert "*" in body
    assert [line for line in body.splitlines() if not line.isascii()] == [
        f"{SPEC} · tied · mutex", f"{SPEC} · tied · in_order",
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("arguments", "wanted"),
    [
        (["--run", "9"], "there is no run 9: the report has 2"),
        (["--check", "nosuch"], "no check `nosuch`"),
    ],
)
def test_missing_items_are_rejected(arguments, wanted, saved, capsys):
    assert run(["report", str(saved), "--format", "svg", *arguments]) == 2
    assert wanted in capsys.readouterr().err


@pytest.mark.parametrize(("text", "wanted"), [("nonsense", "invalid JSON"), ("{}", "not a dscheck report")])
def test_invalid_report_file_is_rejected(text, wanted, tmp_path, capsys):
    file = tmp_path / "x.json"
    file.write_text(text, encoding="utf-8")
    assert run(["report", str(file)]) == 2
    assert wanted in capsys.readouterr().err
    assert run(["report", str(tmp_path / "missing.json")]) == 2
    assert "cannot read" in capsys.readouterr().err


def test_a_passing_check_has_no_diagram_and_no_error(capsys):
    assert run(["check", SPEC, "--check", "two", "--format", "svg"]) == 0
    output = capsys.readouterr()
    assert output.out == ""
    assert "nothing to draw" in output.err


def test_oversized_graph_is_refused(capsys):
    assert run(["check", SPEC, "--check", "three", "--format", "dot"]) == 2
    assert "three has more than 1,000 states" in capsys.readouterr().err


def test_traces(tmp_path, capsys):
    file = tmp_path / "saved.json"
    trace = "traces/clocks_forgetful.jsonl"
    assert run(["verify", trace, "--format", "json", "-o", str(file), "-q"]) == 1
    assert "diagram" in {key for check in json.loads(file.read_text())["checks"] for key in check}
    assert run(["report", str(file), "--format", "svg"]) == 0
    svg = capsys.readouterr().out
    assert 'class="event guilty"' in svg
    assert run(["verify", trace, "--format", "svg"]) == 1
    assert capsys.readouterr().out == svg


def test_a_selection_keeps_the_files_that_could_not_be_checked(tmp_path, capsys):
    (tmp_path / "lamp.dsc").write_text("protocol Lamp\ncheck safe: expect holds\n")
    (tmp_path / "torn.dsc").write_text("protocl Torn\ncheck safe: expect holds\n")
    saved = str(tmp_path / "saved.json")
    assert run(["check", str(tmp_path), "--engine", "reference", "--format", "json", "-o", saved]) == 2
    assert run(["report", saved, "--check", "safe", "--format", "junit"]) == 0
    assert "<error " in capsys.readouterr().out


def test_a_selection_keeps_doubts_about_the_input_of_a_trace(tmp_path, capsys):
    records = [
        {"format": "dscheck-trace/1", "order": "total", "delivry": ["lossless"]},
        {"node": "a", "kind": "send", "msg": "m", "peer": "b"},
        {"node": "b", "kind": "recv", "msg": "m", "peer": "a"},
    ]
    (tmp_path / "run.jsonl").write_text("".join(f"{json.dumps(record)}\n" for record in records))
    saved = str(tmp_path / "saved.json")
    assert run(["verify", str(tmp_path / "run.jsonl"), "--checks", "causality", "--format", "json", "-o", saved]) == 3
    assert run(["report", saved, "--check", "causality", "--format", "json"]) == 0
    assert json.loads(capsys.readouterr().out)["verdict"] == "unknown"
