"""Grounds formulas over finite sorts to a Boolean circuit, for bit-parallel simulation and SAT solving.

A *wire* is a `Bit` of `engines.circuit`: the number of a gate, negated for its complement. A formula becomes one wire.
A term is one-hot encoded, with one wire per value. With two nodes:

    (exists ((p Node)) (leads p))       the wire of `leads(0) or leads(1)`
    (ite (leads 0) 0 1)                 {0: the wire of `leads(0)`, 1: its complement}
"""

import operator
from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import product
from typing import Any

from dscheck.base.smt import new_context, new_core_solver
from dscheck.model_checking.engines.circuit import FALSE, TRUE, Circuit
from dscheck.model_checking.engines.parameterized.logic import COUNT, TOKEN

Cases = dict[int, int]
Wires = Any  # a wire for a formula, and `Cases` for a term
_EFFORT = 200  # z3 resource units per gate; finding a model takes much less than proving that there is none
_ARITHMETIC = {"+": operator.add, "-": operator.sub, "*": operator.mul, "div": operator.floordiv, "mod": operator.mod}


class Formula:
    """A parsed SMT-LIB term. For a quantifier or count, `bound` maps its variables to their sorts."""

    __slots__ = ("bound", "head", "leaves", "parts")
    parts: tuple[Formula, ...]
    head: str

    def __init__(self, head: str, parts: tuple[Formula, ...]) -> None:
        binders = parts[0].parts if parts and head in {"exists", COUNT} else ()
        self.bound = {child.head: child.parts[0].head for child in binders}
        self.head, self.parts = head, parts[1:] if self.bound else parts
        below = {leaf for child in self.parts for leaf in child.leaves} if parts else {head}
        self.leaves: tuple[str, ...] = tuple(below - self.bound.keys())


class Formulas(dict[str, Formula]):
    """A cache that parses formulas on lookup and shares equal subterms."""

    def __init__(self) -> None:
        self._parts: dict[tuple[str, tuple[Formula, ...]], Formula] = {}

    def __missing__(self, text: str) -> Formula:
        opened: list[list[Formula]] = [[]]
        for word in TOKEN.findall(text):
            if word == "(":
                opened.append([])
                continue
            key: tuple[str, tuple[Formula, ...]] = word, ()
            if word == ")":
                first, *rest = opened.pop()
                key = ("", (first, *rest)) if first.parts else (first.head, tuple(rest))
            opened[-1].append(self._parts.get(key) or self._parts.setdefault(key, Formula(*key)))
        return self.setdefault(text, opened[0][0])


class Grounding(Circuit):
    """A circuit that formulas are grounded to, given the size of each sort.

    Attributes:
        functions: Maps a function name to a callable that returns its wires for concrete arguments.
    """

    def __init__(self, sizes: Mapping[str, int], formulas: Formulas) -> None:
        super().__init__()
        self.sizes = sizes
        self._formulas = formulas
        self._grounded: dict[tuple[Any, ...], Wires] = {}
        self.functions: dict[str, Callable[..., Wires]] = {
            "true": lambda: TRUE,
            "false": lambda: FALSE,
            "<": lambda a, b: TRUE if a < b else FALSE,
        }

    def all(self, bits: Iterable[int]) -> int:
        """Return the conjunction. Formulas are grounded as they are iterated, so stop at the first contradiction."""
        operands = {TRUE}
        for bit in bits:
            if -bit in operands:
                return FALSE
            operands.add(bit)
        return super().all(operands)

    def selected(self, ways: Sequence[tuple[int, Wires]]) -> Wires:
        """Build a multiplexer from (selector, formula or term) pairs, of whose selectors exactly one is true."""
        if all(combination == ways[0][1] for _, combination in ways):
            return ways[0][1]
        if isinstance(ways[0][1], int):
            return self.any(map(self.all, ways))
        values = sorted({value for _, cases in ways for value in cases})
        return {value: self.selected([(when, cases.get(value, FALSE)) for when, cases in ways]) for value in values}

    def of(self, text: str, names: Mapping[str, int]) -> Wires:
        """Ground a formula or term for the given values of its free variables. Booleans are passed as `bool`."""
        return self._of(self._formulas[text], names)

    def _of(self, node: Formula, names: Mapping[str, int]) -> Wires:
        if node.head in names:
            value = names[node.head]
            return TRUE if value is True else FALSE if value is False else {value: TRUE}
        key = (node, *map(names.get, node.leaves))
        if key not in self._grounded:
            self._grounded[key] = self._new(node, names)
        return self._grounded[key]

    def _new(self, node: Formula, names: Mapping[str, int]) -> Wires:
        parts = (self._of(child, names) for child in node.parts)
        match node.head:
            case "and":
                return self.all(parts)
            case "or":
                return self.any(parts)
            case "!":
                return next(parts)
            case "not":
                return -next(parts)
            case head if node.bound:
                ways = product(*(range(self.sizes[sort]) for sort in node.bound.values()))
                bodies = (
                    self._of(node.parts[0], {**names, **dict(zip(node.bound, combination, strict=True))})
                    for combination in ways
                )
                return self._count(bodies) if head == COUNT else self.any(bodies)
            case "ite":
                test = next(parts)
                return self.selected(
                    [
                        (when, self._of(child, names))
                        for when, child in zip((test, -test), node.parts[1:], strict=True)
                        if when != FALSE
                    ]
                )
            case "=":
                one, other = map(_cases, parts)
                return self.any(self.all((when, other.get(value, FALSE))) for value, when in one.items())
            case digits if digits.isdecimal():
                return {int(digits): TRUE}
        function = self.functions.get(node.head) or (
            lambda *operands: {_ARITHMETIC[node.head](*(0, *operands)[-2:]): TRUE}
        )
        cases = product(*(_cases(wire).items() for wire in parts))
        return self.selected(
            [
                (self.all(when for _, when in combination), function(*(value for value, _ in combination)))
                for combination in cases
            ]
        )

    def _count(self, wires: Iterable[int]) -> Cases:
        """Return the number of true wires."""
        exactly = [TRUE]
        for wire in wires:
            pairs = zip([FALSE, *exactly], [*exactly, FALSE], strict=True)
            exactly = [self.selected([(wire, one_fewer), (-wire, same)]) for one_fewer, same in pairs]
        return {amount: wire for amount, wire in enumerate(exactly) if wire != FALSE}


def _cases(wires: Wires) -> Cases:
    if isinstance(wires, int):
        return {value: when for value, when in ((True, wires), (False, -wires)) if when != FALSE}
    return dict(wires)


class Solver:
    """An incremental SAT solver (z3) over a growing circuit."""

    def __init__(self, circuit: Circuit) -> None:
        self._circuit = circuit
        self._solver = new_core_solver(new_context(), relevancy=0, rlimit=_EFFORT * max(5_000, len(circuit.gates)))
        self._encoded: set[int] = set()
        self._terms: dict[int, Any] = {}

    def _encode(self, wires: Iterable[int], more: str = "") -> None:
        text = []
        for gate in self._circuit.cone(wires, self._encoded):
            self._encoded.add(gate)
            text.append(f"(declare-const g{gate} Bool)")
            if not self._circuit.is_input(gate):
                parts = self._circuit.gates[gate]
                text += [_clause(gate, *(-wire for wire in parts)), *(_clause(-gate, wire) for wire in parts)]
        if text or more:
            self._solver.from_string("".join(text) + more)

    def demand(self, wires: Sequence[int]) -> None:
        """Assert the wires permanently."""
        self._encode(wires, "".join(map(_clause, wires)))

    def _term(self, wire: int) -> Any:
        import z3

        if wire not in self._terms:
            gate = z3.Bool(f"g{abs(wire)}", self._solver.ctx)
            self._terms[wire] = gate if wire > 0 else z3.Not(gate)
        return self._terms[wire].ast

    def conflict(self, wires: Sequence[int]) -> set[int] | None:
        """Return an unsatisfiable core of the wires, all of them if z3 gives up, or None if they are satisfiable."""
        import z3

        self._encode(wires)
        terms = [self._term(wire) for wire in wires]
        context = self._solver.ctx.ref()
        # These queries are many and short, and `rlimit` bounds each, so they bypass `smt.check` and its thread.
        status = z3.Z3_solver_check_assumptions(context, self._solver.solver, len(terms), (z3.Ast * len(terms))(*terms))
        if status != z3.Z3_L_FALSE:
            return None if status == z3.Z3_L_TRUE else set(wires)
        core = {other.ast.value for other in self._solver.unsat_core()}
        return {wire for wire, term in zip(wires, terms, strict=True) if term.value in core}

    def example(self, wires: Iterable[int]) -> list[int]:
        """Return the values (0 or 1) of the wires in the model of the last satisfiable query."""
        import z3

        model = self._solver.model()
        context = self._solver.ctx.ref()
        value = (z3.Ast * 1)()
        values = []
        for wire in wires:
            z3.Z3_model_eval(context, model.model, self._term(wire), True, value)
            values.append(int(z3.Z3_get_bool_value(context, value[0]) == z3.Z3_L_TRUE))
        return values


def _clause(*wires: int) -> str:
    return f"(assert (or {' '.join(f'g{wire}' if wire > 0 else f'(not g{-wire})' for wire in wires)}))"
