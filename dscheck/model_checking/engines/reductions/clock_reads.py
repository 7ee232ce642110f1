"""Where a system reads its Lamport clocks, and which of those reads rule out ranking the timestamps."""

from collections.abc import Iterator

from dscheck.model_checking.engines.errors import Prevented
from dscheck.model_checking.engines.ranking import CARRIED_FIELD
from dscheck.model_checking.model.analysis.read_sets import is_own, read_by
from dscheck.model_checking.model.analysis.traversal import Tree, children_of, effects_in, has_requirement, parts_of
from dscheck.model_checking.model.domains import Message, Stamp, holds_stamps
from dscheck.model_checking.model.effects import Choose, Effect, Effects, ForEach, If, LetIn, Require, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Expression, Invoke, Literal, Read
from dscheck.model_checking.model.system import Property, Rule, System
from dscheck.model_checking.model.temporal import atoms_of
from dscheck.model_checking.semantics.normalise import clocks_within


class ClockReads:
    """Finds the reads of `now`. A tick is none, and nor is the copy that a message carries.

    Attributes:
        clocks: The variables that are Lamport clocks, by name.
    """

    def __init__(self, system: System) -> None:
        self._system = system
        self.clocks = {one.name: one for one in system.variables if one.role == "clock" and one.domain == Stamp()}

    def is_tick(self, effect: Effect) -> bool:
        """Return whether an effect advances a clock."""
        return isinstance(effect, Write) and effect.variable in self.clocks

    def in_expression(self, expression: Expression) -> Iterator[Read]:
        """Yield the reads of `now`, including those in invoked definitions."""
        if isinstance(expression, Read) and expression.variable in self.clocks:
            yield expression
        if isinstance(expression, Invoke):
            yield from self.in_expression(self._system.definitions[expression.definition].body)
        for operand in _visible_operands(expression):
            yield from self.in_expression(operand)

    def in_effects(self, effects: Effects) -> Iterator[Read]:
        """Yield the reads of `now`, including those in nested blocks."""
        for effect in effects_in(effects):
            if not self.is_tick(effect):
                for operand in children_of(effect):
                    yield from self.in_expression(operand)

    def uses_clock(self, tree: Tree) -> bool:
        """Return whether a clock is read or carried."""
        return not read_by(self._system, tree).isdisjoint(self.clocks)

    def require_rankable(self) -> None:
        """Raise `Prevented` unless a step reads one value of its own clock, which cannot decide that it is enabled."""
        system = self._system
        for rule in system.rules:
            self._require_rankable_rule(rule)
        for prop in system.properties:
            if self.uses_clock(prop) and any(map(self._reads_now, _formulas_of(prop))):
                raise Prevented(f"`{prop.name}` depends on `now`", prop.span)
        for part in parts_of((system.rules, system.properties)):
            if isinstance(part, Literal) and holds_stamps(part.domain) and clocks_within(part.domain, part.value):
                raise Prevented("a constant timestamp has no rank", part.span)

    def _reads_now(self, expression: Expression) -> bool:
        return any(self.in_expression(expression))

    def _require_rankable_rule(self, rule: Rule) -> None:
        conditions = (rule.guard, *(parameter.over for parameter in rule.parameters))
        reads = list(self.in_effects(rule.body))
        may_block = bool(reads) and has_requirement(rule.body)
        if any(map(self._reads_now, conditions)) or (may_block and _Influence(self._system, self).blocks(rule.body)):
            raise Prevented(f"whether `{rule.name}` is enabled depends on `now`", rule.span)
        invocations = [part for part in parts_of(rule.body) if isinstance(part, Invoke)]
        is_foreign = any(read.old or not is_own(read.indices) for read in reads)
        if is_foreign or any(map(self._reads_now, invocations)):
            raise Prevented(f"`{rule.name}` depends on the clock of another process", rule.span)
        ticks = list(filter(self.is_tick, effects_in(rule.body)))
        if not ticks:
            return
        if len(ticks) > 1 or ticks[0] not in rule.body or any(self.in_effects(rule.body[: rule.body.index(ticks[0])])):
            raise Prevented(f"`{rule.name}` may read several values of `now`", rule.span)


def _formulas_of(prop: Property) -> Iterator[Expression]:
    yield prop.condition
    if prop.limit is not None:
        yield prop.limit
    for _, premise in prop.antecedents:
        yield premise
    for instance in prop.instances:
        yield instance.left
        yield instance.right
        if instance.formula is not None:
            yield from atoms_of(instance.formula)


def _visible_operands(expression: Expression) -> list[Expression]:
    """Return the operands, except for the clock that a new message carries. Only its receiver's tick reads that."""
    match expression:
        case Apply("message", (Literal(kind), *operands), Message() as domain):
            fields = zip(domain.kind(kind).fields, operands, strict=True)
            return [operand for (name, _), operand in fields if name != CARRIED_FIELD]
    return children_of(expression)


class _Influence:
    """A taint analysis of one body: what may depend on the value of `now`, through data or control."""

    def __init__(self, system: System, reads: ClockReads) -> None:
        self._system = system
        self._variables = set(reads.clocks)
        self._names: set[str] = set()
        # Sending a timestamp does not change how much room is left, unless `now` decides whether or where it is sent.
        self._known_lengths = {variable.name for variable in system.variables if variable.role == "channel"}

    def blocks(self, effects: Effects, *, is_controlled: bool = False) -> bool:
        """Return whether `now` may decide that a requirement stops a path. With `is_controlled`, it chose the block."""
        return any(self._blocks(effect, is_controlled=is_controlled) for effect in effects)

    def _blocks(self, effect: Effect, *, is_controlled: bool) -> bool:
        is_tainted = is_controlled or any(map(self._depends, children_of(effect)))
        match effect:
            case Require():
                return is_tainted
            case Write(variable, indices) if is_tainted:
                self._variables.add(variable)
                if is_controlled or any(map(self._depends, indices)):
                    self._known_lengths.discard(variable)
            case If(_, then, otherwise):
                return self.blocks((*then, *otherwise), is_controlled=is_tainted)
            case LetIn(name, _, body):
                if is_tainted:
                    self._names.add(name)
                return self.blocks(body, is_controlled=is_controlled)
            case Choose(_, _, body):
                return self.blocks(body, is_controlled=is_tainted)
            case ForEach(_, _, body):
                before = None
                while before != self._extent():
                    before = self._extent()
                    if self.blocks(body, is_controlled=is_tainted):
                        return True
        return False

    def _extent(self) -> int:
        return len(self._variables) + len(self._names) - len(self._known_lengths)

    def _depends(self, expression: Expression) -> bool:
        match expression:
            case Apply("length", (Read(variable, indices),)) if variable in self._known_lengths:
                return any(map(self._depends, indices))
            case Read(variable) if variable in self._variables:
                return True
            case Bound(name):
                return name in self._names
            case Invoke() if read_by(self._system, expression) & self._variables:
                return True
        return any(map(self._depends, _visible_operands(expression)))
