"""What the rules of a file need from a log. Nothing else is read or stored."""

from dataclasses import fields, is_dataclass, replace
from typing import Any

from dscheck.base.level_names import level_named
from dscheck.language.rules.templates import HOLE, Template
from dscheck.language.rules.terms import (
    ALL_EVENTS,
    ALL_LINES,
    CUT_SHORT,
    TIMESTAMP,
    Claim,
    Field,
    RuleFile,
    Value,
    Variable,
    terms_of,
    uses,
)
from dscheck.traces.logs.syntax.service_logs.log_envelopes import STREAM

PARTS_OF_LINE = frozenset({"level", "message"})
ENTRY = "@entry"  # a field that tells apart the entries of one line, such as the records of a batch
REPEAT = "@repeat"  # marks an event from `message repeated 3 times`, whose time is uncertain even on its own clock
OF_LINE = {part: f"@{part} of line" for part in PARTS_OF_LINE}  # the fields that keep a part which a capture shadows
INTERNAL_FIELDS = frozenset({ENTRY, REPEAT, STREAM, *OF_LINE.values()})
OTHER_LINE = "(line)"  # the action of an entry that is only among `lines`


class Needs:
    """The needs of a rule file.

    Attributes:
        shadowed: `level` or `message`, if a rule reads it from `lines` and a template also has a capture of that name.
        fields: the fields that a rule reads, except the node and the time.
        node: a rule reads `node`, or an event has an `as`.
        ends: a rule uses `elapsed`, `remaining` or `cut_short`, which need the first and last time of the log.
        order: a rule uses `->` or `||`.
        is_about_seq: a rule reads `seq`, or a template captures it as in `seq={n}`.
        names_level: a rule has a string such as "ERROR".
        names_lines: a rule ranges over `lines`.
        all_lines: every entry must be in the trace.
        only_lines: no rule depends on which entries are events.
        reads_first_word: a template takes the first word of a message for a value, as `{user} logs in` does.
        ranges: the names that rules range over, and those of the templates.
        mapped: the parts of a line that matter and that the templates do not give, by their names in a mapping.
    """

    def __init__(self, rules: RuleFile) -> None:
        terms = rules.terms()
        names = {term.name for term in terms if isinstance(term, Field)}
        ranges = {term.over for term in terms if isinstance(term, Variable)}
        claims = [claim for own in rules.rules.values() for claim in own]
        of_lines = {term.name for term in terms if isinstance(term, Field) and term.variable.over == ALL_LINES}
        captures = {name for template in rules.templates for name in template.exact.groupindex}
        self.shadowed = frozenset() if declares_lines(rules) else PARTS_OF_LINE & of_lines & captures
        self.fields = frozenset(names - {"node", TIMESTAMP}) | {OF_LINE[part] for part in self.shadowed}
        self.node = "node" in names or rules.has_fields
        self.names_level = any(isinstance(term, Value) and level_named(term.text) for term in terms)
        self.ends = uses(terms, "elapsed", "remaining", CUT_SHORT)
        self.order = uses(terms, "->", "||")
        self.is_about_seq = "seq" in names or any("seq={" in one.text for one in rules.templates)
        self.names_lines = ALL_LINES in ranges and not declares_lines(rules)
        self.all_lines = self.names_lines or any(may_mean_lines(claim, rules) for claim in claims)
        names_no_event = ranges <= {ALL_LINES, ALL_EVENTS}
        reads_only_parts = bool(names) and names <= PARTS_OF_LINE
        self.only_lines = ranges == {ALL_LINES} or (names_no_event and reads_only_parts)
        self.reads_first_word = any(HOLE.search(one.text.lstrip(". ").partition(" ")[0]) for one in rules.templates)
        self.ranges = ranges | {template.event for template in rules.templates}
        self.mapped = {"text"}
        if "level" in names:
            self.mapped |= {"level", "other.level"}
        if self.node or self.order:
            self.mapped.add("node")
        if TIMESTAMP in names or self.ends or self.order or rules.has_fields:
            self.mapped.add("ts")
        if rules.templates and not self.all_lines:
            self.mapped -= {"node", "ts"}.intersection(*map(_given_parts, rules.templates))


def _given_parts(template: Template) -> set[str]:
    """Return what a template captures or declares. With `node={node}-a`, the node still comes from the line."""
    declared = {field.key for field in template.fields}
    return declared.difference(template.holes).union(template.exact.groupindex)


def declares_lines(rules: RuleFile) -> bool:
    """Return whether `lines` is the name of one of the user's events."""
    return ALL_LINES in rules.optional or any(template.event == ALL_LINES for template in rules.templates)


def may_mean_lines(claim: Claim, rules: RuleFile) -> bool:
    """Return whether a claim says `events` but probably means `lines`, because it reads what every line has.

    An example is `forall e in events: e.level != "ERROR"`.
    """
    terms = terms_of(claim)
    if declares_lines(rules) or not any(isinstance(term, Variable) and term.over == ALL_EVENTS for term in terms):
        return False
    names = {term.name for term in terms if isinstance(term, Field) and term.variable.over == ALL_EVENTS}
    if not rules.templates:
        contents = names - {"node", TIMESTAMP}
        return not names or (bool(contents) and contents <= PARTS_OF_LINE)
    captures = {"action", *(name for template in rules.templates for name in template.exact.groupindex)}
    return not names.isdisjoint(PARTS_OF_LINE) and names.isdisjoint(captures)


def over_lines(claim: Claim) -> Claim:
    """Return a claim with `lines` in place of `events`."""

    def changed(part: Any) -> Any:
        if isinstance(part, Variable):
            return replace(part, over=ALL_LINES) if part.over == ALL_EVENTS else part
        if isinstance(part, tuple):
            return tuple(map(changed, part))
        if is_dataclass(part) and not isinstance(part, type):
            return replace(part, **{field.name: changed(getattr(part, field.name)) for field in fields(part)})
        return part

    widened: Claim = changed(replace(claim, formula=None))
    return replace(widened, formula=claim.formula)
