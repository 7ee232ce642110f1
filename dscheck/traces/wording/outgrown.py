"""The larger constants with which a rejected trace is accepted, and the ways in which a user sets them."""

import json
from collections.abc import Callable, Mapping
from dataclasses import replace

from dscheck.traces.finding import TraceFinding
from dscheck.traces.verdict import TraceReport

OUTGROWN = "outgrown"  # in the data of a finding: the larger constants with which the trace is accepted
PROMISED = "promised_by"  # beside it, the selected properties that read one of those constants
Spelling = Callable[[Mapping[str, int]], str]


def as_options(constants: Mapping[str, int]) -> str:
    """Spell constants for the command line."""
    return " ".join(f"--set {name}={value}" for name, value in constants.items())


def as_argument(constants: Mapping[str, int]) -> str:
    """Spell constants for an assertion in Python."""
    return f"settings={json.dumps(constants, ensure_ascii=False)}"


def as_sidecar_table(constants: Mapping[str, int]) -> str:
    """Spell constants for the sidecar of a trace that pytest collects."""
    entries = " and ".join(f"`{name} = {value}`" for name, value in constants.items())
    return f"{entries} under `[set]` in the sidecar"


def with_advice_spelled(report: TraceReport, spelling: Spelling) -> TraceReport:
    """Reword the advice to raise constants for a user who has no command line."""

    def reworded(finding: TraceFinding) -> TraceFinding:
        raised = finding.data.get(OUTGROWN)
        if raised is None:
            return finding
        return replace(finding, reason=finding.reason.replace(as_options(raised), spelling(raised)))

    traces = (replace(trace, findings=tuple(map(reworded, trace.findings))) for trace in report.traces)
    return replace(report, traces=tuple(traces))
