"""Uses a plain Python class as the sequential specification of a history.

Its public methods are the operations. A state is the pickled instance, so the search can branch without the class
defining equality or copying, and two states are merged only if they cannot behave differently.
"""

import inspect
import io
import json
import pickle
import re
import sys
import traceback
from collections import OrderedDict, deque
from collections.abc import (
    Callable,
    Hashable,
    Iterable,
    Iterator,
    Mapping,
    MutableMapping,
    MutableSequence,
    MutableSet,
    Sequence,
    ValuesView,
)
from collections.abc import Set as AbstractSet
from contextlib import suppress
from decimal import Decimal
from enum import Enum
from types import AsyncGeneratorType, CoroutineType, FunctionType, GeneratorType
from typing import Any, NoReturn
from weakref import WeakKeyDictionary, WeakSet

from dscheck.record import record
from dscheck.traces.events.confused_values import classes_in
from dscheck.traces.events.history import Operation
from dscheck.traces.events.lossy_values import NOT_FINITE, equal_copy, lossy_example
from dscheck.traces.events.recorded_values import Map, Truth, Unserializable, frozen, plain, text_of
from dscheck.traces.events.typed_values import first_unpaired
from dscheck.traces.histories.models.object_type import (
    Assumptions,
    Call,
    ModelError,
    ObjectType,
    State,
    Unknown,
    doubtful_name,
    is_acknowledgement,
    require_success,
    result_of,
    spellings,
)

_Identify = Callable[[Any], int | None] | None  # returns a number for each part that is not to be copied

_REFUSALS = (AssertionError, LookupError, ValueError)  # Raising one means that a call is impossible in this state.
_MAX_DESCRIPTION_LENGTH = 200
_NUMERIC_TEXT = re.compile(r"Decimal\('(-?\d+(?:\.\d+)?(?:E[-+]\d+)?)'\)|datetime\.\w+\((\d+(?:, \d+)+)")
# A change to a class attribute outlasts the check that has detected it, and affects all models that use the class.
_SPOILED: WeakKeyDictionary[type, str] = WeakKeyDictionary()  # the error for each class that a method has changed
_SET_UP: WeakSet[type] = WeakSet()  # those that a constructor has changed, perhaps only to count its instances


@record
class _Method:
    """An operation of the class.

    Attributes:
        signature: its parameters, without `self`.
        is_void: it is annotated as returning None, so that an acknowledgement is its only valid result.
        hidden: the parameters `key` and `caller`, if a decorator or an override has removed them from the signature.
    """

    name: str
    signature: inspect.Signature
    is_void: bool
    hidden: tuple[str, ...]


class _SavedText(str):
    """The `repr` that a file has in place of an object. It raises `ModelError` where it visibly acts otherwise."""

    __slots__ = ()

    def _refuse(self, _other: object) -> NoReturn:
        remedy = "Record a number or a string instead, or verify the trace in memory."
        raise ModelError(f"The model computes with {self}, which a file has only as text. {remedy}")

    __add__ = __radd__ = __mul__ = __rmul__ = _refuse

    def _compared(self, other: Any) -> int:
        """Return the sign of the comparison of two texts, unless their numbers or dates have another order."""
        sign = _sign(str(self), str(other) if isinstance(other, str) else other)
        own, others = _numbers_in(self), _numbers_in(other)
        if own and others and _sign(own, others) != sign:
            self._refuse(other)
        return sign

    def __lt__(self, other: str) -> bool:
        return self._compared(other) < 0

    def __le__(self, other: str) -> bool:
        return self._compared(other) <= 0

    def __gt__(self, other: str) -> bool:
        return self._compared(other) > 0

    def __ge__(self, other: str) -> bool:
        return self._compared(other) >= 0


def _sign(one: Any, other: Any) -> int:
    return int(one > other) - int(one < other)


def _numbers_in(text: str) -> list[Decimal]:
    """Return the fields of the `repr` of a `Decimal`, a date or a time, and none for any other text."""
    match = _NUMERIC_TEXT.match(text)
    return [Decimal(number) for number in (match[1] or match[2]).split(", ")] if match else []


def _methods_of(model: type) -> dict[str, _Method]:
    methods = {}
    for name in dir(model):
        function = inspect.getattr_static(model, name)
        if isinstance(function, FunctionType) and not name.startswith("_"):
            signature = inspect.signature(function)
            without_self = signature.replace(parameters=list(signature.parameters.values())[1:])
            forwards = any(one.kind is one.VAR_KEYWORD for one in signature.parameters.values())
            inherited = [vars(base).get(name) for base in model.__mro__ if forwards]
            inner = {*_wrapped_parameters([function, *inherited], name)} - signature.parameters.keys()
            hidden = tuple(sorted(inner & {"key", "caller"}))
            methods[name] = _Method(name, without_self, signature.return_annotation in (None, "None"), hidden)
    return methods


def _attributes_of(owner: type) -> list[Any]:
    return [value for name, value in vars(owner).items() if not name.endswith("__")]


def _wrapped_parameters(todo: list[Any], name: str) -> Iterator[str]:
    """Yield the parameters of some methods, and of those that decorators without `functools.wraps` have replaced."""
    seen = set()
    while todo:
        if isinstance(function := todo.pop(), FunctionType) and function not in seen:
            seen.add(function)
            parameters = list(inspect.signature(function).parameters)
            if function.__name__ == name or parameters[:1] == ["self"]:
                yield from parameters
            for cell in function.__closure__ or ():
                with suppress(ValueError):  # The cell may be empty.
                    todo.append(cell.cell_contents)


def _call(method: _Method, operation: Operation) -> Call:
    """Return a call whose argument is the name, value and `repr` of each parameter that is given.

    Equal calls are interchangeable, but a model can tell 1 from 1.0, and the orders of a map apart.
    """
    parameters = method.signature.parameters
    context = {"key": operation.key, "caller": operation.process}
    arguments = {name: value for name, value in context.items() if name in parameters and value is not None}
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


def _doubtful_argument(method: _Method, operation: Operation) -> str:
    """Return a sentence if a list or an object may be either one value or the arguments of a call."""
    recorded = operation.argument
    if not isinstance(recorded, tuple | Map):
        return ""
    others = [one for name, one in method.signature.parameters.items() if name not in ("key", "caller")]
    has_option = any(one.kind is one.KEYWORD_ONLY and one.default is not one.empty for one in others[1:2])
    if len(recorded) > 1 and not (has_option and isinstance(recorded, tuple)):
        return ""
    given: Any = _call(method, operation).argument
    whole = next((name for name, value, _ in given if value is recorded), None)
    if isinstance(recorded, Map) and recorded:
        if whole is not None and whole in recorded:
            return f"`{method.name}` has one parameter, so it receives the whole object {text_of(recorded)}."
    elif whole is None and others:
        return f"`{method.name}` takes {text_of(recorded)} for its arguments, not for one value."
    return ""


def _wrong_arguments(method: _Method, operation: Operation) -> ValueError:
    return ValueError(
        f"{operation.invoked}: {text_of(operation.argument)} does not fit the method {method.name}{method.signature}. "
        "Record several arguments as a list or an object, and give each a named parameter"
    )


def _thawed(value: Any, *, hashable: bool = False) -> Any:
    """Return a fresh value of the types that a JSON parser would produce, or of their hashable counterparts."""
    if isinstance(value, Unserializable):
        return _SavedText(value)
    if isinstance(value, Truth):
        return value.value
    if isinstance(value, float):
        return float(value)  # A model's own code compares NaN as Python does.
    if isinstance(value, tuple):
        return (tuple if hashable else list)(_thawed(element, hashable=hashable) for element in value)
    if isinstance(value, Map):
        entries = ((_thawed(key, hashable=True), _thawed(entry, hashable=hashable)) for key, entry in value.items())
        return Map(entries) if hashable else dict(entries)
    if isinstance(value, frozenset):
        return (frozenset if hashable else set)(_thawed(element, hashable=True) for element in value)
    return value if isinstance(value, str | int | None) or (copy := equal_copy(value)) is None else copy


def _matches(returned: Any, recorded: Hashable) -> bool:
    """Compare a returned value with a recorded one. A set may be recorded as a list in any order."""
    value = frozen(returned)
    if value == recorded or (isinstance(recorded, Unserializable) and repr(returned) == recorded):
        return True
    if isinstance(value, float) and isinstance(recorded, str):
        return recorded in NOT_FINITE and json.dumps(value) == recorded
    if isinstance(value, frozenset) and isinstance(recorded, tuple):
        listed = frozenset(recorded)
        unlisted = [part for part in returned if frozen(part) not in listed]
        surplus = [entry for entry in recorded if entry not in value]
        return len(recorded) == len(value) and first_unpaired(unlisted, surplus, _matches) is None
    parts: Any = list(returned) if isinstance(returned, ValuesView) else plain(returned)  # A file lists a `bytearray`.
    if isinstance(parts, list | tuple) and isinstance(recorded, tuple):
        return len(parts) == len(recorded) and all(map(_matches, parts, recorded))
    if isinstance(value, Map) and isinstance(recorded, Map) and value.keys() == recorded.keys():
        return all(_matches(entry, recorded[frozen(key)]) for key, entry in parts.items())
    return False


def _loses_order(part: object) -> bool:
    """Whether a collection may have an order that `_matches` ignores, like the keys of a dict or a sorted set."""
    return isinstance(part, OrderedDict | AbstractSet) and not isinstance(part, set | frozenset) and len(part) > 1


class PythonObject(ObjectType):
    """The specification of one history. `words` maps recorded operation names to methods, in lower case.

    Its methods raise `ModelError` if the class raises an unexpected exception, or has state that cannot be copied.
    """

    is_opaque = True

    def __init__(self, model: type, words: Mapping[str, str]) -> None:
        self._methods = _methods_of(model)
        self._named = spellings(self._methods, words)
        self._is_keyed = any("key" in method.signature.parameters for method in self._methods.values())
        self.name = model.__name__
        self.functions = frozenset(self._named)
        self.updates = frozenset(name for name, method in self._named.items() if method.is_void)
        self.result_classes: dict[object, set[str]] = {}  # of the data classes and enum members that matched, by form
        self.lossy_value: str | None = None  # describes something that the class receives or returns in another form
        self._model = model
        self._definitions: dict[int, Any] = {}  # Classes and functions may be local, so they are not pickled by name.
        self._shared: dict[type, list[Any]] = {}  # for each watched class, the attributes whose contents may change
        self._class_states: dict[type, tuple[Any, ...]] = {}

    def initial(self, assumed: Assumptions) -> State:
        bases = self._model.__mro__[:-1]
        self._watch(bases)
        before = self._class_states
        state = self._pickled(self._created(assumed))
        # The state may have instances of helper classes. Enums and libraries keep caches in their classes.
        modules = {base.__module__ for base in bases}
        used = (one for one in self._definitions.values() if isinstance(one, type) and not issubclass(one, Enum))
        self._watch([*bases, *(one for one in used if one.__module__ in modules)])
        _SET_UP.update(base for base in bases if before[base] != self._class_states[base])
        if spoiled := [_SPOILED[owner] for owner in self._shared if owner in _SPOILED]:
            raise ModelError(spoiled[0])
        return state

    def step(self, state: State, call: Call) -> tuple[State, ...]:
        instance = self._unpickled(state)
        try:
            is_legal = self._execute(instance, call)
        finally:
            self._require_unchanged(self._class_states, f"{self.name}.{call.function}")
        return (self._pickled(instance),) if is_legal else ()

    def confirm(self, assumed: Assumptions, calls: Iterable[Call]) -> None:
        """Run the calls on one instance that is never copied."""
        instance = self._created(assumed)
        saved: list[tuple[Any, Any]] = []

        def save(part: Any) -> int | None:
            if isinstance(part, list | dict | set | deque) and type(part).__module__ in ("builtins", "collections"):
                saved.append((part, part.copy()))
            return self._definition_id(part)

        def without_sets(part: Any) -> int | None:  # Restoring a set may change its order.
            return id(part) if type(part) is set else self._definition_id(part)

        self._pickled(instance, save)
        before = self._pickled_classes(without_sets)
        try:
            refused = next((call for call in calls if not self._execute(instance, call)), None)
        finally:
            for part, contents in saved:  # Instances may share one, such as a default argument of the constructor.
                part.clear()
                (part.extend if isinstance(part, list | deque) else part.update)(contents)
            self._require_unchanged(before, self.name, without_sets)
            self._watch(list(self._shared))
        if refused is not None:
            raise ModelError(
                f"{self.name}.{refused.function} behaves differently on a copy of the instance. Compare with `==` "
                "instead of `is`, give constants an `__eq__`, and keep no state in closures or global variables."
            )

    def _created(self, assumed: Assumptions) -> Any:
        arguments = [_thawed(frozen(assumed.value))] if assumed.given else []
        try:
            return self._model(*arguments)
        except (Exception, SystemExit) as error:
            remedy = "Its constructor must take the initial value if one is given, and otherwise no argument."
            raise ModelError(f"{self._model.__name__} cannot be created: {_described(error)}. {remedy}") from error

    def _execute(self, instance: Any, call: Call) -> bool:
        """Call a method of an instance, and return whether that gives the recorded result."""
        method = self._methods[call.function]
        arguments: Any = call.argument
        name = f"{self._model.__name__}.{method.name}"
        try:
            returned = getattr(instance, method.name)(**{name: _thawed(value) for name, value, _ in arguments})
        except _REFUSALS:
            return False
        except (MemoryError, ModelError):
            raise
        except (Exception, SystemExit) as error:
            remedy = "Correct the class. To refuse an operation, raise ValueError, LookupError or AssertionError."
            raise ModelError(f"{name} raised {_described(error)}. {remedy}") from error
        if inspect.iscoroutine(returned):
            returned.close()  # Python would warn that it was never awaited.
        if isinstance(returned, CoroutineType | GeneratorType | AsyncGeneratorType):
            raise ModelError(f"{name} does not run when it is called. Write it without `async` and `yield`.")
        if method.is_void and returned is not None:
            raise ModelError(f"{name} is annotated with `-> None` but returned a value. Correct the annotation.")
        is_legal = call.result is Unknown.RESULT or _matches(returned, call.result)
        if not is_legal and isinstance(returned, Iterator):
            raise ModelError(f"{name} returned an iterator, which equals no recorded result. Return a list.")
        if is_legal and call.result is not Unknown.RESULT:
            if self.lossy_value is None and (example := lossy_example([returned], _loses_order)):
                self.lossy_value = f"the result {example}, in any order"
            for form, class_name in classes_in(returned):
                self.result_classes.setdefault(form, set()).add(class_name)
        return is_legal

    def confused_result(self, results: Iterable[object]) -> str | None:
        """Return a reason for doubt if a result has matched although it may have had another class."""
        if not self.result_classes:
            return None
        for form, name in (found for result in results for found in classes_in(result)):
            if others := self.result_classes.get(form, set()) - {name}:
                return (
                    f"`{name}` in a result and `{min(others)}` of {self.name} are recorded alike, as {text_of(form)}. "
                    "Return and record plain values instead, such as an id or the name of the class."
                )
        return None

    def part(self, operation: Operation) -> Hashable:
        return None if self._is_keyed else operation.key

    def call(self, operation: Operation, assumed: Assumptions) -> Call:
        method = self._named[operation.function.lower()]
        if len({getattr(self._model, name) for name in self._methods if name.lower() == method.name.lower()}) > 1:
            raise ValueError(f"{operation.invoked}: {method.name} differs from another method only in case. Rename one")
        if "caller" in method.signature.parameters and operation.process.lstrip("-").isdigit():
            self.lossy_value = f"the caller {operation.process}, as a string"
        return _call(method, operation)

    def checks_result(self, operation: Operation, assumed: Assumptions) -> bool:
        return not self._named[operation.function.lower()].is_void or is_acknowledgement(operation)

    def ignored_fields(self, operations: Sequence[Operation]) -> str:
        return " ".join(dict.fromkeys(self._caveats(operations)))

    def _caveats(self, operations: Sequence[Operation]) -> Iterator[str]:
        if sys.flags.optimize:
            yield "Python runs with -O, so the `assert` statements of imported code are skipped."
        for owner in filter(_SET_UP.__contains__, self._shared):
            yield f"A constructor has changed an attribute of the class {owner.__name__}, which all checks share."
        for name in dict.fromkeys(operation.function for operation in operations):
            if doubt := doubtful_name(name, self._named[name.lower()].name, self._methods):
                yield doubt
        doubts: dict[str, str] = {}  # the first for each method
        for operation in operations:
            method = self._named[operation.function.lower()]
            for name in method.hidden:
                yield f"A wrapper of `{method.name}` hides its parameter `{name}`; use `functools.wraps`."
            if self._is_keyed and operation.key is not None and "key" not in method.signature.parameters:
                yield f"`{method.name}` does not receive its `key`, and all keys share one object."
            key = method.signature.parameters.get("key")
            if key and key.default is key.empty and operation.key is None and operation.argument is None:
                yield f"Without a recorded `key`, `{method.name}` receives None as `key`."
            if key and key.default is not key.empty and operation.key is None and operation.argument is not None:
                first = next(name for name in method.signature.parameters if name != "caller")
                if first == "key" and not isinstance(operation.argument, Map):
                    yield f"Without a recorded `key`, `{method.name}` receives its first argument as `key`."
            if method.name not in doubts and (doubt := _doubtful_argument(method, operation)):
                doubts[method.name] = doubt
        yield from doubts.values()

    def describe(self, state: State, call: Call) -> str:
        instance = self._unpickled(state)
        attributes = getattr(instance, "__dict__", None)
        text = ", ".join(f"{name} = {value!r}" for name, value in attributes.items()) if attributes else repr(instance)
        return text if len(text) <= _MAX_DESCRIPTION_LENGTH else f"{text[: _MAX_DESCRIPTION_LENGTH - 1]}…"

    def _watch(self, classes: Sequence[type]) -> None:
        self._shared = {owner: list(filter(self._is_watched, _attributes_of(owner))) for owner in classes}
        self._class_states = self._pickled_classes()

    def _require_unchanged(self, before: Mapping[type, object], culprit: str, identify: _Identify = None) -> None:
        if (after := self._pickled_classes(identify)) != before:
            error = f"{culprit} changed a class attribute. Keep all state in attributes that `__init__` creates."
            _SPOILED.update({owner: error for owner in after if after[owner] != before[owner]})
            raise ModelError(error)

    def _is_watched(self, value: Any) -> bool:
        """Whether a class attribute may hold state. A collection must be copyable, unlike a lock or a property."""
        if value is None or isinstance(value, FunctionType | str | int | float):
            return False
        try:
            self._pickled(value)
        except Exception:  # noqa: BLE001  (an object may refuse `pickle` with any error)
            return isinstance(value, MutableSequence | MutableMapping | MutableSet)
        return True

    def _pickled_classes(self, identify: _Identify = None) -> dict[type, tuple[Any, ...]]:
        return {
            owner: (self._pickled(shared, identify) if shared else b"", *_attributes_of(owner))
            for owner, shared in self._shared.items()
        }

    def _pickled(self, value: Any, identify: _Identify = None) -> bytes:
        output = io.BytesIO()
        try:
            _Pickler(output, identify or self._definition_id).dump(value)
        except (pickle.PicklingError, TypeError, AttributeError, RecursionError) as error:
            remedy = "Keep only plain data in its attributes."
            raise ModelError(f"The state of {self._model.__name__} cannot be copied: {error}. {remedy}") from error
        return output.getvalue()

    def _definition_id(self, value: Any) -> int | None:
        if not isinstance(value, type | FunctionType) and type(value) is not object:  # A sentinel keeps its identity.
            return None
        self._definitions[id(value)] = value
        return id(value)

    def _unpickled(self, state: bytes) -> Any:
        return _Unpickler(io.BytesIO(state), self._definitions).load()


class _Pickler(pickle.Pickler):
    def __init__(self, output: io.BytesIO, identify: Callable[[Any], int | None]) -> None:
        super().__init__(output)
        self._identify = identify

    def persistent_id(self, value: Any) -> int | None:
        return self._identify(value)


class _Unpickler(pickle.Unpickler):
    def __init__(self, state: io.BytesIO, definitions: Mapping[int, Any]) -> None:
        super().__init__(state)
        self._definitions = definitions

    def persistent_load(self, identity: int) -> Any:
        return self._definitions[identity]


def _described(error: BaseException) -> str:
    frame = traceback.extract_tb(error.__traceback__)[-1]
    location = "" if frame.filename == __file__ else f" at {frame.filename}:{frame.lineno}"
    return f"{type(error).__name__}{location}: {error}"
