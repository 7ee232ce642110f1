"""Remembers that the user has pressed Ctrl-C.

The `KeyboardInterrupt` alone can be lost: a limit that is reached while it unwinds replaces it, and a search that is
finishing may absorb it. So the signal handler also sets this flag, which searches read whenever they poll their limits.
Explanations ignore it, because they describe what was found before the interrupt.
"""

_is_interrupted = False  # Not an `Event`, whose lock a signal handler must not take.


def set_interrupted(is_interrupted: bool) -> None:
    """Set or clear the flag. Only the owner of the signal handler does so."""
    global _is_interrupted  # noqa: PLW0603
    _is_interrupted = is_interrupted


def is_interrupted() -> bool:
    """Return whether the user has interrupted the running command."""
    return _is_interrupted


def stop_if_interrupted() -> None:
    """Raise `KeyboardInterrupt` if the user has interrupted the running command."""
    if _is_interrupted:
        raise KeyboardInterrupt
