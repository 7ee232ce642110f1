"""Writes the `check` declaration that keeps a violation of a sweep as a test."""

import re
from collections.abc import Iterator
from itertools import count

from dscheck.language.formatting.nodes import format_node
from dscheck.model_checking.model.plans import covers
from dscheck.model_checking.pipeline.sweeps.rows import Origin, PlannedRow
from dscheck.results.sweep import AS_WRITTEN, SweepCell


def regression_check(origin: Origin, row: PlannedRow, cell: SweepCell) -> str:
    """Return a check that expects the violation of this cell, or "" if the row sets a `param`, which no check can."""
    plan = origin.plan(row.varied)
    if plan.configuration.parameters:
        return ""
    settings = origin.settings_with(row.varied)
    if cell.kind == "deadlock":
        expectation = "deadlock"
    else:
        expectation = f"violates {cell.name}"
        if cell.name in origin.checked.properties:
            settings["only"] = cell.name
    if cell.length is not None and cell.lower_bound is None and not plan.every:
        expectation += f" in {cell.length} {'step' if cell.length == 1 else 'steps'}"
    clauses = ", ".join(_clauses(origin, settings))
    return f"check {_free_name(origin, row, cell)}: {clauses} expect {expectation}".replace(":  ", ": ")


def _clauses(origin: Origin, settings: dict[str, str]) -> Iterator[str]:
    check = origin.check
    if check is not None and check.start is not None:
        yield f"from {check.start.name}"
    for own in () if check is None else check.settings:
        own_key = ".".join(part.name for part in own.key)
        if not any(covers(origin.checked, key, own_key) for key in settings):
            yield format_node(own)
    yield from (f"{key} = {value}" for key, value in settings.items())
    yield from map(format_node, () if check is None else check.constraints)


def _free_name(origin: Origin, row: PlannedRow, cell: SweepCell) -> str:
    """Name the check after its property and its fault, as in `mutex_duplicate`."""
    fault = row.tested[-1].split(".")[1:] if row.heading.fault not in {"", AS_WRITTEN} else []
    name = re.sub(r"\W", "_", "_".join([cell.name, *(fault or ["violated"])])).lower()
    checked = origin.checked
    taken = {*(check.name.name for check in checked.checks), *checked.scenarios, *checked.blocks}
    numbered = (f"{name}_{number}" for number in count(2))
    return name if name not in taken else next(other for other in numbered if other not in taken)
