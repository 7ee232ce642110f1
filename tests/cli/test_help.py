"""Every option is documented, and every example in `--help` runs."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import click
import pytest

from dscheck.cli import commands
from tests.support.lock_spec import repair

ROOT = Path(__file__).resolve().parents[2]
COMMANDS = {name: commands.dscheck.get_command(None, name) for name in commands.COMMANDS}
EXAMPLES = [
    example
    for command in COMMANDS.values()
    for example in re.findall(r"^ *(dscheck .*)$", command.help.partition("\n\n")[0], re.MULTILINE)
]
# Commands that create the files which a command's examples read.
SETUP = {
    "compare": [f"check specs/mutex.dsc --format json -o {name}.json" for name in ("old", "new", "main")],
    "convert": ["check specs/mutex.dsc -v --format itf -o run.itf.json"],
    "report": ["check specs/mutex.dsc -v --format json -o saved.json"],
    "resume": ["check specs/mutex.dsc --checkpoint saved --max-depth 2"],
}


@pytest.mark.parametrize("name", COMMANDS)
def test_options_have_help_text_and_list_their_values(name):
    command = COMMANDS[name]
    for option in command.params:
        if isinstance(option, click.Option) and not option.hidden:
            assert re.match(r"[A-Z]\S* .*\.", option.help), option.name
            entry = " ".join(option.get_help_record(click.Context(command)))
            assert all(choice in entry for choice in getattr(option.type, "choices", ())), option.name


@pytest.mark.slow
@pytest.mark.parametrize("example", EXAMPLES)
def test_example_runs(example, lock_spec, monkeypatch):
    name = example.split()[1]
    repair(lock_spec)
    for directory in ("specs", "traces"):
        shutil.copytree(ROOT / directory, directory, dirs_exist_ok=True)
    Path("server.log").write_text("server start\nclient request\n")
    for setup in SETUP.get(name, ()):
        commands.run(setup.split())
    if name == "new":
        lock_spec.unlink()
    if name == "lsp":
        pytest.importorskip("pygls")
    if name == "explore" and "--text" not in example:
        # The server would run until Ctrl-C.
        monkeypatch.setattr("dscheck.cli.explore.ExplorerServer.serve_forever", lambda _server: None)
        assert commands.run([*example.split()[1:], "--no-browser"]) == 0
        return
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    result = subprocess.run(["sh", "-c", example], input="", capture_output=True, text=True, timeout=300, check=False)
    rejects_a_trace = result.returncode == 1 and "REJECTED" in result.stdout
    assert result.returncode == 0 or rejects_a_trace, result.stdout + result.stderr
