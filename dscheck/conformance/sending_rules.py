"""Finds the rules whose pending messages no send event can tell apart.

A bully process asks the higher ones in `notice`, and again in `timeout victory`. If the log fits both, and each of k
elections leaves a message to a crashed node pending, there are 2^k configurations that differ only in the rules of
those messages. They match the same events, so a search needs to expand only one of them.
"""

from collections.abc import Collection, Hashable
from dataclasses import replace
from functools import cached_property

from dscheck.conformance.broadcasts import is_torn
from dscheck.conformance.constraints import EventConstraint, RecordedStep, SentMessage
from dscheck.conformance.step_matcher import StepMatcher


class SendingRules:
    """Groups the rules of a spec by what `StepMatcher.is_sent` and `Broadcasts` read of them."""

    def __init__(self, matcher: StepMatcher, steps: Collection[RecordedStep]) -> None:
        self._matcher = matcher
        self._steps = steps
        self._first_of_class: dict[Hashable, int] = {}
        self._representatives: dict[tuple[int, str], int] = {}  # by rule and kind of message

    def canonical(self, sent: SentMessage) -> SentMessage:
        """Return a message as if the representative of its rule had sent it."""
        key = (sent.rule, sent.message[0])
        if key not in self._representatives:
            self._representatives[key] = self._first_of_class.setdefault(self._class_of(sent), sent.rule)
        rule = self._representatives[key]
        return sent if rule == sent.rule else replace(sent, rule=rule)

    def _class_of(self, sent: SentMessage) -> Hashable:
        kind = sent.message[0]
        named_by = frozenset(rules for rules in self._named_rules if sent.rule in rules)
        as_broadcast = self._matcher.broadcasts.role_of(sent.rule, kind) if self._has_broadcasts else None
        return kind, named_by, is_torn(self._matcher.system, sent), as_broadcast

    @cached_property
    def _sends(self) -> list[EventConstraint]:
        distinct = {id(step): step for step in self._steps}.values()
        return [one for step in distinct for one in (step.first, *step.sends) if one.event.kind == "send"]

    @cached_property
    def _named_rules(self) -> set[frozenset[int]]:
        """The rules of each step that a send event names, as with `kind=send action=notice`."""
        return {send.rules for send in self._sends if send.rules is not None}

    @cached_property
    def _has_broadcasts(self) -> bool:
        return any(send.is_broadcast for send in self._sends)
