"""Export of runs as `scenario` blocks, to be appended to their spec."""

import re
from collections.abc import Iterable, Mapping

from dscheck.base.property_kinds import KINDS, Claim
from dscheck.report.errors import NoSuchResult
from dscheck.results.counterexample import Counterexample
from dscheck.results.verdict import CheckResult, Report
from dscheck.traces.verdict import TraceReport


def scenario_identifier(name: str) -> str:
    """Join the words of a name with underscores."""
    return "_".join(re.findall(r"\w+", name))


def scenario_text(name: str, settings: Mapping[str, str], lines: Iterable[str], start: str = "") -> str:
    """Return a block that begins with a blank line. `start` names the scenario that it continues."""
    clauses = [f"from {start}"] if start else []
    # Other unlimited budgets cannot be set directly. They follow from the spec or from the remaining settings.
    clauses += [
        f"{key} = {value}" for key, value in settings.items() if value != "unlimited" or key == "network.duplicate"
    ]
    body = "".join(f"    {line}\n" for line in list(lines) or ["expect true"])
    return f"\nscenario {scenario_identifier(name)}: {', '.join(clauses)}\n{body}"


def report_as_scenarios(report: Report | TraceReport) -> str:
    """Export every counterexample and witness of the checks in a report.

    Raises:
        NoSuchResult: there is none.
    """
    blocks: dict[str, str] = {}
    for check in report.checks if isinstance(report, Report) else ():
        for run in (*check.counterexamples, *check.witnesses) if check.properties else ():
            name = f"{check.name}_{run.property}"
            if name in blocks:
                name += f"_{len(blocks) + 1}"
            blocks[name] = _run_as_scenario(name, check, run)
    if not blocks:
        raise NoSuchResult("this report has no run to save as a scenario", "export a check that has a counterexample")
    return "".join(blocks.values())


def _run_as_scenario(name: str, check: CheckResult, run: Counterexample) -> str:
    lines = [step.full_label for step in run.steps]
    settings = dict(check.settings)
    safety_kinds = {
        name for name, kind in KINDS.items() if kind.claim is Claim.SAFETY
    }  # A saved report may have others.
    safety = {prop.name for prop in check.properties if prop.kind in safety_kinds}
    if run.property in safety:
        lines.append(f"expect violates {run.property}")
    elif any(other.property in safety for other in check.counterexamples):
        # The run may pass through those violations.
        settings |= {"only": run.property.removeprefix("tight "), "deadlock": "false"}
    if run.loop_from is not None:
        lines = lines or ["expect true"]
        remark = "the run may stop here" if run.stops else "the following steps may repeat"
        lines.insert(run.loop_from, f"# {run.property} is violated because {remark} forever")
    return scenario_text(name, settings, lines, check.starts_from)
