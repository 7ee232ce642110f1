"""The interface of a kind of workload, which decides what the clients of `dscheck run` send to a data store."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from random import Random
from typing import ClassVar

from dscheck.fault_injection.config.workload import WorkloadSettings
from dscheck.fault_injection.workload.clients import Client
from dscheck.fault_injection.workload.rounds import Replies, Round


class Workload(ABC):
    """The keys and values of one run, which all its clients share. `step` may be called from any thread.

    Args:
        values: the source of values. Each update has a unique one, so a read shows which update it saw.

    Attributes:
        name: identifies the kind.
        required: the commands or methods that the user must give.
        check: the options of `dscheck verify` that check its history, unless the user selects others.
        update: the operation that stores a value unconditionally.
        reads_collections: a read returns all values that were stored under its key, and not only the last.
    """

    name: ClassVar[str]
    required: ClassVar[tuple[str, ...]]
    check: ClassVar[tuple[str, ...]]
    update: ClassVar[str]
    reads_collections: ClassVar[bool] = False

    def __init__(self, settings: WorkloadSettings, values: Iterator[int]) -> None:
        self._settings = settings
        self._values = values

    @abstractmethod
    def try_out(self, trial: Round) -> Replies:
        """Perform a round of the trial, and return the replies by their meaning.

        Raises:
            FailedRound: the node does not work.
            VaryingRound: two replies with one meaning differ.
            Refusal: the operations cannot test the store.
        """

    @abstractmethod
    def step(self, client: Client, random: Random, *, is_reader: bool) -> bool:
        """Perform the next operation of a client, and return whether it was an update that took effect.

        Args:
            is_reader: the client only reads registers. A client that is blocked in a write would miss a stale read.

        Raises:
            Indeterminate: its outcome is not known.
        """

    @abstractmethod
    def final_reads(self, client_of: Callable[[str, str], Client], patience: float) -> Sequence[Callable[[], None]]:
        """Return the tasks that read what the store holds after the faults. They may run in parallel.

        Args:
            client_of: returns a new client with a name, for a node.
        """
