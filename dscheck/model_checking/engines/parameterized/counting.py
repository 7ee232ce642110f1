"""Translation of cardinality constraints.

A constraint is first-order if, for every size, it means "a few members", "all but a few members" or "a quorum". Any
other constraint needs `count` terms, for which `cardinalities` has the axioms.
"""

from collections.abc import Callable, Iterator
from functools import partial, reduce
from itertools import product

from dscheck.model_checking.engines.parameterized.logic import (
    Untranslatable,
    and_,
    call,
    count,
    equals,
    for_a_quorum,
    ite,
    not_,
    or_,
)
from dscheck.model_checking.engines.parameterized.values import EMPTY, Enumerator, SymbolicSet, Value, Values, filtered

MAX_COUNTED = 4  # the largest count that is expressed with one quantified variable per member
_EITHER_WAY: tuple[Callable[[str], str], ...] = (str, not_)


def counted(values: Values, sign: str, left: str, right: str, members: SymbolicSet | None) -> str | None:
    """Compare two terms over the open constants and the size `c` of `members`, without `count` terms.

    `sign` is `=`, `<` or `<=`. Returns None if no supported first-order formula is equivalent to the comparison.
    """
    vocabulary = values.vocabulary
    claim = call(sign, left, right)
    formula = _few(values, claim, members)
    if members is None or members.sort not in vocabulary.sizes or formula in {"true", "false"}:
        return formula
    if formula is None and not vocabulary.has_cardinalities:
        return _quorum(values, claim, members)
    if formula is None:
        vocabulary.counted.append(members.has(vocabulary.fresh(members.sort)))
    for bound in ("<", "<=") if sign == "=" else (sign,):
        vocabulary.add_threshold(members.sort, (bound, left, right), is_small=formula is not None)
    return formula


def _sides(values: Values, members: SymbolicSet | None) -> list[tuple[str, SymbolicSet]]:
    """Return the size and the members of the set and of its complement. Without a set, return all open sorts."""
    sizes = values.vocabulary.sizes
    inside = members or EMPTY
    sides = [("c", inside)]
    for sort in sizes if members is None else sizes.keys() & {inside.sort}:
        rest = values.enumerated([Enumerator((sort,), lambda terms: (not_(inside.has(terms[0])), terms[0]))], sort)
        sides.append((f"(- {sizes[sort]} {'c' if members else 0})", rest))
    return sides


def _few(values: Values, claim: str, members: SymbolicSet | None) -> str | None:
    sort = members.sort if members else ""
    ways = product(range(MAX_COUNTED + 2), _sides(values, members), (">=", "="), _EITHER_WAY)
    for few, (amount, these), sign, negated in ways:
        if values.vocabulary.always(equals(claim, negated(f"({sign} {amount} {few})")), sort):
            no_more = not_(_at_least(values, few + 1, these)) if sign == "=" else "true"
            return negated(and_(_at_least(values, few, these), no_more))
    return None


def _quorum(values: Values, claim: str, members: SymbolicSet) -> str | None:
    vocabulary = values.vocabulary
    sort = members.sort
    for is_complement, negated in product((False, True), _EITHER_WAY):
        enough = f"(let ((c (- {vocabulary.sizes[sort]} c))) {claim})" if is_complement else claim
        if quorums := vocabulary.quorum_sort(sort, negated(enough)):
            one = vocabulary.fresh(quorums)
            who = vocabulary.fresh(sort)
            vocabulary.counted.append(not_(members.has(who)) if is_complement else members.has(who))
            return negated(for_a_quorum(one, who, vocabulary.counted[-1]))
    return None


def cardinality(values: Values, members: SymbolicSet) -> str:
    """Return the size of a set as an integer term.

    Raises:
        Untranslatable: The set is computed from the members of an open sort, but is not a subset of it.
    """
    vocabulary = values.vocabulary
    if not any(enumerator.sorts for enumerator in members.enumerators):
        return _total(values, members)
    if members.sort not in vocabulary.sizes:
        raise Untranslatable(
            values.span, f"count processes, as in `count(p in Node if …)`, or compare with at most {MAX_COUNTED}"
        )
    vocabulary.use_cardinalities(members.sort)
    who = vocabulary.fresh(members.sort)
    return count(who, members.has(who))


def distinct(values: Values, members: SymbolicSet) -> Iterator[tuple[str, Value]]:
    """Yield the candidates of a set without open sorts, each with the condition that it is a member not yet listed."""
    listed = [enumerator.member(()) for enumerator in members.enumerators]
    for at, (given, value) in enumerate(listed):
        is_new = and_(given, *(or_(not_(also), not_(values.equal(value, other))) for also, other in listed[:at]))
        if is_new != "false":
            yield is_new, value


def _total(values: Values, members: SymbolicSet) -> str:
    return reduce(partial(call, "+"), (ite(is_new, "1", "0") for is_new, _ in distinct(values, members)), "0")


def _at_least(values: Values, few: int, members: SymbolicSet) -> str:
    def differs(one: Value, other: Value) -> str:
        return not_(values.equal(one, other))

    if few == 0:
        return "true"
    if few > 1 and not any(enumerator.sorts for enumerator in members.enumerators):
        return call("<", str(few - 1), _total(values, members))
    return values.some(members, lambda x: _at_least(values, few - 1, filtered(members, partial(differs, x))))
