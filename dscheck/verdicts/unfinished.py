"""Advice for a search that a limit has stopped: what prevents a reduction, and which other check may finish."""

import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace

from dscheck.base.diagnostics import Refused, SpecError
from dscheck.base.limits import LimitReached, SearchEnd, guarded, memory_limit
from dscheck.base.options import CheckOptions, Limits
from dscheck.engines.errors import Prevented
from dscheck.engines.reductions.applicability import has_lamport_clocks, require_local_analysis, require_preserved
from dscheck.engines.reductions.lamport_ranks import ranked_system
from dscheck.engines.reductions.symmetry import is_only_for_proofs, symmetric_sets, with_strict_failures
from dscheck.engines.reductions.timed_rules import refuse_timed_observers
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.language.order_of_ids import why_ordered
from dscheck.model.lower import lower
from dscheck.model.lowering.context import Lowering
from dscheck.model.plans import Plan
from dscheck.model.system import System

_TRANSLATION_BUDGET = Limits(timeout=1)  # CPU seconds


def reduction_notes(checked: CheckedSpec, plan: Plan, system: System) -> Iterator[str]:
    """Yield a note for each part of the spec that prevents reductions, and for each cheaper way to check it."""
    for name, info in checked.processes.items():
        if info.ordered and system.processes[name] > 1:
            yield from _notes_on_order(checked, system, name)
    for (line, reason), names in _prevented(system).items():
        place = "the spec" if line is None else f"line {line}"
        yield f"{place} prevents the reduction{'s' * (len(names) > 1)} {' and '.join(names)}: {reason}"
    if not isinstance(plan.expectation, syntax.ExpectHolds):
        return
    durations = plan.configuration.durations
    if durations.restricts_runs and not durations.offsets and all(one.kind != "within" for one in system.properties):
        yield "if the properties do not rely on durations, `timed = false` checks them with more reductions"
    if size := _open_size(checked, plan, system):
        yield f"a check with `{size} = every` tries to prove the invariants for all sizes, without this search"


def next_step(options: CheckOptions, end: SearchEnd) -> str:
    """Say how to go on if repeating the check without the user's limits would end in the same way."""
    had_all_memory = end is SearchEnd.MAX_MEMORY and memory_limit(options.limits.max_memory) >= memory_limit(None)
    if options.native.checkpoint is not None or not (had_all_memory or end is SearchEnd.GUIDED):
        return ""
    if options.search.kind == "guided":
        return f"try `--seed {options.search.seed + 1}`, or a smaller instance without `--search guided`"
    return "check a smaller instance, or look for a counterexample with `--search guided`"


def _notes_on_order(checked: CheckedSpec, system: System, process: str) -> Iterator[str]:
    """Yield why an `ordered` set prevents symmetry reduction, unless its order only breaks ties between timestamps."""
    info = checked.processes[process]
    reason = why_ordered(checked, process)
    if info.clock == "lamport" and has_lamport_clocks(system):
        from dscheck.engines.reductions.ranked_abstractions import RankedAbstractions, located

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
        tests |= dict.fromkeys(("dead", "order"), require_local_analysis)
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


def _require_symmetry(system: System, _name: str) -> None:
    with_strict_failures(system, symmetric_sets(system, 2, only_proves=is_only_for_proofs(system)))


def _require_ranks(system: System, name: str) -> None:
    require_preserved(system, name)
    ranked_system(system)


def _open_size(checked: CheckedSpec, plan: Plan, system: System) -> str | None:
    """Return the constant that sizes the largest process set, if a parameterized proof supports the check."""
    settings = plan.configuration
    if system.timing is not None or settings.pause or settings.constraints or plan.prefix or not checked.processes:
        return None
    size = max(checked.processes.values(), key=lambda info: system.processes[info.name]).declaration.size
    selected = Lowering(checked, settings).selected_properties
    invariants = frozenset(name for name, item in selected.items() if syntax.described(item).is_proved)
    if not isinstance(size, syntax.Name) or not invariants or system.assumed:
        return None
    from dscheck.engines.parameterized.logic import Untranslatable
    from dscheck.engines.parameterized.translation import translations

    settings = replace(settings, only=invariants, deadlock=False)
    overrides = [override for override in plan.overrides if override.name != size.name]
    lowering = Lowering(checked, settings)
    least = {size.name: lowering.constant(size)}
    with (
        suppress(Untranslatable, SpecError, RecursionError, LimitReached),
        guarded(_TRANSLATION_BUDGET, time.process_time),
    ):
        if any(translations(lowering, lower(checked, settings), overrides, least)):
            return size.name
    return None
