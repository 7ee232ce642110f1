"""Groups the properties of a system by how a search checks them, and numbers their formulas."""

import builtins
from collections import defaultdict
from collections.abc import Callable

from dscheck.base.limits import MAX_CHANNEL_LENGTH, MAX_DELAYED_CHANNEL_LENGTH
from dscheck.base.property_kinds import KINDS, Method, PropertyKind
from dscheck.base.record import record
from dscheck.model_checking.model.domains import Clock
from dscheck.model_checking.model.expressions import FAILURES, Expression
from dscheck.model_checking.model.layout import Layout, layout_of
from dscheck.model_checking.model.system import Obligation, Property, System
from dscheck.model_checking.model.temporal import Formula, atoms_of
from dscheck.model_checking.search.stepper import Formulas
from dscheck.model_checking.semantics.normalise import clocks_of

DEADLOCK = "deadlock"  # The implicit property that every final state satisfies `final`.


@record
class BoundQuery:
    """A bound or tightness property.

    Attributes:
        condition: The index of its condition in `Formulas.queried`.
        limit: The index of its limit in `Formulas.queried`.
        coefficients: One coefficient for each counter of the system, which is 0 if the property does not use it.
    """

    property: Property
    condition: int
    limit: int
    coefficients: tuple[int, ...]


@record
class LivenessQuery:
    """One instance of a liveness property.

    Attributes:
        instance: An index into the property's instances.
        left: The index of the trigger in `Formulas.queried`.
        right: The index of the goal in `Formulas.queried`.
        initially: Whether the trigger is evaluated in initial states only.
        lasting: Whether the goal must eventually hold forever.
        formula: For a general temporal formula, that formula.
        atoms: The index in `Formulas.queried` of each of its atoms, in the order of `atoms_of`.
    """

    property: Property
    kind: PropertyKind
    instance: int
    left: int
    right: int
    initially: bool
    lasting: bool
    formula: Formula | None = None
    atoms: tuple[int, ...] = ()

    @builtins.property  # The field `property` shadows the built-in.
    def recorded(self) -> tuple[int, ...]:
        """The indices of the formulas that must be evaluated in every state."""
        return self.right, self.left, *self.atoms


@record
class Fairness:
    """The information that a search needs to record fairness obligations."""

    obligations: tuple[Obligation, ...]
    layout: Layout
    clocks: tuple[Clock, ...]


@record
class Queries:
    """All the properties that a search checks.

    Attributes:
        formulas: The formulas that the stepper must evaluate.
        kinds: The kind of each property that gets an outcome, in report order.
        invariants: The name of each formula in `Formulas.always`.
        steps: The name of each formula in `Formulas.steps`.
        final: The indices in `Formulas.queried` of the conditions on final states.
        reachable: The index in `Formulas.queried` of each reachability goal.
        antecedents: The index in `Formulas.queried` for each (property, left side as written).
        runs: The bound and tightness properties.
        faults: Whether each rule is a fault.
        progress: The instances of liveness properties.
        fairness: None unless there are liveness properties.
        channels: The state slots that hold channels.
        max_channel_length: See the function of this name.
        at_ends: The keys of `antecedents` that belong to `final`, and so count only in final states.
    """

    formulas: Formulas
    kinds: dict[str, PropertyKind]
    invariants: tuple[str, ...]
    steps: tuple[str, ...]
    final: tuple[int, ...]
    reachable: dict[str, int]
    antecedents: dict[tuple[str, str], int]
    runs: tuple[BoundQuery, ...]
    faults: tuple[bool, ...]
    progress: tuple[LivenessQuery, ...] = ()
    fairness: Fairness | None = None
    channels: tuple[int, ...] = ()
    max_channel_length: int = MAX_CHANNEL_LENGTH
    at_ends: frozenset[tuple[str, str]] = frozenset()

    def premises(self, *, at_ends: bool) -> dict[tuple[str, str], int]:
        """Return the `antecedents` that are evaluated in final states, or those that are evaluated in all."""
        return {key: number for key, number in self.antecedents.items() if (key in self.at_ends) == at_ends}


def max_channel_length(system: System) -> int:
    """Return the number of messages in one channel beyond which a search of this system stops."""
    has_delay = system.timing is not None and system.timing.durations.delay is not None
    return MAX_DELAYED_CHANNEL_LENGTH if has_delay else MAX_CHANNEL_LENGTH


def queries_of(system: System) -> Queries:
    """Group the properties of a system. The implicit properties come last."""
    queried: dict[Expression, int] = {}  # Equal formulas share an index.

    def number(expression: Expression) -> int:
        return queried.setdefault(expression, len(queried))

    kinds: dict[str, PropertyKind] = {}
    grouped: dict[Method, list[Property]] = defaultdict(list)
    for item in sorted(system.properties, key=lambda prop: list(KINDS).index(prop.kind)):
        grouped[item.method].append(item)
    antecedents: dict[tuple[str, str], int] = {}
    for item in system.properties:
        if item.method is not Method.FINAL_STATES:
            kinds[item.name] = item.kind
        for text, left in item.antecedents:
            antecedents[item.name, text] = number(left)
    reachable = {prop.name: number(prop.condition) for prop in grouped[Method.GOAL]}
    final = tuple(number(prop.condition) for prop in grouped[Method.FINAL_STATES])
    runs = tuple(
        BoundQuery(prop, number(prop.condition), number(prop.limit), _coefficients(system, prop))
        for prop in grouped[Method.COUNTERS]
        if prop.limit is not None
    )
    progress = tuple(
        LivenessQuery(
            prop,
            prop.kind,
            place,
            number(one.left),
            number(one.right),
            one.initially,
            one.lasting,
            one.formula,
            () if one.formula is None else tuple(map(number, atoms_of(one.formula))),
        )
        for prop in system.properties
        for place, one in enumerate(prop.instances)
    )
    layout = layout_of(system)
    if final:
        kinds.setdefault(DEADLOCK, "deadlock")
    for failure in FAILURES:
        kinds.setdefault(failure, "failure")
    always = grouped[Method.STATES]
    steps = grouped[Method.STEPS]
    return Queries(
        formulas=Formulas(
            always=tuple(prop.condition for prop in always),
            queried=tuple(queried),
            steps=tuple(prop.condition for prop in steps),
            fair=bool(progress),
        ),
        kinds=kinds,
        invariants=tuple(prop.name for prop in always),
        steps=tuple(prop.name for prop in steps),
        final=final,
        reachable=reachable,
        antecedents=antecedents,
        runs=runs,
        faults=tuple(rule.is_fault for rule in system.rules),
        progress=progress,
        fairness=Fairness(system.obligations, layout, clocks_of(layout)) if progress else None,
        channels=tuple(slot for slot, (variable, _) in enumerate(layout.slots) if variable.role == "channel"),
        max_channel_length=max_channel_length(system),
        at_ends=frozenset((prop.name, text) for prop in grouped[Method.FINAL_STATES] for text, _ in prop.antecedents),
    )


def _coefficients(system: System, bound: Property) -> tuple[int, ...]:
    given = dict(bound.counters)
    return tuple(given.get(counter, 0) for counter in system.counters)


def decisive_cycles(queries: Queries, stop_at: Callable[[str], bool]) -> set[str]:
    """Return the properties that are checked during the search, because a lasso would end it.

    `always reachable` is not among them: only the whole graph shows that its counterexample is a shortest one.
    """
    names = {query.property.name for query in queries.progress if query.property.method is Method.FAIR_CYCLES}
    return set(filter(stop_at, names))
