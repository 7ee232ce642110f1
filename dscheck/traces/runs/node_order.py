"""The program order of a node that appears in several files of one run, after a restart or a log rotation.

The order is chosen, audited against all that the files record, and then written to `seq`. Joined files keep what
they recorded, so that a later join with other logs starts afresh. Vector clocks that restart are ambiguous, so they
are dropped in favour of the messages.
"""

from collections.abc import Collection, Sequence

from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import Fact, FileEdges
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import PackedEvents, kinds_of, times_of
from dscheck.traces.formats.numbering import lacking_seq
from dscheck.traces.runs.order_choice import chosen_order, has_duplicates, runs
from dscheck.traces.runs.order_evidence import (
    BY_CLOCKS,
    BY_TIME,
    INTERRUPTED,
    RESTART,
    UNFORCED,
    UNORDERED,
    Evidence,
    audit,
)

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
) -> FileEdges:
    """Number the events of some nodes in their order, and detect vector clocks that restart.

    Args:
        events: the concatenated parts, each a file or joined rotations.
        sizes: the number of events in each part.
        edges: those of each part.
        nodes: those that appear in several parts.
        wrapping: those of them whose timestamps may start again in another file, and so do not order the files.
        by_time: the user asked to sort by timestamp.
        rotated: the parts are the rotations of one log, oldest first.
        gaps: events may be missing.

    Returns:
        The entries of `numbered`, `as_read` and `remarks` for these nodes, and a fact if all clocks must be dropped.
    """
    names, node = events.nodes()
    seq, times, timed, clocks = events.numbers("seq"), times_of(events), events.marks("time"), events.own_entries()
    of_operation, invokes = kinds_of(events, OPERATION_KINDS), kinds_of(events, ("invoke",))
    part = np.repeat(np.arange(len(sizes)), sizes)
    numbered, as_read, remarks = {}, {}, {}
    clocks_restart = False
    for of_node in runs(np.argsort(node, kind="stable"), node):
        if (name := names[node[of_node[0]]]) not in nodes:
            continue
        in_parts = runs(of_node, part)
        entries = np.concatenate([np.unique(clocks[positions]) for positions in in_parts])
        read = [_as_read(name, positions, seq, edges[part[positions[0]]]) for positions in in_parts]
        own, numbers, is_recorded, begins_file, begins_log = map(np.concatenate, zip(*read, strict=True))
        counts_on = not gaps and is_recorded.all() and not has_duplicates(numbers) and entries.min() > 0
        clocks_restart |= has_duplicates(entries[entries == 1 if counts_on else entries > 0])
        begins_log &= by_time or not rotated
        has_time = timed[own] & (name not in wrapping)
        evidence = Evidence(numbers, is_recorded, begins_file.cumsum(), begins_log.cumsum(), times[own], has_time)
        must_pair = not (by_time or rotated) and of_operation[own].any()
        inside = _inside_operations(of_operation[own], invokes[own], part[own]) if must_pair else None
        order, is_in_conflict = chosen_order(evidence, inside, gaps=gaps)
        found = dict(audit(evidence, order))
        if UNFORCED in found and not (is_recorded.any() or must_pair) and _are_ordered_by(clocks[own], evidence):
            order, found = np.argsort(clocks[own]), {BY_CLOCKS: 0}
        if is_in_conflict or (must_pair and BY_TIME in found and evidence.falls_between_files(order)):
            found[UNORDERED] = 0
        calls = own[of_operation[own]]
        lacks_id = invokes[calls] & (events.codes("op")[calls] <= 0)
        is_rotated = (np.diff(evidence.file[of_operation[own]]) != 0) & (rotated | (np.diff(part[calls]) == 0))
        if (lacks_id[:-1] & lacks_id[1:] & is_rotated).any():
            found[INTERRUPTED] = 0
        remarks[name] = {sentence: events[int(own[at])].place for sentence, at in found.items()}
        if gaps and RESTART in found:  # The entries that would repeat may be missing.
            in_order = clocks[own[order]]
            clocks_restart |= bool((np.maximum.accumulate(in_order)[in_order == 1] > 1).any())
        if is_renumbered := not is_recorded.all() or (np.diff(numbers[order]) <= 0).any():
            seq[own[order]] = _steps(evidence, order, shows_skips=gaps or not is_in_conflict).cumsum()
        if is_recorded.any():
            numbered[name] = [] if is_recorded.all() else (~is_recorded[np.argsort(own)]).tolist()
        if rotated or (is_renumbered and is_recorded.any()):
            ranks = np.argsort(np.argsort(seq[own], kind="stable"))
            as_read[name] = ranks, numbers, is_recorded, begins_file, begins_log
    facts = frozenset([Fact.CLOCKS_RESTART] if clocks_restart else [])
    return FileEdges(numbered=numbered, as_read=as_read, remarks=remarks, facts=facts)


def _are_ordered_by(entries: Numbers, evidence: Evidence) -> bool:
    """Return whether a node's own entries in its vector clocks order all its events, and no source disagrees."""
    if entries.min() < 1 or has_duplicates(entries):
        return False
    return dict(audit(evidence, np.argsort(entries))).keys() <= {BY_TIME, UNFORCED}


def _as_read(name: str, own: Numbers, seq: Numbers, edges: FileEdges) -> tuple[Numbers, Numbers, Marks, Marks, Marks]:
    """Return a node's positions in a part as read, their numbers, those recorded, and where files and logs begin."""
    if name in edges.as_read and len(edges.as_read[name][0]) == len(own):
        ranks, numbers, is_recorded, begins_file, begins_log = edges.as_read[name]
        own = own[np.argsort(seq[own], kind="stable")][ranks]
        return own, numbers, is_recorded, begins_file, np.append(True, begins_log[1:])
    numbers, is_first = seq[own], np.arange(len(own)) == 0
    if name not in edges.numbered:  # Not every source says so, but numbers other than the defaults were recorded.
        return own, numbers, np.full(len(own), (np.diff(numbers, prepend=0) != 1).any()), is_first, is_first
    return own, numbers, ~lacking_seq(edges.numbered[name], len(own)), is_first, is_first


def _inside_operations(of_operation: Marks, invokes: Marks, part: Numbers) -> Marks:
    """Mark the completions, and the events that lie between them and the previous operation event of their part."""
    operations = np.flatnonzero(of_operation)
    following = np.searchsorted(operations, np.arange(len(part)))
    inside: Marks = np.append(np.where(invokes[operations], -1, part[operations]), -1)[following] == part
    return inside


def _steps(evidence: Evidence, order: Numbers, *, shows_skips: bool) -> Numbers:
    """Return how far each event advances the count, so that skipped and repeated numbers stay visible."""
    steps = np.ones(len(order), np.int64)
    if shows_skips:
        ranks, numbers, rises, distances = evidence.counts(order)
        steps[ranks] += (np.where(rises > 0, rises, numbers) - distances).clip(0, _MAX_STEP)
    steps[1:][(np.diff(evidence.seq[order]) == 0) & (np.diff(evidence.file[order]) == 0)] = 0
    return steps
