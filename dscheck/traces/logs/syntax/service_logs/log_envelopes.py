"""Separates the text that a service wrote from what a container runtime or a log collector wrapped around it.

That wrapping is the *envelope*. Its timestamp says when the line was collected, so an earlier timestamp at the start of
the line corrects it. If the line omits its zone or date, the correction is at most 14 minutes.
"""

import re
from collections.abc import Callable, Hashable, Iterable, Iterator
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from functools import lru_cache
from itertools import chain
from typing import Any, Literal

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.account import Assumption, AssumptionKind, Cause, Subject
from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import Place
from dscheck.traces.logs.syntax.files.sources import Source, plain_text
from dscheck.traces.logs.syntax.json_text import object_or_none, objects_in_array, repeated_keys
from dscheck.traces.logs.syntax.service_logs.log_lines import (
    CONTAINER,
    INVOCATION,
    LEVEL,
    PID,
    TIME,
    StackTraces,
    leading_time,
    split_prefix,
)
from dscheck.traces.logs.syntax.signals import may_hold_event
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines
from dscheck.traces.logs.syntax.times.timestamps import (
    DAY,
    IN_LEAP_SECOND,
    LOCAL,
    MAX_LEAD,
    NO_DEFAULTS,
    SECOND,
    ZONE_STEP,
    TimeDefaults,
    Timestamp,
    parse_time,
    parse_unix_time,
)

LoggedLine = tuple[int, dict[str, Any], str]  # the line number, the fields of the envelope, and the text
LineReader = Callable[[Source, SkippedLines], Iterator[LoggedLine]]

IS_PART = "@is_part"  # the line continues in the next message of the same writer
IS_SPLIT = "@is_split"  # the custom fields of this envelope belong to a part of a split line
WRAPPER = "@wrapper"  # the other fields of an exported record, which only rules can read
MAPPED_LABELS = "@labels"  # the labels of an exported record that a mapping reads
STREAM = "@stream"  # the labels of the record's stream, as pairs
CHANNEL = "@channel"  # separates a writer's stdout from its stderr, whose split lines may be interleaved

COLLECTED = Assumption(
    AssumptionKind.CLOCKS,
    "A line without a timestamp of its own is assumed to have been collected without delay.",
    [Subject.TIMES],
)
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
# The time, host and program that syslog and the `short` formats of journalctl put before a message. Without a process
# id they resemble the start of any line, so the server's own timestamp must follow.
# Example: `Mar 14 10:00:01 host-1 etcd[7]: `. The groups are the host, the program and the process id.
_SYSLOG_HEADER = (
    r"(?:(?:[A-Z][a-z]{2} [ \d]\d |\d{4}-\d\d-\d\dT)\d\d:\d\d:|[A-Z][a-z]{2} \d{4}-\d\d-\d\d [\d:]{8} )\S++ (\S++) "
    r"([^\s\[]+)(?:\[(\d++)\])?: "
)
_SYSLOG_PREFIX = lazy_pattern(rf"{_SYSLOG_HEADER}(?(3)|(?=\d{{4}}-\d\d-\d\d \d|[IWEF]\d{{4}} \d|\d++:X ))")
SYSLOG_ESCAPE = "#033["  # how rsyslog writes the start of a colour code
NO_MESSAGE = "(no message)"  # readers skip blank lines and stack traces, but the envelope alone may be an event
_ERRORS = ("stderr P ", "stderr F ")  # CRI's marks of a partial and a full line on stderr
_DOCKER_ERRORS = '"stream":"stderr"'
_NODE = lazy_pattern(r"""\bnode(?:_id|_name)?(?:=|["']: ?)["']?([^\s"',}]+)""")  # `node=n1` or `"node_id": "n1"`
_WITH_EXPONENT = lazy_pattern(r"1\.(\d{9})(\d{0,9})\d*+e\+09\s")  # zap's `1.7419464002e+09`
# Two times, as in `2025-03-14T10:00:01.250456789Z 2025-03-14 10:00:01,250`.
_IN_ONE_MINUTE = lazy_pattern(
    r"(?P<day>\d{4}-\d\d-\d\d)T(?P<minute>\d\d:\d\d:)[0-5]\d\.\d{9}Z "
    r"(?P=day)[T ](?P=minute)(?P<second>[0-5]\d)(?:[.,](?P<fraction>\d{1,8}))?Z?",
    re.ASCII,
)
_DOCKER_PART = 4096  # characters; Docker splits a line after 16 KiB
_MEAN_YEAR = 146_097 * DAY // 400  # The Gregorian calendar has this many days in 400 years.


class FurtherLine(dict[str, Any]):
    """The envelope of a line that is not the first of its message. The custom fields of the message are kept apart.

    Attributes:
        is_dated: this line, or an earlier one after the first, starts with a timestamp.
    """

    def __init__(self, fields: dict[str, Any], custom: dict[str, Any], *, is_dated: bool) -> None:
        super().__init__(fields)
        self.custom = custom
        self.is_dated = is_dated


def array_elements(source: Source) -> Iterator[LoggedLine]:
    """Yield the objects of a JSON array as lines."""
    return ((number, {}, text) for number, _, text in objects_in_array(source.text(), source.name))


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


def _unwrapped(
    number: int,
    envelope: dict[str, Any],
    line: str,
    skipped: SkippedLines,
    split: tuple[dict[str, Any], str] | None = None,
    start: str = "",
) -> LoggedLine:
    """Remove the envelope of a line, which may be `split` already. `start` is the text of its earlier parts."""
    prefix, text = split or split_prefix(line)
    if TIME in prefix:
        stream = _stream(envelope, prefix, line, text)
        skipped.watch_for_split(number, envelope, text, is_continued=is_part(line, text), writer=stream)
        if line.startswith("{"):
            members = object_or_none(line) or {}
            if repeated := [*repeated_keys(line, members), *contradicted_keys(envelope, prefix)]:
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
        envelope = without_delay(envelope, own := written_time(text))
        if own is None:
            skipped.assume(COLLECTED)
    return number, envelope, text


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


def is_part(line: str, text: str) -> bool:
    """Return whether the envelope of a CRI runtime or of Docker says that the next line continues its text."""
    if line.startswith("{"):
        return len(line) > _DOCKER_PART and not (object_or_none(line) or {}).get("log", "").endswith("\n")
    return line.removesuffix(text).endswith(("stdout P ", "stderr P "))


def without_syslog_headers(lines: Iterable[LoggedLine], *, is_export: bool) -> Iterator[LoggedLine]:
    """Yield the lines of a log for a named mapping, which expects them as the server wrote them."""
    for number, prefix, text in lines:
        if not (syslog := _syslog_prefix(text)):
            yield number, prefix, text
            continue
        if syslog[3]:
            writer = f"{syslog[1]}/{syslog[2]}"
            # One stream may relay several hosts, and two streams may have hosts of the same name, so use both names.
            if is_export and CONTAINER in prefix:
                prefix.update({CONTAINER: f"{prefix[CONTAINER]}/{writer}", PID: syslog[3], INVOCATION: None})
            prefix.setdefault(CONTAINER, writer)
            prefix.setdefault(PID, syslog[3])
        message = text[syslog.end() :]
        if TIME in prefix:  # The header's time is also one of collection, so correct by the message's own.
            prefix.update(without_delay(prefix, written_time(message)))
        yield number, prefix, message


def has_own_fields(envelope: dict[str, Any]) -> bool:
    """Return whether an envelope has custom fields, which may be an event whatever the message is."""
    return any(not key.startswith("@") for key in envelope)


def named_node(message: LoggedLine) -> str:
    """Return the node that a message names in a field such as `node=n1`, or an empty string."""
    _, envelope, text = message
    return str(envelope.get("node") or (named[1] if (named := _NODE.search(plain_text(text))) else ""))


def _syslog_prefix(line: str) -> re.Match[str] | None:
    if (match := _SYSLOG_PREFIX.match(line)) is None or match[3]:
        return match
    is_of_logger = line.partition(" ")[0].endswith("Z") or LEVEL.fullmatch(match[1])  # Syslog writes no `Z` or level.
    return None if is_of_logger else match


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
    for line, time in zip(lines[1:], _further_times(envelope, lines), strict=True):
        custom = {key: value for key, value in envelope.items() if not key.startswith("@")}
        _, fields, text = _unwrapped(
            number, {key: envelope[key] for key in envelope if key not in custom} | time, line, skipped
        )
        is_dated = is_dated or bool(custom and written_time(text))
        yield number, FurtherLine(fields, custom, is_dated=is_dated) if custom else fields, text


def _further_times(envelope: dict[str, Any], lines: list[str]) -> Iterator[dict[str, Any]]:
    """Yield the time of each line after the first, if its timestamp is later than the time of the message.

    A collector that joins lines gives the message the time of the first. The others keep their distance from it.
    """
    time = envelope.get(TIME, "")
    written = written_time(lines[0]) if time and len(lines) > 1 else None
    latest = collected = _correctable(time) if written else None
    year = _EPOCH.year + (collected.time if collected else 0) // _MEAN_YEAR  # approximate; needed only for 29 February
    first = _parsed(written, year)
    start = first and _parsed(without_delay({TIME: time}, written)[TIME])
    if not (first and start and latest):  # The first line or the message has no usable time.
        yield from ({} for _ in lines[1:])
        return
    field: dict[str, Any] = {}
    for line in lines[1:]:
        own = _parsed(written_time(line), year)
        if own and (own.scale, own.period) == (first.scale, first.period):
            moment = start.time - start.time % first.resolution + own.time - first.time
            if 0 < own.period < 2 * (first.time - own.time):  # Midnight or New Year has passed.
                moment += DAY if own.period == DAY else (365 if year % 4 else 366) * DAY
            if moment > latest.time:
                with suppress(OverflowError):
                    latest = latest._replace(time=moment)
                    field = {TIME: date_text(latest)}
        yield field


def written_time(line: str) -> str | None:
    """Like `leading_time`, but also find a Unix time with an exponent, as zap writes it, and return it without one."""
    if match := _WITH_EXPONENT.match(line):
        return f"1{match[1]}.{match[2]}".removesuffix(".")
    return leading_time(line)


@lru_cache(maxsize=16)  # A collector often repeats the timestamp of the line.
def _parsed(text: str | None, year: int | None = None) -> Timestamp | None:
    """Parse a timestamp. If its day cannot be read, fall back on its time of day."""
    given = TimeDefaults(year=year) if year else NO_DEFAULTS
    return parse_time(text, given) or parse_time(text.partition(" ")[2]) if text else None


def _delay(collected: Timestamp, own: Timestamp) -> int:
    """Return the nanoseconds from writing to collection.

    If the zones may differ, the delay is known only modulo 15 minutes, and is taken to be from -1 to 14 minutes.
    """
    delay = collected.time - own.time
    has_one_scale = collected.scale.removesuffix(IN_LEAP_SECOND) == own.scale.removesuffix(IN_LEAP_SECOND)
    return delay if has_one_scale else (delay + MAX_LEAD) % ZONE_STEP - MAX_LEAD


def without_delay(envelope: dict[str, Any], written: str | None) -> dict[str, Any]:
    """Move the time of an envelope back to the timestamp of its text, which is earlier if the output was buffered.

    The envelope still supplies whatever the text omits: the date, the zone and finer digits. A timestamp that is later
    than the envelope's is used only to restore digits that the collector has dropped.
    """
    own = _parsed(written)
    collected = _correctable(envelope.get(TIME))
    if own is None or collected is None:
        return envelope
    return envelope | {TIME: _corrected(collected, own) or envelope[TIME]}


def time_of_writing(time: str, written: str | None) -> str:
    """Like `without_delay`, for the time of an exported record. A Unix time becomes a date."""
    if written and (corrected := _corrected_as_text(time, written)):
        return corrected
    unix_time = parse_unix_time(time)
    if own := _parsed(written):
        collected = unix_time or _correctable(time)
        if collected and (corrected := _corrected(collected, own)):
            return corrected
    return date_text(unix_time) if unix_time else time


def _corrected_as_text(collected: str, written: str) -> str | None:
    """Correct the nanoseconds of a container runtime by a coarser time in the same minute, without parsing either.

    Return None for any other pair of times, and if the written one is later.
    """
    match = _IN_ONE_MINUTE.fullmatch(f"{collected} {written}")
    if match is None:
        return None
    own = f"{match['day']}T{match['minute']}{match['second']}.{match['fraction'] or ''}"
    if collected.startswith(own):
        return collected
    return own.ljust(len(collected) - 1, "9") + "Z" if own < collected else None


def _corrected(collected: Timestamp, own: Timestamp) -> str | None:
    """Return the collector's time as corrected by the line's own timestamp, or None if it needs no correction."""
    delay = _delay(collected, own)
    scale = collected.scale.removesuffix(IN_LEAP_SECOND)
    is_finer = own.resolution < collected.resolution and -delay < collected.resolution  # Runtimes omit zeros.
    try:
        if own.scale.endswith(IN_LEAP_SECOND) and delay > -SECOND:  # `23:59:60.5` must not become `00:00:00.5`.
            return date_text(Timestamp(collected.time - delay, own.resolution, scale), is_leap=True)
        if delay >= own.resolution or is_finer:
            # Take the latest instant that the line's timestamp allows: `10:00:01.999` for `10:00:01`.
            last = collected.time - delay + own.resolution - 1
            return date_text(Timestamp(last, min(own.resolution, collected.resolution), scale))
        lacks_fraction = collected.time % SECOND == 0 and collected.resolution <= -delay < SECOND  # 10:00:01.000
        return date_text(collected._replace(time=collected.time - delay)) if lacks_fraction else None
    except OverflowError:
        return None


def runtime_time(envelope: dict[str, Any], written: Any) -> str | None:
    """Return the time of a line that a container runtime has dated too, or None if the two cannot be compared.

    The runtime's time is preferred, unless the collector's only adds digits to it.
    """
    collected: str = envelope[TIME]
    outer = _correctable(collected)
    inner = _correctable(written)
    if outer is None or inner is None or outer.scale != inner.scale:
        return None
    adds_digits = outer.resolution <= inner.resolution and 0 <= outer.time - inner.time < inner.resolution
    return collected if adds_digits else str(written)


def _correctable(time: Any) -> Timestamp | None:
    """Parse the time of an envelope, if it is text with a whole date."""
    found = _parsed(time) if isinstance(time, str) else None
    return found if found and not found.period else None


def date_text(timestamp: Timestamp, *, is_leap: bool = False) -> str:
    """Write a timestamp with the digits of its resolution: in UTC, unless its zone is missing or ambiguous."""
    seconds, nanoseconds = divmod(timestamp.time, SECOND)
    date, length, zone = _parts_of_date(seconds, timestamp.resolution, timestamp.scale, is_leap)
    return date + f".{nanoseconds:09}"[:length] + zone


@lru_cache(maxsize=256)
def _parts_of_date(seconds: int, resolution: int, full_scale: str, is_leap: bool) -> tuple[str, int, str]:
    """Return the text before the fraction, the length of the fraction including its point, and the zone."""
    digits = len(str(SECOND // resolution)) - 1
    scale, _, name = full_scale.removesuffix(IN_LEAP_SECOND).partition(" (")
    zone = name.partition(")")[0].lstrip("(") if scale == LOCAL else "Z"
    second = seconds % 60 + (60 if is_leap else 0)
    minute = _date_of_second(seconds - second).removesuffix(":00")
    return f"{minute}:{second:02}", digits + 1 if digits else 0, zone


@lru_cache(maxsize=256)
def _date_of_second(seconds: int) -> str:
    return (_EPOCH + timedelta(seconds=seconds)).isoformat().removesuffix("+00:00")


def date_of_unix_time(value: Any, unit: Literal["milliseconds", "microseconds"], place: Place) -> str:
    """Return a Unix time in ISO 8601, with as many digits as its unit has.

    Raises:
        TraceError: the value is not such a time.
    """
    digits = 3 if unit == "milliseconds" else 6
    try:
        seconds, fraction = divmod(int(value), 10**digits)
        return f"{_date_of_second(seconds)}.{fraction:0{digits}}+00:00"
    except (ValueError, TypeError, OverflowError):
        message = f"the timestamp is {shortened(str(value))}"
        raise TraceError(place, message, f"expected an integer number of {unit} since 1970") from None
