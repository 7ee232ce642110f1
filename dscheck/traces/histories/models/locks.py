"""Sequential specifications of a lock that any process may release, and of one that only its owner may release."""

from collections.abc import Sequence
from dataclasses import replace

from dscheck.traces.events.history import Operation
from dscheck.traces.histories.models.object_type import (
    Assumptions,
    Call,
    ObjectType,
    State,
    Transition,
    boolean_result,
    by_key,
    invalid_initial_value,
    is_acknowledgement,
)

ACQUIRE = frozenset({"acquire", "lock"})
RELEASE = frozenset({"release", "unlock"})
FREE = None
_HELD = "held"  # the holder of a lock that does not track its owner


def was_refused(operation: Operation) -> bool:
    """Whether an acquire or a release returned false or 0, like a try-lock that found the lock taken."""
    return boolean_result(operation) is False and not is_acknowledgement(operation)


def _initial_holder(assumed: Assumptions, *, owned: bool) -> State:
    if assumed.value in (None, False, ""):
        return FREE
    if owned and not isinstance(assumed.value, str):
        raise invalid_initial_value(assumed, "owned-lock", "the name of its holder")
    if not isinstance(assumed.value, str | bool):
        raise invalid_initial_value(assumed, "lock", "true, or the name of its holder")
    return assumed.value if owned else _HELD


def _infer_tokens(operations: Sequence[Operation], assumed: Assumptions) -> Assumptions:
    """Find the operations that return fencing tokens, for which 0 is a token and not a refusal."""
    names = {
        operation.function.lower()
        for operation in operations
        if isinstance(operation.result, int) and not _checks_result(operation, assumed)
    }
    return replace(assumed, numeric_results=frozenset(names))


def _call(operation: Operation, assumed: Assumptions, owner: str) -> Call:
    function = operation.function.lower()
    is_token = function in assumed.numeric_results and isinstance(operation.result, int)
    return Call("acquire" if function in ACQUIRE else "release", owner, is_token or not was_refused(operation))


def _checks_result(operation: Operation, _: Assumptions) -> bool:
    return is_acknowledgement(operation) or boolean_result(operation) is not None


def _step(state: State, call: Call) -> tuple[State, ...]:
    if call.function == "acquire":
        if call.result is False:
            return (state,) if state is not FREE else ()
        return (call.argument,) if state is FREE else ()
    if call.result is False:
        return (state,) if state != call.argument else ()
    return (FREE,) if state == call.argument else ()


def _transition(call: Call, _: State) -> Transition:
    before, after = (FREE, call.argument) if call.function == "acquire" else (call.argument, FREE)
    return Transition(False, (before,)) if call.result is False else Transition(True, (before,), "set", after)


def _lock(name: str, *, owned: bool) -> ObjectType:
    return ObjectType(
        name=name,
        functions=ACQUIRE | RELEASE,
        updates=ACQUIRE | RELEASE,
        initial=lambda assumed: _initial_holder(assumed, owned=owned),
        step=_step,
        keeps_state=lambda call: call.result is False,
        call=lambda operation, assumed: _call(operation, assumed, operation.process if owned else _HELD),
        checks_result=_checks_result,
        part=by_key,
        infer=_infer_tokens,
        finite=True,
        context=lambda _: ("process",) if owned else (),
        transition=_transition,
    )


LOCK = _lock("lock", owned=False)
OWNED_LOCK = _lock("owned-lock", owned=True)
