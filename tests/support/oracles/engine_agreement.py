"""The engines that are compared with the definition, and the parts of a result on which they must agree."""

from dscheck.model_checking.engines.registry import ENGINES
from dscheck.model_checking.search.exploration import Exploration

OTHERS = [entry for entry in ENGINES if entry.stepper and entry.name != "definition"]


def found(exploration: Exploration) -> dict[str, object]:
    statistics = exploration.statistics
    return {
        "counts": (statistics.states, statistics.transitions, statistics.depth, exploration.end),
        "outcomes": dict(exploration.outcomes),
        "lengths": {name: violation.length for name, violation in exploration.violations.items()},
        "witnesses": {name: len(schedule.steps) for name, schedule in exploration.witnesses.items()},
        "fired": exploration.fired,
        "branches": exploration.branches,
        "unexercised": exploration.unexercised,
        "unevaluated": dict(exploration.unevaluated),
    }
