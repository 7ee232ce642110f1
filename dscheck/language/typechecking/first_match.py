"""The typing rule for Python's `next((e for x in l if c), default)`, a derived form.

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
from dscheck.language.typechecking.expectations import check_iterable, refuse_order
from dscheck.language.typechecking.templates import Template, Use
from dscheck.language.typechecking.type_rules import plain
from dscheck.language.types import Empty, List, Type, Unknown

_Generators = tuple[syntax.Generator, ...]


def infer_first_match(ctx: Context, node: syntax.Call, generator: syntax.Comprehension, expected: Type | None) -> Type:
    """The type of a call of `next` whose first argument is `generator`."""
    if not isinstance(generator, syntax.LazyGenerator):
        advice = "write `next((e for x in l if c), default)`, or `[e for x in l if c][0]` if there must be a match"
        ctx.findings.error("DS0309", "`next` needs a generator and a default", node.span, advice=advice)
        return Unknown()
    generators = syntax.generators_of(generator)
    if not _has_order(ctx, generators):
        return Unknown()
    form = Template(ctx, node)
    items = form.let("items", _as_list(form, generators[0].binder.over))
    default = node.arguments[1]
    if not isinstance(default, syntax.Name | syntax.Number):  # Python evaluates it even if there is a match.
        default = form.let("default", default)()
    skipped = form.let("skipped", _skipped(form, items, generators))
    first = _first(form, generator.element, generators, form.at(items, skipped()))
    is_found = form.compared(skipped(), "<", form.length(items))
    result = form.infer(syntax.IfElse(first, is_found, default, span=node.span), expected)
    ctx.tables.type_of[id(generator)] = List(plain(result))
    return result


def _has_order(ctx: Context, generators: _Generators) -> bool:
    """Return whether each collection is a list, a range or an ordered process set, and report an error if not."""
    for generator in generators:
        over = generator.binder.over
        element = check_iterable(ctx, over)
        if ctx.tables.type_of[id(over)] == Empty():
            advice = "declare the type of this collection"
            ctx.findings.error("DS0310", f"`{ctx.text(over)}` has no type of elements", over.span, advice=advice)
        if element == Unknown():
            return False
        meaning = ctx.tables.name.get(id(over))
        is_numbered = isinstance(meaning, ProcessSetMeaning) and meaning.process in ctx.declarations.ordered
        if not (is_numbered or isinstance(over, syntax.Interval) or type(plain(ctx.tables.type_of[id(over)])) is List):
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
