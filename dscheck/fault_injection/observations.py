"""What the lines of a run have shown so far: who is ready, whether work succeeds, and when the last event was."""

import time
from collections import defaultdict
from collections.abc import Iterator
from functools import lru_cache

from dscheck.fault_injection.config import LinePattern, RunConfig
from dscheck.fault_injection.own_lines import DOWN, OWN_EVENTS, STARTED
from dscheck.fault_injection.run_log import Line
from dscheck.language.rules.templates import Template
from dscheck.traces.logs.meaning.entries import entry_of_text
from dscheck.traces.logs.syntax.service_logs.key_values import DamagedLine
from dscheck.traces.logs.syntax.service_logs.log_lines import LinePart, StackTraces


class Observations:
    """Matches each line of output with the patterns of the run file, and with the events of the rule file.

    Attributes:
        ready: the processes that have printed `ready` since they were last started.
        progress_count: the lines that match `progress`.
        event_count: the lines that are events or match `progress`.
        last_event_time: when the latest of those was read, by `time.monotonic`.
        has_worked: a process has printed `progress`, or an event other than `started`, `down` and `stopped`.
        printers: the processes that have printed each event.
        last_events: the latest line of each process that is an event.
        failed: the first process that has printed `fail_on`.
        triggers: the entries of `after` that lines have matched, with the printers. The injector empties it.
    """

    def __init__(self, config: RunConfig) -> None:
        self._config = config
        self._stack_traces = StackTraces()
        self._provisional_starts: dict[str, Line] = {}
        self._captured_nodes: defaultdict[str, set[str]] = defaultdict(set)
        self.ready: set[str] = set()
        self.progress_count = 0
        self.event_count = 0
        self.has_worked = False
        self.last_event_time = time.monotonic()
        self.printers: dict[str, set[str]] = {}
        self.last_events: dict[str, Line] = {}
        self.failed: str | None = None
        self.triggers: defaultdict[str, list[str]] = defaultdict(list)

    def expect_start(self, name: str, started: Line | None) -> None:
        """Note that a process starts. The runner's line `started` is withdrawn if the node prints that event too."""
        self.ready.discard(name)
        if started is not None:
            self._provisional_starts[name] = started

    def add(self, line: Line) -> None:
        """Examine the next line of output."""
        config = self._config
        name = line.name
        part = self._stack_traces.part_of(line.text, name)
        line.in_stack_trace = part in (LinePart.FRAME, LinePart.EXCEPTION)
        if self.failed is None and matches(config.fail_on, line.text):
            self.failed = name
        if part is LinePart.FRAME:  # It quotes source code, which may be the very statement that prints an event.
            return
        own_ready = config.services[name].ready if name in config.services else None
        if name not in self.ready and matches(own_ready or config.ready, line.text):
            self.ready.add(name)
        is_progress = matches(config.progress, line.text)
        self.progress_count += is_progress
        self.has_worked |= is_progress
        if self._add_events(line) or is_progress:
            self.event_count += 1
            self.last_event_time = time.monotonic()
        for pattern in config.faults.after:
            if matches(pattern, line.text):
                self.triggers[pattern.text].append(name)

    def other_name_of(self, node: str) -> str | None:
        """Return how a node calls itself in its events, if it never uses the name of its process."""
        config = self._config
        names = self._captured_nodes[node] - config.clients.keys()
        if len(names) > 1 and names <= config.nodes.keys():  # It reports on the others, as a coordinator does.
            return None
        return min(names) if names and node not in names else None

    def _add_events(self, line: Line) -> bool:
        is_event = False
        for event, pattern in self._config.events.items():
            for template, captures in _captures(pattern, line.text):
                is_event = True
                self.printers.setdefault(event, set()).add(line.name)
                self.last_events[line.name] = line
                self.has_worked |= event not in OWN_EVENTS
                is_renamed = any(field.key == "node" for field in template.fields)  # as "node=client{node}"
                if "node" in captures and event != DOWN and not is_renamed:
                    self._captured_nodes[line.name].add(captures["node"])
                if event == STARTED and line.name in self._provisional_starts:
                    self._provisional_starts.pop(line.name).is_withdrawn = True
        return is_event


def matches(pattern: LinePattern | None, text: str) -> bool:
    """Return whether there is a pattern, and the text of a line matches it."""
    return pattern is not None and any(_captures(pattern, text))


def _captures(pattern: LinePattern, text: str) -> Iterator[tuple[Template, dict[str, str]]]:
    """Yield the templates that match a line, with their captures."""
    for template in pattern.templates:
        if all(word in text for word in template.words):
            match = next(filter(None, map(template.exact.search, _messages(text, template))), None)
            if match:
                yield template, template.captures(match)


def _messages(text: str, template: Template) -> tuple[str, ...]:
    """Return where to search a template. As in `verify`, an event is in the message of a JSON or logfmt record."""
    is_of_rule_file = template.line > 0
    if is_of_rule_file and "=" not in template.text:
        return _messages_of_record(text)
    return (*_messages_of_record(text), text)


@lru_cache(maxsize=1)
def _messages_of_record(text: str) -> tuple[str, ...]:
    try:
        return tuple(entry_of_text(text).texts)
    except DamagedLine:
        return (text,)
