"""The machines on which workers run: this one, or those of a Ray cluster."""

from collections.abc import Sequence
from functools import partial
from typing import Protocol

from dscheck.base.options import CheckOptions
from dscheck.host.parallel import Event, Workers
from dscheck.model_checking.pipeline.pool import worker

_ENTRY = worker.__name__, worker.serve_in_new_interpreter.__name__


class Machines(Protocol):
    """Starts workers, which the caller numbers, and carries their messages.

    Attributes:
        sizes: The threads and the bytes of each machine. A machine that is lost has no threads.
        is_remote: Whether a worker may be lost through no fault of its task.
    """

    is_remote: bool

    @property
    def sizes(self) -> Sequence[tuple[int, int]]: ...  # noqa: D102

    def start(self, number: int, machine: int, context: object) -> bool:
        """Start a worker, or raise `OSError`. Return whether it has the context. For None, it is never forked."""

    def send(self, number: int, message: bytes) -> None:
        """Send a message to a worker."""

    def kill(self, number: int) -> object:
        """End a worker."""

    def receive(self, seconds: float) -> list[Event]:
        """Wait at most so long, and return what has happened."""

    def close(self) -> None:
        """End all workers."""


class ThisMachine(Workers):
    """`Machines` whose workers are forked if possible, and then have all that this process has imported and read."""

    is_remote = False

    def __init__(self, threads: int, memory: int) -> None:
        super().__init__()
        self.sizes = [(threads, memory)]

    def start(self, number: int, machine: int, context: object) -> bool:  # noqa: ARG002
        """See `Machines`."""
        if context is None:
            self.spawn(number, *_ENTRY)
        else:
            self.fork(number, partial(worker.serve, context=context))
        return context is not None


def cluster_machines(options: CheckOptions) -> Machines:
    """Connect to the cluster of `options`.

    Raises:
        PlaceError: It cannot be used.
    """
    from dscheck.model_checking.engines.native.partitioned.ray_startup import connect

    assert options.native.cluster is not None
    connect(options.native.cluster)  # sets the environment before Ray is imported
    from dscheck.model_checking.engines.native.partitioned.machines import RayMachines

    return RayMachines(_ENTRY, options.native.workers, options.limits.max_memory)
