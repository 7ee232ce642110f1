"""A worker pool of Ray actors, each of which holds one partition and sends successor states directly to the others.

Actors are reused between searches and exit with this process.
"""

import os
import socket
import threading
import time
import zlib
from collections.abc import Callable, Iterable
from contextlib import suppress
from pathlib import Path
from tempfile import NamedTemporaryFile
from typing import Any

import ray
from ray.exceptions import RayError, RayTaskError
from ray.util.scheduling_strategies import NodeAffinitySchedulingStrategy

from dscheck.base.limits import memory_limit
from dscheck.host.cores import usable_cores
from dscheck.host.memory import resident_bytes
from dscheck.model_checking.engines.checkpoints import checkpoint_errors
from dscheck.model_checking.engines.errors import PlaceError
from dscheck.model_checking.engines.native.library import runtime_library
from dscheck.model_checking.engines.native.partitioned.partition import (
    Partition,
    PartitionSettings,
    PartitionStatus,
    Placement,
)
from dscheck.model_checking.engines.native.partitioned.worker_pool import WorkerLost
from dscheck.runtime.errors import CompilerProblem
from dscheck.runtime.recipes import runtime_recipe
from dscheck.version import version

_SLICE = 0.05  # seconds that a wait may take
_STOP_TIMEOUT = 5.0  # seconds to wait for a worker to stop
_idle: list[Any] = []  # actors that no search uses


def runtime_version() -> str:
    """Identify the runtime. Workers agree on the owner of a state only if their runtimes are equal."""
    return f"{version()} ({zlib.crc32(repr(runtime_recipe()).encode()):08x})"


def require_same_version(editions: Iterable[str]) -> None:
    """Raise `PlaceError` unless each of these is the `runtime_version` of this process."""
    if others := set(editions) - {runtime_version()}:
        raise PlaceError(
            f"a worker has dscheck {min(others)}, not {runtime_version()}", "install the same version on all machines"
        )


def cpus_by_node() -> dict[str, int]:
    """Return the CPUs of each living machine that offers any, by its node ID.

    Raises:
        PlaceError: there is none, or the cluster does not respond.
    """
    try:
        offered = {node["NodeID"]: node["Resources"].get("CPU") for node in ray.nodes() if node["Alive"]}
    except RayError as problem:
        raise PlaceError(f"the cluster does not respond: {problem}", "check it with `ray status`") from problem
    if not any(offered.values()):
        raise PlaceError("no machine of the cluster offers a CPU", "`ray start --address=…` adds one")
    return {node: max(1, int(cpus)) for node, cpus in offered.items() if cpus}


def actor_on(node: str, kind: type, threads: int = 1) -> Any:
    """Start an actor on one machine. If that has died, its calls fail."""
    strategy = NodeAffinitySchedulingStrategy(node, soft=False)  # Soft affinity lets Ray choose any machine.
    return ray.remote(num_cpus=0, max_concurrency=threads, scheduling_strategy=strategy)(kind).remote()


class Worker:
    """The actor that holds one partition. `stop` is called from a second thread."""

    def __init__(self) -> None:
        self._partition: Partition | None = None
        self._freeing = threading.Lock()

    def location(self) -> tuple[str, str]:
        """Return the Ray node ID and the runtime version."""
        return ray.get_runtime_context().get_node_id(), runtime_version()

    def host_without(self, file: Path) -> str | None:
        """Return the name of this machine if it does not see a file."""
        return None if os.access(file, os.F_OK) else socket.gethostname()

    def open(self, settings: PartitionSettings, placement: Placement, neighbours: int) -> None:
        """Create the partition. If `placement` gives no limits, `neighbours` workers share the machine equally."""
        self.close()
        try:
            runtime = runtime_library()
        except CompilerProblem as problem:
            raise PlaceError(f"on {socket.gethostname()}, {problem}", "run `dscheck doctor` on that machine") from None
        memory = memory_limit(placement.memory) if placement.memory else memory_limit(None) // neighbours
        threads = placement.threads or max(1, usable_cores() // neighbours)
        room = max(0, memory - resident_bytes()) * 7 // 8  # The rest is for Ray's copies of messages.
        self._partition = Partition(runtime, settings, placement._replace(threads=threads, memory=room))

    def call(self, method: str, *arguments: Any) -> Any:
        """Call a method of the partition."""
        return getattr(self._partition, method)(*arguments)

    def expand(self, at_depth_limit: bool) -> list[bytes | None]:
        """Return a message for each partition, and a final None that the driver can wait for without fetching them."""
        return [*self.call("expand", at_depth_limit), None]

    def stop(self) -> None:
        """Make the running call return promptly."""
        with self._freeing:
            if self._partition is not None:
                self._partition.stop()

    def close(self) -> None:
        """Free the partition."""
        with self._freeing:
            if self._partition is not None:
                self._partition.close()
            self._partition = None


class RayPool:
    """A `WorkerPool` with one Ray actor per partition."""

    def __init__(self, address: str, is_new: bool, threads: int | None, memory: int | None) -> None:
        """Use the cluster to which this process is connected.

        Args:
            address: see `NativeOptions.cluster`.
            is_new: whether the connection is new, so that earlier actors are gone.
            threads: threads per worker, or None for its machine's cores.
            memory: bytes per worker, or None for three quarters of its machine's memory.
        """
        host, _, number = address.rpartition(":")
        self._default_count = int(number) if host == "local" else None
        self._threads = threads or 0
        self._memory = 0 if memory is None else max(1, memory)
        self._is_stopped = False
        self.actors: list[Any] = []
        self.machines = 0
        if is_new:
            _idle.clear()

    def open(self, settings: PartitionSettings, partitions: int | None) -> None:
        """See `WorkerPool`. Lost workers are replaced on the machines that have the fewest."""
        nodes = list(cpus_by_node())
        count = partitions or self._default_count or len(nodes)
        while _idle and len(self.actors) < count:
            self.actors.append(_idle.pop())
        known = self.actors[:count]
        self.actors = []
        places = []
        for actor in known:
            with suppress(WorkerLost):
                places.append(self._results([actor.location.remote()])[0][0])
                self.actors.append(actor)
        while len(self.actors) < count:
            places.append(min(nodes, key=places.count))
            self.actors.append(actor_on(places[-1], Worker, threads=2))
        locations = self._results([actor.location.remote() for actor in self.actors])
        require_same_version(edition for _, edition in locations)
        self.machines = len(set(locations))
        if settings.journals is not None:
            self._require_shared(settings.journals)
        self._results(
            [
                actor.open.remote(
                    settings, Placement(at, count, self._threads, self._memory), locations.count(locations[at])
                )
                for at, actor in enumerate(self.actors)
            ]
        )

    def _require_shared(self, journals: Path) -> None:
        """Raise `PlaceError` unless all workers see a new file. A local folder of the same name would split them."""
        with checkpoint_errors(journals), NamedTemporaryFile(dir=journals, prefix="probe.") as probe:
            hosts = self._results([actor.host_without.remote(Path(probe.name)) for actor in self.actors])
        if names := sorted(set(filter(None, hosts))):
            raise PlaceError(
                f"the checkpoint folder {journals.parent} is not shared with {', '.join(names)}",
                "mount it under the same path on all machines, or omit --checkpoint",
            )

    def each[Result](self, method: Callable[..., Result], *arguments: Any) -> list[Result]:
        """See `WorkerPool`."""
        return self._results([actor.call.remote(method.__name__, *arguments) for actor in self.actors])

    def one[Result](self, number: int, method: Callable[..., Result], *arguments: Any) -> Result:
        """See `WorkerPool`."""
        result: Result = self._results([self.actors[number].call.remote(method.__name__, *arguments)])[0]
        return result

    def exchange(self, at_depth_limit: bool) -> list[PartitionStatus]:
        """See `WorkerPool`."""
        sent = [actor.expand.options(num_returns=len(self.actors) + 1).remote(at_depth_limit) for actor in self.actors]
        *messages, done = zip(*sent, strict=True)
        self._results(list(done))
        return self._results(
            [actor.call.remote("deduplicate", *own) for actor, own in zip(self.actors, messages, strict=True)]
        )

    def stop(self) -> None:
        """See `WorkerPool`."""
        self._is_stopped = True

    def close(self) -> None:
        """See `WorkerPool`. A stopped actor is not reused: the stop request could arrive during the next search."""
        with suppress(WorkerLost):
            if not self._is_stopped:
                self._results([actor.close.remote() for actor in self.actors])
        if self._is_stopped:
            for actor in self.actors:
                ray.kill(actor)
        else:
            _idle.extend(self.actors)
        self.actors = []

    def _results(self, calls: list[Any]) -> list[Any]:
        """Wait for all calls and return their results."""
        stopped_at = None
        while ray.wait(calls, num_returns=len(calls), timeout=_SLICE)[1]:
            if self._is_stopped and stopped_at is None:
                stopped_at = time.monotonic()
                for actor in self.actors:
                    actor.stop.remote()
            if stopped_at is not None and time.monotonic() - stopped_at > _STOP_TIMEOUT:
                raise WorkerLost("a worker did not stop")
        try:
            return list(ray.get(calls))
        except RayError as problem:
            if isinstance(problem, RayTaskError) and not isinstance(problem.cause, RayError):
                raise problem.cause from problem
            raise WorkerLost(str(problem).strip().rpartition("\n")[2]) from problem
