"""Confirms and explains a violation of `always reachable`, using only the reference semantics."""

from dscheck.model.layout import State, layout_of
from dscheck.model.system import Instance, Property, System
from dscheck.results.counterexample import Reason
from dscheck.semantics.evaluate import evaluate, scope_of
from dscheck.semantics.explain import explain_formula
from dscheck.semantics.normalise import normalise
from dscheck.semantics.replay import NotConfirmed
from dscheck.semantics.step import transitions

MAX_CONFIRMED_STATES = 500  # The reference semantics is slow.


def explain_trap(system: System, prop: Property, instance: Instance, trap: State) -> tuple[Reason, ...]:
    """Explain that no path leads from `trap` to the goal, or raise `NotConfirmed` if a nearby state satisfies it."""
    layout = layout_of(system)
    states = [normalise(layout, trap)]
    seen = set(states)
    rules: dict[str, None] = {}
    for state in states:
        if evaluate(instance.right, scope_of(system, state)):
            raise NotConfirmed(f"the goal of {prop.name} is still reachable at the end of the run")
        for step in transitions(system, state) if len(states) <= MAX_CONFIRMED_STATES else ():
            rules[system.rules[step.rule].name] = None
            if step.successor is not None and (successor := normalise(layout, step.successor)) not in seen:
                seen.add(successor)
                states.append(successor)
    reasons = explain_formula(system, instance.right, trap, trap)
    if [reason.text for reason in reasons] == [prop.text]:
        reasons = reasons[0].because
    remaining = "steps that remain possible" + (" include" if len(states) > MAX_CONFIRMED_STATES else ":")
    return (
        *(Reason(f"for {name} = {value}", "") for name, value in instance.bindings.items()),
        Reason(prop.text, "false here and in every state that can follow", reasons),
        Reason(f"{remaining} {', '.join(rules)}" if rules else "no step is possible", ""),
    )
