"""Runtime support for generated code: the operations that do not fit in one Python expression."""

from bisect import insort
from collections.abc import Callable, Iterable
from typing import Any, NoReturn

from dscheck.model_checking.model.domains import Domain, Value
from dscheck.model_checking.model.expressions import Apply, Failure
from dscheck.model_checking.model.values import show
from dscheck.model_checking.semantics.evaluate import StepFailed
from dscheck.model_checking.semantics.operators import MEANINGS, Undefined

Fail = Callable[..., NoReturn]  # called with the offending value, if there is one
Key = Callable[[Value], Any] | None

_NOTHING: Any = object()


def fail_with(failure: Failure, domain: Domain | None, singletons: frozenset[str]) -> Fail:
    """Return a function that raises the failure. `domain` is that of the offending value, or None if there is none."""

    def fail(value: Value = None) -> NoReturn:
        raise StepFailed(failure, "" if domain is None else show(value, domain, singletons))

    return fail


def applied(application: Apply, singletons: frozenset[str]) -> Callable[..., Value]:
    """Return a function that applies the operator through the reference semantics."""
    meaning = MEANINGS[application.operator]
    failure = application.failure

    def apply(*values: Value) -> Value:
        try:
            return meaning(application, *values)
        except Undefined as undefined:
            assert failure is not None, "an operator that can fail must have a failure"
            raise StepFailed(failure, show(undefined.value, undefined.domain, singletons)) from None

    return apply


def item(items: tuple[Value, ...], index: int, fail: Fail) -> Value:
    """Return a list element, or fail if the index is out of range."""
    return items[index] if 0 <= index < len(items) else fail(index)


def lookup(mapping: Value, key: Value, fail: Fail) -> Value:
    """Return the value for a map key, or fail if the key is absent."""
    for present, value in mapping:
        if present == key:
            return value
    return fail(key)


def make_map(pairs: Iterable[tuple[Value, Value]], key: Key) -> Value:
    """Build a map sorted by `key`. Of equal keys, the last one wins."""
    return tuple(sorted(dict(pairs).items(), key=lambda pair: key(pair[0]) if key else pair[0]))


def distinct(bag: Value) -> Iterable[Value]:
    """Return the distinct elements of a bag, in order."""
    return bag if len(bag) < 2 else dict.fromkeys(bag)


def add_to_bag(bag: Value, new: Value, key: Key) -> Value:
    """Insert an element into a bag that is sorted by `key`."""
    if not bag:
        return (new,)
    elements = list(bag)
    insort(elements, new, key=key)
    return tuple(elements)


def take_from_bag(bag: Value, old: Value) -> Value:
    """Remove one occurrence of an element from a bag."""
    if len(bag) == 1:
        return ()
    index = bag.index(old)
    return bag[:index] + bag[index + 1 :]


def least(values: Iterable[Value], fail: Fail) -> Value:
    """Return the minimum, or fail if there are no values."""
    result = min(values, default=_NOTHING)
    return fail() if result is _NOTHING else result


def greatest(values: Iterable[Value], fail: Fail) -> Value:
    """Return the maximum, or fail if there are no values."""
    result = max(values, default=_NOTHING)
    return fail() if result is _NOTHING else result


def least_vector(values: list[Value], fail: Fail) -> Value:
    """Return the componentwise minimum of vectors, or fail if there are none."""
    return join_least(values) if values else fail()


def greatest_vector(values: Iterable[Value], fail: Fail) -> Value:
    """Return the componentwise maximum of vectors, or fail if there are none."""
    vectors = tuple(values)
    return tuple(map(max, *vectors)) if len(vectors) > 1 else vectors[0] if vectors else fail()


def join_least(vectors: list[Value]) -> Value:
    """Return the componentwise minimum of vectors, or an empty tuple if there are none."""
    return tuple(map(min, *vectors)) if len(vectors) > 1 else vectors[0] if vectors else ()


def lower_vector(vector: Value, floor: Value) -> Value:
    """Subtract `floor` from a vector."""
    return tuple(map(int.__sub__, vector, floor))


FUNCTIONS: dict[str, Callable[..., Any]] = {
    function.__name__: function
    for function in (
        item, lookup, make_map, distinct, add_to_bag, take_from_bag, least, greatest, greatest_vector, join_least,
        least_vector, lower_vector,
    )
}  # fmt: skip
