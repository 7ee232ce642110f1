"""Relates the service logs of one folder: the restarts of a process, its sidecars, and the known systems beside it."""

import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from dscheck.traces.events.packed_events import nodes_in
from dscheck.traces.logs.runs import Part
from dscheck.traces.logs.syntax.files.file_names import node_of_file, service_of_file
from dscheck.traces.logs.syntax.files.input_files import restart_number
from dscheck.traces.logs.syntax.times.time_bases import time_range


def is_restart(one: Part, other: Part, files: Sequence[str]) -> bool:
    """Return whether two logs of one node follow each other, and their names differ only in a number or a date.

    Without the log of another process, they are more likely repetitions of a test.
    """
    source = _source_of(one.file)
    if source != _source_of(other.file) or all(_source_of(file) == source for file in files):
        return False
    if not all(part.trace.node_logs and len(nodes_in(part.trace.events)) == 1 for part in (one, other)):
        return False
    first = time_range(one.trace)
    second = time_range(other.trace)
    return first is not None and second is not None and (first[1] <= second[0] or second[1] <= first[0])


def _source_of(file: str) -> tuple[Path, str]:
    # `kubectl logs --previous` prints the log of a container before its last restart.
    return Path(file).parent, re.sub(r"\A\d+\Z|[-_.]prev(?:ious)?\Z", "", node_of_file(file))


def is_one_stack(parts: Sequence[Part]) -> bool:
    """Return whether logs without a common node are those of pods, or one log beside files without events."""
    if all(restart_number(part.file) is not None for part in parts):
        return True
    active = [part.trace for part in parts if len(part.trace.events) or part.trace.companions]
    return len(active) == 1 and bool(active[0].node_logs)


def by_system(parts: Sequence[Part], files: Sequence[str]) -> list[list[Part]]:
    """Group the logs of a run by the named mapping that was chosen. The application, if there is one, comes first."""
    of_service = {service_of_file(part.file, files): part.trace.system for part in parts if part.trace.system}
    groups: defaultdict[str, list[Part]] = defaultdict(list)
    for part in parts:
        trace = part.trace
        system = trace.system
        if not (system or trace.companions):  # A replica that was not recognized must raise a doubt beside the others.
            system = of_service.get(service_of_file(part.file, files), "")
        groups[system].append(Part(part.file, replace(trace, companions=())))
        for companion in trace.companions:
            groups[companion.system].append(Part(part.file, companion))
    others = groups.pop("", [])
    systems = sorted(groups.values(), key=_has_events, reverse=True)
    if systems and not (_has_events(others) and any(part.trace.node_logs for part in others)):
        position = {part.file: at for at, part in enumerate(parts)}
        return [sorted(others + systems[0], key=lambda part: position[part.file]), *systems[1:]]
    return [others, *systems]


def _has_events(parts: Sequence[Part]) -> bool:
    return any(len(part.trace.events) for part in parts)
