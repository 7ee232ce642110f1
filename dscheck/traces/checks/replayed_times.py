"""Withholds the findings that rest on the times at which Go has replayed a cached test. See `logs.go_tests.cache`."""

from typing import NamedTuple

from dscheck.traces.account import Cause, Subject
from dscheck.traces.causality.known_order import is_declared_total
from dscheck.traces.causality.whole_seconds import without_fraction
from dscheck.traces.checks import CONFORMANCE, clock_bounds, could_precede, mutual_exclusion, single_leader, subjects_of
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.header_fields import header_value
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import packed
from dscheck.traces.finding import TraceFinding, TraceOutcome, unknown
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.logs.go_tests.cache import REPLAYED, GoCache, noticed_cache

_OF_EXCLUSION = (mutual_exclusion.CHECK, single_leader.CHECK)


class TimeUse(NamedTuple):
    """What a finding needs of time.

    Attributes:
        events: marks the events whose times or order it reads.
        measures: it reads durations or dates.
        orders_packages: it orders an event of a replay against one outside that replay.
        is_proved_by_core: if it is a rejection, no event outside its core matters.
        reads_ends: it reads the times of the first and the last line, which need not be events.
        follows_lines: it takes the lines of a node to be in order, whatever their times are.
    """

    events: Marks
    measures: bool
    orders_packages: bool
    is_proved_by_core: bool
    reads_ends: bool = False
    follows_lines: bool = True


def unless_replayed(finding: TraceFinding, trace: Trace, cache: GoCache, use: TimeUse) -> TraceFinding:
    """Make a finding unknown if the current reading lacks the real times that it needs."""
    replays = cache.of_events(trace)
    of_files = cache.of_files(trace).values()
    is_concerned = bool(of_files) if use.reads_ends else replays[use.events].any()
    if not is_concerned or finding.cause is Cause.UNFINISHED:
        return finding
    is_rejected = finding.outcome is TraceOutcome.REJECTED
    # The lines of a replay are so close together that any skew hides their order.
    is_blurred = bool(trace.header.skew) and finding.cause is Cause.ORDER
    measures = use.measures or is_blurred
    orders_packages = use.orders_packages
    rests_on_core = is_rejected and use.is_proved_by_core and not use.reads_ends
    if rests_on_core:
        cited = {cache.at(witness.place) for witness in finding.core}
        measures &= cited != {None}
        orders_packages &= len(cited) != 1
    if not (measures or orders_packages):
        return finding
    if not cache.omits_times or any(one.keeps_times for one in of_files):
        return _withheld(finding)
    # A built-in check may accept undated events with only a note, or order them by their lines.
    lacks_times = (use.events & (replays > 0) & ~packed(trace.events).marks("time")).any()
    if lacks_times and (orders_packages or not is_rejected):
        return _withheld(finding)
    doubted = _overrated_lines(trace, cache, use.events)
    if rests_on_core:
        doubted &= {(witness.place.file, witness.place.line) for witness in finding.core}
    if doubted:
        return _withheld(finding)
    if orders_packages and use.follows_lines and _lines_mislead(trace, replays, use.events):
        return _withheld(finding)
    return finding


def logged_times_suffice(trace: Trace, cache: GoCache) -> bool:
    """Return whether the times of a second reading order all events as their lines do, and have a known precision."""
    events = packed(trace.events)
    if not events.marks("time").all() or len({base.scale for base in trace.time_bases.values()}) > 1:
        return False
    by_line = np.lexsort((events.lines(), events.files()[1]))
    ascends = (np.diff(events.numbers("time")[by_line]) > 0).all()
    return bool(ascends) and not _overrated_lines(trace, cache, events.marks("time"))


def _overrated_lines(trace: Trace, cache: GoCache, chosen: Marks) -> set[tuple[str, int]]:
    """Return the file and line of replayed events in whole seconds, as of Go's `log`, at nodes with finer times too.

    Even a single such line is in doubt here, since a fresh run would give it the precise time of its record.
    """
    doubted = chosen & without_fraction(trace) & (cache.of_events(trace) > 0)
    return {(place.file, place.line) for place in packed(trace.events).places_at(np.flatnonzero(doubted))}


def _withheld(finding: TraceFinding) -> TraceFinding:
    return unknown(finding.check, FindingKind.CACHED_TEST, REPLAYED, evidence=finding.evidence)


def _lines_mislead(trace: Trace, replays: Numbers, chosen: Marks) -> bool:
    """Return whether lines may order two packages where their times do not: at a tie, or within one node."""
    events = packed(trace.events)
    order = np.flatnonzero(chosen & events.marks("time"))
    times = events.numbers("time")
    if is_shared(times[order], replays[order]):
        return True
    nodes = np.zeros(len(events), np.int64) if is_declared_total(trace) else events.nodes()[1]
    order = order[np.argsort(nodes[order], kind="stable")]
    changes_package = (np.diff(nodes[order]) == 0) & (np.diff(replays[order]) != 0)
    return bool((changes_package & (np.diff(times[order]) < 0)).any())


def is_shared(keys: Numbers, replays: Numbers) -> bool:
    """Return whether some key occurs both within a replay and outside it."""
    order = np.argsort(keys)
    return bool(((np.diff(keys[order]) == 0) & (np.diff(replays[order]) != 0)).any())


def unless_check_is_replayed(finding: TraceFinding, trace: Trace, *, durations: bool) -> TraceFinding:
    """Apply `unless_replayed` to a built-in check or conformance. `durations` is the option of conformance."""
    cache = noticed_cache()
    if cache is None:
        return finding
    chosen, objects = _compared_events(finding, trace)
    use = TimeUse(
        chosen,
        measures=durations or _has_time_bounds(finding.check, trace),
        orders_packages=_orders_by_time(finding, trace) and is_shared(objects[chosen], cache.of_events(trace)[chosen]),
        is_proved_by_core=finding.check in _OF_EXCLUSION,
    )
    return unless_replayed(finding, trace, cache, use)


def _compared_events(finding: TraceFinding, trace: Trace) -> tuple[Marks, Numbers]:
    """Mark the events that a check reads, and number them so that it compares only those with equal numbers."""
    events = packed(trace.events)
    together = np.zeros(len(events), np.int64)
    if finding.check == mutual_exclusion.CHECK:
        return events.marks("holds"), events.row_codes(lambda row: row.lock)
    if finding.check == single_leader.CHECK:
        return events.marks("role"), together
    if finding.check != CONFORMANCE and Subject.OPERATIONS in subjects_of(finding.check):
        return events.of_kinds(OPERATION_KINDS), together
    return np.ones(len(events), bool), together


def _has_time_bounds(check: str, trace: Trace) -> bool:
    """Return whether an option, a mapping or a header gives a check a lease, a delay or a drift."""
    header = trace.header
    has_lease = header_value(header, "lease") is not None
    has_delays = bool(header.delay_min) or header.delay_max is not None
    if check in (clock_bounds.CHECK, could_precede.CHECK):
        return has_lease or has_delays or header.drift_ppm is not None
    return has_lease and check in _OF_EXCLUSION


def _orders_by_time(finding: TraceFinding, trace: Trace) -> bool:
    """Return whether a finding may rest on real-time order. Terms, messages and logical clocks need none."""
    if finding.check == single_leader.CHECK:
        return bool(finding.data.get("by_timestamps")) or not packed(trace.events).marks("term").any()
    if finding.check == clock_bounds.CHECK:
        return finding.outcome is not TraceOutcome.ACCEPTED
    is_of_history = Subject.OPERATIONS in subjects_of(finding.check)
    always_orders = finding.check in (mutual_exclusion.CHECK, could_precede.CHECK, CONFORMANCE)
    return always_orders or is_of_history or bool(finding.data.get("by_timestamps"))
