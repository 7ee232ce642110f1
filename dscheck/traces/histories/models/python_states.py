"""Copies the instances of a Python class, and detects state that they share through class attributes.

A state is the pickled instance, so the search can branch without the class defining equality or copying, and two
states are merged only if they cannot behave differently.
"""

import io
import pickle
from collections import deque
from collections.abc import Callable, Iterator, Mapping, MutableMapping, MutableSequence, MutableSet, Sequence
from contextlib import contextmanager
from enum import Enum
from types import FunctionType
from typing import Any, NoReturn
from weakref import WeakKeyDictionary

from dscheck.traces.events.snapshots import pickled_with
from dscheck.traces.histories.models.object_type import ModelError

_Identify = Callable[[Any], int | None] | None  # returns a number for each part that is not to be copied

# A change to a class attribute outlasts the check that has detected it, and affects all models that use the class.
_SPOILED: WeakKeyDictionary[type, str] = WeakKeyDictionary()  # the error for each class that a method has changed
_KEEP_STATE = "Keep all state in attributes that `__init__` creates."


class InstanceStates:
    """The states of one class in one history. Its methods raise `ModelError` if a state is shared or not copyable."""

    def __init__(self, model: type) -> None:
        self._model = model
        self._definitions: dict[int, Any] = {}  # Classes and functions may be local, so they are not pickled by name.
        self._shared: dict[type, list[Any]] = {}  # for each watched class, the attributes whose contents may change
        self._class_states: dict[type, tuple[Any, ...]] = {}

    def first(self, create: Callable[[], Any]) -> bytes:
        """Return the state of a new instance, and start to watch the classes that it uses."""
        bases = self._model.__mro__[:-1]
        self._watch(bases)  # This also finds the classes among their attributes.
        state = self.pickled(create())
        # The state may have instances of helper classes. Enums and libraries keep caches in their classes.
        modules = {base.__module__ for base in bases}
        used = (one for one in self._definitions.values() if isinstance(one, type) and not issubclass(one, Enum))
        self._watch([*bases, *(one for one in used if one.__module__ in modules)])
        if spoiled := [_SPOILED[owner] for owner in self._shared if owner in _SPOILED]:
            raise ModelError(spoiled[0], _KEEP_STATE)
        return state

    def pickled(self, value: Any, identify: _Identify = None) -> bytes:
        """Return the state of an instance, or of a part of it."""
        try:
            return pickled_with(value, identify or self._definition_id)
        except Exception as error:  # noqa: BLE001  (an object may refuse `pickle` with any error)
            self._refuse_copy(error)

    def unpickled(self, state: bytes) -> Any:
        """Return a new instance in a state."""
        try:
            return _Unpickler(io.BytesIO(state), self._definitions).load()
        except Exception as error:  # noqa: BLE001
            self._refuse_copy(error)

    def require_unchanged_classes(self, culprit: str) -> None:
        """Raise `ModelError`, naming the culprit, if an attribute of a watched class has changed."""
        self._require_unchanged(self._class_states, culprit)

    @contextmanager
    def restoring(self, instance: Any) -> Iterator[None]:
        """Afterwards restore the collections of an uncopied instance, and require that its classes are unchanged."""
        saved: list[tuple[Any, Any]] = []

        def save(part: Any) -> int | None:
            if isinstance(part, list | dict | set | deque) and type(part).__module__ in ("builtins", "collections"):
                saved.append((part, part.copy()))
            return self._definition_id(part)

        def without_sets(part: Any) -> int | None:  # Restoring a set may change its order.
            return id(part) if type(part) is set else self._definition_id(part)

        self.pickled(instance, save)
        before = self._pickled_classes(without_sets)
        try:
            yield
        finally:
            for part, contents in saved:  # Instances may share one, such as a default argument of the constructor.
                part.clear()
                (part.extend if isinstance(part, list | deque) else part.update)(contents)
            self._require_unchanged(before, self._model.__name__, without_sets)
            self._watch(list(self._shared))

    def _refuse_copy(self, error: Exception) -> NoReturn:
        if isinstance(error, MemoryError):
            raise error
        remedy = "Keep only plain data in its attributes, so that `pickle` can save and load an instance."
        raise ModelError(f"The state of {self._model.__name__} cannot be copied: {error}.", remedy) from error

    def _watch(self, classes: Sequence[type]) -> None:
        self._shared = {owner: list(filter(self._is_watched, _attributes_of(owner))) for owner in classes}
        self._class_states = self._pickled_classes()

    def _require_unchanged(self, before: Mapping[type, object], culprit: str, identify: _Identify = None) -> None:
        if (after := self._pickled_classes(identify)) != before:
            error = f"{culprit} changed a class attribute."
            _SPOILED.update({owner: error for owner in after if after[owner] != before[owner]})
            raise ModelError(error, _KEEP_STATE)

    def _is_watched(self, value: Any) -> bool:
        """Whether a class attribute may hold state. A collection must be copyable, unlike a lock or a property."""
        if value is None or isinstance(value, FunctionType | str | int | float):
            return False
        try:
            self.pickled(value)
        except ModelError:
            return isinstance(value, MutableSequence | MutableMapping | MutableSet)
        return True

    def _pickled_classes(self, identify: _Identify = None) -> dict[type, tuple[Any, ...]]:
        return {
            owner: (self.pickled(shared, identify) if shared else b"", *_attributes_of(owner))
            for owner, shared in self._shared.items()
        }

    def _definition_id(self, value: Any) -> int | None:
        if not isinstance(value, type | FunctionType) and type(value) is not object:  # A sentinel keeps its identity.
            return None
        self._definitions[id(value)] = value
        return id(value)


def _attributes_of(owner: type) -> list[Any]:
    return [value for name, value in vars(owner).items() if not name.endswith("__")]


class _Unpickler(pickle.Unpickler):
    def __init__(self, state: io.BytesIO, definitions: Mapping[int, Any]) -> None:
        super().__init__(state)
        self._definitions = definitions

    def persistent_load(self, identity: int) -> Any:
        return self._definitions[identity]
