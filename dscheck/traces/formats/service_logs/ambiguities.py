"""Finds the events of a service log that have a second reading, in which a violation could be hidden."""

import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from dscheck.traces.errors import shortened
from dscheck.traces.events.event import GROUP_SYNONYMS, REPORTED_LEADER, Place
from dscheck.traces.events.recorded_values import text_of
from dscheck.traces.formats.fields import typed
from dscheck.traces.formats.mapping.field_mapping import FieldMapping
from dscheck.traces.formats.numbering import OPERATION_KINDS
from dscheck.traces.formats.service_logs.key_values import SPEC_VALUES, unescaped
from dscheck.traces.formats.service_logs.leader_claims import may_lead, mentions_leader
from dscheck.traces.formats.service_logs.log_fields import (
    VECTOR_CLOCKS,
    ZONE_KEYS,
    aliases_in,
    is_interpreted,
    is_role,
    message_text,
    normalized,
    resembles_time,
    whole_number,
)
from dscheck.traces.formats.service_logs.log_lines import TEXT, LogRecord, TextRecord
from dscheck.traces.formats.service_logs.node_detection import IDENTIFYING_KEYS
from dscheck.traces.formats.spellings import NAME, Spellings
from dscheck.traces.lazy_pattern import lazy_pattern

_TERM_KEYS = frozenset({"term", "newterm", "currentterm", "raftterm"})
_TERM_IN_TEXT = lazy_pattern(
    r"""(?:term|epoch|ballot|generation|(?<![a-z])view)(?:[_. -]?(?:id|no|num|number))?["']?[ :=#(]{0,3}["']?\d+""",
    re.IGNORECASE,
)
_TERM_WON = lazy_pattern(
    r"\b(?:(?:elected|election|leader) (?:for|in|at|of)|(?:became|elected) leader[,:]?|won (?:the )?election[,:]?)"
    r" \(?term[ :=]{1,3}(\d{1,18})\b",
    re.IGNORECASE,
)
# Names whose reading depends on quotes or on the layout of the line.
_FRAGILE_NAME = lazy_pattern(r"""[\\'")\]}]|[^ -~]|[,;]\w++=|[.,;:]\Z|\A(?:-?\d+[.,]0|True|False)\Z""")
_REST_OF_WORD = lazy_pattern(r"[,;]\S++|[)\]}]\S*+")  # where a value is taken to end without a space
_NUMBER = lazy_pattern(r"#?\d+(?!\S)")
# What JavaScript prints for any object, and what loggers print for a value that they withhold.
_PLACEHOLDER = lazy_pattern(r"\[(?:object Object|Object|Array|Circular|Redacted|REDACTED|FILTERED)\]")
# A field that is almost a pair: `key = x`, `key=  x`, `key: x` or `put:key=x`. Quoted strings are passed over.
_NEAR_PAIR = lazy_pattern(
    r""""(?:[^"\\]++|\\.)*+"?|(?<![\w.-])(?=(([\w.]++)( ?=> ?| ?= ?|:) *+[^\s=]{1,200}+(?!=)))\w"""
)
_NAMES = ("node", "client", "key", "lock")
_IDS = IDENTIFYING_KEYS | {"msgid", "messageid"}
_IN_PROSE = ("peer", "action")  # Messages have these words before a colon.
_SPELLINGS = {"msg": ["msg_id", "message_id", "msgId", "messageId"]}


class Ambiguities:
    """Examines the events of one log, in order."""

    def __init__(self, mapping: FieldMapping, spellings: Spellings, *, has_spec: bool) -> None:
        self._step_fields = ("lc", *VECTOR_CLOCKS, *(["action"] if has_spec else []))
        self._prefixes = (SPEC_VALUES if has_spec else ("vars.",)) if mapping.is_partial else ()
        self._spellings = spellings
        self._source_paths = mapping.source_paths
        self._is_partial = mapping.is_partial
        self._mapped_keys = mapping.source_keys | mapping.source_paths
        self._value_keys = {"value", "result", *_paths_of(mapping, "value", "result")}
        self._typed_keys = {*self._value_keys, "key", *_paths_of(mapping, "key")}
        self._id_keys = _paths_of(mapping, *_NAMES, "msg", "op")
        self._mapped_names = frozenset(_paths_of(mapping, *_NAMES))
        self._kind_keys = _keys_of(mapping, "kind")
        self._keys = {
            field: _keys_of(mapping, field) if mapping.is_partial else _paths_of(mapping, field)
            for field in (*self._step_fields, "msg", "peer", "key", "value", "result")
        }
        self._action_keys = _keys_of(mapping, "action")
        of_results = (rule for rule in (*mapping.rules, *mapping.keep) if rule.kind in (None, "ok"))
        self._maps_result = any({"value", "result"} & {rule.lines[0].path, *rule.paths} for rule in of_results)
        self._reads_terms = mapping.is_partial and "term" not in mapping.fields
        self._take_arguments: set[str] = set()  # the functions that are invoked with a value

    def problem(self, logged: Mapping[str, Any], native: Mapping[str, Any], place: Place) -> str:
        """Describe the second reading of an event, as the predicate of a sentence; empty if it has none."""
        if isinstance(logged, LogRecord):
            for key, (one, other) in logged.conflicts.items():
                is_time = self._is_partial and key == aliases_in(logged).get("timestamp")
                if (
                    self._is_read(key)
                    or self._affects_value(key)
                    or (self._is_partial and _qualifies(key, native))
                    or (is_time and resembles_time(one) and resembles_time(other))
                ):
                    return f"gives `{key}` two values, {shortened(str(one))} and {shortened(str(other))}"
            for key, values in logged.overruled.items():
                is_compared = not self._typed_keys.isdisjoint((key, key.lower()))
                if is_compared and None not in values and self._is_read(key) and ("kind" in native or "f" in native):
                    return f"gives `{key}` two values, {' and '.join(shortened(text_of(one)) for one in values)}"
            if native.get("kind") in ("send", "recv") and any(key in logged.repeated for key in self._kind_keys):
                return "may be two events, because it gives their kind twice"
            is_step = logged.repeated and "action" in native and native.keys().isdisjoint(("role", "hold", "kind"))
            if is_step and any(key in logged.repeated for key in self._action_keys):
                return "may be two events, because it gives their action twice"
            if problem := self._cut_value(logged, native, place) or self._respelled_name(logged, place):
                return problem
            if logged.written and (problem := self._joined_escapes(logged, native, place)):
                return problem
        if "f" in native and (hidden := _PLACEHOLDER.search(str([*map(native.get, ("key", "value", "result"))]))):
            return f"has {shortened(hidden[0])}, which may stand for any value"
        if native.get("kind") == "invoke" and native.get("value", logged.get("value")) is not None:
            self._take_arguments.add(str(native.get("f")))
        if self._is_partial and (problem := self._second_result(logged, native)):
            return problem
        if TEXT in logged and (pair := self._near_pair(logged, native)):
            return f"has a field that was not understood: {shortened(pair)}"
        for key in ("Term", "TERM") if self._reads_terms else ():
            if key in logged and whole_number(logged[key]) not in (None, native.get("term")):
                return f"has the term {native.get('term')}, but `{key}` is {logged[key]}"
        role = str(native.get("role", ""))
        if self._reads_terms and mentions_leader(role) and (may_lead(role) or is_role(role)):
            return _other_term(logged, native.get("term"))
        return ""

    def _is_read(self, key: str) -> bool:
        return key in self._mapped_keys or (
            self._is_partial and (is_interpreted(key) or normalized(key) in IDENTIFYING_KEYS)
        )

    def _affects_value(self, path: str) -> bool:
        """Return whether a dotted path leads into an object that is read as a whole, or to one that a rule enters."""
        wholes = self._source_paths | ({"key", "value", "result"} if self._is_partial else set())
        return any(f".{whole}." in f".{path}" or whole.startswith(f"{path}.") for whole in wholes)

    def _second_result(self, logged: Mapping[str, Any], native: Mapping[str, Any]) -> str:
        """Find a `value` that `result` has replaced, although the operation has no argument that it could repeat."""
        if (value := logged.get("value")) is None or self._maps_result:
            return ""
        function = str(native.get("f"))
        if "result" in logged and function not in self._take_arguments and "f" in native:
            one, other = str(value), str(logged["result"])
            if one != other and "value" in aliases_in(logged):
                return f"has two results, {shortened(one)} in `value` and {shortened(other)} in `result`"
        return ""

    def _near_pair(self, logged: Mapping[str, Any], native: Mapping[str, Any]) -> str:
        """Find a field that an event lacks in the text outside its pairs."""
        kind, text = native.get("kind"), str(logged[TEXT])
        fields = self._step_fields
        if kind in ("send", "recv", "invoke"):  # A completion has the key of its invocation.
            fields += ("key",) if kind == "invoke" else ("peer", "msg")
        if kind == "ok" and "value" not in native and str(native.get("f")) not in self._take_arguments:
            fields += ("value", "result")
        wanted = {key: field for field in fields if field not in native for key in self._keys[field] if key in text}
        label = logged.label if isinstance(logged, LogRecord) else ""
        if (label in wanted and wanted[label] not in _IN_PROSE) or label.startswith(self._prefixes):
            return f"{label} {{...}}"
        read = {name: len(value) for name, value in native.items() if isinstance(value, dict | list)}
        if wanted or any(text.count(prefix) > read.get(prefix[:-1], 0) for prefix in self._prefixes):
            for pair, key, sign in _NEAR_PAIR.findall(text):
                field = wanted.get(key) or (key.startswith(self._prefixes) and "vars")
                if field in VECTOR_CLOCKS and "[" not in pair and "{" not in pair:
                    continue
                # `_cut_value` compares the words after an empty value.
                is_padded = sign == "= " and field not in ("value", "result")
                if field and not (field in _IN_PROSE and sign == ":") and (key not in logged or is_padded):
                    return str(pair)
        return ""

    def _cut_value(self, logged: LogRecord, native: Mapping[str, Any], place: Place) -> str:
        """Find two unquoted values that are equal only if they end at the first space.

        Prose often follows a name, so only a number counts as its continuation, as in `node=worker 2`.
        """
        keys = () if logged.following and isinstance(logged, TextRecord) else self._value_keys
        whole = [(key, "") for key in keys if logged.get(key).__class__ is str and key not in logged.following]
        for key, following in (*logged.following.items(), *whole):
            is_name = following and (key in _NAMES or self._is_id(key, native))
            if key in self._value_keys:
                words = following
            elif is_name and (number := (_NUMBER.match if key in _NAMES else _NUMBER.fullmatch)(following)):
                words = number[0]
            else:
                continue
            value = "null" if logged[key] is None else str(logged[key])
            noun = f"`{key}`" if is_name else "`value`"
            if (self._is_read(key) or key in native) and (
                problem := self._spellings.problem(noun, value, f"{value} {words}".strip(), place)
            ):
                return f"{problem}: quotes are dropped, and an unquoted value ends at a space"
        return ""

    def _respelled_name(self, logged: LogRecord, place: Place) -> str:
        """Find a name that is read in two ways, such as `a.` and `"a."`, or with and without its escapes."""
        for key in _name_keys(tuple(logged), self._mapped_names, is_partial=self._is_partial):
            if not isinstance(name := logged[key], str):
                continue
            written = logged.written.get(key, name)
            if (rest := logged.following.get(key)) and _REST_OF_WORD.fullmatch(rest):
                written += rest
            if not _FRAGILE_NAME.search(written):
                continue
            read = typed("lock", name) if logged.is_untyped(key) else name
            is_undecoded = key in logged.written and "\\" in read
            for text in (written, unescaped(written)) if is_undecoded else (written,):
                if problem := self._spellings.problem(NAME, text, read, place):
                    return problem
        return ""

    def _joined_escapes(self, logged: LogRecord, native: Mapping[str, Any], place: Place) -> str:
        """Find two texts that are read as one, because only one of them has valid escapes of JSON."""
        for key, written in logged.written.items():
            if "\\" not in written or not isinstance(read := logged.get(key), str) or "\\" not in read:
                continue
            if (self._is_read(key) or read in native.values()) and (
                problem := self._spellings.problem("escaped text", read, written.rstrip(".,;:"), place)
            ):
                return problem
        return ""

    def _is_id(self, key: str, native: Mapping[str, Any]) -> bool:
        """Return whether a key names a node, lock, object, message or operation."""
        is_native = key in ("msg", "op") and key in native
        return key in self._id_keys or (self._is_partial and (is_native or normalized(key) in _IDS))


def has_two_values(logged: Mapping[str, Any]) -> bool:
    """Return whether a line gives a key values that differ, if only in their types."""
    return isinstance(logged, LogRecord) and bool(logged.conflicts or logged.overruled)


def depends_on_data(logged: Mapping[str, Any], native: Mapping[str, Any]) -> bool:
    """Return whether an event with one reading, and no spelling to compare, may have two with other digits."""
    if not native.keys().isdisjoint(("f", "key", "value", "result")) or native.get("kind") in OPERATION_KINDS:
        return True
    if isinstance(logged, LogRecord) and any(logged.following.values()):
        return True
    # A leader's term is compared with the others in its line.
    other_keys = (key for key in logged if key != "term" and normalized(key) in _TERM_KEYS)
    return any(other_keys) or _TERM_WON.search(message_text(logged)) is not None


def _paths_of(mapping: FieldMapping, *fields: str) -> list[str]:
    return [path for rule in mapping.rules if rule.name in fields for path in rule.paths]


def _keys_of(mapping: FieldMapping, *fields: str) -> list[str]:
    """Return the keys that may give the fields. A rule for one kind leaves the usual keys to the other kinds."""
    paths = _paths_of(mapping, *fields)
    if paths and not (mapping.is_partial and mapping.replaced.isdisjoint(fields)):
        return paths
    return [*paths, *(key for field in fields for key in _SPELLINGS.get(field, [field]))]


@lru_cache(maxsize=1024)
def _name_keys(keys: tuple[str, ...], mapped: frozenset[str], *, is_partial: bool) -> list[str]:
    """Return the keys that may name a node, a lock or an object."""
    usual = {*_NAMES, *IDENTIFYING_KEYS} if is_partial else ()
    return [key for key in keys if key in mapped or normalized(key) in usual]


def _qualifies(key: str, native: Mapping[str, Any]) -> bool:
    """Return whether a key that other logs use freely says which message, operation, election or zone is meant."""
    if key in GROUP_SYNONYMS or key == REPORTED_LEADER:
        return "role" in native or "term" in native
    return normalized(key) in ZONE_KEYS or (key in ("peer", "op", "seq", "args") and key in native)


def _other_term(logged: Mapping[str, Any], term: Any) -> str:
    """Describe a term of a leader's record that is not the one that was read."""
    if term is None:
        mentions = (_TERM_IN_TEXT.search(f"{key}={value}") for key, value in logged.items())
        mention = next(filter(None, mentions), None)
        return f"has no field `term`, but says {shortened(mention[0])}" if mention else ""
    for key, value in logged.items():
        if key != "term" and normalized(key) in _TERM_KEYS and whole_number(value) not in (None, term):
            return f"has the term {term}, but `{key}` is {value}"
    won = _TERM_WON.search(message_text(logged))
    return f"has the term {term}, but says {shortened(won[0])}" if won and int(won[1]) != term else ""
