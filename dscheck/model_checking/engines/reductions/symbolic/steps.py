"""The transitions of a rule as z3 terms; `semantics/step.py` defines them."""

from collections.abc import Hashable
from typing import NamedTuple

from dscheck.model_checking.engines.errors import Prevented
from dscheck.model_checking.engines.ranking import NOW
from dscheck.model_checking.engines.reductions.symbolic.expressions import Evaluator, Local, Scope
from dscheck.model_checking.engines.reductions.symbolic.values import Term, is_short, is_small
from dscheck.model_checking.model.analysis.read_sets import is_own
from dscheck.model_checking.model.domains import Bool, Domain, element_of
from dscheck.model_checking.model.effects import (
    Assert,
    Choose,
    Count,
    Effect,
    Effects,
    ForEach,
    If,
    LetIn,
    Note,
    Require,
    Write,
)
from dscheck.model_checking.model.expressions import Apply, Bound, Collected, Expression, Read
from dscheck.model_checking.model.system import Rule


class Send(NamedTuple):
    """A message that a step puts in a channel if the formula `happens` is true."""

    happens: Term
    channel: str
    receiver: Term
    message: Term


class Step:
    """One transition of a rule, whose parameters and choices are free constants.

    Attributes:
        fails: The formula that it fails. The other attributes have a meaning only where it does not.
        enabled: The formula that it exists.
        scope: The local state before it, with the parameters.
        state: The local state after it.
        sends: In their order.
        counts: The increments of the counters.
        choices: For each choice, in order, the formula that it is made and the chosen value.
    """

    def __init__(self, evaluator: Evaluator, rule: Rule, before: Local, label: Hashable, message: Term = None) -> None:
        """Translate a rule. Steps of one rule with equal labels have the same parameters and choices.

        A delivery needs its `message`, which is assumed to be deliverable.

        Raises:
            Prevented: The rule does more than change its own process and send messages, or is too large.
        """
        self._evaluator = evaluator
        self._terms = terms = evaluator.terms
        self._rule = rule
        self._label = label
        self.fails = terms.false
        self.enabled = terms.true
        self.state = dict(before)
        self.sends: list[Send] = []
        self.counts: dict[str, Term] = {}
        self.choices: list[tuple[Term, Term]] = []
        own, *parameters = rule.parameters
        scope = Scope(self.state, before, {own.name: (evaluator.own, own.domain)})
        for parameter in parameters:
            domain = element_of(parameter.over.domain)
            value = message
            if message is None or parameter.name != "message":
                value = terms.unknown((label, parameter.name), domain)
                over = self._value(parameter.over, scope, terms.true)
                self._require(terms.true, terms.contains(over, parameter.over.domain, value))
            scope = scope.bind(parameter.name, value, domain)
        self.scope = scope._replace(state=before)
        self._run((Require(rule.guard), *rule.body), scope, terms.true)

    def _value(self, expression: Expression, scope: Scope, path: Term, domain: Domain | None = None) -> Term:
        value, fails = self._evaluator.evaluate(expression, scope, domain)
        self._fail(path, fails)
        return value

    def _fail(self, path: Term, condition: Term) -> None:
        self.fails = self._terms.any_of(self.fails, self._terms.all_of(self.enabled, path, condition))

    def _require(self, path: Term, condition: Term) -> None:
        terms = self._terms
        self.enabled = terms.all_of(self.enabled, terms.any_of(terms.negated(path), condition))

    def _run(self, effects: Effects, scope: Scope, path: Term) -> None:
        """Run a block that is reached if the formula `path` is true."""
        for effect in effects:
            self._execute(effect, scope, path)

    def _execute(self, effect: Effect, scope: Scope, path: Term) -> None:
        terms = self._terms
        match effect:
            case Write():
                self._write(effect, scope, path)
            case If(test, then, otherwise):
                truth = self._value(test, scope, path, Bool())
                self._run(then, scope, terms.all_of(path, truth))
                self._run(otherwise, scope, terms.all_of(path, terms.negated(truth)))
            case ForEach(name, over, body):
                if not (is_small(over.domain) or is_short(over.domain)):
                    raise Prevented(f"a loop of `{self._rule.name}` cannot be unrolled", over.span)
                for element, is_there in terms.entries(self._value(over, scope, path), over.domain):
                    self._run(body, scope.bind(name, element, element_of(over.domain)), terms.all_of(path, is_there))
            case Choose():
                self._choose(effect, scope, path)
            case LetIn(name, value, body):
                self._run(body, scope.bind(name, self._value(value, scope, path), value.domain), path)
            case Require(test):
                self._require(path, self._value(test, scope, path, Bool()))
            case Assert(test):
                self._fail(path, terms.negated(self._value(test, scope, path, Bool())))
            case Count(counter, amount):
                value = self._value(amount, scope, path)
                if counter in self._evaluator.system.counters:
                    zero = terms.integer(0)
                    self.counts[counter] = self.counts.get(counter, zero) + terms.choice(path, value, zero)
            case Note(_, message, sender, receiver):
                for operand in (message, sender, receiver):
                    self._value(operand, scope, path)

    def _choose(self, choice: Choose, scope: Scope, path: Term) -> None:
        terms = self._terms
        over = choice.over
        chosen = terms.unknown((self._label, len(self.choices)), element_of(over.domain))
        self.choices.append((path, chosen))
        inner = scope.bind(choice.name, chosen, element_of(over.domain))
        if choice.name == NOW:  # Any timestamp that its bound allows, since the positions change from step to step.
            assert isinstance(over, Collected)
            assert over.condition is not None
            self._require(path, self._value(over.condition, inner, path))
        elif choice.weight is not None:
            raise Prevented(f"`{self._rule.name}` makes a probabilistic choice", self._rule.span)
        else:
            whole = self._value(over, scope, path)
            self._fail(path, terms.equal(whole, terms.literal((), over.domain)))
            self._require(path, terms.contains(whole, over.domain, chosen))
        self._run(choice.body, inner, path)

    def _write(self, write: Write, scope: Scope, path: Term) -> None:
        variable = self._evaluator.system.variable(write.variable)
        if variable.name in self.state and is_own(write.indices):
            value = self._value(write.value, scope, path, variable.domain)
            self.state[variable.name] = self._terms.choice(path, value, self.state[variable.name])
            return
        channel = Read(variable.name, write.indices, variable.domain)
        match variable.role, write.indices, write.value:
            case "channel", (Bound("sender"), Bound("self")), Apply("rest" | "take", (old, *_)) if old == channel:
                pass  # The delivered message leaves its channel.
            case (
                "channel",
                (Bound("self"), to),
                Apply("add", (old, sent)) | Apply("concatenate", (old, Apply("list", (sent,)))),
            ) if old == channel:
                receiver = self._value(to, scope, path, variable.indices[1])
                message = self._value(sent, scope, path, element_of(variable.domain))
                self.sends.append(Send(path, variable.name, receiver, message))
            case _:
                raise Prevented(f"`{self._rule.name}` changes {variable.description}", write.statement)
