"""The time of the proof from histories for Byzantine protocols, and the most nodes at which it finishes in a minute.

    python bench/history_proofs.py [SPEC ...] [--seconds 60] [--nodes 7] [--reduce auto]

Each size is one command that checks agreement with N = 3F + 1 and no constraint. The CPU time includes the solver's
process. With `--reduce auto` it includes the search beside it, so compare the wall-clock time on an idle machine.
"""

import argparse
import json
import re
import sys
import tempfile
from pathlib import Path

from processes import Cost, measured

SHIPPED = Path(__file__).resolve().parents[1] / "specs"
SETTINGS = {
    "pbft": "only = agreement",
    "tendermint": "only = agreement",
    "dbft": "COMMIT = true, LIARS = F, only = no_fork",
}
MAX_NODES = 16


def measure(spec: str, nodes: int, reduce: str, seconds: float) -> tuple[Cost, str]:
    """Return the cost of one check, and its reason if it holds."""
    text = (SHIPPED / f"{spec}.dsc").read_text("utf-8")
    text = re.sub(r"^(const [NF] = \d+) in \S+", r"\1", text, flags=re.MULTILINE)  # Their ranges end at seven nodes.
    check = f"check measured: N = {nodes}, F = {(nodes - 1) // 3}, {SETTINGS[spec]} expect holds"
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, f"{spec}.dsc")
        path.write_text(f"{text}\n{check}\n", "utf-8")
        options = ["--check", "measured", "--reduce", reduce, "--timeout", str(seconds), "--format", "json"]
        cost = measured([sys.executable, "-m", "dscheck", "check", path, *options])
    if cost.status != 0:
        return cost, ""
    return cost, json.loads(cost.output)["files"][0]["checks"][0]["reason"]


def main() -> None:
    """Print one line for each size, up to the first that does not finish."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("specs", nargs="*", metavar="SPEC", help=", ".join(SETTINGS))
    parser.add_argument("--seconds", type=float, default=60, help="the timeout of each check")
    parser.add_argument("--nodes", type=int, help="measure only this size")
    parser.add_argument("--reduce", default="histories")
    arguments = parser.parse_args()
    sizes = [arguments.nodes] if arguments.nodes else range(4, MAX_NODES + 1, 3)
    for spec in arguments.specs or SETTINGS:
        for nodes in sizes:
            cost, reason = measure(spec, nodes, arguments.reduce, arguments.seconds)
            times = f"{cost.cpu:6.1f} s CPU {cost.wall:6.1f} s wall {cost.peak / 1e6:5.0f} MB"
            print(f"{spec:<11} N = {nodes:<2} {times}  {reason or f'exit code {cost.status}'}", flush=True)
            if not reason:
                break


if __name__ == "__main__":
    main()
