"""An O(n log n) linearizability test for a key with reads, writes and appends whose values are unique.

The general search tries orders of overlapping operations, and n overlapping appends give n! different values. But a
read spells out their order (as in Kingsbury & Alvaro, *Elle*, 2020), so nothing needs to be searched. Call writes and
appends *updates*, and suppose that there are `write x`, `append a`, `append b` and `append c`:

    read "xa"     shows     write x -> append a
    read "xab"    shows     write x -> append a -> append b
    read "xac"    would refute the history, since only one update can directly follow `append a`

A write, the appends that follow it and the reads of their values form a *chain*, which no other operation can
interrupt. An append that no read contains is a chain of its own, like a write that nobody read. This module builds
the chains, and `zones.Chains` decides whether real time allows some order of them.

The test applies only if each value read can be split into a written value and appended ones in at most one way. With
the appends "a", "b" and "ab", the read "xab" cannot, and the history is left to the general search.

Operations are identified by their index in the history.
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


@record
class _Texts:
    """The operations by their values. The initial value counts as a write.

    So that one algorithm serves both, a list is spelled as a string with one word per element.
    """

    writes: dict[str, int]
    appends: dict[str, int]
    reads: dict[str, list[int]]


@record
class _Prefixes:
    """The prefixes of a text that a write and some appends can build. A prefix is identified by its length.

    Attributes:
        last_update: for each such prefix, the update that completes it.
        before_append: for each one that an append completes, the prefix that it extends.
        ambiguous: those that can be built in several ways. Their entries above mean nothing.
    """

    last_update: dict[int, int]
    before_append: dict[int, int]
    ambiguous: set[int]


# For an update, the value of the key after it: a text and the length of its prefix. Copies would take O(n²) memory.
_ValuesAfter = dict[int, tuple[str, int]]


def unique_appends(part: Partition) -> PartitionResult | None:
    """Decide the history of one key. Return None if this test does not apply."""
    if part.object.name != "kv" or (texts := _texts(part)) is None:
        return None
    chains = Chains(part, METHOD)
    values_after: _ValuesAfter = {}
    for text, prefixes in _texts_read(texts):
        reads = texts.reads[text]
        length = len(text)
        if length not in prefixes.last_update:  # No updates produce this value.
            return chains.refuted(reads[0])
        if length in prefixes.ambiguous:
            return None
        chains.readers[prefixes.last_update[length]] = reads
        if conflicting := _link_updates(chains, values_after, reads[0], text, prefixes):
            return chains.refuted(*conflicting)
    writes = [write for write in texts.writes.values() if write != INITIAL]
    unread_appends = filterfalse(chains.revealed_by.__contains__, texts.appends.values())
    return chains.decide(heads=[*writes, *unread_appends])


def _link_updates(
    chains: Chains, values_after: _ValuesAfter, read: int, text: str, prefixes: _Prefixes
) -> tuple[int, ...]:
    """Add the updates that a read shows to their chain, from the last back to the write, or to one that is known.

    Returns:
        Two reads that contradict each other, or nothing.
    """
    last_update = prefixes.last_update
    before_append = prefixes.before_append
    length = len(text)
    update = last_update[length]
    while update not in values_after:
        values_after[update] = text, length
        chains.revealed_by[update] = read
        if length not in before_append:  # This is the write.
            return ()
        length = before_append[length]
        earlier = last_update[length]
        successor = chains.following.setdefault(earlier, update)
        if successor != update:  # Two appends directly follow one update.
            return chains.revealed_by[successor], read
        update = earlier
    known_text, known_length = values_after[update]
    if known_text[:known_length] != text[:length]:  # One append has extended two different values.
        return chains.revealed_by[update], read
    return ()


def _texts(part: Partition) -> _Texts | None:
    """Index the operations by value. Return None unless all values are strings, or all are lists, and unique."""
    calls = list(map(part.calls.__getitem__, part.kinds.tolist()))
    functions = set(map(itemgetter(0), calls)) - {"read", "write"}
    if functions not in ({"concat"}, {"append"}):  # `concat` extends a string, and `append` a list.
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
        added = (argument,) if function == "append" else argument
        text = spell(added) if spell else added
        updates = writes if function == "write" else appends
        if not text or not isinstance(text, str) or updates.setdefault(text, index) != index:
            return None
    return texts


def _list_speller() -> Callable[[Any], str | None]:
    """Return a function that spells a list by numbering its elements: `[x, y, x]` becomes "0,1,0,"."""
    words: dict[Hashable, str] = {}

    def spell(value: Any) -> str | None:
        if not isinstance(value, tuple):
            return None
        for element in set(value).difference(words):
            words[element] = f"{len(words)},"
        return "".join(map(words.__getitem__, value))

    return spell


def _texts_read(texts: _Texts) -> Iterator[tuple[str, _Prefixes]]:
    """Yield each text that was read, with its prefixes.

    Reads mostly extend each other, as "x", "xa" and "xab" do. Only the longest of such a series is split, and the
    others share its prefixes.
    """
    write_lengths = set(map(len, texts.writes))
    append_lengths = set(map(len, texts.appends))
    ordered = sorted(texts.reads)
    series_start = 0
    for series_end, text in enumerate(ordered, 1):
        if series_end == len(ordered) or not ordered[series_end].startswith(text):
            prefixes = _split(text, texts, write_lengths, append_lengths)
            for member in ordered[series_start:series_end]:
                yield member, prefixes
            series_start = series_end


def _split(text: str, texts: _Texts, write_lengths: set[int], append_lengths: set[int]) -> _Prefixes:
    """Find the writes with which a text begins, and extend them by appends, the shortest prefix first."""
    last_update = {
        length: texts.writes[text[:length]]
        for length in write_lengths
        if length <= len(text) and text[:length] in texts.writes
    }
    before_append: dict[int, int] = {}
    ambiguous: set[int] = set()
    appends = texts.appends
    to_extend = sorted(last_update)  # a heap
    while to_extend:
        start = heappop(to_extend)
        for length in append_lengths:
            piece = text[start : start + length]
            if piece not in appends or len(piece) < length:
                continue
            end = start + length
            if end in last_update:
                ambiguous.add(end)
                continue
            if start in ambiguous:
                ambiguous.add(end)
            last_update[end] = appends[piece]
            before_append[end] = start
            heappush(to_extend, end)
    return _Prefixes(last_update, before_append, ambiguous)
