"""What each node of a declared run has printed, events or not, and where that shows a restart."""

import re
import sys
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import dropwhile

from dscheck.traces.declared.node_names import nodes_by_number
from dscheck.traces.declared.restarts import Line, is_within, split_at_restarts, successions
from dscheck.traces.declared.translation import ORIGIN
from dscheck.traces.durations import NANOSECONDS
from dscheck.traces.events.event import Event, Fact, LastLines, Place, TimeBase, Trace
from dscheck.traces.formats.timestamps import SECOND, TimeDefaults
from dscheck.traces.input_files import group_rotations, restart_number
from dscheck.traces.reading.node_logs import time_of_line
from dscheck.traces.rules.needs import OTHER_LINE
from dscheck.traces.rules.printed_lines import PrintedLine, PrintedLines, WantedLines
from dscheck.traces.rules.reports import RECOVER

_BANNER_TIME = 2 * SECOND  # A process may print `loading config` for this long before its start-up line.


def is_later(trace: Trace, one: Line | Event, other: Line | Event) -> bool:
    """Return whether the timestamps, or else the lines of one file, show that `one` follows `other`."""
    if one.time is not None and other.time is not None and one.time != other.time:
        return one.time > other.time
    return one.place.file == other.place.file and (one.place.line - other.place.line) * direction_of(trace) > 0


def direction_of(trace: Trace) -> int:
    """Return -1 if the newest line is first, and otherwise 1."""
    return -1 if Fact.NEWEST_FIRST in trace.edges.facts else 1


class NodeOutput:
    """Assigns the lines of a run to its nodes, when they are first needed.

    A line belongs to the only node of its file or container. If several share that, it belongs to the node that it
    names as the templates do.

    Args:
        trace: the translated events.
        printed: returns the lines of one of the `files`.
        wanted: for each file, the lines that are needed beyond those of its first reading; None for all.
    """

    def __init__(
        self,
        trace: Trace,
        files: Sequence[str],
        printed: Callable[[str, Sequence[WantedLines] | None], PrintedLines],
        times: TimeDefaults,
        wanted: Mapping[str, Sequence[WantedLines]] | None = None,
    ) -> None:
        self._trace = trace
        self._files = files
        self._read = printed
        self._wanted = wanted
        self._times = times
        self._banner_time = _BANNER_TIME / NANOSECONDS[trace.header.unit]
        self._lines: dict[str, list[Line]] = {}

    @cached_property
    def already_read(self) -> "NodeOutput":
        """The lines that need no further reading. Of a long log, those include the first ones and all events."""
        return NodeOutput(self._trace, self._files, self._read, self._times, {})

    def after(self, events: Sequence[Event]) -> "NodeOutput":
        """Return an output that has all lines which the node of each event prints after it, and may lack others.

        That spares parsing most of a long log.
        """
        first = self.already_read
        wanted = {file: [one for event in events for one in first._wanted_after(event, file)] for file in self._files}
        return NodeOutput(self._trace, self._files, self._read, self._times, wanted)

    def names(self) -> list[str]:
        """Return the nodes with lines, and the names in or of the lines that belong to no node with events."""
        return list(self._by_node)

    def last_lines(self) -> LastLines:
        """Return the last line with a timestamp of each node, and the last before each of its crashes and restarts."""
        return {node: list(self._last_lines_of(node)) for node in self.names()}

    def _last_lines_of(self, node: str) -> Iterator[tuple[int, Place]]:
        unit = NANOSECONDS[self._trace.header.unit]
        crashes = sorted(event.time for event in self._crashes if event.node == node and event.time is not None)
        lives = self.lives_of(node)
        for number, life in enumerate(lives):
            # `starting` and `replaying the log` lead up to a declared `recovered`.
            is_start_up = 0 < number < len(lives) - 1 and not any(line.is_declared for line in life)
            dated = ((line.time, line.place) for line in life if line.time is not None)
            last_before_crash = {bisect_right(crashes, time): (time * unit, place) for time, place in dated}
            if not is_start_up:
                yield from last_before_crash.values()

    def lines_of(self, node: str) -> list[Line]:
        """Return the lines of a node, oldest first."""
        if node not in self._lines:
            ranked: list[tuple[int, Line]] = []
            for file, printed in self._by_node.get(node, {}).items():
                lines = list(self._dated(node, file, printed))
                latest = next((line.time for line in lines if line.time is not None), 0)
                for line in lines:
                    latest = latest if line.time is None else line.time
                    ranked.append((latest, line))
            self._lines[node] = [line for _, line in sorted(ranked, key=lambda pair: pair[0])]
        return self._lines[node]

    def lives_of(self, node: str, *, strict: bool = False) -> list[list[Line]]:
        """Split the lines of a node at each restart: a start-up line, a recovery, a new process id or a new file.

        With `strict`, a line that may only start a task is no restart.
        """
        lines = self.lines_of(node)
        return split_at_restarts(lines, set(self._new_files(lines)), self._banner_time, strict=strict)

    def is_soon_after(self, line: Line, earlier: Line) -> bool:
        """Return whether two lines are close enough in time to belong to one start of a process."""
        return is_within(self._banner_time, earlier, line)

    def _new_files(self, lines: Sequence[Line]) -> Iterator[int]:
        """Yield the positions at which a node leaves its log for another.

        If `election.log` has further events, and the node has none in `orders.log`, it writes to both.
        """
        logs = ["" if line.place in self._reports else self._logs[line.place.file] for line in lines]
        with_events = {log for log, line in zip(logs, lines, strict=True) if line.is_declared}
        for at in successions(logs):
            old = set(logs[:at])
            in_old = (events[0] for place, events in self._events.items() if self._logs[place.file] in old)
            if logs[at] in with_events or not any(is_later(self._trace, event, lines[at]) for event in in_old):
                yield at

    def _wanted_after(self, event: Event, file: str) -> Iterator[WantedLines]:
        """Yield where a file may have further lines that a node prints after one of its events."""
        lines = (line for line in self.lines_of(event.node) if line.place.file == file)
        earlier = [line.place.line for line in lines if is_later(self._trace, event, line)]
        numbers = range(sys.maxsize)
        # Whether a line leads up to a restart depends on what the node has printed before.
        running = dropwhile(lambda line: not line.is_declared, self.lines_of(event.node))
        if earlier and not any(line.start_up or line.is_recovery for line in running):
            numbers = numbers[earlier[-1] :] if direction_of(self._trace) > 0 else numbers[: earlier[-1]]
        printed = self._printed[file]
        names = {event.node}
        writers = list(printed.writers)
        for writer in {line.writer for line in self._by_node.get(event.node, {}).get(file, ())}:
            source = printed.sources[writer]
            if not self._is_shared(source):
                names.add(source if source in dict(writers[writer]).values() else "")  # A file's name is in no line.
        yield WantedLines(numbers, re.compile("|".join(map(_pattern_of_name, sorted(names)))))

    def _is_shared(self, source: str) -> bool:
        """Return whether several nodes may write to a file or container."""
        nodes = self._nodes_of_sources[source]
        is_named_after_node = nodes == {source} and not self._templates_name_nodes  # as `client.log` is
        return len(nodes) > 1 or (len(self._nodes_of_sources) == 1 and not is_named_after_node)

    @cached_property
    def _templates_name_nodes(self) -> bool:
        events = (event for events in self._events.values() for event in events)
        templates = (event.other[ORIGIN].match.template for event in events)
        return any("node" in (*one.exact.groupindex, *(field.key for field in one.fields)) for one in templates)

    @cached_property
    def _printed(self) -> dict[str, PrintedLines]:
        wanted = self._wanted
        return {file: self._read(file, None if wanted is None else wanted.get(file, ())) for file in self._files}

    @cached_property
    def _nodes_of_sources(self) -> dict[str, set[str]]:
        """The nodes that write events to each file or container."""
        nodes: dict[str, set[str]] = {}
        for _, source, _, events in self._all_lines():
            nodes.setdefault(source, set()).update(event.node for event in events if not is_report(event))
        return nodes

    @cached_property
    def _topic_logs(self) -> set[str]:
        """The sources without any event, such as `orders.log`, if the nodes share one like `election.log`."""
        if all(len(nodes) <= 1 for nodes in self._nodes_of_sources.values()):
            return set()
        return set(self._nodes_of_sources) - {source for _, source, _, events in self._all_lines() if events}

    @cached_property
    def _logs(self) -> dict[str, str]:
        """The log of each file. A rotation continues its log, but a pod's `1.log` does not continue `0.log`."""
        files = self._files
        logs = {files[at]: files[log[0]] for log in group_rotations(files) for at in log}
        return {file: f"{logs[file]} {restart_number(file)}" for file in files}

    @cached_property
    def _events(self) -> dict[Place, list[Event]]:
        events = defaultdict(list)
        for event in self._trace.events:
            if event.other[ORIGIN].match.template.event != OTHER_LINE:
                events[event.place].append(event)
        return dict(events)

    @cached_property
    def _crashes(self) -> list[Event]:
        return [event for event in self._trace.events if event.action == "crash"]

    @cached_property
    def _reports(self) -> set[Place]:
        return {place for place, events in self._events.items() if all(map(is_report, events))}

    @cached_property
    def _by_node(self) -> dict[str, dict[str, list[PrintedLine]]]:
        """The lines of each node in each file."""
        nodes = {event.node for events in self._events.values() for event in events}
        writers = {event.node for events in self._events.values() for event in events if not is_report(event)}
        known = nodes_by_number(writers) | {node: node for node in nodes}
        by_node: defaultdict[str, defaultdict[str, list[PrintedLine]]] = defaultdict(lambda: defaultdict(list))
        for file, source, line, events in self._all_lines():
            owners = {event.node for event in events if not is_report(event)}
            if not owners:
                named = [known[name] for name in line.names if name in known][:1]
                if self._is_shared(source):
                    owners = set(named or line.names[:1])
                elif named and source not in known and source in self._topic_logs:
                    owners = set(named)
                else:
                    owners = set(self._nodes_of_sources[source] or [known.get(source, source)])
                owners -= {event.node for event in events}  # `n1 is down` is no line of n1.
            for node in owners | {event.node for event in events if event.action == RECOVER}:
                by_node[node][file].append(line)
        return dict(by_node)

    def _all_lines(self) -> Iterator[tuple[str, str, PrintedLine, Sequence[Event]]]:
        """Yield the file, the source, the line and its events."""
        for file in self._files:
            printed = self._printed[file]
            for line in printed.lines[:: direction_of(self._trace)]:
                yield file, printed.sources[line.writer], line, self._events.get(Place(file, line.number), ())

    def _dated(self, node: str, file: str, printed: Sequence[PrintedLine]) -> Iterator[Line]:
        trace = self._trace
        unit = trace.header.unit
        base = trace.time_bases.get(node) or next(iter(trace.time_bases.values()), TimeBase())
        near = self._first_time
        for line in printed:
            place = Place(file, line.number)
            events = self._events.get(place, ())
            time = events[0].time if events else None
            if not events and near is not None and line.time is not None:
                nanoseconds = time_of_line(line.time, base, unit, self._times, near * NANOSECONDS[unit])
                time = None if nanoseconds is None else nanoseconds // NANOSECONDS[unit]
            near = near if time is None else time
            declared = [event for event in events if event.node == node and event.other[ORIGIN].declared]
            is_recovery = any(event.action == RECOVER for event in declared)
            process = "" if place in self._reports else line.process
            task = "" if line.task and _is_name_of(line.task, node) else line.task
            yield Line(place, time, process, line.shape, line.start_up, task, bool(declared), is_recovery)

    @cached_property
    def _first_time(self) -> int | None:
        return next((event.time for event in self._trace.events if event.time is not None), None)


def is_report(event: Event) -> bool:
    """Return whether a translated event may have been written by another node than its own."""
    return bool(event.other[ORIGIN].match.is_report)


def _is_name_of(task: str, node: str) -> bool:
    """Return whether a task such as `worker 2` is the node itself: `worker-2`, or `2`."""
    words = task.split()
    return re.sub(r"[\W_]", "", node.lower()) in ("".join(words), "".join(words[1:]))


def _pattern_of_name(name: str) -> str:
    """Return a pattern that is found in each line that has a name, or only the number in it."""
    if number := re.search("[0-9]+", name):
        return f"(?<![0-9]){number[0]}(?![0-9])"
    return max(re.findall("[A-Za-z]+", name), key=len, default="")
