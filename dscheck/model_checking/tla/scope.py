"""The environment in which an expression is translated, and the run-time failures that its evaluation may cause."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import field, replace

from dscheck.base.record import record
from dscheck.language import syntax, types
from dscheck.language.checked import Tables
from dscheck.model_checking.tla import domains
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.context import Context, Hazard
from dscheck.model_checking.tla.domains import Domain

OUTBOX = "outbox"
Store = Mapping[str, str]
"""The values assigned so far in a step. A key is a variable `x`, an entry `x[self]`, a local, or `OUTBOX`."""


@record
class Value:
    """A TLA+ expression, and a domain that its value is known to be in.

    Attributes:
        argument: for a parameter in a step property, the argument and its scope; `old` evaluates that again.
        origin: for a bound name, the expression that it is the value or a member of, and the scope of that.
        key: for an assignable local, the key under which the store has its current value.
    """

    text: str
    domain: Domain = domains.UNKNOWN
    argument: tuple[ExportScope, syntax.Expression] | None = None
    origin: tuple[ExportScope, syntax.Expression] | None = None
    key: str = ""


def read(store: Store, key: str) -> str:
    """Return the current value of a variable, of an entry `x[self]`, or of the outbox."""
    if key in store:
        return store[key]
    if key.endswith("[self]"):
        return f"{tla.group(read(store, key.removesuffix('[self]')))}[self]"
    return tla.EMPTY if key == OUTBOX else key


def fails(hazards: Sequence[Hazard]) -> str:
    """Return the condition that one of the hazards occurs."""
    return tla.disjunction(*(hazard.condition for hazard in hazards))


def failure_kinds(hazards: Sequence[Hazard], otherwise: str | None = None) -> str:
    """Return the failure names of the first hazard that occurs. Without `otherwise`, one is known to occur."""
    kinds = otherwise or hazards[-1].kinds
    for hazard in reversed(hazards):
        kinds = tla.conditional(hazard.condition, hazard.kinds, kinds)
    return kinds


def is_fixed(kinds: str) -> bool:
    """Return whether a set of failure names is a literal."""
    return re.fullmatch(r'\{"\w+"\}', kinds) is not None


@record
class ExportScope:
    """A point in an expression or body. Translating an expression extends `hazards` and `facts`.

    Attributes:
        role: the process set whose body this is; empty in properties and functions.
        locals: the values of the spec's parameters and bound variables.
        bound: the TLA+ names that are bound here.
        facts: formulas that are known to be true here, which make some run-time checks redundant.
        primed: whether variables refer to the next state, as they do in a step property.
        in_assumption: whether reading a variable of a crashed process waives an assumption about a timer.
        is_initial: whether this is part of the initial predicate.
        is_torn: whether the process crashes during this step, so that each of its messages may or may not leave.
        is_forging: whether the guards of this step may use new signatures of Byzantine processes.
        forged: inside a guard, the set of those signatures. Elsewhere a Byzantine process has signed everything.
        is_idle: whether only the paths that send no persistent message are translated.
    """

    context: Context
    tables: Tables
    role: str = ""
    locals: Mapping[str, Value] = field(default_factory=dict)
    store: Store = field(default_factory=dict)
    bound: frozenset[str] = frozenset()
    facts: set[str] = field(default_factory=set)
    hazards: list[Hazard] = field(default_factory=list)
    primed: bool = False
    in_assumption: bool = False
    is_initial: bool = False
    is_torn: bool = False
    is_forging: bool = False
    forged: str | None = None
    is_idle: bool = False

    @staticmethod
    def top(context: Context, role: str = "") -> ExportScope:
        """Return the scope at the start of a declaration."""
        return ExportScope(context, context.spec.tables, role)

    def type_of(self, node: syntax.Expression) -> types.Type:
        """Return the static type of an expression, without its `?`."""
        static = self.tables.type_of.get(id(node), types.Unknown())
        return static.inner if isinstance(static, types.Optional) else static

    def read(self, key: str) -> str:
        """Return the current value of a variable or of an entry `x[self]`."""
        return f"{key}'" if self.primed and key not in self.store else read(self.store, key)

    def write(self, key: str, value: str) -> ExportScope:
        """Return the scope after an assignment."""
        return replace(self, store={**self.store, key: value})

    def names_in_use(self, *texts: str) -> set[str]:
        """Return the names that a variable bound here, around `texts`, must not have."""
        visible = (*texts, *self.store.values(), *(value.text for value in self.locals.values()))
        return {name for text in visible for name in tla.names_in(text)} | self.bound

    def fresh(self, stem: str, *texts: str) -> str:
        """Return a name for a variable that is bound here, around `texts`."""
        return self.context.document.local(stem, self.names_in_use(*texts))

    def bind(self, name: str, value: Value) -> ExportScope:
        """Return the scope in which a name of the spec stands for `value`."""
        return replace(self.reserving(value.text), locals={**self.locals, name: value})

    def with_origin(self, name: str, scope: ExportScope, node: syntax.Expression) -> ExportScope:
        """Return the scope in which a bound name is known to come from `node`, as evaluated in `scope`."""
        return replace(self, locals={**self.locals, name: replace(self.locals[name], origin=(scope, node))})

    def reserving(self, text: str) -> ExportScope:
        """Return the scope in which no variable may be bound with a name that occurs in `text`."""
        return replace(self, bound=self.bound.union(tla.names_in(text)))

    def assuming(self, condition: str = tla.TRUE) -> ExportScope:
        """Return a nested scope, with hazards of its own, that is only evaluated if `condition` is true."""
        return replace(self, facts=self.facts.union(tla.operands(condition, tla.AND)), hazards=[])

    def adopt(self, nested: ExportScope, condition: str) -> None:
        """Take over the hazards of `self.assuming(condition)`."""
        if nested.hazards:
            self.add(Hazard(tla.conjunction(condition, fails(nested.hazards)), failure_kinds(nested.hazards)))

    def add(self, hazard: Hazard) -> None:
        """Record a hazard, unless it is known not to occur."""
        needed = set(tla.operands(tla.negation(hazard.condition), tla.AND)) - {tla.TRUE}
        if not needed <= self.facts:
            self.hazards.append(hazard)
            self.facts.update(needed)

    def demand(self, condition: str, kind: str) -> None:
        """Record that the evaluation fails with the failure `kind` unless `condition` is true."""
        self.add(Hazard(tla.negation(condition), f'{{"{kind}"}}'))

    def fit(self, value: Value, domain: Domain) -> Value:
        """Record the range and capacity checks for storing a value in a declared type."""
        if domains.includes(domain, value.domain):
            return value
        self.demand(domains.contains(self.fresh, domain, value.text, domains.List), "capacity")
        source = value.domain
        is_list = isinstance(domain, domains.List) and isinstance(source, domains.List)
        if not (is_list and domains.includes(domains.element_of(domain), domains.element_of(source))):
            self.demand(domains.contains(self.fresh, domain, value.text, domains.Range), "range")
        return Value(value.text, domain)
