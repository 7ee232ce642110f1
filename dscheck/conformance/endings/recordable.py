"""Which steps of a spec would have left an event in a trace, and which may have happened unseen.

After the last line of a log, the run may have taken further steps that print nothing. It is tempting to assume that a
kind of step prints nothing if the log has no line for it. But a program that is stuck never prints the line that it
lacks, and its deadlock would pass. So the user's *declarations* decide: the templates that have an `as`.

    event asks = "{node} asks"       as "kind=send message=Request"
    event got  = "{node} holds it"   as "kind=recv message=Grant"

    log:  c1 asks

                           declared    recorded    after the last line, it
    send of Request        yes         yes         did not happen again
    delivery of Request    no          no          may have happened unseen
    delivery of Grant      yes         no          did not happen: c1 is still waiting

*Declared* thus means that a line would be read if the program printed it, and *recorded* that this trace has one.
`declarations` works out what each declaration covers. A *rule* is a guarded step of the spec, identified by its index,
and a *process set* is a `process` of the spec with all its instances. A *bare hold* declares `hold=true` or
`hold=false`, without naming the action that takes or releases the lock.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence

from dscheck.conformance.candidates import kinds_sent
from dscheck.conformance.constraints import RecordedStep, SentMessage, ends_of
from dscheck.conformance.endings.declarations import DeclarationReader, KindAt, PrintedVariable, Traffic
from dscheck.conformance.step_matcher import StepMatcher
from dscheck.language.rules.templates import Template
from dscheck.model_checking.engines.recordable_steps import Actor
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import Rule
from dscheck.model_checking.model.values import as_json
from dscheck.model_checking.semantics.step import Transition


class Recordable:
    """What the events of a trace can record.

    Args:
        declarations: the templates that have an `as`. Without any, every step would be recorded.
        words: maps names in the trace to actions and messages of the spec.
        ignored: the actions and messages whose events are skipped.

    Attributes:
        declared: the sends and deliveries that would leave an event.
        recorded: those for which the trace has one.
        declared_rules: the rules that a declaration can name.
        declared_slots: for each process, the slots of the variables whose values a declaration reads.
        skipped_handlers: the handlers that may run unseen although they are declared; see `skip_deliveries_at`.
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
        self._reader = DeclarationReader(matcher, words, ignored)
        self._coverages = list(map(self._reader.coverage, declarations))
        self._has_bare_holds = _has_bare_holds(declarations)

        self.declared = Traffic(set(), set())
        self.declared_rules: set[int] = set()
        self.declared_slots: defaultdict[Actor, set[int]] = defaultdict(set)
        self._variables: defaultdict[Actor, list[PrintedVariable]] = defaultdict(list)
        for coverage in self._coverages:
            self.declared.sends.update(coverage.traffic.sends)
            self.declared.deliveries.update(coverage.traffic.deliveries)
            self.declared_rules.update(coverage.rules)
            for variable in coverage.variables:
                self.declared_slots[variable.process].add(variable.slot)
                self._variables[variable.process].append(variable)
        if self._has_bare_holds:
            self.declared_rules.update(at for at, rule in enumerate(self._system.rules) if rule.kind == "action")

        self.recorded = _recorded_traffic(steps, all_kinds=matcher.kinds)
        self.skipped_handlers: set[int] = set()

    # --- Would one step leave an event? ---

    def is_declared(self, sent: SentMessage) -> bool:
        """Return whether a message would leave an event. Programs bypass the network for one to the sender itself."""
        kind = sent.message[0]
        at_sender = (sent.sender[0], kind) in self.declared.sends
        at_receiver = (sent.receiver[0], kind) in self.declared.deliveries
        return sent.sender != sent.receiver and (at_sender or at_receiver)

    def leaves_event(self, actor: Actor, before: State, step: Transition) -> bool:
        """Return whether the process of a transition would print one of its sends, or a value that it assigns."""
        if actor is None or (after := step.successor) is None:
            return False
        sends = (note for note in step.notes if note.note.kind == "sent" and ends_of(note)[1] != actor)
        if any((actor[0], note.message[0]) in self.declared.sends for note in sends):
            return True
        variables = self._variables[actor]
        return any(one.is_printed_on_change and self._gets_printable_value(one, before, after) for one in variables)

    def shows_change(self, actor: Actor, before: State, after: State) -> bool:
        """Return whether a line, at once or later, could show a new value of a variable of a process."""
        return any(self._gets_printable_value(one, before, after) for one in self._variables[actor])

    def _gets_printable_value(self, variable: PrintedVariable, before: State, after: State) -> bool:
        """Return whether a variable changes to a value of its field: any for `role={r}`, and one for `role=leader`."""
        slot = variable.slot
        if before[slot] == after[slot]:
            return False
        if variable.field.holes:
            return True
        domain = self._matcher.layout.slots[slot][0].domain
        value = as_json(after[slot], domain, self._system.singletons)
        return variable.field.parts[0].lower() == str(value).lower()

    # --- Which rules may fire unseen? ---

    def unrecorded_rules(self) -> frozenset[int]:
        """Return the deliveries, timeouts, quorum steps and fair actions that no declaration can record."""
        if not self._coverages:
            return frozenset()
        rules = enumerate(self._system.rules)
        unseen = frozenset(at for at, rule in rules if at not in self.declared_rules and self._happens_unseen(rule))
        return unseen | self.skipped_handlers

    def _happens_unseen(self, rule: Rule) -> bool:
        if rule.kind == "arrival":
            return _handled_by(rule) not in self.declared.deliveries
        if rule.kind == "quorum":
            # The lines record the votes, and not the step that counts them. But if the line of a vote is declared and
            # never printed, there is nothing to count.
            votes = _handled_by(rule)
            return votes not in self.declared.deliveries or votes in self.recorded.deliveries
        return rule.kind == "timeout" or (rule.kind == "action" and bool(rule.fairness))

    def undeclared_actions(self) -> frozenset[int]:
        """Return the actions without fairness of which neither the name nor a message is declared or ignored."""
        if not self._coverages:
            return frozenset()
        known_rules = self._reader.ignored_rules().union(*(coverage.rules for coverage in self._coverages))
        known_kinds = self._reader.ignored_messages().union(kind for _, kind in self.declared.deliveries)
        undeclared = set()
        for at, (rule, sent) in enumerate(zip(self._system.rules, kinds_sent(self._system), strict=True)):
            if rule.kind != "action" or rule.fairness or rule.is_fault or at in known_rules:
                continue
            has_known_message = any(one in known_kinds or (rule.process, one) in self.declared.sends for one in sent)
            may_be_hold = self._has_bare_holds and not sent  # `hold=true` records taking a lock, but not asking for it.
            if not has_known_message and not may_be_hold:
                undeclared.add(at)
        return frozenset(undeclared)

    def without_deliveries(self) -> frozenset[str]:
        """Return the process sets that have message handlers, none of which a declaration can record."""
        handled = {_handled_by(rule) for rule in self._system.rules if rule.kind == "arrival"}
        logging = {process for process, _ in handled & self.declared.deliveries}
        return frozenset(process for process, _ in handled if process and process not in logging)

    # --- Exceptions: declared deliveries that need no event ---

    def skip_deliveries(self) -> None:
        """Allow for a validation by sends and actions alone, which reads no delivery."""
        self.declared.deliveries.clear()

    def skip_deliveries_at(self, unlogged: Collection[str]) -> None:
        """Let the process sets that have no event at all receive unseen. The messages to them stay declared.

        `kind=recv message={m}` covers the server too, although the user may have only the logs of the clients. But a
        declaration that only the silent processes can match was written for them, and its line is still required: a
        worker that hangs never prints `takes a job`. That does not hold if their log is provably missing.
        """
        rules = enumerate(self._system.rules)
        handlers = {at: _handled_by(rule) for at, rule in rules if rule.kind in ("arrival", "quorum")}
        declared = self.declared.deliveries.intersection(handlers.values())
        at_unlogged = {(process, kind) for process, kind in declared if process in unlogged}
        missing_logs = self._with_missing_logs()
        skipped = set(at_unlogged)
        for coverage in self._coverages:
            covered = coverage.traffic.deliveries & declared
            if covered <= at_unlogged:  # The declaration was written for them.
                skipped -= {(process, kind) for process, kind in covered if process not in missing_logs}
        self.skipped_handlers = {at for at, handled in handlers.items() if handled in skipped}

    def _with_missing_logs(self) -> set[str | None]:
        """Return the process sets that would have printed the send of a message that others receive, but did not."""
        unsent = {kind for _, kind in self.recorded.deliveries} - {kind for _, kind in self.recorded.sends}
        rules = zip(self._system.rules, kinds_sent(self._system), strict=True)
        sends = {(rule.process, kind) for rule, kinds in rules for kind in kinds & unsent}
        return {process for process, _ in sends & self.declared.sends}


def _handled_by(rule: Rule) -> KindAt:
    """Return the process set of a handler or a quorum step, and the kind of message that it takes."""
    return rule.process, rule.about


def _recorded_traffic(steps: Iterable[RecordedStep], all_kinds: Collection[str]) -> Traffic:
    """Return the sends and deliveries that have an event. One that names no kind of message may be of any."""
    recorded = Traffic(set(), set())
    for step in {step.index: step for step in steps}.values():
        for event in (step.first, *step.sends):
            if event.message and step.actor:
                direction = recorded.sends if event.event.kind == "send" else recorded.deliveries
                direction.update((step.actor[0], kind) for kind in event.message.kinds or all_kinds)
    return recorded


def is_bare_hold(template: Template) -> bool:
    """Return whether a declaration takes or releases a lock with `hold`, but names no action or message."""
    keys = {field.key for field in template.fields}
    return "hold" in keys and keys.isdisjoint(("action", "kind"))


def _has_bare_holds(declarations: Iterable[Template]) -> bool:
    """Return whether `hold=true` and `hold=false` are all that some lines say. They may record any actions."""
    holds = [field for one in filter(is_bare_hold, declarations) for field in one.fields if field.key == "hold"]
    return any(one.holes for one in holds) or len({one.parts for one in holds}) > 1
