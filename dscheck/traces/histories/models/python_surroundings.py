"""Finds state that a model class keeps outside its instances, where the search can neither copy nor reset it.

The *surroundings* of a class are all variables that its code can reach by name: attributes of classes, modules and
functions, global and enclosed variables, and default arguments. The code of libraries is not entered, and their objects
only in the attributes of classes.
"""

import sys
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from enum import Enum
from functools import partial
from itertools import chain
from types import BuiltinMethodType, CodeType, FunctionType, MethodType, ModuleType, SimpleNamespace
from typing import Any
from weakref import WeakKeyDictionary

from dscheck.base.lazy_imports import import_if_lazy, resolved
from dscheck.traces.events.snapshots import pickled_with

_SCALARS = frozenset({type(None), bool, int, float, str, bytes})
_DATA = (list, tuple, dict, deque, frozenset, bytearray, SimpleNamespace, partial, MethodType, BuiltinMethodType)
_FILLED_BY_PYTHON = ("__slotnames__", "__annotat")  # prefixes of class attributes that appear on their first use
_INSTALLED = ("site-packages", "dist-packages")

# A change outlasts the check that has made it. The keys are classes and functions.
_CHANGED: WeakKeyDictionary[Any, str] = WeakKeyDictionary()


class Surroundings:
    """Compares the surroundings of a class with what they were when this object was created."""

    def __init__(self, model: type) -> None:
        self._model = model
        self._bases = model.__mro__[:-1]
        self._alive: dict[int, Any] = {}  # what is compared by identity, so that no id is reused
        self._todo: list[Any] = []
        self._before = self._snapshot()

    def changed(self) -> str | None:
        """Describe a variable that has been seen to change, now or in an earlier check."""
        if not any(holder in _CHANGED for holder in self._before):
            for holder, now in self._snapshot().items():
                before = self._before.get(holder, now)
                if names := [name for name in now | before if now.get(name) != before.get(name)]:
                    _CHANGED[holder] = names[0]
        return next((_CHANGED[holder] for holder in self._before if holder in _CHANGED), None)

    def _snapshot(self) -> dict[Any, dict[str, object]]:
        """Return for each reachable class and function the contents of its variables, by description."""
        contents: dict[Any, dict[str, object]] = {}
        self._todo = list(self._bases)
        while self._todo:
            if (holder := self._todo.pop()) not in contents:
                read = self._attribute_contents if isinstance(holder, type) else self._contents
                contents[holder] = {name: read(value) for name, value in self._variables(holder)}
        return contents

    def _variables(self, holder: type | FunctionType) -> Iterator[tuple[str, Any]]:
        for name, value in list(vars(holder).items()):
            if not name.startswith(_FILLED_BY_PYTHON):
                yield f"`{holder.__name__}.{name}`", value
        if isinstance(holder, type):
            yield f"the bases of `{holder.__name__}`", (holder.__mro__, type(holder))
            return
        yield f"a default argument of `{holder.__name__}`", (holder.__defaults__, holder.__kwdefaults__)
        for name, cell in zip(holder.__code__.co_freevars, holder.__closure__ or (), strict=True):
            with suppress(ValueError):  # The cell may be empty.
                yield f"`{name}`", cell.cell_contents
        names = dict.fromkeys(_names_in(holder.__code__))
        namespaces = [("", holder.__globals__)]
        for prefix, namespace in namespaces:
            for name in filter(namespace.__contains__, names):
                yield f"`{prefix}{name}`", (value := resolved(namespace[name]))
                is_entered = isinstance(value, ModuleType) and self._is_own(value.__name__)
                if is_entered and all(vars(value) is not known for _, known in namespaces):
                    for attribute in names:
                        import_if_lazy(f"{value.__name__}.{attribute}")
                    namespaces.append((f"{prefix}{name}.", vars(value)))

    def _attribute_contents(self, value: Any) -> object:
        return self._contents(value), self._contents(value, enters_libraries=True)

    def _contents(self, value: Any, *, enters_libraries: bool = False) -> object:
        try:
            return pickled_with(value, partial(self._identify, enters_libraries=enters_libraries))
        except Exception:  # noqa: BLE001  (an object may refuse `pickle` with any error)
            self._alive[id(value)] = value
            return id(value)

    def _identify(self, part: Any, *, enters_libraries: bool = False) -> object:
        """Return what is saved in place of a part, if anything, and remember the code that it leads to."""
        kind = type(part)
        if kind in _SCALARS:
            return None
        if kind is set:  # Restoring a set may change its order.
            return self._identify(elements := sorted(part, key=id)) or elements
        if kind in (list, tuple, dict, frozenset):  # A large table should not cost a call for each entry.
            entries = chain(part, part.values()) if kind is dict else part
            return hash(repr(part)) if _SCALARS.issuperset(map(type, entries)) else None
        if kind in (property, staticmethod, classmethod):
            self._identify(part.fget if kind is property else part.__func__)
        elif kind is FunctionType or issubclass(kind, type):
            module = part.__globals__.get("__name__") if kind is FunctionType else part.__module__
            if self._is_own(str(module)) and not issubclass(kind, type(Enum)):  # Enums keep caches.
                self._todo.append(part)
            elif kind is FunctionType:
                self._identify(vars(part).get("__wrapped__"))
        elif issubclass(kind, _DATA) or (
            not issubclass(kind, Enum) and (enters_libraries or self._is_own(kind.__module__))
        ):
            return None
        self._alive[id(part)] = part
        return id(part)

    def _is_own(self, module: str) -> bool:
        """Whether a module is not a library: it is the model's own, or neither standard nor installed."""
        if module == self._model.__module__:
            return True
        file = str(getattr(sys.modules.get(module), "__file__", ""))
        package = module.partition(".")[0]
        return package not in sys.stdlib_module_names and package != "dscheck" and not any(map(file.count, _INSTALLED))


def _names_in(code: CodeType) -> Iterator[str]:
    """Yield the global names and the attributes that some code mentions."""
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names_in(constant)
