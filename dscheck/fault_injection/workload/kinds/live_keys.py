"""Chooses the keys that the clients of a `[workload]` update.

With one register, the next write would hide a lost one, and the search for a linearization would grow with the run. So
a few keys are *live* at a time, and each *retires* after a few updates: a new key replaces it. A retired key keeps its
last value, which is read again after the faults.
"""

from random import Random
from threading import Lock

from dscheck.fault_injection.workload.replies import work_key

# An update that is not acknowledged counts as this part of one. It also enlarges the search, but at the full cost, a
# read-only replica that refuses every update would retire keys before they hold a value.
_ATTEMPT_COST = 0.25
_RECENT_KEYS = 10


class LiveKeys:
    """The keys of one run. Its methods may be called from any thread.

    Args:
        count: the number of live keys.
        max_updates: a key retires after a random number of updates, up to this.

    Attributes:
        updated: the keys that an update may have reached, in order.
    """

    def __init__(self, count: int, max_updates: int) -> None:
        self._count = count
        self._max_updates = max_updates
        self._lock = Lock()
        self._keys: list[str] = []
        self._updates_left: dict[str, float] = {}  # of each live key
        self.updated: dict[str, None] = {}

    def shuffled(self, random: Random) -> list[str]:
        """Return the live keys in random order."""
        with self._lock:
            while len(self._updates_left) < self._count:
                self._keys.append(work_key(len(self._keys) + 1))
                self._updates_left[self._keys[-1]] = random.randint(1, self._max_updates)
            return random.sample(list(self._updates_left), self._count)

    def recent(self, random: Random) -> str:
        """Return one of the newest keys, which may have retired."""
        return random.choice(self._keys[-_RECENT_KEYS:])

    def note_attempt(self, key: str) -> None:
        """Note that an update of a key is about to be sent."""
        self.updated[key] = None
        self._charge(key, _ATTEMPT_COST)

    def note_success(self, key: str) -> None:
        """Note that such an update was acknowledged."""
        self._charge(key, 1 - _ATTEMPT_COST)

    def _charge(self, key: str, cost: float) -> None:
        """Subtract from the updates that a live key has left, and retire it at 0."""
        with self._lock:
            if key in self._updates_left:
                self._updates_left[key] -= cost
                if self._updates_left[key] <= 0:
                    del self._updates_left[key]
