"""Detection of timing assumptions that suppress a timeout while other steps continue.

The main search finds a delayed timeout only in a final state. Here it is delayed in a state from which no run of
protocol steps ends the delay: a trap of `always reachable not delayed`. As for final states, faults do not count as a
way out. An additional step therefore ends all faults, and the goal is required only after it.
"""

from dataclasses import replace

from dscheck.model.domains import Id, element_of
from dscheck.model.effects import Write
from dscheck.model.expressions import Expression, Let, Literal, Quantified, Read
from dscheck.model.lowering.assumptions import DELAYS, released_name
from dscheck.model.lowering.context import BOOL, FALSE, TRUE, conjunction, disjunction, negation
from dscheck.model.system import Instance, Property, Rule, System, Variable
from dscheck.results.verdict import Outcome
from dscheck.search.exploration import Exploration, SearchEnd, Violation
from dscheck.semantics.replay import Schedule
from dscheck.verdicts.follow_up_searches import Search

_FAULTS_ENDED = Read("faults have ended", (), BOOL)


def with_suppressed_timeouts(system: System, exploration: Exploration, search: Search) -> Exploration:
    """Recheck the assumptions that hold after a complete search. They become unknown if a limit prevents that."""
    held = [
        prop
        for prop in system.properties
        if prop.kind == "assumption"
        and exploration.outcomes[prop.name] is Outcome.HOLDS
        and released_name(prop.name) in exploration.violations  # Otherwise it is violated for never releasing.
    ]
    if not held:
        return exploration
    result = search(_with_end_of_faults(system, held), "")
    outcomes = dict(exploration.outcomes)
    violations = dict(exploration.violations)
    depths = dict(exploration.depths)
    for prop in held:
        outcomes[prop.name] = result.outcomes[prop.name]
        if trap := result.violations.get(prop.name):
            run = _original_run(system, trap.schedule)
            violations[prop.name] = Violation(prop.name, "assumption", run)
            if result.end is SearchEnd.EXHAUSTED:
                depths[prop.name] = len(run.steps) - 1
    rechecked = replace(exploration, outcomes=outcomes, violations=violations, depths=depths)
    if result.end is SearchEnd.EXHAUSTED:
        return rechecked
    note = (
        "all states were explored, but the second search, for a timeout that an assumption suppresses, "
        f"stopped after {result.statistics.states:,} states"
    )
    statistics = replace(exploration.statistics, complete=False)
    return replace(rechecked, end=result.end, statistics=statistics, notes=(*exploration.notes, note))


def _with_end_of_faults(system: System, assumptions: list[Property]) -> System:
    """Add the variable, the step and the properties. The variable and the step come last."""
    flag = _FAULTS_ENDED.variable
    has_faults = any(rule.is_fault for rule in system.rules)
    may_fail = negation(_FAULTS_ENDED) if has_faults else TRUE
    is_delayed = disjunction(*(dict(prop.antecedents)[DELAYS] for prop in assumptions))
    end = Rule(flag, "action", None, (), conjunction(may_fail, is_delayed), (Write(flag, (), TRUE),))
    rules = (replace(rule, guard=conjunction(may_fail, rule.guard)) if rule.is_fault else rule for rule in system.rules)
    return replace(
        system,
        variables=(*system.variables, Variable(flag, (), BOOL, "shared", ghost=True, hidden=True)),
        initial=(*system.initial, Write(flag, (), FALSE if has_faults else TRUE)),
        rules=(*rules, *[end] * has_faults),
        properties=tuple(
            Property(prop.name, "always reachable", TRUE, instances=tuple(map(_delay_ends, _delays(prop))))
            for prop in assumptions
        ),
    )


def _delays(assumption: Property) -> list[Expression]:
    """Return, for each owner of the timer, the formula that its timeout is delayed."""
    someone = dict(assumption.antecedents)[DELAYS]
    assert isinstance(someone, Quantified)
    ids = element_of(someone.over.domain)
    assert isinstance(ids, Id)
    return [Let(someone.name, Literal(index, ids), someone.body, BOOL) for index in range(ids.size)]


def _delay_ends(is_delayed: Expression) -> Instance:
    return Instance({}, TRUE, negation(conjunction(_FAULTS_ENDED, is_delayed)))


def _original_run(system: System, run: Schedule) -> Schedule:
    assert run.initial is not None
    steps = (
        step._replace(successor=step.successor and step.successor[:-1])
        for step in run.steps
        if step.rule < len(system.rules)
    )
    return Schedule(run.initial[:-1], tuple(steps))
