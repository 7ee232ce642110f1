"""Trees that summarise the columns of a log over blocks of events."""

from collections.abc import Mapping, Sequence
from functools import cache, cached_property
from typing import Any, NamedTuple

from dscheck.language.rules.terms import Field, Variable
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.rules.evaluating.bounds import Bounds, Column, exactly
from dscheck.traces.rules.evaluating.columns import Key, Log

FANOUT = 4
PAIR_SHIFT = 32  # Codes, positions and rows fit in this many bits.


class Tree:
    """Events, grouped by the codes of some fields. A block of level k + 1 has up to `FANOUT` blocks of level k.

    The blocks of level 0 are the events, and those of the top level are the groups.

    Attributes:
        members: the positions of the events, sorted by group, and then as they were given: usually by position.
        group_sizes: the number of events in each group.
        keys: for each field, the sorted pairs of a group of the earlier fields and a code.
        children: for each level above 0, where the children of each block begin, and where those of the last end.
    """

    def __init__(self, log: Log, members: Numbers, fields: Sequence[Field] | None = None) -> None:
        """Build the tree. Without `fields`, it has only level 0."""
        self.members = members
        self.keys: list[Numbers] = []
        self.children: list[Numbers] = [members[:0]]
        self._log = log
        self._leaves = cache(lambda key: log.column(key)[self.members])
        self.summary = cache(self._summary)
        if fields is None:
            return
        group = np.zeros(len(members), np.int64)
        for field in fields:
            keys, group = np.unique(paired(group, log.field_codes(field)[members]), return_inverse=True)
            self.keys.append(keys)
        self.members = members[np.argsort(group, kind="stable")]
        self.group_sizes = np.bincount(group)
        sizes = self.group_sizes
        while sizes.max(initial=0) > 1:
            firsts = sizes.cumsum() - sizes
            parents = (sizes + FANOUT - 1) // FANOUT
            self.children.append(np.append(ranges(firsts, parents, FANOUT), sizes.sum()))
            sizes = parents

    @property
    def top(self) -> int:
        """The level of the groups."""
        return len(self.children) - 1

    @cached_property
    def groups(self) -> Numbers:
        """The group of each member."""
        return np.repeat(np.arange(len(self.group_sizes)), self.group_sizes)

    @cached_property
    def leaves(self) -> Numbers:
        """For each position in the log, its index among the members, or -1."""
        leaves = np.full(self._log.size, -1)
        leaves[self.members] = np.arange(len(self.members))
        return leaves

    def _summary(self, operation: Any, level: int, key: Key) -> Column:
        """Reduce a column over each block of a level with a numpy operation."""
        if not level:
            return self._leaves(key)
        return operation.reduceat(self.summary(operation, level - 1, key), self.children[level][:-1])


class Blocks(NamedTuple):
    """What a variable is bound to in each row of an evaluation: a block of a tree. All are of one level."""

    tree: Tree
    level: int
    blocks: Numbers

    def least(self, key: Key) -> Column:
        """Return the least value of a column in each block."""
        return self.tree.summary(np.minimum, self.level, key).take(self.blocks)

    def greatest(self, key: Key) -> Column:
        """Return the greatest value of a column in each block."""
        return self.tree.summary(np.maximum, self.level, key).take(self.blocks)

    def total(self, key: Key) -> Column:
        """Return the sum of a column over each block."""
        return self.tree.summary(np.add, self.level, key).take(self.blocks)

    def span(self, key: Key) -> Bounds:
        """Return `least` and `greatest`."""
        if not self.level:
            return exactly(self.least(key))
        return Bounds(self.least(key), self.greatest(key))

    def at(self, rows: Column) -> Blocks:
        """Return the blocks of some rows, given as indices, a mask or a slice."""
        return Blocks(self.tree, self.level, self.blocks[rows])

    def split(self) -> tuple[Blocks, Numbers]:
        """Return the children of all blocks, and how many each block has."""
        children = self.tree.children[self.level]
        firsts = children[self.blocks]
        sizes = children[self.blocks + 1] - firsts
        return Blocks(self.tree, self.level - 1, ranges(firsts, sizes)), sizes


Bindings = Mapping[Variable, Blocks]


def rows_of(bindings: Bindings, rows: Numbers) -> dict[Variable, Blocks]:
    """Return some rows of the bindings."""
    return {variable: blocks.at(rows) for variable, blocks in bindings.items()}


def paired(major: Numbers, minor: Numbers) -> Numbers:
    """Pack pairs of numbers into integers that sort as the pairs do."""
    return (major << PAIR_SHIFT) + minor


def ranges(firsts: Numbers, sizes: Numbers, step: int = 1) -> Numbers:
    """Concatenate arithmetic sequences, given by their first elements and their lengths."""
    joined: Numbers = np.repeat(firsts - step * (sizes.cumsum() - sizes), sizes) + step * np.arange(sizes.sum())
    return joined
