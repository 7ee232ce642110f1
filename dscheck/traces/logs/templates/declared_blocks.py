"""Reads a block of lines for a rule file with an `as`: builds each `Match`, and finds the lines that delimit each log.

The lines of a block are read together, as columns. A line that is marked *irregular* is parsed on its own instead.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import repeat
from types import NoneType
from typing import Any

from dscheck.language.rules.matches import MATCH, Match, declared_time, logged_text
from dscheck.language.rules.templates import Template
from dscheck.language.rules.terms import ALL_EVENTS, ALL_LINES, TIMESTAMP, Field, RuleFile
from dscheck.traces.logs.meaning.detection.log_fields import message_text
from dscheck.traces.logs.meaning.detection.node_keys import NODE_KEYS
from dscheck.traces.logs.meaning.entries import layout_of_keys
from dscheck.traces.logs.meaning.entry_blocks import EntryBlock
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER
from dscheck.traces.logs.syntax.signals import START_UP
from dscheck.traces.logs.syntax.writer_labels import normalized
from dscheck.traces.logs.templates.field_paths import at_path, paths_in
from dscheck.traces.logs.templates.matching import Matches
from dscheck.traces.logs.templates.message_keys import keys_in, pair_pattern
from dscheck.traces.logs.templates.reports import action_of
from dscheck.traces.logs.templates.rests import rest_finder

# A key with more values in one block names requests or customers, not nodes, as in `client=10.0.3.7:51234`.
_MAX_NAMES = 200


def declared_matches(block: EntryBlock, found: Matches) -> list[Match]:
    """Return the `Match` of each line, as `declared_captures` does for one."""
    template = found.template
    columns: list[Sequence[str | None]] = list(map(found.values, template.exact.groupindex))
    if template.logged_holes:
        records = block.fields(found.indices)
        columns += [[logged_text(record, hole) for record in records] for hole in template.logged_holes]
    if rest_of := rest_finder(template):
        columns.append([rest_of(match, [match.string]) for match in found.matches])
    elif template.may_cut_value:
        columns.append(list(map(template.rest_after, found.matches)))
    else:
        columns.append([None] * len(found.matches))
    texts = _shared(list(zip(*map(_shared, columns), strict=True)))
    processes = found.values("pid") if "pid" in template.exact.groupindex else block.processes(found.indices)
    return list(map(Match, repeat(template), texts, _shared(processes)))


def _shared[Value](values: Sequence[Value]) -> list[Value]:
    """Return the values with one object for all that are equal, to save memory."""
    known: dict[Value, Value] = {}
    return list(map(known.setdefault, values, values))


def declared_times(matches: Sequence[Match], captured: Sequence[str]) -> Sequence[str | None]:
    """Return the times that one template gives its matches, or none. With `lc={ts}`, the `captured` are no times."""
    if declared_time(matches[0]) is not None:
        return list(map(declared_time, matches))
    return () if "ts" in matches[0].template.holes else captured


def with_matches(
    logged: Mapping[str, Sequence[Any]], matches: Sequence[Match]
) -> tuple[dict[str, Sequence[Any]], list[dict[str, Any]]]:
    """Return the column of some matches, and their records if they have any of the `logged` fields."""
    columns = {name: values for name, values in logged.items() if values.count(None) < len(values)}
    rows = list(zip(*columns.values(), strict=True))
    are_texts = all(set(map(type, values)) <= {str, NoneType} for values in columns.values())
    if are_texts:  # Then equal rows, such as those with one level, can share a record.
        records = {row: dict(zip(columns, row, strict=True)) for row in set(rows)}
        return {MATCH: matches}, list(map(records.__getitem__, rows))
    return {MATCH: matches}, [dict(zip(columns, row, strict=True)) for row in rows]


def special_events(block: EntryBlock, found: Matches, reported_actions: Sequence[str]) -> Iterator[int]:
    """Yield the matches that may report on another node, as `leader n1 is down` does, or lack their declared time."""
    template = found.template
    fields = {field.key: field for field in template.fields}
    has_varying_action = "action" in fields and bool(fields["action"].holes)  # `action={what}`
    if action_of(template, {}) in reported_actions:
        yield from found.indices
    elif "ts" in fields or has_varying_action:
        found = found.without(block.irregular)
        for at, match in zip(found.indices, declared_matches(block, found), strict=True):
            lacks_time = "ts" in fields and declared_time(match) is None
            if lacks_time or action_of(template, match.values) in reported_actions:
                yield at


class FieldNames:
    """Keeps an example of each field of an event, so that `e.error == none` is doubted beside a logged `Error`."""

    def __init__(self, rules: RuleFile) -> None:
        self._read = {(term.variable.over, term.name) for term in rules.terms() if isinstance(term, Field)}
        self._seen: defaultdict[str, set[str]] = defaultdict(set)

    def examine(self, block: EntryBlock, indices: Sequence[int], template: Template | None) -> None:
        """If a rule reads a field that none of these lines has, make each line with a new field name irregular."""
        indices = block.regular(indices)
        ranges = (template.event, ALL_EVENTS, ALL_LINES) if template else (ALL_EVENTS, ALL_LINES)
        given = {"node", TIMESTAMP}
        if template:
            given.update(template.exact.groupindex, (field.key for field in template.fields))
        read = [name for over, name in self._read if over in ranges and name not in given]
        if all(any(value is not None for value in block.values(indices, name, at_path)) for name in read):
            return
        seen = self._seen[ranges[0]]
        for at, record in zip(indices, block.fields(indices), strict=True):
            names = {*paths_in(record), *(f"{key}=" for key in keys_in([block.texts[at]]))}
            if not names <= seen:
                seen |= names
                block.irregular.add(at)


def start_up_lines(block: EntryBlock) -> list[int]:
    """Return the regular lines such as `Starting server`."""
    whole = "\n".join(block.texts).lower()
    candidates = set()
    for word in filter(whole.__contains__, START_UP.keywords):
        candidates |= {at for at, text in enumerate(block.texts) if word in text.lower()}
    indices = list(candidates - block.irregular)
    messages = map(message_text, block.records(indices))
    return [at for at, message in zip(indices, messages, strict=True) if START_UP.search(message)]


def outermost_lines(block: EntryBlock, indices: Sequence[int]) -> set[int]:
    """Return the first and the last of some lines for each name of a writer and each layout of its time."""
    writers = block.writers(indices)
    texts = [block.texts[at] for at in indices]
    keys = keys_in([text for text in texts if "=" in text or "{" in text])
    if naming := layout_of_keys(tuple(keys)).writer:  # as in `heartbeat node=n2`
        pairs = map(pair_pattern(naming).findall, texts)
        writers = [(*writer, *own) for writer, own in zip(writers, pairs, strict=True)]
    time_layouts = map(len, map(str, block.times(indices)))  # The length of a timestamp stands for its layout.
    kinds = list(zip(writers, time_layouts, strict=True))
    counts = Counter(key for key, _ in {pair for writer in set(writers) for pair in writer})
    of_nodes = {key for key, count in counts.items() if count <= _MAX_NAMES or _always_names_node(key)}
    chosen: set[int] = set()
    for step in (1, -1):  # The forward pass finds the last lines, and the backward pass the first.
        last_of_kind = dict(zip(kinds[::step], indices[::step], strict=True))
        last_of_name: dict[object, int] = {}
        for (writer, layout), at in sorted(last_of_kind.items(), key=lambda item: item[1])[::step]:
            last_of_name[layout] = at
            last_of_name.update({(key, name, layout): at for key, name in writer if key in of_nodes})
        chosen.update(last_of_name.values())
    return chosen


def _always_names_node(key: str) -> bool:
    return key == CONTAINER or normalized(key) in NODE_KEYS
