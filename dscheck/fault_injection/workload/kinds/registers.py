"""The workload of registers: reads, writes and, if the store has it, compare-and-set (`cas`), on a few keys."""

from collections.abc import Iterator
from random import Random
from typing import ClassVar

from dscheck.fault_injection.config.workload import CAS, READ, WRITE, WorkloadSettings
from dscheck.fault_injection.workload.clients import Client
from dscheck.fault_injection.workload.kinds.keyed import KeyedWorkload
from dscheck.fault_injection.workload.kinds.live_keys import LiveKeys
from dscheck.fault_injection.workload.replies import MISMATCH, OVERWRITE, Request, Result
from dscheck.fault_injection.workload.rounds import FailedRound, Replies, Round, VaryingRound

_RECENT_SHARE = 0.25  # of the reads go to any of the newest keys, even one that is no longer updated.
_READ_SHARE = 0.25  # of a writer's operations
_CAS_SHARE = 0.5  # of the updates of a key that has a value


class Registers(KeyedWorkload):
    """Registers, which must be linearizable. `LiveKeys` moves the updates on to new keys."""

    name = "registers"
    required: ClassVar[tuple[str, ...]] = (READ, WRITE)
    optional: ClassVar[tuple[str, ...]] = (CAS,)
    check = ("--model", "cas-register")
    update = WRITE

    def __init__(self, settings: WorkloadSettings, values: Iterator[int]) -> None:
        super().__init__(settings, values, LiveKeys(count=2, max_updates=8))
        self._latest: dict[str, int] = {}  # the value that was last acknowledged

    def try_out(self, trial: Round) -> Replies:
        """Write a new key twice, and try a `cas` that matches and one that does not. Return the replies."""
        first, second = next(self._values), next(self._values)
        replies = trial.first_update(WRITE, first)
        again = trial.send(WRITE, second)
        if again.code:
            raise FailedRound(f"a {OVERWRITE} fails")
        replies[OVERWRITE] = again  # as 200 after 201, or with the previous value
        # If both writes got the same reply, the second has succeeded. A read of the old value is then a stale read,
        # which the run itself should report. If the replies differ, only the new value shows that it was no error.
        is_known_success = again == replies[WRITE]
        latest = trial.read_back(allowed=[{first}, {second}] if is_known_success else [{second}])
        if latest != replies[READ]:  # The key has a version, say.
            raise VaryingRound
        if CAS in self._settings.operations:
            third = next(self._values)
            replies[CAS] = trial.send(CAS, third, old=second)
            replies[MISMATCH] = trial.send(CAS, next(self._values), old=second)
            trial.read_back(allowed=[{third}])
        return replies

    def step(self, client: Client, random: Random, *, is_reader: bool) -> str | None:
        """Read or update a random key. Return the key after a successful update, so that it can be read back."""
        key = self._keys.shuffled(random)[-1]
        if is_reader or random.random() < _READ_SHARE:
            if random.random() < _RECENT_SHARE:
                key = self._keys.recent(random)
            self.read(client, key)
            return None
        value = next(self._values)
        request = Request(WRITE, key, value)
        if CAS in self._settings.operations and key in self._latest and random.random() < _CAS_SHARE:
            request = Request(CAS, key, value, self._latest[key])
        self._keys.note_attempt(key)
        if client.perform(request) is False:
            return None
        self._latest[key] = value
        self._keys.note_success(key)
        return key

    def read(self, client: Client, key: str) -> Result:
        """Return the value of a key, or None if it is missing."""
        return client.perform(Request(READ, key))
