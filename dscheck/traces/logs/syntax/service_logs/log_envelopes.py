"""Separates the text that a service wrote from its *envelope*: what a container runtime or a collector put around it.

    2025-03-14T10:00:01Z stdout P elected state=LEA
    2025-03-14T10:00:01Z stdout F DER term=2

These two lines of a CRI runtime become one `LoggedLine`, with the text `elected state=LEADER term=2` and an envelope
that has `@time`. The terms are:

    prefix          What a line itself has around its text, as `split_prefix` finds it: here the time.
    envelope        The prefix, and whatever a collector's record says about the line. The prefix overrides the record.
    custom field    A key of the envelope without `@`, which is the user's: the `role` of `{"log": "", "role": …}`.
    part            A piece of a line that the runtime has split, as the first line above is.
    doubt           A report that a line may record something that no check will see. It prevents an acceptance.
    `skipped`       The reader's account of one file: its lines without events, doubts, assumptions and waiting parts.

`unwrapped_lines` reads the lines of a file. `collected_messages` reads the records of a collector's export, and passes
each of their lines to `unwrapped_line`. `collection_times` corrects the time of an envelope.
"""

import re
from collections.abc import Callable, Hashable, Iterable, Iterator
from itertools import chain
from typing import Any

from dscheck.traces.account import Cause
from dscheck.traces.logs.syntax.files.sources import Source, plain_text
from dscheck.traces.logs.syntax.json_text import object_or_none, repeated_keys
from dscheck.traces.logs.syntax.service_logs.collection_times import (
    COLLECTED,
    without_delay,
    written_time,
)
from dscheck.traces.logs.syntax.service_logs.log_lines import (
    CONTAINER,
    TIME,
    split_prefix,
)
from dscheck.traces.logs.syntax.signals import may_hold_event
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines

LoggedLine = tuple[int, dict[str, Any], str]  # the line number, the fields of the envelope, and the text
LineReader = Callable[[Source, SkippedLines], Iterator[LoggedLine]]

WRAPPER = "@wrapper"  # the other fields of an exported record, which only rules can read
MAPPED_LABELS = "@labels"  # the labels of an exported record that a mapping reads
STREAM = "@stream"  # the labels by which a collector groups its records, as pairs

SYSLOG_ESCAPE = "#033["  # how rsyslog writes the start of a colour code
NO_MESSAGE = "(no message)"  # readers skip blank lines and stack traces, but the envelope alone may be an event
_CRI_STDERR = ("stderr P", "stderr F")  # the marks of a partial and a full line
_DOCKER_STDERR = '"stream":"stderr"'
_MIN_DOCKER_PART = 4096  # characters; Docker splits a line after 16 KiB, and a character has at most 4 bytes


def unwrapped_lines(lines: Iterable[tuple[int, str]], skipped: SkippedLines) -> Iterator[LoggedLine]:
    """Yield the numbered lines of a log file, each of which may have the prefix of a container runtime.

    The parts into which CRI or Docker has split a line are joined, at the place of the last one.
    """
    open_lines = skipped.open_lines  # for each stdout or stderr, the parts that wait for the end of their line
    for number, line in lines:
        prefix, text = split_prefix(line)
        if TIME in prefix:  # A container runtime has written the line.
            # A part with custom fields is not joined, but reported as a doubt if it may be an event.
            if is_part(line, text) and not has_custom_fields(prefix):
                open_lines.setdefault(_output_of({}, prefix, line, text), []).append((number, line))
                continue
            earlier_text = ""
            if open_lines and (parts := open_lines.pop(_output_of({}, prefix, line, text), None)):
                first_number, _ = parts[0]
                skipped.add(first_number, len(parts))  # Only the last part counts as the line of an event.
                earlier_text = "".join(split_prefix(part)[1] for _, part in parts)
            _report_runtime_doubts(number, {}, line, prefix, text, skipped)
            yield _with_envelope(number, {}, prefix, earlier_text + text, skipped)
        elif prefix or _has_colours(text):
            yield _with_envelope(number, {}, prefix, text, skipped)
        else:  # A bare line, with nothing to remove.
            yield number, prefix, text
    for number, line in sorted(chain.from_iterable(open_lines.values())):  # Their ends are missing.
        yield unwrapped_line(number, {}, line, skipped)


def unwrapped_line(number: int, envelope: dict[str, Any], line: str, skipped: SkippedLines) -> LoggedLine:
    """Move the prefix of one line into the envelope that it has so far. Report to `skipped` what is doubtful."""
    prefix, text = split_prefix(line)
    if TIME in prefix:
        _report_runtime_doubts(number, envelope, line, prefix, text, skipped)
    return _with_envelope(number, envelope, prefix, text, skipped)


def _with_envelope(
    number: int, envelope: dict[str, Any], prefix: dict[str, Any], text: str, skipped: SkippedLines
) -> LoggedLine:
    """Return a text without colour codes, and its whole envelope with the time at which the text was written.

    `envelope` is what a collector's record has said, or `{}`. `prefix` may be changed, and become the result.
    """
    if CONTAINER in prefix and may_have_second_prefix(text) and _hides_other_replica(prefix[CONTAINER], text):
        skipped.doubt(number, "names a second container, as if a line end was lost")
    if _has_colours(text):  # Reading the file has removed the plain codes, but not those that were escaped.
        text = plain_text(text.replace(SYSLOG_ESCAPE, "\x1b["))
    has_empty_time = TIME in prefix and prefix[TIME] in (None, "")  # Docker's `{"log": …}` without a `time`
    if has_empty_time:  # It must hide neither the collector's time, nor that of a second prefix inside the text.
        del prefix[TIME]
        has_inner_runtime_time = not text.startswith("{") and TIME in split_prefix(text)[0]
        if has_inner_runtime_time:
            return unwrapped_line(number, envelope | prefix, text, skipped)
    envelope = envelope | prefix if envelope else prefix
    if envelope.get(TIME) is not None:
        envelope = _with_time_of_writing(envelope, text, skipped)
    return number, envelope, text


def _with_time_of_writing(envelope: dict[str, Any], text: str, skipped: SkippedLines) -> dict[str, Any]:
    """Correct the time of collection by the timestamp of the text. Without one, assume that there was no delay."""
    own_time = written_time(text)
    if own_time is None:
        skipped.assume(COLLECTED)
    return without_delay(envelope, own_time)


def _has_colours(text: str) -> bool:
    return "\x1b" in text or SYSLOG_ESCAPE in text


def _report_runtime_doubts(
    number: int, envelope: dict[str, Any], line: str, prefix: dict[str, Any], text: str, skipped: SkippedLines
) -> None:
    """Doubt a line of a container runtime if it is a part that was not joined, or gives a key two values."""
    output = _output_of(envelope, prefix, line, text)
    skipped.watch_for_split(number, envelope, text, is_continued=is_part(line, text), writer=output)
    if line.startswith("{") and (repeated := _keys_with_two_values(line, envelope, prefix)):
        skipped.doubt(number, f"gives `{min(repeated)}` two values", Cause.AMBIGUOUS)


def _keys_with_two_values(line: str, envelope: dict[str, Any], prefix: dict[str, Any]) -> list[str]:
    """Return the keys that a line of Docker's json-file driver repeats, or in which it contradicts the collector."""
    return [*repeated_keys(line, object_or_none(line) or {}), *contradicted_keys(envelope, prefix)]


def is_part(line: str, text: str) -> bool:
    """Return whether the envelope of a CRI runtime or of Docker says that the next line continues its text."""
    if line.startswith("{"):
        return len(line) > _MIN_DOCKER_PART and not (object_or_none(line) or {}).get("log", "").endswith("\n")
    return _prefix_of(line, text).endswith(("stdout P", "stderr P"))


def _prefix_of(line: str, text: str) -> str:
    """Return what precedes the text of a line. If that is empty, an editor may have trimmed the space before it."""
    return line.removesuffix(text).removesuffix(" ")


def _output_of(envelope: dict[str, Any], prefix: dict[str, Any], line: str, text: str) -> Hashable:
    """Identify the stdout or stderr of one container. The parts of a line come from the same one."""
    is_stderr = _prefix_of(line, text).endswith(_CRI_STDERR) or _DOCKER_STDERR in line
    return envelope.get(CONTAINER), prefix.get(CONTAINER), is_stderr


def text_in_plain_envelope(line: str) -> str | None:
    """Return the text of a line; None if it is a part, or has custom fields, a repeated key or an empty time."""
    prefix, text = split_prefix(line)
    if TIME not in prefix:
        return text
    if line.startswith("{"):  # Docker's json-file driver
        has_more_than_time = len(prefix) > 1
        if has_more_than_time or repeated_keys(line, object_or_none(line) or {}):
            return None
    return text if prefix[TIME] and not is_part(line, text) else None


def has_custom_fields(envelope: dict[str, Any]) -> bool:
    """Return whether an envelope has custom fields, which may be an event whatever the message is."""
    return any(not key.startswith("@") for key in envelope)


def contradicted_keys(envelope: dict[str, Any], inner: dict[str, Any]) -> list[str]:
    """Return the custom fields of an envelope to which `inner` gives a different value, ignoring case."""
    given = (key for key in inner if not key.startswith("@") and envelope.get(key) not in (None, ""))
    return [key for key in given if str(envelope[key]).lower() != str(inner[key]).lower()]


def may_have_second_prefix(text: str) -> bool:
    """Return whether a line end may have been lost before another container's line: `db-1 | ... db-2 | ...`."""
    return "| " in text or "[pod/" in text


def _hides_other_replica(container: str, text: str) -> bool:
    """Return whether a text may have an event, and has the prefix of another replica or pod than `container`."""
    stem = re.escape(container.rstrip("0123456789"))
    compose_prefix = rf"({stem}\d++) ++\| "  # `db-2  | `, for the container `db-1`
    kubectl_prefix = r"\[pod/([^/\]\s]++)/"  # `[pod/db-2/`, for any container
    prefixes = re.findall(f"{compose_prefix}|{kubectl_prefix}", text)
    return any(container not in (replica, pod) for replica, pod in prefixes) and may_hold_event(text)
