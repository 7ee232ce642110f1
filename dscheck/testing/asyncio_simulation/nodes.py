"""A running node, as its own code and as the scheduler see it."""

import math
from collections.abc import Awaitable, Callable
from contextvars import Context
from enum import Enum
from inspect import iscoroutinefunction
from typing import Any

from dscheck.base.record import record
from dscheck.base.wording import listed
from dscheck.testing.asyncio_simulation.event_loop import SteppedLoop
from dscheck.testing.asyncio_simulation.isolation import active_run, place_of_task
from dscheck.testing.asyncio_simulation.sockets import SocketTable
from dscheck.traces.events.recorded_values import plain
from dscheck.traces.recorder import text_of_name, text_of_role

_MAX_PLACES = 3

# How an enum member is recorded in the fields that hold only a string or an integer.
_ENUM_FORMS: dict[str, Callable[[Any], object]] = {
    "role": text_of_role,
    "lock": text_of_name,
    "term": lambda member: member.value,
    "action": plain,
    "f": plain,
}


class SimulatedNode:
    """The argument of a node's main function.

    Attributes:
        name: the node's name in the trace, which is also its host name.
        ip: its address: `127.0.1.1` for the first node, `127.0.1.2` for the second, and so on.
        disk: a dict that survives crashes and is empty at the start of each run.
    """

    def __init__(self, table: SocketTable) -> None:
        self.name = table.host.name
        self.ip = table.host.ip
        self.disk = table.host.disk
        self._table = table

    def record(self, **fields: Any) -> None:
        """Record an event with fields of the native trace format, such as `role="leader", term=1`."""
        self._table.require_current("a node object")
        fields |= {name: form(fields[name]) for name, form in _ENUM_FORMS.items() if isinstance(fields.get(name), Enum)}
        if self._table.alive:
            self._table.log.journal.add(self.name, "recorded", repr(fields))
            self._table.log.add_recorded(self._table.host, fields)

    def action(self, name: str, /, **args: Any) -> None:
        """Record that the node takes an action of the spec. Call this before the action's messages are sent."""
        self.record(action=name, args=args)

    def evaluate[Result](self, function: Callable[[], Result]) -> Result:
        """Call a function with this node's clocks, and return its result.

        A condition needs this for code that reads the time, as in `node.evaluate(server.has_lease)`.

        Raises:
            TypeError: `function` is not callable, or is async.
            RuntimeError: no run is in progress.
        """
        if iscoroutinefunction(function) or not callable(function):
            raise TypeError("evaluate needs a plain function: pass `server.has_lease`, not `server.has_lease()`")
        if (run := active_run()) is None:
            raise RuntimeError("a node has clocks only during its run; call evaluate in world.always or world.at_end")
        result: Result = run.evaluate(self._table.host, function)
        return result

    async def operation[Result](
        self, function: str, value: Any, awaitable: Awaitable[Result], *, key: Any = None
    ) -> Result:
        """Await a client operation and record it for the linearizability check.

        After an exception, a cancellation or a crash, the operation may or may not take effect.

        Args:
            function: the operation, such as `read` or `write`.
            value: its argument, or None.
            awaitable: performs the operation. Its result is recorded and returned.
            key: the object, if there are several.
        """
        fields = {"op": f"o{next(self._table.log.operation_ids)}", "f": function, "key": key}
        self.record(kind="invoke", value=value, **fields)
        try:
            result = await awaitable
        except BaseException:  # Includes cancellation, after which the operation may still take effect.
            self.record(kind="info", **fields)
            raise
        self.record(kind="ok", value=result, **fields)
        return result


@record
class Program:
    """What a node runs, as given to `SimulatedWorld.node`."""

    main: Callable[[SimulatedNode], Awaitable[object]]
    restart: bool
    finishes: bool
    server: bool


class Incarnation:
    """A node from its start to its crash or the end of the run.

    Attributes:
        start_time: after a crash, the virtual time by which it starts again.
        wake_time: the virtual time at which it next has work.
        paused_until: the end of its pause; None if it has run since.
    """

    def __init__(self, program: Program, loop: SteppedLoop) -> None:
        self.program = program
        self.table = loop.table
        self.host = loop.table.host
        self.node = SimulatedNode(loop.table)
        self.loop = loop
        self.main = self.loop.create_task(self._run_main(), context=Context())
        self.start_time = loop.table.network.now
        self.wake_time = loop.table.network.now
        self.paused_until: float | None = None

    async def _run_main(self) -> None:
        await self.program.main(self.node)

    def hold(self) -> None:
        """Keep the node from starting."""
        self.loop.is_held = True
        self.wake_time = math.inf

    def release(self) -> None:
        """Let a node that was held start now."""
        self.loop.is_held = False
        self.wake_time = self.table.network.now

    def turn(self) -> None:
        """Run one iteration of the node's loop, and raise an exception that the node did not handle."""
        self.paused_until = None
        self.loop.turn()
        if self.loop.errors:
            raise self.loop.errors[0]
        if self.main.done():
            self.main.result()

    def waiting_place(self) -> str:
        """Return the line at which `main` waits: the innermost one of the program's own code, or else of a library."""
        place = place_of_task(self.main)
        if not place and (code := getattr(self.program.main, "__code__", None)) is not None:
            return f"{code.co_filename}:{code.co_firstlineno}"  # such as `lambda node: event.wait()`
        return place or "an unknown place"

    def describe_state(self) -> str:
        """Say where the node and its other tasks wait; return an empty string if it has none."""
        if self.loop.is_held:
            return "has not started"
        places = [
            self.waiting_place() if task is self.main else place_of_task(task) for task in self.loop.pending_tasks()
        ]
        distinct = list(dict.fromkeys(filter(None, places)))
        return f"waits at {listed(distinct, _MAX_PLACES)}" if distinct else ""

    def is_serving(self) -> bool:
        """Return whether it has a timer, or a socket that waits for new peers."""
        return self.wake_time < math.inf or any(sock.awaits_peers for sock in self.table.sockets.values())

    def crash(self) -> None:
        """Stop the node without running any of its code. Its kernel closes the sockets."""
        self.loop.raise_failed_assertion()
        self.table.alive = False
        for sock in list(self.table.sockets.values()):
            sock.release()
        self.table.log.node_crashed(self.host)
