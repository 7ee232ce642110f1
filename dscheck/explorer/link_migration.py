"""The migration of explorer links of formats 1 and 2. New links have format 3, and need none.

A move is a position among the rules and their transitions. Format 3 uses the rules of the search. Format 2 has the same
rules, but its test for futile retries follows only short chains and loops. Format 1 divides the same steps into other
rules: it has no variants for Byzantine signatures or stopped timers, and simpler tests for retries and for repeated
quorums. It also lacks the faults that `down` and `linked` imply, and a recovery keeps the votes on failed links.

The checksum in a link ends in `-3` or `-2`, and has no suffix in format 1.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cached_property
from itertools import islice

from dscheck.base.diagnostics import SpecError, UserError
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import Plan
from dscheck.model_checking.model.settings import configure
from dscheck.model_checking.model.system import Rule, System
from dscheck.model_checking.semantics.moves import numbered_transitions
from dscheck.model_checking.semantics.step import Transition, initial_states, rule_transitions
from dscheck.results.links import FORMAT_2, Move, RunLink

_BOOKKEEPING = frozenset({"kept", "due", "receipts"})  # The roles of the variables whose values depend on the format.


class LinkMigration:
    """Translates older links into one check. It lowers the spec in an older way only when such a link is opened."""

    def __init__(self, checked: CheckedSpec, plan: Plan, system: System) -> None:
        self._checked = checked
        self._plan = plan
        self._system = system

    @cached_property
    def _first(self) -> System:
        first, errors = configure(self._checked, self._plan.overrides, link_format_1=True)
        if first is None:
            raise SpecError(self._checked.source, tuple(errors))
        configuration = replace(self._plan.configuration, crash=first.crash, recover=first.recover, cut_of=first.cut_of)
        return lower(self._checked, configuration, link_format_1=True)

    @cached_property
    def _second(self) -> System | None:
        """The system of format 2, or None if that has the rules of the search."""
        if not any(rule.fault_variant == "retry" for rule in self._system.rules):
            return None
        with suppress(SpecError):
            second = lower(self._checked, self._plan.configuration, link_format_2=True)
            if second.rules != self._system.rules:
                return second
        return None

    def from_format_1(self, link: RunLink) -> RunLink:
        """Renumber the start and the moves of a link if it has format 1.

        Raises:
            UserError: A move cannot be taken.
        """
        has_format_1 = bool(link.steps or link.start) and link.spec == link.checksum
        if not has_format_1 or self._first.rules == self._system.rules:
            return link
        start, moves = self._renumbered(link.start, link.steps)
        return replace(link, start=start, steps=moves)

    def _renumbered(self, start: int, moves: Sequence[Move]) -> tuple[int, tuple[Move, ...]]:
        first, second = self._first, self._system
        firsts, seconds = initial_states(first)[0], initial_states(second)[0]
        if start >= len(firsts):
            raise UserError(f"there are only {len(firsts)} initial states")
        before: State | None = firsts[start]
        wanted = self._visible(first, before)
        start = next(at for at in (start, *range(len(seconds))) if self._visible(second, seconds[at]) == wanted)
        state: State | None = seconds[start]
        result = []
        for number, (rule, index) in enumerate(moves, start=1):
            refusal = UserError(
                f"step {number} of this run cannot be taken", "make sure that the whole link was copied"
            )
            if before is None or state is None or rule >= len(first.rules):
                raise refusal
            step = next(islice(rule_transitions(first, rule, before), index, None), None)
            if step is None:
                raise refusal
            before = step.successor
            match = next(self._counterparts(step, state), None)
            if match is not None:
                result.append(match[0])
                state = match[1].successor
            elif first.rules[rule].kind != "fade":  # An expiry is invisible, and some checks need none.
                raise refusal
        return start, tuple(result)

    def from_format_2(self, link: RunLink, move: Move, state: State) -> Move:
        """Translate a move if its link has format 2, where it may belong to the other variant of a retrying action."""
        number, index = move
        second = self._second if link.spec.endswith(FORMAT_2) else None
        if second is None or number >= len(second.rules) or second.rules[number].kind != "action":
            return move
        step = next(islice(numbered_transitions(second, number, state), index, None), None)
        if step is None:
            return move
        for variant, rule in enumerate(self._system.rules):
            if _origin(rule) == _origin(second.rules[number]):
                for position, other in enumerate(numbered_transitions(self._system, variant, state)):
                    if replace(other, rule=number) == step:
                        return variant, position
        return move

    def _counterparts(self, step: Transition, state: State) -> Iterator[tuple[Move, Transition]]:
        """Yield the transitions from a state that do what a step of format 1 does."""
        origin = _origin(self._first.rules[step.rule])
        outcome = self._visible(self._first, step.successor)
        for number, rule in enumerate(self._system.rules):
            if _origin(rule) == origin:
                for index, other in enumerate(rule_transitions(self._system, number, state)):
                    is_same = all(binding in other.bindings for binding in step.bindings)
                    if (
                        is_same
                        and other.notes == step.notes
                        and self._visible(self._system, other.successor) == outcome
                    ):
                        yield (number, index), other

    def _visible(self, system: System, state: State | None) -> list[object] | None:
        """Return the values of the protocol's variables that both formats have, or None after a failure."""
        if state is None:
            return None
        names = {variable.name for variable in self._first.variables if variable.role not in _BOOKKEEPING}
        slots = zip(layout_of(system).slots, state, strict=True)
        return [value for (variable, _), value in slots if variable.name in names]


def _origin(rule: Rule) -> tuple[object, ...]:
    """Return what all variants of a step have in common."""
    return rule.kind, rule.name, rule.process, rule.about, rule.span, rule.torn
