"""Says what prevents a reduction."""

from collections import defaultdict
from collections.abc import Callable, Container, Iterator
from dataclasses import replace

from dscheck.base.diagnostics import Refused
from dscheck.language.checked import CheckedSpec
from dscheck.language.order_of_ids import why_ordered
from dscheck.model_checking.engines.errors import Prevented
from dscheck.model_checking.engines.reductions.applicability import (
    has_lamport_clocks,
    require_local_analysis,
    require_preserved,
)
from dscheck.model_checking.engines.reductions.fair_order import require_reorderable_fairness
from dscheck.model_checking.engines.reductions.lamport_ranks import ranked_system
from dscheck.model_checking.engines.reductions.progress_proofs import new_attempt
from dscheck.model_checking.engines.reductions.symmetry import is_only_for_proofs, symmetric_sets, with_strict_failures
from dscheck.model_checking.engines.reductions.timed_rules import refuse_timed_observers
from dscheck.model_checking.model.system import System


def obstacle_notes(checked: CheckedSpec, system: System, explained: Container[int | None]) -> Iterator[str]:
    """Yield a note for each part of the spec that prevents reductions, unless its line is already `explained`."""
    for name, info in checked.processes.items():
        if info.ordered and system.processes[name] > 1:
            yield from _notes_on_order(checked, system, name)
    for (line, reason), names in _prevented(system).items():
        if line in explained:
            continue
        place = "the spec" if line is None else f"line {line}"
        yield f"{place} prevents the reduction{'s' * (len(names) > 1)} {' and '.join(names)}: {reason}"


def _notes_on_order(checked: CheckedSpec, system: System, process: str) -> Iterator[str]:
    """Yield why an `ordered` set prevents symmetry reduction, unless its order only breaks ties between timestamps."""
    info = checked.processes[process]
    reason = why_ordered(checked, process)
    if info.clock == "lamport" and has_lamport_clocks(system):
        from dscheck.model_checking.engines.reductions.ranked_abstractions import RankedAbstractions, located

        try:
            require_preserved(system, "ranks")
            RankedAbstractions(system).symmetric()
        except Refused as cause:
            reason = f": {located(system, cause)}"
        else:
            return
    line = checked.source.line_of(info.declaration.name.span)
    yield f"line {line} prevents the reduction `symmetry`, as {process} is `ordered`{reason}"


def _prevented(system: System) -> dict[tuple[int | None, str], list[str]]:
    """Return the reductions that suit this kind of system, by the line and the reason that rule them out."""
    tests: dict[str, Callable[[System, str], None]] = {"symmetry": _require_symmetry}
    if has_lamport_clocks(system):
        tests["ranks"] = _require_ranks
    if system.timing is not None:
        tests |= dict.fromkeys(("inclusion", "hull"), require_preserved)
        if any(variable.role == "channel" for variable in system.variables):
            tests["dead"] = lambda timed, _name: refuse_timed_observers(timed)
    elif any(variable.role == "channel" for variable in system.variables):
        tests |= dict.fromkeys(("dead", "order"), _require_local_analysis)
    found = defaultdict(list)
    for name, require in tests.items():
        try:
            require(replace(system, properties=()), name)  # Blame a property only if omitting it would help.
            require(system, name)
        except Prevented as cause:
            line = None if cause.span is None else system.source.line_of(cause.span)
            found[line, str(cause)].append(f"`{name}`")
        except Refused:
            continue
    return found


def _require_local_analysis(system: System, name: str) -> None:
    """Liveness is no obstacle if a longer search can prove it by safety properties."""
    try:
        new_attempt(system)
    except Refused:
        require_local_analysis(system, name)
        if name == "order":
            require_reorderable_fairness(system)


def _require_symmetry(system: System, _name: str) -> None:
    with_strict_failures(system, symmetric_sets(system, 2, only_proves=is_only_for_proofs(system)))


def _require_ranks(system: System, name: str) -> None:
    require_preserved(system, name)
    ranked_system(system)
