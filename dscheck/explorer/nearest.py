"""Breadth-first search from the explorer's current state to the nearest state that satisfies a goal."""

from collections.abc import Iterator
from dataclasses import replace

from dscheck.base.diagnostics import UserError
from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits
from dscheck.base.property_kinds import Method
from dscheck.explorer.formulas import FORMULA, with_formula
from dscheck.explorer.position import Position
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.explanations.descriptions import failure_text
from dscheck.model_checking.model.expressions import Literal
from dscheck.model_checking.model.lowering.context import disjunction, enabled_somewhere, negation
from dscheck.model_checking.model.system import Property, Refinement, Rule, System
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.semantics.replay import Run, replay
from dscheck.model_checking.timing.runs.history import continuing
from dscheck.model_checking.verdicts.clock_searches import with_confirmed_runs
from dscheck.model_checking.verdicts.expectations import end_text, stop_text
from dscheck.model_checking.verdicts.next_command import moves_of
from dscheck.results.links import RunLink


def nearest(position: Position, goal: str, limits: Limits) -> tuple[RunLink, str]:
    """Extend the run by a shortest path to the goal, and return its link with a status message.

    Args:
        position: where the search starts. Bounds and liveness properties concern whole runs, so their search
            starts from the initial states instead, or for liveness from the end of the check's scenario.
        goal: a formula; a property name, to find its counterexample or witness; or a step such as `Node[0] enter`
            or `enter`, to find a state in which it is enabled.
        limits: the search limits.

    Raises:
        UserError: the goal is invalid or unreachable, or a limit was reached.
    """
    system = _system_for_goal(position, " ".join(goal.split()))
    target = system.properties[0]
    from_start = bool(target.instances) or target.limit is not None
    if not from_start:
        if position.failed:
            raise UserError("the run cannot continue after a failed step", "go back")
        system = continuing(system, [position.run])
    prefixes = position.scenario_runs if target.instances else []
    if prefixes:
        system = continuing(system, prefixes)

    def search(variant: System) -> Exploration:
        return explore_system(variant, limits=limits, stop_at=target.name.__eq__, reduce="none")

    exploration = search(system)
    if system.timing is not None:
        exploration = with_confirmed_runs(system, exploration, target.name.__eq__, search)
    violation = exploration.violations.get(target.name)
    if violation is None:
        if target.name in exploration.unconfirmed:
            raise UserError(f"unknown: {stop_text(exploration, limits)}")
        if target.name in exploration.unevaluated:
            raise UserError(
                f"the formula cannot be evaluated in some state: {failure_text(exploration.unevaluated[target.name])}"
            )
        if exploration.end is SearchEnd.EXHAUSTED:
            raise UserError(
                f"there is no match among the {exploration.statistics.states:,} states reachable"
                + " from here" * (not from_start)
                + " from the end of the scenario" * bool(prefixes)
            )
        raise UserError(
            f"unknown: {end_text(exploration.end, limits)}; no match in {exploration.statistics.states:,} states"
        )
    run = replay(system, violation.schedule)
    prefix = next((one for one in prefixes if one.states[-1] == run.initial), Run(run.initial, ()))
    run = Run(prefix.initial, (*prefix.steps, *run.steps))
    moves = moves_of(system, run)
    if not from_start:
        return position.after(*moves), f"steps taken: {len(moves)}" if moves else "the current state already matches"
    message = f"found a counterexample from {'the end of the scenario' if prefixes else 'an initial state'}"
    loop = None if violation.loop is None else len(prefix.steps) + violation.loop.begins
    if loop is not None:
        message += "; it may stop here forever" if loop == len(moves) else f"; steps after step {loop} repeat forever"
    return replace(position.address, start=position.initial.index(run.states[0]), steps=moves, loop=loop), message


def _system_for_goal(position: Position, goal: str) -> System:
    """Return the system with properties of a single name, which is violated exactly where the goal is satisfied."""
    system = position.system
    if parts := tuple(prop for prop in system.properties if prop.name == goal and isinstance(prop.origin, Refinement)):
        return replace(system, properties=parts)  # One part is for the steps, and one for the initial state.
    target = next((prop for prop in system.properties if prop.name == goal and prop.kind != "tight"), None)
    if target is None and (rules := list(_rules_named(system, goal))):
        target = Property(FORMULA, "reachable", disjunction(*map(enabled_somewhere, rules)))
    if target is None:
        system = with_formula(position, goal)
        target = next(prop for prop in system.properties if prop.name == FORMULA)
    if target.method in {Method.GOAL, Method.PROBABILITIES}:
        target = Property(FORMULA, "invariant", negation(target.condition))
    return replace(system, properties=(target,))


def _rules_named(system: System, goal: str) -> Iterator[Rule]:
    for rule in system.rules:
        if goal in {rule.name, f"network {rule.name}"}:
            yield rule
        for index in range(system.processes.get(rule.process or "", 0)):
            if goal == f"{system.process_name(rule.process or '', index)} {rule.name}":
                own, *rest = rule.parameters
                yield replace(rule, parameters=(replace(own, over=Literal(frozenset({index}), own.over.domain)), *rest))
