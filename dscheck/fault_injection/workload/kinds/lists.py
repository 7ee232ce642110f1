"""The workload of transactions on lists, as in Elle's list-append (Kingsbury and Alvaro 2020).

Each transaction has one to four reads and appends, on a few keys. A read of a register shows only its last write. The
list `[7, 3, 9]` shows all three, and their order, from which the check infers far more dependencies.
"""

from collections.abc import Iterator
from random import Random

from dscheck.fault_injection.config.workload import APPEND, READ, TRANSACTION, WorkloadSettings
from dscheck.fault_injection.workload.clients import Client
from dscheck.fault_injection.workload.kinds.keyed import KeyedWorkload
from dscheck.fault_injection.workload.kinds.live_keys import LiveKeys
from dscheck.fault_injection.workload.kinds.sets import try_out_collection
from dscheck.fault_injection.workload.replies import Request, Result
from dscheck.fault_injection.workload.rounds import Replies, Round

_MAX_STEPS = 4
_READ_SHARE = 0.5  # of the steps


class ListTransactions(KeyedWorkload):
    """Transactions on lists, which must be serializable and durable."""

    name = "lists"
    required = (READ, APPEND, TRANSACTION)
    check = ("--isolation", "serializable")
    further_check = ("--durable",)
    update = APPEND
    reads_collections = True

    def __init__(self, settings: WorkloadSettings, values: Iterator[int]) -> None:
        super().__init__(settings, values, LiveKeys(count=3, max_updates=32))

    def try_out(self, trial: Round) -> Replies:
        return try_out_collection(trial, APPEND, next(self._values), next(self._values))

    def step(self, client: Client, random: Random, *, is_reader: bool) -> str | None:
        requests = []
        appended = []
        for key in random.choices(self._keys.shuffled(random), k=random.randint(1, _MAX_STEPS)):
            if random.random() < _READ_SHARE:
                requests.append(Request(READ, key))
            else:
                requests.append(Request(APPEND, key, next(self._values)))
                appended.append(key)
                self._keys.note_attempt(key)
        client.transact(requests)
        for key in appended:
            self._keys.note_success(key)
        return appended[-1] if appended else None

    def read(self, client: Client, key: str) -> Result:
        return client.transact([Request(READ, key)])[0]
