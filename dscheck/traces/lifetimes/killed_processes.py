"""Finds where the killed processes of one node end, by the wording of its lines and by their process ids.

A process that was reported as killed may still run. Here the node is killed at 10:00:02, but process 7 outlives that
report, so its hold lasts at least until 10:00:05::

    10:00:01 takes the lock pid=7
    10:00:03 joining pid=8
    10:00:05 wrote row pid=7

Without ids, only the wording tells the lines of the old process from those of its replacement.

- A *claim* is a line that takes a lock or a leader's role.
- The *shape* of a line is its message without numbers and ids: `wrote row 4` and `wrote row 5` have one shape.
- The *opening* is what the node prints before its first declared event. A new process is likely to repeat it.
- A *banner* is what a new process prints up to its start-up line, as `loading config` before `Starting server`.
- A *life* is the lines from one start of the node to the next.
- The *cautious* reading gives an unfamiliar line near a restart to the old process, and the ordinary reading gives it
  to the new one. An acceptance that only the cautious reading loses gets the doubt `killed-process`.

Each method takes time linear in the lines of the node.
"""

from array import array
from bisect import bisect_left, bisect_right
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cache, cached_property, partial
from itertools import accumulate, groupby, pairwise
from pathlib import Path
from typing import NamedTuple

from dscheck.traces.events.event import CRASH, Event, Place, Trace
from dscheck.traces.events.role_names import is_leader
from dscheck.traces.lifetimes.crashes import events_of_crashed_nodes
from dscheck.traces.lifetimes.node_output import NodeOutput, is_later, is_report
from dscheck.traces.lifetimes.restarts import Line, first_start, opening_of
from dscheck.traces.lifetimes.subjects import writers_in

_ID_IN_CONTAINER = "1"  # that of the first process of every container


class OutlivedCrash(NamedTuple):
    """A crash after which its process prints again.

    Attributes:
        last_line: the last line of that process; None if the node has further logs, which leave it uncertain.
    """

    crash: Event
    next_line: Line
    last_line: Line | None


class Survivor(NamedTuple):
    """A killed process whose id still appears after its replacement has started.

    Attributes:
        last_certain_line: the last one that cannot be another process's remark about it.
        places: those of its lines, and of the node's other lines from the previous crash to its last claim.
        is_inferred: that claim lacks an id, so another process may have made it.
    """

    crash: Event
    last_line: Line
    last_certain_line: Line
    places: list[Place]
    is_inferred: bool = False


def is_claim(event: Event) -> bool:
    """Return whether an event acquires a lock, or has a role that may be a leader's."""
    return bool(event.holds) or (event.role is not None and is_leader(event.role) is not False)


def follows_election(start: Line, previous: Line, output: NodeOutput) -> bool:
    """Return whether an apparent restart may be a new leader or holder that prints `starting worker`."""
    is_certain = start.is_declared or (start.process, start.place.file) != (previous.process, previous.place.file)
    return not is_certain and previous.is_declared and output.is_soon_after(start, previous)


def _has_same_id(line: Line, other: Line) -> bool:
    return line.process == other.process and line.process not in ("", _ID_IN_CONTAINER)


def killed_processes(trace: Trace, output: NodeOutput) -> dict[str, KilledProcesses]:
    """Read what each node with a crash prints from its first crash on."""
    of_node = events_of_crashed_nodes(trace)
    other_logs = {node: _other_logs(trace, own, output) for node, own in of_node.items()}
    first_crashes = [next(event for event in own if event.action == CRASH) for own in of_node.values()]
    output = output.after(
        [replace(crash, node=name) for crash in first_crashes for name in (crash.node, *other_logs[crash.node])]
    )
    return {node: KilledProcesses(trace, own, output, other_logs[node]) for node, own in of_node.items()}


def _other_logs(trace: Trace, events: Sequence[Event], output: NodeOutput) -> list[str]:
    """Return the further logs of a node that has its own folder: `n1/orders.log` beside `n1/election.log`.

    If one of them has events, the folder holds several nodes, and the result is empty.
    """
    node = events[0].node
    folders = {Path(file).parent for file in {event.place.file for event in events if not is_report(event)}}
    folders = {folder for folder in folders if folder.name == node.partition("/")[0]}
    if not folders:
        return []
    read = output.already_read
    others = (name for name in read.names() if name != node)
    names = [name for name in others if all(Path(line.place.file).parent in folders for line in read.lines_of(name))]
    return names if writers_in(trace).isdisjoint(names) else []


class KilledProcesses:
    """Compares the lines of a node with its crashes.

    Args:
        events: those of the node, in order.
        other_logs: the names of the further logs in the node's own folder.
    """

    def __init__(self, trace: Trace, events: Sequence[Event], output: NodeOutput, other_logs: Sequence[str]) -> None:
        self._other_logs = other_logs
        self._known_starts: dict[bool, list[int]] = {}
        self._trace = trace
        self._events = events
        self._output = output
        self._node = events[0].node
        self._lines = output.lines_of(self._node)
        self._claims = self._positions(filter(is_claim, events))
        self._crash_lines = self._positions(event for event in events if event.action == CRASH)
        self._crashes = list(self._crashes_among_lines())

    def _positions(self, events: Iterable[Event]) -> set[int]:
        places = {event.place for event in events}
        return {at for at, line in enumerate(self._lines) if line.is_declared and line.place in places}

    def _crashes_among_lines(self) -> Iterator[tuple[Event, range]]:
        """Yield each crash with the positions of the lines between the previous crash and it."""
        at = 0
        for crash in self._events:
            if crash.action != CRASH:
                continue
            start = at
            while at < len(self._lines):
                line = self._lines[at]
                if at not in self._crash_lines and is_later(self._trace, line, crash):
                    break
                at += 1
            yield crash, range(start, at)

    @cached_property
    def _usual_start_ups(self) -> list[int]:
        """The shapes of the start-up lines of the first start."""
        return [line.shape for line in first_start(self._lines) if line.start_up]

    @cached_property
    def _opening(self) -> set[int]:
        """The shapes of the lines before the first event, which a new process is likely to repeat."""
        return {line.shape for line in opening_of(self._lines)}

    @cached_property
    def _doubtful_starts(self) -> dict[Place, int]:
        """The lines that only resemble a start-up, as `backup process started` does, with their positions."""
        usual = self._usual_start_ups
        after_crashes = {before.stop for _, before in self._crashes}
        doubtful = {}
        is_killed = False
        for at, line in enumerate(self._lines):
            is_killed |= at in after_crashes
            if line.start_up and not line.is_recovery:
                is_expected = is_killed and (not usual or "restart" in line.start_up or line.shape in usual)
                if not is_expected and line.shape not in usual[:1]:
                    doubtful[line.place] = at
            if at in self._claims:
                is_killed = False
        return doubtful

    def _starts(self, *, is_cautious: bool) -> list[int]:
        """Return the positions at which the node restarts."""
        if is_cautious not in self._known_starts:
            ignored = self._doubtful_starts if is_cautious else ()
            lives = self._output.lives_of(self._node, strict=True, same_banner=is_cautious, ignored=ignored)
            self._known_starts[is_cautious] = list(accumulate(map(len, lives[:-1])))
        return self._known_starts[is_cautious]

    def outlived_crashes(self, *, is_cautious: bool) -> Iterator[OutlivedCrash]:
        """Yield each crash after which the node prints again before it restarts.

        Args:
            is_cautious: an unfamiliar line is no part of a restart. Healthy logs have those too.
        """
        lines = self._lines
        output = self._output
        start_set = set(self._starts(is_cautious=is_cautious))
        ends = cache(partial(output.ends_of_lives, self._node, self._doubtful_starts if is_cautious else ()))
        elsewhere = [deque(output.lines_of(name)) for name in self._other_logs]
        for crash, at in self._crashes_before_restarts(start_set):
            following = lines[at] if at < len(lines) else None
            if reacquisition := self._reacquisitions.get(crash.seq):
                restart = self._restart_before(reacquisition[1], at, is_cautious=False)
                if restart is None:  # Any of these lines may be the first of the new process.
                    if is_cautious and (work := self._work_before(reacquisition[1], at)):
                        yield OutlivedCrash(crash, *work)
                    continue
                if not is_cautious:
                    if last := self._last_certain_line(at, restart):
                        yield OutlivedCrash(crash, lines[at], last)
                    continue
                if self._restart_before(reacquisition[1], at, is_cautious=True) is None:
                    if at < restart:  # The reacquisition confirms a doubtful start, but not the lines before it.
                        yield OutlivedCrash(crash, lines[at], lines[restart - 1])
                    continue
            if following and at not in start_set:
                yield OutlivedCrash(crash, following, None if elsewhere else ends()[at])
            elif is_report(crash) and (sign := self._line_elsewhere(elsewhere, crash, following)):
                yield OutlivedCrash(crash, sign, None)

    def _restart_before(self, event: Event, start: int, *, is_cautious: bool) -> int | None:
        """Return the position of the first restart from a position on, unless it follows an event."""
        starts = self._starts(is_cautious=is_cautious)
        rank = bisect_left(starts, start)
        if rank == len(starts) or is_later(self._trace, self._lines[starts[rank]], event):
            return None
        return starts[rank]

    def _crashes_before_restarts(self, starts: set[int]) -> Iterator[tuple[Event, int]]:
        """Yield each crash with the position of the next line, unless a supervisor has already restarted the node."""
        with_state = self._positions(event for event in self._events if event.holds or event.role)
        latest = None  # the latest line that takes any role or a lock
        has_restarted = False
        for crash, before in self._crashes:
            for at in before:
                line = self._lines[at]
                if at in with_state:
                    latest = line
                    has_restarted = False
                elif at in starts and latest is not None:
                    has_restarted |= not follows_election(line, latest, self._output)
            if not has_restarted:
                yield crash, before.stop

    def _last_certain_line(self, start: int, restart: int) -> Line | None:
        """Return the last line between two positions that is no beginning of the restart."""
        if start == restart:
            return None
        rank = bisect_left(self._of_running_processes, restart)
        if rank and (at := self._of_running_processes[rank - 1]) >= start:
            return self._lines[at]
        return None

    def _lines_after_claims(self) -> Iterator[tuple[int, Line, bool, bool]]:
        """Yield each position with its latest claim, whether a crash lies between, and whether claimants print it."""
        after_crashes = {before.stop for _, before in self._crashes}
        of_claimants = set()
        claim = None
        is_killed = False
        for at, line in enumerate(self._lines):
            is_killed |= at in after_crashes
            if at in self._claims:
                claim = line
                is_killed = False
            if claim is not None and at not in self._crash_lines:
                if not is_killed:
                    of_claimants.add(line.shape)
                yield at, claim, is_killed, line.shape in of_claimants

    def _work_before(self, event: Event, start: int) -> tuple[Line, Line] | None:
        """Return the first and last line of `_work_with_same_id` from a position up to an event."""
        work = self._work_with_same_id
        first = bisect_left(work, start)
        stop = bisect_left(work, True, lo=first, key=lambda at: is_later(self._trace, self._lines[at], event))
        return (self._lines[work[first]], self._lines[work[stop - 1]]) if first < stop else None

    @cached_property
    def _work_with_same_id(self) -> list[int]:
        """The positions of the lines in which a killed claimant seems to continue its work.

        That proves nothing, because a container with an init process gives its program the same id each time.
        """
        positions = []
        for at, claim, is_killed, is_usual in self._lines_after_claims():
            line = self._lines[at]
            if is_killed and is_usual and _has_same_id(line, claim) and line.shape not in self._opening:
                positions.append(at)
        return positions

    @cached_property
    def _of_running_processes(self) -> Sequence[int]:
        """The positions of the lines that may show a running process.

        An unfamiliar `replaying the WAL` shortly before a restart may be the banner. If the log lacks the first start,
        it may be so however early it is.
        """
        announces_starts = any(line.start_up or line.is_recovery for line in self._lines)
        since_claim: set[int] = set()
        positions = array("q")
        for at, claim, _, is_usual in self._lines_after_claims():
            line = self._lines[at]
            if line is claim:
                since_claim.clear()
            if line.process and claim.process and line.process != claim.process and not is_usual:
                continue  # A master process reports the death of its worker.
            if claim.process and not line.process and not announces_starts and line.shape in self._opening:
                continue  # The new process may print `polling` long before a line shows its id.
            is_familiar = is_usual or line.shape in since_claim
            shows_id = _has_same_id(line, claim) and not self._may_be_remark(line)
            if is_familiar or shows_id or not self._may_be_banner(at):
                positions.append(at)
                since_claim.add(line.shape)
        return positions

    def _may_be_banner(self, at: int) -> bool:
        """Return whether the unfamiliar line at a position may belong to the next restart."""
        if not self._usual_start_ups:
            return True
        line = self._lines[at]
        starts = self._starts(is_cautious=False)
        rank = bisect_right(starts, at)
        if line.is_declared or rank == len(starts):
            return False
        return self._output.may_lead_up_to(line, self._lines[starts[rank]])

    def _may_be_remark(self, line: Line) -> bool:
        """Return whether a line's id may be that of another process, as in a single `removed stale pid file pid=7`."""
        if line.is_declared or self._logger_adds_ids:
            return False
        return self._counts_by_id_and_shape[line.process, line.shape] == 1

    @cached_property
    def _logger_adds_ids(self) -> bool:
        """Whether each line has the id of its writer. Reports and undated lines may bypass the logger."""
        own = (line for at, line in enumerate(self._lines) if at not in self._crash_lines and not line.is_recovery)
        return all(line.process for line in own if line.time is not None)

    @cached_property
    def _counts_by_id_and_shape(self) -> Counter[tuple[str, int]]:
        return Counter((line.process, line.shape) for line in self._lines if line.process)

    def _line_elsewhere(self, logs: Sequence[deque[Line]], crash: Event, restart: Line | None) -> Line | None:
        """Return a line of `n1/orders.log` after `n1/election.log` has ended. Drop the lines before the crash."""
        for log in logs:
            while log and not is_later(self._trace, log[0], crash):
                log.popleft()
            if log and not (restart and self._output.is_soon_after(restart, log[0])):
                return log[0]
        return None

    @cached_property
    def _reacquisitions(self) -> dict[int, tuple[Event, Event]]:
        """By the `seq` of a crash, two acquires of one lock around it. A paused holder would not acquire it again."""
        found = {}
        held: dict[str | None, Event] = {}
        crashes: list[int] = []
        for event in self._events:
            if event.action == CRASH:
                crashes.append(event.seq)
            elif event.holds:
                earlier = held.get(event.lock)
                while earlier and crashes and crashes[-1] > earlier.seq:
                    found[crashes.pop()] = (earlier, event)
                held[event.lock] = event
            elif event.holds is False:
                held.pop(event.lock, None)
        return found

    def doubtful_start(self, outlived: OutlivedCrash) -> Place:
        """Return the line that only the cautious reading of a crash takes for no restart."""
        lines = self._lines
        if outlived.last_line is None:
            return outlived.next_line.place
        following = lines.index(outlived.next_line)
        claim = max((at for at in range(following) if at in self._claims), default=0)
        end = lines.index(outlived.last_line)
        doubtful = (place for place, at in self._doubtful_starts.items() if claim < at <= end)
        return next(doubtful, outlived.next_line.place)

    def survivors(self) -> Iterator[Survivor]:
        """Yield the killed claimants whose ids appear again, if the node shows a newer id as well."""
        lines = self._lines
        if not self._may_have_survivors():
            return
        processes = self._processes()
        newest = max((own[0] for own in processes.values()), default=0)
        changes = {at for previous, at in pairwise(processes) if processes[at] is not processes[previous]}
        interruptions = sorted(changes.union(self._starts(is_cautious=False)))
        ids = {line.place: line.process for line in lines if line.is_declared}
        pairs = ((ids.get(one.place), ids.get(other.place)) for one, other in self._reacquisitions.values())
        reused = {_ID_IN_CONTAINER, *(one for one, other in pairs if one == other)}
        found = set()
        for crash, before in self._crashes:
            claim = next((at for at in reversed(before) if at in self._claims), None)
            if claim is None:
                continue
            own = processes.get(claim) or processes.get(self._announced_ids.get(claim, -1))
            if own is None or lines[own[0]].process in reused:
                continue
            # Up to the next start-up line or other id, `outlived_crashes` has seen its lines.
            is_interrupted = bisect_right(interruptions, claim) < bisect_right(interruptions, own[-1])
            # Before a reacquisition it needs a restart, which a master that replaces its worker does not show.
            may_be_unseen = is_interrupted or crash.seq in self._reacquisitions
            if may_be_unseen and newest > claim and own[-1] >= before.stop and own[0] not in found:
                found.add(own[0])
                places = [lines[at].place for at in (*range(before.start, claim), *own)]
                certain = next((at for at in reversed(own) if not self._may_be_remark(lines[at])), claim)
                if claim in processes:
                    yield Survivor(crash, lines[own[-1]], lines[certain], places)
                elif certain >= before.stop:
                    life = range(claim + 1, interruptions[bisect_right(interruptions, claim)])
                    events = [lines[claim]]
                    events += [lines[at] for at in life if lines[at].is_declared and at not in self._crash_lines]
                    places += [line.place for line in events]
                    yield Survivor(crash, lines[certain], events[-1], places, is_inferred=True)

    @cached_property
    def _announced_ids(self) -> dict[int, int]:
        """By the position of a claim, that of the latest line such as `Starting server pid=7`.

        That wording is the first of the opening to have an id. It counts only if it recurs with another id.
        """
        lines = self._lines
        shape = next((line.shape for line in opening_of(lines) if line.process), None)
        positions = [at for at, line in enumerate(lines) if line.shape == shape and line.process]
        found: dict[int, int] = {}
        runs = [next(run) for _, run in groupby(positions, key=lambda at: lines[at].process)]
        for start, stop in pairwise(runs):
            found |= dict.fromkeys(self._claims.intersection(range(start, stop)), start)
        return found

    def _may_have_survivors(self) -> bool:
        """Return whether the node has several ids, and not simply one for each life."""
        ids = [line.process for line in self._lines]
        distinct = set(ids) - {""}
        bounds = pairwise((0, *self._starts(is_cautious=False), len(ids)))
        counts = [len(set(ids[start:stop]) - {""}) for start, stop in bounds]
        return len(distinct) > 1 and (max(counts) > 1 or sum(counts) > len(distinct))

    def _processes(self) -> dict[int, list[int]]:
        """Map the position of each line with an id to those of all lines of its process.

        A restarted container counts its ids from 1 again. It shows by a start-up line with the id of an older process.
        """
        lines = self._lines
        processes = {}
        by_id: dict[str, list[int]] = {}
        claim = -1
        of_replaced = set(self._start_ups_of_replaced_processes())
        for start, stop in pairwise((0, *self._starts(is_cautious=False), len(lines))):
            start_up = next((line for line in lines[start:stop] if line.start_up or line.is_recovery), None)
            if start_up and start_up.place not in self._doubtful_starts:
                has_old_id = start_up.process in by_id and by_id[start_up.process][0] <= claim
                if has_old_id and start_up.place not in of_replaced:
                    by_id = {}
            for at in range(start, stop):
                line = lines[at]
                if at in self._claims:
                    claim = at
                if line.process and at not in self._crash_lines:
                    processes[at] = by_id.setdefault(line.process, [])
                    processes[at].append(at)
        return processes

    def _start_ups_of_replaced_processes(self) -> Iterator[Place]:
        """Yield the start-up lines that show no reuse of an id, since a new id prints the banner after that crash.

        A signal handler may print `restarting`, and its process then goes on beside the replacement.
        """
        usual = self._usual_start_ups
        old_ids = {"", _ID_IN_CONTAINER}
        # SIGKILL after SIGTERM is a second report of one crash.
        kills = (before.stop for _, before in self._crashes if not self._claims.isdisjoint(before))
        bounds = (0, *kills, len(self._lines))
        for before, after in pairwise(self._lines[start:stop] for start, stop in pairwise(bounds)):
            old_ids.update(line.process for line in before)
            start_ups = [line for line in after if line.start_up and not line.is_recovery]
            if usual:
                banners = [line for line in start_ups if line.shape == usual[0]]
            else:
                banners = [line for line in start_ups if "restart" not in line.start_up]
            if banners and banners[0].process not in old_ids:
                familiar = {banners[0].shape, *usual}
                yield from (line.place for line in start_ups if line.shape not in familiar)
