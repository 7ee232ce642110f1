"""The built-in sequential objects as IR expressions. They mirror those of `traces.histories.models`."""

from collections.abc import Sequence

from dscheck.language import syntax
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.intervals import arithmetic, join
from dscheck.model_checking.model.domains import Domain, Int
from dscheck.model_checking.model.expressions import Apply, Conditional, Expression, Literal, empty_collection
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, TRUE, Lowering, negation
from dscheck.model_checking.model.lowering.formulas.embedding import list_of
from dscheck.model_checking.model.lowering.formulas.failure_conditions import compare, item_at, length
from dscheck.model_checking.model.lowering.formulas.flattening import entry_at

_MIN_MAGNITUDE = 10**8
_MAX_NATIVE_MAGNITUDE = 4 * 10**18  # The sum of two such integers has 64 bits.
MAX_LIST_LENGTH = 64
_NONE = Literal(None, domains.Optional(domains.Tuple(())))


def integers(lowering: Lowering) -> Int:
    """Return the range of the integers in a history, which the spec does not declare.

    It covers the product of any two numbers, constants or ends of ranges of the spec, as far as 64 bits allow.
    """
    numbers = [value for value in lowering.configuration.constants.values() if isinstance(value, int)]
    for node in walk(lowering.checked.spec):
        if isinstance(node, syntax.Number) and isinstance(node.value, int):
            numbers.append(node.value)
        elif isinstance(node, syntax.RangeType):
            numbers += map(lowering.constant, (node.low, node.high))
    largest = max(map(abs, numbers), default=0)
    magnitude = max(_MIN_MAGNITUDE, largest, min(largest**2, _MAX_NATIVE_MAGNITUDE))
    return Int(-magnitude, magnitude)


def empty_object(name: str, key: Domain, value: Domain, client: Domain, total: Int) -> Literal:
    """Return the default initial state of an object. Its domain is that of all its states.

    `total` is the range of a counter.
    """
    return {
        "register": Literal(None, domains.Optional(value)),
        "cas_register": Literal(None, domains.Optional(value)),
        "kv": empty_collection(domains.Map(key, domains.Optional(value))),
        "counter": Literal(0, total),
        "set": empty_collection(domains.Set(value)),
        "queue": empty_collection(domains.List(value, MAX_LIST_LENGTH)),
        "stack": empty_collection(domains.List(value, MAX_LIST_LENGTH)),
        "lock": FALSE,
        "owned_lock": Literal(None, domains.Optional(client)),
    }[name]


def apply_operation(
    name: str, operation: str, state: Expression, arguments: Sequence[Expression]
) -> tuple[Expression, Expression]:
    """Return the next state and the result of an operation. The only argument for `owned_lock` is the caller."""
    match name, operation, arguments:
        case "kv", _, [key, *values]:
            return _apply_at_key(operation, state, key, values)
        case _, "read", []:
            return state, state
        case _, "write", [value]:
            return value, _NONE
        case _, "cas", [expected, new]:
            return _compare_and_set(state, expected, new)
        case "counter", "add", [amount]:
            total = Apply("+", (state, amount), arithmetic("+", state.domain, amount.domain))
            return total, total
        case "set", _, [element]:
            return _apply_to_set(operation, state, element)
        case _, "enqueue" | "push", [element]:
            parts = (state, list_of(element)) if operation == "enqueue" else (list_of(element), state)
            return Apply("concatenate", parts, domains.List(element.domain, MAX_LIST_LENGTH + 1)), _NONE
        case _, "dequeue" | "pop", []:
            head = _either(compare(">", length(state), 0), item_at(state, Literal(0, Int(0, 0))), _NONE)
            return Apply("rest", (state,), state.domain), head
        case _, "acquire" | "release", _:
            free, held = (_NONE, arguments[0]) if arguments else (FALSE, TRUE)
            return _compare_and_set(state, *((free, held) if operation == "acquire" else (held, free)))
        case _:
            raise AssertionError(f"the type checker allows no `{operation}` on a {name}")


def _either(test: Expression, then: Expression, otherwise: Expression) -> Expression:
    return Conditional(test, then, otherwise, join(then.domain, otherwise.domain))


def _compare_and_set(state: Expression, expected: Expression, new: Expression) -> tuple[Expression, Expression]:
    matches = Apply("==", (state, expected), BOOL)
    return _either(matches, new, state), matches


def without_key(mapping: Expression, key: Expression) -> Expression:
    """Build `mapping - {key}`."""
    return Apply("remove_keys", (mapping, Apply("set", (key,), domains.Set(key.domain))), mapping.domain)


def _apply_at_key(
    operation: str, state: Expression, key: Expression, values: Sequence[Expression]
) -> tuple[Expression, Expression]:
    exists = Apply("in", (key, state), BOOL)
    current = _either(exists, entry_at(state, key), _NONE)
    if operation == "get":
        return state, current
    if operation == "delete":
        return without_key(state, key), exists
    written = Apply("put", (state, key, values[-1]), state.domain)
    if operation == "put":
        return written, _NONE
    matches = Apply("==", (current, values[0]), BOOL)
    return _either(matches, written, state), matches


def _apply_to_set(operation: str, state: Expression, element: Expression) -> tuple[Expression, Expression]:
    is_member = Apply("in", (element, state), BOOL)
    operands = (state, Apply("set", (element,), state.domain))
    if operation == "add":
        return Apply("union", operands, state.domain), negation(is_member)
    return Apply("difference", operands, state.domain) if operation == "remove" else state, is_member
