"""The searches that complete partial-order reduction.

The reduced search proves that no property is violated. Shortest counterexamples, witnesses and coverage need all
interleavings, which are explored only until those are found.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace

from dscheck.engines.merging import not_searched
from dscheck.engines.precedence import Precedence
from dscheck.engines.reductions.dead_messages import stuttering_invariants
from dscheck.engines.reductions.partial_order import Order, coverage_mask
from dscheck.limits import SearchEnd, end_of
from dscheck.model.domains import Bool
from dscheck.model.expressions import Apply, Expression
from dscheck.model.system import Property, System
from dscheck.results.verdict import Outcome
from dscheck.search.exploration import Exploration

StopAt = Callable[[str], bool]
Explore = Callable[[System, Sequence[Precedence], StopAt | None], Exploration]  # None: the user's stop condition
_GOAL = "goal of the unreduced search"
_NOT_SHORTEST = "not all interleavings were explored, so shorter runs may exist"


def explore_with_partial_order(system: System, order_keeping: Callable[[int], Order], explore: Explore) -> Exploration:
    """Explore `system` with partial-order reduction, and with as few unreduced searches as possible.

    `order_keeping` returns the prioritised moves that preserve the given coverage mask.

    Raises:
        Refused: no move can be prioritised.
    """
    order = order_keeping(0)
    releases = {prop.name for prop in system.properties if prop.kind == "release"}
    # A prioritised step looks like stuttering to a step property, and stuttering could violate it in a later state.
    steps = replace(system, properties=tuple(prop for prop in system.properties if prop.kind == "step"))
    still = [replace(prop, name=f"a prioritised step and {prop.name}") for prop in stuttering_invariants(steps)]
    first = explore(_with_properties(system, still), order.precedences, lambda name: name not in releases)
    result = replace(_without(first, still), notes=(*first.notes, *order.sentences))
    if first.violations.keys() - releases:
        whole = _explore_unreduced(system, explore, "a violation needs its shortest counterexample")
        if whole.end in {SearchEnd.EXHAUSTED, SearchEnd.FOUND}:
            return whole
        # A formula that fails may be a `reachable` that the unreduced search no longer evaluates by then.
        more = {
            name: violation
            for name, violation in result.violations.items()
            if name not in whole.violations and not violation.formula
        }
        outcomes = {**whole.outcomes, **dict.fromkeys(more, Outcome.VIOLATED)}
        combined = replace(whole, outcomes=outcomes, violations={**whole.violations, **more})
        return _note_not_shortest(combined) if more else whole
    if result.end is not SearchEnd.EXHAUSTED:
        return _note_not_shortest(result)
    fired = [rule for rule, count in enumerate(result.fired) if count]
    missing = ~coverage_mask(system, fired, result.branches)
    if order.doubtful & missing:
        try:
            careful = explore(system, order_keeping(missing).precedences, None)
        except KeyboardInterrupt as interrupt:
            return not_searched(system, result, end_of(interrupt))
        result = replace(
            careful,
            fired=tuple(map(max, result.fired, careful.fired)),
            branches=bytes(map(max, result.branches, careful.branches)),
            notes=result.notes,
        )
        if result.unjudged:
            return _explore_unreduced(system, explore, "a formula cannot be evaluated in some state")
        if result.end is not SearchEnd.EXHAUSTED:
            return _note_not_shortest(result)
    return _with_witnesses(system, result, explore)


def _with_witnesses(system: System, result: Exploration, explore: Explore) -> Exploration:
    """Add the shortest witnesses to a result, and find out which antecedents of implications are ever true."""
    sought_properties = [prop for prop in system.properties if prop.kind in {"reachable", "release"}]
    # The deepest goal comes first, because the others are found on the way.
    sought_properties.sort(key=lambda prop: -len(run.steps) if (run := result.witnesses.get(prop.name)) else 0)
    goals: dict[str | tuple[str, str], Property] = {
        prop.name: _never(prop.condition) if prop.kind == "reachable" else replace(prop, name=_GOAL, antecedents=())
        for prop in sought_properties
    }
    for prop in system.properties:
        goals |= {
            (prop.name, text): _never(left)
            for text, left in prop.antecedents
            if (prop.name, text) in result.unexercised
        }
    whole = None
    for name, goal in goals.items():
        if whole is None or not _shows(whole, name):
            sought = explore(_with_properties(system, [goal]), (), lambda name: name == _GOAL)
            if sought.unjudged:
                return _explore_unreduced(system, explore, "a formula cannot be evaluated in some state")
            whole = _without(sought, [goal])
            if whole.end is SearchEnd.FOUND:
                continue
            if whole.end is not SearchEnd.EXHAUSTED and all(_shows(result, key) for key in goals):
                return _note_not_shortest(result)
            return replace(
                whole, notes=(*whole.notes, "all interleavings were explored: a goal is deep or unreachable")
            )
    if whole is None:
        return result
    fewer, all_orders = result.statistics.states, whole.statistics.states
    note = f"{fewer:,} states with partial-order reduction, and {all_orders:,} without it to find witnesses"
    return replace(
        result,
        statistics=result.statistics if fewer >= all_orders else replace(whole.statistics, complete=True),
        outcomes={**result.outcomes, **{prop.name: whole.outcomes[prop.name] for prop in sought_properties}},
        violations=whole.violations,
        witnesses=whole.witnesses,
        unexercised=(),
        notes=(*result.notes, note),
    )


def _never(condition: Expression) -> Property:
    return Property(_GOAL, "invariant", Apply("not", (condition,), Bool()))


def _shows(result: Exploration, name: str | tuple[str, str]) -> bool:
    return name in {*result.witnesses, *result.violations} if isinstance(name, str) else name not in result.unexercised


def _explore_unreduced(system: System, explore: Explore, reason: str) -> Exploration:
    result = explore(system, (), None)
    return replace(result, notes=(*result.notes, f"all interleavings were explored: {reason}"))


def _note_not_shortest(result: Exploration) -> Exploration:
    return replace(result, notes=(*result.notes, *[_NOT_SHORTEST] * bool(result.violations or result.witnesses)))


def _with_properties(system: System, more: Sequence[Property]) -> System:
    return replace(system, properties=(*system.properties, *more))


def _without(result: Exploration, added: Sequence[Property]) -> Exploration:
    """Remove the auxiliary properties from a result."""
    names = {prop.name for prop in added}
    return replace(
        result,
        outcomes={name: outcome for name, outcome in result.outcomes.items() if name not in names},
        kinds={name: kind for name, kind in result.kinds.items() if name not in names},
        violations={
            name: violation
            for name, violation in result.violations.items()
            if names.isdisjoint({name, violation.formula})
        },
        unjudged={name: failed for name, failed in result.unjudged.items() if name not in names},
    )
