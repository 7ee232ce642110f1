"""Applies the rules of a mapping file, which translate logged records to native fields.

A rule such as `node = event.nid` gives a field the value of an expression. Indented lines such as `Send* -> send`
translate that value. docs/mapping-files.md describes the syntax, and `header_fields` handles the `header.` rules.
"""

import re
from collections.abc import Callable, Container, Iterable, Mapping
from contextlib import suppress
from dataclasses import field, replace
from functools import cached_property
from typing import Any, Literal

from dscheck.record import record
from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import REPORTED_LEADER, OrderKind, Place, TraceHeader
from dscheck.traces.formats.fields import typed
from dscheck.traces.formats.header_fields import (
    check_setting,
    constant,
    header_with,
)
from dscheck.traces.formats.mapping.expressions import (
    ABSENT,
    NULL,
    Dropped,
    MappingLine,
    Term,
    as_text,
    expanded,
    expression,
    paths_in,
)
from dscheck.traces.formats.mapping.log_pattern import put
from dscheck.traces.formats.timestamps import (
    NO_DEFAULTS,
    Seconds,
    TimeDefaults,
)

OBJECT_FIELDS = ("vars", "vars_before", "args", "vc", "vv", "other")
_MAX_CACHED = 10_000
_FIELDS_OF_GROUPS = ("role", "term", "group", "lock", "hold", "f", "key", "value")
_COMPARED_FIELDS = ("key", "value", "result")  # Their type depends on the log alone.
_NULLABLE_FIELDS = frozenset({*_COMPARED_FIELDS, "vars", "vars_before", "args", "other"})
_ELECTION_FIELDS = ("role", f"other.{REPORTED_LEADER}")


@record
class Rule:
    """The rule for one field.

    Attributes:
        name: the field, such as `node` or `vars.term`.
        kind: restricts the rule to events of this kind.
        source: computes the value before translation.
        table: the translations, tried in order. Each returns a value or ABSENT.
        known: a cache of translated strings; most logs have few distinct ones.
    """

    name: str
    kind: str | None
    source: Term
    table: tuple[Callable[[str, Any], Any], ...]
    lines: tuple[MappingLine, ...]
    known: dict[str, Any] = field(default_factory=dict, compare=False, repr=False)

    @property
    def line(self) -> int:
        """The line number in the mapping file."""
        return self.lines[0].number

    @property
    def is_in_seconds(self) -> bool:
        """Whether its source is `seconds(…)`."""
        return "= seconds(" in self.lines[0].text

    @property
    def is_concatenation(self) -> bool:
        """Whether its source has several terms. In a format without types, `null` is then a text like any other."""
        return " + " in self.lines[0].text

    @cached_property
    def paths(self) -> list[str]:
        """The paths in its source."""
        return paths_in(self.lines[0].text.partition("=")[2])

    def value(self, of: Mapping[str, Any], node: str, place: Place | None = None) -> Any:
        """Return the value of the field for a record, or ABSENT. Given its place, account for a dropped value."""
        value = self.source(of, node)
        if value is ABSENT:
            return value
        if value is NULL and any(line.text.partition("->")[0].strip() == "null" for line in self.lines[1:]):
            value = None
        elif value is NULL:
            self.lines[0].drops_null = True
            if not self.table:
                return ABSENT
            value = Dropped("null")
        if value.__class__ is not Dropped:
            self.lines[0].fits = True
            if not self.table:
                return value
            if value.__class__ is not str:
                value = self._translated(as_text(value), value)
            elif (value := self.known.get(text := value, self)) is self:
                value = self._translated(text, text)
                if len(self.known) < _MAX_CACHED:
                    self.known[text] = value
        if value.__class__ is not Dropped:
            return value
        if place is not None:
            self.lines[0].drop(value, place)
        return ABSENT

    def typed(self, text: str, of: Mapping[str, Any], *, is_untyped: bool) -> Any:
        """Convert a string to the type of the field. Remember one that loses its quotes or zeros in doing so."""
        value = typed(self.name, text, written_as_text=is_untyped)
        line = self.lines[0]
        if self.name not in _COMPARED_FIELDS or line.retyped or isinstance(value, str | list | tuple | dict):
            return value
        # `Spellings` compares the fractions that a record holds in the same way.
        if text not in map(of.get, self.paths) or (value.__class__ is int and text != str(value)):
            line.retyped = f"{shortened(text)} is read as {as_text(value)}"
        return value

    def _translated(self, text: str, value: Any) -> Any:
        for at, translated in enumerate(self.table, 1):
            if (result := translated(text, value)) is not ABSENT:
                self.lines[at].fits = True
                return Seconds(result) if value.__class__ is Seconds and result is not None else result
        return Dropped(text)


@record
class FieldMapping:
    """A parsed mapping file.

    Attributes:
        fields: the names that have a rule for all kinds of event.
        settings: the name and line of each setting.
    """

    rules: tuple[Rule, ...] = ()
    keep: tuple[Rule, ...] = ()
    header_rules: tuple[Rule, ...] = ()
    format: Literal["log", "ndjson", "text", "shiviz", "csv"] | None = None
    pattern: str | None = None
    delimiter: str | None = None
    unmatched: Literal["skip", "refuse"] | None = None
    sort: str | None = None
    messages: str | None = None
    detect: str | None = None
    carry: str | None = None
    mentions: tuple[tuple[re.Pattern[str], str], ...] = ()
    file: str = "mapping"
    fields: frozenset[str] = frozenset()
    times: TimeDefaults = NO_DEFAULTS
    settings: tuple[tuple[str, int], ...] = ()

    @property
    def source_keys(self) -> frozenset[str]:
        """The keys of a record at which the paths of the rules begin."""
        rules = (*self.rules, *self.keep)
        return frozenset(rule.lines[0].path for rule in rules)

    def with_groups(self, groups: Iterable[str]) -> "FieldMapping":
        """Return the mapping with a rule such as `lock = lock` for each such group of a pattern that it never uses."""
        used = {rule.name for rule in self.rules} | {path.partition(".")[0] for path in self.source_paths}
        names = [name for name in groups if name in _FIELDS_OF_GROUPS and name not in used and not self.is_partial]
        lines = [MappingLine(0, f"{name} = {name}", name, fits=True) for name in names]  # so that none is reported
        rules = [Rule(line.path, None, expression(line.path, Place(self.file, 0), line), (), (line,)) for line in lines]
        return replace(self, rules=(*self.rules, *rules), fields=self.fields.union(names))

    @property
    def source_paths(self) -> frozenset[str]:
        """The paths of all rules."""
        return frozenset(path for rule in (*self.rules, *self.keep) for path in rule.paths)

    @property
    def sources(self) -> list[tuple[str, str]]:
        """Pairs of a key that a rule may read and the field of that rule."""
        paths = ((path, rule.name) for rule in self.rules for path in rule.paths)
        return [(key, name) for path, name in paths for key in (path, path.partition(".")[0])]

    @cached_property
    def is_partial(self) -> bool:
        """Whether the rules cannot describe an event by themselves, and so only amend the default interpretation."""
        return "node" not in self.fields or self.fields <= {"node", "ts"}

    @property
    def describes_layout(self) -> bool:
        """Whether it says how to find the events of a log, and not only how to treat them."""
        return any((self.rules, self.keep, self.format, self.pattern, self.delimiter, self.detect))

    @property
    def sorts(self) -> bool:
        """Whether a setting or a header rule asks to sort the events."""
        return bool(self.sort) or any(rule.name == "sort" for rule in self.header_rules)

    def keeps(self, of: Mapping[str, Any], place: Place | None = None, *, of_texts: bool = False) -> bool:
        """Return whether the `keep` rules accept a record. Given its place, account for a dropped value."""
        return not self.keep or self._keep_value(of, place, of_texts=of_texts) is True

    def drops_other_kind(self, of: Mapping[str, Any]) -> bool:
        """Return whether a rule such as `send.keep`, which filters all records, has dropped one of another kind."""
        if not (kinds := {rule.kind for rule in self.keep} - {None}):
            return False
        if any(rule.kind is None and not replace(self, keep=(rule,)).keeps(of) for rule in self.keep):
            return False
        return kinds != {self.text_of("kind", of) or str(of.get("kind"))}

    def text_of(self, name: str, of: Mapping[str, Any]) -> str:
        """Return the value that the rules give a field of a record, as text; empty if there is none."""
        values = (rule.value(of, "") for rule in reversed(self.rules) if rule.name == name)
        with suppress(ValueError):  # `record` reports it
            return next((str(value) for value in values if value is not ABSENT and value is not None), "")
        return ""

    def _keep_value(self, of: Mapping[str, Any], place: Place | None = None, *, of_texts: bool = False) -> bool | None:
        """Return the decision of the last `keep` rule that has a value. In a record, 0 may be the id of a node."""
        with_nulls = _with_nulls(of) if of_texts else of
        for rule in reversed(self.keep):
            try:
                value = rule.value(of if with_nulls is of or rule.is_concatenation else with_nulls, "", place)
            except ValueError as error:
                raise self._error(rule, error, place) from None
            if value.__class__ is str:  # tables and text have no other Booleans
                text = value.strip().lower()
                return text != "false" and not (of_texts and rule.table and constant(text) == 0)
            if value is not ABSENT and value is not None:
                return value != 0 if rule.table else value is not False
        return None

    def knows(self, of: Mapping[str, Any]) -> bool:
        """Return whether the mapping gives a record a role or a reported leader, or skips it with `false`."""
        if not self.keeps(of):
            return self._keep_value(of) is False
        return any(rule.name in _ELECTION_FIELDS and rule.value(of, "") is not ABSENT for rule in self.rules)

    def mentioned_in(self, text: str) -> list[str]:
        """Return the nodes that the `mentions` settings find in a message."""
        return [expanded(match, name) for pattern, name in self.mentions for match in pattern.finditer(text)]

    def record(
        self, of: Mapping[str, Any], place: Place, *, of_texts: bool, defaults: dict[str, Any]
    ) -> dict[str, Any]:
        """Translate a logged record to a native one.

        Args:
            of_texts: the record comes from a format without types, so that strings may denote other values.
            defaults: the values of fields that have no rule.
        """
        if not self.rules:
            return defaults
        native = {name: value for name, value in defaults.items() if name not in self.fields}
        node = str(native.get("node", ""))
        pairs = _untyped_keys(of)
        objects = _Objects(native, defaults, of)
        is_whole = "call" in self.fields or ("call" in defaults and "f" in (*defaults, *self.fields))
        with_nulls = _with_nulls(of) if of_texts else of
        given: set[str] = set()
        for rule in self.rules:
            if rule.kind is not None and rule.kind not in _kinds_of(native, is_whole):
                continue
            # The text `null` is a value of an operation or a variable, but does not replace that of an earlier rule.
            is_whole_result = is_whole and rule.name == "value" and rule.kind not in (None, "invoke")
            name = "result" if is_whole_result else rule.name
            as_logged = with_nulls is of or (name.partition(".")[0] in _NULLABLE_FIELDS and name not in given)
            as_logged = as_logged or (rule.is_concatenation and (bool(rule.table) or name not in given))
            try:
                value = rule.value(of if as_logged else with_nulls, node, place)
            except ValueError as error:
                raise self._error(rule, error, place) from None
            if value is ABSENT:
                continue
            if value is None:
                rule.lines[0].drops_null = True
                continue
            given.add(name)
            if value.__class__ is str:
                value = rule.typed(value, of, is_untyped=of_texts or rule.lines[0].path in pairs)
            if "." in rule.name:
                objects.set_entry(rule.name, value)
            elif rule.name in OBJECT_FIELDS:
                objects.set_object(rule.name, value)
            elif is_whole_result:
                native["result"] = value
                native.setdefault("value", value)  # the completion of a write may repeat its argument
            else:
                native[rule.name] = value
                if rule.name == "node":
                    node = str(value)
        return native

    def _error(self, rule: Rule, error: ValueError, place: Place | None = None) -> TraceError:
        own = Place(self.file, rule.line)
        return TraceError(place or own, f"`{rule.name}` cannot be computed: {error}", str(own))

    def header(
        self,
        known: TraceHeader,
        of: Mapping[str, Any] | None = None,
        order: OrderKind | None = None,
        *,
        of_texts: bool = False,
    ) -> TraceHeader:
        """Apply the `header.` rules to a header.

        Args:
            of: the record to which their paths refer, which is not an event.
            order: the option of this name, which takes precedence.
            of_texts: as for `record`.
        """
        found: dict[str, Any] = {}
        for rule in self.header_rules:
            try:
                value = rule.value(of or {}, "")
            except ValueError as error:
                raise self._error(rule, error) from None
            if value.__class__ is str and rule.paths and (of_texts or rule.lines[0].path in _untyped_keys(of)):
                read = typed("value", value)
                value = read if rule.name.startswith("init.") or isinstance(read, str | int | float) else value
            if value is not ABSENT:
                check_setting(rule.name, value, Place(self.file, rule.line))
                found[rule.name] = value
        return header_with(known, found | {"order": order} if order else found, self.file)

    @property
    def unit(self) -> Any:
        """The value of `header.unit`, or None."""
        return next((rule.value({}, "") for rule in reversed(self.header_rules) if rule.name == "unit"), None)

    @property
    def has_errors_in_ns(self) -> bool:
        """Whether `ts_err` comes from `seconds(…)`, which returns nanoseconds."""
        return any(rule.name == "ts_err" and rule.is_in_seconds for rule in self.rules)

    @property
    def names_a_spec(self) -> bool:
        """Whether the mapping names a spec, in which case every field of the events may be needed."""
        return any(rule.name == "spec" for rule in self.header_rules)


def _untyped_keys(of: Mapping[str, Any] | None) -> Container[str]:
    """Return the keys of the pairs before a JSON object, which have no types."""
    return getattr(of, "following", ())


def _with_nulls(of: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a record of a format without types, with null for the text `null`."""
    return {key: None if text == "null" else text for key, text in of.items()} if "null" in of.values() else of


def _kinds_of(native: Mapping[str, Any], is_whole: bool) -> tuple[Any, ...]:
    """Return the kinds of event in a record. A whole operation has an invocation and a completion, by default `ok`."""
    return ("invoke", native.get("kind", "ok")) if is_whole else (native.get("kind", "internal"),)


class _Objects:
    """Fills the fields of a native record that hold objects, such as `vars`, whole or entry by entry."""

    def __init__(self, native: dict[str, Any], defaults: Mapping[str, Any], logged: Mapping[str, Any]) -> None:
        self._native = native
        self._defaults = defaults
        self._logged = logged
        self._entries: dict[str, dict[str, Any]] = {}  # what rules have given each object, which is then a copy

    def set_entry(self, path: str, value: Any) -> None:
        """Set an entry such as `vars.x`."""
        name, _, key = path.partition(".")
        if name not in self._entries:
            self._entries[name] = {}
            self._store(name, self._native.get(name, {}))
        self._entries[name][key] = value
        put(self._native, path, value)

    def set_object(self, name: str, value: Any) -> None:
        """Replace an object, but keep the entries that it lacks if a rule or a key such as `vars.x` gave them."""
        self._store(name, value)
        default = self._defaults.get(name)
        keys = [key for key in default if f"{name}.{key}" in self._logged] if isinstance(default, dict) else []
        separate = {key: self._defaults[name][key] for key in keys} | self._entries.get(name, {})
        for key, entry in separate.items():
            if not isinstance(value, dict) or key not in value:
                put(self._native, f"{name}.{key}", entry)

    def _store(self, name: str, value: Any) -> None:
        # The object may be a constant of the mapping, or a part of the logged record.
        self._native[name] = dict(value) if isinstance(value, dict) else value
