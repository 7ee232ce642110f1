"""Completes the result of a plain trace, and combines it with that of dscheck's own fields if the log has both.

The ordinary readers know much that a recognized mapping omits, such as histories. So their findings stay, and the
recognized ones only add to them. What they accept stays accepted, unless the recognized events prove a violation,
or show one if an unread key identifies the messages that they could not compare. If those events are not accepted
either, the acceptance is in doubt.
"""

from dataclasses import replace

from dscheck.traces.account import Cause
from dscheck.traces.checks.evidence import INPUT
from dscheck.traces.doubt_names import DoubtName
from dscheck.traces.doubts import named_doubt, with_doubts
from dscheck.traces.events.event import ENTRY
from dscheck.traces.events.stated_meanings import STATED_CHECKS
from dscheck.traces.finding import Omission, TraceFinding, TraceOutcome, accepted
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.logs.meaning.detection.log_fields import EVENT_FIELDS, TEXT_KEYS
from dscheck.traces.logs.meaning.mapping.mapping_notes import is_about_a_rule
from dscheck.traces.logs.plain.recognition import Recognition
from dscheck.traces.logs.plain.times import never_falls
from dscheck.traces.logs.plain.topic import CLOCKS, LEADERS, LOCKS, Topic
from dscheck.traces.logs.plain.unread_values import UNREAD_KEYS, naming
from dscheck.traces.logs.readers.csv_table import fields_of
from dscheck.traces.logs.syntax.fields import KINDS
from dscheck.traces.verdict import TraceReport, TraceResult
from dscheck.verification.binding.plain.unread_keys import varying_keys

# The other fields of events give no verdict by themselves.
_DECISIVE = EVENT_FIELDS - {"term", "lock", "action", "seq", "kind"} | {ENTRY}


def has_native_fields(recognition: Recognition) -> bool:
    """Return whether the ordinary readers may reach a verdict."""
    survey = recognition.survey
    names = fields_of(survey.keys) if recognition.container == "csv" else survey.keys
    for name, key in zip(names, survey.keys, strict=True):
        parts = name.lower().split(".")  # `extra.hold`, or `vc.n1`
        column = survey.columns[key]
        if name == "f" and any(topic.events and topic.events.column is column for topic in recognition.topics):
            continue  # A column `operation` with values such as `lock_acquired` is not that of a history.
        if any(column in topic.sources.get(ENTRY, ()) for topic in recognition.topics):
            continue
        has_kinds = "kind" in parts and any(kind.lower() in KINDS[1:] for kind in column.names_at(column.values))
        if has_kinds or not _DECISIVE.isdisjoint(parts):
            return True
    return any(topic.has_native_events for topic in recognition.topics if topic.check == LEADERS)


def combined(ordinary: TraceReport, plain: TraceReport, recognition: Recognition) -> TraceReport:
    """Return the report of both readings."""
    if ordinary.interrupted or plain.interrupted:
        return replace(ordinary, interrupted=True)
    if plain.errors or len(ordinary.traces) != len(plain.traces):
        is_stated = any(map(recognition.topic, STATED_CHECKS)) and ordinary.outcome is not TraceOutcome.REJECTED
        return ordinary if ordinary.traces and not (ordinary.errors or is_stated) else plain
    if ordinary.errors:  # It may have read only some of the files, for lack of a node.
        rejected = {one.check for result in ordinary.traces for one in result.findings if _is_rejection(one)}
        return plain if all(map(recognition.topic, rejected)) else ordinary
    results = (_of_both(one, other, recognition) for one, other in zip(ordinary.traces, plain.traces, strict=True))
    return replace(ordinary, traces=tuple(results))


def _is_rejection(finding: TraceFinding) -> bool:
    return finding.outcome is TraceOutcome.REJECTED


def _of_both(ordinary: TraceResult, plain: TraceResult, recognition: Recognition) -> TraceResult:
    recognized = {finding.check: finding for finding in plain.findings}
    stated = [
        finding for finding in plain.findings if recognition.topic(finding.check) and finding.check in STATED_CHECKS
    ]
    findings: list[TraceFinding] = []
    notes = []
    for finding in ordinary.findings:
        if any(finding.check == one.check for one in stated):
            continue
        topic = recognition.topic(finding.check)
        other = recognized.get(finding.check)
        if finding.check == INPUT and _is_about_a_recognized_event(finding, recognition):
            findings += filter(None, [other])
        elif finding.outcome is TraceOutcome.ACCEPTED and other and other.kind == FindingKind.UNREAD_ID:
            findings.append(other)
        elif topic is None or topic.is_native or other is None or other.outcome is TraceOutcome.NOT_ASKED:
            findings.append(finding)
        elif ordinary.outcome is TraceOutcome.ACCEPTED and not _is_proof(other, topic):
            problem = other.reason.partition("\n")[0]
            findings.append(with_doubts(finding, _doubt_of_named_events(other)))
            notes += [] if finding.outcome is TraceOutcome.ACCEPTED else [f"{finding.check} is not checked. {problem}"]
        else:
            findings.append(other if _prevails(other, finding, topic) else finding)
    findings += stated  # Only recognition applies the words that ask for these.
    asked = (finding for finding in findings if finding.outcome is not TraceOutcome.NOT_ASKED)
    if not notes and all(finding in plain.findings for finding in asked):
        return plain
    result = replace(ordinary, findings=tuple(findings), notes=(*ordinary.notes, *notes))
    if any(finding in plain.answered for finding in findings):
        result = replace(result, reading="; ".join(filter(None, (ordinary.reading, plain.reading))))
    if result.outcome is TraceOutcome.UNKNOWN and plain.command:
        result = replace(result, advice="", suggestion=plain.suggestion, command=plain.command)
    return result


def _doubt_of_named_events(recognized: TraceFinding) -> Omission:
    """Build the doubt that a finding by the recognized mapping casts, if it is unknown or an uncertain rejection."""
    problem = recognized.reason.partition("\n")[0].removesuffix(recognized.remedy).rstrip(". ")
    seen = f"If the events mean what their names say: {problem}."
    remedy = recognized.remedy or "If the nodes share that lock, log its name."
    cause = recognized.cause or Cause.AMBIGUOUS
    return named_doubt(DoubtName.NAMED_EVENTS, recognized.kind, cause, seen, remedy, recognized.place)


def _is_proof(recognized: TraceFinding, topic: Topic) -> bool:
    """Return whether a recognized finding is certain. A message `lock acquired` may be about a mutex of each node."""
    is_text = (
        topic.events is not None and topic.events.column.source in TEXT_KEYS and topic.events.column.key != "event"
    )
    may_be_local = topic.check == LOCKS and is_text and not (topic.sources["lock"] or topic.is_of_critical_section)
    if recognized.outcome is TraceOutcome.REJECTED:
        return not may_be_local
    return recognized.outcome is TraceOutcome.ACCEPTED


def _prevails(recognized: TraceFinding, ordinary: TraceFinding, topic: Topic) -> bool:
    """Return whether the finding by the recognized mapping replaces that of the ordinary readers."""
    if recognized.outcome is TraceOutcome.REJECTED or ordinary.outcome in (
        TraceOutcome.NOT_ASKED,
        TraceOutcome.ACCEPTED,
    ):
        return True
    # The mapping reads no versions, and not every time to which a hybrid clock must stay close.
    is_of_unread_fields = "versions" in ordinary.counts or ordinary.kind == FindingKind.TOO_FAR_FROM_PHYSICAL_TIME
    if topic.sources.get("hlc") and _is_rejection(ordinary) and is_of_unread_fields:
        return False
    if topic.check == CLOCKS:  # Without its messages, the ordinary readers have demanded a tick on every line.
        return topic.events is not None and not topic.has_native_events
    return not (topic.check == LEADERS and topic.has_native_events)


def _is_about_a_recognized_event(doubt: TraceFinding, recognition: Recognition) -> bool:
    """Return whether the ordinary readers doubt a line that looks like an event, and that is now read as one."""
    records = recognition.survey.records
    topics = (one for one in recognition.topics if not one.is_native and (one.events or not one.has_native_events))
    rows = (row for topic in topics for row in topic.rows)
    return any(records[row].place == doubt.place for row in rows)


def without_tie_in_time(finding: TraceFinding, recognition: Recognition) -> TraceFinding:
    """Accept a simulated time, which never falls in the file, although it has stood still at a receive."""
    topic = recognition.topic(finding.check)
    if topic and finding.kind == FindingKind.DUPLICATE and any(map(never_falls, topic.sources.get("guessed lc", ()))):
        return accepted(CLOCKS, "each receive is later than its send", counts=finding.counts)
    return finding


def as_recognized(result: TraceResult, recognition: Recognition) -> TraceResult:
    """Say what was read, in place of the notes on the rules of a mapping that the user has not written."""

    def kept(notes: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(note for note in notes if not is_about_a_rule(note))

    result = replace(result, notes=kept(result.notes), assumed=kept(result.assumed), advice="")
    keys = varying_keys(recognition, {witness.place for finding in result.findings for witness in finding.core})
    reading = "; ".join((recognition.reading, *naming(UNREAD_KEYS, keys)))
    return _without_idle_clocks(replace(result, reading=reading, is_recognized=True))


def _without_idle_clocks(result: TraceResult) -> TraceResult:
    """Skip causality with a note if nothing could be compared, unless it was asked for or is the only check."""
    idle = next((finding for finding in result.findings if finding.kind == FindingKind.NO_MESSAGE_COMPARED), None)
    if idle is None or idle.check in result.asked or len(result.answered) == 1:
        return result
    skipped = TraceFinding(idle.check, TraceOutcome.NOT_ASKED, "no receive could be compared with a send")
    findings = tuple(skipped if finding is idle else finding for finding in result.findings)
    return replace(result, findings=findings, notes=(*result.notes, f"Causality is not checked. {idle.reason}"))
