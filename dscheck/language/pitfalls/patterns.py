"""Warns about a name in a handler's pattern that was probably meant as a value.

on Decide(Commit):          `Commit` is a new name, so the handler takes `abort` too
"""

from dscheck.base.diagnostics import Fix
from dscheck.base.typos import is_typo
from dscheck.language import syntax
from dscheck.language.keywords import PYTHON_VALUES
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import walk
from dscheck.language.typechecking.names import FOREIGN_SPELLINGS
from dscheck.language.typechecking.type_rules import plain
from dscheck.language.types import Bool, Enumeration, Optional, Type

_ENDINGS = ("s", "d", "ed", "ted", "ing")  # as in `aborted` and `committed`


def check_pattern(ctx: Context, handler: syntax.Handler) -> None:
    """Report each name that the handler never reads, and that resembles a value of its field."""
    fields = ctx.declarations.messages[handler.message.name].fields
    types = ctx.types.messages[handler.message.name]
    read = {node.name for node in walk(handler) if isinstance(node, syntax.Name)}
    for parameter, field, a_type in zip(handler.parameters, fields, types, strict=True):
        name = ctx.source.slice(parameter.span)
        if parameter.name in read or name.startswith("_") or name in PYTHON_VALUES or name == field.name.name:
            continue
        values = _values_of(a_type)
        constants = (one for one, own in ctx.types.constants.items() if own == plain(a_type))
        # `n` is the usual name for a number, even beside a constant `N`.
        meant = [one for one in (*values, *(one for one in constants if not name.islower())) if _is_same(name, one)]
        if not _names_field(name, field):
            meant += (value for value in values if FOREIGN_SPELLINGS.get(name) == value)
            meant += (value for value in values if _is_near(name.lower(), value.lower()))
        if meant:
            ctx.findings.warning(
                "DS0429",
                f"`{name}` is a new name here, so it matches every value",
                parameter.span,
                f"did you mean `{meant[0]}`?",
                advice=f"write `{meant[0]}` to wait for that value, or `{field.name.name}` to take any",
                fix=Fix(parameter.span, meant[0], f"write `{meant[0]}`"),
            )


def _values_of(a_type: Type) -> tuple[str, ...]:
    if isinstance(a_type, Optional):
        return *_values_of(a_type.inner), "none"
    if isinstance(a_type, Enumeration):
        return a_type.literals
    return ("true", "false") if a_type == Bool() else ()


def _is_same(name: str, value: str) -> bool:
    """Return whether two names differ only in case and underscores."""
    return name.replace("_", "").lower() == value.replace("_", "").lower()


def _is_near(name: str, value: str) -> bool:
    shorter, longer = sorted((name, value), key=len)
    is_inflected = len(shorter) > 1 and any(longer == shorter + ending for ending in _ENDINGS)
    is_numbered = value.rstrip("0123456789") == name  # `value` stands for any of `value1 | value2`.
    return is_inflected or (is_typo(name, value) and not is_numbered)


def _names_field(name: str, field: syntax.Parameter) -> bool:
    """Return whether a name is a part of that of the field or its type, as `state` is of `NodeState`."""
    types = (node.name for node in walk(field.type) if isinstance(node, syntax.NamedType))
    return any(name.lower() in word.lower() for word in (field.name.name, *types))
