"""The entry point of the pytest plugin, which pytest loads in every environment that has dscheck."""

import sys
from importlib.machinery import ModuleSpec, PathFinder
from typing import Any


class _PlainImports:
    """Finds dscheck's modules before pytest does, which would rewrite the assertions of a plugin's whole package."""

    @staticmethod
    def find_spec(name: str, path: Any = None, _target: Any = None, /) -> ModuleSpec | None:
        """Return the ordinary spec of one of dscheck's modules, or None for any other."""
        return PathFinder.find_spec(name, path) if name.startswith("dscheck.") else None


sys.meta_path.insert(0, _PlainImports)

from dscheck.testing.pytest_support.hooks import *  # noqa: E402, F403 - pytest looks for hooks in this module
