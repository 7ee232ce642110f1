"""Compares generated voting protocols with and without dead-message elimination.

`python -m tests.support.oracles.unreduced_votes 1000` compares that many, and counts those in which a vote was removed.
"""

import sys
from collections import Counter
from contextlib import nullcontext
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import dscheck
from dscheck.base.options import NativeOptions
from dscheck.model_checking.engines.reductions import dead_guesses
from dscheck.model_checking.model.constraints import constrained
from tests.support.generators.voting_rounds import voting_rounds
from tests.support.oracles.unreduced_search import compared, systems, unfiltered_guesses


def few_samples():
    """Sample less, which is faster and leaves more wrong guesses to the search."""
    return patch.multiple(dead_guesses, SAMPLED_STATES=40, STATES_AFTER_REFUTATION=10, _RUN_LENGTH=12)


def summary(result):
    """Return what a reduction must not change. No lasso is claimed to be shortest."""
    return {
        "outcome": (result.outcome, result.met),
        "properties": {prop.name: prop.outcome for prop in result.properties},
        "lengths": {run.property: run.length for run in result.counterexamples if run.loop_from is None},
        "warnings": sorted((caution.kind, caution.text) for caution in result.warnings),
    }


def removes_votes(result):
    return any(note.startswith("dead-message elimination: Vote") for note in result.notes)


def compare_seed(seed, folder):
    """Assert that one protocol has its unreduced results. Bit 2 of the seed selects the workers. Return labels."""
    path = folder / "rounds.dsc"
    path.write_text(voting_rounds(seed), "utf-8")

    def result(reduce, workers):
        report = dscheck.check(path, reduce=reduce, workers=workers, search="bfs")
        assert report.checks, str(report)
        return report.checks[0]

    (system,) = systems(path.read_text("utf-8"))
    workers = 1 + seed // 4 % 2
    with few_samples(), unfiltered_guesses() if seed % 5 == 0 else nullcontext():
        # These searches go on after a violation, and also compare the coverage from which warnings are derived.
        whole, reduced = compared(constrained(system), "dead", native=NativeOptions(workers=workers))
        assert whole.statistics.complete
        if not whole.violations:  # Otherwise a check ends early, and what else it has decided depends on its states.
            assert summary(result("values,dead,symmetry", 3 - workers)) == summary(result("none", 1)), seed
    labels = ["has a counterexample" if whole.violations else "has none"]
    if removes_votes(reduced):
        labels.append("removes votes")
        if reduced.statistics.states < whole.statistics.states:
            labels.append("has fewer states")
    return labels


if __name__ == "__main__":
    with TemporaryDirectory() as name:
        print(Counter(label for seed in range(int(sys.argv[1])) for label in compare_seed(seed, Path(name))))
