"""The registry of built-in models, and detection of the model that a history uses."""

from collections.abc import Sequence

from dscheck.traces.events.history import Operation
from dscheck.traces.histories.models.containers import COUNTER, ELEMENT_SET, QUEUE, READ, SET, STACK
from dscheck.traces.histories.models.locks import LOCK, OWNED_LOCK, RELEASE, was_refused
from dscheck.traces.histories.models.object_type import ObjectType
from dscheck.traces.histories.models.registers import CAS_REGISTER, KEY_VALUE_STORE, REGISTER
from dscheck.traces.histories.models.transactions import MULTI_REGISTER

# Detection takes the first match, so a model comes before those that extend it.
OBJECTS: tuple[ObjectType, ...] = (
    REGISTER,
    CAS_REGISTER,
    LOCK,
    QUEUE,
    STACK,
    MULTI_REGISTER,
    COUNTER,
    ELEMENT_SET,
    SET,
    KEY_VALUE_STORE,
    OWNED_LOCK,
)
BUILT_IN_FUNCTIONS = frozenset(function for model in OBJECTS for function in model.functions)
_BY_NAME = {model.name: model for model in OBJECTS} | {"mutex": LOCK, "key-value": KEY_VALUE_STORE}


def object_named(name: str) -> ObjectType:
    """Return the built-in model with this name.

    Raises:
        ValueError: there is no such model. The message lists the valid names.
    """
    if name not in _BY_NAME:
        raise ValueError(f"there is no model '{name}'; the models are {', '.join(_BY_NAME)}")
    return _BY_NAME[name]


def detect_object(operations: Sequence[Operation]) -> ObjectType | None:
    """Return the first built-in model that has all the operations of a history and fits their values."""
    used = {operation.function.lower() for operation in operations}
    if not used:
        return None
    return next((model for model in OBJECTS if used <= model.functions and _fits(model, operations, used)), None)


def _fits(model: ObjectType, operations: Sequence[Operation], used: set[str]) -> bool:
    """Distinguish between models whose operations have the same names."""
    if model is LOCK:  # A lock that refuses a release tracks its owner.
        return not any(operation.function.lower() in RELEASE and was_refused(operation) for operation in operations)
    if model is COUNTER and used <= SET.functions:
        return _adds_to_counter(operations)
    return True


def _adds_to_counter(operations: Sequence[Operation]) -> bool:
    """Whether a history of adds and reads belongs to a counter rather than a set."""
    adds = [operation for operation in operations if operation.function.lower() not in READ]
    if not all(isinstance(add.argument, int | float | None) for add in adds):
        return False
    values_read = {operation.result for operation in operations if operation.function.lower() in READ} - {None}
    if values_read:
        return all(isinstance(value, int | float) for value in values_read)
    returns_totals = any(isinstance(add.result, int | float) and add.result not in (0, 1, add.argument) for add in adds)
    return returns_totals or all(add.argument is None for add in adds)
