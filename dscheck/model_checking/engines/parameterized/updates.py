"""Symbolic state updates in single-assignment form: each write defines a new function in terms of the previous one."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from itertools import product

from dscheck.model_checking.engines.parameterized.expressions import ExpressionTranslator
from dscheck.model_checking.engines.parameterized.logic import (
    BOOL,
    Definition,
    Term,
    and_,
    applied,
    equals,
    exists,
    forall,
    ite,
    not_,
    or_,
)
from dscheck.model_checking.engines.parameterized.symbols import FROM_START, HEAD, TWICE, Counter, Key, Symbol, shapes
from dscheck.model_checking.engines.parameterized.values import (
    EMPTY,
    NONE,
    Queue,
    SymbolicSet,
    Value,
    filtered,
    maybe,
    union,
)
from dscheck.model_checking.engines.parameterized.vocabulary import Vocabulary
from dscheck.model_checking.model import domains


class StateUpdate(ExpressionTranslator):
    """A partially executed step. `now` is the current state, and a `path` argument is a path condition.

    Attributes:
        possible: The condition under which the step is enabled.
        fails: The conditions under which it fails.
        scope: The variables of the enclosing parallel loops.
        actor: The process that takes the step, if there is one.
    """

    def __init__(self, vocabulary: Vocabulary) -> None:
        super().__init__(vocabulary)
        self.possible = "true"
        self.fails = list[str]()
        self.scope = list[Term]()
        self.actor: Term | None = None

    def require(self, test: str, path: str = "true") -> None:
        """Add a guard. Failures recorded before it count whether or not it holds."""
        self.fails.append(and_(self.possible, path, or_(*self.failures)))
        self.failures.clear()
        self.possible = and_(self.possible, or_(not_(path), test))

    def any_of(self, members: SymbolicSet, path: str = "true") -> Value:
        """Choose an arbitrary member. The step is disabled if there is none."""
        is_member, value = self.picked(members, self.scope)
        self.require(is_member, path)
        return value

    def _define(self, key: Key, names: Sequence[Term], body: str) -> None:
        function = self.vocabulary.fresh(self.vocabulary.sort(self.vocabulary.symbols[key].result))
        self.lines.append(Definition(Term(f"d{function.text}", function.sort), (*self.scope, *names), body))
        self.now = {**self.now, key: applied(f"d{function.text}", self.scope)}

    def write(self, key: Key, at: Sequence[Term], rest: Sequence[Term], path: str, new: str) -> None:
        """Set a symbol to `new` where its leading arguments equal `at`, for all values of the variables `rest`."""
        names = [self.vocabulary.fresh(name.sort) for name in at]
        here = and_(path, *(equals(one.text, other.text) for one, other in zip(names, at, strict=True)))
        self._define(key, [*names, *rest], ite(here, new, applied(self.now[key], [*names, *rest])))

    def store(self, key: Key, at: Sequence[Term], whole: Value, path: str = "true", rest: Sequence[Term] = ()) -> None:
        """Assign a value that is within the variable's domain. `at` and `rest` select the owners, as for `write`."""

        def part(way: str, rest: Sequence[Term], value: Value, domain: domains.Domain) -> None:
            match domain, maybe(value).value:
                case domains.Optional(inner), inside if value is not None:
                    self.write((key[0], f"{way}?"), at, rest, path, maybe(value).present)
                    part(f"{way}!", rest, inside, inner)
                case _, None:
                    pass
                case domains.Record(_, fields), tuple() as items:
                    for (field, of), item in zip(fields, items, strict=True):
                        part(f"{way}.{field}", rest, item, of)
                case Counter(element) as counter, inside:
                    from_start, members = self.tally(inside, counter)
                    part(way, rest, members, domains.Set(element))
                    if counter.start:
                        self.write((key[0], way + FROM_START), at, rest, path, from_start)
                case domains.Set(element), inside:
                    for shape, (names, member) in zip(shapes(element), self._patterns(element), strict=True):
                        self.write(
                            (key[0], f"{way}:{shape}"), at, [*rest, *names], path, self.members(inside).has(member)
                        )
                case domains.Map(keys, of), inside:
                    table = self.table(inside)
                    name = self.vocabulary.fresh(self.vocabulary.sort(keys))
                    part(way, rest, table.keys, domains.Set(keys))
                    part(f"{way}[]", [*rest, name], table.at(name), of)
                case domains.List(element), Queue(once, twice, head):
                    part("", rest, once, domains.Set(element))
                    part(TWICE, rest, twice, domains.Set(element))
                    part(HEAD, rest, head, element)
                case _, inside:
                    self.write((key[0], way), at, rest, path, self.converted(inside, self.vocabulary.sort(domain)).text)

        part(key[1], rest, whole, self.vocabulary.variables[key[0]])

    def _patterns(self, domain: domains.Domain) -> list[tuple[list[Term], Value]]:
        """Return, for each shape of the domain, fresh variables for its placeholders and the value built from them."""
        match domain:
            case domains.Optional(inner):
                return [([], NONE), *self._patterns(inner)]
            case domains.Record():
                ways = product(*map(self._patterns, domain.items))
                return [([name for names, _ in way for name in names], tuple(part for _, part in way)) for way in ways]
        name = self.vocabulary.fresh(self.vocabulary.sort(domain))
        return [([name], name)]

    @contextmanager
    def in_parallel(self, sort: str, place: Callable[[Symbol], int]) -> Iterator[Term]:
        """Execute the block in parallel for every value of a fresh variable.

        Each iteration keeps only its writes to the entries whose argument number `place(symbol)` equals that
        variable.
        """
        name = self.vocabulary.fresh(sort)
        before = self.now
        possible = self.possible
        failed = len(self.fails)
        self.scope.append(name)
        self.possible = "true"
        yield name
        self.require("true")
        self.scope.pop()
        self.fails[failed:] = [and_(possible, exists([name], or_(*self.fails[failed:])))]
        self.possible = and_(possible, forall([name], self.possible))
        for key, symbol in self.vocabulary.symbols.items():
            if self.now[key] != before[key]:
                names = [self.vocabulary.fresh(self.vocabulary.sort(domain)) for domain in symbol.arguments]
                names[place(symbol)] = name
                self._define(key, names, applied(self.now[key], names))

    # --- multisets, abstracted to the elements that occur at least once and at least twice ---

    def added(self, once: SymbolicSet, twice: SymbolicSet, new: SymbolicSet) -> tuple[SymbolicSet, SymbolicSet]:
        """Return the multiset with one more copy of each element of `new`."""
        return union(once, new), union(twice, filtered(new, once.has))

    def taken(self, once: SymbolicSet, twice: SymbolicSet, one: Value) -> tuple[SymbolicSet, SymbolicSet]:
        """Return the multiset with one copy of an element removed."""
        still = self.unknown(BOOL, self.scope).text
        return (
            filtered(once, lambda x: or_(not_(self.equal(x, one)), twice.has(x))),
            filtered(twice, lambda x: or_(not_(self.equal(x, one)), still)),
        )

    def queue(self, sort: str, path: str, once: SymbolicSet = EMPTY, twice: SymbolicSet = EMPTY) -> Queue:
        """Return a queue with these members and an arbitrary head."""
        head = self.unknown(sort, self.scope, once.has)
        self.require(or_(once.has(head), not_(self.some(once))), path)
        return Queue(once, twice, head)
