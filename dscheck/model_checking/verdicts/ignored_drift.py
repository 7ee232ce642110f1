"""Withholds the pass of a check whose clocks are declared to drift, but show real time because they have no offset."""

from dataclasses import replace

from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.verdicts.expectations import CheckVerdict
from dscheck.results.verdict import Outcome

_NOTE = "the readings of a clock ignore its drift"


def without_ignored_drift(verdict: CheckVerdict, system: System, exploration: Exploration) -> CheckVerdict:
    """Make every outcome unknown that rests on the absence of runs. Counterexamples and witnesses remain valid."""
    if system.timing is None or not system.timing.ignored_drift:
        return verdict
    shown = {*exploration.violations, *exploration.witnesses}
    properties = []
    for prop in verdict.properties:
        if prop.name in shown or prop.outcome is Outcome.UNKNOWN:
            properties.append(prop)
        else:
            properties.append(replace(prop, outcome=Outcome.UNKNOWN, note=_NOTE, depth=None))
    violated = {prop.name for prop in verdict.properties if prop.outcome is Outcome.VIOLATED}
    has_runs = violated <= shown if verdict.met else not violated.isdisjoint(shown)
    is_refuted = verdict.outcome in {Outcome.VIOLATED, Outcome.DEADLOCK} and has_runs
    if is_refuted or verdict.outcome is Outcome.UNKNOWN:
        return replace(verdict, properties=tuple(properties))
    reason = (
        f"`now` of {', '.join(system.timing.ignored_drift)} ignores the drift, as a physical clock without an offset "
        "shows real time; use `clock monotonic drift …` to measure intervals, or state the `offset`"
    )
    return CheckVerdict(Outcome.UNKNOWN, None, reason, tuple(properties))
