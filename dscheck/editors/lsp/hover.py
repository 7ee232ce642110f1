"""Hover text for a name: its declaration, its type and the size of its domain."""

from collections.abc import Iterator

from dscheck.editors.lsp.document import ParsedDocument
from dscheck.editors.lsp.names import ResolvedName
from dscheck.language import syntax
from dscheck.language.builtins import BUILTINS, METHODS
from dscheck.language.syntax.traversal import walk
from dscheck.language.types import describe
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.intervals import domain_size

MAX_LINES = 12
MAX_DIGITS = 12


def hover_text(parsed: ParsedDocument, named: ResolvedName) -> str:
    """Return the Markdown hover text for a name resolved by `name_at`."""
    lines = [line for line in _describe(parsed, named) if line]
    declaration = _declaration(parsed, named)
    shown = f"```dsc\n{declaration}\n```" if declaration else ""
    return "\n\n".join([*([shown] if shown else []), *lines])


def _declaration(parsed: ParsedDocument, named: ResolvedName) -> str:
    if named.kind == "built-in":
        return BUILTINS[named.word].signature
    if named.kind == "method":
        return METHODS[named.word].signature
    if named.kind == "local" or named.whole is None:
        types = _types(parsed, named)
        return f"{named.word}: {' or '.join(types)}" if types else named.word
    source = parsed.source
    text = source.slice(named.whole)
    if named.kind == "process":  # its members are in the outline
        text = text.partition("\n")[0].partition("#")[0].rstrip()
    indent = source.position(named.whole.start)[1] - 1
    lines = [line[indent:] if line[:indent].isspace() else line for line in text.rstrip("\n").split("\n")]
    return "\n".join([*lines[:MAX_LINES], *(["…"] if len(lines) > MAX_LINES else [])])


def _types(parsed: ParsedDocument, named: ResolvedName) -> list[str]:
    """The types of a local name; a function may be called with several."""
    type_names: dict[str, None] = {}
    for node in walk(named.scope):
        if isinstance(node, syntax.Name) and node.name == named.word:
            for tables in parsed.tables:
                if id(node) in tables.type_of:
                    type_names[describe(tables.type_of[id(node)])] = None
    return list(type_names)


def _describe(parsed: ParsedDocument, named: ResolvedName) -> Iterator[str]:
    match named.kind:
        case "variable":
            owner = f"variable of `{named.process}`" if named.process else "shared variable"
            domain = parsed.domain(named.process, named.word)
            size = "" if domain is None else f", {size_as_text(domain_size(domain))}{_if_bounded(parsed, domain)}"
            yield f"{owner}{size}"
        case "constant":
            value = "" if parsed.system is None else parsed.system.settings.get(named.word, "")
            yield f"constant; {value}{_in_check(parsed)}" if value else "constant"
        case "process":
            count = None if parsed.system is None else parsed.system.processes.get(named.word)
            if count is not None:
                yield f"{count} process{'' if count == 1 else 'es'}{_in_check(parsed)}"
        case "message":
            yield from _describe_message(parsed, named.word)
        case "field":
            yield f"field of `{named.process}`"
        case "literal" | "event":
            yield "enum value" if named.kind == "literal" else "event label, for `->` and `||` in properties"
        case "timer" | "action" | "function":
            yield f"{named.kind} of `{named.process}`" if named.process else named.kind
        case "built-in":
            yield BUILTINS[named.word].description
        case "method":
            yield METHODS[named.word].description


def _describe_message(parsed: ParsedDocument, word: str) -> Iterator[str]:
    if parsed.checked is None:
        return
    pairs = sorted(parsed.checked.senders.get(word, ()))
    yield f"sent {', '.join(f'{sender} → {receiver}' for sender, receiver in pairs)}" if pairs else "never sent"
    for variable in () if parsed.system is None else parsed.system.variables:
        match variable.domain:
            case domains.List(domains.Message() as message, _) | domains.Bag(domains.Message() as message):
                kinds = [kind for kind in message.kinds if kind.name == word]
                if kinds and kinds[0].fields:
                    size = domain_size(kinds[0])
                    yield f"{size_as_text(size)}{_in_check(parsed) if size is not None else ''}"
                if kinds:
                    return


def _if_bounded(parsed: ParsedDocument, domain: domains.Domain) -> str:
    return _in_check(parsed) if domain_size(domain) is not None else ""


def _in_check(parsed: ParsedDocument) -> str:
    """Return a phrase that names the first check, whose constants determine the sizes shown."""
    checks = () if parsed.checked is None else parsed.checked.checks
    return f" in check `{checks[0].name.name}`" if checks else ""


def size_as_text(size: int | None) -> str:
    """Format a domain size as `1 value`, `12 values`, `about 10^15 values` or `unbounded`."""
    if size is None:
        return "unbounded"
    if size == 1:
        return "1 value"
    digits = len(str(size))
    return f"{size:,} values" if digits <= MAX_DIGITS else f"about 10^{digits - 1} values"
