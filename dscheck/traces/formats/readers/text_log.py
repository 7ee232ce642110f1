"""Reader for text logs whose lines are described by a regular expression with named groups."""

import re
from collections.abc import Iterator
from dataclasses import replace
from functools import lru_cache, partial

from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import GROUP_SYNONYMS, LOSSY, Place, Trace
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import REVISION_FIELDS, kinds_of, marks_of
from dscheck.traces.events.unread_text import UnreadText
from dscheck.traces.formats.exports.journald import IS_OMITTED, OMITTED
from dscheck.traces.formats.mapping.field_mapping import FieldMapping
from dscheck.traces.formats.mapping.log_pattern import SYNONYMS, compiled, matched_groups, text_fields
from dscheck.traces.formats.mapping.mapping_parser import mapping_of
from dscheck.traces.formats.mapping.missed_sources import MissedGroups
from dscheck.traces.formats.readers.mapped import MappedReader
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.formats.service_logs.assumed_readings import IRREGULAR_VALUES, irregular_values, is_open
from dscheck.traces.formats.service_logs.custom_fields import CONTRADICTED, CustomFields, field_of_key
from dscheck.traces.formats.service_logs.log_envelopes import (
    NO_MESSAGE,
    FurtherLine,
    LineReader,
    LoggedLine,
    contradicted_keys,
    has_own_fields,
    plain_lines,
    system_lines,
    without_delay,
)
from dscheck.traces.formats.service_logs.log_fields import EVENT_FIELDS, VECTOR_CLOCKS, uninterpreted_text
from dscheck.traces.formats.service_logs.log_lines import (
    CONTAINER,
    TIME,
    StackTraces,
    TextRecord,
    leading_time,
    split_prefix,
)
from dscheck.traces.formats.service_logs.system_logs import has_role
from dscheck.traces.formats.skipped_lines import SkippedLines, resembles_event
from dscheck.traces.formats.sources import Source

NAME = "text"
_SEARCH_LENGTH = 2000  # characters; searching with a user's expression can take quadratic time
_NO_TIME = "The pattern reads no time of an operation, and text outside its groups is not searched for one."
_PART_OF_LINE = "The pattern matches only a part of each line, and text outside its match is not read."
_OUTSIDE_GROUPS = "Text outside the groups of the pattern is assumed to hide no violation"
_SPECIFIC_FIELDS = ("role", "hold", "kind")
_CHECKED_FIELDS = (*_SPECIFIC_FIELDS, "lc", *VECTOR_CLOCKS, "dot", "siblings")
_IN_FREE_GROUPS = "Words that a group takes as one text are assumed to hide no violation"
# Without a spec, these groups may take any text, and no other note says that it is not read.
_FREE_GROUPS = ("action", "event", "message", "peer", "op", "other", "step", "torn", "observes", LOSSY)
# These are free too, unless the events have one of the fields that give them a meaning.
_DEPENDENT_GROUPS = {
    ("value",): ("kind", "call"),
    ("ts",): _CHECKED_FIELDS,  # A whole operation has its own times.
    ("key", "value"): ("f", "vv", "dot", "vv_context", "siblings"),
    ("group", *GROUP_SYNONYMS): ("role", "term"),
}
_WORD = re.compile(r"\\[A-Za-z]|(\w+)")  # An escape such as `\s` is no part of the next word.


def read(
    source: Source, options: ReadOptions, why: str, format_name: str = NAME, lines: LineReader | None = None
) -> tuple[Trace, ...]:
    """Read the single execution in a text log. By default, each group is the field of the same name."""
    mapping = mapping_of(options)
    pattern = options.pattern or mapping.pattern
    if pattern is None:
        raise TraceError(
            Place(source.name, 0),
            "the text format needs a regular expression with named groups",
            r"pass --pattern '(?<ts>\d+) (?<node>\w+) (?<action>.*)', or set `pattern` in a mapping file",
        )
    expression = compiled(pattern, Place(source.name if options.pattern else mapping.file, 0), ())
    reader = MappedReader(source.name, options, text_fields, groups=expression.groupindex)
    lines = lines or (_whole_lines if reader.mapping.detect is None else plain_lines)
    notes: list[str] = []
    trace = reader.trace(_records(source, lines, expression, reader, notes), format_name, why)
    operations = kinds_of(trace.events, OPERATION_KINDS)
    if operations.any() and not marks_of(trace.events, "time")[operations].any() and trace.header.order != "total":
        notes.append(_NO_TIME)
    return (replace(trace, notes=(*trace.notes, *notes)),)


def _whole_lines(source: Source, _: SkippedLines) -> Iterator[LoggedLine]:
    """Yield the lines with their container prefix, which a user's expression describes too."""
    for number, line in source.lines(errors="backslashreplace"):
        yield number, split_prefix(line)[0], line


def _full_match(expression: re.Pattern[str], line: str) -> re.Match[str] | None:
    return expression.fullmatch(line.rstrip()) or expression.fullmatch(line)


def _with_aliases(match: re.Match[str]) -> TextRecord:
    """Return the groups of a match, also under the names of the fields that they stand for."""
    groups = matched_groups(match)
    return TextRecord({SYNONYMS.get(name, name): text for name, text in groups.items()} | groups)


def _open_fields(keys: tuple[str, ...], mapping: FieldMapping) -> list[tuple[str, str]]:
    """Return the keys of a record from which any text is accepted, and their fields."""
    defaults = [(key, SYNONYMS.get(key, key)) for key in keys if mapping.is_partial]
    return [(key, field) for key, field in dict.fromkeys((*defaults, *mapping.sources)) if is_open(field)]


def _occurs(expression: re.Pattern[str], line: str, start: int = 0) -> bool:
    """Return whether a part of a line matches. Overlapping windows keep the time linear."""
    starts = range(start, len(line), _SEARCH_LENGTH // 2)
    return any(expression.search(line, at, at + _SEARCH_LENGTH) for at in starts)


def _free_groups(expression: re.Pattern[str], fields: set[str], mapping: FieldMapping) -> list[str]:
    """Return the groups whose text could hold a second event without affecting any check."""
    if fields.isdisjoint((*_CHECKED_FIELDS, "call")) or not mapping.is_partial:
        return []
    known = fields.union(rule.name for rule in mapping.rules)
    unused = (name for names, needed in _DEPENDENT_GROUPS.items() if known.isdisjoint(needed) for name in names)
    names = dict.fromkeys((*_FREE_GROUPS, *REVISION_FIELDS, *unused))
    return [name for name in names if name in expression.groupindex and name not in mapping.source_keys]


def _matches_again(match: re.Match[str], *, searches: bool) -> bool:
    """Return whether a line has a second match, after the first one or after a carriage return."""
    line = match.string
    if searches and _occurs(match.re, line, max(1, match.end())):
        return True
    return "\r" in line and any(_full_match(match.re, part) for part in line.strip().split("\r")[1:])


def _outside_groups(match: re.Match[str]) -> str:
    """Return the text that a match has in no named group, which includes the earlier matches of a repeated one."""
    parts, end = [], 0
    for start, stop in sorted(map(match.span, match.re.groupindex)):
        if start > end:
            parts.append(match.string[end:start])
        end = max(end, stop)
    return " ".join(filter(None, map(str.strip, (*parts, match.string[end:]))))


def _describes_part_of_line(expression: re.Pattern[str], head: str) -> bool:
    """Return whether the expression matches none of the first lines in full, but a part of one."""
    lines = [line[:_SEARCH_LENGTH] for line in head.split("\n")]
    return not any(_full_match(expression, line) for line in lines) and any(map(expression.search, lines))


def _records(
    source: Source, lines: LineReader, expression: re.Pattern[str], reader: MappedReader, notes: list[str]
) -> Iterator[tuple[int, TextRecord]]:
    skipped = reader.skipped
    stack_traces = StackTraces()
    searches = _describes_part_of_line(expression, source.head)
    fields = {*expression.groupindex, *(name.partition(".")[0] for name in reader.mapping.names)}
    detect = reader.mapping.detect
    has_events = not fields.isdisjoint(EVENT_FIELDS - {"term", "lock", "seq"})
    reads_events = detect is None and (has_events or skipped.has_spec)  # Any group may be a variable of a spec.
    irregular, outside, in_free_groups = UnreadText(), UnreadText(), UnreadText()
    free_groups = [] if skipped.has_spec else _free_groups(expression, fields, reader.mapping)
    missed = MissedGroups(expression, reader.mapping.sources)
    literals = {"", *_WORD.findall(expression.pattern)}
    is_specific = not fields.isdisjoint(_SPECIFIC_FIELDS)
    custom = CustomFields(reader.mapping, skipped, expression.groupindex)
    matched = expression.search if searches else partial(_full_match, expression)
    skipped.is_event = lambda text: bool((match := matched(text)) and custom.is_event(_with_aliases(match)))
    open_fields = lru_cache(partial(_open_fields, mapping=reader.mapping))
    is_plain = lines in (_whole_lines, plain_lines)
    needs_correction = lines is _whole_lines and TIME in reader.mapping.source_keys  # Other readers correct all times.
    for number, prefix, line in lines(source, skipped) if detect is None else system_lines(source, skipped, lines):
        has_custom = bool(prefix) and has_own_fields(prefix)
        if has_custom and detect is not None:  # A named mapping reads only the text.
            unread = uninterpreted_text({key: value for key, value in prefix.items() if not key.startswith("@")})
            if resembles_event(unread):
                skipped.add_members(number, unread)
        if not line or line.isspace():
            custom.pass_over_line(number, prefix)
            continue
        skipped.watch_for_loss(number, line, prefix.get(CONTAINER, ""))
        text = split_prefix(line)[1]
        prefix.update(without_delay(prefix, leading_time(text)) if needs_correction else {})
        if stack_traces.includes(text, prefix.get(CONTAINER)):
            matches = _full_match(expression, line) if reads_events else detect and has_role(reader.mapping, text)
            matches = matches or (reads_events and searches and expression.search(line[:_SEARCH_LENGTH]))
            skipped.add_stack_trace(number, text, matches=bool(matches))
        elif line == NO_MESSAGE and not (has_custom and matched(line)):
            skipped.add(number)
        elif match := matched(line):
            if reads_events and _matches_again(match, searches=searches):
                skipped.doubt(number, "matches the pattern twice, but only the first match is read")
            if not (detect or searches or literals.issuperset(_WORD.findall(rest := _outside_groups(match)))):
                outside.add(source.name, number, rest)
            for name in free_groups:
                if len((part := match[name] or "").split(maxsplit=1)) > 1:
                    in_free_groups.add(source.name, number, part)
            groups = matched_groups(match)  # A field of the collector must not replace a part of the line.
            missed.add(line, groups, source.name, number)
            if reads_events and match.string != line and (whole := expression.fullmatch(line)):
                for name in (name for name, part in groups.items() if whole[name] not in (None, part)):
                    irregular.add(source.name, number, f"{name}={whole[name]}", shortened(groups[name]))
            is_further = isinstance(prefix, FurtherLine)
            envelope = custom.envelope_of(number, _with_aliases(match), prefix) if is_further else prefix
            if prefix and (hidden := contradicted_keys(prefix, groups)):
                skipped.add_members(number, " ".join(f"{key}={prefix[key]}" for key in hidden))
                custom.report(number, filter(field_of_key, hidden), CONTRADICTED)
            added = {key: value for key, value in envelope.items() if key not in groups}
            record = TextRecord(groups | added)
            if detect is None:  # Only Docker's envelope has types.
                untyped = groups if lines is _whole_lines else record
                for written, reading in irregular_values(record, open_fields(tuple(record)), untyped):
                    irregular.add(source.name, number, written, reading)
            if has_custom:
                custom.check_merged(number, record, added)
            if OMITTED in added and skipped.has_spec and reader.mapping.is_partial:  # Any field may be a variable.
                skipped.doubt(number, IS_OMITTED)
            yield number, record
            continue
        elif is_specific and _occurs(expression, line):
            skipped.add_partial_match(number, line)
        elif number == source.unterminated_line and number > 1 and (is_plain or source.last_text.endswith(line)):
            skipped.add_truncated(number, line)
        elif skipped.permitted:
            skipped.add_text(number, line)
        else:
            raise TraceError(
                Place(source.name, number),
                f"the regular expression does not match: {shortened(line)}",
                "pass --skip-unmatched, or set `unmatched = skip` in a mapping file, to skip such lines",
            )
        custom.pass_over_line(number, prefix)
    unread = _PART_OF_LINE if searches else outside.sentence(_OUTSIDE_GROUPS)
    notes += filter(None, (unread, in_free_groups.sentence(_IN_FREE_GROUPS), irregular.sentence(IRREGULAR_VALUES)))
    notes += missed.notes()
