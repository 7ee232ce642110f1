"""Lets the caller of a verification learn which lines make a node a leader or a holder.

`dscheck run` aims faults at those nodes. A log may state them by its own fields, by event names, by `as` or by
`--word`, and only the verification knows how it has read each. So it reports what its checks were given:

    with recording_ownership() as changes:
        verify(["run.log"], options)

Nothing here affects a verdict.
"""

from collections.abc import Iterator
from contextlib import AbstractContextManager
from contextvars import ContextVar
from typing import NamedTuple

from dscheck.base.context_variables import assigned
from dscheck.traces.checks.definition import words_of
from dscheck.traces.checks.elections import roles_in, statuses_of_elections
from dscheck.traces.checks.semaphores import with_compared_holds
from dscheck.traces.events.event import Trace
from dscheck.traces.exclusion.sections import lock_steps
from dscheck.traces.options import VerifyOptions

LEADER = "leader"
HOLDER = "holder"


class Office(NamedTuple):
    """What only one node may have at a time: the `role` LEADER of a group, or HOLDER of a lock, with that `name`."""

    role: str
    name: str | None


class OwnershipChange(NamedTuple):
    """A line, by its number, which says that a node has an office, or no longer has it."""

    line: int
    node: str
    office: Office
    is_held: bool


_recording: ContextVar[list[OwnershipChange] | None] = ContextVar("ownership", default=None)


def recording_ownership() -> AbstractContextManager[list[OwnershipChange]]:
    """Yield a list to which the verifications within this context add their changes, in no particular order."""
    return assigned(_recording, [])


def record_ownership(trace: Trace, options: VerifyOptions) -> None:
    """Note the changes in a trace, if anybody records them.

    A log may be read several times, to test a guess. The first reading with leaders counts, and likewise for holders.
    """
    changes = _recording.get()
    if changes is None:
        return
    roles = {change.office.role for change in changes}
    if LEADER not in roles:
        changes += _of_leaders(trace, options)
    if HOLDER not in roles:
        changes += _of_holders(with_compared_holds(trace))


def _of_leaders(trace: Trace, options: VerifyOptions) -> Iterator[OwnershipChange]:
    """Yield the roles of the nodes. If there are none, yield the leaders that they name."""
    words = words_of(trace, options)
    statuses = statuses_of_elections(trace, words)
    leading = roles_in(statuses, words).leading
    has_roles = any(status.role is not None for status in statuses)
    for status in statuses:
        office = Office(LEADER, status.group)
        if status.role is not None:
            yield OwnershipChange(trace.events[status.at].place.line, status.node, office, status.role in leading)
        elif status.reported is not None and not has_roles:
            yield OwnershipChange(trace.events[status.at].place.line, status.reported, office, True)


def _of_holders(trace: Trace) -> Iterator[OwnershipChange]:
    for at in lock_steps(trace).tolist():
        event = trace.events[at]
        yield OwnershipChange(event.place.line, event.node, Office(HOLDER, event.lock), bool(event.holds))
