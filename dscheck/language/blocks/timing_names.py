"""The symbol table of a timing block."""

from collections.abc import Iterable, Mapping
from dataclasses import field
from fractions import Fraction
from typing import Literal

from dscheck.base.diagnostics import Label
from dscheck.base.record import mutable
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.blocks.exact_numbers import constants_of
from dscheck.language.findings import Findings
from dscheck.language.scopes import Context
from dscheck.language.types import Decimal, Enumeration, Int, Unknown

DeclarationKind = Literal["a param", "a clock", "an event", "a let", "a query", "a given"]
Kind = Literal["number", "truth", "unknown"]

DECLARATION_KINDS: Mapping[type, DeclarationKind] = {
    syntax.Param: "a param",
    syntax.PerfectClock: "a clock",
    syntax.DriftingClock: "a clock",
    syntax.At: "an event",
    syntax.Let: "a let",
    syntax.Query: "a query",
    syntax.Given: "a given",
}
"""What each line declares."""

REAL_TIME = "T"
RESERVED_NAMES = {
    REAL_TIME: "`T(e)` is the real time of the event e",
    "inf": "`inf` means that there is no bound",
    "abs": "`abs(x)` is the absolute value of x",
    "min": "`min(x, y)` is the smaller number",
    "max": "`max(x, y)` is the larger number",
    "true": "it is a Boolean literal",
    "false": "it is a Boolean literal",
}


@mutable
class Names:
    """The names of one block, updated as its lines are checked in order.

    Attributes:
        declared: The kind and location of the first declaration of each name.
        outside: Descriptions of protocol names that a timing block cannot use, such as process variables.
        constants: The types of the protocol's constants.
        ready: The params, lets and queries declared so far.
        kinds: The types of lets and queries.
        values: The values of constants, params, and lets that do not depend on events.
        event_dependent: The lets that depend on events.
        sets: The queries with `for`, whose result is a set of values.
        used: The names referenced so far.
    """

    findings: Findings
    declared: dict[str, tuple[DeclarationKind, Span]]
    outside: dict[str, str]
    constants: dict[str, Kind]
    values: dict[str, Fraction]
    ready: set[str] = field(default_factory=set)
    kinds: dict[str, Kind] = field(default_factory=dict)
    event_dependent: set[str] = field(default_factory=set)
    sets: set[str] = field(default_factory=set)
    used: set[str] = field(default_factory=set)

    def are(self, *kinds: DeclarationKind) -> list[str]:
        """Return the names declared as one of `kinds`."""
        return [name for name, (what, _) in self.declared.items() if what in kinds]

    def what(self, name: str) -> DeclarationKind | None:
        """Return the kind of declaration of `name`, or None if the block does not declare it."""
        return self.declared[name][0] if name in self.declared else None

    def declaration(self, name: str) -> tuple[Label, ...]:
        """A label at the place where the block declares `name`, if it does."""
        if name not in self.declared:
            return ()
        what, span = self.declared[name]
        return (Label(span, f"`{name}` is {what}"),)

    def unknown(self, name: str, span: Span, candidates: Iterable[str], wanted: str) -> None:
        """Report an unknown name. `wanted` is a phrase such as "no event"."""
        label = "not declared"
        if name in self.outside:
            candidates = ()
            label = f"this is {self.outside[name]}"
        message = f"this timing block has {wanted} `{name}`"
        advice = "a timing block can use its own names and the numeric constants of the protocol"
        self.findings.unknown("DS0730", message, name, span, candidates, label, advice=advice)

    def no_event(self, event: syntax.Name | syntax.Identifier, message: str, advice: str = "") -> None:
        """Report a name that is used as an event but is not one."""
        name = event.name
        related = self.declaration(event.name)
        events = self.are("an event")
        self.findings.unknown(
            "DS0733", message, name, event.span, events, "not an event", related=related, advice=advice
        )


def names_of(block: syntax.Timing, ctx: Context) -> Names:
    """Collect the declarations of `block`, and report duplicate, shadowing and reserved names."""
    constants = {
        name: constant
        for name, constant in ctx.declarations.constants.items()
        if not isinstance(ctx.types.constants.get(name), Enumeration)
    }
    kinds: dict[str, Kind] = {}
    for constant in constants:
        a_type = ctx.types.constants[constant]
        kinds[constant] = (
            "number" if isinstance(a_type, Int | Decimal) else "unknown" if isinstance(a_type, Unknown) else "truth"
        )
    values = constants_of(constants[name] for name in ctx.types.constants if name in constants)
    outside = {
        name: f"{what} of the protocol" for name, (what, _) in ctx.declarations.named.items() if name not in constants
    }
    for process in ctx.declarations.processes.values():
        outside.update((name, f"a variable of `{process.name}`") for name in process.variables)
    names = Names(ctx.findings, {}, outside, kinds, values)
    for line in block.lines:
        if not isinstance(line, syntax.Expect) and line.name is not None:
            _declare(names, ctx, line.name, DECLARATION_KINDS[type(line)])
    return names


def _declare(names: Names, ctx: Context, name: syntax.Identifier, what: DeclarationKind) -> None:
    word = name.name
    if word in RESERVED_NAMES:
        ctx.findings.error(
            "DS0732",
            f"`{word}` cannot be {what} of a timing block",
            name.span,
            "this is a reserved word",
            advice="choose another name",
            note=RESERVED_NAMES[word],
        )
    elif word in names.declared:
        ctx.findings.error(
            "DS0731",
            f"`{word}` is declared twice in this timing block",
            name.span,
            "choose another name here",
            related=names.declaration(word),
        )
        return
    elif word in ctx.declarations.constants:
        ctx.findings.error(
            "DS0731",
            f"`{word}` would shadow the constant of the same name",
            name.span,
            "choose another name here, or remove this line and use the constant",
            related=(Label(ctx.declarations.constants[word].name.span, f"`{word}` is a constant"),),
        )
    names.declared.setdefault(word, (what, name.span))
