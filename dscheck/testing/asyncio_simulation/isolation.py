"""Which threads are inside a simulated run, and what happens when their code leaves the simulation.

A replacement acts only on a thread that is executing a run. Everywhere else it calls the original, so other threads
are unaffected, and so is code that keeps a reference to a replacement.
"""

import asyncio
import random
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import cache
from traceback import walk_stack
from types import FrameType
from typing import Any, NoReturn

from dscheck.host.interpreter import gc_paused
from dscheck.testing.asyncio_simulation.uuid_state import NEW_PROCESS, exchange_uuid_state


class Escape(BaseException):
    """Unwinds code that left the simulation. It is not an `Exception`, so that most handlers let it through."""


class _Active(threading.local):
    run: Any = None


_active = _Active()


def active_run() -> Any:
    """Return the `Cluster` whose code this thread is executing, or None."""
    return _active.run


@contextmanager
def entered(run: Any) -> Iterator[None]:
    """Direct this thread to a `Cluster`, or with None to the real world."""
    outer = _active.run
    try:
        _active.run = run
        yield
    finally:
        _active.run = outer


@contextmanager
def activated(run: Any, seed: int) -> Iterator[None]:
    """Prepare the interpreter for a repeatable run of a `Cluster` on this thread."""
    with ExitStack() as undo:
        undo.callback(random.setstate, random.getstate())
        random.seed(seed)
        undo.callback(exchange_uuid_state, exchange_uuid_state(NEW_PROCESS))
        undo.enter_context(gc_paused())  # Finalizers of cyclic garbage would run at unrepeatable moments.
        undo.callback(sys.set_asyncgen_hooks, *sys.get_asyncgen_hooks())
        undo.enter_context(run.assertions.active())
        undo.enter_context(entered(run))
        yield


class Redirected:
    """Replaces a function. Like a built-in function, it does not become a method when a class stores it.

    `simulated` receives the active run before the arguments. It returns `NotImplemented` to call the original.
    """

    def __init__(self, simulated: Callable[..., Any], original: Callable[..., Any]) -> None:
        self._simulated = simulated
        self._original = original
        self.__name__ = getattr(original, "__name__", type(original).__name__)

    def __call__(self, /, *args: Any, **kwargs: Any) -> Any:
        """Call the simulated function inside a run, and the original outside."""
        result = NotImplemented if _active.run is None else self._simulated(_active.run, *args, **kwargs)
        return self._original(*args, **kwargs) if result is NotImplemented else result


def escape(what: str) -> NoReturn:
    """Make the result unknown, even if the program swallows the exception, and abort the operation."""
    report_unknown(f"{what} cannot be simulated")
    raise Escape(what)


def report_unknown(reason: str) -> None:
    """Make the result of the active run unknown, and say where its code is."""
    if _active.run is not None and _active.run.unknown is None:
        _active.run.unknown = with_user_frames(reason, sys._getframe())


def is_user_code(frame: FrameType) -> bool:
    """Return whether a frame belongs to neither the standard library nor dscheck."""
    return is_user_module(str(frame.f_globals.get("__name__")))


@cache
def is_user_module(name: str) -> bool:
    """Return whether a module belongs to neither the standard library nor dscheck."""
    package = name.partition(".")[0]
    return package != "dscheck" and package not in sys.stdlib_module_names


def user_places(innermost: FrameType) -> Iterator[str]:
    """Yield the locations in the user's code that are on a stack, the innermost first."""
    for frame, line in walk_stack(innermost):
        code = frame.f_code
        if code.co_name == "assert_explored":
            break
        if is_user_code(frame):
            # The jump that ends a loop may have no line, and that is where another thread sees a busy one.
            yield f"{code.co_filename}:{line or code.co_firstlineno} in {code.co_name}"


def with_user_frames(reason: str, innermost: FrameType) -> str:
    """Append the locations in the user's code that are on a stack."""
    return "\n  at ".join((reason, *user_places(innermost)))


def place_of_task(task: asyncio.Task[Any]) -> str:
    """Return the line at which a task waits: the innermost one of the program, else of a library, else nothing."""
    frames: list[FrameType] = []
    awaited: Any = task.get_coro()
    while (frame := getattr(awaited, "cr_frame", None) or getattr(awaited, "gi_frame", None)) is not None:
        frames.append(frame)
        awaited = getattr(awaited, "cr_await", None) or getattr(awaited, "gi_yieldfrom", None)
    places = [f"{frame.f_code.co_filename}:{frame.f_lineno}" for frame in frames if is_user_code(frame)]
    places = [place for place in places if "-packages" not in place] or places
    return places[-1] if places else ""
