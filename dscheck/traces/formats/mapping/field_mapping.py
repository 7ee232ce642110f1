"""Parser and interpreter for mapping files, which translate logged records to native fields.

A rule such as `node = event.nid` gives a field the value at a path, a constant or a concatenation. Indented lines
such as `Send* -> send` translate that value. docs/mapping-files.md describes the syntax, and `header_fields`
handles the `header.` rules.

Rules that never match are reported, because a misspelled path would otherwise disable a check silently.
"""

import json
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import field, replace
from textwrap import dedent
from typing import Any, Literal

from dscheck.record import mutable, record
from dscheck.spelling import closest, hint
from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import GROUP_NAMES, REPORTED_LEADER, Place, TraceHeader
from dscheck.traces.formats.fields import FIELDS, KINDS, typed
from dscheck.traces.formats.header_fields import (
    HEADER_NAMES,
    check_setting,
    constant,
    header_with,
    is_header_field,
    may_be_a_path,
    setting,
)
from dscheck.traces.formats.json_text import DECODER
from dscheck.traces.formats.mapping.log_pattern import put
from dscheck.traces.formats.mapping.named_mappings import mapping_names, named_mapping_text
from dscheck.traces.formats.mapping.whole_operations import FIELDS_OF_OPERATIONS
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.formats.timestamps import (
    NO_DEFAULTS,
    Seconds,
    TimeDefaults,
    date_in_nanoseconds,
    seconds_in_nanoseconds,
)

_MAX_NOTES = 12


@mutable
class MappingLine:
    """A line of a mapping file, and whether it has been used.

    Attributes:
        path: the first key of its path, or empty.
        fits: it has matched at least one record.
        untranslated: for a rule, the first value that none of its translations matched.
        drops_null: for a rule, it has found a null, which it treats as absent.
        invalid_json: for a rule, a string that its path enters, and that only begins like a JSON object.
    """

    number: int
    text: str
    path: str = ""
    fits: bool = field(default=False, compare=False)
    untranslated: str | None = field(default=None, compare=False)
    drops_null: bool = field(default=False, compare=False)
    invalid_json: str = field(default="", compare=False)


def unused_line_notes(file: str, rules: Iterable[tuple[MappingLine, ...]], names: Iterable[str]) -> tuple[str, ...]:
    """Return a note for each line that matched no record.

    Args:
        rules: for each rule, its own line followed by those of its translations.
        names: the keys seen in the records, for spelling suggestions.
    """
    known = list(names)
    notes: dict[int, str] = {}
    for first, *translations in rules:
        if not first.fits:
            near = closest(first.path, known) if first.path and first.path not in known else ""
            hint = f": did you mean `{near}`?" if near else "."
            also = f" (and lines {translations[0].number} to {translations[-1].number})" if translations else ""
            notes[first.number] = (
                f"{file}:{first.number}: no record has a value for `{shortened(first.text)[1:-1]}`{also}{hint}"
            )
            continue
        for translation in translations:
            if not translation.fits:
                hint = "" if first.untranslated is None else f"; no translation matches {shortened(first.untranslated)}"
                notes[translation.number] = (
                    f"{file}:{translation.number}: no record matches `{shortened(translation.text)[1:-1]}`{hint}."
                )
    ordered_notes = [notes[number] for number in sorted(notes)]
    if len(ordered_notes) > _MAX_NOTES:
        more = ", ".join(map(str, sorted(notes)[_MAX_NOTES:]))
        ordered_notes[_MAX_NOTES:] = [f"No record matches these lines of {file} either: {more}."]
    return tuple(ordered_notes)


ABSENT: Any = object()
_NULL: Any = object()  # what a path finds where the record has null
_ENCODER = json.JSONEncoder(sort_keys=True, separators=(",", ":"))
_MAX_CACHED = 10_000
_SETTINGS = {
    "format": ("log", "ndjson", "text", "shiviz", "csv"),
    "pattern": (),
    "delimiter": (),
    "unmatched": ("skip", "refuse"),
    "sort": ("time",),
    "messages": ("in-order",),
    "detect": (),
    "carry": ("node",),
    "mentions": (),
    "time_zone": (),
    "year": (),
    "time_unit": (),
}
_TIME_SETTINGS = {"time_zone": "zone", "year": "year", "time_unit": "unit"}
_TIME_FIELDS = ("ts", "call", "return")
_FIELDS_OF_GROUPS = ("role", "term", "group", "lock", "hold", "f", "key", "value")
_ELECTION_FIELDS = ("role", f"other.{REPORTED_LEADER}")
_PARTS = ("vars", "vars_before", "args", "vc", "vv", "other")
_NEVER_NULL = tuple(f"other.{name}" for name in ("step", "message", "observes", REPORTED_LEADER))
_LINE = re.compile(r"(?P<name>[A-Za-z_][^\s=]*)\s*=\s*(?P<value>.*?)\s*")
_FUNCTION = re.compile(r"(own|date|seconds)\((.*)\)")
_NAME = re.compile(r"[\w-]+")
_HEXADECIMAL = re.compile(r"hex\(((?:0x)?[0-9a-fA-F]{1,16})\)")
_JSON_OBJECT = re.compile(r'[\s\[]*\{\s*"')
_COMMENT = re.compile(r'(?:"[^"]*"|[^"]*?)\s#\s')
_SEGMENT = re.compile(r'"(?:[^"\\]|\\.)*"|[^.]+')

Term = Callable[[Mapping[str, Any], str], Any]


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
    def paths(self) -> list[str]:
        """The paths in the terms of its source, without quotes. A single string in quotes is a constant."""
        terms = map(str.strip, self.lines[0].text.partition("=")[2].split(" + "))
        return [_FUNCTION.sub(r"\2", term).replace('"', "") for term in terms if not re.fullmatch('"[^"]*"', term)]

    def value(self, of: Mapping[str, Any], node: str) -> Any:
        """Return the value of the field for a record, or ABSENT."""
        value = self.source(of, node)
        if value is ABSENT:
            return value
        if value is _NULL:
            self.lines[0].drops_null = True
            return ABSENT
        self.lines[0].fits = True
        if not self.table:
            return value
        if value.__class__ is not str:
            return self._translated(as_text(value), value)
        result = self.known.get(value, self)
        if result is self:
            result = self._translated(value, value)
            if len(self.known) < _MAX_CACHED:
                self.known[value] = result
        return result

    def _translated(self, text: str, value: Any) -> Any:
        for at, translated in enumerate(self.table, 1):
            if (result := translated(text, value)) is not ABSENT:
                self.lines[at].fits = True
                return result
        if self.lines[0].untranslated is None:
            self.lines[0].untranslated = text
        return ABSENT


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
        used = {word for rule in self.rules for word in re.findall(r"\w+", rule.lines[0].text)} | self.source_keys
        names = [name for name in groups if name in _FIELDS_OF_GROUPS and name not in used and not self.is_partial]
        rules = [_rule(name, name, Place(self.file, 0)) for name in names]
        for rule in rules:
            rule.lines[0].fits = True  # it is on no line that could be reported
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

    @property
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

    def keeps(self, of: Mapping[str, Any]) -> bool:
        """Return whether the `keep` rules accept a record."""
        return not self.keep or self._keep_value(of) is True

    def drops_other_kind(self, of: Mapping[str, Any]) -> bool:
        """Return whether a rule such as `send.keep`, which filters all records, has dropped one of another kind."""
        if not (kinds := {rule.kind for rule in self.keep} - {None}):
            return False
        if any(rule.kind is None and not replace(self, keep=(rule,)).keeps(of) for rule in self.keep):
            return False
        values = [of.get("kind"), *(rule.value(of, "") for rule in self.rules if rule.name == "kind")]
        return kinds != {str(next(value for value in reversed(values) if value is not ABSENT))}

    def _keep_value(self, of: Mapping[str, Any]) -> bool | None:
        """Return the decision of the last `keep` rule that has a value. In a record, 0 may be the id of a node."""
        for rule in reversed(self.keep):
            value = rule.value(of, "")
            if value.__class__ is str:  # tables and text have no other Booleans
                return value.lower() != "false"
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
        return [match.expand(name) for expression, name in self.mentions for match in expression.finditer(text)]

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
        own_parts: dict[str, Any] = {}
        entries: dict[str, Any] = {}  # the values of the rules such as `vars.x`
        # A whole operation is an invocation and a completion, which is `ok` by default.
        is_whole = "call" in self.fields or ("call" in defaults and "f" in (*defaults, *self.fields))
        for rule in self.rules:
            if rule.kind is not None and rule.kind not in (
                ("invoke", native.get("kind", "ok")) if is_whole else (native.get("kind", "internal"),)
            ):
                continue
            try:
                value = rule.value(of, node)
            except ValueError as error:
                raise TraceError(
                    place, f"`{rule.name}` cannot be computed: {error}", f"{self.file}:{rule.line}"
                ) from None
            if value is ABSENT:
                continue
            if value is None:
                rule.lines[0].drops_null = True
                continue
            if value.__class__ is str:
                value = typed(rule.name, value, written_as_text=of_texts)
            if "." in rule.name:
                outer = rule.name.partition(".")[0]
                part = native.get(outer, {})
                if isinstance(part, dict) and part is not own_parts.get(outer):
                    native[outer] = own_parts[outer] = dict(part)  # it may be a constant, or a part of the record
                put(native, rule.name, value)
                entries[rule.name] = value
            elif is_whole and rule.name == "value" and rule.kind not in (None, "invoke"):
                native["result"] = value
                native.setdefault("value", value)  # the completion of a write may repeat its argument
            elif rule.name in _PARTS:
                native[rule.name] = own_parts[rule.name] = dict(value) if isinstance(value, dict) else value
                for key, entry in _separate_entries(rule.name, entries, defaults, of).items():
                    if not isinstance(value, dict) or key not in value:
                        put(native, f"{rule.name}.{key}", entry)
            else:
                native[rule.name] = value
                if rule.name == "node":
                    node = str(value)
        return native

    def header(self, known: TraceHeader, of: Mapping[str, Any] | None = None) -> TraceHeader:
        """Apply the `header.` rules to a header. Their paths refer to `of`, a record that is not an event."""
        found: dict[str, Any] = {}
        for rule in self.header_rules:
            value = rule.value(of or {}, "")
            if value is not ABSENT:
                check_setting(rule.name, value, Place(self.file, rule.line))
                found[rule.name] = value
        return header_with(known, found, self.file)

    def unfitted(self, names: Collection[str], *, of_operations: bool = False) -> tuple[str, ...]:
        """Return notes on unused rules and fields. `names` are the keys seen in the records.

        Args:
            of_operations: the records are whole operations, where a missing outcome or result has a meaning.
        """
        if self.detect is not None:  # no log has every message of a system
            return ()
        rules = (*self.rules, *self.header_rules, *self.keep)
        notes = unused_line_notes(self.file, [rule.lines for rule in rules], names)
        decisive = ("role", "hold", "f", *(("kind", *FIELDS_OF_OPERATIONS) if of_operations else ()))
        for rule in (rule for rule in self.rules if rule.name in decisive):
            first, *translations = rule.lines
            if first.untranslated is not None and all(line.fits for line in translations):  # otherwise quoted above
                example = shortened(first.untranslated)
                notes = (
                    *notes,
                    f"{self.file}:{first.number}: values such as {example} match no translation of `{rule.name}`.",
                )
        # Null is a value of a variable. For an operation, it differs from absence only if another value then applies.
        values = [rule for rule in self.rules if rule.name == "value"]
        values = values if self.is_partial and "value" not in self.fields else values[1:]
        of_spec = ("vars.", "vars_before.", "args.", "other.")
        parts = [rule for rule in self.rules if rule.name.startswith(of_spec) and rule.name not in _NEVER_NULL]
        if lines := ", ".join(str(rule.line) for rule in (*parts, *values) if rule.lines[0].drops_null):
            notes = (*notes, f"In these lines of {self.file}, null is assumed to mean no value, not `none`: {lines}.")
        for name, keys in (("term", ("term",)), ("group", GROUP_NAMES)):
            key = next((key for key in keys if key in names), None)
            if not self.is_partial and "role" in self.fields and key and name not in self.fields:
                notes = (*notes, f"{self.file} ignores the field `{key}` of the log; add `{name} = {key}` to use it.")
        return notes

    def doubts(self) -> Iterator[str]:
        """Yield what the rules could not read in the records so far, as predicates of sentences about their file."""
        for line in (rule.lines[0] for rule in (*self.rules, *self.keep) if rule.lines[0].invalid_json):
            yield f"has invalid JSON where {self.file}:{line.number} reads a string: {shortened(line.invalid_json)}"

    @property
    def unit(self) -> Any:
        """The value of `header.unit`, or None."""
        return next((rule.value({}, "") for rule in reversed(self.header_rules) if rule.name == "unit"), None)

    @property
    def has_errors_in_ns(self) -> bool:
        """Whether `ts_err` comes from `seconds(…)`, which returns nanoseconds."""
        return any(rule.name == "ts_err" and "= seconds(" in rule.lines[0].text for rule in self.rules)

    @property
    def names_a_spec(self) -> bool:
        """Whether the mapping names a spec, in which case every field of the events may be needed."""
        return any(rule.name == "spec" for rule in self.header_rules)


def _separate_entries(
    name: str, entries: Mapping[str, Any], defaults: Mapping[str, Any], of: Mapping[str, Any]
) -> dict[str, Any]:
    """Return the entries of an object such as `vars` that a key of the record or a rule, such as `vars.x`, gives."""
    default = defaults.get(name)
    logged = {key: default[key] for key in default if f"{name}.{key}" in of} if isinstance(default, dict) else {}
    return logged | {key.partition(".")[2]: value for key, value in entries.items() if key.startswith(f"{name}.")}


def as_text(value: Any) -> str:
    """Return a string unchanged, and any other value as JSON with sorted keys."""
    return str(value) if value.__class__ is int else value if isinstance(value, str) else _ENCODER.encode(value)


def mapping_of(options: ReadOptions) -> FieldMapping:
    """Parse the mapping file in the options, which may give the name of a shipped one, or return an empty mapping."""
    if options.mapping is not None and _NAME.fullmatch(options.mapping):
        if options.mapping not in mapping_names():
            known = hint(options.mapping, mapping_names(), f"the named mappings are {', '.join(mapping_names())}")
            raise TraceError(Place(options.mapping_file, 0), f"no mapping is called `{options.mapping}`", known)
        return parse_mapping(named_mapping_text(options.mapping), f"the mapping `{options.mapping}`")
    own = parse_mapping(options.mapping, options.mapping_file) if options.mapping is not None else FieldMapping()
    if options.system is None:
        return own
    named = mapping_of(ReadOptions(mapping=options.system))
    added = {name: getattr(own, name) for name in ("unmatched", "sort", "messages", "times")}
    file = own.file if own.header_rules else named.file  # their paths are relative to it
    header_rules = (*named.header_rules, *own.header_rules)
    return replace(named, header_rules=header_rules, mentions=(*named.mentions, *own.mentions), file=file, **added)


def with_mapped_settings(options: ReadOptions) -> ReadOptions:
    """Fill in the options that their mapping file can also set, so that every reader sees them."""
    mapping = mapping_of(options)
    return replace(options, times=options.times.over(mapping.times), unmatched=options.unmatched or mapping.unmatched)


def skips_unmatched(options: ReadOptions) -> bool:
    """Return whether the options or their mapping file permit skipping what cannot be read."""
    return with_mapped_settings(options).unmatched == "skip"


def parse_mapping(text: str, file: str = "mapping") -> FieldMapping:
    """Parse a mapping file."""
    rules: list[Rule] = []
    settings: dict[str, Any] = {"file": file, "settings": ()}
    for number, line in enumerate(_dedented(text), 1):
        place = Place(file, number)
        if not line.strip() or line.lstrip().startswith("#"):
            continue
        if line[0].isspace():
            if not rules:
                raise TraceError(place, "this translation does not follow a rule", "a rule must not be indented")
            table = (*rules[-1].table, _translation(line.strip(), place))
            rules[-1] = replace(rules[-1], table=table, lines=(*rules[-1].lines, MappingLine(number, line.strip())))
            continue
        match = _LINE.fullmatch(line)
        if match is None:
            raise TraceError(place, f"expected `field = path`, found {shortened(line)}")
        name = match["name"]
        value = match["value"]
        if name in _SETTINGS:
            settings["settings"] += ((name, number),)
        if name in _TIME_SETTINGS:
            setting_value = constant(value) if name == "year" else value
            settings["times"] = replace(settings.get("times", NO_DEFAULTS), **{_TIME_SETTINGS[name]: setting_value})
            if problem := settings["times"].problem():
                raise TraceError(place, problem)
        elif name == "mentions":
            expression, node, is_regular = _pattern_and_value(value, place)
            if not is_regular:
                raise TraceError(place, "`mentions` needs a regular expression", r"write mentions = /peer (\w+)/ -> \1")
            settings[name] = (*settings.get(name, ()), (expression, node))
        elif name in _SETTINGS:
            if _SETTINGS[name] and value not in _SETTINGS[name]:
                raise TraceError(place, f"`{name}` is {shortened(value)}, not one of {', '.join(_SETTINGS[name])}")
            settings[name] = value
        else:
            rules.append(_rule(name, value, place))
    groups: dict[str, list[Rule]] = {"": [], "keep": [], "header": []}
    for rule in rules:
        if rule.name.startswith("header."):
            groups["header"].append(replace(rule, name=rule.name.removeprefix("header.")))
        else:
            groups["keep" if rule.name == "keep" else ""].append(rule)
    # Evaluate `kind` and `node` first, because rules such as `send.node` and `own(…)` depend on them.
    ordered = sorted(groups[""], key=lambda rule: {"kind": 0, "node": 1}.get(rule.name, 2))
    settings["fields"] = frozenset(rule.name for rule in ordered if rule.kind is None or rule.name == "node")
    return FieldMapping(tuple(ordered), tuple(groups["keep"]), tuple(groups["header"]), **settings)


def _dedented(text: str) -> list[str]:
    """Split a mapping file into lines without their common indentation, which a draft copied from a report has."""
    lines = text.removeprefix("\ufeff").splitlines()
    return dedent("\n".join(lines)).split("\n") if "=" in text else lines


def _rule(name: str, value: str, place: Place) -> Rule:
    first, _, rest = name.partition(".")
    kind, target = (first, rest) if first in KINDS and rest else (None, name)
    known = target in FIELDS or target in FIELDS_OF_OPERATIONS or target == "keep"
    part = target.removeprefix("header.") if target.startswith("header.") else ""
    if part:
        known = is_header_field(part)
    elif "." in target:
        known = target.partition(".")[0] in _PARTS and bool(target.partition(".")[2])
    if not known:
        parts = [*(f"header.{word}" for word in HEADER_NAMES), *(f"{word}.NAME" for word in _PARTS)]
        names = [*FIELDS, *_SETTINGS, *parts]
        help_text = hint(target, names, f"the fields are {', '.join(FIELDS)}; other.NAME for the rest")
        raise TraceError(place, f"there is no field `{target}`", help_text)
    if not value:
        raise TraceError(place, f"`{name}` has no value")
    path = _SEGMENT.match(value.partition("(")[2] or value)
    lines = (MappingLine(place.line, f"{name} = {value}", path[0].strip(" )") if path else ""),)
    if part and not may_be_a_path(part):
        held = setting(part, value, place)
        return Rule(target, kind, lambda _, __: held, (), lines)
    function = _FUNCTION.fullmatch(value)
    if target in _TIME_FIELDS and function and function[1] != "own" and " + " not in value:
        return Rule(target, kind, _timestamp(function[1], _path(function[2], place, lines[0])), (), lines)
    terms = [_term(word.strip(), place, lines[0]) for word in value.split(" + ")]
    return Rule(target, kind, _joined(terms), (), lines)


def _timestamp(function: str, look_up: Term) -> Term:
    """Validate the argument of `date` or `seconds`, but leave it to the reader, which keeps its resolution and zone."""

    def written(of: Mapping[str, Any], node: str) -> Any:
        found = look_up(of, node)
        if found is ABSENT or found is _NULL:
            return found
        if function == "date":
            date_in_nanoseconds(found)
            return found
        seconds_in_nanoseconds(found)
        return Seconds(found)

    return written


def _joined(terms: list[Term]) -> Term:
    """Concatenate terms as a string. A single term keeps its type."""
    if len(terms) == 1:
        return terms[0]

    def joined(of: Mapping[str, Any], node: str) -> Any:
        text = ""
        for term in terms:
            value = term(of, node)
            if value.__class__ is str:
                text += value
            elif value is ABSENT or value is _NULL:
                return value
            else:
                text += as_text(value)
        return text

    return joined


def _term(text: str, place: Place, line: MappingLine) -> Term:
    function = _FUNCTION.fullmatch(text)
    if function:
        look_up = _path(function[2], place, line)
        if function[1] == "own":
            return lambda of, node: _own(look_up(of, node), node)
        convert = date_in_nanoseconds if function[1] == "date" else seconds_in_nanoseconds
        return lambda of, node: found if (found := look_up(of, node)) in (ABSENT, _NULL) else convert(found)
    try:
        value = DECODER.decode(text)
    except (ValueError, RecursionError):
        return _path(text, place, line)
    return lambda _, __: value


def _own(vector: Any, node: str) -> Any:
    if not isinstance(vector, dict):
        return _NULL if vector is _NULL else ABSENT
    return vector.get(node, ABSENT)


def _path(text: str, place: Place, line: MappingLine) -> Term:
    segments = _SEGMENT.findall(text)
    if not segments or ".".join(segments) != text:
        raise TraceError(place, f"invalid path: {shortened(text)}", "write keys joined by dots, such as event.msg.from")
    try:
        names = [json.loads(segment) if segment.startswith('"') else segment for segment in segments]
    except ValueError as error:
        raise TraceError(place, f"invalid path: {shortened(text)} ({error})") from None

    if len(names) == 1:
        only = names[0]
        return lambda of, _: _NULL if (found := of.get(only, ABSENT)) is None else found

    dotted = {".".join(names[start:end]) for end in range(len(names) + 1) for start in range(end - 1)}

    def look_up(of: Mapping[str, Any], _: str) -> Any:
        found: Any = of
        for name in names:
            if found.__class__ is str and found.lstrip()[:1] in ("[", "{"):  # JSON in a string or a regex group
                found = constant(found)
                if found.__class__ is str and _JSON_OBJECT.match(found) and f'"{name}"' in found:
                    line.invalid_json = line.invalid_json or found
            if isinstance(found, dict) and name in found:
                found = found[name]
            elif isinstance(found, list) and name.isdecimal() and name.isascii() and int(name[:9]) < len(found):
                found = found[int(name[:9])]
            else:
                # logfmt has flat keys with dots in them, and ECS mixes them with objects
                is_nested = isinstance(found, dict) and not found.keys().isdisjoint(dotted)
                flat = _at_dotted_keys(of, names) if is_nested or not of.keys().isdisjoint(dotted) else ABSENT
                found = None if found is None and flat is ABSENT else flat  # as for `leader.id` without a leader
                break
        return _NULL if found is None else found

    return look_up


def _at_dotted_keys(of: Any, names: list[str]) -> Any:
    """Return the value at a path, several of whose names may form one key, or ABSENT."""
    if not names:
        return of
    of = constant(of) if isinstance(of, str) else of
    of = {str(at): element for at, element in enumerate(of)} if isinstance(of, list) else of
    for at in range(1, len(names) + 1) if isinstance(of, Mapping) else ():
        if (key := ".".join(names[:at])) in of and (found := _at_dotted_keys(of[key], names[at:])) is not ABSENT:
            return found
    return ABSENT


def _substituted(found: re.Match[str], written: str) -> Any:
    """Return the value of a translation with the groups of its match. `hex(…)` reads a hexadecimal number."""
    text = found.expand(written)
    number = _HEXADECIMAL.fullmatch(text) if written.startswith("hex(") else None
    return constant(text) if number is None else int(number[1], 16)


def _pattern_and_value(text: str, place: Place) -> tuple[re.Pattern[str], str, bool]:
    """Split `PATTERN -> VALUE`, and say whether the pattern is written as a regular expression."""
    pattern, arrow, written = text.rpartition("->")
    pattern = pattern.strip()
    written = written.strip()
    if not arrow or not pattern:
        raise TraceError(place, f"expected `pattern -> value`, found {shortened(text)}")
    if _COMMENT.match(written):
        raise TraceError(place, "a comment needs a line of its own", "if the `#` is part of the value, quote the value")
    regular = len(pattern) > 1 and pattern.startswith("/") and pattern.endswith("/")
    source = pattern[1:-1] if regular else ".*".join(map(re.escape, pattern.split("*")))
    try:
        expression = re.compile(source, re.DOTALL)
        if regular:
            re.sub(expression, written, "")  # raises if the replacement refers to a missing group
    except (re.error, RecursionError, OverflowError, IndexError) as error:
        raise TraceError(place, f"the pattern {shortened(pattern)} is invalid: {error}") from None
    return expression, written, regular


def _translation(text: str, place: Place) -> Callable[[str, Any], Any]:
    """Parse a line of the form `PATTERN -> VALUE`."""
    expression, written, regular = _pattern_and_value(text, place)
    value = constant(written)

    def translated(of: str, original: Any) -> Any:
        if regular:
            found = expression.search(of)
            return ABSENT if found is None else original if written == "=" else _substituted(found, written)
        if expression.fullmatch(of) is None:
            return ABSENT
        return original if written == "=" else value

    return translated
