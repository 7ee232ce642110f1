"""Finds the hand-written sets of senders that a quorum handler can replace without repairing a bug.

A spec that collects votes in a set has a state for each subset of the voters. A quorum handler, `on 2 Vote(v)`, needs
far fewer, so a search that did not finish should recommend it. But recommending it for every such set is wrong:

    on Vote(v) from q:
        votes += {q}
        if len(votes) >= 2: decide(v)

This handler mixes the votes for different values, which may be the very bug that the user is looking for. A quorum
handler counts each value separately, and the rewritten spec would pass.

So a set is reported only if it separates the votes by every field of the message. There are two ways to do so:

    votes[v] += {q}                 The field is a key of the set.
    if t == term: votes += {q}      The field is *fixed* by `term`, and each change of `term` empties the set.
"""

from collections.abc import Iterator

from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec, ProcessInfo
from dscheck.language.syntax.traversal import walk
from dscheck.verdicts.unfinished.guarded_effects import GuardedEffect, fixed_fields, guarded_effects
from dscheck.verdicts.unfinished.set_reads import is_only_counted
from dscheck.verdicts.unfinished.set_writes import (
    Addition,
    addition_of,
    every_change_empties,
    is_empty,
    is_emptying,
    other_assignments,
)
from dscheck.verdicts.unfinished.syntax_queries import keys_of, variables_in


def replaceable_sets(checked: CheckedSpec, process: ProcessInfo, handler: syntax.Handler) -> Iterator[str]:
    """Yield the variables in which a handler counts its senders as a quorum handler would."""
    if handler.sender is None:
        return
    effects = guarded_effects(handler, handler.sender, checked.tables)
    for effect in effects:
        addition = addition_of(effect.statement)
        if addition is None or effect.scope.parameter(addition.element) != handler.sender.name:
            continue
        if not _holds_only_these_senders(process, addition):
            continue
        if not is_only_counted(checked, process, handler, addition.place):
            continue
        if _separates_votes(checked, process, handler, addition, effect, effects):
            yield addition.variable


def _holds_only_these_senders(process: ProcessInfo, addition: Addition) -> bool:
    """Return whether a real variable of the process starts empty, and all its other assignments empty it.

    Otherwise it may also have the senders of another message, or a vote of the process itself.
    """
    variable = process.variables.get(addition.variable)
    if variable is None or variable.kind == "ghost":
        return False
    return is_empty(variable.initial) and all(map(is_emptying, other_assignments(process, addition)))


def _separates_votes(
    checked: CheckedSpec,
    process: ProcessInfo,
    handler: syntax.Handler,
    addition: Addition,
    adding: GuardedEffect,
    effects: list[GuardedEffect],
) -> bool:
    """Return whether all senders in one set have sent the same fields, and a full set acts only on those.

    `effects` are all those of the handler, and `adding` is the one that makes the addition.
    """
    fixed = _lastingly_fixed_fields(checked, process, adding, addition.variable)
    has_rounds = any(fixed.values())  # Some field is fixed by a variable, such as `term`, and not by a constant.
    if other_assignments(process, addition) and not has_rounds:
        return False  # A quorum handler never forgets a vote, so the set may be emptied only when a round ends.
    keys = {field for key in keys_of(addition.place) if (field := adding.scope.parameter(key))}
    if any(_acts_on_another_vote(effect, addition.variable, fixed.keys() - keys) for effect in effects):
        return False
    separated = {*fixed, *keys} - {"_"}  # A field that the handler ignores separates nothing.
    field_count = len(checked.messages[handler.message.name].fields)
    return sum(field.name in separated for field in handler.parameters) == field_count


def _lastingly_fixed_fields(
    checked: CheckedSpec, process: ProcessInfo, adding: GuardedEffect, senders: str
) -> dict[str, set[str]]:
    """Return the fields that keep their value until the set `senders` is emptied, with the variables that fix each."""
    lasting = {}
    for fixed in fixed_fields(adding.guard):
        is_reset = (every_change_empties(checked, process, variable, senders) for variable in fixed.variables)
        if fixed.is_current and all(is_reset):
            lasting[fixed.field] = fixed.variables
    return lasting


def _acts_on_another_vote(effect: GuardedEffect, senders: str, fields: set[str]) -> bool:
    """Return whether a statement depends on the set `senders`, and uses one of `fields` where it is not fixed.

    Here the votes for the current term make a node lead in the term of any later message:

        if t == term: votes += {q}
        if len(votes) >= 2: send Lead(t) to others
    """
    if not any(senders in variables_in(condition.test, condition.scope.tables) for condition in effect.guard):
        return False
    used = fields.intersection(map(effect.scope.parameter, walk(effect.statement)))
    return not used <= {fixed.field for fixed in fixed_fields(effect.guard)}
