"""Decides which containers and files without events could hide some: only the replicas of those that have events."""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from dscheck.traces.account import Cause, as_doubt
from dscheck.traces.events.event import Event, Place, QuietSource, Trace
from dscheck.traces.events.packed_events import packed
from dscheck.traces.formats.file_names import service_of_file
from dscheck.traces.formats.service_logs.log_lines import FILE, LOGGER, TEXT
from dscheck.traces.reading.detection.log_fields import layout_of, message_text
from dscheck.traces.reading.node_logs import NodeLogs
from dscheck.traces.reading.signals import START_UP
from dscheck.traces.reading.skipped_lines import SkippedLines
from dscheck.traces.services import service_of

ONLY_START_UP = frozenset({"@start-up"})  # the layout of a log that has no other lines
OF_KNOWN_SYSTEM = frozenset({"@system"})  # that of a log with a named mapping, which doubts the events it does not know


def logger_layout(records: Iterable[Mapping[str, Any]]) -> frozenset[str]:
    """Return `FileOrigins.layout`. A server may announce its start before the application has configured the logger."""
    routine = [record for record in records if not START_UP.search(message_text(record))]
    if not routine:
        return ONLY_START_UP
    return layout_of(routine) if have_structure(routine) else frozenset()


def have_structure(records: Iterable[Mapping[str, Any]]) -> bool:
    """Return whether some line has a timestamp or a key."""
    return any(record.keys() - {FILE, LOGGER, TEXT} for record in records)


def unrelated_containers(skipped: SkippedLines, logs: NodeLogs, events: Sequence[Event]) -> set[str]:
    """Return the containers of a file that belong to no service with events."""
    with_role = _nodes_with_roles(events)
    if _hide_replicas([service_of(name) for name, nodes in logs.containers.items() if nodes & with_role]):
        return set()
    services = set(map(service_of, logs.containers))
    return {name for name in skipped.containers() if service_of(name) not in services}


def _nodes_with_roles(events: Sequence[Event]) -> set[str]:
    return {row.node for row in packed(events).rows() if row.role is not None}


def _hide_replicas(services: Sequence[str]) -> bool:
    """Whether a member of an election has a name of its own, such as `primary`, so that any other may be one too."""
    return len(services) > 1 and 1 in Counter(services).values()


def settle_prose(
    skipped: SkippedLines, file: str, quiet: Iterable[QuietSource], unrelated: Collection[str]
) -> tuple[QuietSource, ...]:
    """Doubt the prose of a file, except that of unrelated containers. Return the quiet sources, which keep that."""
    prose = skipped.prose or {}
    sources = []
    for source in quiet:
        container = "" if source.name == file else source.name
        if container in prose and (container in unrelated or not container):
            line, problem = prose.pop(container)[0]
            sources.append(replace(source, doubt=(Place(file, line), problem)))
        else:
            sources.append(source)
    for line, problem in sorted(entry for entries in prose.values() for entry in entries):
        skipped.doubt(line, problem)
    return tuple(sources)


def with_quiet_sources_settled(
    traces: Sequence[Trace], files: Sequence[str], doubts: SkippedLines, *, rotated: bool
) -> list[Trace]:
    """Withdraw the doubt about each file of a run that has no events, and doubt the prose of quiet replicas.

    A replica must still come from a logger whose events are understood. Nothing may have happened since a rotation, and
    a node may never have taken the lock.
    """
    active = [trace for trace in traces if len(trace.events)]
    services = {log.service for trace in active for log in trace.node_logs.values()}
    services.update(service_of_file(_file_of(trace), files) for trace in active)
    members = [service_of_file(_file_of(trace), files) for trace in active if _nodes_with_roles(trace.events)]
    may_be_any = _hide_replicas(members) or not all(trace.node_logs for trace in active)
    understood = {trace.edges.layout for trace in active} - {frozenset()}
    understood.add(ONLY_START_UP)
    settled = []
    for trace in traces:
        for source in trace.quiet_sources:
            if source.doubt and (may_be_any or source.service in services):
                doubts.doubt_at(*source.doubt)
        is_replica = may_be_any or service_of_file(_file_of(trace), files) in services
        is_understood = rotated or trace.edges.layout in understood
        if len(trace.events) or not active or not trace.quiet_sources or (is_replica and not is_understood):
            settled.append(trace)
        else:
            unparsed = tuple(doubt for doubt in trace.unparsed if as_doubt(doubt).cause is not Cause.VACUOUS)
            claims = trace.claims if is_replica else ()
            settled.append(replace(trace, unparsed=unparsed, claims=claims, is_guessed=trace.is_guessed and is_replica))
    return settled


def _file_of(trace: Trace) -> str:
    return trace.files[0] if trace.files else trace.name
