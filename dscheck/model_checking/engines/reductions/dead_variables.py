"""Dead-variable reduction: resets variables that are always overwritten before they are read again.

For example, a candidate's vote tally is dead once it becomes a follower. This is live-variable analysis, with a
small variable of the same process (its *phase*) in the role of the program counter. States that differ only in
dead variables are bisimilar.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Self

from dscheck.base.diagnostics import Refused
from dscheck.base.record import record
from dscheck.model_checking.engines.merging import with_notes
from dscheck.model_checking.engines.reductions.applicability import require_preserved, require_unlimited_depth
from dscheck.model_checking.engines.reductions.interface import Explore, ReductionContext, SearchProblem, lift_runs
from dscheck.model_checking.engines.reductions.timed_rules import split_epilogue, without_renumbering
from dscheck.model_checking.model.analysis.failures import FailureAnalysis
from dscheck.model_checking.model.analysis.intervals import cardinality
from dscheck.model_checking.model.analysis.read_sets import is_own, read_by, reads_in, writes_in, written_by
from dscheck.model_checking.model.analysis.rewriting import map_effects, rewritten_in
from dscheck.model_checking.model.analysis.traversal import children_of, effects_in, free_names, parts_of
from dscheck.model_checking.model.domains import Bool, Enum, Id, Int, Optional, Value, holds_stamps, members
from dscheck.model_checking.model.effects import Choose, Effects, ForEach, If, LetIn, Require, Write
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Conditional,
    Connective,
    Expression,
    Invoke,
    Literal,
    Read,
)
from dscheck.model_checking.model.lowering.context import BOOL, TRUE, disjunction
from dscheck.model_checking.model.physical_time import holds_times
from dscheck.model_checking.model.system import Rule, System, Variable
from dscheck.model_checking.model.values import show
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.semantics.operators import MEANINGS

_UNKNOWN, _SOME = object(), object()  # Abstract values: any value, and any value except `none`.
_MAX_PHASES = 12  # The largest domain of a phase variable.
_RESETS = "resets of dead variables"  # names the block that ends a rule
_TOTAL = frozenset({"not", "iff", "==", "!=", "<", "<=", ">", ">=", "+", "-", "in", "set"})


@record
class DeadVariable:
    """A process variable that is reset while it is dead.

    Attributes:
        first: The initial value, to which it is reset.
        condition: A formula over `self` that is true only while the variable is dead.
        text: A sentence that describes the reset.
        is_unread: Whether it is outside the cone of influence, so that its writes are dropped instead.
    """

    variable: Variable
    first: Expression
    condition: Expression
    text: str
    is_unread: bool = False


def find_dead_variables(system: System, *, only_proves: bool = False) -> tuple[DeadVariable, ...]:
    """Return the variables that can be reset, or raise `Refused` if there are none."""
    outcomes = classify_variables(system, only_proves=only_proves)
    result = tuple(outcome for outcome in outcomes if isinstance(outcome, DeadVariable))
    if not result:
        raise Refused("no variable is ever dead")
    return result


def classify_variables(system: System, *, only_proves: bool = False) -> Iterator[DeadVariable | str]:
    """Yield, for each process variable, its reset or the reason why it has none.

    A timed system has resets if its search `only_proves`; see `timed_pruning`.

    Raises:
        Refused: The reduction does not preserve some property.
    """
    require_preserved(system, "hull" if only_proves else DeadVariableReduction.name)
    system = without_renumbering(system)
    unread = _unread_variables(system)
    system = _without_variables(system, unread)
    readers = _other_readers(system)
    firsts = {
        effect.variable: effect.value for effect in reversed([*effects_in(system.initial)]) if isinstance(effect, Write)
    }
    for variable in system.variables:
        if variable.name in unread:
            text = f"dead-variable reduction: {variable.name} is reset"
            yield DeadVariable(variable, firsts[variable.name], TRUE, text, is_unread=True)
            continue
        if variable.role != "variable" or not variable.indices:
            continue
        first = firsts[variable.name]
        if variable.name in readers:
            yield f"{variable.name} is kept: {readers[variable.name]} reads it"
        elif not _is_constant(system, first):
            yield f"{variable.name} is kept: it has no constant initial value"
        elif holds_stamps(variable.domain) and any(prop.instances for prop in system.properties):
            yield f"{variable.name} is kept: its timestamps decide whether a cycle closes"
        else:
            yield _classify(system, variable, first)


def _is_constant(system: System, first: Expression) -> bool:
    """Return whether an initial value means the same in every state.

    A time that a scenario has stored does not: it is the number of a variable of the zone, which each step renumbers.
    """
    if system.starts_midway and holds_times(first.domain):
        return isinstance(first, Literal) and first.value in (None, ())
    return not (free_names(first) or reads_in(first))


def _unread_variables(system: System) -> set[str]:
    """Return the variables with one initial value that flow only into each other, by writes that cannot fail."""
    can_fail = FailureAnalysis(system.definitions).effects_can_fail
    writes = [write for rule in system.rules for write in writes_in(rule.body)]
    written = {write.variable for write in writes} - {write.variable for write in writes if can_fail((write,))}
    initial = writes_in(system.initial)
    unread = set()
    for variable in map(system.variable, written):
        first, *later = (write.value for write in initial if write.variable == variable.name)
        has_one_start = not later and _is_constant(system, first)
        # A record of signatures would otherwise remember every vote that `dead` removes.
        is_plain = variable.role in {"variable", "shared"} or variable.name in system.signatures
        if is_plain and has_one_start and not holds_stamps(variable.domain):
            unread.add(variable.name)
    properties = system.properties
    if unread & system.signatures:
        properties = rewritten_in(properties, _taken_branch)
    unread -= read_by(system, (properties, tuple(one.condition for one in system.obligations)))
    while unread and (read := unread & read_by(system, _without_variables(system, unread).rules)):
        unread -= read
    return unread


def _taken_branch(part: Expression) -> Expression | None:
    """Drop the branch that a constant disables, as in `signed(Commit, p) if COMMITS else signed(Vote, p)`."""
    match part:
        case Conditional(Literal(truth), then, otherwise):
            return rewritten_in(then if truth else otherwise, _taken_branch)
    return None


def without_writes(effects: Effects, variables: Collection[str]) -> Effects:
    """Remove the writes to these variables."""
    return map_effects(effects, lambda one: () if isinstance(one, Write) and one.variable in variables else None)


def _without_variables(system: System, unread: Collection[str]) -> System:
    if not unread:
        return system
    return replace(system, rules=tuple(replace(rule, body=without_writes(rule.body, unread)) for rule in system.rules))


def _other_readers(system: System) -> dict[str, str]:
    """Return a reader for each variable that a property, another process or an `old` read observes."""
    result: dict[str, str] = {}
    for rule in system.rules:
        for read in reads_in(rule):
            if read.old or not is_own(read.indices):
                result[read.variable] = rule.name
        # Between steps, `silence` and `quiet` evaluate only guards, which do not depend on dead variables.
        invoked = tuple(part for part in parts_of(rule.body) if isinstance(part, Invoke))
        result |= dict.fromkeys(read_by(system, invoked), rule.name)
    for prop in system.properties:
        result |= {read.variable: prop.name for read in reads_in(prop)}
    return result


def _classify(system: System, variable: Variable, first: Expression) -> DeadVariable | str:
    rules = [rule for rule in system.rules if rule.process == variable.indices[0].process]
    if not any(variable.name in written_by(rule.body) for rule in rules):
        return f"{variable.name} is kept: no step changes it"
    description = f"dead-variable reduction: {variable.name} is reset"
    anywhere = _Liveness(system, variable.name, "", (_UNKNOWN,))
    if anywhere.dead(rules):
        return DeadVariable(variable, first, TRUE, description)
    rules.sort(key=lambda rule: rule.name != anywhere.reader)  # It reads the value in most phases, which ends them.
    conditions = _dead_phases(system, variable.name, variable.indices, rules)
    if not conditions:
        return f"{variable.name} is kept: {anywhere.reader} may read it; clear it after its last use"
    expressions, texts = zip(*conditions, strict=True)
    return DeadVariable(variable, first, disjunction(*expressions), f"{description} when {' or '.join(texts)}")


def never_read_again(system: System, variable: str, ids: Id) -> Expression:
    """Return a formula over `self` which implies that no later step of that process reads the variable."""
    rules = [rule for rule in system.rules if rule.process == ids.process]
    if variable not in read_by(system, tuple(rules)):
        return TRUE
    return disjunction(*(condition for condition, _ in _dead_phases(system, variable, (ids,), rules)))


def _dead_phases(
    system: System, variable: str, indices: tuple[Id, ...], rules: Sequence[Rule]
) -> list[tuple[Expression, str]]:
    """Return the formula and text of each phase of a process from which its rules never use the variable's value."""
    return [
        _phase_condition(control, phase)
        for control in system.variables
        if control.indices == indices and control.name != variable and control.role in {"variable", "up", "timer"}
        for phase in _Liveness(system, variable, control.name, _phases(control)).dead(rules)
    ]


def _phases(control: Variable) -> tuple[Value, ...]:
    """Return the abstract values of a phase variable. They never identify a process, which preserves symmetry."""
    match control.domain:
        case Bool() | Enum() | Int() if cardinality(control.domain) <= _MAX_PHASES:
            return tuple(members(control.domain))
        case Optional():
            return None, _SOME
        case _:
            return ()


def _phase_condition(control: Variable, phase: Value) -> tuple[Expression, str]:
    """Return the formula and text for a variable being in a phase."""
    name = control.name.rpartition(".")[2]
    name = {"up": "up", "timer": f"running({name})"}.get(control.role, name)
    sign, value = ("!=", None) if phase is _SOME else ("==", phase)
    read = Read(control.name, (Bound("self", control.indices[0]),), control.domain)
    text = f"{name} {sign} {show(value, control.domain, frozenset())}"
    if isinstance(value, bool):
        text = name if value else f"not {name}"
    return Apply(sign, (read, Literal(value, control.domain)), BOOL), text


class _IsRead(Exception):
    """The tracked value is used."""


class _Liveness:
    """Live-variable analysis of one variable, which abstracts the rest of the state to the phase.

    Attributes:
        reader: A rule that uses the value, once `dead` has found one.
    """

    def __init__(self, system: System, variable: str, control: str, phases: Sequence[Value]) -> None:
        self._variable = variable
        self._control = control
        self._phases = phases
        self._can_fail = FailureAnalysis(system.definitions).can_fail
        self.reader = ""

    def dead(self, rules: Sequence[Rule]) -> list[Value]:
        """Return the phases from which no sequence of steps uses the value."""
        following: dict[Value, set[Value]] = {phase: set() for phase in self._phases}
        for phase in self._phases:
            for rule in rules:
                try:
                    self._use(phase, *(parameter.over for parameter in rule.parameters))
                    following[phase] |= self._after((Require(rule.guard), *rule.body), {phase})
                except _IsRead:
                    self.reader = rule.name
                    del following[phase]
                    break
        # Greatest fixed point: a phase is dead if no step reads the value there, and every step that keeps the value
        # leads to a dead phase.
        while live := [phase for phase, later in following.items() if not later <= following.keys()]:
            del following[live[0]]
        return list(following)

    def _after(self, effects: Effects, phases: set[Value]) -> set[Value]:
        """Return the phases in which the effects can end without having overwritten the value."""
        for effect in effects:
            before = phases
            phases = set()
            for phase in before:
                if isinstance(effect, Write) and effect.variable == self._variable:
                    # `votes += {q}` only propagates the value, unless it can fail.
                    if self._can_fail(effect.value):
                        self._use(phase, effect.value)
                    phases |= {phase} if self._reads(effect.value, phase) else set()
                    continue
                self._use(phase, *children_of(effect))
                match effect:
                    case Write(self._control, _, value):
                        phases |= self._phases_of(value, phase)
                    case Require(test) if self._value(test, phase) is False:
                        pass
                    case If(test, then, otherwise):
                        truth = self._value(test, phase)
                        phases |= set() if truth is False else self._after(then, {phase})
                        phases |= set() if truth is True else self._after(otherwise, {phase})
                    case Choose(_, _, body) | LetIn(_, _, body):
                        phases |= self._after(body, {phase})
                    case ForEach(_, _, body):
                        rounds = {phase}
                        while more := self._after(body, rounds) - rounds:
                            rounds |= more
                        phases |= rounds
                    case _:
                        phases.add(phase)
        return phases

    def _phases_of(self, written: Expression, phase: Value) -> set[Value]:
        if _SOME in self._phases and not isinstance(written.domain, Optional):
            return {_SOME}
        value = self._value(written, phase)
        return {value} if value in self._phases else set(self._phases)

    def _use(self, phase: Value, *expressions: Expression) -> None:
        if any(self._reads(expression, phase) for expression in expressions):
            raise _IsRead

    def _reads(self, expression: Expression, phase: Value) -> bool:
        """Return whether the result of the expression can depend on the variable."""
        match expression:
            case Read(self._variable):
                return True
            case Connective(kind, left, _) if self._value(left, phase) is (kind == "or"):
                return self._reads(left, phase)
            case Connective() if self._value(expression, phase) is not _UNKNOWN and not self._can_fail(expression):
                return False
            case Conditional(test, then, otherwise) if (truth := self._value(test, phase)) is not _UNKNOWN:
                return self._reads(test, phase) or self._reads(then if truth else otherwise, phase)
            case _:
                return any(self._reads(child, phase) for child in children_of(expression))

    def _value(self, expression: Expression, phase: Value) -> Value:
        """Evaluate an expression abstractly in a phase, assuming that it does not fail."""
        match expression:
            case Literal(value):
                return value
            case Read(self._control, indices, _, False) if is_own(indices):
                return phase
            case Connective(kind, left, right):
                one = self._value(left, phase)
                other = self._value(right, phase)
                if one is (kind == "or") or other is (kind != "and"):
                    return kind != "and"
                return _UNKNOWN if one is _UNKNOWN else other
            case Apply(operator, arguments) if operator in _TOTAL:
                values = [self._value(argument, phase) for argument in arguments]
                with_none = None in values and operator in {"==", "!="}
                if _UNKNOWN not in values and (_SOME not in values or with_none):
                    return MEANINGS[operator](expression, *values)
        return _UNKNOWN


def with_resets(system: System, dead: Sequence[DeadVariable]) -> System:
    """Return the system in which each step also resets the variables that are dead after it."""

    def resets(effects: Effects) -> Iterator[If]:
        written = written_by(effects)
        for entry in dead:
            if written & {entry.variable.name, *read_by(system, entry.condition)}:
                own = Bound("self", entry.variable.indices[0])
                yield If(entry.condition, (Write(entry.variable.name, (own,), entry.first),), ())

    def resetting(rule: Rule) -> Rule:
        effects, epilogue = split_epilogue(system, rule.body)
        block = tuple(resets(effects))
        return replace(rule, body=(*effects, LetIn(_RESETS, TRUE, block), *epilogue)) if block else rule

    system = _without_variables(system, {entry.variable.name for entry in dead if entry.is_unread})
    return replace(system, rules=tuple(map(resetting, system.rules)))


def reset_conditions(body: Effects) -> tuple[Effects, dict[str, Expression]]:
    """Split the body of a rule into its own effects, and the condition under which it resets each variable."""
    match body:
        case (*own, LetIn(name, _, block)) if name == _RESETS:
            return tuple(own), {writes_in(one.then)[0].variable: one.test for one in block if isinstance(one, If)}
    return body, {}


@record
class DeadVariableReduction:
    """The `Reduction` that resets dead variables.

    A dead variable is overwritten before anything reads it, so a state and its reset are bisimilar: the same rules
    fire with the same bindings, and all formulas agree. Fairness obligations depend only on the rule and its bindings,
    so they agree too. Only the values in the runs must be restored.
    """

    name = "values"
    problem: SearchProblem
    dead: Sequence[DeadVariable]
    reduced: System

    @classmethod
    def analyse(cls, problem: SearchProblem, context: ReductionContext) -> Self:
        """See `Reduction`."""
        system = problem.system
        require_unlimited_depth(system, context.limits())
        dead = context.cache.shared.get((cls.name, system), partial(find_dead_variables, system), context.limits())
        return cls(problem, dead, with_resets(system, dead))

    def apply(self) -> SearchProblem:
        """See `Reduction`."""
        return replace(self.problem, system=self.reduced)

    def lift(self, result: Exploration, _explore: Explore) -> Exploration:
        """See `Reduction`."""
        result = lift_runs(self.problem.system, self.reduced, result)
        return with_notes(result, *(variable.text for variable in self.dead))
