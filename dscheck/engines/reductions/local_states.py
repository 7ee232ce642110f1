"""Thread-modular analysis: explores the local states of each process in isolation.

A step reads and writes its own process and sends messages. Each process is therefore explored against an
environment that can deliver any message ever sent to it and show any value ever seen in the other variables that
it reads. This over-approximates the system but stays small, typically a few hundred local states for a million
global ones.

A delivery has no effect if it only removes the message. A message is live in a local state if the process can
reach a state where its delivery has an effect. Otherwise it is dead.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product
from math import inf, prod

from dscheck.diagnostics import Refused
from dscheck.engines.effort import report_effort
from dscheck.engines.errors import TakesLong
from dscheck.engines.generated.stepper import GeneratedStepper
from dscheck.model.analysis.read_sets import foreign_reads, is_own, writes_in, written_by
from dscheck.model.analysis.traversal import children_of, effects_in, parts_of
from dscheck.model.domains import Bool, Value, members
from dscheck.model.effects import Effects, Write
from dscheck.model.expressions import Apply, Connective, Expression, Invoke, Literal, Read
from dscheck.model.layout import State, layout_of
from dscheck.model.system import Rule, System, Variable
from dscheck.search.stepper import Edge, Formulas

Local = tuple[Value, ...]  # The values of a process's own variables, in slot order.
InFlight = tuple[int, Value]  # The slot of a channel, and a message in it.
Label = tuple[int, tuple[int, ...]]  # The coverage of a delivery without effect: its rule and branches.
Tables = dict[Local, Mapping[InFlight, Label]]  # The dead messages in each local state.

_LOOK_AHEAD_EVERY = 16  # Local states between estimates of the remaining work.
_MAX_LOCAL_INPUTS = 2_000_000  # Pairs of a local state and an input, for one process.


def local_guard(system: System, guard: Expression) -> Expression:
    """Weaken a guard by removing the conjuncts that read anything but the process's own variables and budgets.

    A weaker guard only adds local steps, so the local states still over-approximate those of the system.
    """
    if isinstance(guard, Connective) and guard.kind == "and":
        return replace(guard, left=local_guard(system, guard.left), right=local_guard(system, guard.right))
    budgets = {variable.name for variable in system.variables if variable.role == "budget"}
    return guard if foreign_reads(system, guard) <= budgets else Literal(True, Bool())


def _observed_parts(effects: Effects) -> Iterator[Expression]:
    """Like `parts_of`, but omit the read of a variable that is only updated in place, as a channel is by a send."""
    for effect in effects_in(effects):
        match effect:
            case Write(variable, indices, Apply(_, arguments)):
                yield from parts_of((indices, arguments[1:]))
                updated = parts_of(arguments[:1])
                yield from (part for part in updated if not (isinstance(part, Read) and part.variable == variable))
            case _:
                yield from parts_of(tuple(children_of(effect)))


class Process:
    """One process with its successor functions.

    Attributes:
        name: Its process set.
        number: Its index in that set.
        own: The slots of its variables.
        inbox: The slots of its incoming channels.
        outbox: The slots of its outgoing channels.
    """

    def __init__(self, system: System, name: str, number: int) -> None:
        """Prepare the steps, or raise `Refused` if they read the network or write variables of other processes."""
        self.name = name
        self.number = number
        slots = layout_of(system).slots
        self.own = [
            slot
            for slot, (variable, at) in enumerate(slots)
            if variable.role != "channel" and at == (number,) and variable.indices[0].process == name
        ]
        ends = {
            slot: [(of.process, index) for of, index in zip(variable.indices, at, strict=True)]
            for slot, (variable, at) in enumerate(slots)
            if variable.role == "channel"
        }
        self.inbox = [slot for slot, (_, receiver) in ends.items() if receiver == (name, number)]
        self.outbox = [slot for slot, (sender, _) in ends.items() if sender == (name, number)]
        self._rules = [index for index, rule in enumerate(system.rules) if rule.process == name]
        arrivals = [index for index in self._rules if system.rules[index].kind in {"arrival", "discard"}]
        self.arrivals = arrivals
        self.is_torn = [system.rules[index].torn for index in arrivals]
        others = [index for index in self._rules if index not in arrivals]
        taken = [self.restricted(system.rules[index]) for index in arrivals]
        made = [
            self.restricted(replace(rule, guard=local_guard(system, rule.guard)))
            for rule in map(system.rules.__getitem__, others)
        ]
        parts = parts_of(tuple((rule.guard, rule.body) for rule in made + taken))
        self.sends = any(isinstance(part, Apply) and part.operator == "message" for part in parts)
        self.arrive, self.sees_arriving = self._steps(system, taken, slots)
        self.act, self.sees_acting = self._steps(system, made, slots)

    def restricted(self, rule: Rule) -> Rule:
        """Restrict a rule to this process."""
        first, *rest = rule.parameters
        this = Literal(frozenset({self.number}), first.over.domain)
        return replace(rule, parameters=(replace(first, over=this), *rest), obligations=())

    def _steps(
        self, system: System, rules: list[Rule], slots: tuple[tuple[Variable, tuple[int, ...]], ...]
    ) -> tuple[GeneratedStepper, list[int]]:
        """Return a stepper for the rules, and the slots outside this process that they depend on."""
        channels = {variable.name for variable in system.variables if variable.role == "channel"}
        shared = {variable.name for variable in system.variables if variable.role == "shared"}
        monitors = {variable.name for variable in system.variables if variable.hidden and variable.ghost} & shared
        seen: set[str] = set()
        for rule in rules:
            if monitors and written_by(rule.body) & monitors:  # The over-approximation would try every history.
                raise Refused(f"{rule.name} records an operation for `linearizable`")
            for write in writes_in(rule.body):
                if len(write.indices) == 1 and not is_own(write.indices):
                    raise Refused(f"{rule.name} writes {write.variable} of other processes")
            is_delivery = rule.kind in {"arrival", "discard"}
            ranges = () if is_delivery else tuple(parameter.over for parameter in rule.parameters)
            observed = [*parts_of((ranges, rule.guard)), *_observed_parts(rule.body)]
            names = {part.variable for part in observed if isinstance(part, Read) and not is_own(part.indices)}
            names |= {name for part in observed if isinstance(part, Invoke) for name in foreign_reads(system, part)}
            if names & channels:
                raise Refused(f"{rule.name} reads the network state")
            # Whether a write to a shared variable has an effect depends on the value that it replaces.
            seen |= names | (written_by(rule.body) & shared)
        stepper = GeneratedStepper(replace(system, rules=tuple(rules), properties=()), Formulas())
        return stepper, [
            slot for slot, (variable, _) in enumerate(slots) if variable.name in seen and slot not in self.own
        ]


class LocalAnalysis:
    """The fixed point of the local states of all processes and the messages that they send.

    Attributes:
        sent: The messages that can be sent to each channel slot.
        blank: An initial state with empty channels.
    """

    def __init__(
        self, system: System, tries: int | None, purpose: str = "which messages are dead", max_states: float = inf
    ) -> None:
        """Run the analysis.

        Args:
            system: A system without clocks.
            tries: The budget in local steps, or None for no limit.
            purpose: The purpose of the analysis, for the message when the budget runs out.
            max_states: The maximum number of local states of one process.

        Raises:
            Refused: The analysis does not apply.
            TakesLong: The budget was not sufficient.
        """
        self._left = inf if tries is None else tries
        self._purpose = purpose
        self._max_states = max_states
        self._slots = layout_of(system).slots
        initial, _ = GeneratedStepper(replace(system, properties=()), Formulas()).initial()
        if not initial:
            raise Refused("there is no initial state")
        self.processes = [
            Process(system, name, number) for name, size in system.processes.items() for number in range(size)
        ]
        watched = {slot for process in self.processes for slot in (*process.sees_arriving, *process.sees_acting)}
        self._shown = {slot: dict.fromkeys(state[slot] for state in initial) for slot in watched}
        for slot in watched:
            variable = self._slots[slot][0]
            if variable.role in {"budget", "cut"}:  # Network faults also change these.
                self._shown[slot] = dict.fromkeys(members(variable.domain))
        channels = [slot for slot, (variable, _) in enumerate(self._slots) if variable.role == "channel"]
        self.sent = {slot: dict.fromkeys(message for state in initial for message in state[slot]) for slot in channels}
        self.blank: list[Value] = [() if slot in self.sent else value for slot, value in enumerate(initial[0])]
        self._tables = [_Table(process, initial) for process in self.processes]
        # Local states, sent messages and shown values only grow. At the fixed point, by induction on executions,
        # every reachable state of the system projects to them.
        new = True
        while new:
            new = sum(self._walk(table) for table in self._tables) > 0

    def spend(self, tries: int, foreseen: int = 0) -> None:
        """Charge work to the budget, and raise `TakesLong` if less than the `foreseen` work is left."""
        self._left -= tries
        if self._left < foreseen:
            raise TakesLong(f"it would take too long to determine {self._purpose}")
        report_effort(tries, foreseen)

    def local_states(self) -> list[tuple[Process, list[Local]]]:
        """Return the completely explored processes with their local states."""
        return [(table.process, list(table.after)) for table in self._tables if not table.too_large]

    def _walk(self, table: "_Table") -> bool:
        """Try all new pairs of a local state and an input. Return whether there were any."""
        process = table.process
        if table.too_large:
            return False
        before = len(table.tried)
        todo = list(table.after)
        acting = self._around(process.sees_acting)
        arriving = self._around(process.sees_arriving)
        for number, local in enumerate(todo):  # The list grows during the loop.
            if number % _LOOK_AHEAD_EVERY == 0:
                self.spend(
                    0, sum(self._untried(local_table) for local_table in self._tables if local_table.process.sends)
                )
            inbox = ((slot, message) for slot in process.inbox for message in self.sent[slot])
            for slot, message in ((-1, None), *inbox):
                around = acting if slot < 0 else arriving
                tried = (local, slot, message, len(around))
                if tried in table.tried:
                    continue
                table.tried.add(tried)
                for values in around:
                    todo += self._try(table, local, (slot, message), values)
            if len(todo) > self._max_states or len(table.tried) * max(len(acting), len(arriving)) > _MAX_LOCAL_INPUTS:
                if process.sends or self._shown.keys() & set(process.own):
                    raise Refused(f"{process.name} has too many local states")
                table.too_large = True  # No other process depends on it, so its messages simply stay live.
                return False
        return len(table.tried) > before

    def _untried(self, table: "_Table") -> int:
        """Return a lower bound on the remaining work, which detects a blow-up long before the budget is spent."""
        moves = 1 + sum(len(self.sent[slot]) for slot in table.process.inbox)
        return max(0, len(table.after) * moves - len(table.tried))

    def _around(self, seen: Sequence[int]) -> list[tuple[Value, ...]]:
        """Return every combination of the values seen in these environment slots."""
        if prod(len(self._shown[slot]) for slot in seen) > _MAX_LOCAL_INPUTS:
            raise Refused("the processes share too much state")
        return list(product(*(self._shown[slot] for slot in seen)))

    def _try(self, table: "_Table", local: Local, arriving: InFlight, around: tuple[Value, ...]) -> list[Local]:
        """Return the new local states that one action, or one delivery, leads to."""
        self.spend(1)
        process = table.process
        (slot, message) = arriving
        state = self.blank.copy()
        sees = process.sees_acting if slot < 0 else process.sees_arriving
        for place, value in (*zip(process.own, local, strict=True), *zip(sees, around, strict=True)):
            state[place] = value
        nothing = tuple(state)
        if slot < 0:
            edges = process.act.edges(nothing)
        else:
            state[slot] = (message,)
            process.arrive.forget_branches()
            edges = process.arrive.edges(tuple(state))
            table.note(local, arriving, self._label(process, edges, nothing))
        new = []
        for _, result, _, _ in edges:
            if result is None:
                continue
            reached = tuple([result[place] for place in process.own])
            table.after[local].add(reached)
            if reached not in table.after:
                table.after[reached] = set()
                new.append(reached)
            for place in process.outbox:
                self.sent[place].update(dict.fromkeys(result[place]))
            for place in self._shown:
                self._shown[place][result[place]] = None
        return new

    @staticmethod
    def _label(process: Process, edges: list[Edge], nothing: State) -> Label | None:
        """Return the coverage of a delivery without effect, or None if it has an effect or is disabled."""
        if not edges:
            return None  # The message might wait forever and cause a deadlock.
        first = edges[0][0]
        for rule, result, counts, _ in edges:
            if result == nothing and not any(counts or ()):
                continue
            # A torn delivery without effect is equivalent to a plain crash.
            if not process.is_torn[rule] or (result, counts) not in [edge[1:3] for edge in process.act.edges(nothing)]:
                return None
        taken = process.arrive.branches_taken()
        return process.arrivals[first], tuple(place for place, was in enumerate(taken) if was)

    def dead(self) -> Iterator[tuple[Process, Tables]]:
        """Yield each completely explored process with the dead messages in each of its local states."""
        for table in self._tables:
            if not table.too_large:
                yield table.process, table.dead(self.sent)


class _Table:
    """The local state graph of one process.

    Attributes:
        after: The successors of each local state.
        tried: The inputs tried in each local state, with the number of environments at that time.
        too_large: Whether the exploration was abandoned.
    """

    def __init__(self, process: Process, initial: Iterable[State]) -> None:
        self.process = process
        self.after: dict[Local, set[Local]] = {tuple(state[slot] for slot in process.own): set() for state in initial}
        self.tried: set[tuple[Local, int, Value, int]] = set()
        self.too_large = False
        self._labels: dict[Local, dict[InFlight, Label | None]] = defaultdict(dict)

    def note(self, local: Local, arriving: InFlight, label: Label | None) -> None:
        """Record the coverage of a delivery. Coverage that depends on the environment counts as an effect."""
        known = self._labels[local].setdefault(arriving, label)
        if known != label:
            self._labels[local][arriving] = None

    def dead(self, sent: Mapping[int, Iterable[Value]]) -> Tables:
        """Return the dead messages in each local state, by propagating liveness backwards."""
        everything = {(slot, message) for slot in self.process.inbox for message in sent[slot]}
        live = {
            local: {in_flight for in_flight in everything if self._labels[local].get(in_flight) is None}
            for local in self.after
        }
        before = defaultdict(list)
        for local, results in self.after.items():
            for result in results:
                before[result].append(local)
        todo = [local for local in live if live[local]]
        while todo:
            local = todo.pop()
            for earlier in before[local]:
                if not live[local] <= live[earlier]:
                    live[earlier] |= live[local]
                    todo.append(earlier)
        return {
            local: {
                in_flight: label
                for in_flight, label in self._labels[local].items()
                if label is not None and in_flight not in wanted
            }
            for local, wanted in live.items()
        }
