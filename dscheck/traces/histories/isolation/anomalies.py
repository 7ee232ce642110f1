"""Dependencies between transactions, and the anomalies that they form, with the names of Adya and Elle."""

from collections.abc import Hashable, Sequence
from enum import IntEnum
from typing import NamedTuple

from dscheck.base.record import record

NO_STEP = -1
NOBODY = -1  # in place of a transaction
UNWRITTEN_VALUE = "unwritten value"
_CYCLE_NAMES = ("G0", "G1c", "G-single", "G-nonadjacent", "G2-item")  # most severe first
_SUFFIXES = ("", "-process", "-realtime")


class Relation(IntEnum):
    """The reason why one transaction must precede another."""

    WW = 0  # The target overwrote the source's version.
    WR = 1  # The target read the source's version.
    RW = 2  # The source read a version older than the target's.
    REALTIME = 3  # The source committed before the target was invoked.
    SESSION = 4  # The same, and both belong to one process.
    LINK = 5  # An auxiliary edge of the graph, which continues the previous dependency.


_LONG_FORK = [Relation.WR, Relation.WR, Relation.RW, Relation.RW]


class Dependency(NamedTuple):
    """An edge between two transactions, which are numbered in invocation order.

    Attributes:
        step: for WR and RW, the index of the read among the micro-operations of its transaction.
        assumed: the edge depends on a version order that no read reveals.
        witness: for WW, a transaction that read the target's version although it had seen the source.
    """

    source: int
    target: int
    relation: Relation
    key: Hashable = None
    step: int = NO_STEP
    assumed: bool = False
    witness: int = NOBODY


Cycle = tuple[Dependency, ...]


@record
class MissedWrite:
    """A read that does not reflect a transaction in its causal past.

    Attributes:
        cycle: the causal chain from the writer to the reader, followed by the anti-dependency of the read.
        precedence: a path from the writer of the version that was read to the writer that was missed. It is empty if
            the read itself shows which version is older.
    """

    cycle: Cycle
    precedence: tuple[Dependency, ...]


@record
class InvalidRead:
    """A read that no isolation level permits.

    Attributes:
        name: the name of the anomaly, such as `G1a`.
        step: the index of the read among the reader's micro-operations.
        problem: completes a sentence about the read, and calls the reader T1 and another transaction T2.
    """

    name: str
    reader: int
    step: int
    problem: str
    other: int | None = None


Anomaly = Cycle | MissedWrite | InvalidRead


def cycle_name(cycle: Sequence[Dependency]) -> str:
    """Classify a cycle by the number and the positions of its anti-dependencies."""
    relations = [edge.relation for edge in cycle]
    anti_dependencies = relations.count(Relation.RW)
    if anti_dependencies == 0:
        return "G1c" if Relation.WR in relations else "G0"
    if anti_dependencies == 1:
        return "G-single"
    adjacent = any(relations[index - 1] == relation == Relation.RW for index, relation in enumerate(relations))
    return "G2-item" if adjacent else "G-nonadjacent"


def mildness(cycle: Sequence[Dependency]) -> int:
    """Rank a cycle: the higher the number, the more isolation levels permit it."""
    return _CYCLE_NAMES.index(cycle_name(cycle)) + _SUFFIXES.index(name_suffix(cycle)) * len(_CYCLE_NAMES)


def name_suffix(cycle: Sequence[Dependency]) -> str:
    """Return Elle's suffix for a cycle that needs real time or session order, or else an empty string."""
    relations = {edge.relation for edge in cycle}
    return "-realtime" if Relation.REALTIME in relations else "-process" if Relation.SESSION in relations else ""


def is_long_fork(cycle: Cycle) -> bool:
    """Whether two readers saw the writes of two transactions in opposite orders."""
    return cycle_name(cycle) == "G-nonadjacent" and sorted(edge.relation for edge in cycle) == _LONG_FORK


def common_name(cycle: Cycle) -> str:
    """Return the name of Berenson et al. (1995) for a cycle, or an empty string if it has none."""
    relations = sorted(edge.relation for edge in cycle)
    on_one_key = len({edge.key for edge in cycle}) == 1
    if set(relations) == {Relation.WW}:
        return "dirty write"
    if on_one_key and set(relations[:-1]) == {Relation.WW} and relations[-1] is Relation.RW:
        return "lost update"
    if relations == [Relation.WR, Relation.RW]:
        return "non-repeatable read" if on_one_key else "read skew"
    return "write skew" if set(relations) == {Relation.RW} and not on_one_key else ""
