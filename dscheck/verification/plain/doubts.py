"""Weighs the verdict on a plain trace against what its recognition has guessed, or has left unread.

    worker=w1 event=lock_acquired job=7
    worker=w2 event=lock_acquired job=8

With one lock, these overlap. But `job` may name the lock. So a rejection stands only if no such other reading removes
it. Each function of `_OF_REJECTIONS` and `_OF_ACCEPTANCES` looks for one reason to doubt, and returns it with the
option by which the user can settle it. It may instead return a finer reading, under which the violation remains.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import NamedTuple

from dscheck.base.wording import listed
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.errors import shortened
from dscheck.traces.finding import Omission, TraceFinding, TraceOutcome, accepted, unconfirmed, unknown, warned
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.logs.meaning.vocabulary import (
    SUCCESSES,
    Form,
    Meaning,
    plain_name,
    rank_of_key,
    unit_of_key,
)
from dscheck.traces.logs.plain.locks import has_failed
from dscheck.traces.logs.plain.recognition import Recognition
from dscheck.traces.logs.plain.survey import Column
from dscheck.traces.logs.plain.times import never_falls
from dscheck.traces.logs.plain.topic import CLOCKS, LEADERS, LOCKS, Topic
from dscheck.verification.plain import unread_ids, unread_keys, unread_names
from dscheck.verification.plain.objections import Objection
from dscheck.verification.plain.overlaps import Overlap, overlap_of
from dscheck.verification.plain.readings import Reading
from dscheck.verification.plain.suggestions import Suggestion

_BEGINS = {LOCKS: Meaning.ACQUIRE, LEADERS: Meaning.LEADER}
_ENDS = {LOCKS: Meaning.RELEASE, LEADERS: Meaning.FOLLOWER}
_NOUNS = {LOCKS: "hold", LEADERS: "leadership"}


class Weighed(NamedTuple):
    """A finding, and what to suggest if it is unknown."""

    finding: TraceFinding
    suggestion: Suggestion | None = None


def weighed(finding: TraceFinding, reading: Reading) -> Weighed:
    """Revise a finding on a topic by the doubts of its recognition."""
    topic = reading.recognition.topic(finding.check)
    if topic is None:
        return Weighed(finding)
    if _is_only_a_tie_in_time(finding, topic):
        return weighed(accepted(CLOCKS, "each receive is later than its send", counts=finding.counts), reading)
    is_unknown = finding.outcome is TraceOutcome.UNKNOWN
    if is_unknown and isinstance(objection := unread_ids.unread_id(finding, topic, reading), Objection):
        return Weighed(finding, objection.suggestion)
    tests = {TraceOutcome.REJECTED: _OF_REJECTIONS, TraceOutcome.ACCEPTED: _OF_ACCEPTANCES}.get(finding.outcome, ())
    for test in tests:
        found = test(finding, topic, reading)
        if isinstance(found, Reading):
            return weighed(found.finding(finding.check) or finding, found)
        if found is not None:
            doubt = Doubt(Cause.AMBIGUOUS, found.problem, found.otherwise)
            if finding.outcome is TraceOutcome.ACCEPTED:
                return Weighed(unknown(finding.check, found.kind, doubt), found.suggestion)
            return Weighed(replace(unconfirmed(finding, found.kind, doubt), excerpt=()), found.suggestion)
    return Weighed(warned(finding, *_unread_beginnings(topic, reading.recognition)))


def _is_only_a_tie_in_time(finding: TraceFinding, topic: Topic) -> bool:
    """Return whether a simulated time, which never falls in the file, has only stood still at a receive."""
    return finding.kind == FindingKind.DUPLICATE and any(map(never_falls, topic.sources.get("guessed lc", ())))


# --- Statuses that were not read ---


def _semaphore(_: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    counts = [column for column in reading.recognition.survey.candidates("permits") if column.names_at(topic.rows)]
    if topic.check != LOCKS or not counts or counts[0].names_at(topic.rows) <= {"0", "1", "True", "False"}:
        return None
    suggestion = Suggestion("only one node may hold it", fields={"permits": "null"})
    return Objection(f"The key `{counts[0].source}` suggests a semaphore, which admits several holders.", suggestion)


def _unclear_outcome(_: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if an acquire has a status that is neither a known success nor a known failure."""
    if topic.check != LOCKS or topic.events is None:
        return None
    for column in reading.recognition.survey.candidates("success"):
        is_other_field = column is topic.events.column or column in topic.sources["mode"]
        values = set() if is_other_field or column.key in ("error", "err") else column.names_at(topic.beginnings)
        unclear = sorted(value for value in values if plain_name(value) not in SUCCESSES)
        if unclear and len(values) > 1:
            suggestion = Suggestion(f"`{unclear[0]}` is a failed attempt", words={unclear[0]: Meaning.IGNORE})
            problem = f"An acquire with the `{column.source}` {listed(map(shortened, unclear), 3)} may have failed."
            return Objection(problem, suggestion, "If all have succeeded, pass --field success=null.")
    return None


# --- Events that were not read ---


def _unread_ending(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if an unread event may have ended the first hold or leadership before the second began."""
    check = topic.check
    if check == CLOCKS or finding.kind == FindingKind.TWO_LEADERS_OF_A_TERM:
        return None
    ends_are_read = len(topic.beginnings) < len(topic.rows)
    names = reading.recognition.unread_names
    if ends_are_read and not any(unread_names.may_end(name, check, is_by_holder=True) for name in names):
        return None
    if (overlap := overlap_of(finding, reading.of_all_records)) is None:
        return None
    is_released = check == LOCKS and overlap.is_released()
    for row, name in overlap.unread_between():
        if is_released and not (unread_names.is_of_topic(name, check) or unread_names.may_restart(name)):
            continue  # After `job_failed`, its holder still had the lock to release.
        is_by_holder = overlap.is_by_holder(row)
        is_last_word = is_by_holder and not ends_are_read and (check == LOCKS or overlap.is_silent_after(row))
        # Of a leader that has fallen silent, only the others can say that it is gone: `leader_failed`.
        reports_silence = check == LEADERS and overlap.is_silent_after(row)
        is_about_holder = overlap.mentions_holder(row) or unread_names.is_of_topic(name, check) or reports_silence
        may_end = unread_names.may_end(name, check, is_by_holder=is_by_holder or reports_silence)
        if (may_end and is_about_holder) or (is_last_word and not unread_names.is_harmless(name)):
            place = overlap.recognition.survey.records[row].place
            problem = f"The event {shortened(name)} ({place}) was not read, and may end the first {_NOUNS[check]}."
            ends = Suggestion(f"`{name}` ends the {_NOUNS[check]} of its node", words={name: _ENDS[check]})
            if is_by_holder:
                return Objection(problem, ends, "If it does not, give it the meaning `ignore`.")
            ignores = Suggestion(f"`{name}` ends no {_NOUNS[check]}", words={name: Meaning.IGNORE})
            return Objection(problem, ignores, f"If it does, log it with the node whose {_NOUNS[check]} ends.")
    return None


def _refused_attempt(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if a name such as `acquire_lock` is only an attempt, since a refusal follows it."""
    attempts = (
        [name for name, known in topic.events.names.items() if known.form is Form.COMMAND] if topic.events else []
    )
    if not (attempts and any(map(unread_names.is_refusal, reading.recognition.unread_names))):
        return None
    overlap = overlap_of(finding, reading.of_all_records)
    for _, name in overlap.next_events() if overlap else ():
        if unread_names.is_refusal(name):
            suggestion = Suggestion(f"`{attempts[0]}` always succeeds", words={name: Meaning.IGNORE})
            problem = f"{shortened(attempts[0])} may be only an attempt, since {shortened(name)} follows it."
            return Objection(problem, suggestion, "If so, log `lock_acquired` when one succeeds.")
    return None


def _release_by_outsider(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    nodes = reading.recognition.nodes.names
    releasers = {nodes.get(row) for row in topic.rows} - {nodes.get(row) for row in topic.beginnings}
    overlap = overlap_of(finding, reading.of_all_records) if topic.check == LOCKS and releasers else None
    if overlap is None or (row := overlap.release_by_outsider()) is None:
        return None
    place = overlap.recognition.survey.records[row].place
    problem = f"Another node releases the lock ({place}), which may end the first hold."
    return Objection(problem, None, "Log that release with the node of the holder.")


def _expiry(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if the first holder may have lost its lock to a time limit, and never releases it successfully."""
    survey = reading.recognition.survey
    ttls = [column for column in survey.candidates("ttl") if column.names_at(topic.beginnings)]
    outcomes = topic.sources.get("success", [])
    has_failed_release = topic.events and any(has_failed(outcomes, row) for row in topic.events.rows(Meaning.RELEASE))
    has_no_limit = (
        topic.check == CLOCKS or finding.kind == FindingKind.TWO_LEADERS_OF_A_TERM or reading.options.lease is not None
    )
    if has_no_limit or not (ttls or has_failed_release):
        return None
    overlap = overlap_of(finding, reading.of_all_records)
    if overlap is None or overlap.is_released():
        return None
    if not ttls:
        suggestion = Suggestion("each release ends its hold", fields={"success": "null"})
        return Objection("The first holder may have lost the lock earlier, since a release has failed.", suggestion)
    if topic.check == LEADERS:
        problem = f"The first leadership never ends, but may have expired: it has the key `{ttls[0].source}`."
        never = Suggestion("it never expires", fields={"ttl": "null"})
        return Objection(problem, never, "If it does, log its end, or a term with each leader.")
    problem = f"The first holder never releases the lock, which may have expired: it has the key `{ttls[0].source}`."
    if (lease := _lease_of(ttls[0], overlap)) is None:
        never = Suggestion("the lock never expires", fields={"ttl": "null"})
        return Objection(problem, never, "If it does, record the times, and pass --lease.")
    expires = Suggestion(f"the lock expires after {lease}", lease=lease)
    within_lease = reading.under(expires).finding(LOCKS)
    overlaps = (
        within_lease
        and within_lease.outcome is TraceOutcome.REJECTED
        and within_lease.kind != FindingKind.HELD_BEYOND_ITS_LEASE
    )
    is_certain = overlaps and unit_of_key(ttls[0].key)
    return None if is_certain else Objection(problem, expires, "If it never does, pass --field ttl=null.")


def _lease_of(ttl: Column, overlap: Overlap) -> str | None:
    """Return the shortest time limit as a duration. Without a unit, a small number is seconds."""
    numbers = [value for value in ttl.values.values() if type(value) in (int, float)]
    time = overlap.recognition.time
    if time is None or not numbers or not 0 < min(numbers) < 10**8:
        return None
    if overlap.recognition.has_ticks:
        return f"{min(numbers):.0f}"
    return f"{min(numbers):g}{unit_of_key(ttl.key) or ('s' if min(numbers) < 500 else 'ms')}"


def _unread_beginnings(topic: Topic, recognition: Recognition) -> Iterator[Omission]:
    """Yield a warning for the unread names that may begin a hold or a leadership."""
    if topic.check == CLOCKS:
        return
    for name in recognition.unread_names:
        if recognition.survey.name_of(name) is None and unread_names.may_begin(name, topic.check):
            problem = f"The event {shortened(name)} was not read, although it may begin a {_NOUNS[topic.check]}."
            remedy = f"Give it the meaning `{_BEGINS[topic.check]}` or `ignore` with --word."
            yield Omission(FindingKind.UNCLEAR_READING, problem, remedy)
            return


def _event_in_a_sentence(_: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if a sentence announces a hold or a leadership that no field does."""
    begins = _BEGINS.get(topic.check)
    for name in reading.recognition.unread_names if begins else ():
        if unread_names.meaning_within(name) is begins:
            problem = f"The sentence {shortened(name)} was not read, although it may begin a {_NOUNS[topic.check]}."
            suggestion = Suggestion("that sentence begins none", words={name: Meaning.IGNORE})
            return Objection(problem, suggestion, "If it does, declare it in a rule file: see `dscheck verify -h`.")
    return None


# --- Clocks ---


def _guessed_clock(_: TraceFinding, topic: Topic, __: Reading) -> Objection | None:
    for column in topic.sources.get("guessed lc", ()):
        suggestion = Suggestion(f"`{column.source}` is a Lamport clock", fields={"lc": column.source})
        return Objection(f"`{column.source}` may be a simulated time rather than a Lamport clock.", suggestion)
    return None


def _unread_messages(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if the verdict changes when names such as `send_append_entries` are read as sends and receives."""
    words = unread_names.message_words(reading.recognition.unread_names) if topic.check == CLOCKS else {}
    if not words:
        return None
    suggestion = Suggestion("these events send and receive messages", words=words)
    other = reading.under(suggestion).finding(CLOCKS)
    if other is None or other.outcome in (finding.outcome, TraceOutcome.UNKNOWN):
        return None
    problem = f"The result is {other.outcome} if {listed(map(shortened, words), 4)} are read as messages."
    return Objection(problem, suggestion, "If they are none, give them the meaning `ignore`.")


def _unread_clock_event(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if an unread event may restart a clock, or may be a send that the counting has missed."""
    if topic.check != CLOCKS:
        return None
    recognition = reading.recognition
    peers = topic.sources.get("peer", [])
    for row, name in recognition.unread.items():
        has_receiver = any(row in column.values and rank_of_key(column.key, "to") is not None for column in peers)
        if finding.kind == FindingKind.CLOCK_BEHIND_A_SEND and (
            unread_names.may_send(name) or (has_receiver and not unread_names.is_arrival(name))
        ):
            suggestion = Suggestion(f"`{name}` sends a message", words={name: Meaning.SEND})
            return Objection(f"The event {shortened(name)} was not read, and may be a send.", suggestion, _IF_HARMLESS)
        node = recognition.nodes.names.get(row)
        is_later_event = (
            node == finding.core[0].node
            and next(at for at, own in recognition.nodes.names.items() if own == node) < row
        )
        if finding.kind == FindingKind.BACKWARDS and unread_names.may_restart(name) and is_later_event:
            suggestion = Suggestion(f"a clock must survive `{name}`", words={name: Meaning.IGNORE})
            return Objection(f"The event {shortened(name)} may restart the clock of {node}.", suggestion)
    return None


_IF_HARMLESS = "If it is none, give it the meaning `ignore`."
_Test = Callable[[TraceFinding, Topic, Reading], Objection | Reading | None]
_OF_REJECTIONS: tuple[_Test, ...] = (
    _guessed_clock,
    unread_keys.time_against_lines,
    _unread_messages,
    _unread_clock_event,
    unread_ids.unread_id,
    unread_keys.several_runs,
    _semaphore,
    _unclear_outcome,
    _refused_attempt,
    unread_keys.holder_at_replicas,
    unread_keys.leader_in_a_text,
    unread_keys.unnamed_lock,
    unread_keys.unnamed_group,
    _unread_ending,
    _release_by_outsider,
    _expiry,
)
_OF_ACCEPTANCES: tuple[_Test, ...] = (
    unread_keys.time_against_lines,
    _unread_messages,
    unread_ids.unread_id,
    _event_in_a_sentence,
    unread_keys.several_holders_in_a_node,
)
