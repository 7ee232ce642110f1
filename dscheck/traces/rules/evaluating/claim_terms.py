"""Simple questions about the terms of a claim."""

from collections.abc import Iterable

from dscheck.base.wording import counted
from dscheck.language.rules.terms import (
    ALL_EVENTS,
    Field,
    Term,
    Variable,
)

ORDERING = ("->", "||")  # the operators that depend on the order of events
TIMING = ("since", "elapsed", "remaining")  # those that measure time


def reads_node(terms: Iterable[Term]) -> bool:
    """Return whether some term is the field `node`."""
    return any(isinstance(term, Field) and term.name == "node" for term in terms)


def variables_of(terms: Iterable[Term]) -> list[Variable]:
    """Return the distinct variables among some terms, in their order."""
    return list(dict.fromkeys(term for term in terms if isinstance(term, Variable)))


def counted_events(number: int, variable: Variable) -> str:
    """Return a phrase such as "3 `won` events"."""
    return counted(number, "event" if variable.over == ALL_EVENTS else f"`{variable.over}` event")
