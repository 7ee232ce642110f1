"""The registry of built-in models, and detection of the model that a history uses."""

from collections.abc import Callable, Sequence

from dscheck.traces.events.history import Operation, OperationTable
from dscheck.traces.histories.models.containers import COUNTER, ELEMENT_SET, QUEUE, READ, SET, STACK
from dscheck.traces.histories.models.locks import LOCK, OWNED_LOCK
from dscheck.traces.histories.models.object_type import ObjectType
from dscheck.traces.histories.models.registers import CAS_REGISTER, KEY_VALUE_STORE, REGISTER, Cell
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


def detect_object(operations: OperationTable, failed: OperationTable | None = None) -> ObjectType | None:
    """Return the first built-in model that has all the operations of a history and fits their values.

    Where counters and sets share all their names, the `failed` operations of other names may reveal one of the two.
    """
    used = {name.lower() for name in operations.functions()}
    if failed and used <= COUNTER.functions & SET.functions:
        distinct = operations.distinct.representatives
        if any(one.result is not None for one in distinct if one.function.lower() in READ):
            both = [*distinct, *(one for one in failed.distinct.representatives if one.function.lower() not in used)]
            if (revealed := _first_fit({one.function.lower() for one in both}, lambda: both)) in (COUNTER, SET):
                return revealed
    return _first_fit(used, lambda: operations.distinct.representatives) if used else None


def _first_fit(used: set[str], operations: Callable[[], Sequence[Operation]]) -> ObjectType | None:
    """Return the first model that fits. A cell fits any values, which spares building the operations."""
    # `put` and `get` are more often those of a register, so they select a queue only if the user names it.
    models = (model for model in OBJECTS if model is not QUEUE or used.isdisjoint(REGISTER.functions))
    named = (model for model in models if used <= model.functions)
    return next((model for model in named if isinstance(model, Cell) or model.fits(operations())), None)
