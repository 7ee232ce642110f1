"""Each walk of the manual is executed from top to bottom in its own folder, and its output must match.

`console` blocks are run and compared, `diff` blocks edit the file named in the preceding comment, and blocks after
`<!-- file: NAME -->` are written to that file. In the output, a line `...` stands for any number of lines.
"""

import os
import re
import shlex
import subprocess
import sys

import pytest

from tests.support.fixtures.manual import MANUAL, ROOT, WALK, abridged

pytestmark = pytest.mark.second_tier

WALKS = {
    f"{page.stem}-{number}": walk
    for page in MANUAL
    for number, walk in enumerate(WALK.findall(page.read_text("utf-8")))
}
SLOW = {"course-0"}
STEP = re.compile(
    r"(?:^<!-- (?P<what>file|edit): (?P<name>\S+) -->\n)?^```(?P<kind>\w+)\n(?P<text>.*?)^```$",
    re.DOTALL | re.MULTILINE,
)
SECONDS = re.compile(r"\d+\.\d+ ?s\b|\b\d+ seconds?\b")
PROGRAMS = {
    "dscheck": [sys.executable, "-m", "dscheck"],
    "pytest": [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "-p", "no:xdist"],
    "pygmentize": [sys.executable, "-m", "pygments"],
}  # fmt: skip


def typed(command, folder):
    """Return the terminal output of a command."""
    words = shlex.split(command)
    if words[0] == "cp":  # from the repository
        (folder / words[2]).parent.mkdir(parents=True, exist_ok=True)
        (folder / words[2]).write_bytes((ROOT / words[1]).read_bytes())
        return ""
    path = f"{ROOT}{os.pathsep}{os.environ.get('PYTHONPATH', '')}"
    run = subprocess.run(
        [*PROGRAMS[words[0]], *words[1:]], cwd=folder, capture_output=True, text=True, encoding="utf-8", check=False,
        env={**os.environ, "NO_COLOR": "1", "PYTHONPATH": path, "COLUMNS": "80"},
    )  # fmt: skip
    return run.stdout + run.stderr


def compared(text):
    """Remove the parts of an output that vary between runs."""
    text = re.sub(r"\[100%\]", "[100%]", SECONDS.sub("… s", text))
    return "\n".join(line.rstrip() for line in text.strip().splitlines())


@pytest.mark.parametrize(
    ("shown", "matches"),
    [("a\nb\nc", True), ("a\n...", True), ("...\nb\n  ...", True), ("a\nb", False), ("...\nc\n...\na", False)],
)
def test_ellipsis_omits_whole_lines(shown, matches):
    assert (abridged("a\nb\nc", shown) == shown) is matches


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=(pytest.mark.slow, pytest.mark.in_ci) if name in SLOW else ()) for name in WALKS]
)
def test_tutorial_page_runs_with_the_documented_output(name, tmp_path):
    steps = list(STEP.finditer(WALKS[name]))
    assert steps
    for step in steps:
        if step["kind"] == "console":
            for part in re.split(r"^\$ ", step["text"], flags=re.MULTILINE)[1:]:
                command, _, expected = part.partition("\n")
                shown = compared(expected)
                assert abridged(compared(typed(command, tmp_path)), shown) == shown, command
        elif step["kind"] == "diff":
            path = tmp_path / step["name"]
            old = "".join(f"{line[1:]}\n" for line in step["text"].splitlines() if line[:1] in "- ")
            new = "".join(f"{line[1:]}\n" for line in step["text"].splitlines() if line[:1] in "+ ")
            text = path.read_text("utf-8")
            assert text.count(old) == 1, old
            path.write_text(text.replace(old, new), "utf-8")
        else:
            assert step["what"] == "file", f"a block of {step['kind']} is neither typed nor written nor an edit"
            path = tmp_path / step["name"]
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(step["text"], "utf-8")
