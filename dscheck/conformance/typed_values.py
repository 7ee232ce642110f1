"""Matches recorded values against the typed values of a spec.

A log has fewer types than a spec, so the type in the spec decides how a recorded value is read:

    none        null; the variant `None`; `none`, `None`, `nil`, `null` or "", unless that is an enum value
    T?          a `T`, or the variant `Some` of a `T`
    bool        true or false, also as strings; never a number
    integer     a number, a string of digits, or an id that is bound to it; never a Boolean
    enum        the name of the value, or a variant of that name, whose payload is reported as unread;
                in any case, unless that makes it ambiguous or a word for none
    process     its name in the log or in the spec, or its index
    set, bag    its elements in any order
    list        its elements in order
    map         an object, a map, or key-value pairs in any order; if its keys are processes or begin at 0, also
                a list of its values, with null for a missing entry
    record      an object with some of its fields, or a list of all of them
    message     an object with some of its fields
    vector      its entries in order, or by process without those that are 0

A collection may also be recorded as its length, and any value as the text that dscheck prints for it. The text of a
collection or record, such as `(1, 0)`, is compared item by item. A variant is a tagged value as ITF or Rust writes it:
`{"tag": "Some", "value": 1}`, `{"Some": 1}` or `Some(1)`. Dotted names record only some `Parts` of a value.
"""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from collections.abc import Set as AbstractSet
from enum import Enum
from itertools import islice, product
from math import prod
from typing import Any, Protocol, assert_never

from dscheck.base.record import record
from dscheck.conformance.printed_collections import collection_in
from dscheck.conformance.value_paths import ABSENT, Parts, domain_at, value_at
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.domains import Domain, Value, contains, members, order_key
from dscheck.model_checking.model.values import show
from dscheck.traces.events.pairing import first_unpaired
from dscheck.traces.events.recorded_values import plain

MAX_VALUES = 1_000  # the largest number of matches that are enumerated for one recorded value

_NOTHING = frozenset({"none", "None", "null", "nil", ""})
_EMPTY: tuple[object, ...] = (None, "", {}, [], ())  # how a variant without a payload is written
_VARIANT = re.compile(r"([A-Za-z_]\w*)\((.*)\)", re.DOTALL)
_WITHOUT_ITEMS = (domains.Bool, domains.Int, domains.Stamp, domains.Enum, domains.Id, domains.Optional)
_WITH_LENGTH = (domains.List, domains.Set, domains.Bag, domains.Map)
_Fields = tuple[tuple[str, Domain], ...]


class Names(Protocol):
    """Maps the node names of a log to the processes of a spec."""

    def is_process(self, recorded: Any, process: str, index: int) -> bool:
        """Whether a recorded value may denote the given process."""


@record
class TypedValues:
    """Compares the recorded values of one log with the values of a spec.

    Attributes:
        singletons: the processes that are written without an index.
        report_unread: is called with a description of each part of a matching value that the spec lacks.
        report_partial: is called with a description of each value that is recorded only in part.
        ids: for some ranges, the values that ids stand for, by their text.
    """

    names: Names
    singletons: frozenset[str] = frozenset()
    report_unread: Callable[[str], None] | None = None
    report_partial: Callable[[str], None] | None = None
    ids: Mapping[domains.Int, Mapping[str, int]] | None = None

    def agrees(self, recorded: Any, value: Value, domain: Domain) -> bool:
        """Whether a recorded value matches a spec value of the given domain."""
        if recorded.__class__ is int and isinstance(domain, domains.Int) and not self.ids:
            return bool(recorded == value)  # a fast path for the most common case
        if isinstance(recorded, Parts):
            return self.differing_part(recorded, value, domain) is None
        if isinstance(domain, domains.Optional):
            return self._is_optional(recorded, value, domain.inner)
        simpler = plain(recorded)
        if simpler is not recorded:
            return self.agrees(simpler, value, domain)
        if isinstance(domain, domains.Id):
            return not isinstance(recorded, bool) and self.names.is_process(recorded, domain.process, value)
        if isinstance(recorded, str) and recorded == show(value, domain, self.singletons):
            return True
        if recorded.__class__ is int and isinstance(domain, _WITH_LENGTH):
            if self.report_partial and recorded == len(value):
                self.report_partial("a collection by its length")
            return bool(recorded == len(value))
        recorded = with_items(recorded, domain)
        match domain:
            case domains.Bool():
                return recorded is value or (isinstance(recorded, str) and recorded.lower() == str(value).lower())
            case domains.Int() | domains.Stamp():
                return _is_number(self._bound(recorded, domain), value)
            case domains.Enum():
                return self._is_enum_value(recorded, value, domain)
            case domains.Set(element) | domains.Bag(element):
                return _paired(_items(recorded), value, lambda part, item: self.agrees(part, item, element))
            case domains.List(element, _):
                return self._each(_in_order(recorded), value, (element,) * len(value))
            case domains.Tuple(items):
                return self._each(_in_order(recorded), value, items)
            case domains.Vector(process, size):
                return self._is_vector(recorded, value, process, size)
            case domains.Map():
                return self._is_map(recorded, value, domain)
            case domains.Record(name, fields):
                parts = self._fields(recorded, name, fields)
                return parts is not None and self._some_fields(parts, value, fields)
            case domains.Message():
                kind = domain.kind(value[0])
                parts = self._fields(recorded, kind.name, kind.fields) if isinstance(recorded, Mapping) else None
                return parts is not None and self._some_fields(parts, value[1:], kind.fields)
            case _:
                assert_never(domain)

    def differing_part(self, parts: Parts, value: Value, domain: Domain) -> str | None:
        """Return the path of the first recorded part that differs from a value. An absent part matches none."""
        for path, recorded in parts.items():
            if (inner := domain_at(domain, path)) is None:
                return path
            part = value_at(value, domain, path, self.agrees)
            if not (is_nothing(recorded, inner) if part is ABSENT else self.agrees(recorded, part, inner)):
                return path
        return None

    def values(self, recorded: Any, domain: Domain) -> tuple[Value, ...] | None:
        """Return all values of a domain that match a recorded value, or None if there are too many."""
        candidates = None if isinstance(recorded, Parts) else self._possible(plain(recorded), domain)
        if candidates is None:
            try:
                candidates = list(islice(members(domain), MAX_VALUES + 1))
            except ValueError:
                return None
            if len(candidates) > MAX_VALUES:
                return None
        return tuple(
            value
            for value in dict.fromkeys(candidates)
            if contains(domain, value) and self.agrees(recorded, value, domain)
        )

    # Matching one value

    def _bound(self, recorded: Any, domain: Domain) -> Any:
        if self.ids and isinstance(recorded, str | int) and isinstance(domain, domains.Int):
            return self.ids.get(domain, {}).get(str(recorded), recorded)
        return recorded

    def _is_enum_value(self, recorded: Any, value: str, domain: domains.Enum) -> bool:
        if isinstance(recorded, Mapping) and self._is_bare_variant(recorded, value):
            return True
        name = _name_in(recorded)
        if not isinstance(name, str) or name.lower() != value.lower():
            return False
        is_variant = _variant(recorded, name) is not None
        if name != value:
            has_own_meaning = name in _NOTHING or (is_variant and name == "Some")
            if has_own_meaning or sum(other.lower() == name.lower() for other in domain.literals) > 1:
                return False
        return not is_variant or self._is_bare_variant(recorded, name)

    def _is_map(self, recorded: Any, value: Value, domain: domains.Map) -> bool:
        pair = domains.Tuple((domain.key, domain.value))
        items = _in_order(recorded) if is_indexable(domain.key) else None
        # For a map of sets, `[[0, 1], [1, 2]]` has two sets. As pairs, it would have only their sizes.
        has_lengths = items and isinstance(domain.value, _WITH_LENGTH) and all(map(_is_pair_with_number, items))
        if not has_lengths and _paired(_pairs(recorded), value, lambda part, item: self.agrees(part, item, pair)):
            return True
        if items is None:
            return False
        entries = dict(value)
        return all(0 <= key < len(items) for key in entries) and all(
            self.agrees(item, entries[at], domain.value) if at in entries else item is None
            for at, item in enumerate(items)
        )

    def _is_optional(self, recorded: Any, value: Value, inner: Domain) -> bool:
        if value is None:
            return is_nothing(recorded, inner) or self._is_bare_variant(recorded, "None")
        some = _variant(recorded, "Some")
        if self.agrees(recorded, value, inner):
            return True
        if some is None:
            return False
        self._report_other_keys(recorded, "Some")
        return self.agrees(some[0], value, inner)

    def _fields(self, recorded: Any, name: str, fields: _Fields) -> Mapping[str, Any] | None:
        """Return the recorded fields of a record by name, or None if the value is not such a record."""
        names = [field for field, _ in fields]
        if not isinstance(recorded, Mapping):
            parts = _in_order(recorded)
            return dict(zip(names, parts, strict=True)) if parts is not None and len(parts) == len(names) else None
        if recorded.keys() <= set(names):
            return recorded
        inside = _variant(recorded, name)
        unwrapped = None if inside is None else self._fields(inside[0], name, fields)
        if unwrapped is not None:
            self._report_other_keys(recorded, name)
        return unwrapped

    def _report_other_keys(self, recorded: Any, name: str) -> None:
        """Report the keys that a variant has beside its tag and its payload."""
        if self.report_unread and isinstance(recorded, Mapping) and recorded.keys() > {"tag", "value"}:
            self.report_unread(f"the keys of `{name}` beside `tag` and `value`")

    def _is_bare_variant(self, recorded: Any, name: str) -> bool:
        """Return whether a value is the variant `name`, which has no payload in the spec."""
        variant = _variant(recorded, name)
        if variant is None:
            return False
        has_fields = isinstance(recorded, Mapping) and any(
            key not in ("tag", "value") and (key != name or entry not in _EMPTY) for key, entry in recorded.items()
        )
        if self.report_unread is not None and (has_fields or variant[0] not in _EMPTY):
            self.report_unread(f"the payload of `{name}`")
        return True

    def _each(self, recorded: Sequence[Any] | None, value: Sequence[Value], of: Sequence[Domain]) -> bool:
        return recorded is not None and len(recorded) == len(value) and all(map(self.agrees, recorded, value, of))

    def _some_fields(self, parts: Mapping[str, Any], value: Sequence[Value], fields: _Fields) -> bool:
        if self.report_partial and len(parts) < len(fields):
            self.report_partial("a record by some of its fields")
        return all(
            self.agrees(parts[name], item, of) for (name, of), item in zip(fields, value, strict=True) if name in parts
        )

    def _is_vector(self, recorded: Any, value: Value, process: str, size: int) -> bool:
        if not isinstance(recorded, Mapping):
            parts = _in_order(recorded)
            return parts is not None and len(parts) == size and all(map(_is_number, parts, value))
        counts = [0] * size
        for name, count in recorded.items():
            index = next((index for index in range(size) if self.names.is_process(name, process, index)), None)
            if index is None or not _is_number(count, value[index]):
                return False
            counts[index] = value[index]
        return bool(tuple(counts) == value)

    # Enumerating matches

    def _possible(self, recorded: Any, domain: Domain) -> Iterable[Value] | None:
        """Return a superset of the matching values, or None if the whole domain must be enumerated."""
        recorded = with_items(recorded, domain)
        match domain:
            case domains.Int() | domains.Stamp():
                number = _integer(self._bound(recorded, domain))
                return () if number is None else (number,)
            case domains.Optional(inner):
                some = _variant(recorded, "Some")
                candidates = self.values(recorded if some is None else some[0], inner)
                if candidates and self.report_partial and _variant(recorded, "None"):
                    self.report_partial("a `None` that may be none or a value")
                return None if candidates is None else (None, *candidates)
            case domains.Set(element):
                return self._made(_items(recorded), element, frozenset)
            case domains.Bag(element):
                by_element = order_key(element)
                return self._made(_items(recorded), element, lambda items: tuple(sorted(items, key=by_element)))
            case domains.List(element, _):
                return self._made(_in_order(recorded), element, tuple)
            case domains.Map():
                return self._possible_maps(recorded, domain)
            case domains.Tuple(items):
                return self._all_of(_in_order(recorded), items)
            case domains.Record(name, fields):
                parts = self._fields(recorded, name, fields)
                if parts is None or len(parts) < len(fields):
                    return None
                return self._all_of([parts[field] for field, _ in fields], [of for _, of in fields])
            case _:
                return None  # Enums and process sets are small; messages and clocks are never enumerated.

    def _possible_maps(self, recorded: Any, domain: domains.Map) -> Iterable[Value] | None:
        """Return a superset of the maps that a value matches, as their pairs or as the list of their values."""
        by_key = order_key(domain.key) or (lambda value: value)
        by_pairs = self._made(
            _pairs(recorded),
            domains.Tuple((domain.key, domain.value)),
            lambda pairs: tuple(sorted(dict(pairs).items(), key=lambda pair: by_key(pair[0]))),
        )
        items = _in_order(recorded)
        if not items or not is_indexable(domain.key):
            return by_pairs
        may_be_pairs = all(len(_in_order(item) or ()) == 2 for item in items)
        by_position = self._made(items, domain.value, lambda values: tuple(enumerate(values)))
        if by_position is None or None in items or (may_be_pairs and by_pairs is None):
            return None
        return [*by_position, *(by_pairs or ())]

    def _made(
        self, parts: Sequence[Any] | None, element: Domain, make: Callable[[tuple[Value, ...]], Value]
    ) -> Iterable[Value] | None:
        candidates = None if parts is None else self._all_of(parts, (element,) * len(parts))
        return None if candidates is None else map(make, candidates)

    def _all_of(self, parts: Sequence[Any] | None, of: Sequence[Domain]) -> Iterable[tuple[Value, ...]] | None:
        """Return the Cartesian product of the matches of each part."""
        if parts is None or len(parts) != len(of):
            return None
        candidates = []
        for part, domain in zip(parts, of, strict=True):
            values = self.values(part, domain)
            if values is None:
                return None
            candidates.append(values)
        return product(*candidates) if prod(map(len, candidates)) <= MAX_VALUES else None


def with_items(recorded: Any, domain: Domain) -> Any:
    """Split a text into its items, if the spec has a collection or a record there."""
    if not isinstance(recorded, str) or isinstance(domain, _WITHOUT_ITEMS):
        return recorded
    return collection_in(recorded, domain.name if isinstance(domain, domains.Record) else "")


def _paired(parts: Sequence[Any] | None, value: Iterable[Value], fit: Callable[[Any, Value], bool]) -> bool:
    """Whether the parts and the elements of the value have a perfect matching."""
    items = tuple(value)
    return parts is not None and len(parts) == len(items) and first_unpaired(parts, items, fit) is None


def is_indexable(key: Domain) -> bool:
    """Return whether the positions of a list can be the keys of a map."""
    return isinstance(key, domains.Id) or (isinstance(key, domains.Int) and key.low <= 0)


def _is_pair_with_number(recorded: Any) -> bool:
    items = _in_order(recorded)
    return items is not None and len(items) == 2 and items[1].__class__ is int


def unwrapped(recorded: Any, name: str) -> Any:
    """Return the payload of a variant with this tag in an object, or else the value itself."""
    variant = _variant(recorded, name) if isinstance(recorded, Mapping) else None
    return recorded if variant is None else variant[0]


def is_id(recorded: Any) -> bool:
    """Return whether a recorded value is a string that denotes no number, Boolean, missing value or variant."""
    if not isinstance(recorded, str) or recorded in _NOTHING or recorded.lower() in ("true", "false"):
        return False
    try:
        float(recorded)
    except ValueError:
        return _VARIANT.fullmatch(recorded) is None
    return recorded.isalnum() and not recorded.isalpha() and not recorded.isdecimal()  # such as the hexadecimal 12e4


def _is_number(recorded: Any, value: Value) -> bool:
    return not isinstance(recorded, bool) and (recorded == value or recorded == str(value))


def is_nothing(recorded: Any, inner: Domain) -> bool:
    """Return whether a recorded value denotes none, where a value of `inner` may be."""
    if isinstance(recorded, str):
        return recorded in _NOTHING and not (isinstance(inner, domains.Enum) and recorded in inner.literals)
    return recorded is None


def _name_in(recorded: Any) -> object:
    """Return the name of a string, an EDN keyword, a variant or an `IntEnum` member."""
    if isinstance(recorded, str):
        match = _VARIANT.fullmatch(recorded)
        return recorded.removeprefix(":") if match is None else match[1]
    if isinstance(recorded, Mapping):
        only_key = next(iter(recorded)) if len(recorded) == 1 else None
        return recorded.get("tag", only_key)
    return recorded.name if isinstance(recorded, Enum) else None


def _variant(recorded: Any, name: str) -> tuple[Any] | None:
    """Return the payload of a variant with this tag, in a tuple, or None for any other value."""
    if isinstance(recorded, Mapping):
        if recorded.get("tag") == name:
            return (recorded.get("value"),)
        return (recorded[name],) if len(recorded) == 1 and name in recorded else None
    match = _VARIANT.fullmatch(recorded) if isinstance(recorded, str) else None
    return (match[2],) if match is not None and match[1] == name else None


def _in_order(recorded: Any) -> Sequence[Any] | None:
    return recorded if isinstance(recorded, Sequence) and not isinstance(recorded, str) else None


def _items(recorded: Any) -> Sequence[Any] | None:
    """Return the elements of a recorded set or list."""
    return tuple(recorded) if isinstance(recorded, AbstractSet) else _in_order(recorded)


def _pairs(recorded: Any) -> Sequence[Any] | None:
    return tuple(recorded.items()) if isinstance(recorded, Mapping) else _items(recorded)


def _integer(recorded: Any) -> int | None:
    """Return the integer that a number or a string denotes, or None."""
    if isinstance(recorded, float):
        return int(recorded) if recorded.is_integer() else None
    try:
        return int(recorded) if isinstance(recorded, int | str) and not isinstance(recorded, bool) else None
    except ValueError:
        return None
