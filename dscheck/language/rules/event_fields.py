"""The `key=value` pairs after `as`, which say what the lines of a template mean.

This module knows their syntax. Which keys and values exist is up to the trace format: see
`verification/binding/declared/`.
"""

import re
from collections.abc import Mapping
from typing import TYPE_CHECKING

from dscheck.base.diagnostics import Diagnostic, SpecError
from dscheck.base.record import record
from dscheck.base.source import SourceFile, Span

if TYPE_CHECKING:
    from dscheck.language import syntax

INVALID_FIELD = "DS0795"
REST = "@rest"  # among the captures, the text after the template. It may belong to the `entry`.

_HOLE = re.compile(r"\{(?!_\})([A-Za-z_][\w.-]*)\}", re.ASCII)
_NOT_A_HOLE = re.compile(r"\{[\w.+*/%-]*\}")
_EXAMPLE = "write pairs such as `kind=send peer={to}`, with spaces only between them"


@record
class DeclaredField:
    """One pair, such as `msg=up-{node}-{m}`.

    Attributes:
        parts: its value as literal texts, with the name of a hole between each two.
        span: the whole pair in the rule file.
    """

    key: str
    parts: tuple[str, ...]
    span: Span

    @property
    def holes(self) -> tuple[str, ...]:
        """The names of its holes."""
        return self.parts[1::2]

    def filled(self, values: Mapping[str, str]) -> str:
        """Return the value for one line.

        Raises:
            KeyError: a hole has no value.
        """
        parts = list(self.parts)
        parts[1::2] = [values[hole] for hole in parts[1::2]]
        return "".join(parts)


def parse_fields(source: SourceFile, node: syntax.EventFields | None) -> tuple[DeclaredField, ...]:
    """Split the string after `as`, if there is one, into its pairs.

    Raises:
        SpecError: there is no pair, or one is malformed or repeated.
    """
    if node is None:
        return ()

    def error(message: str, span: Span, remedy: str) -> SpecError:
        return SpecError(source, (Diagnostic(INVALID_FIELD, message, span, help=remedy),))

    offset = node.span.end - len('"') - len(node.text)
    fields: dict[str, DeclaredField] = {}
    for pair in re.finditer(r"\S+", node.text):
        span = Span(offset + pair.start(), offset + pair.end())
        key, _, value = pair[0].partition("=")
        if not (key and value) or value.endswith((",", ";")):
            raise error(f"expected `key=value`, found `{pair[0]}`", span, _EXAMPLE)
        if key in fields:
            raise error(f"`{key}` is given twice", span, "for two events on one line, declare two names")
        if _NOT_A_HOLE.search(_HOLE.sub(" ", value)) or value.count("{") != value.count("}"):
            raise error(f"`{value}` has an invalid hole", span, "write the name of a capture in braces, as in `{id}`")
        fields[key] = DeclaredField(key, tuple(_HOLE.split(value)), span)
    if not fields:
        raise error("there is no field after `as`", node.span, _EXAMPLE)
    return tuple(fields.values())
