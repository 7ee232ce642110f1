"""CPU time to the first counterexample: guided search, breadth-first search, random walks and TLC in both modes.

    python bench/deep_bugs.py [--methods guided,bfs] [--cap SECONDS] [--seeds N] [BUG ...]

The method `default` is the plain command on one worker, timed to its end. It includes the search for a shorter run,
and the report. `holds` is the same under `expect holds`, where guided search gets less time until it finds the bug.
To measure another version, run this script with the Python of that installation.

Each measurement is a fresh process with a limit on CPU time, start-up included. TLC checks the TLA+ export of the same
check, and needs TLA2TOOLS_JAR. Linux only.
"""

import argparse
import os
import resource
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

from dscheck.base.options import CheckOptions, Limits, RandomRuns, SearchMode
from dscheck.base.progress import Progress
from dscheck.base.source import SourceFile
from dscheck.pipeline import check_paths

SPECS = Path(__file__).resolve().parents[1] / "specs"
MODELS = Path(__file__).resolve().parent / "models"  # more detailed than the specs of the same names
METHODS = "default,holds,guided,auto,bfs,random,tlc,tlc-simulate"
WALK_DEPTH = 100  # the default of TLC's simulation mode
MAX_MEMORY = 2 * 10**9
FOUND = "is violated"  # as TLC prints it


class Bug(NamedTuple):
    """A spec with the settings under which it violates a property."""

    spec: str
    settings: str
    violates: str


TUNING = {
    "zab": Bug("zab", "ORDER = ACK_FIRST", "committed_stays"),
    "zab_5": Bug("zab", "N = 5, ORDER = ACK_FIRST", "committed_stays"),
    "raft_messages": Bug("raft_messages", "TERMS = 4, OWN_TERM = false", "complete"),
    "read_index": Bug("read_index", "OWN_TERM = false", "linearizable"),
    "kafka_epochs": Bug(
        "kafka_epochs", "N = 2, RULE = EPOCH_END, UNCLEAN = true, EPOCHS = 4, RECORDS = 3", "no_divergence"
    ),
    "dbft": Bug("dbft", "N = 4", "no_fork"),
    "paxos": Bug("paxos", "PROPOSERS = 3, LATEST = false", "agreement"),
}
# Bugs of other specs in the catalogue, enlarged where the spec has a size.
HELD_OUT = {
    "ben_or": Bug("ben_or", "N = 5, F = 2, ROUNDS = 3, ENOUGH = 1", "agreement"),
    "ccf_consistency": Bug("ccf_consistency", "TXS = 6, VIEWS = 4, LENGTH = 6", "reads_are_fresh"),
    "election_with_lock": Bug("election_with_lock", "TRIES = 2, FENCE = false, faults.crash = 2", "no_stale_write"),
    "multi_paxos": Bug("multi_paxos", "LEADERS = 3, faults.crash.Leader = 1, faults.recover.Leader = 1", "agreement"),
    "paxos_commit": Bug("paxos_commit", "MANAGERS = 3, ASK = false", "atomic"),
    "raft": Bug("raft", "N = 5, TERMS = 3, MAJORITY = false, SENDS = 0", "leader_completeness"),
    "raft_figure_8": Bug("raft_figure_8", "OWN_TERM = false", "leader_completeness"),
    "raft_log": Bug("raft_log", "N = 5, TERMS = 3, LOG = 2, CUTS = true", "complete"),
    "raft_membership": Bug("raft_membership", "TERMS = 4, LOG = 3, OWN_TERM = false", "leader_completeness"),
    "tendermint": Bug("tendermint", "N = 7, F = 2, LOCK = false", "agreement"),
    "viewstamped_replication": Bug("viewstamped_replication", "CRASHES = 2", "kept"),
    "viewstamped_transfer": Bug("viewstamped_transfer", "", "survives"),
    "zyzzyva": Bug("zyzzyva", "VIEWS = 3", "agreement"),
}
BUGS = TUNING | HELD_OUT


def search(path: str, method: str, seed: str) -> None:
    """Run dscheck in this process, and exit at the first counterexample."""

    def observe(progress: Progress) -> None:
        if progress.has_counterexample:
            print(FOUND, flush=True)
            os._exit(0)

    options = CheckOptions(
        checks=("bug",),
        limits=Limits(max_memory=MAX_MEMORY),
        search=SearchMode("bfs" if method == "random" else method, int(seed)),
        at_random=RandomRuns(10**12, WALK_DEPTH, int(seed)) if method == "random" else None,
    )
    (file,) = check_paths([path], options, observer=observe).files
    print(file.checks[0].reason if file.checks else file.diagnostics)


def tlc_command(path: Path, *, simulates: bool, seed: int) -> list[str]:
    """Export the check next to the spec, and return the command that checks its one invariant."""
    from dscheck.pipeline.tla import export_spec
    from dscheck.tla.tlc import Tlc

    folder = path.parent
    (export,) = export_spec(SourceFile.read(path), CheckOptions(checks=("bug",)))
    export.write(folder)
    # `Step` omits stuttering, which would waste the steps of a simulation.
    configuration = f"INIT Init\nNEXT Step\nINVARIANT {export.properties[0].operator}\n"
    configuration += "CONSTRAINT Running\n" * ("Running" in export.defined)
    (folder / f"{export.name}.cfg").write_text(export.constants + configuration)
    (folder / ".tlaplus").mkdir()
    (folder / ".tlaplus" / "esc.txt").write_text("NO_STATISTICS\n")
    tlc = Tlc.find()
    # Within a short cap, the optimising compiler would use most of the CPU time.
    jvm = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xss64m", "-Xmx2g", f"-Duser.home={folder}"]
    mode = ["-simulate", "-depth", str(WALK_DEPTH), "-seed", str(seed)] if simulates else ["-fpmem", "0.05"]
    return [tlc.java, *jvm, "-cp", str(tlc.jar), "tlc2.TLC", "-deadlock", *mode, export.name]


def measure(bug: Bug, method: str, seed: int, cap: int) -> str:
    """Return the CPU seconds until the bug is found, a dash at the cap, or `error`."""
    settings = ", ".join(filter(None, [bug.settings, f"only = {bug.violates}", "deadlock = false"]))
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "bug.dsc")
        text = next(spec for place in (MODELS, SPECS) for spec in place.glob(f"{bug.spec}.dsc")).read_text("utf-8")
        expectation = "holds" if method == "holds" else f"violates {bug.violates}"
        path.write_text(f"{text}\ncheck bug: {settings} expect {expectation}\n", "utf-8")
        command = [sys.executable, str(Path(__file__).resolve()), "--search", str(path), method, str(seed)]
        if method in {"default", "holds"}:
            command = [sys.executable, "-m", "dscheck", "check", f"{path}::bug", "--workers", "1", "--seed", str(seed)]
        elif method.startswith("tlc"):
            command = tlc_command(path, simulates=method == "tlc-simulate", seed=seed)
        before = os.times()
        with subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True) as process:
            resource.prlimit(process.pid, resource.RLIMIT_CPU, (cap, cap))
            output, _ = process.communicate()
        after = os.times()
    is_found = process.returncode == 0 if method == "default" else FOUND in output
    if is_found:
        return f"{after.children_user + after.children_system - before.children_user - before.children_system:.1f}"
    if process.returncode == -9:
        return "–"
    print(output[-600:], file=sys.stderr)
    return "error"


def main() -> None:
    """Print one row of a Markdown table per bug."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bugs", nargs="*", default=list(BUGS))
    parser.add_argument("--methods", default=METHODS)
    parser.add_argument("--cap", type=int, default=60, help="CPU seconds per measurement")
    parser.add_argument("--seeds", type=int, default=1)
    parser.add_argument("--search", nargs=3, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.search:
        search(*arguments.search)
        return
    for name in arguments.bugs:
        cells = [
            " ".join(measure(BUGS[name], method, seed, arguments.cap) for seed in range(arguments.seeds))
            for method in arguments.methods.split(",")
        ]
        print(f"| `{name}` | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
