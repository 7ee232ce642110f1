"""Common subexpression elimination for function calls.

Functions are inlined, so a chain of functions that each call the next one twice would otherwise grow
exponentially.
"""

from collections import Counter
from collections.abc import Iterator

from dscheck.language import syntax
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.model.analysis.failures import can_fail
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.expressions import Expression

_BINDERS = (syntax.Binder, syntax.LocalValue, syntax.LocalVariable, syntax.Lambda)
_HOIST_THRESHOLD = 100  # In nodes. Copying a smaller expression is cheaper than naming it.


def repeated_calls(body: syntax.Expression) -> list[syntax.Call]:
    """Return the calls that occur more than once in a function body with the same meaning, innermost first."""
    calls = Counter(node for node in walk(body) if isinstance(node, syntax.Call))
    bound = {node.name.name for node in walk(body) if isinstance(node, _BINDERS)}
    return [
        call
        for call, times in reversed(calls.items())
        if times > 1 and not any(isinstance(node, syntax.Name) and node.name in bound for node in walk(call))
    ]


def should_hoist(call: syntax.Call, value: Expression, body: syntax.Expression) -> bool:
    """Return whether a call, lowered to `value`, should be evaluated once before the body.

    A call that can fail is hoisted only if the body evaluates it first anyway.
    """
    return len(parts_of(value)) > _HOIST_THRESHOLD and (call in _evaluated_first(body) or not can_fail(value))


def _evaluated_first(body: syntax.Expression) -> Iterator[syntax.Expression]:
    """Yield the subexpressions that are evaluated before anything else."""
    part: syntax.Expression | None = body
    while part is not None:
        yield part
        match part:
            case syntax.Binary(_, first) | syntax.Unary(_, first) | syntax.IfElse(_, first):
                part = first
            case syntax.Comparison((first, *_)) | syntax.LetBlock((syntax.LocalValue(_, first), *_)):
                part = first
            case _:
                part = None
