"""Restores the order in which the records of a store were written."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import groupby, pairwise

from dscheck.traces.logs.readers.exports.records import Record
from dscheck.traces.logs.syntax.service_logs.collection_times import written_time
from dscheck.traces.logs.syntax.times.timestamps import parse_time


def oldest_first(records: Sequence[Record], writers: Sequence[object]) -> tuple[Sequence[Record], list[list[int]]]:
    """Sort records by time, if all have one. Also return the lines of each tie whose order is not known.

    A tie is a group of records with the same time. Most stores list ties in the direction of the export, but
    Elasticsearch lists them in indexing order, whichever way it sorts.

    Args:
        writers: the writer of each stream.
    """
    times = [found.time for record in records if (found := parse_time(str(record.time)))]
    if len(times) < len(records):
        return records, []
    is_descending = sum((later < time) - (time < later) for time, later in pairwise(times)) > 0
    are_hits = any(record.is_hit for record in records)
    listed = range(len(records))
    has_reversed_ties = is_descending and not are_hits  # Loki with `direction=backward`
    order = sorted(reversed(listed) if has_reversed_ties else listed, key=times.__getitem__)
    ordered = [records[at] for at in order]
    unordered = []
    if are_hits:
        for positions in _ties(sorted(times), [writers[record.stream] for record in ordered]):
            tie = [ordered[at] for at in positions]
            if known := _as_written(tie):
                for at, record in zip(positions, known, strict=True):
                    ordered[at] = record
            elif is_descending:
                unordered.append([record.line for record in tie])
    return ordered, unordered


def _ties(times: Sequence[int], writers: Sequence[object]) -> Iterator[list[int]]:
    """Yield each group of two or more positions with the same time and writer. `times` must be sorted."""
    tied = {time for time, later in pairwise(times) if time == later}
    for _, positions in groupby((at for at, time in enumerate(times) if time in tied), times.__getitem__):
        by_writer = defaultdict(list)
        for at in positions:
            by_writer[writers[at]].append(at)
        yield from (own for own in by_writer.values() if len(own) > 1)


def _as_written(tie: list[Record]) -> list[Record] | None:
    """Order a tie by file offsets, or by finer timestamps in its lines. Return None if neither gives a full order."""
    ranked = {record.offset: record for record in tie if record.offset is not None}
    if len(ranked) < len(tie):
        ranked = {own.time: record for record in tie if (own := parse_time(written_time(record.text) or ""))}
    return [ranked[rank] for rank in sorted(ranked)] if len(ranked) == len(tie) else None
