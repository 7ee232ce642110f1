"""A reason to doubt the verdict on a plain trace."""

from typing import NamedTuple

from dscheck.verification.plain.suggestions import Suggestion


class Objection(NamedTuple):
    """A problem, the options that would settle it, and a sentence on what to do if their assumption is false."""

    problem: str
    suggestion: Suggestion | None
    otherwise: str = ""
