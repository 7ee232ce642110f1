"""What a search under a state constraint has and has not shown."""

from dataclasses import replace

from dscheck.model.constraints import CONSTRAINT
from dscheck.model.system import System
from dscheck.property_kinds import KINDS, Claim
from dscheck.results.verdict import Outcome
from dscheck.search.exploration import Exploration


def after_pruning(system: System, exploration: Exploration) -> Exploration:
    """Translate the result of searching `constrained(system)` into a result about `system`."""
    if system.constraint is None:
        return exploration
    *fired, pruned = exploration.fired
    kinds = {name: kind for name, kind in exploration.kinds.items() if name != CONSTRAINT}
    has_run = {*exploration.violations, *exploration.witnesses}
    is_whole = not pruned and CONSTRAINT not in exploration.unevaluated
    # Only a safety property can hold under a constraint. All others depend on the whole state graph.
    valid = {name for name, kind in kinds.items() if is_whole or KINDS[kind].claim is Claim.SAFETY or name in has_run}
    outcomes = {name: exploration.outcomes[name] if name in valid else Outcome.UNKNOWN for name in kinds}
    depths = {name: depth for name, depth in exploration.depths.items() if name in valid}
    counts = exploration.statistics
    transitions = max(0, counts.transitions - pruned)
    statistics = replace(counts, transitions=transitions, pruned=pruned, complete=counts.complete and is_whole)
    return replace(
        exploration, statistics=statistics, outcomes=outcomes, kinds=kinds, depths=depths, fired=tuple(fired)
    )
