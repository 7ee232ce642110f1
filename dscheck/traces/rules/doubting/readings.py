"""One way to read a trace for rules, and the other ways that the log leaves open.

A reading fixes how fine the timestamps are, and which node an unclear value stands for. It has the columns in the
order of the lines, and in up to three other orders. All of these are built only on demand.
"""

from dataclasses import replace
from functools import cached_property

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
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import marks_of, packed, times_of
from dscheck.traces.logs.templates.needs import declares_lines
from dscheck.traces.rules.doubting.export_views import with_unordered_ties
from dscheck.traces.rules.evaluating.claim_terms import ORDERING
from dscheck.traces.rules.evaluating.columns import Log
from dscheck.traces.rules.evaluating.node_aliases import Aliases
from dscheck.traces.rules.evaluating.shared_outputs import in_order_of_lines
from dscheck.traces.rules.log_facts import LogFacts


class RuleReading:
    """One reading of a trace.

    Args:
        is_finished: the run came to rest.
        is_fine: whole seconds are taken as exact.
        assumed_aliases: a guess at the nodes that some unclear values stand for.
    """

    def __init__(
        self,
        rules: RuleFile,
        trace: Trace,
        facts: LogFacts,
        *,
        is_finished: bool = False,
        is_fine: bool = False,
        assumed_aliases: Aliases | None = None,
    ) -> None:
        self.rules = rules
        self.facts = facts
        self._fine_trace = trace
        self._is_finished = is_finished
        self._is_fine = is_fine
        self._assumed_aliases = assumed_aliases

    @cached_property
    def trace(self) -> Trace:
        """The coarse reading, if there is one. It decides most claims, so that the fine one is seldom built."""
        coarse = None if self._is_fine else coarse_reading(self._fine_trace)
        return coarse or self._fine_trace

    @cached_property
    def log(self) -> Log:
        """The columns of the trace."""
        return self._log_of(self.trace)

    def _log_of(self, trace: Trace) -> Log:
        return Log(
            trace,
            has_templates=bool(self.rules.templates),
            ends=self.facts.ends,
            terms=self.rules.terms(),
            times=self.facts.times,
            declares_lines=declares_lines(self.rules),
            is_finished=self._is_finished,
            has_durations=not uses(self.rules.terms(), CUT_SHORT) or self.facts.has_durations(trace),
            node_fields=self.rules.node_fields,
            assumed_aliases=self._assumed_aliases,
        )

    def awaits_end(self, claim: Claim) -> bool:
        """Return whether a claim is `has_ended(stopped) implies …`, and the run has not ended."""
        return bool(claim.stop) and not self._is_finished and not len(self.log.members(claim.stop))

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
        return None if self.trace is self._fine_trace else self._derived(self._assumed_aliases, is_fine=True)

    def with_aliases(self, aliases: Aliases) -> RuleReading:
        """Return a reading in which some unclear values stand for the given nodes."""
        return self._derived(aliases, is_fine=False)

    def _derived(self, aliases: Aliases | None, *, is_fine: bool) -> RuleReading:
        trace = self._fine_trace
        return RuleReading(
            self.rules, trace, self.facts, is_finished=self._is_finished, is_fine=is_fine, assumed_aliases=aliases
        )

    # --- Other orders ---

    @cached_property
    def without_tie_order(self) -> Log | None:
        """The log without the order of those lines that an export has lost, if there are any."""
        trace = with_unordered_ties(self.trace)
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
