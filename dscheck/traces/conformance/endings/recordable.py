"""The steps, messages and variables of a spec that would leave an event in a trace.

The declarations decide this, and not the events: a program that is stuck never prints the line that it lacks.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence

from dscheck.language.rules.event_fields import DeclaredField
from dscheck.language.rules.templates import Template
from dscheck.model.layout import State
from dscheck.model.system import Rule
from dscheck.model.values import as_json
from dscheck.semantics.step import Transition
from dscheck.traces.conformance.candidates import kinds_sent
from dscheck.traces.conformance.constraints import EventConstraint, RecordedStep, SentMessage, ends_of
from dscheck.traces.conformance.name_matching import messages_named, rules_named
from dscheck.traces.conformance.step_matcher import StepMatcher
from dscheck.traces.conformance.steps import Actor

_Fields = Mapping[str, DeclaredField]
_KindAt = tuple[str | None, str]  # a process set, and a kind of message
_Traffic = dict[str, set[_KindAt]]  # for `send` and `recv`


class Recordable:
    """What the events of a trace can record.

    Args:
        declarations: the templates that have an `as`. Without any, every step would be recorded.
        words: maps names in the trace to actions and messages of the spec.
        ignored: the actions and messages whose events are skipped.

    Attributes:
        named_rules: the rules that the `action` of a declaration can name.
        declared: the messages whose sends or deliveries would be recorded.
        recorded: those for which some event does so.
        observed: for each process, the slots of its variables that a declaration observes.
        skipped_handlers: the rules that `skip_deliveries_at` has freed from their declared events.
    """

    def __init__(
        self,
        matcher: StepMatcher,
        steps: Iterable[RecordedStep],
        declarations: Sequence[Template],
        words: Mapping[str, str],
        ignored: Collection[str],
    ) -> None:
        self._matcher = matcher
        self._system = matcher.system
        self._words = words
        self._ignored = ignored
        self._has_declarations = bool(declarations)
        self.named_rules: set[int] = set()
        self.declared: _Traffic = {"send": set(), "recv": set()}
        self.recorded: _Traffic = {"send": set(), "recv": set()}
        self.observed: defaultdict[Actor, set[int]] = defaultdict(set)
        self._announced: defaultdict[Actor, list[tuple[int, DeclaredField]]] = defaultdict(list)
        self._shown: defaultdict[Actor, list[tuple[int, DeclaredField]]] = defaultdict(list)  # also by `observes`
        self._has_unnamed_sections = _has_unnamed_sections(declarations)
        self._deliveries: list[set[_KindAt]] = []  # `declared["recv"]`, by declaration
        self.skipped_handlers: set[int] = set()
        for template in declarations:
            self._declare({field.key: field for field in template.fields})
        self._named_by_action = frozenset(self.named_rules)
        if self._has_unnamed_sections:
            self.named_rules.update(at for at, rule in enumerate(self._system.rules) if rule.kind == "action")
        for step in {step.index: step for step in steps}.values():
            self._record(step)

    def skip_deliveries(self) -> None:
        """Allow for a validation by sends and actions alone, which reads no delivery."""
        self.declared["recv"].clear()

    def skip_deliveries_at(self, unlogged: Collection[str]) -> None:
        """Let process sets without events receive without one. The messages to them stay declared.

        A declaration that only they can match still awaits its line: a worker that hangs never prints `takes a job`.
        That is not so if their log is certainly missing, since others receive what they would have printed as sent.
        """
        rules = enumerate(self._system.rules)
        inboxes = {at: (rule.process, rule.about) for at, rule in rules if rule.kind in ("arrival", "quorum")}
        handlers = self.declared["recv"].intersection(inboxes.values())
        of_unlogged = {(process, kind) for process, kind in handlers if process in unlogged}
        dedicated = (one for one in self._deliveries if one & handlers <= of_unlogged)
        missing = self._with_missing_sends()
        awaited = {(process, kind) for one in dedicated for process, kind in one if process not in missing}
        self.skipped_handlers = {at for at, inbox in inboxes.items() if inbox in of_unlogged - awaited}

    def _with_missing_sends(self) -> set[str | None]:
        """Return the process sets with a declared kind of message that is delivered, although no event sends it."""
        unsent = {kind for _, kind in self.recorded["recv"]} - {kind for _, kind in self.recorded["send"]}
        rules = zip(self._system.rules, kinds_sent(self._system), strict=True)
        sends = {(rule.process, kind) for rule, kinds in rules for kind in kinds & unsent}
        return {process for process, _ in sends & self.declared["send"]}

    def undeclared_actions(self) -> frozenset[int]:
        """Return the actions without fairness of which neither the name nor a message is declared or ignored."""
        if not self._has_declarations:
            return frozenset()
        ignored = [self._words.get(word, word) for word in self._ignored]
        known_rules = self._named_by_action.union(*(rules_named(self._system, name) for name in ignored))
        known_kinds = {kind for _, kind in self.declared["recv"]}
        known_kinds.update(*(messages_named(name, self._matcher.kinds) for name in ignored))
        undeclared = set()
        for at, (rule, sent) in enumerate(zip(self._system.rules, kinds_sent(self._system), strict=True)):
            if rule.kind != "action" or rule.fairness or rule.is_fault or at in known_rules:
                continue
            has_known_message = any(one in known_kinds or (rule.process, one) in self.declared["send"] for one in sent)
            may_be_hold = self._has_unnamed_sections and not sent  # `hold=true` records an entry, but no request.
            if not has_known_message and not may_be_hold:
                undeclared.add(at)
        return frozenset(undeclared)

    def unrecorded_rules(self) -> frozenset[int]:
        """Return the deliveries, timeouts, quorum steps and fair actions that no declaration can record."""
        if not self._has_declarations:
            return frozenset()
        rules = enumerate(self._system.rules)
        unseen = frozenset(at for at, rule in rules if at not in self.named_rules and self._happens_unseen(rule))
        return unseen | self.skipped_handlers

    def _happens_unseen(self, rule: Rule) -> bool:
        inbox = (rule.process, rule.about)
        if rule.kind == "arrival":
            return inbox not in self.declared["recv"]
        if rule.kind == "quorum":  # With recorded votes, it counts only those. It has none if their line is missing.
            return inbox not in self.declared["recv"] or inbox in self.recorded["recv"]
        return rule.kind == "timeout" or (rule.kind == "action" and bool(rule.fairness))

    def without_deliveries(self) -> frozenset[str]:
        """Return the process sets that have message handlers, none of which a declaration can record."""
        handlers = {(rule.process, rule.about) for rule in self._system.rules if rule.kind == "arrival"}
        logging = {process for process, _ in handlers & self.declared["recv"]}
        return frozenset(process for process, _ in handlers if process and process not in logging)

    def is_declared(self, sent: SentMessage) -> bool:
        """Return whether a message would leave an event. Programs bypass the network for one to the sender itself."""
        kind = sent.message[0]
        at_sender = (sent.sender[0], kind) in self.declared["send"]
        at_receiver = (sent.receiver[0], kind) in self.declared["recv"]
        return sent.sender != sent.receiver and (at_sender or at_receiver)

    def leaves_event(self, actor: Actor, before: State, step: Transition) -> bool:
        """Return whether the process of a transition would print one of its sends, or a value that it assigns."""
        if actor is None or (after := step.successor) is None:
            return False
        sends = (note for note in step.notes if note.note.kind == "sent" and ends_of(note)[1] != actor)
        if any((actor[0], note.message[0]) in self.declared["send"] for note in sends):
            return True
        return self._prints_change(self._announced[actor], before, after)

    def shows_change(self, actor: Actor, before: State, after: State) -> bool:
        """Return whether a declaration can record a new value of a variable of a process."""
        return self._prints_change(self._shown[actor], before, after)

    def _prints_change(self, fields: Iterable[tuple[int, DeclaredField]], before: State, after: State) -> bool:
        changed = ((slot, field) for slot, field in fields if before[slot] != after[slot])
        return any(field.holes or field.parts[0].lower() == self._text(slot, after) for slot, field in changed)

    def _text(self, slot: int, state: State) -> str:
        domain = self._matcher.layout.slots[slot][0].domain
        return str(as_json(state[slot], domain, self._system.singletons)).lower()

    def _record(self, step: RecordedStep) -> None:
        for event in (step.first, *step.sends):
            if event.message and step.actor:
                self.recorded[event.event.kind].update((step.actor[0], kind) for kind in self._kinds_of(event))

    def _kinds_of(self, event: EventConstraint) -> Iterable[str]:
        return (event.message and event.message.kinds) or self._matcher.kinds

    def _declare(self, fields: _Fields) -> None:
        processes = self._processes(fields.get("node"))
        kind = fields.get("kind")
        directions = [one for one in self.declared if kind and (kind.holes or kind.parts == (one,))]
        for direction in directions:
            kinds = self._messages(fields.get("message") or fields.get("action"), direction)
            traffic: set[_KindAt] = {(process, name) for process in processes for name in kinds}
            self.declared[direction] |= traffic
            if direction == "recv":
                self._deliveries.append(traffic)
        if action := fields.get("action"):
            self.named_rules.update(at for at in self._rules(action) if self._system.rules[at].process in processes)
        names_a_step = action or directions  # unlike `vars.leader={id}` alone
        if "observes" in fields or not names_a_step:
            self._observe({key.removeprefix("vars."): field for key, field in fields.items()}, processes)

    def _processes(self, node: DeclaredField | None) -> Collection[str]:
        """Return the process sets whose lines a declaration reads, given a field such as `node=client{n}`."""
        if node is None or not node.parts[0]:
            return self._system.processes
        pattern = ".+".join(map(re.escape, node.parts[::2]))
        actors = self._matcher.names.actors
        named = {actor[0] for name, actor in actors.items() if actor and re.fullmatch(pattern, name)}
        return named or self._system.processes

    def _messages(self, name: DeclaredField | None, direction: str) -> set[str]:
        def named(word: str) -> frozenset[str]:
            return messages_named(self._words.get(word, word), self._matcher.kinds)

        skipped = {kind for word in self._ignored for kind in named(word.removeprefix(f"{direction} "))}
        if name is None or name.holes:
            return self._matcher.kinds.keys() - skipped
        kinds = named(name.parts[0])
        if name.key == "action" and not kinds:  # `kind=send action=request` names the step that sends.
            sent = kinds_sent(self._system)
            kinds = frozenset(kind for at in self._rules(name) for kind in sent[at])
        return set(kinds - skipped)

    def _rules(self, action: DeclaredField) -> set[int]:
        def named(word: str) -> frozenset[int]:
            return rules_named(self._system, self._words.get(word, word))

        skipped = {at for word in self._ignored for at in named(word)}
        if action.holes:
            return set(range(len(self._system.rules))) - skipped
        return set(named(action.parts[0]) - skipped)

    def _observe(self, names: _Fields, processes: Collection[str]) -> None:
        """Note the variables with these names. A plain field such as `role` counts too, and `vars` stands for all."""
        for slot, (variable, indices) in enumerate(self._matcher.layout.slots):
            process, _, name = variable.name.partition(".")
            is_own = variable.role == "variable" and process in processes
            is_named = name in names or "vars" in names
            if is_own and is_named:
                self.observed[process, indices[0]].add(slot)
                field = names.get(name) or names["vars"]
                self._shown[process, indices[0]].append((slot, field))
                if "observes" not in names:  # The line is that of the step which assigns the value.
                    self._announced[process, indices[0]].append((slot, field))


def is_bare_hold(template: Template) -> bool:
    """Return whether a declaration has `hold`, but names no action or message."""
    keys = {field.key for field in template.fields}
    return "hold" in keys and keys.isdisjoint(("action", "kind"))


def _has_unnamed_sections(declarations: Iterable[Template]) -> bool:
    """Return whether `hold=true` and `hold=false` are all that some lines say. They may record any actions."""
    holds = [field for one in filter(is_bare_hold, declarations) for field in one.fields if field.key == "hold"]
    return any(one.holes for one in holds) or len({one.parts for one in holds}) > 1
