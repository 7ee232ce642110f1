"""Replaces the cell of a local that no loop assigns by names and conditionals.

To an analysis, a write to a cell is a change of state like any other. A handler that merely computes a flag would thus
never be idle, and its messages never dead. Without a cell, the flag is the expression that one might have written:

    var counts = t == term          let counts = t == term
    if leads:                       let counts' = false if leads else counts
        counts = false              if leads: pass                  (kept for its coverage)
    if counts: …                    if counts': …

The conditional is evaluated before the branch. If the branch first does something that the value or its failure could
depend on, the rest of the block is copied into both sides instead. Copies multiply, so beyond a limit the cell stays.
So it does for a counter with many `if c: n += 1`: each uses the old value twice, and analyses substitute names.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace
from itertools import count

from dscheck.model_checking.model.analysis.failures import can_fail
from dscheck.model_checking.model.analysis.read_sets import reads_in, written_by
from dscheck.model_checking.model.analysis.rewriting import map_effects, rewritten, rewritten_in
from dscheck.model_checking.model.analysis.traversal import effects_in, parts_of
from dscheck.model_checking.model.domains import Domain
from dscheck.model_checking.model.effects import Choose, Effect, Effects, ForEach, If, LetIn, Write
from dscheck.model_checking.model.expressions import Bound, Conditional, Expression, Invoke, Let, Narrow, Read
from dscheck.model_checking.model.lowering.scope import internal
from dscheck.model_checking.model.physical_time import holds_times

_MAX_COPIED_EFFECTS = 100
_MAX_COPIED_VALUES = 8  # How often the first value can occur in the last, once all names are substituted.


class _TooLarge(Exception):
    """The copies exceed their limit."""


def without_cell(effects: Effects, cell: Read, domain: Domain, outer_cells: Collection[str]) -> Effects | None:
    """Return equivalent effects that do not use a cell, or None if it must stay.

    The first effect gives the cell its first value, and `domain` holds all its values. The `outer_cells` are those of
    the other locals in scope, whose values may be computed from this one.
    """
    if any(isinstance(effect, ForEach) and cell.variable in written_by(effect.body) for effect in effects_in(effects)):
        return None
    elimination = _Elimination(cell, domain, outer_cells)
    try:
        return elimination.block(effects, elimination.fresh())
    except _TooLarge:
        return None


class _Elimination:
    def __init__(self, cell: Read, domain: Domain, outer_cells: Collection[str]) -> None:
        self._cell = cell.variable
        self._domain = domain
        self._outer_cells = outer_cells
        self._numbers: Iterator[int] = count()
        self._copied = 0
        self._value_copies = 1

    def fresh(self) -> Bound:
        """Return a name for the next value. No spec can write it, so it captures nothing."""
        return internal(f"{self._cell.partition('.')[2]} {next(self._numbers)}", self._domain)

    def block(self, effects: Effects, current: Bound) -> Effects:
        """Rewrite effects that begin with the local's value in `current`."""
        position = next((at for at, effect in enumerate(effects) if self._assigns(effect)), len(effects))
        before = rewritten_in(effects[:position], lambda part: self._read(part, current))
        if position == len(effects):
            return before
        return *before, *self._assignment(effects[position], effects[position + 1 :], current)

    def _assignment(self, effect: Effect, rest: Effects, current: Bound) -> Effects:
        """Rewrite an effect that assigns the local, and the rest of its block."""
        new = self.fresh()
        match effect:
            case Write(value=value, statement=statement):
                return (LetIn(new.name, self._with(value, current), self.block(rest, new), statement),)
            case LetIn(_, value, body):
                return (replace(effect, value=self._with(value, current), body=self.block((*body, *rest), current)),)
            case Choose(body=body):
                head = rewritten_in(replace(effect, body=()), lambda part: self._read(part, current))
                return (replace(head, body=self.block((*body, *rest), current)),)
        assert isinstance(effect, If), "no loop assigns the local"
        value_after = self._value_after((effect,), current, ()) if rest else None
        if value_after is not None:
            uses = sum(isinstance(part, Bound) and part.name == current.name for part in parts_of(value_after))
            uses += sum(read.variable in self._outer_cells for read in reads_in(value_after))
            self._value_copies *= max(uses, 1)
            if self._value_copies > _MAX_COPIED_VALUES:
                raise _TooLarge
            return (LetIn(new.name, value_after, (self._branch(effect, (), current), *self.block(rest, new))),)
        self._copied += len(list(effects_in(rest)))
        if self._copied > _MAX_COPIED_EFFECTS:
            raise _TooLarge
        return (self._branch(effect, rest, current),)

    def _branch(self, branch: If, rest: Effects, current: Bound) -> If:
        then, otherwise = (self.block((*side, *rest), current) for side in (branch.then, branch.otherwise))
        return replace(branch, test=self._with(branch.test, current), then=then, otherwise=otherwise)

    def _value_after(self, effects: Effects, current: Bound, skipped: Effects) -> Expression | None:
        """Return the local's value after some effects, as an expression of the state before the `skipped` ones.

        Return None if there is no such expression.
        """
        position = next((at for at, effect in enumerate(effects) if self._assigns(effect)), None)
        if position is None:
            return current
        effect, rest = effects[position], effects[position + 1 :]
        skipped = (*skipped, *effects[:position])
        value = self._value_of(effect, current, skipped)
        if value is None or not any(map(self._assigns, rest)):
            return value
        new = self.fresh()
        others = map_effects((effect,), lambda one: () if isinstance(one, Write) and self._assigns(one) else None)
        later = self._value_after(rest, new, (*skipped, *others))
        return later and Let(new.name, value, later, self._domain)

    def _value_of(self, effect: Effect, current: Bound, skipped: Effects) -> Expression | None:
        match effect:
            case Write(value=value) if _can_precede(value, skipped):
                return self._with(value, current)
            case LetIn(name, value, body) if _can_precede(value, skipped):
                inner = self._value_after(body, current, skipped)
                return inner and Let(name, self._with(value, current), inner, self._domain)
            case If(test, then, otherwise) if _can_precede(test, skipped):
                if_true, if_false = (self._value_after(side, current, skipped) for side in (then, otherwise))
                return if_true and if_false and Conditional(self._with(test, current), if_true, if_false, self._domain)
        return None

    def _assigns(self, effect: Effect) -> bool:
        return self._cell in written_by((effect,))

    def _with(self, expression: Expression, current: Bound) -> Expression:
        return rewritten(expression, lambda part: self._read(part, current))

    def _read(self, part: Expression, current: Bound) -> Expression | None:
        match part:
            case Read(self._cell) | Narrow(Read(self._cell), self._domain):
                return replace(current, span=part.span)
        return None


def _can_precede(expression: Expression, skipped: Effects) -> bool:
    """Return whether an expression may be evaluated a second time, before the `skipped` effects.

    A comparison of times may not, since it is a choice.
    """
    parts = parts_of(expression)
    if any(holds_times(part.domain) for part in parts):
        return False
    if not skipped:
        return True
    written = written_by(skipped)
    is_affected = any(isinstance(part, Invoke) for part in parts) or any(
        read.variable in written for read in reads_in(expression)
    )
    return not is_affected and not can_fail(expression)
