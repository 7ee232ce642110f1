"""Lists the durations, decimal products and quotients that were rounded, since a verdict can depend on that."""

from collections.abc import Iterator
from contextlib import suppress

from dscheck.base.time_units import time_text
from dscheck.language import syntax
from dscheck.language.checked import Expansion, Tables, walk_with_callees
from dscheck.language.decimals import is_true_division, names_in
from dscheck.language.formatting.expressions import format_expression
from dscheck.language.syntax.traversal import children, walk
from dscheck.language.types import Difference, Time
from dscheck.model_checking.model.constants import DecimalValue, NotConstantError, evaluate_constant, evaluate_exact
from dscheck.model_checking.model.lowering.context import Lowering


def rounding_assumptions(lowering: Lowering) -> list[str]:
    """Return a sentence for each rounded value that a check uses."""
    sentences = _rounded_durations_and_products(lowering)
    checked = lowering.checked
    if "/" not in checked.source.text or not any(is_true_division(node, checked.source) for node in walk(checked.spec)):
        return sentences
    from dscheck.model_checking.model.lowering.values.rounded_quotients import rounded_quotients, rounding_sentence

    configuration = lowering.configuration
    definitions = configuration.durations.definitions.items()
    used = (
        *(value for name, value in definitions if not isinstance(configuration.constants[name], DecimalValue)),
        *(process.declaration for process in checked.processes.values()),
        *checked.shared.values(),
        *lowering.selected_properties.values(),
        *configuration.formulas,
        checked.final,
    )
    for quotient in rounded_quotients(lowering, used):
        if not any(text.startswith(f"`{format_expression(quotient)}`") for text in sentences):
            sentences.append(rounding_sentence(lowering, quotient))
    return list(dict.fromkeys(sentences))


def _rounded_durations_and_products(lowering: Lowering) -> list[str]:
    checked = lowering.checked
    configuration = lowering.configuration
    durations = configuration.durations
    drifts = (value for key, value in durations.written.items() if key[:2] == ("clock", "drift"))
    sentences = [sentence for drift in drifts for sentence in _rounded_constants(lowering, drift)]
    if not durations.unit:
        sentences += _rounded_in(lowering, tuple(_durations_by_position(lowering)), in_duration=True)
    if not durations.unit and not any(isinstance(node, syntax.Scaled) for node in walk(checked.spec)):
        return list(dict.fromkeys(sentences))
    constants = configuration.constants
    used = (
        *(value for name, value in durations.definitions.items() if not isinstance(constants[name], DecimalValue)),
        *(value for key, value in durations.written.items() if key[:2] != ("clock", "drift")),
        *(one for one in checked.spec.declarations if isinstance(one, syntax.Process | syntax.Function)),
        *checked.shared.values(),
        *lowering.selected_properties.values(),
        *configuration.formulas,
        checked.final,
    )
    return list(dict.fromkeys((*sentences, *_rounded_in(lowering, used))))


def _durations_by_position(lowering: Lowering) -> Iterator[object]:
    """Yield the durations of a spec without units: declared ones, those of `start`, and the operands of times."""
    written = lowering.configuration.durations.written
    yield from (value for key, value in written.items() if key[:2] != ("clock", "drift"))
    checked = lowering.checked
    for root in (*(one.declaration for one in checked.processes.values()), *lowering.selected_properties.values()):
        for node, tables in walk_with_callees(root, checked.tables):
            match node:
                case syntax.StartTimer():
                    yield from _with_callees(node.duration, tables)
                case syntax.Binary() | syntax.Comparison():
                    if any(isinstance(tables.type_of.get(id(part)), Time | Difference) for part in children(node)):
                        yield from _with_callees(node, tables)


def _with_callees(duration: object, tables: Tables) -> Iterator[object]:
    """Yield a duration, and the bodies of the functions and compound constants that it uses."""
    yield duration
    for node, inner in walk_with_callees(duration, tables):
        if isinstance(callee := inner.call.get(id(node)), Expansion):
            yield callee.declaration.body


def _rounded_constants(lowering: Lowering, factor: syntax.Expression) -> Iterator[str]:
    """Describe what is rounded in the constants that a drift or a factor names."""
    definitions = lowering.configuration.durations.definitions
    for name in sorted(names_in(factor) & definitions.keys()):
        if isinstance(lowering.configuration.constants[name], DecimalValue):
            yield from _rounded_constants(lowering, definitions[name])
        else:
            yield from _rounded_in(lowering, definitions[name], in_duration=True)


def _rounded_in(lowering: Lowering, node: object, *, in_duration: bool = False) -> Iterator[str]:
    """Describe what is rounded. A plain quotient counts only inside a duration, as in `PERCENT / 100 * TTL`."""
    constants = lowering.configuration.constants
    parts = list(children(node))
    with suppress(NotConstantError):
        match node:
            case syntax.Timer() | syntax.Clock():  # A setting may have replaced the declared duration.
                parts = []
            case syntax.Progress(within=within):
                parts = [part for part in parts if part is not within]
            case syntax.IfElse(then, condition, otherwise):
                parts = [condition, then if evaluate_constant(condition, constants) else otherwise]
            case syntax.Scaled(operand, factor):
                parts = [operand]
                yield from _rounded_constants(lowering, factor)
                if evaluate_constant(operand, constants) * evaluate_exact(factor, constants) % 1:
                    yield _sentence(lowering, node)
                in_duration = in_duration or bool(_unit_of(lowering, node))
            case syntax.Name() if in_duration:
                yield from _rounded_constants(lowering, node)
            case syntax.Binary("*" | "/", left, right):
                first = evaluate_constant(left, constants)
                second = evaluate_constant(right, constants)
                has_remainder = is_true_division(node, lowering.checked.source) and second != 0 and first % second != 0
                in_duration = in_duration or bool(_unit_of(lowering, node))
                if has_remainder and in_duration:
                    yield _sentence(lowering, node)
    for part in parts:
        yield from _rounded_in(lowering, part, in_duration=in_duration)


def _unit_of(lowering: Lowering, node: syntax.Expression) -> str:
    """Return the unit in which a constant expression is counted, or an empty string for a plain number."""
    from dscheck.language.dimensions import DURATION, Dimensions

    durations = lowering.configuration.durations
    return durations.unit if Dimensions(lowering.checked, durations.definitions).of_setting(node) == DURATION else ""


def _sentence(lowering: Lowering, node: syntax.Expression) -> str:
    value = time_text(lowering.constant(node), _unit_of(lowering, node))
    return f"`{format_expression(node)}` is rounded down to {value}"
