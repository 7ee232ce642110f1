"""Splits the lines of one node into lives, one for each of its successive processes.

A program starts in the same way each time. So its opening, the lines before its first declared event, tells a restart
from the start of some task. A banner is what a new process prints before its start-up line, such as `loading config`.
"""

from collections.abc import Collection, Iterator, Sequence
from itertools import takewhile
from typing import NamedTuple

from dscheck.traces.events.event import Place


class Line(NamedTuple):
    """A line of a node, or a report of its recovery.

    Attributes:
        time: in the unit of the trace, or None.
        process: its process id, or an empty string.
        shape: is equal for messages that differ only in numbers and ids.
        start_up: the words that make it a start-up line, or an empty string.
        task: what that line starts, if it may be only a part of the node, such as `worker 2`; or an empty string.
        is_declared: it is an event with an `as`.
        is_recovery: that event is a recovery.
    """

    place: Place
    time: int | None
    process: str
    shape: int
    start_up: str
    task: str
    is_declared: bool
    is_recovery: bool


def split_at_restarts(
    lines: Sequence[Line],
    new_files: Collection[int],
    banner_time: float,
    *,
    strict: bool,
    drains: bool = False,
    same_banner: bool = False,
    ignored: Collection[Place] = (),
) -> list[list[Line]]:
    """Return the lines of each process.

    Args:
        new_files: the positions at which the node moves to another file.
        banner_time: for how long a process may print before its start-up line, in the unit of the trace.
        strict: ignore the lines that may only start a task. An acceptance must not rest on those.
        drains: a process may print until its restart, as in a slow shutdown. A banner must then repeat the opening.
        same_banner: begin a banner only with a line of the first start, if the log has that.
        ignored: the lines whose wording shows no restart.
    """
    opening = opening_of(lines)
    first_lines = first_start(lines)
    first_start_ups = [line for line in first_lines if line.start_up]
    usual_start_ups = {line.start_up for line in first_start_ups}
    tasks = set(_task_starts(lines, first_start_ups)) if strict else set()
    successors = {*successions(_own_process_ids(lines, opening, tasks)), *new_files}
    usual_banner = {line.shape for line in first_lines}
    lives: list[list[Line]] = [[]]
    for at, line in enumerate(lines):
        starts_process = at not in tasks and _starts_process(line, usual_start_ups) and line.place not in ignored
        if at in successors:
            lives.append([])
        elif line.is_recovery or starts_process:
            life = lives[-1]
            start = _start_of_banner(life, line, opening, banner_time, drains=drains)
            if same_banner and usual_banner:
                # A paused leader wakes up, prints `flushed 3 writes` for the first time, and is restarted at once.
                while start < len(life) and life[start].time is not None and life[start].shape not in usual_banner:
                    start += 1
            lives[-1:] = [life[:start], life[start:]]
        lives[-1].append(line)
    return list(filter(None, lives))


def opening_of(lines: Sequence[Line]) -> list[Line]:
    """Return the lines before the first declared event."""
    return list(takewhile(lambda line: not line.is_declared, lines))


def first_start(lines: Sequence[Line]) -> Sequence[Line]:
    """Return the opening up to its last start-up line, which may be the first event; nothing if it has none."""
    end = 0
    for at, line in enumerate(lines):
        if line.start_up:
            end = at + 1
        if line.is_declared:
            break
    return lines[:end]


def successions(names: Sequence[str]) -> Iterator[int]:
    """Yield each position at which a new name appears, and after which no earlier one does. Empty names are skipped.

    The pids 7, 7, 8 show a restart at position 2. In 7, 8, 7 the processes run together, so nothing is yielded.
    """
    last = {name: at for at, name in enumerate(names)}
    end = -1
    for at, name in enumerate(names):
        if name:
            if 0 <= end < at:
                yield at
            end = max(end, last[name])


def is_within(duration: float, earlier: Line, later: Line) -> bool:
    """Return whether two lines have timestamps that are at most a duration apart."""
    return earlier.time is not None and later.time is not None and later.time - earlier.time <= duration


def _task_starts(lines: Sequence[Line], first_start_ups: Sequence[Line]) -> Iterator[int]:
    """Yield the position of each line that starts a task, unless it begins a repetition of the node's first start.

    After an opening with `Starting worker 1`, that line is a restart, but `Starting worker 2` is not. If the opening
    also has `Starting server`, a restart needs that line too.
    """
    positions = [at for at, line in enumerate(lines) if line.start_up]
    wordings_of_tasks = {line.start_up for line in lines if line.task}

    def task_of(line: Line) -> str:
        """Beside `Starting worker 1`, `Starting worker 2` starts a task even at the node `2`."""
        return (line.task or line.start_up) if line.start_up in wordings_of_tasks else ""

    tasks = [task_of(lines[at]) for at in positions]
    first_tasks = list(map(task_of, first_start_ups))
    for rank, at in enumerate(positions):
        if tasks[rank] and not _repeats_start(tasks[rank : rank + len(first_tasks)], first_tasks):
            yield at


def _repeats_start(tasks: Sequence[str], first_tasks: Sequence[str]) -> bool:
    """Compare the tasks of successive start-up lines with those of the opening. `""` is the start of the program."""
    if "" in first_tasks:
        return "" in tasks and tasks.index("") == first_tasks.index("")
    return bool(tasks) and tasks == first_tasks


def _own_process_ids(lines: Sequence[Line], opening: Sequence[Line], tasks: Collection[int]) -> list[str]:
    """Return the pid of each line's writer. Unless the events show one too, `spawned job pid=9` is about a child."""
    if any(line.process for line in lines if line.is_declared):
        return [line.process for line in lines]
    shapes = {line.shape for line in opening}
    return [line.process if line.shape in shapes and at not in tasks else "" for at, line in enumerate(lines)]


def _starts_process(line: Line, usual_start_ups: Collection[str]) -> bool:
    """Return whether a line repeats a start-up of the opening, or says `server restarted`.

    If the opening has no start-up line, any counts.
    """
    if not usual_start_ups:
        return bool(line.start_up)
    is_of_task = "worker" in line.start_up and not any("worker" in usual for usual in usual_start_ups)
    return line.start_up in usual_start_ups or ("restart" in line.start_up and not is_of_task)


def _start_of_banner(
    life: Sequence[Line], start_up: Line, opening: Sequence[Line], banner_time: float, *, drains: bool
) -> int:
    """Return the position in a life at which the banner of the next process begins, or `len(life)` without one.

    A banner is what a process prints before its start-up line, such as `loading config` before `Starting server`.
    """
    events = [at for at, line in enumerate(life) if line.is_declared]
    earliest = 1 + max((at for at, line in enumerate(life) if line.is_declared or line.start_up), default=-1)
    running = range(events[0] if events else earliest, len(life))
    if any(line.start_up for line in opening):
        # The log began with `loading`, so a single later `loading` begins the banner, however slow the start is.
        repeats = [at for at in running if life[at].shape == opening[0].shape]
        is_printed_once = len(repeats) == 1 == sum(line.shape == opening[0].shape for line in opening)
        if is_printed_once and repeats[0] >= earliest:
            return repeats[0]

    def is_recent(line: Line) -> bool:
        precedes_logger = line.time is None and start_up.time is not None
        follows_event = bool(events) and is_within(banner_time, life[events[-1]], line)
        return precedes_logger or (is_within(banner_time, line, start_up) and not follows_event)

    # A paused leader wakes up, prints `commits 7` as it did before, and exits. Its supervisor restarts it at once.
    of_old_process = {life[at].shape for at in running if not is_recent(life[at])}
    if drains:
        first_banner = takewhile(lambda line: not line.start_up, opening)
        of_old_process |= {line.shape for line in life} - {line.shape for line in first_banner}
    start = len(life)
    while start > earliest and life[start - 1].shape not in of_old_process:
        start -= 1
    return start
