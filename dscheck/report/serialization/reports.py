"""Saving and loading JSON reports. Their schemas are `docs/*-report.schema.json`."""

import json
from typing import TYPE_CHECKING

from dscheck.base.diagnostics import UserError
from dscheck.report.serialization.forms import MalformedReport
from dscheck.report.serialization.records import from_json, to_json
from dscheck.results.verdict import Report

if TYPE_CHECKING:
    from dscheck.results.sweep import SweepReport
    from dscheck.run_results.runs import RunReport
    from dscheck.run_results.survival import SurvivalReport
    from dscheck.traces.verdict import TraceReport


class SavedError(UserError):
    """A saved report cannot be read."""


def report_as_json(report: Report | TraceReport | SweepReport | RunReport | SurvivalReport) -> str:
    """Serialize a report as indented ASCII JSON with a final newline. Times are rounded to microseconds."""
    return json.dumps(to_json(report), indent=2) + "\n"


def report_from_json(text: str, name: str) -> Report | TraceReport:
    """Parse a JSON report. `name` identifies the file in error messages.

    Raises:
        SavedError: the text is not JSON, is not a dscheck report, has another format version, or is malformed.
    """
    from dscheck.report.serialization.migration import migrated
    from dscheck.traces.verdict import TraceReport

    try:
        data = json.loads(text)
    except (ValueError, RecursionError) as error:
        line = f":{error.lineno}" if isinstance(error, json.JSONDecodeError) else ""
        reason = error.msg if isinstance(error, json.JSONDecodeError) else str(error) or "too deep"
        raise SavedError(f"{name}{line}: invalid JSON: {reason}", "write it with --format json -o FILE") from None
    if not isinstance(data, dict) or "dscheck" not in data or "format" not in data:
        raise SavedError(f"{name} is JSON, but not a dscheck report", "write one with --format json -o FILE")
    if "tables" in data:
        raise SavedError(f"{name} has the tables of a sweep, without runs", "run `dscheck sweep` with another --format")
    if "planned" in data or "rows" in data:
        raise SavedError(f"{name} has the results of a run file, without logs", "run it again with another --format")
    if data["format"] != 1:
        format_version = json.dumps(data["format"])[:40]
        raise SavedError(
            f"{name} has format {format_version}, and this dscheck reads format 1",
            f"it was written by dscheck {data['dscheck']}: read it with that version, or rerun the check",
        )
    try:
        report: Report | TraceReport = from_json(data, Report if "files" in data else TraceReport)
    except MalformedReport as error:
        raise SavedError(f"{name}: {error}", "write it again with --format json") from None
    return report if "revision" in data else migrated(report)
