"""The assumptions that qualify a verdict.

`Trace.notes` publishes them as strings, so the class extends `str`. The string is only a rendering: code never decides
by its text.
"""

from collections.abc import Iterable
from enum import StrEnum
from typing import Self


class Subject(StrEnum):
    """A part of the events that a check may read, and that an assumption may concern."""

    ROLES = "roles"
    LOCKS = "locks"
    MESSAGES = "messages"  # with logical clocks and versions
    OPERATIONS = "operations"
    STEPS = "steps"  # the actions and variables of a spec
    TIMES = "times"


EVERY_SUBJECT = frozenset(Subject)


class AssumptionKind(StrEnum):
    """What an assumption is about."""

    READING = "reading"  # how a field or value was interpreted
    COMPLETENESS = "completeness"  # that nothing relevant is missing
    IDENTITY = "identity"  # which nodes, messages or files belong together
    CLOCKS = "clocks"
    ORDER = "order"
    SCOPE = "scope"  # what was not checked


class Assumption(str):
    """Something that was taken for granted. As a string, it is the sentence that says so.

    Attributes:
        kind: what it is about.
        subjects: for a note of a trace, the parts of the events that depend on it. Empty for a routine detail.
    """

    __slots__ = ("kind", "subjects")
    kind: AssumptionKind
    subjects: frozenset[Subject]

    def __new__(cls, kind: AssumptionKind, text: str, subjects: Iterable[Subject] = ()) -> Self:
        """Build the assumption from its sentence."""
        assumption = super().__new__(cls, text)
        assumption.kind, assumption.subjects = kind, frozenset(subjects)
        return assumption

    def __reduce__(self) -> tuple[type[Self], tuple[object, ...]]:
        return type(self), (self.kind, str(self), self.subjects)
