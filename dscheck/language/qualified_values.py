"""Rewrites `Role.leader`, as Python writes the value of an enum, to `leader`.

The rewrite is safe only if `leader` means nothing else. A spec may also have `var leader: Node?`, and then the type
checker resolves the qualified form itself; see `typechecking.attributes`.
"""

from collections.abc import Mapping
from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.syntax.traversal import substituted, walk


def values_of_enums(spec: syntax.Spec) -> dict[str, tuple[str, ...]]:
    """Return the values of each `enum`, and of each `type` that names an inline enum."""
    values = {}
    for declaration in spec.declarations:
        match declaration:
            case syntax.EnumType(name, literals) | syntax.TypeAlias(name, syntax.InlineEnum(literals)):
                values[name.name] = tuple(literal.name for literal in literals)
    return values


def with_plain_values(spec: syntax.Spec) -> syntax.Spec:
    """Return the spec without the name of the enum before each value that nothing else is named after."""
    values = values_of_enums(spec)
    if not values or not any(_value_in(node, values) for node in walk(spec)):
        return spec
    declarations = []
    for declaration in spec.declarations:
        taken = _declared_names(declaration)
        free = {enum: tuple(one for one in own if one not in taken) for enum, own in values.items()}
        declarations.append(unqualified(_with_stated_enum(declaration, values), free))
    return replace(spec, declarations=tuple(declarations))


def unqualified[Node](code: Node, values: Mapping[str, tuple[str, ...]]) -> Node:
    """Return a copy of some code in which the given values of each enum stand alone."""
    return substituted(code, lambda node: _value_in(node, values))


def _with_stated_enum(declaration: syntax.Declaration, values: Mapping[str, tuple[str, ...]]) -> syntax.Declaration:
    """Read `const MODE = Mode.lazy in Mode` as a value with its range. The parser has taken it for a test."""
    match declaration:
        case syntax.Constant(_, syntax.Binary("in", value, syntax.Name(name) as enum)) if _value_in(value, values):
            if enum.span.end == declaration.span.end:  # In parentheses it is a Boolean.
                return replace(declaration, value=value, enum=syntax.Identifier(name, span=enum.span))
    return declaration


def _value_in(node: object, values: Mapping[str, tuple[str, ...]]) -> syntax.Name | None:
    match node:
        case syntax.Attribute(syntax.Name(enum), value) if value.name in values.get(enum, ()):
            return syntax.Name(value.name, span=node.span)
    return None


def _declared_names(declaration: syntax.Declaration) -> set[str]:
    """Return the names that may hide an enum value in a declaration: its variables, parameters and locals."""
    nodes = list(walk(declaration))
    names = {node.root.name for node in nodes if isinstance(node, syntax.Assign)}
    not_declaring = {id(node.name) for node in nodes if isinstance(node, syntax.Attribute | syntax.NamedArgument)}
    enums = (node for node in nodes if isinstance(node, syntax.EnumType | syntax.InlineEnum))
    not_declaring.update(id(literal) for enum in enums for literal in enum.literals)
    if not isinstance(declaration, syntax.Check | syntax.Constant):  # The type checker does not see their values.
        identifiers = (node for node in nodes if isinstance(node, syntax.Identifier))
        names.update(node.name for node in identifiers if id(node) not in not_declaring)
    return names
