"""Finds the keys that may identify a message, also within objects such as `{"message": {"id": 7}}`."""

from collections.abc import Iterable, Iterator
from typing import Any

from dscheck.traces.logs.meaning.vocabulary import MESSAGE_IDS, MESSAGE_OBJECTS, plain_name, rank_of_key, words_in
from dscheck.traces.logs.plain.records import path_of
from dscheck.traces.logs.plain.survey import Column, Survey
from dscheck.traces.logs.syntax.message_ids import message_id_in

_MAX_DEPTH = 4
_MAX_PARTS = 3  # of an id that is a list, such as a sender and a number


def columns_with_members(survey: Survey) -> list[Column]:
    """Return the logged keys, and the members of all objects and short lists except vector clocks."""
    found = {key: survey.columns[key] for key in survey.keys}
    for key in survey.keys:
        for member in _members(survey.columns[key], _MAX_DEPTH):
            found.setdefault(member.source, member)
    return list(found.values())


def ids_in_sentences(columns: Iterable[Column]) -> Iterator[Column]:
    """Yield the ids within those of some columns that have sentences such as `Sent message 7 to P2`."""
    for column in columns:
        sentences = ((row, value) for row, value in column.values.items() if isinstance(value, str) and " " in value)
        if ids := {row: found for row, sentence in sentences if (found := message_id_in(sentence))}:
            yield Column(f"message_id({column.source})", ids)


def _members(column: Column, depth: int) -> Iterator[Column]:
    if not depth or any(rank_of_key(column.key, field) is not None for field in ("vc", "clock")):
        return
    members: dict[str, Column] = {}
    for row, value in column.values.items():
        for key, member in _entries(value).items():
            if key not in members:
                members[key] = Column(f"{column.source}.{path_of(key)}", {})
            if member not in (None, ""):
                members[key].values[row] = member
    for inner in members.values():
        yield inner
        yield from _members(inner, depth - 1)


def _entries(value: Any) -> dict[str, Any]:
    if isinstance(value, list) and len(value) <= _MAX_PARTS:
        return {str(index): entry for index, entry in enumerate(value)}
    return value if isinstance(value, dict) else {}


def is_in_message(column: Column) -> bool:
    """Return whether a key is part of a message, and so has one value at its send and at its receive."""
    return not MESSAGE_OBJECTS.isdisjoint(map(plain_name, column.source.split(".")[:-1]))


def is_named_as_id(column: Column) -> bool:
    """Return whether a key is one such as `id` or `uuid`."""
    return plain_name(column.key) in MESSAGE_IDS


def has_id_in_name(column: Column) -> bool:
    """Return whether a key is one such as `order_id`."""
    return not MESSAGE_IDS.isdisjoint(words_in(column.key))
