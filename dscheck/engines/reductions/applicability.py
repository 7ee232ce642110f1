"""Preconditions that several reductions share."""

from dscheck.diagnostics import Refused
from dscheck.model.domains import holds_stamps
from dscheck.model.system import System


def require_safety_only(system: System) -> None:
    """Raise `Refused` if the system has a liveness property, because the reductions do not preserve fair cycles."""
    for prop in system.properties:
        if prop.instances:
            raise Refused(f"`{prop.name}` is a liveness property")


def require_local_analysis(system: System) -> None:
    """Raise `Refused` unless each process can be analysed in isolation, one message at a time."""
    require_safety_only(system)
    if system.constraint is not None:
        raise Refused("a constraint makes the steps of all processes depend on each other")
    if system.starts_midway:
        raise Refused("the check starts from a scenario")
    if any(rule.fault_variant or rule.forges or rule.handles_persistent for rule in system.rules):
        raise Refused("the spec has persistent or Byzantine messages")
    for variable in system.variables:
        if holds_stamps(variable.domain):
            raise Refused(f"{variable.description} depends on the number and order of deliveries")
        if variable.role == "knowledge":
            raise Refused("messages carry happens-before information")
