"""The workload of registers: reads, writes and, if the store has it, compare-and-set (`cas`), on a few keys."""

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from random import Random

from dscheck.fault_injection.config.workload import CAS, FINAL_READER, READ, WRITE, WorkloadSettings
from dscheck.fault_injection.workload.clients import Client
from dscheck.fault_injection.workload.final_reads import read_keys
from dscheck.fault_injection.workload.kinds.definition import Workload
from dscheck.fault_injection.workload.kinds.live_keys import LiveKeys
from dscheck.fault_injection.workload.replies import MISMATCH, OVERWRITE, Request
from dscheck.fault_injection.workload.rounds import FailedRound, Replies, Round, VaryingRound

_RECENT_SHARE = 0.25  # of the reads go to any of the newest keys, which may have retired.
_READ_SHARE = 0.25  # of a writer's operations
_CAS_SHARE = 0.5  # of the updates of a key that has a value
_MAX_FINAL_READERS = 6


class Registers(Workload):
    """Registers, which must be linearizable."""

    name = "registers"
    required = (READ, WRITE)
    check = ("--model", "cas-register")
    update = WRITE

    def __init__(self, settings: WorkloadSettings, values: Iterator[int]) -> None:
        super().__init__(settings, values)
        self._keys = LiveKeys(count=2, max_updates=8)
        self._latest: dict[str, int] = {}  # the value that was last acknowledged

    def try_out(self, trial: Round) -> Replies:
        first, second = next(self._values), next(self._values)
        replies = trial.first_update(WRITE, first)
        again = trial.send(WRITE, second)
        if again.code:
            raise FailedRound(f"a {OVERWRITE} fails")
        replies[OVERWRITE] = again  # as 200 after 201, or with the previous value
        # Only the read shows that a new reply is a success. After the known one, a stale read is for the check to find.
        latest = trial.read_back([{first}, {second}] if again == replies[WRITE] else [{second}])
        if latest != replies[READ]:  # The key has a version, say.
            raise VaryingRound
        if CAS in self._settings.operations:
            third = next(self._values)
            replies[CAS] = trial.send(CAS, third, old=second)
            replies[MISMATCH] = trial.send(CAS, next(self._values), old=second)
            trial.read_back([{third}])
        return replies

    def step(self, client: Client, random: Random, *, is_reader: bool) -> bool:
        key = self._keys.shuffled(random)[-1]
        if is_reader or random.random() < _READ_SHARE:
            if random.random() < _RECENT_SHARE:
                key = self._keys.recent(random)
            self.read(client, key)
            return False
        value = next(self._values)
        request = Request(WRITE, key, value)
        if CAS in self._settings.operations and key in self._latest and random.random() < _CAS_SHARE:
            request = Request(CAS, key, value, self._latest[key])
        self._keys.note_attempt(key)
        if client.perform(request) is False:
            return False
        self._latest[key] = value
        self._keys.note_success(key)
        return True

    def read(self, client: Client, key: str) -> None:
        """Read one key."""
        client.perform(Request(READ, key))

    def final_reads(self, client_of: Callable[[str, str], Client], patience: float) -> Sequence[Callable[[], None]]:
        keys = list(self._keys.updated)
        nodes = list(self._settings.ports)
        readers = min(self._settings.clients, _MAX_FINAL_READERS)
        tasks = []
        for index in range(readers):
            first = index % len(nodes)
            clients = [client_of(f"{FINAL_READER}{index + 1}", node) for node in nodes[first:] + nodes[:first]]
            tasks.append(partial(read_keys, clients, keys[index::readers], patience, self.read))
        return tasks
