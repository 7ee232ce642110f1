"""Collects what the body of a loop reads and writes, for the warning of `loop_order`.

The type checker does the same for loops over process IDs, in `language.typechecking.commuting`. It accepts only what
symmetry reduction can verify, so its rules alone would warn about harmless loops. This module runs the same collector,
but handles these statements of `for s in Stage` itself:

    odds = odds * weight(s)         Any accumulation commutes, also one that may overflow in only some orders.
    seen[key(s)] = true             Storing one value commutes, in whichever entries.
    if s == wanted: last = s        At most one iteration takes this branch, so it does not conflict with itself.
    if BUG: last = s                A branch that the constants switch off does nothing.

One rule is stricter. If the network keeps the order of messages, `send Run(s) to Worker` writes a channel.

The terms are those of `commuting`:

    `Write.how`     The kind of a write. Writes of one variable can commute only if all have the same kind.
    accumulation    A write such as `x = x + e` or `x = max(x, e)`. It does not count as a read of `x`.
    own entry       The `seen[s]` of the loop variable `s`, which no other iteration touches.
    `Effects.fault` A statement that commutes with nothing, such as `return s`. It is not a fault such as a crash.
    `Frame`         The names in scope. Its `invariant_value` is None for a value that may differ between iterations.

To let another statement commute, give it a `WriteKind` in `_entry_update`.
"""

from dataclasses import field

from dscheck.base.record import record
from dscheck.language import syntax, types
from dscheck.language.checked import CheckedSpec, Tables
from dscheck.language.syntax.traversal import assigned_outside
from dscheck.language.typechecking.accumulations import Accumulation, Operation, WriteKind, accumulation_of, indices_of
from dscheck.language.typechecking.commuting import (
    Effects,
    Frame,
    Overwrite,
    Write,
    collect_accumulation,
    collect_block,
    collect_reads,
)
from dscheck.language.typechecking.type_rules import plain
from dscheck.model.settings import Configuration
from dscheck.verdicts.vacuity.constant_conditions import conjuncts, live_branches

_SET_OPERATIONS = {"+": Operation.ADD, "-": Operation.REMOVE}


@record
class LoopEffects:
    """The reads and writes of a loop body.

    Attributes:
        accesses: By variable.
        channels: The variables among them that stand for a channel, with names such as `messages to Worker`.
    """

    accesses: Effects
    channels: frozenset[str]


@record
class _AppendsValue(WriteKind):
    """`items += [0]`. The `value` is a `Frame.invariant_value`, and so the same in all iterations."""

    value: object


@record
class _StoresValue(WriteKind):
    """`seen[key(s)] = true`, with such a value too."""

    value: object


@record
class _StoresInOwnColumn(WriteKind):
    """`table[row][s] = …`, where a later index than the first is the loop variable. Each index has a flag."""

    is_loop_variable: tuple[bool, ...]


def loop_effects(
    checked: CheckedSpec, settings: Configuration, loop: syntax.For, tables: Tables, *, is_distinct: bool
) -> LoopEffects:
    """Collect the effects of a loop body. Unless the elements are distinct, no entry belongs to one iteration."""
    name = loop.binder.name.name
    elements = frozenset({name}) if is_distinct else frozenset()
    values = {name: None}  # The loop variable has no invariant value.
    frame = Frame(tables, elements=elements, values=values, carried=assigned_outside(loop))
    collector = _Collector(settings)
    effects = Effects(text=lambda node: checked.source.words(node.span), special_rule=collector.collect)
    collect_block(loop.body, frame, effects)
    _merge_single_iterations(effects, list(collector.single_iterations.values()))
    _widen_own_members(effects)
    return LoopEffects(effects, frozenset(collector.channels))


class _Collector:
    """Sees each statement of one loop before the type checker's collector does.

    Attributes:
        channels: See `LoopEffects`.
        single_iterations: For each `e`, the effects of the branches under `if s == e`. They are kept apart.
    """

    def __init__(self, settings: Configuration) -> None:
        self._settings = settings
        self.channels: set[str] = set()
        self.single_iterations: dict[object, Effects] = {}

    def collect(self, node: syntax.Node, frame: Frame, effects: Effects) -> bool:
        """Add the effects of a statement and return true, or return false to leave it to the type checker's rules."""
        match node:
            case syntax.Send():
                self._collect_send(node, frame, effects)
                return True
            case syntax.If():
                self._collect_branches(node, frame, effects)
                return True
            case syntax.Assign() if _outlives_iteration(node, frame):
                return _collect_assignment(node, frame, effects)
        return False

    def _collect_send(self, node: syntax.Send, frame: Frame, effects: Effects) -> None:
        collect_reads((*node.arguments, node.target), frame, effects)
        settings = self._settings
        drops_the_last = settings.capacity is not None and settings.full == "drop"
        if settings.order != "fifo" and not drops_the_last:
            return
        receiver, _ = frame.tables.send_to[id(node)]
        channel = f"messages to {receiver}"
        self.channels.add(channel)
        # Sends commute just when assignments do: if all iterations have the same value.
        fields = tuple(map(frame.invariant_value, node.arguments))
        message = None if None in fields else (node.message.name, fields)
        effects.writes.setdefault(channel, []).append(Write(Overwrite.WHOLE, node.span, message))

    def _collect_branches(self, node: syntax.If, frame: Frame, effects: Effects) -> None:
        branches = live_branches(node, self._settings)
        update = accumulation_of(node, frame.tables)  # such as `if e > best: best = e`
        is_decided_by_constants = len(branches) == 1
        if not is_decided_by_constants and update and _outlives_iteration(update.assignment, frame):
            collect_accumulation(update, frame, effects)
            return
        for condition, block in branches:
            branch_effects = self._collect_condition(condition, frame, effects)
            collect_block(block, frame, branch_effects)

    def _collect_condition(self, condition: syntax.Expression | None, frame: Frame, effects: Effects) -> Effects:
        """Add the reads of a condition, and return where the effects of its branch belong.

        In `a and s == e and b`, every iteration evaluates `a`, but only one evaluates `b` and the branch.
        """
        destination = effects
        for conjunct in conjuncts(condition):
            collect_reads(conjunct, frame, destination)
            element = _required_element(conjunct, frame)
            if element is not None and destination is effects:
                destination = self.single_iterations.setdefault(element, Effects(effects.text, self.collect))
        return destination


def _outlives_iteration(node: syntax.Assign, frame: Frame) -> bool:
    """Return whether the target was declared outside the loop."""
    return node.root.name not in frame.values


# --- Branches that only one iteration takes ---


def _required_element(condition: syntax.Expression, frame: Frame) -> object:
    """For `s == e`, return a key for `e` if it is the same in all iterations. Otherwise return None."""
    match condition:
        case syntax.Comparison((left, right), ("==",)) if frame.is_element(left):
            return frame.invariant_value(right)
        case syntax.Comparison((left, right), ("==",)) if frame.is_element(right):
            return frame.invariant_value(left)
    return None


def _merge_single_iterations(effects: Effects, single_iterations: list[Effects]) -> None:
    """Add the effects of the branches under `if s == e` to those of all iterations.

    `first_conflict` assumes that every iteration makes every write, so `last = s` would conflict with itself. A write
    is therefore omitted unless another iteration uses its variable.
    """
    used_by_each = [_variables_used(part) for part in (effects, *single_iterations)]
    for single in single_iterations:
        for variable, writes in single.writes.items():
            users = sum(variable in used for used in used_by_each)
            if users > 1:
                effects.writes.setdefault(variable, []).extend(writes)
        effects.reads |= single.reads | single.tolerated_reads
        effects.own_reads |= single.own_reads
        effects.fault = effects.fault or single.fault
        effects.returned |= single.returned


def _variables_used(effects: Effects) -> set[str]:
    return {*effects.writes, *effects.reads, *effects.own_reads, *effects.tolerated_reads}


# --- Assignments ---


@record
class _OwnMemberWrite(Write):
    """`x += {s}` or `x -= {s}`. It writes only the iteration's own entry, but is also an addition or a removal."""

    operation: Operation = field(kw_only=True)


def _collect_assignment(node: syntax.Assign, frame: Frame, effects: Effects) -> bool:
    """Add the effects of an assignment if it commutes with others of its kind, and return whether it does."""
    if _collect_own_key(node, frame, effects):
        return True
    update = accumulation_of(node, frame.tables) or _entry_update(node, frame)
    if update is None:
        return False
    collect_accumulation(update, frame, effects)
    return True


def _collect_own_key(node: syntax.Assign, frame: Frame, effects: Effects) -> bool:
    """Add the effects of an assignment if it changes only the key of the loop variable, and return whether it does.

    The forms are `x += {s}`, `x = x - {s}` and `x += {s: e}`.
    """
    sign, operand = node.operator[0], node.value
    if sign == "=" and isinstance(operand, syntax.Binary) and operand.left == node.target:
        sign, operand = operand.operator, operand.right
    if sign not in _SET_OPERATIONS or not isinstance(node.target, syntax.Name):
        return False
    write: Write
    match operand:
        case syntax.SetOf((key,)) if frame.is_element(key):
            write = _OwnMemberWrite(Overwrite.OWN_ENTRY, node.span, operation=_SET_OPERATIONS[sign])
        case syntax.MapOf(((key, _),)) if frame.is_element(key):
            write = Write(Overwrite.OWN_ENTRY, node.span)
        case _:
            return False
    collect_reads(operand, frame, effects)
    effects.writes.setdefault(node.target.name, []).append(write)
    return True


def _widen_own_members(effects: Effects) -> None:
    """Beside `x += others`, count `x += {s}` as one more addition, so that both have one kind. Likewise for `-=`."""
    for writes in effects.writes.values():
        kinds = {write.how for write in writes}
        for position, write in enumerate(writes):
            if isinstance(write, _OwnMemberWrite) and write.operation in kinds:
                writes[position] = Write(write.operation, write.span)


def _entry_update(node: syntax.Assign, frame: Frame) -> Accumulation | None:
    """Recognise `items += [0]`, `table[row][s] = …` and `seen[key(s)] = true`, and treat each as an accumulation."""
    target_type = plain(frame.tables.type_of.get(id(node.target), types.Unknown()))
    value = frame.invariant_value(node.value)
    is_loop_variable = tuple(map(frame.is_element, indices_of(node.target)))
    kind: WriteKind
    if node.operator == "+=" and isinstance(target_type, types.List) and value is not None:
        kind = _AppendsValue(value)
    elif node.operator == "=" and any(is_loop_variable[1:]):
        kind = _StoresInOwnColumn(is_loop_variable)
    elif node.operator == "=" and not isinstance(node.target, syntax.Name) and value is not None:
        kind = _StoresValue(value)
    else:
        return None
    return Accumulation(kind, node, (node.value,))
