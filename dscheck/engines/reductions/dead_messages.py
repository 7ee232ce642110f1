"""Dead-message elimination: removes a message as soon as its delivery can never have an effect.

An example is a vote for an old term. States that differ only in such messages are equivalent. The conditions are
found and proved by exploring each process in isolation (`local_states`). They are then added to the rules, so
engines need no support for this reduction.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, partial, reduce
from itertools import compress, islice
from operator import ne, or_
from random import Random
from typing import Self

from dscheck.base.diagnostics import Refused
from dscheck.base.property_kinds import Method
from dscheck.base.record import record
from dscheck.engines.effort import report_effort
from dscheck.engines.errors import TakesLong
from dscheck.engines.generated.stepper import GeneratedStepper
from dscheck.engines.local_steps import Local, LocalStepper, LocalStepperFactory, patched
from dscheck.engines.merging import FINISHED, greatest_depths
from dscheck.engines.reductions.applicability import require_local_analysis
from dscheck.engines.reductions.conditions import Comparison, comparisons, covering
from dscheck.engines.reductions.dead_tables import DeadTable, Label, dead_tables, unambiguous
from dscheck.engines.reductions.interface import Explore, ReductionContext, SearchProblem, lift_runs
from dscheck.engines.reductions.local_states import LocalAnalysis
from dscheck.model.analysis.read_sets import read_by, reads_in, written_by
from dscheck.model.analysis.rewriting import without_old
from dscheck.model.analysis.traversal import effects_in, parts_of
from dscheck.model.domains import Bag, Bool, Enum, Id, Message, Set, Value
from dscheck.model.effects import Assert, Effects, ForEach, If, Require, Write
from dscheck.model.expressions import Apply, Bound, Conditional, Connective, Expression, Invoke, Literal, Read
from dscheck.model.layout import layout_of
from dscheck.model.system import Definition, Property, Rule, System, Variable
from dscheck.search.exploration import Exploration
from dscheck.search.queries import DEADLOCK
from dscheck.search.small_searches import walk
from dscheck.search.stepper import Formulas
from dscheck.semantics.evaluate import evaluate, scope_of
from dscheck.semantics.replay import Schedule, ScheduledStep
from dscheck.semantics.step import rule_transitions

STUTTER_PREFIX = "a step that changes nothing and "  # The name prefix of the generated stuttering checks.
_TRIES_PER_STEP = 250  # The random pre-check takes one step for this many units of the analysis budget.
_MAX_RUN_LENGTH = 200
_MAX_SAMPLED_STEPS = 1_000
_BOOL = Bool()
_OTHER = "other end"
_MESSAGE = "dead message"


@record
class DeadMessages:
    """A class of dead messages.

    Attributes:
        condition: A formula over `self`, `sender` and `message` that is true only for dead messages.
        text: The condition in the notation of the spec.
        shown: The rule and branches that a delivery would have covered.
        later: The branches that such a message could cover if it were delivered in another state.
    """

    channel: Variable
    kind: str
    condition: Expression
    text: str
    shown: Label
    later: frozenset[int]


def dead_messages(
    system: System, tries: int | None, new_stepper: LocalStepperFactory = LocalStepper
) -> tuple[DeadMessages, ...]:
    """Find the classes of dead messages, within a budget of `tries` local steps (None for no limit).

    Raises:
        Refused: The reduction does not apply, or no message is dead.
        TakesLong: The budget was not sufficient.
    """
    check_applicable(system)
    if tries is not None and not _finds_ineffective_delivery(system, min(tries // _TRIES_PER_STEP, _MAX_SAMPLED_STEPS)):
        raise TakesLong("no delivery without effect was found")
    known = list(dead_tables(system, LocalAnalysis(system, tries, new_stepper=new_stepper, uses_symmetry=True)))
    result: list[DeadMessages] = []
    for variable in system.variables:
        if (
            variable.role == "channel"
            and isinstance(variable.domain, Bag)
            and isinstance(variable.domain.element, Message)
        ):
            for kind in variable.domain.element.kinds:
                result += _dead_of(system, variable, kind.name, known)
    if not result:
        raise Refused("every message in flight can have an effect")
    return tuple(result)


def _finds_ineffective_delivery(system: System, steps: int) -> bool:
    """Return whether seeded random executions with `steps` steps in total find a delivery without effect."""
    stepper, random = GeneratedStepper(replace(system, properties=()), Formulas()), Random(0)  # noqa: S311
    arrivals = {at for at, rule in enumerate(system.rules) if rule.kind in {"arrival", "discard"} and not rule.is_fault}
    slots = layout_of(system).slots
    initial = stepper.initial()[0]
    taken = 0
    while initial and taken < steps:
        length = min(steps - taken, _MAX_RUN_LENGTH - taken % _MAX_RUN_LENGTH)
        for _, state, successors in islice(walk(stepper, random.choice(initial), random), length):
            taken += 1
            report_effort(len(slots))  # a step of the whole system costs about one try per slot
            for after in (after for rule, after in successors if rule in arrivals):
                changed = list(compress(range(len(state)), map(ne, state, after)))
                if len(changed) == 1 and slots[changed[0]][0].role == "channel":
                    return True
    return False


def check_applicable(system: System) -> None:
    """Run the cheap static tests, and raise `Refused` if even a delivery without effect could be observed."""
    channels = {variable.name for variable in system.variables if variable.role == "channel"}
    require_local_analysis(system, DeadMessageElimination.name)
    if not channels:
        raise Refused("there are no messages")
    for variable in system.variables:
        if variable.role == "channel" and not isinstance(variable.domain, Bag):
            raise Refused("in a FIFO network, a message delays those behind it")
    for rule in system.rules:
        if rule.process is not None and channels & read_by(system, rule.guard):
            raise Refused(f"{rule.name} depends on the messages in flight")
    for prop in system.properties:
        formulas = (prop.condition, prop.limit)
        if prop.method is not Method.FINAL_STATES and channels & read_by(system, formulas):
            raise Refused(f"{prop.name} reads the network state")


def _dead_of(system: System, channel: Variable, kind: str, known: Sequence[DeadTable]) -> Iterator[DeadMessages]:
    """Yield the classes of dead messages of one kind in a channel."""
    senders, receivers = channel.indices
    names = _control_variables(system, channel, kind)
    variables = [
        variable for variable in system.variables if variable.name in names and variable.indices == (receivers,)
    ]
    tables = [table for table in known if table.process.name == receivers.process]
    if len(tables) < receivers.size:
        return
    cases = _Cases(system, channel, kind, variables, tables)
    by_label = cases.masks()
    dead = {label: mask for label, mask in unambiguous(by_label).items() if mask}
    if not dead:
        return
    message = Bound("message", _element(channel))
    candidates = comparisons(variables, _element(channel).kind(kind), message, Bound("sender", senders))
    true = {comparison: cases.where_true(comparison) for comparison in candidates}
    later = frozenset(place for label in by_label if label for place in label[1])
    for label, wanted in dead.items():
        condition = covering(reduce(or_, by_label.values()), wanted, true)
        if condition is not None:
            yield DeadMessages(channel, kind, *condition, label, later)


class _Cases:
    """The cases that a condition must tell apart, as a matrix. A set of cases is a bit mask, row after row.

    A row stands for values of the receiver's `variables`, and a column for a sender with a message.
    """

    def __init__(
        self, system: System, channel: Variable, kind: str, variables: Sequence[Variable], tables: Sequence[DeadTable]
    ) -> None:
        self._system = system
        self._columns: dict[tuple[int, Value], int] = {}
        self._labels: dict[Label | None, None] = {None: None}  # in the order in which they occur
        self._rows: dict[Local, dict[Label | None, int]] = defaultdict(lambda: defaultdict(int))
        layout = layout_of(system)
        for table in tables:
            columns = {
                number: self._columns.setdefault((layout.slots[slot][1][0], message), len(self._columns))
                for number, (slot, message) in enumerate(table.messages)
                if layout.slots[slot][0] == channel and message[0] == kind
            }
            slots = [layout.slot(variable.name, (table.process.number,)) for variable in variables]
            self._add(table, list(map(table.process.own.index, slots)), columns)

    def _add(self, table: DeadTable, places: Sequence[int], columns: Mapping[int, int]) -> None:
        """Add the cases of one process, given the places of the variables and the column of each message."""
        in_columns = cache(lambda mask: sum(1 << column for number, column in columns.items() if mask >> number & 1))
        report_effort()
        for local, dead in zip(table.states, table.dead, strict=True):
            row = self._rows[tuple([local[place] for place in places])]
            row[None] |= in_columns(~sum(dead.values()))
            for label, mask in dead.items():
                if own := in_columns(mask):
                    row[label] |= own
                    self._labels[label] = None

    def masks(self) -> dict[Label | None, int]:
        """Return for each label the cases in which a message can be dead, and for None those where it can be live."""
        return {label: self._joined(row.get(label, 0) for row in self._rows.values()) for label in self._labels}

    def where_true(self, comparison: Comparison) -> int:
        """Return the cases in which a comparison is true."""
        report_effort()
        layout = layout_of(self._system)
        slot = layout.slot(reads_in(comparison.expression)[0].variable, (0,))
        by_operand: dict[Value, list[int]] = defaultdict(list)  # It reads either the sender or one field.
        for (sender, message), column in self._columns.items():
            by_operand[sender if comparison.field is None else message[1 + comparison.field]].append(column)
        samples = list(self._columns)

        @cache
        def row(own: Value) -> int:
            scope = scope_of(self._system, patched((None,) * len(layout.slots), ((slot, own),))).bind("self", 0)
            true = 0
            for columns in by_operand.values():
                sender, message = samples[columns[0]]
                if evaluate(comparison.expression, scope.bind("sender", sender).bind("message", message)):
                    true |= sum(1 << column for column in columns)
            return true

        return self._joined(row(values[comparison.own]) for values in self._rows)

    def _joined(self, rows: Iterable[int]) -> int:
        width = -(-len(self._columns) // 8)
        return int.from_bytes(b"".join([row.to_bytes(width, "little") for row in rows]), "little")


def _control_variables(system: System, channel: Variable, kind: str) -> frozenset[str]:
    """Return the variables that control the handlers for this kind of message."""
    result: frozenset[str] = frozenset()
    for rule in system.rules:
        if rule.kind in {"arrival", "discard"} and rule.process == channel.indices[1].process:
            kinds = {
                node.value for node in parts_of(rule.guard) if isinstance(node, Literal) and isinstance(node.value, str)
            }
            if kind in kinds or not kinds:
                nodes = (*effects_in(rule.body), *parts_of(rule.body))
                tests = tuple(node.test for node in nodes if isinstance(node, If | Require | Assert | Conditional))
                result |= read_by(system, (rule.guard, tests))
    return result


def describe(dead: tuple[DeadMessages, ...]) -> Iterator[str]:
    """Yield a sentence for each kind of dead message and its receiver."""
    conditions: dict[tuple[str, str], list[str]] = {}
    for entry in dead:
        conditions.setdefault((entry.kind, entry.channel.indices[1].process), []).append(entry.text)
    for (kind, receiver), texts in conditions.items():
        yield f"dead-message elimination: {kind} to {receiver} has no effect when {' or '.join(texts)}"


# The reduced system


def eliminate(system: System, dead: tuple[DeadMessages, ...]) -> System:
    """Return the system in which each step also removes the messages that it makes dead.

    The rules keep their order. Each class in `dead` gets a branch, which is covered when a message is removed.
    The omitted deliveries are stuttering steps, so the step properties are also checked for stuttering.
    """
    definitions = {
        f"dead {number}": Definition(
            f"dead {number}",
            (
                ("self", entry.channel.indices[1]),
                ("sender", entry.channel.indices[0]),
                ("message", _element(entry.channel)),
            ),
            Connective("and", _is_kind(entry), entry.condition, _BOOL),
        )
        for number, entry in enumerate(dead)
    }
    return replace(
        system,
        definitions={**system.definitions, **definitions},
        rules=tuple(replace(rule, body=(*rule.body, *_removal_effects(system, rule, dead))) for rule in system.rules),
        branches=(*system.branches, *[None] * len(dead)),
        properties=(*system.properties, *stuttering_invariants(system)),
    )


def stuttering_invariants(system: System) -> Iterator[Property]:
    """Yield, for each step property, the invariant that a stuttering step satisfies it."""
    for prop in system.properties:
        if prop.method is Method.STEPS:
            name = f"{STUTTER_PREFIX}{prop.name}"
            yield Property(name, "invariant", without_old(prop.condition))


def _element(channel: Variable) -> Message:
    assert isinstance(channel.domain, Bag)
    assert isinstance(channel.domain.element, Message)
    return channel.domain.element


def _is_kind(dead: DeadMessages) -> Expression:
    domain = _element(dead.channel)
    words = Enum(tuple(kind.name for kind in domain.kinds))
    kind = Apply("kind", (Bound("message", domain),), words)
    return Apply("==", (kind, Literal(dead.kind, words)), _BOOL)


def _removal_effects(system: System, rule: Rule, dead: tuple[DeadMessages, ...]) -> Iterator[ForEach]:
    """Yield the effects that remove dead messages from the channels to and from the process that took the step."""
    written = written_by(rule.body)
    for channel in dict.fromkeys(entry.channel for entry in dead):
        mine = [(number, entry) for number, entry in enumerate(dead) if entry.channel == channel]
        senders, receivers = channel.indices
        if rule.process == receivers.process and written & read_by(system, tuple(entry.condition for _, entry in mine)):
            sender = Bound(_OTHER, senders)
            yield _for_all(senders, sender, _sweep(system, channel, mine, sender, Bound("self", receivers)))
        if rule.process == senders.process and channel.name in written:
            receiver = Bound(_OTHER, receivers)
            yield _for_all(receivers, receiver, _sweep(system, channel, mine, Bound("self", senders), receiver))


def _for_all(ids: Id, name: Bound, body: Effects) -> ForEach:
    return ForEach(name.name, Literal(frozenset(range(ids.size)), Set(ids)), body)


def _sweep(
    system: System, channel: Variable, dead: list[tuple[int, DeadMessages]], sender: Bound, receiver: Bound
) -> Effects:
    """Remove the dead messages from one channel."""
    where = Read(channel.name, (sender, receiver), channel.domain)
    message = Bound(_MESSAGE, _element(channel))
    take = Write(channel.name, (sender, receiver), Apply("take", (where, message), channel.domain))
    body = tuple(
        If(Invoke(f"dead {number}", (receiver, sender, message), _BOOL), (take,), (), len(system.branches) + number)
        for number, _ in dead
    )
    return (ForEach(_MESSAGE, where, body),)


# Searching the reduced system


@record
class DeadMessageElimination:
    """The `Reduction` that removes dead messages.

    A run of the reduced system is a run of the original one without some deliveries that change nothing else. No
    invariant and no guard of a process reads the network (`check_applicable`), so only three things can observe those
    deliveries: step properties, deadlock and coverage. `lift` deals with them in this order.
    """

    name = "dead"
    problem: SearchProblem
    dead: tuple[DeadMessages, ...]
    reduced: System

    @classmethod
    def analyse(cls, problem: SearchProblem, context: ReductionContext) -> Self:
        """See `Reduction`."""
        system = problem.system
        check_applicable(system)  # It depends on the properties, unlike the cached analysis.
        analyse = partial(dead_messages, system, context.max_tries, context.new_stepper)
        dead = context.cache.get((cls.name, system.rules), analyse, context.limits())
        return cls(problem, dead, eliminate(system, dead))

    def apply(self) -> SearchProblem:
        """See `Reduction`."""
        return replace(self.problem, system=self.reduced)

    def lift(self, result: Exploration, explore: Explore) -> Exploration:
        """See `Reduction`."""
        system = self.problem.system
        auxiliary = {name for name in result.outcomes if name.startswith(STUTTER_PREFIX)}
        if auxiliary & (result.violations.keys() | result.unevaluated.keys()):
            return explore(self.problem)  # An omitted delivery may violate a step property.
        if DEADLOCK in result.violations:
            # The original system must deliver the dead messages first, so its shortest deadlock may be a different one,
            # or lie beyond the depth limit. Omitting deliveries makes no run longer, so the reduced depths are valid.
            unreduced = explore(self.problem)
            if DEADLOCK in unreduced.violations or unreduced.end in FINISHED:
                return unreduced
            result = replace(result, end=unreduced.end, depths=greatest_depths(result, unreduced))
        result = self._with_omitted_coverage(_with_real_deadlock(system, lift_runs(system, self.reduced, result)))
        # Before a branch is reported as never taken, the messages that might take it must really be delivered.
        written = [span is not None for spans in system.branches for span in spans or (None, None)]
        branches = result.branches
        never_taken = {at for at, was in enumerate(branches) if written[at] and not was and branches[at ^ 1]}
        safe = tuple(entry for entry in self.dead if never_taken.isdisjoint(entry.later))
        if result.statistics.complete and safe != self.dead:
            if not safe:
                return explore(self.problem)
            narrower = DeadMessageElimination(self.problem, safe, eliminate(system, safe))
            return narrower.lift(explore(narrower.apply()), explore)
        return replace(
            result,
            outcomes={name: outcome for name, outcome in result.outcomes.items() if name not in auxiliary},
            kinds={name: kind for name, kind in result.kinds.items() if name not in auxiliary},
            notes=(*result.notes, *describe(self.dead)),
        )

    def _with_omitted_coverage(self, result: Exploration) -> Exploration:
        """Replace the branch that `eliminate` adds for each class by the coverage of the omitted delivery."""
        original_branches = len(self.problem.system.branches)
        fired, branches = list(result.fired), bytearray(result.branches[: 2 * original_branches])
        for number, entry in enumerate(self.dead, start=original_branches):
            if result.branches[2 * number]:
                rule, taken = entry.shown
                fired[rule] += 1
                for index in taken:
                    branches[index] = 1
        return replace(result, fired=tuple(fired), branches=bytes(branches))


def _with_real_deadlock(system: System, result: Exploration) -> Exploration:
    """Extend the run to a deadlock, if there is one, by the deliveries of the dead messages."""
    if (deadlock := result.violations.get(DEADLOCK)) is None:
        return result
    run = replace(
        deadlock.schedule, steps=(*deadlock.schedule.steps, *_remaining_deliveries(system, deadlock.schedule))
    )
    return replace(result, violations={**result.violations, DEADLOCK: replace(deadlock, schedule=run)})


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
