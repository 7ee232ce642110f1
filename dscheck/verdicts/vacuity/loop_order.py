"""Decides whether a loop over values without an order, such as enum values, may depend on the order of its iterations.

It extends the rules for loops over process IDs in `language.typechecking.commuting`. Those must stay within what
symmetry reduction can verify. A warning has no such limit, so these iterations commute too:

    odds = odds * weight(s)             any accumulation, also one that may overflow in only some orders
    seen[r.key] = true                  the same value, in whichever entry
    if s == wanted: last = s            at most one iteration runs this
    send Run(s) to Worker               unless the network of the check keeps the order
"""

from dataclasses import replace

from dscheck.language import syntax, types
from dscheck.language.checked import CheckedSpec, OwnVariableMeaning, SharedVariableMeaning, Tables, walk_with_callees
from dscheck.language.syntax.traversal import assigned_outside, operands_of, walk
from dscheck.language.typechecking.accumulations import Accumulation, accumulation_of, indices_of
from dscheck.language.typechecking.commuting import (
    Effects,
    Frame,
    Write,
    collect_accumulation,
    collect_block,
    collect_reads,
    first_conflict,
)
from dscheck.language.typechecking.type_rules import plain
from dscheck.model.constants import NotConstantError, evaluate_constant
from dscheck.model.settings import Configuration

_SENT = "messages to "  # Followed by a process set, this is the pseudo-variable that a `send` writes.
_CHANGES = {"+": "adds", "-": "removes"}
_Declaration = syntax.Constant | syntax.Variable | syntax.Parameter | syntax.LocalValue | syntax.LocalVariable


def order_dependence(
    checked: CheckedSpec, settings: Configuration, loop: syntax.For, tables: Tables, *, is_distinct: bool
) -> str:
    """Return why the order of a loop may matter, or an empty string. `is_distinct` says that no element repeats."""
    name = loop.binder.name.name
    rules = _Rules(settings)
    effects = Effects(lambda node: checked.source.words(node.span), rules.collect)
    elements = frozenset({name} if is_distinct else ())
    collect_block(loop.body, Frame(tables, elements, {name: None}, carried=assigned_outside(loop)), effects)
    rules.merge_single_iterations(effects)
    if len(effects.returned) > 1:
        return "the first iteration that returns decides the value"
    _generalise_own_members(effects)
    for variable, writes in effects.writes.items():
        if variable.startswith(_SENT) and first_conflict(replace(effects, writes={variable: writes}), set()):
            network = "arrive in that order" if settings.order == "fifo" else "are dropped last when a channel is full"
            return f"its {variable} {network}"
    conflict = effects.fault or first_conflict(effects, effects.reads | effects.tolerated_reads)
    return conflict[1] if conflict else _unsteady_total(checked, loop, tables)


def _unsteady_total(checked: CheckedSpec, loop: syntax.For, tables: Tables) -> str:
    """Name a total whose terms may differ in sign. It ends the same in any order, but each step must be in range."""
    declarations = (node for node in walk(checked.spec) if isinstance(node, _Declaration))
    signed = {node.name.name for node in declarations if any(map(_is_negated, walk(node)))}
    for node, own_tables in walk_with_callees(loop.body, tables):
        if not isinstance(node, syntax.Assign):
            continue
        is_state = isinstance(own_tables.name.get(id(node.root)), OwnVariableMeaning | SharedVariableMeaning)
        is_own_entry = syntax.Name(loop.binder.name.name) in indices_of(node.target)
        if not is_state or is_own_entry or not _is_a(types.Int, node.value, own_tables):
            continue
        parts = (pair for term in _terms(node) for pair in walk_with_callees(term, own_tables))
        if any(_may_be_negative(part, part_tables, signed) for part, part_tables in parts):
            return f"`{node.root.name}` may both rise and fall, and leave its range in only some orders"
    return ""


def _terms(node: syntax.Assign) -> tuple[syntax.Expression, ...]:
    """Return what an assignment adds to its target or subtracts from it."""
    if node.operator != "=":
        return (node.value,)
    if isinstance(node.value, syntax.Binary) and node.value.operator in _CHANGES:
        operands = operands_of(node.value.operator, node.value)
        if node.target in operands:
            return tuple(one for one in operands if one != node.target)
    return ()


def _may_be_negative(node: object, tables: Tables, signed: set[str]) -> bool:
    match node:
        case syntax.Binary("-"):
            return _is_a(types.Int, node, tables)
        case syntax.Name(name) | syntax.Attribute(_, syntax.Identifier(name)):
            return name in signed
    return _is_negated(node)


def _is_negated(node: object) -> bool:
    return isinstance(node, syntax.Unary) and node.operator == "-"


def _is_a(kind: type, node: syntax.Expression, tables: Tables) -> bool:
    return isinstance(plain(tables.type_of.get(id(node), types.Unknown())), kind)


def is_switched_off(condition: syntax.Expression | None, settings: Configuration) -> bool:
    """Return whether the constants of a check make a condition false."""
    for part in _conjuncts(condition) if condition else ():
        try:
            if not evaluate_constant(part, settings.constants):
                return True
        except NotConstantError:
            continue
    return False


def live_branches(node: syntax.If, settings: Configuration) -> list[tuple[syntax.Expression | None, syntax.Block]]:
    """Return the branches that the constants of a check allow. The condition of an `else` is None."""
    branches: list[tuple[syntax.Expression | None, syntax.Block]] = []
    for condition, block in node.branches:
        if not is_switched_off(condition, settings):
            branches.append((condition, block))
        if is_switched_off(syntax.Unary("not", condition), settings):
            return branches
    return [*branches, (None, node.otherwise or ())]


class _Rules:
    """The additional rules, for one loop."""

    def __init__(self, settings: Configuration) -> None:
        self._settings = settings
        self._single_iterations: dict[object, Effects] = {}  # by the value that the element must have

    def collect(self, node: syntax.Node, frame: Frame, effects: Effects) -> bool:
        """See `Effects.special_rule`."""
        match node:
            case syntax.Send():
                self._collect_send(node, frame, effects)
            case syntax.If():
                self._collect_branches(node, frame, effects)
            case syntax.Assign() if node.root.name not in frame.values:
                return _collect_accumulation(node, frame, effects) or _collect_entry(node, frame, effects)
            case _:
                return False
        return True

    def merge_single_iterations(self, effects: Effects) -> None:
        """Add the effects of the branches that only one iteration runs, except on variables that no other uses."""
        parts = [effects, *self._single_iterations.values()]
        used = [{*part.writes, *part.reads, *part.own_reads, *part.tolerated_reads} for part in parts]
        for part in parts[1:]:
            for variable, writes in part.writes.items():
                if sum(variable in names for names in used) > 1:
                    effects.writes.setdefault(variable, []).extend(writes)
            effects.reads |= part.reads | part.tolerated_reads
            effects.own_reads |= part.own_reads
            effects.fault = effects.fault or part.fault
            effects.returned |= part.returned

    def _collect_send(self, node: syntax.Send, frame: Frame, effects: Effects) -> None:
        operands = (*node.arguments, node.target)
        collect_reads(operands, frame, effects)
        settings = self._settings
        drops_the_last = settings.capacity is not None and settings.full == "drop"
        if settings.order == "fifo" or drops_the_last:
            receiver, _ = frame.tables.send_to[id(node)]
            fields = tuple(map(frame.invariant_value, node.arguments))
            message = None if None in fields else (node.message.name, fields)  # Equal messages have no order.
            effects.writes.setdefault(_SENT + receiver, []).append(Write("set", node.span, message))

    def _collect_branches(self, node: syntax.If, frame: Frame, effects: Effects) -> None:
        branches = live_branches(node, self._settings)
        update = accumulation_of(node, frame.tables)
        if len(branches) > 1 and update and update.assignment.root.name not in frame.values:
            collect_accumulation(update, frame, effects)
            return
        for condition, block in branches:
            own = effects
            for part in _conjuncts(condition) if condition else ():
                collect_reads(part, frame, own)
                if own is effects and (value := _required_element(part, frame)) is not None:
                    own = self._single_iterations.setdefault(value, Effects(effects.text, self.collect))
            collect_block(block, frame, own)


def _conjuncts(condition: syntax.Expression) -> list[syntax.Expression]:
    return list(operands_of("and", condition))


def _required_element(condition: syntax.Expression, frame: Frame) -> object:
    """For `s == e`, return a key for `e` if it is the same in all iterations. Otherwise return None."""
    match condition:
        case syntax.Comparison((left, right), ("==",)) if frame.is_element(left):
            return frame.invariant_value(right)
        case syntax.Comparison((left, right), ("==",)) if frame.is_element(right):
            return frame.invariant_value(left)
    return None


def _collect_own_key(node: syntax.Assign, frame: Frame, effects: Effects) -> bool:
    """Collect `x += {s}`, `x = x - {s}` or `x += {s: e}`, for the loop variable `s`."""
    sign, operand = node.operator[0], node.value
    if sign == "=" and isinstance(operand, syntax.Binary) and operand.left == node.target:
        sign, operand = operand.operator, operand.right
    if sign not in _CHANGES or not isinstance(node.target, syntax.Name):
        return False
    match operand:
        case syntax.SetOf((key,)) if frame.is_element(key):
            general_kind = _CHANGES[sign]
        case syntax.MapOf(((key, _),)) if frame.is_element(key):
            general_kind = ""
        case _:
            return False
    collect_reads(operand, frame, effects)
    effects.writes.setdefault(node.target.name, []).append(Write("own", node.span, general_kind))
    return True


def _generalise_own_members(effects: Effects) -> None:
    """Beside `x += other`, count `x += {s}` as an addition like any other, and likewise for removals."""
    for writes in effects.writes.values():
        kinds = {write.how for write in writes}
        for position, write in enumerate(writes):
            if write.how == "own" and write.value in kinds:
                writes[position] = Write(str(write.value), write.span)


def _collect_accumulation(node: syntax.Assign, frame: Frame, effects: Effects) -> bool:
    """Collect `x = x op e`, if the order of such updates does not matter."""
    if _collect_own_key(node, frame, effects):
        return True
    if update := accumulation_of(node, frame.tables):
        collect_accumulation(update, frame, effects)
    return update is not None


def _collect_entry(node: syntax.Assign, frame: Frame, effects: Effects) -> bool:
    """Collect an assignment to an entry that belongs to the iteration, or of a value that no iteration changes."""
    changed = plain(frame.tables.type_of.get(id(node.target), types.Unknown()))
    value = frame.invariant_value(node.value)
    indices = indices_of(node.target)
    if node.operator == "+=" and isinstance(changed, types.List) and value is not None:
        kind = f"appends {value}"
    elif node.operator == "=" and any(map(frame.is_element, indices[1:])):
        kind = f"own at {list(map(frame.is_element, indices))}"
    elif node.operator == "=" and not isinstance(node.target, syntax.Name) and value is not None:
        kind = f"stores {value}"
    else:
        return False
    collect_accumulation(Accumulation(kind, node, (node.value,)), frame, effects)
    return True
