"""The core of the simulation, which the fidelity tests compare with a real loop, and the notes on everything else.

Outside the core the stand-ins follow Linux and CPython as far as is known, but a pass names what it relied on. The
core is listed positively, so a method that a later Python adds lies outside it.
"""

import sys
from collections.abc import Callable, Iterable
from functools import wraps
from inspect import iscoroutinefunction, isfunction
from types import FrameType
from typing import Any

from dscheck.testing.asyncio_simulation.isolation import active_run, is_user_code

LOOP_METHODS = frozenset({
    "call_at", "call_later", "call_soon", "call_soon_threadsafe", "create_future", "create_task", "time",
    "create_connection", "create_datagram_endpoint", "create_server", "getaddrinfo", "run_in_executor",
    "call_exception_handler", "get_debug", "get_exception_handler", "get_task_factory", "is_closed", "is_running",
    "add_signal_handler", "remove_signal_handler",  # Only the delivery of a signal is noted.
})  # fmt: skip
SOCKET_METHODS = frozenset({
    "bind", "close", "fileno", "getpeername", "getsockname", "listen", "setblocking",
    "setsockopt",  # It notes the options outside the core.
})  # fmt: skip
# The other methods are in the core only as these modules call them.
_CORE_CALLERS = frozenset({
    *(f"asyncio.{name}" for name in ("base_events", "selector_events", "unix_events")),
    *(f"{__package__}.{name}" for name in ("event_loop", "sockets")),
})  # fmt: skip
TIMER_PRECISION_SECONDS = 1e-3  # that of the timeout of epoll
_EXAMPLE = ", as at "


def calling_place() -> str:
    """Return the innermost line of the program or a library on this thread's stack, or "" if there is none."""
    frame: FrameType | None = sys._getframe(1)
    while frame is not None and not is_user_code(frame):
        if frame.f_code.co_name == "run_step":  # The test lies beyond it.
            return ""
        frame = frame.f_back
    return "" if frame is None else f"{frame.f_code.co_filename}:{frame.f_lineno}"


def note_corner(what: str, place: str = "") -> None:
    """Let the result of the active run say that it left the core, by default at the calling place."""
    run = active_run()
    if run is not None and run.current is not None and run.current.table.alive:
        place = place or calling_place()
        run.log.caveats.add(f"{what}{_EXAMPLE}{place}" if place else what)


def with_one_example(caveats: Iterable[str]) -> list[str]:
    """Sort caveats, and keep one of those that differ only in their place, if possible outside a library."""
    best_last = sorted(caveats, key=lambda caveat: (_EXAMPLE in caveat, "-packages" not in caveat, caveat))
    return sorted({caveat.partition(_EXAMPLE)[0]: caveat for caveat in best_last}.values())


def note_other_methods(kind: type, interface: type, core: frozenset[str], label: str) -> None:
    """Make a stand-in note the program's own calls of the public methods of `interface` that are not in `core`."""
    for name in dir(interface):
        if not (name.startswith("_") or name in core) and isfunction(method := getattr(kind, name, None)):
            setattr(kind, name, _noting(method, f"the exact effect of a direct call of {label}.{name}()"))


def _noting(method: Callable[..., Any], what: str) -> Callable[..., Any]:
    def note(caller: FrameType) -> None:
        module = caller.f_globals.get("__name__")
        if module == "asyncio.trsock" and caller.f_back is not None:  # the result of `get_extra_info("socket")`
            module = caller.f_back.f_globals.get("__name__")
        if module not in _CORE_CALLERS:
            note_corner(what)

    def noted(*args: Any, **kwargs: Any) -> Any:
        note(sys._getframe(1))
        return method(*args, **kwargs)

    async def awaited(*args: Any, **kwargs: Any) -> Any:  # `mock.patch` and others ask what kind a function is.
        note(sys._getframe(1))
        return await method(*args, **kwargs)

    return wraps(method)(awaited if iscoroutinefunction(method) else noted)
