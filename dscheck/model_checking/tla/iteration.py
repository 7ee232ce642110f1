"""Iteration over a collection: its order, and how a failure for one member becomes a failure of the whole."""

from collections.abc import Iterator
from typing import Literal

from dscheck.base.record import record
from dscheck.language import syntax, types
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.tla import domains
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.context import Hazard
from dscheck.model_checking.tla.document import identifier
from dscheck.model_checking.tla.scope import ExportScope, Value, fails, failure_kinds, is_fixed


@record
class Iteration:
    """A bound variable that ranges over the members of a set, the keys of a map or the positions of a list.

    Attributes:
        outer: the scope around the iteration.
        inner: the scope of its body.
        element: the static type of `name`.
        order: `any` for IDs or a list without an order, `ring` if it may start anywhere on a ring, or else `fixed`.
    """

    outer: ExportScope
    inner: ExportScope
    name: str
    members: str
    element: types.Type
    order: Literal["fixed", "ring", "any"]

    def sequence(self, members: str | None = None) -> str:
        """Return the members, or a subset of them, in ascending order."""
        return ascending(self.outer, members or self.members, self.element)

    def close(self, stops: str = tla.FALSE) -> None:
        """Move the hazards of the body to the outer scope. The iteration ends early where `stops` is true."""
        hazards = self.inner.hazards
        if not hazards:
            return
        kinds = failure_kinds(hazards)
        reached = self.members
        condition = tla.exists(self.name, self.members, fails(hazards))
        if self.order != "any":
            orders = f"Rotations({self.sequence()})" if self.order == "ring" else f"{{{self.sequence()}}}"
            reached = f"FirstWhere({orders}, LAMBDA {self.name} : {tla.disjunction(fails(hazards), stops)})"
            if stops != tla.FALSE:
                condition = f"FailsIn({orders}, LAMBDA {self.name} : {fails(hazards)}, LAMBDA {self.name} : {stops})"
        if not is_fixed(kinds):
            kinds = "UNION " + tla.image(self.name, reached, failure_kinds(hazards, "{}"))
        self.outer.add(Hazard(condition, kinds))


def members_of(scope: ExportScope, node: syntax.Expression, collection: Value) -> str:
    """Return the set of the members of a set or list, or of the keys of a map."""
    match scope.type_of(node):
        case types.Map():
            return f"DOMAIN {tla.group(collection.text)}"
        case types.List():
            return f"Range({collection.text})"
        case types.Empty():
            return "{}"
        case _:
            return collection.text


def element_type(collection: types.Type) -> types.Type:
    """Return the static type of what `members_of` contains."""
    match collection:
        case types.Map(element) | types.Set(element) | types.List(element):
            return element
        case _:
            return types.Int()


def iterate(scope: ExportScope, binder: syntax.Binder, collection: Value) -> Iteration:
    """Start an iteration over `collection`, which is the value of `binder.over`."""
    static = scope.type_of(binder.over)
    domain = domains.element_of(collection.domain)
    if isinstance(static, types.List):
        position = scope.fresh("i", collection.text)
        items = tla.group(collection.text)
        inner = scope.assuming().bind(binder.name.name, Value(f"{items}[{position}]", domain))
        is_unordered = isinstance(static, types.Unordered)
        return Iteration(scope, inner, position, f"DOMAIN {items}", types.Int(), "any" if is_unordered else "fixed")
    members = members_of(scope, binder.over, collection)
    name = scope.fresh(binder.name.name, members)
    inner = scope.assuming(tla.member(name, members)).bind(binder.name.name, Value(name, domain))
    element = element_type(static)
    spec = scope.context.spec
    processes = [spec.processes[part.process] for part in types_in(spec, element) if isinstance(part, types.Id)]
    unordered = [process for process in processes if not process.ordered and not process.singleton]
    order: Literal["fixed", "ring", "any"] = "fixed"
    if unordered:
        order = "ring" if isinstance(element, types.Id) and unordered[0].ring else "any"
    return Iteration(scope, inner, name, members, element, order)


def static_type(spec: CheckedSpec, written: syntax.Type | None) -> types.Type:
    """Return the static type that a declared type stands for."""
    match written and spec.unaliased(written):
        case syntax.NamedType("bool"):
            return types.Bool()
        case syntax.NamedType(name) if name in spec.enumerations:
            return types.Enumeration(spec.enumerations[name], name if name in spec.ordered_enums else "")
        case syntax.NamedType(name) if name in spec.records:
            return types.Record(name)
        case syntax.NamedType(name) if name in spec.processes:
            return types.Id(name)
        case syntax.InlineEnum(literals):
            return types.Enumeration(tuple(literal.name for literal in literals))
        case syntax.OptionalType(inner):
            return types.Optional(static_type(spec, inner))
        case syntax.SetType(element):
            return types.Set(static_type(spec, element))
        case syntax.ListType(element):
            return types.List(static_type(spec, element))
        case syntax.MapType(key, value):
            return types.Map(static_type(spec, key), static_type(spec, value))
        case syntax.TupleType(items):
            return types.Tuple(tuple(static_type(spec, item) for item in items))
        case syntax.VectorType(process):
            return types.Vector(process.name)
        case _:
            return types.Int()


def is_integer(static: types.Type) -> bool:
    """Return whether values of a type are exported as integers."""
    return isinstance(static, types.Int | types.Id | types.Stamp | types.Unknown)


def ascending(scope: ExportScope, members: str, element: types.Type) -> str:
    """Return the members of a set as a sequence, in the order in which loops visit them."""
    if is_integer(element):
        return f"Ascending({members})"
    return f"SortedBy({members}, {_key_operator(scope, element)})"


def _key_operator(scope: ExportScope, static: types.Type) -> str:
    """Define the operator that maps the values of a type to integer sequences with the same order."""
    context = scope.context
    signature = ("SortKey", repr(static))
    if signature not in context.instances:
        body = _key(scope, static, "payload")
        context.instances[signature] = context.document.derive("SortKey")
        remark = f"The iteration order of {types.describe(static)}."
        context.document.define(f"{context.instances[signature]}(payload)", body, remark)
    return context.instances[signature]


def rank_of(enum: types.Enumeration, value: str) -> str:
    """Return the position of an enum value: in the declaration if the enum is `ordered`, and else by the alphabet."""
    table = enum.literals if enum.ordered else sorted(enum.literals)
    return f"IndexOf({tla.tuple_of(map(tla.string, table))}, {value})"


def _key(scope: ExportScope, static: types.Type, value: str) -> str:
    match static:
        case types.Bool():
            return f"<<IF {value} THEN 1 ELSE 0>>"
        case types.Enumeration():
            return f"<<{rank_of(static, value)}>>"
        case types.Optional(inner):
            return rf"IF {value} = None THEN <<0>> ELSE <<1>> \o {tla.group(_key(scope, inner, value))}"
        case types.List(element):
            return f"SeqKey({value}, {_key_operator(scope, element)})"
        case types.Set(element):
            return f"SeqKey({ascending(scope, value, element)}, {_key_operator(scope, element)})"
        case types.Map(key, entry):
            pair = rf"{_key_operator(scope, key)}(idx) \o {_key_operator(scope, entry)}({value}[idx])"
            return f"SeqKey({ascending(scope, f'DOMAIN {value}', key)}, LAMBDA idx : {pair})"
        case types.Record(name):
            spec = scope.context.spec
            fields = spec.records[name].fields
            keys = (
                _key(scope, static_type(spec, field.type), f"{value}.{identifier(field.name.name)}") for field in fields
            )
            return f"Flatten({tla.tuple_of(keys)})"
        case types.Tuple(items):
            keys = (_key(scope, item, f"{value}[{at}]") for at, item in enumerate(items, start=1))
            return f"Flatten({tla.tuple_of(keys)})"
        case types.Vector():
            return f"VectorKey({value})"
        case _:
            return f"<<{value}>>"


def types_in(spec: CheckedSpec, static: types.Type) -> Iterator[types.Type]:
    """Yield a type and all that it is built from."""
    yield static
    match static:
        case types.Optional(inner) | types.Set(inner) | types.List(inner):
            yield from types_in(spec, inner)
        case types.Map(key, value):
            yield from types_in(spec, key)
            yield from types_in(spec, value)
        case types.Tuple(items):
            for item in items:
                yield from types_in(spec, item)
        case types.Record(name):
            for field in spec.records[name].fields:
                yield from types_in(spec, static_type(spec, field.type))
