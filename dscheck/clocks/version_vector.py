"""Version vectors and dotted version vectors, which decide whether two versions are ordered or concurrent.

D. S. Parker et al.: Detection of mutual inconsistency in distributed systems. IEEE TSE 9(3), 1983.
N. Preguiça, C. Baquero, P. S. Almeida, V. Fonte, R. Gonçalves: Dotted version vectors. arXiv 1011.5808, 2010.
"""

from collections.abc import Hashable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from dscheck.clocks.counters import Counters
from dscheck.clocks.order import Order, order_of


@dataclass(frozen=True, slots=True)
class VersionVector[Replica: Hashable]:
    """The causal history of a version. Unlike a vector clock it counts only updates, not synchronization.

    Attributes:
        counts: The number of included updates of each replica or client. A missing one counts 0.
    """

    counts: Counters[Replica] = field(default_factory=Counters)

    @classmethod
    def of(cls, counts: Mapping[Replica, int]) -> VersionVector[Replica]:
        """Create a vector from its counts.

        Raises:
            ValueError: A count is negative or not an integer.
        """
        return cls(Counters(counts))

    def __getitem__(self, replica: Replica) -> int:
        return self.counts[replica]

    def __iter__(self) -> Iterator[Replica]:
        """Iterate over the names with a nonzero count. Without this, Python would index with 0, 1, 2, … forever."""
        return iter(self.counts)

    def update(self, replica: Replica) -> VersionVector[Replica]:
        """Return the vector after an update at `replica`."""
        return VersionVector(self.counts.plus_one(replica))

    def merge(self, other: VersionVector[Replica]) -> VersionVector[Replica]:
        """Return the vector of a version that includes both."""
        return VersionVector(self.counts.join(other.counts))

    def compare(self, other: VersionVector[Replica]) -> Order:
        """Compare with `other`. CONCURRENT versions are siblings, which the application must reconcile."""
        return order_of(at_most=self.counts.at_most(other.counts), at_least=other.counts.at_most(self.counts))

    def __le__(self, other: VersionVector[Replica]) -> bool:
        return self.counts.at_most(other.counts)

    def __lt__(self, other: VersionVector[Replica]) -> bool:
        return self.compare(other) is Order.BEFORE

    def __str__(self) -> str:
        return str(self.counts)


def maximal[Replica: Hashable](versions: Iterable[VersionVector[Replica]]) -> frozenset[VersionVector[Replica]]:
    """Return the versions that no other version dominates: a single latest one, or siblings."""
    kept = frozenset(versions)
    return frozenset(version for version in kept if not any(version < other for other in kept))


@dataclass(frozen=True, slots=True)
class Dot[Replica: Hashable]:
    """Identifies one update by its replica and its sequence number there, starting at 1."""

    replica: Replica
    number: int

    def __post_init__(self) -> None:
        if self.number < 1:
            raise ValueError(f"updates are numbered from 1, not {self.number}")

    def __str__(self) -> str:
        return f"{self.replica}:{self.number}"


@dataclass(frozen=True, slots=True)
class DottedVersionVector[Replica: Hashable]:
    """A version, as the update that created it (`dot`) and the updates that its writer had seen (`context`).

    Because the dot is separate, one server can store concurrent writes of several clients and still determine
    which of them a later write replaces. `dscheck.clocks.siblings` shows how plain vectors fail at this.
    """

    dot: Dot[Replica]
    context: VersionVector[Replica]

    def includes(self, dot: Dot[Replica]) -> bool:
        """Return whether an update is this version or belongs to its causal past."""
        return dot == self.dot or dot.number <= self.context[dot.replica]

    def compare(self, other: DottedVersionVector[Replica]) -> Order:
        """Compare with `other`. This version precedes a different one exactly if that one includes its dot."""
        return order_of(at_most=other.includes(self.dot), at_least=self.includes(other.dot))

    def __str__(self) -> str:
        return f"{self.dot} after {self.context}"
