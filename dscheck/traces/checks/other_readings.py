"""Withholds a verdict that depends on a guess, such as which lines belong to one node or to one run.

If a log gives evidence for another reading, the check is repeated on that. The verdict stands unless it changes.
"""

from collections.abc import Callable, Iterable
from typing import NamedTuple

from dscheck.traces.account import Cause, Doubt
from dscheck.traces.finding import Omission, TraceFinding, TraceOutcome, unconfirmed, warned
from dscheck.traces.finding_kinds import FindingKind


class OtherReading(NamedTuple):
    """Another way to read a log.

    Attributes:
        doubt: the evidence for it, and how the user can state which reading is right.
        check: repeats the check on it.
        may_acquit: a rejection stands only if this reading is rejected too.
        must_decide: an acceptance does not stand if this reading is unknown, unless nothing could have failed in it.
        only_warns: healthy logs often give the same evidence, so an acceptance stands with a warning.
    """

    doubt: Doubt
    check: Callable[[], TraceFinding]
    may_acquit: bool = False
    must_decide: bool = False
    only_warns: bool = False


def unless_readings_differ(finding: TraceFinding, kind: str, readings: Iterable[OtherReading]) -> TraceFinding:
    """Return a finding, or an unknown one of this `kind` that explains the violation in one of the readings."""
    if finding.outcome is TraceOutcome.ACCEPTED:
        for reading in readings:
            other = reading.check()
            is_undecided = other.outcome is TraceOutcome.UNKNOWN and other.cause is not Cause.VACUOUS
            if other.outcome is TraceOutcome.REJECTED or (is_undecided and reading.must_decide):
                doubt = reading.doubt
                if not reading.only_warns:
                    return unconfirmed(other, kind, doubt)
                reason = f"{doubt.problem} The result depends on that."
                finding = warned(finding, Omission(FindingKind.OTHER_READING, reason, doubt.remedy, place=doubt.place))
    elif finding.outcome is TraceOutcome.REJECTED:
        for reading in readings:
            if reading.may_acquit and reading.check().outcome is not TraceOutcome.REJECTED:
                return unconfirmed(finding, kind, reading.doubt)
    return finding
