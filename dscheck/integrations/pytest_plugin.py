"""The entry point of the pytest plugin.

pytest loads this module in every environment that has dscheck, so it must not break a pytest that is too old for it.
"""

import sys
from importlib.machinery import ModuleSpec, PathFinder
from typing import Any

import pytest


class _PlainImports:
    """Finds dscheck's modules before pytest does, which would rewrite the assertions of a plugin's whole package."""

    @staticmethod
    def find_spec(name: str, path: Any = None, _target: Any = None, /) -> ModuleSpec | None:
        """Return the ordinary spec of one of dscheck's modules, or None for any other."""
        return PathFinder.find_spec(name, path) if name.startswith("dscheck.") else None


sys.meta_path.insert(0, _PlainImports)

if hasattr(pytest, "StashKey"):  # Added in pytest 7, like the hook arguments that the plugin uses.
    from dscheck.testing.pytest_support.hooks import *  # noqa: F403 - pytest looks for hooks in this module
else:

    def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:  # type: ignore[misc]
        """Say that the plugin is inactive, so that uncollected specs are not mistaken for passing ones."""
        terminalreporter.write_line("dscheck: specs and traces were not collected; upgrade to pytest 7.4 or newer")
