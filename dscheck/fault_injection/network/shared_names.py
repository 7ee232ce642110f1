"""Notices the ports and abstract Unix sockets that several nodes bind, although each has a network of its own.

On one machine, the second `bind` of such a name fails, and programs use that as a lock. In separate networks, called
*places*, it succeeds, so a correct program can have two holders. dscheck cannot join these names again, but it can tell
whether they explain a failure. The places are only sampled, so a name that is bound very briefly may be missed.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from pathlib import Path

from dscheck.fault_injection.network.listeners import Listener
from dscheck.fault_injection.network.packets import TCP, UDP

_PATH_COLUMN = 7  # of /proc/net/unix; see proc_net(5)


class BoundNames:
    """The names that each place has been seen to bind, at any time of a run."""

    def __init__(self) -> None:
        self._listeners: defaultdict[Listener, set[str]] = defaultdict(set)
        self._abstract_sockets: defaultdict[str, set[str]] = defaultdict(set)

    def add(self, place: str, listeners: Iterable[Listener], abstract_sockets: Iterable[str]) -> None:
        """Record what a place has bound now."""
        for listener in listeners:
            self._listeners[listener].add(place)
        for name in abstract_sockets:
            self._abstract_sockets[name].add(place)

    def shared(self, group_ports: Collection[int]) -> Iterator[str]:
        """Describe each name of several places, except the UDP ports that have received broadcasts or multicasts."""
        for name, places in self._abstract_sockets.items():
            if len(places) > 1:
                yield f"the abstract Unix socket `{name}`"
        for listener, places in self._listeners.items():
            if len(places) > 1 and not (listener.protocol == UDP and listener.port in group_ports):
                yield f"{'TCP' if listener.protocol == TCP else 'UDP'} port {listener.port}"


def abstract_sockets() -> list[str]:
    """Return the abstract Unix sockets of the current network namespace. Each name begins with `@`."""
    rows = Path("/proc/self/net/unix").read_text("utf-8", "replace").split("\n")
    paths = (row.split(None, _PATH_COLUMN)[_PATH_COLUMN:] for row in rows)
    return [path[0] for path in paths if path and path[0].startswith("@")]
