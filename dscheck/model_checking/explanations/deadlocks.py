"""Why the last state of a run is a deadlock."""

from collections.abc import Iterator, Sequence

from dscheck.base.explanation_errors import explanatory
from dscheck.model_checking.explanations.descriptions import Describer, timer_of
from dscheck.model_checking.explanations.disabled_actions import disabled_steps, explain_deadlock
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.real_time import WAITING
from dscheck.model_checking.model.system import Property, System
from dscheck.model_checking.model.values import show
from dscheck.model_checking.semantics.explaining.explain import explain_formula
from dscheck.results.counterexample import Reason, Step


def deadlock_reasons(system: System, prop: Property, state: State, steps: Sequence[Step]) -> tuple[Reason, ...]:
    """Explain why the state is not a valid final state and why no step is enabled."""
    because = explain_formula(system, prop.condition, state, state) if prop.text else _unfinished(system, state)
    text = prop.text or "nothing in flight to an up process, no timer running"
    votes = () if prop.text else _counted_votes(system, state, steps)
    blocked = explain_deadlock(system, prop.condition, state, only_deliveries=bool(votes))
    return (Reason(f"final: {text}", "false", because), *votes, *blocked)


@explanatory
def _counted_votes(system: System, state: State, steps: Sequence[Step]) -> Iterator[Reason]:
    """Name each ordinary handler whose guard refuses a message that a quorum handler has already counted."""
    counted = {
        (vote.message, vote.receiver): number
        for number, step in enumerate(steps, start=1)
        if step.kind == "quorum"
        for vote in step.received
    }
    if not counted:
        return
    reported = set()
    for disabled in disabled_steps(system, state):
        rule = disabled.rule
        if rule.kind != "arrival" or disabled.condition is None or disabled.condition.span is None:
            continue
        domain = next(parameter.domain for parameter in rule.parameters if parameter.name == "message")
        message = show(disabled.bindings["message"], domain, system.singletons)
        if (number := counted.get((message, disabled.who))) and rule.span not in reported:
            reported.add(rule.span)
            line = system.source.line_of(disabled.span)
            text = f":{line} step {number} counted {message}, but it still waits for the ordinary `{rule.name}`"
            remedy = f"to ignore it, move `{disabled.needs}` into an `if`; to accept this end, declare a `final`"
            yield Reason(text, "", (Reason(remedy, ""),))


@explanatory
def _unfinished(system: System, state: State) -> tuple[Reason, ...]:
    """List what violates the default `final` condition: messages in flight and running timers."""
    describer = Describer(system, layout_of(system))
    reasons = []
    for value, (variable, indices) in zip(state, describer.layout.slots, strict=True):
        if variable.role in {"channel", "due"} and value:
            sender, receiver = map(describer.id_text, variable.indices, indices)
            reasons.append(Reason(f"in flight from {sender} to {receiver}", describer.held(variable, value)))
        elif variable.role == "timer" and value:
            keys = (
                [(variable.name, *indices)]
                if value is True
                else [(variable.name, *indices, at) for at in sorted(value)]
            )
            reasons += (Reason(f"timer {timer_of(system, key)}", "running") for key in keys)
        elif variable.name == WAITING:
            timeouts = (timer_of(system, key) for key in value if key[0].startswith("timer "))
            reasons += (Reason(f"timer {timer}", "expired, but its timeout waits") for timer in timeouts)
    return tuple(reasons)
