"""Finds the operations of a Python class, and binds recorded arguments to their parameters."""

import inspect
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from types import FunctionType
from typing import Any

from dscheck.base.record import record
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
            signature = inspect.signature(function)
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


def context_caveats(named: Mapping[str, Method], operations: Sequence[Operation], *, is_keyed: bool) -> Iterator[str]:
    """Yield sentences on which calls lack their caller or key, and on the instances. `is_keyed`: a method has `key`.

    Python has many ways to hide a parameter from a signature, so this states what is passed, and seeks none of them.
    """
    with_key = [operation for operation in operations if operation.key is not None]
    for parameter, recorded in (("caller", operations), ("key", with_key)):
        called = ((named[operation.function.lower()], operation) for operation in recorded)
        if names := {f"`{method.name}`": None for method, one in called if parameter not in _context_of(method, one)}:
            yield f"`{parameter}` is not passed to {', '.join(names)}."
    if (count := len({operation.key for operation in with_key})) > 1:
        keys = f"{count:,} keys"
        yield f"The {keys} share one instance." if is_keyed else f"Each of the {keys} has its own instance."


def binding_caveats(named: Mapping[str, Method], operations: Sequence[Operation]) -> Iterator[str]:
    """Yield a sentence for each parameter that may not receive what was meant."""
    doubts: dict[str, str] = {}  # the first for each method
    has_keys = any(operation.key is not None for operation in operations)
    for operation in operations:
        method = named[operation.function.lower()]
        key = method.signature.parameters.get("key")
        if key and key.default is key.empty and operation.key is None and operation.argument is None:
            yield f"Without a recorded `key`, `{method.name}` receives None as `key`."
        if (
            key
            and (has_keys or key.default is not key.empty)
            and operation.key is None
            and operation.argument is not None
        ):
            first = next(name for name in method.signature.parameters if name != "caller")
            if first == "key" and not isinstance(operation.argument, Map):
                yield f"Without a recorded `key`, `{method.name}` receives its first argument as `key`."
        if method.name not in doubts and (doubt := _doubtful_argument(method, operation)):
            doubts[method.name] = doubt
    yield from doubts.values()


def _doubtful_argument(method: Method, operation: Operation) -> str:
    """Return a sentence if a list or an object may be either one value or the arguments of a call."""
    recorded = operation.argument
    if not isinstance(recorded, tuple | Map):
        return ""
    if repeated := _repeated_parameter(method, operation, recorded):
        return f"{text_of(recorded)} may repeat the `{repeated}` of `{method.name}`, but fills only other parameters."
    others = [one for name, one in method.signature.parameters.items() if name not in ("key", "caller")]
    has_option = any(one.kind is one.KEYWORD_ONLY and one.default is not one.empty for one in others[1:2])
    if len(recorded) > 1 and not (has_option and isinstance(recorded, tuple)):
        return ""
    given: Any = call_of(method, operation).argument
    whole = next((name for name, value, _ in given if value is recorded), None)
    if isinstance(recorded, Map) and recorded:
        if whole is not None and whole in recorded:
            return f"`{method.name}` has one parameter, so it receives the whole object {text_of(recorded)}."
    elif whole is None and others:
        return f"`{method.name}` takes {text_of(recorded)} for its arguments, not for one value."
    return ""


def _repeated_parameter(method: Method, operation: Operation, recorded: tuple[Any, ...] | Map) -> str | None:
    """Return `key` or `caller` if it is filled already, and the arguments of the call may include it too."""
    context, parameters = _context_of(method, operation), method.signature.parameters
    for name in context:
        if isinstance(recorded, Map):
            if name in recorded and recorded.keys() <= parameters.keys():
                return name
            continue
        for names in (list(parameters), [one for one in parameters if one == name or one not in context]):
            given = dict(zip(names, recorded, strict=False))
            agrees = name in given and all(str(given.get(one, own)) == str(own) for one, own in context.items())
            if agrees and len(given) == len(recorded):
                with suppress(TypeError):
                    method.signature.bind(**context | given)
                    return name
    return None


def _wrong_arguments(method: Method, operation: Operation) -> ValueError:
    return ValueError(
        f"{operation.invoked}: {text_of(operation.argument)} does not fit the method {method.name}{method.signature}. "
        "Record several arguments as a list or an object, and give each a named parameter"
    )
