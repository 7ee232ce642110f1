"""Converts spans, diagnostics and symbols to Language Server Protocol types.

Each function takes a `codec`, which converts columns to and from the client's position encoding (usually UTF-16).
"""

from collections.abc import Iterator, Sequence

from lsprotocol import types
from pygls.workspace import PositionCodec

from dscheck.base.diagnostics import Diagnostic, Severity
from dscheck.base.source import SourceFile, Span
from dscheck.editors.lsp.symbols import Symbol, SymbolKind

KINDS: dict[SymbolKind, types.SymbolKind] = {
    "protocol": types.SymbolKind.Module,
    "constant": types.SymbolKind.Constant,
    "enumeration": types.SymbolKind.Enum,
    "literal": types.SymbolKind.EnumMember,
    "record": types.SymbolKind.Struct,
    "type": types.SymbolKind.TypeParameter,
    "field": types.SymbolKind.Field,
    "message": types.SymbolKind.Struct,
    "function": types.SymbolKind.Function,
    "process": types.SymbolKind.Class,
    "variable": types.SymbolKind.Variable,
    "timer": types.SymbolKind.Event,
    "action": types.SymbolKind.Method,
    "handler": types.SymbolKind.Event,
    "property": types.SymbolKind.Property,
    "check": types.SymbolKind.Function,
    "block": types.SymbolKind.Namespace,
}
_FILE_START = Span(0, 0)


def range_of(source: SourceFile, span: Span, codec: PositionCodec) -> types.Range:
    """Convert a span to an LSP range."""
    start, end = (source.position(min(offset, len(source.text))) for offset in (span.start, span.end))
    place = types.Range(types.Position(start[0] - 1, start[1] - 1), types.Position(end[0] - 1, end[1] - 1))
    return codec.range_to_client_units(source.text.split("\n"), place)


def offset_of(source: SourceFile, position: types.Position, codec: PositionCodec) -> int:
    """Convert an LSP position to an offset, clamped to the end of its line or of the text."""
    lines = source.text.split("\n")
    if position.line >= len(lines):
        return len(source.text)
    character = min(position.character, codec.client_num_units(lines[position.line]))
    place = codec.position_from_client_units(lines, types.Position(position.line, character))
    return source.line_starts[place.line] + min(place.character, len(lines[place.line]))


def to_lsp_diagnostic(source: SourceFile, problem: Diagnostic, uri: str, codec: PositionCodec) -> types.Diagnostic:
    """Convert a diagnostic in the document `uri`, including its related locations."""
    parts = [f"{problem.message}: {problem.label}" if problem.label else problem.message]
    parts += [f"help: {problem.help}"] if problem.help else []
    parts += [f"note: {problem.note}"] if problem.note else []
    severe = problem.severity is Severity.ERROR
    return types.Diagnostic(
        range=range_of(source, problem.span or _FILE_START, codec),
        message="\n".join(parts),
        severity=types.DiagnosticSeverity.Error if severe else types.DiagnosticSeverity.Warning,
        code=problem.code or None,
        source="dscheck",
        related_information=[
            types.DiagnosticRelatedInformation(
                types.Location(uri, range_of(source, label.span, codec)), label.text or "see here"
            )
            for label in problem.related
        ],
    )


def to_lsp_symbols(source: SourceFile, symbols: Sequence[Symbol], codec: PositionCodec) -> list[types.DocumentSymbol]:
    """Convert an outline to nested LSP document symbols."""
    return [
        types.DocumentSymbol(
            name=symbol.name,
            kind=KINDS[symbol.kind],
            detail=symbol.detail,
            range=range_of(source, symbol.span, codec),
            selection_range=range_of(source, symbol.named, codec),
            children=to_lsp_symbols(source, symbol.inner, codec),
        )
        for symbol in symbols
    ]


def flattened(
    symbols: Sequence[types.DocumentSymbol], uri: str, container: str | None = None
) -> Iterator[types.SymbolInformation]:
    """Convert nested symbols to the flat form, which a client gets unless it has declared support for nesting."""
    for symbol in symbols:
        location = types.Location(uri, symbol.range)
        yield types.SymbolInformation(location=location, name=symbol.name, kind=symbol.kind, container_name=container)
        yield from flattened(symbol.children or (), uri, symbol.name)
