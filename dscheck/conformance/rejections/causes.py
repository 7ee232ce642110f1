"""Finds the lines that last set the variables of a failed condition, which the core of a rejection cites."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from dscheck.conformance.constraints import RecordedStep
from dscheck.conformance.explaining.enabling_steps import Condition
from dscheck.conformance.explaining.spec_text import short_name
from dscheck.conformance.search import ConformanceSearch, Explanation
from dscheck.model_checking.semantics.explaining.data_flow import slots_read

_CITED_ROLES = ("variable", "shared", "timer", "up")
_MAX_VARIABLES = 2  # in the role of one line


class Change(NamedTuple):
    """The last recorded step that changed a variable.

    Attributes:
        matched: the search state after it.
        is_last: no hidden step changed the variable later.
        is_emptied: it became `none` or an empty collection.
    """

    variable: str
    step: RecordedStep
    matched: Explanation
    is_last: bool
    is_emptied: bool


def slots_of(conditions: Iterable[Condition]) -> set[int]:
    """Return the slots that some conditions read."""
    return {slot for condition in conditions for slot in slots_read(*condition)}


def last_changes(search: ConformanceSearch, slots: Iterable[int], end: Explanation) -> list[Change]:
    """Return the last recorded change of each of the spec's variables among some slots, up to a search state."""
    variables = search.moves.matcher.layout.slots
    cited = (slot for slot in sorted(slots) if variables[slot][0].role in _CITED_ROLES)
    return list(filter(None, (last_change(search, slot, end) for slot in cited)))


def last_change(search: ConformanceSearch, slot: int, end: Explanation) -> Change | None:
    """Return the last recorded change of a slot up to a search state, if there is one."""
    is_last = True
    while (before := end.before) is not None:
        if before.state[slot] != end.state[slot]:
            if step := search.step_order.between(before.read, end.read) or end.anticipated:
                name = short_name(search.moves.matcher.layout.slots[slot][0])
                return Change(name, step, end, is_last, end.state[slot] in (None, (), frozenset()))
            is_last = False
        end = before
    return None


def roles_of(changes: Iterable[Change]) -> Iterator[tuple[int, str]]:
    """Yield the index of each event that made some of the changes, with a role such as "sets `granted`"."""
    by_event = defaultdict(list)
    for change in changes:
        by_event[change.step.index].append(change)
    for index, own in by_event.items():
        lasting = [change for change in own if change.is_last]
        names = list(dict.fromkeys(f"`{change.variable}`" for change in lasting or own))
        verb = "clears" if all(change.is_emptied for change in lasting or own) else "sets"
        role = f"{verb} {', '.join(names[:_MAX_VARIABLES])}"
        if own[0].matched.anticipated:
            role += ", if logged late"
        elif not lasting:
            role += " before an unlogged step"
        yield index, role
