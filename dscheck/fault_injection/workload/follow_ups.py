"""Reads a key immediately after its update was acknowledged, to find a replica that lags by a few milliseconds.

The clients of a `[workload]` all act at a common tick, by default every 100 ms. A replica that applies each write 25 ms
late is up to date by the next tick, and would pass. So about half of the updates get a *follow-up*: a read of the same
key, at any node. Each node has one more client for those that come from other nodes. The writer's own name would
suggest one session, whose guarantees the store has not given.

During a fault, updates may be so rare that this sample would miss all of them. The first one after a *lull* may come
from a new leader while the old one still answers reads, so it also gets a follow-up at every other node.
"""

import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from math import inf
from random import Random
from threading import Lock

from dscheck.fault_injection.workload.clients import Client
from dscheck.fault_injection.workload.replies import Unanswered
from dscheck.fault_injection.workload.tally import Tally

_SHARE = 0.5  # of the acknowledged updates
_LULL_SECONDS = 0.5  # without an acknowledged update


class FollowUps:
    """The follow-ups of one run. All writers share it.

    Args:
        clients: one for each node.
        read: lets a client read a key.
    """

    def __init__(self, clients: Mapping[str, Client], read: Callable[[Client, str], object], tally: Tally) -> None:
        self._clients = clients
        self._read = read
        self._tally = tally
        self._locks = {node: Lock() for node in clients}
        self._failure_times: dict[str, float] = {}
        self._last_update = time.monotonic()

    def follow(self, writer: Client, key: str, random: Random) -> None:
        """Perhaps read a key whose update a client has just completed.

        Raises:
            Unanswered: the read has no result.
        """
        previous, self._last_update = self._last_update, time.monotonic()
        if self._last_update - previous > _LULL_SECONDS:
            for node in self._clients:
                if node != writer.node:
                    with suppress(Unanswered):
                        self._try_read(node, key)
        if random.random() < _SHARE:
            for node in random.sample(list(self._clients), len(self._clients)):
                if node == writer.node:
                    self._read(writer, key)
                    return
                if self._try_read(node, key):
                    return

    def _try_read(self, node: str, key: str) -> bool:
        """Read a key with the client of another node, if that is free and its node responds. Return whether it was.

        Raises:
            Unanswered: the read has no result.
        """
        # A node that hangs must not keep the writers of the others from their work.
        is_responsive = self._tally.last_answer_of(node) >= self._failure_times.get(node, -inf)
        if not (is_responsive and self._locks[node].acquire(blocking=False)):
            return False
        try:
            self._read(self._clients[node], key)
        except Unanswered:
            self._failure_times[node] = time.monotonic()
            raise
        finally:
            self._locks[node].release()
        return True
