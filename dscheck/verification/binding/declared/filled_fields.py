"""Fills the fields after one `as` for many lines, a column at a time. Each distinct text is converted once."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from itertools import repeat
from typing import Any

from dscheck.language.rules.event_fields import DeclaredField
from dscheck.language.rules.matches import Match
from dscheck.traces.errors import shortened
from dscheck.traces.events.event import ENTRY
from dscheck.traces.events.packed_events import COMPOUND_TERM
from dscheck.traces.events.stated_meanings import BY_ACTION
from dscheck.traces.logs.sentences.captured_types import term_in
from dscheck.traces.logs.syntax.fields import FIELDS, is_placeholder
from dscheck.traces.logs.templates.reports import action_of
from dscheck.verification.binding.declared.fields import value_of


def as_records(columns: Mapping[str, Iterable[Any]]) -> list[dict[str, Any]]:
    """Return the rows of at least one column.

    >>> as_records({"a": [1, 2], "b": [3, 4]})
    [{'a': 1, 'b': 3}, {'a': 2, 'b': 4}]
    """
    (first, values), *others = columns.items()
    records = [{first: value} for value in values]
    for name, values in others:
        for record, value in zip(records, values, strict=True):
            record[name] = value
    return records


class FilledFields:
    """The declared fields of some matches of one template. The methods require that there are no `problems`.

    Args:
        writers: the node that the reader has found for each match.
        times: the time that the reader has found for each match.

    Attributes:
        unfilled: the holes for which no match has a value.
        problems: the first problem of each faulty match, by position, such as "has no value for `{id}`".
    """

    def __init__(self, matches: Sequence[Match], writers: Sequence[str], times: Sequence[int | None]) -> None:
        template = matches[0].template
        self._size = len(matches)
        self._holes: dict[str, Sequence[Any]] = {"node": writers}
        for at, name in enumerate(template.value_names):
            if name in (*template.holes, "node"):
                self._holes[name] = [match.texts[at] for match in matches]
        self.unfilled = {hole for hole, values in self._holes.items() if values.count(None) == self._size}
        self.problems: dict[int, str] = {}
        self._texts: dict[str, Sequence[str | None]] = {}
        # The check of an action such as `@decide` parses its captures, so that an index may be a name.
        row = BY_ACTION.get(action_of(template, {}) or "")
        self._unparsed = row.values if row else ()
        self._values: dict[str, dict[str | None, Any]] = {}  # by key and text
        for field in template.fields:
            has_gaps = any(None in self._holes[hole] for hole in template.optional_holes.intersection(field.holes))
            texts = self._if_logged(field) if has_gaps else self._filled(field)
            terms = set(texts) if field.key == "term" else ()
            is_compound = {type(term_in(text)) for text in terms if text is not None} == {str}
            key = COMPOUND_TERM if is_compound else field.key
            self._texts[key] = texts
            self._values[key] = self._converted(key)
        for at, text in enumerate(self._texts.get("ts", ())):
            if text is not None and times[at] is None:
                self.problems.setdefault(at, f"gives `ts` {shortened(text)}, not a time")

    def _filled(self, field: DeclaredField) -> Sequence[str]:
        parts: list[Sequence[str]] = []
        for at, part in enumerate(field.parts):
            if at % 2:  # Literal text alternates with the names of holes.
                parts.append(self._values_of_hole(part))
            elif part:
                parts.append([part] * self._size)
        return parts[0] if len(parts) == 1 else list(map("".join, zip(*parts, strict=True)))

    def _if_logged(self, field: DeclaredField) -> list[str | None]:
        """Fill a field with optional holes in the matches that have a value for it. Only an entry may lack a part."""
        texts: list[str | None] = []
        for at, row in enumerate(zip(*(self._holes[hole] for hole in field.holes), strict=True)):
            is_absent = row.count(None) == len(row)
            if None in row and not is_absent and field.key != ENTRY:
                self.problems.setdefault(at, f"has no value for `{{{field.holes[row.index(None)]}}}`")
            values = {hole: value or "" for hole, value in zip(field.holes, row, strict=True)}
            texts.append(None if is_absent else field.filled(values))
        return texts

    def _values_of_hole(self, hole: str) -> Sequence[str]:
        values = self._holes[hole]
        if None not in values:
            return values
        for at, value in enumerate(values):
            if value is None:
                self.problems.setdefault(at, f"has no value for `{{{hole}}}`")
        return [value or "" for value in values]

    def _converted(self, key: str) -> dict[str | None, Any]:
        if key in self._unparsed:
            return {text: text for text in self._texts[key]}
        values = {}
        invalid: dict[str | None, str] = {}
        for text in set(self._texts[key]):
            try:
                values[text] = None if text is None or is_placeholder(key, text) else value_of(key, text)
            except ValueError as expected:
                invalid[text] = f"gives `{key}` {shortened(str(text))}, not {expected}"
                if str(text).count("{") > str(text).count("}"):
                    invalid[text] += " (a capture such as `{body...}$` takes the rest of the line)"
        if invalid:
            for at, text in enumerate(self._texts[key]):
                if text in invalid:
                    self.problems.setdefault(at, invalid[text])
        return values

    def texts(self) -> Iterable[tuple[str | None, ...]]:
        """Return the text of each field of each match. Equal ones share a tuple."""
        if not self._texts:
            return repeat((), self._size)
        shared: dict[tuple[str | None, ...], tuple[str | None, ...]] = {}
        rows = list(zip(*self._texts.values(), strict=True))
        return map(shared.setdefault, rows, rows)

    def listed_clocks(self) -> Iterable[list[int] | None]:
        """Return the vector clock of each match if that is a list, such as `[2 0 1]`."""
        if "vc" not in self._texts:
            return repeat(None, self._size)
        clocks = map(self._values["vc"].__getitem__, self._texts["vc"])
        return (clock if isinstance(clock, list) else None for clock in clocks)

    def attributes(self) -> dict[str, Iterable[Any]]:
        """Return a column for the node and each declared attribute of `Event`, except time and `listed_clocks`."""
        columns: dict[str, Iterable[Any]] = {"node": self._holes["node"]}
        members: defaultdict[str, dict[str, Iterable[Any]]] = defaultdict(dict)
        for key, texts in self._texts.items():
            values = self._values[key]
            outer, _, inner = key.partition(".")
            if inner:  # `args.term`
                members[FIELDS[outer][0]][inner] = map(values.__getitem__, texts)
            elif key not in FIELDS:  # `entry`
                members["other"][key] = map(values.__getitem__, texts)
            elif key != "ts":
                attribute, checked = FIELDS[key]
                if key == "vc":
                    values = {text: clock for text, clock in values.items() if not isinstance(clock, list)}
                native = {text: checked(value) for text, value in values.items() if value is not None}
                columns[attribute] = list(map(native.get, texts))
        if "group" in columns:  # As in `EventBuilder.event`, it is kept twice.
            members["other"] = {"group": columns["group"], **members["other"]}
        return columns | {attribute: as_records(own) for attribute, own in members.items()}
