"""When the nodes of a log may have been down. A process that is killed, or has not started, logs nothing."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Mapping, Sequence

from dscheck.conformance.constraints import RecordedStep
from dscheck.conformance.event_classes import EventClasses
from dscheck.conformance.name_matching import rules_named
from dscheck.model_checking.engines.recordable_steps import Process
from dscheck.model_checking.model.system import System
from dscheck.traces.causality.late_sends import max_lag
from dscheck.traces.causality.time_intervals import truncations
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.packed_events import marks_of, times_of

_Moment = tuple[int, int]  # a timestamp, or 0 if some event lacks one, and the index of an event


def fault_of(system: System, step: RecordedStep) -> str:
    """Return `crash` or `recover` if a step records that fault, or else an empty string."""
    if step.is_torn:
        return "crash"
    kinds = {system.rules[at].kind for at in step.first.rules or ()}
    return next(iter(kinds & {"crash", "recover"}), "")


def may_recover(system: System, steps: Mapping[int, RecordedStep], hidden: Iterable[int]) -> bool:
    """Return whether a recovery is hidden or recorded, or a process takes a step after its crash."""
    crashed = set()
    for step in steps.values():
        fault = fault_of(system, step)
        if fault == "recover" or step.actor in crashed:
            return True
        if fault:
            crashed.add(step.actor)
    return any(system.rules[at].kind == "recover" for at in hidden)


def without_start_ups(
    system: System, classes: EventClasses, chosen: Sequence[int], words: Mapping[str, str]
) -> Sequence[int]:
    """Omit the recoveries with which the log of a node begins, if the spec has none. They are its start-up lines.

    Args:
        chosen: the indices of events, in program order.
    """

    def is_bare_recovery(event: Event) -> bool:
        has_values = bool(event.variables or event.before or event.arguments)
        return event.kind == "internal" and words.get(event.action or "", event.action) == "recover" and not has_values

    recoveries = {number for number, event in classes.representatives.items() if is_bare_recovery(event)}
    if not recoveries or rules_named(system, "recover"):
        return chosen
    nodes = classes.column("node")
    started = set()
    kept = []
    for at in chosen:
        if nodes[at] in started or classes.class_of[at] not in recoveries:
            started.add(nodes[at])
            kept.append(at)
    return kept


def are_faults_dated(trace: Trace, system: System, steps: Mapping[int, RecordedStep], observers: Iterable[int]) -> bool:
    """Return whether the timestamps clearly order each crash and recovery with the steps that can observe it."""
    faults = {index for index, step in steps.items() if fault_of(system, step)}
    others = [index for index in observers if index not in faults]
    if not marks_of(trace.events, "time").all():
        return not others
    times = times_of(trace.events).tolist()
    dates = sorted(times[index] for index in faults)
    margin = max_lag(trace) + int(truncations(trace).max()) + 2 * (trace.header.skew or 0)
    # The two positions are equal if no fault lies within the margin around a step.
    return all(bisect_left(dates, times[at] - margin) == bisect_right(dates, times[at] + margin) for at in others)


class Absences:
    """Finds the processes that may have been down during a recorded step, among those that the spec lets crash.

    Args:
        is_finished: the logs hold every crash, so a node is up after its last line, and even if it has none.

    Attributes:
        records_crashes: some event is a crash, so the end of a node's log does not suggest one.
    """

    def __init__(self, trace: Trace, system: System, steps: Mapping[int, RecordedStep], *, is_finished: bool) -> None:
        self._is_finished = is_finished
        is_timed = marks_of(trace.events, "time").all()
        self._times: list[int] = times_of(trace.events).tolist() if is_timed else [0] * len(trace.events)
        self._is_ordered = is_timed or len(trace.files) < 2
        self._lag = max_lag(trace)
        self._faults = {index: fault_of(system, step) for index, step in steps.items()}
        self.records_crashes = "crash" in self._faults.values()
        mortal = {rule.process for rule in system.rules if rule.kind == "crash" and rule.process}
        self._moments: dict[Process, list[_Moment]] = {
            (name, number): [] for name in mortal for number in range(system.processes[name])
        }
        for moment in sorted(map(self._moment, steps)):
            if (actor := steps[moment[1]].actor) in self._moments:
                self._moments[actor].append(moment)
        self._faulty = {steps[index].actor for index, fault in self._faults.items() if fault}

    def during(self, index: int) -> frozenset[Process]:
        """Return the processes that may have been down at the time of a step."""
        return frozenset(process for process in self._moments if self._is_absent(process, self._moment(index)))

    def _moment(self, index: int) -> _Moment:
        return self._times[index], index

    def _is_absent(self, process: Process, now: _Moment) -> bool:
        own = self._moments[process]
        if not own:  # a node without any event
            return not self._is_finished
        if not self._is_ordered:  # one file for each node, without timestamps
            return process in self._faulty
        position = bisect_right(own, now)
        has_crashed = position > 0 and self._faults[own[position - 1][1]] == "crash"
        if has_crashed:
            return True
        if position == len(own):  # It may have been killed after its last line.
            return not (self.records_crashes or self._is_finished)
        time, following = own[position]
        starts_later = position == 0 and time - now[0] > self._lag
        precedes_fault = bool(self._faults[following])  # A crash may be reported late, and a recovery implies one.
        return starts_later or precedes_fault
