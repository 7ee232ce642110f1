"""Reads locks and roles from the attributes of spans and span events.

OpenTelemetry has no convention for them, so attributes are recognized by the names of the native fields. A span is an
interval, and its name decides which moment counts: a lock is held only after `acquire` has returned, and no longer once
`release` has begun. Any other span with a lock is the critical section itself.
"""

import re
from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from itertools import pairwise
from math import inf
from typing import Any, NamedTuple

from dscheck.traces.errors import shortened
from dscheck.traces.events.event import GROUP_SYNONYMS, RESIGNED
from dscheck.traces.formats.fields import typed
from dscheck.traces.formats.service_logs.leader_claims import leader_claim, mentions_leader
from dscheck.traces.formats.service_logs.log_fields import is_role, is_term
from dscheck.traces.formats.span_record import Span
from dscheck.traces.lazy_pattern import lazy_pattern
from dscheck.wording import counted, listed

STATE_FIELDS = frozenset({"lock", "hold", "role", "term", "group"})
REPEATED = "@repeated"  # the attribute that lists the keys with several values

_LOCK = r"(?:[\w.]*[._])?(?:lock|mutex)"
_ELECTION = r"(?:(?:raft|election|leader|node|cluster)[._])?"  # `db.role` and `user.role` describe someone else
# Where several attributes give one field, the first expression wins.
_ATTRIBUTES = (
    *((field, re.compile(field)) for field in sorted(STATE_FIELDS)),
    ("lock", re.compile(rf"{_LOCK}(?:[._](?:name|resource))?")),
    ("lock", re.compile(rf"{_LOCK}[._](?:key|path)")),  # these may differ for each holder, as in etcd and ZooKeeper
    ("lock", re.compile(rf"{_LOCK}[._]id")),
    ("hold", re.compile(rf"{_LOCK}[._](?:hold|held|acquired)")),
    ("role", re.compile(rf"{_ELECTION}role|raft[._]state|{_ELECTION}(?:is_)?leader")),
    ("term", re.compile(rf"{_ELECTION}term")),
    ("term", re.compile(rf"{_ELECTION}epoch")),
    ("group", re.compile(rf"{_ELECTION}group")),
    *((name, re.compile(_ELECTION + name.replace("_", "[._]"))) for name in GROUP_SYNONYMS),
)
_LOCK_SUFFIX = lazy_pattern(r"[._](?:name|resource|key|path|id)\Z")
_WORD = lazy_pattern(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])")
_ACQUIRES = frozenset({"acquire", "acquired", "obtain", "obtained", "trylock", "try", "locked", "granted"})
_RELEASES = frozenset({"release", "released", "unlock", "unlocked"})
_ONLY_MENTIONS = frozenset({"wait", "waiting", "renew", "renewed", "extend", "refresh", "acquiring", "failed"})
_DENIES = frozenset({"not", "cannot", "unable", "failed", "failure", "error", "denied", "skipped"})
_PREPOSITIONS = frozenset({"for", "to"})
_NAMES_OF_LOCKS = frozenset({"lock", "locks", "mutex", "lease"})
_HOLDS = frozenset({"hold", "held", "holding", "with", "critical", "section"})
_CHANGES_ROLE = frozenset(
    {"acquire", "become", "became", "campaign", "change", "changed", "elect", "elected", "election", "promote", "won"}
)
_GENERAL_VERBS = frozenset({"acquire", "change", "changed", "promote"})  # These may have any object.
_OF_ELECTIONS = lazy_pattern(r"lead|role|state|term|lease|lock")
_ANY_TERM = lazy_pattern(r"(?:.*[._])?(?:term|epoch|ballot)|.*[a-z](?:Term|Epoch|Ballot)")
_MAX_LISTED = 10
_ERROR_CODES = (2, "STATUS_CODE_ERROR")

Moment = tuple[int, str | int]  # the position of a span, and `start`, `end` or the position of one of its events


class _Record(NamedTuple):
    """A span or span event that mentions a lock or a role. `first` and `last` are equal for a span event."""

    span: Span
    first: Moment
    last: Moment
    words: frozenset[str]
    fields: dict[str, Any]


class SpanStates:
    """The lock and role fields of the events that spans yield.

    Attributes:
        fields: the native fields to add at each moment.
        doubts: sentences about spans that have more than one reading.

    Args:
        mapped: the attributes that a mapping file has read already.
    """

    def __init__(self, spans: Sequence[Span], mapped: Container[str]) -> None:
        self.fields: dict[Moment, dict[str, Any]] = {}
        self.doubts: list[str] = []
        self._sources: dict[str, str] = {}
        self._assumptions: dict[str, None] = {}
        self._unread: dict[str, None] = {}
        self._without_role = ""
        self._mapped = mapped
        self._span_count = len(spans)
        self._role_keys = {key for span in spans for part in _attribute_sets(span) for key in _roles_in(part)}
        records = [record for position, span in enumerate(spans) for record in self._records(position, span)]
        self._read_locks([record for record in records if "lock" in record.fields], spans)
        lockless = (record.span for record in records if "hold" in record.fields and "lock" not in record.fields)
        if self.fields and (span := next(lockless, None)):
            note = f"The span {shortened(span.name)} ({span.place}) names no lock, so its `hold` is not read."
            self._assumptions[note] = None
        if any("role" in record.fields for record in records):
            self._read_roles(records)
        if self.fields and (doubt := next(filter(None, (_unread_part(span, mapped) for span in spans)), None)):
            self.doubts.append(doubt)

    def notes(self) -> tuple[str, ...]:
        """Return the attributes that were read, and how."""
        used = {name for fields in self.fields.values() for name in fields}
        read = ", ".join(f"`{key}` as `{field}`" for key, field in self._sources.items() if field in used)
        notes = [f"Read the attributes {read}."] if read else []
        if self.fields:
            spans = f"{len({position for position, _ in self.fields}):,} of {counted(self._span_count, 'span')}"
            keys = sorted(self._unread, key=_is_unrelated)
            unread = listed((f"`{key}`" for key in keys if key not in self._mapped), _MAX_LISTED)
            notes.append(f"Locks and roles come from {spans}." + (f" Attributes not read: {unread}." if unread else ""))
            notes += filter(None, (self._without_role,))
        return (*notes, *self._assumptions)

    def _records(self, position: int, span: Span) -> Iterator[_Record]:
        own = self._fields(span.name, span.attributes)
        shared = {name: value for name, value in own.items() if name in ("lock", "group", *GROUP_SYNONYMS)}
        if own:
            yield _Record(span, (position, "start"), (position, "end"), _words(span.name), own)
        for number, (_, name, attributes) in enumerate(span.events):
            fields = self._fields(name, attributes)
            words = _words(name)
            if fields or (shared and words & (_ACQUIRES | _RELEASES)):
                record = _Record(span, (position, number), (position, number), words, shared | fields)
                is_explicit = "lock" in fields or ("hold" in fields and not (fields["hold"] and _releases(record)))
                if "lock" in shared and not is_explicit and _has_other_object(record):
                    self._doubt_once(
                        f"The event {shortened(name)} ({span.place}) may concern the lock of its span or something "
                        "else. Give it the attribute `hold`, or use a name such as `lock released`."
                    )
                yield record

    def _doubt_once(self, doubt: str) -> None:
        self.doubts = self.doubts or [doubt]

    def _fields(self, name: str, attributes: Mapping[str, Any]) -> dict[str, Any]:
        fields: dict[str, Any] = {}
        unread = dict.fromkeys(attributes)
        for _, field, key in sorted(filter(None, map(_meaning, attributes))):
            value = _value(field, key, attributes[key])
            if value is None and key in self._role_keys and key.endswith("role") and isinstance(attributes[key], str):
                value = attributes[key] or None  # `--word` may make it a leader's
            if field not in fields and value is not None:
                fields[field] = value
                self._sources[key] = field
                del unread[key]
        self._unread |= unread
        if "role" not in fields and _announces_leader(name):
            fields["role"] = "leader"
            self._assumptions[f"{shortened(name)} is read as a leader's role."] = None
        elif "role" not in fields and "leader" in _words(name) and not _words(name).isdisjoint(_CHANGES_ROLE):
            self._without_role = self._without_role or f"{shortened(name)} has no role, so it is assumed to set none."
        return fields

    def _set(self, moment: Moment, **fields: Any) -> None:
        self.fields.setdefault(moment, {}).update(fields)

    def _read_locks(self, records: Sequence[_Record], spans: Sequence[Span]) -> None:
        records = _without_repeated_steps(_without_vain_steps(records))
        released = {record.fields["lock"] for record in records if _releases(record)}
        # A span such as `hold lock` has an end, so it describes a section better than an acquire without a release.
        spanned = {_use(record) for record in records if record.first != record.last and record.words & _HOLDS}
        sections = []
        unclear = []
        explicit: dict[tuple[str, str], list[tuple[int, bool]]] = {}  # the times at which `hold` is set
        for record in records:
            lock = record.fields["lock"]
            self._set(record.first, lock=lock)
            if _releases(record):
                self._set(record.first, hold=False)
                explicit.setdefault(_use(record), []).append((_time(record.span, record.first), False))
            elif _acquires(record, is_released=lock in released):
                if _succeeds(record) and (lock in released or _use(record) not in spanned or record.words & _HOLDS):
                    self._set(record.last, lock=lock, hold=True)
                    explicit.setdefault(_use(record), []).append((_time(record.span, record.last), True))
            elif record.first != record.last and record.words.isdisjoint(_ONLY_MENTIONS):
                sections.append(record)
            elif not _only_mentions_lock(record):
                unclear.append(record)
        for changes in explicit.values():
            changes.sort()
        self._doubt_verb(records, released)
        own = [record for record in sections if _is_own_section(record, explicit.get(_use(record), ()))]
        if len(own) < len(sections):
            self._assumptions["Where a node records acquires or releases, only these say when it holds a lock."] = None
        self._read_sections(own, [record for record in unclear if _use(record) not in explicit], spans)
        holders = Counter(lock for _, lock in set(map(_use, records)))
        key = next((key for key, field in self._sources.items() if field == "lock" and key.endswith("id")), None)
        if key is not None and max(holders.values(), default=0) == 1:
            self.doubts.append(
                f"No two nodes share a value of `{key}`, so it may identify an acquisition rather than a lock. Name "
                "the attribute in a mapping file: `lock = NAME`."
            )

    def _doubt_verb(self, records: Sequence[_Record], released: Container[str]) -> None:
        """Report a span such as `publish release` or `try payment`, which may name the work done under the lock.

        It is an acquire if a node that uses this name releases the lock. It is a release if it shares a word with an
        acquire of its node, as in `Redlock.acquire` and `Redlock.release`.
        """
        releasing = {_use(record) for record in records if _releases(record)}
        paired = {record.words for record in records if _use(record) in releasing}
        acquires: dict[tuple[str, str], set[str]] = {}  # the words in their names
        for record in records:
            if not _releases(record) and _acquires(record, is_released=record.fields["lock"] in released):
                acquires.setdefault(_use(record), set()).update(record.words)
        for record in filter(_is_vague, records):
            lock = record.fields["lock"]
            if _releases(record):
                verb, opposite = "release", "acquire"
                is_settled = not (record.words.isdisjoint(acquires.get(_use(record), ())) or _is_denied(record))
            else:
                verb, opposite = "acquire", "release"
                is_settled = record.words in paired if lock in released else not _has_other_object(record)
            if not is_settled:
                _, part = record.first
                name = record.span.events[part][1] if isinstance(part, int) else record.span.name
                self._doubt_once(
                    f"{shortened(name)} ({record.span.place}) may hold its lock or {verb} it. "
                    f"Use a name such as `hold lock` or `{verb} lock`, and record the {opposite}s of its node."
                )

    def _read_sections(self, records: Sequence[_Record], unclear: Sequence[_Record], spans: Sequence[Span]) -> None:
        """Make each span a critical section, which includes the nested spans of its node and lock.

        Args:
            unclear: records that may or may not hold their lock, which is harmless only within a section.
        """
        parents = {span.key: span.causes[0] for span in spans if span.parent and span.causes} if records else {}
        sections = {(record.span.key, record.span.node, record.fields["lock"]) for record in records}
        for record in unclear:
            keys = (record.span.key, *_ancestors(record.span.key, parents)) if record.span.span_id else ()
            if not any((key, *_use(record)) in sections for key in keys):
                self.doubts.append(
                    f"The span {shortened(record.span.name)} ({record.span.place}) names a lock, but does not say "
                    "whether it holds it. Record acquires and releases, or use a name such as `hold lock`."
                )
                break
        ambiguous = None
        for family in _families(records, parents):
            for first, last in _overlapping(family):
                self._set(first.first, hold=True)
                self._set(last.last, lock=last.fields["lock"], hold=False)
                self._assumptions["A span with a lock holds it from its start to its end."] = None
                if "lock" in first.words and first.words.isdisjoint(_HOLDS) and "hold" not in first.fields:
                    ambiguous = ambiguous or first.span
        if ambiguous is not None:
            self.doubts.append(
                f"The span {shortened(ambiguous.name)} ({ambiguous.place}) may hold its lock or only acquire it. "
                "Record the releases too or, if the span is the critical section, pass a mapping with `hold = true`."
            )

    def _read_roles(self, records: Sequence[_Record]) -> None:
        roles = [record.fields["role"] for record in records if "role" in record.fields]
        records_other_roles = any(_value("role", "role", role) and not mentions_leader(role) for role in roles)
        tenures: dict[tuple[str, str], list[_Record]] = {}
        elections: dict[str, list[tuple[int, _Record]]] = {}  # the roles of each group, and when they are set
        for record in records:
            group = {name: value for name, value in record.fields.items() if name in ("group", *GROUP_SYNONYMS)}
            state = {name: value for name, value in record.fields.items() if name in ("role", "term")}
            is_change = "role" in state and not record.words.isdisjoint(_CHANGES_ROLE)
            moment = record.last if is_change and record.span.end is not None else record.first
            if state:
                self._set(moment, **state, **group)
            if "role" in state:
                elections.setdefault(str(group), []).append((_time(record.span, moment), record))
            if "role" in state and not (is_change or records_other_roles or record.first == record.last):
                tenures.setdefault((record.span.node, str(group)), []).append(record._replace(fields=group))
        if not any("term" in record.fields for record in records):
            self._doubt_unread_term(records)
            if span := next((record.span for record in records if _may_change_role(record)), None):
                self._doubt_once(
                    f"The span {shortened(span.name)} ({span.place}) may have its role or only lead to it. Record "
                    "terms, or use a name such as `lead` or `become leader`."
                )
            self.doubts += filter(None, map(_contested_leader_span, elections.values()))
        for of_node in tenures.values():
            self._assumptions["A span with a leader's role leads from its start to its end."] = None
            for _, record in _overlapping(of_node):
                self._set(record.last, role=RESIGNED, **record.fields)

    def _doubt_unread_term(self, records: Sequence[_Record]) -> None:
        """Report an attribute of a leader that may be its term, since leaders of one term need not overlap."""
        for record in (record for record in records if mentions_leader(record.fields.get("role", ""))):
            _, part = record.first
            own = record.span.events[part][2] if isinstance(part, int) else {}
            for key, value in {**record.span.attributes, **own}.items():
                if _ANY_TERM.fullmatch(key) and str(value).removesuffix(".0").isdecimal():
                    self.doubts.append(
                        f"The leader at {record.span.place} has no term, but the attribute {shortened(key)}. If that "
                        f"is its term, pass a mapping file with `term = {key}`."
                    )
                    return


@lru_cache(maxsize=4096)
def _meaning(key: str) -> tuple[int, str, str] | None:
    """Return the priority of an attribute, its field and its key."""
    return next(((rank, field, key) for rank, (field, names) in enumerate(_ATTRIBUTES) if names.fullmatch(key)), None)


def _is_unrelated(key: str) -> bool:
    return not any(field in key.lower() for field in STATE_FIELDS)


def _value(field: str, key: str, value: Any) -> Any:
    """Return the value of a field, or None if the attribute evidently means something else."""
    truth = {"true": True, "false": False}.get(str(value).lower())
    if isinstance(value, float) and value.is_integer():
        value = int(value)
    if not isinstance(value, str | int):
        return None
    if value in (0, 1) and (field == "hold" or key.endswith("is_leader")):
        truth = bool(value)
    if field == "hold":
        return truth
    if key.endswith("leader"):
        return None if truth is None else "leader" if truth else "follower"
    if field == "role":
        return value if is_role(value) or mentions_leader(str(value)) or value == RESIGNED else None
    if field == "term":
        return typed("term", str(value)) if is_term(value) else None
    return str(value) if truth is None else None


def _attribute_sets(span: Span) -> tuple[Mapping[str, Any], ...]:
    return span.attributes, *(own for _, _, own in span.events)


def _roles_in(attributes: Mapping[str, Any]) -> dict[str, str]:
    """Return the attributes whose values are known roles."""
    keys = (key for _, field, key in filter(None, map(_meaning, attributes)) if field == "role")
    return {key: role for key in keys if (role := _value("role", key, attributes[key]))}


@lru_cache(maxsize=4096)
def _words(name: str) -> frozenset[str]:
    return frozenset(word.lower() for word in _WORD.findall(name))


@lru_cache(maxsize=4096)
def _announces_leader(name: str) -> bool:
    return bool(leader_claim({"name": " ".join(_WORD.findall(name))}, {}))


def _use(record: _Record) -> tuple[str, str]:
    return record.span.node, record.fields["lock"]


def _time(span: Span, moment: Moment) -> int:
    """Return the time of a moment of a span, or else that of its start."""
    _, part = moment
    time = span.events[part][0] if isinstance(part, int) else span.end if part == "end" else None
    return span.start if time is None else time


def _only_mentions_lock(record: _Record) -> bool:
    """Whether a verb such as `wait` refers to the lock. In `refresh token`, it may name the work done under it."""
    rest = record.words - _ONLY_MENTIONS - _ACQUIRES
    return not record.words.isdisjoint(_ONLY_MENTIONS) and (not rest or not rest.isdisjoint(_NAMES_OF_LOCKS))


def _has_other_object(record: _Record) -> bool:
    """Whether a verb such as `release` has words with it that do not name the lock, as in `connection released`."""
    rest = record.words - _ACQUIRES - _RELEASES
    # In the name of a span, that of the lock may also describe the work: `deploy release` under the lock `deploy`.
    of_lock = _NAMES_OF_LOCKS | _words(record.fields["lock"] if record.first == record.last else "")
    return rest != record.words and bool(rest - _ONLY_MENTIONS - _DENIES - _PREPOSITIONS) and rest.isdisjoint(of_lock)


def _is_vague(record: _Record) -> bool:
    """Whether a span may be an acquire or a release, or an event a release, or else work done under the lock."""
    if record.fields.get("hold") is False:
        return False
    if _releases(record):
        return _has_other_object(record) or not record.words.isdisjoint(("and", "acquire", "obtain"))
    if record.first == record.last:
        return False
    has_no_verb = record.words.isdisjoint(_ACQUIRES | _ONLY_MENTIONS) and not record.words <= _NAMES_OF_LOCKS
    return _has_other_object(record) or (has_no_verb and _acquires(record, is_released=True))


def _is_denied(record: _Record) -> bool:
    return not record.words.isdisjoint(_DENIES | {"wait", "waiting"})


def _without_vain_steps(records: Sequence[_Record]) -> list[_Record]:
    """Omit steps that did not happen: `release failed`, `wait for unlock`, or a job whose `lock.acquired` is false."""
    successful = {record.words for record in records if record.fields.get("hold")}

    def is_vain(record: _Record) -> bool:
        if not record.words.isdisjoint(_RELEASES):
            return _is_denied(record) and not _has_other_object(record)
        if record.fields.get("hold") is False:
            is_attempt = record.first != record.last and any(key.endswith("acquired") for key in record.span.attributes)
            return is_attempt and record.words in successful
        is_denied = not (record.words.isdisjoint(_ACQUIRES) or record.words.isdisjoint(_DENIES))
        return is_denied and "hold" not in record.fields and not _has_other_object(record)

    return [record for record in records if not is_vain(record)]


def _without_repeated_steps(records: Sequence[_Record]) -> list[_Record]:
    """Omit what only repeats a plain acquire or release.

    That is a vague span or a failed release between a plain acquire and its release, and the later of a span such as
    `acquire lock` and its own event `lock acquired`.
    """
    unsure = []
    plain: dict[tuple[str, str], list[tuple[int, bool, _Record]]] = {}
    for record in records:
        releases = _releases(record)
        if _is_vague(record) or (releases and record.first != record.last and _failed(record.span)):
            unsure.append(record)
        elif releases or (_acquires(record, is_released=True) and _succeeds(record)):
            time = _time(record.span, record.first if releases else record.last)
            plain.setdefault(_use(record), []).append((time, releases, record))
    omitted = set()
    by_event = set()  # the spans with an event that acquires, and its lock
    for steps in plain.values():
        steps.sort(key=lambda step: step[0])
        by_event |= {(one.first[0], *_use(one)) for _, releases, one in steps if not releases and one.first == one.last}
        for (_, released, before), (_, releases, record) in pairwise(steps):
            if released and releases and before.first == (record.first[0], "start"):
                omitted.add(record.first)
    for record in records:
        is_acquire = record.first != record.last and not _releases(record) and _acquires(record, is_released=True)
        if is_acquire and (record.first[0], *_use(record)) in by_event and record.words.isdisjoint(_HOLDS):
            omitted.add(record.first)
    for record in unsure:
        steps = plain.get(_use(record), [])
        start, end = (_time(record.span, moment) for moment in (record.first, record.last))
        at = bisect_right(steps, start, key=lambda step: step[0])
        if 0 < at < len(steps) and not steps[at - 1][1] and steps[at][1] and end <= steps[at][0]:
            omitted.add(record.first)
    return [record for record in records if record.first not in omitted]


def _succeeds(record: _Record) -> bool:
    return bool(record.fields.get("hold", record.first == record.last or not _failed(record.span)))


def _may_change_role(record: _Record) -> bool:
    """Whether the verb of a span with a role may have another object, as in `apply config change`."""
    verbs = record.words & _CHANGES_ROLE
    rest = record.words - verbs
    is_of_role = any(is_role(word) or _OF_ELECTIONS.match(word) for word in rest)
    is_general = bool(verbs and rest) and verbs <= _GENERAL_VERBS and not is_of_role
    return is_general and "role" in record.fields and record.first != record.last


def _is_own_section(record: _Record, changes: Sequence[tuple[int, bool]]) -> bool:
    """Whether a span is a critical section, given the sorted acquires and releases of its node and lock.

    If there are any, it must say that it holds the lock, and lie wholly outside the periods that they enclose.
    """
    if not changes:
        return True
    at = bisect_left(changes, (record.span.start, False))
    follows_acquire = at > 0 and changes[at - 1][1]
    meets_next = at < len(changes) and (changes[at][0] <= _time(record.span, record.last) or not changes[at][1])
    return not (follows_acquire or meets_next or record.words.isdisjoint(_HOLDS))


def _releases(record: _Record) -> bool:
    """A false `hold` is a release, except on an attempt to acquire."""
    if not record.words.isdisjoint(_RELEASES):
        return True
    return record.fields.get("hold") is False and record.words.isdisjoint(_ACQUIRES | _ONLY_MENTIONS | {"lock"})


def _acquires(record: _Record, *, is_released: bool) -> bool:
    if not record.words.isdisjoint(_ONLY_MENTIONS):
        return record.fields.get("hold") is True and not record.words.isdisjoint(("wait", "waiting", "acquiring"))
    if not record.words.isdisjoint(_ACQUIRES) or record.fields.get("hold") is False:
        return True
    if record.first == record.last:
        return "hold" in record.fields
    return is_released and record.words.isdisjoint(_HOLDS) and ("hold" in record.fields or "lock" in record.words)


def _failed(span: Span) -> bool:
    """Whether a span has the error status of OTLP, or the tag that Jaeger uses for it."""
    code = span.status.get("code") if isinstance(span.status, dict) else None
    return code in _ERROR_CODES or span.attributes.get("error") in (True, "true")


def _ancestors(key: str, parents: Mapping[str, str]) -> Iterator[str]:
    seen = {key}
    while (key := parents.get(key, key)) not in seen:
        seen.add(key)
        yield key


def _families(records: Sequence[_Record], parents: Mapping[str, str]) -> Iterable[list[_Record]]:
    """Group the spans by their outermost ancestor of the same node and lock, which comes first in its group."""
    by_key = {(record.span.key, *_use(record)): record for record in records}
    families: dict[Moment, list[_Record]] = {}
    for record in records:
        root = record
        for key in _ancestors(record.span.key, parents):
            root = by_key.get((key, *_use(record)), root)
        family = families.setdefault(root.first, [root])
        if root is not record:
            family.append(record)
    return families.values()


def _overlapping(records: Sequence[_Record]) -> Iterator[tuple[_Record, _Record]]:
    """Yield the spans that start and end each set of overlapping spans. One without an end covers all later ones."""
    first, *others = sorted(records, key=lambda record: record.span.start)
    last = first
    for record in others:
        if last.span.end is None:
            break
        if record.span.start > last.span.end:
            yield first, last
            first = last = record
        elif _end(record.span) > _end(last.span) or record.span.start == last.span.end:
            last = record
    yield first, last


def _contested_leader_span(roles: Sequence[tuple[int, _Record]]) -> str:
    """Describe a leader's span that outlasts another role of its node, if a second node leads before it ends.

    The span may be a request that outlived the leadership, or the leadership itself. A span event or a name such as
    `become follower` records the change of role, and settles this.

    Args:
        roles: the records with a role in one group, and the times at which they set it.
    """
    longest: dict[str, Span] = {}  # the leader's span of each node that ends last
    interrupted: dict[str, Span] = {}
    for time, record in sorted(roles, key=lambda pair: pair[0]):
        node = record.span.node
        is_period = record.first != record.last and record.words.isdisjoint(_CHANGES_ROLE)
        if mentions_leader(record.fields["role"]):
            interrupted = {other: span for other, span in interrupted.items() if time < _end(span)}
            if span := next((span for other, span in interrupted.items() if other != node), None):
                return (
                    f"{node} leads ({record.span.place}) during the span {shortened(span.name)} ({span.place}), in "
                    f"which {span.node} has both a leader's role and another one. End that span with the leadership, "
                    "or record the change in a span event."
                )
            if is_period:
                longest[node] = max(longest.get(node, record.span), record.span, key=_end)
        elif not is_period:
            longest.pop(node, None)
            interrupted.pop(node, None)
        elif node in longest:
            interrupted[node] = longest[node]
    return ""


def _end(span: Span) -> float:
    return inf if span.end is None else span.end


def _unread_part(span: Span, mapped: Container[str]) -> str:
    """Describe a part of a span that may hold a lock or a role, but is not read."""
    subject = f"The span {shortened(span.name)} ({span.place})"
    if span.is_truncated:
        return f"{subject} has dropped events or attributes. Raise the span limits of the SDK, and record again."
    if _end(span) < span.start and any(map(_meaning, span.attributes)):
        return f"{subject} ends before it starts. Record it again, with a clock that is not set back."
    for attributes in _attribute_sets(span):
        roles = _roles_in(attributes)
        if "role" not in roles and len(set(map(mentions_leader, roles.values()))) > 1:
            return f"{subject} has both a leader's role and another one. Pass a mapping with `role = NAME`."
        if twice := next((key for key in attributes.get(REPEATED, ()) if key in mapped or _meaning(key)), None):
            return f"{subject} gives {shortened(twice)} two values. Record one span, or span event, for each."
        keys = [key for _, field, key in sorted(filter(None, map(_meaning, attributes))) if field == "lock"]
        names = {_LOCK_SUFFIX.sub("", key): attributes[key] for key in reversed(keys)}
        locks = [name for name in names.values() if name is not None and str(name).lower() not in ("true", "false")]
        # A plain `lock` takes precedence, since it is what a mapping file sets.
        if not isinstance(attributes.get("lock"), str) and (
            len(set(map(str, locks))) > 1 or any(isinstance(name, dict | list) for name in locks)
        ):
            return f"{subject} names several locks. Record one span per lock, or pass a mapping with `lock = NAME`."
    return ""
