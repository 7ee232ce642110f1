"""Random ways to write the history of one node to files, and all the orders that such files allow, by brute force.

It shares no code with `dscheck.traces`. A line is `(seq, ts, term)`, where the first two may be None.
"""

from itertools import accumulate, pairwise, permutations, product
from random import Random
from typing import NamedTuple

Line = tuple[int | None, int | None, int]
File = tuple[Line, ...]


class Layout(NamedTuple):
    """Logs in argument order, each with its oldest rotation first. The term falls in truth unless it `is_valid`."""

    logs: tuple[tuple[File, ...], ...]
    gaps: bool
    sort: bool
    is_valid: bool

    @property
    def files(self) -> list[File]:
        return [file for log in self.logs for file in log]

    def __str__(self) -> str:
        logs = (" / ".join(" ".join("{}@{}:{}".format(*line) for line in file) for file in log) for log in self.logs)
        return f"{' | '.join(logs).replace('None', '-')} gaps={self.gaps} sort={self.sort} valid={self.is_valid}"


def random_layout(random: Random) -> Layout:
    """Return a history with restarts and tied timestamps, cut into logs and rotations of either direction."""
    while True:
        terms = list(range(1, random.randint(2, 6) + 1))
        if not (is_valid := random.random() < 0.5):
            at = random.randrange(len(terms) - 1)
            terms[at : at + 2] = terms[at + 1], terms[at]
        numbered, timed = random.choice((0, 0.5, 1, 1)), random.choice((0, 0.6, 1, 1))
        restarts, ties, reverses, rotates = (random.choice((0, 0.4)) for _ in range(4))
        logs: list[list[list[Line]]] = [[] for _ in range(random.randint(1, 3))]
        seq, time, log = 0, 10, logs[0]
        for term in terms:
            seq = 1 if random.random() < restarts else seq + 1
            time += random.random() >= ties
            log = random.choice(logs) if random.random() < 0.6 else log
            log += [[]] if not log or random.random() < rotates else []
            log[-1].append(
                (seq if random.random() < numbered else None, time if random.random() < timed else None, term)
            )
        random.shuffle(logs)
        written = tuple(
            tuple(tuple(file[:: -1 if random.random() < reverses else 1]) for file in log) for log in logs if log
        )
        sort = timed == 1 and random.random() < 0.25
        layout = Layout(written, random.random() < 0.3, sort, is_valid)
        forwards = [tuple(file) for log in logs for file in log]
        if layout.files != forwards and (sort or not any(map(_has_newest_first, layout.files))):
            continue  # Nothing would show that lines are reversed, so their order would be the true one.
        if any(file not in forwards and _counts_forwards(file) and file[0][0] for file in layout.files):
            continue
        if not any(_breaks_the_format(file, is_alone=len(forwards) == 1) for file in forwards):
            return layout


def _breaks_the_format(file: File, *, is_alone: bool) -> bool:
    """Return whether neighbours share a number, or `seq` restarts in the only file. Both are errors of the log."""
    return any(later == earlier or (is_alone and later < earlier) for earlier, later in pairwise(_numbers(file)))


def _has_newest_first(file: File) -> bool:
    times = [time for _, time, _ in file if time is not None]
    return bool(times) and times[0] > times[-1]


def _counts_forwards(file: File) -> bool:
    """Return whether a file records numbers that rise along its lines, which then outweigh its timestamps."""
    return any(seq for seq, _, _ in file) and all(a < b for a, b in pairwise(_numbers(file)))


def _numbers(file: File) -> list[int]:
    return list(accumulate(file, lambda last, line: line[0] or last + 1, initial=0))[1:]


def possible_orders(layout: Layout) -> list[tuple[Line, ...]]:
    """Return the orders of all lines that agree with the timestamps, the numbers and some reading of each file."""
    directions = (1, -1) if any(map(_has_newest_first, layout.files)) else (1,)

    def readings(file: File) -> set[File]:
        by_number = dict(zip(_numbers(file), file, strict=True))
        in_turn = tuple(by_number[number] for number in sorted(by_number)) if len(by_number) == len(file) else file
        return {in_turn, *(file[::step] for step in directions)}

    chains = [{sum(files, ()) for files in product(*map(readings, log))} for log in layout.logs]
    return [
        order
        for order in permutations(sum(layout.files, ()))
        if all(a <= b for a, b in pairwise(time for _, time, _ in order if time is not None))
        and _counts_up(order, gaps=layout.gaps)
        and all(any(tuple(filter(chain.__contains__, order)) == chain for chain in of_log) for of_log in chains)
    ]


def _counts_up(order: tuple[Line, ...], *, gaps: bool) -> bool:
    """Return whether each event can be the next of its count, or the first of a new one."""
    counts = {0}
    for seq, _, _ in order:
        counts = {1, *(count + 1 for count in counts)}
        if seq is not None:
            counts = {seq} if gaps else counts & {seq}
            if not counts:
                return False
    return True


def term_falls(order: tuple[Line, ...]) -> bool:
    return any(earlier[2] > later[2] for earlier, later in pairwise(order))
