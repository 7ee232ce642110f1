"""Separates the text that a service wrote from what a container runtime or a log collector wrapped around it."""

import re
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from typing import Any, Literal

from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import Place
from dscheck.traces.formats.service_logs.log_lines import CONTAINER, PID, split_prefix
from dscheck.traces.formats.skipped_lines import SkippedLines
from dscheck.traces.formats.sources import Source, plain_text

LoggedLine = tuple[int, dict[str, Any], str]  # the line number, the fields of the envelope, and the text
LineReader = Callable[[Source, SkippedLines], Iterator[LoggedLine]]

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
# The time, host and program that syslog and `journalctl -o short`, `short-iso` or `short-precise` put before a message.
_SYSLOG_PREFIX = re.compile(r"(?:[A-Z][a-z]{2} [ \d]\d |\d{4}-\d\d-\d\dT)\d\d:\d\d:\S++ (\S++) ([^\s\[]++)\[(\d++)\]: ")
_NO_MESSAGE = "(no message)"  # readers skip blank lines, but the envelope alone may be an event


def plain_lines(source: Source, _: SkippedLines) -> Iterator[LoggedLine]:
    """Yield the lines of a log file, each of which may have the prefix of a container runtime."""
    for number, line in source.lines(errors="backslashreplace"):
        prefix, text = split_prefix(line)
        yield number, prefix, text


def system_lines(source: Source, skipped: SkippedLines) -> Iterator[LoggedLine]:
    """Yield the lines of a log for a named mapping, which expects them as the server wrote them."""
    for number, prefix, text in plain_lines(source, skipped):
        if syslog := _SYSLOG_PREFIX.match(text):
            yield number, {CONTAINER: f"{syslog[1]}/{syslog[2]}", PID: syslog[3]} | prefix, text[syslog.end() :]
        else:
            yield number, prefix, text


def message_lines(number: int, envelope: dict[str, Any], message: str) -> Iterator[LoggedLine]:
    """Yield the lines of a collected message. A container prefix names the writer more exactly than the envelope."""
    for line in (plain_text(message).rstrip() or _NO_MESSAGE).split("\n"):
        prefix, text = split_prefix(line)
        yield number, envelope | prefix, text


def date_of_unix_time(value: Any, unit: Literal["milliseconds", "microseconds"], place: Place) -> str:
    """Return a Unix time in ISO 8601, with as many digits as its unit has.

    Raises:
        TraceError: the value is not such a time.
    """
    try:
        return (_EPOCH + timedelta(**{unit: int(value)})).isoformat(timespec=unit)
    except (ValueError, TypeError, OverflowError):
        message = f"the timestamp is {shortened(str(value))}"
        raise TraceError(place, message, f"expected an integer number of {unit} since 1970") from None
