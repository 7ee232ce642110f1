"""Decides whether a quiet source, a file or container without events, prevents an acceptance.

Beside `db-1` and `db-2`, a quiet `db-3` is a replica, and may have events that were not understood. A quiet `nginx`
belongs to another service, and is ignored.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from dscheck.traces.account import Cause
from dscheck.traces.events.event import Event, Place, QuietSource, Trace
from dscheck.traces.events.packed_events import packed
from dscheck.traces.logs.meaning.detection.log_fields import layout_of, message_text
from dscheck.traces.logs.meaning.node_logs import NodeLogs
from dscheck.traces.logs.syntax.files.file_names import service_of_file
from dscheck.traces.logs.syntax.service_logs.log_lines import FILE, LOGGER, TEXT
from dscheck.traces.logs.syntax.service_names import service_of
from dscheck.traces.logs.syntax.signals import START_UP
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines

ONLY_START_UP = frozenset({"@start-up"})  # the layout of a log that has only start-up lines
OF_KNOWN_SYSTEM = frozenset({"@system"})  # the layout under a named mapping, which reports unknown events itself


def logger_layout(records: Iterable[Mapping[str, Any]]) -> frozenset[str]:
    """Return the keys that identify the logger of a file, for `FileOrigins.layout`.

    Start-up lines are ignored: `Started server process [7]` is printed before the application configures its logger.
    """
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
    member_services = [service_of(name) for name, nodes in logs.containers.items() if nodes & with_role]
    if _has_irregular_names(member_services):
        return set()
    services = set(map(service_of, logs.containers))
    return {name for name in skipped.containers() if service_of(name) not in services}


def _nodes_with_roles(events: Sequence[Event]) -> set[str]:
    return {row.node for row in packed(events).rows() if row.role is not None}


def _has_irregular_names(services: Sequence[str]) -> bool:
    """True for the services of `primary` and `standby-1`: names then cannot show which containers are replicas."""
    return len(services) > 1 and 1 in Counter(services).values()


def settle_prose(
    skipped: SkippedLines, file: str, quiet: Iterable[QuietSource], unrelated: Collection[str]
) -> tuple[QuietSource, ...]:
    """Raise the doubts about plain sentences that resemble events, and return the quiet sources.

    The doubt of a quiet file or an unrelated container is stored in its source instead. Only the other files of the run
    show whether that source is a replica.
    """
    prose = skipped.prose or {}
    sources = []
    for source in quiet:
        container = "" if source.name == file else source.name
        is_deferred = container in unrelated or not container
        if is_deferred and container in prose:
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
    """Withdraw the doubt "no events" from the quiet files of a run, and raise the stored doubts of quiet replicas.

    A quiet file is normal: a node may never take the lock, and nothing may have happened since a rotation. The doubt
    remains for a replica that uses another logger than the files with events.
    """
    active = [trace for trace in traces if len(trace.events)]
    services = {log.service for trace in active for log in trace.node_logs.values()}
    services.update(service_of_file(_file_of(trace), files) for trace in active)
    members = [service_of_file(_file_of(trace), files) for trace in active if _nodes_with_roles(trace.events)]
    any_may_be_replica = _has_irregular_names(members) or not all(trace.node_logs for trace in active)
    understood = {trace.edges.layout for trace in active} - {frozenset()}
    understood.add(ONLY_START_UP)
    settled = []
    for trace in traces:
        for source in trace.quiet_sources:
            is_of_replica = any_may_be_replica or source.service in services
            if source.doubt and is_of_replica:
                doubts.doubt_at(*source.doubt)
        is_replica = any_may_be_replica or service_of_file(_file_of(trace), files) in services
        is_understood = rotated or trace.edges.layout in understood
        is_quiet_file = not len(trace.events) and bool(trace.quiet_sources)
        may_hide_events = is_replica and not is_understood  # db-3.log, from an unknown logger
        if not active or not is_quiet_file or may_hide_events:
            settled.append(trace)
        else:
            unparsed = tuple(doubt for doubt in trace.unparsed if doubt.cause is not Cause.VACUOUS)
            claims = trace.claims if is_replica else ()
            settled.append(replace(trace, unparsed=unparsed, claims=claims, is_guessed=trace.is_guessed and is_replica))
    return settled


def _file_of(trace: Trace) -> str:
    return trace.files[0] if trace.files else trace.name
