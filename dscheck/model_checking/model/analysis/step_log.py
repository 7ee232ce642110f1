"""Instruments rules to log their parameters, choices and messages, which an engine's edges do not carry.

No rule reads the log, and writing it cannot fail. An instrumented rule therefore has the same transitions in the
same order, apart from the log. Entries are in the order of execution, like the bindings of the reference semantics.
"""

from collections.abc import Callable
from dataclasses import replace

from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.domains import List, Tuple, element_of
from dscheck.model_checking.model.effects import Choose, Effect, Effects, Note, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Expression, Read
from dscheck.model_checking.model.system import Rule, Variable

# A variable to log to. Its entries have different types, and their domain is never inspected. Whoever appends it to
# the state must empty it before each step and drop it afterwards, or it would distinguish states.
LOG = Variable("step log", (), List(Tuple(()), None))

Logged = Rule | Choose | Note


def with_logging(rule: Rule, log: Callable[[Logged, tuple[Expression, ...]], Effect], *, notes: bool) -> Rule:
    """Instrument a rule.

    Args:
        rule: The rule.
        log: Returns the effect that logs the parameters of the rule, the chosen value of a `Choose`, or the message,
            sender and receiver of a `Note`.
        notes: Whether to log notes.
    """

    def logging(effect: Effect) -> Effects | None:
        match effect:
            case Choose(name, over, body):
                entry = log(effect, (Bound(name, element_of(over.domain)),))
                return (replace(effect, body=(entry, *map_effects(body, logging))),)
            case Note(_, message, sender, receiver) if notes:
                return (log(effect, (message, sender, receiver)),)
        return None

    parameters = tuple(Bound(parameter.name, parameter.domain) for parameter in rule.parameters)
    return replace(rule, body=(log(rule, parameters), *map_effects(rule.body, logging)))


def append_to_log(entry: Expression) -> Write:
    """Return the effect that appends an entry to `LOG`."""
    entries = Apply("list", (entry,), List(entry.domain, None))
    return Write(LOG.name, (), Apply("concatenate", (Read(LOG.name, (), LOG.domain), entries), LOG.domain))
