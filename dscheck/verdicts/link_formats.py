"""The two formats of the moves in an explorer link, and the migration from the first to the second.

A move is a position among the rules and their transitions. Format 2 uses the rules of the search. Format 1 divides the
same steps into other rules: it has no variants for Byzantine signatures or stopped timers, and simpler tests for
retries and for repeated quorums. A link is marked as format 2 only if the two differ for its check.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from itertools import islice

from dscheck.diagnostics import Complaint, SpecError
from dscheck.language.checked import CheckedSpec
from dscheck.model.layout import State, layout_of
from dscheck.model.lower import lower
from dscheck.model.settings import Configuration
from dscheck.model.system import Rule, System
from dscheck.results.links import FORMAT_2, Move, spec_checksum
from dscheck.semantics.step import Transition, initial_states, rule_transitions

_BOOKKEEPING = frozenset({"due", "receipts"})  # The roles of the variables that depend on the division into rules.


class LinkFormats:
    """The link formats for the transition system of one check."""

    def __init__(self, checked: CheckedSpec, configuration: Configuration, system: System) -> None:
        self._checked = checked
        self._configuration = configuration
        self._system = system

    @cached_property
    def _first(self) -> System:
        return lower(self._checked, self._configuration, link_format_1=True)

    @cached_property
    def checksum(self) -> str:
        """The `spec` field of a link whose moves refer to the rules of the system."""
        checksum = spec_checksum(self._checked.source)
        with suppress(SpecError):
            if self._first.rules == self._system.rules:
                return checksum
        return checksum + FORMAT_2

    def migrated(self, start: int, moves: Sequence[Move]) -> tuple[Move, ...]:
        """Translate the moves of a run from format 1, given the index of its initial state.

        Raises:
            Complaint: A move cannot be taken.
        """
        first, second = self._first, self._system
        before: State | None = initial_states(first)[0][start]
        state: State | None = initial_states(second)[0][start]
        result = []
        for number, (rule, index) in enumerate(moves, start=1):
            refusal = Complaint(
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
        return tuple(result)

    def _counterparts(self, step: Transition, state: State) -> Iterator[tuple[Move, Transition]]:
        """Yield the transitions from a state that do what a step of format 1 does."""
        origin = _origin(self._first.rules[step.rule])
        outcome = _outcome(self._first, step)
        for number, rule in enumerate(self._system.rules):
            if _origin(rule) == origin:
                for index, other in enumerate(rule_transitions(self._system, number, state)):
                    is_same = all(binding in other.bindings for binding in step.bindings)
                    if is_same and other.notes == step.notes and _outcome(self._system, other) == outcome:
                        yield (number, index), other


def _origin(rule: Rule) -> tuple[object, ...]:
    """Return what all variants of a step have in common."""
    return rule.kind, rule.name, rule.process, rule.about, rule.span, rule.torn


def _outcome(system: System, step: Transition) -> list[object] | None:
    """Return the state of the protocol after a step, or None if the step fails."""
    if step.successor is None:
        return None
    slots = zip(layout_of(system).slots, step.successor, strict=True)
    return [value for (variable, _), value in slots if variable.role not in _BOOKKEEPING]
