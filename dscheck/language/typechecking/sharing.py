"""Finds the lists, sets, maps and records that a value would have in common with names, if it were Python's.

A *depth* counts the indices and fields that lead from a name to an object. After `a = m[k]`, depth 0 of `a` is depth 1
of `m`. So `m[k].add(x)`, which changes depth 1, also changes `a`, but `m[k] = {}` does not.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from dscheck.language import syntax
from dscheck.language.checked import (
    Expansion,
    LocalMeaning,
    OwnVariableMeaning,
    RecordMeaning,
    RemoteVariableMeaning,
    SharedVariableMeaning,
    Tables,
)
from dscheck.language.syntax.traversal import children, walk
from dscheck.language.typechecking.type_rules import parts_of, plain
from dscheck.language.types import Empty, List, Map, Record, Set, Type, Unknown


class Share(NamedTuple):
    """Says that the value of an expression contains an object that also belongs to the name `root`.

    Attributes:
        depth: where the object lies within `root`.
        position: its depth within the value.

    The expression `m[k]` gives ("m", 1, 0), `[m]` gives ("m", 0, 1), and `[m[k]]` gives ("m", 1, 1).
    """

    root: str
    depth: int
    position: int


Bindings = Mapping[str, frozenset[Share]]


def depth_of(target: syntax.Expression) -> int:
    """Return the number of indices and fields in a target."""
    return depth_of(target.base) + 1 if isinstance(target, syntax.Index | syntax.Attribute) else 0


def changed_depth(node: syntax.Assign, tables: Tables) -> int:
    """Return the depth of the object that Python changes, or -1 if it only gives the name another value."""
    is_collection = isinstance(plain(tables.type_of.get(id(node.target), Unknown())), Set | Map | List)
    is_in_place = bool(node.method) or (node.operator != "=" and is_collection)
    return depth_of(node.target) - (not is_in_place)


def mutable_parts(a_type: Type) -> int:
    """Count the collections and records in a type, without those inside a record."""
    return sum(isinstance(part, Set | Map | List | Empty | Record) for part in parts_of(a_type, {}))


def is_flat_collection(a_type: Type) -> bool:
    """Return whether a type is a collection of items that cannot change."""
    return isinstance(a_type, Set | Map | List) and mutable_parts(a_type) == 1


def shares_of(node: syntax.Expression, tables: Tables, bound: Bindings) -> Iterator[Share]:
    """Yield the objects of names that Python would have within the value of `node`."""
    if not mutable_parts(tables.type_of.get(id(node), Unknown())):
        return
    called = tables.call.get(id(node))
    match node:
        case syntax.Name(name) if name in bound:
            yield from bound[name]
        case syntax.Name(name):
            if isinstance(tables.name.get(id(node)), LocalMeaning | OwnVariableMeaning | SharedVariableMeaning):
                yield Share(name, 0, 0)
        case syntax.Attribute(_, member) if isinstance(tables.attribute.get(id(node)), RemoteVariableMeaning):
            yield Share(member.name, 0, 0)
        case syntax.Index(base) | syntax.Attribute(base):
            yield from entries_of(base, tables, bound)
        case syntax.IfElse(then, _, otherwise) | syntax.Binary("or", then, otherwise):
            yield from shares_of(then, tables, bound)
            yield from shares_of(otherwise, tables, bound)
        case syntax.LibraryCall(syntax.Identifier("deepcopy")):
            pass
        case syntax.LibraryCall(syntax.Identifier("replace"), (original, *_)):
            yield from shallow_copy(original, tables, bound)
            yield from nested(share for value in _operands(node)[1:] for share in shares_of(value, tables, bound))
        case syntax.Call(_, arguments) if isinstance(called, Expansion):
            yield from _returned(called, [frozenset(shares_of(one, tables, bound)) for one in arguments])
        case syntax.MemberCall(syntax.Attribute(base, syntax.Identifier("keys" | "values" | "items"))):
            yield from shares_of(base, tables, bound)  # A view follows its map.
        case syntax.MemberCall(syntax.Attribute(base, syntax.Identifier("get")), (_, *others)) | syntax.Call(
            syntax.Identifier("get"), (base, _, *others)
        ):
            yield from entries_of(base, tables, bound)
            yield from (share for other in others for share in shares_of(other, tables, bound))
        case syntax.Call(syntax.Identifier("next"), (matches, *others)):
            yield from entries_of(matches, tables, bound)
            yield from (share for other in others for share in shares_of(other, tables, bound))
        case syntax.Call(syntax.Identifier("min" | "max")):
            for operand in _operands(node):
                is_candidate = tables.type_of.get(id(operand)) == tables.type_of[id(node)]
                yield from (shares_of if is_candidate else entries_of)(operand, tables, bound)
        case syntax.Comprehension() | syntax.MapComprehension():
            yield from generated(node, tables, bound, elements_of)
        case _ if isinstance(node, syntax.ListOf | syntax.TupleOf | syntax.MapOf) or isinstance(called, RecordMeaning):
            yield from nested(share for operand in _operands(node) for share in shares_of(operand, tables, bound))
        case _:  # `a + b`, a slice, `sorted(l)`, `l.copy()`
            yield from (share for operand in _operands(node) for share in shallow_copy(operand, tables, bound))


def generated(
    node: syntax.Comprehension | syntax.MapComprehension,
    tables: Tables,
    bound: Bindings,
    items_of: Callable[[syntax.Expression, Tables, Bindings], frozenset[Share]],
) -> Iterator[Share]:
    """Yield what a comprehension shares, given a function like `elements_of` for the variables of its generators."""
    inner = dict(bound)
    for generator in syntax.generators_of(node):
        names = (part.name for part in children(generator.binder) if isinstance(part, syntax.Identifier))
        inner |= dict.fromkeys(names, items_of(generator.binder.over, tables, inner))
    element = node.element if isinstance(node, syntax.Comprehension) else node.value
    return nested(shares_of(element, tables, inner))


def _operands(node: syntax.Expression) -> list[syntax.Expression]:
    parts = [node.member.base, *node.arguments] if isinstance(node, syntax.MemberCall) else children(node)
    values = (part.value if isinstance(part, syntax.NamedArgument) else part for part in parts)
    return [value for value in values if isinstance(value, syntax.Expression)]


def nested(shares: Iterator[Share]) -> Iterator[Share]:
    """Yield what a new collection or record shares, given what its items share."""
    return (share._replace(position=share.position + 1) for share in shares)


def entries_of(whole: syntax.Expression, tables: Tables, bound: Bindings) -> Iterator[Share]:
    """Yield what an entry or field of `whole` shares."""
    for root, depth, position in shares_of(whole, tables, bound):
        yield Share(root, depth, position - 1) if position else Share(root, depth + 1, 0)


def shallow_copy(whole: syntax.Expression, tables: Tables, bound: Bindings) -> Iterator[Share]:
    """Yield what a new collection with the items of `whole` shares."""
    a_type = plain(tables.type_of.get(id(whole), Unknown()))
    return iter(()) if is_flat_collection(a_type) else nested(entries_of(whole, tables, bound))


def elements_of(over: syntax.Expression, tables: Tables, bound: Bindings) -> frozenset[Share]:
    """Return what a loop variable shares. The keys of a map and the members of a set cannot change in Python."""
    is_list = isinstance(plain(tables.type_of.get(id(over), Unknown())), List)
    return frozenset(entries_of(over, tables, bound)) if is_list else frozenset()


def _returned(function: Expansion, arguments: list[frozenset[Share]]) -> Iterator[Share]:
    """Yield what the result of a function shares with its arguments and the state."""
    declaration, tables = function.declaration, function.tables
    bound = {parameter.name.name: shares for parameter, shares in zip(declaration.parameters, arguments, strict=True)}
    results = []
    for node in walk(declaration.body):
        match node:
            case syntax.LocalValue(name, value) | syntax.LocalVariable(name, _, value):
                bound[name.name] = frozenset(shares_of(value, tables, bound))
            case syntax.Assign(syntax.Name(word), "=", value) if word in bound:
                bound[word] |= frozenset(shares_of(value, tables, bound))
            case syntax.For(binder):
                bound[binder.name.name] = elements_of(binder.over, tables, bound)
            case syntax.Return(result) | syntax.LetBlock(_, result) if result is not None:
                results.append(result)
    if not isinstance(declaration.body, syntax.FunctionBody | syntax.LetBlock | tuple):
        results.append(declaration.body)
    for result in results:
        yield from shares_of(result, tables, bound)
