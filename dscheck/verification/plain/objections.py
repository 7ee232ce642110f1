"""A reason to doubt the verdict on a plain trace."""

from typing import NamedTuple

from dscheck.traces.finding_kinds import FindingKind
from dscheck.verification.plain.suggestions import Suggestion


class Objection(NamedTuple):
    """A problem, the options that would settle it, and a sentence on what to do if their assumption is false."""

    problem: str
    suggestion: Suggestion | None
    otherwise: str = ""
    kind: FindingKind = FindingKind.UNCLEAR_READING
