"""Plans the *control run* that tells whether dscheck's own set-up, and not the program, has caused a failure.

A program that locks by binding a name is correct, but fails if each node has a network of its own. If a resource has
seen a sign of that, the run is repeated once without the kinds of fault that need this resource.
"""

from collections.abc import Iterable
from dataclasses import replace

from dscheck.fault_injection.config import FaultSettings
from dscheck.fault_injection.faults.kinds import PAUSE, listed_kinds
from dscheck.fault_injection.messages import ControlRun
from dscheck.fault_injection.processes.resource import Resource


def control_run(resources: Iterable[Resource], seconds: float) -> ControlRun | None:
    """Return the control run for a run that has failed after so many seconds, or None if no resource is suspected."""
    for resource in resources:
        if verdict := resource.suspicion():
            faults = _without(type(resource), resource.config.faults, seconds)
            return ControlRun(replace(resource.config, faults=faults), verdict)
    return None


def _without(resource: type[Resource], faults: FaultSettings, seconds: float) -> FaultSettings:
    kinds = [kind for kind in listed_kinds(faults) if kind.resource is not resource]
    names = tuple(kind.name for kind in kinds)
    script = tuple(fault for fault in faults.script if fault.kind in names)  # These may be the true cause.
    faults = replace(faults, kinds=names or (PAUSE.name,), script=script, count=len(script) or faults.count)
    if any(kind.end for kind in kinds):
        return faults
    # At most `kill` is left, which comes only once. The program works for `gap` after the faults, and so for as long as
    # in the failed run.
    return replace(faults, count=len(script) or min(faults.count, len(kinds), 1), gap=seconds)
