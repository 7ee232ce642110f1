"""Collects diagnostics, removes duplicates and follow-on errors, and suggests spellings."""

import builtins
from bisect import bisect_left, insort
from collections.abc import Iterable
from dataclasses import replace
from functools import partialmethod

from dscheck.base.diagnostics import Diagnostic, Fix, Label, Severity
from dscheck.base.source import Span
from dscheck.base.wording import closest, listed

_NEGATIONS = ("un", "in", "dis", "non", "non_", "not", "not_", "no_")
_SIMILAR = 0.75  # The share of their letters that two spellings of a name have in common.
MAX_ERRORS = 20
MAX_RELATED_LOCATIONS = 3

UNKNOWN_NAMES = frozenset(
    {"DS0201", "DS0204", "DS0205", "DS0206", "DS0207", "DS0208", "DS0211", "DS0212", "DS0216", "DS0730"}
)
"""Codes for undeclared names. All uses of the same undeclared name are merged into one error."""


class Findings:
    """The diagnostics of one analysis.

    A function body is checked once per combination of argument types, so diagnostics are deduplicated by code and
    location. Subexpressions are checked first, so an error that encloses an earlier one is a follow-on error and
    is dropped.
    """

    def __init__(self) -> None:
        self._found: dict[tuple[str, Span | None], Diagnostic] = {}
        self._errors: list[Span] = []

    def add(self, diagnostic: Diagnostic) -> None:
        """Keep `diagnostic`, unless it was reported already, or follows from an error within its span."""
        key = (diagnostic.code, diagnostic.span)
        if key in self._found:
            return
        if diagnostic.severity is Severity.ERROR and diagnostic.span is not None:
            if self._error_within(diagnostic.span):
                return
            insort(self._errors, diagnostic.span)
        self._found[key] = diagnostic

    def _error_within(self, span: Span) -> bool:
        position = bisect_left(self._errors, Span(span.start, span.start))
        while position < len(self._errors) and self._errors[position].start < span.end:
            if self._errors[position].end <= span.end:
                return True
            position += 1
        return False

    def error(
        self,
        code: str,
        message: str,
        span: Span,
        label: str = "",
        *,
        related: tuple[Label, ...] = (),
        advice: str = "",
        note: str = "",
        fix: Fix | None = None,
        severity: Severity = Severity.ERROR,
    ) -> None:
        """Report an error; the parameters are those of `Diagnostic`."""
        self.add(Diagnostic(code, message, span, label, related, advice, note, fix, severity))

    def unknown(
        self,
        code: str,
        message: str,
        word: str,
        span: Span,
        known: Iterable[str],
        label: str = "not declared",
        *,
        related: tuple[Label, ...] = (),
        advice: str = "",
    ) -> None:
        """Report an unknown name. Suggest a similar name from `known`, or else use `label` and `advice`."""
        suggestion, fix = did_you_mean(word, span, known)
        self.error(code, message, span, suggestion or label, related=related, advice="" if fix else advice, fix=fix)

    warning = partialmethod(error, severity=Severity.WARNING)
    """Report a warning."""

    def errors(self) -> tuple[Diagnostic, ...]:
        """The first errors in source order."""
        return _merge_unknown_names(self._of(Severity.ERROR))[:MAX_ERRORS]

    def warnings(self) -> tuple[Diagnostic, ...]:
        """All warnings in source order."""
        return self._of(Severity.WARNING)

    def _of(self, severity: Severity) -> tuple[Diagnostic, ...]:
        chosen = [diagnostic for diagnostic in self._found.values() if diagnostic.severity == severity]
        return tuple(sorted(chosen, key=lambda diagnostic: (diagnostic.span or Span(0, 0), diagnostic.code)))


def _merge_unknown_names(errors: tuple[Diagnostic, ...]) -> tuple[Diagnostic, ...]:
    """Merge errors about the same unknown name into one that lists the further locations."""
    kept: dict[tuple[str, str, Span | None], Diagnostic] = {}
    for error in errors:
        place = None if error.code in UNKNOWN_NAMES else error.span
        key = (error.code, error.message, place)
        first = kept.setdefault(key, error)
        again = [label for label in first.related if label.text == "and here"]
        if first is not error and error.span is not None and len(again) < MAX_RELATED_LOCATIONS:
            kept[key] = replace(first, related=(*first.related, Label(error.span, "and here")))
    return tuple(kept.values())


def nearest(name: str, candidates: Iterable[str]) -> str | None:
    """Return the candidate of which `name` is most likely a misspelling, or None."""
    names = sorted(set(candidates))
    for candidate in names:
        if candidate.lower() == name.lower():
            return candidate
    return closest(name, [candidate for candidate in names if _may_mean(name.lower(), candidate.lower())]) or None


def _may_mean(word: str, candidate: str) -> bool:
    """Return whether a word can be a slip for another. Common letters are not enough: `paused` is not `crashed`."""
    group, dot, _ = word.partition(".")
    if dot and candidate.startswith(group + dot):
        return _may_mean(word.removeprefix(group + dot), candidate.removeprefix(group + dot))
    for one, other in ((word, candidate), (candidate, word)):
        if any(one == prefix + other for prefix in _NEGATIONS) or one.replace("min", "max") == other:
            return False
    is_part = word in candidate or candidate in word
    differs_once = len(word) == len(candidate) and sum(map(str.__ne__, word, candidate)) == 1
    return is_part or differs_once or sorted(word) == sorted(candidate) or bool(closest(word, [candidate], _SIMILAR))


def did_you_mean(name: str, span: Span, candidates: Iterable[str]) -> tuple[str, Fix | None]:
    """Return a label and a quick fix for a misspelt name, or `("", None)` if no candidate is similar."""
    candidate = nearest(name, candidates)
    if candidate is None:
        return "", None
    is_python = hasattr(builtins, name)  # Then it is no slip, and another name would compute something else.
    return f"did you mean `{candidate}`?", None if is_python else Fix(span, candidate, f"write `{candidate}`")


def quoted_names(words: Iterable[str], limit: int = 20) -> str:
    """List names in backquotes, ending in "and N more" if there are more than `limit`."""
    return listed((f"`{word}`" for word in words), limit)
