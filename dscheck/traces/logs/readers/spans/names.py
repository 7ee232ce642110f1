"""Interprets the name of a span or span event as an acquire, a release or a change of role."""

from bisect import bisect_right
from collections.abc import Sequence
from functools import lru_cache
from itertools import pairwise
from typing import Any, NamedTuple

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.meaning.detection.log_fields import is_role
from dscheck.traces.logs.readers.spans.record import Span
from dscheck.traces.logs.syntax.signals import leader_claim

_WORD = lazy_pattern(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])")
ACQUIRES = frozenset({"acquire", "acquired", "obtain", "obtained", "trylock", "try", "locked", "granted"})
RELEASES = frozenset({"release", "released", "unlock", "unlocked"})
ONLY_MENTIONS = frozenset({"wait", "waiting", "renew", "renewed", "extend", "refresh", "acquiring", "failed"})
_DENIES = frozenset({"not", "cannot", "unable", "failed", "failure", "error", "denied", "skipped"})
_FILLERS = frozenset({"for", "to", "successfully", "successful", "success", "succeeded"})  # These name no object.
MODIFIERS = frozenset({"async", "sync", "safe", "safely", "force", "do", "internal", "impl", "loop"})  # of a method
_ELECTORS = frozenset({"etcd", "raft", "consul", "zookeeper", "zk"})
_NAMES_OF_LOCKS = frozenset({"lock", "locks", "mutex", "lease"})
HOLDS = frozenset({"hold", "held", "holding", "with", "critical", "section"})
CHANGES_ROLE = frozenset(
    {"acquire", "become", "became", "campaign", "change", "changed", "elect", "elected", "election", "promote", "won"}
)
_GENERAL_VERBS = frozenset({"acquire", "change", "changed", "promote"})  # These may have any object.
_NAMES_OF_WORK = frozenset({"under", "holding", "inside"})  # These put other work within the lock.
_QUALIFIER = lazy_pattern(r".*[./:#]")  # as in `etcd.Campaign`
_OF_ELECTIONS = lazy_pattern(r"lead|role|state|term|lease|lock")
_ERROR_CODES = (2, "2", "STATUS_CODE_ERROR", "ERROR")
_OK_CODES = (1, "1", "STATUS_CODE_OK", "OK")

Moment = tuple[int, str | int]  # the position of a span, and `start`, `end` or the position of one of its events


class Mention(NamedTuple):
    """A span or span event that mentions a lock or a role. `first` and `last` are equal for a span event."""

    span: Span
    first: Moment
    last: Moment
    words: frozenset[str]
    fields: dict[str, Any]

    @property
    def name(self) -> str:
        """The name of the span or span event."""
        _, part = self.first
        return self.span.events[part][1] if isinstance(part, int) else self.span.name


@lru_cache(maxsize=4096)
def words_in(name: str) -> frozenset[str]:
    """Split a name at separators and capitals, into words in lower case."""
    return frozenset(word.lower() for word in _WORD.findall(name))


@lru_cache(maxsize=4096)
def announces_leader(name: str) -> bool:
    """Whether a name says that its node leads, as `became leader` does."""
    return bool(leader_claim(" ".join(_WORD.findall(name)), {}))


def use_of(record: Mention) -> tuple[str, str]:
    """Return the node and the lock."""
    return record.span.node, record.fields["lock"]


def time_of(span: Span, moment: Moment) -> int:
    """Return the time of a moment of a span, or else that of its start."""
    _, part = moment
    time = span.events[part][0] if isinstance(part, int) else span.end if part == "end" else None
    return span.start if time is None else time


def only_mentions_lock(record: Mention) -> bool:
    """Whether a verb such as `wait` refers to the lock. In `refresh token`, it may name the work done under it."""
    rest = record.words - ONLY_MENTIONS - ACQUIRES
    is_of_lock = not rest or (not rest.isdisjoint(_NAMES_OF_LOCKS) and rest.isdisjoint(_NAMES_OF_WORK))
    return is_of_lock and not record.words.isdisjoint(ONLY_MENTIONS)


def only_holds(record: Mention) -> bool:
    """Whether the name says only that the lock is held. `write with retry` and `hold seat` may name work under it."""
    return not record.words.isdisjoint(HOLDS) and record.words <= HOLDS | _NAMES_OF_LOCKS


def has_other_object(record: Mention) -> bool:
    """Whether a verb such as `release` has words with it that do not name the lock, as in `connection released`."""
    rest = record.words - ACQUIRES - RELEASES
    # In the name of a span, that of the lock may also describe the work: `deploy release` under the lock `deploy`.
    of_lock = _NAMES_OF_LOCKS | words_in(record.fields["lock"] if record.first == record.last else "")
    return rest != record.words and bool(rest - ONLY_MENTIONS - _DENIES - _FILLERS) and rest.isdisjoint(of_lock)


def is_vague(record: Mention) -> bool:
    """Whether a span may be an acquire or a release, or an event a release, or else work done under the lock."""
    if record.fields.get("hold") is False:
        return False
    if is_release(record):
        return has_other_object(record) or not record.words.isdisjoint(("and", "acquire", "obtain"))
    if record.first == record.last:
        return False
    has_no_verb = record.words.isdisjoint(ACQUIRES | ONLY_MENTIONS) and not record.words <= _NAMES_OF_LOCKS
    return has_other_object(record) or (has_no_verb and is_acquire(record, is_released=True))


def is_denied(record: Mention) -> bool:
    """Whether the name says that the step failed, or is only awaited."""
    return not record.words.isdisjoint(_DENIES | {"wait", "waiting"})


def without_vain_steps(records: Sequence[Mention]) -> list[Mention]:
    """Omit steps that did not happen: `release failed`, `wait for unlock`, or a job whose `lock.acquired` is false."""
    successful = {record.words for record in records if record.fields.get("hold")}

    def is_vain(record: Mention) -> bool:
        if not record.words.isdisjoint(RELEASES):
            return is_denied(record) and not has_other_object(record)
        if record.fields.get("hold") is False:
            is_attempt = record.first != record.last and any(key.endswith("acquired") for key in record.span.attributes)
            return is_attempt and record.words in successful
        is_refused = not (record.words.isdisjoint(ACQUIRES) or record.words.isdisjoint(_DENIES))
        return is_refused and "hold" not in record.fields and not has_other_object(record)

    return [record for record in records if not is_vain(record)]


def with_releases_by_holders(records: Sequence[Mention]) -> list[Mention]:
    """Make a release of a false `hold` by the holder, although a name such as `leaving lock` could be an attempt."""
    steps: dict[tuple[str, str], list[Mention]] = {}
    for record in sorted(records, key=lambda one: time_of(one.span, one.first)):
        if is_release(record) or is_acquire(record, is_released=True):
            steps.setdefault(use_of(record), []).append(record)
    releases: set[Moment | None] = set()
    for own in steps.values():
        release = acquire = None
        for record in own:
            if is_release(record):  # The lock was held until now, so any false `hold` before was an attempt.
                releases.discard(release)
                release = acquire = None
            elif succeeds(record):
                acquire = record
                release = None
            elif acquire and not release and _may_release(record, acquire):
                release = record.first
                releases.add(release)
    return [one._replace(words=one.words | {"release"}) if one.first in releases else one for one in records]


def _may_release(record: Mention, acquire: Mention) -> bool:
    is_same_call = record.words == acquire.words and record.first != record.last
    is_attempt = is_same_call or not record.words.isdisjoint(ACQUIRES | ONLY_MENTIONS | _DENIES | {"busy"})
    return record.fields.get("hold") is False and not is_attempt


def without_repeated_steps(records: Sequence[Mention]) -> list[Mention]:
    """Omit what only repeats a plain acquire or release.

    That is a vague span or a failed release between a plain acquire and its release, and the later of a span such as
    `acquire lock` and its own event `lock acquired`.
    """
    unsure = []
    plain: dict[tuple[str, str], list[tuple[int, bool, Mention]]] = {}
    for record in records:
        releases = is_release(record)
        if is_vague(record) or (releases and record.first != record.last and has_failed(record.span)):
            unsure.append(record)
        elif releases or (is_acquire(record, is_released=True) and succeeds(record)):
            time = time_of(record.span, record.first if releases else record.last)
            plain.setdefault(use_of(record), []).append((time, releases, record))
    omitted = set()
    by_event = set()  # the spans with an event that acquires, and its lock
    for steps in plain.values():
        steps.sort(key=lambda step: step[0])
        by_event |= {
            (one.first[0], *use_of(one)) for _, releases, one in steps if not releases and one.first == one.last
        }
        for (_, released, before), (_, releases, record) in pairwise(steps):
            if released and releases and before.first == (record.first[0], "start"):
                omitted.add(record.first)
    for record in records:
        is_acquiring_span = (
            record.first != record.last and not is_release(record) and is_acquire(record, is_released=True)
        )
        if is_acquiring_span and (record.first[0], *use_of(record)) in by_event and record.words.isdisjoint(HOLDS):
            omitted.add(record.first)
    for record in unsure:
        steps = plain.get(use_of(record), [])
        start, end = (time_of(record.span, moment) for moment in (record.first, record.last))
        at = bisect_right(steps, start, key=lambda step: step[0])
        if 0 < at < len(steps) and not steps[at - 1][1] and steps[at][1] and end <= steps[at][0]:
            omitted.add(record.first)
    return [record for record in records if record.first not in omitted]


def succeeds(record: Mention) -> bool:
    """Whether an acquire got its lock, by its `hold` or else the status of its span."""
    return bool(record.fields.get("hold", record.first == record.last or not has_failed(record.span)))


def may_change_role(record: Mention) -> bool:
    """Whether the verb of a span with a role may have another object, as in `apply change` or `send campaign`."""
    verbs = record.words & CHANGES_ROLE
    rest = record.words - verbs
    is_of_role = any(is_role(word) or _OF_ELECTIONS.match(word) for word in rest)
    is_noun = verbs == {"campaign"} and words_in(_QUALIFIER.sub("", record.name)) - MODIFIERS - _ELECTORS != verbs
    is_general = bool(verbs and rest) and (verbs <= _GENERAL_VERBS or is_noun) and not is_of_role
    return is_general and "role" in record.fields and record.first != record.last


def may_precede(attempt: Mention, lead: Mention) -> bool:
    """Whether a span that changes a role may have had it before a leader's role that its node takes within the span.

    A candidate's `election` includes its victory. But until `become follower` ends, its node may simply still lead.
    """
    steps_down = not attempt.words.isdisjoint(("become", "became", "change", "changed"))
    is_candidate = "candidate" in attempt.fields["role"].lower()
    return is_candidate or not steps_down or not lead.words.isdisjoint(CHANGES_ROLE)


def is_release(record: Mention) -> bool:
    """A false `hold` is a release, except on an attempt to acquire."""
    if not record.words.isdisjoint(RELEASES):
        return True
    attempts = ACQUIRES | ONLY_MENTIONS | ({"lock"} if record.words.isdisjoint(("lost", "expired")) else set())
    return record.fields.get("hold") is False and record.words.isdisjoint(attempts)


def is_acquire(record: Mention, *, is_released: bool) -> bool:
    """Whether it is an attempt to acquire. `is_released` says that the trace records releases of its lock."""
    if not record.words.isdisjoint(ONLY_MENTIONS):
        return record.fields.get("hold") is True and not record.words.isdisjoint(("wait", "waiting", "acquiring"))
    if not record.words.isdisjoint(ACQUIRES) or record.fields.get("hold") is False:
        return True
    if record.first == record.last:
        return "hold" in record.fields
    return is_released and record.words.isdisjoint(HOLDS) and ("hold" in record.fields or "lock" in record.words)


def has_failed(span: Span) -> bool:
    """Whether a span has the error status or, unless its status is OK, the tag that Jaeger uses for it."""
    status = span.status or span.attributes.get("otel.status_code")
    code = status.get("code") if isinstance(status, dict) else status
    return code in _ERROR_CODES or (code not in _OK_CODES and span.attributes.get("error") in (True, "true"))
