"""`-o` implies a format, and `--open` shows the report."""

import tempfile
from pathlib import Path

import pytest

from dscheck.cli.output_options import format_implied_by

pytestmark = pytest.mark.usefixtures("lock_spec")
SPEC = "specs/mutex.dsc"


@pytest.fixture
def opened(monkeypatch, tmp_path):
    urls = []
    monkeypatch.setenv("DISPLAY", ":0")
    monkeypatch.setattr("webbrowser.open", lambda url: urls.append(url) or True)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    return urls


def test_extension_implies_format():
    expected = {
        "a.html": "html", "A.SVG": "svg", "a.json": "json", "a.itf.json": "itf", "a.xml": "junit", "a.mmd": "mermaid",
        "a.txt": "text", "a.log": "text", "html": "text", "a.html/b": "text", None: "text",
    }  # fmt: skip
    assert {name: format_implied_by(name) for name in expected} == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("commands", "beginning"),
    [
        ([f"check {SPEC} --output out.svg"], "<svg"),
        ([f"check {SPEC} --format json -o out.svg"], '"files"'),
        ([f"check {SPEC} --format text -o out.svg"], "NOT MET"),
        ([f"check {SPEC} -o saved.json", "report saved.json -o out.svg"], "<svg"),
        ([f"simulate {SPEC} --judge --runs 50 -o out.svg"], "<svg"),
        ([f"simulate {SPEC} --steps 3 -o run.json", "verify run.json -o out.svg"], "<svg"),
        ([f"simulate {SPEC} --steps 3 -o run.json", "convert run.json -o out.itf.json"], '"#meta"'),
    ],
)
def test_command_writes_the_implied_format_unless_one_is_given(dscheck, commands, beginning):
    for command in commands:
        dscheck(*command.split())
    assert beginning in Path(commands[-1].split()[-1]).read_text("utf-8")


@pytest.mark.parametrize(
    ("command", "message"),
    [
        (f"check {SPEC} -o out.png", ".svg or .html"),
        ("verify run.jsonl -o out.dot", "implies the format dot"),
        (f"simulate {SPEC} -o out.html", "require --judge"),
        ("convert run.jsonl -o out.txt", "pass --to"),
    ],
)
def test_extension_that_cannot_be_written_is_refused(dscheck, command, message):
    code, _, err = dscheck(*command.split())
    assert code == 2
    assert message in err
    assert not list(Path().glob("out.*"))


@pytest.mark.second_tier
def test_open_shows_the_file_and_keeps_the_exit_code(dscheck, opened):
    assert dscheck("check", SPEC, "-o", "a #1.svg", "--open")[0] == 1
    assert opened == [Path("a #1.svg").resolve().as_uri()]


@pytest.mark.second_tier
def test_open_alone_writes_a_temporary_page(dscheck, opened, tmp_path):
    dscheck("check", SPEC, "-o", "saved.json")
    dscheck("report", "saved.json", "--open")
    (page,) = tmp_path.glob("dscheck-*/report.html")
    assert "<html" in page.read_text("utf-8")
    assert opened == [page.resolve().as_uri()]


def test_open_does_nothing_if_nothing_was_written(dscheck, opened):
    assert dscheck("check", "missing.dsc", "-o", "out.mmd", "--open")[0] == 2
    assert opened == []


@pytest.mark.parametrize("command", ["check missing.dsc --format svg", "report missing.json"])
def test_open_leaves_no_empty_folder(command, dscheck, opened, tmp_path):
    assert dscheck(*command.split(), "--open")[0] == 2
    assert not opened
    assert not list(tmp_path.glob("dscheck-*"))


@pytest.mark.second_tier
def test_open_without_a_browser_prints_the_address(dscheck, monkeypatch):
    monkeypatch.setattr("webbrowser.open", lambda _url: False)
    assert "no browser could be started; open file:" in dscheck("check", SPEC, "-o", "out.svg", "--open")[2]


@pytest.mark.parametrize("inputs", [SPEC, f"{SPEC}::safe", "specs"])
def test_a_report_never_replaces_a_spec_that_it_is_about(inputs, dscheck):
    before = Path(SPEC).read_text()
    assert dscheck("check", inputs, "-o", f"./{SPEC}")[0] == 2
    assert Path(SPEC).read_text() == before


@pytest.mark.parametrize(
    "command",
    [
        "verify run.jsonl -o run.jsonl",
        "verify . -o run.jsonl",
        f"verify run.jsonl -o {SPEC}",
        "verify run.jsonl --mapping rules.txt -o rules.txt",
        "verify run.jsonl --model rules.txt:Model -o rules.txt",
        "convert . --to shiviz -o run.jsonl",
        "report rules.txt -o rules.txt",
        f"simulate {SPEC} -o {SPEC}",
        f"generate {SPEC} -o {SPEC}",
    ],
)
def test_no_command_replaces_its_input(command, dscheck):
    Path("run.jsonl").write_text('{"format": "dscheck-trace/1"}\n{"node": "a", "vc": {"a": 1}}\n')
    if "rules.txt" in command:
        Path("rules.txt").write_text("node = event.node\n")
    target = Path(command.split()[-1])
    before = target.read_text()
    code, _, errors = dscheck(*command.split())
    assert (code, "choose another file for -o" in errors, target.read_text()) == (2, True, before)
