"""The JSON keys that hold the attributes of the strings of `results.marked_text`.

A key is written only if its attribute is set. For example, the reason "mutex is violated in 4 steps" is saved with
`"reason_property": "mutex"`.
"""

from collections.abc import Mapping
from enum import StrEnum
from typing import Annotated, Any

from dscheck.results.counterexample import Reason
from dscheck.results.marked_text import (
    Basis,
    Bindings,
    CheckReason,
    CommandAdvice,
    DatedTruth,
    IdleStatus,
    SolverRefutation,
    UnfairStatus,
    as_reason,
)
from dscheck.results.verdict import CheckResult

CHECK_MARKS = {
    "reason_property": Annotated[str, "The property whose violation `reason` begins with."],
    "reason_basis": Annotated[Basis, "What has established a pass that has no bound, constraint or timing assumption."],
    "reason_line": Annotated[int, "The source line of the doubt or warning that has decided the check."],
    "is_out_of_memory": Annotated[bool, "Present and true if the memory limit has left the result unknown."],
    "solver_notes": Annotated[tuple[int, ...], "The indices of the `notes` on counterexamples of the SAT solver."],
    "advice_is_command": Annotated[bool, "Present and true if `advice` is a shell command."],
}


def write_check_marks(check: CheckResult) -> dict[str, Any]:
    """Return the values of `CHECK_MARKS`, with None for each that is not set."""
    reason = as_reason(check.reason)
    marks = {
        "reason_property": reason.violated,
        "reason_basis": reason.basis,
        "reason_line": reason.warning_line,
        "is_out_of_memory": reason.is_out_of_memory,
        "solver_notes": tuple(at for at, note in enumerate(check.notes) if isinstance(note, SolverRefutation)),
        "advice_is_command": isinstance(check.advice, CommandAdvice),
    }
    return {name: value or None for name, value in marks.items()}


def read_check_marks(values: Mapping[str, Any]) -> dict[str, Any]:
    """Return the `reason`, `notes` and `advice` of a saved check with their attributes."""
    of_solver = values["solver_notes"] or ()
    return {
        "reason": CheckReason(
            values["reason"],
            violated=values["reason_property"] or "",
            basis=values["reason_basis"],
            warning_line=values["reason_line"] or 0,
            is_out_of_memory=bool(values["is_out_of_memory"]),
        ),
        "notes": tuple(SolverRefutation(note) if at in of_solver else note for at, note in enumerate(values["notes"])),
        "advice": CommandAdvice(values["advice"]) if values["advice_is_command"] else values["advice"],
    }


class ValueKind(StrEnum):
    """The class of the value of a `Reason`."""

    DATED = "dated"
    UNFAIR = "unfair"
    IDLE = "idle"


REASON_MARKS = {
    "is_bindings": Annotated[bool, "Present and true if `text` gives quantified variables their values."],
    "value_kind": Annotated[
        ValueKind,
        "Whether the value is a truth at a position in the run, or says that a step is not fair, or never enabled.",
    ],
    "obstacle": Annotated[str, "The end of an `idle` value, which says what disables the step."],
}


def write_value_marks(value: str) -> dict[str, Any]:
    """Return the `value_kind` and the `obstacle` of the value of a `Reason`."""
    if isinstance(value, IdleStatus):
        return {"value_kind": ValueKind.IDLE, "obstacle": value.obstacle or None}
    kinds: dict[type, ValueKind] = {DatedTruth: ValueKind.DATED, UnfairStatus: ValueKind.UNFAIR}
    return {"value_kind": kinds.get(type(value)), "obstacle": None}


def marked_value(text: str, kind: ValueKind | None, obstacle: str | None) -> str:
    """Return the value of a saved `Reason` as an instance of its class."""
    match kind:
        case ValueKind.DATED:
            return DatedTruth(text)
        case ValueKind.UNFAIR:
            return UnfairStatus(text)
        case ValueKind.IDLE:
            return IdleStatus(text.removesuffix(f"; {obstacle}"), obstacle) if obstacle else IdleStatus(text)
    return text


def write_reason_marks(reason: Reason, _: object) -> dict[str, Any]:
    """Return the values of `REASON_MARKS`, with None for each that is not set."""
    return {"is_bindings": isinstance(reason.text, Bindings) or None} | write_value_marks(reason.value)


def read_reason_marks(values: Mapping[str, Any], _: object) -> dict[str, str]:
    """Return the `text` and `value` of a saved `Reason` as instances of their classes."""
    return {
        "text": Bindings(values["text"]) if values["is_bindings"] else values["text"],
        "value": marked_value(values["value"], values["value_kind"], values["obstacle"]),
    }
