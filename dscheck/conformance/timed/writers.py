"""The process of each writer of lines. A follower that never stands for election has a log, but no event."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from dscheck.base.record import record
from dscheck.conformance.name_matching import Naming, match_silent_nodes
from dscheck.model_checking.engines.recordable_steps import Actor, Process
from dscheck.model_checking.model.system import System
from dscheck.traces.events.event import LogSpans, Trace
from dscheck.traces.events.packed_events import nodes_in


@record
class Writers:
    """The nodes of a run, with or without events.

    Attributes:
        actors: the process of each node, including the guessed ones.
        spans: when each has printed lines.
        guessed: the files that are taken for the processes without a log, only because they are equally many.
        unassigned: the other files without events, if some process has no log.
    """

    actors: Mapping[str, Actor]
    spans: LogSpans
    guessed: Mapping[str, Process]
    unassigned: Sequence[str]

    @property
    def has_guesses(self) -> bool:
        """Whether any line belongs to its process only by a guess."""
        return bool(self.guessed) or any(span.certain for span in self.spans.values())

    def without_guesses(self) -> Writers:
        """Return the writers if every guess is wrong."""
        actors = {node: actor for node, actor in self.actors.items() if node not in self.guessed}
        spans = {node: span.certain or span for node, span in self.spans.items()}
        return replace(self, actors=actors, spans=spans, guessed={})


def writers_of(trace: Trace, system: System, names: Naming, spans: LogSpans) -> Writers:
    """Assign the writers to processes by `--node`, name or number, and guess the files that are left over."""
    nodes = set(nodes_in(trace.events))
    actors = {**names.actors, **match_silent_nodes(system, names, spans, nodes)}
    free = sorted(names.ids.keys() - set(map(actors.get, (*nodes, *spans))))
    others = sorted(node for node, span in spans.items() if node not in actors and span.last)
    if not free or not others:
        return Writers(actors, spans, {}, ())
    with_events = {event.place.file for event in trace.events}  # `harness.log` has `killed node1`.
    leftover = [node for node in others if spans[node].last[-1][1].file not in with_events]
    guessed = _guess(system, leftover, free)
    return Writers(actors | guessed, spans, guessed, () if guessed else leftover)


def _guess(system: System, files: Sequence[str], free: Collection[Process]) -> dict[str, Process]:
    """Pair files with the only process set that lacks that many logs. A stray `proxy.log` is not the one `Redis`."""
    by_set = ([one for one in free if one[0] == name] for name, size in system.processes.items() if size > 1)
    fitting = [processes for processes in by_set if len(processes) == len(files)]
    return dict(zip(files, fitting[0], strict=True)) if len(fitting) == 1 else {}
