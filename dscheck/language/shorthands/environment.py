"""What the rewrites of a body know about the spec around it."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import field

from dscheck.base.record import record
from dscheck.base.source import SourceFile, Span
from dscheck.language import syntax
from dscheck.language.findings import Findings
from dscheck.language.shorthands.changes import Changes


@record
class Environment:
    """The surroundings of the bodies of one process, or of one top-level function.

    Attributes:
        taken: The names that an assignment cannot declare: variables, constants, enum values and processes.
        function_declarations: All functions of the spec.
        receivers: By the location of a change such as `x.pop(0)`, the kind of collection that `x` turned out to be.
            The location of an argument is a key if it turned out to be optional.
        variables: The names of the variables of all processes.
    """

    source: SourceFile
    findings: Findings
    changes: Changes
    taken: set[str]
    function_declarations: list[syntax.Function]
    receivers: Mapping[Span, str]
    variables: set[str]
    _uses: Counter[str] = field(default_factory=Counter)

    @property
    def functions(self) -> set[str]:
        """The names of all functions of the spec."""
        return {function.name.name for function in self.function_declarations}

    def fresh_name(self, stem: str) -> str:
        """Return a name that occurs neither in the spec nor in an earlier rewrite."""
        name = self.source.unused_name(stem)
        while self._uses[name]:
            self._uses[stem] += 1
            name = self.source.unused_name(f"{stem}_{self._uses[stem]}")
        self._uses[name] += 1
        return name

    def saved(
        self,
        value: syntax.Expression,
        into: list[syntax.Statement],
        kind: type[syntax.LocalValue] = syntax.LocalValue,
        saved_for: str = "",
    ) -> syntax.Name:
        """Append a `let` for a value to the statements `into`, and return its name."""
        name = self.fresh_name(f"value_in_line_{self.source.line_of(value.span)}")
        into.append(kind(syntax.Identifier(name, span=value.span), value, saved_for, span=value.span))
        return syntax.Name(name, span=value.span)
