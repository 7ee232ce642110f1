"""Dotted paths such as `a.b`, by which templates and rules name the nested fields of a record."""

from collections.abc import Iterator, Mapping
from typing import Any


def at_path(value: Any, path: str) -> Any:
    """Return the member `a.b` of an object, which may be nested or have that very key."""
    if not isinstance(value, Mapping):
        return None
    head, dot, rest = path.partition(".")
    return at_path(value.get(head), rest) if dot and path not in value else value.get(path)


def paths_in(fields: Mapping[str, Any]) -> Iterator[str]:
    """Yield the keys of an object that have a value, and those of nested objects as `a.b`."""
    for key, value in fields.items():
        if value is not None:
            yield str(key)
        if isinstance(value, Mapping):
            yield from (f"{key}.{path}" for path in paths_in(value))
