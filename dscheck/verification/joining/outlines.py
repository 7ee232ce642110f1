"""What is kept of a run after its events are freed, so that it can be compared with the other runs.

Two files that were taken for separate runs may still share a lock, a key or a term, and overlap in time.
"""

import re
from collections.abc import Hashable, Iterator, Mapping, Sequence
from itertools import compress

from dscheck.base.record import record
from dscheck.traces.causality.versions.records import VERSION_FIELDS
from dscheck.traces.events.arrays import Marks, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.header_fields import is_plain
from dscheck.traces.events.history import OPERATION_KINDS, operation_names
from dscheck.traces.events.node_names import NameScope
from dscheck.traces.events.packed_events import PackedEvents, column_of, kinds_of, marks_of, nodes_in, packed
from dscheck.traces.events.recorded_values import frozen
from dscheck.traces.exclusion.sections import lock_steps
from dscheck.traces.histories.models.locks import ACQUIRE
from dscheck.traces.histories.models.transactions import has_micro_operations, steps_in
from dscheck.traces.logs.syntax.fields import typed
from dscheck.traces.logs.syntax.service_logs.key_values import pairs_in, unescaped
from dscheck.traces.logs.syntax.times.time_bases import time_bases_of, time_range
from dscheck.traces.logs.syntax.times.timestamps import SECONDS

Shared = tuple[str, Hashable]  # `lock`, `key` or `term`, and its name or number
UNNAMED_OBJECT: Shared = ("key", None)
NO_TERM: Shared = ("term", None)
_MAY_END_EARLY = re.compile(r"[,;)\]}]")


@record
class RunOutline:
    """What is kept of a checked trace, in order to compare it with others after its events are freed.

    Attributes:
        subjects: its locks, keys and terms.
        held: the locks that are still held at its end.
        times: its first and last timestamp in nanoseconds; None unless all events have one, on one scale.
        period: the nanoseconds after which its timestamps repeat; 0 if they never do.
        is_dated: its timestamps are dates or Unix times, and not counted from the start of the run.
        is_whole: it is a plain trace of several nodes, as a test or a simulation writes one for each run.
        scope: where the names of its nodes are unique.
    """

    nodes: frozenset[str]
    subjects: frozenset[Shared]
    held: frozenset[Shared]
    times: tuple[int, int] | None
    scale: str
    period: int
    is_dated: bool
    has_header: bool
    is_whole: bool = False
    scope: NameScope = NameScope.RUN


@record
class SeparateRun:
    """A run that was checked alone although the user did not ask for that.

    Attributes:
        position: the index of its result.
        sources: its files, or its trace if they cannot be read again.
        outline: None if no other file can continue it.
    """

    position: int
    sources: tuple[str | Trace, ...]
    outline: RunOutline | None


Log = Sequence[SeparateRun]  # the executions of one input


def outline_of(trace: Trace, words: Mapping[str, str], scope: NameScope = NameScope.RUN) -> RunOutline | None:
    """Return the outline of a trace, or None if no other file can continue it. Jepsen writes whole histories."""
    if trace.format.startswith("jepsen"):
        return None
    events = packed(trace.events)
    is_versioned = marks_of(events, "key") & np.any([marks_of(events, name) for name in VERSION_FIELDS], axis=0)
    is_operation = kinds_of(events, OPERATION_KINDS)
    keys = set(_distinct(events, "key", is_operation | is_versioned))
    if has_micro_operations(events, by_results=True):
        keys.update(key for value in _distinct(events, "value", is_operation) for _, key, _ in steps_in(value))
    # A text log has the number 1 where JSON has "1".
    subjects: set[Shared] = {("key", frozen(typed("key", _bare(key))) if isinstance(key, str) else key) for key in keys}
    if not ACQUIRE.isdisjoint(map(str.lower, operation_names(events, words))):  # The keys may name locks.
        subjects.update(("lock", _bare(str(key))) for key in keys if key is not None)
    if (roles := marks_of(events, "role")).any():  # A role without a term belongs to that of an earlier event.
        subjects.update(
            ("term", term) for term in compress(column_of(events, "term"), roles | marks_of(events, "term"))
        )
    if trace.claims:
        subjects.add(NO_TERM)
    holds: dict[tuple[str | None, str], bool | None] = {}
    if marks_of(events, "holds").any():
        uses = map(events.__getitem__, lock_steps(trace).tolist())
        holds = {(event.lock, event.node): event.holds for event in uses}
        subjects.update(("lock", lock and _bare(lock)) for lock, _ in holds)
    bases = time_bases_of(trace).values()
    scales = {base.scale for base in bases}
    times = time_range(trace) if len(scales) == 1 and marks_of(events, "time").all() else None
    if times is not None:  # A service may run for long without an event.
        extent = [*times, *(time for time, scale in trace.edges.times if scale in scales)]
        times = (min(extent), max(extent))
    return RunOutline(
        frozenset(nodes_in(events)),
        frozenset(subjects),
        frozenset(("lock", lock and _bare(lock)) for (lock, _), is_held in holds.items() if is_held),
        times,
        min(scales, default=""),
        max((base.period for base in bases), default=0),
        is_dated=bool(scales - {"", SECONDS}),
        has_header=trace.has_header,
        is_whole=is_plain(trace.header) and len(nodes_in(events)) > 1,
        scope=scope,
    )


def _distinct(events: PackedEvents, field: str, chosen: Marks) -> Iterator[Hashable]:
    """Yield each `key` or `value` of the chosen events."""
    return (frozen(events.decoded(code)) for code in np.unique(events.codes(field)[chosen]).tolist())


def _bare(name: str) -> str:
    """Return a name as a text log without quotes would give it, however often it was escaped."""
    if "\\" in name:
        name = unescaped(re.sub(r"\\+", r"\\", name))
    if _MAY_END_EARLY.search(name) and " " not in name and not name.startswith(("'", '"')):
        name = next(pairs_in(f"lock={name}"))[1] or name
    name = name.rstrip(".,;:")
    return str(typed("lock", name.lower() if name in ("True", "False") else name))
