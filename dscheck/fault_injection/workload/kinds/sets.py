"""The workload of a set: the clients add values to a single set, which is read only at the end.

An earlier read could see an unacknowledged value, which the store may then roll back.
"""

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from random import Random

from dscheck.fault_injection.config.workload import ADD, FINAL_READER, READ, WorkloadSettings
from dscheck.fault_injection.workload.clients import Client
from dscheck.fault_injection.workload.final_reads import SET_KEY, read_set
from dscheck.fault_injection.workload.kinds.definition import Workload
from dscheck.fault_injection.workload.replies import Request, elements_of
from dscheck.fault_injection.workload.rounds import Replies, Round, VaryingRound


class GrowingSet(Workload):
    """A set, which must lose no acknowledged value."""

    name = "set"
    required = (READ, ADD)
    check = ("--workload", "set")
    update = ADD
    reads_collections = True

    def __init__(self, settings: WorkloadSettings, values: Iterator[int]) -> None:
        super().__init__(settings, values)
        self.attempted: set[int] = set()
        self.acknowledged: set[int] = set()

    def try_out(self, trial: Round) -> Replies:
        first, second = next(self._values), next(self._values)
        replies = trial.first_update(ADD, first)
        again = trial.send(ADD, second)
        # A count, as in psql's `(2 rows)` or the reply to RPUSH, would make all later replies unknown.
        larger = trial.read_back([{first, second}])
        if again != replies[ADD] or not elements_of(larger, replies[READ]):
            raise VaryingRound
        return replies

    def step(self, client: Client, random: Random, *, is_reader: bool) -> bool:
        value = next(self._values)
        self.attempted.add(value)
        client.perform(Request(ADD, SET_KEY, value))
        self.acknowledged.add(value)
        return True

    def final_reads(self, client_of: Callable[[str, str], Client], patience: float) -> Sequence[Callable[[], None]]:
        clients = [client_of(FINAL_READER, node) for node in self._settings.ports]
        return [partial(read_set, clients, self.acknowledged, self.attempted, patience)]
