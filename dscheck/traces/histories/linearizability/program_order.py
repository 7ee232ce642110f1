"""The search for a sequentially consistent order of a history.

A node holds the position of each process and the state of each object. The search is depth-first with
memoization, and takes a legal read-only operation immediately. An indeterminate operation may take effect after
later operations of its process.

Lamport, *How to Make a Multiprocessor Computer That Correctly Executes Multiprocess Programs* (1979).
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from dscheck.base.record import record
from dscheck.traces.histories.models.object_type import Call, ObjectType, State

Node = tuple[tuple[int, ...], tuple[State, ...]]


@record
class ProgramStep:
    """An operation in the program of a process.

    Attributes:
        index: its position in the invocation order of all operations.
        object: the number of its object.
        optional: it need not take effect.
        late: it forms a program of its own, and only has to follow the earlier operations of its process.
    """

    index: int
    object: int
    call: Call
    optional: bool
    process: str
    late: bool = False


def programs_of(steps: Iterable[ProgramStep]) -> tuple[tuple[ProgramStep, ...], ...]:
    """Group steps by process, in invocation order. An optional step that is not the last becomes a late one."""
    by_process: dict[str, list[ProgramStep]] = {}
    for step in steps:
        by_process.setdefault(step.process, []).append(step)
    programs: list[tuple[ProgramStep, ...]] = []
    for *before, last in by_process.values():
        programs.append((*(step for step in before if not step.optional), last))
        programs += [(replace(step, late=True),) for step in before if step.optional]
    return tuple(programs)


class ProgramSearch:
    """A resumable search. Call `run` until it returns a verdict."""

    def __init__(self, kind: ObjectType, initial: Sequence[State], programs: Sequence[Sequence[ProgramStep]]) -> None:
        self.kind = kind
        self.programs = programs
        self.nodes = 0
        self.verdict: bool | None = None
        self.furthest: Node
        self._most = -1
        self._end: Node | None = None
        self._earlier = {step.index: _earlier(step, programs) for program in programs for step in program if step.late}
        start = tuple([0] * len(programs)), tuple(initial)
        self._from: dict[Node, tuple[Node, tuple[int, ...]] | None] = {start: None}
        self._open = [start]
        self.furthest = start

    def run(self, nodes: int) -> bool | None:
        """Visit up to this many more nodes. Return the verdict, or None if there is none yet."""
        until = self.nodes + nodes
        while self._open and self.nodes < until and self.verdict is None:
            node = self._open.pop()
            self.nodes += 1
            done = sum(node[0])
            if done > self._most:
                self._most = done
                self.furthest = node
            if all(position == len(program) for position, program in zip(node[0], self.programs, strict=True)):
                self._end = node
                self.verdict = True
                return True
            for after, taken in self._after(node):
                if after not in self._from:
                    self._from[after] = node, taken
                    self._open.append(after)
        if self.verdict is None and not self._open:
            self.verdict = False
        return self.verdict

    def order_to(self, node: Node) -> list[int]:
        """Return the indices of the operations that took effect on the path to a node."""
        order: list[int] = []
        here = node
        while (came := self._from[here]) is not None:
            here, taken = came
            order += reversed(taken)
        order.reverse()
        return order

    def witness(self) -> list[int]:
        """Return the order that was found, if any."""
        return self.order_to(self._end) if self._end is not None else []

    def refused(self) -> list[tuple[ProgramStep, State]]:
        """Return the illegal next operations at the furthest node, each with the state of its object."""
        positions, states = self.furthest
        heads = [
            program[position]
            for position, program in zip(positions, self.programs, strict=True)
            if position < len(program)
        ]
        return [(head, states[head.object]) for head in heads if not self.kind.step(states[head.object], head.call)]

    def _after(self, node: Node) -> list[tuple[Node, tuple[int, ...]]]:
        positions, states = node
        successors: list[tuple[Node, tuple[int, ...]]] = []
        for process, program in enumerate(self.programs):
            position = positions[process]
            if position == len(program):
                continue
            head = program[position]
            if any(positions[other] < count for other, count in self._earlier.get(head.index, ())):
                continue
            moved = (*positions[:process], position + 1, *positions[process + 1 :])
            for state in self.kind.step(states[head.object], head.call):
                reached = (moved, (*states[: head.object], state, *states[head.object + 1 :]))
                if self.kind.keeps_state(head.call):
                    return [(reached, (head.index,))]
                successors.append((reached, (head.index,)))
            if head.optional:
                successors.append(((moved, states), ()))
        return successors


def _earlier(late: ProgramStep, programs: Sequence[Sequence[ProgramStep]]) -> list[tuple[int, int]]:
    """Return the main program of a late step's process, and the number of its steps that must come first."""
    return [
        (number, sum(step.index < late.index for step in program))
        for number, program in enumerate(programs)
        if program and program[0].process == late.process and not program[0].late
    ]
