"""Withholds a fix that would change the meaning of a line that is valid Python.

A repair is a guess at what its author meant. If Python can read the line, it may have been copied from a program, and
an edit that compiles could remove the very bug that the spec should find.
"""

import ast
import re
import warnings
from dataclasses import replace

from dscheck.base.diagnostics import Diagnostic

_BEFORE_CONDITION = re.compile(
    r"[ \t]+(?:require +|[\w ]*\b(?:action|on)\b.*?\bwhen +)|[ \t]*(?:invariant|step|reachable|final)\b[^:]*: *"
)
_BEFORE_STATEMENT = re.compile(r"[ \t]+(?:el(?=if\b)|(?:let|var) +)?")


def keeping_python(diagnostic: Diagnostic, text: str) -> Diagnostic:
    """Return a syntax error in `text` without its fix, if Python reads the line differently after that fix."""
    fix = diagnostic.fix
    if fix is None:
        return diagnostic
    start = text.rfind("\n", 0, fix.span.start) + 1
    end = text.find("\n", fix.span.end)
    before = _as_python(text[start:end])
    if before is None or before == _as_python(
        text[start : fix.span.start] + fix.replacement + text[fix.span.end : end]
    ):
        return diagnostic
    label = "" if diagnostic.label == fix.title else diagnostic.label
    return replace(diagnostic, fix=None, label=label)


def _as_python(line: str) -> str | None:
    """Return a dump of Python's syntax tree for the code in a line, or None if that is not Python."""
    condition = _BEFORE_CONDITION.match(line)
    prefix = condition or _BEFORE_STATEMENT.match(line)
    if prefix is None:
        return None
    code = line[prefix.end() :].partition("#")[0].rstrip()
    for completed in (code.removesuffix(":"), f"{code} pass"):
        try:
            with warnings.catch_warnings(action="ignore"):
                tree = ast.parse(completed, mode="eval" if condition else "exec")
        except SyntaxError, ValueError, RecursionError, MemoryError:
            continue
        return ast.dump(tree)
    return None
