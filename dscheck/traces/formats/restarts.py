"""The program order of a node that appears in several files of one run, after a restart or a log rotation.

Its sequence numbers order its events unless they restart. Then they order each file, and timestamps order the files.
Vector clocks that restart are ambiguous, so they are dropped in favour of the messages.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence

from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import Place
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import ABSENT, PackedEvents, kinds_of, times_of
from dscheck.traces.formats.partial_numbers import order_by_evidence

_MAX_STEP = 1 << 32  # between two new numbers, so that their sum cannot overflow


def resolve_restarts(
    events: PackedEvents,
    sizes: Sequence[int],
    numbered: Sequence[Mapping[str, Sequence[int]]],
    nodes: Collection[str],
    wrapping: Collection[str],
    *,
    by_time: bool,
    rotated: bool,
) -> tuple[tuple[str, ...], str, dict[str, list[int]]]:
    """Renumber the events of the nodes whose sequence numbers restart, and drop vector clocks that restart.

    Args:
        events: the concatenated files.
        sizes: the number of events in each file.
        numbered: `FileEdges.numbered` of each file.
        nodes: those that appear in several files.
        wrapping: those of them whose timestamps may start again in another file, and so do not order the files.
        by_time: the user asked to sort by timestamp.
        rotated: the files are the rotations of one log, oldest first.

    Returns:
        Notes, a sentence if timestamps contradict the order that the operations of a node were given, and the new
        entries of `FileEdges.numbered` for these nodes.
    """
    names, node = events.nodes()
    seq, times, timed, clocks = events.numbers("seq"), times_of(events), events.marks("time"), events.own_entries()
    of_operation, invokes = kinds_of(events, OPERATION_KINDS), kinds_of(events, ("invoke",))
    file = np.repeat(np.arange(len(sizes)), sizes)
    restarted, overlapping, falling, inverted, interrupted, repeating = [], [], [], [], [], []
    clocks_restart = False
    unrecorded: dict[str, Numbers] = {}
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
        has_numbers = np.array([name in of_file for of_file in numbered])[file[own]]
        is_default = [np.isin(seq[part], numbered[file[part[0]]].get(name, ())) for part in in_files]
        is_recorded = has_numbers & ~np.concatenate(is_default)
        if has_numbers.any():
            unrecorded[name] = own[~is_recorded]
        # Timestamps say more about the order of files than default numbers do.
        is_mixed = is_recorded.any() and not is_recorded.all()
        is_refuted = is_mixed and _is_against_times(own[timed[own]], seq, times, file)
        if is_refuted and has_numbers.all():
            is_refuted = not _is_against_times(own[timed[own] & is_recorded], seq, times, file)
        restarts = is_refuted or _has_duplicates(seq[own])
        if not (restarts or is_mixed):
            if rotated and _falls_between_files(own, seq, file):
                inverted.append(name)
            continue
        parts = _in_numbered_order(in_files, seq)
        must_pair = not (by_time or rotated) and bool(of_operation[own].any())
        uses_times = (by_time or not rotated) and name not in wrapping
        order, steps = np.concatenate(parts), _steps([seq[part] for part in parts], rotated=rotated)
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
        if is_mixed:  # The order so far only decides what the evidence leaves open.
            rank[order] = np.arange(len(order))
            files = [rank[part] for part in parts]
            logs = [np.concatenate(files)] if rotated and not by_time else files
            is_recorded = is_recorded[np.searchsorted(own, order)]
            if found := order_by_evidence(
                seq[order], is_recorded, files, logs, times[order], timed[order] & uses_times
            ):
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
    return notes, overlap, {name: seq[positions].tolist() for name, positions in unrecorded.items()}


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


def _steps(files: Sequence[Numbers], *, rotated: bool) -> Numbers:
    """Return how far each number of some files advances, so that skipped and repeated ones stay visible.

    A file either restarts, or continues from the end of a file that no other continues: if `rotated`, the previous.
    """
    ends = [numbers[-1] for numbers in files]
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
