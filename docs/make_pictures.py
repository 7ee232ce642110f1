"""Regenerate the diagrams in the README and the manual by running dscheck.

python docs/make_pictures.py            writes docs/pictures/*.svg
python docs/make_pictures.py --check    changes nothing; exit code 1 if one would change
"""

import argparse
import contextlib
import io
import re
import shlex
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
FOLDER = ROOT / "docs" / "pictures"
sys.path.insert(0, str(ROOT))

from dscheck.cli.commands import run  # noqa: E402 - dscheck is found from here


@dataclass(frozen=True)
class Recipe:
    """The recipe for one diagram.

    Attributes:
        commands: dscheck commands to run in an empty directory. The last one prints the SVG.
        codes: the expected exit code of each command.
        page: a manual page whose first spec is copied into the directory under the name that the first command checks.
        excerpt: a trace and a pattern. Its matching lines are copied into the directory, under the same name.
    """

    commands: tuple[str, ...]
    codes: tuple[int, ...]
    page: str = ""
    excerpt: tuple[str, str] | None = None


def from_spec(spec: str, check: str, number: int = 1) -> Recipe:
    """Return the recipe for diagram `number`, counted from 1, of a passing check or schedule in `specs/`."""
    command = f"check {ROOT}/specs/{spec}.dsc --check {check} --format json -o saved.json"
    return Recipe((command, f"report saved.json --run {number} --format svg"), (0, 0))


WORDS_OF_REPLICAS = "--word '{node} applies {index}: {entry...}$=apply' --word '{node} restarts=recover'"
PICTURES = {
    "charged_twice": from_spec("payment", "naive"),
    "shared_term": Recipe(
        ("verify leader_faulty.csv --format svg",), (1,), excerpt=("traces/plain/leader_faulty.csv", "")
    ),
    "diverged_replicas": Recipe(
        (f"verify applied.log {WORDS_OF_REPLICAS} --format svg",), (1,), excerpt=("traces/replicas/applied.log", "")
    ),
    "two_inside": Recipe(
        ("new mutex", "check specs/mutex.dsc --format json -o saved.json", "report saved.json --run 1 --format svg"),
        (0, 1, 0),
    ),
    "worksheet": from_spec("lamport_worksheet", "sheet"),
    "overtaken_request": from_spec("lamport_mutex", "reordered"),
    "two_leaders": from_spec("bully", "early_timeout"),
    "late_write": from_spec("chubby_lease", "unfenced", 2),
    "in_doubt": from_spec("two_phase_commit", "blocking"),
    "one_of_three": Recipe(
        ("check page.dsc --check one_of_three_lies --format json -o saved.json", "report saved.json --format svg"),
        (0, 0),
        "specs/quorums.md",
    ),
    "duel": from_spec("paxos_duel", "duel"),
    "stale_read": Recipe(
        (
            "verify etcd_serializable.jsonl --format json -o saved.json",
            "report saved.json --format svg",
        ),
        (1, 0),
        excerpt=("traces/logs/etcd_serializable.jsonl", r'"(format|writer|reader0)"'),
    ),
    "timer_bars": Recipe(
        ("check watch.dsc --check tie --format json -o saved.json", "report saved.json --format svg"),
        (0, 0),
        "specs/real-time.md",
    ),
    "write_skew": Recipe((f"verify {ROOT}/traces/write_skew.jsonl --isolation serializable --format svg",), (1,)),
    "taken_back": from_spec("longest_chain", "reversed"),
}


def drawn(name: str) -> str:
    """Run a recipe and return the SVG document.

    Raises:
        RuntimeError: a command had an unexpected exit code.
    """
    recipe = PICTURES[name]
    output, errors = io.StringIO(), io.StringIO()
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        if recipe.page:
            page = (FOLDER.parent / recipe.page).read_text("utf-8")
            Path(recipe.commands[0].split()[1]).write_text(page.split("```dsc\n")[1].split("```")[0], "utf-8")
        if recipe.excerpt:
            trace, pattern = recipe.excerpt
            lines = (ROOT / trace).read_text("utf-8").splitlines(keepends=True)
            Path(Path(trace).name).write_text("".join(line for line in lines if re.search(pattern, line)), "utf-8")
        for command, code in zip(recipe.commands, recipe.codes, strict=True):
            output = io.StringIO()
            with contextlib.redirect_stdout(output), contextlib.redirect_stderr(errors):
                exit_code = run(shlex.split(command))
            if exit_code != code:
                raise RuntimeError(
                    f"dscheck {command}: {exit_code}, not {code}\n{output.getvalue()}{errors.getvalue()}"
                )
    return output.getvalue().replace(f"{ROOT}/", "")


def main() -> None:
    """Write the diagrams, or with `--check` list those that are out of date."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--check", action="store_true", help="change nothing")
    only_check = parser.parse_args().check
    changed = []
    for name in PICTURES:
        path, text = FOLDER / f"{name}.svg", drawn(name)
        if not path.exists() or path.read_text("utf-8") != text:
            changed.append(name)
            if not only_check:
                path.write_text(text, "utf-8")
    sys.stdout.write("".join(f"{name}.svg {'would change' if only_check else 'written'}\n" for name in changed))
    sys.exit(1 if only_check and changed else 0)


if __name__ == "__main__":
    main()
