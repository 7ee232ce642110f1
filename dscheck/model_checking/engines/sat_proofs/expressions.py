"""Evaluates expressions on symbolic values, and collects the conditions under which they fail.

Both sides of a branch are evaluated. The argument `path` is the condition under which the reference semantics would
evaluate an expression, and only a failure under that condition counts.
"""

from collections.abc import Callable, Mapping

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.circuit import FALSE, TRUE, Bit
from dscheck.model_checking.engines.sat_proofs.encoding import Slot
from dscheck.model_checking.engines.sat_proofs.operators import Partial, apply, by_cases, narrow, put
from dscheck.model_checking.engines.sat_proofs.values import Entries, Symbolic, Values, boolean, set_of, truth
from dscheck.model_checking.model.domains import List, Map, Optional, Set, Value, element_of, order_key
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Connective,
    Expression,
    Let,
    Literal,
    Narrow,
    Quantified,
    Read,
)

Bindings = Mapping[str, Symbolic]
Element = tuple[Symbolic, Bit]  # A possible element of a collection, and the condition that it is present.

# For each aggregate, its result without elements, and how one element extends it.
_FOLDS: dict[str, tuple[Value, Callable[[Value, Value], Value]]] = {
    "sum": (0, lambda total, number: total + number),
    "list": ((), lambda items, item: (*items, item)),
    "min": (None, lambda least, item: item if least is None else min(least, item)),
    "max": (None, lambda greatest, item: item if greatest is None else max(greatest, item)),
}


class Evaluator:
    """Evaluates expressions in the state that `read` describes. Its methods raise `Refused` for what is unsupported.

    Attributes:
        is_enabled: The condition that no requirement has been false so far. Otherwise nothing is evaluated.
        failures: The conditions under which something has failed so far.
    """

    def __init__(self, values: Values, read: Callable[[Slot], Symbolic], is_enabled: Bit = TRUE) -> None:
        self.values = values
        self.circuit = values.circuit
        self.is_enabled = is_enabled
        self.failures: list[Bit] = []
        self.read_old = read

    def read(self, slot: Slot) -> Symbolic:
        """Return the current value of a slot."""
        return self.read_old(slot)

    def fail(self, path: Bit, condition: Bit) -> None:
        """Record that there is a run-time error if the condition is true."""
        if condition != FALSE:
            self.failures.append(self.circuit.all((self.is_enabled, path, condition)))

    def test(self, formula: Expression, bindings: Bindings, path: Bit = TRUE) -> Bit:
        """Return the condition that a formula is true."""
        return truth(self.evaluate(formula, bindings, path))

    def evaluate(self, node: Expression, bindings: Bindings, path: Bit) -> Symbolic:
        """Return the value of an expression."""
        match node:
            case Bound():
                return bindings[node.name]
            case Literal():
                return node.value
            case Apply():
                operands = [self.evaluate(argument, bindings, path) for argument in node.arguments]
                return self._defined(apply(self.values, node, operands), path)
            case Read():
                read = self.read_old if node.old else self.read
                slots = self.slots(node.variable, node.indices, bindings, path)
                return self.values.select([(read(slot), bit) for slot, bit in slots])
            case Connective():
                return boolean(self.connective(node, bindings, path))
            case Conditional():
                return self._conditional(node, bindings, path)
            case Quantified():
                return boolean(self._quantified(node, bindings, path))
            case Collected():
                return self._collected(node, bindings, path)
            case Let(name, value, body):
                return self.evaluate(body, {**bindings, name: self.evaluate(value, bindings, path)}, path)
            case Narrow(value, domain):
                return self._defined(narrow(self.values, self.evaluate(value, bindings, path), domain), path)
        raise Refused(f"`{type(node).__name__}` is not supported")

    def slots(
        self, variable: str, indices: tuple[Expression, ...], bindings: Bindings, path: Bit
    ) -> list[tuple[Slot, Bit]]:
        """Return the entries of a variable that the indices may select, each with its condition."""
        operands = [self.evaluate(index, bindings, path) for index in indices]
        return [(Slot(variable, ids), bit) for ids, bit in self.values.combinations(operands) if None not in ids]

    def elements(self, over: Expression, bindings: Bindings, path: Bit) -> list[Element]:
        """Return the possible elements of a collection, in the order of iteration."""
        collection = self.evaluate(over, bindings, path)
        match over.domain:
            case List():
                return self._items(collection)
            case Set():
                present = self.values.members(collection)
            case Map():
                present = self.values.entries(collection, over.domain).present
            case _:
                raise Refused(f"iteration over a `{type(over.domain).__name__}` is not supported")
        domain = element_of(over.domain)
        possible = [key for key in present if key is not None or isinstance(domain, Optional)]
        if len(possible) > 1:
            possible.sort(key=order_key(domain))
        return [(key, present[key]) for key in possible if present[key] != FALSE]

    def _items(self, collection: Symbolic) -> list[Element]:
        lists = [(items, bit) for items, bit in self.values.cases(collection).items() if items]
        elements = []
        for position in range(max((len(items) for items, _ in lists), default=0)):
            cases = [(items[position], bit) for items, bit in lists if position < len(items)]
            elements.append((self.values.from_cases(cases), self.circuit.any([bit for _, bit in cases])))
        return elements

    def _defined(self, partial: Partial, path: Bit) -> Symbolic:
        value, is_undefined = partial
        self.fail(path, is_undefined)
        return value

    def connective(self, node: Connective, bindings: Bindings, path: Bit) -> Bit:
        """Return the condition that an `and`, `or` or `implies` is true."""
        left = self.test(node.left, bindings, path)
        needs_right = -left if node.kind == "or" else left
        right = FALSE
        if needs_right != FALSE:
            right = self.test(node.right, bindings, self.circuit.both(path, needs_right))
        return self.circuit.both(left, right) if node.kind == "and" else self.circuit.implies(needs_right, right)

    def _conditional(self, node: Conditional, bindings: Bindings, path: Bit) -> Symbolic:
        test = self.test(node.test, bindings, path)
        if abs(test) == TRUE:
            return self.evaluate(node.then if test == TRUE else node.otherwise, bindings, path)
        then = self.evaluate(node.then, bindings, self.circuit.both(path, test))
        otherwise = self.evaluate(node.otherwise, bindings, self.circuit.both(path, -test))
        return self.values.choose(test, then, otherwise)

    def _quantified(self, node: Quantified, bindings: Bindings, path: Bit) -> Bit:
        circuit = self.circuit
        deciding: list[Bit] = []  # For each element, the condition that it is a witness or a counterexample.
        for element, is_present in self.elements(node.over, bindings, path):
            holds = self.test(node.body, {**bindings, node.name: element}, circuit.both(path, is_present))
            deciding.append(circuit.both(is_present, holds if node.kind == "exists" else -holds))
            path = circuit.both(path, -deciding[-1])
        is_decided = circuit.any(deciding)
        return is_decided if node.kind == "exists" else -is_decided

    def _collected(self, node: Collected, bindings: Bindings, path: Bit) -> Symbolic:
        both = self.circuit.both
        chosen: list[tuple[Bindings, Bit]] = []
        for element, is_present in self.elements(node.over, bindings, path):
            inner = {**bindings, node.name: element}
            passes = TRUE if node.condition is None else self.test(node.condition, inner, both(path, is_present))
            if (is_chosen := both(is_present, passes)) != FALSE:
                chosen.append((inner, is_chosen))
        if node.kind == "map":
            return self._collected_map(node, chosen, path)
        if node.element is None:
            return self.values.count([bit for _, bit in chosen])
        elements = [(self.evaluate(node.element, inner, both(path, bit)), bit) for inner, bit in chosen]
        return self._aggregate(node.kind, elements, path)

    def _collected_map(self, node: Collected, chosen: list[tuple[Bindings, Bit]], path: Bit) -> Entries:
        match node.element, node.domain:
            case Apply("tuple", pair), Map() as domain:
                entries = Entries(domain, {}, {})
                for inner, bit in chosen:
                    key, value = (self.evaluate(part, inner, self.circuit.both(path, bit)) for part in pair)
                    entries = put(self.values, entries, key, value, bit)
                return entries
        raise Refused("a map of computed pairs is not supported")

    def _aggregate(self, kind: str, elements: list[Element], path: Bit) -> Symbolic:
        values, both = self.values, self.circuit.both
        if kind == "count":
            return values.count([bit for _, bit in elements])
        if kind == "set":
            cases = ((values.cases(element), is_chosen) for element, is_chosen in elements)
            pairs = ((constant, both(is_chosen, bit)) for bits, is_chosen in cases for constant, bit in bits.items())
            return set_of(values.grouped(pairs))
        result, extend = _FOLDS[kind]
        for element, bit in elements:
            extended = self._defined(by_cases(values, extend, (result, element)), both(path, bit))
            result = values.choose(bit, extended, result)
        if kind in {"min", "max"}:
            self.fail(path, -self.circuit.any([bit for _, bit in elements]))
            return values.from_cases(case for case in values.cases(result).items() if case[0] is not None)
        return result
