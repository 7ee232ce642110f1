"""Conversion between formats preserves verdicts, also with losses, crashes and errors."""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

import dscheck
from dscheck.base.source import SourceFile
from dscheck.conformance.simulation.random_runs import simulate
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.model.run_settings import system_of
from dscheck.traces.events.event import Trace
from dscheck.traces.logs.readers import read_source
from dscheck.traces.logs.readers.writers import WRITERS
from dscheck.traces.logs.syntax.files.sources import source_of
from tests.support.fixtures.conformance_inputs import TRACEABLE

pytestmark = pytest.mark.second_tier

SPECS = Path(__file__).parents[4] / "specs"
OTHERS = [name for name in WRITERS if name != "native"]
# Messages and data, a loss, a crash, shared variables.
FEW = [("centralized_lock", "twice"), ("lamport_mutex", "lossy"), ("centralized_lock", "client_down"), ("peterson", "")]


def verdicts(trace: Trace) -> list[tuple[str, str, str, str, list[str]]]:
    (result,) = dscheck.verify(trace).traces
    return [
        (finding.check, finding.outcome.name, finding.kind, finding.reason, [str(core.place) for core in finding.core])
        for finding in result.findings
    ]


def runs(spec: str, check: str | None, steps: int) -> list[Trace]:
    """A run, and the same with a mistake: one event is missing in the middle."""
    name, system = system_of(read_spec(SourceFile.read(SPECS / f"{spec}.dsc")), check, {})
    (run,) = simulate(system, 1, steps, 3)
    run = replace(run, header=replace(run.header, other={**run.header.other, "check": name}))
    half = len(run.events) // 2
    return [run, replace(run, events=run.events[:half] + run.events[half + 1 :])]


def converted(trace: Trace) -> Iterator[Trace]:
    for form in OTHERS:
        (again,) = read_source(source_of("".join(WRITERS[form]([trace]))))
        assert again.format == form
        yield again


@pytest.mark.parametrize(("spec", "check"), FEW)
def test_a_run_keeps_its_verdict(spec: str, check: str) -> None:
    for trace in runs(spec, check or None, 12):
        expected = verdicts(trace)
        assert [verdicts(again) for again in converted(trace)] == [expected] * len(OTHERS)


@pytest.mark.slow
@pytest.mark.parametrize("path", TRACEABLE, ids=lambda path: path.stem)
def test_a_run_of_every_check_of_every_spec_stays_the_same(path: Path) -> None:
    """A verdict is a function of the header and the events."""
    for plan in plans_of(read_spec(SourceFile.read(path)), {}):
        (run, _) = runs(path.stem, plan.name, 25)
        for again in converted(run) if run.events else ():
            assert (again.header, again.events) == (run.header, run.events)
