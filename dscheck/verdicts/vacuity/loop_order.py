"""Decides whether the result of a loop may depend on the order of its iterations.

Enum values have no order, so a spec does not say in which order this loop runs:

    for colour in Colour:
        last = colour

The search tries only one, and would pass `last != red` if `red` happens to come first. Trying all orders costs a
factorial, and warning about every such loop would be noise, because most give the same result in any order.

So the iterations are compared like concurrent transactions. `loop_effects` collects what the body reads and writes,
and the order may matter if one iteration can read or overwrite what another writes. `loop_totals` adds the one case
in which writes commute, but may still fail in only some orders.
"""

from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec, Tables
from dscheck.language.typechecking.commuting import first_conflict
from dscheck.model.settings import Configuration
from dscheck.verdicts.vacuity.loop_effects import LoopEffects, loop_effects
from dscheck.verdicts.vacuity.loop_totals import total_with_mixed_signs


def order_dependence(
    checked: CheckedSpec, settings: Configuration, loop: syntax.For, tables: Tables, *, is_distinct: bool
) -> str | None:
    """Return why the order of a loop may matter, or None. `is_distinct` says that no element repeats."""
    effects = loop_effects(checked, settings, loop, tables, is_distinct=is_distinct)
    # Two branches that one iteration each can take may return different values. Any other such `return` is a `fault`.
    if len(effects.accesses.returned) > 1:
        return "the first iteration that returns decides the value"
    if reason := _conflict_of_sends(effects, settings) or _conflict_of_variables(effects):
        return reason
    if total := total_with_mixed_signs(checked, loop, tables):
        return f"`{total}` may both rise and fall, and leave its range in only some orders"
    return None


def _conflict_of_sends(effects: LoopEffects, settings: Configuration) -> str | None:
    """Describe different messages that several iterations send into a network that keeps their order."""
    for variable, writes in effects.accesses.writes.items():
        if variable not in effects.channels:
            continue
        only_these_sends = replace(effects.accesses, writes={variable: writes})
        if first_conflict(only_these_sends, reads=set()):  # No statement reads a channel.
            if settings.order == "fifo":
                return f"its {variable} arrive in that order"
            return f"its {variable} are dropped last when a channel is full"
    return None


def _conflict_of_variables(effects: LoopEffects) -> str | None:
    """Describe a statement that never commutes, or else a variable that one iteration writes and another uses."""
    accesses = effects.accesses
    never_commutes = accesses.fault
    all_reads = accesses.reads | accesses.tolerated_reads  # The type checker tolerates some, but all merit a warning.
    conflict = never_commutes or first_conflict(accesses, all_reads)
    if conflict is None:
        return None
    _, reason = conflict
    return reason
