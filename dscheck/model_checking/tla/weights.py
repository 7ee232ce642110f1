"""The condition that the weights of a probabilistic choice were built without equal keys."""

from collections.abc import Sequence
from dataclasses import replace

from dscheck.language import checked as meanings
from dscheck.language import syntax, types
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.expressions import arguments_of, text_of, translate
from dscheck.model_checking.tla.iteration import iterate, types_in
from dscheck.model_checking.tla.scope import ExportScope


def has_distinct_keys(scope: ExportScope, node: syntax.Expression) -> str:
    """Return a formula that is false if a map within `node` is built with equal keys.

    It is defined only if the evaluation of `node` does not fail.
    """
    scope = scope.assuming()
    if not _contains_map(scope.context.spec, scope.type_of(node)):
        return tla.TRUE
    node = scope.tables.core.get(id(node), node)

    def in_all(*parts: syntax.Expression) -> str:
        return tla.conjunction(*(has_distinct_keys(scope, part) for part in parts))

    def has_size(size: str) -> str:
        return tla.compare(f"Cardinality(DOMAIN {tla.group(text_of(scope, node))})", "=", size)

    meaning = scope.tables.name.get(id(node)) or scope.tables.call.get(id(node))
    match node, meaning:
        case _, meanings.LocalMeaning(name) if origin := scope.locals[name].origin:
            earlier, source = origin
            return has_distinct_keys(replace(earlier, bound=earlier.bound | scope.names_in_use()), source)
        case syntax.Call(), meanings.Expansion(syntax.Function() as function) as expansion:
            arguments = arguments_of(scope, expansion, node.arguments)
            inner = replace(scope, tables=expansion.tables, locals=arguments, bound=frozenset(scope.names_in_use()))
            return has_distinct_keys(inner, function.body)
        case ((syntax.Call(_, parts) | syntax.SetOf(parts) | syntax.ListOf(parts)), _):
            return in_all(*parts)
        case (syntax.Index() | syntax.Slice() | syntax.Attribute()) as selection, _:
            return in_all(selection.base)
        case syntax.LetBlock(values, result), _:
            for local in values:
                scope = scope.bind(local.name.name, replace(translate(scope, local.value), origin=(scope, local.value)))
            return has_distinct_keys(scope, result)
        case syntax.IfElse(then, condition, otherwise), _:
            return tla.conditional(text_of(scope, condition), in_all(then), in_all(otherwise))
        case syntax.Binary("+", left, syntax.MapOf(items)), _:  # These entries are applied one by one.
            return in_all(left, *(part for item in items for part in item))
        case syntax.Binary("+", left, right), _ if _is_flat_map(scope.context.spec, scope.type_of(node)):
            return in_all(left)
        case syntax.Binary(_, left, right), _:
            return in_all(left, right)
        case syntax.MapOf(items), _:
            return tla.conjunction(in_all(*(part for item in items for part in item)), has_size(str(len(items))))
        case syntax.Comprehension() as built, _:
            return _in_elements(scope, syntax.generators_of(built), [built.element])
        case syntax.MapComprehension() as built_map, _:
            generators = syntax.generators_of(built_map)
            entries = text_of(scope, syntax.Aggregate("sum", syntax.Number(1), generators))
            return tla.conjunction(_in_elements(scope, generators, [built_map.key, built_map.value]), has_size(entries))
        case _:
            return tla.TRUE


def _in_elements(scope: ExportScope, generators: Sequence[syntax.Generator], nodes: Sequence[syntax.Expression]) -> str:
    if not generators:
        return tla.conjunction(*(has_distinct_keys(scope, node) for node in nodes))
    binder = generators[0].binder
    loop = iterate(scope, binder, translate(scope, binder.over))
    in_each = tla.implication(
        text_of(loop.inner, generators[0].condition), _in_elements(loop.inner, generators[1:], nodes)
    )
    return tla.conjunction(has_distinct_keys(scope, binder.over), tla.forall(loop.name, loop.members, in_each))


def _is_flat_map(spec: CheckedSpec, static: types.Type) -> bool:
    return isinstance(static, types.Map) and not (_contains_map(spec, static.key) or _contains_map(spec, static.value))


def _contains_map(spec: CheckedSpec, static: types.Type) -> bool:
    return any(isinstance(part, types.Map) for part in types_in(spec, static))
