"""Every violated cell of a sweep replays, and every cell that holds also holds as a check of its own."""

import shutil
from collections import Counter
from pathlib import Path

import pytest

import dscheck
from dscheck.pipeline import check_names
from tests.support.fixtures.sweeps import slow_blocks
from tests.support.generators.protocols.specs import random_liveness_spec, random_markov_spec, random_spec
from tests.support.generators.protocols.timed import random_timed_spec
from tests.support.oracles.sweep_cells import compare_cells

SPECS = Path(__file__).parents[3] / "specs"
GENERATORS = (random_spec, random_liveness_spec, random_spec, random_timed_spec, random_markov_spec)


@pytest.mark.parametrize(
    "seeds", [pytest.param(range(1, 3), id="few", marks=pytest.mark.second_tier), *slow_blocks(range(5, 305), 10)]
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
