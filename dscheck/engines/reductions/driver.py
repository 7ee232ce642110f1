"""Applying the reductions in sequence, and mapping the runs of the reduced system back to the original one."""

from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import field, replace
from functools import partial
from typing import Any, Protocol, TypeVar

from dscheck.diagnostics import Refused
from dscheck.engines.errors import TakesLong
from dscheck.engines.merging import FINISHED, greatest_depths
from dscheck.engines.precedence import Precedence
from dscheck.engines.reductions import dead_messages, dead_variables, partial_order, symmetry
from dscheck.engines.reductions.partial_order_passes import StopAt, explore_with_partial_order
from dscheck.limits import guarded
from dscheck.model.layout import layout_of
from dscheck.model.system import System
from dscheck.options import REDUCTIONS, Limits
from dscheck.record import mutable
from dscheck.search.exploration import Exploration
from dscheck.search.queries import DEADLOCK
from dscheck.semantics.normalise import normalise
from dscheck.semantics.replay import NotConfirmed, Schedule, ScheduledStep, replay
from dscheck.semantics.step import rule_transitions

_Result = TypeVar("_Result")
Explore = Callable[[System], Exploration]


class Search(Protocol):
    """Explores a system."""

    def __call__(
        self, system: System, symmetric: Sequence[str], first: Sequence[Precedence] = (), stop_at: StopAt | None = None
    ) -> Exploration:
        """Search with symmetry in the process sets `symmetric`, the prioritised moves `first`, and `stop_at` if it is
        given.
        """


class Analyses:
    """The results of the slow analyses of one check, which survive its restarts."""

    def __init__(self) -> None:
        self._results: list[tuple[object, Any]] = []  # systems are not hashable

    def run(self, key: object, analyse: Callable[[], _Result], limits: Limits) -> _Result:
        """Return the result of `analyse`, which is called only if no equal key has one.

        Raises:
            Refused: the analysis failed, now or before. After `TakesLong` it may be tried again.
        """
        result: _Result | Refused | None = next((result for known, result in self._results if known == key), None)
        if result is None:
            try:
                with guarded(limits):
                    result = analyse()
            except TakesLong:
                raise
            except Refused as refusal:
                result = Refused(str(refusal))  # without the traceback, which holds the tables of the analysis
            self._results.append((key, result))
        if isinstance(result, Refused):
            raise Refused(str(result))
        return result


@mutable
class Reducing:
    """A search under several reductions. Dead variables are reset first, which makes more deliveries ineffective.

    Attributes:
        wanted: names from `options.REDUCTIONS`.
        limits: returns the limits with the time that is left.
        tries: the budget of the dead-message analysis; None for no limit.
        orders: the least number of permutations for which symmetry reduction is applied.
        refusals: why each wanted reduction that was not applied was refused.
    """

    wanted: Collection[str]
    search: Search
    limits: Callable[[], Limits]
    analyses: Analyses
    tries: int | None = None
    orders: int = 2
    refusals: dict[str, Refused] = field(default_factory=dict)

    def explore(self, system: System, names: Sequence[str] = REDUCTIONS) -> Exploration:
        """Explore `system` under those of `names` that are wanted and applicable.

        Raises:
            NotConfirmed: a run of a reduced system is not a run of this one.
        """
        if not names:
            return self.search(system, ())
        rest = partial(self.explore, names=names[1:])
        try:
            match names[0] if names[0] in self.wanted else None:
                case "values":
                    analyse = partial(dead_variables.find_dead_variables, system)
                    return _without_dead_variables(
                        system, self.analyses.run(("values", system), analyse, self.limits()), rest
                    )
                case "order":
                    return self._with_partial_order(system, names[1:])
                case "dead":
                    return _without_dead_messages(system, self._dead_messages(system), rest)
                case "symmetry":
                    symmetric = symmetry.symmetric_sets(system, self.orders)
                    return _up_to_symmetry(system, symmetric, lambda reduced: self.search(reduced, symmetric))
        except Refused as reason:
            self.refusals[names[0]] = reason
        return rest(system)

    def _dead_messages(self, system: System) -> tuple[dead_messages.DeadMessages, ...]:
        dead_messages.check_applicable(system)  # depends on the properties, unlike the analysis
        analyse = partial(dead_messages.dead_messages, system, self.tries)
        return self.analyses.run(("dead", system.rules), analyse, self.limits())

    def _with_partial_order(self, system: System, names: Sequence[str]) -> Exploration:
        """Apply partial-order reduction. It precedes dead-message elimination, whose added rules read the network."""

        def explore(variant: System, first: Sequence[Precedence], stop_at: StopAt | None) -> Exploration:
            return replace(self, search=partial(self.search, first=first, stop_at=stop_at)).explore(variant, names)

        def keeping(variant: System, marks: int) -> partial_order.Order:
            return self.analyses.run(
                ("order", marks, variant), partial(partial_order.order_of, variant, marks), self.limits()
            )

        if self.limits().max_depth is not None:
            raise Refused("a prioritised step may push a violation beyond the depth limit")
        # A prioritised move may postpone a failure, which must still occur after the processes are permuted.
        sets = system.symmetric | system.rings if "symmetry" in self.wanted else ()
        try:
            return symmetry.in_one_order(
                system, sets, lambda reduced: explore_with_partial_order(reduced, partial(keeping, reduced), explore)
            )
        except Refused:
            for name in names:  # These may be applicable without partial-order reduction.
                self.refusals.pop(name, None)
            raise


def _without_dead_variables(
    system: System, dead: Sequence[dead_variables.DeadVariable], explore: Explore
) -> Exploration:
    """Explore `system` with dead variables reset."""
    smaller = dead_variables.with_resets(system, dead)
    result = _lift_runs(system, smaller, explore(smaller))
    return replace(result, notes=(*result.notes, *(variable.text for variable in dead)))


def _without_dead_messages(
    system: System, dead: tuple[dead_messages.DeadMessages, ...], explore: Explore
) -> Exploration:
    """Explore `system` with dead messages removed."""
    smaller = dead_messages.eliminate(system, dead)
    result = explore(smaller)
    auxiliary = {name for name in result.outcomes if name.startswith(dead_messages.STUTTER_PREFIX)}
    if auxiliary & (result.violations.keys() | result.unjudged.keys()):
        return explore(system)
    if DEADLOCK in result.violations:
        # The original system must deliver the dead messages first, so its shortest deadlock may be a different one,
        # or lie beyond the depth limit. Omitting deliveries makes no run longer, so the reduced depths are valid.
        unreduced = explore(system)
        if DEADLOCK in unreduced.violations or unreduced.end in FINISHED:
            return unreduced
        result = replace(result, end=unreduced.end, depths=greatest_depths(result, unreduced))
    result = _lift_runs(system, smaller, result)
    violations = dict(result.violations)
    if DEADLOCK in violations:
        run = violations[DEADLOCK].schedule
        run = replace(run, steps=(*run.steps, *_remaining_deliveries(system, run)))
        violations[DEADLOCK] = replace(violations[DEADLOCK], schedule=run)
    fired, branches = list(result.fired), bytearray(result.branches[: 2 * len(system.branches)])
    for number, entry in enumerate(dead, start=len(system.branches)):
        if result.branches[2 * number]:
            rule, taken = entry.shown
            fired[rule] += 1
            for place in taken:
                branches[place] = 1
    # Before a branch is reported as never taken, the messages that might take it must really be delivered.
    written = [span is not None for spans in system.branches for span in spans or (None, None)]
    never_taken = {at for at, was in enumerate(branches) if written[at] and not was and branches[at ^ 1]}
    safe = tuple(entry for entry in dead if never_taken.isdisjoint(entry.later))
    if result.statistics.complete and safe != dead:
        return _without_dead_messages(system, safe, explore) if safe else explore(system)
    return replace(
        result,
        outcomes={name: outcome for name, outcome in result.outcomes.items() if name not in auxiliary},
        kinds={name: kind for name, kind in result.kinds.items() if name not in auxiliary},
        violations=violations,
        fired=tuple(fired),
        branches=bytes(branches),
        notes=(*result.notes, *dead_messages.describe(dead)),
    )


def _up_to_symmetry(system: System, symmetric: Sequence[str], explore: Explore) -> Exploration:
    """Run `explore`, which applies symmetry reduction to the process sets `symmetric`.

    Raises:
        Refused: a step fails, and might not fail in another order of the processes.
    """
    result = symmetry.in_one_order(system, symmetric, explore)
    note = f"symmetry reduction: one state stands for all permutations of {' and '.join(symmetric)}"
    return replace(result, notes=(*result.notes, note))


def _lift_runs(system: System, smaller: System, result: Exploration) -> Exploration:
    """Replace the runs of `smaller` in a result by the runs of `system` that have the same labels."""
    return replace(
        result,
        violations={
            name: replace(violation, schedule=_lift_run(system, smaller, violation.schedule))
            for name, violation in result.violations.items()
        },
        witnesses={name: _lift_run(system, smaller, run) for name, run in result.witnesses.items()},
    )


def _lift_run(system: System, smaller: System, schedule: Schedule) -> Schedule:
    run = replay(smaller, schedule)
    state, steps = run.initial, []
    for wanted, label in zip(schedule.steps, run.steps, strict=True):
        possible = () if state is None else rule_transitions(system, label.rule, state)
        taken = next((transition for transition in possible if transition.bindings == label.bindings), None)
        if taken is None:
            raise NotConfirmed(f"{system.rules[label.rule].name} depends on something that a reduction removed")
        state = taken.successor
        steps.append(wanted._replace(successor=None if state is None else normalise(layout_of(system), state)))
    return Schedule(schedule.initial, tuple(steps))


def _remaining_deliveries(system: System, schedule: Schedule) -> Iterator[ScheduledStep]:
    """Yield the deliveries that remain after a run. None of them has an effect."""
    state = schedule.steps[-1].successor if schedule.steps else schedule.initial
    arrivals = [
        number for number, rule in enumerate(system.rules) if rule.kind in {"arrival", "discard"} and not rule.is_fault
    ]
    while state is not None:
        following = (transition for rule in arrivals for transition in rule_transitions(system, rule, state))
        taken = next(following, None)
        if taken is None:
            return
        state = taken.successor
        yield ScheduledStep(taken.rule, state, taken.weights(system))


def describe_reductions(system: System, why_ordered: Callable[[str], str] = lambda _: "") -> Iterator[str]:
    """Yield the lines of `show --reductions`: what each reduction removes, or why it does not apply.

    `why_ordered` completes the sentence about a process set that is `ordered`.
    """
    try:
        smaller = dead_variables.with_resets(system, dead_variables.find_dead_variables(system))
    except Refused:
        smaller = system

    def values() -> Iterator[str]:
        return (
            outcome if isinstance(outcome, str) else outcome.text
            for outcome in dead_variables.classify_variables(system)
        )

    def messages() -> Iterator[str]:
        dead = dead_messages.dead_messages(smaller, None)
        yield from dead_messages.describe(dead)
        described = {(entry.kind, entry.channel.indices[1].process) for entry in dead}
        for kind, process in dict.fromkeys(
            (rule.about, rule.process) for rule in system.rules if rule.kind == "arrival"
        ):
            if (kind, process) not in described:
                yield f"{kind} to {process} is always delivered: it may have an effect, or wait for its `when`"

    def sets() -> Iterator[str]:
        return symmetry.describe_sets(system, why_ordered)

    def orders() -> Iterator[str]:
        yield from partial_order.order_of(smaller).sentences

    sections = {"dead variables": values, "dead messages": messages, "symmetry": sets, "partial order": orders}
    for heading, sentences in sections.items():
        yield heading
        try:
            yield from (f"  {sentence}" for sentence in sentences())
        except Refused as reason:
            yield f"  not applied: {reason}"
