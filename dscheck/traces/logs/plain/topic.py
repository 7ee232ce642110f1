"""What the recognition of one topic yields, and how its rules are written in a mapping file."""

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import field

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.base.record import record
from dscheck.traces.logs.meaning.summary import source_name
from dscheck.traces.logs.meaning.vocabulary import Form, Meaning
from dscheck.traces.logs.plain.survey import Column, Events

LOCKS, LEADERS, CLOCKS = "mutual-exclusion", "single-leader", "causality"  # Each topic is named after its check.
_PLAIN_PATTERN = lazy_pattern(r"[A-Za-z](?:[\w .:]*\w)?")
_MAX_SHOWN = 3


@record
class Topic:
    """The reading of locks, of leaders or of clocks.

    Attributes:
        check: the check that decides it.
        rules: its lines of the mapping file.
        phrases: its parts of the `read` line of a report.
        rows: the records that are its events, and therefore need a node.
        events: the names that it reads, if it reads any.
        sources: the columns from which it reads each field, best first.
        beginnings: those of the rows at which a hold or a leadership begins, or goes on.
        has_native_events: the readers find its roles, or its sends and receives, without a mapping.
        is_native: the readers find all of it without a mapping.
        is_weak: it rests on weak names alone, so it is only suggested.
        threads: the column that orders late lines, if any. It is not among the `sources`, since it may be a node too.
    """

    check: str
    rules: list[str]
    phrases: list[str]
    rows: list[int]
    events: Events | None = None
    sources: Mapping[str, list[Column]] = field(default_factory=dict)
    beginnings: frozenset[int] = frozenset()
    has_native_events: bool = False
    is_native: bool = False
    is_weak: bool = False
    threads: Sequence[Column] = ()

    @property
    def has_intervals(self) -> bool:
        """Whether each of its records is a whole hold, with the times of its entry and its exit."""
        return "enter" in self.sources

    @property
    def is_of_critical_section(self) -> bool:
        """Whether all its acquires enter a critical section, of which there is only one."""
        acquires = (
            [name for name in self.events.names.values() if name.meaning is Meaning.ACQUIRE] if self.events else []
        )
        return bool(acquires) and all(name.form is Form.SECTION for name in acquires)


def spelled(value: object) -> str:
    """Return a value as a translation of a mapping file matches it."""
    return str(value).lower() if isinstance(value, bool) else str(value)


def expression_of(column: Column, value: str) -> str:
    """Return a regular expression for one value of a column. In a line of text, pairs may follow the message."""
    escaped = re.escape(value)
    return rf"(?:\S+\.\w+:\d+[\s|:-]+)?{escaped}[\s|,:-]*(?:[\w.@/-]+=.*)?" if column.has_pairs else escaped


def translated(name: str, column: Column, results: Mapping[str, object]) -> list[str]:
    """Return the rule that gives a field a result for some values of a column, and nothing for the others."""
    lines = []
    for value, result in results.items():
        is_plain = not column.has_pairs and _PLAIN_PATTERN.fullmatch(value)
        pattern = value if is_plain else f"/^{expression_of(column, value)}$/"
        lines.append(f"  {pattern} -> {json.dumps(result) if not _is_word(result) else result}")
    return [line for source in column.sources if lines for line in (f"{name} = {source}", *lines, "  * -> null")]


def _is_word(result: object) -> bool:
    return isinstance(result, str) and result.isalpha()


def copied(name: str, columns: Iterable[Column]) -> list[str]:
    """Return the rules that give a field the value of the first column that has one. In a mapping, the last wins."""
    lines = []
    for column in reversed(list(columns)):
        lines.append(f"{name} = {column.source}")
        if column.placeholders:
            lines += [f"  /^(?i:{'|'.join(sorted(column.placeholders))})$/ -> null", "  * -> ="]
    return lines


def joined(columns: Iterable[Column]) -> str:
    """Return the source whose value has those of several columns, as `host + "/" + thread`."""
    return ' + "/" + '.join(column.source for column in columns)


def origin(what: str, columns: Iterable[Column]) -> list[str]:
    """Return a phrase such as "node from `pid`", or none if there is no column."""
    names = " or ".join(source_name(source) for column in columns for source in column.sources)
    return [f"{what} from {names}"] if names else []


def meanings(*parts: tuple[list[str], str]) -> list[str]:
    """Return a phrase such as "`ENTER_CS` acquires, `EXIT_CS` releases", given the names for each verb."""
    phrases = []
    for names, verb in parts:
        more = f" and {len(names) - _MAX_SHOWN} more" if len(names) > _MAX_SHOWN else ""
        if names:
            phrases.append(f"{' or '.join(f'`{name}`' for name in names[:_MAX_SHOWN])}{more} {verb}")
    return [", ".join(phrases)] if phrases else []
