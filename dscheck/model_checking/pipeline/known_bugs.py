"""Tests the bounds of a trial against the *known bugs*: the violations that other checks of the file expect.

    check bug: TRUNCATE = false expect violates terms_rise      needs three terms
    check repaired: TRUNCATE = true expect holds                does not finish

Under `constraint term <= 1`, `repaired` holds even without its repair. So the trial prefers bounds under which `bug`
is still met, and otherwise says that it is not.
"""

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from dscheck.base.diagnostics import SpecError
from dscheck.base.property_kinds import KINDS, Claim
from dscheck.base.wording import listed
from dscheck.language import syntax
from dscheck.model_checking.model.plans import Plan, plans_of
from dscheck.model_checking.search.queries import queries_of
from dscheck.model_checking.verdicts.expectations import expected_property
from dscheck.model_checking.verdicts.running_check import RunningCheck
from dscheck.model_checking.verdicts.unfinished.bounds import Bounds, combined
from dscheck.model_checking.verdicts.unfinished.causes import Cause, parts_at
from dscheck.results.verdict import Outcome

# Returns the outcome of the property that a check expects to be violated, under bounds and within these CPU seconds.
BugSearch = Callable[[Plan, Bounds, float], Outcome]

_MAX_LISTED = 3
_SHARE_OF_A_SEARCH = 0.5  # of the remaining time


class KnownBugs:
    """The known bugs of the properties that a check expects to hold.

    Attributes:
        plans: The checks that expect them.
        seconds: The CPU time that is left for their searches. Half is kept for `left_out`.
    """

    def __init__(self, check: RunningCheck, search: BugSearch, seconds: float) -> None:
        self.plans = list(_bug_checks(check))
        self.seconds = seconds if self.plans else 0.0
        self._reserve = self.seconds / 2
        self._search = search
        self._known: list[tuple[Plan, Bounds, Outcome]] = []

    def levels_keeping(self, bug: Plan, causes: Sequence[Cause], levels: Sequence[int]) -> list[int] | None:
        """Return looser levels that keep a bug. None if these keep it already, or none were found."""

        def outcome_at(own: Sequence[int]) -> Outcome:
            seconds = _SHARE_OF_A_SEARCH * (self.seconds - self._reserve)
            return self._outcome(bug, combined(parts_at(causes, own)), seconds)

        if outcome_at(levels) is not Outcome.HOLDS:
            return None
        alone = [(at,) for at in sorted(range(len(causes)), key=lambda at: causes[at].is_size)]
        for turn in (*alone, tuple(range(len(causes)))):
            looser = list(levels)
            outcome = Outcome.HOLDS
            while outcome is Outcome.HOLDS and any(looser[at] < len(causes[at].series) for at in turn):
                for at in turn:
                    looser[at] = min(looser[at] + 1, len(causes[at].series))
                outcome = outcome_at(looser)
            if outcome is Outcome.VIOLATED:
                return looser
        return None

    def left_out(self, bounds: Bounds, omitted: Sequence[str]) -> Iterator[str]:
        """Yield a phrase for the bugs that a finished search under the bounds does not have."""
        plans = [plan for plan in self.plans if expected_property(plan.expectation) not in omitted]
        hidden = []
        for number, plan in enumerate(plans):
            if self._outcome(plan, bounds, self.seconds / (len(plans) - number)) is Outcome.HOLDS:
                hidden.append(f"check `{plan.name}`")
        if hidden:
            yield f"the violation expected by {listed(hidden, _MAX_LISTED)}, so a pass does not confirm a repair"

    def _outcome(self, plan: Plan, bounds: Bounds, seconds: float) -> Outcome:
        for other, tried, outcome in self._known:
            if other is plan and tried == bounds:
                return outcome
        if seconds <= 0:
            return Outcome.UNKNOWN
        start = time.process_time()
        outcome = self._search(plan, bounds, seconds)
        self.seconds = max(0.0, self.seconds - (time.process_time() - start))
        if outcome is not Outcome.UNKNOWN:
            self._known.append((plan, bounds, outcome))
        return outcome


def _bug_checks(check: RunningCheck) -> Iterator[Plan]:
    """Yield the checks as they are declared, since `--set` may repair their bugs. A sweep has one for all members."""
    if not isinstance(check.plan.expectation, syntax.ExpectHolds):
        return
    kinds = queries_of(check.system).kinds
    for declared in check.checked.checks:
        expected = expected_property(declared.expectation)
        if expected not in kinds or KINDS[kinds[expected]].claim not in {Claim.SAFETY, Claim.LIVENESS}:
            continue
        with suppress(SpecError):  # The settings of a check that is not selected may be invalid.
            plan, *_ = plans_of(check.checked, {}, partial(_is_member, declared))
            if not plan.every and not isinstance(plan.expectation, syntax.ExpectHolds):
                yield replace(plan, expectation=replace(plan.expectation, steps=None))


def _is_member(declared: syntax.Check, name: str) -> bool:
    return name.partition("[")[0] == declared.name.name
