"""Identification of the counterexample steps that are responsible for a violation.

The explanation of a violated property ends in variables and their values. The last step that wrote each such
variable is blamed, and for a collection also the step that wrote each of its entries. So is the final step, because the
property held before it. Lassos, deadlocks and missed deadlines are the exception: they fail because something does not
happen, so their final step is not special.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence

from dscheck.results.counterexample import Assignment, Branch, Cause, Change, Counterexample, Reason, Step

_OLD = "old "


def blamed_variables(counterexample: Counterexample) -> tuple[str, ...]:
    """Return the variables that the explanation of a violation names."""
    return tuple(dict.fromkeys(name.removeprefix(_OLD) for name in _variables(counterexample.why, "", counterexample)))


def blamed_writes(counterexample: Counterexample) -> Iterator[tuple[int, Change]]:
    """Yield the changes that gave the variables of the explanation their values, with their steps' 0-based indices."""
    steps = counterexample.steps
    clocks = {reading.variable for reading in counterexample.readings}  # No step is to blame for the passage of time.
    for name in dict.fromkeys(_variables(counterexample.why, "", counterexample)):
        if name not in clocks:
            yield from _writes(name.removeprefix(_OLD), steps[:-1] if name.startswith(_OLD) else steps)


def _writes(variable: str, steps: Sequence[Step]) -> Iterator[tuple[int, Change]]:
    """Yield the last change of a variable, then the earlier ones that added an entry which it still has."""
    changes = [(at, change) for at, step in enumerate(steps) for change in step.changes if change.variable == variable]
    remaining: list[object] = []
    for age, (at, change) in enumerate(reversed(changes)):
        if age == 0 and isinstance(change.after_json, list):
            remaining = change.after_json
        earlier = [entry for entry in remaining if isinstance(change.before_json, list) and entry in change.before_json]
        if age == 0 or earlier != remaining:
            yield at, change
        remaining = earlier


def blamed_steps(counterexample: Counterexample) -> Mapping[int, tuple[str, ...]]:
    """Map the 0-based index of each blamed step to its annotations, such as `("inside = true",)`."""
    annotations: dict[int, list[str]] = {}
    for number, change in blamed_writes(counterexample):
        process = counterexample.steps[number].process
        name = change.variable.removeprefix(f"{process}.").removeprefix(f"{process} ")
        annotations.setdefault(number, []).append(f"{name} = {change.after}")
    blame_last_step = (
        counterexample.loop_from is None
        and counterexample.property != "deadlock"
        and not (counterexample.shows or counterexample.end_time)
    )
    if counterexample.steps and blame_last_step:
        annotations.setdefault(len(counterexample.steps) - 1, [])
    return {number: tuple(dict.fromkeys(texts)) for number, texts in sorted(annotations.items())}


def _variables(reasons: Iterable[Reason], within: str, run: Counterexample) -> Iterator[str]:
    """Yield the variables in an explanation, with the prefix `old` where the value before the last step matters."""
    for reason in reasons:
        names = [reason.text, *reason.variables]
        if not (reason.because or reason.variables) and reason.text.isidentifier():
            # A saved report may lack `variables`. Then `p = A, B` below `count(p in Node if p.inside)` names two.
            attributes = re.findall(rf"\b{reason.text}\.(\w+)", within)
            names += [f"{process}.{attribute}" for attribute in attributes for process in reason.value.split(", ")]
        yield from (name for name in names if name.removeprefix(_OLD) in run.initial)
        yield from _variables(reason.because, reason.text, run)


def cause_reasons(run: Counterexample) -> Iterator[Reason]:
    """Quote the header of each action or handler that led to the values, with its conditions and assignments."""
    for assignment in run.initial_assignments:
        yield Reason(f":{assignment.line} {assignment.text} (on start)", "")
    causes = run.causes
    if not causes and not run.shows and run.loop_from is None:  # Reports of older versions have no causes.
        causes = tuple(Cause(number + 1) for number in blamed_steps(run))
    by_header: dict[str, list[Cause]] = {}
    for cause in causes:
        step = run.steps[cause.step - 1]
        if step.head:
            by_header.setdefault(f":{step.line} {step.head}", []).append(cause)
    for header, same in by_header.items():
        is_direct = any(not cause.effect for cause in same)
        effects = "" if is_direct else ", ".join(dict.fromkeys(cause.effect for cause in same))
        branches = tuple(Reason(text, "") for text in _statement_texts(same))
        steps = _steps_text([cause.step for cause in same])
        yield Reason(f"{header} ({steps}{effects and f': {effects}'})", "", branches)


def _statement_texts(causes: Sequence[Cause]) -> Iterator[str]:
    """Describe each assignment once, and each outcome of a condition with the values of its last occurrence."""
    latest: dict[tuple[int, str, bool], tuple[int, Branch]] = {}
    for cause in causes:
        for branch in cause.branches:
            key = branch.line, branch.condition, branch.taken
            if branch.skipped or key not in latest or not latest[key][1].skipped:
                latest[key] = cause.step, branch
    assigned: dict[Assignment, list[int]] = {}
    for cause in causes:
        for assignment in cause.assignments:
            assigned.setdefault(assignment, []).append(cause.step)
    statements = [([number], branch.line, branch.statement) for number, branch in latest.values()]
    statements += [(numbers, assignment.line, assignment.text) for assignment, numbers in assigned.items()]
    for numbers, line, text in sorted(statements, key=lambda entry: (entry[0][-1], entry[1])):
        when = f"in {_steps_text(numbers)}, " if len(numbers) < len(causes) else ""
        yield f":{line} {when}{text}"


def _steps_text(numbers: Sequence[int]) -> str:
    return f"{'step' if len(numbers) == 1 else 'steps'} {', '.join(map(str, numbers))}"
