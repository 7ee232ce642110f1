"""The single-leader check: in each group, at most one leader per term or, if no terms are recorded, at a time."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import pairwise, starmap

from dscheck.host.terminal import shell_command
from dscheck.traces.account import Subject
from dscheck.traces.causality.columns import columns_of
from dscheck.traces.causality.known_order import IF_CLOCKS_AGREE, KnownOrder, known_order
from dscheck.traces.causality.time_intervals import Intervals, recorded_intervals
from dscheck.traces.causality.unknown_senders import describe_assumed_messages
from dscheck.traces.checks.claims import claims_of, group_in, may_conflict
from dscheck.traces.checks.definition import TraceCheck, words_of
from dscheck.traces.checks.elections import (
    Election,
    Leadership,
    Status,
    elections_in,
    group_labels,
    has_several_groups,
    is_common_role,
    roles_in,
    statuses_in,
    statuses_of_elections,
    unrelated_roles,
)
from dscheck.traces.event_descriptions import listed_values, placed, shortened, witness
from dscheck.traces.events.arrays import Marks, Numbers, np
from dscheck.traces.events.event import NOTHING, RESIGNED, Trace
from dscheck.traces.events.packed_events import marks_of
from dscheck.traces.exclusion.checker import EXCLUDED, UNFINISHED, Exclusion, exclusion
from dscheck.traces.exclusion.sections import Section
from dscheck.traces.finding import Evidence, Omission, TraceFinding, TraceOutcome
from dscheck.traces.formats.header_fields import header_value
from dscheck.traces.time_formatting import format_duration
from dscheck.wording import counted

CHECK = "single-leader"
TWO_LEADERS = "two leaders of a term"
TERM_FALLS = "term goes backwards"

_MISSING_FIELD = "missing field"
_WORST_FIRST = (TraceOutcome.REJECTED, TraceOutcome.UNKNOWN, TraceOutcome.ACCEPTED)
_MAX_DESCRIBED = 5
_MAX_IN_DATA = 100


def check(trace: Trace, words: Mapping[str, str] = NOTHING) -> TraceFinding:
    """Check the leaders of a trace. An event with a `role` sets the role of its node in its group.

    Leaders of different terms may overlap, because a deposed leader may not know it yet. The term of a node in a group
    must never decrease.

    Args:
        trace: the trace to check.
        words: replacement names for roles, by their recorded names in lower case.
    """
    statuses = statuses_of_elections(trace, words)
    unrelated = sorted(unrelated_roles(trace, words))
    roles = Counter(status.role for status in statuses if status.role is not None)
    checker = _Checker(trace, statuses, words)
    result = checker.result()
    if not roles and result.outcome is not TraceOutcome.REJECTED:
        return TraceFinding(CHECK, TraceOutcome.NOT_ASKED, "the trace records no roles of an election")
    omissions = (*_role_omissions([*sorted(roles), *unrelated], checker), *checker.omissions())
    if unrelated and result.kind.startswith("overlap"):
        result = _unless_ended_by(unrelated[0], result, _Checker(trace, statuses_in(trace), words), roles)
    others = [role for role in sorted(roles) if role not in checker.roles.leading]
    if result.outcome is TraceOutcome.ACCEPTED and others:
        shown = listed_values([role.strip() or "(empty)" for role in others])
        result = replace(result, reason=f"{result.reason}; other roles: {shown}")
    leaders = dict.fromkeys(
        (election.group, leadership.term, leadership.node)
        for election in checker.elections
        for leadership in election.leaderships
    )
    counts = {
        "leaderships": sum(len(election.leaderships) for election in checker.elections),
        "terms": len({(group, term) for group, term, _ in leaders if term is not None}),
    }
    data = [{"term": term, "node": node} | ({} if group is None else {"group": group}) for group, term, node in leaders]
    assumed = checker.assumed() if result.outcome is TraceOutcome.ACCEPTED else {}
    if result.outcome is TraceOutcome.ACCEPTED and not all(is_common_role(role, words) for role in others):
        assumed["by_role_names"] = True
    is_plain = result.outcome is TraceOutcome.ACCEPTED and not (result.by_timestamps or any(assumed.values()))
    return TraceFinding(
        CHECK,
        result.outcome,
        result.reason,
        events=result.core,
        core=result.core,
        kind=result.kind,
        counts=counts | ({"groups": len(checker.groups)} if checker.by_group else {}),
        data={"leaders": data[:_MAX_IN_DATA], "by_timestamps": result.by_timestamps, **assumed},
        evidence=Evidence(roles.total(), tuple(sorted(roles)), omissions),
        unconditional=result.reason if is_plain else "",
    )


def _unless_ended_by(role: str, overlap: Exclusion, with_all_roles: "_Checker", roles: Iterable[str]) -> Exclusion:
    """Name the option that lets an unrelated role end a leadership. Doubt an overlap if no other role ever ends one."""
    if with_all_roles.result().outcome is not TraceOutcome.ACCEPTED:
        return overlap
    remedy = f"If the role `{role}` ends a leadership, pass --word {shell_command([role.strip()])}=follower."
    outcome = TraceOutcome.UNKNOWN if set(roles) <= set(with_all_roles.roles.leading) else overlap.outcome
    return replace(overlap, outcome=outcome, reason=f"{overlap.reason}\n{remedy}")


def _role_omissions(roles: Sequence[str], checker: "_Checker") -> Iterator[Omission]:
    if unclear := list(checker.roles.unclear):
        role = shell_command([unclear[0].strip()])
        yield Omission(
            "unclear role",
            f"It is unclear whether these roles denote a leader: {listed_values(unclear)}.",
            f"Pass --word {role}=leader or --word {role}=follower.",
        )
    elif not any(election.leaderships for election in checker.elections):
        yield Omission(
            "no leader",
            f"No role was recognised as a leader (seen: {listed_values(roles)}).",
            "If one of them is, pass --word ROLE=leader. Otherwise include the log of the leader.",
        )


class _Checker:
    """Applies the rules to each election of a trace.

    Attributes:
        groups: the distinct groups that the events name.
        by_group: there are several. Otherwise the events without a group belong to the only election.
    """

    def __init__(self, trace: Trace, statuses: Sequence[Status], words: Mapping[str, str]) -> None:
        self._trace = trace
        self._statuses = statuses
        self._words = words
        self.roles = roles_in(statuses, words)
        self._crashes = bool(header_value(trace.header, "crashes"))
        self._synonym = next((status.synonym for status in statuses if status.synonym), "")
        self.groups = {status.group for status in statuses if status.group is not None}
        self.by_group = has_several_groups(statuses)
        self.elections = elections_in(statuses, self.roles, by_group=self.by_group)
        # Events without a group may belong to different groups, so they cannot refute each other.
        self._ungrouped = next(
            (election for election in self.elections if self.by_group and election.group is None), None
        )
        self._checked = [election for election in self.elections if election is not self._ungrouped]

    @cached_property
    def _last_events(self) -> dict[str, int]:
        columns = columns_of(self._trace)
        rows = zip(columns.nodes, pairwise(columns.starts.tolist()), strict=True)
        return {node: int(columns.index[end - 1]) for node, (start, end) in rows if start < end}

    @cached_property
    def _has_state(self) -> Marks:
        return marks_of(self._trace.events, "before") | marks_of(self._trace.events, "variables")

    @cached_property
    def _positions(self) -> Numbers:
        """The position of each event in a linear extension of the known order, or else in the file."""
        order = known_order(self._trace)
        return (
            np.argsort(order.linear_extension) if isinstance(order, KnownOrder) else np.arange(len(self._trace.events))
        )

    @cached_property
    def _needs_groups(self) -> bool:
        """Whether the trace would not be accepted as a single election."""
        if not self.by_group:
            return False
        (whole,) = elections_in(self._statuses, self.roles, by_group=False)
        result = self._result_of(whole)
        return result is not None and result.outcome is not TraceOutcome.ACCEPTED

    @cached_property
    def _needs_order(self) -> bool:
        """Whether leaders without terms are compared."""
        leaders = (
            {leadership.node for leadership in election.leaderships if leadership.term is None}
            for election in self._checked
        )
        return any(len(nodes) > 1 for nodes in leaders)

    @property
    def _needs_crashes(self) -> bool:
        """Whether such leaders may end without a record."""
        return self._crashes and self._needs_order

    @property
    def _needs_messages(self) -> bool:
        """Whether the messages that order such leaders are matched by an assumption."""
        return self._needs_order and bool(describe_assumed_messages(self._trace))

    @property
    def _needs_last_terms(self) -> bool:
        """Whether some leader records its role apart from its term."""
        return any(election.infers_terms for election in self._checked)

    @cached_property
    def _needs_idle_resignations(self) -> bool:
        """Whether a node resigns although it is not known to lead, and another one leads."""
        leaders = {leadership.node for election in self._checked for leadership in election.leaderships}
        return any(leaders - {node} for election in self.elections for node in election.resigning)

    @cached_property
    def _needs_early_step_downs(self) -> bool:
        """Whether a leader enters the term of another one before it records that it has stepped down."""
        return any(self._unclear_term(election, trusts_step_downs=False) for election in self._checked)

    def assumed(self) -> dict[str, bool]:
        """Return a flag for each assumption that an acceptance rests on."""
        flags = {
            "by_groups": self._needs_groups,
            "by_crashes": self._needs_crashes,
            "by_last_terms": self._needs_last_terms,
            "by_idle_resignations": self._needs_idle_resignations,
            "by_early_step_downs": self._needs_early_step_downs,
            "by_assumed_messages": self._needs_messages,
        }
        return {name: True for name, is_set in flags.items() if is_set}

    def result(self) -> Exclusion:
        """Return the worst result of all elections, or an acceptance that says what was tested."""
        results = [(result, election) for election in self._checked if (result := self._result_of(election))]
        if not results:
            return Exclusion(TraceOutcome.ACCEPTED, EXCLUDED, self._summary(""))
        worst, election = min(results, key=lambda pair: (_WORST_FIRST.index(pair[0].outcome), pair[0].at))
        if worst.outcome is TraceOutcome.ACCEPTED:
            worst = replace(worst, by_timestamps=any(result.by_timestamps for result, _ in results))
        if self.by_group:
            worst = replace(worst, reason=f"{self._name(election)}: {worst.reason}")
        return replace(worst, reason=self._summary(worst.reason)) if worst.outcome is TraceOutcome.ACCEPTED else worst

    def _name(self, election: Election) -> str:
        return f"{self._synonym or 'group'} {shortened(election.group)}"

    def _result_of(self, election: Election) -> Exclusion | None:
        """Return a violation, or the comparison of the leaders without a term; None if there is neither."""
        fall, shared = self._falling_term(election), self._two_leaders(election)
        if fall and shared and shared.outcome is TraceOutcome.REJECTED:
            core = {member.place: member for member in (*fall.core, *shared.core)}
            return replace(fall, reason=f"{fall.reason}\nAlso, {shared.reason}", core=tuple(core.values()))
        return fall or shared or self._overlap(election)

    def _falling_term(self, election: Election) -> Exclusion | None:
        if not election.falls:
            return None
        before, after = min(election.falls, key=lambda pair: pair[1].at)
        earlier = self._trace.events[before.at]
        event = self._trace.events[after.at]
        reason = f"{placed(event)}, but it was in term {earlier.term} before ({earlier.place})"
        core = (witness(event, f"term {event.term}"), witness(earlier, f"term {earlier.term}"))
        return Exclusion(TraceOutcome.REJECTED, TERM_FALLS, reason, core, after.at)

    def _two_leaders(self, election: Election) -> Exclusion | None:
        # A node's own word is the better witness, so a report counts only for a leadership that is not recorded.
        recorded = {
            (leadership.node, leadership.term) for leadership in election.leaderships if leadership.records_term
        }
        leaderships = election.leaderships + [
            Leadership(node, term, True, status.at, status.at)
            for (node, term), status in election.reports.items()
            if (node, term) not in recorded
        ]
        if not self._trace.header.gaps:
            return self._shared_term(leaderships)
        if certain := self._shared_term([leadership for leadership in leaderships if leadership.records_term]):
            return certain
        if possible := self._shared_term(leaderships):
            reason = (
                f"{possible.reason}, unless a change of term is missing: the trace has gaps. Log `term` with `role`"
            )
            return replace(possible, outcome=TraceOutcome.UNKNOWN, reason=reason)
        return None

    def _shared_term(self, leaderships: Sequence[Leadership]) -> Exclusion | None:
        first_of_term: dict[int | None, Leadership] = {}
        for second in sorted(leaderships, key=lambda leadership: leadership.start):
            first = first_of_term.setdefault(second.term, second)
            if second.term is not None and first.node != second.node:
                one, one_does = self._source(first)
                two, two_does = self._source(second)
                reason = f"term {second.term} has two leaders: {one} and {two}"
                events = self._trace.events
                core = (witness(events[second.start], two_does), witness(events[first.start], one_does))
                return Exclusion(TraceOutcome.REJECTED, TWO_LEADERS, reason, core, second.start)
        return None

    def _source(self, leadership: Leadership) -> tuple[str, str]:
        """Return a leader with the location that makes it known, and a label for the event there."""
        event = self._trace.events[leadership.start]
        leads = f"leads term {leadership.term}"
        if event.node == leadership.node:
            return f"{event.node} ({event.place})", leads
        return (
            f"{leadership.node} (according to {event.node}, {event.place})",
            f"reports that {leadership.node} {leads}",
        )

    def _overlap(self, election: Election) -> Exclusion | None:
        """Check the leaderships without a term like the sections of a lock."""
        leaderships = [leadership for leadership in election.leaderships if leadership.term is None]
        if len({leadership.node for leadership in leaderships}) < 2:
            return None
        result = exclusion(self._trace, [self._section(leadership, election.group) for leadership in leaderships])
        if result.outcome is not TraceOutcome.ACCEPTED or not self._crashes:
            return result
        changes = list(pairwise(self._in_succession(leaderships)))
        if early := next(filter(None, starmap(self._within_lease, changes)), None):
            return early
        # Silence is evidence of a crash only if leaders repeat their role while they run.
        for leadership, successor in changes:
            are_repeated = all(tenure.start != tenure.confirmed for tenure in (leadership, successor))
            if not are_repeated and not leadership.resigns and leadership.node != successor.node:
                one = self._trace.events[leadership.confirmed]
                two = self._trace.events[successor.start]
                reason = (
                    f"{placed(one)} and does not resign; then {placed(two)}. The trace does not show whether "
                    f"{one.node} had crashed. Log each renewal of a leadership, or its end as `{RESIGNED}`"
                )
                core = (witness(two, "next leader"), witness(one, "may still lead"))
                return Exclusion(TraceOutcome.UNKNOWN, UNFINISHED, reason, core, successor.start)
        return result

    def _within_lease(self, leadership: Leadership, successor: Leadership) -> Exclusion | None:
        """Reject a successor that begins before the lease of a silent leader can have expired."""
        header, order = self._trace.header, known_order(self._trace)
        lease = header_value(header, "lease")
        is_silent = leadership.end is None or (
            isinstance(order, KnownOrder) and order.before(successor.start, leadership.end) and not leadership.resigns
        )
        if lease is None or header.gaps or not is_silent or leadership.node == successor.node:
            return None
        renewed, begins = columns_of(self._trace).row[[leadership.confirmed, successor.start]]
        if int(self._times.latest[begins]) >= int(self._times.earliest[renewed]) + lease:
            return None
        one, two = (self._trace.events[at] for at in (leadership.confirmed, successor.start))
        reason = (
            f"{placed(one)} and does not resign; {placed(two)} before its lease of "
            f"{format_duration(lease, header.unit)} has expired, {IF_CLOCKS_AGREE}"
        )
        core = (witness(two, "next leader"), witness(one, "still has the lease"))
        return Exclusion(TraceOutcome.REJECTED, "overlap seen", reason, core, successor.start, by_timestamps=True)

    @cached_property
    def _times(self) -> Intervals:
        trace = self._trace
        return recorded_intervals(trace, columns_of(trace), marks_of(trace.events, "time"), trace.header.skew or 0)

    def _section(self, leadership: Leadership, group: str | None) -> Section:
        """Return the period in which a node is known to lead."""
        end = leadership.end
        if self._crashes and not leadership.resigns:
            # The next role may be that of a restarted process. Without one, the node leads as long as it logs.
            end = self._last_events[leadership.node] if end is None else self._last_sign(leadership, end, group)
        return Section(leadership.node, leadership.start, end)

    def _last_sign(self, leadership: Leadership, end: int, group: str | None) -> int:
        """Return the last event of a leadership that shows the leader's role, be it as an earlier one."""
        columns = columns_of(self._trace)
        later = columns.index[columns.row[leadership.confirmed] + 1 : columns.row[end] + 1]
        for at in later[self._has_state[later] | (later == end)][::-1].tolist():
            event = self._trace.events[at]
            for owner, name, value, is_before, state in claims_of(event):
                is_own_role = (owner, name) == (None, "role") and (
                    is_before or (at != end and state is event.variables)
                )
                if is_own_role and may_conflict(name, value, self._words) and group in (None, group_in(state, event)):
                    return int(at)
        return leadership.confirmed

    def _in_succession(self, leaderships: Sequence[Leadership]) -> list[Leadership]:
        """Sort leaderships that do not conflict."""
        if len({leadership.node for leadership in leaderships if leadership.term is None}) > 1:
            return sorted(leaderships, key=lambda leadership: int(self._positions[leadership.start]))
        return sorted(leaderships, key=lambda leadership: leadership.term or 0)

    def _summary(self, comparison: str) -> str:
        """Describe an accepted trace. `comparison` describes an election without terms, if there is one."""
        successions = [self._in_succession(election.leaderships) for election in self._checked]
        changes = sum(one.node != two.node for succession in successions for one, two in pairwise(succession))
        terms = {
            f"{holder.node} of term {holder.term}" + (f" in {self._name(election)}" if self.by_group else ""): None
            for election, succession in zip(self._checked, successions, strict=True)
            for holder in succession
            if holder.term is not None
        }
        parts = [comparison] if comparison else []
        if terms:
            shown = ", ".join(list(terms)[:_MAX_DESCRIBED]) + (", …" if len(terms) > _MAX_DESCRIBED else "")
            parts.append(f"{counted(len(terms), 'term')} with one leader{' each' if len(terms) > 1 else ''}: {shown}")
        if not parts:
            nodes = sorted({leadership.node for succession in successions for leadership in succession})
            several = "only one node is ever the leader of each group"
            parts.append(several if len(nodes) > 1 else f"only {nodes[0]} is ever a leader" if nodes else "no leader")
        source = f" (by `{self._synonym}`)" if self._synonym else ""
        scope = f" in {counted(len(self.groups), 'group')}{source}" if self.by_group else ""
        parts.append((counted(changes, "change") if changes else "no change") + f" of leader{scope}")
        if any(election.compared_terms for election in self._checked):
            parts.append("the term of a node never decreases")
        if self._needs_groups:
            parts.append(f"it is assumed that each `{self._synonym or 'group'}` has its own election")
        if self._needs_last_terms:
            parts.append("a leader without a term is assumed to lead the last term of its node")
        if self._needs_idle_resignations:
            parts.append("a node that resigns without a recorded leadership is assumed not to have led")
        if self._needs_early_step_downs:
            parts.append("a leader that enters a new term and later steps down is assumed not to lead it")
        if self._needs_crashes:
            parts.append("a leader that falls silent is assumed to have crashed")
        return "; ".join(parts) + (describe_assumed_messages(self._trace) if self._needs_messages else "")

    def omissions(self) -> Iterator[Omission]:
        """Yield the reasons why the absence of a violation does not justify an acceptance."""
        for find in (self._missing_term, self._unclear_term, self._unrecorded_leader):
            if omission := next(filter(None, map(find, self._checked)), None):
                yield omission
        yield from filter(None, (self._leadership_before_trace(), self._unread_group()))
        if (ungrouped := min(self._ungrouped_claims(), default=None)) is not None:
            event = self._trace.events[ungrouped]
            reason = f"{placed(event)} without a group, but other events have one."
            yield Omission(_MISSING_FIELD, reason, f"Record `{self._synonym or 'group'}` with every role and term.")
        if self._synonym and self.by_group and not self._groups_are_evident():
            yield Omission(
                "unclear group",
                f"The leaders conflict unless each value of `{self._synonym}` has its own election.",
                f"If it does, pass a mapping file with `group = {self._synonym}`.",
            )
        elif (self.by_group or self._crashes) and all(len(election.nodes) < 2 for election in self._checked):
            reason = "No election has the roles or terms of more than one node, so the trace cannot show a conflict."
            yield Omission("one node", reason, "Pass the complete logs of all nodes together.")

    def _unread_group(self) -> Omission | None:
        """Find a leader without a term whose roles may belong to several elections, and so not end each other."""
        if not self._needs_order:
            return None
        leaders = {one.node for election in self._checked for one in election.leaderships if one.term is None}
        seen: dict[tuple[str, str | None, str], str] = {}
        events = self._trace.events
        may_have_label = marks_of(events, "group") | marks_of(events, "other") | marks_of(events, "variables")
        for status in (status for status in self._statuses if may_have_label[status.at]):
            event = events[status.at]
            for name, value in group_labels(event) if status.node in leaders and status.role is not None else ():
                if seen.setdefault((status.node, status.group if self.by_group else None, name), value) != value:
                    reason = f"The roles of {status.node} differ in `{name}` ({event.place}), but not in their group."
                    return Omission("unclear group", reason, "Name the election of each role in `group` alone.")
        return None

    def _ungrouped_claims(self) -> Iterator[int]:
        """Yield the events without a group that may violate a rule in some group."""
        if self._ungrouped is None:
            return
        leaders = {leadership.node for election in self._checked for leadership in election.leaderships}
        yield from (leadership.start for leadership in self._ungrouped.leaderships)
        yield from (after.at for _, after in self._ungrouped.falls)
        for (node, term), status in self._ungrouped.reports.items():
            if term is not None or node not in leaders:
                yield status.at

    def _missing_term(self, election: Election) -> Omission | None:
        with_term = {leadership.node for leadership in election.leaderships if leadership.term is not None}
        recorded = {leadership.node for leadership in election.leaderships}
        with_term |= {node for node, term in election.reports if term is not None and node not in recorded}
        for leadership in election.leaderships:
            if leadership.term is None and with_term - {leadership.node}:
                reason = f"{placed(self._trace.events[leadership.start])} without a term, but other leaders have one."
                return Omission(_MISSING_FIELD, reason, "Record `term` for every leader, so that they can be compared.")
        return None

    def _unrecorded_leader(self, election: Election) -> Omission | None:
        """Find a leader that is only reported, and without a term. A report may be stale, so its time says little."""
        leaders = {leadership.node for leadership in election.leaderships}
        for (node, term), status in election.reports.items():
            if term is None and node not in leaders:
                place = self._trace.events[status.at].place
                reason = f"{status.node} follows {node} ({place}), but the trace does not show when {node} led."
                return Omission("unknown start", reason, f"Include the log of {node}.")
        return None

    def _leadership_before_trace(self) -> Omission | None:
        """Find a node whose first role, at all or in a group, is a resignation, while others lead without a term."""
        others = {
            leadership.node
            for election in self._checked
            for leadership in election.leaderships
            if leadership.term is None
        }
        roles = [status for status in reversed(self._statuses) if status.role is not None]
        first_roles = {(status.node, status.group if self.by_group else None): status for status in roles}
        first_roles |= {(status.node, None): status for status in roles}  # A resignation without a group ends any.
        for status in first_roles.values():
            if status.role in self.roles.resigning and not others <= {status.node}:
                reason = f"{placed(self._trace.events[status.at])}, but the trace does not show since when it had led."
                return Omission("unknown start", reason, "Include the earlier part of its log.")
        return None

    def _unclear_term(self, election: Election, *, trusts_step_downs: bool = True) -> Omission | None:
        """Find a leader that enters the term of another leader, and does not say that it has stepped down."""
        leader_of = {term: node for node, term in election.reports}
        leader_of |= {leadership.term: leadership.node for leadership in election.leaderships}
        entered_by: dict[int | None, str] = {}
        for leadership in election.leaderships:
            for status in () if leadership.steps_down and trusts_step_downs else leadership.later_terms:
                other = leader_of.get(status.term) or entered_by.setdefault(status.term, status.node)
                if other != status.node:
                    does = "leads" if status.term in leader_of else "also enters as a leader"
                    reason = (
                        f"{status.node} is a leader when it enters term {status.term} "
                        f"({self._trace.events[status.at].place}), which {other} {does}."
                    )
                    return Omission(_MISSING_FIELD, reason, "Record `role` whenever a leader steps down.")
        return None

    def _groups_are_evident(self) -> bool:
        """Whether a synonym may be trusted: the verdict does not need it, or nodes and groups meet as replicas do."""
        led = [election for election in self._checked if election.leaderships]
        memberships = Counter(node for election in self._checked for node in election.nodes)
        are_replicas = all(len(election.nodes) > 1 for election in led) and max(memberships.values()) > 1
        return are_replicas or not self._needs_groups


DEFINITION = TraceCheck(
    CHECK,
    "Each term has at most one leader.",
    lambda trace, options: check(trace, words_of(trace, options)),
    options=("words",),
    header_fields=("words", "crashes"),
    subjects=frozenset({Subject.ROLES, Subject.MESSAGES, Subject.TIMES}),
)
