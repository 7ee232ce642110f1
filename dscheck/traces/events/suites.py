"""What is known about the parts of a log that a delimiter splits, such as the tests of a suite."""

from array import array
from bisect import bisect_right
from collections.abc import Iterable, Iterator
from operator import attrgetter
from typing import NamedTuple


class LineNumbers:
    """The numbers of the lines of a part, given as disjoint ranges. Other parts may lie between those."""

    def __init__(self, ranges: Iterable[range]) -> None:
        self._bounds = array("q")  # Starts alternate with stops.
        for numbers in sorted(ranges, key=attrgetter("start")):
            if self._bounds and self._bounds[-1] == numbers.start:
                self._bounds[-1] = numbers.stop
            else:
                self._bounds.extend((numbers.start, numbers.stop))

    def __contains__(self, number: int) -> bool:
        return bisect_right(self._bounds, number) % 2 == 1

    @property
    def extent(self) -> range:
        """The numbers from the first line to the last."""
        return range(self._bounds[0], self._bounds[-1]) if self._bounds else range(0)

    def ranges(self) -> Iterator[range]:
        """Yield the ranges in ascending order."""
        return map(range, self._bounds[::2], self._bounds[1::2])


class PossibleRun(NamedTuple):
    """Lines that may be a run too: a test together with its subtests, or a part without events that begins as a run.

    Attributes:
        test: the name of its Go test, if any.
        members: the names of the runs that it joins. Empty if it has no events.
    """

    name: str
    numbers: LineNumbers
    test: str
    members: tuple[str, ...] = ()


class Suite(NamedTuple):
    """What a delimited log has besides its runs.

    Attributes:
        skipped: the names of the parts without events, except the tests whose subtests have some.
        parts: the names of all parts that begin with a delimiter, in the order of their lines.
    """

    skipped: tuple[str, ...]
    possible_runs: tuple[PossibleRun, ...]
    parts: tuple[str, ...] = ()


class Replays(NamedTuple):
    """The outputs of cached Go tests in one file, numbered from 1. See `logs.go_tests.replays`.

    Attributes:
        by_line: the replay of each line up to the last replayed one, or 0.
        prefixes: for each replay in plain text, a regular expression for what a CI has put before its lines.
        keeps_times: the file cannot be read without the times of its replays.
    """

    by_line: array[int]
    prefixes: dict[int, str]
    keeps_times: bool

    def at(self, line: int) -> int:
        """Return the replay of a line, or 0."""
        return self.by_line[line] if line < len(self.by_line) else 0
