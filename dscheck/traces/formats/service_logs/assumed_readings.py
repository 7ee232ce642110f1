"""Finds the names, values and fields of a service log that were not simply read as they are written.

`ambiguities` knows particular second readings. The tests here know none: they describe the plain case, and the result
quotes whatever else there is.
"""

import re
import unicodedata
from collections.abc import Container, Hashable, Iterable, Iterator, Mapping
from functools import lru_cache
from typing import Any

from dscheck.traces.errors import shortened
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import PackedEvents, packed
from dscheck.traces.events.recorded_values import SCALAR_TYPES, Tuple, Unserializable, frozen, parts_of, text_of
from dscheck.traces.formats.fields import typed
from dscheck.traces.formats.mapping.expressions import as_text
from dscheck.traces.formats.service_logs.key_values import pair_text, unescaped
from dscheck.traces.formats.service_logs.log_fields import field_of_alias, is_interpreted, normalized
from dscheck.traces.formats.service_logs.log_lines import TEXT, LogRecord, nested_object
from dscheck.traces.formats.service_logs.node_detection import IDENTIFYING_KEYS
from dscheck.traces.lazy_pattern import lazy_pattern
from dscheck.wording import counted

IRREGULAR_VALUES = "A value could be read in another way"
RIVAL_FIELDS = "A key is named like an event field but is ignored"
MISSING_FIELDS = "A null is not compared with the spec, but read as a missing field"
ANNOUNCEMENTS = "Words that announce a leader do not count as a further leadership"

NAME_FIELDS = ("node", "peer", "lock", "key", "group", "msg", "op", "role", "f", "action")
VALUE_FIELDS = ("value", "result", "vars", "vars_before", "args")

# The next pair, the end of the text, or a bracket that closes a list of pairs.
_END = r"(?:[,;]?\s++[A-Za-z_@][\w.@/\[\]-]*+=|\s*+\Z|[)\]}](?![^\s:]))"
_PLAIN = (
    rf"""(?:"(?P<double>[^"\\]*+)"|'(?P<single>[^'\\]*+)')(?=[,;]?\s|{_END})"""
    rf"|(?P<word>[\w.:/@#+-]*+)(?<![.:])(?={_END})"
)
_NEXT_PAIR = lazy_pattern(r"\s[\w.]++=")
_FRACTION = lazy_pattern(r"-?\d++\.\d++")
_COMPARED = ("key", "value", "result")  # the fields in which 1 differs from "1"
_RESPELLED = ("True", "False", "nil")  # These may be strings, but equal a literal of JSON.
_COUNTERS = ("seq", "lc", "term", "ts_err")
_MAX_SHOWN = 60  # characters
_MAX_DEPTH = 8
_NOUNS = {"node": "nodes", "lock": "locks", "key": "keys", "group": "groups", "msg": "message ids"}
_LETTER_OR_NUMBER = lazy_pattern(r"([^\W\d_])|0*(\d+)(?:[.,]0++(?![.\d]))?")


def is_open(field: str) -> bool:
    """Return whether a field accepts any text, or is a counter, which has several spellings."""
    return field.partition(".")[0] in (*NAME_FIELDS, *VALUE_FIELDS, *_COUNTERS)


def irregular_values(
    logged: Mapping[str, Any], fields: Iterable[tuple[str, str]], untyped: Container[str] = ()
) -> Iterator[tuple[str, str]]:
    """Yield the text and the reading of each value that changes its type or its text on the way to its field.

    So does a pair whose value is neither one plain word nor a string without escapes.

    Args:
        fields: each key to examine, with each field that is read from it.
        untyped: the keys, other than those of pairs, whose values were logged without a type.
    """
    if not isinstance(logged, LogRecord):
        return
    for key in sorted(logged.lifted) if logged.written else ():
        if "\\\\" in (written := logged.written.get(key, "")):  # The escape may be the logger's or the object's.
            yield f"{key}={written}", ""
    text = str(logged.get(TEXT, ""))
    for key, field in fields:
        value = logged.get(key)
        if field in _COUNTERS:
            if isinstance(value, str) and value.endswith(",0") and _is_cut(value, number := typed(field, value)):
                yield f"{key}={value}", _literal(number)
            continue
        for pair in _pair_of(key).finditer(text) if text else ():
            if not _is_plain(pair, logged, key, field):
                end = _NEXT_PAIR.search(text, pair.start() + len(f"{key}={value}"), pair.start() + _MAX_SHOWN)
                reading = typed(field, value) if isinstance(value, str) else value
                yield text[pair.start() : end.start() if end else None], _literal(reading)
                break
        else:
            if isinstance(value, str):
                is_text = key in logged.following or key in untyped
                if logged.lifted and is_text and field in NAME_FIELDS and _FRACTION.fullmatch(value):
                    yield f"{key}={value}", _literal(value)  # The object may have spelled it `1.10`.
                elif change := _change(field, value, logged.is_untyped(key), is_text):
                    yield f"{key}={value}" if is_text else f'{key}="{value}"', change


@lru_cache(maxsize=1024)
def _change(field: str, written: str, is_parsed: bool, is_text: bool) -> str:
    """Return the reading of a string if it is another value. Text without a type may also be the JSON of its value."""
    reading = typed(field, written, written_as_text=is_parsed)
    if not written and field in NAME_FIELDS:  # It may also mean that the name is missing.
        is_kept = False
    elif field in _COMPARED or field not in NAME_FIELDS:
        is_kept = reading == written or (is_text and written == written.strip() and not _is_cut(written, reading))
    else:
        is_kept = as_text(reading) == written
    return "" if is_kept else _literal(reading)


def _is_cut(written: str, reading: Any) -> bool:
    """Return whether an integer is read from another text than its digits, such as `1,0`."""
    return reading.__class__ is int and str(reading) != written


def foreign_values(native: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Yield the text and the reading of each compared value of a type that JSON lacks, such as Python's bytes."""
    for field in _COMPARED:
        if (value := native.get(field)).__class__ not in SCALAR_TYPES:
            for part, _ in parts_of(value):
                if isinstance(part, Tuple | Unserializable):
                    yield str(part), text_of(part)[:_MAX_SHOWN]
                    break


@lru_cache(maxsize=256)
def _pair_of(key: str) -> re.Pattern[str]:
    """Return an expression for the pairs with a key. It begins with a literal, which `re` finds quickly."""
    return re.compile(rf"{re.escape(key)}(?<![\w.-]{re.escape(key)}) ?=(?:{_PLAIN})?")


def _is_plain(pair: re.Match[str], logged: LogRecord, key: str, field: str) -> bool:
    if pair.lastgroup is None:
        return False
    if pair.lastgroup == "word":
        text = pair.string
        sign = text[pair.end() : pair.end() + 2]
        is_stray_sign = sign.startswith((",", ";")) and text.count(sign) < text.count("=") - 1
        if is_stray_sign or logged.following.get(key) or (field in _COMPARED and pair["word"] in _RESPELLED):
            return False
    written = pair[pair.lastgroup]  # Unlike a name, a value may be a literal such as `None`.
    if pair.lastgroup != "word" and field in _COMPARED and typed(field, written) != written:
        return False  # "1" is read as a number, since some loggers quote every value.
    return field not in NAME_FIELDS or (written == (logged[key] or "") and _is_kept(field, written))


@lru_cache(maxsize=1024)
def _is_kept(field: str, name: str) -> bool:
    """Return whether a name is read as it is written. In JSON, a group may be a number."""
    return str(typed("key" if field == "group" else field, name)) == name


def rival_fields(
    unread: Iterable[tuple[Any, Any]], native: Mapping[str, Any], path: str = ""
) -> Iterator[tuple[str, str]]:
    """Yield the field and the text of each unread pair, at any depth, that is named like one but has another value."""
    for key, value in unread:
        if field := field_named_like(str(key)):
            if str(value) != str(native.get(field)):
                yield field, pair_text(f"{path}{key}", value)
        elif isinstance(value, str) and "{" not in value:
            continue
        elif (inner := value if isinstance(value, list) else nested_object(value)) and path.count(".") < _MAX_DEPTH:
            members = inner.items() if isinstance(inner, dict) else enumerate(inner)
            yield from rival_fields(members, native, f"{path}{key}.")


@lru_cache(maxsize=1024)
def field_named_like(key: str) -> str:
    """Return the field of which a key, or its last part, is a name or an alias; an empty string if there is none."""
    for name in (key, key.rpartition(".")[2].strip("@ ")):
        if normalized(name) in IDENTIFYING_KEYS:
            return "node"
        if is_interpreted(name):
            return field_of_alias(name)
    return ""


def similar_name_notes(trace: Trace) -> Iterator[str]:
    """Yield a note on the distinct names of each kind that have the same letters and numbers."""
    events = packed(trace.events)
    for attribute, noun in _NOUNS.items():
        first: dict[str, tuple[Any, int]] = {}
        similar = []
        for name, at in _distinct(events, attribute):
            if (earlier := first.setdefault(_skeleton(str(name)), (name, at)))[1] != at:
                similar.append((earlier, (name, at)))
        if similar:
            one, other = (f"{_literal(name)} ({events[at].place})" for name, at in similar[0])
            more = f" The same holds for {counted(len(similar) - 1, 'more pair')}." if len(similar) > 1 else ""
            yield f"The {noun} {one} and {other} are written alike, but are assumed to be different.{more}"


def _distinct(events: PackedEvents, attribute: str) -> list[tuple[Any, int]]:
    """Return each value of a field, and the position of the first event that has it."""
    first: dict[Hashable, tuple[Any, int]] = {}
    for at, name in enumerate(events.column(attribute) if events.marks(attribute).any() else ()):
        if name is not None:
            first.setdefault(frozen(name), (name, at))
    return list(first.values())


def _skeleton(name: str) -> str:
    """Return the letters and numbers of a name, without case, escapes and needless zeros."""
    text = unicodedata.normalize("NFKC", unescaped(name) if "\\" in name else name).casefold()
    return "".join([letter or f"{number}." for letter, number in _LETTER_OR_NUMBER.findall(text)])


def _literal(name: Any) -> str:
    return shortened(name) if isinstance(name, str) else "null" if name is None else str(name)[:_MAX_SHOWN]
