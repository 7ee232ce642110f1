"""Tests whether the answers of a timing block depend on a constant that is rounded down.

A block reads such a constant as the protocol does, or as `N / 2` is usually meant. That is a guess at what the user
wants, so the block is solved again with the exact values.
"""

from collections.abc import Callable, Container
from dataclasses import replace

from dscheck.base.options import setting_text
from dscheck.base.time_units import time_text
from dscheck.language.checked import CheckedSpec
from dscheck.language.dimensions import DURATION, Dimensions
from dscheck.model_checking.model.constants import Numbers
from dscheck.model_checking.timing.rounding_remedies import lines_instead
from dscheck.results.spec_doubts import SpecDoubt
from dscheck.results.verdict import BlockResult, ClaimResult, doubt


def with_rounding_doubt(
    result: BlockResult,
    checked: CheckedSpec,
    solve: Callable[[Numbers], BlockResult],
    read: Container[str],
    constants: Numbers,
    all_unrounded: Numbers,
) -> BlockResult:
    """Add a doubt unless the unrounded constants give the same answers.

    Args:
        result: That of the block under `constants`.
        checked: The spec.
        solve: Returns the result of the block under any constants.
        read: The constants that the block names.
        constants: The values of all constants.
        all_unrounded: The exact value of each of them that is rounded.
    """
    unrounded = {name: value for name, value in all_unrounded.items() if name in read}
    if not unrounded:
        return result
    answers = {(claim.line, claim.outcome, claim.value) for claim in result.claims}
    exact = solve({**constants, **unrounded})
    changed = [claim for claim in exact.claims if (claim.line, claim.outcome, claim.value) not in answers]
    if not changed:
        return result
    values = [
        f"{name} is {_value_text(checked, name, constants)} instead of {_value_text(checked, name, unrounded)}"
        for name in unrounded
    ]
    text = f"after rounding down, {' and '.join(values)}; without rounding, {_answer_text(changed[0])}"
    remedies = [line for name in unrounded for line in lines_instead(checked, name, constants, all_unrounded)]
    line = checked.source.line_of(checked.constants[next(iter(unrounded))].span)
    concerns = (claim.text for claim in changed if claim.kind != "given")  # Without a schedule, no claim stands.
    found = doubt(SpecDoubt.ROUNDED_CONSTANT, text, line, "\n".join(dict.fromkeys(remedies)), concerns)
    return replace(result, warnings=(*result.warnings, found))


def _value_text(checked: CheckedSpec, name: str, values: Numbers) -> str:
    value = values[name]
    if isinstance(value, bool):
        return setting_text(value)
    return time_text(value, checked.time_unit if Dimensions(checked).of_constant(name) == DURATION else "")


def _answer_text(claim: ClaimResult) -> str:
    if claim.kind == "given":
        return claim.note
    if claim.value:
        return f"the answer to `{claim.name}` is `{claim.value}`"
    return f"`{claim.text}` is {'unknown' if claim.met is None else 'met' if claim.met else 'not met'}"
