"""Expressions as z3 terms; `semantics/evaluate.py` defines them."""

from collections.abc import Mapping
from typing import NamedTuple

import z3

from dscheck.model_checking.engines.errors import Prevented
from dscheck.model_checking.engines.reductions.symbolic.operators import Application, converted, extremum, is_ordered
from dscheck.model_checking.engines.reductions.symbolic.values import Term, Terms, is_small
from dscheck.model_checking.engines.reductions.visibility import sees_network
from dscheck.model_checking.model.analysis.failures import FailureAnalysis
from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.model.analysis.traversal import free_names
from dscheck.model_checking.model.domains import (
    Bool,
    Domain,
    Enum,
    Id,
    Int,
    Map,
    Optional,
    Set,
    Tuple,
    element_of,
    includes,
)
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Connective,
    Expression,
    Let,
    Literal,
    Narrow,
    Quantified,
    Read,
)
from dscheck.model_checking.model.system import System

Local = Mapping[str, Term]  # the value of each variable of the process
_MAX_NODES = 30_000  # that one evaluator translates; nested quantifiers multiply


class Scope(NamedTuple):
    """The local state, the one before the step, and the value and domain of each bound name."""

    state: Local
    old: Local
    names: Mapping[str, tuple[Term, Domain]]

    def bind(self, name: str, value: Term, domain: Domain) -> Scope:
        """Return this scope with an additional binding."""
        return self._replace(names={**self.names, name: (value, domain)})


class Evaluated(NamedTuple):
    """A term for the value of an expression, which is arbitrary where the formula `fails` is true."""

    value: Term
    fails: Term


class Evaluator:
    """Evaluates expressions for the process with the ID `own`. All variables but its own are unknown constants."""

    def __init__(self, system: System, terms: Terms, own: Term) -> None:
        self.system = system
        self.terms = terms
        self.own = own
        self._failures = FailureAnalysis(system.definitions)
        self._nodes_left = _MAX_NODES

    def evaluate(self, expression: Expression, scope: Scope, domain: Domain | None = None) -> Evaluated:
        """Translate an expression, to the sort of `domain` if there is one.

        Raises:
            Prevented: It reads the network, or is too large.
        """
        self._nodes_left -= 1
        if self._nodes_left < 0:
            raise Prevented("the steps of its process are too large to analyse", expression.span)
        value, fails = self._evaluate(expression, scope)
        if domain is not None:
            value = converted(self.terms, expression, value, domain)
        return Evaluated(value, fails)

    def foreign(self, variable: str, *indices: Term) -> Term:
        """Return an entry of a variable outside the local state."""
        return self.terms.unknown(("variable", variable), self.system.variable(variable).domain, *indices)

    def _evaluate(self, expression: Expression, scope: Scope) -> Evaluated:
        terms = self.terms
        match expression:
            case Literal(value, domain):
                return Evaluated(terms.literal(value, domain), terms.false)
            case Bound(name, domain):
                return Evaluated(terms.converted(*scope.names[name], domain), terms.false)
            case Read(variable) if self.system.variable(variable).role != "channel":
                return self._read(expression, scope)
            case Apply(_, arguments):
                operands = [self.evaluate(argument, scope) for argument in arguments]
                applied = Application(terms, expression, [operand.value for operand in operands])
                return Evaluated(applied.value, terms.any_of(*(operand.fails for operand in operands), applied.fails))
            case Connective():
                return self._connective(expression, scope)
            case Conditional():
                return self._conditional(expression, scope)
            case Let(name, value, body, domain):
                bound = self.evaluate(value, scope)
                result = self.evaluate(body, scope.bind(name, bound.value, value.domain), domain)
                return Evaluated(result.value, terms.any_of(bound.fails, result.fails))
            case Narrow(inner, domain):
                value, fails = self.evaluate(inner, scope)
                fails = terms.any_of(fails, self._is_outside(value, inner.domain, domain))
                return Evaluated(converted(terms, inner, value, domain), fails)
            case Quantified(over=over) if is_small(over.domain):
                return self._quantified(expression, scope)
            case Collected(kind, over=over) if is_small(over.domain):
                if kind in {"set", "map"} or is_ordered(expression.domain):
                    return self._collected(expression, scope)
        return self._uninterpreted(expression, scope)

    def _read(self, read: Read, scope: Scope) -> Evaluated:
        terms = self.terms
        variable = self.system.variable(read.variable)
        indices = [self.evaluate(index, scope, ids) for index, ids in zip(read.indices, variable.indices, strict=True)]
        local = scope.old if read.old else scope.state
        if variable.name in local and indices[0].value is self.own:
            value = local[variable.name]
        else:
            value = self.foreign(variable.name, *(index.value for index in indices))
            if variable.name in local:
                value = terms.choice(terms.equal(indices[0].value, self.own), local[variable.name], value)
        fails = terms.any_of(*(index.fails for index in indices))
        return Evaluated(terms.converted(value, variable.domain, read.domain), fails)

    def _connective(self, connective: Connective, scope: Scope) -> Evaluated:
        terms = self.terms
        left = self.evaluate(connective.left, scope, Bool())
        continues = terms.negated(left.value) if connective.kind == "or" else left.value
        if continues is terms.false:  # The right side may read a budget that the system does not have.
            return Evaluated(terms.literal(connective.kind != "and", Bool()), left.fails)
        right = self.evaluate(connective.right, scope, Bool())
        fails = terms.any_of(left.fails, terms.all_of(continues, right.fails))
        if connective.kind == "and":
            return Evaluated(terms.all_of(continues, right.value), fails)
        return Evaluated(terms.any_of(terms.negated(continues), right.value), fails)

    def _conditional(self, conditional: Conditional, scope: Scope) -> Evaluated:
        terms = self.terms
        test = self.evaluate(conditional.test, scope, Bool())
        then = self.evaluate(conditional.then, scope, conditional.domain)
        otherwise = self.evaluate(conditional.otherwise, scope, conditional.domain)
        fails = terms.any_of(test.fails, terms.choice(test.value, then.fails, otherwise.fails))
        return Evaluated(terms.choice(test.value, then.value, otherwise.value), fails)

    def _is_outside(self, value: Term, source: Domain, target: Domain) -> Term:
        terms = self.terms
        if includes(target, source):
            return terms.false
        if isinstance(source, Optional):
            is_none, inner = terms.unwrapped(value)
            rejects_none = terms.literal(not isinstance(target, Optional), Bool())
            return terms.choice(is_none, rejects_none, self._is_outside(inner, source.inner, target))
        if isinstance(target, Optional):
            return self._is_outside(value, source, target.inner)
        if isinstance(source, Int | Id | Enum) and isinstance(target, Int | Id | Enum):
            return terms.negated(terms.within(value, target))
        return terms.unknown(("outside", source, target), Bool(), value)

    def _quantified(self, quantifier: Quantified, scope: Scope) -> Evaluated:
        terms = self.terms
        domain = quantifier.over.domain
        whole, fails = self.evaluate(quantifier.over, scope)
        is_undecided = terms.true
        for element, is_there in terms.entries(whole, domain):
            body = self.evaluate(quantifier.body, scope.bind(quantifier.name, element, element_of(domain)), Bool())
            fails = terms.any_of(fails, terms.all_of(is_undecided, is_there, body.fails))
            continues = body.value if quantifier.kind == "forall" else terms.negated(body.value)
            is_undecided = terms.all_of(is_undecided, terms.any_of(terms.negated(is_there), continues))
        return Evaluated(is_undecided if quantifier.kind == "forall" else terms.negated(is_undecided), fails)

    def _collected(self, whole: Collected, scope: Scope) -> Evaluated:
        terms = self.terms
        over, fails = self.evaluate(whole.over, scope)
        element = Literal(1, Int(1, 1)) if whole.element is None else whole.element
        items = []
        for member, is_there in terms.entries(over, whole.over.domain):
            inner = scope.bind(whole.name, member, element_of(whole.over.domain))
            condition = self.evaluate(whole.condition or Literal(True, Bool()), inner, Bool())
            is_selected = terms.all_of(is_there, condition.value)
            item = self.evaluate(element, inner, _item_domain(whole.domain))
            fails = terms.any_of(fails, terms.all_of(is_there, condition.fails), terms.all_of(is_selected, item.fails))
            items.append((is_selected, item.value))
        if whole.kind not in {"min", "max"}:
            return Evaluated(self._gathered(whole.domain, items), fails)
        has_any, best = items[0]
        for is_selected, value in items[1:]:
            better = terms.choice(has_any, extremum(terms, whole.kind, best, value, whole.domain), value)
            best = terms.choice(is_selected, better, best)
            has_any = terms.any_of(has_any, is_selected)
        return Evaluated(best, terms.any_of(fails, terms.negated(has_any)))

    def _gathered(self, domain: Domain, items: list[tuple[Term, Term]]) -> Term:
        """Return the set, map or sum of the items, each of which follows the formula that it is selected."""
        terms = self.terms
        if not isinstance(domain, Set | Map):
            return z3.Sum([terms.choice(is_selected, item, terms.integer(0)) for is_selected, item in items])
        result = terms.literal((), domain)
        for is_selected, item in items:
            key, entry = item, terms.true
            if isinstance(domain, Map):
                key, image = terms.fields(item, Tuple((domain.key, domain.value)))
                entry = terms.present(image, domain.value)
            result = z3.Store(result, key, terms.choice(is_selected, entry, result[key]))
        return result

    def _uninterpreted(self, expression: Expression, scope: Scope) -> Evaluated:
        if sees_network(self.system, expression):
            raise Prevented("a step of its process reads the network state", expression.span)
        variables = sorted(read_by(self.system, expression) & scope.state.keys())
        inputs = [scope.names[name][0] for name in sorted(free_names(expression))]
        inputs += (local[name] for name in variables for local in (scope.state, scope.old))
        fails = self.terms.false
        if self._failures.can_fail(expression):
            fails = self.terms.unknown(("fails", expression), Bool(), *inputs)
        return Evaluated(self.terms.unknown(expression, expression.domain, *inputs), fails)


def _item_domain(result: Domain) -> Domain:
    """Return the domain of what a comprehension or an aggregate collects."""
    if isinstance(result, Map):
        return Tuple((result.key, result.value))
    return result.element if isinstance(result, Set) else result
