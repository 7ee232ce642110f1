"""Chooses the operations that the clients of a `[workload]` send to a data store during `dscheck run`.

The run file selects one of three kinds of workload. Each update has a unique value, so a read shows which one it saw.

    registers       reads, writes and, if the store has it, compare-and-set (`cas`)
    transactions    each reads two keys, and writes one of them
    set             adds values to a single set, which is read only at the end

With one register, the next write would hide a lost one, and the search for a linearization would grow with the run. So
two keys are *live* at a time, and each *retires* after a few updates: a new key replaces it. A retired key keeps its
last value, which is read again after the faults.
"""

from collections.abc import Iterator
from random import Random
from threading import Lock

from dscheck.fault_injection.config.workload import ADD, CAS, READ, WRITE, WorkloadKind, WorkloadSettings
from dscheck.fault_injection.workload.clients import Client
from dscheck.fault_injection.workload.replies import Request, work_key

SET_KEY = work_key(1)

_LIVE_KEYS = 2
_MAX_UPDATES = 8  # A key retires after a random number of updates, up to this.
# An update that is not acknowledged counts as this part of one. It also enlarges the search, but at the full cost, a
# read-only replica that refuses every update would retire keys before they hold a value.
_ATTEMPT_COST = 0.25
_RECENT_KEYS = 10
_RECENT_SHARE = 0.25  # of the reads go to any of the `_RECENT_KEYS` newest keys, which may have retired.
_READ_SHARE = 0.25  # of a writer's operations
_CAS_SHARE = 0.5  # of the updates of a key that has a value


class Generator:
    """The keys and values that all clients share. Its methods may be called from any thread.

    Attributes:
        updated_keys: those that an update may have reached, in order.
        attempted: the values that may have been added to the set.
        acknowledged: those that certainly were.
    """

    def __init__(self, settings: WorkloadSettings, values: Iterator[int]) -> None:
        self._settings = settings
        self._values = values
        self._lock = Lock()
        self._keys: list[str] = []
        self._updates_left: dict[str, float] = {}  # of each live key
        self._latest: dict[str, int] = {}  # the value that was last acknowledged
        self.updated_keys: dict[str, None] = {}
        self.attempted: set[int] = set()
        self.acknowledged: set[int] = set()

    def step(self, client: Client, random: Random, *, is_reader: bool) -> bool:
        """Perform the next operation of a client, and return whether it was an update that took effect.

        Args:
            is_reader: the client only reads registers. A client that is blocked in a write would miss a stale read.

        Raises:
            Indeterminate: its outcome is not known.
        """
        if self._settings.kind is WorkloadKind.SET:
            return self._add(client)
        other, key = self._live_keys(random)
        if self._settings.kind is WorkloadKind.TRANSACTIONS:
            value = self._begin_update(key)
            client.transact([Request(READ, other), Request(READ, key), Request(WRITE, key, value)])
        elif is_reader or random.random() < _READ_SHARE:
            if random.random() < _RECENT_SHARE:
                key = random.choice(self._keys[-_RECENT_KEYS:])
            client.perform(Request(READ, key))
            return False
        else:
            value = self._begin_update(key)
            request = Request(WRITE, key, value)
            if CAS in self._settings.operations and key in self._latest and random.random() < _CAS_SHARE:
                request = Request(CAS, key, value, self._latest[key])
            if client.perform(request) is False:
                return False
        self._latest[key] = value
        self._charge(key, 1 - _ATTEMPT_COST)
        return True

    def _add(self, client: Client) -> bool:
        """Add a value. No read precedes the end: it could see an unacknowledged value, which may be rolled back."""
        value = next(self._values)
        self.attempted.add(value)
        client.perform(Request(ADD, SET_KEY, value))
        self.acknowledged.add(value)
        return True

    def _live_keys(self, random: Random) -> list[str]:
        """Return the live keys in random order."""
        with self._lock:
            while len(self._updates_left) < _LIVE_KEYS:
                self._keys.append(work_key(len(self._keys) + 1))
                self._updates_left[self._keys[-1]] = random.randint(1, _MAX_UPDATES)
            return random.sample(list(self._updates_left), _LIVE_KEYS)

    def _begin_update(self, key: str) -> int:
        """Note that an update of a key is about to be sent, and return its unique value."""
        self.updated_keys[key] = None
        self._charge(key, _ATTEMPT_COST)
        return next(self._values)

    def _charge(self, key: str, cost: float) -> None:
        """Subtract from the updates that a live key has left, and retire it at 0."""
        with self._lock:
            if key in self._updates_left:
                self._updates_left[key] -= cost
                if self._updates_left[key] <= 0:
                    del self._updates_left[key]
