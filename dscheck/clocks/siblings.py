"""Three ways for a key-value store to track concurrent versions (siblings) of one key.

`Siblings` uses dotted version vectors and keeps exactly the versions that no later write has seen. The other two
are earlier designs that show why dots are needed. `PlainSiblings` has one vector per version and loses updates if
the servers count the writes. `LumpedSiblings` has one vector for all versions, like Riak before 2.0, and keeps
obsolete ones.

N. Preguiça, C. Baquero, P. S. Almeida, V. Fonte, R. Gonçalves: Dotted version vectors. arXiv 1011.5808, 2010.
"""

from collections.abc import Hashable
from dataclasses import dataclass, field

from dscheck.clocks.counters import Counters
from dscheck.clocks.order import Order
from dscheck.clocks.version_vector import Dot, DottedVersionVector, VersionVector


@dataclass(frozen=True, slots=True)
class Siblings[Replica: Hashable, Data: Hashable]:
    """The concurrent versions of one key at one replica, as pairs of a dotted version vector and its data."""

    versions: frozenset[tuple[DottedVersionVector[Replica], Data]] = frozenset()

    @property
    def values(self) -> frozenset[Data]:
        """The data of all versions."""
        return frozenset(data for _, data in self.versions)

    @property
    def context(self) -> VersionVector[Replica]:
        """The causal context of a client that reads all versions."""
        seen: Counters[Replica] = Counters()
        for version, _ in self.versions:
            own = Counters({version.dot.replica: version.dot.number})
            seen = seen.join(version.context.counts).join(own)
        return VersionVector(seen)

    def put(self, replica: Replica, context: VersionVector[Replica], data: Data) -> Siblings[Replica, Data]:
        """Return the versions after a write.

        Args:
            replica: The replica that holds these versions and counts the write.
            context: What the writer has read: the `context` of one replica, or the merge of several.
            data: The value written.
        """
        dot = Dot(replica, max(self.context[replica], context[replica]) + 1)
        kept = (version for version in self.versions if version[0].dot.number > context[version[0].dot.replica])
        return Siblings(frozenset((*kept, (DottedVersionVector(dot, context), data))))

    def merge(self, other: Siblings[Replica, Data]) -> Siblings[Replica, Data]:
        """Return the versions that two replicas hold after synchronizing."""
        together = self.versions | other.versions
        return Siblings(
            frozenset(
                version
                for version in together
                if not any(version[0].compare(more[0]) is Order.BEFORE for more in together)
            )
        )


@dataclass(frozen=True, slots=True)
class PlainSiblings[Replica: Hashable, Data: Hashable]:
    """The concurrent versions of one key at one server, as pairs of a plain version vector and its data.

    This is exact if each client counts its own writes and has seen them. If the server counts, a write gets a
    greater vector than the previous version even without having seen it, and that version is lost.
    """

    versions: frozenset[tuple[VersionVector[Replica], Data]] = frozenset()

    @property
    def values(self) -> frozenset[Data]:
        """The data of all versions."""
        return frozenset(data for _, data in self.versions)

    @property
    def context(self) -> VersionVector[Replica]:
        """The causal context of a client that reads all versions."""
        seen: VersionVector[Replica] = VersionVector()
        for version, _ in self.versions:
            seen = seen.merge(version)
        return seen

    def put(self, writer: Replica, context: VersionVector[Replica], data: Data) -> PlainSiblings[Replica, Data]:
        """Return the versions after a write.

        Args:
            writer: The client or server that counts the write.
            context: What the client has read.
            data: The value written.
        """
        count = max(self.context[writer], context[writer]) + 1  # a reused number would make two writes look like one
        made = VersionVector(context.counts.join(Counters({writer: count})))
        return PlainSiblings(
            frozenset((*(version for version in self.versions if not version[0] <= made), (made, data)))
        )

    def merge(self, other: PlainSiblings[Replica, Data]) -> PlainSiblings[Replica, Data]:
        """Return the versions that two servers hold after synchronizing."""
        together = self.versions | other.versions
        return PlainSiblings(
            frozenset(version for version in together if not any(version[0] < more[0] for more in together))
        )


@dataclass(frozen=True, slots=True)
class LumpedSiblings[Replica: Hashable, Data: Hashable]:
    """The current values of one key at one server, with a single version vector for all of them.

    A write that has not seen every value replaces none, because the server cannot tell which ones it has seen.
    Two clients that alternate therefore add a sibling with every write.

    Attributes:
        context: The causal history of all values together, which a reader receives.
    """

    context: VersionVector[Replica] = field(default_factory=VersionVector)
    values: frozenset[Data] = frozenset()

    def put(self, server: Replica, context: VersionVector[Replica], data: Data) -> LumpedSiblings[Replica, Data]:
        """Return the values after a write at `server` by a client that has read `context`."""
        kept = frozenset() if self.context <= context else self.values
        return LumpedSiblings(self.context.merge(context).update(server), kept | {data})

    def merge(self, other: LumpedSiblings[Replica, Data]) -> LumpedSiblings[Replica, Data]:
        """Return the values that two servers hold after synchronizing."""
        together = self.context.merge(other.context)
        match self.context.compare(other.context):
            case Order.BEFORE:
                return other
            case Order.AFTER:
                return self
            case Order.EQUAL | Order.CONCURRENT:
                return LumpedSiblings(together, self.values | other.values)
