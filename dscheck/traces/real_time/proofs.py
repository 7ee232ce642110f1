"""Turns a path or cycle of real-time constraints into a readable proof."""

from collections.abc import Callable, Sequence
from fractions import Fraction

from dscheck.base.record import record
from dscheck.base.wording import counted
from dscheck.traces.event_descriptions import described, placed, witness
from dscheck.traces.events.event import Event
from dscheck.traces.finding import Fault, Witness
from dscheck.traces.real_time.bounds_on_time import BoundKind, TimeSystem
from dscheck.traces.time_formatting import format_duration, format_timestamp

_MAX_STEPS = 6  # Further steps are only counted.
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
    bounds = system.bounds
    steps: list[ProofStep] = []
    before = -1
    for at in (*chosen[start:], *chosen[:start]):
        source = bounds.source[at]
        target = bounds.target[at]
        most = Fraction(int(bounds.most[at]) + (at in system.strict), system.scale)
        why = system.why[at]
        if before >= 0 and joins(before, at):
            last = steps.pop()
            source = last.source
            most = last.most + most
            why = last.why if why in (BoundKind.PERIOD_START, BoundKind.PERIOD_END) else why
        steps.append(ProofStep(why, source, target, most))
        before = at
    return steps


def describe_steps(system: TimeSystem, steps: Sequence[ProofStep], unit: str) -> str:
    """Describe each step on an indented line."""
    lines = [describe_step(system, step, unit) for step in steps[:_MAX_STEPS]]
    if len(steps) > _MAX_STEPS:
        lines.append(f"and {counted(len(steps) - _MAX_STEPS, 'bound')} more")
    return "".join(f"\n  {line}" for line in lines)


def describe_step(system: TimeSystem, step: ProofStep, unit: str) -> str:
    """Describe one step with its values."""
    events = system.columns.events
    source, target = (events[at] if at < len(events) else None for at in (step.source, step.target))
    if source is None or target is None:
        return _by_skew(system, step, unit)
    most = format_duration(abs(step.most), unit)
    least = f"at least {most} " if step.most else ""
    templates: dict[BoundKind, Callable[[Event, Event], str]] = {
        BoundKind.CLOCK_SLOW: lambda a, b: (
            f"the clock of {a.node} shows {_elapsed(a, b, unit)} from {a.place} to {b.place}, so at most {most} pass"
        ),
        BoundKind.CLOCK_FAST: lambda a, b: (
            f"the clock of {a.node} shows {_elapsed(b, a, unit)} from {b.place} to {a.place}, so at least {most} pass"
        ),
        BoundKind.NODE_ORDER: lambda a, b: f"{b.place} is before {a.place} on {a.node}",
        BoundKind.FILE_ORDER: lambda a, b: f"{b.place} is before {a.place} in the file, whose order is total",
        BoundKind.CAUSE: lambda a, b: f"{placed(b)} happened before {placed(a)}, by the vector clocks",
        BoundKind.SIMULTANEOUS: lambda a, b: f"{described(a)} at the same moment as {placed(b)}",
        BoundKind.DELAY_MIN: lambda a, b: f"{placed(a)} {least}after it was sent ({b.place})",
        BoundKind.DELAY_MAX: lambda a, b: f"{placed(b)} at most {most} after it was sent ({a.place})",
        BoundKind.LEASE: lambda a, b: f"{placed(a)} and holds it for at most {most}, to {b.place}",
    }
    return templates[step.why](source, target)


def witnesses(system: TimeSystem, steps: Sequence[ProofStep], unit: str) -> tuple[Witness, ...]:
    """Return the events of the steps, with their timestamps."""
    events = system.columns.events
    named = dict.fromkeys(at for step in steps for at in (step.source, step.target) if at < len(events))
    return tuple(clock_witness(events[at], unit) for at in named)


def clock_witness(event: Event, unit: str, role: str = "") -> Witness:
    """Present an event with its timestamp."""
    shown = "" if event.time is None else f"clock shows {format_timestamp(event.time, unit)}"
    return witness(event, ", ".join(part for part in (role, shown) if part))


def contradiction(system: TimeSystem, steps: Sequence[ProofStep], unit: str) -> Fault:
    """Explain a negative cycle. If it has exactly one delay or lease bound, present that bound as violated."""
    events = system.columns.events
    by = -sum(step.most for step in steps)
    # A cycle of length 0 is contradictory if one of its bounds is strict.
    amount = f" by {format_duration(by, unit)}" if by else ", since a date or second excludes the end of its period"
    reason = f"the times contradict the bounds{amount}:"
    core = witnesses(system, steps, unit)
    demands = [step for step in steps if step.why in {BoundKind.DELAY_MIN, BoundKind.DELAY_MAX, BoundKind.LEASE}]
    if len(demands) == 1:
        (step,) = demands
        if step.why is BoundKind.DELAY_MIN:
            blamed = step.source
            since = step.target
            took = -step.most - by
            if took < 0:
                seen = f"at least {format_duration(-took, unit)} before"
            elif by:
                seen = f"at most {format_duration(took, unit)} after"
            else:
                seen = f"less than {format_duration(took, unit)} after" if took else "before"
            expected = f"at least {format_duration(-step.most, unit)} after it" if step.most else "after it"
        else:
            blamed = step.target
            since = step.source
            seen = f"{'at least' if by else 'more than'} {format_duration(step.most + by, unit)} after"
            expected = f"at most {format_duration(step.most, unit)}"
        begin = "the lease began" if step.why is BoundKind.LEASE else "it was sent"
        reason += f" {placed(events[blamed])} {seen} {begin} ({events[since].place}), expected {expected}"
        core = tuple(sorted(core, key=lambda part: part.place != events[blamed].place))
        steps = [part for part in steps if part is not step]
    if all(step.why in {BoundKind.NOT_LATER, BoundKind.NOT_EARLIER} for step in steps):
        steps = sorted(steps, key=lambda part: part.most if part.why is BoundKind.NOT_LATER else -part.most)
    return Fault("contradiction", reason + describe_steps(system, steps, unit), core)


def _by_skew(system: TimeSystem, step: ProofStep, unit: str) -> str:
    later = step.why is BoundKind.NOT_LATER
    event = system.columns.events[step.target if later else step.source]
    real = system.origin + (step.most if later else -step.most)
    edge = "latest" if later else "earliest"
    recorded = format_timestamp(event.time or 0, unit)
    return f"{placed(event)} at {recorded} by its clock, so at {format_timestamp(real, unit)} at the {edge}"


def _elapsed(first: Event, second: Event, unit: str) -> str:
    return format_duration((second.time or 0) - (first.time or 0), unit)
