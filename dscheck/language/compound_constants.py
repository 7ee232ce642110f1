"""Turns each constant that is a collection, a record or a process ID into a function without parameters.

Later stages thus treat `const DEPS = …` as `def DEPS() = …`, and know only scalar constants.
"""

from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.scopes import COMPOUND_CONSTANT, Context
from dscheck.language.syntax.traversal import substituted, walk
from dscheck.language.typechecking.declared_types import constants_in_order, type_declarations
from dscheck.language.typechecking.type_rules import plain
from dscheck.language.types import Decimal, Empty, Id, List, Map, Record, Set, Tuple, Unknown


def compound_constants(scratch: Context, decimals: set[str]) -> set[str]:
    """Return the names of the compound constants. Their types are inferred in `scratch`, which the caller discards."""
    known = scratch.declarations
    type_declarations(scratch)
    scratch = replace(scratch, scope=COMPOUND_CONSTANT)
    found: set[str] = set()
    for name in constants_in_order(scratch):
        constant = known.constants[name]
        if name in scratch.types.constants:  # It depends on itself.
            continue
        actual = Decimal() if name in decimals else scratch.infer(constant.value)
        scratch.types.constants[name] = actual
        is_compound = isinstance(plain(actual), Set | Map | List | Empty | Record | Tuple | Id)
        if isinstance(actual, Unknown):  # As a scalar, `Node.first` would be blamed for `Node`, not for its order.
            names = (node.name for node in walk(constant.value) if isinstance(node, syntax.Name))
            is_compound = any(used in found or used in known.processes for used in names)
        if is_compound and constant.range is None and constant.enum is None:
            found.add(name)
    return found


def with_known_lengths(spec: syntax.Spec) -> tuple[syntax.Spec, set[str]]:
    """Replace `len(L)` by its value in types and in the sizes of process sets, if the constant `L` lists its items.

    These are needed before any collection is evaluated. Also return the names of the lists that were measured.
    """
    constants = (node for node in spec.declarations if isinstance(node, syntax.Constant))
    lengths = {one.name.name: len(one.value.items) for one in constants if isinstance(one.value, syntax.ListOf)}
    is_redefined = any(isinstance(node, syntax.Function) and node.name.name == "len" for node in spec.declarations)
    measured: set[str] = set()

    def as_number(node: object) -> object | None:
        match node:
            case syntax.Call(syntax.Identifier("len"), (syntax.Name(name),)) if name in lengths:
                measured.add(name)
                return syntax.Number(lengths[name], span=node.span)
        return None

    def convert(node: object) -> object | None:
        if isinstance(node, syntax.RangeType | syntax.ListType):
            return substituted(node, as_number)
        if isinstance(node, syntax.Process):
            return replace(node, size=substituted(node.size, as_number), members=substituted(node.members, convert))
        return None

    if not lengths or is_redefined:
        return spec, measured
    return substituted(spec, convert), measured


def with_constants_as_functions(spec: syntax.Spec, names: set[str]) -> syntax.Spec:
    """Replace the declarations and the uses of the given constants."""

    def convert(node: object) -> object | None:
        match node:
            case syntax.Constant(declared, value) if declared.name in names:
                return syntax.CompoundConstant(declared, (), substituted(value, convert), span=node.span)
            case syntax.Name(name) if name in names:
                return syntax.ConstantUse(syntax.Identifier(name, span=node.span), (), span=node.span)
            case (
                syntax.Schedule() | syntax.Schedules() | syntax.Timing()
                | syntax.Setting((syntax.Identifier("only"),))
                | syntax.Call(syntax.Identifier("running" | "fired"), (syntax.Name(),))
            ):  # fmt: skip
                return node  # Events, properties, timers and actions have their own namespaces.
            case _:
                return None

    return substituted(spec, convert) if names else spec
