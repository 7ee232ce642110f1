"""Axioms for the cardinality of sets, which z3 does not support natively.

Each `count` term is replaced by the cardinality of a named set. For every pair of such sets, the axioms relate the
size of each Venn region to whether it has no member, one or several (V. Kuncak, H. H. Nguyen, M. Rinard: Deciding
Boolean algebra with Presburger arithmetic, JAR 36(3), 2006; K. von Gleissenthall, N. Bjørner, A. Rybalchenko:
Cardinalities and universal quantifiers for verifying parameterized systems, PLDI 2016). The axioms hold for the
subsets of any finite set, but do not prove everything that is true of them.
"""

from collections.abc import Iterator, Mapping

from dscheck.model_checking.engines.parameterized.logic import (
    COUNT,
    HEAVY,
    Tree,
    and_,
    call,
    leaves,
    parsed,
    substituted,
    unparsed,
)
from dscheck.model_checking.engines.parameterized.vocabulary import Vocabulary

_REGIONS = ("first only", "both", "neither")


def named(word: str, sort: str) -> str:
    """Return the SMT-LIB name of a sort or function of the theory, for sets whose members have this sort."""
    return f"|{word} of {sort[1:]}"


def set_theory(vocabulary: Vocabulary) -> Iterator[str]:
    """Yield the declarations and axioms for sets of each counted sort. They follow those of the state."""
    for sort in vocabulary.counted_sorts:
        sets = named("set", sort)
        yield f"(declare-sort {sets} 0)"
        yield f"(declare-fun {named('member', sort)} ({sort} {sets}) Bool)"
        yield f"(declare-fun {named('size', sort)} ({sets}) Int)"
        yield f"(declare-fun {named('overlap', sort)} ({sets} {sets}) Int)"
        yield f"(declare-fun {named('union', sort)} ({sets} {sets}) {sets})"
        yield f"(declare-fun {named('mention', sort)} ({sort}) Bool)"
        for region in _REGIONS:
            yield from (f"(declare-fun {named(f'{region} {which}', sort)} ({sets} {sets}) {sort})" for which in "12")
        yield from (call("assert", axiom) for axiom in set_axioms(sort, vocabulary.sizes[sort]))
        yield from _mentions(vocabulary, sort)


def set_axioms(sort: str, total: str) -> Iterator[str]:
    """Yield the axioms for the subsets of a sort that has `total` members."""
    sets, member, size, mention = (named(word, sort) for word in ("set", "member", "size", "mention"))
    overlap = f"({named('overlap', sort)} A B)"
    union = f"({named('union', sort)} A B)"
    in_either = f"(- (+ ({size} A) ({size} B)) {overlap})"
    amounts = (f"(- ({size} A) {overlap})", overlap, f"(- {total} {in_either})")
    tests = (
        f"(and ({member} x A) (not ({member} x B)))",
        f"(and ({member} x A) ({member} x B))",
        f"(and (not ({member} x A)) (not ({member} x B)))",
    )
    upper_bounds = [f"(= {overlap} ({named('overlap', sort)} B A))"]
    lower_bounds = []
    for region, amount, test in zip(_REGIONS, amounts, tests, strict=True):
        one, other = (f"({named(f'{region} {which}', sort)} A B)" for which in "12")
        upper_bounds += [
            f"(>= {amount} 0)",
            f"(=> (>= {amount} 1) {substituted(test, {'x': one})})",
            f"(=> (>= {amount} 2) (and {substituted(test, {'x': other})} (distinct {one} {other})))",
        ]
        lower_bounds.append(f"(=> {test} (and (>= {amount} 1) (or (>= {amount} 2) (= x {one}))))")
    pair = f"(A {sets}) (B {sets})"
    both_sizes = f"({size} A) ({size} B)"
    yield f"(forall ({pair}) (! {and_(*upper_bounds)} :pattern ({both_sizes}) {HEAVY}))"
    yield f"(forall ({pair} (x {sort})) (! {and_(*lower_bounds)} :pattern (({mention} x) {both_sizes}) {HEAVY}))"
    yield f"(forall ({pair}) (! (= ({size} {union}) {in_either}) :pattern ({union})))"
    in_union = f"({member} x {union})"
    yield f"(forall ({pair} (x {sort})) (! (= {in_union} (or ({member} x A) ({member} x B))) :pattern ({in_union})))"


def _mentions(vocabulary: Vocabulary, sort: str) -> Iterator[str]:
    """Mark the terms that the state is applied to. The mark has no meaning, and only triggers instantiation."""
    mention = named("mention", sort)
    for symbol in vocabulary.symbols.values():
        names = vocabulary.parameters(symbol)
        if marks := [call(mention, name.text) for name in names if name.sort == sort]:
            bound = " ".join(call(name.text, name.sort) for name in names)
            pattern = call(symbol.text, *(name.text for name in names))
            yield f"(assert (forall ({bound}) (! {and_(*marks)} :pattern ({pattern}) :weight 0)))"


def with_named_sets(script: str, vocabulary: Vocabulary) -> str:
    """Return an SMT-LIB script without `count` terms, which is satisfiable if the given one has a finite model."""
    if not vocabulary.counted_sorts:
        return script
    naming = _SetNaming()
    for command in parsed(script):
        match command:
            case ("define-fun", name, tuple() as parameters, sort, body):
                naming.add(("define-fun", name, parameters, sort, naming.rewritten(body, _scope(parameters))))
            case ("declare-fun", name, (), str() as sort) if sort in vocabulary.counted_sorts:
                naming.add(command)
                naming.add(("assert", (named("mention", sort), name)))
            case _:
                naming.add(naming.rewritten(command, {}))
    return "\n".join(naming.commands)


def _scope(binders: Tree) -> dict[str, str]:
    return {str(binder[0]): str(binder[1]) for binder in binders}


class _SetNaming:
    """Builds a script in which each counted set is a function of the variables that are free in its definition."""

    def __init__(self) -> None:
        self.commands: list[str] = []
        self._functions: dict[tuple[str, ...], str] = {}

    def add(self, command: Tree) -> None:
        self.commands.append(unparsed(command))

    def rewritten(self, tree: Tree, scope: Mapping[str, str]) -> Tree:
        """Replace the `count` terms. `scope` has the sorts of the enclosing bound variables."""
        match tree:
            case str():
                return tree
            case ("exists", binders, body):
                return "exists", binders, self.rewritten(body, {**scope, **_scope(binders)})
            case (head, ((str() as name, str() as sort),), body) if head == COUNT:
                return named("size", sort), self._set(name, sort, body, scope)
            case (
                "+",
                (head, ((str() as name, str() as sort),), body),
                (other_head, ((str() as other_name, other_sort),), other),
            ) if head == other_head == COUNT and sort == other_sort:
                # The axioms relate only two sets at a time. Naming the union lets them compare a sum with a third set.
                pair = self._set(name, sort, body, scope), self._set(other_name, sort, other, scope)
                return "+", (named("size", sort), (named("union", sort), *pair)), (named("overlap", sort), *pair)
        return tuple(self.rewritten(part, scope) for part in tree)

    def _set(self, name: str, sort: str, body: Tree, scope: Mapping[str, str]) -> Tree:
        body = self.rewritten(body, {**scope, name: sort})
        free = [leaf for leaf in dict.fromkeys(leaves(body)) if leaf in scope and leaf != name]
        parameters = {leaf: f"v{index}" for index, leaf in enumerate(free)}
        sorts = [scope[leaf] for leaf in free]
        definition = substituted(unparsed(body), {name: "m", **parameters})
        key = (definition, sort, *sorts)
        if key not in self._functions:
            function = self._functions[key] = f"set{len(self._functions)}"
            bound = " ".join(map(call, ("m", *parameters.values()), (sort, *sorts)))
            is_member = call(named("member", sort), "m", call(function, *parameters.values()))
            self.commands += [
                f"(declare-fun {function} ({' '.join(sorts)}) {named('set', sort)})",
                f"(assert (forall ({bound}) (! (= {is_member} {definition}) :pattern ({is_member}) :weight 0)))",
            ]
        return (self._functions[key], *free) if free else self._functions[key]
