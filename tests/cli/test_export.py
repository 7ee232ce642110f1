"""`dscheck export` and `dscheck check --cross-check tlc`."""

import json
import tempfile
import zipfile
from pathlib import Path

import pytest

from dscheck.model_checking.tla.tlc import Output, Tlc
from tests.support.oracles.tlc import needs_tlc

pytestmark = pytest.mark.second_tier

SPEC = """protocol Count
const LIMIT = 2
process Node:
    var x: 0..LIMIT = 0
    action raise when x < LIMIT:
        x += 1
invariant low: Node.x < 2
bound few: fired(raise) <= LIMIT
final: true
check sweep: LIMIT in 2..3 expect violates low
check small: LIMIT = 1 expect holds
"""
CROSS_CHECK = ("check", "count.dsc", "--check", "small", "--reduce", "none", "--cross-check", "tlc")


@pytest.fixture(autouse=True)
def spec(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    Path("count.dsc").write_text(SPEC, "utf-8")


def test_export_writes_two_files_per_check(dscheck):
    code, out, err = dscheck("export", "count.dsc", "--to", "tla", "--check", "sweep", "-o", "out/tla")
    assert code == 0
    assert [Path(line).name for line in out.splitlines()] == ["Count_sweep_LIMIT_2.tla", "Count_sweep_LIMIT_3.tla"]
    assert "LIMIT = 3" in Path("out/tla/Count_sweep_LIMIT_3.cfg").read_text("ascii")
    assert err == "count.dsc:8: not exported: `bound few`\n"


def test_an_infinite_state_space_is_reported(dscheck):
    flood = "protocol Flood\nmessage M\nprocess A:\n    action a:\n        send M to A\n    on M:\n        pass\n"
    Path("flood.dsc").write_text(flood, "utf-8")
    _, out, err = dscheck("export", "flood.dsc", "--to", "tla", "-o", ".")
    assert "infinite" in err
    assert "infinite" in Path(out.strip()).read_text("ascii")


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (("count.dsc", "--check", "smal", "-o", "out"), "did you mean `small`?"),
        (("count.dsc", "--set", "LIMT=1", "-o", "out"), "LIMIT"),
        (("count.dsc", "-o", "count.dsc/out"), "cannot write"),
        (("missing.dsc", "-o", "out"), "missing.dsc"),
    ],
)
def test_invalid_export(dscheck, arguments, message):
    code, _, err = dscheck("export", "--to", "tla", *arguments)
    assert code == 2
    assert message in err
    assert not Path("out").exists()


@pytest.mark.parametrize(
    ("jar", "remedy"), [("", "download tla2tools.jar"), ("count.dsc", "not a jar file"), ("tlc.jar", "install Java")]
)
def test_missing_tools(dscheck, monkeypatch, jar, remedy):
    with zipfile.ZipFile("tlc.jar", "w") as archive:
        archive.writestr("tlc2/TLC.class", "")
    for name, value in {"TLA2TOOLS_JAR": jar, "PATH": "", "JAVA_HOME": ""}.items():
        monkeypatch.setenv(name, value)
    code, out, err = dscheck(*CROSS_CHECK)
    assert (code, out) == (2, "")
    assert remedy in err


@needs_tlc
def test_agreement_is_shown_per_property(dscheck):
    code, out, _ = dscheck(*CROSS_CHECK)
    assert code == 0
    assert "TLC agrees: low (holds)" in out
    assert "TLC agrees: number of states (2)" in out
    assert "not cross-checked: few" in out
    assert not list(Path().glob("dscheck-*"))


@needs_tlc
def test_a_disagreement_keeps_both_outputs(dscheck, monkeypatch):
    monkeypatch.setattr(
        "dscheck.model_checking.tla.expressions._ordered", lambda _sign, left, right, _type: f"{left} > {right}"
    )
    code, out, _ = dscheck(*CROSS_CHECK)
    assert code == 4
    assert "TLC DISAGREES: low (dscheck: holds; TLC: violated in 0 steps)" in out
    (directory,) = Path().glob("dscheck-cross-check-*")
    assert "violated low" in (directory / "Safety.out").read_text("utf-8")
    assert json.loads((directory / "dscheck.json").read_text("utf-8"))["files"][0]["checks"][0]["outcome"] == "holds"


@pytest.mark.parametrize(
    ("ending", "expected"),
    [(Output("", timed_out=True), 3), (Output("java.lang.OutOfMemoryError"), 3), (Output(""), 4), (None, 130)],
)
def test_an_unfinished_cross_check_is_not_a_pass(dscheck, monkeypatch, ending, expected):
    def run(*_arguments, **_options):
        if ending is None:
            raise KeyboardInterrupt
        return ending

    monkeypatch.setattr(Tlc, "find", lambda: Tlc("java", Path("tlc.jar")))
    monkeypatch.setattr(Tlc, "run", run)
    code, out, _ = dscheck(*CROSS_CHECK)
    assert code == expected
    assert "TLC did not confirm it" in out
