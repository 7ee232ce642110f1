"""Turns the spans that are critical sections into the intervals for which a node holds a lock.

The terms are those of `states`. One hold can be spread over several spans of a *use*, a node and a lock:

    hold lock 1 to 9, with a child `write` 2 to 3          one *family*, held from 1 to 9
    acquire lock 1 to 2, hold lock 3 to 5                  held from 2 to 5
    acquire lock 1 to 2, write 3 to 4, hold lock 6 to 7    held from 2 to 7

In the last two traces, nothing ever releases the lock. Their acquire is an *entry*: the section after it gives its end.
`parents` always maps the key of a span to that of its parent.
"""

from bisect import bisect_left
from collections import Counter
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import pairwise

from dscheck.traces.logs.readers.spans.attributes import end_of
from dscheck.traces.logs.readers.spans.names import HOLDS, Mention, Moment, only_holds, time_of, use_of


def begun_at_entries(
    sections: Sequence[Mention], entries: Sequence[Mention], parents: Mapping[str, str]
) -> tuple[list[Mention], list[Mention]]:
    """Let each section begin at the entry before it.

    In the order of time, an entry takes the first section of its use that has not ended. A family takes only one entry,
    apart from nested ones, which acquire a lock that is held already.

    Returns:
        The sections, and the entries that have found none. Those acquire their lock for good.
    """
    by_use: dict[tuple[str, str], list[Mention]] = {}
    for section in sorted(sections, key=lambda section: (end_of(section.span), section.span.start)):
        by_use.setdefault(use_of(section), []).append(section)
    # A section is identified by its `last` moment, which stays when its beginning moves.
    roots = {one.last: family[0].last for family in families_of(sections, parents) for one in family}
    nested = _nested(entries, sections, parents)
    entered_roots = set[Moment]()  # of the families that have their entry
    closing = set[Moment]()  # the first section to end after each entry
    ended_count = Counter[tuple[str, str]]()  # by use
    unmatched = []
    for entry in sorted(entries, key=lambda entry: time_of(entry.span, entry.last)):
        if entry.first != entry.last and entry.span.end is None:  # The call has not returned.
            continue
        use = use_of(entry)
        of_use = by_use.get(use, [])
        time = time_of(entry.span, entry.last)
        is_nested = entry.first in nested
        at = bisect_left(of_use, True, key=lambda section: end_of(section.span) >= time)
        if not is_nested:
            at = max(at, ended_count[use])
            # A section that ends at this time is an earlier one, unless it began with this acquire.
            starts = time, time_of(entry.span, entry.first)
            while at < len(of_use) and of_use[at].span.end == time:
                if roots[of_use[at].last] not in entered_roots and of_use[at].span.start in starts:
                    break
                at += 1
            ended_count[use] = at
        if at == len(of_use) or (not is_nested and roots[of_use[at].last] in entered_roots):
            unmatched.append(entry)
            continue
        section = of_use[at]
        if not is_nested:
            entered_roots.add(roots[section.last])
            closing.add(section.last)
        if time < section.span.start:
            closing.add(section.last)
            of_use[at] = section._replace(first=entry.last, span=replace(section.span, start=time))
    return [section for of_use in by_use.values() for section in _until_held(of_use, closing)], unmatched


def _until_held(sections: Sequence[Mention], closing: Container[Moment]) -> Iterator[Mention]:
    """Continue an acquire through spans such as `write` to a `hold lock`, unless another acquire comes first.

    Args:
        sections: those of one use, in the order of their ends.
        closing: the first section after each acquire.
    """
    starts = [at for at, section in enumerate(sections) if at == 0 or section.last in closing]
    for start, stop in pairwise((*starts, len(sections))):
        run = sections[start:stop]
        # The first span whose name best says that it holds the lock: `hold lock`, then `hold seat`, then any.
        _, _, at = min((not only_holds(one), one.words.isdisjoint(HOLDS), at) for at, one in enumerate(run))
        if run[0].last in closing and at and end_of(run[0].span) < run[at].span.start:
            first = min(run[:at], key=lambda section: section.span.start)
            yield run[at]._replace(first=first.first, span=replace(run[at].span, start=first.span.start))
            run = run[at + 1 :]
        yield from run


def is_own_section(record: Mention, changes: Sequence[tuple[int, bool]]) -> bool:
    """Whether a span is a critical section, given the sorted acquires and releases of its node and lock.

    If there are any, it must say that it holds the lock, and lie wholly outside the periods that they enclose.
    """
    if not changes:
        return True
    at = bisect_left(changes, (record.span.start, False))
    follows_acquire = at > 0 and changes[at - 1][1]
    meets_next = at < len(changes) and (changes[at][0] <= time_of(record.span, record.last) or not changes[at][1])
    return not (follows_acquire or meets_next or record.words.isdisjoint(HOLDS))


def ancestors_of(key: str, parents: Mapping[str, str]) -> Iterator[str]:
    """Yield the keys of a span's ancestors, the nearest first. A cycle of parents ends the walk."""
    seen = {key}
    while (key := parents.get(key, key)) not in seen:
        seen.add(key)
        yield key


def _outermost(
    records: Iterable[Mention], candidates: Iterable[Mention], parents: Mapping[str, str]
) -> dict[tuple[str, str, str], Mention]:
    """Map the span, node and lock of each record to its outermost ancestor among the candidates of that node and lock.

    One depth-first search serves all records, since a context that is passed on for ever makes one deep chain.
    """
    wanted: dict[str, set[tuple[str, str]]] = {}
    offered: dict[str, dict[tuple[str, str], Mention]] = {}
    children: dict[str, list[str]] = {}
    for record in records:
        wanted.setdefault(record.span.key, set()).add(use_of(record))
    for record in candidates:
        offered.setdefault(record.span.key, {})[use_of(record)] = record
    for key, parent in parents.items():
        children.setdefault(parent, []).append(key)
    found: dict[tuple[str, str, str], Mention] = {}
    above: dict[tuple[str, str], Mention] = {}  # in order of depth
    stack = [(key, 0) for key in children if key not in parents]  # each with the size of `above` at its parent
    while stack:
        key, size = stack.pop()
        while len(above) > size:
            above.popitem()
        found |= {(key, *use): above[use] for use in wanted.pop(key, ()) if use in above}
        above |= {use: record for use, record in offered.get(key, {}).items() if use not in above}
        stack += [(child, len(above)) for child in children.get(key, ())]
    for key, uses in wanted.items():  # No root leads to a cycle of parents.
        for ancestor in ancestors_of(key, parents):
            found |= {(key, *use): record for use, record in offered.get(ancestor, {}).items() if use in uses}
    return found


def _nested(entries: Sequence[Mention], sections: Sequence[Mention], parents: Mapping[str, str]) -> set[Moment]:
    """Return the acquires that are events of a section, or descend from a section or an acquire of their lock."""
    outer = _outermost(entries, (one for one in (*sections, *entries) if one.first != one.last), parents)
    own = {(one.first[0], *use_of(one)) for one in sections}
    return {
        entry.first
        for entry in entries
        if (entry.first[0], *use_of(entry)) in own or (entry.span.key, *use_of(entry)) in outer
    }


def families_of(records: Sequence[Mention], parents: Mapping[str, str]) -> Iterable[list[Mention]]:
    """Group the spans by their outermost ancestor of the same node and lock, which comes first in its group."""
    roots = _outermost(records, records, parents)
    families: dict[Moment, list[Mention]] = {}
    for record in records:
        root = roots.get((record.span.key, *use_of(record)), record)
        family = families.setdefault(root.first, [root])
        if root is not record:
            family.append(record)
    return families.values()


def overlapping(records: Sequence[Mention]) -> Iterator[tuple[Mention, Mention]]:
    """Yield the spans that start and end each set of overlapping spans. One without an end covers all later ones."""
    first, *others = sorted(records, key=lambda record: record.span.start)
    last = first
    for record in others:
        if last.span.end is None:
            break
        if record.span.start > last.span.end:
            yield first, last
            first = last = record
        elif end_of(record.span) > end_of(last.span) or record.span.start == last.span.end:
            last = record
    yield first, last
