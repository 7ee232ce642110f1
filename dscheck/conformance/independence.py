"""Partial-order reduction for the interleavings of a trace.

A recorded step is *eager* if any matching execution can be reordered to take it as soon as the known order allows.
Where one is enabled, the search need not try the steps of other nodes first: it alone is a persistent set. If all
steps are eager, one interleaving stands for all.

A step is eager if neither it nor a hidden step that may have to precede it accesses a variable that another process
or its events access, and if any message that it consumes is known to have been sent. Sending earlier disables nothing.

P. Godefroid: Partial-order methods for the verification of concurrent systems. LNCS 1032, 1996.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import cached_property
from typing import Any

from dscheck.conformance.constraints import RecordedStep
from dscheck.model_checking.model.analysis.folding import constant_truth
from dscheck.model_checking.model.analysis.read_sets import read_by, written_by
from dscheck.model_checking.model.analysis.traversal import inner_fields
from dscheck.model_checking.model.domains import Id
from dscheck.model_checking.model.effects import Choose, ForEach, If, LetIn, Note, Write
from dscheck.model_checking.model.expressions import Apply, Connective, Expression, Invoke, Let, Literal, Read
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.system import Rule, System, Variable

_COMMUTING_ROLES = {"budget", "knowledge", "honest"}  # only decremented, private, and constant, respectively
_CONSUMING_KINDS = {"arrival", "quorum", "discard"}


class Independence:
    """Finds the eager steps of a trace.

    Args:
        steps: the recorded steps by the index of their first event.
        hidden: the rules that may fire without an event.
        is_certain: whether a step is a delivery that the known order places after its send.
        settled: shared variables whose accesses need only be tried in the order of their timestamps.
    """

    def __init__(
        self,
        system: System,
        steps: Mapping[int, RecordedStep],
        hidden: frozenset[int],
        is_certain: Callable[[int], bool],
        settled: frozenset[str] = frozenset(),
    ) -> None:
        self._settled = settled
        self._system = system
        self._steps = steps
        self._hidden = hidden
        self._is_certain = is_certain

    @cached_property
    def shared(self) -> tuple[str, ...]:
        """The variables of the spec that several processes access."""
        return tuple(name for name in shared_variables(self._system) if name not in self._settled)

    def accessing(self, variables: frozenset[str]) -> set[int]:
        """Return the steps that may access some variables."""
        rules = {at for at, rule in enumerate(self._system.rules) if variables & _accessed(self._system, rule)}
        return {index for index, step in self._steps.items() if not rules.isdisjoint(step.rules)}

    def eager(
        self, watched: frozenset[str] = frozenset(), is_determined: Callable[[int], bool] | None = None
    ) -> set[int]:
        """Return the eager steps. They also leave alone the `watched` variables, which properties read.

        Args:
            is_determined: replaces `is_certain`, for the deliveries that are eager once they are enabled.
        """
        is_certain = is_determined or self._is_certain
        distinct = list({step.index: step for step in self._steps.values()}.values())
        processes = {step.first.event.node: step.actor for step in distinct if step.actor is not None}
        if len(set(processes.values())) < len(processes) or any(step.quiet or step.of_anyone for step in distinct):
            return set()
        rules = self._system.rules
        contested = {*self.shared, *watched, *(name for step in distinct for name, own in self._seen(step) if not own)}
        dependent = {at for at, rule in enumerate(rules) if contested & _accessed(self._system, rule)}
        consuming = {at for at, rule in enumerate(rules) if rule.kind in _CONSUMING_KINDS}
        waiting = {rules[at].process for at in self._hidden & (dependent | consuming)}
        local = [
            step
            for step in distinct
            if step.actor is not None
            and waiting.isdisjoint((step.actor[0], None))
            and dependent.isdisjoint(step.rules)
            and contested.isdisjoint(name for name, _ in self._seen(step))
        ]
        always = {step.index for step in local if consuming.isdisjoint(step.rules)}
        # A delivery may have to wait for a recorded loss or duplication.
        has_faults = any(step.actor is None and not step.observes for step in distinct)
        if_sent = set() if has_faults else {step.index for step in local}
        return {
            index
            for index, step in self._steps.items()
            if step.index in always or (step.index in if_sent and is_certain(index))
        }

    def _seen(self, step: RecordedStep) -> Iterator[tuple[str, bool]]:
        """Yield each variable that a step records, and whether only the acting process can change the value."""
        slots = layout_of(self._system).slots
        for constraint in (step.first, *step.sends):
            for observed in (*constraint.before, *constraint.after):
                variable, indices = slots[observed.slot]
                owner = (variable.indices[0].process, indices[0]) if len(indices) == 1 else None
                yield variable.name, owner is not None and owner == step.actor and not variable.ghost


def _accessed(system: System, rule: Rule) -> frozenset[str]:
    """Return the variables that a rule accesses. Reading whether its own process is up conflicts with no other."""
    read = read_by(system, (rule.parameters, rule.guard, rule.body))
    if rule.process:
        read -= {one.name for one in system.variables if one.role == "up"}.difference(_shared_by(system, rule))
    return read | written_by(rule.body)


def shared_variables(system: System) -> tuple[str, ...]:
    """Return the variables that may make steps of different processes dependent, in declaration order.

    Steps commute if each accesses only its own process and its own ends of channels. A loss or a duplication affects
    only whether a delivery from one channel is enabled.
    """
    names = {name for rule in system.rules if rule.process for name in _shared_by(system, rule)}
    has_cuts = any(rule.kind in ("cut", "heal") for rule in system.rules)
    return tuple(one.name for one in system.variables if one.name in names or (has_cuts and one.role == "cut"))


def detects_crashes(system: System) -> bool:
    """Return whether some step asks if another process is up, other than to drop a message to it."""
    up_flags = {one.name for one in system.variables if one.role == "up"}
    steps = (rule for rule in system.rules if rule.process and not rule.is_fault)
    return any(up_flags.intersection(_shared_by(system, rule, skips_drops=True)) for rule in steps)


def _shared_by(system: System, rule: Rule, *, skips_drops: bool = False) -> Iterator[str]:
    """Yield the variables that a rule of a process accesses where other processes may access them too."""
    variables = {variable.name: variable for variable in system.variables}
    invoked = set()
    # Each part of the rule comes with the names that certainly denote the process that takes the step.
    todo: list[tuple[Any, frozenset[str]]] = [((rule.parameters[1:], rule.guard, rule.body), frozenset({"self"}))]
    while todo:
        node, own = todo.pop()
        kind: type = type(node)
        parts = node if kind is tuple else [getattr(node, field) for field in inner_fields(kind)]
        match node:
            case Connective() if constant_truth(node) is not None:
                parts = []  # A constant of the spec has switched off the other operand.
            case If(_, (Note("dropped"),), otherwise) if skips_drops:
                parts = [otherwise]
            # Unreachable code may read the budget of a fault that is disabled, and has no variable.
            case Read(variable, indices) | Write(variable, indices) if variable in variables:
                if _is_shared(rule, variables[variable], [_is_own(rule, index, own) for index in indices]):
                    yield variable
            case Apply("length", (Read(variable),)) if variables[variable].role == "channel":
                yield variable  # The length depends on both the sender and the receiver.
            case Let(name, value, body) | LetIn(name, value, body):
                parts = [value]
                todo.append((body, own | {name} if _is_own(rule, value, own) else own - {name}))
            case ForEach(name) | Choose(name):
                own -= {name}
            case Invoke(name, arguments):
                given = zip(system.definitions[name].parameters, arguments, strict=True)
                inner = frozenset(parameter for (parameter, _), argument in given if _is_own(rule, argument, own))
                if (name, inner) not in invoked:
                    invoked.add((name, inner))
                    todo.append((system.definitions[name].body, inner))
        todo += ((part, own) for part in parts)


def _is_shared(rule: Rule, variable: Variable, are_own: list[bool]) -> bool:
    """Return whether an access may conflict with another process, given which of its indices are the own process."""
    if variable.role in _COMMUTING_ROLES or (variable.ghost and are_own):
        return False
    if variable.role == "channel":  # A reset takes away messages that their receivers could have handled first.
        return not any(are_own) or (rule.kind == "crash" and not are_own[-1])
    return not are_own or not are_own[0] or variable.role == "cut"


def _is_own(rule: Rule, index: Expression, own: frozenset[str]) -> bool:
    if isinstance(index, Literal):
        return isinstance(index.domain, Id) and index.domain.process == rule.process and index.domain.size == 1
    return getattr(index, "name", None) in own
