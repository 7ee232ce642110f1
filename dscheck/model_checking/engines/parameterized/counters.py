"""Counters: integer variables that are represented by a set of processes with that many members.

An increment adds the process that the step is most likely counting, such as the sender of the message. If that
process is a member already, it adds an arbitrary other one. The size is therefore exact even if a protocol counts a
process twice, and only the search for an invariant depends on the guess. A value that no set represents is a failure,
which the proof must exclude.
"""

from collections.abc import Sequence
from itertools import product

from dscheck.model_checking.engines.parameterized.integers import branch_of
from dscheck.model_checking.engines.parameterized.logic import (
    BOOL,
    Term,
    Untranslatable,
    and_,
    equals,
    ite,
    not_,
    number,
    or_,
)
from dscheck.model_checking.engines.parameterized.symbols import Counter, OpenRange
from dscheck.model_checking.engines.parameterized.updates import StateUpdate
from dscheck.model_checking.engines.parameterized.values import EMPTY, Branch, Maybe, Size, SymbolicSet, Value, filtered
from dscheck.model_checking.model import domains

_DISTANCES = (0, 1, -1, 2, -2)  # the numbers of members that one assignment can add without cardinality terms


def storable(step: StateUpdate, value: Value, domain: domains.Domain, witnesses: Sequence[Term], path: str) -> Value:
    """Return an equal value in the representation of `domain`.

    Args:
        step: The step, which may get further choices.
        value: The value to assign or send. The caller must check that the result is within the domain.
        domain: The domain of the variable or message field.
        witnesses: The processes that a counter should add or remove, in order of preference.
        path: The path condition of the statement.
    """
    step.require("true", path)
    return _converted(step, value, domain, witnesses, path)


def increased(step: StateUpdate, counter: Value, amount: Value) -> Value:
    """Return `counter + amount`. If a counter at zero gains many members at once, they are those of `amount`."""
    total = step.combined("+", counter, amount)
    return Branch(step.equal(counter, number(0)), amount, total) if isinstance(amount, Size) else total


def count_iteration(step: StateUpdate, name: str, owners: Sequence[Term], who: Term, path: str, *, add: bool) -> None:
    """Add the process of one iteration of a parallel loop to a counter, or remove it. It must change the set.

    The caller checks the range of the counter after the loop.
    """
    value = step.variable(name, *owners)
    if not (isinstance(value, Size) and value.counted and value.counted.sort == who.sort):
        raise Untranslatable(step.span, "change the counter after the loop, as in `pending += len(targets)`")
    step.failures.append(value.counted.has(who) if add else not_(value.counted.has(who)))
    changed = step.combined("+" if add else "-", value.counted, step.listed([who]))
    step.store((name, ""), owners, Size("c", step.members(changed)), path)


def _converted(step: StateUpdate, value: Value, domain: domains.Domain, witnesses: Sequence[Term], path: str) -> Value:
    match domain, value:
        case domains.Optional(inner), _:
            return _converted(step, value, inner, witnesses, path)
        case _, Maybe(present, inside):
            return Maybe(present, _converted(step, inside, domain, witnesses, and_(path, present)))
        case Counter() | OpenRange(), Term() | Branch() if branch := branch_of(value):
            then = _converted(step, branch.then, domain, witnesses, and_(path, branch.test))
            otherwise = _converted(step, branch.otherwise, domain, witnesses, and_(path, not_(branch.test)))
            return Branch(branch.test, then, otherwise)
        case Counter() as counter, Term() | Size():
            sort = step.vocabulary.sort(counter.element)
            return _counted(step, step.as_size(value), counter, [term for term in witnesses if term.sort == sort], path)
        case OpenRange() as bounds, Size(_, SymbolicSet()):
            return _equal_member(step, value, bounds, path)
    return value


def _counted(step: StateUpdate, value: Size | Term, counter: Counter, witnesses: Sequence[Term], path: str) -> Value:
    """Find a set that differs in a few members from the one that `value` counts, or else choose any set of its size."""
    vocabulary = step.vocabulary
    everybody = step.everything(counter.element)
    total = vocabulary.sizes[everybody.sort]
    candidates: list[tuple[int, str, tuple[SymbolicSet, str]]] = []
    if isinstance(value, Size) and value.counted is None:
        candidates += product(_DISTANCES, counter.forms, [(EMPTY, "0"), (everybody, total)])
        witnesses = sorted(witnesses, key=lambda term: term != step.actor)
    elif isinstance(value, Size) and value.counted and value.counted.sort == everybody.sort:
        inside = value.counted
        outside = filtered(everybody, lambda who: not_(inside.has(who)))
        for origin in ((inside, "c"), (outside, f"(- {total} c)")):
            candidates += product(_DISTANCES, counter.forms, [origin])
    for distance, form, (source, amount) in candidates:
        shifted = f"(let ((c (+ {amount} {number(distance).text}))) {form})"
        if vocabulary.always(equals(value.text, shifted), everybody.sort):
            members = source
            for index in range(abs(distance)):
                members = _toggled(step, members, everybody, witnesses[index : index + 1], path, add=distance > 0)
            return Size(form, filtered(everybody, members.has))
    return _arbitrary_set(step, value, counter, path)


def _toggled(
    step: StateUpdate, members: SymbolicSet, everybody: SymbolicSet, preferred: Sequence[Term], path: str, *, add: bool
) -> SymbolicSet:
    """Add or remove one member: the preferred process if that changes the set, and otherwise an arbitrary one."""
    candidates = filtered(everybody, lambda who: not_(members.has(who)) if add else members.has(who))
    step.failures.append(not_(step.some(candidates)))
    chosen = step.unknown(everybody.sort, step.scope, candidates.has)
    for term in preferred:
        chosen = Term(ite(candidates.has(term), term.text, chosen.text), term.sort)
    step.require(candidates.has(chosen), path)
    return filtered(everybody, step.members(step.combined("+" if add else "-", members, step.listed([chosen]))).has)


def _arbitrary_set(step: StateUpdate, value: Value, counter: Counter, path: str) -> Value:
    everybody = step.everything(counter.element)
    total = Size(step.vocabulary.sizes[everybody.sort])
    step.failures.append(or_(step.precedes(value, number(0)), step.precedes(total, value)))
    who = step.vocabulary.fresh(everybody.sort)
    function = step.unknown_function(BOOL, [*step.scope, who])
    members = filtered(everybody, lambda member: function([*step.scope, step.scalar(member, who.sort)]).text)
    step.require(step.equal(Size("c", members), value), path)
    return Size("c", members)


def _equal_member(step: StateUpdate, value: Value, bounds: OpenRange, path: str) -> Value:
    """Return the member of an open range that equals a count."""
    step.vocabulary.ranges_of_counts.add(step.vocabulary.sort(bounds))
    step.fitted(value, bounds)
    return step.any_of(filtered(step.everything(bounds), lambda member: step.equal(member, value)), path)
