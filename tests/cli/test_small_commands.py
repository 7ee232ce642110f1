"""The `new`, `show`, `explain`, `format` and `doctor` commands."""

import io
import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

import dscheck as dscheck_package
from dscheck.base.diagnostics import Diagnostic, Refused, SpecError
from dscheck.base.source import SourceFile, Span
from dscheck.cli import explain as explain_module
from dscheck.cli.new import spec_text
from dscheck.language.parser import parse

pytestmark = pytest.mark.second_tier

UGLY = "protocol X\nconst N=3\nprocess P[N]:\n    var x : 0..1=0\n    action go when x==0:\n        x=1\n"


@pytest.fixture
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return tmp_path


class TestNew:
    def test_writes_a_spec_that_parses(self, here, dscheck):
        code, out, _ = dscheck("new", "mutex")
        assert code == 0
        assert out.endswith("next:  dscheck check specs/mutex.dsc\n")
        text = (here / "specs" / "mutex.dsc").read_text()
        assert "protocol Mutex" in text
        assert 25 <= len(text.splitlines()) <= 42
        assert all(len(line) <= 100 for line in text.splitlines())
        parse(SourceFile("specs/mutex.dsc", text))

    @pytest.mark.parametrize(("clock", "met"), [("L", False), ("V", True)])
    def test_worksheet_template_claim_is_checked(self, clock, met, here, dscheck):
        code, out, _ = dscheck("new", "sheet", "--schedule")
        assert (code, out.endswith("next:  dscheck schedule specs/sheet.dsc\n")) == (0, True)
        text = (here / "specs" / "sheet.dsc").read_text()
        assert "protocol Sheet" in text
        assert dscheck_package.check_text(text).ok
        edited = text.replace("    # forall x, y: L(x) < L(y)", f"    forall x, y: {clock}(x) < {clock}(y)")
        assert edited != text
        assert dscheck_package.check_text(edited).ok == met

    def test_refuses_to_overwrite(self, here, dscheck):
        dscheck("new", "mutex")
        (here / "specs" / "mutex.dsc").write_text("mine")
        code, _, err = dscheck("new", "mutex")
        assert code == 2
        assert "specs/mutex.dsc already exists" in err
        assert (here / "specs" / "mutex.dsc").read_text() == "mine"

    def test_explicit_path_is_used_unchanged(self, here, dscheck):
        assert dscheck("new", "models/two-phase_lock.dsc")[0] == 0
        assert "protocol TwoPhaseLock " in (here / "models" / "two-phase_lock.dsc").read_text()

    @pytest.mark.parametrize("name", ["", "7up", "a b", "é", "x.y", ".."])
    def test_rejects_an_invalid_name(self, name, here, dscheck):
        assert dscheck("new", name)[0] == 2
        assert list(here.iterdir()) == []

    def test_a_folder_that_is_a_file(self, here, dscheck):
        (here / "specs").write_text("")
        code, _, err = dscheck("new", "mutex")
        assert code == 2
        assert "error: specs already exists" in err

    @pytest.mark.parametrize("name", ["server", "client", "grant", "n"])
    def test_reserved_protocol_name_gets_a_suffix(self, name, tmp_path):
        text = spec_text(tmp_path / f"{name}.dsc", name)
        assert f"protocol {name[0].upper() + name[1:]}Protocol " in text


class TestExplain:
    @pytest.fixture
    def shelf(self, monkeypatch):
        texts = {
            "DS0101": "# DS0101 · a character\n\nWhy.\n",
            "DS0201": "# DS0201 · nothing of that name\n\nWhy not.\n",
        }
        monkeypatch.setattr(explain_module, "pages", lambda: texts)

    @pytest.mark.parametrize("code", ["DS0201", "ds0201", "201", "0201", "DS201"])
    def test_prints_the_page(self, code, shelf, dscheck):
        assert dscheck("explain", code) == (0, "# DS0201 · nothing of that name\n\nWhy not.\n", "")

    def test_lists_all(self, shelf, dscheck):
        assert dscheck("explain") == (0, "DS0101  a character\nDS0201  nothing of that name\n", "")

    @pytest.mark.parametrize(("code", "message"), [("DS0202", "did you mean DS0201?"), ("xyzzy", "lists all codes")])
    def test_unknown(self, code, message, shelf, dscheck):
        exit_code, out, err = dscheck("explain", code)
        assert (exit_code, out) == (2, "")
        assert message in err

    def test_real_pages_have_a_title_with_their_code(self):
        for code, text in explain_module.pages().items():
            assert text.startswith(f"# {code} · ")


class TestFormat:
    def test_in_place(self, here, dscheck):
        file = here / "x.dsc"
        file.write_text(UGLY)
        code, out, err = dscheck("format", file)
        assert (code, out) == (0, "")
        assert "x.dsc changed" in err
        assert "var x: 0..1 = 0" in file.read_text()
        assert dscheck("format", file) == (0, "", "")
        assert dscheck("format", "--check", file)[0] == 0

    @pytest.mark.parametrize("option", ["--check", "--diff"])
    def test_changes_nothing(self, option, here, dscheck):
        (here / "x.dsc").write_text(UGLY)
        code, out, _ = dscheck("format", option, "x.dsc")
        assert code == 1
        assert (here / "x.dsc").read_text() == UGLY
        assert ("-const N=3" in out) == (option == "--diff")
        assert "x.dsc" in out

    def test_a_folder(self, here, dscheck):
        (here / "a").mkdir()
        (here / "a" / "x.dsc").write_text(UGLY)
        (here / "a" / "y.txt").write_text(UGLY)
        assert dscheck("format", "a")[0] == 0
        assert (here / "a" / "y.txt").read_text() == UGLY != (here / "a" / "x.dsc").read_text()

    def test_standard_input(self, here, dscheck, monkeypatch):
        monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(UGLY.encode())))
        code, out, _ = dscheck("format", "-")
        assert code == 0
        assert "const N = 3" in out

    def test_a_spec_with_an_error_is_left_alone(self, here, dscheck):
        (here / "bad.dsc").write_text("protocol X\nconst = \n")
        (here / "good.dsc").write_text(UGLY)
        code, _, err = dscheck("format", "bad.dsc", "good.dsc")
        assert code == 2
        assert "error[DS01" in err
        assert (here / "bad.dsc").read_text() == "protocol X\nconst = \n"
        assert (here / "good.dsc").read_text() != UGLY

    def test_a_file_that_cannot_be_read(self, here, dscheck):
        code, _, err = dscheck("format", "nosuch.dsc")
        assert code == 2
        assert "cannot read nosuch.dsc" in err


class TestShow:
    @pytest.mark.parametrize(
        ("option", "function"),
        [
            ("--syntax", "show_syntax"),
            ("--ir", "show_ir"),
            ("--python", "show_generated"),
            ("--c", "show_generated"),
            (None, "show_ir"),
        ],
    )
    def test_each_stage(self, option, function, dscheck, monkeypatch):
        calls = []
        monkeypatch.setattr(f"dscheck.cli.show.{function}", lambda *arguments: calls.append(arguments) or "shown")
        arguments = [option] if option else []
        assert dscheck("show", "x.dsc", "--set", "N=3", "--check", "two", *arguments) == (0, "shown\n", "")
        assert str(calls[0][0]) == "x.dsc"
        if function != "show_syntax":
            assert (calls[0][1].constants, calls[0][1].checks) == ({"N": "3"}, ("two",))
        assert calls[0][2:] == {"--python": ("reference",), "--c": ("native",)}.get(option, ())

    def test_check_may_follow_the_file(self, dscheck, monkeypatch):
        monkeypatch.setattr("dscheck.cli.show.show_ir", lambda path, options: f"{path} {options.checks}")
        assert dscheck("show", "./x.dsc::two") == (0, "x.dsc ('two',)\n", "")
        assert dscheck("show", "x.dsc::two", "--check", "three")[0] == 2

    def test_a_spec_that_cannot_be_compiled(self, dscheck, monkeypatch):
        def refuses(path, options, engine):
            raise Refused("`queue` cannot be packed")

        monkeypatch.setattr("dscheck.cli.show.show_generated", refuses)
        code, out, err = dscheck("show", "x.dsc", "--c")
        assert (code, out) == (2, "")
        assert "cannot compile x.dsc to bytecode: `queue` cannot be packed" in err

    def test_errors(self, dscheck, monkeypatch):
        def fails(path, options):
            raise SpecError(SourceFile("x.dsc", "oops"), (Diagnostic("DS0101", "no", Span(0, 4), "here"),))

        monkeypatch.setattr("dscheck.cli.show.show_ir", fails)
        code, out, err = dscheck("show", "x.dsc")
        assert (code, out) == (2, "")
        assert "^^^^ here" in err

    def test_a_missing_file(self, dscheck, monkeypatch):
        def fails(path, options):
            raise FileNotFoundError(2, "No such file or directory")

        monkeypatch.setattr("dscheck.cli.show.show_ir", fails)
        assert dscheck("show", "x.dsc")[0] == 2


def test_doctor_names_every_dependency(dscheck):
    project = tomllib.loads((Path(__file__).parents[2] / "pyproject.toml").read_text("utf-8"))["project"]
    required = {re.split(r"[<>=;]", dependency)[0] for dependency in project["dependencies"]}
    _, out, _ = dscheck("doctor")
    assert required <= {line.split()[0] for line in out.splitlines()}


def test_doctor_imports_no_library(dscheck):
    code, out, _ = dscheck("doctor")
    assert code == 0
    machine = ("dscheck", "python", "platform", "cores", "memory", "huge pages", "compiler", "cache", "native code")
    for name in (*machine, "search", "lark", "z3-solver"):
        assert any(line.startswith(f"{name} ") for line in out.splitlines())
    program = "import sys\nfrom dscheck.cli.commands import run\nrun(['doctor'])\nprint(*sys.modules, file=sys.stderr)"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
    assert not {"lark", "z3", "numpy", "networkx", "rich"} & set(done.stderr.split())


def test_doctor_reports_the_compiler_and_the_cache_folder(dscheck, tmp_path, monkeypatch):
    compiler = tmp_path / "own-cc"
    compiler.write_text("#!/bin/sh\necho own 1.2\n")
    compiler.chmod(0o755)
    monkeypatch.setenv("CC", str(compiler))
    monkeypatch.setenv("DSCHECK_CACHE", str(tmp_path / "cache"))
    lines = dscheck("doctor")[1].splitlines()
    assert f"compiler      {compiler}: own 1.2" in lines
    assert f"native code   {tmp_path}/cache/native, 0.0 MB" in lines
    monkeypatch.setenv("CC", "no-such-cc")
    (tmp_path / "shared" / "native").mkdir(parents=True)
    (tmp_path / "shared" / "native").chmod(0o777)
    monkeypatch.setenv("DSCHECK_CACHE", str(tmp_path / "shared"))
    lines = dscheck("doctor")[1].splitlines()
    assert "compiler      $CC is `no-such-cc`, but no such program is in $PATH" in lines
    assert any(line.startswith("native code   ") and "others may write to it" in line for line in lines)


@pytest.mark.parametrize(
    "command",
    [["check"], ["schedule"], ["simulate"], ["generate"], ["show"], ["format"], ["verify", "run.jsonl", "--spec"]],
    ids=lambda command: command[0],
)
def test_a_spec_that_is_not_utf_8_is_not_an_internal_error(command, dscheck, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "run.jsonl").write_text('{"node": "a", "action": "go"}\n')
    (tmp_path / "x.dsc").write_bytes("protocol Caf\xe9\n".encode("latin-1"))
    code, out, err = dscheck(*command, "x.dsc")
    assert code == 2
    assert "x.dsc" in out + err


def test_a_spec_from_windows_is_read_but_its_characters_are_never_rewritten(dscheck, tmp_path):
    text = "protocol  Empty  # Köln\n"
    for encoding, code in (("utf-16", 0), ("cp1252", 2)):
        path = tmp_path / f"{encoding}.dsc"
        path.write_bytes(text.encode(encoding))
        assert dscheck("format", "--check", str(path))[0] == 1
        assert dscheck("format", str(path))[0] == code
        assert "Köln" in path.read_text("cp1252" if code else "utf-8")
