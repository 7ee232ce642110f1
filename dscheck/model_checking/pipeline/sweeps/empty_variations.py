"""Doubts about rows that vary less than their labels suggest.

Each of these rows holds, but only because nothing new happens in it:

    F=3   with `crash up to F`, although `total up to 2` stops the third crash
    F=3   with a check that sets `faults.crash = 1`, so that nothing reads `F`
    N=4   after a scenario that crashes `Node[2]`, which is no longer the leader
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from dscheck.base.diagnostics import SpecError
from dscheck.model_checking.model.plans import constants_used
from dscheck.model_checking.model.system import System
from dscheck.model_checking.pipeline.lowering import lower_plan
from dscheck.model_checking.pipeline.sweeps.rows import Origin, PlannedRow
from dscheck.model_checking.semantics.step import initial_sample, transitions
from dscheck.results.spec_doubts import SpecDoubt
from dscheck.results.verdict import Caution, doubt

_MAX_STATES = 1_000  # That faults alone reach after a scenario. With more, there is no warning.


def standstill_warnings(system: System) -> Iterator[Caution]:
    """Warn if only faults can follow the scenario from which a system starts."""
    if not system.starts_from:
        return
    sample = initial_sample(system, _MAX_STATES)
    states = list(sample.states)
    seen = set(states)
    for state in states:  # The list grows during iteration.
        for step in transitions(system, state):
            if not system.rules[step.rule].is_fault or len(states) > _MAX_STATES:
                return
            if step.successor is not None and step.successor not in seen:
                seen.add(step.successor)
                states.append(step.successor)
    if sample.is_complete:
        yield doubt(
            SpecDoubt.EMPTY_VARIATION,
            f"no step of the protocol follows scenario {system.starts_from}",
            detail="start from another scenario",
        )


def idle_constant_warnings(origin: Origin, rows: Sequence[PlannedRow]) -> Iterator[Caution]:
    """Warn about each varied constant whose values all give the same system, in these rows that have run."""
    for key in dict.fromkeys(key for row in rows for key in row.varied):
        if key in origin.checked.constants and _changes_nothing(origin, key, rows):
            yield doubt(
                SpecDoubt.EMPTY_VARIATION,
                f"{key} changes nothing: all its values give the same steps and properties",
                detail=SpecDoubt.EMPTY_VARIATION.statement,
            )


def _changes_nothing(origin: Origin, key: str, rows: Sequence[PlannedRow]) -> bool:
    checked = origin.checked
    overrides = origin.plan(rows[0].varied).overrides
    proofs = (checked.blocks[assumption.because.name] for assumption in checked.assumes if assumption.because)
    if any(key in constants_used(checked, overrides, block) for block in proofs):
        return False
    groups: dict[frozenset[tuple[str, str]], list[PlannedRow]] = {}
    for row in rows:
        groups.setdefault(frozenset(item for item in row.varied.items() if item[0] != key), []).append(row)
    compared = [group for group in groups.values() if len(group) > 1]
    try:
        return bool(compared) and all(_are_equal(origin, group) for group in compared)
    except SpecError:  # A row that was never searched may be invalid.
        return False


def _are_equal(origin: Origin, rows: Sequence[PlannedRow]) -> bool:
    plans = [origin.plan(row.varied) for row in rows]
    # A proof for every size reads the constants also where the system of one size does not.
    if any(plan.every for plan in plans):
        return False
    systems = (replace(lower_plan(origin.checked, plan), settings={}) for plan in plans)
    first = next(systems)
    return all(system == first for system in systems)
