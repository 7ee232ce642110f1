"""Verify the traces of the tests with an earlier commit and with the working tree, and list the differences.

    python scripts/compare_verdicts.py COMMIT [PYTEST_ARGUMENT ...]

The tests run once to save their inputs. Each changed exit code and each lost JSON key is then listed with its test and
the folder of its input. The exit code is 1 if an input newly passes or a key is lost. COMMIT is 0.2.0 or later.
"""

import argparse
import json
import os
import subprocess
import sys
from ast import literal_eval
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[1]
TESTS = ("tests/traces", "tests/cli", "tests/api", "tests/testing/frameworks", "tests/compatibility")
TIMEOUT_SECONDS = 20
REPLAY = "--replay"  # the first argument of the process that imports one of the two versions

Results = dict[str, dict[str, Any]]  # the exit code and the JSON keys, by the name of an input


def main() -> int:
    """Save the inputs, verify them with both versions, and compare."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("commit")
    parser.add_argument("--folder", type=Path, default=ROOT / "build" / "verdicts", help="where the inputs are kept")
    parser.add_argument("--reuse", action="store_true", help="use the saved inputs without running the tests")
    arguments, for_pytest = parser.parse_known_args()
    folder = arguments.folder.resolve()
    inputs = folder / "inputs"
    earlier = checked_out(arguments.commit, folder)
    if not arguments.reuse:
        plugin = ["-p", "tests.support.fixtures.trace_inputs", f"--save-inputs={inputs}"]
        pytest = [
            sys.executable,
            "-m",
            "pytest",
            "-q",
            "--tb=no",
            "-m",
            "not slow",
            "-o",
            f"testpaths={' '.join(TESTS)}",
        ]
        # A trace may name its spec by an absolute path, and pytest deletes its own folders after three further runs.
        subprocess.run([*pytest, *plugin, f"--basetemp={folder / 'temporary'}", *for_pytest], cwd=ROOT, check=False)
    if not any(inputs.glob("*/call.json")):
        parser.error(f"there is no input in {inputs}; select tests that verify traces, without --reuse")
    current = folder / "working-tree.json"
    current.unlink(missing_ok=True)
    before = results_of(earlier, inputs, earlier.with_suffix(".results.json"))
    return compare(before, results_of(ROOT, inputs, current), inputs)


def checked_out(commit: str, folder: Path) -> Path:
    """Return a folder with the package of a commit."""
    found = subprocess.run(
        ["git", "rev-parse", "--short", commit], cwd=ROOT, capture_output=True, text=True, check=False
    )
    if found.returncode:
        sys.exit(f"error: {commit} is not a commit of this repository")
    tree = folder / found.stdout.strip()
    if not tree.exists():
        archive = subprocess.check_output(["git", "archive", commit, "dscheck", "specs"], cwd=ROOT)
        tree.mkdir(parents=True)
        subprocess.run(["tar", "-x", "-C", tree], input=archive, check=True)
    return tree


def results_of(tree: Path, inputs: Path, output: Path) -> Results:
    """Verify the inputs with the package in `tree`."""
    environment = {**os.environ, "PYTHONPATH": str(tree), "PYTHONHASHSEED": "0"}
    # Build the runtime first, so that compiling it does not use up the time limit of an input.
    check = [sys.executable, "-m", "dscheck", "check", "--engine", "native", "specs/peterson.dsc"]
    subprocess.run(check, cwd=tree, env=environment, check=True, stdout=subprocess.DEVNULL)
    subprocess.run([sys.executable, __file__, REPLAY, inputs, output], env=environment, check=True)
    return json.loads(output.read_text(encoding="utf-8"))


def replay(inputs: Path, output: Path) -> None:
    """Add the results that `output` lacks."""
    from dscheck.report.serialization.reports import report_as_json
    from dscheck.traces.options import VerifyOptions
    from dscheck.traces.runner.verification import verify

    results = json.loads(output.read_text(encoding="utf-8")) if output.exists() else {}
    for case in sorted(call.parent for call in inputs.glob("*/call.json") if call.parent.name not in results):
        call = call_in(case)
        try:
            os.chdir(call["folder"])
            report = verify(call["sources"], with_changes(VerifyOptions(timeout=TIMEOUT_SECONDS), call["options"]))
            keys = set(keys_in(json.loads(report_as_json(report))))
            results[case.name] = {"code": report.exit_code(), "keys": sorted(keys)}
        except Exception as error:  # noqa: BLE001 - an invalid or a newer option is a result too
            results[case.name] = {"code": type(error).__name__, "keys": []}
    output.write_text(json.dumps(results), encoding="utf-8")


def call_in(case: Path) -> dict[str, Any]:
    """Return the test, the working directory, the sources and the options of a saved input."""
    text = (case / "call.json").read_text(encoding="utf-8")
    return json.loads(text.replace("<case>", (case / "files").as_posix()).replace("<root>", ROOT.as_posix()))


def with_changes(options: Any, changes: dict[str, Any]) -> Any:
    """Set fields from their Python literals, or from nested changes."""
    for name, change in changes.items():
        value = with_changes(getattr(options, name), change) if isinstance(change, dict) else literal_eval(change)
        options = replace(options, **{name: value})
    return options


def keys_in(value: Any, path: str = "") -> Iterator[str]:
    """Yield the path of each key of a JSON value. The elements of a list share a path, unless they are checks."""
    if isinstance(value, list):
        for element in value:
            name = element["name"] if path == ".checks" else ""
            yield from keys_in(element, f"{path}[{name}]")
    elif isinstance(value, dict):
        for key, inner in value.items():
            yield f"{path}.{key}"
            yield from keys_in(inner, f"{path}.{key}")


def compare(before: Results, after: Results, inputs: Path) -> int:
    """Print the inputs by their difference, and return the exit code."""
    differences: dict[str, list[str]] = defaultdict(list)
    for name, new in after.items():
        old = before[name]
        if old["code"] != new["code"]:
            label = "NEWLY PASSES" if new["code"] == 0 else "changed"
            differences[f"{label}: exit {old['code']} -> {new['code']}"].append(name)
            continue  # Another verdict has other details.
        lost = set(old["keys"]) - set(new["keys"])
        objects = {key.rpartition(".")[0] for key in new["keys"]} | set(new["keys"])
        for key in lost:
            if key.rpartition(".")[0] in objects:
                differences[f"LOST KEY: {key}"].append(name)
    for difference, names in sorted(differences.items()):
        print(difference)
        for test, name in sorted((call_in(inputs / name)["test"], name) for name in names):
            print(f"  {name}  {test[:160]}")
    print(f"{len(set().union(*differences.values())):,} of {len(after):,} inputs in {inputs} differ")
    return int(any(not difference.startswith("changed") for difference in differences))


if __name__ == "__main__":
    if sys.argv[1:2] == [REPLAY]:
        replay(Path(sys.argv[2]), Path(sys.argv[3]))
    else:
        sys.exit(main())
