"""Keeps pydevd, the debugger behind debugpy and VS Code, outside the simulation.

It runs on the thread of the code that it debugs, so its queues and waits would be taken for those of a node.
"""

import sys
from collections.abc import Iterator
from typing import Any

from dscheck.testing.asyncio_simulation.isolation import entered

_METHODS = (
    ("pydevd", "PyDB", "set_suspend"),
    ("pydevd", "PyDB", "do_wait_suspend"),
    ("pydevd", "PyDB", "enable_tracing"),  # may start a thread, and wait for it
    ("_pydevd_bundle.pydevd_comm", "WriterThread", "add_command"),  # sends logpoints and redirected output
)


def debugger_replacements() -> Iterator[tuple[Any, str, Any]]:
    """Yield those of the debugger's methods that exist, each with a replacement that runs in the real world."""
    for module, class_name, name in _METHODS:
        owner = getattr(sys.modules.get(module), class_name, None)
        if hasattr(owner, name):
            yield owner, name, entered(None)(getattr(owner, name))
