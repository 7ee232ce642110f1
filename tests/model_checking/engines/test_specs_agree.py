"""All engines agree on the shipped specs, up to a size that the reference semantics explores quickly."""

from pathlib import Path
from typing import Any

import pytest

from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.engines.registry import EngineEntry
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of
from tests.support.fixtures.tiered_cases import slow_except
from tests.support.oracles.engine_agreement import OTHERS, found

pytestmark = pytest.mark.second_tier

ROOT = Path(__file__).resolve().parents[3]
MOST = Limits(max_states=60)


def checks() -> list[Any]:
    paths = sorted((*(ROOT / "specs").glob("*.dsc"), *(ROOT / "tests" / "peer_semantics").glob("*.dsc")))
    found = [(path, plan.name) for path in paths for plan in plans_of(read_spec(SourceFile.read(path)), {})]
    quick = (
        "bully-synchronous[N=3]", "centralized_lock-served", "chubby_lease-fenced", "fischer-safe",
        "hashgraph-two_thirds", "hybrid_clocks-naive", "lamport_mutex-three", "last_writer_wins-back_soon",
        "lost_update-locked_crash", "matrix_clocks-three", "paxos-breaks_its_promise", "pbft-two_liars", "raft-three",
        "read_write_register-small", "selfish_mining-below_a_third", "two_phase_commit-in_turn",
    )  # fmt: skip
    return slow_except(quick, {f"{path.stem}-{name}": (path, name) for path, name in found})


@pytest.mark.parametrize("entry", OTHERS, ids=lambda entry: entry.name)
@pytest.mark.parametrize(("path", "name"), checks())
def test_engines_agree_on_specs(entry: EngineEntry, path: Path, name: str) -> None:
    checked = read_spec(SourceFile.read(path))
    plan = next(plan for plan in plans_of(checked, {}) if plan.name == name)
    system = lower(checked, plan.configuration)
    assert found(explore_system(system, entry.name, MOST)) == found(explore_system(system, "definition", MOST))
