"""Each small spec in tests/cases gives exactly the counts and verdicts stated in its comments.

A line `# expect: states=3, transitions=2, depth=2, violated={range: 2}, reached={woken: 1}` belongs to one check, in
the order of the checks; `# expect: error=DS0404` to a spec that is refused. Nothing violated is the default.
"""

import re
from pathlib import Path

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.fixtures.semantics_cases import CASES, systems_of
from tests.support.oracles.agreement import ENGINES

pytestmark = pytest.mark.second_tier


def expectations(text: str) -> list[dict[str, object]]:
    return [_expectation(line) for line in re.findall(r"^# expect: (.*)$", text, re.MULTILINE)]


def _expectation(line: str) -> dict[str, object]:
    found: dict[str, object] = {"violated": {}}
    for key, value in re.findall(r"(\w+)=(\{[^}]*\}|\w+)", line):
        if value.startswith("{"):
            found[key] = {name: int(length) for name, length in re.findall(r"(\w+): (\d+)", value)}
        else:
            found[key] = int(value) if value.isdecimal() else value
    return found


@pytest.mark.parametrize("path", CASES, ids=lambda path: path.stem)
@pytest.mark.parametrize("engine", ENGINES)
def test_counts_and_verdicts_match_the_comments(path: Path, engine: str) -> None:
    source = SourceFile.read(path)
    expected = expectations(source.text)
    assert expected, "the case expects nothing"
    if "error" in expected[0]:
        with pytest.raises(SpecError) as refused:
            systems_of(source)
        assert [diagnostic.code for diagnostic in refused.value.diagnostics if diagnostic.severity == "error"] == [
            expected[0]["error"]
        ]
        return
    found: list[dict[str, object]] = []
    for system, wanted in zip(systems_of(source), expected, strict=True):
        seen = explore_system(system, engine)
        everything = {
            "states": seen.statistics.states,
            "transitions": seen.statistics.transitions,
            "depth": seen.statistics.depth,
            "violated": {name: violation.length for name, violation in seen.violations.items()},
            "reached": {name: len(run.steps) for name, run in seen.witnesses.items()},
        }
        found.append({key: everything[key] for key in wanted})
    assert found == expected
