"""Finds what makes a state space large, and for each cause a series of bounds, from the tightest to the loosest.

    a choice among many integers    keeps the ends of its range, and then the constants that it meets
    rounds, values and faults       get lower constants and budgets
    many processes                  are lowered; unlike the other bounds, this may add a bug
    a counter or a collection       gets a `constraint`
    a counter inside messages       gets a guard on their handlers
    a long channel                  gets a capacity that blocks the sender

The first three are read off the spec. The others are seen in random walks, which respect the bounds found before. A
channel that only fills because a term keeps rising is thus no cause, nor is a variable that copies that term.
"""

from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import chain, islice
from random import Random

from dscheck.base.diagnostics import SpecError
from dscheck.base.record import record
from dscheck.base.source import Span
from dscheck.base.wording import counted
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.engines.generated.stepper import GeneratedStepper
from dscheck.model_checking.engines.reductions.dead_variables import without_writes
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.bursts import largest_burst
from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.model.analysis.traversal import effects_in
from dscheck.model_checking.model.constraints import restricted_rules
from dscheck.model_checking.model.effects import Choose
from dscheck.model_checking.model.expressions import Apply, Bound, Collected, Expression, Literal
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.plans import Plan
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.small_searches import walk
from dscheck.model_checking.search.stepper import Formulas
from dscheck.model_checking.verdicts.unfinished.bounds import Bounds, Lower, bounded_check, combined
from dscheck.model_checking.verdicts.unfinished.chosen_values import Uses, ValueFlow
from dscheck.model_checking.verdicts.unfinished.counters import Counter, counters_in, unused_name
from dscheck.model_checking.verdicts.unfinished.fixed_sizes import starts_worse
from dscheck.model_checking.verdicts.unfinished.message_counters import message_counters
from dscheck.model_checking.verdicts.unfinished.model_limits import lower_limits
from dscheck.model_checking.verdicts.unfinished.smaller_instance import fewer_processes

_FEW = 3  # So many values or processes are no cause.
_MANY_VALUES = 12  # A variable that takes more in one walk is bounded, even if no statement increments it.
_SHORT_CHANNEL = 4  # messages
_AMOUNTS = (1, 2, 3, 4, 6, 8, 12, 16)  # of the values of a choice, and of the messages in a channel
_SIZES = range(2, 8)
_PROBED_THRESHOLDS = 3
_PROBED_VALUES = 12
_WALKS = 6
_STEPS = 120  # of each walk
_MAX_TRANSITIONS = 30_000  # that the walks of one sample enumerate


@record
class Cause:
    """Something that enlarges a state space.

    Attributes:
        text: A clause that names it, or an empty string if it is not remarkable, as three processes are not.
        series: Ever looser bounds on it. There is at least one.
        probes: For a choice, the values with which a short search without other bounds looks for a violation.
    """

    text: str
    series: tuple[Bounds, ...]
    probes: tuple[Bounds, ...] = ()

    @property
    def moderate(self) -> Bounds:
        """The second tightest bounds, such as three processes or two values, if there are several."""
        return self.series[:2][-1]

    @property
    def is_size(self) -> bool:
        """Whether it is the number of processes."""
        return self.series[0].has_fewer_processes


@record
class Causes:
    """The causes of one check.

    Attributes:
        further: Those that are bounded only if the `main` ones are not enough.
        limits: The spec's own limits on rounds, values and faults, which are lowered before processes are removed.
    """

    main: tuple[Cause, ...] = ()
    further: tuple[Cause, ...] = ()
    limits: tuple[Cause, ...] = ()


def parts_at(causes: Sequence[Cause], levels: Sequence[int]) -> list[Bounds]:
    """Return the bounds on these causes. A *level* indexes a cause's series, or is past it for no bound."""
    return [cause.series[level] for cause, level in zip(causes, levels, strict=True) if level < len(cause.series)]


def causes_of(checked: CheckedSpec, plan: Plan, system: System, lower: Lower) -> Causes:
    """Diagnose a check. `lower` is the function that made its system."""
    written = [*_many_processes(checked, plan, system, lower), *_wide_choices(system)]
    narrowed = [cause.moderate for cause in written if cause.text]
    if narrowed:
        with suppress(SpecError):
            system = bounded_check(checked, plan, combined(narrowed), lower).system
    stepper = GeneratedStepper(replace(system, rules=restricted_rules(system)), Formulas())
    walks = _sample(stepper, ())
    counters = [one for one in counters_in(system, walks, _FEW) if one.line and _is_read(system, one.variable)]
    if counters:
        walks = _sample(stepper, counters)
    bounded = {one.place for one in counters}
    others = [one for one in counters_in(system, walks, _FEW) if one.place not in bounded]
    growing = [one for one in others if one.values > _MANY_VALUES and _is_read(system, one.variable)]
    main = [*written, *map(_of_counter, (*counters, *growing))]
    further = [_of_counter(one) for one in others if one not in growing]
    if not growing:  # Otherwise the messages probably carry copies of that variable.
        main += (Cause(text, tuple(series)) for text, series in message_counters(system, walks, _MANY_VALUES))
    # A capacity excludes `kept`, and keeps old votes.
    (further if system.mailboxes or system.tallies else main).extend(_long_channels(plan, system, walks))
    limits = (Cause("", series) for series in lower_limits(checked, plan))
    return Causes(tuple(main), tuple(further), tuple(limits))


def _is_read(system: System, variable: str) -> bool:
    """Return false for a statistic, which only its own updates read. It usually follows another counter."""
    rules = tuple(replace(rule, body=without_writes(rule.body, {variable})) for rule in system.rules)
    return variable in read_by(system, (system.properties, rules))


def _many_processes(checked: CheckedSpec, plan: Plan, system: System, lower: Lower) -> Iterator[Cause]:
    series: list[Bounds] = []
    for size in _SIZES:
        if (bounds := fewer_processes(checked, plan, size)) and bounds not in series:
            series.append(bounds)
    with suppress(SpecError):  # The trial finds that out.
        while series and starts_worse(bounded_check(checked, plan, series[0], lower).system, system):
            del series[0]
    if series:
        is_remarkable = fewer_processes(checked, plan, _FEW) is not None
        name, size = max(system.processes.items(), key=lambda item: item[1])
        yield Cause(f"{name} has {size} processes" if is_remarkable else "", tuple(series))


def _wide_choices(system: System) -> Iterator[Cause]:
    """Yield the parameters of actions, the `choose` statements and the initial values that have many integers."""
    choices: dict[Span, tuple[str, str, Expression]] = {}  # The name as it is written and as it is bound.
    for rule in system.rules:
        for parameter in rule.parameters:
            if rule.kind == "action" and parameter.shown and parameter.over.span:
                choices.setdefault(parameter.over.span, (parameter.name, parameter.name, parameter.over))
    for body in (system.initial, *(rule.body for rule in system.rules)):
        for effect in effects_in(body):
            if isinstance(effect, Choose) and effect.shown and effect.weight is None and effect.over.span:
                choices.setdefault(effect.over.span, (effect.written or effect.name, effect.name, effect.over))
    flow = ValueFlow(system)
    for span, (name, bound, over) in choices.items():
        is_on_one_line = "\n" not in system.source.text[span.start : span.end]
        if is_on_one_line and not span.calls and len(values := _integers_in(over)) > _FEW:
            yield _of_choice(
                system, name, span, values, flow.uses_of(bound), is_constant=_listed_values(over) is not None
            )


def _listed_values(over: Expression) -> list[domains.Value] | None:
    match over:
        case Literal(value):
            return list(value)
        case Apply("set" | "list", items) if all(isinstance(item, Literal) for item in items):
            return [item.value for item in items if isinstance(item, Literal)]
    return None


def _integers_in(over: Expression) -> Sequence[int]:
    """Return the integers of a constant collection, or those that a computed range such as `1..balance` may have."""
    if not isinstance(over.domain, domains.Set | domains.List):
        return ()
    element = over.domain.element
    if not isinstance(element, domains.Int):
        return ()
    if (listed := _listed_values(over)) is not None:
        return sorted(set(listed))
    if isinstance(over, Collected) and isinstance(over.over, Literal) and isinstance(over.element, Bound):
        return _integers_in(over.over)
    return ()


def _of_choice(system: System, name: str, span: Span, values: Sequence[int], uses: Uses, *, is_constant: bool) -> Cause:
    source = system.source
    offered = set(values)
    ends = [values[0], values[-1]]
    thresholds = [number for number in uses.thresholds if number in offered and number not in ends]
    telling = list(dict.fromkeys((*ends, *thresholds, *(number for number in uses.others if number in offered))))

    def keeping(kept: Collection[int], test: str = "") -> Bounds:
        text = f"{{{', '.join(map(str, sorted(kept)))}}}"
        if not is_constant:
            value = unused_name(source)
            text = f"{{{value} for {value} in {source.words(span)} if {value} {test or f'in {text}'}}}"
        left_out = f"{len(values) - len(kept):,} of the {len(values):,} values of `{name}`"
        # A single value is the one with which the counters were sampled.
        amounts = dict.fromkeys(uses.variables, max(map(abs, kept))) if len(kept) > 1 else {}
        return Bounds(edits={span: text}, left_out=(left_out,), amounts=amounts)

    sizes = [amount for amount in _AMOUNTS if amount < len(values)]
    if is_constant:
        inwards = chain.from_iterable(zip(values, reversed(values), strict=True))
        preferred = list(dict.fromkeys((*telling, *islice(inwards, sizes[-1]))))
        series = [keeping(preferred[:size]) for size in sizes]
    else:  # The greatest values may never be on offer.
        series = [keeping(values[:size], f"<= {values[size - 1]}") for size in sizes]
    few = [*ends, *thresholds[:_PROBED_THRESHOLDS]]
    # Small steps make many states, so the search gets deeper without the least value.
    probes = (keeping(few[1:]), keeping(few), keeping(telling[:_PROBED_VALUES]))
    return Cause(f"`{name}` has {len(values):,} values (line {source.line_of(span)})", tuple(series), probes)


def _of_counter(counter: Counter) -> Cause:
    series = []
    for limit in counter.limits:
        room = {} if counter.measure.is_size else {counter.variable: abs(limit - counter.start)}
        left_out = f"all steps after {counter.excess(limit)}"
        series.append(Bounds(constraints=(counter.formula(limit),), left_out=(left_out,), room=room))
    return Cause(counter.text + (f" (line {counter.line})" if counter.line else ""), tuple(series))


def _long_channels(plan: Plan, system: System, walks: Sequence[Sequence[State]]) -> Iterator[Cause]:
    channels = {slot: one for slot, (one, _) in enumerate(layout_of(system).slots) if one.role == "channel"}
    lengths = ((len(state[slot]), slot) for states in walks for state in states for slot in channels)
    length, slot = max(lengths, default=(0, 0))
    burst = largest_burst(system)  # With a lower capacity, some step could never run.
    if length <= max(_SHORT_CHANNEL, burst):
        return
    capacity = plan.configuration.capacity
    series = tuple(
        Bounds(
            settings={"network.capacity": str(amount), "network.full": "block"},
            left_out=(f"runs with more than {counted(amount, 'message')} in a channel",),
        )
        for amount in sorted({max(amount, burst) for amount in _AMOUNTS})
        if capacity is None or amount < capacity
    )
    if series:
        yield Cause(f"{channels[slot].description} gets long", series)


def _sample(stepper: GeneratedStepper, counters: Sequence[Counter]) -> list[list[State]]:
    """Return the states of random walks that keep these counters within their tightest bounds."""

    def is_within_bounds(state: State) -> bool:
        return all(counter.is_within(state, counter.limits[0]) for counter in counters)

    random = Random(0)  # noqa: S311
    initial, _ = stepper.initial()
    walks: list[list[State]] = []
    transitions = 0
    while initial and len(walks) < _WALKS and transitions < _MAX_TRANSITIONS:
        walks.append([])
        for visit in islice(walk(stepper, random.choice(initial), random, is_within_bounds), _STEPS):
            walks[-1].append(visit.state)
            transitions += len(visit.successors)
            if transitions >= _MAX_TRANSITIONS:
                break
    return walks
