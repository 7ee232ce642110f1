"""Finds the records in a JSON document, such as a simulator writes at its end.

    {"seed": 7, "events": [{…}, {…}]}                    one list
    {"P1": [{…}], "P2": [{…}]}                           a list for each process
    {"processes": [{"id": "P1", "events": [{…}]}, …]}    the same, with any key in place of `events`

The name of a process's list becomes the `@container` of its records. A file of several objects has no such structure:
each object is a record.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.base.wording import listed
from dscheck.traces.account import EVERY_SUBJECT, Assumption, AssumptionKind
from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Place
from dscheck.traces.logs.syntax.files.sources import Source, limited_record
from dscheck.traces.logs.syntax.json_text import JsonCursor, object_or_none, objects_in_array
from dscheck.traces.logs.syntax.service_logs.log_envelopes import LoggedLine
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines
from dscheck.traces.logs.syntax.writer_labels import normalized

Path = tuple[str | int, ...]
Lists = dict[Path, str | None]  # where the lists of records are, with the name of each

_EVENT_LISTS = frozenset({"events", "eventlog", "trace", "log", "logs", "history", "records", "timeline", "steps"})
_OWNER_KEYS = ("process", "processid", "processname", "pid", "node", "nodeid", "id", "name")
_ARRAY = lazy_pattern(r"\s*\[\s*(?:\[\s*)?\{")
_INDENTED_OBJECT = lazy_pattern(r'\s*\{\s*"[^\n]*[\[{,]\s*\n')


def is_document(head: str) -> bool:
    """Return whether a text begins like JSON that is not one record on each line."""
    first, _, rest = head.strip().partition("\n")
    if _ARRAY.match(head):
        return True
    if not rest:
        return first.startswith('{"') and "[" in first  # Without a list, it is a log of one record.
    return _INDENTED_OBJECT.match(head) is not None and object_or_none(first) is None


def document_lines(source: Source, skipped: SkippedLines) -> Iterator[LoggedLine]:
    """Yield the text of each record, with the name of its list. In a document of one line, its index is its line.

    Raises:
        TraceError: the text is not JSON, or it is unclear which lists hold the events.
    """
    text = source.text()
    cursor = JsonCursor(text, source.name)
    document = cursor.value()
    lists = _lists_in(document, (), Place(source.name, 1)) if cursor.at_end() else {}
    cursor = JsonCursor(text, source.name)
    if lists:
        yield from _numbered(_records_below(cursor, (), lists), text, source.name, skipped)
    while not cursor.at_end():
        yield _record(cursor, cursor.line, None)


def array_elements(source: Source, skipped: SkippedLines) -> Iterator[LoggedLine]:
    """Like `document_lines`, for an array whose objects are the records whatever they contain."""
    text = source.text()
    elements = objects_in_array(text, source.name)
    records: Iterator[LoggedLine] = ((line, {}, limited_record(one, source.name, line)) for line, _, one in elements)
    return _numbered(records, text, source.name, skipped)


def _numbered(records: Iterator[LoggedLine], document: str, file: str, skipped: SkippedLines) -> Iterator[LoggedLine]:
    if "\n" in document.strip():
        return records
    note = f"{file} has one line, so `:3` stands for its third event."
    skipped.assume(Assumption(AssumptionKind.READING, note, EVERY_SUBJECT))
    return ((index, envelope, text) for index, (_, envelope, text) in enumerate(records, 1))


def _record(cursor: JsonCursor, line: int, owner: str | None) -> LoggedLine:
    if not isinstance(cursor.value(), dict):
        raise TraceError(Place(cursor.file, line), "expected a JSON object", "write each event as an object with keys")
    text = limited_record(cursor.text[cursor.start_of_value : cursor.position].rstrip(), cursor.file, line)
    return line, {} if owner is None else {CONTAINER: owner}, text


def _records_below(cursor: JsonCursor, path: Path, lists: Lists) -> Iterator[LoggedLine]:
    """Consume the value at a path, and yield the records of the lists within it."""
    if path in lists:
        for line in cursor.positions():
            yield _record(cursor, line, lists[path])
    elif len(path) >= max(map(len, lists)) or not (cursor.at("{") or cursor.at("[")):
        cursor.value()
    elif cursor.at("{"):
        for key in cursor.members():
            yield from _records_below(cursor, (*path, key), lists)
    else:
        for index, _ in enumerate(cursor.positions()):
            yield from _records_below(cursor, (*path, index), lists)


def _lists_in(value: Any, path: Path, place: Place) -> Lists:
    if isinstance(value, dict):
        return _lists_in_object(value, path, place)
    if not (isinstance(value, list) and value):
        return {}
    if all(isinstance(item, list) for item in value):
        return {(*path, at): str(at) for at, items in enumerate(value) if items and isinstance(items[0], dict)}
    if not isinstance(value[0], dict):
        return {}
    keys = [key for key in value[0] if all(_has_records(item, key) for item in value)]
    named = [key for key in keys if normalized(key) in _EVENT_LISTS]
    if named or (len(keys) == 1 and _are_processes(value, keys[0])):
        return _lists_of_processes(value, (named or keys)[0], path, place)
    return {path: None}


def _are_processes(items: list[Mapping[str, Any]], key: str) -> bool:
    """Return whether objects have only a name of their own beside their lists. An event with `entries` has more."""
    has_only_names = all(own == key or normalized(own) in (*_OWNER_KEYS, "type") for item in items for own in item)
    names = {str([value for own, value in item.items() if own not in (key, "type")]) for item in items}
    return has_only_names and len(names) == len(items) and any(item[key] for item in items)


def _has_records(item: Any, key: str) -> bool:
    records = item.get(key) if isinstance(item, dict) else None
    return isinstance(records, list) and all(isinstance(record, dict) for record in records)


def _lists_of_processes(processes: list[Mapping[str, Any]], key: str, path: Path, place: Place) -> Lists:
    """Name the lists in `[{"id": "P1", "events": […]}, …]`."""
    spellings = {normalized(own): own for own in processes[0]}
    owner = next((spellings[name] for name in _OWNER_KEYS if name in spellings), None)
    lists: Lists = {}
    names = set()
    for at, process in enumerate(processes):
        name = str(process.get(owner or "", at))
        if name in names:
            remedy = f"give each list its own `{owner}`, since it names the node"
            raise TraceError(place, f"two lists of events have the name `{name}`", remedy)
        names.add(name)
        lists[*path, at, key] = name
    return lists


def _lists_in_object(members: Mapping[str, Any], path: Path, place: Place) -> Lists:
    found = {key: lists for key, member in members.items() if (lists := _lists_in(member, (*path, key), place))}
    by_name = [key for key in found if normalized(key) in _EVENT_LISTS]
    by_process = [key for key, lists in found.items() if None not in lists.values()]
    if len(chosen := by_name or by_process) > 1:
        keys = listed((f"`{key}`" for key in chosen), 5)
        raise TraceError(place, f"the events may be in {keys}", f"extract one of them, as with `jq .{chosen[0]}`")
    if chosen:
        return found[chosen[0]]
    if len(found) == 1:
        return next(iter(found.values()))
    return {inner: key for key, lists in found.items() for inner in lists}
