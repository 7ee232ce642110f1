"""A deterministic measure of the work of the static analyses, by which the strategy paces them.

The unit is one *try*: about the time that Python needs to evaluate one move of one process in one local state.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

STEPS_PER_TRY = 8  # local steps in the native runtime. Only a native search paces the analyses.

Listener = Callable[[int, int], None]  # takes the arguments of `report_effort`
_listener: ContextVar[Listener | None] = ContextVar("effort listener", default=None)


def report_effort(tries: int = 0, foreseen: int = 0) -> None:
    """Announce `tries` that are about to be made, and `foreseen` further ones that are certain to follow.

    The listener may run a search meanwhile, or raise to end the analysis. Long loops whose tries have been announced
    call this without arguments, which keeps the progress line moving.
    """
    if listener := _listener.get():
        listener(tries, foreseen)


@contextmanager
def listening(listener: Listener) -> Iterator[None]:
    """Send the reports that this thread makes inside the block to `listener`."""
    token = _listener.set(listener)
    try:
        yield
    finally:
        _listener.reset(token)


class TooMuchEffort(Exception):
    """An analysis needs more tries than `limited_effort` allows."""


@contextmanager
def limited_effort(max_tries: int) -> Iterator[None]:
    """Raise `TooMuchEffort` inside the block once it needs more than `max_tries`. Reports are passed on."""
    outer = _listener.get()
    left = max_tries

    def spend(tries: int, foreseen: int) -> None:
        nonlocal left
        left -= tries
        if left < foreseen:
            raise TooMuchEffort
        if outer is not None:
            outer(tries, foreseen)

    with listening(spend):
        yield
