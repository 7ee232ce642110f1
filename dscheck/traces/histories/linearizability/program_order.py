"""The search for a sequentially consistent order of a history.

A node holds the position of each process and the state of each object. The search is depth-first with
memoization, and takes a legal read-only operation immediately. An indeterminate operation may take effect after
later operations of its process.

Lamport, *How to Make a Multiprocessor Computer That Correctly Executes Multiprocess Programs* (1979).
"""

from collections.abc import Sequence
from dataclasses import replace

from dscheck.base.record import record
from dscheck.traces.events.history import Operation
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.models.object_type import Call, State

Node = tuple[tuple[int, ...], tuple[State, ...]]


@record
class ProgramStep:
    """An operation in the program of a process.

    Attributes:
        object: the number of its object.
        optional: it need not take effect.
        late: it forms a program of its own, and only has to follow the earlier operations of its process.
    """

    operation: Operation
    object: int
    call: Call
    optional: bool
    late: bool = False


Programs = Sequence[Sequence[ProgramStep]]


def programs_of(parts: Sequence[Partition]) -> Programs:
    """Group the operations by process, in invocation order. An optional step that is not the last is a late one."""
    steps = [
        ProgramStep(operation, number, item.call, item.returned is None)
        for number, part in enumerate(parts)
        for operation, item in zip(part.operations, part.items, strict=True)
        if item.returned is not None or not part.object.keeps_state(item.call)
    ]
    by_process: dict[str, list[ProgramStep]] = {}
    for step in sorted(steps, key=lambda step: step.operation.call):
        by_process.setdefault(step.operation.process, []).append(step)
    programs: list[tuple[ProgramStep, ...]] = []
    for *before, last in by_process.values():
        programs.append((*(step for step in before if not step.optional), last))
        programs += [(replace(step, late=True),) for step in before if step.optional]
    return programs


class ProgramSearch:
    """A resumable search. Call `run` until it returns a verdict.

    Attributes:
        furthest: the first visited node with the most steps done. After an acceptance, that is all of them.
    """

    def __init__(self, parts: Sequence[Partition], programs: Programs | None = None) -> None:
        self.parts = parts
        self.kind = parts[0].object
        self.programs = programs_of(parts) if programs is None else programs
        self.steps = sum(map(len, self.programs))
        self.nodes = 0
        self.verdict: bool | None = None
        self.furthest: Node = (0,) * len(self.programs), tuple(part.initial for part in parts)
        self._earlier = [_earlier(first, self.programs) if first.late else () for first, *_ in self.programs]
        self._from: dict[Node, tuple[Node, ProgramStep | None] | None] = {self.furthest: None}
        self._open = [self.furthest]

    def run(self, nodes: int) -> bool | None:
        """Visit up to this many more nodes. Return the verdict, or None if there is none yet."""
        until = self.nodes + nodes
        while self._open and self.nodes < until and self.verdict is None:
            node = self._open.pop()
            self.nodes += 1
            self.furthest = max(self.furthest, node, key=lambda one: sum(one[0]))
            if sum(node[0]) == self.steps:
                self.verdict = True
            for after, taken in self._after(node):
                if after not in self._from:
                    self._from[after] = node, taken
                    self._open.append(after)
        if self.verdict is None and not self._open:
            self.verdict = False
        return self.verdict

    def order(self) -> list[ProgramStep]:
        """Return the steps that took effect on the path to the furthest node."""
        backwards = []
        here = self.furthest
        while (came := self._from[here]) is not None:
            here, taken = came
            backwards.append(taken)
        return [step for step in reversed(backwards) if step is not None]

    def refused(self) -> list[tuple[ProgramStep, State]]:
        """Return the illegal next operations at the furthest node, each with the state of its object."""
        positions, states = self.furthest
        heads = [
            program[position]
            for position, program in zip(positions, self.programs, strict=True)
            if position < len(program)
        ]
        return [(head, states[head.object]) for head in heads if not self.kind.step(states[head.object], head.call)]

    def _after(self, node: Node) -> list[tuple[Node, ProgramStep | None]]:
        positions, states = node
        successors: list[tuple[Node, ProgramStep | None]] = []
        for process, program in enumerate(self.programs):
            position = positions[process]
            if position == len(program):
                continue
            head = program[position]
            if any(positions[other] < count for other, count in self._earlier[process]):
                continue
            moved = (*positions[:process], position + 1, *positions[process + 1 :])
            for state in self.kind.step(states[head.object], head.call):
                reached = (moved, (*states[: head.object], state, *states[head.object + 1 :]))
                if self.kind.keeps_state(head.call):
                    return [(reached, head)]
                successors.append((reached, head))
            if head.optional:
                successors.append(((moved, states), None))
        return successors


def _earlier(late: ProgramStep, programs: Programs) -> list[tuple[int, int]]:
    """Return the main program of a late step's process, and the number of its steps that must come first."""
    return [
        (number, sum(step.operation.call < late.operation.call for step in program))
        for number, program in enumerate(programs)
        if program[0].operation.process == late.operation.process and not program[0].late
    ]
