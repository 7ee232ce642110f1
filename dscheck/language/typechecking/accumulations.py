"""Recognises the statements that fold a value into a variable with a commutative and associative operator.

A spec's loop over process IDs must have the same effect in any order, and `commuting` checks that by comparing what the
iterations read and write. An *accumulation* reads the variable that it writes, its *accumulator*, so that comparison
would find a conflict between any two iterations. Yet each of these leaves the same value in any order:

    total = total + e                   also `-`, `*` and `&`
    ok = ok and e                       also `or`, and `if not found and e: found = true`
    best = max(best, e)                 also `if e > best: best = e`, and `best = e if e > best else best`
    tally[k] = get(tally, k, 0) + 1     any of them for an entry of a map, with or without a default

Start at `accumulation_of`. Its caller must check that the other operands do not read the variable, and that all its
writes are of one kind. `tables` always holds what the type checker knows about each node, such as its type.
"""

from dataclasses import replace
from enum import Enum, auto

from dscheck.base.record import record
from dscheck.language import syntax, types
from dscheck.language.checked import (
    BuiltinMeaning,
    LocalMeaning,
    OwnVariableMeaning,
    SharedVariableMeaning,
    Tables,
    walk_with_callees,
)
from dscheck.language.named_fields import has_named
from dscheck.language.syntax.traversal import operands_of, walk
from dscheck.language.typechecking.type_rules import plain


class WriteKind:
    """How a statement in a loop changes a variable. Writes of different kinds are never taken to commute."""

    __slots__ = ()


class Operation(WriteKind, Enum):
    """The operator of an accumulation."""

    ADD = auto()  # to an integer or a set
    REMOVE = auto()  # from an integer, a set or a map
    MULTIPLY = auto()
    INTERSECT = auto()
    AND = auto()
    OR = auto()
    MIN = auto()
    MAX = auto()
    FIRST_OR_MIN = auto()  # `if x == none or e < x: x = e`, where `x` begins as `none` or as a missing entry
    FIRST_OR_MAX = auto()


_OPERATIONS = {
    "*": Operation.MULTIPLY,
    "&": Operation.INTERSECT,
    "and": Operation.AND,
    "or": Operation.OR,
    "min": Operation.MIN,
    "max": Operation.MAX,
}
_EXTREMES = {">": Operation.MAX, ">=": Operation.MAX, "<": Operation.MIN, "<=": Operation.MIN}
_OPPOSITES = {Operation.MAX: Operation.MIN, Operation.MIN: Operation.MAX}
_FROM_NO_VALUE = {Operation.MAX: Operation.FIRST_OR_MAX, Operation.MIN: Operation.FIRST_OR_MIN}
KEEPS_AN_EXTREME = frozenset({*_FROM_NO_VALUE, *_FROM_NO_VALUE.values()})
_NONE = syntax.Name("none")

_Operands = tuple[syntax.Expression, ...]
_Declaration = syntax.Constant | syntax.Variable | syntax.Parameter | syntax.LocalValue | syntax.LocalVariable


@record
class Accumulation:
    """One update of an accumulator.

    Attributes:
        kind: Its operator. Updates of one kind commute.
        assignment: The assignment, whose target is the accumulator.
        operands: What the statement evaluates, besides the accumulator and its indices.
        default: The value that a missing entry starts from, if the accumulator is read with `get`.
        is_guarded: Whether it is assigned only under a condition.
        skipped_at_first: The first `e` in `if (x == none or e < x) and c: x = e`. If `c` is false, this `e` is
            evaluated only once another iteration has assigned `x`, so a run-time error in it depends on the order. In
            all other forms, an iteration evaluates the most when it comes first.
    """

    kind: Operation
    assignment: syntax.Assign
    operands: _Operands
    default: syntax.Expression | None = None
    is_guarded: bool = False
    skipped_at_first: syntax.Expression | None = None

    @property
    def is_conditional(self) -> bool:
        """Whether the accumulator decides what else is evaluated, and thus what can fail."""
        return self.is_guarded or self.default is not None or self.kind in {Operation.AND, Operation.OR}


def accumulation_of(node: syntax.Node, tables: Tables) -> Accumulation | None:
    """Return the update that an `if` or an assignment with `=` makes, if it has one of the known forms."""
    match node:
        case syntax.If(((condition, (syntax.Assignments((syntax.Assign(_, "=") as assignment,)),)),), None):
            return _conditional(assignment, condition, assignment.value, tables)
        case syntax.Assign(_, "=", syntax.IfElse(then, condition, otherwise)):
            if then == node.target:
                condition, then, otherwise = _negated(condition), otherwise, then
            if otherwise != node.target:
                return None
            if update := _with_operator(node, then, tables):  # as in `n = n + 1 if c else n`
                return replace(update, operands=(condition, *update.operands))
            return _conditional(node, condition, then, tables)
        case syntax.Assign(_, "=", value):
            return _with_operator(node, value, tables)
    return None


def has_no_range(assignment: syntax.Assign, tables: Tables) -> bool:
    """Return whether the target is an integer in a local without a declared range, which cannot overflow."""
    meaning = tables.name.get(id(assignment.root))
    is_field = any(isinstance(part, syntax.Attribute) for part in _steps_to(assignment.target))
    is_integer = _type_of(assignment.target, tables) == types.Int()
    return isinstance(meaning, LocalMeaning) and meaning.grows and is_integer and not is_field


def indices_of(target: syntax.Expression) -> list[syntax.Expression]:
    """Return the indices in the target of an assignment, from left to right."""
    return [step.index for step in _steps_to(target) if isinstance(step, syntax.Index)]


def path_of(target: syntax.Expression) -> tuple[str, ...]:
    """Return the fields in the target of an assignment, from left to right, with "[]" for each index."""
    return tuple("[]" if isinstance(step, syntax.Index) else step.name.name for step in _steps_to(target))


def _steps_to(target: syntax.Expression) -> list[syntax.Index | syntax.Attribute]:
    """Return the index and field accesses in a target such as `a[i].f`, from left to right."""
    steps: list[syntax.Index | syntax.Attribute] = []
    while isinstance(target, syntax.Index | syntax.Attribute):
        steps.insert(0, target)
        target = target.base
    return steps


def _with_operator(node: syntax.Assign, value: syntax.Expression, tables: Tables) -> Accumulation | None:
    """Recognise an assignment of the value `x op e` to `x`."""
    changed = _type_of(value, tables)
    match value, tables.call.get(id(value)):
        case syntax.Call(_, operands), BuiltinMeaning("min" | "max" as function) if len(operands) > 1:
            if has_named(operands):  # Of two values with equal keys, the first stays.
                return None
            kind = _OPERATIONS[function]
        case syntax.Binary("and" | "or" | "*" | "&" as operator), _:
            kind, operands = _OPERATIONS[operator], operands_of(operator, value)
        case syntax.Binary("+" | "-"), _ if has_no_range(node, tables):
            added, subtracted = _signed_terms(value)
            return _among(added, Operation.ADD, node, tables, others=subtracted)
        case syntax.Binary("+"), _ if isinstance(changed, types.Int | types.Set):
            kind, operands = Operation.ADD, operands_of("+", value)
        case syntax.Binary("-", left, right), _ if isinstance(changed, types.Int | types.Set | types.Map):
            return _among((left,), Operation.REMOVE, node, tables, others=(right,))
        case _:
            return None
    return _among(operands, kind, node, tables)


def _signed_terms(total: syntax.Expression) -> tuple[_Operands, _Operands]:
    """Return what a sum such as `a - b + c` adds, and what it subtracts."""
    if not isinstance(total, syntax.Binary) or total.operator not in {"+", "-"}:
        return (total,), ()
    added, subtracted = _signed_terms(total.left)
    if total.operator == "+":
        return (*added, total.right), subtracted
    return added, (*subtracted, total.right)


def _among(
    candidates: _Operands, kind: Operation, node: syntax.Assign, tables: Tables, others: _Operands = ()
) -> Accumulation | None:
    """Return the update if one of the `candidates` is the accumulator.

    The rest of them, and the `others`, become its operands. That includes any second use of the accumulator.
    """
    current = next((one for one in candidates if _is_accumulator(one, node, tables)), None)
    if current is None:
        return None
    operands = tuple(one for one in (*candidates, *others) if one is not current)
    return Accumulation(kind, node, operands, _default_of(current))


def _conditional(
    node: syntax.Assign, condition: syntax.Expression, value: syntax.Expression, tables: Tables
) -> Accumulation | None:
    """Recognise an assignment of `value` that takes place only under a condition, such as `c and e > x`."""
    if isinstance(_type_of(value, tables), types.Set | types.Empty | types.Vector):
        return None  # Their order is partial, so the first of two incomparable values stays.
    tests = operands_of("and", condition)
    for test in tests:
        if found := _tested_accumulator(test, node, value, tables):
            kind, current = found
            operands = (value, *(other for other in tests if other is not test))
            skipped = None if test is tests[-1] else _compared_unless_first(test, value)
            return Accumulation(kind, node, operands, _default_of(current), is_guarded=True, skipped_at_first=skipped)
    return None


def _compared_unless_first(test: syntax.Expression, value: syntax.Expression) -> syntax.Expression | None:
    """Return the `e` of a test such as `x == none or e < x`."""
    match test:
        case syntax.Binary("or", _, syntax.Comparison((left, right))):
            return left if left == value else right
    return None


def _tested_accumulator(
    test: syntax.Expression, node: syntax.Assign, value: syntax.Expression, tables: Tables
) -> tuple[Operation, syntax.Expression] | None:
    """Return the operator that `if test: x = value` applies, and the part of the test that reads `x`."""
    match test:
        case syntax.Comparison((left, right), (sign,)) if sign in _EXTREMES:
            if left == value and _is_accumulator(right, node, tables):
                return _EXTREMES[sign], right
            if right == value and _is_accumulator(left, node, tables):
                return _OPPOSITES[_EXTREMES[sign]], left
        case syntax.Binary("or", first, syntax.Comparison() as comparison) if _tests_no_value(first, node.target):
            # With `x == none or e > x`, an `e` that is `none` would be stored only if it came first.
            may_be_none = any(_is_optional(part, tables) for part in comparison.operands if part == value)
            if not may_be_none:
                found = _tested_accumulator(comparison, node, value, tables)
                return found and (_FROM_NO_VALUE[found[0]], found[1])
        case syntax.Unary("not", flag) if _is_accumulator(flag, node, tables):
            return Operation.OR, flag
        case _ if _is_accumulator(test, node, tables):
            return Operation.AND, test
    return None


def _tests_no_value(test: syntax.Expression, target: syntax.Expression) -> bool:
    """Return whether a test is `x == none` for the target `x`, or `k not in m` for the target `m[k]`."""
    match test:
        case syntax.Binary("not in", key, mapping):
            return target == syntax.Index(mapping, key)
    return test == syntax.Comparison((target, _NONE), ("==",))


def _negated(condition: syntax.Expression) -> syntax.Expression:
    match condition:
        case syntax.Comparison(operands, ("<" | "<=" | ">" | ">=" as sign,)):
            return syntax.Comparison(operands, ({"<": ">=", "<=": ">", ">": "<=", ">=": "<"}[sign],))
    return syntax.Unary("not", condition)


def _is_accumulator(part: syntax.Expression, node: syntax.Assign, tables: Tables) -> bool:
    """Return whether an expression is the target of the assignment, or `get(m, k, d)` for the target `m[k]`."""
    if id(part) in tables.converted:  # `if not best: best = x` keeps the first `x`, and is no disjunction.
        return False
    match part, node.target:
        case (
            syntax.Call(_, (mapping, key, _)) | syntax.MemberCall(syntax.Attribute(mapping), (key, _)),
            syntax.Index(base, index),
        ):
            return tables.call.get(id(part)) == BuiltinMeaning("get") and (mapping, key) == (base, index)
    return part == node.target


def _default_of(accumulator: syntax.Expression) -> syntax.Expression | None:
    return accumulator.arguments[-1] if isinstance(accumulator, syntax.Call | syntax.MemberCall) else None


def total_with_mixed_signs(spec: syntax.Spec, loop: syntax.For, tables: Tables) -> str | None:
    """Return the name of a state variable to which several iterations add a term that may be negative, or None.

    Such a sum commutes, but its range check does not. With `var balance: 0..9 = 0`, adding 5 and then -3 succeeds, and
    the other order fails. Signs are judged from the text: a term may be negative if it subtracts or negates, or uses a
    name whose declaration has a minus sign.
    """
    declarations = (node for node in walk(spec) if isinstance(node, _Declaration))
    signed_names = {node.name.name for node in declarations if any(map(_is_negated, walk(node)))}
    for node, own in walk_with_callees(loop.body, tables):
        if not isinstance(node, syntax.Assign) or syntax.Name(loop.binder.name.name) in indices_of(node.target):
            continue
        is_state = isinstance(own.name.get(id(node.root)), OwnVariableMeaning | SharedVariableMeaning)
        if is_state and isinstance(_type_of(node.value, own), types.Int):
            parts = walk_with_callees(_terms(node), own)
            if any(_may_be_negative(part, part_tables, signed_names) for part, part_tables in parts):
                return node.root.name
    return None


def _terms(node: syntax.Assign) -> _Operands:
    """Return what an assignment adds to its target or subtracts from it."""
    if node.operator != "=":
        return (node.value,)
    if isinstance(node.value, syntax.Binary) and node.value.operator in {"+", "-"}:
        operands = operands_of(node.value.operator, node.value)
        if node.target in operands:
            return tuple(one for one in operands if one != node.target)
    return ()


def _may_be_negative(node: object, tables: Tables, signed_names: set[str]) -> bool:
    match node:
        case syntax.Binary("-"):
            return isinstance(_type_of(node, tables), types.Int)
        case syntax.Name(name) | syntax.Attribute(_, syntax.Identifier(name)):
            return name in signed_names
    return _is_negated(node)


def _is_negated(node: object) -> bool:
    return isinstance(node, syntax.Unary) and node.operator == "-"


def _is_optional(node: syntax.Expression, tables: Tables) -> bool:
    return id(node) in tables.unwrap or isinstance(tables.type_of.get(id(node)), types.Optional | types.Nothing)


def _type_of(node: syntax.Expression, tables: Tables) -> types.Type:
    return plain(tables.type_of.get(id(node), types.Unknown()))
