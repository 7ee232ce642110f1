"""Explains a missed deadline in a counterexample, by naming the actions that were enabled but not taken.

A `within` property demands that a *goal*, such as entering the critical section, follows a request within some time. In
a spec, only timers and message delays limit how much time passes. An `action`, a step that a process takes on its own,
may wait arbitrarily long even if it is fair. So `fair action enter when granted` misses every deadline, although the
counterexample shows nothing that is slow. This module then adds lines to the explanation, such as:

    :12 Node[0] enter is enabled from time 3 to 11
"""

from collections.abc import Iterator
from fractions import Fraction

from dscheck.base.explanation_errors import explanatory
from dscheck.base.time_units import time_text
from dscheck.model_checking.explanations.obstacles import obstacles_to
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.semantics.replay import Run
from dscheck.model_checking.semantics.step import rule_transitions
from dscheck.model_checking.timing.runs.confirm import Times
from dscheck.results.counterexample import Reason

_MAX_ACTIONS = 3
_Action = tuple[int, Value]  # An action of one process: its index in `System.rules`, and the ID of that process.


@explanatory
def idle_actions(run: Run, times: Times, start: int) -> Iterator[Reason]:
    """Yield a line for each action that the goal needs, and that stays enabled while time passes after the request.

    An action is needed if the run takes it later, or if it could bring the goal closer at the end of the run, according
    to `obstacles`. Only the few that were enabled longest are named.

    Args:
        run: The counterexample as it is shown.
        times: The real time of each of its steps. Its `wait` spans the steps from the request to the missed deadline.
        start: The index in `times` of the first state of `run`.
    """
    system, wait = times.run.system, times.run.wait
    assert wait is not None
    first = max(wait.since - start, 0)
    providers = obstacles_to(system, wait.instance.goal, run).providers
    idle: dict[_Action, tuple[Fraction, Fraction]] = {}  # The latest period in which each was enabled and not taken.
    for position, state in enumerate(run.states[first : wait.until - start], first):
        before, after = times.real[start + position], times.real[start + position + 1]
        if before == after:
            continue
        later = {(step.rule, step.bindings[0].value) for step in run.steps[position:] if step.bindings}
        for number, rule in enumerate(system.rules):
            if rule.kind != "action" or rule.is_fault:
                continue
            for action in {(number, step.bindings[0].value) for step in rule_transitions(system, number, state)}:
                if rule.span in providers or action in later:
                    since, until = idle.get(action, (before, before))
                    is_taken = position and _action_of(run, position) == action
                    idle[action] = (since if until == before and not is_taken else before, after)
    unit = times.run.timing.durations.unit
    longest = sorted(idle.items(), key=lambda item: (item[1][0] - item[1][1], item[0]))
    for (number, index), (since, until) in longest[:_MAX_ACTIONS]:
        rule = system.rules[number]
        who = system.process_name(rule.process or "", index)
        # If the guard compares times, it may be false during a part of the period.
        waits = "is enabled" if rule.declared_guard is None else "waits for nothing but its clock"
        period = f"from time {time_text(since, unit)} to {time_text(until, unit)}"
        yield Reason(f":{system.source.line_of(rule.span)} {who} {rule.name} {waits} {period}", "")
    if idle:
        yield Reason("even a fair action has no deadline; to bound it, take its step in a handler or on a timer", "")


def _action_of(run: Run, number: int) -> _Action:
    """Identify the step with this 1-based number."""
    step = run.steps[number - 1]
    return step.rule, step.bindings[0].value if step.bindings else None
