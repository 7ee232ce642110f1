"""Writes to the terminal past pytest's capture, for a test that may never end. Every pytest run imports this module."""

import os
from collections.abc import Callable
from contextlib import suppress

_STDERR = 2
_descriptors = [_STDERR]  # one more for each pytest session, since sessions can be nested


def keep_terminal() -> Callable[[], None]:
    """Duplicate the standard error stream before it is captured. Return the function that closes the duplicate."""
    try:
        descriptor = os.dup(_STDERR)
    except OSError:  # A process without a console has none.
        return lambda: None
    _descriptors.append(descriptor)

    def close() -> None:
        _descriptors.remove(descriptor)
        os.close(descriptor)

    return close


def write_uncaptured(text: str) -> None:
    """Write text on lines of its own, immediately. A closed stream is ignored."""
    with suppress(OSError):
        os.write(_descriptors[-1], f"\n{text}\n".encode(errors="backslashreplace"))
