"""Derives the words without which a line of a service log cannot matter, from the fields, rules and signals in use."""

from collections.abc import Iterator
from typing import NamedTuple

from dscheck.traces.events.event import REPORTED_LEADER, Place
from dscheck.traces.formats.header_fields import FORMAT_FAMILY, REQUIREMENTS
from dscheck.traces.formats.service_logs.log_lines import FILE, TRACEBACK_START
from dscheck.traces.reading.detection.log_fields import (
    ALIASES,
    DOTTED_FIELDS,
    EVENT_FIELDS,
    ROLE,
    TERM_ONLY_WITH_ROLE,
    TEXT_KEYS,
)
from dscheck.traces.reading.draft import RELEVANT_WORDS
from dscheck.traces.reading.mapping.expressions import pattern_and_value
from dscheck.traces.reading.mapping.field_mapping import FieldMapping
from dscheck.traces.reading.mapping.rules import Rule
from dscheck.traces.reading.signals import SIGNALS
from dscheck.traces.reading.word_queries import (
    EVERY_LINE,
    NO_LINE,
    Query,
    all_of,
    any_of,
    key_query,
    pattern_query,
    phrase_query,
)

_CHECKED_OTHERS = ("other", "other.observes", f"other.{REPORTED_LEADER}")


class Relevance(NamedTuple):
    """The lines that the reader must see.

    Attributes:
        always: those that may be an event, or raise a doubt.
        if_json: those that may be an event if they hold an object.
        if_no_message: those that may be an event or a header if they have no message.
        enters_strings: a path may lead into JSON in a string, which raises a doubt if it is cut off.
        whole_entries: an indented line also needs those before it, back to the first line of its entry.
    """

    always: Query
    if_json: Query
    if_no_message: Query
    enters_strings: bool = False
    whole_entries: bool = False


def relevance_under(mapping: FieldMapping, *, has_spec: bool) -> Relevance | None:
    """Return the relevant lines of a log that is read with a mapping, or None if every line counts."""
    if mapping.carry or mapping.mentions or mapping.allows_crashes or any(rule.kind for rule in mapping.keep):
        return None
    always = [
        *map(pattern_query, SIGNALS),
        *map(phrase_query, (FORMAT_FAMILY, TRACEBACK_START)),
        *(_rule_query(rule) for rule in mapping.rules if _makes_events(rule)),
        *(_default_queries(has_spec=has_spec) if mapping.is_partial else ()),
        NO_LINE if mapping.rules else pattern_query(RELEVANT_WORDS),
    ]
    is_kept = any_of(map(_rule_query, mapping.keep)) if mapping.keep else EVERY_LINE
    has_node = all_of((is_kept, any_of(_rule_query(rule) for rule in mapping.rules if rule.name == "node")))
    if_no_message = any_of((has_node, *map(key_query, ("node", *REQUIREMENTS))))
    paths = (names for rule in (*mapping.rules, *mapping.keep) for names, _ in rule.lines[0].paths)
    return Relevance(any_of(always), has_node, if_no_message, enters_strings=any(len(names) > 1 for names in paths))


def _makes_events(rule: Rule) -> bool:
    """Return whether a record may be an event because this rule gives it a value."""
    return rule.name.partition(".")[0] in EVENT_FIELDS or rule.name in _CHECKED_OTHERS


def _default_queries(*, has_spec: bool) -> Iterator[Query]:
    """Yield the queries for the keys that make a record an event without a rule."""
    yield from map(key_query, sorted({*EVENT_FIELDS, *ALIASES["term"], REPORTED_LEADER} - {*TERM_ONLY_WITH_ROLE}))
    yield from (phrase_query(start) for start in DOTTED_FIELDS if start.removesuffix(".") in EVENT_FIELDS)
    yield all_of((any_of(map(key_query, ALIASES["role"])), pattern_query(ROLE)))
    if has_spec:
        yield key_query("observes")


def _rule_query(rule: Rule) -> Query:
    """Return the query for the lines to which a rule may give a value. For `keep`, that excludes `false`."""
    paths = [names for names, _ in rule.lines[0].paths]
    # A key that begins with `@` need not be written.
    keys = all_of(phrase_query(names[-1]) for names in paths if not names[-1].startswith("@"))
    if not rule.table or not rule.reads_one_path or paths[0][0] == FILE:
        return keys
    if not (rule.name == "keep" or rule.drops_on_purpose or paths[0][-1] in TEXT_KEYS):
        return keys  # A value without a translation gets a warning, unless it is a message.
    rows = (pattern_and_value(line.text, Place("", line.number)) for line in rule.lines[1:])
    no_values = ("null", "false") if rule.name == "keep" else ("null",)
    return all_of((keys, any_of(pattern_query(pattern) for pattern, value, _ in rows if value not in no_values)))
