"""Recognizes the files that dscheck has written, which `-o` may replace even if they are named like an input."""

import re
from pathlib import Path

from dscheck.base.decoding import decoded

_SAMPLE_BYTES = 1 << 16  # from each end of a file
_BEGINNING_OF_DIAGRAM = (
    r'<\?xml .*\n<svg .*class="dscheck"',
    r"<!DOCTYPE html>\n(?:<.*\n)*<title>.* – dscheck</title>",
    r"sequenceDiagram\n  %% .*; each message is drawn at its delivery\n",
    r".+ · .+\n(?:    .+\n)*\n    .*\n    .*[●◉│]",  # a diagram as text
)
_BEGINNING_OF_REPORT = (
    *_BEGINNING_OF_DIAGRAM,
    r'\{\s+"format": \d+,\s+"(?:dscheck|revision|verdict|outcome)": ',
    r'\{\s+"\$schema": "[^"]+sarif[^"]+",[^}]+"name": "dscheck"',
    r'<\?xml .*\n<testsuites name="dscheck"',
    r"::(?:error|warning|notice) .*title=dscheck",
    r"\nscenario \w+:",
    r'\{\n"#meta": \{"format": "ITF", "format-description": "[^"]+"\},\n',  # Other tools indent, or add a source.
    r'digraph .*\n  node \[shape=box, style=rounded, fontname="Helvetica"\];',
)
_SHIVIZ = re.escape(r"(?<host>[^\t\n]*)\t")
_TOTALS = r"[\d,]+ (?:(?:trace|check|run)s?\b[^:\n]*: (?:\d|UNKNOWN)|files? could not be ).*\n"
# Programs write the native format too, but only a converted event says where it came from.
_CONVERSION = r'\{(?:"format":|\s+"#meta": .*"dscheck": \{"format": )"dscheck-trace/(?s:.*)"src": ?\['


def is_report(path: Path) -> bool:
    """Return whether a file is a report of dscheck, in any format."""
    head, tail = _ends_of(path)
    if any(re.match(pattern, head) for pattern in (*_BEGINNING_OF_REPORT, _SHIVIZ)):
        return True
    return re.search(rf"(?m)^{_TOTALS}\Z", tail) is not None


def is_diagram(path: Path) -> bool:
    """Return whether a file is a diagram or a page of dscheck."""
    head, _ = _ends_of(path)
    return any(re.match(pattern, head) for pattern in _BEGINNING_OF_DIAGRAM)


def is_conversion(path: Path) -> bool:
    """Return whether `dscheck convert` has written a file."""
    head, _ = _ends_of(path)
    return any(re.match(pattern, head) for pattern in (_CONVERSION, _SHIVIZ))


def _ends_of(path: Path) -> tuple[str, str]:
    """Return the beginning and the end of a file, or empty texts if it cannot be read."""
    try:
        with path.open("rb") as file:
            head = file.read(_SAMPLE_BYTES)
            file.seek(max(0, path.stat().st_size - _SAMPLE_BYTES))
            return decoded(head), decoded(file.read())
    except OSError:
        return "", ""
