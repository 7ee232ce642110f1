"""Revises a verdict on leaders or locks with the other lines of a log, whether its events come from fields or `as`."""

from collections.abc import Callable, Collection, Sequence
from functools import partial
from typing import NamedTuple

from dscheck.traces.events.event import Event, Trace
from dscheck.traces.finding import TraceFinding, TraceOutcome
from dscheck.traces.lifetimes.crashes import crashes_in
from dscheck.traces.lifetimes.killed_processes import killed_processes
from dscheck.traces.lifetimes.node_output import NodeOutput
from dscheck.traces.lifetimes.rivals import has_several_processes, unless_process_survives
from dscheck.traces.lifetimes.silences import unless_leader_was_killed, unless_node_was_paused
from dscheck.traces.lifetimes.subjects import unless_subject_is_unresolved


class ExclusionRun(NamedTuple):
    """A run, and the ways to repeat its check.

    Attributes:
        reported: its events with every report of a crash.
        checked: the events that `check` sees.
        check_instead: checks a trace like `reported` without some crashes, and with others.
    """

    reported: Trace
    checked: Trace
    output: NodeOutput
    check: Callable[[Trace], TraceFinding]
    check_instead: Callable[[Trace, Collection[Event], Sequence[Event]], TraceFinding]


def reviewed_exclusion(
    finding: TraceFinding, run: ExclusionRun, without_crashes: TraceFinding | None = None
) -> TraceFinding:
    """Allow for killed and paused processes.

    Args:
        without_crashes: the result if no crash ends anything, provided that it is known.
    """
    if finding.outcome is TraceOutcome.REJECTED:
        finding = unless_subject_is_unresolved(finding, run.reported, lambda other: run.check_instead(other, (), ()))
        return unless_leader_was_killed(finding, run.checked, run.output, run.check)
    if finding.outcome is not TraceOutcome.ACCEPTED:
        return finding
    if crashes := crashes_in(run.reported):
        check_instead = partial(run.check_instead, run.reported)
        without_crashes = without_crashes or check_instead(crashes, ())
        needs_crashes = without_crashes.outcome is not TraceOutcome.ACCEPTED
        # The `role=follower` of a replacement ends the leadership of its node even without a crash.
        if needs_crashes or has_several_processes(run.reported):
            killed = killed_processes(run.reported, run.output)
            if needs_crashes:
                finding = unless_node_was_paused(finding, run.reported, killed, check_instead)
            finding = unless_process_survives(finding, run.checked, killed, run.check)
    return finding
