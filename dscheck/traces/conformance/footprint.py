"""Static independence analysis for the steps of different processes.

Concurrent steps commute if each accesses only its own process and its own ends of channels.

A. Mazurkiewicz: Trace theory. LNCS 255, 1987.
"""

from collections.abc import Iterator

from dscheck.model.analysis.read_sets import read_by, written_by
from dscheck.model.analysis.rewriting import rewritten
from dscheck.model.domains import Id
from dscheck.model.effects import Assert, Choose, Count, Effects, ForEach, If, LetIn, Note, Require, Write
from dscheck.model.expressions import Apply, Expression, Invoke, Let, Literal, Read
from dscheck.model.system import Rule, System

# these commute: only decremented, private, and constant, respectively
_COMMUTING_ROLES = {"budget", "knowledge", "honest"}


def shared_variables(system: System) -> tuple[str, ...]:
    """Return the variables that may make steps of different processes dependent, in declaration order."""
    variables = {name for rule in system.rules for name in _Footprint(system, rule).names()}
    return tuple(variable.name for variable in system.variables if variable.name in variables)


def variables_accessed(system: System, rule: Rule) -> frozenset[str]:
    """Return the variables that a rule may read or write."""
    return read_by(system, (rule.parameters, rule.guard, rule.body)) | written_by(rule.body)


class _Footprint:
    """Finds the accesses of one rule to variables that other processes access too."""

    def __init__(self, system: System, rule: Rule) -> None:
        self._system = system
        self._rule = rule
        self._variables = {variable.name: variable for variable in system.variables}
        self._seen: set[tuple[str, frozenset[str]]] = set()

    def names(self) -> Iterator[str]:
        own = frozenset({"self"}) if self._rule.process is not None else frozenset[str]()
        if self._rule.process is None:
            if self._rule.kind in ("cut", "heal"):
                yield from (variable.name for variable in self._system.variables if variable.role == "cut")
            return  # loss and duplication affect only whether a delivery from one channel is enabled
        for parameter in self._rule.parameters[1:]:
            yield from self._reads(parameter.over, own)
        yield from self._reads(self._rule.guard, own)
        yield from self._effects(self._rule.body, own)

    def _effects(self, effects: Effects, own: frozenset[str]) -> Iterator[str]:
        for effect in effects:
            match effect:
                case Write(variable, indices, value):
                    yield from self._access(variable, indices, own)
                    for operand in (*indices, value):
                        yield from self._reads(operand, own)
                case If(test, then, otherwise):
                    yield from self._reads(test, own)
                    yield from self._effects(then, own)
                    yield from self._effects(otherwise, own)
                case ForEach(name, over, body) | Choose(name, over, body):
                    yield from self._reads(over, own)
                    yield from self._effects(body, own - {name})
                case LetIn(name, value, body):
                    yield from self._reads(value, own)
                    yield from self._effects(body, own | {name} if self._is_own(value, own) else own - {name})
                case Require(test) | Assert(test) | Count(_, test):
                    yield from self._reads(test, own)
                case Note(_, message, sender, receiver):
                    for operand in (message, sender, receiver):
                        yield from self._reads(operand, own)

    def _reads(self, expression: Expression, own: frozenset[str]) -> Iterator[str]:
        variables: list[str] = []

        def note(part: Expression) -> Expression | None:
            match part:
                case Read(variable, indices):
                    variables.extend(self._access(variable, indices, own))
                case Apply("length", (Read(variable),)) if self._system.variable(variable).role == "channel":
                    variables.append(variable)  # the length depends on both the sender and the receiver
                case Let(name, value, body):
                    variables.extend(self._reads(value, own))
                    variables.extend(self._reads(body, own | {name} if self._is_own(value, own) else own - {name}))
                    return part
                case Invoke(name, arguments):
                    definition = self._system.definitions[name]
                    inner = frozenset(
                        parameter
                        for (parameter, _), argument in zip(definition.parameters, arguments, strict=True)
                        if self._is_own(argument, own)
                    )
                    if (name, inner) not in self._seen:
                        self._seen.add((name, inner))
                        variables.extend(self._reads(definition.body, inner))
            return None

        rewritten(expression, note)
        yield from variables

    def _access(self, variable: str, indices: tuple[Expression, ...], own: frozenset[str]) -> Iterator[str]:
        declared = self._variables.get(variable)  # Unreachable code may read the budget of a fault that is disabled.
        if declared is None or declared.role in _COMMUTING_ROLES or (declared.ghost and indices):
            return
        mine = [self._is_own(index, own) for index in indices]
        if declared.role == "channel":
            # A reset takes away messages that their receivers could have handled first.
            if not any(mine) or (self._rule.kind == "crash" and not mine[-1]):
                yield variable
        elif not mine or not mine[0] or declared.role == "cut":
            yield variable

    def _is_own(self, index: Expression, own: frozenset[str]) -> bool:
        """Return whether an index certainly denotes the process that takes the step."""
        if isinstance(index, Literal):
            return (
                isinstance(index.domain, Id) and index.domain.process == self._rule.process and index.domain.size == 1
            )
        return getattr(index, "name", None) in own
