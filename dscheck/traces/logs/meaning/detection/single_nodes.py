"""Names the node of an event that omits it, if its file names only one node elsewhere.

That happens when only some calls of a program use a logger with the node bound to it. `writers` decides the same for
rules once a file is read. Here the first events decide, and a second name that follows raises a doubt.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterable
from typing import Any

from dscheck.traces.account import EVERY_SUBJECT, Assumption, AssumptionKind, Cause
from dscheck.traces.logs.meaning.detection.log_fields import Entry
from dscheck.traces.logs.meaning.detection.node_keys import HOST_KEYS
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER, PID
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines

_SOURCE_KEYS = (CONTAINER, PID, "pid", *HOST_KEYS)


class SingleNodeSources:
    """The nodes that each host, container or process in one file names."""

    def __init__(self, first: Iterable[Entry], skipped: SkippedLines) -> None:
        self._skipped = skipped
        self._nodes: defaultdict[Hashable, dict[str, Any]] = defaultdict(dict)
        self._first_unnamed: dict[Hashable, int] = {}  # a line number
        for entry in first:
            if entry.native.get("node") is not None:
                self.named(entry)

    def named(self, entry: Entry) -> Entry:
        """Return the next event, with the node of its source if it lacks one."""
        place, logged, native = entry
        source = tuple(str(logged.get(key)) for key in _SOURCE_KEYS)
        nodes = self._nodes[source]
        if (node := native.get("node")) is not None:
            nodes[str(node)] = node
            if len(nodes) > 1 and source in self._first_unnamed:
                problem = f"names no node, and its source has a second one at {place}"
                self._skipped.doubt(self._first_unnamed.pop(source), problem, Cause.AMBIGUOUS)
        elif len(nodes) == 1:
            (native["node"],) = nodes.values()
            if source not in self._first_unnamed:
                self._first_unnamed[source] = place.line
                text = f"Events without a node, such as {place}, are of {native['node']}, the only one in their file."
                self._skipped.assume(Assumption(AssumptionKind.IDENTITY, text, EVERY_SUBJECT), "single node")
        return entry
