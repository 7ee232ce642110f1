"""The interface of a sequential specification, against which a concurrent history is checked.

A specification (a "model" on the command line) defines the states of an object and the effect of each operation. Its
optional functions let the search prune. States and values are hashable.
"""

from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from enum import Enum
from math import inf
from typing import Any, Literal, TypeVar

from dscheck.record import record
from dscheck.traces.errors import shortened
from dscheck.traces.events.history import ACKNOWLEDGEMENTS, Operation
from dscheck.traces.events.operation_list import Aspect
from dscheck.traces.events.recorded_values import Truth, text_of

State = Any  # hashable, and opaque outside its specification

# What a call does with data, as (verb, key, value). The key distinguishes the registers of a transaction. `read` and
# `write` concern a whole value; `add`, `remove` and `find` one element of a collection; `change` is any other update.
Access = tuple[Literal["read", "write", "add", "remove", "find", "change"], Hashable, Any]

_Defined = TypeVar("_Defined")

_BOOLEANS: dict[Hashable, bool] = {Truth.TRUE: True, Truth.FALSE: False, 1: True, 0: False}


class ModelError(Exception):
    """A user's sequential specification misbehaved. The message gives the location and the remedy."""


class Unknown(Enum):
    """The placeholder for the result of an indeterminate operation."""

    RESULT = "unknown"

    def __repr__(self) -> str:
        return self.value


@record
class Call:
    """An operation in the canonical form of its specification. Equal calls are interchangeable.

    Attributes:
        function: the canonical name, shared by all synonyms.
        result: `Unknown.RESULT` matches every result.
    """

    function: str
    argument: Hashable
    result: Hashable


@record
class Item:
    """A call and the interval in which it must take effect.

    Attributes:
        called: the position of the invocation in the trace.
        returned: the position of the return; None if the call may take effect arbitrarily late, or never.
        repeatable: the call may take effect any number of times. Shrinking uses this over-approximation.
    """

    call: Call
    called: int
    returned: int | None
    repeatable: bool = False

    @property
    def end(self) -> float:
        """The position of the return, or infinity if there is none."""
        return inf if self.returned is None else self.returned


@record
class Transition:
    """A call in the form that the native search executes: a guard on the state, followed by an effect.

    Attributes:
        requires: whether the call is legal only in `states`, or else only outside them.
        states: one or two states; or none, if the call is always legal.
        effect: `set` replaces the state by the operand. `add` adds it to an integer, with None counting as 0. A model
            uses only one of the two.
    """

    requires: bool = False
    states: tuple[State, ...] = ()
    effect: Literal["none", "set", "add"] = "none"
    operand: Any = None


@record
class Assumptions:
    """The initial value and the recording conventions under which a history is interpreted.

    Conventions are inferred for the history as a whole. Deciding them per operation would excuse a wrong result that
    happens to equal its argument.

    Attributes:
        value: the initial value; None selects the default of the specification (null, 0 or empty).
        given: the user or the trace header supplied the initial value.
        null_is_wildcard: a read that returned null matches any value, as in Knossos.
        numeric_results: the operations, by lower-case name, whose numeric results are not echoes of their arguments.
        list_keys: the keys that are read as lists, so that appending a string adds an element.
    """

    value: Any = None
    given: bool = False
    null_is_wildcard: bool = False
    numeric_results: frozenset[str] = frozenset()
    list_keys: frozenset[Hashable] = frozenset()


@record
class ObjectType:
    """A sequential specification.

    Attributes:
        name: the value of `--model` that selects it.
        functions: the names of all operations, including synonyms, in lower case.
        updates: the operations whose effect is known without their result.
        initial: returns the initial state.
        step: returns the possible states after a call; none if the object cannot produce that result.
        keeps_state: whether a call is read-only wherever it is legal. The search linearizes such a call as soon as it
            is legal (Horn & Kroening 2015).
        call: converts an operation to canonical form, or returns None if it constrains nothing, like a read that timed
            out. Raises ValueError for an argument or result of an unrecognised shape.
        checks_result: whether `call` accounts for the recorded result of a successful operation. If not, the history
            cannot be accepted.
        part: returns the partition key. Different partitions are independent objects (Herlihy & Wing 1990).
        infer: adds the conventions that the operations of a history reveal.
        wildcards: returns the number of reads in a successful operation that match any value.
        accesses: returns the data that a call reads and writes, for refutations without a search.
        contents: returns the value that a state holds under a key of `accesses`.
        finite: few states are reachable, however often a call is repeated.
        guess_initial: returns a value that was read before any operation could have written it, or None.
        reachable: returns False if no sequence of the given calls can make a read-only call legal.
        helps: returns False if a call is irrelevant to the given calls: removing all such calls from a legal sequence
            that starts in the given state leaves a legal sequence.
        foresight: given all operations and the initial state, returns a necessary condition on the states of any
            linearization, or None.
        describe: formats a state; None if the plain value is clear.
        exceeded_bounds: returns the bounds of a spec that the search ran into. They may have excluded a valid order.
        context: given the lower-case names of a history's operations, returns what the functions above read of an
            operation besides its function, argument, result and outcome. They are called for only one of the
            operations that agree in all of these.
        transition: given a call and the initial state, returns the equivalent of `step` for the native search, or None
            if there is none.
    """

    name: str
    functions: frozenset[str]
    updates: frozenset[str]
    initial: Callable[[Assumptions], State]
    step: Callable[[State, Call], tuple[State, ...]]
    keeps_state: Callable[[Call], bool]
    call: Callable[[Operation, Assumptions], Call | None]
    checks_result: Callable[[Operation, Assumptions], bool]
    part: Callable[[Operation], Hashable]
    infer: Callable[[Sequence[Operation], Assumptions], Assumptions] = lambda _, assumed: assumed
    wildcards: Callable[[Operation, Assumptions], int] = lambda _, __: 0
    accesses: Callable[[Call], Iterable[Access]] = lambda _: ()
    contents: Callable[[State, Hashable], Any] = lambda state, _: state
    finite: bool = False
    guess_initial: Callable[[Sequence[Operation]], Any] = lambda _: None
    reachable: Callable[[State, Call, Sequence[Call]], bool] | None = None
    helps: Callable[[Call, Sequence[Call], State], bool] = lambda _, __, ___: True
    foresight: Callable[[Sequence[Item], State], Callable[[State], bool] | None] = lambda _, __: None
    describe: Callable[[State], str] | None = None
    exceeded_bounds: Callable[[], tuple[str, ...]] = lambda: ()
    context: Callable[[set[str]], tuple[Aspect, ...]] = lambda _: ("key", "process")
    transition: Callable[[Call, State], Transition | None] | None = None


def no_context(_: set[str]) -> tuple[Aspect, ...]:
    """The `context` of a model that treats all keys and processes alike."""
    return ()


def by_key(operation: Operation) -> Hashable:
    """Treat each key as an independent object."""
    return operation.key


def spellings(operations: Mapping[str, _Defined], words: Mapping[str, str]) -> dict[str, _Defined]:
    """Return the operations of a user's model by every lower-case spelling that a history may use."""
    named: dict[str, _Defined] = {}
    for separator in ("", "-", "_"):  # The exact name comes last, so that it takes precedence.
        named |= {name.lower().replace("_", separator): defined for name, defined in operations.items()}
    return named | {word.lstrip(":").lower(): operations[name] for word, name in words.items() if name in operations}


def result_of(operation: Operation) -> Hashable:
    """Return the result, or `Unknown.RESULT` for an indeterminate operation."""
    return operation.result if operation.outcome == "ok" else Unknown.RESULT


def is_acknowledgement(operation: Operation) -> bool:
    """Whether the result only confirms success: null, true, "ok" or an echo of the argument."""
    return operation.result in ACKNOWLEDGEMENTS or operation.result == operation.argument


def boolean_result(operation: Operation) -> bool | None:
    """Interpret a result of true, false, 1 or 0. Return None for any other."""
    return _BOOLEANS.get(operation.result)


def require_success(operation: Operation) -> None:
    """Raise ValueError if an unconditional update returned false, which leaves it unclear whether it took effect."""
    if operation.result is Truth.FALSE and operation.argument is not Truth.FALSE:
        raise invalid_result(operation, "this model never refuses it. Record a refused operation as `fail`")


def invalid_result(operation: Operation, expectation: str) -> ValueError:
    """Build the error for a result of an unrecognised shape."""
    result = shortened(text_of(operation.result))[1:-1]
    return ValueError(f"{operation.completed}: {operation.function} returned {result}, but {expectation}")


def invalid_initial_value(assumed: Assumptions, model: str, expected: str) -> ValueError:
    """Build the error for an initial value that the object cannot hold."""
    return ValueError(f"{assumed.value!r} is not a valid initial value for the {model} model: expected {expected}")
