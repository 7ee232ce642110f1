"""How is a run told that was found while processes changed places? With every process in its own."""

from dataclasses import replace

from dscheck.engines.native.interpreting.plan import Exchange, Interpreted, ProgramStepper
from dscheck.explore.finding import Exploration
from dscheck.model.layout import State
from dscheck.semantics.replay import NotConfirmed, Schedule, ScheduledStep
from dscheck.semantics.step import rule_transitions


class SymmetricStepper(ProgramStepper):
    """The definition, in whose normalised states processes may have changed places."""

    def normalise(self, raw: State) -> State:
        """See `Stepper`."""
        return self._plan.canonical(raw)[0]


def with_real_processes(plan: Interpreted, found: Exploration) -> Exploration:
    """What was found, with runs that have every process in its own place."""
    return replace(
        found,
        violations={
            name: replace(each, schedule=_real(plan, each.schedule)) for name, each in found.violations.items()
        },
        witnesses={name: _real(plan, each) for name, each in found.witnesses.items()},
    )


def _real(plan: Interpreted, schedule: Schedule) -> Schedule:
    """The run of which this one shows every state with its processes in order."""
    state = schedule.initial
    if state is None:
        return schedule
    back: list[Exchange] = []  # what leads from the state in order to that of the run
    steps = []
    for wanted in schedule.steps:
        successor, exchanges = _taken(plan, state, wanted)
        if successor is None or wanted.successor is None:
            steps.append(wanted)
            break
        steps.append(wanted._replace(successor=plan.exchanged(successor, back)))
        back = [*reversed(exchanges), *back]
        state = wanted.successor
    return Schedule(schedule.initial, tuple(steps))


def _taken(plan: Interpreted, state: State, wanted: ScheduledStep) -> tuple[State | None, list[Exchange]]:
    """The state to which a step really leads, and what puts its processes in order."""
    for each in rule_transitions(plan.system, wanted.rule, state):
        if wanted.successor is None:
            if each.failed is not None and wanted.failed is not None and each.failed.failure == wanted.failed.failure:
                return None, []
        elif each.successor is not None and (wanted.counts is None or each.weights(plan.system) == wanted.counts):
            ordered, exchanges = plan.canonical(each.successor)
            if ordered == wanted.successor:
                return each.successor, exchanges
    raise NotConfirmed(f"{plan.system.rules[wanted.rule].name} cannot be taken as reported")
