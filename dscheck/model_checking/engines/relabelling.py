"""Replacing the numbers inside a value: process IDs, and whatever else is marked as an ID for that purpose."""

from collections.abc import Mapping
from typing import Protocol

from dscheck.model_checking.model.domains import (
    Bag,
    Domain,
    Id,
    List,
    Map,
    Message,
    Optional,
    Record,
    Set,
    Tuple,
    Value,
    order_key,
)
from dscheck.model_checking.model.real_time import is_zone
from dscheck.model_checking.semantics.zones import reordered


class Labels(Protocol):
    """The new number for each old one."""

    def __getitem__(self, old: int, /) -> int: ...


def renamed(domain: Domain | None, value: Value, ids: Mapping[str, Labels]) -> Value:
    """Replace the IDs in a value, from left to right. A domain of None means that it contains none."""
    match domain:
        case Id(process) if process in ids:
            return ids[process][value]
        case Optional(inner) if value is not None:
            return renamed(inner, value, ids)
        case _ if not value:
            return value
        case Set(element):
            return frozenset([renamed(element, item, ids) for item in value])
        case Bag(element):
            return tuple(sorted([renamed(element, item, ids) for item in value], key=order_key(element)))
        case List(element):
            return tuple([renamed(element, item, ids) for item in value])
        case Map(key, image):
            return renamed(Bag(Tuple((key, image))), value, ids)
        case Record(items=(keys, _)) if is_zone(domain):
            return reordered(domain, renamed(keys, value[0], ids), value[1])
        case Record(items=items) | Tuple(items):
            return tuple([renamed(of, item, ids) for of, item in zip(items, value, strict=True)])
        case Message():
            return (value[0], *renamed(domain.kind(value[0]), value[1:], ids))
        case _:
            return value
