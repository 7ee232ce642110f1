"""Splits the *message* of a collector's record into lines, each with an envelope as in `log_envelopes`.

A collector may join several lines, and parse some of their fields. It gives all of them one time and one set of fields:

    time        2025-03-14T10:00:01Z
    role        leader
    message     10:00:01 elected
                10:00:05 sent a heartbeat

Copying that envelope to both lines would give two elections at 10:00:01. So only the first line gets the custom field
`role`. The second gets the time 10:00:05, and a `FurtherLine` that keeps `role` apart.
"""

from collections.abc import Iterator
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.syntax.files.sources import plain_text
from dscheck.traces.logs.syntax.service_logs.collection_times import times_of_further_lines, written_time
from dscheck.traces.logs.syntax.service_logs.log_envelopes import (
    NO_MESSAGE,
    LoggedLine,
    has_custom_fields,
    unwrapped_line,
)
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER, StackTraces
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines

# The reader of an export sets these keys of an envelope, and `message_lines` removes them.
IS_PART = "@is_part"  # the line continues in the next message of the same writer
CHANNEL = "@channel"  # separates a writer's stdout from its stderr, whose parts may be interleaved

IS_SPLIT = "@is_split"  # the custom fields of this envelope belong to any part of a split line, the last one too

_NODE = lazy_pattern(r"""\bnode(?:_id|_name)?(?:=|["']: ?)["']?([^\s"',}]+)""")  # `node=n1` or `"node_id": "n1"`


class FurtherLine(dict[str, Any]):
    """The envelope of a line that is not the first of its message. The custom fields of the message are kept apart.

    Attributes:
        is_dated: this line, or an earlier one after the first, starts with a timestamp.
    """

    def __init__(self, fields: dict[str, Any], custom: dict[str, Any], *, is_dated: bool) -> None:
        super().__init__(fields)
        self.custom = custom
        self.is_dated = is_dated


def message_lines(number: int, envelope: dict[str, Any], message: str, skipped: SkippedLines) -> Iterator[LoggedLine]:
    """Yield the lines of a collected message. This changes `envelope`, which the caller must not use again."""
    writer = (envelope.get(CONTAINER), envelope.pop(CHANNEL, None))
    is_continued = envelope.pop(IS_PART, False)
    is_split = skipped.watch_for_split(number, envelope, message, is_continued=is_continued, writer=writer)
    lines = (plain_text(message).rstrip(" \t\r\n") or NO_MESSAGE).split("\n")
    if has_custom_fields(envelope):
        _remove_colours(envelope)
        if is_split:
            envelope[IS_SPLIT] = True
        if StackTraces().includes(lines[0]):  # Readers skip that line, so the custom fields need another.
            lines.insert(0, NO_MESSAGE)
    yield unwrapped_line(number, envelope, lines[0], skipped)
    if len(lines) > 1:
        yield from _further_lines(number, envelope, lines, skipped)


def _remove_colours(envelope: dict[str, Any]) -> None:
    coloured = {key: text for key, text in envelope.items() if isinstance(text, str) and "\x1b" in text}
    envelope.update({key: plain_text(text) for key, text in coloured.items()})


def _further_lines(
    number: int, envelope: dict[str, Any], lines: list[str], skipped: SkippedLines
) -> Iterator[LoggedLine]:
    """Yield all lines of a message but the first."""
    is_dated = False
    for line, time in zip(lines[1:], times_of_further_lines(envelope, lines), strict=True):
        custom = {key: value for key, value in envelope.items() if not key.startswith("@")}
        standard = {key: value for key, value in envelope.items() if key not in custom}
        _, fields, text = unwrapped_line(number, standard | time, line, skipped)
        is_dated = is_dated or bool(custom and written_time(text))
        yield number, FurtherLine(fields, custom, is_dated=is_dated) if custom else fields, text


def named_node(message: LoggedLine) -> str:
    """Return the node that a message names in a field such as `node=n1`, or an empty string."""
    _, envelope, text = message
    return str(envelope.get("node") or (named[1] if (named := _NODE.search(plain_text(text))) else ""))
