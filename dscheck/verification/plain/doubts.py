"""Weighs the verdict on a plain trace against what its recognition has guessed, or has left unread.

    worker=w1 event=lock_acquired job=7
    worker=w2 event=lock_acquired job=8

With one lock, these overlap. But `job` may name the lock. So a rejection stands only if no such other reading removes
it. Each function of `_OF_REJECTIONS` and `_OF_ACCEPTANCES` looks for one reason to doubt, and returns it with the
option by which the user can settle it.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import NamedTuple

from dscheck.base.wording import listed
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.causality.clock_condition import COUNTED
from dscheck.traces.causality.vector_rules import BACKWARDS, DUPLICATE
from dscheck.traces.checks.loose_traces import REPEATED_ACQUIRES
from dscheck.traces.checks.single_leader import TWO_LEADERS
from dscheck.traces.errors import shortened
from dscheck.traces.finding import Omission, TraceFinding, TraceOutcome, accepted, unconfirmed, unknown, warned
from dscheck.traces.logs.meaning.vocabulary import (
    SUCCESSES,
    Meaning,
    plain_name,
    rank_of_key,
    unit_of_key,
    word_set,
    words_in,
)
from dscheck.traces.logs.plain.locks import has_failed
from dscheck.traces.logs.plain.recognition import Recognition
from dscheck.traces.logs.plain.survey import Column
from dscheck.traces.logs.plain.times import never_falls
from dscheck.traces.logs.plain.topic import CLOCKS, LEADERS, LOCKS, Topic
from dscheck.traces.real_time.lease_overlap import OUTLASTS_LEASE
from dscheck.verification.plain import unread_names
from dscheck.verification.plain.overlaps import Overlap, overlap_of
from dscheck.verification.plain.readings import Reading
from dscheck.verification.plain.suggestions import Suggestion

UNCLEAR_READING = "unclear reading"  # a kind of unknown finding
_MAX_OTHER_READINGS = 3
_BEGINS = {LOCKS: Meaning.ACQUIRE, LEADERS: Meaning.LEADER}
_ENDS = {LOCKS: Meaning.RELEASE, LEADERS: Meaning.FOLLOWER}
_NOUNS = {LOCKS: "hold", LEADERS: "leadership"}
# A key with one of these words measures or describes something, or is new for each hold. It names no lock or group.
_DESCRIPTIVE = word_set(
    "token fence fencing nonce uuid request req trace span correlation seq sequence index count counter votes quorum "
    "majority attempt attempts retries try elapsed duration wait waited held latency took ms ns us seconds sec time "
    "level logger module func function line lineno caller reason cause old prev previous from last addr address "
    "ip port url version value priority iteration iter"
)
_SCOPES = word_set(
    "cluster partition ring election lease service topic zone region set name namespace scope job run trial seed "
    "scenario episode test tenant db database table file path account row slot room queue"
)
_ROUNDS = frozenset({"round", "electionround", "election", "phase"})
_READ_FIELDS = ("node", "event", "ts", "lc", "vc", "clock", "text", "success", "mode", "ttl", "permits", "role", "term")


class Objection(NamedTuple):
    """A reason to doubt a verdict, and the options that would remove it."""

    problem: str
    suggestion: Suggestion
    otherwise: str = ""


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
        return Weighed(accepted(CLOCKS, "each receive is later than its send", counts=finding.counts))
    tests = {TraceOutcome.REJECTED: _OF_REJECTIONS, TraceOutcome.ACCEPTED: _OF_ACCEPTANCES}.get(finding.outcome, ())
    for test in tests:
        found = test(finding, topic, reading)
        if isinstance(found, Weighed):
            return found
        if found is not None:
            doubt = Doubt(Cause.AMBIGUOUS, found.problem, found.otherwise)
            if finding.outcome is TraceOutcome.ACCEPTED:
                return Weighed(unknown(finding.check, UNCLEAR_READING, doubt), found.suggestion)
            return Weighed(replace(unconfirmed(finding, UNCLEAR_READING, doubt), excerpt=()), found.suggestion)
    return Weighed(warned(finding, *_unread_beginnings(topic, reading.recognition)))


def _is_only_a_tie_in_time(finding: TraceFinding, topic: Topic) -> bool:
    """Return whether a simulated time, which never falls in the file, has only stood still at a receive."""
    return finding.kind == DUPLICATE and any(map(never_falls, topic.sources.get("guessed lc", ())))


def _finding_under(reading: Reading, check: str) -> TraceFinding | None:
    findings = (finding for result in reading.report().traces for finding in result.findings if finding.check == check)
    return max(findings, key=lambda finding: finding.outcome is TraceOutcome.REJECTED, default=None)


# --- Keys that were not read ---


def _unread_keys(recognition: Recognition, rows: list[int]) -> Iterator[Column]:
    """Yield the keys that may tell some records apart, since they are names rather than measures."""
    read = {column.source for topic in recognition.topics for columns in topic.sources.values() for column in columns}
    for source in recognition.survey.keys:
        column = recognition.survey.columns[source]
        words = set(words_in(column.key))
        is_known = any(rank_of_key(column.key, field) is not None for field in _READ_FIELDS)
        is_scope = bool(words & _SCOPES)
        if source in read or column in recognition.nodes.columns or words & _DESCRIPTIVE or (is_known and not is_scope):
            continue
        if column.covers(rows) and column.is_scalar_at(rows) and len(names := column.names_at(rows)) > 1:
            is_number = all(type(column.values[row]) is int for row in rows)
            is_name = is_scope or "id" in words or plain_name(column.key) in _ROUNDS
            if is_name or not (is_number or any(name.count(" ") > 1 for name in names)):
                yield column


def _unnamed_lock(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | Weighed | None:
    """Try each unread key that is equal within each hold as the name of the lock."""
    recognition = reading.recognition
    if topic.check != LOCKS or topic.sources["lock"] or topic.is_of_critical_section:
        return None
    acquires = set(topic.events.rows(Meaning.ACQUIRE) if topic.events else topic.rows).intersection(topic.rows)
    releases = set(topic.rows) - acquires

    def holds(column: Column, rows: set[int]) -> set[tuple[str | None, str]]:
        return {(recognition.nodes.names.get(row), str(column.values[row])) for row in rows if row in column.values}

    keys = [one for one in _unread_keys(recognition, sorted(acquires)) if holds(one, releases) <= holds(one, acquires)]
    one_lock = Suggestion("there is only one lock", fields={"lock": '"lock"'})
    options = [Suggestion(f"`{key.source}` names the lock", fields={"lock": key.source}) for key in keys]
    return _by_other_readings(finding, reading, options, one_lock)


def _unnamed_group(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | Weighed | None:
    """Try each unread key of the leaders as their group, as the term, or as the name of the leader."""
    recognition = reading.recognition
    if topic.check != LEADERS or "group" in reading.options.fields:
        return None
    nodes = recognition.nodes.names
    rows = [row for row in topic.rows if row in topic.beginnings]
    options = []
    for key in _unread_keys(recognition, rows):
        of_nodes = {(nodes[row], str(value)) for row, value in key.values.items() if row in nodes}
        describes_nodes = len(of_nodes) == len(key.names_at(key.values)) == len(dict(of_nodes))
        if plain_name(key.key) in _ROUNDS and not topic.sources["term"]:
            options.append(Suggestion(f"`{key.source}` is the term", fields={"term": key.source}))
        elif _SCOPES.intersection(words_in(key.key)) or not describes_nodes:
            options.append(Suggestion(f"each `{key.source}` has its own leader", fields={"group": key.source}))
    for source in recognition.survey.keys if topic.events and not topic.sources["leader"] else ():
        key = recognition.survey.columns[source]
        names_nodes = key.covers(rows) and key.names_at(rows) <= set(nodes.values())
        is_about_others = names_nodes and any(str(key.values[row]) != nodes.get(row) for row in rows)
        if is_about_others and {"leader", "elected", "chosen", "new", "id", "winner"}.issuperset(words_in(key.key)[:1]):
            options.insert(0, Suggestion(f"`{source}` names the leader", fields={"leader": source}))
    return _by_other_readings(finding, reading, options, Suggestion("there is one election", fields={"group": '"all"'}))


def _by_other_readings(
    rejection: TraceFinding, reading: Reading, others: list[Suggestion], as_read: Suggestion
) -> Objection | Weighed | None:
    """Object if another reading does not reject. If all do, prefer the last, since its witnesses conflict in both."""
    confirmed = None
    for other in others[:_MAX_OTHER_READINGS]:
        other_reading = reading.under(other)
        finding = _finding_under(other_reading, rejection.check)
        if finding is not None and finding.outcome is TraceOutcome.REJECTED:
            confirmed = weighed(finding, other_reading)
            continue
        # A reading under which nothing is left to compare is the less likely one.
        first, second = (other, as_read) if finding and finding.outcome is TraceOutcome.ACCEPTED else (as_read, other)
        ((field, source),) = second.fields.items()
        shown = f"'{source}'" if '"' in source else source
        problem = f"This is no violation if {other.assumes}."
        return Objection(problem, first, f"If {second.assumes}, pass --field {field}={shown}.")
    return confirmed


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
        values = column.names_at(topic.beginnings) if column is not topic.events.column else set()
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
    if check == CLOCKS or finding.kind == TWO_LEADERS:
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


def _expiry(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if the first holder may have lost its lock to a time limit, and never releases it successfully."""
    survey = reading.recognition.survey
    ttls = [column for column in survey.candidates("ttl") if column.names_at(topic.beginnings)]
    outcomes = topic.sources.get("success", [])
    has_failed_release = topic.events and any(has_failed(outcomes, row) for row in topic.events.rows(Meaning.RELEASE))
    if topic.check != LOCKS or reading.options.lease is not None or not (ttls or has_failed_release):
        return None
    overlap = overlap_of(finding, reading.of_all_records)
    if overlap is None or overlap.is_released():
        return None
    if not ttls:
        suggestion = Suggestion("each release ends its hold", fields={"success": "null"})
        return Objection("The first holder may have lost the lock earlier, since a release has failed.", suggestion)
    problem = f"The first holder never releases the lock, which may have expired: it has the key `{ttls[0].source}`."
    if (lease := _lease_of(ttls[0], overlap)) is None:
        never = Suggestion("the lock never expires", fields={"ttl": "null"})
        return Objection(problem, never, "If it does, record the times, and pass --lease.")
    expires = Suggestion(f"the lock expires after {lease}", lease=lease)
    within_lease = _finding_under(reading.under(expires), LOCKS)
    overlaps = within_lease and within_lease.outcome is TraceOutcome.REJECTED and within_lease.kind != OUTLASTS_LEASE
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
            yield Omission(UNCLEAR_READING, problem, remedy)
            return


def _event_in_a_sentence(_: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if a sentence announces a hold or a leadership that no field does."""
    begins = _BEGINS.get(topic.check)
    for name in reading.recognition.unread_names if begins else ():
        if unread_names.meaning_within(name) is begins:
            problem = f"The sentence {shortened(name)} was not read, although it may begin a {_NOUNS[topic.check]}."
            suggestion = Suggestion("that sentence begins none", words={name: Meaning.IGNORE})
            return Objection(problem, suggestion, "Otherwise declare it in a rule file.")
    return None


def _several_holders_in_a_node(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | Weighed | None:
    """Object if an unread key, such as a task, may tell apart two holders that were read as one reentrant holder."""
    recognition = reading.recognition
    if topic.check != LOCKS or not finding.counts.get(REPEATED_ACQUIRES) or "node" in reading.options.fields:
        return None
    node = ' + "/" + '.join(column.source for column in recognition.nodes.columns)
    for key in list(_unread_keys(recognition, topic.rows))[:_MAX_OTHER_READINGS]:
        finer = Suggestion(
            f"each `{key.source}` is a holder of its own", fields={"node": f'{node} + "/" + {key.source}'}
        )
        other = _finding_under(reading.under(finer), LOCKS)
        if other is not None and other.outcome is TraceOutcome.REJECTED:
            problem = f"A node acquires a lock that it holds, with another `{key.source}`."
            return Objection(problem, finer, "If the lock is reentrant, name the node with --field.")
    return None


# --- Clocks ---


def _guessed_clock(_: TraceFinding, topic: Topic, __: Reading) -> Objection | None:
    for column in topic.sources.get("guessed lc", ()):
        suggestion = Suggestion(f"`{column.source}` is a Lamport clock", fields={"lc": column.source})
        return Objection(f"`{column.source}` may be a simulated time rather than a Lamport clock.", suggestion)
    return None


def _unread_clock_event(finding: TraceFinding, topic: Topic, reading: Reading) -> Objection | None:
    """Object if an unread event may restart a clock, or may be a send that the counting has missed."""
    if topic.check != CLOCKS:
        return None
    recognition = reading.recognition
    peers = topic.sources.get("peer", [])
    for row, name in recognition.unread.items():
        has_receiver = any(row in column.values and rank_of_key(column.key, "to") is not None for column in peers)
        if finding.kind == COUNTED and (
            unread_names.may_send(name) or (has_receiver and not unread_names.is_arrival(name))
        ):
            suggestion = Suggestion(f"`{name}` sends a message", words={name: Meaning.SEND})
            return Objection(f"The event {shortened(name)} was not read, and may be a send.", suggestion, _IF_HARMLESS)
        node = recognition.nodes.names.get(row)
        is_later_event = (
            node == finding.core[0].node
            and next(at for at, own in recognition.nodes.names.items() if own == node) < row
        )
        if finding.kind == BACKWARDS and unread_names.may_restart(name) and is_later_event:
            suggestion = Suggestion(f"a clock must survive `{name}`", words={name: Meaning.IGNORE})
            return Objection(f"The event {shortened(name)} may restart the clock of {node}.", suggestion)
    return None


_IF_HARMLESS = "If it is none, give it the meaning `ignore`."
_Test = Callable[[TraceFinding, Topic, Reading], Objection | Weighed | None]
_OF_REJECTIONS: tuple[_Test, ...] = (
    _guessed_clock,
    _unread_clock_event,
    _semaphore,
    _unclear_outcome,
    _unnamed_lock,
    _unnamed_group,
    _unread_ending,
    _expiry,
)
_OF_ACCEPTANCES: tuple[_Test, ...] = (_event_in_a_sentence, _several_holders_in_a_node)
