"""The z3 queries of `solve messages`: a smallest explanation, a second one, or a minimal unsatisfiable core.

`symbolic` builds the constraints. Callers confirm each explanation by concrete evaluation before they report it.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from dscheck.base import smt
from dscheck.base.limits import Deadline, DeadlineExceeded
from dscheck.base.record import record
from dscheck.model_checking.schedules.execution import Execution, ExecutionMessage
from dscheck.model_checking.schedules.symbolic import Truth, Unknowns, disjunction, negation

TIMED_OUT = "timed out"

_SIMPLIFICATION_CPU_SECONDS = 5.0
"""The limit for an optional query: one that only simplifies an explanation and decides no verdict."""


@record
class Puzzle:
    """A solver that holds the clock rules, and each `given` line under the assumption literal in `markers`."""

    unknowns: Unknowns
    solver: Any
    markers: tuple[Truth, ...]
    deadline: Deadline


@record
class Explanation:
    """Messages under which all `given` lines are true, as pairs of a send event and a receive event."""

    messages: tuple[tuple[int, int], ...]


@record
class Undecided:
    """z3 gave up. The reason is `TIMED_OUT` or z3's own."""

    reason: str


def puzzle_of(unknowns: Unknowns, givens: Sequence[Truth]) -> Puzzle:
    """Create the solver. The deadline of `unknowns` applies to all queries together."""
    import z3

    solver = smt.new_solver(smt.thread_context())
    solver.add(*unknowns.facts)
    markers = tuple(z3.Bool(f"given {number}", smt.thread_context()) for number in range(len(givens)))
    for marker, given in zip(markers, givens, strict=True):
        solver.add(z3.Implies(marker, given))
    return Puzzle(unknowns, solver, markers, unknowns.deadline)


def explain(puzzle: Puzzle, *claims: Truth) -> Explanation | Undecided | None:
    """Return an explanation that also satisfies `claims`, or None if there is none.

    The result has the fewest messages and is the first such in the order of events, so it does not depend on the
    version of z3. This minimization is abandoned if it takes too long.

    Raises:
        KeyboardInterrupt: The user interrupted z3.
    """
    import z3

    best = _solve(puzzle, claims)
    every = list(puzzle.unknowns.messages.values())
    while isinstance(best, Explanation) and best.messages:
        fewer = z3.AtMost(*every, len(best.messages) - 1)
        better = _solve(puzzle, (*claims, fewer), optional=True)
        if not isinstance(better, Explanation):
            break
        best = better
    return _first(puzzle, claims, best) if isinstance(best, Explanation) and best.messages else best


def _first(puzzle: Puzzle, claims: Sequence[Truth], best: Explanation) -> Explanation:
    """Return the lexicographically first explanation with the same number of messages."""
    import z3

    messages = puzzle.unknowns.messages
    same_size = [*claims, z3.AtMost(*messages.values(), len(best.messages))]
    last = (-1, -1)
    place = 0
    while place < len(best.messages):
        pair = best.messages[place]
        earlier = [is_sent for other, is_sent in messages.items() if last < other < pair]
        better = _solve(puzzle, (*same_size, disjunction(*earlier)), optional=True)
        match better:
            case Explanation():
                best = better
            case Undecided():
                return best
            case None:
                same_size.append(messages[pair])
                last = pair
                place = place + 1
    return best


def another_explanation(puzzle: Puzzle, known: Explanation) -> Explanation | Undecided | None:
    """Return a different explanation, or None if `known` is unique."""

    messages = puzzle.unknowns.messages
    return explain(
        puzzle,
        disjunction(*[negation(is_sent) if pair in known.messages else is_sent for pair, is_sent in messages.items()]),
    )


def contradiction(puzzle: Puzzle) -> tuple[int, ...]:
    """Return the indices of an unsatisfiable core of the `given` lines, which must have no explanation.

    The core is minimal unless a query reaches its time limit.
    """
    every = list(range(len(puzzle.markers)))
    core = _unsat_core(puzzle, every) or every
    for number in tuple(core):
        if number in core:
            rest = [other for other in core if other != number]
            core = _unsat_core(puzzle, rest, optional=True) or core
    return tuple(sorted(core))


def _unsat_core(puzzle: Puzzle, numbers: Sequence[int], *, optional: bool = False) -> list[int] | None:
    """Return an unsatisfiable subset of the selected `given` lines, or None if z3 does not find one."""
    by_name = {str(puzzle.markers[number]): number for number in numbers}
    if _check(puzzle, [puzzle.markers[number] for number in numbers], optional=optional) is not False:
        return None
    return [by_name[str(marker)] for marker in puzzle.solver.unsat_core()]


def with_messages(execution: Execution, explanation: Explanation) -> Execution:
    """Add the messages of an explanation to an execution, under unused names."""
    taken = {
        *execution.lanes,
        *(event.name for event in execution.events),
        *(message.name for message in execution.messages),
    }
    names = (
        name for number in range(1, 2 + len(taken) + len(explanation.messages)) if (name := f"m{number}") not in taken
    )
    messages = [
        ExecutionMessage(name, start, (end,)) for (start, end), name in zip(explanation.messages, names, strict=False)
    ]
    events = list(execution.events)
    for start, end in explanation.messages:
        events[start] = replace(events[start], kind="send")
        events[end] = replace(events[end], kind="receive")
    return Execution(execution.lanes, tuple(events), (*execution.messages, *messages))


def _solve(puzzle: Puzzle, claims: Sequence[Truth], *, optional: bool = False) -> Explanation | Undecided | None:
    """Return any explanation that also satisfies `claims`, or None if there is none."""
    import z3

    puzzle.solver.push()
    try:
        puzzle.solver.add(*claims)
        status = _check(puzzle, puzzle.markers, optional=optional)
        if not isinstance(status, bool):
            return status
        if not status:
            return None
        model = puzzle.solver.model()
        messages = puzzle.unknowns.messages.items()
        return Explanation(tuple(pair for pair, is_sent in messages if z3.is_true(model.eval(is_sent))))
    finally:
        puzzle.solver.pop()


def _check(puzzle: Puzzle, markers: Sequence[Truth], *, optional: bool = False) -> bool | Undecided:
    """Check satisfiability under the assumptions. An `optional` query gets only a fraction of the time."""
    deadlines = [puzzle.deadline]
    if optional:
        deadlines = [Deadline(puzzle.deadline.left / 4), Deadline(_SIMPLIFICATION_CPU_SECONDS, counts_cpu_time=True)]
    try:
        return smt.check(puzzle.solver, *deadlines, assumptions=markers)
    except DeadlineExceeded:
        return Undecided(TIMED_OUT)
    except smt.GaveUp as reason:
        return Undecided(str(reason))
