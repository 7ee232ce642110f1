"""A lazy import of numpy, aliases for the array types that hold event columns, and operations on columns of codes."""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any

__all__ = ["np"]  # mypy exports an imported name only if it is listed here.

# These only tell the reader what an array holds, since mypy does not read the stubs of NumPy; see pyproject.toml.
type Numbers = Any  # signed integers
type Bytes = Any
type Marks = Any  # Booleans
type Matrix = Any  # rows of signed integers

if TYPE_CHECKING:
    import numpy as np
else:

    class _Numpy:
        """Imports numpy on first use, because the import takes a tenth of a second."""

        def __getattr__(self, name: str) -> Any:
            import numpy

            attribute = getattr(numpy, name)
            setattr(self, name, attribute)
            return attribute

    np = _Numpy()


def distinct_numbers(numbers: Numbers) -> Numbers:
    """Return the distinct numbers in ascending order.

    Without a further result, `np.unique` imports `numpy.ma`, which takes longer than checking a short trace.
    """
    return np.unique(numbers, return_counts=True)[0]


def first_occurrences(codes: Numbers, limit: int) -> Numbers:
    """Return the position of the first occurrence of each code, in ascending order. Codes are in `range(limit)`."""
    first = np.full(limit, len(codes))
    np.minimum.at(first, codes, np.arange(len(codes)))
    return np.sort(first[first < len(codes)])


def grouped_order(codes: Numbers, limit: int) -> Numbers:
    """Return the positions sorted stably by their codes, which are in `range(limit)`."""
    return np.argsort(codes.astype(np.min_scalar_type(limit)), kind="stable")  # Narrow types get a radix sort.


def groups_of(codes: Numbers, min_size: int) -> Iterator[Numbers]:
    """Yield the positions of each code that occurs at least `min_size` times."""
    sizes = np.bincount(codes)
    order = grouped_order(codes, len(sizes))
    is_frequent = sizes >= min_size
    for end, size in zip(sizes.cumsum()[is_frequent].tolist(), sizes[is_frequent].tolist(), strict=True):
        yield order[end - size : end]


def occurrence_numbers(codes: Numbers) -> Numbers:
    """Number the occurrences of each of some non-negative codes from 1."""
    counts = np.bincount(codes)
    earlier_codes = np.repeat(counts.cumsum() - counts, counts)
    numbers = np.empty(len(codes), np.int64)
    numbers[grouped_order(codes, len(counts))] = np.arange(1, len(codes) + 1) - earlier_codes
    return numbers


def ranges(starts: Numbers, ends: Numbers) -> tuple[Numbers, Numbers]:
    """Concatenate some ranges. Return the position of the range of each number, and the numbers."""
    sizes = ends - starts
    owners = np.arange(len(sizes)).repeat(sizes)
    return owners, np.arange(len(owners)) + (ends - sizes.cumsum())[owners]


def dense_codes(columns: Sequence[Numbers]) -> tuple[Numbers, Numbers]:
    """Number the distinct rows of some columns of non-negative codes, in order of appearance.

    Returns:
        The number of each row, and the position of the first row with each number.
    """
    combined = np.zeros(len(columns[0]), np.int64)
    limit = 1
    for column in columns:
        width = int(column.max(initial=0)) + 1
        if limit * width >= 1 << 62:
            distinct, combined = np.unique(combined, return_inverse=True)
            limit = len(distinct)
        combined *= width
        combined += column
        limit *= width
    if limit > 2 * len(combined):  # A table with an entry per possible row would be slower than sorting.
        distinct, combined = np.unique(combined, return_inverse=True)
        limit = len(distinct)
    firsts = first_occurrences(combined, limit)
    numbers = np.empty(limit, np.int32)
    numbers[combined[firsts]] = np.arange(len(firsts))
    return numbers[combined], firsts
