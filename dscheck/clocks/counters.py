"""Sparse vectors of counters, on which vector clocks, matrix clocks and version vectors are built."""

from collections.abc import Hashable, Iterator, Mapping


class Counters[Name: Hashable](Mapping[Name, int]):
    """An immutable, hashable map from names to non-negative integers. Missing names count 0; zeros are not stored."""

    __slots__ = ("_counts", "_hash")

    def __init__(self, counts: Mapping[Name, int] | None = None) -> None:
        """Copy the given counts.

        Raises:
            ValueError: A count is negative or not an integer.
        """
        for name, count in (counts or {}).items():
            if type(count) is not int or count < 0:  # `isinstance` would accept True
                raise ValueError(f"{name!r} has count {count!r}, which is not a non-negative integer")
        self._counts = {name: count for name, count in (counts or {}).items() if count}
        self._hash = hash(frozenset(self._counts.items()))

    def __getitem__(self, name: Name) -> int:
        return self._counts.get(name, 0)

    def __iter__(self) -> Iterator[Name]:
        return iter(self._counts)

    def __len__(self) -> int:
        return len(self._counts)

    def __contains__(self, name: object) -> bool:
        return name in self._counts

    def __hash__(self) -> int:
        return self._hash

    def __eq__(self, other: object) -> bool:
        return self._counts == other._counts if isinstance(other, Counters) else NotImplemented

    def __repr__(self) -> str:
        return f"Counters({{{', '.join(f'{name!r}: {count}' for name, count in self._sorted())}}})"

    def __str__(self) -> str:
        return f"{{{', '.join(f'{name}: {count}' for name, count in self._sorted())}}}"

    def _sorted(self) -> list[tuple[Name, int]]:
        return sorted(self._counts.items(), key=lambda item: str(item[0]))

    def at_most(self, other: Counters[Name]) -> bool:
        """Return whether every count is at most the corresponding count of `other`."""
        return all(count <= other[name] for name, count in self._counts.items())

    def plus_one(self, name: Name) -> Counters[Name]:
        """Return a copy with the count of `name` incremented."""
        return Counters({**self._counts, name: self[name] + 1})

    def join(self, other: Counters[Name]) -> Counters[Name]:
        """Return the componentwise maximum (the least upper bound)."""
        return Counters({name: max(self[name], other[name]) for name in (*self._counts, *other._counts)})

    def meet(self, other: Counters[Name]) -> Counters[Name]:
        """Return the componentwise minimum (the greatest lower bound)."""
        return Counters({name: min(self[name], other[name]) for name in self._counts})
