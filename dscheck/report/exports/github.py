"""Export of findings as GitHub Actions workflow commands, which annotate source lines.

https://docs.github.com/actions/reference/workflow-commands-for-github-actions
"""

import re

from dscheck.report.exports.findings import Finding, findings_of
from dscheck.report.text.assumptions import Caveat, caveats_of_passes
from dscheck.report.text.columns import printable
from dscheck.results.verdict import Report
from dscheck.traces.verdict import TraceReport

_COMMANDS = {"not met": "error", "error": "error", "unknown": "warning", "warning": "warning"}


def report_as_github(report: Report | TraceReport) -> str:
    """Return one workflow command per line. Of a result that meets its expectation, only the caveats appear."""
    problems = (
        _command(_COMMANDS[finding.kind], finding.kind, _message(finding), finding.file, finding.line, finding.column)
        for finding in findings_of(report)
        if finding.kind != "met"
    )
    return "".join((*problems, *map(_caveat_command, caveats_of_passes(report))))


def _caveat_command(caveat: Caveat) -> str:
    if caveat.is_warning:
        return _command("warning", "warning", str(caveat), caveat.file, caveat.line)
    return _command("notice", "note", str(caveat), caveat.file, caveat.line)


def _command(name: str, title: str, message: str, file: str, line: int, column: int = 0) -> str:
    properties = {"file": file, "line": line, "col": column, "title": f"dscheck {title}"}
    property_text = ",".join(f"{key}={escaped_property(str(value))}" for key, value in properties.items() if value)
    return f"::{name} {property_text}::{escaped_message(message)}\n"


def _message(finding: Finding) -> str:
    message = finding.details or finding.message
    if finding.name and not message.startswith(finding.message):
        message = f"{finding.message}\n{message}" if message != finding.message else message
    if finding.help and finding.help not in message:
        message += f"\n{finding.help}"
    return message


def escaped_message(text: str) -> str:
    """Escape a message, in which a line break would end the command. Other control characters are made visible."""
    visible = re.sub(r"[^\r\n]+", lambda line: printable(line[0]), text)
    return visible.replace("%", "%25").replace("\r", "%0D").replace("\n", "%0A")


def escaped_property(text: str) -> str:
    """Escape a property value, which a comma or colon would also end."""
    return escaped_message(text).replace(":", "%3A").replace(",", "%2C")
