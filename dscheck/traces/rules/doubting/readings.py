"""One way to read a trace for rules, and the other ways that the log leaves open.

A reading fixes how fine the timestamps are, and which node an unclear value stands for. It has the columns in the
order of the lines, and in up to three other orders. All of these are built only on demand.
"""

from dataclasses import field, replace
from functools import cached_property
from itertools import count

from dscheck.base.record import record
from dscheck.language.rules.terms import (
    CUT_SHORT,
    Claim,
    RuleFile,
    is_timestamp,
    terms_of,
    uses,
)
from dscheck.traces.causality.known_order import is_declared_total
from dscheck.traces.causality.whole_seconds import coarse_reading, times_along_lines
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Event, Place, Trace
from dscheck.traces.events.packed_events import marks_of, nodes_in, packed, times_of
from dscheck.traces.logs.syntax.unordered_lines import tied_events
from dscheck.traces.rules.evaluating.claim_terms import ORDERING
from dscheck.traces.rules.evaluating.columns import Log
from dscheck.traces.rules.evaluating.node_aliases import Aliases
from dscheck.traces.rules.evaluating.shared_outputs import OWN_NODE, in_order_of_lines
from dscheck.traces.rules.log_facts import LogFacts


@record
class RuleReading:
    """One reading of a trace.

    Attributes:
        logged: the trace as it was read, in which whole seconds are exact.
        is_finished: the run came to rest.
        is_fine: whole seconds are taken as exact.
        assumed_aliases: a guess at the nodes that some unclear values stand for.
    """

    rules: RuleFile
    logged: Trace
    facts: LogFacts
    is_finished: bool
    is_fine: bool = False
    assumed_aliases: Aliases = field(default_factory=dict)

    @cached_property
    def trace(self) -> Trace:
        """The coarse reading, if there is one. It decides most claims, so that the fine one is seldom built."""
        coarse = None if self.is_fine else coarse_reading(self.logged)
        return coarse or self.logged

    @cached_property
    def log(self) -> Log:
        """The columns of the trace."""
        return self._log_of(self.trace)

    def _log_of(self, trace: Trace) -> Log:
        return Log(
            trace,
            self.rules,
            ends=self.facts.ends,
            times=self.facts.times,
            is_finished=self.is_finished,
            has_durations=not uses(self.rules.terms(), CUT_SHORT) or self.facts.has_durations(trace),
            assumed_aliases=self.assumed_aliases,
        )

    def awaits_end(self, claim: Claim) -> bool:
        """Return whether a claim is `has_ended(stopped) implies …`, and the run has not ended."""
        return bool(claim.stop) and not self.is_finished and not len(self.log.members(claim.stop))

    def uses_time(self, claim: Claim) -> bool:
        """Return whether a claim reads timestamps, or an order that they give."""
        terms = terms_of(claim)
        if any(map(is_timestamp, terms)):
            return True
        return uses(terms, *ORDERING) and self.log.order.times is not None and not is_declared_total(self.trace)

    # --- Other readings ---

    @cached_property
    def fine(self) -> RuleReading | None:
        """The reading that takes whole seconds as exact, unless this one does."""
        return None if self.trace is self.logged else replace(self, is_fine=True)

    # --- Other orders ---

    @cached_property
    def without_tie_order(self) -> Log | None:
        """The log without the order of those lines that an export has lost, if there are any."""
        trace = _with_unordered_ties(self.trace)
        return None if trace is None else self._log_of(trace)

    @cached_property
    def by_lines(self) -> Log | None:
        """The log in which the lines of a file also order its different nodes, if a file has several."""
        trace = in_order_of_lines(self.trace, self.facts.shared_outputs)
        return None if trace is None else self._log_of(trace)

    @cached_property
    def by_time(self) -> tuple[Log, int] | None:
        """The log with each file's events in the order of their timestamps, and the first event that this moves."""
        events = packed(self.trace.events).copied() if self.facts.file_nodes else None
        if events is None or is_declared_total(self.trace):
            return None
        names, node = events.nodes()
        seq = events.numbers("seq")
        times = times_of(events)
        backwards = []
        for code in (code for code, name in enumerate(names) if name in self.facts.file_nodes):
            own = np.flatnonzero((node == code) & marks_of(events, "time"))
            own = own[np.argsort(seq[own], kind="stable")]
            own_times = times_along_lines(self.trace, own, times[own])
            steps_back = own[1:][np.diff(own_times) < 0]
            backwards += steps_back[:1].tolist()
            seq[own[np.argsort(own_times, kind="stable")]] = seq[own]
        return (self._log_of(replace(self.trace, events=events)), backwards[0]) if backwards else None


def _with_unordered_ties(trace: Trace) -> Trace | None:
    """Return a trace in which only timestamps order the tied search hits of an export, or None if it has none.

    Each line of a tie after the first is moved to a further node, which rules cannot see.
    """
    ties = tied_events(trace, trace.unparsed)
    if not ties or is_declared_total(trace):
        return None
    lanes: dict[Place, int] = {}
    for tie in ties:
        places = dict.fromkeys(trace.events[at].place for at in tie)
        lanes.update(zip(places, count()))
    bases = dict(trace.time_bases)
    sizes: dict[str, int] = {}

    def in_its_lane(event: Event) -> Event:
        lane = lanes.get(event.place)
        node = f"{event.node} ({lane})" if lane else event.node
        sizes[node] = sizes.get(node, 0) + 1
        if event.node in bases:
            bases[node] = bases[event.node]
        other = {"node": event.node, **event.other, OWN_NODE: event.node}
        seq = event.seq if node in trace.edges.numbered else sizes[node]
        return replace(event, node=node, seq=seq, other=other)

    events = packed(trace.events).mapped(in_its_lane)
    return replace(trace, events=events, header=replace(trace.header, nodes=nodes_in(events)), time_bases=bases)
