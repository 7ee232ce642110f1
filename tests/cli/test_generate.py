"""`dscheck generate`: the generated file and the error messages."""

import sys
from pathlib import Path

import pytest

from dscheck.cli.commands import run
from dscheck.host.terminal import dscheck_command

pytestmark = pytest.mark.second_tier

SPECS = Path(__file__).resolve().parents[2] / "specs"
LOCK = str(SPECS / "centralized_lock.dsc")


def written(capsys, *arguments):
    assert run(["generate", *arguments]) == 0
    return capsys.readouterr().out


def test_generated_file_is_python_and_contains_the_runs(capsys):
    text = written(capsys, LOCK, "--check", "two", "--left-out", "tell")
    found: dict = {"__file__": "/tmp/test_lock.py"}
    exec(compile(text, "test_lock.py", "exec"), found)
    assert found["RUNS"]["on_release"][:2] == ["Client[0] request", "Server on Request from Client[0]"]
    assert 'check="two"' in text
    assert max(map(len, text.splitlines())) <= 120


def test_the_file_records_the_generating_command(tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "lock.dsc").write_text(Path(LOCK).read_text())
    (tmp_path / "tests").mkdir()
    command = [
        "lock.dsc",
        "--cover",
        "transitions",
        "--set",
        "N=2",
        "--settled",
        "--left-out",
        "tell",
        "-o",
        "tests/test_x.py",
    ]
    assert run(["generate", *command]) == 0
    assert capsys.readouterr().err.startswith("4 runs for 12 transitions")
    text = (tmp_path / "tests" / "test_x.py").read_text()
    assert f"    dscheck generate {' '.join(command)}\n" in text
    assert 'SPEC = Path(__file__).parent / "../lock.dsc"' in text
    assert 'settings={"N": "2"}' in text
    assert 'spontaneous=["on Request"' in text
    assert 'left_out=["tell"]' in text


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        (["nowhere.dsc"], "cannot read nowhere.dsc: no such file"),
        ([LOCK, "--check", "tow"], "there is no check named tow"),
        ([LOCK, "--set", "N=99"], "N"),
        ([LOCK, "--left-out", "tel"], "there is no step `tel`"),
        ([LOCK, "--cover", "transitions", "--max-states", "20"], "has more than 20 states"),
        ([LOCK, "--cover", "everything"], "everything"),
    ],
)
def test_generation_errors_are_reported(capsys, arguments, expected):
    assert run(["generate", *arguments]) == 2
    error = capsys.readouterr().err
    assert expected in error
    assert "Traceback" not in error


PAIR = """protocol Pair
message Ping
process Left:
    var x: 0..2 = 0
    action tick when x == 0:
        x = 1
        send Ping to Right
    action on_ping when x == 0:
        x = 2
process Right:
    var y: 0..2 = 0
    action tick when y == 0:
        y = 1
    on Ping when y == 0:
        y = 2
    on Ping when y == 1:
        y = 0
"""
BEAT = """protocol Beat
process Node:
    var awake: bool = false
    timer beat
    on start:
        start beat
    on timeout beat:
        start beat
    action wake when not awake:
        awake = true
"""


@pytest.fixture
def generated(tmp_path, monkeypatch, capsys):
    """Generate tests from the text of a spec, and return the globals of the test file."""
    monkeypatch.chdir(tmp_path)

    def generate(text, *arguments, name="spec.dsc"):
        Path(name).write_text(text)
        found = {"__file__": str(tmp_path / "test_spec.py")}
        exec(compile(written(capsys, name, *arguments), "test_spec.py", "exec"), found)
        return found

    return generate


def test_equally_named_steps_are_covered_separately(generated):
    runs = list(generated(PAIR)["RUNS"].values())
    assert {"Left tick", "Right tick", "Left on_ping"} <= {step for steps in runs for step in steps}
    assert {"Right tick" in steps for steps in runs if steps[-1].startswith("Right on Ping")} == {True, False}


def test_cases_with_the_same_name_are_all_kept(generated):
    text = PAIR.replace("    on Ping when y == 1:\n        y = 0\n", "")
    steps = {step for steps in generated(text)["RUNS"].values() for step in steps}
    assert {"Left on_ping", "Right on Ping from Left"} <= steps


def test_a_spec_that_never_settles_is_an_error(generated, capsys):
    assert list(generated(BEAT, "--settled", "--left-out", "timeout beat")["RUNS"].values()) == [["Node wake"]]
    assert run(["generate", "spec.dsc", "--settled", "-o", "test_spec.py"]) == 2
    assert "never end after `on start`" in capsys.readouterr().err
    assert not Path("test_spec.py").exists()
    Path("spec.dsc").write_text(BEAT.replace("on start:", "action begin:"))
    assert run(["generate", "spec.dsc", "--settled"]) == 3
    assert "never end after `begin`" in capsys.readouterr().err


@pytest.mark.skipif(sys.platform == "win32", reason="Windows forbids these names")
@pytest.mark.parametrize("name", [r"C:\Users\a.dsc", 'a"; raise SystemExit; ".dsc', 'a"""\\.dsc', "a\nb{0}.dsc"])
def test_the_path_of_the_spec_stays_text(generated, name):
    found = generated(PAIR, name=name)
    assert found["SPEC"].name == name
    assert dscheck_command("generate", [name]) in found["__doc__"]


class Pair:
    """An implementation of `PAIR` that shows only `Left.x`. Unless it is settled, deliveries are driven."""

    def __init__(self, *, settled):
        self.x = 0
        if not settled:
            self.on_Ping = lambda *_, **__: None

    def tick(self, process):
        if process == "Left":
            self.x = 1

    tock = tick

    def on_ping(self, _):
        self.x = 2

    def observe(self):
        return {"Left.x": self.x}


@pytest.mark.parametrize("arguments", [(), ("--settled",)])
@pytest.mark.parametrize(("old", "new"), [("tick when x", "tock when x"), ("tick when x == 0", "tick when x == 2 - 1")])
def test_a_case_fails_when_the_spec_no_longer_has_its_step(generated, arguments, old, new):
    found = generated(PAIR, *arguments)
    steps = next(steps for steps in found["RUNS"].values() if "Left tick" in steps)
    found["test_run"](Pair(settled=bool(arguments)), steps)
    Path("spec.dsc").write_text(PAIR.replace(old, new))
    with pytest.raises((AssertionError, pytest.skip.Exception)) as raised:
        found["test_run"](Pair(settled=bool(arguments)), steps)
    assert isinstance(raised.value, AssertionError)
    assert "no run of Pair takes `Left tick`" in str(raised.value)


@pytest.mark.parametrize(("start", "is_noted"), [("= 0", False), ("in 0..1", True)])
def test_several_initial_states_are_noted(tmp_path, capsys, start, is_noted):
    spec = tmp_path / "flip.dsc"
    spec.write_text(f"protocol Flip\nprocess A:\n    var x: 0..1 {start}\n    action flip:\n        x = 1 - x\n")
    assert run(["generate", str(spec), "--cover", "transitions"]) == 0
    assert ("several initial states" in capsys.readouterr().err) == is_noted
