"""Overrides of the parameters of timing blocks: `--set rtt=30`, or `--set trip.rtt=30` for one block."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from fractions import Fraction

from dscheck.base.diagnostics import Diagnostic, SpecError, about_option
from dscheck.language import syntax
from dscheck.language.analysis import analyse
from dscheck.language.blocks.exact_numbers import exact_value
from dscheck.language.checked import CheckedSpec
from dscheck.language.formatting.expressions import format_expression
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.model.constants import Numbers
from dscheck.model_checking.model.overrides import Override, override_error
from dscheck.model_checking.model.units import as_declared


def declared_parameters(checked: CheckedSpec) -> Iterator[tuple[syntax.Timing, syntax.Param]]:
    """Yield each `param` of a spec with its block."""
    for block in checked.blocks.values():
        if isinstance(block, syntax.Timing):
            yield from ((block, line) for line in block.lines if isinstance(line, syntax.Param))


def parameters_set_by(checked: CheckedSpec, override: Override) -> tuple[list[str], list[Diagnostic]]:
    """Return the parameters that a command-line override names, each as `block.param`, and any errors."""
    keys: list[str] = []
    errors: list[Diagnostic] = []
    for block, param in declared_parameters(checked) if override.span is None else ():
        key = f"{block.name.name}.{param.name.name}"
        if override.name not in {key, param.name.name}:
            continue
        keys.append(key)
        if exact_value(override.value, {}) is None:
            message = f"`{override.name}` must be a number, such as 30, 0.5 or 1/3"
            errors.append(override_error("DS0502", message, override))
        elif checked.processes and (constant := _constant_behind(checked, block, param)):
            # The block would reason about one duration while the processes use another.
            message = f"`{override.name}` is defined by the constant `{constant}`, which would keep its value"
            advice = f"use `--set {constant}=…`, which changes both the protocol and the timing block"
            errors.append(about_option("--set", Diagnostic("DS0502", message, param.span, help=advice)))
    return keys, list(dict.fromkeys(errors))


def _constant_behind(checked: CheckedSpec, block: syntax.Timing, param: syntax.Param) -> str | None:
    """Return a constant of the spec on which the value of `param` depends, directly or through other lines."""
    unvisited = {line.name.name: line.value for line in block.lines if isinstance(line, syntax.Param | syntax.Let)}
    values = [param.value]
    for value in values:  # The list grows during iteration.
        for name in (node.name for node in walk(value) if isinstance(node, syntax.Name)):
            if name in checked.constants:
                return name
            if name in unvisited:
                values.append(unvisited.pop(name))
    return None


def with_parameters(
    checked: CheckedSpec, parameters: Mapping[str, syntax.Expression], constants: Numbers
) -> CheckedSpec:
    """Return the spec with new values in its `param` lines.

    Args:
        checked: The spec.
        parameters: The new values, by `block.param`.
        constants: The numeric and Boolean constants, on which the range of a parameter may depend.

    Raises:
        SpecError: A block would have been invalid if it had declared these values.
    """
    blocks = dict(checked.blocks)
    for block, param in declared_parameters(checked):
        name = block.name.name
        if (value := parameters.get(f"{name}.{param.name.name}")) is not None:
            new = replace(param, value=replace(value, span=param.value.span), replaced=param.replaced or param.value)
            current = blocks[name]
            assert isinstance(current, syntax.Timing)
            blocks[name] = replace(current, lines=tuple(new if line is param else line for line in current.lines))
    definitions = [
        syntax.Constant(checked.constants[name].name, _literal(checked, name, value), None)
        for name, value in constants.items()
    ]
    changed = [block for name, block in blocks.items() if block is not checked.blocks[name]]
    try:
        analyse(checked.source, syntax.Spec((*definitions, *changed)))
    except SpecError as error:
        given = ", ".join(f"{key} = {format_expression(value)}" for key, value in parameters.items())
        advice = "choose another value, or change the block"
        problems = (about_option(f"--set {given}", replace(one, help=advice)) for one in error.diagnostics)
        raise SpecError(checked.source, tuple(problems)) from None
    return replace(checked, blocks=blocks)


def _literal(checked: CheckedSpec, name: str, value: int | Fraction) -> syntax.Expression:
    if not isinstance(value, int):
        return syntax.Decimal(str(value))
    return syntax.Name(str(value).lower()) if isinstance(value, bool) else as_declared(checked, name, value)
