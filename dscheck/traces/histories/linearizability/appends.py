"""An O(n log n) linearizability test for a key with reads, writes and appends whose values are unique.

A read reveals the write that it started from, and the order of all appends since (as in Kingsbury & Alvaro, *Elle*,
2020). The operations that follow one write therefore form a chain that nothing interrupts. An append that no read
contains acts like a write that nobody read. The chains are ordered like the zones of a register.

This requires that each value read can be split into a written value and appended ones in at most one way.
"""

from collections.abc import Callable, Hashable, Iterator
from heapq import heappop, heappush
from itertools import filterfalse
from operator import itemgetter
from typing import Any

from dscheck.base.record import record
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult
from dscheck.traces.histories.linearizability.zones import INITIAL, Chains
from dscheck.traces.histories.models.registers import EMPTY

METHOD = "order of unique appended values"

# For each length at which a prefix of a text can be built: the last update, and the length before it (None after a
# write). The entry is None if there are several ways to build that prefix.
_Splits = dict[int, tuple[int, int | None] | None]


@record
class _Texts:
    """The operations by their values. A list is spelled as a string with one word per element."""

    writes: dict[str, int]
    appends: dict[str, int]
    reads: dict[str, list[int]]


def unique_appends(part: Partition) -> PartitionResult | None:
    """Decide a key with appends, if its reads reveal their order. Return None for any other history."""
    texts = _texts(part) if part.object.name == "kv" else None
    if texts is None:
        return None
    chains = Chains(part, METHOD)
    revealed_by, following = chains.revealed_by, chains.following
    values: dict[int, tuple[str, int]] = {}  # the value after an update, as a text and the length of its prefix
    for text, splits in _split_reads(texts):
        reads = texts.reads[text]
        read = reads[0]
        length: int | None = len(text)
        if length not in splits:
            return chains.refuted(read)
        if (last := splits[len(text)]) is None:
            return None
        chains.readers[last[0]] = reads
        later = None
        while length is not None and (step := splits[length]) is not None:  # from the last update to the first
            update = step[0]
            if later is not None and following.setdefault(update, later) != later:
                return chains.refuted(revealed_by[following[update]], read)
            if update in values:
                other, other_length = values[update]
                if other[:other_length] != text[:length]:
                    return chains.refuted(revealed_by[update], read)
                break  # The rest of the chain is known.
            revealed_by[update] = read
            values[update] = text, length
            later, length = step
    _, *writes = texts.writes.values()
    return chains.decide([*writes, *filterfalse(revealed_by.__contains__, texts.appends.values())])


def _texts(part: Partition) -> _Texts | None:
    """Index the operations by value. Return None unless all values are strings, or all are lists, and unique."""
    calls = list(map(part.calls.__getitem__, part.kinds.tolist()))
    functions = set(map(itemgetter(0), calls)) - {"read", "write"}
    if functions not in ({"concat"}, {"append"}):
        return None
    spell = _list_speller() if functions == {"append"} else None
    initial = spell(part.initial) if spell else part.initial
    if not isinstance(initial, str) and part.initial is not None:
        return None
    texts = _Texts({initial or "": INITIAL}, {}, {})
    reads, writes, appends = texts.reads, texts.writes, texts.appends
    for index, (function, argument, result) in enumerate(calls):
        if function == "read":
            text = spell(result) if spell else result
            if not isinstance(text, str):
                if result not in EMPTY:
                    return None
                text = ""
            reads.setdefault(text, []).append(index)
            continue
        text = spell((argument,) if function == "append" else argument) if spell else argument
        updates = writes if function == "write" else appends
        if not text or not isinstance(text, str) or updates.setdefault(text, index) != index:
            return None
    return texts


def _list_speller() -> Callable[[Any], str | None]:
    words: dict[Hashable, str] = {}

    def spell(value: Any) -> str | None:
        if not isinstance(value, tuple):
            return None
        for element in set(value).difference(words):
            words[element] = f"{len(words)},"
        return "".join(map(words.__getitem__, value))

    return spell


def _split_reads(texts: _Texts) -> Iterator[tuple[str, _Splits]]:
    """Yield each text that was read, shorter ones before their extensions, with the ways to build its prefixes."""
    write_lengths = set(map(len, texts.writes))
    append_lengths = set(map(len, texts.appends))
    ordered = sorted(texts.reads)
    start = 0
    for end, text in enumerate(ordered, 1):
        if end == len(ordered) or not ordered[end].startswith(text):  # Otherwise the next text serves this one too.
            splits = _splits(text, texts, write_lengths, append_lengths)
            for prefix in ordered[start:end]:
                yield prefix, splits
            start = end


def _splits(text: str, texts: _Texts, write_lengths: set[int], append_lengths: set[int]) -> _Splits:
    splits: _Splits = {
        length: (texts.writes[text[:length]], None)
        for length in write_lengths
        if length <= len(text) and text[:length] in texts.writes
    }
    waiting = sorted(splits)
    appends = texts.appends
    while waiting:
        start = heappop(waiting)
        for length in append_lengths:
            if (piece := text[start : start + length]) in appends and len(piece) == length:
                end = start + length
                if end not in splits:
                    heappush(waiting, end)
                splits[end] = None if end in splits or splits[start] is None else (appends[piece], start)
    return splits
