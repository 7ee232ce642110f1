"""The machines on which workers run: this one, or those of a Ray cluster."""

from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from typing import Protocol

from dscheck.base.diagnostics import Refused
from dscheck.base.options import CheckOptions
from dscheck.host.parallel import Event, Workers
from dscheck.pipeline.pool import worker


class Machines(Protocol):
    """Starts workers, which the caller numbers, and carries their messages.

    Attributes:
        sizes: The threads and the bytes of each machine. A machine that is lost has no threads.
        is_remote: Whether a worker may be lost through no fault of its task, and begins without a context.
    """

    is_remote: bool

    @property
    def sizes(self) -> Sequence[tuple[int, int]]: ...  # noqa: D102

    def start(self, number: int, machine: int, context: object) -> None:
        """Start a worker, or raise `OSError`."""

    def send(self, number: int, message: bytes) -> None:
        """Send a message to a worker."""

    def kill(self, number: int) -> object:
        """End a worker."""

    def receive(self, seconds: float) -> list[Event]:
        """Wait at most so long, and return what has happened."""

    def close(self) -> None:
        """End all workers."""


class ThisMachine(Workers):
    """`Machines` whose workers are forked, so that they begin with all that this process has imported and read."""

    is_remote = False

    def __init__(self, threads: int, memory: int) -> None:
        super().__init__()
        self.sizes = [(threads, memory)]

    def start(self, number: int, machine: int, context: object) -> None:  # noqa: ARG002
        """See `Machines`."""
        self.fork(number, partial(worker.serve, context=context))


def load_engine(options: CheckOptions) -> None:
    """Load the native runtime before forking, or each worker would compile it. A check reports any failure."""
    if options.engine in {"auto", "native"}:
        from dscheck.engines.native.library import runtime_library

        with suppress(Refused):
            runtime_library(options.limits.timeout)


def cluster_machines(options: CheckOptions) -> Machines:
    """Connect to the cluster of `options`.

    Raises:
        PlaceError: It cannot be used.
    """
    from dscheck.engines.native.partitioned.ray_startup import connect

    assert options.native.cluster is not None
    connect(options.native.cluster)  # sets the environment before Ray is imported
    from dscheck.engines.native.partitioned.machines import RayMachines

    entry = worker.__name__, worker.serve_on_standard_streams.__name__
    return RayMachines(entry, options.native.workers, options.limits.max_memory)
