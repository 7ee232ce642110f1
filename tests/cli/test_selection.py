"""Which specs and checks a command line selects: the current folder, and `FILE::CHECK`."""

import json
from pathlib import Path

import pytest

SPEC = """\
protocol P
const N = 1 in 1..2
process Node:
    var x: 0..2 = 0
    action step when x < N:
        x += 1
invariant small: Node.x <= 2
check one: expect holds
check two: N = 2 expect holds
check sweep: N in 1..2 expect holds
"""
SHEET = "protocol S\n" + "".join(f"schedule {name}:\n    P: a, b\n    expect a -> b\n" for name in ("left", "right"))
ALL = ["one", "two", "sweep[N=1]", "sweep[N=2]"]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("sub").mkdir()
    Path("a.dsc").write_text(SPEC)
    Path("sub/b.dsc").write_text(SPEC)


def selected(dscheck, *arguments):
    code, out, err = dscheck(*arguments, "--format", "json")
    assert code == 0, out + err
    return {
        Path(file["path"]).name: [result["name"] for result in (*file["checks"], *file.get("blocks", ()))]
        for file in json.loads(out)["files"]
    }


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ("a.dsc::two", {"a.dsc": ["two"]}),
        ("./a.dsc::two a.dsc::one", {"a.dsc": ["one", "two"]}),
        ("a.dsc::sweep", {"a.dsc": ALL[2:]}),
        ("a.dsc::sweep[N=2]", {"a.dsc": ALL[3:]}),
        ("a.dsc::one sub/b.dsc::two", {"a.dsc": ["one"], "b.dsc": ["two"]}),
        ("a.dsc::one sub", {"a.dsc": ["one"], "b.dsc": ALL}),
        ("a.dsc::one sub --check two", {"a.dsc": ["one", "two"], "b.dsc": ["two"]}),
    ],
)
def test_names_apply_to_their_own_file(dscheck, arguments, expected):
    assert selected(dscheck, "check", *arguments.split(), "--workers", "1") == expected


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("check a.dsc::tow", "there is no check `tow`"),
        ("check a.dsc::", "the checks are one, two"),
        ("check a.dsc::one a.dsc::sweep[N=3]", "there is no check `sweep[N=3]`"),
        ("check a.dsc::left sheet.dsc::left", "there is no check `left`"),
        ("check a.dsc::one --check three", "there is no check `three`"),
        ("check missing.dsc::one", "there is no file missing.dsc"),
        ("check sub::one", "use --check one"),
        ("check a.dsc a.dsc::one", "both as a whole and as a.dsc::one"),
        ("check sub/b.dsc::one .", "both as a whole"),
        ("schedule a.dsc::one", "there is no block `one`"),
        ("check bully", "`dscheck examples bully`"),
        ("verify a.dsc", "dscheck check a.dsc"),
        ("convert a.dsc --to native", "a.dsc is a spec, not a trace"),
        ("examples ricart", "did you mean `ricart_agrawala`"),
    ],
)
def test_selection_that_matches_nothing_is_an_error(dscheck, arguments, message):
    Path("sheet.dsc").write_text(SHEET)
    code, out, err = dscheck(*arguments.split())
    assert code == 2
    assert message in out + err


@pytest.mark.parametrize("command", ["check", "schedule"])
def test_name_selects_a_block(dscheck, command):
    Path("sheet.dsc").write_text(SHEET)
    assert selected(dscheck, command, "sheet.dsc::right") == {"sheet.dsc": ["right"]}


@pytest.mark.second_tier
@pytest.mark.skipif("sys.platform == 'win32'", reason="Windows forbids colons in file names")
def test_path_may_contain_the_separator(dscheck):
    for name in ("x::y.dsc", "a.dsc::one"):
        Path(name).write_text(SPEC)
        assert selected(dscheck, "check", name) == {name: ALL}
        assert selected(dscheck, "check", f"{name}::two") == {name: ["two"]}


@pytest.mark.second_tier
def test_checkpoint_keeps_the_selection(dscheck):
    assert dscheck("check", "a.dsc::two", "--checkpoint", "saved", "--max-depth", "1")[0] == 3
    assert selected(dscheck, "resume", "saved") == {"a.dsc": ["two"]}


def test_current_folder_is_the_default_without_installed_packages(dscheck):
    installed = Path(".venv/lib/python3/site-packages/dscheck/specs")
    installed.mkdir(parents=True)
    (installed / "example.dsc").write_text(SPEC)
    assert selected(dscheck, "check", "--check", "one", "--workers", "1") == {"a.dsc": ["one"], "b.dsc": ["one"]}
    assert selected(dscheck, "check", installed, "--check", "one") == {"example.dsc": ["one"]}


def test_specs_of_other_installed_packages_are_checked(dscheck):
    Path("site-packages/mine").mkdir(parents=True)
    Path("site-packages/mine/own.dsc").write_text(SPEC)
    assert "own.dsc" in selected(dscheck, "check", ".", "--check", "one", "--workers", "1")


def test_folder_without_specs_is_an_error(dscheck, monkeypatch):
    Path("empty").mkdir()
    monkeypatch.chdir("empty")
    code, out, _ = dscheck("check")
    assert code == 2
    assert "there is no spec" in out


@pytest.mark.parametrize("line", ['{"node": "a", "kind": "invoke", "f": "read"}', "process 12 started"])
def test_a_trace_given_to_check_is_referred_to_verify(dscheck, tmp_path, line):
    trace = tmp_path / "history.jsonl"
    trace.write_text(line + "\n")
    code, out, err = dscheck("check", str(trace))
    assert code == 2
    assert "dscheck verify" in out + err
