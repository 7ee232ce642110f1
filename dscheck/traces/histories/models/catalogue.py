"""The registry of built-in models, and detection of the model that a history uses."""

from collections.abc import Sequence

from dscheck.traces.events.history import Operation, OperationTable
from dscheck.traces.histories.models.containers import COUNTER, ELEMENT_SET, QUEUE, READ, SET, STACK
from dscheck.traces.histories.models.locks import LOCK, OWNED_LOCK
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
MODELS = tuple(model.name for model in OBJECTS)
BUILT_IN_FUNCTIONS = frozenset(function for model in OBJECTS for function in model.functions)
_BY_NAME = {model.name: model for model in OBJECTS} | {"mutex": LOCK, "key-value": KEY_VALUE_STORE}
MODEL_SPELLINGS = tuple(_BY_NAME)


def object_named(name: str) -> ObjectType:
    """Return the built-in model with this name.

    Raises:
        ValueError: there is no such model. The message lists the valid names.
    """
    if name not in _BY_NAME:
        raise ValueError(f"there is no model '{name}'; the models are {', '.join(_BY_NAME)}")
    return _BY_NAME[name]


def detect_object(operations: Sequence[Operation], failed: OperationTable | None = None) -> ObjectType | None:
    """Return the first built-in model that has all the operations of a history and fits their values.

    Where counters and sets share all their names, the `failed` operations of other names may reveal one of the two.
    """
    used = {operation.function.lower() for operation in operations}
    if not used:
        return None
    is_shared = used <= COUNTER.functions & SET.functions
    if failed and is_shared and any(one.result is not None for one in operations if one.function.lower() in READ):
        others = [one for one in failed.distinct.representatives if one.function.lower() not in used]
        if (revealed := detect_object([*operations, *others])) in (COUNTER, SET):
            return revealed
    return next((model for model in OBJECTS if used <= model.functions and model.fits(operations)), None)
