"""The *frame* by which an `if` or a `for` in a function hands its effects to the statements after it.

An expression has one value and cannot jump, but a statement may assign several locals, or return. So its value is the
tuple `(has_returned, result, *locals)`, with the locals that it assigns anywhere:

    if a: return 7          (true, 7, n)
    elif b: n += 1          (false, none, n + 1)
    else: pass              (false, none, n)
"""

from collections.abc import Callable
from dataclasses import replace

from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.syntax.traversal import assigned_outside, walk
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.intervals import join
from dscheck.model_checking.model.expressions import Bound, Conditional, Expression, Let, Literal, fields_of, tuple_of
from dscheck.model_checking.model.lowering.context import FALSE, TRUE
from dscheck.model_checking.model.lowering.scope import LoweringScope, internal

NO_RESULT = Literal(None, domains.Optional(domains.Tuple(())))


@record
class FrameFields:
    """Expressions that read the fields of a frame."""

    has_returned: Expression
    result: Expression
    locals: tuple[Expression, ...]  # in the order of `Frame.local_names`

    @staticmethod
    def of(frame: Bound) -> FrameFields:
        """Return the fields of the frame that a name stands for."""
        has_returned, result, *local_values = fields_of(frame)
        return FrameFields(has_returned, result, tuple(local_values))


class Frame:
    """Builds and unpacks the frames of one statement.

    Attributes:
        scope: That before the statement.
        may_return: Whether the statement contains a `return`.
        local_names: The locals that it assigns, and that were declared before it.
    """

    def __init__(self, statement: syntax.If | syntax.For, scope: LoweringScope) -> None:
        self.scope = scope
        self.may_return = any(isinstance(node, syntax.Return) for node in walk(statement))
        self.local_names = sorted(assigned_outside(statement))
        self._offset = statement.span.start

    def new_name(self, stem: str, domain: domains.Domain) -> Bound:
        """Return a name that no other statement binds."""
        return internal(f"{stem} of {self._offset}", domain)

    def at_end(self, scope: LoweringScope) -> Expression:
        """Return the frame of a path that has not returned, with the locals of `scope`."""
        return tuple_of((FALSE, NO_RESULT, *self._locals_in(scope)))

    def at_return(self, result: Expression, scope: LoweringScope) -> Expression:
        """Return the frame of a path that returns. Its type also admits the frames of the other paths."""
        frame = tuple_of((TRUE, result, *self._locals_in(scope)))
        return replace(frame, domain=join(frame.domain, self.at_end(scope).domain))

    def with_locals_of(self, frame: Bound, lower_body: Callable[[LoweringScope], Expression]) -> Expression:
        """Return `let n = frame.n in body`, with a `let` for each local."""
        scope = self.scope
        bindings = []
        for name, value in zip(self.local_names, FrameFields.of(frame).locals, strict=True):
            scope, bound_name = scope.bind(name, value.domain)
            bindings.append((bound_name, value))
        result = lower_body(scope)
        for bound_name, value in reversed(bindings):
            result = let(bound_name, value, result)
        return result

    def _locals_in(self, scope: LoweringScope) -> list[Expression]:
        return [scope.local[name] for name in self.local_names]


def let(name: str, value: Expression, body: Expression) -> Let:
    """Return `let name = value in body`."""
    return Let(name, value, body, body.domain, body.span)


def if_else(test: Expression, then: Expression, otherwise: Expression) -> Conditional:
    """Return `then if test else otherwise`, with a type that covers both."""
    return Conditional(test, then, otherwise, join(then.domain, otherwise.domain))
