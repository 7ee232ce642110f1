"""Connects a rule file that has an `as` to the runner: one reading serves its rules, the built-in checks and a spec."""

from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import islice

from dscheck.base.limits import LimitReached
from dscheck.host.interpreter import gc_paused
from dscheck.language.rules.templates import Template
from dscheck.traces.account import EVERY_SUBJECT, Assumption, AssumptionKind, Cause, Doubt
from dscheck.traces.causality.counted_messages import BY_COUNTING, with_counted_messages
from dscheck.traces.causality.late_sends import with_timely_sends
from dscheck.traces.checks import mutual_exclusion, replicated_log, single_leader
from dscheck.traces.checks.definition import words_of
from dscheck.traces.checks.evidence import INPUT, require_evidence
from dscheck.traces.checks.replica_faults import examines_end, faults_of, idle_replicas, logged_index
from dscheck.traces.events.arrays import np
from dscheck.traces.events.durations import NANOSECONDS
from dscheck.traces.events.event import ENTRY, INDEX, Event, Place, Trace, TraceHeader
from dscheck.traces.events.packed_events import packed
from dscheck.traces.events.stated_meanings import APPLY, DECIDE
from dscheck.traces.finding import (
    TraceFinding,
    TraceOutcome,
    assuming,
    unknown,
)
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.guesses import GuessTopic, settle_doubt
from dscheck.traces.lifetimes.crashes import with_crash_effects
from dscheck.traces.lifetimes.exclusion_review import ExclusionRun, reviewed_exclusion
from dscheck.traces.lifetimes.origins import ORIGIN
from dscheck.traces.lifetimes.presumed_crashes import unless_node_still_prints
from dscheck.traces.lifetimes.silences import with_crashes
from dscheck.traces.logs.meaning.mapping.mapping_parser import shared_mapping_of
from dscheck.traces.logs.syntax.files.input_files import group_rotations
from dscheck.traces.logs.syntax.service_logs.run_logs import RUNNER
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceResult
from dscheck.verification.binding.declared.views import DeclaredRun
from dscheck.verification.binding.declared.word_declarations import needed_options
from dscheck.verification.binding.rule_runs import RuleRun, template_uses, unmatched_notes
from dscheck.verification.deciding import declared_slips
from dscheck.verification.deciding.cases import Case, Check
from dscheck.verification.deciding.declared_reviews import (
    unless_one_file_node,
    unless_spec_lacks_recoveries,
    unless_steps_are_declared,
)
from dscheck.verification.inputs.limits import VerificationLimits
from dscheck.verification.joining.preparation import with_clock_options

_OF_EXCLUSION = {mutual_exclusion.CHECK: mutual_exclusion.check, single_leader.CHECK: single_leader.check}
# For a declared key, what else a check needs.
_COMPANIONS = {
    INDEX: "`index` needs `entry`, or `action=@apply`.",
    "kind": "A message needs an id in `msg`, or its name in `message` and a spec (--spec).",
    "message": "`message` needs `kind=send` or `kind=recv`, and a spec (--spec).",
    "action": "`action` needs a spec (--spec).",
    "vars": "`vars` needs a spec (--spec).",
}
_FIELDS_OF_CHECKS = (
    f"The built-in checks read `lock` with `hold`, `role` with `term`, `{ENTRY}`, `kind` with `msg`, `lc` or `vc`."
)


def declared_run(translated: Trace, options: VerifyOptions) -> DeclaredRun:
    """Return the views of a run whose events have the fields that `as` declares."""
    return DeclaredRun(translated, shared_mapping_of(options.reading).header(TraceHeader()).nodes, options.processes)


class DeclaredCase:
    """What the rule file and the unmatched lines show about a finding of a built-in check or a spec.

    It is the `NodeLines` of the run, and has a method for each row of `reviews.OF_DECLARED_EVENTS`.

    Attributes:
        trace: the events for the checks.
        output: the lines of each node.
    """

    def __init__(
        self, run: DeclaredRun, file: str, rules: RuleRun, options: VerifyOptions, limits: VerificationLimits
    ) -> None:
        self.trace = run.for_checks()
        self.output = rules.output_of(run.translated, file)
        self._run = run
        self._rules = rules.rules
        self._reader = rules.reader
        self._options = options
        self._limits = limits

    def with_killed_holders(self, finding: TraceFinding, case: Case) -> TraceFinding:
        """Allow for killed and paused nodes."""
        finding = self._with_own_first_lines(finding, case)
        run = self._run
        check = self._check_of(finding)

        def check_instead(translated: Trace, dropped: Collection[Event], crashes: Sequence[Event]) -> TraceFinding:
            changed = run if translated is run.translated else declared_run(translated, self._options)
            if dropped:
                changed = changed.without(dropped)
            checked = self._with_bounds(with_crashes(changed.for_checks(), crashes))
            found = check(with_crash_effects(checked))
            return self._accepted_by_counting(found, checked) or found

        with gc_paused():
            trace = self.trace
            if finding.outcome is TraceOutcome.ACCEPTED:
                trace = with_clock_options(trace, self._options)
            return reviewed_exclusion(finding, ExclusionRun(run.translated, trace, self.output, check, check_instead))

    def _with_own_first_lines(self, finding: TraceFinding, case: Case) -> TraceFinding:
        """Count the hold before a lone release from a line of its node, and not from the start of a shared file."""
        if all(doubt.kind != FindingKind.RELEASED_BUT_NOT_HELD for doubt in finding.doubts):
            return finding
        size = NANOSECONDS[self.trace.header.unit]
        logs = dict(case.trace.node_logs)
        for node, log in logs.items():
            first = next(iter(self.output.lines_of(node)), None)
            if first and first.time is not None:
                logs[node] = replace(log, first_line=first.place, start=first.time * size)
        repeated = case.repeat(replace(case.trace, node_logs=logs))
        return repeated if repeated.outcome is TraceOutcome.ACCEPTED else finding

    def _accepted_by_counting(self, finding: TraceFinding, trace: Trace) -> TraceFinding | None:
        """If a check lacks the order of events but accepts with counted messages, return that, with its evidence."""
        if finding.cause is not Cause.ORDER or (counted := with_counted_messages(trace)) is None:
            return None
        ordered = self._check_of(finding)(with_crash_effects(counted))
        if ordered.outcome is not TraceOutcome.ACCEPTED:
            return None
        reviewed = require_evidence(trace, (assuming(ordered, BY_COUNTING),), ())
        return next(one for one in reviewed if one.check == finding.check)

    def _with_bounds(self, trace: Trace) -> Trace:
        """Prepare events for a repeated check, which must see --skew and --lease as the first one did."""
        return with_timely_sends(with_clock_options(trace, self._options))

    def _check_of(self, finding: TraceFinding) -> Check:
        """Return the bare check. `Case.repeat` would also decide each rejection twice, only to pick its culprit."""
        return partial(_OF_EXCLUSION[finding.check], words=words_of(self.trace, self._options))

    def unless_one_node(self, finding: TraceFinding) -> TraceFinding:
        """Doubt a finding that compares nodes, if the whole file has become one node."""
        # Logs without events have deadlines too.
        has_silent_nodes = finding.kind == FindingKind.DURATIONS and len(self.trace.files) > 1
        if has_silent_nodes:
            return finding
        return unless_one_file_node(finding, self._run.writers, self._reader.file_nodes)

    def unless_spec_lacks_recoveries(self, rejection: TraceFinding) -> TraceFinding:
        """Doubt the refusal of a restart."""
        return unless_spec_lacks_recoveries(rejection, words_of(self.trace, self._options))

    def with_unread_send(self, rejection: TraceFinding) -> TraceFinding:
        """Cite an unread line that may log a missing send, unless the time for reading the logs again is spent."""
        if rejection.kind == FindingKind.MISSING_SEND:
            with suppress(LimitReached), self._limits.enforced():
                unread = self.output.unread_lines(rejection.events[0].node)
                return declared_slips.with_unread_send(rejection, self._rules.templates, unread)
        return rejection

    def with_overlapping_declarations(self, rejection: TraceFinding) -> TraceFinding:
        """Name the declarations that match the offending line, if there are several."""
        return declared_slips.with_overlapping_declarations(rejection, self._run.translated, self._rules.path)

    def with_hint(self, finding: TraceFinding) -> TraceFinding:
        """Add to a failure the change of a declaration that may resolve it."""
        return declared_slips.with_hint(finding, self.trace)

    def with_silent_replicas(self, acceptance: TraceFinding) -> TraceFinding:
        """Look for idle replicas again, among the nodes that have lines but no event for the checks."""
        trace = self.trace
        if not examines_end(trace, self._options):
            return acceptance
        row = APPLY if acceptance.check == APPLY.check else DECIDE
        events = packed(trace.events)
        faults = faults_of(trace, self._options)
        is_entry = events.with_other_fields([ENTRY]) | events.map_rows(lambda one: one.action == row.action, bool)
        replicas = set(events.column_at("node", np.flatnonzero(is_entry)))
        replicas.update(node for node, own in faults.items() if any(logged_index(one) is not None for one in own))
        with_all_nodes = replace(trace, header=replace(trace.header, nodes=self._run.translated.header.nodes))
        verb = "applied" if row is APPLY else "decided"
        with self._limits.enforced():
            idle = idle_replicas(with_all_nodes, replicas, faults, verb, self.output.names())
        return settle_doubt(acceptance, GuessTopic.NODE, FindingKind.REPLICA_BEHIND, idle) if idle else acceptance

    def unless_steps_are_declared(self, acceptance: TraceFinding) -> TraceFinding:
        """Doubt an acceptance that needs steps which are declared, but were not printed."""
        words = words_of(self.trace, self._options)
        return unless_steps_are_declared(acceptance, self._rules.templates, self._reader.unmatched, words)

    def unless_node_still_prints(self, acceptance: TraceFinding) -> TraceFinding:
        """Doubt an acceptance that presumes the crash of a live node."""
        with self._limits.enforced():
            return unless_node_still_prints(acceptance, self.trace, self.output)


class Declarations:
    """How well the declarations fit a run, which concerns the findings of its checks and of its rules alike.

    Args:
        checked: the events for the checks. They are not kept.
    """

    def __init__(self, run: DeclaredRun, checked: Trace, file: str, rules: RuleRun, options: VerifyOptions) -> None:
        remarks = [*_remarks(run, file, rules, options), *_order_between_files(checked)]
        self._doubts = [remark for remark in remarks if isinstance(remark, Doubt)]
        self._notes = [remark for remark in remarks if not isinstance(remark, Doubt)]
        self._run = run
        self._rules = rules.rules

    def combined(self, by_checks: TraceResult, by_rules: TraceResult | None) -> TraceResult:
        """Return one result for the run, which counts the events as they were declared."""
        findings = by_checks.findings
        notes = (*self._notes, *by_checks.notes)
        if by_rules is not None:
            findings = (*by_rules.findings, *findings)
            notes = (*notes, *by_rules.notes)
        return replace(
            by_checks,
            events=len(self._run.translated.events),
            nodes=len({*self._run.translated.header.nodes} - {RUNNER}),
            findings=findings,
            notes=notes,
            reading=self._reading(by_checks.reading),
            templates=template_uses(self._rules, self._run.counts),
            advice="",
        )

    def _reading(self, of_reader: str) -> str:
        """Return the count of each event, and where the reader has found the nodes and times that are used."""
        names = dict.fromkeys(template.event for template in self._rules.templates)
        counts = ", ".join(f"{self._run.counts[name]:,} `{name}`" for name in names)
        sources = of_reader.split("; ")
        if self._run.names_all_nodes():
            sources = [source for source in sources if not source.startswith("node ")]
        return "; ".join(filter(None, (counts, *sources)))

    def unless_no_check_applies(self, result: TraceResult) -> TraceResult:
        """Say which fields are missing, if nothing else explains why the run has no finding."""
        if result.answered or self._doubts:
            return result
        keys = {field.key.partition(".")[0] for template in self._rules.templates for field in template.fields}
        return replace(result, findings=(*result.findings, _no_check_applies(keys)))

    def unless_vectors_are_guessed(self, result: TraceResult) -> TraceResult:
        """Make the rejections unknown that rest on a guess at the owners of vector entries."""
        if result.outcome is not TraceOutcome.REJECTED or (guess := self._run.guess_at_vectors()) is None:
            return result
        findings = list(result.findings)
        for at, finding in enumerate(findings):
            if finding.outcome is TraceOutcome.REJECTED and finding.check != replicated_log.CHECK:
                findings[at] = settle_doubt(finding, GuessTopic.CLOCK, FindingKind.ASSUMPTION, guess)
        return replace(result, findings=tuple(findings))

    def unless_misread(self, result: TraceResult) -> TraceResult:
        """Make every finding unknown if there are doubts about the declarations."""
        if not self._doubts:
            return result
        first = self._doubts[0]  # An event that was not read can also cause a rejection.
        short = Doubt(first.cause, "The events were not read as declared.", "Resolve that first.", first.place)
        reviewed = (
            one if one.check == INPUT else settle_doubt(one, GuessTopic.EVENT, FindingKind.UNDECIDED, short)
            for one in result.findings
        )
        return replace(result, findings=(unknown(INPUT, FindingKind.DECLARATIONS, *self._doubts), *reviewed))


def _remarks(
    run: DeclaredRun, file: str, rule_run: RuleRun, options: VerifyOptions
) -> Iterator[Doubt | Assumption | str]:
    """Yield the doubts about the declarations, and notes on the wordings that match nothing."""
    rules = rule_run.rules
    reader = rule_run.reader
    trace = run.translated
    files = trace.files or (file,)
    inventory = rule_run.checker(trace, file).inventory
    needed = needed_options(rule_run.given.words)
    unmatched: list[Template] = []
    for name in dict.fromkeys(template.event for template in rules.templates):
        wordings = [template for template in rules.templates if template.event == name]
        declaration = None if wordings[0].option else Place(rules.path, wordings[0].line)
        near_miss = reader.doubts.get(name)
        if near_miss is not None and any(template.fields for template in wordings):
            problem = f"{near_miss.problem}\n`{name}` is declared at {wordings[0].origin(rules.path)}."
            yield Doubt(near_miss.cause, problem, near_miss.remedy, near_miss.place)
        elif not run.counts[name] and not inventory.may_lack(name):
            remedy = f"Correct it (see `dscheck events`), or write `optional event {name}` if it need not occur."
            if wordings[0].option:
                remedy = f"Correct {wordings[0].option} (see `dscheck events`)."
            elif options.finished:
                remedy += " The run may also be stuck before that line; with `optional`, --finished checks that."
            yield Doubt(Cause.SETUP, f"No line matches `{name}`. {inventory.suggestion(name)}", remedy, declaration)
        elif word := next((one for one in wordings if one in reader.unmatched and one.option in needed), None):
            yield Doubt(Cause.SETUP, f"No line matches {word.option}.", "Correct it, or omit it if no line should.")
        else:
            unmatched += (one for one in wordings if one in reader.unmatched)
    yield from unmatched_notes(inventory, unmatched)
    assert rule_run.translator is not None
    for template in rules.templates:
        unreadable = (rule_run.translator.doubts.get((name, template.line)) for name in files)
        yield from islice(filter(None, unreadable), 1)
    if event := run.unnamed_among_named(reader.file_nodes):
        template = event.other[ORIGIN].match.template
        problem = f"`{template.event}` names no node at {event.place}, although that file has several."
        remedy = "In its template, capture `{node}`; or add `node=NAME` to its fields."
        yield Doubt(Cause.SETUP, problem, remedy, Place(rules.path, template.line))
    if run.vector_doubt:
        yield run.vector_doubt


def _no_check_applies(keys: Collection[str]) -> TraceFinding:
    """Return the finding for declarations with these keys that give no check anything to examine."""
    missing = [text for key, text in _COMPANIONS.items() if key in keys]
    doubt = Doubt(Cause.VACUOUS, "No check applies to the declared fields.", "\n".join((*missing, _FIELDS_OF_CHECKS)))
    return unknown(INPUT, FindingKind.MISSING_FIELD, doubt)


def _order_between_files(trace: Trace) -> Iterator[Doubt | Assumption]:
    """Yield a doubt if a node writes to several logs without timestamps, and an assumption if its timestamps tie."""
    logs = group_rotations(trace.files)
    if len(logs) < 2 or trace.edges.numbered or not trace.events:
        return
    events = packed(trace.events)
    log_of_file = {trace.files[at]: number for number, log in enumerate(logs) for at in log}
    log = np.array([log_of_file.get(place.file, -1) for place in events.places_at(np.arange(len(events)))])
    node = events.nodes()[1]
    order = np.lexsort((events.numbers("seq"), node))
    tie = None
    node_switches_log = (np.diff(node[order]) == 0) & (np.diff(log[order]) != 0)
    for rank in np.flatnonzero(node_switches_log).tolist():
        before, after = events.events_at(order[rank : rank + 2].tolist())
        if before.time is None or after.time is None:
            problem = f"{after.node} has events at {before.place} and {after.place}, and no timestamps order them."
            yield Doubt(Cause.ORDER, problem, "Log the time, or write each node's lines to one file.", after.place)
            return
        if before.time == after.time and tie is None:
            tie = f"At {after.node}, {before.place} is assumed to precede {after.place}, which has the same timestamp."
    if tie:
        yield Assumption(AssumptionKind.ORDER, tie, EVERY_SUBJECT)
