"""Separates the text that a service wrote from its *envelope*: what a container runtime or a collector put around it.

    2025-03-14T10:00:01Z stdout P elected state=LEA
    2025-03-14T10:00:01Z stdout F DER term=2

These two lines of a CRI runtime become one `LoggedLine`, with the text `elected state=LEADER term=2` and an envelope
that has `@time`. The keys that dscheck gives to an envelope begin with `@`; any others are the user's *custom fields*.

`unwrapped_lines` reads the lines of a file, and `message_lines` one record of a collector's export. Both pass each line
to `_unwrapped`, and leave the correction of its time to `collection_times`.
"""

import re
from collections.abc import Callable, Hashable, Iterable, Iterator
from itertools import chain
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.account import Cause
from dscheck.traces.logs.syntax.files.sources import Source, plain_text
from dscheck.traces.logs.syntax.json_text import object_or_none, objects_in_array, repeated_keys
from dscheck.traces.logs.syntax.service_logs.collection_times import (
    COLLECTED,
    times_of_further_lines,
    without_delay,
    written_time,
)
from dscheck.traces.logs.syntax.service_logs.log_lines import (
    CONTAINER,
    TIME,
    StackTraces,
    split_prefix,
)
from dscheck.traces.logs.syntax.signals import may_hold_event
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines

LoggedLine = tuple[int, dict[str, Any], str]  # the line number, the fields of the envelope, and the text
LineReader = Callable[[Source, SkippedLines], Iterator[LoggedLine]]

IS_PART = "@is_part"  # the line continues in the next message of the same writer
IS_SPLIT = "@is_split"  # the custom fields of this envelope belong to a part of a split line
WRAPPER = "@wrapper"  # the other fields of an exported record, which only rules can read
MAPPED_LABELS = "@labels"  # the labels of an exported record that a mapping reads
STREAM = "@stream"  # the labels of the record's stream, as pairs
CHANNEL = "@channel"  # separates a writer's stdout from its stderr, whose split lines may be interleaved

SYSLOG_ESCAPE = "#033["  # how rsyslog writes the start of a colour code
NO_MESSAGE = "(no message)"  # readers skip blank lines and stack traces, but the envelope alone may be an event
_ERRORS = ("stderr P ", "stderr F ")  # CRI's marks of a partial and a full line on stderr
_DOCKER_ERRORS = '"stream":"stderr"'
_NODE = lazy_pattern(r"""\bnode(?:_id|_name)?(?:=|["']: ?)["']?([^\s"',}]+)""")  # `node=n1` or `"node_id": "n1"`
_DOCKER_PART = 4096  # characters; Docker splits a line after 16 KiB


class FurtherLine(dict[str, Any]):
    """The envelope of a line that is not the first of its message. The custom fields of the message are kept apart.

    Attributes:
        is_dated: this line, or an earlier one after the first, starts with a timestamp.
    """

    def __init__(self, fields: dict[str, Any], custom: dict[str, Any], *, is_dated: bool) -> None:
        super().__init__(fields)
        self.custom = custom
        self.is_dated = is_dated


def unwrapped_lines(lines: Iterable[tuple[int, str]], skipped: SkippedLines) -> Iterator[LoggedLine]:
    """Yield the numbered lines of a log file, each of which may have the prefix of a container runtime.

    The parts into which CRI or Docker has split a line are joined, at the place of the last one.
    """
    open_lines = skipped.open_lines
    for number, line in lines:
        prefix, text = split_prefix(line)
        start = ""
        if TIME in prefix:
            # A part with custom fields is not joined. `_unwrapped` examines it instead.
            if is_part(line, text) and not has_own_fields(prefix):
                open_lines.setdefault(_stream({}, prefix, line, text), []).append((number, line))
                continue
            if open_lines and (parts := open_lines.pop(_stream({}, prefix, line, text), None)):
                skipped.add(parts[0][0], len(parts))
                start = "".join(split_prefix(part)[1] for _, part in parts)
        needs_unwrapping = prefix or "\x1b" in text or SYSLOG_ESCAPE in text  # a prefix, or colour codes
        if needs_unwrapping:
            yield _unwrapped(number, {}, line, skipped, (prefix, text), start)
        else:
            yield number, prefix, text
    for number, line in sorted(chain.from_iterable(open_lines.values())):  # Their ends are missing.
        yield _unwrapped(number, {}, line, skipped)


def message_lines(number: int, envelope: dict[str, Any], message: str, skipped: SkippedLines) -> Iterator[LoggedLine]:
    """Yield the lines of a collected message. A container prefix names the writer more exactly than the envelope."""
    writer = (envelope.get(CONTAINER), envelope.pop(CHANNEL, None))
    is_continued = envelope.pop(IS_PART, False)
    is_split = skipped.watch_for_split(number, envelope, message, is_continued=is_continued, writer=writer)
    lines = (plain_text(message).rstrip(" \t\r\n") or NO_MESSAGE).split("\n")
    if has_own_fields(envelope):
        coloured = {key: plain_text(text) for key, text in envelope.items() if isinstance(text, str) and "\x1b" in text}
        envelope.update(coloured | ({IS_SPLIT: True} if is_split else {}))
        if StackTraces().includes(lines[0]):
            lines.insert(0, NO_MESSAGE)
    yield _unwrapped(number, envelope, lines[0], skipped)
    if len(lines) == 1:
        return
    is_dated = False
    for line, time in zip(lines[1:], times_of_further_lines(envelope, lines), strict=True):
        custom = {key: value for key, value in envelope.items() if not key.startswith("@")}
        standard = {key: value for key, value in envelope.items() if key not in custom}
        _, fields, text = _unwrapped(number, standard | time, line, skipped)
        is_dated = is_dated or bool(custom and written_time(text))
        yield number, FurtherLine(fields, custom, is_dated=is_dated) if custom else fields, text


def array_elements(source: Source) -> Iterator[LoggedLine]:
    """Yield the objects of a JSON array as lines."""
    return ((number, {}, text) for number, _, text in objects_in_array(source.text(), source.name))


def _unwrapped(
    number: int,
    envelope: dict[str, Any],
    line: str,
    skipped: SkippedLines,
    split: tuple[dict[str, Any], str] | None = None,
    start: str = "",
) -> LoggedLine:
    """Move the prefix of a line into its envelope, and report to `skipped` what is doubtful about it.

    Args:
        envelope: what a collector has already said about the line.
        split: the result of `split_prefix`, if the caller has it.
        start: the text of the line's earlier parts.
    """
    prefix, text = split or split_prefix(line)
    if TIME in prefix:  # A container runtime has written the line.
        stream = _stream(envelope, prefix, line, text)
        skipped.watch_for_split(number, envelope, text, is_continued=is_part(line, text), writer=stream)
        if line.startswith("{") and (repeated := _keys_with_two_values(line, envelope, prefix)):
            skipped.doubt(number, f"gives `{min(repeated)}` two values", Cause.AMBIGUOUS)
    text = start + text
    if CONTAINER in prefix and may_have_second_prefix(text) and _has_prefix_like(prefix[CONTAINER], text):
        skipped.doubt(number, "names a second container, as if a line end was lost")
    if "\x1b" in text or SYSLOG_ESCAPE in text:  # colour codes, which the envelope had escaped
        text = plain_text(text.replace(SYSLOG_ESCAPE, "\x1b["))
    if TIME in prefix and prefix[TIME] in (None, ""):  # An envelope without a time must not hide that of its line.
        del prefix[TIME]
        if not text.startswith("{") and TIME in split_prefix(text)[0]:
            return _unwrapped(number, envelope | prefix, text, skipped)
    envelope = envelope | prefix if envelope else prefix
    if envelope.get(TIME) is not None:
        own_time = written_time(text)
        envelope = without_delay(envelope, own_time)
        if own_time is None:
            skipped.assume(COLLECTED)
    return number, envelope, text


def _keys_with_two_values(line: str, envelope: dict[str, Any], prefix: dict[str, Any]) -> list[str]:
    """Return the keys that a line of Docker's json-file driver repeats, or in which it contradicts the collector."""
    return [*repeated_keys(line, object_or_none(line) or {}), *contradicted_keys(envelope, prefix)]


def is_part(line: str, text: str) -> bool:
    """Return whether the envelope of a CRI runtime or of Docker says that the next line continues its text."""
    if line.startswith("{"):
        return len(line) > _DOCKER_PART and not (object_or_none(line) or {}).get("log", "").endswith("\n")
    return line.removesuffix(text).endswith(("stdout P ", "stderr P "))


def _stream(envelope: dict[str, Any], prefix: dict[str, Any], line: str, text: str) -> Hashable:
    """Identify the output that a line of a container runtime comes from."""
    is_error = line.removesuffix(text).endswith(_ERRORS) or _DOCKER_ERRORS in line
    return envelope.get(CONTAINER), prefix.get(CONTAINER), is_error


def text_in_plain_envelope(line: str) -> str | None:
    """Return the text of a line; None if its envelope has custom fields, a repeated key, an empty time or a part."""
    prefix, text = split_prefix(line)
    if TIME not in prefix:
        return text
    if line.startswith("{"):  # Docker's json-file driver
        has_custom_fields = len(prefix) > 1
        if has_custom_fields or repeated_keys(line, object_or_none(line) or {}):
            return None
    return text if prefix[TIME] and not is_part(line, text) else None


def has_own_fields(envelope: dict[str, Any]) -> bool:
    """Return whether an envelope has custom fields, which may be an event whatever the message is."""
    return any(not key.startswith("@") for key in envelope)


def contradicted_keys(envelope: dict[str, Any], inner: dict[str, Any]) -> list[str]:
    """Return the custom fields of an envelope to which `inner` gives a different value, ignoring case."""
    given = (key for key in inner if not key.startswith("@") and envelope.get(key) not in (None, ""))
    return [key for key in given if str(envelope[key]).lower() != str(inner[key]).lower()]


def may_have_second_prefix(text: str) -> bool:
    """Return whether a line end may have been lost before another container's line: `db-1 | ... db-2 | ...`."""
    return "| " in text or "[pod/" in text


def _has_prefix_like(container: str, text: str) -> bool:
    """Return whether a text has an event and the prefix of another replica of a container."""
    stem = re.escape(container.rstrip("0123456789"))
    names = re.findall(rf"({stem}\d++) ++\| |\[pod/([^/\]\s]++)/", text)
    return any(container not in pair for pair in names) and may_hold_event(text)


def named_node(message: LoggedLine) -> str:
    """Return the node that a message names in a field such as `node=n1`, or an empty string."""
    _, envelope, text = message
    return str(envelope.get("node") or (named[1] if (named := _NODE.search(plain_text(text))) else ""))
