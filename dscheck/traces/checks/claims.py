"""Finds what a trace says about roles, terms and holders, wherever it is written, and what the checks do not cover.

The checks compare leaderships and critical sections, which they build from the fields of events. Any other claim of a
leader or a holder is checked only if it lies within one of those.
"""

from bisect import bisect_right
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import cached_property
from typing import Any, NamedTuple

from dscheck.traces.account import EVERY_SUBJECT, Assumption, AssumptionKind, Cause, Doubt
from dscheck.traces.causality.columns import columns_of
from dscheck.traces.causality.known_order import KnownOrder, certain_order, known_order
from dscheck.traces.checks.elections import (
    Leadership,
    elections_in,
    group_of,
    has_several_groups,
    is_common_role,
    may_lead,
    roles_in,
    statuses_in,
    statuses_of_elections,
)
from dscheck.traces.event_descriptions import shortened
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import (
    EVERYWHERE,
    GROUP_NAMES,
    NETWORK,
    NOTHING,
    REPORTED_LEADER,
    Event,
    Place,
    Trace,
    is_observation,
)
from dscheck.traces.events.packed_events import column_of, kinds_of, marks_of, nodes_in, of_other_nodes, packed
from dscheck.traces.events.recorded_values import plain
from dscheck.traces.events.role_names import ARROW
from dscheck.traces.exclusion.sections import Section, acquires_and_releases, leases_by_lock, lock_uses
from dscheck.traces.formats.header_fields import header_value
from dscheck.traces.reading.detection.log_fields import is_role
from dscheck.traces.real_time.lease_overlap import events_beyond_lease, released_sections

CLAIMED_NAMES = ("role", "hold", "term", "lock", REPORTED_LEADER)
_Unchecked = tuple[str, Doubt | Assumption]  # the name of a claim, and what follows from it


class Claim(NamedTuple):
    """A recorded value of one of `CLAIMED_NAMES`.

    Attributes:
        owner: the name that qualifies it; None for the node of its event, or for all nodes in a global state.
        is_before: it describes the state before its event.
        state: the values beside it, which may say to which lock, term or group it refers.
    """

    owner: str | None
    name: str
    value: Any
    is_before: bool
    state: Mapping[str, Any]


def claims_of(event: Event, *, reads_variables: bool = True) -> Iterator[Claim]:
    """Yield the claims of an event, other than an acquire or a release, and the term and report in its fields."""
    yield from _claims_in({"role": event.role, "hold": event.holds if is_observation(event) else None})
    if reads_variables:
        yield from _claims_in(event.before, is_before=True)
        yield from _claims_in(event.variables)


def _claims_in(state: Mapping[str, Any], *, is_before: bool = False) -> Iterator[Claim]:
    own = ((None, name, state.get(name)) for name in CLAIMED_NAMES)
    for owner, name, recorded in (*of_other_nodes(state), *own):
        value = plain(recorded)
        if name == "role" and isinstance(value, str):
            *earlier, _ = ARROW.split(value)
            yield from (Claim(owner, name, role, True, NOTHING) for role in earlier)
        if value is not None:
            yield Claim(owner, name, value, is_before, state)


def group_in(state: Mapping[str, Any], event: Event) -> str | None:
    """Return the group that a state of an event refers to. It overrides the event's only under the same name."""
    own, name = group_of(event)
    if not any(one in state for one in GROUP_NAMES):
        return own
    stated, stated_name = group_of(replace(event, group=plain(state.get("group")), other=state))
    return stated if stated is not None and (own is None or stated_name == name) else own


def may_conflict(name: str, value: Any, words: Mapping[str, str]) -> bool:
    """Return whether a value can be part of a violation. That of a follower or a free lock cannot."""
    if name not in ("role", "hold"):
        return field_value(name, value) != ""
    if isinstance(value, Mapping):  # by node, or a variant such as `{"Leader": …}` or `{"tag": "Leader"}`
        variant = [key for key, one in value.items() if name == "role" and len(value) == 1 and not is_role(one)]
        value = variant + [one if isinstance(one, str) or name == "hold" else key for key, one in value.items()]
    if isinstance(value, list | tuple | set | frozenset):
        return any(may_conflict(name, plain(one), words) for one in value)
    if name == "hold":
        return bool(value) and field_value(name, value) is not False
    return may_lead(str(field_value(name, value) or value), words)


def field_value(name: str, value: Any) -> str | int | None:
    """Convert a variable to the value of the field with its name. Return None if it is not valid there."""
    if isinstance(value, float) and value.is_integer():
        value = int(value)
    if not isinstance(value, str | int):
        return None
    text = str(value).strip()
    if name == "hold":
        return {"true": True, "1": True, "false": False, "0": False}.get(text.lower())
    if name == "term":
        return int(text) if text.removeprefix("-").isdecimal() else None
    return str(value) if name == "lock" else text


def with_unchecked_claims(trace: Trace, words: Mapping[str, str], *, reads_variables: bool) -> Trace:
    """Keep a trace from being accepted if the checks miss a leader or a holder. Other missed claims get a note.

    Args:
        words: replacement names for roles, by their recorded names in lower case.
        reads_variables: false if the variables mean what a spec says.
    """
    first: dict[tuple[type, str], str] = {}
    for name, text in _Coverage(trace, words, reads_variables).unchecked():
        first.setdefault((type(text), name), text)
    if not first:
        return trace
    notes = [text for text in first.values() if isinstance(text, Assumption)]
    doubts = [text for text in first.values() if isinstance(text, Doubt)]
    return replace(trace, notes=(*trace.notes, *notes), unparsed=(*trace.unparsed, *doubts))


def _unchecked(name: str, problem: str, remedy: str = "", place: Place | None = None) -> _Unchecked:
    """Return a doubt about a claim if there is a remedy for it, and otherwise an assumption."""
    if remedy:
        return name, Doubt(Cause.INCOMPLETE, problem, remedy, place)
    return name, Assumption(AssumptionKind.SCOPE, problem, EVERY_SUBJECT)


class _Coverage:
    """Compares each claim with the leaderships and sections that the checks see."""

    def __init__(self, trace: Trace, words: Mapping[str, str], reads_variables: bool) -> None:
        self._trace = trace
        self._words = words
        self._reads_variables = reads_variables
        self._held: dict[str, dict[str | None, int]] = {}  # the last acquire so far, by node and lock
        self._terms: dict[tuple[str, str | None], int] = {}  # the last term so far, by node and group
        self._leased: list[Section] = []  # from an acquire to each later claim that needs its lease

    def unchecked(self) -> Iterator[_Unchecked]:
        """Yield the claims that they do not account for."""
        trace = self._trace
        events = trace.events
        chosen = packed(events).with_other_fields(("observes",)) & marks_of(events, "holds")
        if self._reads_variables:
            chosen |= marks_of(events, "variables") | marks_of(events, "before")
            for claim in _claims_in(trace.header.initial):
                if claim.name != "lock" and may_conflict(claim.name, claim.value, self._words):
                    # In a history without locks or roles, `init` describes the object.
                    is_of_node = not kinds_of(events, ("invoke",)).any() or self._has_locks_or_roles()
                    yield self._unread(claim, "the nodes", "in the header's `init`", is_of_node=is_of_node)
                elif self._is_unlisted_role(claim):
                    yield self._unlisted_role(claim, "in the header's `init`")
        roles = marks_of(events, "role")
        if roles.any() and any(role and ARROW.search(role) for role in set(column_of(events, "role"))):
            chosen |= roles
        if not chosen.any():
            return
        uses = set(acquires_and_releases(trace))
        order = columns_of(trace).index
        for at in order[(chosen | marks_of(events, "holds") | marks_of(events, "term"))[order]].tolist():
            event = events[at]
            claims = list(claims_of(event, reads_variables=self._reads_variables)) if chosen[at] else []
            held = self._held.setdefault(event.node, {})
            if at in uses and not event.holds:  # A release itself shows that its lock was held before it.
                held.setdefault(event.lock, at)
            yield from filter(None, [self._judge(at, event, claim) for claim in claims if claim.is_before])
            if at in uses and event.holds:
                held[event.lock] = at
            elif at in uses:
                del held[event.lock]
            yield from filter(None, [self._judge(at, event, claim) for claim in claims if not claim.is_before])
            if event.term is not None:
                self._terms[self._member(event, NOTHING)] = event.term
        if self._leased:  # The releases are tried last, since a late one would hide a late claim.
            claimed = {section.end for section in self._leased}
            for released in ([], released_sections(trace, leases_by_lock(trace))):
                late = events_beyond_lease(trace, [*self._leased, *released])
                yield from (self._beyond_lease(events[at]) for at in late if at in claimed)

    def _has_locks_or_roles(self) -> bool:
        return bool((marks_of(self._trace.events, "holds") | marks_of(self._trace.events, "role")).any())

    def _judge(self, at: int, event: Event, claim: Claim) -> _Unchecked | None:
        name = claim.name
        if not may_conflict(name, claim.value, self._words):
            return self._unlisted_role(claim, f"at {event.place}") if self._is_unlisted_role(claim) else None
        where = f"{'in `vars_before` ' if claim.is_before and claim.state else ''}at {event.place}"
        if claim.owner is not None or (event.node == EVERYWHERE and name != "lock" and name in event.variables):
            # Other owners may be part of the node's own state, such as the sender of a request.
            is_of_node = claim.owner in self._nodes or event.node in (EVERYWHERE, NETWORK)
            is_relevant = is_of_node or name in ("role", "hold")
            return self._unread(claim, "the nodes", where, is_of_node=is_of_node) if is_relevant else None
        if name in ("role", "hold"):
            unchecked = (self._judge_leader if name == "role" else self._judge_holder)(at, event, claim)
            # Any other value, such as a list, may also speak of other nodes or locks. An object names its owners.
            is_read = isinstance(claim.value, Mapping) or field_value(name, claim.value) is not None
            return unchecked or (None if is_read else self._unread(claim, event.node, where, is_of_node=False))
        own = event.other.get(name) if name == REPORTED_LEADER else getattr(event, name)
        if name == "lock" and (claim.is_before or own is None):  # It only tells what a `hold` refers to.
            is_read = event.holds is not None or "hold" in event.before or "hold" in event.variables
        else:
            is_read = not claim.is_before and (own is None or field_value(name, own) == field_value(name, claim.value))
        return None if is_read else self._unread(claim, event.node, where, is_of_node=True)

    @staticmethod
    def _unread(claim: Claim, default_owner: str, where: str, *, is_of_node: bool) -> _Unchecked:
        text = f"The variable `{claim.name}` of {claim.owner or default_owner} {where} is not checked."
        is_doubt = is_of_node and claim.name in ("role", "hold")
        return _unchecked(claim.name, text, "Record it in the fields of an event of that node." if is_doubt else "")

    def _is_unlisted_role(self, claim: Claim) -> bool:
        """Whether a claim has an unknown role that the single-leader check does not see, and so does not list."""
        role = claim.value
        is_unseen = claim.name == "role" and isinstance(role, str) and bool(self._roles) and role not in self._roles
        return is_unseen and bool(role.strip()) and not is_common_role(role, self._words)

    @staticmethod
    def _unlisted_role(claim: Claim, where: str) -> _Unchecked:
        return _unchecked("other role", f"The role `{shortened(claim.value)}` {where} is assumed not to be a leader's.")

    def _judge_holder(self, at: int, event: Event, claim: Claim) -> _Unchecked | None:
        states = (event.variables, event.before) if self._reads_variables else ()
        names = (claim.state.get("lock"), event.lock, *(state.get("lock") for state in states))
        lock = next((field_value("lock", one) or str(one) for one in map(plain, names) if one not in (None, "")), None)
        since = [start for name, start in self._held[event.node].items() if lock in (None, name)]
        lease = header_value(self._trace.header, "lease")
        subject = f"{event.node} is observed with a lock ({event.place})"
        if not since:
            is_doubt = field_value("hold", claim.value) is not None or marks_of(self._trace.events, "holds").any()
            return _unchecked(
                "hold", f"{subject} without an acquire.", "Record the acquire." if is_doubt else "", event.place
            )
        if not (since := [one for one in since if one == at or one not in self._unreleased]):
            return _unchecked("hold", f"{subject} in a section whose release is missing.", "Record it.", event.place)
        if lease is None or at in since:
            return None
        if not (since := [one for one in since if not self._has_expired(one, at, lease)]):
            return self._beyond_lease(event)
        start = max(since, key=columns_of(self._trace).row.__getitem__)
        self._leased.append(Section(event.node, start, at))
        if None in (self._trace.events[start].time, event.time):
            return _unchecked("lease", f"{subject}, and assumed to be within its lease: a `ts` is missing.")
        return None

    @staticmethod
    def _beyond_lease(event: Event) -> _Unchecked:
        text = f"{event.node} is observed with a lock beyond its lease ({event.place})."
        return _unchecked("hold", text, "Record each renewal.", event.place)

    def _judge_leader(self, at: int, event: Event, claim: Claim) -> _Unchecked | None:
        member = self._member(event, claim.state)
        term = field_value("term", plain(claim.state.get("term")))
        last_term = self._terms.get(member, self._terms.get((event.node, None)))
        row = columns_of(self._trace).row
        leaderships = self._leaderships.get(member, [])
        started = bisect_right(leaderships, row[at], key=lambda leadership: row[leadership.start])
        for one in leaderships[max(started - 2, 0) : started]:
            if claim.is_before and one.start == at:  # It does not matter since when a node has led its term.
                is_within = one.term is not None and (term is not None or last_term in (None, one.term))
            else:
                is_within = one.end is None or row[at] < row[one.end] + claim.is_before
            if is_within and (term is None or one.term in (None, term)):
                return None
        if claim.state is NOTHING and last_term is None and event.term is not None:
            return _unchecked("role", f"{event.node} has led before {event.place}, in a term that is not checked.")
        text = f"{event.node} is a leader at {event.place} outside its recorded leaderships."
        is_doubt = field_value("role", claim.value) is not None or self._leaderships
        return _unchecked("role", text, "Record when it became one." if is_doubt else "", event.place)

    def _member(self, event: Event, state: Mapping[str, Any]) -> tuple[str, str | None]:
        """Return the node of an event, and the election that a state of it belongs to."""
        return event.node, group_in(state, event) if self._by_group else None

    @cached_property
    def _nodes(self) -> set[str]:
        return {*self._trace.header.nodes, *nodes_in(self._trace.events)}

    @cached_property
    def _roles(self) -> set[str]:
        return {status.role for status in statuses_in(self._trace) if status.role is not None}

    @cached_property
    def _by_group(self) -> bool:
        return has_several_groups(statuses_of_elections(self._trace, self._words))

    @cached_property
    def _leaderships(self) -> dict[tuple[str, str | None], list[Leadership]]:
        """The leaderships of each node and group, in order. The check itself reports the unclear roles among them."""
        statuses = statuses_of_elections(self._trace, self._words)
        roles = roles_in(statuses, self._words)
        roles = replace(roles, leading={*roles.leading, *roles.unclear})
        found: dict[tuple[str, str | None], list[Leadership]] = {}
        for election in elections_in(statuses, roles, by_group=self._by_group):
            for leadership in election.leaderships:
                found.setdefault((leadership.node, election.group), []).append(leadership)
        return found

    @cached_property
    def _unreleased(self) -> set[int | None]:
        """The acquires to which gaps reduce their sections. A lease that is checked lasts until its renewal."""
        trace = self._trace
        is_timed = marks_of(trace.events, "time")[acquires_and_releases(trace)]
        if not trace.header.gaps or (header_value(trace.header, "lease") is not None and is_timed.any()):
            return set()
        return {one.start for use in lock_uses(trace).values() for one in use.sections if one.start == one.end}

    def _has_expired(self, acquire: int, end: int, lease: int) -> bool:
        """Whether the holder's own clock or another acquire shows that a lease is over at a later event."""
        begins, ends = self._trace.events[acquire].time, self._trace.events[end].time
        return (begins is not None and ends is not None and ends - begins > lease) or self._is_taken(acquire, end)

    @cached_property
    def _order(self) -> KnownOrder | None:
        order = known_order(self._trace) if self._trace.header.drift_ppm is None else certain_order(self._trace)
        return order if isinstance(order, KnownOrder) else None

    @cached_property
    def _acquires(self) -> tuple[list[int], dict[str | None, list[int]]]:
        """The position of each event in an extension of the known order, and the acquires of each lock by position."""
        assert self._order is not None
        positions = np.argsort(self._order.linear_extension).tolist()
        by_lock: dict[str | None, list[int]] = {}
        for at in sorted(acquires_and_releases(self._trace), key=positions.__getitem__):
            if (event := self._trace.events[at]).holds:
                by_lock.setdefault(event.lock, []).append(at)
        return positions, by_lock

    def _is_taken(self, acquire: int, end: int) -> bool:
        """Whether a lock is known to be acquired again before a later event, whatever the holder's clock shows."""
        if (order := self._order) is None:
            return False
        positions, by_lock = self._acquires
        acquires = by_lock.get(self._trace.events[acquire].lock, [])
        first, last = (bisect_right(acquires, positions[at], key=positions.__getitem__) for at in (acquire, end))
        return any(at != end and order.before(acquire, at) and order.before(at, end) for at in acquires[first:last])
