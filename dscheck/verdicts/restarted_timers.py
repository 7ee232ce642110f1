"""Finds the timers whose expiry a liveness verdict assumes although `start` keeps restarting them.

`start` does not postpone a running timer, so weak fairness makes it expire. Many real timers are postponed. The
properties that hold are therefore checked again with each `start` discharging the timeout.
"""

from dataclasses import replace

from dscheck.limits import SearchEnd
from dscheck.model.lowering.timers import timeout_obligations, with_starts_discharging
from dscheck.model.system import System
from dscheck.property_kinds import Method
from dscheck.results.verdict import Outcome
from dscheck.search.exploration import Exploration
from dscheck.verdicts.follow_up_searches import Search


def with_restart_assumptions(system: System, exploration: Exploration, search: Search) -> Exploration:
    """List the restarted timers that a liveness property needs in order to hold.

    They are all listed for a property that is checked only up to a depth, and for `chance` and `mean`.
    """
    live = [prop for prop in system.properties if prop.instances and prop.method is Method.FAIR_CYCLES]
    properties = tuple(prop for prop in live if exploration.outcomes[prop.name] is Outcome.HOLDS)
    untested = [prop.name for prop in system.properties if prop.method is Method.PROBABILITIES]
    if exploration.end is SearchEnd.MAX_DEPTH:
        untested += [prop.name for prop in live if exploration.outcomes[prop.name] is Outcome.UNKNOWN]
    timers = [
        timer
        for timer in (timeout_obligations(system.rules) if properties or untested else ())
        if with_starts_discharging(system.rules, [timer]) != list(system.rules)
    ]

    def outcomes_without(postponed: list[str]) -> dict[str, Outcome]:
        """Return the outcomes of the properties that do not hold if `start` postpones these timers."""
        variant = replace(system, rules=tuple(with_starts_discharging(system.rules, postponed)), properties=properties)
        result = search(variant, "")
        outcomes = {prop.name: result.outcomes[prop.name] for prop in properties}
        return {name: outcome for name, outcome in outcomes.items() if outcome is not Outcome.HOLDS}

    texts = [_text(f"timer {timer}", name, Outcome.UNKNOWN) for name in untested for timer in timers]
    dependent = outcomes_without(timers) if timers and properties else {}
    alone = dict.fromkeys(timers, dependent)
    if dependent and len(timers) > 1:
        alone = {timer: outcomes_without([timer]) for timer in timers}
    for name, outcome in dependent.items():
        needed = [timer for timer in timers if name in alone[timer]]
        subjects = [f"timer {timer}" for timer in needed] or [f"one of the timers {', '.join(timers)}"]
        texts += [_text(subject, name, outcome) for subject in subjects]
    return replace(exploration, assumptions=(*exploration.assumptions, *texts))


def _text(subject: str, name: str, outcome: Outcome) -> str:
    """State the assumption, given the outcome of a property without it."""
    reason = f"{name} needs this" if outcome is Outcome.VIOLATED else f"{name} was not decided without this"
    return f"{subject} expires even if `start` keeps restarting it ({reason})"
