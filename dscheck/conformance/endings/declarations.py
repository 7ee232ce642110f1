"""Translates the `as` of an event template into the parts of a spec that its lines can record.

    event grant = "Yours: {c}" as "node=Server kind=send message=Grant peer={c}"

covers the sends of `Grant` by the process set `Server`. A *hole* such as `message={m}` is filled from each line, so it
covers every name that is not ignored.
"""

import re
from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from dscheck.conformance.candidates import kinds_sent
from dscheck.conformance.name_matching import messages_named, rules_named
from dscheck.conformance.step_matcher import StepMatcher
from dscheck.language.rules.event_fields import DeclaredField
from dscheck.language.rules.templates import Template
from dscheck.model_checking.engines.recordable_steps import Process

KindAt = tuple[str | None, str]  # a process set, and a kind of message that it sends or receives
_Fields = Mapping[str, DeclaredField]


class Traffic(NamedTuple):
    """Kinds of messages, by the process set that sends them, and by the one that receives them."""

    sends: set[KindAt]
    deliveries: set[KindAt]


class PrintedVariable(NamedTuple):
    """A variable of one process whose value a declaration reads from a line.

    Attributes:
        slot: its index in a state.
        field: the pair that gives its value, such as `vars.role=leader` or `vars.term={t}`.
        is_printed_on_change: the step that assigns the value prints the line. With `observes=true`, the line is no
            step, and may come at any later time.
    """

    process: Process
    slot: int
    field: DeclaredField
    is_printed_on_change: bool


class Coverage(NamedTuple):
    """What the lines of one declaration can record. `rules` are the indices of those that its `action` can name."""

    traffic: Traffic
    rules: set[int]
    variables: list[PrintedVariable]


class DeclarationReader:
    """Resolves the names in declarations.

    Args:
        words: maps names in the trace to actions and messages of the spec.
        ignored: the actions and messages whose events are skipped.
    """

    def __init__(self, matcher: StepMatcher, words: Mapping[str, str], ignored: Collection[str]) -> None:
        self._matcher = matcher
        self._system = matcher.system
        self._words = words
        self._ignored = ignored

    def coverage(self, template: Template) -> Coverage:
        """Return what the lines of a template can record."""
        fields = {field.key: field for field in template.fields}
        processes = self._processes(fields.get("node"))
        kind = fields.get("kind")
        directions = [one for one in ("send", "recv") if kind and (kind.holes or kind.parts == (one,))]

        def messages(direction: str) -> set[KindAt]:
            if direction not in directions:
                return set()
            kinds = self._messages(fields.get("message") or fields.get("action"), direction)
            return {(process, name) for process in processes for name in kinds}

        rules = set()
        if action := fields.get("action"):
            rules = {at for at in self._rules(action) if self._system.rules[at].process in processes}
        variables = []
        names_a_step = action or directions  # unlike `vars.leader={id}` alone
        if "observes" in fields or not names_a_step:
            variables = list(self._variables(fields, processes))
        return Coverage(Traffic(sends=messages("send"), deliveries=messages("recv")), rules, variables)

    def ignored_rules(self) -> set[int]:
        """Return the rules that the user ignores."""
        return {at for word in self._ignored for at in self._rules_named(word)}

    def ignored_messages(self) -> set[str]:
        """Return the kinds of message that the user ignores in both directions."""
        return {kind for word in self._ignored for kind in self._messages_named(word)}

    def _rules_named(self, word: str) -> frozenset[int]:
        return rules_named(self._system, self._words.get(word, word))

    def _messages_named(self, word: str) -> frozenset[str]:
        return messages_named(self._words.get(word, word), self._matcher.kinds)

    def _processes(self, node: DeclaredField | None) -> Collection[str]:
        """Return the process sets whose lines a declaration reads, given a field such as `node=client{n}`."""
        if node is None or not node.parts[0]:
            return self._system.processes
        pattern = ".+".join(map(re.escape, node.parts[::2]))
        actors = self._matcher.names.actors
        named = {actor[0] for name, actor in actors.items() if actor and re.fullmatch(pattern, name)}
        return named or self._system.processes

    def _messages(self, name: DeclaredField | None, direction: str) -> set[str]:
        words = (word.removeprefix(f"{direction} ") for word in self._ignored)  # as in `--ignore 'recv Ack'`
        skipped = {kind for word in words for kind in self._messages_named(word)}
        if name is None or name.holes:
            return self._matcher.kinds.keys() - skipped
        kinds = self._messages_named(name.parts[0])
        if name.key == "action" and not kinds:  # `kind=send action=request` names the step that sends.
            sent = kinds_sent(self._system)
            kinds = frozenset(kind for at in self._rules(name) for kind in sent[at])
        return set(kinds - skipped)

    def _rules(self, action: DeclaredField) -> set[int]:
        named = range(len(self._system.rules)) if action.holes else self._rules_named(action.parts[0])
        return set(named) - self.ignored_rules()

    def _variables(self, fields: _Fields, processes: Collection[str]) -> Iterator[PrintedVariable]:
        """Yield the variables that some fields name. A plain field such as `role` counts, and `vars` stands for all."""
        by_name = {key.removeprefix("vars."): field for key, field in fields.items()}
        for slot, (variable, indices) in enumerate(self._matcher.layout.slots):
            process, _, name = variable.name.partition(".")
            field = by_name.get(name) or by_name.get("vars")
            if field and variable.role == "variable" and process in processes:
                yield PrintedVariable(
                    (process, indices[0]), slot, field, is_printed_on_change="observes" not in by_name
                )
