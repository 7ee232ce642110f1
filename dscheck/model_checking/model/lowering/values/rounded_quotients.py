"""Lists the quotients whose rounding can change a result, which Python's `/` would not do.

    2 / 3 * N               the quotient is 0 before it is multiplied
    votes >= 2 * N / 3      for N = 4, two votes suffice

`votes > N / 2` means the same with and without rounding, and `//` says that rounding is meant.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from math import floor

from dscheck.language import syntax
from dscheck.language.checked import Expansion, LocalMeaning, Tables, walk_with_callees
from dscheck.language.decimals import is_true_division
from dscheck.language.formatting.expressions import format_expression
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.model.constants import OPERATORS, DecimalValue, NotConstantError, evaluate_constant
from dscheck.model_checking.model.lowering.context import Lowering

_Loss = tuple[syntax.Binary, float]
"""A quotient, and by how much its rounding lowers the expression that contains it."""
_UNKNOWN_REMAINDER = 0.5  # It stands for all that a quotient of variables can lose.
_DIGITS = 12  # Losses are floats, because `fractions` is slow to import. A third and two thirds must add up to 1.


def rounded_quotients(lowering: Lowering, roots: tuple[object, ...]) -> Iterator[syntax.Binary]:
    """Yield such quotients in some declarations, and in the functions and constants that they use."""
    finder = _Finder(lowering)
    for root in roots:
        for node, tables in walk_with_callees(root, lowering.checked.tables):
            yield from finder.quotients_at(node, tables)


def rounding_sentence(lowering: Lowering, quotient: syntax.Binary) -> str:
    """Describe a quotient, with its value if that is constant."""
    with suppress(NotConstantError):
        value = evaluate_constant(quotient, lowering.configuration.constants)
        return f"`{format_expression(quotient)}` is rounded down to {value}"
    return f"`{lowering.checked.source.words(quotient.span)}` is rounded down"


class _Finder:
    def __init__(self, lowering: Lowering) -> None:
        self._source = lowering.checked.source
        self._constants = lowering.configuration.constants
        self._definitions: Mapping[str, syntax.Expression] = lowering.configuration.durations.definitions
        self._locals: dict[tuple[int, str], syntax.Expression] = {}

    def quotients_at(self, node: object, tables: Tables) -> Iterator[syntax.Binary]:
        """Yield the quotients whose rounding matters to a node. Nodes must be passed in the order of the text."""
        match node:
            case syntax.LocalValue(name, value) | syntax.LocalVariable(name, _, value):
                self._locals[id(tables), name.name] = value
            case syntax.Binary("*", left, right):
                yield from (quotient for side in (left, right) for quotient, _ in self._losses(side, tables))
            case syntax.Handler(threshold=threshold) if threshold is not None and not _is_next_integer(threshold):
                yield from self._compared(syntax.Name(""), ">=", threshold, tables)
            case syntax.Comparison(operands, signs):
                for left, sign, right in zip(operands, signs, operands[1:], strict=False):
                    yield from self._compared(left, sign, right, tables)

    def _compared(
        self, left: syntax.Expression, sign: str, right: syntax.Expression, tables: Tables
    ) -> Iterator[syntax.Binary]:
        losses = [*self._losses(left, tables), *_negated(self._losses(right, tables))]
        if not losses:
            return
        lost = round(sum(loss for _, loss in losses), _DIGITS)
        differences = [-1, 0, 1, floor(-lost), floor(-lost) + 1]  # The two results differ at one of these, if at all.
        with suppress(NotConstantError):
            differences = [evaluate_constant(syntax.Binary("-", left, right), self._constants)]
        holds = OPERATORS[sign]
        if any(holds(difference, 0) != holds(difference + lost, 0) for difference in differences):
            yield from (quotient for quotient, _ in losses)

    def _losses(self, node: syntax.Expression | None, tables: Tables) -> Iterator[_Loss]:
        """Yield the inexact quotients among the terms of a sum."""
        match node:
            case syntax.Binary("/", left, right) if is_true_division(node, self._source):
                if loss := self._remainder(left, right):
                    yield node, loss
            case syntax.Binary("+", left, right) | syntax.Call(syntax.Identifier("min" | "max"), (left, right)):
                yield from self._losses(left, tables)
                yield from self._losses(right, tables)
            case syntax.Binary("-", left, right):
                yield from self._losses(left, tables)
                yield from _negated(self._losses(right, tables))
            case syntax.Unary("-", operand):
                yield from _negated(self._losses(operand, tables))
            case syntax.IfElse(then, condition, otherwise):
                branches = [then, otherwise]
                with suppress(NotConstantError):
                    branches = [then if evaluate_constant(condition, self._constants) else otherwise]
                yield from (loss for branch in branches for loss in self._losses(branch, tables))
            case syntax.Name(name) if isinstance(tables.name.get(id(node)), LocalMeaning):
                value = self._locals.get((id(tables), name))
                if value is not None and node not in walk(value) and value.span.end <= node.span.start:
                    yield from self._losses(value, tables)
            case syntax.Name(name) if name in self._definitions:
                definition = self._definitions[name]
                if not isinstance(self._constants[name], DecimalValue) and not _is_next_integer(definition):
                    yield from self._losses(definition, tables)
            case syntax.Call() if isinstance(callee := tables.call.get(id(node)), Expansion):
                yield from (loss for result in _results(callee) for loss in self._losses(result, callee.tables))

    def _remainder(self, dividend: syntax.Expression, divisor: syntax.Expression) -> float:
        try:
            by = evaluate_constant(divisor, self._constants)
            if by in (-1, 0, 1):
                return 0
            return evaluate_constant(dividend, self._constants) % by / by
        except NotConstantError:
            return _UNKNOWN_REMAINDER


def _is_next_integer(size: syntax.Expression) -> bool:
    """Return whether a constant or a quorum is like `N / 2 + 1`, the usual way to say "more than half"."""
    match size:
        case syntax.Binary("+", syntax.Binary("/"), syntax.Number(1)):
            return True
    return False


def _negated(losses: Iterator[_Loss]) -> Iterator[_Loss]:
    return ((quotient, -loss) for quotient, loss in losses)


def _results(function: Expansion) -> list[syntax.Expression | None]:
    match body := function.declaration.body:
        case syntax.FunctionBody() | tuple():
            return [node.value for node in walk(body) if isinstance(node, syntax.Return)]
        case syntax.LetBlock(_, result):
            return [result]
        case _:
            return [body]
