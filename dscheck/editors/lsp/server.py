"""The language server that `dscheck lsp` runs on standard input and output.

Provides diagnostics, hover, completion, definitions, references, rename, outline, formatting and quick fixes.
Requires the extra `dscheck[lsp]`.
"""

import asyncio
import re
from io import StringIO

from lsprotocol import types
from pygls.exceptions import JsonRpcException
from pygls.lsp.server import LanguageServer
from pygls.workspace import PositionCodec, TextDocument

from dscheck.base.diagnostics import Diagnostic, SpecError, UserError
from dscheck.base.source import SourceFile, Span
from dscheck.editors.lsp.conversions import flattened, offset_of, range_of, to_lsp_diagnostic, to_lsp_symbols
from dscheck.editors.lsp.document import Document, ParsedDocument, analyse_document
from dscheck.editors.lsp.hover import hover_text
from dscheck.editors.lsp.names import ResolvedName, name_at
from dscheck.editors.lsp.references import completions, references, rename_spans
from dscheck.language.formatting.formatter import format_spec
from dscheck.language.parser import is_another_tools
from dscheck.version import version

_TYPING_PAUSE = 0.15  # Seconds without a further edit, after which a document is analysed.


class _SpecTextDocument(TextDocument):
    """A document in which only LF, CRLF and CR end a line, as LSP specifies.

    pygls also splits at form feeds and Unicode separators, and would then apply edits to the wrong line.
    """

    @property
    def lines(self) -> list[str]:
        return StringIO(self.source, newline="").readlines()


class SpecServer(LanguageServer):
    """A language server that caches the analysis of each open document."""

    def __init__(self) -> None:
        super().__init__("dscheck", version())
        self.documents: dict[str, Document] = {}

    def codec(self, uri: str) -> PositionCodec:
        """Return the converter for the client's position encoding."""
        return self.workspace.get_text_document(uri).position_codec

    def line_ending(self, uri: str) -> str:
        """Return the first line ending of a document. The analysis has only LF, but an edit must keep the user's."""
        first = re.search(r"\r\n?|\n", self.workspace.get_text_document(uri).source)
        return first[0] if first else "\n"

    def accepts_nested_symbols(self) -> bool:
        """Return whether the client has declared `hierarchicalDocumentSymbolSupport`."""
        documents = self.client_capabilities.text_document
        symbols = documents.document_symbol if documents else None
        return bool(symbols and symbols.hierarchical_document_symbol_support)

    def read(self, uri: str) -> Document:
        """Return the analysis of a document, updating it if the text has changed."""
        text = self.workspace.get_text_document(uri).source
        source = SourceFile.of_bytes(uri, text.encode("utf-8", "replace"))
        known = self.documents.get(uri)
        if known is None or known.source.text != source.text:
            known = Document(source) if is_another_tools(source.text) else analyse_document(source, known)
            self.documents[uri] = known
        return known

    def named(self, uri: str, position: types.Position) -> tuple[Document, ParsedDocument, ResolvedName] | None:
        """Resolve the name at `position`, using the most recent version that parsed."""
        document = self.read(uri)
        offset = document.to_parsed(offset_of(document.source, position, self.codec(uri)))
        if document.parsed is None or offset is None:
            return None
        named = name_at(document.parsed, offset)
        return None if named is None else (document, document.parsed, named)

    def publish(self, uri: str) -> None:
        """Send a document's diagnostics to the client."""
        document = self.read(uri)
        codec = self.codec(uri)
        problems = [to_lsp_diagnostic(document.source, diagnostic, uri, codec) for diagnostic in document.problems]
        self.text_document_publish_diagnostics(types.PublishDiagnosticsParams(uri, problems))


def make_server() -> SpecServer:
    """Create a server with all features registered."""
    server = SpecServer()

    @server.feature(types.TEXT_DOCUMENT_DID_OPEN)
    def opened(params: types.DidOpenTextDocumentParams) -> None:
        # pygls has no option for the class of the documents that it creates.
        server.workspace.get_text_document(params.text_document.uri).__class__ = _SpecTextDocument
        server.publish(params.text_document.uri)

    @server.feature(types.TEXT_DOCUMENT_DID_CHANGE)
    async def changed(params: types.DidChangeTextDocumentParams) -> None:
        # An analysis may take seconds, so one for each key press would fall ever further behind.
        uri = params.text_document.uri
        await asyncio.sleep(_TYPING_PAUSE)
        if uri in server.documents and server.workspace.get_text_document(uri).version == params.text_document.version:
            server.publish(uri)

    @server.feature(types.TEXT_DOCUMENT_DID_CLOSE)
    def closed(params: types.DidCloseTextDocumentParams) -> None:
        uri = params.text_document.uri
        server.documents.pop(uri, None)
        server.text_document_publish_diagnostics(types.PublishDiagnosticsParams(uri, []))

    @server.feature(types.TEXT_DOCUMENT_HOVER)
    def hover(params: types.HoverParams) -> types.Hover | None:
        uri = params.text_document.uri
        lookup = server.named(uri, params.position)
        if lookup is None:
            return None
        document, parsed, named = lookup
        span = document.to_current(named.span)
        content = types.MarkupContent(types.MarkupKind.Markdown, hover_text(parsed, named))
        return types.Hover(content, None if span is None else range_of(document.source, span, server.codec(uri)))

    @server.feature(types.TEXT_DOCUMENT_DEFINITION)
    def definition(params: types.DefinitionParams) -> types.Location | None:
        uri = params.text_document.uri
        lookup = server.named(uri, params.position)
        if lookup is None or lookup[2].declared is None:
            return None
        document = lookup[0]
        span = lookup[0].to_current(lookup[2].declared)
        return None if span is None else types.Location(uri, range_of(document.source, span, server.codec(uri)))

    @server.feature(types.TEXT_DOCUMENT_REFERENCES)
    def uses(params: types.ReferenceParams) -> list[types.Location]:
        uri = params.text_document.uri
        lookup = server.named(uri, params.position)
        if lookup is None:
            return []
        document, parsed, named = lookup
        wanted = (
            span for span in references(parsed, named) if params.context.include_declaration or span != named.declared
        )
        spans = (span for span in map(document.to_current, wanted) if span is not None)
        return [types.Location(uri, range_of(document.source, span, server.codec(uri))) for span in spans]

    @server.feature(types.TEXT_DOCUMENT_RENAME)
    def rename(params: types.RenameParams) -> types.WorkspaceEdit | None:
        uri = params.text_document.uri
        lookup = server.named(uri, params.position)
        if lookup is None:
            return None
        try:
            occurrences = rename_spans(lookup[0], lookup[2], params.new_name)
        except UserError as error:
            raise JsonRpcException(str(error), types.LSPErrorCodes.RequestFailed) from None
        edits = [
            types.TextEdit(range_of(lookup[0].source, span, server.codec(uri)), params.new_name) for span in occurrences
        ]
        return types.WorkspaceEdit(changes={uri: edits})

    @server.feature(types.TEXT_DOCUMENT_COMPLETION, types.CompletionOptions(trigger_characters=["."]))
    def complete(params: types.CompletionParams) -> list[types.CompletionItem]:
        uri = params.text_document.uri
        document = server.read(uri)
        words = completions(document, offset_of(document.source, params.position, server.codec(uri)))
        return [types.CompletionItem(word, detail=what) for word, what in words.items()]

    @server.feature(types.TEXT_DOCUMENT_DOCUMENT_SYMBOL)
    def outline(params: types.DocumentSymbolParams) -> list[types.DocumentSymbol] | list[types.SymbolInformation]:
        uri = params.text_document.uri
        parsed = server.read(uri).parsed
        if parsed is None:
            return []
        symbols = to_lsp_symbols(parsed.source, parsed.outline, server.codec(uri))
        return symbols if server.accepts_nested_symbols() else list(flattened(symbols, uri))

    @server.feature(types.TEXT_DOCUMENT_FORMATTING)
    def formatted(params: types.DocumentFormattingParams) -> list[types.TextEdit]:
        uri = params.text_document.uri
        source = server.read(uri).source
        try:
            text = format_spec(source)
        except SpecError:  # the errors have already been published
            return []
        whole = range_of(source, Span(0, len(source.text)), server.codec(uri))
        return [types.TextEdit(whole, text.replace("\n", server.line_ending(uri)))] if text != source.text else []

    @server.feature(
        types.TEXT_DOCUMENT_CODE_ACTION, types.CodeActionOptions(code_action_kinds=[types.CodeActionKind.QuickFix])
    )
    def fixes(params: types.CodeActionParams) -> list[types.CodeAction]:
        uri = params.text_document.uri
        document = server.read(uri)
        codec = server.codec(uri)
        start = offset_of(document.source, params.range.start, codec)
        end = offset_of(document.source, params.range.end, codec)
        return [
            _fix(document.source, diagnostic, uri, codec, server.line_ending(uri))
            for diagnostic in document.problems
            if diagnostic.fix is not None
            and diagnostic.span is not None
            and diagnostic.span.start <= end
            and start <= diagnostic.span.end
        ]

    return server


def _fix(source: SourceFile, problem: Diagnostic, uri: str, codec: PositionCodec, line_ending: str) -> types.CodeAction:
    assert problem.fix is not None
    edit = types.TextEdit(range_of(source, problem.fix.span, codec), problem.fix.replacement.replace("\n", line_ending))
    return types.CodeAction(
        title=problem.fix.title,
        kind=types.CodeActionKind.QuickFix,
        diagnostics=[to_lsp_diagnostic(source, problem, uri, codec)],
        is_preferred=True,
        edit=types.WorkspaceEdit(changes={uri: [edit]}),
    )


def serve() -> bool:
    """Serve a client on standard input and output. Return False if it sent `exit` without `shutdown` first."""
    server = make_server()
    received: set[str] = set()
    # pygls swallows its own exit code.
    server.feature(types.SHUTDOWN)(lambda _: received.add(types.SHUTDOWN))
    server.feature(types.EXIT)(lambda _: received.add(types.EXIT))
    server.start_io()
    return received != {types.EXIT}
