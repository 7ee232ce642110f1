"""Lowers the fault `clock back`: a physical clock forgets its previous reading, and stays within its offset."""

from collections.abc import Iterator

from dscheck.model_checking.model.expressions import Bound, Read, fields_of
from dscheck.model_checking.model.lowering.context import Lowering, conjunction
from dscheck.model_checking.model.lowering.network.budgets import faults_left, is_left, spending
from dscheck.model_checking.model.lowering.steps.rules import self_parameter
from dscheck.model_checking.model.lowering.timed.clock_deadlines import ClockDeadlines
from dscheck.model_checking.model.physical_time import TIME, reading_variable
from dscheck.model_checking.model.real_time import Operation
from dscheck.model_checking.model.system import Rule


def clock_back_rules(lowering: Lowering, deadlines: ClockDeadlines) -> Iterator[Rule]:
    """Yield the rule of each process set that has the fault. It is also enabled while a process is down or paused."""
    for process in filter(lowering.configuration.may_set_back, lowering.checked.processes):
        own = Bound("self", lowering.id_domain(process))
        clock, _ = fields_of(Read(reading_variable(process), (own,), TIME))
        budget = f"clock back {process}"
        body = (
            deadlines.change(Operation.WAIT, deadlines.now),
            deadlines.change(Operation.STOP, deadlines.time_key(clock)),
            deadlines.read_clocks(),
            *spending(lowering, budget, "faults in total"),
            *deadlines.commit(),
        )
        guard = conjunction(is_left(lowering, budget), faults_left(lowering))
        yield Rule("clock back", "clock_back", process, (self_parameter(lowering, process),), guard, body)


def clock_assumptions(lowering: Lowering) -> Iterator[str]:
    """Yield what a result assumes about the clocks beyond its settings."""
    configuration = lowering.configuration
    durations = configuration.durations
    by_claim: dict[str, list[str]] = {}
    for process in durations.offsets:
        if process in durations.monotonic:
            if process not in durations.drift:
                by_claim.setdefault("drifts", []).append(process)
        elif ("clock", "offset", process) not in durations.written:
            by_claim.setdefault("is ever off (offset 0) or set back", []).append(process)
        elif not configuration.may_set_back(process):
            by_claim.setdefault("is ever set back", []).append(process)
    for claim, processes in by_claim.items():
        yield f"no clock of {' or '.join(processes)} {claim}"
