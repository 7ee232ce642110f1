"""Notices that `{node} ...` has captured the first word of a line, which is its timestamp.

    12:00:01 db INFO accepts token 34        '{node} ... accepts token {token}=fenced'
    12:00:02 db INFO accepts token 33        Each line would be of another resource, so the stale token would pass.

Likewise, a leader that repeats itself would be two, and with a date all nodes would be one.
"""

from collections.abc import Sequence

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.events.stated_meanings import DECIDE, OFFSET
from dscheck.traces.finding import TraceFinding, TraceOutcome
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.guesses import GuessTopic, settle_doubt

_DATE = r"\d{4}[-/]\d\d[-/]\d\d"
_TIME = r"\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?"
# A name may only begin like one, as the file `2026-03-14-db.log` and the address `02:42:10:11:00:02` do.
_TIMESTAMP = lazy_pattern(rf"\[?(?:{_DATE}(?:[T_-]{_TIME})?|{_TIME})\]?")


def unless_node_is_time(finding: TraceFinding, nodes: Sequence[str]) -> TraceFinding:
    """Withhold a verdict that depends on the nodes, if one of the captured names is a date or a time."""
    timestamp = next(filter(_TIMESTAMP.fullmatch, nodes), None)
    has_two_values = finding.check == DECIDE.check and finding.outcome is TraceOutcome.REJECTED
    if timestamp is None or has_two_values or finding.check == OFFSET.check:
        return finding
    problem = f"`{{node}}` has captured `{timestamp}`, which is a date or a time."
    remedy = "Begin the template with a `{_}` for each word before the node, as in `{_} {_} {node} ...`."
    return settle_doubt(finding, GuessTopic.NODE, FindingKind.GUESSED_NODE, Doubt(Cause.SETUP, problem, remedy))
