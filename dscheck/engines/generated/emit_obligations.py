"""Python code generation for the fairness obligations of an edge. Each is a tuple of its number and its key values."""

from dscheck.engines.generated.emit_expressions import Expressions, States
from dscheck.engines.simplify import Known
from dscheck.model.expressions import Literal
from dscheck.model.system import Rule


class Obligations:
    """Emits the fairness obligations of one rule, as defined in `semantics.fairness`."""

    def __init__(self, expressions: Expressions, rule: Rule) -> None:
        self._numbers = {name: number for number, name in enumerate(expressions.names.system.obligations)}
        self._rule = rule
        self._expressions = expressions

    def text(self, known: Known) -> str:
        """Return source for the obligations of the edge with the parameter bindings in `known`."""
        always: list[str] = []
        sometimes: list[str] = []
        simplifier = self._expressions.simplifier
        for obligation, key, condition in simplifier.obligations(self._rule, known):
            parts = (self._expressions.text(simplifier.simplify(part, known), States()) for part in key)
            text = f"({', '.join([str(self._numbers[obligation]), *parts])},)"
            if isinstance(condition, Literal):
                always.append(text)
            else:
                sometimes.append(f"(({text},) if {self._expressions.text(condition, States())} else ())")
        first = f"({', '.join(always)},)" if always else "()"
        return " + ".join([first, *sometimes] if always or not sometimes else sometimes)
