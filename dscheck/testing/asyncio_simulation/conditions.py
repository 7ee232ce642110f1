"""What the result of a scenario's condition means, and the values that explain its failure."""

import reprlib
from collections import deque
from collections.abc import AsyncIterator, Callable, Collection, Iterator, Mapping, ValuesView
from contextlib import suppress
from functools import lru_cache, partial
from inspect import isawaitable, isfunction, ismethod, ismodule
from traceback import extract_tb, walk_tb
from types import CodeType, FunctionType
from typing import Any

from dscheck.base.signatures import signature_of
from dscheck.testing.asyncio_simulation.isolation import is_user_code
from dscheck.testing.code_inspection import attributes_read, globals_read, has_assert_statement, returns_only_none

Condition = Callable[[], object]

_MAX_VALUES = 6
_MAX_VALUE_LENGTH = 300
_MAX_ELEMENTS = 12


class ConditionFailed(AssertionError):
    """A condition of the scenario is false. The message identifies the condition, and its notes give the values."""


def name_of(condition: Condition, kind: str, number: int) -> str:
    """Name a condition by its source line, or else by its number."""
    return kind + (_place_of(condition) or f" {number}")


def _place_of(condition: Condition) -> str:
    code = getattr(condition, "__code__", None)
    return "" if code is None else f" at {code.co_filename}:{code.co_firstlineno}"


def truth_of(value: object, condition: Condition) -> bool | None:
    """Interpret what a condition has returned. None means that it has stated nothing.

    Raises:
        TypeError: the value would be true whatever it holds, as a generator is.
    """
    if value is None:
        function = _function_of(condition)
        return True if function is not None and _only_asserts(function.__code__) else None
    items = value.values() if isinstance(value, dict) else value
    members = items if isinstance(items, list | tuple | set | frozenset | deque | ValuesView) else ()
    is_unevaluated = isawaitable(value) or isinstance(value, Iterator | AsyncIterator) or callable(value)
    if is_unevaluated or any(member is False for member in members):
        raise TypeError(f"the condition{_place_of(condition)} must return a Boolean, not a {type(value).__name__}")
    return bool(value)


def _function_of(condition: Any) -> FunctionType | None:
    """Return the Python function behind a method, a `partial` or a callable object."""
    if isinstance(condition, partial):
        return _function_of(condition.func)
    if ismethod(condition):
        return _function_of(condition.__func__)
    return next(filter(isfunction, (condition, type(condition).__call__)), None)


@lru_cache(maxsize=256)
def _only_asserts(code: CodeType) -> bool:
    """Whether a function contains an assertion, and has no `return` whose value could be a None that means false."""
    names = (*code.co_names, *code.co_freevars)
    if not has_assert_statement(code) and not any(map(_names_assertion, names)):
        return False
    is_lambda = code.co_name == "<lambda>"  # It returns what a function such as `assertEqual` does.
    return is_lambda or returns_only_none(code)


def _names_assertion(name: str) -> bool:
    """Recognize `assert` as pytest rewrites it, and calls such as `assertEqual` and `assert_called_once`."""
    return name == "AssertionError" or name.startswith("assert_") or (name[:6] == "assert" and name[6:7].isupper())


def false_condition(condition: Condition, name: str, *, value: bool | None) -> ConditionFailed:
    """Build the failure of a condition, with the variables of the scenario that it reads."""
    error = ConditionFailed(f"{name} returned {value}")
    if value is None:
        error.add_note("return a Boolean, or use `assert` in the condition itself and return nothing")
    elif (function := _function_of(condition)) is not None:
        variables = _arguments_of(condition, function)
        for variable, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
            with suppress(ValueError):  # It has no value yet.
                variables[variable] = cell.cell_contents
        _note_values(error, variables | _globals_in(function.__code__, function.__globals__), function.__code__)
    return error


def _arguments_of(condition: Any, function: FunctionType) -> dict[str, object]:
    """Return the arguments of the function behind a condition: `self`, those of a `partial`, and defaults."""
    call = partial(condition)  # It unwraps another `partial`.
    owner = () if isfunction(call.func) else (getattr(call.func, "__self__", call.func),)
    try:
        bound = signature_of(function).bind(*owner, *call.args, **call.keywords)
    except TypeError:  # A decorator may supply arguments.
        return {}
    bound.apply_defaults()
    return dict(bound.arguments)


def _globals_in(code: CodeType, namespace: Mapping[str, object]) -> dict[str, object]:
    return {name: namespace[name] for name in globals_read(code) if name in namespace}


def explain_assertion(error: AssertionError) -> None:
    """Add the line and the variables of a failed assertion as notes. The end of the run may change the values."""
    frames = zip(walk_tb(error.__traceback__), extract_tb(error.__traceback__), strict=True)
    own = [(frame, summary.line or "") for (frame, _), summary in frames if is_user_code(frame)]
    for frame, line in own[-1:]:
        error.add_note(line)
        variables = {**_globals_in(frame.f_code, frame.f_globals), **frame.f_locals}
        mentioned_first = sorted(variables.items(), key=lambda variable: variable[0] not in line)
        _note_values(error, dict(mentioned_first), frame.f_code)


def _note_values(error: BaseException, variables: Mapping[str, object], code: CodeType) -> None:
    shortener = _Shortener(set(attributes_read(code)))
    names = [
        name for name, value in variables.items() if name.isidentifier() and not (callable(value) or ismodule(value))
    ]
    for name in names[:_MAX_VALUES]:
        error.add_note(f"{name} = {shortener.repr(variables[name])[:_MAX_VALUE_LENGTH]}")


class _Shortener(reprlib.Repr):
    """Abbreviates values, and shows of an object the attributes that the condition names."""

    def __init__(self, attributes: Collection[str]) -> None:
        super().__init__()
        self._attributes = attributes
        self.maxlist = self.maxtuple = self.maxdict = self.maxset = _MAX_ELEMENTS
        self.maxstring = self.maxother = _MAX_VALUE_LENGTH

    def repr_instance(self, value: object, level: int) -> str:
        read = {name: part for name, part in getattr(value, "__dict__", {}).items() if name in self._attributes}
        if not read or level <= 0:
            return super().repr_instance(value, level)
        parts = (f"{name}={self.repr1(part, level - 1)}" for name, part in read.items())
        return f"{type(value).__name__}({', '.join(parts)})"
