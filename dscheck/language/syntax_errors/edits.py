"""Constructs quick fixes, and validates them by applying each one and analysing the spec again."""

from collections import Counter
from collections.abc import Callable
from dataclasses import replace

from dscheck.base.diagnostics import Diagnostic, Fix, SpecError
from dscheck.base.source import SourceFile, Span

MAX_SOURCE_LENGTH = 50_000  # characters; reanalysing a longer spec for each error would be noticeably slow


def insertion(at: int, text: str) -> Fix:
    """Return a fix that inserts `text` at offset `at`."""
    return Fix(Span(at, at), text, f"insert `{text.strip()}`")


def replacement(text: str, span: Span, new: str) -> Fix:
    """Return a fix that replaces `span` of `text` with `new`."""
    title = f"write `{new.strip()}` instead of `{text[span.start : span.end]}`" if new.strip() else "type a space"
    return Fix(span, new, title)


def with_validated_fixes(error: SpecError, read: Callable[[SourceFile], object]) -> SpecError:
    """Return `error` without the fixes that leave their error in place or cause another on the edited lines.

    Args:
        error: The errors of a spec.
        read: Analyses a source file and raises SpecError if it is invalid.
    """
    if len(error.source.text) > MAX_SOURCE_LENGTH:
        return error
    validated = list(error.diagnostics)
    for number, diagnostic in enumerate(error.diagnostics):
        if diagnostic.fix is not None and not _helps(diagnostic.fix, diagnostic, error, read):
            validated[number] = replace(
                diagnostic, fix=None, label="" if diagnostic.label == diagnostic.fix.title else diagnostic.label
            )
    return SpecError(error.source, tuple(validated))


def _helps(fix: Fix, problem: Diagnostic, known: SpecError, read: Callable[[SourceFile], object]) -> bool:
    text = known.source.text
    edited = SourceFile(known.source.path, text[: fix.span.start] + fix.replacement + text[fix.span.end :])
    try:
        read(edited)
    except SpecError as error:
        first = edited.line_of(fix.span)
        lines = range(first, first + fix.replacement.count("\n") + 1)
        here = [
            diagnostic
            for diagnostic in error.diagnostics
            if diagnostic.span and edited.line_of(diagnostic.span) in lines
        ]
        left = Counter(map(_identity, known.diagnostics)) - Counter([_identity(problem)])
        return not Counter(map(_identity, here)) - left
    return True


def _identity(problem: Diagnostic) -> tuple[str, str]:
    return problem.code, problem.message
