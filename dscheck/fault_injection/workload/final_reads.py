"""The last phase of a `[workload]` of `dscheck run`: reads what the data store holds after the faults.

A lost write shows in the history only if somebody reads its key afterwards. Without these *final reads*, a store that
loses everything could pass. A workload either writes registers, which `read_keys` reads, or adds values to one set,
which `read_set` reads.

A node may still be down or recovering, so a read that is `Indeterminate`, with an error or a timeout, is tried again.
"""

import time
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from collections.abc import Set as AbstractSet

from dscheck.fault_injection.config.workload import READ
from dscheck.fault_injection.workload.clients import Client
from dscheck.fault_injection.workload.replies import Indeterminate, Request, work_key

SET_KEY = work_key(1)

_RETRY_SECONDS = 0.2


class Unreadable(Exception):
    """No node has answered the read of a key in time. `errors` holds the last reply of each."""

    def __init__(self, key: str, errors: dict[str, str]) -> None:
        super().__init__(key)
        self.key = key
        self.errors = errors


def read_keys(
    clients: Sequence[Client], keys: Iterable[str], patience: float, read: Callable[[Client, str], None]
) -> None:
    """Read each key successfully once. `clients` has one client for each node, and they take turns.

    A node that fails is skipped until all others have failed too, since it may cost a timeout each time.

    Raises:
        Unreadable: all nodes have failed to read one key, and `patience` seconds have passed for it.
    """
    rotation = deque(clients)
    for key in keys:
        deadline = time.monotonic() + patience
        errors: dict[str, str] = {}
        while True:
            client = rotation.popleft()
            try:
                read(client, key)
            except Indeterminate as error:
                errors[client.node] = str(error)
            else:
                rotation.append(client)
                break
            if len(errors) == len(clients) and time.monotonic() >= deadline:
                raise Unreadable(key, errors)
            if not rotation:
                time.sleep(_RETRY_SECONDS)
                rotation.extend(clients)


def read_set(
    clients: Sequence[Client], acknowledged: AbstractSet[int], attempted: AbstractSet[int], patience: float
) -> None:
    """Read the set at each node, until all nodes that have answered hold every acknowledged value, or time is up.

    A replica may lag for a while, so only one read is recorded: the latest of the node that lacks the most values.

    Args:
        clients: one client for each node.
        acknowledged: the values whose `add` has succeeded.
        attempted: the values whose `add` was sent.
        patience: the time limit, in seconds.

    Raises:
        Unreadable: no node has answered in that time.
    """
    deadline = time.monotonic() + patience
    latest: dict[Client, list[int]] = {}
    errors: dict[str, str] = {}
    while True:
        is_late = time.monotonic() >= deadline
        for client in clients:
            try:
                values = client.perform_unrecorded(Request(READ, SET_KEY))
            except Indeterminate as error:
                errors[client.node] = str(error)
            else:
                assert isinstance(values, list)
                latest[client] = values
        if is_late or (latest and all(acknowledged <= set(values) for values in latest.values())):
            break
        time.sleep(_RETRY_SECONDS)
    if not latest:
        raise Unreadable(SET_KEY, errors)

    def defects(client: Client) -> tuple[int, int]:
        found = set(latest[client])
        return len(acknowledged - found), len(found - attempted)

    worst = max(latest, key=defects)
    worst.record_read(SET_KEY, latest[worst])
