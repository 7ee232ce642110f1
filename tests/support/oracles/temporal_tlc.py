"""Compares random temporal formulas with TLC. `python -m tests.support.oracles.temporal_tlc 500` compares that many.

TLC stops at the first violation, and starting Java is slow. The formulas that hold are therefore checked in one run.
The others are grouped into disjunctions: a run that violates a disjunction violates each of its formulas.
"""

import re
import sys
import tempfile
from collections import Counter
from itertools import count
from pathlib import Path

from tests.support.generators.protocols import FEATURE_SETS
from tests.support.generators.protocols.temporal import random_cyclic_spec, random_temporal_spec
from tests.support.oracles.tlc import cross_checked, unreduced

FORMULAS = 20  # per protocol
MAX_SIZE = 9  # TLC's tableau is exponential in the number of temporal operators.
_DECLARATION = re.compile(r"^progress \w+: (.*)\n", re.MULTILINE)


def protocol(seed):
    """Return a protocol with formulas that TLA+ can express: a cyclic one, or one from the general generator."""
    if seed % 3 < 2:
        return random_cyclic_spec(seed, FORMULAS, until=False)
    return random_temporal_spec(seed, list(FEATURE_SETS.values())[seed % len(FEATURE_SETS)], FORMULAS, until=False)


def _size(formula):
    """Estimate the number of temporal operators once `~>`, `iff` and quantifiers are expanded."""
    operators = len(re.findall(r"\b(?:always|eventually)\b", formula)) + 2 * formula.count("~>")
    return operators * (1 + (" n in " in formula)) * (1 + (") iff (" in formula))


def compare(text, directory):
    """Return how many formulas hold and are violated, once TLC has confirmed that. Unsuitable protocols give none."""
    system = _DECLARATION.sub("", text)

    def spec(formulas):
        return system + "".join(f"progress f{number}: {formula}\n" for number, formula in enumerate(formulas))

    def holding(formulas):
        check = unreduced(spec(formulas), max_states=300, max_depth=40)[0]
        has_other_violation = any(not re.fullmatch(r"f\d+", run.property) for run in check.counterexamples)
        if not check.statistics.complete or has_other_violation:
            return None
        outcomes = {prop.name: prop.outcome for prop in check.properties}
        return [outcomes[f"f{number}"] == "holds" for number in range(len(formulas))]

    formulas = [f"({formula})" for formula in _DECLARATION.findall(text) if _size(formula) <= MAX_SIZE]
    verdicts = holding(formulas)
    if verdicts is None:
        return Counter()
    groups = []
    for formula in (formula for formula, holds in zip(formulas, verdicts, strict=True) if not holds):
        open_groups = [group for group in groups if sum(map(_size, [*group, formula])) <= MAX_SIZE]
        joined = holding([" or ".join([*group, formula]) for group in open_groups]) if open_groups else []
        if False in joined:
            open_groups[joined.index(False)].append(formula)
        else:
            groups.append([formula])
    batch = [formula for formula, holds in zip(formulas, verdicts, strict=True) if holds]
    batch += map(" or ".join, groups)
    agreements = cross_checked(spec(batch), None, directory, max_states=300, max_depth=40)
    details = {entry.subject: entry.detail for entry in agreements}
    expected = ["holds"] * sum(verdicts) + ["violated"] * len(groups)
    wrong = [
        (formula, details.get(f"f{n}", agreements[0]))
        for n, formula in enumerate(batch)
        if details.get(f"f{n}") != expected[n]
    ]
    assert not wrong, f"{wrong}\n{system}"
    return Counter("holds" if holds else "violated" for holds in verdicts)


if __name__ == "__main__":
    total = Counter()
    for seed in count():
        if total.total() >= int(sys.argv[1]):
            break
        with tempfile.TemporaryDirectory() as scratch:
            total += compare(protocol(seed), Path(scratch))
        sys.stdout.write(f"seed {seed}: TLC agrees on {dict(total)}\n")
