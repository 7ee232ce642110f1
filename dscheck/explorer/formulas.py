"""Formulas and expressions that the user types into the explorer, lowered in the context of the spec."""

from dataclasses import replace
from functools import lru_cache

from dscheck.base.diagnostics import SpecError, UserError
from dscheck.base.source import SourceFile
from dscheck.explorer.position import Position
from dscheck.language.analysis import read_spec
from dscheck.language.inputs import overrides_of
from dscheck.model_checking.explanations.descriptions import failure_text
from dscheck.model_checking.model.expressions import Apply
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of

FORMULA = "the_nearest_state"  # The name of the added property.


def with_formula(position: Position, formula: str) -> System:
    """Return the position's system with the formula added as the `reachable` property `FORMULA`.

    Raises:
        UserError: the formula is invalid, or needs something that the check's states do not track.
    """
    link = position.address
    system = _lowered(position.system.source, link.check, link.settings, formula, is_drift_free=link.is_drift_free)
    if system.variables != position.system.variables:
        raise UserError(
            "this check does not track what the formula needs", "add it to the spec as a `reachable` property"
        )
    return system


def values_along(position: Position, text: str) -> list[str]:
    """Evaluate an expression of any type in each state of the run, starting with the initial state.

    Where it has no value, for example because an index is out of range, the result gives the reason.

    Raises:
        UserError: the expression is invalid.
    """
    text = " ".join(text.split())
    # A property must be Boolean, so compare the expression with itself and take one side.
    system = with_formula(position, f"({text}) == ({text})")
    asked = next(prop for prop in system.properties if prop.name == FORMULA)
    if asked.declared is not None:
        raise UserError("a time has no single value in a state", "the steps show one possible value for each")
    comparison = asked.condition
    if not (isinstance(comparison, Apply) and comparison.operator == "=="):
        raise UserError("this is not a single expression", "check its parentheses")
    expression = comparison.arguments[0]
    layout = layout_of(system)
    values = []
    for state in position.run.states:
        try:
            value = evaluate(expression, scope_of(system, state, layout=layout))
            values.append(system.value_text(value, expression.domain))
        except StepFailed as error:
            values.append(f"undefined: {failure_text(error.failed)}")
    return values


@lru_cache(maxsize=32)
def _lowered(
    source: SourceFile, check: str, overrides: tuple[tuple[str, str], ...], formula: str, *, is_drift_free: bool
) -> System:
    """Lower the spec with the formula. All process sets become `ordered`, so that it can name any process."""
    text = source.text
    for info in reversed(list(read_spec(source).processes.values())):
        if info.declaration.size is not None and not info.ordered:
            at = text.index("]", info.declaration.size.span.end) + 1
            text = f"{text[:at]} ordered{text[at:]}"
    try:
        checked = read_spec(SourceFile(source.path, f"{text}\nreachable {FORMULA}: {formula}\n"))
        plan = plans_of(checked, overrides_of(dict(overrides)), check.__eq__, scenarios=True)[0]
        settings = (plan.without_drift() if is_drift_free else plan).configuration
        return lower(checked, settings if settings.only is None else replace(settings, only=settings.only | {FORMULA}))
    except SpecError as error:
        first = error.diagnostics[0]
        raise UserError(first.message, first.help or first.label) from None
