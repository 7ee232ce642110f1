"""Instruments a rule to log the multicasts that it executes, even those without a receiver.

A program prints `replying to all deferred` although it has deferred nobody. That line matches a step which executes
`send Reply to deferred`, but not one which skips the statement. Neither sends a message.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import NamedTuple

from dscheck.model_checking.model.analysis.failures import FailureAnalysis
from dscheck.model_checking.model.analysis.read_sets import read_by, written_by
from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.analysis.traversal import conjuncts, effects_in, free_names
from dscheck.model_checking.model.domains import Id, element_of
from dscheck.model_checking.model.effects import Choose, Effect, Effects, ForEach, If, LetIn, Note
from dscheck.model_checking.model.expressions import Apply, Bound, Expression, Literal
from dscheck.model_checking.model.system import System


class Multicast(NamedTuple):
    """A statement that sends a kind of message to members of the process set `receivers`."""

    kind: str
    receivers: str


# Returns the effect that logs a multicast with its message, or without it if that may depend on the receiver.
_Log = Callable[[Multicast, tuple[Expression, ...]], Effect]


def with_multicast_log(system: System, body: Effects, log: _Log) -> Effects:
    """Add a log entry before each `send` to a set, and before each loop over processes that sends."""

    def logging(effect: Effect) -> Effects | None:
        match effect:
            case LetIn(name, Apply("message") as message, (ForEach(),)):
                entries = (log(one, (Bound(name, message.domain),)) for one in _multicast_of(effect))
                return (replace(effect, body=(*entries, *effect.body)),)
            case ForEach(name, over, inner) if isinstance(element_of(over.domain), Id):
                return (*_Loop(system, effect, log).entries(inner, frozenset((name,))), effect)
        return None

    return map_effects(body, logging)


def _multicast_of(send: LetIn) -> Iterator[Multicast]:
    """Yield the description of a lowered `send`, unless constant folding has removed its body."""
    note = next((effect for effect in effects_in(send.body) if isinstance(effect, Note)), None)
    match send.value, note and note.receiver.domain:
        case Apply("message", (Literal(kind), *_)), Id(process=receivers):
            yield Multicast(kind, receivers)


class _Loop:
    """A loop that sends. In `for q in others`, `if q in deferred` selects receivers, but `if won` skips the send."""

    def __init__(self, system: System, loop: ForEach, log: _Log) -> None:
        self._system = system
        self._written = written_by(loop.body)
        self._failures = FailureAnalysis(system.definitions)
        self._log = log

    def entries(self, effects: Effects, varying: frozenset[str]) -> Effects:
        """Reduce a part of the loop to its loop-invariant conditions, with a log entry in place of each send.

        Args:
            varying: the bound names that have no value before the loop.
        """
        return tuple(entry for effect in effects for entry in self._entries_of(effect, varying))

    def _entries_of(self, effect: Effect, varying: frozenset[str]) -> Effects:
        match effect:
            case LetIn(_, Apply("message") as message):
                values = (message,) if self._is_invariant(message, varying) else ()
                return tuple(self._log(one, values) for one in _multicast_of(effect))
            case LetIn(name, value, body) if self._is_invariant(value, varying):
                inner = self.entries(body, varying)
                return (LetIn(name, value, inner),) if inner else ()
            case LetIn(name, _, body) | ForEach(name, _, body) | Choose(name, _, body):
                return self.entries(body, varying | {name})
            case If(test, then, otherwise):
                return self._guarded(test, self.entries(then, varying), self.entries(otherwise, varying), varying)
        return ()

    def _guarded(self, test: Expression, then: Effects, otherwise: Effects, varying: frozenset[str]) -> Effects:
        if not then and not otherwise:
            return ()
        if self._is_invariant(test, varying):
            return (If(test, then, otherwise),)
        for condition in conjuncts(test):  # `won` in `won and q in deferred`
            if then and self._is_invariant(condition, varying):
                then = (If(condition, then, ()),)
        return (*then, *otherwise)

    def _is_invariant(self, expression: Expression, varying: frozenset[str]) -> bool:
        """Return whether an expression can be evaluated before the loop, and has that value in every iteration."""
        may_change = varying & free_names(expression) or self._written & read_by(self._system, expression)
        return not may_change and not self._failures.can_fail(expression)
