"""What all rule files assume about starts, kills and the end of a run."""

from tests.support.generators.damaged_logs import Log
from tests.support.generators.protocol_runs import Line

GRACE_SECONDS = 2


class Run:
    """A log, and the lives of its nodes.

    Attributes:
        starts: the `started` lines of each node that has some.
        live: the last start of each node that is alive at the end.
    """

    def __init__(self, log: Log) -> None:
        self.lines = log.lines
        self.settings = log.settings
        self.is_finished = log.is_finished
        self.starts = {line.node: self.of("started", node=line.node) for line in self.of("started")}
        self.live = {node: starts[-1] for node, starts in self.starts.items() if self._survives(node)}

    def _survives(self, node: int) -> bool:
        """A `down` line may be late, so that only the numbers of starts and kills show that the node lives."""
        starts = self.starts[node]
        ends_with_start = self.of("started", "down", node=node)[-1] is starts[-1]
        return ends_with_start or len(starts) > len(self.of("down", node=node))

    def restarts(self, node: int) -> list[Line]:
        """Return the starts of a node that follow another start or a kill."""
        return [line for line in self.of("started", "down", node=node)[1:] if line.kind == "started"]

    def of(self, *kinds: str, node: int | None = None, **values) -> list[Line]:
        """Return the lines of some kinds, optionally only those of a node or with some values."""
        lines = (line for line in self.lines if line.kind in kinds and node in (None, line.node))
        return [line for line in lines if values.items() <= line.values.items()]

    def is_current(self, line: Line) -> bool:
        """Return whether a line was printed by a process that is alive at the end."""
        return line.node in self.live and line.number >= self.live[line.node].number

    def is_recent(self, line: Line, seconds: float = GRACE_SECONDS) -> bool:
        """Return whether the run was stopped shortly after a line."""
        return not self.is_finished and self.lines[-1].seconds - line.seconds < seconds

    def between(self, first: Line, last: Line, *kinds: str) -> list[Line]:
        """Return the lines of some kinds that the node of `last` has between two lines."""
        return [line for line in self.of(*kinds, node=last.node) if first.number < line.number < last.number]

    def broken_premises(self, *kinds: str):
        """Yield the violated rules about nodes. The nodes of these kinds of line must have started."""
        if not self.live:
            yield "survivor"
        if any(line.node not in self.starts for line in self.of(*kinds)):
            yield "known_nodes"
