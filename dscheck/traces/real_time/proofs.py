"""Turns a path or cycle of real-time constraints into a readable proof."""

from collections.abc import Sequence
from fractions import Fraction
from functools import partial
from itertools import pairwise

from dscheck.base.record import record
from dscheck.base.wording import counted
from dscheck.traces.events.event import Event
from dscheck.traces.finding import Fault, Witness
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.real_time.bounds_on_time import BoundKind, TimeSystem
from dscheck.traces.wording.event_descriptions import placed, witness
from dscheck.traces.wording.time_formatting import format_duration, format_timestamp

_MAX_STEPS = 6  # Further steps are only counted.
_OF_SKEW = frozenset({BoundKind.NOT_LATER, BoundKind.NOT_EARLIER})
_MERGEABLE = frozenset({BoundKind.CLOCK_SLOW, BoundKind.CLOCK_FAST, BoundKind.NODE_ORDER, BoundKind.FILE_ORDER})


@record
class ProofStep:
    """The sum of consecutive constraints of one kind: `x[target] - x[source] <= most`."""

    why: BoundKind
    source: int
    target: int
    most: Fraction


def steps_of(system: TimeSystem, chosen: Sequence[int], *, cycle: bool = False) -> list[ProofStep]:
    """Convert a path of constraints to proof steps, merging consecutive constraints along a node or the file.

    Args:
        system: the constraints of the trace.
        chosen: the indices of the constraints on the path.
        cycle: the path is a cycle, which may be rotated.
    """

    def joins(at: int, other: int) -> bool:
        meet_at_tick = system.bounds.target[at] > len(system.columns.index)
        return meet_at_tick or (system.why[at] is system.why[other] and system.why[at] in _MERGEABLE)

    turns = range(1, len(chosen)) if cycle else ()
    start = next((turn for turn in turns if not joins(chosen[turn - 1], chosen[turn])), 0)  # a boundary between steps
    steps: list[ProofStep] = []
    for before, at in pairwise((-1, *chosen[start:], *chosen[:start])):
        most = Fraction(system.bounds.most[at] + (at in system.strict), system.scale)
        step = ProofStep(system.why[at], system.bounds.source[at], system.bounds.target[at], most)
        if before >= 0 and joins(before, at):
            last = steps.pop()
            why = last.why if step.why in (BoundKind.PERIOD_START, BoundKind.PERIOD_END) else step.why
            step = ProofStep(why, last.source, step.target, last.most + most)
        steps.append(step)
    return steps


def describe_steps(system: TimeSystem, steps: Sequence[ProofStep]) -> str:
    """Describe each step on an indented line."""
    lines = [describe_step(system, step) for step in steps[:_MAX_STEPS]]
    if len(steps) > _MAX_STEPS:
        lines.append(f"and {counted(len(steps) - _MAX_STEPS, 'bound')} more")
    return "".join(f"\n  {line}" for line in lines)


def describe_step(system: TimeSystem, step: ProofStep) -> str:
    """Describe one step with its values."""
    events, unit = system.columns.events, system.unit
    if step.why in _OF_SKEW:
        is_latest = step.why is BoundKind.NOT_LATER
        event = events[step.target if is_latest else step.source]
        real = format_timestamp(system.origin + (step.most if is_latest else -step.most), unit)
        shown = format_timestamp(event.time or 0, unit)
        return f"{placed(event)} at {shown} by its clock, so at {real} at the {'latest' if is_latest else 'earliest'}"
    a, b = events[step.source], events[step.target]
    most = format_duration(abs(step.most), unit)
    start, end = (b, a) if step.why is BoundKind.CLOCK_FAST else (a, b)
    elapsed = format_duration((end.time or 0) - (start.time or 0), unit)
    clock = f"the clock of {a.node} shows {elapsed} from {start.place} to {end.place}"
    return {
        BoundKind.CLOCK_SLOW: f"{clock}, so at most {most} pass",
        BoundKind.CLOCK_FAST: f"{clock}, so at least {most} pass",
        BoundKind.NODE_ORDER: f"{b.place} is before {a.place} on {a.node}",
        BoundKind.FILE_ORDER: f"{b.place} is before {a.place} in the file, whose order is total",
        BoundKind.CAUSE: f"{placed(b)} happened before {placed(a)}, by the vector clocks",
        BoundKind.SIMULTANEOUS: f"{placed(a)} at the same moment as {placed(b)}",
        BoundKind.DELAY_MIN: f"{placed(a)} {f'at least {most} ' if step.most else ''}after it was sent ({b.place})",
        BoundKind.DELAY_MAX: f"{placed(b)} at most {most} after it was sent ({a.place})",
        BoundKind.LEASE: f"{placed(a)} and holds it for at most {most}, to {b.place}",
    }[step.why]


def witnesses(system: TimeSystem, steps: Sequence[ProofStep]) -> tuple[Witness, ...]:
    """Return the events of the steps, with their timestamps."""
    events = system.columns.events
    named = dict.fromkeys(at for step in steps for at in (step.source, step.target) if at < len(events))
    return tuple(clock_witness(events[at], system.unit) for at in named)


def clock_witness(event: Event, unit: str, role: str = "") -> Witness:
    """Present an event with its timestamp."""
    shown = "" if event.time is None else f"clock shows {format_timestamp(event.time, unit)}"
    return witness(event, ", ".join(part for part in (role, shown) if part))


def contradiction(system: TimeSystem, steps: Sequence[ProofStep]) -> Fault:
    """Explain a negative cycle. If it has exactly one delay or lease bound, present that bound as violated."""
    events, duration = system.columns.events, partial(format_duration, unit=system.unit)
    by = -sum(step.most for step in steps)
    # A cycle of length 0 is contradictory if one of its bounds is strict.
    amount = f" by {duration(by)}" if by else ", since a date or second excludes the end of its period"
    reason = f"the times contradict the bounds{amount}:"
    core = witnesses(system, steps)
    demands = [step for step in steps if step.why in {BoundKind.DELAY_MIN, BoundKind.DELAY_MAX, BoundKind.LEASE}]
    if len(demands) == 1:
        (step,) = demands
        if step.why is BoundKind.DELAY_MIN:
            blamed, since, took = events[step.source], events[step.target], -step.most - by
            seen = f"at most {duration(took)} after" if took >= 0 else f"at least {duration(-took)} before"
            expected = f"at least {duration(-step.most)} after it" if step.most else "after it"
        else:
            blamed, since = events[step.target], events[step.source]
            seen, expected = f"at least {duration(step.most + by)} after", f"at most {duration(step.most)}"
        begin = "the lease began" if step.why is BoundKind.LEASE else "it was sent"
        reason += f" {placed(blamed)} {seen} {begin} ({since.place}), expected {expected}"
        core = tuple(sorted(core, key=lambda part: part.place != blamed.place))
        steps = [part for part in steps if part is not step]
    if all(step.why in _OF_SKEW for step in steps):
        steps = sorted(steps, key=lambda part: part.most if part.why is BoundKind.NOT_LATER else -part.most)
    return Fault(FindingKind.CONTRADICTION, reason + describe_steps(system, steps), core)
