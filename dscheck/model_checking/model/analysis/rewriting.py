"""Rewriting of expressions and effects."""

from collections.abc import Callable, Mapping
from dataclasses import fields, replace
from operator import is_not
from typing import Any, cast, get_args

from dscheck.model_checking.model.analysis.traversal import EXPRESSION_CLASSES, inner_fields
from dscheck.model_checking.model.effects import Choose, Effect, Effects, ForEach, If, LetIn
from dscheck.model_checking.model.expressions import Bound, Collected, Expression, Invoke, Let, Quantified, Read
from dscheck.model_checking.model.system import Definition, EffectTest, Instance, Parameter, Property, Rule
from dscheck.model_checking.model.temporal import Atom, Compound

_HOLDERS = (*get_args(Effect), Rule, Parameter, Property, Instance, Atom, Compound, Definition, EffectTest)


def rewritten(expression: Expression, change: Callable[[Expression], Expression | None]) -> Expression:
    """Rewrite top-down. Where `change` returns a replacement, it is used without being traversed further."""
    replacement = change(expression)
    if replacement is not None:
        return replacement
    parts: dict[str, Any] = {}
    kind: type = type(expression)
    for name in inner_fields(kind):
        value = getattr(expression, name)
        if type(value) in EXPRESSION_CLASSES:
            if (part := rewritten(value, change)) is not value:
                parts[name] = part
        elif type(value) is tuple:
            several = tuple([rewritten(part, change) for part in value])
            if any(map(is_not, several, value)):
                parts[name] = several
    return replace(expression, **parts) if parts else expression


def rewritten_in[Tree](tree: Tree, change: Callable[[Expression], Expression | None]) -> Tree:
    """Apply `rewritten` to every expression in effects, rules or properties."""
    result: Any = tree
    if type(result) in EXPRESSION_CLASSES:
        result = rewritten(result, change)
    elif type(result) is tuple:
        result = tuple(rewritten_in(item, change) for item in result)
    elif isinstance(result, _HOLDERS):
        result = replace(
            result, **{field.name: rewritten_in(getattr(result, field.name), change) for field in fields(result)}
        )
    return cast("Tree", result)


def map_effects(effects: Effects, change: Callable[[Effect], Effects | None]) -> Effects:
    """Rewrite effects top-down. Where `change` returns a block, it is used without being traversed further."""
    result: list[Effect] = []
    for effect in effects:
        match change(effect), effect:
            case None, If(_, then, otherwise) as branch:
                result.append(replace(branch, then=map_effects(then, change), otherwise=map_effects(otherwise, change)))
            case None, (ForEach() | Choose() | LetIn()) as compound:
                result.append(replace(compound, body=map_effects(compound.body, change)))
            case replacement, _:
                result.extend((effect,) if replacement is None else replacement)
    return tuple(result)


def with_suffixed_names(expression: Expression, suffix: str) -> Expression:
    """Append a suffix to the name of every binder and of every `Bound`, including the free ones."""

    def change(part: Expression) -> Expression | None:
        if isinstance(part, Bound | Quantified | Collected | Let) and not part.name.endswith(suffix):
            return rewritten(replace(part, name=part.name + suffix), change)
        return None

    return rewritten(expression, change)


def before_step(expression: Expression, definitions: Mapping[str, Expression]) -> Expression:
    """Make a formula refer to the state before the step, inlining the parameterless `definitions` that it invokes."""

    def change(part: Expression) -> Expression | None:
        match part:
            case Read(_, indices):
                return replace(part, old=True, indices=tuple(before_step(index, definitions) for index in indices))
            case Invoke(name):
                return before_step(definitions[name], definitions)
            case _:
                return None

    return rewritten(expression, change)


def without_old(expression: Expression) -> Expression:
    """Make every read, including those inside indices, refer to the current state."""

    def change(part: Expression) -> Expression | None:
        if isinstance(part, Read):
            return replace(part, old=False, indices=tuple(map(without_old, part.indices)))
        return None

    return rewritten(expression, change)
