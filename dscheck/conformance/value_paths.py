"""Dotted paths, with which an event records a part of a value of the spec.

args.version.seq=7            the field `seq` of a record
vars.table.slots.0.owner=w1   the entry 0 of a map or a list, and a field of that
"""

from collections.abc import Callable, Collection, Mapping
from typing import Any

from dscheck.model_checking.model import domains
from dscheck.model_checking.model.domains import Domain, Value

WHOLE = ""  # the path of the value itself
ABSENT: Any = object()  # the part of a value that is none, or that lacks the entry
# Whether the text of a path denotes a key of some domain.
IsKey = Callable[[str, Value, Domain], bool]


class Parts(dict[str, Any]):
    """The recorded parts of one value, by their paths."""


def nested(recorded: Mapping[str, Any], names: Collection[str]) -> Mapping[str, Any]:
    """Collect the entries such as `version.seq` in the `Parts` of `version`, if that is one of some names."""
    dotted = [key for key in recorded if "." in key and key not in names and key.partition(".")[0] in names]
    if not dotted:
        return recorded
    found = {key: value for key, value in recorded.items() if key not in dotted}
    for key in dotted:
        name, _, path = key.partition(".")
        if not isinstance(found.get(name), Parts):
            found[name] = Parts({WHOLE: found[name]} if name in found else {})
        found[name][path] = recorded[key]
    return found


def domain_at(domain: Domain, path: str) -> Domain | None:
    """Return the domain of a part, or None if no value has such a part."""
    for segment in _segments(path):
        if (inner := _inner_domain(domain, segment)) is None:
            return None
        domain = inner
    return domain


def paths_near(domain: Domain, path: str) -> list[str]:
    """Return the paths of the fields of the record at which an invalid path goes astray."""
    segments = _segments(path)
    for at, segment in enumerate(segments):
        if (inner := _inner_domain(domain, segment)) is None:
            record = _required(domain)
            fields = record.declared_fields if isinstance(record, domains.Record) else ()
            return [".".join((*segments[:at], name)) for name, _ in fields]
        domain = inner
    return []


def value_at(value: Value, domain: Domain, path: str, is_key: IsKey) -> Value:
    """Return a part of a value, or `ABSENT`. The domain must have that part."""
    for segment in _segments(path):
        if value is None or value is ABSENT:
            return ABSENT
        match _required(domain):
            case domains.Map(key, _):
                value = next((entry for name, entry in value if is_key(segment, name, key)), ABSENT)
            case domains.Vector(process, size):
                owner = domains.Id(process, size)
                value = next((entry for at, entry in enumerate(value) if is_key(segment, at, owner)), ABSENT)
            case domains.Record(_, fields) if not segment.isdecimal():
                value = value[[name for name, _ in fields].index(segment)]
            case _:
                value = value[int(segment)] if int(segment) < len(value) else ABSENT
        inner = _inner_domain(domain, segment)
        assert inner is not None
        domain = inner
    return value


def _segments(path: str) -> list[str]:
    return path.split(".") if path else []


def _required(domain: Domain) -> Domain:
    return domain.inner if isinstance(domain, domains.Optional) else domain


def _inner_domain(domain: Domain, segment: str) -> Domain | None:
    match _required(domain):
        case domains.Record(_, fields) if not segment.isdecimal():
            return dict(fields).get(segment)
        case domains.Record(items=items) | domains.Tuple(items) if segment.isdecimal() and int(segment) < len(items):
            return items[int(segment)]
        case domains.List(element, _) if segment.isdecimal():
            return element
        case domains.Map(domains.Int(), _) if segment.isalpha():  # `high.size` is no entry.
            return None
        case domains.Map(_, inner):
            return inner
        case domains.Vector():
            return domains.Stamp()
        case _:
            return None
