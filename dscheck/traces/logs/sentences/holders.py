"""Finds whose hold a release ends that names no node.

    n1 takes the lock
    the lock has expired        ends the oldest open hold of its lock, which is that of n1

If there is none, the release is dropped, since an excerpt may begin during a hold.
"""

from collections.abc import Callable

from dscheck.traces.account import Assumption, AssumptionKind, Subject
from dscheck.traces.events.event import Place
from dscheck.traces.logs.meaning.vocabulary import Meaning


class Holders:
    """Follows the open holds of one log in the order of its lines. A lock of None may be any.

    Args:
        assume: is given what a verdict rests on, for the first release that finds a holder and the first that does not.
    """

    def __init__(self, assume: Callable[[Assumption], None]) -> None:
        self._assume = assume
        self._assumed: set[str] = set()
        self._open: dict[tuple[str, str | None], None] = {}  # each node with its lock, the oldest first
        self._acquired: set[str | None] = set()  # the locks that have had a hold

    def follow(self, meaning: Meaning | None, node: str, lock: str | None) -> None:
        """Begin or end the holds of a node."""
        if meaning is Meaning.ACQUIRE:
            self._open.setdefault((node, lock))
            self._acquired.add(lock)
        elif meaning in (Meaning.RELEASE, Meaning.CRASH):
            self._open = {hold: None for hold in self._open if hold[0] != node or not _may_be_same(hold[1], lock)}

    def drops(self, released: str | None, place: Place) -> bool:
        """Return whether no open hold may be of the lock of a release."""
        if any(_may_be_same(lock, released) for _, lock in self._open):
            return False
        if any(_may_be_same(lock, released) for lock in self._acquired):
            self._note("finds no holder", place, "ends no hold that overlaps another")
        return True

    def holder_of(self, released: str | None, place: Place) -> str | None:
        """Return the node whose hold a release ends. If it names no lock, all holds must be of one."""
        holds = [hold for hold in self._open if _may_be_same(hold[1], released)]
        holds = [hold for hold in holds if released and hold[1] == released] or holds
        if len({lock for _, lock in holds}) != 1:
            return None
        self._note("names no node", place, "is by the holder of its lock")
        return holds[0][0]

    def _note(self, kind: str, place: Place, effect: str) -> None:
        if kind not in self._assumed:
            self._assumed.add(kind)
            text = f"A release that {kind}, such as {place}, {effect}."
            self._assume(Assumption(AssumptionKind.READING, text, [Subject.LOCKS]))


def _may_be_same(lock: str | None, other: str | None) -> bool:
    return None in (lock, other) or lock == other
