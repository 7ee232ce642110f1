"""Additional counterexamples, found by searching again without a rule that a known counterexample uses."""

import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial

from dscheck.base.limits import SearchEnd
from dscheck.base.options import CheckOptions
from dscheck.base.progress import Observer
from dscheck.base.property_kinds import KINDS, Method
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.lowering.context import FALSE
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Exploration, Violation
from dscheck.model_checking.search.queries import DEADLOCK
from dscheck.model_checking.verdicts.timed_runs import doubt_about_fairness, has_times

MAX_SEARCHES = 12  # Maximum number of searches per requested counterexample.


def find_alternatives(
    system: System, exploration: Exploration, options: CheckOptions, observer: Observer
) -> tuple[Exploration, list[Violation]]:
    """Return the exploration and the additional violations. A note explains why there are fewer than requested."""
    start_time = time.monotonic() - exploration.statistics.seconds
    more = list[Violation]()
    native = replace(options.native, checkpoint=None)

    def search(name: str, variant: System) -> Exploration:
        limits = options.limits.after(time.monotonic() - start_time)
        # Reductions assume that a delivery consumes its message, which a banned rule does not.
        reduce = "none" if name == DEADLOCK else options.reduce
        return explore_system(variant, options.engine, limits, name.__eq__, observer, native, reduce)

    for name, first in exploration.violations.items():
        violations, note = _alternatives(system, first, options.counterexamples - 1, partial(search, name))
        possible = [one for one in violations if has_times(system, one) and not doubt_about_fairness(system, one)]
        if len(possible) < len(violations):
            note = f"some further runs that violate {name} are not shown, since they cannot be confirmed in real time"
        more += possible
        exploration = replace(exploration, notes=(*exploration.notes, *filter(None, [note])))
    return exploration, more


def _alternatives(
    system: System, first: Violation, wanted: int, search: Callable[[System], Exploration]
) -> tuple[list[Violation], str]:
    """Find more violations that each use a different set of rules, and say why if there are too few.

    Args:
        system: the model.
        first: a shortest violation.
        wanted: the number of additional violations to find.
        search: explores a system until the same property is violated.
    """
    if KINDS[first.kind].method is Method.TRAPS:  # Banning a rule would cut off the goal from further states.
        return [], f"{first.property} is an `always reachable` property, for which only one counterexample is shown"
    distinct = {_rules(first): first}
    ban_sets = list(dict.fromkeys(_without_one_more(system, frozenset(), first)))
    for number, banned in enumerate(ban_sets):  # The list grows during iteration.
        if len(distinct) > wanted:
            break
        if number == MAX_SEARCHES * wanted:
            return [*distinct.values()][1:], f"{number} more searches found no further way to violate {first.property}"
        violation = next((item for rules, item in distinct.items() if not rules & banned), None)
        if violation is None:
            exploration = search(_without(system, banned, first))
            violation = exploration.violations.get(first.property)
            if violation is None and exploration.end is not SearchEnd.EXHAUSTED:
                return [*distinct.values()][
                    1:
                ], f"the search for further ways to violate {first.property} was cut short"
        if violation is not None and not _rules(violation) & banned:
            distinct.setdefault(_rules(violation), violation)
            ban_sets += [item for item in _without_one_more(system, banned, violation) if item not in ban_sets]
    kinds = "kinds of steps" if first.loop is None else "kinds of faults and unfair steps"
    none_left = f"every run that violates {first.property} includes all {kinds} of a counterexample shown here"
    return [*distinct.values()][1:], "" if len(distinct) > wanted else none_left


def _rules(violation: Violation) -> frozenset[int]:
    return frozenset(step.rule for step in violation.schedule.steps)


def _without_one_more(system: System, banned: frozenset[int], violation: Violation) -> Iterator[frozenset[int]]:
    """Yield `banned` extended by each rule of a violation, faults first.

    Fair rules of a lasso are never banned, because disabling them would make unfair runs look fair.
    """
    for number in sorted(
        _rules(violation), key=lambda rule_number: (not system.rules[rule_number].is_fault, rule_number)
    ):
        if violation.loop is None or not any(obligation.enables for obligation in system.rules[number].obligations):
            yield banned | {number}


def _without(system: System, banned: frozenset[int], first: Violation) -> System:
    """Disable the banned rules. In a deadlock search they become self-loops instead, to avoid false deadlocks."""
    rules = list(system.rules)
    for number in banned:
        rules[number] = replace(
            rules[number], body=(), guard=rules[number].guard if first.kind == "deadlock" else FALSE
        )
    return replace(system, rules=tuple(rules))
