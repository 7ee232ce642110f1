"""Evaluates the terms of a rule for many bindings at once, in Kleene logic and interval arithmetic.

Every term has a lower and an upper bound that hold in all orders which extend the known order. A formula is then true
(1, 1), false (0, 0) or undecided (0, 1). The same bounds describe all events of a block, so a quantifier splits only
the blocks that it cannot decide as a whole. Conjuncts such as `a.f == b.g` are joins. The time is O(n log n) if the
groups of a join are small or the fields follow the order, and O(n^k) for k nested quantifiers at worst.

R. E. Moore: Interval Analysis. Prentice-Hall, 1966.
"""

from collections.abc import Mapping, Sequence
from functools import cache
from typing import Any

from dscheck.language.rules.terms import (
    NONE,
    TIMESTAMP,
    TRUE,
    Field,
    Operation,
    Quantified,
    Term,
    Value,
    Variable,
    conjunction,
    conjuncts,
    free_variables,
    subterms,
)
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.rules.columns import MISSING, Blocks, Column, Log, Ranks, Tree, ranges

Bindings = Mapping[Variable, Blocks]
Bounds = tuple[Column, Column]

BASE_WORK = 30_000_000  # blocks that the quantifiers of a claim may examine
WORK_PER_EVENT = 400
UNBOUNDED = 1e150  # Infinity would make NaN of a product with 0.
_BATCH = 1 << 15
_EXACT_INTEGERS = 2.0**53
_EXACT_DECIMALS = 2.0**44  # Below this many units of the last decimal place, rounding repairs the errors of floats.
_RELATIVE_ERROR = 2.0**-44


class TooMuchWork(Exception):
    """The budget of work is spent. The argument is the quantifier that used most of it."""


def rows_of(bindings: Bindings, rows: Numbers) -> dict[Variable, Blocks]:
    """Return some rows of the bindings."""
    return {variable: blocks.at(rows) for variable, blocks in bindings.items()}


def _equal(one: Bounds, other: Bounds) -> Bounds:
    if one[0] is one[1] and other[0] is other[1]:
        return (one[0] == other[0],) * 2
    return (one[0] == other[1]) & (one[1] == other[0]), (one[0] <= other[1]) & (other[0] <= one[1])


class Evaluation:
    """The evaluation of some terms on one log.

    Attributes:
        optional: the names of the fields that are compared with `none`, which events need not have.
        lacking: for each other field, the events that were omitted because they lack it.
        open: the variables whose sets may have further events than the log shows.
        budget: the number of blocks that may still be examined.
    """

    def __init__(self, log: Log, terms: Sequence[Term]) -> None:
        self.log = log
        self.fields = list(dict.fromkeys(term for term in terms if isinstance(term, Field)))
        tests = (term.operands for term in terms if isinstance(term, Operation) and NONE in term.operands)
        self.optional = {one.name for operands in tests for one in operands if isinstance(one, Field)}
        self.lacking: dict[Field, Numbers] = {}
        self.open: frozenset[Variable] = frozenset()
        self.budget = float(BASE_WORK + WORK_PER_EVENT * log.size)
        self._work: dict[Quantified, int] = {}
        self.plan, self._ranks = cache(self._make_plan), cache(self._make_ranks)
        self._decimals, self._free = cache(self._count_decimals), cache(free_variables)
        self._closed = cache(lambda term, _open: self._quantified(term, {}, 1))

    def each(self, variable: Variable, members: Numbers) -> dict[Variable, Blocks]:
        """Bind a variable to one event per row."""
        return {variable: Blocks(Tree(self.log, members), 0, np.arange(len(members)))}

    def candidates(self, variable: Variable, condition: Term) -> tuple[Numbers, Term]:
        """Return the events that have their fields and may satisfy a condition, and what is still to be tested."""
        members, rest = self.log.members(variable.over), []
        fields = [field for field in self.fields if field.variable == variable]
        for part in conjuncts(condition):
            terms = list(subterms(part))
            if self._free(part) != {variable} or any(isinstance(term, Quantified) for term in terms):
                rest.append(part)
                continue
            complete = np.ones(len(members), bool)
            for field in (field for field in fields if field in terms):
                complete &= ~self._lacks(field, members)
            sure, possible = self.truth(part, self.each(variable, members), len(members))
            rest += [part] if (possible & ~sure & complete).any() else []
            members = members[possible | ~complete]
        for field in fields:
            if (lacks := self._lacks(field, members)).any():
                self.lacking[field], members = members[lacks], members[~lacks]
        return members, conjunction(*rest)

    def _lacks(self, field: Field, members: Numbers) -> Marks:
        lacks: Marks = (self.log.field_codes(field)[members] == MISSING) & (field.name not in self.optional)
        return lacks

    def _make_plan(self, term: Quantified) -> tuple[Tree, list[Field], Term]:
        """Return the tree of a quantifier, the outer fields that select its group, and the rest of the condition."""
        members, condition = self.candidates(term.variable, term.condition)
        joins, rest = [], []
        for part in conjuncts(condition):
            match part:
                case Operation("==", (Field() as one, Field() as other)) if (one.variable == term.variable) != (
                    other.variable == term.variable
                ):
                    joins.append((one, other) if one.variable == term.variable else (other, one))
                case _:
                    rest.append(part)
        return Tree(self.log, members, [own for own, _ in joins]), [outer for _, outer in joins], conjunction(*rest)

    # --- Formulas ---

    def truth(self, term: Term, bindings: Bindings, size: int) -> tuple[Marks, Marks]:
        """Return the rows in which a formula is surely true, and those in which it may be.

        Raises:
            TooMuchWork: the budget is spent.
        """
        sure, possible = self._truth(term, bindings, size) if size else (False, False)
        return np.broadcast_to(sure, size), np.broadcast_to(possible, size)

    def _truth(self, term: Term, bindings: Bindings, size: int) -> Bounds:
        match term:
            case Value():
                return term == TRUE, term == TRUE
            case Field():
                codes, values = self._identity(term, bindings), self.log.values
                is_false = _equal(codes, (values["false"],) * 2)[0]
                return _equal(codes, (values["true"],) * 2)[0], ~is_false
            case Operation("not", (operand,)):
                sure, possible = self.truth(operand, bindings, size)
                return ~possible, ~sure
            case Operation("and", (first, *others)):
                sure, possible = (bound.copy() for bound in self.truth(first, bindings, size))
                for part in others:
                    rows = np.flatnonzero(possible)
                    also, possible[rows] = self.truth(part, rows_of(bindings, rows), len(rows))
                    sure[rows] &= also
                return sure, possible
            case Operation("->" | "||" as operator, (Variable() as one, Variable() as other)):
                return self._ordered(operator, bindings[one], bindings[other])
            case Operation(operator, (one, other)):
                return self._compared(operator, one, other, bindings, size)
        low, high = self.bounds(term, bindings, size)
        return low > 0, high > 0

    def _identity(self, term: Term, bindings: Bindings) -> Bounds:
        if isinstance(term, Value):
            return (np.int32(self.log.values[term.text]),) * 2
        if isinstance(term, Field):
            return bindings[term.variable].span("code", term)
        assert isinstance(term, Variable)
        return bindings[term].span("identity")

    def _compared(self, operator: str, one: Term, other: Term, bindings: Bindings, size: int) -> Bounds:
        atoms = [term for term in (one, other) if isinstance(term, Value | Variable | Field)]
        is_plain = len(atoms) == 2 and not any(isinstance(term, Field) and term.is_duration for term in atoms)
        if is_plain and operator == "==" and not any(isinstance(term, Value) and term.is_number for term in atoms):
            return _equal(self._identity(one, bindings), self._identity(other, bindings))
        if is_plain:
            left, right = (self._exact(term, self._ranks(one, other), bindings) for term in (one, other))
            if operator == "<":  # NaN, which is no number, decides nothing.
                return left[1] < right[0], ~(left[0] >= right[1])
            sure = (left[0] == right[1]) & (left[1] == right[0])
            differs = (left[1] < right[0]) | (right[1] < left[0])
            has_blocks = any(bindings[term.variable].level for term in atoms if isinstance(term, Field))
            return sure, ~differs if has_blocks else sure
        left, right = self.bounds(one, bindings, size), self.bounds(other, bindings, size)
        if operator == "<":
            return left[1] < right[0], left[0] < right[1]
        return _equal(left, right)

    def _make_ranks(self, *atoms: Field | Value) -> Ranks | None:
        """Return the ranks of all values of two atoms, or None if floats tell them apart."""
        log = self.log
        columns = [log.field_codes(one) if isinstance(one, Field) else [log.values[one.text]] for one in atoms]
        codes = np.flatnonzero(np.bincount(np.concatenate(columns)))
        is_short = max(map(len, map(log.values.texts.__getitem__, codes.tolist())), default=0) <= 15
        return None if is_short else Ranks(log, codes)

    def _exact(self, atom: Any, ranks: Ranks | None, bindings: Bindings) -> Bounds:
        if isinstance(atom, Value):
            return (ranks.by_code[self.log.values[atom.text]] if ranks else np.float64(atom.text),) * 2
        return bindings[atom.variable].span(*(("rank", atom, ranks) if ranks else ("number", atom)))

    def _ordered(self, operator: str, one: Blocks, other: Blocks) -> Bounds:
        positions = one.span("position"), other.span("position")
        before = self._precedes(one, other, positions[0][1], positions[1][0])
        after = self._precedes(other, one, positions[1][1], positions[0][0])
        if len(self.log.twins):
            same, may_be_same = _equal(one.span("identity"), other.span("identity"))
            before, after = before & ~may_be_same, (after & ~may_be_same) | same
        elif one.level == other.level == 0:
            after |= positions[0][0] == positions[1][0]
        possible = ~after
        if operator == "->":
            return before, possible
        return possible & ~before & (one.level == other.level == 0), possible & ~before

    def _precedes(self, one: Blocks, other: Blocks, last: Numbers, first: Numbers) -> Marks:
        """Return whether one block, which ends at `last`, is known to precede another, which begins at `first`."""
        if self.log.is_total:
            return last < first
        before: Marks = last < other.least("floor")
        if len(rows := np.flatnonzero((last < first) & ~before)):
            one, other, log = one.at(rows), other.at(rows), self.log
            if one.level == other.level == 0:
                before[rows] = log.order.before_all(log.index[last[rows]], log.index[first[rows]])
            else:
                before[rows] = _equal(one.span("node"), other.span("node"))[0]
                if log.order.times is not None:
                    before[rows] |= one.greatest("ends") < other.least("begins")
        return before

    # --- Numbers ---

    def bounds(self, term: Term, bindings: Bindings, size: int) -> Bounds:
        """Return the least and the greatest value of a number in each row. Durations are in nanoseconds."""
        low, high = self._bounds(term, bindings, size)
        if isinstance(term, Quantified) and term.kind != "sum":
            return low, high
        # Floats hold exact decimals only up to a limit. Beyond it, the bounds are widened by their error.
        decimals = self._decimals(term)
        limit = _EXACT_DECIMALS / 10.0**decimals if decimals else _EXACT_INTEGERS
        if decimals:
            low, high = (np.where(abs(bound) < limit, np.round(bound, decimals), bound) for bound in (low, high))
        if np.max(high) < limit and np.min(low) > -limit:
            return low, high
        low = np.where(abs(low) < limit, low, low - abs(low) * _RELATIVE_ERROR)
        high = np.where(abs(high) < limit, high, high + abs(high) * _RELATIVE_ERROR)
        return np.where(abs(low) < UNBOUNDED, low, -UNBOUNDED), np.where(abs(high) < UNBOUNDED, high, UNBOUNDED)

    def _count_decimals(self, term: Term | None) -> int:
        match term:
            case Value(text):
                return len(str(text).partition(".")[2].rstrip("0"))
            case Field(variable, name, is_duration) if name != TIMESTAMP:
                return self.log.numbers(variable.over, name, is_duration)[1]
            case Operation(operator, operands):
                places = list(map(self._decimals, operands))
                return min(sum(places) if operator == "*" else max(places), 100)
            case Quantified("sum", _, _, element):
                return self._decimals(element)
        return 0

    def _bounds(self, term: Term, bindings: Bindings, size: int) -> Bounds:
        match term:
            case Value(text):
                return (np.float64(text),) * 2
            case Field(variable):
                return bindings[variable].span("number", term)
            case Operation("elapsed" | "remaining" | "since" as operator, operands):
                fields = [field for field in operands if isinstance(field, Field)]
                blocks = [bindings[field.variable] for field in fields]
                low, high = self._since(*blocks) if operator == "since" else blocks[0].span(operator)
                for field in fields if TIMESTAMP in self.optional else ():
                    lacks = bindings[field.variable].least("code", field) == MISSING
                    low, high = np.where(lacks, -UNBOUNDED, low), np.where(lacks, UNBOUNDED, high)
                return low, high
            case Operation(operator, (one, other)):
                left, right = self.bounds(one, bindings, size), self.bounds(other, bindings, size)
                if operator == "*":
                    products = np.broadcast_arrays(*(x * y for x in left for y in right))
                    return np.min(products, axis=0), np.max(products, axis=0)
                if operator == "+":
                    return left[0] + right[0], left[1] + right[1]
                return left[0] - right[1], left[1] - right[0]
        assert isinstance(term, Quantified)
        return self._quantified(term, bindings, size) if self._free(term) else self._closed(term, self.open)

    def _since(self, later: Blocks, earlier: Blocks) -> Bounds:
        """Bound the real time between two events. On one node, only the resolution of its clock widens it."""
        own_node = _equal(later.span("node"), earlier.span("node"))[0]
        same = _equal(later.span("identity"), earlier.span("identity"))[0]
        end, start, step = later.span("time"), earlier.span("time"), later.greatest("resolution") * ~same
        low, high = end[0] - start[1], end[1] - start[0]
        is_after = (low >= 0) & (later.least("position") >= earlier.greatest("position"))
        is_before = (high <= 0) & (later.greatest("position") <= earlier.least("position"))
        low = np.where(is_after, np.maximum(low - step, 0), low - step)
        high = np.where(is_before, np.minimum(high + step, 0), high + step)
        if own_node.all():
            return low, high
        return (
            np.where(own_node, low, later.least("earliest") - earlier.greatest("latest")),
            np.where(own_node, high, later.greatest("latest") - earlier.least("earliest")),
        )

    # --- Quantifiers ---

    def _quantified(self, term: Quantified, bindings: Bindings, size: int) -> Bounds:
        tree, joins, condition = self.plan(term)
        bindings = {variable: bindings[variable] for variable in self._free(term)}
        coarsest = max((blocks.level for blocks in bindings.values()), default=0)
        group, found, vague = self._groups(tree, joins, bindings, size)
        element = term.element
        # Blocks have totals only of their own fields.
        needs_events = term.kind == "sum" and not (isinstance(element, Field) and element.variable == term.variable)
        if coarsest and (needs_events or term.kind == "distinct"):
            found, vague = found & False, vague | True
        totals: Bounds = np.zeros(size), np.zeros(size)
        seen: tuple[list[Numbers], list[Numbers]] = [], []
        stack = [(len(tree.children) - 1, np.flatnonzero(found), group[found])]
        while stack:
            level, rows, blocks = stack.pop()
            if len(rows) > _BATCH:
                stack.append((level, rows[_BATCH:], blocks[_BATCH:]))
                rows, blocks = rows[:_BATCH], blocks[:_BATCH]
            if term.kind == "exists":
                undecided = totals[0][rows] == 0
                rows, blocks = rows[undecided], blocks[undecided]
            if not len(rows):
                continue
            self._spend(term, len(rows))
            own = Blocks(tree, level, blocks)
            inner = rows_of(bindings, rows) | {term.variable: own}
            sure, possible = self.truth(condition, inner, len(rows))
            split = possible & (~sure | needs_events)
            if term.kind == "distinct":
                split |= possible & np.not_equal(*own.span("code", element))
            # Blocks that are smaller than those of the outer variables would rarely decide more.
            split &= level > max(0, coarsest - 1)
            self._gather(term, totals, seen, rows, inner, (sure & ~split, possible & ~split), needs_events=needs_events)
            if split.any():
                firsts = tree.children[level][blocks[split]]
                sizes = tree.children[level][blocks[split] + 1] - firsts
                stack.append((level - 1, np.repeat(rows[split], sizes), ranges(firsts, sizes)))
        low, high = totals
        if seen[0]:
            low, high = (np.bincount(_distinct(np.concatenate(keys)) >> 32, minlength=size) for keys in seen)
        vague |= (term.variable in self.open) | np.isnan(low + high)
        return np.where(vague & (term.kind == "sum"), -UNBOUNDED, low), np.where(vague, UNBOUNDED, high)

    def _groups(self, tree: Tree, joins: list[Field], bindings: Bindings, size: int) -> tuple[Numbers, Marks, Marks]:
        """Return the group that each row joins, whether there is one, and whether its events join different ones."""
        group, found, vague = np.zeros(size, np.int64), np.full(size, len(tree.members) > 0), np.zeros(size, bool)
        for outer, keys in zip(joins, tree.keys, strict=True) if len(tree.members) else ():
            least, greatest = self._identity(outer, bindings)
            wanted = (group << 32) + least
            group = np.searchsorted(keys, wanted).clip(max=len(keys) - 1)
            vague |= least != greatest
            found &= (keys[group] == wanted) & ~vague
        return group, found, vague

    def _gather(
        self,
        term: Quantified,
        totals: Bounds,
        seen: tuple[list[Numbers], list[Numbers]],
        rows: Numbers,
        inner: Bindings,
        truth: tuple[Marks, Marks],
        *,
        needs_events: bool,
    ) -> None:
        """Add the blocks that surely or possibly satisfy the condition to the lower and the upper bound."""
        chosen = np.flatnonzero(truth[1])
        if not len(chosen):
            return
        rows, sure, own = rows[chosen], truth[0][chosen], inner[term.variable].at(chosen)
        if term.kind == "exists":
            totals[0][rows[sure]] = totals[1][rows] = 1
            return
        if term.kind == "distinct":
            keys = (rows << 32) + own.least("code", term.element)
            seen[0].append(keys[sure])
            seen[1].append(keys)
            return
        low: Column
        high: Column
        if term.element is None:
            high, size = own.total("one"), None
            low = high * sure
        elif needs_events:
            low, high = self.bounds(term.element, rows_of(inner, chosen), len(rows))
            low, high = np.where(sure, low, np.minimum(low, 0)), np.where(sure, high, np.maximum(high, 0))
            size = np.maximum(abs(low), abs(high))
        else:
            gain, loss = own.total("gain", term.element), own.total("loss", term.element)
            low, high, size = loss + gain * sure, gain + loss * sure, gain - loss
        if size is not None:  # Rounding errors must not cancel: they are those of the largest addends.
            error = size * _RELATIVE_ERROR * (size * 10.0 ** self._decimals(term) >= _EXACT_DECIMALS)
            low, high = low - error, high + error
        np.add.at(totals[0], rows, low)
        np.add.at(totals[1], rows, high)

    def _spend(self, term: Quantified, blocks: int) -> None:
        self._work[term] = self._work.get(term, 0) + blocks
        self.budget -= blocks
        if self.budget < 0:
            raise TooMuchWork(max(self._work, key=self._work.__getitem__))


def _distinct(keys: Numbers) -> Numbers:
    ordered = np.sort(keys)
    distinct: Numbers = ordered[np.diff(ordered, prepend=-1) != 0]
    return distinct
