"""Recovers what a saved report lacks from its sentences.

Older versions wrote fewer keys, and no version saves the attributes of `results.marked_text`. These affect only how
the report is printed. When a message is reworded, keep its old form here and add the new one.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.results.counterexample import Counterexample
from dscheck.results.marked_text import (
    Basis,
    Bindings,
    CheckReason,
    CommandAdvice,
    DatedTruth,
    IdleStatus,
    SolverRefutation,
    UnfairStatus,
)
from dscheck.results.verdict import EXHAUSTIVE, PROVED_FROM_HISTORIES, REFUTED_FROM_HISTORIES, Caution

if TYPE_CHECKING:
    from dscheck.traces.finding import Witness

_OPERATION = lazy_pattern(r"\S+ (?:(.+) \(invoked at line \d+\)|(.+ \(never returned\)))", re.DOTALL)
_TIMELINE_ROW = lazy_pattern(r"^ +(\+[^·\n]+) · (.+)", re.MULTILINE)
_DATED_TRUTH = lazy_pattern(r"(?:true|false) \w")


def marked_texts_of_check(values: Mapping[str, Any]) -> dict[str, Any]:
    """Return the `reason`, `notes` and `advice` of a saved check with their attributes, given its fields by name."""
    advice = values["advice"]
    notes = (SolverRefutation(note) if note.startswith(REFUTED_FROM_HISTORIES) else note for note in values["notes"])
    return {
        "reason": _check_reason(values["reason"], (*values["counterexamples"], *values["closest"]), values["warnings"]),
        "notes": tuple(notes),
        "advice": CommandAdvice(advice) if advice.startswith("dscheck ") else advice,
    }


def _check_reason(text: str, runs: Iterable[Counterexample], warnings: Iterable[Caution]) -> CheckReason:
    if text == EXHAUSTIVE:
        return EXHAUSTIVE
    if text.startswith(PROVED_FROM_HISTORIES):
        return CheckReason(text, basis=Basis.HISTORIES)
    violated = next((run.property for run in runs if _begins_with_violation(text, run.property)), "")
    lines = (warning.line for warning in warnings if warning.kind != "remark" and text.startswith(warning.text))
    return CheckReason(text, violated, warning_line=next(lines, 0))


def _begins_with_violation(reason: str, name: str) -> bool:
    words = name if name == "deadlock" else f"{name} is violated"
    return re.match(rf"{re.escape(words)}\b", reason) is not None


def marked_texts_of_reason(values: Mapping[str, Any]) -> dict[str, str]:
    """Return the `text` and `value` of a saved `Reason` as instances of the classes that they had."""
    text = values["text"]
    return {"text": Bindings(text) if text.startswith("for ") else text, "value": marked_value(values["value"])}


def marked_value(value: str) -> str:
    """Return the value of a saved `Reason` as an instance of the class that it had."""
    if value.startswith("never enabled here"):
        status, _, obstacle = value.partition("; ")
        return IdleStatus(status, obstacle)
    if _DATED_TRUTH.match(value):
        return DatedTruth(value)
    return UnfairStatus(value) if "not fair" in value else value


def was_preempted(note: str) -> bool:
    """Return whether the note of a property says that the search stopped for another one."""
    return note.startswith("the search stopped at ")


def with_operations(witnesses: Iterable["Witness"]) -> tuple["Witness", ...]:
    """Fill in a missing `operation` from a text such as `3 write 2 (invoked at line 7)`."""

    def completed(witness: "Witness") -> "Witness":
        if witness.operation or (match := _OPERATION.fullmatch(witness.text)) is None:
            return witness
        return replace(witness, operation=match[1] or match[2])

    return tuple(map(completed, witnesses))


def with_offsets(witnesses: Iterable["Witness"], reason: str) -> tuple["Witness", ...]:
    """Fill in a missing `offset` and `position` from lines of the reason such as `+5 ms · n1 acquires L (a.log:3)`."""
    rows = _TIMELINE_ROW.findall(reason)
    timeline = {event: (offset, position) for position, (offset, event) in enumerate(rows, start=1)}

    def completed(witness: "Witness") -> "Witness":
        if witness.offset or (row := timeline.get(f"{witness.text} ({witness.place})")) is None:
            return witness
        offset, position = row
        return replace(witness, offset=offset, position=position)

    return tuple(map(completed, witnesses))
