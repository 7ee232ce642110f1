"""Reports what the rules of a mapping file did not match or could not read.

A misspelled path would otherwise disable a check silently.
"""

import re
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace

from dscheck.spelling import closest
from dscheck.traces.errors import shortened
from dscheck.traces.events.event import GROUP_NAMES, REPORTED_LEADER
from dscheck.traces.formats.mapping.caught_values import caught_value_notes, examples
from dscheck.traces.formats.mapping.expressions import TIME_FIELDS, MappingLine
from dscheck.traces.formats.mapping.field_mapping import FieldMapping
from dscheck.traces.formats.mapping.missed_sources import missed_note
from dscheck.traces.formats.mapping.named_mappings import shipped_lines
from dscheck.traces.formats.mapping.rules import Rule, sides_of
from dscheck.traces.formats.service_logs.log_lines import TEXT
from dscheck.wording import counted

_MAX_NOTES = 12
_NEVER_NULL = tuple(f"other.{name}" for name in ("step", "message", "observes", REPORTED_LEADER))
_ON_PURPOSE = " If that is intended, end the rule with `* -> null`."
_GROUP = re.compile(r"(?<!\\)([$\\])[1-9](?![\d.])")
_COMMENT = re.compile(r'(?:"[^"]*"|[^"]*?)\s#\s')


def mapping_notes(mapping: FieldMapping, names: Collection[str]) -> tuple[str, ...]:
    """Return notes on unused rules and fields, and on dropped values. `names` are the keys seen in the records."""
    rules = (*mapping.rules, *mapping.header_rules, *mapping.keep)
    if mapping.detect is not None:  # No log has every message of a system, so only the user's lines are reported.
        own = [
            tuple(replace(line, fits=line.fits or line.text in shipped_lines()) for line in rule.lines)
            for rule in rules
        ]
        return (*_unused_line_notes(mapping.file, own, names), *_reading_notes(mapping))
    notes = _unused_line_notes(mapping.file, [_telling_lines(rule, rules, names) for rule in rules], names)
    if mapping.draft_line:
        guess = f"{mapping.file} is an unreviewed draft, whose rules may misread or miss events and so hide a violation"
        notes = (f"{guess}. Check them against the log, then delete its line {mapping.draft_line}.", *notes)
    notes = (*notes, *_reading_notes(mapping))
    if drops := "; ".join(_describe_drops(rule) for rule in rules if rule.lines[0].dropped):
        remedy = _ON_PURPOSE if any(rule.table and rule.lines[0].dropped for rule in rules) else ""
        notes = (*notes, f"In {mapping.file}, values such as {drops}.{remedy}")
    for line in (rule.lines[0] for rule in rules if rule.lines[0].lacks_node and rule.lines[0].dropped):
        notes = (*notes, f"{mapping.file}:{line.number}: `own` needs a rule that gives `node` in the same record.")
    for line in (rule.lines[0] for rule in rules if rule.lines[0].several):
        notes = (*notes, f"{mapping.file}:{line.number}: only one line is read of {shortened(line.several)}.")
    for line in (rule.lines[0] for rule in rules if rule.lines[0].gives_argument):
        reading = "a result is assumed to repeat a missing argument, since no rule gives `invoke.value`"
        notes = (*notes, f"{mapping.file}:{line.number}: {reading}.")
    for line in (rule.lines[0] for rule in rules if rule.lines[0].times_one_end):
        reading = "the times of a whole operation are `call` and `return`, not `ts`"
        notes = (*notes, f"{mapping.file}:{line.number}: {reading}.")
    for rule in (rule for rule in mapping.rules if rule.name in TIME_FIELDS and len(rule.paths) > 1):
        if len(rule.paths) > rule.lines[0].text.count(" + "):  # No term is a separator.
            notes = (*notes, f"{mapping.file}:{rule.line}: `+` joins texts, and does not add numbers.")
    for rule in (rule for rule in mapping.rules if rule.lines[0].retyped):
        notes = (*notes, f"{mapping.file}:{rule.line}: the string {rule.lines[0].retyped}, and assumed to equal it.")
    for line in (rule.lines[0] for rule in rules if rule.lines[0].incomplete_date):
        reading = "A date without a zone is assumed to be in UTC, and one without a year in a fixed year"
        notes = (*notes, f"{mapping.file}:{line.number}: {shortened(line.incomplete_date)} is incomplete. {reading}.")
    for line in (rule.lines[0] for rule in rules):
        notes = (*notes, *(f"{mapping.file}:{line.number}: {reading}." for reading in line.date_readings.values()))
    # Null is a value of a variable. For an operation, it differs from absence only if another value then applies.
    values = [rule for rule in mapping.rules if rule.name == "value"]
    values = values if mapping.is_partial and "value" not in mapping.fields else values[1:]
    of_spec = ("vars.", "vars_before.", "args.", "other.")
    parts = [rule for rule in mapping.rules if rule.name.startswith(of_spec) and rule.name not in _NEVER_NULL]
    if lines := ", ".join(str(rule.line) for rule in (*parts, *values) if rule.has_lost_null):
        notes = (*notes, f"In these lines of {mapping.file}, null is assumed to mean no value, not `none`: {lines}.")
    for name, keys in (("term", ("term",)), ("group", GROUP_NAMES)):
        key = next((key for key in keys if key in names), None)
        if not mapping.is_partial and "role" in mapping.names and key and name not in mapping.names:
            notes = (*notes, f"{mapping.file} ignores the field `{key}` of the log; add `{name} = {key}` to use it.")
    return notes


def _reading_notes(mapping: FieldMapping) -> Iterator[str]:
    """Yield the values that a line may have taken or missed by mistake, and the lines with two readings."""
    for rule in (*mapping.rules, *mapping.keep, *mapping.header_rules):
        if mapping.detect is None or any(line.text not in shipped_lines() for line in rule.lines):
            yield from caught_value_notes(rule, mapping.file)
        if (line := rule.lines[0]).miss_count:
            subject = f"{mapping.file}:{rule.line}: `{shortened(line.text)[1:-1]}`"
            yield missed_note(subject, line.miss_count, line.first_miss)
        if (denial := rule.lines[0].denial) is not None:
            shown = shortened(denial) if denial else "an empty value"
            yield f"{mapping.file}:{rule.line}: {shown} counts as true for `keep`."
    for rule in (*mapping.rules, *mapping.keep):
        setting = next((number for _, number in mapping.settings if number > rule.line), None)
        if setting and (below := [line.number for line in rule.lines if line.number > setting]):
            yield f"{mapping.file}:{below[0]} translates `{rule.name}` (line {rule.line}), not the setting above it."


def _telling_lines(rule: Rule, rules: Iterable[Rule], names: Collection[str]) -> tuple[MappingLine, ...]:
    """Return the lines of a rule, without those that are unused for a reason other than a mistake in them."""
    first, *translations = rule.lines
    if not first.fits:
        is_for_all = rule.kind is None and not _is_of_header(first)  # A header rule reads only one record.
        others = (other for other in rules if other.name == rule.name and is_for_all)
        is_alternative = any(other.lines[0].fits and other.paths for other in others)
        is_spelled_right = rule.paths and all(path in names for path in rule.paths) and not first.drops_null
        return (replace(first, fits=True),) if is_alternative and is_spelled_right and not first.dropped else rule.lines
    patterns = [sides_of(line)[0] for line in translations if line.fits]
    may_drop = first.dropped or first.path == TEXT  # Skipped lines are quoted elsewhere.
    if patterns and not may_drop and not any("*" in pattern or pattern.startswith("/") for pattern in patterns):
        return (first,)  # Every value had a line of its own, so none was meant for another line.
    return rule.lines[:-1] if rule.drops_on_purpose else rule.lines


def _is_of_header(line: MappingLine) -> bool:
    return line.text.startswith("header.")


def _describe_drops(rule: Rule) -> str:
    line = rule.lines[0]
    values = examples(rule, line.dropped)
    problem = "match no translation of" if rule.table else "do not suffice for"
    return f"{values} {problem} `{rule.name}` ({counted(line.drop_count, 'record')}, first at {line.first_drop})"


def mapping_doubts(mapping: FieldMapping) -> Iterator[str]:
    """Yield what the rules could not read in the records so far, as predicates of sentences about their file."""
    for line in (rule.lines[0] for rule in (*mapping.rules, *mapping.keep) if rule.lines[0].invalid_json):
        yield f"has invalid JSON where {mapping.file}:{line.number} reads a string: {shortened(line.invalid_json)}"
    for line in (line for rule in (*mapping.rules, *mapping.keep) for line in rule.lines[1:] if line.fits):
        pattern, value = sides_of(line)
        sign, unreplaced = ("(", "$") if pattern.startswith("/") else ("*", "$\\")
        if sign in pattern and (group := _GROUP.search(value)) and group[1] in unreplaced:
            remedy = r"write a group as in `/(\w+)-pod/ -> \1`"
            yield f"gets a value from {mapping.file}:{line.number} in which `{group[0]}` is not replaced; {remedy}"
        if _COMMENT.match(value):
            remedy = "give a comment a line of its own, or quote the value"
            yield f"gets a value from {mapping.file}:{line.number} that includes the text after `#`; {remedy}"


def _unused_line_notes(file: str, rules: Iterable[tuple[MappingLine, ...]], names: Iterable[str]) -> tuple[str, ...]:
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
            is_elsewhere = _is_of_header(first) and first.path in known
            lack = "the topmost record that `keep` skips has no" if is_elsewhere else "no record has a"
            notes[first.number] = f"{file}:{first.number}: {lack} value for `{shortened(first.text)[1:-1]}`{also}{hint}"
            continue
        for translation in translations:
            if not translation.fits:
                hint = f"; no translation matches {shortened(next(iter(first.dropped)))}" if first.dropped else ""
                notes[translation.number] = (
                    f"{file}:{translation.number}: no record matches `{shortened(translation.text)[1:-1]}`{hint}."
                )
    ordered_notes = [notes[number] for number in sorted(notes)]
    if len(ordered_notes) > _MAX_NOTES:
        more = ", ".join(map(str, sorted(notes)[_MAX_NOTES:]))
        ordered_notes[_MAX_NOTES:] = [f"No record matches these lines of {file} either: {more}."]
    return tuple(ordered_notes)
