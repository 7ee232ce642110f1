"""The proof obligations for one small size, as a circuit whose inputs are a state and the choices of a step."""

from collections.abc import Mapping, Sequence
from functools import cache, cached_property, partial
from itertools import combinations, combinations_with_replacement, compress, product
from typing import NamedTuple

from dscheck.model_checking.engines.circuit import FALSE, TRUE
from dscheck.model_checking.engines.parameterized.constants import constant_text
from dscheck.model_checking.engines.parameterized.inference.grounding import Formulas, Grounding, Solver, Wires
from dscheck.model_checking.engines.parameterized.logic import BOOL, STAMP, Choice, Definition, Line, or_
from dscheck.model_checking.engines.parameterized.obligations import SAFE, Clause, Obligations
from dscheck.model_checking.engines.parameterized.statements import SymbolicStep
from dscheck.model_checking.engines.parameterized.symbols import Symbol
from dscheck.model_checking.model import domains


class Options(NamedTuple):
    """The one-hot wires of a choice, the hint for each, and whether simulation should prefer the first values."""

    wires: Sequence[int]
    hints: Sequence[int]
    prefers_first: bool


class Move(NamedTuple):
    """A grounded step. `after` has the next value of each state input."""

    step: SymbolicStep
    possible: int
    fails: int
    after: Sequence[int]


class Instance(Grounding):
    """A finite instance. Its quorums are a few arbitrary, pairwise intersecting sets, which are part of the state.

    Attributes:
        state: The inputs that encode the state.
        systems: The value of each quorum input in two sample quorum systems: majorities, and pairs that share a
            process.
        options: The choice that each remaining input belongs to.
        moves: The initialization, followed by all transitions.
    """

    def __init__(
        self, obligations: Obligations, processes: Mapping[str, int], constants: Mapping[str, int], formulas: Formulas
    ) -> None:
        """`processes` has the size of each open sort, and `constants` the open constants that formulas contain."""
        vocabulary = obligations.vocabulary
        quorums = {name: min(3, processes[sort]) for name, (sort, _) in vocabulary.quorums.items()}
        super().__init__({**processes, **quorums, STAMP: max(processes.values(), default=1) + 2}, formulas)
        self.obligations = obligations
        self.options = dict[int, Options]()
        self._facts = list[int]()
        self.constants = constants
        self.functions |= {constant_text(name): {value: TRUE}.copy for name, value in constants.items()}
        self.functions |= {f"|less {sort[1:]}": self.functions["<"] for sort in vocabulary.ordered}
        for end, which in vocabulary.ends.items():
            self.functions[end.text] = {(processes[end.sort] - 1) * (which == "last"): TRUE}.copy
        self.systems: dict[int, tuple[bool, bool]] = {}
        meet = self.all([self._quorums(name, sort) for name, (sort, _) in vocabulary.quorums.items()])
        self._cells = {symbol: self._table(symbol) for symbol in vocabulary.symbols.values()}
        self.state = list(filter(self.is_input, range(len(self.gates))))
        self._facts.append(meet)
        self.moves = [self._move(step, TRUE if at else meet) for at, step in enumerate(obligations.steps)]
        self._taken = self._one_of(len(self.moves))
        self._after = {
            gate: self.selected([(taken, move.after[at]) for taken, move in zip(self._taken, self.moves, strict=True)])
            for at, gate in enumerate(self.state)
        }
        for symbol in vocabulary.symbols.values():
            self.functions[symbol.after] = partial(self._later, symbol)
        self._read(obligations.lines)
        self.holds = cache(self._holds)

    def _one_of(self, many: int) -> list[int]:
        wires = [self.new_input() for _ in range(many)] if many > 1 else [TRUE]
        self._facts += [self.any(wires), *(-self.all(pair) for pair in combinations(wires, 2))]
        return wires

    def _quorums(self, name: str, sort: str) -> int:
        sets = [[self.new_input() for _ in range(self.sizes[sort])] for _ in range(self.sizes[name])]
        self.functions[f"|named {name[1:]}"] = lambda _: TRUE
        size = self.sizes[sort]
        for which, members in enumerate(sets):
            self.systems |= {
                wire: ((who + which) % size <= size // 2, who in {0, which}) for who, wire in enumerate(members)
            }
        self.functions[f"|in {name[1:]}"] = lambda who, which: sets[which][who]
        return self.all(
            self.any(map(self.all, zip(*pair, strict=True))) for pair in combinations_with_replacement(sets, 2)
        )

    def _values(self, domain: domains.Domain) -> Sequence[int]:
        vocabulary = self.obligations.vocabulary
        if vocabulary.sort(domain) == BOOL:
            return False, True
        return [min(self.of(value.text, {})) for value in vocabulary.values(domain) or ()] or range(
            self.sizes[vocabulary.sort(domain)]
        )

    def _table(self, symbol: Symbol) -> dict[tuple[int, ...], Wires]:
        results = self._values(symbol.result)
        cells: dict[tuple[int, ...], Wires] = {
            at: self.new_input()
            if symbol.result == domains.Bool()
            else dict(zip(results, self._one_of(len(results)), strict=True))
            for at in product(*map(self._values, symbol.arguments))
        }
        outside = next(iter(cells.values()))  # for arguments out of range, where the value is irrelevant
        self.functions[symbol.text] = lambda *at: cells.get(at, outside)
        return cells

    def _later(self, symbol: Symbol, *at: int) -> Wires:
        cell = self.functions[symbol.text](*at)
        return (
            self._after[cell]
            if isinstance(cell, int)
            else {value: self._after.get(wire, wire) for value, wire in cell.items()}
        )

    def _read(self, lines: Sequence[Line]) -> None:
        for line in lines:
            if not isinstance(line, str):
                self.functions[line.result.text] = cache(partial(self._apply, line))
        self._facts += [self.of(line, {}) for line in lines if isinstance(line, str)]

    def _apply(self, line: Definition | Choice, *arguments: int) -> Wires:
        names = dict(zip((parameter.text for parameter in line.parameters), arguments, strict=True))
        sort = line.result.sort
        if isinstance(line, Definition):
            return self.of(line.body, names)
        values = (True, False) if sort == BOOL else range(line.numbers or self.sizes[sort])
        hints = [self.of(line.hint, names | {line.name.text: value}) for value in values]
        wires = self._one_of(len(values))
        self.options |= dict.fromkeys({*wires} - {TRUE}, Options(wires, hints, sort == STAMP))
        return wires[0] if sort == BOOL else dict(enumerate(wires))

    def _move(self, step: SymbolicStep, allowed: int) -> Move:
        self._read(step.lines)
        after = dict(zip(self.state, self.state, strict=True))
        for symbol, cells in self._cells.items():
            for at, cell in cells.items():
                new = self.functions[step.now[symbol.key]](*at)
                after |= (
                    {cell: new}
                    if isinstance(cell, int)
                    else {gate: new.get(value, FALSE) for value, gate in cell.items()}
                )
        possible = self.all((allowed, self.of(step.possible, {})))
        return Move(step, possible, self.of(or_(*step.fails), {}), [after[wire] for wire in self.state])

    def _holds(self, clause: Clause) -> int:
        return int(self.of(self.obligations.formula(clause), {}))

    @cached_property
    def _solver(self) -> Solver:
        return Solver(self)

    def reasons(self, clause: Clause, assumed: Sequence[Clause]) -> list[Clause] | None:
        """Return a subset of `assumed` relative to which the clause is inductive, or None if a step violates it."""
        broken = -self.of(self.obligations.formula(clause, after=True), {})
        ways = list(zip(self._taken, self.moves, strict=True))
        wrong = self.all((broken, self.selected([(taken, move.possible) for taken, move in ways])))
        if clause == SAFE:
            wrong = self.any((wrong, self.selected([(taken, move.fails) for taken, move in ways])))
        wires = {self.holds(candidate): candidate for candidate in reversed(assumed)}
        self._solver.demand(self._facts)
        self._facts.clear()
        core = self._solver.conflict([wrong, *dict.fromkeys(map(self.holds, assumed))])
        return None if core is None else [candidate for wire, candidate in wires.items() if wire in core]

    def counterexample(self) -> tuple[Move, list[int]]:
        """Return the counterexample to induction that `reasons` has found: the step and the state before it."""
        values = self._solver.example((*self._taken, *self.state))
        return self.moves[values.index(1)], values[len(self.moves) :]

    def state_after(self) -> list[int]:
        """Return the state after the step of the last counterexample."""
        ends = list(self._after.values())
        gates = self.cone(ends)
        inputs = list(filter(self.is_input, gates))
        true = self.true_bits(gates, set(compress(inputs, self._solver.example(inputs))))
        return [int(end in true) for end in ends]
