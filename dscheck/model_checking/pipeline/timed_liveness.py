"""The searches of a timed check with liveness properties.

A search for cycles cannot merge zones, so it may be huge. Two shortcuts come first: a lasso at drift 0 refutes the
check (`drift_free_lassos.py`), and deadlines prove its liveness properties (`generous_deadlines.py`). Each follows a
brief search that decides most checks without it.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from math import inf
from typing import NamedTuple

from dscheck.base.limits import LimitReached, SearchEnd, end_of
from dscheck.model_checking.engines.merging import FINISHED, not_searched, with_notes
from dscheck.model_checking.engines.thresholds import (
    DRIFT_FREE_STATES,
    STATES_BEFORE_DEADLINES,
    STATES_BEFORE_DRIFT_FREE,
)
from dscheck.model_checking.pipeline.drift_free_lassos import (
    Attempt,
    attempt_without_drift,
    is_conclusive,
    may_try_without_drift,
)
from dscheck.model_checking.pipeline.generous_deadlines import may_try_deadlines, needs_larger_searches, proved_deadline
from dscheck.model_checking.pipeline.lowering import lower_without_drift
from dscheck.model_checking.search.cycle_schedule import FIRST_CYCLE_CHECK
from dscheck.model_checking.search.exploration import Exploration, Violation
from dscheck.model_checking.verdicts.running_check import RunningCheck
from dscheck.results.verdict import Outcome

Search = Callable[[RunningCheck], Exploration]


class TimedResult(NamedTuple):
    """The result of all these searches.

    Attributes:
        remaining: The check without the properties that a shortcut has decided.
        exploration: The result for its system.
        lassos: The confirmed lassos at drift 0. If there are any, one of them decides the check.
    """

    remaining: RunningCheck
    exploration: Exploration
    lassos: Mapping[str, Violation]


def search_timed_liveness(check: RunningCheck, search: Search) -> TimedResult:
    """Search a timed check that has liveness properties."""
    max_states = check.limits.max_states or inf
    latest = None  # of the searches of the whole check
    drift_free = None
    attempt = Attempt({}, is_exhausted=True)
    try:
        if may_try_without_drift(check):
            latest = search(check.limited_to(STATES_BEFORE_DRIFT_FREE))
            if latest.end.forbids_restart or is_conclusive(check, latest):
                return TimedResult(check, latest, {})
            drift_free = lower_without_drift(check)
            attempt = attempt_without_drift(check, drift_free, STATES_BEFORE_DRIFT_FREE)
            if attempt.lassos:
                return _refuted(check, search, attempt.lassos, latest)

        if may_try_deadlines(check):
            if latest is None or latest.end not in FINISHED:
                latest = search(check.limited_to(STATES_BEFORE_DEADLINES))
            is_large = latest.end is SearchEnd.MAX_STATES
            if (is_large or needs_larger_searches(check, latest)) and (deadline := proved_deadline(check)):
                return _proved(check, search, deadline)
            if not is_large or max_states <= STATES_BEFORE_DEADLINES:
                return TimedResult(check, latest, {})

        if latest is not None and latest.end in FINISHED:
            return TimedResult(check, latest, {})
        if latest is not None and not attempt.is_exhausted and max_states > DRIFT_FREE_STATES:
            attempt = attempt_without_drift(check, drift_free, DRIFT_FREE_STATES)
            if attempt.lassos:
                return _refuted(check, search, attempt.lassos, latest)

        return TimedResult(check, search(check), {})
    except KeyboardInterrupt as interrupt:
        if latest is None:
            raise
        return TimedResult(check, replace(latest, end=end_of(interrupt)), {})


def with_lassos(exploration: Exploration, lassos: Mapping[str, Violation]) -> Exploration:
    """Add the lassos at drift 0 to the result for the other properties."""
    return replace(
        exploration,
        outcomes={**exploration.outcomes, **dict.fromkeys(lassos, Outcome.VIOLATED)},
        violations={**exploration.violations, **lassos},
    )


def _refuted(check: RunningCheck, search: Search, lassos: Mapping[str, Violation], latest: Exploration) -> TimedResult:
    """Give the other properties the states that a search with drift stores before a lasso can end it."""
    others = replace(check, system=check.system.without_checking(lassos)).limited_to(FIRST_CYCLE_CHECK)
    try:
        result = search(others.for_purpose("the other properties"))
    except LimitReached as limit:
        result = not_searched(others.system, latest, limit.end)
    if result.end is SearchEnd.MAX_STATES:
        result = replace(result, end=SearchEnd.FOUND)
    return TimedResult(others, result, lassos)


def _proved(check: RunningCheck, search: Search, deadline: str) -> TimedResult:
    """Search for the safety properties alone, which lets zones merge."""
    names = [prop.name for prop in check.system.properties if prop.instances]
    others = replace(check, system=check.system.without_checking(names))
    result = search(others.for_purpose("the other properties"))
    return TimedResult(others, with_notes(result, f"{', '.join(names)}: proved `{deadline}` in a separate search"), {})
