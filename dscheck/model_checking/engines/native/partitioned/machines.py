"""The machines of a Ray cluster as hosts of worker processes, which run whole checks.

A check needs the main thread of its process and may crash it, so it does not run in an actor. One actor on each machine
starts ordinary workers and relays their messages. They end with it, and it ends with this process.
"""

from contextlib import suppress
from dataclasses import field
from typing import Any

import ray
from ray.exceptions import RayError

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import memory_limit
from dscheck.base.record import mutable
from dscheck.host.cores import usable_cores
from dscheck.host.parallel import Ended, Event, Workers, supports_workers
from dscheck.model_checking.engines.errors import PlaceError
from dscheck.model_checking.engines.native.library import runtime_library
from dscheck.model_checking.engines.native.partitioned.cluster import (
    actor_on,
    cpus_by_node,
    require_same_version,
    runtime_version,
)

_WAIT_SECONDS = 0.02  # That an actor waits for its workers. Messages to them are delayed by as much.
_CLOSE_SECONDS = 5.0

_Order = tuple[int, bytes | tuple[str, str] | None]
"""The number of a worker, with a message, the module and function to start it in, or None to kill it."""


class Host:
    """The actor on one machine."""

    def __init__(self) -> None:
        self._workers = Workers()

    def describe(self, max_memory: int | None) -> tuple[str, int, int]:
        """Return the version, the cores that workers can use, and the memory limit."""
        with suppress(Refused):  # Otherwise each worker would compile it. A check reports the failure.
            runtime_library()
        return runtime_version(), usable_cores() if supports_workers() else 0, memory_limit(max_memory)

    def exchange(self, orders: list[_Order]) -> list[Event]:
        """Carry out the orders, and return what has happened."""
        for number, order in orders:
            if order is None:
                self._workers.kill(number)
            elif isinstance(order, bytes):
                self._workers.send(number, order)
            else:
                self._workers.spawn(number, *order)
        return self._workers.receive(_WAIT_SECONDS)

    def close(self) -> None:
        """End all workers."""
        self._workers.close()


@mutable
class _Machine:
    """A machine, with the orders that have yet to be sent, and the call of `Host.exchange` that is in flight."""

    node: str
    actor: Any
    orders: list[_Order] = field(default_factory=list)
    call: Any = None


class RayMachines:
    """The `Machines` of the pool on the cluster to which this process is connected."""

    is_remote = True

    def __init__(self, entry: tuple[str, str], threads: int | None, max_memory: int | None) -> None:
        """Start an actor on each machine.

        Args:
            entry: the module and the function that a worker runs.
            threads: the most threads per machine, or None for its CPUs.
            max_memory: bytes per machine, or None for three quarters of its memory.

        Raises:
            PlaceError: the cluster cannot be used.
        """
        cpus = cpus_by_node()
        self._entry = entry
        self._machines = [_Machine(node, actor_on(node, Host)) for node in cpus]
        self._machine_of: dict[int, _Machine] = {}
        try:
            described = ray.get([machine.actor.describe.remote(max_memory) for machine in self._machines])
        except RayError as problem:
            reason = str(problem).strip().rpartition("\n")[2]
            remedy = "install the same version of dscheck on all machines, and check them with `ray status`"
            raise PlaceError(f"a machine of the cluster cannot run dscheck: {reason}", remedy) from problem
        require_same_version(edition for edition, _, _ in described)
        self.sizes = [
            (min(cores, offered, threads or cores), memory)
            for (_, cores, memory), offered in zip(described, cpus.values(), strict=True)
        ]

    def start(self, number: int, machine: int, context: object) -> bool:  # noqa: ARG002
        """See `Machines`."""
        self._machine_of[number] = self._machines[machine]
        self._machines[machine].orders.append((number, self._entry))
        return False

    def send(self, number: int, message: bytes) -> None:
        """See `Machines`."""
        self._machine_of[number].orders.append((number, message))

    def kill(self, number: int) -> None:
        """See `Machines`."""
        self._machine_of.pop(number).orders.append((number, None))

    def receive(self, seconds: float) -> list[Event]:
        """See `Machines`."""
        for machine in self._machines:
            self._call(machine)
        calls = [machine.call for machine in self._machines if machine.call is not None]
        ray.wait(calls, timeout=seconds)
        answered = ray.wait(calls, num_returns=len(calls), timeout=0)[0]
        events: list[Event] = []
        for index, machine in enumerate(self._machines):
            if machine.call is not None and machine.call in answered:
                call, machine.call = machine.call, None
                try:
                    events += ray.get(call)
                except RayError:
                    events += self._replace(index)
        return events

    def _call(self, machine: _Machine) -> None:
        is_needed = machine.orders or any(other is machine for other in self._machine_of.values())
        if machine.actor is not None and machine.call is None and is_needed:
            machine.call = machine.actor.exchange.remote(machine.orders)
            machine.orders = []

    def _replace(self, index: int) -> list[Event]:
        """Replace a lost actor, or give up its machine. Return the ends of its workers."""
        machine = self._machines[index]
        ray.kill(machine.actor)
        machine.actor = None
        machine.orders = []
        with suppress(PlaceError):
            if machine.node in cpus_by_node():
                machine.actor = actor_on(machine.node, Host)
        if machine.actor is None:
            self.sizes[index] = (0, 0)
        return [(number, Ended(None)) for number, other in self._machine_of.items() if other is machine]

    def close(self) -> None:
        """See `Machines`."""
        actors = [machine.actor for machine in self._machines if machine.actor is not None]
        ray.wait([actor.close.remote() for actor in actors], num_returns=len(actors), timeout=_CLOSE_SECONDS)
        for actor in actors:
            ray.kill(actor)
