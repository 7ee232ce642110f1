"""Says what the faults of a series of runs have tested, and what they have not."""

from collections.abc import Iterable

from dscheck.fault_injection.config import FaultSettings
from dscheck.fault_injection.faults.kinds import known_kinds
from dscheck.traces.run_results import Coverage, RunResult


def coverage_of(settings: FaultSettings, runs: Iterable[RunResult]) -> Coverage:
    """Return the coverage of some runs. A single run may miss by chance what a series does not."""
    faults = [fault for run in runs for fault in run.faults]
    kinds = known_kinds(settings)
    injected = {fault.kind for fault in faults}
    effective = {fault.kind for fault in faults if fault.effect != 0}
    idle = [kind for name, kind in kinds.items() if name in injected - effective]
    killed = {node for fault in faults if kinds[fault.kind].end is None for node in fault.nodes}
    return Coverage(
        untried=tuple(name for name in kinds if name not in injected),
        never_killed=tuple(victim for victim in settings.victims if killed and victim not in killed),
        warnings=tuple(f"`{kind.name}` had no effect: {kind.without_effect}." for kind in idle),
        is_tested=bool(effective) or all(kind.is_idle_safe for kind in idle),
    )
