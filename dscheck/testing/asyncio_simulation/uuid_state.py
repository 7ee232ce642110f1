"""The timestamps that the module `uuid` remembers, so that its ids never go back. Each process has its own.

If nodes shared them, ids would grow across nodes, and hide the skew of their clocks. The variables are exchanged, since
programs keep references to the functions, as in `default_factory=uuid.uuid7`.
"""

import uuid
from collections.abc import Mapping

UuidState = Mapping[str, int | None]

NEW_PROCESS: UuidState = {
    "_last_timestamp": None,  # of `uuid1` without libuuid, or with arguments
    "_last_timestamp_v6": None,
    "_last_timestamp_v7": None,
    "_last_counter_v7": 0,
}


def exchange_uuid_state(state: UuidState) -> UuidState:
    """Install a state, and return the previous one."""
    variables = vars(uuid)
    previous = {name: variables[name] for name in state}
    variables.update(state)
    return previous
