"""Verify the same inputs with an earlier commit and with the working tree, and list the differences.

    python scripts/compare_verdicts.py COMMIT [--exact] [--commands FOLDER] [--sample N] [PYTEST_ARGUMENT ...]

The tests run once to save their inputs. Each changed exit code and each lost JSON key is then listed with its test and
the folder of its input. The exit code is 1 if a key is lost, or if an input is newly accepted, refused, rejected or
unknown and `changed_verdicts.tsv` gives no reason. With --exact it is 1 if any report differs. Equal inputs are
verified once, and the results of committed code are kept. COMMIT is 0.2.0 or later.
"""

import argparse
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from ast import literal_eval
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import fields, replace
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parents[1]
TESTS = (
    "tests/traces",
    "tests/verification",
    "tests/cli",
    "tests/api",
    "tests/testing/frameworks",
    "tests/compatibility",
)
REASONS = ROOT / "scripts" / "changed_verdicts.tsv"
OUTCOMES = {0: "PASSES", 1: "REJECTED", 3: "UNKNOWN"}  # by exit code. Any other code, or an exception, is a refusal.
TIMEOUT_SECONDS = 20
REPLAY = "--replay"  # the first argument of the process that imports one of the two versions

# Stands in for `dscheck` in a shell command. It saves each call of `verify` in $CALLS, and runs the other subcommands.
SAVING_FUNCTION = r"""
dscheck() {
    if [ "$1" != verify ]; then "$PYTHON" -m dscheck "$@"; return; fi
    shift
    call="$CALLS/$(ls "$CALLS" | wc -l | tr -d ' ')"
    mkdir "$call"
    printf '%s\0' "$PWD" "$@" > "$call/words"
    cat > "$call/stdin"
}
"""

Result = dict[str, Any]  # the exit code, and the JSON report without timings


class Reason(NamedTuple):
    """Why the results of some inputs change.

    Attributes:
        test: the start of the name of their test or row, in which `*` stands for any text.
        change: the old and the new code, as in `0 -> 1`, or an optional key that a report no longer has, as in
            `lost *.warnings`.
    """

    test: str
    change: str
    text: str

    def covers(self, test: str, change: str) -> bool:
        """Return whether it is the reason for a change of one input."""
        return bool(re.match(wildcard_pattern(self.test), test) and re.fullmatch(wildcard_pattern(self.change), change))


def wildcard_pattern(text: str) -> str:
    """Return a regular expression in which only `*` is special. The name of a test may have brackets."""
    return ".*".join(map(re.escape, text.split("*")))


def reasons_in(table: Path) -> list[Reason]:
    """Read the rows of a table, except comments. Exit if one lacks a column."""
    reasons = []
    for number, row in enumerate(table.read_text(encoding="utf-8").splitlines(), start=1):
        if not row.strip() or row.startswith("#"):
            continue
        cells = [cell.strip() for cell in row.split("\t")]
        if len(cells) != len(Reason._fields) or not all(cells):
            sys.exit(
                f"{table}:{number}: error: write a test, a change such as `0 -> 1` and a reason, with tabs between"
            )
        reasons.append(Reason(*cells))
    return reasons


def main() -> int:
    """Save the inputs, verify them with both versions, and compare."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("commit")
    parser.add_argument("--exact", action="store_true", help="list each path of the JSON reports that differs")
    parser.add_argument(
        "--commands",
        type=Path,
        action="append",
        default=[],
        metavar="FOLDER",
        help="also save the `dscheck verify` commands in the second column of each cases.tsv in or below FOLDER",
    )
    parser.add_argument("--sample", type=int, metavar="N", help="compare only N inputs, always the same ones")
    parser.add_argument("--only", default="", metavar="TEXT", help="compare only the inputs with TEXT in their label")
    parser.add_argument("--folder", type=Path, default=ROOT / "build" / "verdicts", help="where the inputs are kept")
    parser.add_argument("--reuse", action="store_true", help="use the saved inputs without running the tests")
    arguments, for_pytest = parser.parse_known_args()
    reasons = reasons_in(REASONS)
    folder = arguments.folder.resolve()
    inputs = folder / "inputs"
    earlier = checked_out(arguments.commit, folder)
    if not arguments.reuse:
        save_inputs_of_tests(folder, for_pytest)
    for commands in arguments.commands:
        tables = sorted(commands.resolve().rglob("cases.tsv"))
        if not tables:
            parser.error(f"there is no cases.tsv in {commands}")
        for table in tables:
            save_commands(table, folder)
    # The names are hashes, so the first ones are a random sample.
    cases = sorted(call.parent for call in inputs.glob("*/call.json"))
    cases = [case for case in cases if arguments.only in label_of(case)][: arguments.sample]
    if not cases:
        parser.error(f"there is no such input in {inputs}; select tests that verify traces, without --reuse")
    before = kept_results(arguments.commit, folder)
    add_results(earlier, cases, before)
    with tempfile.TemporaryDirectory() as scratch:
        is_committed = not git("status", "--porcelain", "dscheck")
        after = kept_results("HEAD", folder) if is_committed else Path(scratch)
        add_results(ROOT, cases, after)
        return compare(before, after, cases, reasons, is_exact=arguments.exact)


def git(*arguments: str) -> str:
    """Return the output of a Git command."""
    return subprocess.check_output(["git", *arguments], cwd=ROOT, text=True).strip()


def checked_out(commit: str, folder: Path) -> Path:
    """Return a folder with the package of a commit."""
    try:
        tree = folder / git("rev-parse", "--quiet", "--verify", "--short", commit)
    except subprocess.CalledProcessError:
        sys.exit(f"error: {commit} is not a commit of this repository")
    if not tree.exists():
        archive = subprocess.check_output(["git", "archive", commit, "dscheck", "specs"], cwd=ROOT)
        tree.mkdir(parents=True)
        subprocess.run(["tar", "-x", "-C", tree], input=archive, check=True)
    return tree


def kept_results(commit: str, folder: Path) -> Path:
    """Return the folder for the results of a commit. Commits with the same package share it."""
    return folder / "results" / git("rev-parse", "--short", f"{commit}:dscheck")


def save_inputs_of_tests(folder: Path, for_pytest: Sequence[str]) -> None:
    """Run the tests with the plugin that saves what they verify.

    Failures are ignored. Some tests that start pytest themselves fail here, since their folders are in this project.
    """
    pytest = [sys.executable, "-m", "pytest", "-q", "--tb=no", "-m", "not slow", "-o", f"testpaths={' '.join(TESTS)}"]
    plugin = ["-p", "tests.support.fixtures.trace_inputs", f"--save-inputs={folder / 'inputs'}"]
    # A trace may name its spec by an absolute path, and pytest deletes its own folders after three further runs.
    subprocess.run([*pytest, *plugin, f"--basetemp={folder / 'temporary'}", *for_pytest], cwd=ROOT, check=False)


def save_commands(table: Path, folder: Path) -> None:
    """Save the calls of `verify` in a table, whose rows begin with a name and a Bash command for its folder."""
    files = sorted(path for path in table.parent.rglob("*") if path.is_file() and path != table)
    contents = hash_of([(path.relative_to(table.parent).as_posix(), hash_of(path.read_bytes())) for path in files])
    for row in table.read_text(encoding="utf-8").splitlines():
        name, _, rest = row.partition("\t")
        command = rest.partition("\t")[0]
        calls = folder / "calls" / hash_of((contents, command))
        if "dscheck verify" not in command or calls.exists():
            continue
        may_write_files = not command.startswith("dscheck verify") or not set(command).isdisjoint(";&|>")
        copy = folder / "copies" / (calls.name if may_write_files else contents)
        if not copy.exists():
            shutil.copytree(table.parent, copy)
            subprocess.run(["chmod", "-R", "u+w", copy], check=True)
        calls.mkdir(parents=True)
        with suppress(subprocess.TimeoutExpired):
            subprocess.run(
                ["bash", "-c", SAVING_FUNCTION + command],
                cwd=copy,
                env={**os.environ, "CALLS": str(calls), "PYTHON": sys.executable},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                timeout=TIMEOUT_SECONDS,
                check=False,
            )
        if not any(calls.iterdir()):
            print(f"not saved, because its shell did not reach `dscheck verify`: {table.parent.name}/{name}")
        for call in calls.iterdir():
            directory, *words = (call / "words").read_text(encoding="utf-8").split("\0")[:-1]
            saved = {"folder": directory, "arguments": words, "stdin": str(call / "stdin")}
            case = folder / "inputs" / hash_of((directory, words, (call / "stdin").read_bytes()))
            case.mkdir(parents=True, exist_ok=True)
            text = json.dumps({"test": f"{table.parent.name}/{name}", **saved})
            (case / "call.json").write_text(text, encoding="utf-8")


def hash_of(value: object) -> str:
    """Return a short name for a value, which is the same in every process."""
    return hashlib.sha256(repr(value).encode()).hexdigest()[:12]


def add_results(tree: Path, cases: Sequence[Path], results: Path) -> None:
    """Verify the inputs that have no file in `results` yet, all in one process with the package in `tree`."""
    missing = [str(case) for case in cases if not (results / f"{case.name}.json").exists()]
    if not missing:
        return
    results.mkdir(parents=True, exist_ok=True)
    environment = {**os.environ, "PYTHONPATH": str(tree), "PYTHONHASHSEED": "0", "OPENBLAS_NUM_THREADS": "1"}
    # Build the runtime first, so that compiling it does not use up the time limit of an input.
    check = [sys.executable, "-m", "dscheck", "check", "--engine", "native", "specs/peterson.dsc"]
    subprocess.run(check, cwd=tree, env=environment, check=True, stdout=subprocess.DEVNULL)
    replay = [sys.executable, __file__, REPLAY, str(tree), str(results)]
    subprocess.run(replay, input=json.dumps(missing), text=True, env=environment, check=True)


def replay_all(cases: Sequence[Path], tree: Path, results: Path) -> None:
    """Write the result of each input to its own file, so that an interrupted comparison can resume."""
    for case in cases:
        try:
            result = replayed(call_in(case))
        except Exception as error:  # noqa: BLE001 - an invalid or a newer option is a result too
            result = {"code": type(error).__name__, "report": {"error": str(error)}}
        text = json.dumps(result).replace(tree.as_posix(), "<root>").replace(ROOT.as_posix(), "<root>")
        text = re.sub(r" at 0x[0-9a-f]+", " at 0x", text)  # The default `repr` of an object shows its address.
        unfinished = results / f"{os.getpid()}.part"
        unfinished.write_text(text, encoding="utf-8")
        unfinished.replace(results / f"{case.name}.json")


def replayed(call: dict[str, Any]) -> Result:
    """Verify one saved input."""
    from dscheck.cli import verify as command
    from dscheck.report.serialization.reports import report_as_json
    from dscheck.traces.options import VerifyOptions

    # The commit to compare with may have the older layout.
    runner = "dscheck.verification.runner" if find_spec("dscheck.verification") else "dscheck.traces.runner"
    verify = import_module(f"{runner}.verification").verify
    os.chdir(call["folder"])
    if "arguments" in call:
        flags = command.verify.make_context("verify", call["arguments"]).params
        sources = flags["traces"]
        options = command._verify_options(flags)
    else:
        sources = call["sources"]
        options = with_changes(VerifyOptions(), call["options"])
    with Path(call.get("stdin", os.devnull)).open(encoding="utf-8") as sys.stdin:
        report = verify(sources, replace(options, timeout=options.timeout or TIMEOUT_SECONDS))
    return {"code": report.exit_code(), "report": json.loads(report_as_json(report), object_hook=without_timings)}


def without_timings(members: dict[str, Any]) -> dict[str, Any]:
    """Set the duration in a JSON object to zero. Its key stays, since it could be lost."""
    return {**members, "seconds": 0} if "seconds" in members else members


def label_of(case: Path) -> str:
    """Return the name of an input, and the test or the row that it comes from."""
    return f"{case.name}  {call_in(case)['test']}"


def call_in(case: Path) -> dict[str, Any]:
    """Return the test, the working directory, the sources and the options of a saved input."""
    text = (case / "call.json").read_text(encoding="utf-8")
    return json.loads(text.replace("<case>", (case / "files").as_posix()).replace("<root>", ROOT.as_posix()))


def with_changes(options: Any, changes: dict[str, Any]) -> Any:
    """Set fields from their Python literals, or from nested changes.

    A name may also be that of a field in a nested record, so that a saved input fits versions that group it or not.
    """
    for name, change in changes.items():
        if not hasattr(options, name):
            group = next(field.name for field in fields(options) if hasattr(getattr(options, field.name), name))
            options = with_changes(options, {group: {name: change}})
            continue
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


def differing_paths(old: Any, new: Any, path: str = "") -> Iterator[str]:
    """Yield the paths at which two JSON values differ, named as by `keys_in`."""
    if old == new:
        return
    if isinstance(old, dict) and isinstance(new, dict):
        for key in old.keys() ^ new.keys():
            yield f"{path}.{key}"
        for key in old.keys() & new.keys():
            yield from differing_paths(old[key], new[key], f"{path}.{key}")
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for before, after in zip(old, new, strict=True):
            name = before["name"] if path == ".checks" else ""
            yield from differing_paths(before, after, f"{path}[{name}]")
    else:
        yield path


def differences_of(old: Result, new: Result, test: str, reasons: Sequence[Reason], *, is_exact: bool) -> set[str]:
    """Describe how the results of one input differ. Only a description that begins with `changed` is no failure."""
    if old["code"] != new["code"]:  # Another verdict has other details.
        change = f"{old['code']} -> {new['code']}"
        if is_exact:
            return {f"DIFFERS: exit {change}"}
        if reason := next((one for one in reasons if one.covers(test, change)), None):
            return {f"changed: exit {change}: {reason.text}"}
        # The earlier commit refuses each input of a new feature. Only a pass of such an input needs a reason.
        if old["code"] not in OUTCOMES and new["code"] != 0:
            return {f"changed: exit {change}"}
        return {f"NEWLY {OUTCOMES.get(new['code'], 'REFUSED')}: exit {change}"}
    if is_exact:
        return {f"DIFFERS: {path}" for path in differing_paths(old["report"], new["report"])}
    keys = set(keys_in(new["report"]))
    objects = {key.rpartition(".")[0] for key in keys} | keys
    differences = set()
    for key in set(keys_in(old["report"])) - keys:
        if reason := next((one for one in reasons if one.covers(test, f"lost {key}")), None):
            differences.add(f"changed: lost keys: {reason.text}")
        elif key.rpartition(".")[0] in objects:
            differences.add(f"LOST KEY: {key}")
    return differences


def compare(before: Path, after: Path, cases: Sequence[Path], reasons: Sequence[Reason], *, is_exact: bool) -> int:
    """Print the inputs by their difference, and return the exit code."""
    differences: dict[str, list[Path]] = defaultdict(list)
    for case in cases:
        old, new = (json.loads((one / f"{case.name}.json").read_text(encoding="utf-8")) for one in (before, after))
        for difference in differences_of(old, new, call_in(case)["test"], reasons, is_exact=is_exact):
            differences[difference].append(case)
    for difference, differing in sorted(differences.items()):
        print(difference)
        for case in sorted(differing, key=lambda case: call_in(case)["test"]):
            print(f"  {label_of(case)[:174]}")
    print(f"{len(set().union(*differences.values())):,} of {len(cases):,} inputs in {cases[0].parent} differ")
    print(f"The earlier reports are in {before}")
    if after.parent == before.parent:
        print(f"The new reports are in {after}")
    if any(difference.startswith("NEWLY") for difference in differences):
        print(f"Undo each new result, or give its reason in {REASONS}")
    return int(any(not difference.startswith("changed") for difference in differences))


if __name__ == "__main__":
    if sys.argv[1:2] == [REPLAY]:
        replay_all([Path(case) for case in json.load(sys.stdin)], Path(sys.argv[2]), Path(sys.argv[3]))
    else:
        sys.exit(main())
