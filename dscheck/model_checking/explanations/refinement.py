"""Confirms and explains a violated refinement by running the abstract spec in the reference semantics."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from dscheck.base.explanation_errors import explaining
from dscheck.base.internal_errors import NotConfirmed
from dscheck.model_checking.explanations.descriptions import Describer, failure_text
from dscheck.model_checking.model.domains import contains
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.lowering.context import TRUE
from dscheck.model_checking.model.lowering.formulas.embedding import is_array
from dscheck.model_checking.model.range_checks import format_domain
from dscheck.model_checking.model.system import Refinement, System
from dscheck.model_checking.semantics.evaluate import EvaluationScope, StepFailed, evaluate, scope_of
from dscheck.model_checking.semantics.explaining.explain import explain_in_scope
from dscheck.model_checking.semantics.step import Transition, initial_states, rule_transitions
from dscheck.results.counterexample import Reason


def explain_refinement(system: System, refinement: Refinement, states: Sequence[State]) -> tuple[Reason, ...]:
    """Explain why the last step through `states` has no abstract counterpart, or the only state is not initial.

    Raises:
        NotConfirmed: The abstract spec does allow it.
    """
    abstract = refinement.abstract
    describer = Describer(abstract, layout_of(abstract))
    mapped = [_abstract_state(system, refinement, state) for state in states[-2:]]
    titles = ["abstract state"] if len(mapped) == 1 else ["abstract state before the last step", "and after it"]
    shown = [
        Reason(title, "", tuple(Reason(*entry) for entry in describer.values(state)))
        for title, state in zip(titles, mapped, strict=True)
    ]
    for state in mapped:
        for slot, name, domain in describer.shown_slots():
            if not contains(domain, state[slot]):
                return (*shown, Reason(f"{name} is outside its type {format_domain(domain)}", ""))
    if len(mapped) == 1:
        return (*shown, _why_not_initial(describer, mapped[0]))
    before, after = mapped
    if before == after:
        raise NotConfirmed("the last step does not change the abstract state")
    attempts = []
    for index, rule in enumerate(abstract.rules):
        if any(step.successor == after for step in rule_transitions(abstract, index, before)):
            raise NotConfirmed(f"the abstract action {rule.name} matches the last step")
        with explaining():
            attempts.append(_closest_attempt(describer, index, before, after))
    attempts.sort(key=lambda attempt: attempt[0])
    because = tuple(reason for _, reason in attempts)
    return (*shown, Reason(f"no action of {abstract.source.path} makes this change", "", because))


def _abstract_state(system: System, refinement: Refinement, state: State) -> State:
    values = evaluate(refinement.mapping, scope_of(system, state))
    slots = []
    for variable, value in zip(refinement.abstract.variables, values, strict=True):
        slots += [entry for _, entry in value] if is_array(refinement.abstract, variable) else [value]
    return tuple(slots)


def _differences(describer: Describer, state: State, wanted: State) -> list[str]:
    pairs = zip(describer.values(state), describer.values(wanted), strict=True)
    return [f"{name} = {value}" for (name, value), (_, other) in pairs if value != other]


def _why_not_initial(describer: Describer, state: State) -> Reason:
    candidates, _ = initial_states(describer.system)
    if state in candidates:
        raise NotConfirmed("the abstract state is initial")
    nearest = min((_differences(describer, candidate, state) for candidate in candidates), key=len, default=[])
    detail = f"the nearest one has {', '.join(nearest)}" if nearest else "its initialisation fails"
    return Reason(f"this is not an initial state of {describer.system.source.path}", "", (Reason(detail, ""),))


def _closest_attempt(describer: Describer, index: int, before: State, after: State) -> tuple[int, Reason]:
    """Explain the binding of an action that comes closest to `after`, and return its number of wrong variables."""
    abstract = describer.system
    rule = abstract.rules[index]
    enabled = list(rule_transitions(abstract, index, before))
    unguarded = replace(abstract, rules=tuple(replace(other, guard=TRUE) for other in abstract.rules))

    def distance(step: Transition) -> int:
        return len(after) + 1 if step.successor is None else len(_differences(describer, step.successor, after))

    step = min([*enabled, *rule_transitions(unguarded, index, before)], key=distance, default=None)
    if step is None:
        return len(after) + 1, Reason(f"{rule.name} is not enabled", "")
    label = describer.step(before, step).label
    if step.successor == after:
        scope = replace(scope_of(abstract, before), bindings={binding.name: binding.value for binding in step.bindings})
        return 0, Reason(f"{label} would, but is not enabled", "", tuple(_guard_reasons(scope, index)))
    if step not in enabled:
        outcome = "is not enabled"
    elif step.failed is not None:
        outcome = f"fails: {failure_text(step.failed)}"
    else:
        outcome = f"gives {', '.join(_differences(describer, step.successor or before, after))}"
    return distance(step), Reason(f"{label} {outcome}", "")


def _guard_reasons(scope: EvaluationScope, index: int) -> Iterator[Reason]:
    guard = scope.system.rules[index].guard
    try:
        evaluate(guard, scope)
    except StepFailed as stopped:
        yield Reason(failure_text(stopped.failed), "")
    else:
        yield from explain_in_scope(guard, scope)
