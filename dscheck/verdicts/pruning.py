"""What a search under a state constraint has and has not shown."""

from dataclasses import replace

from dscheck.model.constraints import CONSTRAINT
from dscheck.model.system import System
from dscheck.results.verdict import Outcome
from dscheck.search.exploration import Exploration

# The properties that can hold under a constraint. All others depend on the whole state graph.
SAFETY_KINDS = frozenset({"invariant", "assumption", "step", "bound", "deadlock", "failure"})


def after_pruning(system: System, exploration: Exploration) -> Exploration:
    """Translate the result of searching `constrained(system)` into a result about `system`."""
    if system.constraint is None:
        return exploration
    *fired, pruned = exploration.fired
    kinds = {name: kind for name, kind in exploration.kinds.items() if name != CONSTRAINT}
    has_run = {*exploration.violations, *exploration.witnesses}
    is_whole = not pruned and CONSTRAINT not in exploration.unjudged
    outcomes = {
        name: exploration.outcomes[name] if is_whole or kind in SAFETY_KINDS or name in has_run else Outcome.UNKNOWN
        for name, kind in kinds.items()
    }
    depths = {
        name: depth
        for name, depth in exploration.depths.items()
        if name in kinds and (is_whole or kinds[name] in SAFETY_KINDS or name in has_run)
    }
    counts = exploration.statistics
    transitions = max(0, counts.transitions - pruned)
    statistics = replace(counts, transitions=transitions, pruned=pruned, complete=counts.complete and is_whole)
    return replace(
        exploration, statistics=statistics, outcomes=outcomes, kinds=kinds, depths=depths, fired=tuple(fired)
    )
