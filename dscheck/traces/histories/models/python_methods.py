"""Finds the operations of a Python class, and binds recorded arguments to their parameters."""

import inspect
from types import FunctionType
from typing import Any

from dscheck.base.record import record
from dscheck.base.signatures import signature_of
from dscheck.traces.events.history import Operation
from dscheck.traces.events.recorded_values import Map, text_of
from dscheck.traces.histories.models.object_type import Call, Unknown, require_success, result_of


@record
class Method:
    """An operation of the class.

    Attributes:
        signature: its parameters, without `self`.
        is_void: it is annotated as returning None, so that an acknowledgement is its only valid result.
    """

    name: str
    signature: inspect.Signature
    is_void: bool


def methods_of(model: type) -> dict[str, Method]:
    """Return the public methods of a class by name."""
    methods = {}
    for name in dir(model):
        function = inspect.getattr_static(model, name)
        if isinstance(function, FunctionType) and not name.startswith("_"):
            signature = signature_of(function)
            without_self = signature.replace(parameters=list(signature.parameters.values())[1:])
            methods[name] = Method(name, without_self, signature.return_annotation in (None, "None"))
    return methods


def call_of(method: Method, operation: Operation) -> Call:
    """Return a call whose argument is the name, value and `repr` of each parameter that is given.

    Equal calls are interchangeable, but a model can tell 1 from 1.0, and the orders of a map apart.
    """
    parameters = method.signature.parameters
    arguments = _context_of(method, operation)
    others = [name for name, one in parameters.items() if name not in arguments and one.kind is not one.VAR_KEYWORD]
    takes_any_name = len(arguments) + len(others) < len(parameters)
    recorded: Any = operation.argument
    is_single = len(others) == 1 and not takes_any_name
    if is_single and (recorded is not None or parameters[others[0]].default is inspect.Parameter.empty):
        arguments[others[0]] = recorded
    elif isinstance(recorded, Map) and (
        set(recorded).isdisjoint(arguments) if takes_any_name else set(recorded) <= set(others)
    ):
        arguments |= recorded
    elif isinstance(recorded, tuple) and len(recorded) <= len(others):
        arguments |= zip(others, recorded, strict=False)
    elif recorded is not None and others and not isinstance(recorded, tuple | Map):
        arguments[others[0]] = recorded
    elif recorded is not None:
        raise _wrong_arguments(method, operation)
    unnamed = {name for name, one in parameters.items() if one.kind in (one.POSITIONAL_ONLY, one.VAR_POSITIONAL)}
    if not unnamed.isdisjoint(arguments):  # A `**` parameter would take them.
        raise _wrong_arguments(method, operation)
    try:
        method.signature.bind(**arguments)
    except TypeError:
        raise _wrong_arguments(method, operation) from None
    if method.is_void:
        require_success(operation)
    given = tuple((name, value, repr(value)) for name, value in arguments.items())
    return Call(method.name, given, Unknown.RESULT if method.is_void else result_of(operation))


def _context_of(method: Method, operation: Operation) -> dict[str, Any]:
    """Return the parameters that are filled from other fields than the recorded argument."""
    context = {"key": operation.key, "caller": operation.process}
    return {name: value for name, value in context.items() if name in method.signature.parameters and value is not None}


def _wrong_arguments(method: Method, operation: Operation) -> ValueError:
    return ValueError(
        f"{operation.invoked}: {text_of(operation.argument)} does not fit the method {method.name}{method.signature}. "
        "Record several arguments as a list or an object, and give each a named parameter"
    )
