"""Builds the document outline from the declarations of a spec."""

from collections.abc import Iterator
from typing import Literal

from dscheck.base.record import record
from dscheck.base.source import SourceFile, Span
from dscheck.language import syntax

SymbolKind = Literal[
    "protocol", "constant", "enumeration", "literal", "record", "field", "message", "function", "process", "variable",
    "timer", "action", "handler", "property", "check", "block", "type",
]  # fmt: skip


@record
class Symbol:
    """An entry in the outline.

    Attributes:
        name: The display name, such as `on Request`.
        detail: Short text shown beside the name, such as a type.
        span: The entire declaration.
        named: The name within the declaration.
        inner: Nested declarations.
    """

    name: str
    kind: SymbolKind
    detail: str
    span: Span
    named: Span
    inner: tuple[Symbol, ...] = ()


def symbols_of(spec: syntax.Spec, source: SourceFile) -> tuple[Symbol, ...]:
    """Return the outline of `spec` in source order."""
    return tuple(symbol for declaration in spec.declarations for symbol in _symbols(declaration, source))


def _symbols(declaration: syntax.Declaration, source: SourceFile) -> Iterator[Symbol]:
    span = declaration.span
    match declaration:
        case syntax.Protocol(name, title):
            yield _symbol(name, "protocol", title or "", span)
        case syntax.Constant(name, value) | syntax.CompoundConstant(name, _, value):
            yield _symbol(name, "constant", f"= {source.words(value.span)}", span)
        case syntax.EventTemplate(name, text):
            yield _symbol(name, "message", text or "", span)
        case syntax.Rule(name):
            yield _symbol(name, "property", "rule", span)
        case syntax.EnumType(name, literals):
            inner = tuple(_symbol(literal, "literal", "", literal.span) for literal in literals)
            yield _symbol(name, "enumeration", "", span, inner)
        case syntax.TypeAlias(name, aliased):
            yield _symbol(name, "type", f"= {source.words(aliased.span)}", span)
        case syntax.RecordType(name, fields):
            yield _symbol(name, "record", "", span, _fields(fields, source))
        case syntax.Messages(items):
            for item in items:
                yield _symbol(item.name, "message", "", item.span, _fields(item.fields, source))
        case syntax.Function(name):
            yield _symbol(name, "function", "", span)
        case syntax.Process(name, size, _, members):
            inner = tuple(symbol for member in members for symbol in _member(member, source))
            detail = "" if size is None else f"[{source.words(size.span)}]"
            yield _symbol(name, "process", detail, span, inner)
        case syntax.SharedVariable(variable):
            yield _symbol(variable.name, "variable", source.words(variable.type.span), span)
        case _ if isinstance(declaration, syntax.Property):
            yield _symbol(declaration.name, "property", syntax.kind_of(declaration), span)
        case syntax.PropertySet(name):
            yield _symbol(name, "property", "properties", span)
        case syntax.Scenario(name):
            yield _symbol(name, "check", "scenario", span)
        case syntax.Check(name):
            yield _symbol(name, "check", source.words(span).partition(" expect ")[2], span)
        case syntax.Schedule(name) | syntax.Schedules(name) | syntax.Timing(name):
            yield _symbol(name, "block", source.slice(span).split(maxsplit=1)[0], span)
        case syntax.Network() | syntax.Faults() | syntax.Tight() | syntax.Final() | syntax.Assume():
            return


def _member(member: syntax.Member | syntax.Variants, source: SourceFile) -> Iterator[Symbol]:
    span = member.span
    match member:
        case syntax.Variants(branches, otherwise):
            for block in (*(block for _, block in branches), otherwise or ()):
                yield from (symbol for inner in block for symbol in _member(inner, source))
        case syntax.Timer(name):
            yield _symbol(name, "timer", "", span)
        case syntax.Variable(kind, name, a_type):
            yield _symbol(name, "variable", f"{kind} {source.words(a_type.span)}".strip(), span)
        case syntax.Action(fairness, name):
            yield _symbol(name, "action", fairness, span)
        case syntax.Helper(name) | syntax.Function(name):
            yield _symbol(name, "function", "", span)
        case syntax.Handler():
            yield Symbol(f"on {member.message.name}", "handler", member.fairness, span, member.message.span)
        case syntax.Timeout(timer):
            yield Symbol(f"on timeout {timer.name}", "handler", "", span, timer.span)
        case syntax.Hook(event):
            yield Symbol(f"on {event}", "handler", "", span, Span(span.start, span.start + len("on")))
        case syntax.Clock():
            return


def _symbol(
    name: syntax.Identifier, kind: SymbolKind, detail: str, span: Span, inner: tuple[Symbol, ...] = ()
) -> Symbol:
    return Symbol(name.name, kind, detail, span.to(name.span), name.span, inner)


def _fields(fields: tuple[syntax.Parameter, ...], source: SourceFile) -> tuple[Symbol, ...]:
    return tuple(
        _symbol(field.name, "field", "" if field.type is None else source.words(field.type.span), field.span)
        for field in fields
    )
