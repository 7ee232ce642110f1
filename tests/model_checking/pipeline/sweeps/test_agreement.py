"""Every violated cell of a sweep replays, and every cell that holds also holds as a check of its own."""

import re
import shutil
from collections import Counter
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest

import dscheck
from dscheck.model_checking.pipeline import check_names
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols.context import Features
from tests.support.generators.protocols.specs import random_liveness_spec, random_markov_spec, random_spec
from tests.support.generators.protocols.timed import random_timed_spec
from tests.support.oracles.sweep_cells import compare_cells

pytestmark = pytest.mark.second_tier

SPECS = Path(__file__).parents[4] / "specs"
# Each cell is compiled three times, so the specs are small. The sweep itself adds the faults.
PLAIN = Features(collections=False, depth=1)
TIMERS = Features(collections=False, failing=False, timers=True, faults=True, assumptions=True, depth=1)
UNTIMED = (
    partial(random_spec, features=PLAIN),
    partial(random_liveness_spec, features=TIMERS),
    partial(random_spec, features=TIMERS),
    partial(random_markov_spec, features=replace(PLAIN, chance=True)),
    partial(random_spec, features=replace(PLAIN, failing=False, links=True)),
)
COSTLY = (random_timed_spec, partial(random_spec, features=replace(PLAIN, quorums=True)))
GENERATORS = UNTIMED * 4 + COSTLY


@pytest.mark.parametrize(
    "seeds",
    [
        pytest.param((0,), id="one"),
        pytest.param((3, 4), id="few", marks=pytest.mark.slow),
        *further_seeds(5, 12),
    ],
)
def test_cells_of_generated_specs_agree_with_checks(seeds, tmp_path):
    counts = Counter()
    for seed in seeds:
        path = tmp_path / f"generated_{seed}.dsc"
        path.write_text(GENERATORS[seed % len(GENERATORS)](seed), "utf-8")
        check = check_names(path)[0][0].partition("[")[0]
        counts += compare_cells(path, None if check == "everything" else check, max_states=300)
    print(counts)
    assert counts["violated"]
    assert counts["unreduced"]


@pytest.mark.slow
@pytest.mark.parametrize("spec", sorted(SPECS.glob("*.dsc")), ids=lambda spec: spec.stem)
def test_cells_of_shipped_specs_agree_with_checks(spec, tmp_path):
    shutil.copytree(SPECS, tmp_path / "specs")
    if "\nprocess " not in spec.read_text("utf-8"):
        with pytest.raises(dscheck.SpecError, match="no protocol"):
            dscheck.sweep(spec)
        return
    print(compare_cells(tmp_path / "specs" / spec.name, None, max_states=3_000, timeout=10))


SHIPPED_CHECKS = [
    f"{spec.name}::{name}"
    for spec in sorted(SPECS.glob("*.dsc"))
    for name in re.findall(r"(?m)^check (\w+)", spec.read_text("utf-8"))
]


@pytest.mark.slow
@pytest.mark.parametrize("target", SHIPPED_CHECKS)
def test_every_shipped_check_has_a_fault_table(target):
    report = dscheck.sweep(f"{SPECS}/{target}", max_states=1_000, timeout=2, workers=1)
    assert report.exit_code() in {0, 3}, str(report)
    assert all(row.properties for row in report.rows if row.fault == "as written")
    # A fault may rule out a step of a scenario, or conflict with a setting. A size is never the reason.
    assert not [row.refused for row in report.rows if " processes " in row.refused]
