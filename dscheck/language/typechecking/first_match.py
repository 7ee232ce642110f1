"""The typing rule for Python's `next((e for x in l if c), default)`, a derived form. It may lack the default.

`[e for x in l if c][0]` would also evaluate `e` and `c` after the first match, where they may fail. `any` stops
there, so the expansion counts the positions up to which nothing matches:

    let skipped = count(i in positions if not any(c for j in positions if j <= i for x in [l[j]]))
    (let x = l[skipped]; e) if skipped < len(l) else default
"""

from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.checked import ProcessSetMeaning
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import copied
from dscheck.language.typechecking.expectations import check_iterable, refuse_order, require_element_type
from dscheck.language.typechecking.templates import Template, Use
from dscheck.language.typechecking.type_rules import plain
from dscheck.language.types import List, Type, Unknown

_Generators = tuple[syntax.Generator, ...]


def infer_first_match(ctx: Context, node: syntax.Call, generator: syntax.LazyGenerator, expected: Type | None) -> Type:
    """The type of a call of `next` whose first argument is `generator`."""
    generators = syntax.generators_of(generator)
    if not _has_order(ctx, generators):
        return Unknown()
    form = Template(ctx, node)
    items = form.let("items", _as_list(form, generators[0].binder.over))
    default = node.arguments[1] if len(node.arguments) > 1 else None
    if not isinstance(default, syntax.Name | syntax.Number | None):  # Python evaluates it even if there is a match.
        default = form.let("default", default)()
    skipped = form.let("skipped", _skipped(form, items, generators))
    first = _first(form, generator.element, generators, form.at(items, skipped()))
    if default is not None:
        first = syntax.IfElse(first, form.compared(skipped(), "<", form.length(items)), default, span=node.span)
    result = form.infer(first, expected)
    ctx.tables.type_of[id(generator)] = List(plain(result))
    return result


def has_fixed_order(ctx: Context, collection: syntax.Expression) -> bool:
    """Return whether a typed collection is a list, a range or an ordered process set."""
    meaning = ctx.tables.name.get(id(collection))
    is_numbered = isinstance(meaning, ProcessSetMeaning) and meaning.process in ctx.declarations.ordered
    is_list = type(plain(ctx.tables.type_of[id(collection)])) is List
    return is_numbered or is_list or isinstance(collection, syntax.Interval)


def _has_order(ctx: Context, generators: _Generators) -> bool:
    """Return whether each collection has a fixed order, and report an error if not."""
    for generator in generators:
        over = generator.binder.over
        element = check_iterable(ctx, over)
        require_element_type(ctx, over)
        if element == Unknown():
            return False
        if not has_fixed_order(ctx, over):
            refuse_order(ctx, over, "`next`")
            return False
        ctx = ctx.bind(generator.binder.name, element, "a bound variable")
    return True


def _as_list(form: Template, collection: syntax.Expression) -> syntax.Expression:
    binder, member = form.each(f"member{collection.span.start}_", collection)
    return form.listed(member(), binder)


def _skipped(form: Template, items: Use, generators: _Generators) -> syntax.Expression:
    """Return how many of `items`, the collection of the first generator, precede the first that yields an element."""
    outer, last = form.each_position(items)
    inner, position = form.each("position", copied(outer.over))
    first, *more = generators
    one = syntax.ListOf((form.at(items, position()),), span=form.span)
    clauses = (
        syntax.Generator(inner, form.compared(position(), "<=", last())),
        replace(first, binder=replace(first.binder, over=one)),
        *(replace(generator, binder=copied(generator.binder)) for generator in more),
    )
    has_match = syntax.Aggregate("any", syntax.Name("true"), clauses, span=form.span)
    return syntax.Count((outer,), syntax.Unary("not", has_match, span=form.span), span=form.span)


def _first(
    form: Template, element: syntax.Expression, generators: _Generators, matching: syntax.Expression
) -> syntax.Expression:
    """Return the first element, given the first value of the first generator that yields one."""
    lets = [syntax.LocalValue(generators[0].binder.name, matching)]
    for depth, generator in enumerate(generators[1:], 1):
        match generator.binder.over:
            case syntax.ListOf((only,)):  # as for each name of `for a, b in pairs`
                lets.append(syntax.LocalValue(generator.binder.name, only))
            case over:
                binder, items = form.each(f"items{depth}_", over)
                lets.append(syntax.LocalValue(binder.name, _as_list(form, over)))
                skipped = _skipped(form, items, copied(generators[depth:]))
                lets.append(syntax.LocalValue(generator.binder.name, form.at(items, skipped)))
    return syntax.LetBlock(tuple(lets), element, span=form.span)
