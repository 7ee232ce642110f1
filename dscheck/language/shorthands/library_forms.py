"""The table of the functions of Python's library that have one meaning here, each with its rewrite.

    written                             rewritten
    map(f, c)                           [f(x) for x in c]
    filter(f, c)                        [x for x in c if f(x)]
    product(a, b)                       [(x, y) for x in a for y in b]
    permutations(Node, 2)               [(x, y) for x in Node for y in Node if x != y]
    chain(a, b)                         [x for x in a] + [x for x in b]
    dict.fromkeys(c, v)                 {k: v for k in c}
    sum(c, start)                       sum(c) + start
    key = attrgetter("term")            key = lambda x: x.term

A form that needs the type of an operand, or would evaluate one twice, becomes a `syntax.LibraryCall`, which
`typechecking.library_calls` expands. `library` finds the calls.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import reduce
from itertools import combinations
from typing import Protocol

from dscheck.base.record import record
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.shorthands.iterators import flattened
from dscheck.language.syntax.traversal import copied, literal_integer

MAX_TUPLE = 6  # items of a combination. Each is one more nested loop.
_Items = tuple[syntax.Expression, ...]


class Rewriter(Protocol):
    """What a rewrite needs from its spec. `is_ordered` has an entry for each process."""

    is_ordered: dict[str, bool]

    def each(self, collection: syntax.Expression) -> tuple[syntax.Binder, syntax.Name]:
        """Return a binder with a new name, and its member."""

    def applied(self, function: syntax.Expression, argument: syntax.Name) -> syntax.Expression | None:
        """Return the result of a function of one parameter, or None if the expression is no such function."""


@record
class Use:
    """One call of a form, whose arguments are rewritten already. For `is_symmetric`, see `syntax.LibraryCall`."""

    name: str
    operands: _Items
    options: dict[str, syntax.Expression]
    span: Span
    is_symmetric: bool = False


@record
class Form:
    """A function of Python.

    Attributes:
        modules: The names that may precede it. The empty one stands for a call without any.
        rewrite: Returns what a call means, or None if the form does not take its arguments.
        usage: What to write instead of such a call.
        is_iterator: Whether Python can visit its result only once.
    """

    modules: tuple[str, ...]
    rewrite: Callable[[Rewriter, Use], syntax.Expression | None]
    usage: str
    is_iterator: bool = False


def dotted(node: syntax.Expression) -> str:
    """Return the text of `a` or `a.b`, and an empty string for any other expression."""
    match node:
        case syntax.Name(name):
            return name
        case syntax.Attribute(syntax.Name(outer), inner):
            return f"{outer}.{inner.name}"
    return ""


def _typed(*sizes: int) -> Callable[[Rewriter, Use], syntax.Expression | None]:
    """Return the rewrite of a form that the type checker expands, given its possible numbers of operands."""

    def rewrite(_: Rewriter, use: Use) -> syntax.Expression | None:
        return _library_call(use, *use.operands) if len(use.operands) in sizes and not use.options else None

    return rewrite


def _library_call(use: Use, *arguments: syntax.Expression) -> syntax.LibraryCall:
    return syntax.LibraryCall(syntax.Identifier(use.name, span=use.span), arguments, use.is_symmetric, span=use.span)


def _only_as_function(_: Rewriter, __: Use) -> None:
    return None


def _sum(rewriter: Rewriter, use: Use) -> syntax.Expression | None:
    arguments = (*use.operands, *use.options.values())
    if len(arguments) != 2 or not use.operands or use.options.keys() - {"start"}:
        return None
    terms, start = arguments
    if isinstance(terms, syntax.LazyGenerator):
        terms = syntax.Comprehension("list", terms.element, terms.binder, terms.condition, terms.more, span=terms.span)
    if isinstance(start, syntax.ListOf) and not isinstance(terms, syntax.Aggregate):
        joined = _joined(rewriter, terms, use.span)
        return syntax.Binary("+", start, joined, span=use.span) if start.items else joined
    total = terms if isinstance(terms, syntax.Aggregate) else syntax.builtin_call("sum", terms, span=use.span)
    return syntax.Binary("+", total, start, span=use.span)


def _power(_: Rewriter, use: Use) -> syntax.Expression | None:
    if len(use.operands) != 2 or use.options:
        return None
    return syntax.Binary("**", use.operands[0], use.operands[1], span=use.span)


def _tuple(_: Rewriter, use: Use) -> syntax.Expression | None:
    if len(use.operands) > 1 or use.options:
        return None
    return syntax.builtin_call("list", *use.operands, span=use.span)


def _map_or_filter(rewriter: Rewriter, use: Use) -> syntax.Expression | None:
    if len(use.operands) != 2 or use.options:
        return None
    function, collection = use.operands
    binder, member = rewriter.each(collection)
    is_truth = use.name == "filter" and function in (syntax.Name("None"), syntax.Name("none"))
    result = copied(member) if is_truth else rewriter.applied(function, member)
    if result is None:
        return None
    element, condition = (result, None) if use.name == "map" else (member, result)
    return syntax.LazyList("list", element, binder, condition, span=use.span)


def _iter(rewriter: Rewriter, use: Use) -> syntax.Expression | None:
    if len(use.operands) != 1 or use.options:
        return None
    binder, member = rewriter.each(use.operands[0])
    return syntax.LazyList("list", member, binder, None, span=use.span)


def _next(rewriter: Rewriter, use: Use) -> syntax.Expression | None:
    if len(use.operands) not in (1, 2) or use.options:
        return None
    items, *default = use.operands
    if not isinstance(items, syntax.Comprehension):
        binder, member = rewriter.each(items)
        items = syntax.Comprehension("list", member, binder, None, span=items.span)
    first, *more = flattened(syntax.generators_of(items))
    lazy = syntax.LazyGenerator("list", items.element, first.binder, first.condition, tuple(more), span=items.span)
    return syntax.builtin_call("next", lazy, *default, span=use.span)


def _joined(rewriter: Rewriter, collections: syntax.Expression, span: Span) -> syntax.Comprehension:
    outer, collection = rewriter.each(collections)
    inner, member = rewriter.each(collection)
    return syntax.Comprehension("list", member, outer, None, (syntax.Generator(inner, None),), span=span)


def _chain(rewriter: Rewriter, use: Use) -> syntax.Expression | None:
    if not use.operands or use.options or (use.name == "from_iterable" and len(use.operands) > 1):
        return None
    parts: list[syntax.Expression] = []
    for operand in use.operands:
        if use.name == "from_iterable" or isinstance(operand, syntax.Starred):
            collections = operand.value if isinstance(operand, syntax.Starred) else operand
            parts.append(_joined(rewriter, collections, operand.span))
        elif isinstance(operand, syntax.ListOf):
            parts.append(operand)
        else:
            binder, member = rewriter.each(operand)
            parts.append(syntax.Comprehension("list", member, binder, None, span=operand.span))
    binder, member = rewriter.each(reduce(lambda left, right: syntax.Binary("+", left, right, span=use.span), parts))
    return syntax.LazyList("list", member, binder, None, span=use.span)


def _tuples(rewriter: Rewriter, collections: _Items, sign: str, span: Span) -> syntax.Tuples:
    """Return the tuples with a member of each collection. Given a `sign`, each item has that relation to the later."""
    binders, members = zip(*map(rewriter.each, collections), strict=True)
    first, *more = (syntax.Generator(binder, None) for binder in binders)
    if sign:
        tests: list[syntax.Expression] = [
            syntax.Comparison(copied(pair), (sign,), span=span) for pair in combinations(members, 2)
        ]
        more[-1] = replace(more[-1], condition=reduce(lambda a, b: syntax.Binary("and", a, b, span=span), tests))
    return syntax.Tuples("list", syntax.TupleOf(members, span=span), first.binder, None, tuple(more), span=span)


def _product(rewriter: Rewriter, use: Use) -> syntax.Expression | None:
    repeat = literal_integer(use.options.get("repeat", syntax.Number(1))) or 0
    if use.options.keys() - {"repeat"} or not 2 <= len(use.operands) * repeat <= MAX_TUPLE:
        return None
    return _tuples(rewriter, tuple(map(copied, use.operands * repeat)), "", use.span)


def _selections(rewriter: Rewriter, use: Use) -> syntax.Expression | None:
    """Rewrite `combinations` or `permutations`. Those of a process set become plain quantifiers over it."""
    arguments = (*use.operands, *use.options.values())
    if len(arguments) != 2 or not use.operands or use.options.keys() - {"r"}:
        return None
    collection, number = arguments
    size = literal_integer(number) or 0
    if not 2 <= size <= MAX_TUPLE:
        return None
    is_ordered = rewriter.is_ordered.get(dotted(collection))
    is_ascending = use.name == "combinations" and is_ordered
    if is_ordered is None or not (is_ascending or use.name == "permutations" or use.is_symmetric):
        return _library_call(use, collection, number)
    return _tuples(rewriter, tuple(copied(collection) for _ in range(size)), "<" if is_ascending else "!=", use.span)


def _from_keys(rewriter: Rewriter, use: Use) -> syntax.Expression | None:
    if len(use.operands) not in (1, 2) or use.options:
        return None
    keys, value = (*use.operands, syntax.Name("none", span=use.span))[:2]
    binder, key = rewriter.each(keys)
    return syntax.FromKeys(key, value, binder, None, span=use.span)


def _replace(_: Rewriter, use: Use) -> syntax.Expression | None:
    if len(use.operands) != 1:
        return None
    changes = (
        syntax.NamedArgument(syntax.Identifier(name, span=value.span), value, span=value.span)
        for name, value in use.options.items()
    )
    return _library_call(use, *use.operands, *changes)


def _as_method(_: Rewriter, use: Use) -> syntax.Expression | None:
    if not use.operands or use.options:
        return None
    method = syntax.Attribute(use.operands[0], syntax.Identifier(use.name, span=use.span), span=use.span)
    return syntax.MemberCall(method, use.operands[1:], span=use.span)


_BUILT_IN = ("",)
_ITERTOOLS = ("", "itertools")
_OF_ANY_SIZE = "for subsets of any size, `{q for q in subsets(S) if len(q) == k}`"

FORMS: dict[str, Form] = {
    "sum": Form(_BUILT_IN, _sum, "`sum(l)` or `sum(l, start)`"),
    "pow": Form(_BUILT_IN, _power, "`pow(a, b)`, or `a ** b % m` with a modulus"),
    "divmod": Form(_BUILT_IN, _typed(2), "`divmod(a, b)`"),
    "tuple": Form(_BUILT_IN, _tuple, "`(a, b)` for a tuple of a fixed length, or `tuple(l)` for a list"),
    "map": Form(
        _BUILT_IN,
        _map_or_filter,
        "`map(f, l)` or `[f(x, y) for x, y in zip(k, l)]` to apply a function, and `{}` for the empty map",
        is_iterator=True,
    ),
    "filter": Form(_BUILT_IN, _map_or_filter, "`filter(f, l)` or `[x for x in l if f(x)]`", is_iterator=True),
    "iter": Form(_BUILT_IN, _iter, "`iter(l)`", is_iterator=True),
    "next": Form(_BUILT_IN, _next, "`next(e for x in l if c)` or `next((e for x in l if c), default)`"),
    "fromkeys": Form(("dict",), _from_keys, "`dict.fromkeys(keys, value)`"),
    "union": Form(("set", "frozenset"), _as_method, "`s.union(t)`, or `set().union(*sets)`"),
    "intersection": Form(
        ("set", "frozenset"), _as_method, "`s & t`, or `{x for t in sets for x in t if all(x in u for u in sets)}`"
    ),
    "replace": Form(
        ("", "copy", "dataclasses"), _replace, "`replace(r, field = value)` or `r._replace(field = value)`"
    ),
    "copy": Form(("copy",), _as_method, "`c.copy()`"),
    "deepcopy": Form(("", "copy"), _typed(1), "`deepcopy(c)`"),
    "attrgetter": Form(("", "operator"), _only_as_function, '`max(l, key = attrgetter("term"))`, or just `r.term`'),
    "itemgetter": Form(("", "operator"), _only_as_function, "`max(l, key = itemgetter(1))`, or just `t[1]`"),
    "chain": Form(_ITERTOOLS, _chain, "`chain(a, b)` or `chain(*lists)`", is_iterator=True),
    "from_iterable": Form(("chain", "itertools.chain"), _chain, "`chain.from_iterable(lists)`", is_iterator=True),
    "pairwise": Form(_ITERTOOLS, _typed(1), "`pairwise(l)`", is_iterator=True),
    "product": Form(
        _ITERTOOLS,
        _product,
        f"`product(a, b)` or `product(a, repeat = 2)`, for 2 to {MAX_TUPLE} items",
        is_iterator=True,
    ),
    **{
        name: Form(
            _ITERTOOLS,
            _selections,
            f"`{name}(l, 2)`, with a number from 2 to {MAX_TUPLE}; {_OF_ANY_SIZE}",
            is_iterator=True,
        )
        for name in ("combinations", "permutations")
    },
}
"""The forms by name."""
