"""Parses mapping files, and selects the mapping that the reading options name."""

import re
from collections.abc import Mapping
from dataclasses import replace
from functools import lru_cache
from textwrap import dedent
from typing import Any

from dscheck.base.odd_characters import odd_character_advice
from dscheck.base.wording import hint
from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import ENTRY, Place
from dscheck.traces.events.stated_meanings import OTHER_CAPTURES
from dscheck.traces.logs.meaning.mapping.expressions import (
    MappingLine,
    expression,
    first_key,
    pattern_and_value,
    translation,
)
from dscheck.traces.logs.meaning.mapping.field_mapping import FieldMapping
from dscheck.traces.logs.meaning.mapping.named_mappings import mapping_names, named_mapping_text
from dscheck.traces.logs.meaning.mapping.rules import OBJECT_FIELDS, Rule
from dscheck.traces.logs.meaning.mapping.whole_operations import FIELDS_OF_OPERATIONS
from dscheck.traces.logs.meaning.vocabulary import ALIASES, plain_name
from dscheck.traces.logs.syntax.fields import FIELDS, KINDS
from dscheck.traces.logs.syntax.header_settings import HEADER_NAMES, constant, is_header_field, may_be_a_path, setting
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.syntax.times.timestamps import (
    NO_DEFAULTS,
    TimeDefaults,
)

UNREVIEWED = "# unreviewed draft"

_SETTINGS = {  # with their permitted values; empty for free text
    "format": ("log", "ndjson", "json", "text", "shiviz", "csv", "journald", "cloudwatch", "export"),
    "pattern": (),
    "delimiter": (),
    "unmatched": ("skip", "refuse"),
    "unmapped": ("detect",),
    "sort": ("time",),
    "messages": ("in-order",),
    "detect": (),
    "carry": ("node",),
    "mentions": (),
    "time_zone": (),
    "year": (),
    "time_unit": (),
    "time_format": (),
}
_TIME_SETTINGS = {"time_zone": "zone", "year": "year", "time_unit": "unit", "time_format": "layout"}
_PARTS_OF_LINE = ("level", "text")
_LINE = re.compile(r"(?P<name>[A-Za-z_][^\s=]*)\s*=\s*(?P<value>.*?)\s*")  # `node = event.nid`
_RULE_OF_TIME = re.compile(r"^( *(?:\w+\.)?ts *=).*", re.MULTILINE)
_NAME = re.compile(r"[\w-]+")  # the name of a shipped mapping, as opposed to the text of a mapping file


def mapping_of(options: ReadOptions) -> FieldMapping:
    """Parse the mapping file in the options, which may give the name of a shipped one, or return an empty mapping."""
    if options.mapping is not None and _NAME.fullmatch(options.mapping):
        if options.mapping not in mapping_names():
            known = hint(options.mapping, mapping_names(), f"the named mappings are {', '.join(mapping_names())}")
            raise TraceError(Place(options.mapping_file, 0), f"no mapping is called `{options.mapping}`", known)
        return parse_mapping(named_mapping_text(options.mapping), f"the mapping `{options.mapping}`")
    text = options.mapping
    own = parse_mapping(text, options.mapping_file, options.times) if text is not None else FieldMapping()
    if options.part.system is None:
        return own
    named = mapping_of(ReadOptions(mapping=options.part.system))
    added = {name: getattr(own, name) for name in ("unmatched", "sort", "messages", "times", "parts")}
    file = own.file if own.header_rules else named.file  # A path in `header.spec` is relative to this file.
    header_rules = (*named.header_rules, *own.header_rules)
    return replace(named, header_rules=header_rules, mentions=(*named.mentions, *own.mentions), file=file, **added)


def shared_mapping_of(options: ReadOptions) -> FieldMapping:
    """Like `mapping_of`, but cached. Do not apply it to records, since its lines remember what they have matched."""
    return _shared_mapping(options.mapping, options.mapping_file, options.times, options.part.system)


@lru_cache(maxsize=16)
def _shared_mapping(text: str | None, file: str, times: TimeDefaults, system: str | None) -> FieldMapping:
    return mapping_of(ReadOptions(mapping=text, mapping_file=file, times=times).with_part(system=system))


def with_mapped_settings(options: ReadOptions) -> ReadOptions:
    """Fill in the options that their mapping file can also set, so that every reader sees them."""
    mapping = shared_mapping_of(options)
    return replace(options, times=options.times.over(mapping.times), unmatched=options.unmatched or mapping.unmatched)


def with_entry_rule(options: ReadOptions) -> ReadOptions:
    """Make events of the lines with the key `entry`, unless a mapping says which lines are events."""
    mapping = shared_mapping_of(options)
    if ENTRY in mapping.names or not mapping.is_partial:
        return options
    return with_rules(options, {ENTRY: ENTRY})


def with_rules(options: ReadOptions, sources: Mapping[str, str]) -> ReadOptions:
    """Add a rule for each of some fields to the mapping. One that leaves the other fields to detection still does."""
    text = named_mapping_text(options.mapping) if options.mapping in mapping_names() else options.mapping
    rules = (f"{'recv.msg' if field == 'recv_msg' else field} = {source}" for field, source in sources.items())
    longer = replace(options, mapping="\n".join((*(_dedented(text) if text else ()), *rules)))
    if shared_mapping_of(options).is_partial and not shared_mapping_of(longer).is_partial:
        return replace(longer, mapping=f"{longer.mapping}\nunmapped = detect")
    return longer


def without_times(options: ReadOptions) -> ReadOptions:
    """Let the mapping give no event a time."""
    if options.mapping is not None:
        options = replace(options, mapping=_RULE_OF_TIME.sub(r"\1 null", options.mapping))
    return with_rules(options, {"ts": "null"})


def skips_unmatched(options: ReadOptions) -> bool:
    """Return whether the options or their mapping file permit skipping what cannot be read."""
    return with_mapped_settings(options).unmatched == "skip"


def parse_mapping(text: str, file: str = "mapping", given: TimeDefaults = NO_DEFAULTS) -> FieldMapping:
    """Parse a mapping file. The `given` options take precedence over its settings for the dates in its rules."""
    rules: list[Rule] = []
    settings: dict[str, Any] = {"file": file, "settings": ()}
    for number, line in enumerate(_dedented(text), 1):
        place = Place(file, number)
        if line.lstrip().startswith(UNREVIEWED):
            settings["draft_line"] = number
        if not line.strip() or line.lstrip().startswith("#"):
            continue
        if line[0].isspace():  # a translation, such as `Send* -> send`
            if not rules:
                raise TraceError(place, "this translation does not follow a rule", "a rule must not be indented")
            table = (*rules[-1].table, translation(line.strip(), place, rules[-1].name))
            rules[-1] = replace(rules[-1], table=table, lines=(*rules[-1].lines, MappingLine(number, line.strip())))
            continue
        match = _LINE.fullmatch(line)
        if match is None:
            raise TraceError(place, f"expected `field = path`, found {shortened(line)}", odd_character_advice(line))
        name = match["name"]
        value = match["value"]
        if name in _SETTINGS:
            settings["settings"] += ((name, number),)
        if name in _TIME_SETTINGS:
            is_quoted = name == "time_format" and value.startswith('"')
            setting_value = constant(value) if name == "year" or is_quoted else value
            settings["times"] = replace(settings.get("times", NO_DEFAULTS), **{_TIME_SETTINGS[name]: setting_value})
            if problem := settings["times"].problem():
                raise TraceError(place, problem)
        elif name == "mentions":
            pattern, node, is_regular = pattern_and_value(value, place)
            if not is_regular:
                raise TraceError(place, "`mentions` needs a regular expression", r"write mentions = /peer (\w+)/ -> \1")
            settings[name] = (*settings.get(name, ()), (pattern, node))
        elif name in _SETTINGS:
            if _SETTINGS[name] and value not in _SETTINGS[name]:
                raise TraceError(place, f"`{name}` is {shortened(value)}, not one of {', '.join(_SETTINGS[name])}")
            settings[name] = value
        else:
            rules.append(_rule(name, value, place))
    return _assembled(rules, settings, given)


def _assembled(rules: list[Rule], settings: dict[str, Any], given: TimeDefaults) -> FieldMapping:
    """Build a mapping from its settings and its rules, which are grouped by what they describe."""
    of_events: list[Rule] = []
    of_header: list[Rule] = []
    filters: list[Rule] = []
    nodes = next((rule.source({}, "") for rule in reversed(rules) if rule.name == "header.nodes"), ())
    for rule in rules:
        rule.lines[0].nodes = tuple(nodes)
        rule.lines[0].times = given.over(settings.get("times", NO_DEFAULTS))
        if rule.name.startswith("header."):
            of_header.append(replace(rule, name=rule.name.removeprefix("header.")))
        elif rule.name in _PARTS_OF_LINE:
            settings["parts"] = (*settings.get("parts", ()), rule)
        elif rule.name == "keep":
            filters.append(rule)
        else:
            of_events.append(rule)
    # Evaluate `kind`, `node` and `return` first, because `send.node`, `own(…)` and `info.role` depend on them.
    ordered = sorted(of_events, key=lambda rule: {"kind": 0, "node": 1, "return": 2}.get(rule.name, 3))
    settings["fields"] = frozenset(rule.name for rule in ordered if rule.kind is None or rule.name == "node")
    return FieldMapping(tuple(ordered), tuple(filters), tuple(of_header), **settings)


def _dedented(text: str) -> list[str]:
    """Split a mapping file into lines without their common indentation, which a draft copied from a report has."""
    lines = text.splitlines()
    return dedent("\n".join(lines)).split("\n") if "=" in text else lines


def _rule(name: str, value: str, place: Place) -> Rule:
    """Parse `node = event.nid`; a rule for one kind, such as `send.peer = to`; or one such as `header.gaps = true`."""
    first, _, rest = name.partition(".")
    kind, target = (first, rest) if first in KINDS and rest else (None, name)
    if target == "message":  # The native format keeps it among the other fields.
        target = "other.message"
    elif plain_name(target) in ALIASES["msg"]:  # A log calls it `msg_id`, and so does the advice.
        target = "msg"
    part = target.removeprefix("header.") if target.startswith("header.") else ""
    if part:
        known = is_header_field(part)
    elif "." in target:  # `vars.leader`
        field, _, member = target.partition(".")
        known = field in OBJECT_FIELDS and bool(member)
    else:
        known = target in (*FIELDS, *FIELDS_OF_OPERATIONS, "keep", *OTHER_CAPTURES) or name in _PARTS_OF_LINE
    if not known:
        parts = [*(f"header.{word}" for word in HEADER_NAMES), *(f"{word}.NAME" for word in OBJECT_FIELDS)]
        names = [*FIELDS, "message", *OTHER_CAPTURES, *_PARTS_OF_LINE, *_SETTINGS, *parts]
        help_text = hint(target, names, f"the fields are {', '.join(FIELDS)}; other.NAME for the rest")
        raise TraceError(place, f"there is no field `{target}`", help_text)
    if not value:
        raise TraceError(place, f"`{name}` has no value")
    lines = (MappingLine(place.line, f"{name} = {value}", first_key(value)),)
    if part and not may_be_a_path(part):
        held = setting(part, value, place)
        return Rule(target, kind, lambda _, __: held, (), lines)
    return Rule(target, kind, expression(value, place, lines[0], target), (), lines)
