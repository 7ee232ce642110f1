"""The reference implementation of each operator in `model.expressions.OPERATORS`.

Each function takes the `Apply` node, whose domains determine order and equality, and the argument values. It
raises `Undefined` where the operator has no value; the node determines which property that violates.
"""

from collections.abc import Callable, Iterable, Sequence
from operator import floordiv, le, mod

from dscheck.model_checking.model.domains import Bag, Domain, Map, Value, Vector, order_key
from dscheck.model_checking.model.expressions import Apply, Collected
from dscheck.model_checking.semantics import clock_zones, zones


class Undefined(Exception):
    """An operator is undefined for the argument `value`, which belongs to `domain`."""

    def __init__(self, value: Value, domain: Domain) -> None:
        super().__init__(value)
        self.value = value
        self.domain = domain


Operator = Callable[..., Value]  # (application, *values) -> value


def map_of(domain: Domain, pairs: Iterable[tuple[Value, Value]]) -> Value:
    """Build a map in canonical form from (key, value) pairs. The last of several equal keys wins."""
    assert isinstance(domain, Map)
    key = order_key(domain.key)
    return tuple(sorted(dict(pairs).items(), key=lambda pair: key(pair[0]) if key else pair[0]))


def gathered(whole: Collected, chosen: Sequence[Value]) -> Value:
    """Combine the selected elements of a comprehension, count or sum into its result."""
    match whole.kind:
        case "set":
            return frozenset(chosen)
        case "list":
            return tuple(chosen)
        case "map":
            return map_of(whole.domain, chosen)
        case "count":
            return len(chosen)
        case _:
            return sum(chosen)


def _blame(application: Apply, value: Value) -> Undefined:
    return Undefined(value, application.arguments[1].domain)


def _on_vectors(application: Apply) -> bool:
    return isinstance(application.arguments[0].domain, Vector)


def _less_or_equal(application: Apply, left: Value, right: Value) -> Value:
    return all(map(le, left, right)) if _on_vectors(application) else left <= right


def _less(application: Apply, left: Value, right: Value) -> Value:
    return left != right and _less_or_equal(application, left, right)


def _divided(by: Callable[[Value, Value], Value]) -> Operator:
    def divide(application: Apply, left: Value, right: Value) -> Value:
        if right == 0:
            raise _blame(application, right)
        return by(left, right)

    return divide


def _in(application: Apply, item: Value, collection: Value) -> Value:
    if isinstance(application.arguments[1].domain, Map):
        return any(key == item for key, _ in collection)
    return item in collection


def _within(application: Apply, items: Value, index: Value) -> Value:
    """Return the index after checking that it is in range."""
    if not 0 <= index < len(items):
        raise _blame(application, index)
    return index


def _lookup(application: Apply, mapping: Value, key: Value) -> Value:
    for present, value in mapping:
        if present == key:
            return value
    raise _blame(application, key)


def _add(application: Apply, bag: Value, item: Value) -> Value:
    assert isinstance(application.domain, Bag)
    return tuple(sorted((*bag, item), key=order_key(application.domain.element)))


def _forget(application: Apply, messages: Value, place: Value, member: Value) -> Value:
    left = [
        (*message[:-place], message[-place] - {member}, *message[len(message) - place + 1 :]) for message in messages
    ]
    if isinstance(application.domain, Bag):
        left.sort(key=order_key(application.domain.element))
    return tuple(left)


def _replaced(items: Value, index: int, *new: Value) -> Value:
    """Replace the item at `index` by zero or more new items."""
    return (*items[:index], *new, *items[index + 1 :])


def _advance_clocks(application: Apply, zone: Value, changes: Value, _present: Value) -> Value:
    after = clock_zones.advanced(zone, changes)
    assert after is not None, "guards and requirements keep every zone non-empty"
    return zones.reordered(application.domain, *after)


MEANINGS: dict[str, Operator] = {
    # truth and order
    "not": lambda _, value: not value,
    "iff": lambda _, left, right: left == right,
    "==": lambda _, left, right: left == right,
    "!=": lambda _, left, right: left != right,
    "<": _less,
    "<=": _less_or_equal,
    ">": lambda application, left, right: _less(application, right, left),
    ">=": lambda application, left, right: _less_or_equal(application, right, left),
    "min": lambda application, *values: tuple(map(min, *values)) if _on_vectors(application) else min(values),
    "max": lambda application, *values: tuple(map(max, *values)) if _on_vectors(application) else max(values),
    # integers
    "+": lambda _, left, right: left + right,
    "-": lambda _, left, right: left - right,
    "*": lambda _, left, right: left * right,
    "/": _divided(floordiv),
    "%": _divided(mod),
    "negate": lambda _, value: -value,
    # collections
    "in": _in,
    "union": lambda _, left, right: left | right,
    "difference": lambda _, left, right: left - right,
    "set": lambda _, *items: frozenset(items),
    "list": lambda _, *items: items,
    "map": lambda application, *items: map_of(application.domain, zip(items[::2], items[1::2], strict=True)),
    "length": lambda _, collection: len(collection),
    "item": lambda application, items, index: items[_within(application, items, index)],
    "lookup": _lookup,
    "put": lambda application, mapping, key, value: map_of(application.domain, (*mapping, (key, value))),
    "remove_keys": lambda _, mapping, keys: tuple((key, value) for key, value in mapping if key not in keys),
    "concatenate": lambda _, left, right: left + right,
    "replace": lambda application, items, index, item: _replaced(items, _within(application, items, index), item),
    "front": lambda _, items: items[:1],
    "rest": lambda _, items: items[1:],
    "without": lambda _, items, index: _replaced(items, index),
    "insert": lambda _, items, index, item: (*items[:index], item, *items[index:]),
    "positions": lambda _, items: tuple(range(len(items))),
    "add": _add,
    "take": lambda _, bag, item: _replaced(bag, bag.index(item)),
    # records and messages
    "tuple": lambda _, *items: items,
    "field": lambda _, record, position: record[position],
    "message": lambda _, *items: items,
    "kind": lambda _, message: message[0],
    "payload": lambda _, message, position: message[1 + position],
    "forget": _forget,
    # clocks
    "tick": lambda _, stamp: stamp + 1,
    "tick_vector": lambda _, vector, process: _replaced(vector, process, vector[process] + 1),
    # real time
    "is_due": lambda _, zone, key, ignored: zones.is_due(zone, key, ignored),
    "advance": lambda application, zone, changes: zones.reordered(application.domain, *zones.advanced(zone, changes)),
    "is_possible": lambda _, zone, changes, _present: clock_zones.advanced(zone, changes) is not None,
    "advance_clocks": _advance_clocks,
}
