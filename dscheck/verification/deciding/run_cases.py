"""What a review of a whole run may consult, and the rows of `reviews.OF_A_RUN` that need no rule file."""

import re
from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from dscheck.traces.events.event import Trace
from dscheck.traces.finding import OTHER_DESIGN, TraceFinding, TraceOutcome, is_of_rule
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceResult

if TYPE_CHECKING:
    from dscheck.verification.binding.rule_runs import RuleRun
    from dscheck.verification.deciding.declared_runs import Declarations

_OTHER_DESIGN = (
    "The run differs from this design, which is a bug or another design. To check only what the service promises, "
    "`dscheck examples NAME` copies lock_rules, election_rules, replication_rules or ledger_rules."
)


class RunCase(NamedTuple):
    """A run, and the rule file with which it was read.

    Attributes:
        trace: the events as they were read.
        declarations: None unless the rule file has an `as`.
        file: the first file of the run.
        decide_by_timestamps: decides and reviews the run again, without a declared order of its lines.
    """

    trace: Trace
    rules: RuleRun | None
    declarations: Declarations | None
    file: str
    options: VerifyOptions
    decide_by_timestamps: Callable[[], TraceResult]


def counterpart(finding: TraceFinding, other: TraceResult) -> TraceFinding:
    """Return the finding of the same check or rule under another reading. A rule may be called like a check."""
    same = (one for one in other.findings if one.check == finding.check)
    skipped = TraceFinding(finding.check, TraceOutcome.NOT_ASKED, "")
    return max(same, key=lambda one: is_of_rule(one) == is_of_rule(finding), default=skipped)


def with_other_designs(result: TraceResult, _: RunCase) -> TraceResult:
    """Point to the rule files if the only violation is a step that a spec for programs refuses."""
    rejections = [one for one in result.findings if one.outcome is TraceOutcome.REJECTED]
    if not rejections or not all(one.data.get(OTHER_DESIGN) for one in rejections):
        return result
    return replace(result, notes=(_OTHER_DESIGN, *result.notes))


def formats_of(trace: TraceResult) -> list[str]:
    """Return the formats of the files of a run."""
    return re.split(", | and ", trace.format)
