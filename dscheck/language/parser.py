"""Parses a spec one declaration at a time, so that a single run reports every independent syntax error."""

import re
from collections.abc import Iterator
from dataclasses import replace

from dscheck.base.diagnostics import Diagnostic, SpecError
from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.base.source import SourceFile, Span
from dscheck.host.interpreter import gc_paused
from dscheck.language import syntax
from dscheck.language.grammar.indentation import MAX_BLOCKS, DedentError, DepthError, Indenter
from dscheck.language.grammar.layout import (
    RULE_DECLARATION,
    Chunk,
    chunks,
    find_mixed_indentation,
    is_rule_file,
    member_at,
    skip_blank,
    with_docstrings_as_comments,
)
from dscheck.language.grammar.shift_reduce import read
from dscheck.language.grammar.table_file import tables
from dscheck.language.grammar.tokens import ParseError
from dscheck.language.grammar.tree_to_syntax import declarations_of
from dscheck.language.grammar.trees import EMPTY, RejectedError, Tree
from dscheck.language.keywords import reserved_names
from dscheck.language.syntax_errors import text_errors

MAX_DIAGNOSTICS = 20
MAX_BRACKETS = 100
MAX_REPARSE_LENGTH = 20_000  # characters; a longer process reports only its first error, as reparsing is slow
MAX_LEVELS = 150
"""The maximum tree depth. Later stages recurse over the tree, and Python's default limit is 1,000 frames."""
_SPEC_START = lazy_pattern(r"protocol\b|(?:timing|schedules?)[ \t]+\w+[ \t]*:", re.ASCII)


@gc_paused()
def parse(source: SourceFile, *, expects_rules: bool = False) -> syntax.Spec:
    """Parse a whole file. `expects_rules` selects the advice for one that is neither a spec nor a rule file.

    Raises:
        SpecError: The file has syntax errors. Holds up to `MAX_DIAGNOSTICS` independent ones.
    """
    text = with_docstrings_as_comments(source.text if source.text.endswith("\n") else source.text + "\n")
    indent = find_mixed_indentation(text)
    if indent is not None:
        # The width of a tab is undefined, so the block structure would be a guess.
        raise SpecError(source, (text_errors.mixed_indentation(source.text, indent),))
    declarations: list[syntax.Declaration] = []
    problems: list[Diagnostic] = []
    words: list[tuple[str, int]] = []
    for chunk in chunks(text, MAX_BRACKETS):
        words.append((chunk.word, chunk.span.start))
        result = _parse_declaration(text, chunk)
        if isinstance(result, Diagnostic):
            problems.append(result)
            problems.extend(_further_problems(text, chunk, result))
        else:
            declarations.extend(result)
            problems.extend(text_errors.reserved(name, text) for node in result for name in reserved_names(node))
        if len(problems) >= MAX_DIAGNOSTICS:
            break
    if expects_rules and all(word != "protocol" for word, _ in words) and not RULE_DECLARATION.search(text):
        problems.append(text_errors.no_rules(source.text))
    elif not is_rule_file(text):
        problems.extend(text_errors.protocol_problems(source.text, words))
    if problems:
        problems.sort(key=lambda problem: problem.span or Span(0, 0))
        raise SpecError(source, tuple(problems[:MAX_DIAGNOSTICS]))
    return syntax.Spec(tuple(declarations), span=Span(0, len(source.text)))


def is_another_tools(head: str) -> bool:
    """Return whether a `*.dsc` file begins like a Debian source package or an EDK II platform description."""
    return head[skip_blank(head, 0) :].lower().startswith(("format:", "-----begin pgp signed message", "[defines]"))


def is_spec(head: str) -> bool:
    """Return whether the first word of `head` is `protocol`, or it begins with a schedule or a `timing` block."""
    head = with_docstrings_as_comments(head)
    return _SPEC_START.match(head, skip_blank(head, 0)) is not None


def _parse_declaration(text: str, chunk: Chunk) -> tuple[syntax.Declaration, ...] | Diagnostic:
    """Parse `chunk` and return what it declares, or its first error."""
    if chunk.bracket and chunk.bracket.kind == "deep":
        return text_errors.too_deep(
            Span(chunk.bracket.offset, chunk.bracket.offset + 1), MAX_BRACKETS, "brackets", chunk.word
        )
    error = text_errors.not_a_declaration(text, chunk)
    if error:
        return error
    try:
        tree = read(tables(), Indenter(), text, chunk.span.start, chunk.span.end)
        deep = _too_deep(tree)
        if deep is not None:
            return text_errors.too_deep(deep, MAX_LEVELS, "operators, brackets and blocks", chunk.word)
        return declarations_of(tree)
    except ParseError:
        from dscheck.language.syntax_errors.diagnosis import diagnose

        return diagnose(text, chunk)
    except DedentError as problem:
        return text_errors.inconsistent_dedent(text, problem)
    except DepthError as problem:
        return text_errors.too_deep(Span(problem.offset, problem.offset + 1), MAX_BLOCKS, "blocks", chunk.word)
    except RejectedError as rejected:
        return text_errors.rejected(text, rejected)


def _further_problems(text: str, chunk: Chunk, first: Diagnostic) -> Iterator[Diagnostic]:
    """Yield further errors in a process by blanking out each faulty member and parsing again."""
    result: Diagnostic | tuple[syntax.Declaration, ...] = first
    if chunk.word != "process" or chunk.span.end - chunk.span.start > MAX_REPARSE_LENGTH:
        return
    for _ in range(MAX_DIAGNOSTICS - 1):
        if not isinstance(result, Diagnostic) or result.span is None:
            return
        member = member_at(text, chunk, result.span.start)
        if member is None or not text[member.start : member.end].strip():
            return
        blank = "".join("\n" if character == "\n" else " " for character in text[member.start : member.end])
        text = text[: member.start] + blank + text[member.end :]
        chunk = replace(chunk, bracket=None)  # already reported with its member
        if skip_blank(text, text.find("\n", chunk.span.start)) >= chunk.span.end:
            return  # no member is left
        result = _parse_declaration(text, chunk)
        if isinstance(result, Diagnostic):
            yield result


def _too_deep(tree: Tree) -> Span | None:
    """Return a location where `tree` is deeper than `MAX_LEVELS`, if any, without using recursion."""
    level = [tree]
    for _ in range(MAX_LEVELS):
        level = [child for parent in level for child in parent.children if isinstance(child, Tree)]
        if not level:
            return None
    start = next((node.start_pos for node in level if node.start_pos != EMPTY), tree.start_pos)
    return Span(start, start + 1)
