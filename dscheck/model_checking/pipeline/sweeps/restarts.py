"""Finds the passes in `dscheck sweep` that may hold only because of a restart, so that the table can mark them.

A sweep adds crashes and restarts to specs that were not written for them. A restart resets each variable that is not
`durable`, and that can erase the evidence of a violation. Here a second charge goes unnoticed, since the restart also
resets the counter that the invariant reads:

    process Bank:
        var charges: 0..2 = 0
    invariant charged_once: Bank.charges <= 1

A property is marked if it depends on a variable that only a restart sets back. An `assert`, the range of an integer and
the capacity of a list count as properties too. In detail:

- A variable that the protocol itself sets back, such as a phase that returns to `idle`, does not count. It is no record
  of the past, so its reset hides nothing.
- A variable that the handler `on recover` reloads does not count either, unless its saved copy can lag behind it.
- A counter can hide a violation elsewhere, as when a lock issues the same token twice. So its value is followed through
  messages and other variables, by `_DataFlow`.

A restart can also leave a process idle, if it begins its work in `on start`, which does not run again.

The analysis reads the rules of the lowered `System` without running them, and its findings change no outcome.
"""

from collections import defaultdict
from collections.abc import Container, Iterator, Mapping
from typing import NamedTuple

from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model.analysis.failures import can_fail
from dscheck.model_checking.model.analysis.folding import constant_truth
from dscheck.model_checking.model.analysis.read_sets import read_by, writes_in
from dscheck.model_checking.model.analysis.traversal import Tree, effects_in, parts_of
from dscheck.model_checking.model.domains import Id
from dscheck.model_checking.model.effects import Assert, Choose, Effect, Effects, ForEach, If, LetIn, Note, Write
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Expression,
    Let,
    Literal,
    Narrow,
    Read,
)
from dscheck.model_checking.model.system import Property, Refinement, Rule, System, TimeLimit
from dscheck.model_checking.model.timer_entries import is_start

# The tests for quiescence read every guard, but only to tell whether the protocol has stopped. Those reads are ignored.
_ENABLEDNESS = ("quiet", "silence")
_REMOVING = frozenset({"difference", "remove_keys", "rest", "without", "take"})  # Operators that shrink a collection.
_LIMITS = ("range", "capacity")  # The run-time errors that a value causes by growing.
_Variables = frozenset[str]


class RestartEffects(NamedTuple):
    """What the restarts of one system do to its properties.

    Attributes:
        resets: By property, the variables that it depends on, and that only a restart sets back.
        idle: The process sets that send or start timers in `on start`, but have no `on recover`.
    """

    resets: Mapping[str, tuple[str, ...]]
    idle: tuple[str, ...]


def restart_effects(checked: CheckedSpec, system: System) -> RestartEffects:
    """Analyse the restarts of a system, which is the lowered form of `checked`. Without any, the result is empty."""
    restarting = dict.fromkeys(rule.process for rule in system.rules if rule.kind == "recover" and rule.process)
    if not restarting:
        return RestartEffects({}, ())
    erased = [name for process in restarting for name in _erased_variables(checked, system, process)]
    sources = _DataFlow(system)
    read = {failure: sources.behind(names) for failure, names in sources.checked.items()}
    for prop in system.properties:
        if prop.kind not in {"assumption", "release"}:
            name = "deadlock" if prop.kind == "final" else prop.name
            read.setdefault(name, set()).update(sources.behind(read_by(system, _formulas(prop), skipped=_ENABLEDNESS)))
    resets = {name: tuple(variable for variable in erased if variable in variables) for name, variables in read.items()}
    return RestartEffects(resets, tuple(process for process in restarting if _stays_idle(checked, system, process)))


def _formulas(prop: Property) -> Tree:
    """Return the formulas of a property as the user wrote them, even if the lowering has replaced them by a monitor."""
    instances = (*prop.instances, *prop.declared_instances)
    formulas = [prop.condition, prop.limit, prop.declared]
    if isinstance(prop.origin, TimeLimit):
        instances += prop.origin.instances
    elif isinstance(prop.origin, Refinement):
        formulas.append(prop.origin.mapping)
    return (*formulas, *(atom for instance in instances for atom in instance.atoms))


def _live_effects(effects: Effects) -> Iterator[Effect]:
    """Yield the effects and those in their blocks, without the branches that the constants disable."""
    for effect in effects:
        yield effect
        match effect:
            case If(test, then, otherwise):
                truth = constant_truth(test)
                if truth is not False:
                    yield from _live_effects(then)
                if truth is not True:
                    yield from _live_effects(otherwise)
            case ForEach(_, _, body) | Choose(_, _, body) | LetIn(_, _, body):
                yield from _live_effects(body)


def _protocol_steps(system: System) -> list[Rule]:
    """Return the rules that are no faults, and that the constants do not disable."""
    return [rule for rule in system.rules if not rule.is_fault and constant_truth(rule.guard) is not False]


def _erased_variables(checked: CheckedSpec, system: System, process: str) -> Iterator[str]:
    """Yield the non-durable variables of a process that can leave their initial value, and return only by a restart."""
    declared = checked.processes[process].variables
    volatile = {f"{process}.{name}": variable for name, variable in declared.items() if not variable.kind}
    steps = _protocol_steps(system)
    effects = (effect for rule in steps for effect in _live_effects(rule.body))
    writes = [effect for effect in effects if isinstance(effect, Write)]
    recovery = next(rule for rule in system.rules if (rule.kind, rule.process) == ("recover", process))
    recovery_writes = [effect for effect in _live_effects(recovery.body) if isinstance(effect, Write)]
    named = {effect.name: effect.value for effect in _live_effects(recovery.body) if isinstance(effect, LetIn)}
    for name, variable in volatile.items():
        # A recovery first assigns the initial value, and then runs `on recover`.
        initial, *in_hook = (write.value for write in recovery_writes if write.variable == name)
        copies = _loaded_from(system, in_hook, named).difference(volatile)
        is_restored = bool(copies) and not any(_outruns(system, name, copies, rule.body) for rule in steps)
        values = [outcome for write in writes if write.variable == name for outcome in _outcomes(write.value)]
        can_differ = bool(values) or variable.several or name in _written_at_start(system)
        if can_differ and not is_restored and not _sets_back(name, initial, values):
            yield name


def _loaded_from(system: System, values: list[Expression], named: Mapping[str, Expression]) -> _Variables:
    """Return the variables that some values are computed from, also through the locals in `named`.

    A variable that is only tested, like `c` in `a if c else b`, is not among them.
    """
    outcomes = [outcome for value in values for outcome in _outcomes(value)]
    used = {part.name for part in parts_of(tuple(outcomes)) if isinstance(part, Bound)} & named.keys()
    if not used:
        return read_by(system, tuple(outcomes))
    others = {name: value for name, value in named.items() if name not in used}
    return read_by(system, tuple(outcomes)) | _loaded_from(system, [named[name] for name in used], others)


def _outruns(system: System, name: str, copies: _Variables, body: Effects) -> bool:
    """Return whether a step can change the variable `name` without saving it to the `copies` that a restart loads.

    To save it, the step must also write a copy: either before, as in `disk = n + 1, n += 1`, or afterwards, as in
    `n += 1, disk = n`. Loading the variable from a copy is harmless too. `states` holds what the paths through the step
    so far can have made of the copy: "equal" to the variable, "written ahead" of it, or "behind" it.
    """

    def after(effects: Effects, states: set[str]) -> set[str]:
        for effect in effects:
            match effect:
                case Write(variable, _, value) if variable == name:
                    read = read_by(system, value)
                    if not read or not read <= copies:
                        states = {"written ahead" if state == "written ahead" else "behind" for state in states}
                case Write(variable, _, value) if variable in copies:
                    is_snapshot = any(isinstance(one, Read) and one.variable == name for one in _outcomes(value))
                    states = {"equal" if is_snapshot else "written ahead"}
                case If(test, then, otherwise):
                    truth = constant_truth(test)
                    blocks = (then, otherwise) if truth is None else (then if truth else otherwise,)
                    states = {state for block in blocks for state in after(block, states)}
                case ForEach(_, _, block) | Choose(_, _, block) | LetIn(_, _, block):
                    states = after(block, states)
        return states

    return "behind" in after(body, {"equal"})


def _written_at_start(system: System) -> set[str]:
    """Return the variables that `on start` assigns. Unlike an initialisation, an assignment has a statement."""
    effects = _live_effects(system.initial)
    return {effect.variable for effect in effects if isinstance(effect, Write) and effect.statement}


def _outcomes(value: Expression) -> Iterator[Expression]:
    """Yield the alternatives of a conditional value, without their range checks."""
    match value:
        case Narrow(inner) | Let(_, _, inner):
            yield from _outcomes(inner)
        case Conditional(test, then, otherwise):
            truth = constant_truth(test)
            if truth is not False:
                yield from _outcomes(then)
            if truth is not True:
                yield from _outcomes(otherwise)
        case _:
            yield value


def _sets_back(name: str, initial: Expression, values: list[Expression]) -> bool:
    """Return whether assigning these values can return a variable to its initial value."""
    starts = [_plain(start) for start in _outcomes(initial)]
    is_empty_at_start = any(start in ((), frozenset()) for start in starts)
    operators = set()  # Those that compute the new value from the old one.
    for value in values:
        if _plain(value) in starts:
            return True
        match value:
            case Apply(operator, (Read(variable), *_)) if variable == name:
                operators.add(operator)
            case Collected(_, _, Read(variable), condition) if variable == name and condition is not None:
                operators.add("difference")
    is_emptied = is_empty_at_start and not _REMOVING.isdisjoint(operators)
    return is_emptied or "not" in operators or {"+", "-"} <= operators


def _plain(value: Expression) -> object:
    """Return what makes two expressions equal. The domain of a literal depends on its context."""
    return value.value if isinstance(value, Literal) else value


def _stays_idle(checked: CheckedSpec, system: System, process: str) -> bool:
    """Return whether a process sends or starts a timer in `on start`, but has no `on recover` to do so again."""
    info = checked.processes[process]
    if "recover" in info.hooks:
        return False
    for effect in _live_effects(system.initial):
        match effect:
            case Note("sent", _, sender) if isinstance(sender.domain, Id) and sender.domain.process == process:
                return True
            case Write() if any(is_start(effect, f"{process}.{timer}") for timer in info.timers):
                return True
    return False


class _DataFlow:
    """A data-flow graph: for each variable and kind of message, the variables and messages that it is computed from.

    A *ghost* is a variable that only records history for the properties. A condition counts as a source only if it
    controls nothing but assignments to ghosts and locals. Any other condition is part of the protocol, and a ghost
    under it truly records what the protocol did.

    Attributes:
        checked: For each kind of run-time error, the variables that can cause it: those that the assertions test, or
            that a range or capacity limits. A value that its step tests first, as in `when tries < 2`, is limited by
            the protocol instead.
    """

    def __init__(self, system: System) -> None:
        self._system = system
        self._sources: defaultdict[str, set[str]] = defaultdict(set)
        self.checked: defaultdict[str, _Variables] = defaultdict(frozenset)
        self._channels = {variable.name for variable in system.variables if variable.role == "channel"}
        self._ghosts_and_locals = {
            variable.name
            for variable in system.variables
            if variable.role == "local" or (variable.ghost and not variable.hidden)
        }
        for rule in _protocol_steps(system):
            is_observer = rule.kind == "action" and self._only_records(rule.body)
            fields = (one.name for one in rule.parameters if one.name not in {"self", "sender", rule.sender_name})
            bound = dict.fromkeys(fields, frozenset({rule.about})) if rule.kind in {"arrival", "quorum"} else {}
            tested = self._read(rule.guard, {})
            self._collect(rule.body, bound, tested if is_observer else frozenset(), tested)

    def behind(self, read: _Variables) -> set[str]:
        """Return the variables on which a property depends if it reads these.

        That adds the sources of ghosts and locals, and each *counter* that flows into any of them. A counter is a
        variable that is computed from its own value.
        """
        counters = {name for name in self._reached(read, self._sources) if name in self._sources.get(name, ())}
        return self._reached(read, self._ghosts_and_locals) | counters

    def _reached(self, start: _Variables, followed: Container[str]) -> set[str]:
        """Return `start` and its sources, transitively. Only the sources of the names in `followed` are added."""
        reached = list(start)
        for name in reached:  # The list grows during iteration.
            if name in followed:
                reached += self._sources[name].difference(reached)
        return set(reached)

    def _collect(
        self, effects: Effects, bound: Mapping[str, _Variables], deciding: _Variables, tested: _Variables
    ) -> None:
        """Add the edges of a block to the graph.

        Args:
            effects: The block.
            bound: The sources of each local name.
            deciding: What the enclosing conditions read, as far as they count as sources.
            tested: What all enclosing conditions read.
        """
        for effect in effects:
            self._collect_limits(effect, bound, tested)
            match effect:
                case Assert(test, failure, original) if failure.property == "assertion":
                    self.checked["assertion"] |= self._read((test, original), bound) | deciding
                case Write(name, _, value) if name not in self._channels:  # Those mix all kinds of message.
                    self._sources[name] |= self._read(value, bound) | deciding
                case LetIn(name, Apply("message", (Literal(kind), *_)) as message, body):
                    self._sources[str(kind)] |= self._read(message, bound)
                    self._collect(body, {**bound, name: frozenset({str(kind)})}, deciding, tested)
                case If(test, then, otherwise):
                    read = self._read((test, effect.original), bound)
                    inner = deciding | read if self._only_records((effect,)) else deciding
                    truth = constant_truth(test)
                    if truth is not False:
                        self._collect(then, bound, inner, tested | read)
                    if truth is not True:
                        self._collect(otherwise, bound, inner, tested | read)
                case LetIn(name, value, body) | ForEach(name, value, body) | Choose(name, value, body):
                    self._collect(body, {**bound, name: self._read(value, bound)}, deciding, tested)

    def _collect_limits(self, effect: Effect, bound: Mapping[str, _Variables], tested: _Variables) -> None:
        if not isinstance(effect, Write) or self._system.variable(effect.variable).hidden:
            return
        for part in parts_of(effect.value):
            failure = part.failure if isinstance(part, Narrow | Apply) else None
            if failure and failure.property in _LIMITS and can_fail(part):
                self.checked[failure.property] |= self._read(part, bound) - tested

    def _read(self, tree: Tree, bound: Mapping[str, _Variables]) -> _Variables:
        names = (part.name for part in parts_of(tree) if isinstance(part, Bound))
        return read_by(self._system, tree, skipped=_ENABLEDNESS).union(*(bound.get(name, ()) for name in names))

    def _only_records(self, effects: Effects) -> bool:
        """Return whether some effects send nothing, and write only ghosts and locals."""
        sends = any(isinstance(effect, Note) for effect in effects_in(effects))
        return not sends and all(write.variable in self._ghosts_and_locals for write in writes_in(effects))
