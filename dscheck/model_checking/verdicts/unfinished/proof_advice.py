"""Advises a proof for every size in place of a large search, if a short attempt finds that proof."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from dscheck.base.diagnostics import SpecError
from dscheck.base.limits import for_at_most
from dscheck.base.options import CheckOptions, Limits, NativeOptions
from dscheck.base.progress import quiet
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.lowering.context import Lowering
from dscheck.model_checking.model.plans import Plan
from dscheck.model_checking.model.system import System
from dscheck.model_checking.verdicts.running_check import RunningCheck
from dscheck.model_checking.verdicts.unfinished.bounds import Bounds, Lower, bounded_check


def proof_notes(check: RunningCheck, lower_plan: Lower, seconds: float) -> Iterator[str]:
    """Yield a note if the invariants are proved for every size within `seconds`."""
    checked, plan = check.checked, check.plan
    if not isinstance(plan.expectation, syntax.ExpectHolds):
        return
    size = _open_size(checked, plan, check.system, seconds)
    if size is None:
        return
    from dscheck.model_checking.verdicts.parameterized import for_every_size

    try:
        opened = bounded_check(checked, plan, Bounds(settings={size: "every"}), lower_plan)
    except SpecError:
        return
    limits = Limits(timeout=seconds, max_memory=check.limits.max_memory)
    options = CheckOptions(limits=limits, native=NativeOptions(workers=1), is_brief=True, verdicts_only=True)
    result = for_every_size(opened.checked, opened.plan, options, quiet)
    if result.interrupted:
        raise KeyboardInterrupt
    if result.met:
        yield f"a check with `{size} = every` proves the invariants for all sizes, without this search"


def _open_size(checked: CheckedSpec, plan: Plan, system: System, seconds: float) -> str | None:
    """Return the constant that sizes the largest process set, if a parameterized proof supports the check."""
    settings = plan.configuration
    if system.timing is not None or settings.pause or settings.constraints or plan.prefix or not checked.processes:
        return None
    size = max(checked.processes.values(), key=lambda info: system.processes[info.name]).declaration.size
    selected = Lowering(checked, settings).selected_properties
    invariants = frozenset(name for name, item in selected.items() if syntax.described(item).is_proved)
    if not isinstance(size, syntax.Name) or not invariants or system.assumed:
        return None
    from dscheck.model_checking.engines.parameterized.logic import Untranslatable
    from dscheck.model_checking.engines.parameterized.translation import translations

    settings = replace(settings, only=invariants, deadlock=False)
    overrides = [override for override in plan.overrides if override.name != size.name]
    lowering = Lowering(checked, settings)
    least = {size.name: lowering.constant(size)}
    with suppress(Untranslatable, SpecError, RecursionError), for_at_most(seconds):
        if any(translations(lowering, lower(checked, settings), overrides, least)):
            return size.name
    return None
