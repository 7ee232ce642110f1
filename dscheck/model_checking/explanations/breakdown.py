"""An estimate of which variables and channels account for the size of a state space.

States are sampled by random walks up to the depth that the search reached. The share of a variable is the Shannon
entropy of its entries, relative to the sum over all variables. Correlations between entries are ignored.
"""

from collections import Counter, defaultdict
from dataclasses import replace
from itertools import islice
from math import log2
from random import Random

from dscheck.base.limits import for_at_most
from dscheck.model_checking.engines.generated.stepper import GeneratedStepper
from dscheck.model_checking.model.constraints import restricted_rules
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.real_time import OVERDUE, ZONE
from dscheck.model_checking.model.system import System, Variable
from dscheck.model_checking.search.small_searches import walk
from dscheck.model_checking.search.stepper import Formulas

_SAMPLES = 600
_MIN_WALK = 5  # steps; a search may be stopped just after it has restarted
_MAX_WALK = 100  # steps
_MAX_LISTED = 4
_ROLE_NAMES = {
    "up": "the crashes",
    "cut": "the failed links",
    "paused": "the pauses",
    "budget": "the fault budgets",
    "honest": "the choice of Byzantine processes",
    "knowledge": "the order of events",
    "counter": "the counts of messages and steps",
    "reading": "the clock readings",
}


def breakdown_of(system: System, depth: int, seconds: float) -> str:
    """Name the largest shares. Return an empty string if no sample can be taken in `seconds` of CPU time."""
    steps = min(max(depth + 1, _MIN_WALK), _MAX_WALK)
    states = _sample(replace(system, rules=restricted_rules(system)), steps, seconds)
    bits: dict[Variable, float] = defaultdict(float)
    for slot, (variable, _) in enumerate(layout_of(system).slots):
        counts = Counter(state[slot] for state in states)
        bits[variable] += sum(count / len(states) * log2(len(states) / count) for count in counts.values())
    total = sum(bits.values())
    if not total:
        return ""
    shares: dict[str, float] = defaultdict(float)
    for variable in filter(bits.get, bits):
        shares[_name(system, variable)] += bits[variable] / total
    names = sorted(shares, key=lambda name: -shares[name])[:_MAX_LISTED]
    listing = ", ".join(f"{name} {shares[name]:.0%}" for name in names)
    return f"estimated shares of the state space: {listing}"


def _sample(system: System, depth: int, seconds: float) -> list[State]:
    states: list[State] = []
    random = Random(0)  # noqa: S311
    with for_at_most(seconds):
        stepper = GeneratedStepper(system, Formulas())
        initial, _ = stepper.initial()
        while initial and len(states) < _SAMPLES:
            visits = walk(stepper, random.choice(initial), random)
            states.extend(visit.state for visit in islice(visits, depth + 1))  # An interrupted walk counts so far.
    return states


def _name(system: System, variable: Variable) -> str:
    """Describe a variable in the terms of the spec. Those that the lowering adds for one purpose share a name."""
    if variable.role in {"kept", "due", "receipts"}:
        kind = variable.name.split()[-2]  # The name ends with the kind of message and its route.
        return f"the `{kind}` messages"
    if variable.role in _ROLE_NAMES:
        return _ROLE_NAMES[variable.role]
    if variable.role != "time":
        return "the history that the properties need" if variable.hidden else variable.description
    if system.timing is None:
        return "the timers"
    if variable.name != ZONE:
        return "the missed deadlines" if variable.name == OVERDUE else "the timeouts and messages that wait"
    durations = system.timing.durations
    names = [f"`{process}.{timer}`" for process, timer in durations.timers]
    names += ["messages"] * bool(durations.delay) + ["pauses"] * bool(durations.pauses)
    names += ["stored times"] * bool(durations.offsets)
    return f"the remaining times ({', '.join(names or ['deadlines'])})"
