"""Settings from a check or from `--set`, and the values of the constants under them."""

from collections.abc import Iterable, Mapping
from typing import Any, cast

from dscheck.base.diagnostics import Diagnostic, about_option
from dscheck.base.record import record
from dscheck.base.source import Span
from dscheck.base.time_units import time_text
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.language.syntax.traversal import walk
from dscheck.language.types import Bool, Decimal, Enumeration
from dscheck.model_checking.model.constants import (
    Constant,
    DecimalValue,
    EnumValue,
    NotConstantError,
    evaluate_constant,
    evaluate_enum,
    evaluate_exact,
)


@record
class Override:
    """A `key = value` setting that overrides a declaration. The span is None if it comes from the command line."""

    key: tuple[str, ...]
    value: syntax.Expression
    span: Span | None

    @property
    def name(self) -> str:
        """The key as written."""
        return ".".join(self.key)


def command_line_overrides(settings: Mapping[str, syntax.Expression]) -> tuple[Override, ...]:
    """Convert command-line settings to overrides."""
    return tuple(Override(tuple(key.split(".")), value, None) for key, value in settings.items())


def override_error(
    code: str, message: str, override: Override | None, span: Span | None = None, *, help_text: str = ""
) -> Diagnostic:
    """Create a diagnostic for an override, or for the declaration at `span` if there is no override."""
    place = override.span if override else span
    error = Diagnostic(code, message, place, help=help_text)
    return about_option("--set", error) if override and override.span is None else error


def constants_under(
    checked: CheckedSpec, overrides: Iterable[Override]
) -> tuple[dict[str, Constant], list[Diagnostic]]:
    """Return the value of every constant under the overrides, and any errors.

    An override may refer to any constant, regardless of declaration order.
    """
    resolver = _ConstantResolver(checked, {override.name: override for override in overrides})
    for name in checked.constants:
        resolver.settle(name)
    return {name: resolver.values[name] for name in checked.constants}, resolver.errors


class _ConstantResolver:
    """Evaluates constants in dependency order."""

    def __init__(self, checked: CheckedSpec, given: Mapping[str, Override]) -> None:
        self.checked = checked
        self.given = given
        self.values: dict[str, Constant] = {}
        self.errors: list[Diagnostic] = []
        self.started: set[str] = set()

    def settle(self, name: str) -> None:
        """Evaluate one constant. If that fails, record an error and use 0."""
        if name in self.values:
            return
        self.started.add(name)
        declaration = self.checked.constants[name]
        override = self.given.get(name)
        expression = override.value if override else declaration.value
        declared_type = self.checked.constant_types[name]
        value = 0
        try:
            if isinstance(declared_type, Enumeration):
                self.values[name] = self._enum_value(name, expression, declared_type.literals)
                return
            if declared_type == Decimal():
                self._settle_dependencies(expression)
                self.values[name] = DecimalValue(evaluate_exact(expression, self.values))
                return
            value = self._value(expression) if override else self._declared_value(name)
            boolean = declared_type == Bool()
            if isinstance(value, bool) != boolean:
                self.errors.append(
                    override_error(
                        "DS0502", f"`{name}` must be {'true or false' if boolean else 'an integer'}", override
                    )
                )
            elif declaration.range is not None:
                low, high = self._value(declaration.range.low), self._value(declaration.range.high)
                if not low <= value <= high:
                    unit = self.checked.time_unit if isinstance(expression, syntax.Duration) else ""
                    bounds = f"{time_text(low, unit)}..{time_text(high, unit)}"
                    message = f"{name} = {time_text(value, unit)} is outside its range {bounds}"
                    self.errors.append(override_error("DS0503", message, override, declaration.span))
        except NotConstantError as error:
            message = f"the value of `{name}` cannot be computed: {error}"
            self.errors.append(override_error("DS0502", message, override, error.span))
        self.values[name] = value

    def _enum_value(self, name: str, expression: syntax.Expression, members: tuple[str, ...]) -> EnumValue:
        self._settle_dependencies(expression)
        is_computed = name not in self.given and not isinstance(expression, syntax.Name)
        value = self._computed(name) if is_computed else evaluate_enum(expression, self.values, members)
        if value is None or value not in members:
            message = f"`{name}` must be one of {', '.join(f'`{member}`' for member in members)}"
            self.errors.append(override_error("DS0502", message, self.given.get(name), expression.span))
            value = members[0]
        return EnumValue(value, members)

    def _declared_value(self, name: str) -> int:
        try:
            return self._value(self.checked.constants[name].value)
        except NotConstantError:
            return cast("int", self._computed(name))

    def _computed(self, name: str) -> Any:
        """Evaluate a declaration that may use collections, process sets or functions."""
        from dscheck.model_checking.model.computed_constants import computed_value

        value = self.checked.constants[name].value
        for used in self.checked.constant_uses.get(name, ()):
            self._settle_dependencies(syntax.Name(used, span=value.span))
        return computed_value(self.checked, value, self.values)

    def _value(self, expression: syntax.Expression) -> int:
        self._settle_dependencies(expression)
        return evaluate_constant(expression, self.values)

    def _settle_dependencies(self, expression: syntax.Expression) -> None:
        for node in walk(expression):
            if isinstance(node, syntax.Name) and node.name in self.checked.constants:
                if node.name in self.started and node.name not in self.values:
                    raise NotConstantError(f"`{node.name}` depends on itself", node.span)
                self.settle(node.name)
