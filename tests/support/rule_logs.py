"""Checks rules on logs that are written in one line."""

import re
from pathlib import Path

import dscheck
from dscheck.traces.verdict import TraceReport


def verified(folder: Path, rules: str, log: str, **options) -> TraceReport:
    """Check a log whose lines are separated by ` ; `, and in which `@7` stands for a timestamp at second 7."""
    (folder / "app.log").write_text(_dated(log).replace(" ; ", "\n") + "\n", "utf-8")
    (folder / "rules.dsc").write_text(rules, "utf-8")
    return dscheck.verify(folder / "app.log", rules=folder / "rules.dsc", **options)


def verdict(report: TraceReport) -> str:
    """Return the code of the first error, the cause of an unknown result, or the outcome."""
    if report.errors:
        return report.errors[0].message.split()[0]
    return str(report.traces[0].findings[0].cause or report.outcome)


def verified_files(folder: Path, logs: str, rules: str = "", **options) -> TraceReport:
    """Check logs such as `a.log: @1 wins, @2 yields | b.log: @3 wins`, which must be readable."""
    files = []
    for log in logs.split(" | "):
        name, _, lines = log.partition(": ")
        files.append(folder / name)
        files[-1].write_text(_dated(lines).replace(", ", "\n") + "\n", "utf-8")
    if rules:
        options["rules"] = folder / "rules.dsc"
        options["rules"].write_text(rules, "utf-8")
    report = dscheck.verify(files, **options)
    assert not report.errors, str(report)
    return report


def _dated(log: str) -> str:
    return re.sub(r"@(\d+)", lambda second: f"2025-04-02T08:00:{int(second[1]):02}.001Z", log)
