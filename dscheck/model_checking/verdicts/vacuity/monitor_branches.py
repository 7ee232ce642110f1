"""Recognises the branches that must never run, so that they get no warning for not running.

    if t <= mark:
        late = true             with        invariant in_time: not Sink.late
        send Alarm to Admin

Every path through such a branch assigns constants that alone falsify an invariant, and that the rest of the step leaves
as they are. Whatever else the branch does, a run through it would be a violation.
"""

from collections.abc import Iterator
from itertools import product

from dscheck.model_checking.model.analysis.folding import constant_truth
from dscheck.model_checking.model.analysis.read_sets import writes_in
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.domains import Id, Value
from dscheck.model_checking.model.effects import Assert, Choose, Effects, ForEach, If, LetIn, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Expression, Invoke, Literal, Narrow, Read
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.partial_states import Names, PartialState


def is_monitor(system: System, branch: int, *, is_else: bool) -> bool:
    """Return whether one side of a numbered branch sets what an invariant forbids, wherever it occurs."""
    # A crash in mid-step may lose the writes, but the same step without the crash keeps them.
    bodies = (system.initial, *(rule.body for rule in system.rules if not rule.torn))
    for body in bodies:
        for found, later in _occurrences(body, branch, ()):
            if not _violates(system, found.otherwise if is_else else found.then, later):
                return False
    return True


def _occurrences(effects: Effects, branch: int, after: Effects) -> Iterator[tuple[If, Effects]]:
    """Yield each copy of a branch, with the effects that may follow it in its step."""
    for position, effect in enumerate(effects):
        later = (*effects[position + 1 :], *after)
        match effect:
            case If(_, then, otherwise, number):
                if number == branch:
                    yield effect, later
                yield from _occurrences(then, branch, later)
                yield from _occurrences(otherwise, branch, later)
            case ForEach(_, _, body):
                yield from _occurrences(body, branch, (*body, *later))
            case Choose(_, _, body) | LetIn(_, _, body):
                yield from _occurrences(body, branch, later)


def _violates(system: System, block: Effects, after: Effects) -> bool:
    """Return whether every path through a block fails an assertion, or leaves a state that an invariant forbids."""
    if _is_forbidden(system, list(_lasting_writes(block, after))):
        return True
    for position, effect in enumerate(block):
        later = (*block[position + 1 :], *after)
        match effect:
            case Assert(test) if constant_truth(test) is False:
                return True
            case If(test, then, otherwise):
                truth = constant_truth(test)
                possible = (then, otherwise) if truth is None else (then if truth else otherwise,)
                if all(_violates(system, side, later) for side in possible):
                    return True
            case LetIn(_, _, body) | Choose(_, _, body) if _violates(system, body, later):
                return True
    return False


def _lasting_writes(block: Effects, after: Effects) -> Iterator[Write]:
    """Yield the assignments of constants that every path through a block runs, and that the step cannot undo."""
    for position, effect in enumerate(block):
        later = (*block[position + 1 :], *after)
        match effect:
            case Write() if _is_constant(effect.value, effect) and not _may_undo(later, effect):
                yield effect
            case LetIn(_, _, body) | Choose(_, _, body):
                yield from _lasting_writes(body, later)


def _may_undo(later: Effects, write: Write) -> bool:
    """Return whether the step may change what a write has assigned, before an invariant sees it."""
    others = (other for other in writes_in(later) if other.variable == write.variable and other.value != write.value)
    own = _assigned_key(write)
    return any(own is None or _assigned_key(other) in {own, None} for other in others)


def _assigned_key(write: Write) -> tuple[Value] | None:
    """Return the field or the constant key of an entry, if a write changes nothing else."""
    value = write.value
    while isinstance(value, Narrow):
        value = value.value
    match value:
        case Apply("put" | "replace", (Read(variable, indices), Literal(key), _)):
            is_in_place = (variable, indices) == (write.variable, write.indices)
            return (key,) if is_in_place else None
    return None


def _is_forbidden(system: System, writes: list[Write]) -> bool:
    """Return whether these assignments of constants falsify an invariant, whichever process runs them."""
    invariants = [prop.condition for prop in system.properties if prop.kind == "invariant"]
    for names in _bindings(writes):
        state = PartialState(system)
        for write in writes:
            state.assign(write, names)
        if not any(state.truth(invariant) is False for invariant in invariants):
            return False
    return True


def _is_constant(value: Expression, write: Write) -> bool:
    """Return whether a value is a constant, or the written variable with a constant in one entry or field."""
    match value:
        case Narrow(inner):
            return _is_constant(inner, write)
        case Apply("put" | "replace", (Read(variable), _, entry)) if variable == write.variable:
            return _is_constant(entry, write)
        case _:
            return not any(isinstance(part, Read | Bound | Invoke) for part in parts_of(value))


def _bindings(writes: list[Write]) -> Iterator[Names]:
    """Yield all values of the process IDs that say which entries are written."""
    names = (part for part in parts_of(tuple(writes)) if isinstance(part, Bound))
    sizes = {name.name: name.domain.size for name in names if isinstance(name.domain, Id)}
    for values in product(*map(range, sizes.values())):
        yield dict(zip(sizes, values, strict=True))
