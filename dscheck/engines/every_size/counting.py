"""What does a count say of a set without a size? That its members are a few, all but a few, or a quorum."""

from collections.abc import Callable
from functools import partial
from itertools import product

from dscheck.engines.every_size.logic import Unsaid, both, for_a_quorum, no, same
from dscheck.engines.every_size.values import Draw, Members, Value, Values, those

MOST_COUNTED = 4  # members that are told apart by naming each
_EITHER_WAY: tuple[Callable[[str], str], ...] = (str, no)


def counted(values: Values, claim: str, members: Members) -> str:
    """A claim about the number `c` of members, as a formula without numbers.

    Raises:
        Unsaid: there is none.
    """
    words, sort = values.words, members.sort
    sides = [("c", members)]
    if sort in words.sizes:
        rest = values.drawn([Draw((sort,), lambda terms: (no(members.has(terms[0])), terms[0]))], sort)
        sides.append((f"(- {words.sizes[sort]} c)", rest))
    for few, (amount, these), sign, negated in product(range(MOST_COUNTED + 1), sides, (">=", "="), _EITHER_WAY):
        if words.always(same(claim, negated(f"({sign} {amount} {few})")), sort):
            no_more = no(_at_least(values, few + 1, these)) if sign == "=" else "true"
            return negated(both(_at_least(values, few, these), no_more))
    size = words.sizes.get(sort, "0")
    for (amount, these), negated in product(sides, _EITHER_WAY):
        if quorums := words.quorum_sort(sort, negated(claim if amount == "c" else f"(let ((c (- {size} c))) {claim})")):
            one, who = words.fresh(quorums), words.fresh(sort)
            words.counted.append(members.has(who) if these is members else no(members.has(who)))
            return negated(for_a_quorum(one, who, words.counted[-1]))
    raise Unsaid(values.span, f"ask for up to {MOST_COUNTED}, all but so many, or at least a majority")


def _at_least(values: Values, few: int, members: Members) -> str:
    def differs(one: Value, other: Value) -> str:
        return no(values.equal(one, other))

    if few == 0:
        return "true"
    return values.some(members, lambda x: _at_least(values, few - 1, those(members, partial(differs, x))))
