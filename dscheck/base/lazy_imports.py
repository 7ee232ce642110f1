"""Completes the `lazy import` statements of the user's modules, which exist since Python 3.15."""

import sys
import types
from collections.abc import Collection
from contextlib import suppress
from importlib import import_module
from typing import Any

_LAZY_IMPORT = getattr(types, "LazyImportType", None)


def resolved(value: Any) -> Any:
    """Return what a value from the namespace of a module stands for.

    An import that fails stays as it is, since the program may never need it.
    """
    if type(value) is _LAZY_IMPORT:
        with suppress(Exception):
            return value.resolve()
    return value


def import_if_lazy(name: str) -> None:
    """Import a module if a lazy import has named it. Until then, a submodule is missing from its package."""
    if name in _lazy_modules():
        with suppress(Exception):  # `lazy from rules import limit` also names `rules.limit`.
            import_module(name)


def _lazy_modules() -> Collection[str]:
    return getattr(sys, "lazy_modules", ())


def complete_imports(module: types.ModuleType, packages: Collection[str]) -> None:
    """Perform the lazy imports in a module, and those in and of some top-level packages."""
    tried: set[str] = set()
    completed: set[types.ModuleType] = set()
    while True:
        pending = {name for name in _lazy_modules() if name.partition(".")[0] in packages} - tried
        for name in sorted(pending):
            import_if_lazy(name)
        tried |= pending
        # `sys.modules` may hold any object, such as None.
        loaded: list[object] = [one for name, one in sys.modules.copy().items() if name.partition(".")[0] in packages]
        modules = [one for one in (module, *loaded) if isinstance(one, types.ModuleType) and one not in completed]
        if not (pending or modules):
            return
        for one in modules:
            lazy = [(name, value) for name, value in vars(one).items() if type(value) is _LAZY_IMPORT]
            vars(one).update({name: resolved(value) for name, value in lazy})
        completed.update(modules)
