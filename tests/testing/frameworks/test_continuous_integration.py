"""The pre-commit hooks and the GitHub action, run from their own definition files."""

import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.second_tier

yaml = pytest.importorskip(
    "yaml", reason="the files of the hooks and of the action are YAML: dscheck[docs] brings a reader"
)

ROOT = Path(__file__).resolve().parents[3]
HOOKS = {hook["id"]: hook for hook in yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text("utf-8"))}
ACTION = yaml.safe_load((ROOT / "action.yml").read_text("utf-8"))
GOOD = """\
protocol Good "nothing happens"

process A:
    var x: bool = false

    action go when not x:
        x = true

final: A.x

check fine: expect holds
"""
BAD = GOOD.replace("final: A.x\n", "final: A.x\ninvariant never: not A.x\n")


@pytest.fixture
def folder(tmp_path):
    """A folder with specs, where `dscheck` is a command."""
    (tmp_path / "bin").mkdir()
    command = tmp_path / "bin" / "dscheck"
    command.write_text(f'#!/bin/sh\nexec {shlex.quote(sys.executable)} -m dscheck "$@"\n')
    command.chmod(0o755)
    (tmp_path / "good.dsc").write_text(GOOD)
    (tmp_path / "bad spec.dsc").write_text(BAD)
    return tmp_path


def environment(folder, **more):
    path = f"{folder / 'bin'}:{os.environ['PATH']}"
    return {**os.environ, "PATH": path, "PYTHONPATH": str(ROOT), "NO_COLOR": "1", **more}


def hook(name, folder, *files):
    """Run a hook as pre-commit does: its entry, and the files that changed."""
    command = [*shlex.split(HOOKS[name]["entry"]), *files]
    return subprocess.run(
        command, cwd=folder, env=environment(folder), capture_output=True, text=True, check=False
    )  # fmt: skip


def test_check_hook_runs(folder):
    assert hook("dscheck-check", folder, "good.dsc").returncode == 0
    wrong = hook("dscheck-check", folder, "good.dsc", "bad spec.dsc")
    assert wrong.returncode == 1
    assert "never" in wrong.stdout


def test_format_hook_runs(folder):
    (folder / "good.dsc").write_text(
        GOOD.replace("    var", "  var").replace("    action", "  action").replace(" = true", "=true")
    )
    assert hook("dscheck-format", folder, "good.dsc").returncode == 0
    assert (folder / "good.dsc").read_text() == GOOD


def test_hooks_match_spec_files_and_name_existing_commands():
    assert set(HOOKS) == {"dscheck-check", "dscheck-format"}
    for definition in HOOKS.values():
        assert definition["language"] == "python"
        assert definition["files"] == r"\.dsc$"


def step(name):
    (found,) = [step for step in ACTION["runs"]["steps"] if step.get("id") == name]
    return found


def act(folder, paths, arguments=""):
    """Run the step of the action that checks, as a runner does."""
    bash = shutil.which("bash")
    if bash is None:
        pytest.skip("the action is a script of bash")
    temporary = folder / "runner"
    temporary.mkdir(exist_ok=True)
    (temporary / "output").write_text("")
    given = environment(
        folder, DSCHECK_PATHS=paths, DSCHECK_ARGUMENTS=arguments, RUNNER_TEMP=str(temporary),
        GITHUB_OUTPUT=str(temporary / "output"), DSCHECK_COMMAND=str(folder / "bin" / "dscheck"),
    )  # fmt: skip
    command = [bash, "--noprofile", "--norc", "-eo", "pipefail", "-c", step("check")["run"]]
    done = subprocess.run(command, cwd=folder, env=given, capture_output=True, text=True, check=False)
    return done, (temporary / "output").read_text()


def test_the_action_annotates_failures_at_their_line(folder):
    done, output = act(folder, "good.dsc\nbad spec.dsc\n")
    assert done.returncode == 1, done.stderr
    assert "::error file=bad spec.dsc,line=" in done.stdout
    assert "    why   " in done.stdout  # the log has the run too
    assert Path(output.strip().removeprefix("report=")).is_file()


def test_the_action_passes_when_all_expectations_are_met(folder):
    done, _ = act(folder, "good.dsc", "--timeout 60 --check fine")
    assert done.returncode == 0, done.stderr
    assert "::error" not in done.stdout


def test_the_action_takes_arguments_in_several_lines(folder):
    done, output = act(folder, "\n  \ngood.dsc\n", "--timeout 60\n\n--max-states 1\n  --check\tfine\n")
    assert done.returncode == 3, done.stderr
    assert output


def test_the_action_leaves_the_environment_of_the_job_alone():
    assert step("python")["with"]["update-environment"] is False
    assert "GITHUB_ENV" not in str(ACTION)


# Stands in for `python -I -m venv DIR` and for the new environment's pip.
STAND_IN_PYTHON = """#!/bin/sh
[ "$3" = venv ] || exit 0
mkdir "$4/bin"
cp "$0" "$4/bin/python"
printf '#!/bin/sh\\necho "$1|$LD_LIBRARY_PATH"\\n' > "$4/bin/dscheck"
chmod +x "$4/bin/dscheck"
"""


def test_the_action_puts_only_dscheck_on_the_path(folder):
    python = folder / "bin" / "python-for-dscheck"
    python.write_text(STAND_IN_PYTHON)
    python.chmod(0o755)
    temporary = folder / "it's $temporary"
    temporary.mkdir()
    given = environment(
        folder, DSCHECK_PYTHON=str(python), RUNNER_TEMP=str(temporary), RUNNER_OS="Linux", GITHUB_ACTION_PATH=str(ROOT),
        GITHUB_OUTPUT=str(folder / "output"), GITHUB_PATH=str(folder / "path"),
    )  # fmt: skip
    subprocess.run(["bash", "-eo", "pipefail", "-c", step("install")["run"]], env=given, check=True)
    (added,) = (folder / "path").read_text().splitlines()
    assert [file.name for file in Path(added).iterdir()] == ["dscheck"]
    later = {"PATH": f"{added}:{os.environ['PATH']}"}
    done = subprocess.run(["bash", "-c", "dscheck 'a b'"], env=later, capture_output=True, text=True, check=True)
    assert done.stdout == f"a b|{folder}/bin/../lib\n"


def test_an_invalid_option_does_not_show_the_previous_report(folder):
    act(folder, "good.dsc")
    done, output = act(folder, "good.dsc", "--max-states none")
    assert done.returncode == 2
    assert output == ""


def test_inputs_reach_the_script_as_variables_only():
    """Interpolating pull request text into the script would allow command injection."""
    for action_step in ACTION["runs"]["steps"]:
        assert "${{" not in action_step.get("run", "")
    assert set(step("check")["env"]) >= {"DSCHECK_PATHS", "DSCHECK_ARGUMENTS"}
    assert '"$GITHUB_ACTION_PATH"' in step("install")["run"]
