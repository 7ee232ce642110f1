"""The control flow of one atomic step, as a decision tree whose leaves hold the assigned values.

A tree is printed as an action, as an initial predicate, or as the set of its outcomes (inside a loop).
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import groupby

from dscheck.base.record import record
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.context import Hazard
from dscheck.model_checking.tla.scope import ExportScope


@record
class Let:
    """A name for an intermediate value."""

    name: str
    value: str


@record
class Guard:
    """A condition without which this path is not a step."""

    condition: str


@record
class Choice:
    """A nondeterministic choice from a set, whose text may have several lines."""

    name: str
    members: str


@record
class Leaf:
    """The end of a path. If it `returned`, the rest of its body or helper is skipped."""

    scope: ExportScope
    returned: bool = False


@record
class Fork:
    """A conditional."""

    condition: str
    then: Flow
    otherwise: Flow


Instruction = Let | Guard | Choice | Hazard


@record
class Flow:
    """Instructions in order, and what follows them; None if the path is never a step."""

    instructions: tuple[Instruction, ...]
    end: Leaf | Fork | None

    @staticmethod
    def of(scope: ExportScope, *instructions: Instruction) -> Flow:
        """Return the path through the hazards recorded in `scope`, and then through `instructions`."""
        return Flow((*scope.hazards, *instructions), Leaf(scope.assuming()))

    def leaves(self) -> Iterator[Leaf]:
        """Yield the ends of all paths."""
        if isinstance(self.end, Fork):
            yield from self.end.then.leaves()
            yield from self.end.otherwise.leaves()
        elif self.end is not None:
            yield self.end

    def contains(self, kind: type[Instruction]) -> bool:
        """Return whether some path has an instruction of this kind."""
        branches = (self.end.then, self.end.otherwise) if isinstance(self.end, Fork) else ()
        is_here = any(isinstance(instruction, kind) for instruction in self.instructions)
        return is_here or any(branch.contains(kind) for branch in branches)

    def graft(self, replacement: Callable[[Leaf], Flow]) -> Flow:
        """Replace every leaf by a tree."""
        match self.end:
            case Leaf():
                rest = replacement(self.end)
                return Flow((*self.instructions, *rest.instructions), rest.end)
            case Fork(condition, then, otherwise):
                return Flow(self.instructions, Fork(condition, then.graft(replacement), otherwise.graft(replacement)))
            case None:
                return self

    def then(self, continuation: Callable[[ExportScope], Flow]) -> Flow:
        """Continue every path that has not returned."""
        return self.graft(lambda leaf: Flow((), leaf) if leaf.returned else continuation(leaf.scope.assuming()))


def _backwards(flow: Flow) -> list[Guard | Choice | Hazard | list[Let]]:
    """Return the instructions from last to first, with adjacent `Let`s combined."""
    combined: list[Guard | Choice | Hazard | list[Let]] = []
    for is_let, run in groupby(flow.instructions, lambda instruction: isinstance(instruction, Let)):
        if is_let:
            combined.append([instruction for instruction in run if isinstance(instruction, Let)])
        else:
            combined += [instruction for instruction in run if not isinstance(instruction, Let)]
    return combined[::-1]


def _needed(definitions: Sequence[Let], body: str) -> list[Let]:
    used = set(tla.names_in(body))
    needed = []
    for definition in reversed(definitions):
        if definition.name in used:
            needed.append(definition)
            used.update(tla.names_in(definition.value))
    return needed[::-1]


def _let(definitions: Sequence[Let], body: str) -> str:
    lines = "\n".join(f"{definition.name} == {definition.value}" for definition in _needed(definitions, body))
    return f"{tla.hanging('LET ', lines)}\n{tla.hanging('IN  ', body)}" if lines else body


def _if(condition: str, then: str, otherwise: str) -> str:
    return f"IF {condition}\n{tla.hanging('THEN ', then)}\n{tla.hanging('ELSE ', otherwise)}"


def as_action(flow: Flow, assignments: Callable[[ExportScope], list[str]], fail: str = "Fail") -> str:
    """Print a tree as a formula. `assignments` gives the conjuncts of a leaf, and `fail` is the failure operator."""
    match flow.end:
        case Leaf(scope):
            conjuncts = assignments(scope)
        case Fork(condition, then, otherwise):
            conjuncts = [_if(condition, as_action(then, assignments, fail), as_action(otherwise, assignments, fail))]
        case _:
            conjuncts = [tla.FALSE]
    for instruction in _backwards(flow):
        rest = tla.bullets(tla.AND, conjuncts)
        match instruction:
            case Guard(condition):
                conjuncts = [*map(tla.guard, tla.operands(condition, tla.AND)), *conjuncts]
            case Choice(name, members):
                conjuncts = [f"\\E {name} \\in {members} :\n{tla.hanging('  ', rest)}"]
            case Hazard(condition, kinds):
                conjuncts = [f"IF {condition} THEN {fail}({kinds}) ELSE\n{rest}"]
            case list() if _needed(instruction, rest):
                conjuncts = [_let(instruction, rest)]
    return tla.bullets(tla.AND, conjuncts)


def as_outcomes(flow: Flow, outcome: Callable[[Leaf], str]) -> str:
    """Print a tree as a set of records: `outcome` of each leaf that is reached, and `[failure |-> kind]`."""
    match flow.end:
        case Leaf():
            text = f"{{{outcome(flow.end)}}}"
        case Fork(condition, then, otherwise):
            text = _if(condition, as_outcomes(then, outcome), as_outcomes(otherwise, outcome))
        case _:
            text = "{}"
    for instruction in _backwards(flow):
        match instruction:
            case Guard(condition):
                text = f"IF {tla.negation(condition)} THEN {{}} ELSE\n{text}"
            case Choice(name, members):
                text = f"{tla.hanging('UNION {(', text)})\n  : {name} \\in {members}}}"
            case Hazard(condition, kinds):
                text = f"IF {condition} THEN Failed({kinds}) ELSE\n{text}"
            case list():
                text = _let(instruction, text)
    return text
