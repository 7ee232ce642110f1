"""The operations of the sequential objects that `linearizable` can name: the built-in ones, and one-process specs."""

from collections.abc import Mapping
from typing import Literal

from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.language.typechecking.type_rules import element_of
from dscheck.language.types import Bool, Int, Optional, Set, Type, Unknown

RESULT = "result"
CALLER = "caller"
Slot = Type | Literal["key", "value", "value?", "set[value]"]
"""The type of an argument or result. The types `key` and `value` are inferred from the spec's statements."""


@record
class Signature:
    """An operation of a sequential object.

    Attributes:
        result: None if the operation returns nothing.
        if_omitted: Whether a `respond` without a result is an error, matches any result, or means `true`.
        caller: The type of the parameter that receives the invoking process, if there is one.
    """

    parameters: Mapping[str, Slot]
    result: Slot | None = None
    if_omitted: Literal["error", "any", "true"] = "error"
    is_read_only: bool = False
    caller: Type | None = None


_REGISTER = {"read": Signature({}, "value?", is_read_only=True), "write": Signature({"value": "value?"})}
_LOCK = dict.fromkeys(("acquire", "release"), Signature({}, Bool(), "true"))
BUILT_IN_OBJECTS: Mapping[str, Mapping[str, Signature]] = {
    "register": _REGISTER,
    "cas_register": {**_REGISTER, "cas": Signature({"expected": "value?", "new": "value?"}, Bool())},
    "kv": {
        "get": Signature({"key": "key"}, "value?", is_read_only=True),
        "put": Signature({"key": "key", "value": "value?"}),
        "cas": Signature({"key": "key", "expected": "value?", "new": "value?"}, Bool()),
        "delete": Signature({"key": "key"}, Bool(), "any"),
    },
    "counter": {"read": Signature({}, Int(), is_read_only=True), "add": Signature({"amount": Int()}, Int(), "any")},
    "set": {
        "read": Signature({}, "set[value]", is_read_only=True),
        "contains": Signature({"element": "value"}, Bool(), is_read_only=True),
        "add": Signature({"element": "value"}, Bool(), "any"),
        "remove": Signature({"element": "value"}, Bool(), "any"),
    },
    "queue": {"enqueue": Signature({"element": "value"}), "dequeue": Signature({}, "value?")},
    "stack": {"push": Signature({"element": "value"}), "pop": Signature({}, "value?")},
    "lock": _LOCK,
    "owned_lock": _LOCK,
}
INITIAL_VALUES: Mapping[str, Slot] = {"register": "value?", "cas_register": "value?", "counter": Int()}
"""The built-in objects that take `with initial = …`."""


def signatures_of(node: syntax.Linearizable, referenced: Mapping[str, CheckedSpec]) -> Mapping[str, Signature] | None:
    """Return the operations of the object by name, or None if the object is unknown."""
    if isinstance(node.target, syntax.Name):
        return BUILT_IN_OBJECTS.get(node.target.name)
    spec = referenced.get(node.name.name)
    if spec is None:
        return None
    actions = (action for process in spec.processes.values() for action in process.actions.values())
    return {action.name.name: _action_signature(spec, action) for action in actions}


def _action_signature(spec: CheckedSpec, action: syntax.Action) -> Signature:
    parameters = {
        binder.name.name: element_of(spec.tables.type_of[id(binder.over)]) or Unknown() for binder in action.parameters
    }
    result = parameters.pop(RESULT, None)
    caller = parameters.pop(CALLER, None)
    return Signature(parameters, result, caller=caller)


def slot_type(slot: Slot, type_arguments: Mapping[str, Type]) -> Type:
    """Return the type of a slot, given the inferred key and value types. They default to integers."""
    if not isinstance(slot, str):
        return slot
    argument = type_arguments.get("key" if slot == "key" else "value", Int())
    if slot == "value?":
        return Optional(argument)
    return Set(argument) if slot == "set[value]" else argument
