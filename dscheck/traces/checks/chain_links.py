"""Compares the `parent` of each decision with the value at the index before.

    a decides x at index 7
    a decides z at index 8, with the parent y       a broken link

The two lines may come in either order. They are not compared if one was withdrawn before the node logged the other.
If the node has no such entry, as after a batch of blocks, a standing parent is its value there. That is compared with
the standing entries and the other such parents of all nodes.
"""

from collections import defaultdict
from collections.abc import Iterator
from itertools import combinations, pairwise, product
from math import inf
from typing import Any, NamedTuple

from dscheck.traces.checks.decisions import Decisions
from dscheck.traces.checks.stated_columns import coded, varying
from dscheck.traces.events.arrays import Marks, Numbers, dense_codes, np
from dscheck.traces.events.event import ENTRY
from dscheck.traces.events.stated_meanings import stated_key
from dscheck.traces.events.stated_values import Likeness, canonical_entry, likeness


class BrokenLink(NamedTuple):
    """The row `child` has a `parent` which is not the `value` of the row `other`: its entry, or else its parent."""

    child: int
    other: int
    parent: Any
    value: Any
    is_of_entry: bool
    likeness: Likeness


class Links(NamedTuple):
    """What the parents of a trace show.

    Attributes:
        has_parents: some decision has one.
        own: the number of indices, for each node, at which a parent was compared with an entry of that node.
        across: the number of indices at which one was compared with the entry of another node.
        broken: at most one for each node and index, and one more for each index.
    """

    has_parents: bool
    own: int
    across: int
    broken: list[BrokenLink]


def links_of(decisions: Decisions) -> Links:
    """Compare the parents. A parent is a second claim about the index before, so only differing claims need a look."""
    parents = decisions.values(stated_key("parent"))
    if parents.count(None) == len(parents):
        return Links(has_parents=False, own=0, across=0, broken=[])
    claims = _Claims(decisions, parents)
    has_entry, has_parent = (decisions.is_numbered & (codes >= 0) for codes in (claims.entries, claims.parents))
    own = claims.compare(has_entry, has_parent, decisions.nodes.codes)
    unlinked = has_parent & ~claims.is_linked & ~decisions.is_withdrawn
    is_wanted = np.isin(claims.places, claims.places_before[unlinked], kind="table")
    across = claims.compare(has_entry & decisions.stands & is_wanted, unlinked, np.zeros_like(claims.places))
    return Links(has_parents=True, own=own, across=across, broken=claims.broken)


class _Claims:
    """The entries and the parents of the decisions, as codes of one table.

    Attributes:
        places: twice the rank of each row's index, which leaves room for an index before that nobody decides.
        is_linked: the rows whose parent was compared with an entry that still stands.
    """

    def __init__(self, decisions: Decisions, parents: list[Any]) -> None:
        self._decisions = decisions
        values = coded([*decisions.values(stated_key(ENTRY)), *parents])
        self._table = values.table
        self.entries, self.parents = np.split(values.codes, 2)
        ranks = decisions.instances.codes
        follows = np.zeros(len(decisions.instances.table) + 1, bool)  # The last entry serves -1 (no index).
        follows[1 : len(decisions.numbers)] = [index == before + 1 for before, index in pairwise(decisions.numbers)]
        self.places = 2 * ranks + 1
        self.places_before = self.places - 1 - follows[ranks]
        self.is_linked = np.zeros(len(ranks), bool)
        self.broken: list[BrokenLink] = []

    def compare(self, has_entry: Marks, has_parent: Marks, owners: Numbers) -> int:
        """Compare some claims that have one owner and place. Return at how many a parent has met an entry."""
        decisions = self._decisions
        entries, children = np.flatnonzero(has_entry), np.flatnonzero(has_parent)
        if not len(children):
            return 0
        rows = np.concatenate((entries, children))
        is_child = np.arange(len(rows)) >= len(entries)
        places = np.concatenate((self.places[entries], self.places_before[children]))
        keys, firsts = dense_codes((owners[rows], decisions.groups.codes[rows] + 1, places))
        is_link = varying(keys, is_child.astype(np.int8), len(firsts))
        needs_look = varying(keys, np.concatenate((self.entries[entries], self.parents[children])), len(firsts))
        is_withdrawn = decisions.is_withdrawn[rows]
        needs_look[keys[is_withdrawn]] = True
        has_standing_entry = np.bincount(keys[~is_child & ~is_withdrawn], minlength=len(firsts)) > 0
        self.is_linked[children] = has_standing_entry[keys[is_child]]
        claims: defaultdict[int, tuple[list[int], list[int]]] = defaultdict(lambda: ([], []))
        for at in np.flatnonzero(needs_look[keys]).tolist():
            claims[keys[at]][int(is_child[at])].append(int(rows[at]))
        return int(np.count_nonzero(is_link & ~needs_look)) + sum(self._look(*own) for own in claims.values())

    def _look(self, before: list[int], later: list[int]) -> bool:
        """Compare the claims about one place. Return whether a parent has met an entry."""
        children = list(_distinct(self._decisions, later, self.parents))
        found = list(self._links(product(children, _distinct(self._decisions, before, self.entries)), self.entries))
        standing = [row for row in reversed(children) if row not in self._decisions.withdrawals]
        links = found or self._links(combinations(standing, 2), self.parents)
        differing = (link for link in links if link.likeness is not Likeness.SAME)
        self.broken += sorted(differing, key=lambda link: link.likeness is Likeness.HASH_PREFIX)[:1]
        return bool(found)

    def _links(self, pairs: Iterator[tuple[int, int]], codes: Numbers) -> Iterator[BrokenLink]:
        for child, other in pairs:
            if _coexist(self._decisions, child, other):
                parent, value = self._table[self.parents[child]], self._table[codes[other]]
                relation = likeness(canonical_entry(parent), canonical_entry(value))
                yield BrokenLink(child, other, parent, value, codes is self.entries, relation)


def _withdrawn_at(decisions: Decisions, row: int) -> float:
    recovery = decisions.withdrawals.get(row)
    return inf if recovery is None else recovery.seq


def _coexist(decisions: Decisions, one: int, other: int) -> bool:
    logged = max(decisions.seq[one], decisions.seq[other])
    return bool(logged < min(_withdrawn_at(decisions, one), _withdrawn_at(decisions, other)))


def _distinct(decisions: Decisions, rows: list[int], codes: Numbers) -> Iterator[int]:
    """Omit the rows that repeat a value which still stands, since a node may print its tip again and again."""
    seen = set()
    for row in sorted(rows, key=decisions.seq.__getitem__):
        if (claim := (codes[row], _withdrawn_at(decisions, row))) not in seen:
            seen.add(claim)
            yield row
