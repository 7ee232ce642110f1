"""The strict operators on symbolic values.

In general, the reference semantics is applied to each combination of possible operands. The operators on sets, maps
and counts work on their bits instead.
"""

from collections.abc import Callable, Sequence
from functools import partial

from dscheck.model_checking.engines.circuit import FALSE, TRUE, Bit
from dscheck.model_checking.engines.sat_proofs.values import (
    Cases,
    Count,
    Entries,
    Members,
    Symbolic,
    Values,
    are_constants,
    boolean,
    set_of,
    truth,
)
from dscheck.model_checking.model.domains import Domain, Map, Set, Value, contains
from dscheck.model_checking.model.expressions import Apply
from dscheck.model_checking.semantics.operators import MEANINGS, Undefined

OPERATORS = frozenset({
    "not", "iff", "==", "!=", "<", "<=", ">", ">=", "+", "-", "*", "/", "%", "negate", "min", "max",
    "in", "union", "difference", "set", "length", "map", "lookup", "put", "remove_keys",
    "list", "item", "concatenate", "replace", "rest", "positions", "tuple", "field", "message", "payload",
})  # fmt: skip
"""Those that are supported."""

# `count OP n` as `count >= n + offset`, or as its negation.
_THRESHOLDS = {">=": (0, True), ">": (1, True), "<": (0, False), "<=": (1, False)}
_MIRRORED = {">=": "<=", ">": "<", "<": ">", "<=": ">="}
_WITHOUT_VALUE = (Undefined, TypeError, IndexError)  # An operand can be outside its domain where it is not reached.

Partial = tuple[Symbolic, Bit]  # A value, and the condition that there is none.


def apply(values: Values, node: Apply, operands: Sequence[Symbolic]) -> Partial:
    """Apply an operator."""
    meaning = MEANINGS[node.operator]
    if are_constants(operands):
        try:
            return meaning(node, *operands), FALSE
        except _WITHOUT_VALUE:
            return Cases(), TRUE
    domain = node.arguments[0].domain
    if node.operator == "lookup" and isinstance(domain, Map):
        return _lookup(values, values.entries(operands[0], domain), operands[1])
    if (result := _on_bits(values, node, operands)) is not None:
        return result, FALSE
    return by_cases(values, partial(meaning, node), operands)


def by_cases(values: Values, function: Callable[..., Value], operands: Sequence[Symbolic]) -> Partial:
    """Apply a function to each combination of possible operands."""
    results = []
    failures = []
    for constants, bit in values.combinations(operands):
        try:
            results.append((function(*constants), bit))
        except _WITHOUT_VALUE:
            failures.append(bit)
    if len(results) == 1 and not failures:
        return results[0][0], FALSE
    return values.from_cases(results), values.circuit.any(failures)


def _on_bits(values: Values, node: Apply, operands: Sequence[Symbolic]) -> Symbolic | None:
    """Return the result of an operator that cannot fail, or None if it has to be applied by cases."""
    first, last = operands[0], operands[-1]
    match node.operator, node.domain:
        case "not", _:
            return boolean(-truth(first))
        case "==", _:
            return boolean(values.equal(first, last))
        case "!=", _:
            return boolean(-values.equal(first, last))
        case operator, _ if operator in _THRESHOLDS and type(first) is Count:
            return _compare(values, first, operator, last)
        case operator, _ if operator in _THRESHOLDS and type(last) is Count:
            return _compare(values, last, _MIRRORED[operator], first)
        case "in", _:
            return _contains(values, last, node.arguments[1].domain, first)
        case "length", _ if type(first) is Members:
            return values.count(first.values())
        case "length", _ if type(first) is Entries:
            return values.count(first.present.values())
        case "set", _:
            return set_of(values.grouped(pair for operand in operands for pair in values.cases(operand).items()))
        case "union", _:
            return set_of(values.grouped([*values.members(first).items(), *values.members(last).items()]))
        case "difference", _:
            return set_of(_without(values, dict(values.members(first)), last))
        case "remove_keys", Map() as domain:
            entries = values.entries(first, domain)
            return Entries(domain, _without(values, entries.present, last), entries.values)
        case "put", Map() as domain:
            return put(values, values.entries(first, domain), operands[1], last, TRUE)
    return None


def _compare(values: Values, count: Count, operator: str, bound: Symbolic) -> Symbolic:
    offset, is_positive = _THRESHOLDS[operator]
    circuit = values.circuit
    bounds = [(number, bit) for number, bit in values.cases(bound).items() if number is not None]
    is_reached = circuit.any([circuit.both(bit, count.at_least(number + offset)) for number, bit in bounds])
    return boolean(is_reached if is_positive else -is_reached)


def _contains(values: Values, collection: Symbolic, domain: Domain, element: Symbolic) -> Symbolic | None:
    if isinstance(domain, Set):
        present = values.members(collection)
    elif isinstance(domain, Map):
        present = values.entries(collection, domain).present
    else:
        return None
    circuit = values.circuit
    cases = values.cases(element).items()
    return boolean(circuit.any([circuit.both(bit, present.get(constant, FALSE)) for constant, bit in cases]))


def _without(values: Values, present: dict[Value, Bit], removed: Symbolic) -> dict[Value, Bit]:
    is_removed = values.members(removed)
    return {key: values.circuit.both(bit, -is_removed.get(key, FALSE)) for key, bit in present.items()}


def _lookup(values: Values, entries: Entries, key: Symbolic) -> Partial:
    circuit = values.circuit
    keys = values.cases(key).items()
    is_absent = circuit.any([circuit.both(bit, -entries.present.get(constant, FALSE)) for constant, bit in keys])
    found = [(entries.values[constant], bit) for constant, bit in keys if constant in entries.values]
    return values.select(found), is_absent


def put(values: Values, entries: Entries, key: Symbolic, value: Symbolic, condition: Bit) -> Entries:
    """Return the map in which `key` has this value if the condition is true."""
    result = Entries(entries.domain, dict(entries.present), dict(entries.values))
    for constant, bit in values.cases(key).items():
        is_written = values.circuit.both(condition, bit)
        result.present[constant] = values.circuit.either(entries.present.get(constant, FALSE), is_written)
        result.values[constant] = values.choose(is_written, value, entries.values.get(constant, value))
    return result


def narrow(values: Values, value: Symbolic, domain: Domain) -> Partial:
    """Check that a value belongs to a domain."""
    circuit = values.circuit
    if type(value) is Members and isinstance(domain, Set):
        inside = {element: bit for element, bit in value.items() if contains(domain.element, element)}
        return set_of(inside), circuit.any([bit for element, bit in value.items() if element not in inside])
    if type(value) is Entries and isinstance(domain, Map):
        return _narrow_map(values, value, domain)
    cases = values.cases(value)
    inside = {constant: bit for constant, bit in cases.items() if contains(domain, constant)}
    if len(inside) == len(cases):
        return value, FALSE
    is_outside = circuit.any([bit for constant, bit in cases.items() if constant not in inside])
    return values.from_cases(inside.items()), is_outside


def _narrow_map(values: Values, entries: Entries, domain: Map) -> Partial:
    result = Entries(domain, {}, {})
    failures = []
    for key, is_present in entries.present.items():
        is_outside = TRUE
        if contains(domain.key, key):
            result.present[key] = is_present
            result.values[key], is_outside = narrow(values, entries.values[key], domain.value)
        failures.append(values.circuit.both(is_present, is_outside))
    return result, values.circuit.any(failures)
