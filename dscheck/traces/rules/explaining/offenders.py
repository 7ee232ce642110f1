"""Lists the events that violate a rule, grouped by the fields that relate them to other events."""

from collections.abc import Sequence
from typing import Any

from dscheck.language.rules.terms import TIMESTAMP, Field, Quantified, Term, Variable, conjuncts, join_of
from dscheck.traces.events.arrays import Numbers
from dscheck.traces.events.packed_events import packed
from dscheck.traces.rules.evaluating.columns import Log


def grouped(log: Log, terms: Sequence[Term], variable: Variable, positions: Numbers) -> list[dict[str, Any]]:
    """Return a JSON object for each group of events, in the order of their first ones.

    Without a join, the events are grouped by all their fields that the terms read. Without those, each is a group.
    """
    fields = _own(_joined_fields(terms), variable) or _own(terms, variable)
    names = [field.name for field in fields]
    columns = [log.field_codes(field)[positions].tolist() for field in fields]
    places = packed(log.trace.events).places_at(log.index[positions])
    groups: dict[tuple[int, ...], list[str]] = {}
    for key, place in zip(zip(*columns or [positions.tolist()], strict=True), places, strict=True):
        groups.setdefault(key, []).append(str(place))
    texts = log.values.texts
    return [
        {
            "event": variable.over,
            "fields": {name: texts[key[at]] for at, name in enumerate(names)},
            "count": len(own),
            "places": own,
        }
        for key, own in groups.items()
    ]


def _joined_fields(terms: Sequence[Term]) -> list[Field]:
    quantifiers = (term for term in terms if isinstance(term, Quantified))
    joins = (join_of(part, term.variable) for term in quantifiers for part in conjuncts(term.condition))
    return [join.outer for join in joins if join]


def _own(terms: Sequence[Term], variable: Variable) -> list[Field]:
    fields = {term.name: term for term in terms if isinstance(term, Field) and term.variable == variable}
    return [field for name, field in fields.items() if name != TIMESTAMP]
