"""Copies of the values that a running program records, and may modify later."""

import gc
import pickle
import weakref
from collections.abc import Callable, Container, Iterator
from copy import deepcopy
from dataclasses import is_dataclass
from inspect import getattr_static
from io import BytesIO
from types import FunctionType
from typing import Any, NamedTuple

from dscheck.traces.events.recorded_values import ATOMIC_TYPES, COLLECTIONS, parts_of

_MAX_BUILT_IN_DEPTH = 8  # A deeper value may contain itself.


class _NotBuiltIn(Exception):
    """A value needs `deepcopy`."""


class _Copy(NamedTuple):
    original: object  # or a weak reference, which removes the entry before its id can be reused
    state: object
    value: object


class Snapshots:
    """Makes deep copies. An object without `__eq__` equals no copy, so it keeps one copy while it is unchanged.

    Attributes:
        classes: the names of the classes of such objects.
    """

    def __init__(self) -> None:
        self.classes: set[str] = set()
        self._copies: dict[int, _Copy] = {}

    def of[Value](self, value: Value) -> Value:
        """Return a copy of a value."""
        if type(value) in ATOMIC_TYPES:
            return value
        try:
            return _copy_of_built_in(value, _MAX_BUILT_IN_DEPTH)  # type: ignore[no-any-return]
        except _NotBuiltIn:
            return self._copy_with_objects(value)

    def _copy_with_objects[Value](self, value: Value) -> Value:
        copied: dict[int, Any] = {}
        copy = deepcopy(value, copied)
        kept: dict[int, Any] = {}
        for part, simpler in parts_of(value):
            is_opaque = (simpler is part and not isinstance(part, COLLECTIONS)) or _is_identified_record(part)
            if is_opaque and id(part) in copied and differ(part, copied[id(part)]):
                inner = {id(each): self._copy_of(each) for each in _compared_by_identity(part, copied)}
                if differ(deepcopy(part, dict(inner)), deepcopy(part, dict(inner))):  # Its `__eq__` tests identity.
                    inner = {id(part): self._copy_of(part)}
                kept |= inner
        return deepcopy(value, kept) if kept else copy

    def _copy_of(self, original: object) -> object:
        if type(original) is object:  # It cannot change.
            return original
        copies, address, state = self._copies, id(original), _state_of(original)
        if address not in copies or copies[address].state != state:
            try:
                reference: object = weakref.ref(original, lambda _: copies.pop(address, None))
            except TypeError:
                reference = original
            copies[address] = _Copy(reference, state, deepcopy(original))
        self.classes.add(type(original).__name__)
        return copies[address].value


def _copy_of_built_in(value: Any, depth: int) -> Any:
    """Copy nested built-in collections of atomic values, several times as fast as `deepcopy`."""
    kind = type(value)
    if depth and kind is dict and ATOMIC_TYPES.issuperset(map(type, value)):
        return {k: v if type(v) in ATOMIC_TYPES else _copy_of_built_in(v, depth - 1) for k, v in value.items()}
    if depth and kind in (list, tuple, set, frozenset):
        return kind([one if type(one) in ATOMIC_TYPES else _copy_of_built_in(one, depth - 1) for one in value])
    raise _NotBuiltIn


def _is_identified_record(value: object) -> bool:
    return type(value).__eq__ is object.__eq__ and is_dataclass(value)


def differ(one: object, other: object, *, on_error: bool = False) -> bool:
    """Return whether two objects are unequal, or `on_error` if comparing them raises an exception."""
    try:
        # A subclass of a built-in type that defines `__eq__` still inherits `__ne__`.
        return not (one is other or one == other)
    except Exception:  # noqa: BLE001 - the object's own methods may raise anything
        return on_error


def _compared_by_identity(value: object, copied: Container[int]) -> Iterator[object]:
    """Yield the outermost parts of a value that are compared by identity, and whose ids are in `copied`."""
    todo = [value]
    seen = set()
    while todo:
        part = todo.pop()
        # The dict of an object's attributes may be rebuilt for copying, and then is not among the copied objects.
        if id(part) not in seen and (id(part) in copied or type(part) is dict):
            seen.add(id(part))
            if getattr_static(type(part), "__eq__") is object.__eq__:
                yield part
            else:  # Its own `__eq__` may compare anything that it holds.
                todo += gc.get_referents(part)


class _PartPickler(pickle.Pickler):
    def __init__(self, output: BytesIO, identify: Callable[[Any], object]) -> None:
        super().__init__(output)
        self._identify = identify

    def persistent_id(self, value: Any) -> object:
        return self._identify(value)


def pickled_with(value: object, identify: Callable[[Any], object]) -> bytes:
    """Pickle a value, with a substitute in place of each part for which `identify` returns one."""
    output = BytesIO()
    _PartPickler(output, identify).dump(value)
    return output.getvalue()


def _state_of(value: object) -> object:
    """Return something that equals an earlier result only if the object has not changed since."""
    try:  # A local class or function cannot be pickled.
        return pickled_with(value, lambda part: id(part) if isinstance(part, type | FunctionType) else None)
    except Exception:  # noqa: BLE001 - the object's own methods may raise anything
        return object()
