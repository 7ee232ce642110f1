"""The program order of a node that appears in several files of one run, after a restart or a log rotation.

Its sequence numbers order its events unless they restart. Then they order each file, and timestamps order the files.
Vector clocks that restart are ambiguous, so they are dropped in favour of the messages.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from functools import partial

from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import FileEdges, Place
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import ABSENT, PackedEvents, kinds_of, times_of
from dscheck.traces.formats.partial_numbers import order_by_evidence

_MAX_STEP = 1 << 32  # between two new numbers, so that their sum cannot overflow


def resolve_restarts(
    events: PackedEvents,
    sizes: Sequence[int],
    edges: Sequence[FileEdges],
    nodes: Collection[str],
    wrapping: Collection[str],
    *,
    by_time: bool,
    rotated: bool,
    gaps: bool,
) -> tuple[tuple[str, ...], str, FileEdges]:
    """Renumber the events of the nodes whose sequence numbers restart, and drop vector clocks that restart.

    Args:
        events: the concatenated files.
        sizes: the number of events in each file.
        edges: those of each file.
        nodes: those that appear in several files.
        wrapping: those of them whose timestamps may start again in another file, and so do not order the files.
        by_time: the user asked to sort by timestamp.
        rotated: the files are the rotations of one log, oldest first.
        gaps: events may be missing, so a file that begins above 1 need not continue another.

    Returns:
        Notes, a sentence if timestamps contradict the order that the events of a node were given, and the new
        entries of `numbered` and `shifts` for these nodes.
    """
    names, node = events.nodes()
    seq, times, timed, clocks = events.numbers("seq"), times_of(events), events.marks("time"), events.own_entries()
    of_operation, invokes = kinds_of(events, OPERATION_KINDS), kinds_of(events, ("invoke",))
    file = np.repeat(np.arange(len(sizes)), sizes)
    restarted, overlapping, falling, inverted, interrupted, repeating = [], [], [], [], [], []
    clocks_restart = False
    unrecorded: dict[str, Numbers] = {}
    recorded: dict[str, tuple[Numbers, Numbers]] = {}  # positions, and their numbers so far
    partly_numbered: dict[str, Place] = {}
    rank = np.empty(len(seq), np.int64)
    for own in _runs(np.argsort(node, kind="stable"), node):
        if (name := names[node[own[0]]]) not in nodes:
            continue
        in_files = _runs(own, file)
        entries = np.concatenate([np.unique(clocks[part]) for part in in_files])
        clocks_restart |= _has_duplicates(entries[entries > 0])
        calls = own[of_operation[own]]
        lacks_id = invokes[calls] & (events.codes("op")[calls] <= 0)
        if rotated and (lacks_id[:-1] & lacks_id[1:] & (np.diff(file[calls]) != 0)).any():
            interrupted.append(name)
        has_numbers = np.array([name in of_file.numbered for of_file in edges])[file[own]]
        is_default = [np.isin(seq[part], edges[file[part[0]]].numbered.get(name, ())) for part in in_files]
        is_recorded = has_numbers & ~np.concatenate(is_default)
        if has_numbers.any():
            unrecorded[name] = own[~is_recorded]
        if is_recorded.any():
            recorded[name] = own[is_recorded], seq[own[is_recorded]]
        # Numbers that joining the rotations has changed say nothing about other files.
        shifts = [edges[file[part[0]]].shifts.get(name, 0) for part in in_files]
        # Timestamps say more about the order of files than default numbers do.
        is_mixed = is_recorded.any() and not is_recorded.all() and not any(shifts)
        is_refuted = is_mixed and _is_against_times(own[timed[own]], seq, times, file)
        if is_refuted and has_numbers.all():
            is_refuted = not _is_against_times(own[timed[own] & is_recorded], seq, times, file)
        restarts = is_refuted or any(shifts) or _has_duplicates(seq[own])
        if not (restarts or is_mixed):
            if rotated and _falls_between_files(own, seq, file):
                inverted.append(name)
            continue
        parts = _in_numbered_order(in_files, seq)
        must_pair = not (by_time or rotated) and bool(of_operation[own].any())
        uses_times = (by_time or not rotated) and name not in wrapping
        counts = [_counted_back(seq[part], is_recorded[np.searchsorted(own, part)]) for part in parts]
        ends = [int(numbers[-1]) - shift for numbers, shift in zip(counts, shifts, strict=True)]
        must_continue = not (gaps or rotated)
        if must_continue:
            chosen = _continuations_in_turn(counts, ends)
            parts, counts = [parts[at] for at in chosen], [counts[at] for at in chosen]
            ends, shifts = [ends[at] for at in chosen], [shifts[at] for at in chosen]
        order, steps = np.concatenate(parts), _steps(counts, ends, rotated=rotated)
        if not restarts:
            order = own[np.argsort(seq[own])]
        elif uses_times and (timed[own].all() if must_pair else timed[own].any()):
            starts = [
                _start_times(filled, of_operation[part] & must_pair, invokes[part])
                for part, filled in zip(parts, _filled_times(parts, times, timed), strict=True)
            ]
            ranks = np.argsort(np.concatenate(starts), kind="stable")
            if not (must_pair and _falls_between_files(order[ranks], times, file)):
                order, steps = order[ranks], steps[ranks]
        if restarts and must_pair and _falls_between_files(order[timed[order]], times, file):
            overlapping.append(name)
        rank[order] = np.arange(len(order))
        files = [rank[part] for part in parts]
        is_recorded = is_recorded[np.searchsorted(own, order)]
        resumed = seq[order]
        for ranks, shift in zip(files, shifts, strict=True):
            resumed[ranks[is_recorded[ranks]][-1:]] -= shift
        is_led_to = _led_to_by_defaults(seq[order], resumed, is_recorded)
        steps = np.where(is_led_to, np.minimum(steps, 1), steps) if restarts else steps
        is_complete = restarts and not gaps and bool((steps == 1).all())
        is_early = is_complete and must_continue and _continues_later_file(files, counts, ends, is_led_to)
        if is_mixed:  # The order so far only decides what the evidence leaves open.
            logs = [np.concatenate(files)] if rotated and not by_time else files
            sort = partial(
                order_by_evidence, seq[order], is_recorded, files, logs, times[order], timed[order] & uses_times
            )
            found = sort(fills=False)
            if found and not gaps and found[1][-1] > len(order):  # Prefer a reading that skips no number.
                if (filled_in := sort(fills=True)) and filled_in[1][-1] == len(order):
                    found = filled_in
                elif is_complete:
                    found = None
            if found:
                if must_pair and (np.diff(found[0]) < 0).any():
                    overlapping.append(name)
                seq[order[found[0]]] = found[1]
                partly_numbered[name] = events[int(unrecorded[name][0])].place
                continue
        if not restarts:
            if _falls_between_files(own, seq, file):
                inverted.append(name)
            continue
        restarted.append(name)
        if is_early:
            overlapping.append(name)
        if rotated and _has_duplicates(seq[own[has_numbers]]):
            repeating.append(name)
        if any((np.diff(seq[part]) < 0).any() for part in parts):
            falling.append(name)
        seq[order] = steps.cumsum()
    notes: tuple[str, ...] = ()
    if restarted and not rotated:
        notes = (f"Events of {_shown(restarted)} span several files, and are ordered by timestamp, or else by file.",)
    if partly_numbered:
        place = next(iter(partly_numbered.values()))
        guess = "They are assumed to continue the count, and placed by timestamp, or else by file and default number."
        notes += (f"Some events of {_shown(partly_numbered)} have no `seq`, as at {place}. {guess}",)
    if falling:
        notes = (f"`seq` of {_shown(falling)} falls within a file, which is assumed to be a restart.", *notes)
    if repeating:
        notes += (f"`seq` of {_shown(repeating)} repeats a number, so a restart is assumed.",)
    if inverted:
        notes += (f"`seq` of {_shown(inverted)} is assumed not to restart, so a newer file has earlier events.",)
    if interrupted:
        notes += (f"An operation of {_shown(interrupted)} is open at the end of a file, so a restart is assumed.",)
    if clocks_restart:
        events.forget_clocks()
        notes = (*notes, "Vector clocks restart in another file and are ignored; messages determine the order.")
    overlap = f"The files of {_shown(overlapping)} cannot be ordered by timestamp." if overlapping else ""
    numbered = {name: seq[positions].tolist() for name, positions in unrecorded.items()}
    added = {name: int((seq[at] - before)[seq[at].argmax()]) for name, (at, before) in recorded.items()}
    return notes, overlap, FileEdges(numbered=numbered, shifts=added)


def _runs(positions: Numbers, column: Numbers) -> list[Numbers]:
    """Split positions wherever their value in a column changes."""
    return np.split(positions, np.flatnonzero(np.diff(column[positions])) + 1)


def _in_numbered_order(parts: Sequence[Numbers], seq: Numbers) -> list[Numbers]:
    """Sort the positions of a node in each file by their sequence numbers, unless these restart within that file."""
    ordered: list[Numbers] = []
    for part in parts:
        continues = bool(ordered) and seq[part[0]] - 1 == seq[ordered[-1][-1]]
        restarts = _has_duplicates(seq[np.concatenate([*ordered, part]) if continues else part])
        ordered.append(part if restarts else part[np.argsort(seq[part])])
    return ordered


def _counted_back(numbers: Numbers, is_recorded: Marks) -> Numbers:
    """Return the numbers of a file, of which the leading default ones lead up to the first that is recorded."""
    first = int(is_recorded.argmax())
    return np.concatenate([numbers[:first] + max(0, int(numbers[first]) - first - 1), numbers[first:]])


def _led_to_by_defaults(numbers: Numbers, resumed: Numbers, is_recorded: Marks) -> Marks:
    """Mark each stretch of default numbers, and the recorded one that ends it, if it is long enough to reach that.

    After each event, the count goes on from its number in `resumed`.
    """
    at = np.flatnonzero(is_recorded)
    sizes, rises = np.diff(at, prepend=-1), numbers[at] - np.append(0, resumed[at])[:-1]
    marks = np.repeat((sizes > 1) & (sizes >= np.where(rises > 0, rises, numbers[at])), sizes)
    return np.append(marks, np.zeros(len(numbers) - len(marks), bool))


def _continuations_in_turn(files: Sequence[Numbers], lasts: Sequence[int]) -> list[int]:
    """Return the positions of files in their order, except that each waits for one whose numbers it continues."""
    ends = set(lasts)
    open_ends: Counter[int] = Counter()
    waiting: dict[int, list[int]] = {}
    order = []
    for at, numbers in enumerate(files):
        if (previous := int(numbers[0]) - 1) in ends and not open_ends[previous]:
            waiting.setdefault(previous, []).append(at)
            continue
        open_ends[previous] -= previous in ends
        order.append(at)
        while waiting.get(end := lasts[order[-1]]):
            order.append(waiting[end].pop(0))
        open_ends[end] += 1
    return order + sorted(at for left in waiting.values() for at in left)


def _continues_later_file(
    ranks: Sequence[Numbers], files: Sequence[Numbers], lasts: Sequence[int], is_led_to: Marks
) -> bool:
    """Return whether, by the ranks of the events, a file begins before any that it can continue has ended."""
    edges = []
    for rank, numbers, last in zip(ranks, files, lasts, strict=True):
        edges.append((rank[-1], 1, last))
        if numbers[0] > 1 and not is_led_to[rank[0]]:
            edges.append((rank[0], -1, int(numbers[0]) - 1))
    open_ends: Counter[int] = Counter()
    for _, change, number in sorted(edges):
        open_ends[number] += change
        if open_ends[number] < 0:
            return True
    return False


def _steps(files: Sequence[Numbers], lasts: Sequence[int], *, rotated: bool) -> Numbers:
    """Return how far each number of some files advances, so that skipped and repeated ones stay visible.

    A file either restarts, or continues from the end of a file that no other continues: if `rotated`, the previous.
    """
    ends = list(lasts)
    advances: list[Numbers] = []
    for at, numbers in enumerate(files):
        previous = max((end for end in (ends[:at][-1:] if rotated else ends) if end < numbers[0]), default=0)
        if previous and not rotated:
            ends.remove(previous)
        advances += [np.maximum(1, numbers[:1] - previous), np.diff(numbers)]
    steps = np.concatenate(advances)
    return np.minimum(np.where(steps < 0, np.concatenate(files), steps), _MAX_STEP)


def _filled_times(parts: Sequence[Numbers], times: Numbers, timed: Marks) -> Iterator[Numbers]:
    """Yield the timestamps of each file, with its first in place of missing ones, or else the last of the previous."""
    latest = ABSENT
    for part in parts:
        known = times[part][timed[part]]
        filled = np.where(timed[part], times[part], known[0] if len(known) else latest)
        latest = int(filled.max())
        yield filled


def _start_times(times: Numbers, of_operation: Marks, invokes: Marks) -> Numbers:
    """Return ascending sort keys for the events of a file. No other file can come between an operation's events."""
    operations = np.flatnonzero(of_operation)
    is_inside = np.append(~invokes[operations], False)[np.searchsorted(operations, np.arange(len(times)))]
    return np.maximum.accumulate(np.where(is_inside, times[0], times))


def _is_against_times(positions: Numbers, seq: Numbers, times: Numbers, file: Numbers) -> bool:
    """Return whether the sequence numbers of some timed events order their files otherwise than the timestamps."""
    return _falls_between_files(positions[np.argsort(seq[positions])], times, file)


def _falls_between_files(order: Numbers, times: Numbers, file: Numbers) -> bool:
    """Return whether the timestamps decrease across a point at which the file changes."""
    latest, earliest = np.maximum.accumulate(times[order]), np.minimum.accumulate(times[order][::-1])[::-1]
    return bool((latest[:-1] > earliest[1:])[np.diff(file[order]) != 0].any())


def _shown(nodes: Collection[str]) -> str:
    names = sorted(set(nodes))
    return ", ".join(names[:3]) + (", …" if len(names) > 3 else "")


def _has_duplicates(values: Numbers) -> bool:
    return bool((np.diff(np.sort(values)) == 0).any())
