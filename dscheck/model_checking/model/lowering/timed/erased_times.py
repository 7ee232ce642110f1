"""Lowers a spec with clocks without time: a time keeps only its clock, and each comparison of times goes both ways.

    since = now                     since = some time of Node[1]
    if now - since < LEASE: …       choose either branch; it is an error if `since` is of another clock

Every timed run therefore has an untimed one with the same steps, and with a run-time error wherever it has one. The
times of two monotonic clocks cannot be compared, and a recovery gives a process a new clock. So an *erased time* names
the owner of its monotonic clock, and says whether that process has recovered since. Physical clocks have no owner.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import cache
from itertools import count, takewhile

from dscheck.base.source import Span
from dscheck.model_checking.model.analysis.failures import can_fail
from dscheck.model_checking.model.analysis.read_sets import invoked_by
from dscheck.model_checking.model.analysis.rewriting import map_effects, rewritten, rewritten_in
from dscheck.model_checking.model.analysis.traversal import Tree, conjuncts, parts_of
from dscheck.model_checking.model.domains import Bag, Domain, Optional, Record, marked
from dscheck.model_checking.model.effects import Assert, Choose, Effect, Effects, ForEach, If, LetIn, Require, Write
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Conditional,
    Expression,
    Failure,
    Let,
    Literal,
    Read,
    empty_collection,
    fields_of,
)
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, TRUE, Lowering, conjunction, negation
from dscheck.model_checking.model.lowering.encodings.deadlines import positions
from dscheck.model_checking.model.lowering.formulas.failure_conditions import item_at
from dscheck.model_checking.model.lowering.network.sending import BOTH
from dscheck.model_checking.model.lowering.scope import internal
from dscheck.model_checking.model.lowering.timed.monotonic_clocks import INCOMPARABLE
from dscheck.model_checking.model.lowering.timed.physical_clocks import refuse_sets_of_times
from dscheck.model_checking.model.lowering.timed.renumbering import with_times_replaced
from dscheck.model_checking.model.lowering.timed.time_comparisons import Comparisons, first_comparison, is_comparison
from dscheck.model_checking.model.lowering.timed.time_sets import without_sets_of_times
from dscheck.model_checking.model.physical_time import ERASED_TIME, START, TIME, holds_times, reading_variable
from dscheck.model_checking.model.real_time import NATURAL
from dscheck.model_checking.model.system import Parameter, Property, Rule, System, Variable

_NO_CHOICE = Failure("choice", "no order")


def with_erased_times(lowering: Lowering, system: System) -> System:
    """Erase the times of a finished system whose timers and messages have no durations.

    An attempt at a proof loses the properties that compare times, but still evaluates them, since that can fail.

    Raises:
        SpecError: Something depends on a comparison of times that a free choice cannot replace.
    """
    system = without_sets_of_times(system)
    refuse_sets_of_times(lowering, system)
    if lowering.configuration.relaxation is not None:
        comparing = [prop for prop in system.properties if first_comparison(prop.condition)]
        assert all(prop.kind in {"invariant", "reachable"} for prop in comparing)
        others = tuple(prop for prop in system.properties if prop not in comparing)
        system = replace(system, rules=(*system.rules, *map(_evaluation, comparing)), properties=others)
    _validate(lowering, system)
    return _Eraser(lowering, system).system()


def _evaluation(prop: Property) -> Rule:
    """Return a rule that has no transition unless the formula of a property fails."""
    return Rule(f"evaluate {prop.name}", "observation", None, (), TRUE, (Require(prop.condition), Require(FALSE)))


def _validate(lowering: Lowering, system: System) -> None:
    def refuse(tree: Tree, where: str, advice: str) -> None:
        if comparison := next(filter(is_comparison, parts_of(tree)), None):
            message = f"with `timed = false`, times cannot be compared in {where}"
            raise lowering.refuse("DS0513", message, comparison.span, f"{advice}, or remove that setting")

    for prop in system.properties:
        advice = "set `deadlock = false`" if prop.kind == "final" else "leave it out with `only = {…}`"
        refuse(replace(prop, antecedents=()), f"`{prop.name}`", advice)
    formulas = (system.constraint, *system.expectations)
    refuse(formulas, "a constraint or the `expect` of a scenario", "record the result in a ghost variable")
    for name in sorted(invoked_by(system, (system.rules, system.initial, system.properties, formulas))):
        refuse(system.definitions[name], "a step on which `quiet` or `enabled` depends", "compare them in an `if`")
    for rule in system.rules:
        refuse(rule.parameters, "the range of a parameter", "move the comparison into the `when` clause")
        # Such a step could always be taken, which would hide a deadlock, and would let fairness exclude real runs.
        where = f"the condition under which `{rule.name}` is enabled"
        if lowering.checks_deadlock:
            refuse(rule.guard, f"{where}, in a check for deadlocks", "set `deadlock = false`")
        if rule.kind != "action" or (rule.fairness and lowering.checks_liveness):
            refuse(rule.guard, where, "compare them in an `if`")


class _Eraser(Comparisons):
    """Turns the comparisons of one system into choices, and then replaces its times."""

    def __init__(self, lowering: Lowering, system: System) -> None:
        self._serial = count()
        super().__init__(lowering, self._fresh_name)
        self._system = system
        clocks = [name for name, info in lowering.checked.processes.items() if info.physical_clock]
        self._readings = {reading_variable(name): name for name in clocks}
        self._monotonic = [name for name in clocks if not lowering.checked.processes[name].has_wall_clock]
        owners = ((name, Optional(lowering.id_domain(name))) for name in self._monotonic)
        self._erased = Record(ERASED_TIME, (*owners, ("is outdated·", BOOL)))
        self._ownerless = Literal((*(None for _ in self._monotonic), False), self._erased)
        self._domain = cache(lambda domain: marked(domain, lambda part: self._erased if part == TIME else part))

    def system(self) -> System:
        system = self._system
        bodies = [self.block(self._with_guard(rule)) for rule in system.rules]
        initial = self.block(system.initial)
        kept = (one for one in system.variables if one.role != "reading")
        temporaries = (replace(one, role="local") for one in self.variables())
        # The definitions that compare times are not invoked.
        definitions = {name: one for name, one in system.definitions.items() if not first_comparison(one.body)}
        return replace(
            system,
            variables=tuple(map(self._variable, (*kept, *temporaries))),
            definitions={name: rewritten_in(one, self._erase) for name, one in definitions.items()}
            | {name: replace(one, body=FALSE) for name, one in system.definitions.items() if name not in definitions},
            rules=tuple(map(self._rule, system.rules, bodies)),
            initial=self._effects((*self.clearing(), *initial, *self.clearing())),
            properties=tuple(map(self._property, system.properties)),
            constraint=rewritten_in(system.constraint, self._erase),
            expectations=rewritten_in(system.expectations, self._erase),
            has_exact_guards=system.has_exact_guards and not any(first_comparison(one.guard) for one in system.rules),
            mailboxes=tuple(
                replace(box, removable=tuple(map(self._variable, box.removable))) for box in system.mailboxes
            ),
            effect_tests=tuple(
                replace(rewritten_in(test, self._erase), parameters=self._parameters(test.parameters))
                for test in system.effect_tests
            ),
        )

    def _fresh_name(self, name: str, domain: Domain) -> Bound:
        return internal(f"erased {name} {next(self._serial)}!", domain)

    # Comparisons

    def _choosing(self, left: Expression, right: Expression, result: Read, span: Span | None) -> Effects:
        """Choose the outcome even if the operands are equal, since they may stand for different times."""
        outcome = self._fresh("order", BOOL)
        body = self._into(result, outcome)
        if not self._monotonic:
            return (Choose(outcome.name, BOTH, body, _NO_CHOICE),)
        failure = Failure("range", INCOMPARABLE, span)
        if self._may_recover_twice():
            # Two outdated times may be of one clock or of two. Only a further choice fails, so that no run is lost.
            differ = self._fresh("clocks differ", BOOL)
            is_outdated = fields_of(replace(left, domain=self._erased))[-1]
            body = (
                If(is_outdated, (Choose(differ.name, BOTH, (Assert(negation(differ), failure),), _NO_CHOICE),), ()),
                *body,
            )
        return Assert(Apply("==", (left, right), BOOL), failure), Choose(outcome.name, BOTH, body, _NO_CHOICE)

    def _may_recover_twice(self) -> bool:
        budgets = self._lowering.configuration.recover
        return any(budgets.get(name, 0) not in {0, 1} for name in self._monotonic)

    def _with_guard(self, rule: Rule) -> Effects:
        """Return a rule's body, after the part of its guard that compares times."""
        tests = conjuncts(rule.guard)[len(_plain_conjuncts(rule.guard)) :]
        return (*map(Require, tests), *rule.body)

    # Recoveries

    def _outdating(self, process: str) -> Iterator[Effect]:
        """Yield the effects that mark every stored time of the recovering process."""
        own = Bound("self", self._lowering.id_domain(process))

        def outdated(time: Expression) -> Expression:
            is_own = Apply("==", (time, self._time_of(process, own, FALSE)), BOOL)
            return Conditional(is_own, self._time_of(process, own, TRUE), time, TIME)

        for variable in self._system.variables:
            if not holds_times(variable.domain) or variable.role in {"reading", "local"}:
                continue
            indices = tuple(self._fresh("owner", ids) for ids in variable.indices)
            entry = Read(variable.name, indices, variable.domain)
            effect: Effect
            if isinstance(entry.domain, Bag):  # It is stored in sorted order, so it is rebuilt.
                bag, at = self._fresh("bag", entry.domain), self._fresh("position", NATURAL)
                more = Apply("add", (entry, with_times_replaced(item_at(bag, at), outdated)), entry.domain)
                refill = ForEach(at.name, positions(bag), (Write(variable.name, indices, more),))
                effect = LetIn(bag.name, entry, (Write(variable.name, indices, empty_collection(entry.domain)), refill))
            else:
                effect = Write(variable.name, indices, with_times_replaced(entry, outdated))
            for index, ids in zip(indices, variable.indices, strict=True):
                effect = ForEach(index.name, self._lowering.all_ids(ids.process), (effect,))
            yield effect

    # Times

    def _time_of(self, process: str, owner: Expression, is_outdated: Expression) -> Expression:
        if process not in self._monotonic:
            return self._ownerless
        owners = (owner if name == process else Literal(None, of) for name, of in self._erased.fields[:-1])
        return Apply("tuple", (*owners, is_outdated), self._erased)

    def _erase(self, part: Expression) -> Expression | None:
        """Return an expression with erased times, if it has a time as its value or in it."""
        match part:
            case Read(name, (owner,)) if name in self._readings:
                owner = rewritten(owner, self._erase)
                return _after(owner, self._time_of(self._readings[name], owner, FALSE))
            case Read(START.variable) | Literal() | Apply("tuple", (Literal(), Literal())) if part.domain == TIME:
                return self._ownerless
            case Apply("tuple", (Apply("field", (time, _)), Apply("+", (_, amount)))) if part.domain == TIME:
                return _after(rewritten(amount, self._erase), rewritten(time, self._erase))
            case Apply("tuple") if part.domain == TIME:
                raise AssertionError("an unknown operation on a time")
        if not holds_times(part.domain):
            return None
        retyped = replace(part, domain=self._domain(part.domain))
        return rewritten(retyped, lambda inner: None if inner is retyped else self._erase(inner))

    def _effects(self, effects: Effects) -> Effects:
        def without_original(effect: Effect) -> Effects | None:
            if isinstance(effect, If):
                then, otherwise = (map_effects(block, without_original) for block in (effect.then, effect.otherwise))
                return (replace(effect, then=then, otherwise=otherwise, original=None),)
            return (replace(effect, original=None),) if isinstance(effect, Assert) else None

        return rewritten_in(map_effects(effects, without_original), self._erase)

    def _variable(self, variable: Variable) -> Variable:
        return replace(variable, domain=self._domain(variable.domain))

    def _parameters(self, parameters: tuple[Parameter, ...]) -> tuple[Parameter, ...]:
        return tuple(replace(rewritten_in(one, self._erase), domain=self._domain(one.domain)) for one in parameters)

    def _rule(self, rule: Rule, body: Effects) -> Rule:
        if body != rule.body:
            body += self.clearing()
        if rule.kind == "recover" and rule.process in self._monotonic:
            body = (*self._outdating(rule.process), *body)
        obligations = (
            replace(one, key=rewritten_in(one.key, self._erase), condition=rewritten(one.condition, self._erase))
            for one in rule.obligations
        )
        return replace(
            rule,
            parameters=self._parameters(rule.parameters),
            guard=rewritten(conjunction(*_plain_conjuncts(rule.guard)), self._erase),
            body=self._effects(body),
            obligations=tuple(obligations),
            when=None if first_comparison(rule.guard) else rule.when,
        )

    def _property(self, prop: Property) -> Property:
        antecedents = tuple((text, left) for text, left in prop.antecedents if first_comparison(left) is None)
        return rewritten_in(replace(prop, antecedents=antecedents), self._erase)


def _plain_conjuncts(guard: Expression) -> list[Expression]:
    return list(takewhile(lambda test: first_comparison(test) is None, conjuncts(guard)))


def _after(operand: Expression, result: Expression) -> Expression:
    """Return a result that no longer needs an operand, but still fails if that does."""
    return Let("erased operand·", operand, result, result.domain) if can_fail(operand) else result
