"""Inlines a function that has effects, since an expression can have none.

The statements of the function go before the statement that calls it, and its `return` assigns a local:

    def next_id():
        last += 1                       last += 1
        return last                     let result = last
    send Put(next_id()) to q            send Put(result) to q

The statements after an early `return` become an `else`, or are guarded by a Boolean local, as for `break`.
"""

from dataclasses import replace

from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.shorthands.environment import Environment
from dscheck.language.shorthands.new_locals import deferred_variable
from dscheck.language.syntax.traversal import children, substituted, walk


@record
class Inlined:
    """The statements of a function without its `return` statements, and the local that then holds its value."""

    parameters: tuple[syntax.Parameter, ...]
    statements: syntax.Block
    result: str

    def called(self, call: syntax.Call, into: list[syntax.Statement], environment: Environment) -> syntax.Name:
        """Append a copy of the statements with new names for all its locals, and return the value of the call."""
        declared = [parameter.name for parameter in self.parameters]
        for node in walk(self.statements):
            if isinstance(node, syntax.LocalValue | syntax.LocalVariable | syntax.Binder | syntax.Lambda):
                declared += (child for child in children(node) if isinstance(child, syntax.Identifier))
        names = dict.fromkeys(name.name for name in declared if name.name not in environment.taken)
        renamed = {name: environment.fresh_name(name) for name in names}
        declarations = set(map(id, declared))

        def convert(node: object) -> object | None:
            if isinstance(node, syntax.Name) or (isinstance(node, syntax.Identifier) and id(node) in declarations):
                return replace(node, name=renamed.get(node.name, node.name))
            return None

        for parameter, argument in zip(substituted(self.parameters, convert), call.arguments, strict=True):
            if parameter.type is None:
                into.append(syntax.PlainValue(parameter.name, argument, span=argument.span))
            else:
                into.append(syntax.LocalVariable(parameter.name, parameter.type, argument, True, span=argument.span))
        into += substituted(self.statements, convert)
        return syntax.Name(renamed[self.result], span=call.span)


def inlined(function: syntax.Function, statements: syntax.Block, environment: Environment) -> Inlined:
    """Remove `return` from the rewritten `statements` of a function, of which every path returns a value."""
    result = environment.fresh_name("result")
    *before, last = statements
    if isinstance(last, syntax.Return) and last.value is not None and not _returns(tuple(before)):
        value = syntax.PlainValue(syntax.Identifier(result, span=last.value.span), last.value, span=last.span)
        return Inlined(function.parameters, (*before, value), result)
    body = _Returns(result, environment.fresh_name("returned")).with_flag(statements, function.name)
    return Inlined(function.parameters, (deferred_variable(result, function.name), *body), result)


def without_returns_in_loops(body: syntax.Block, environment: Environment) -> syntax.Block:
    """Replace `return` by `break` and a Boolean local, in the body of a step or helper that returns from a loop."""
    returns = _returns(tuple(node for node in walk(body) if isinstance(node, syntax.For)))
    if not returns or any(node.value is not None for node in _returns(body)):
        return body
    rewriter = _Returns("", environment.fresh_name("returned"))
    return rewriter.with_flag(body, returns[0])


def _returns(code: object) -> list[syntax.Return]:
    return [node for node in walk(code) if isinstance(node, syntax.Return)]


class _Returns:
    """Replaces each `return` by assignments to the locals `result` and `flag`, unless their names are empty."""

    def __init__(self, result: str, flag: str) -> None:
        self._result = result
        self._flag = flag
        self._is_flag_tested = False

    def with_flag(self, body: syntax.Block, at: syntax.Node) -> syntax.Block:
        """Return the rewritten body, which declares the flag if it needs one."""
        statements = self.removed_from(body, in_loop=False)
        if not self._is_flag_tested:
            return _Returns(self._result, "").removed_from(body, in_loop=False)
        flag, false = syntax.Identifier(self._flag, span=at.span), syntax.Name("false", span=at.span)
        return (syntax.LocalVariable(flag, None, false, span=at.span), *statements)

    def removed_from(self, block: syntax.Block, *, in_loop: bool) -> syntax.Block:
        """Return the rewritten block. In a loop, `break` skips what follows a `return`."""
        position = next((at for at, node in enumerate(block) if _returns(node)), None)
        if position is None:
            return block
        before, node, rest = block[:position], block[position], block[position + 1 :]
        if isinstance(node, syntax.Return):
            return (*before, *self._assignments(node), *self._leave(node, in_loop=in_loop))
        exits = isinstance(node, syntax.If) and all(syntax.always_returns(body) for _, body in node.branches)
        if isinstance(node, syntax.If) and exits and node.otherwise is None and rest and not in_loop:
            node, rest = replace(node, otherwise=rest), ()
        is_loop = isinstance(node, syntax.For)
        first_return = _returns(node)[0]
        if isinstance(node, syntax.For) and node.joined:  # One `break` leaves all of `for a in S, b in T:`.
            return (replace(node, body=self.removed_from(node.body, in_loop=True)),)
        rewritten = syntax.with_blocks(node, lambda inner: self.removed_from(inner, in_loop=in_loop or is_loop))
        rest = self.removed_from(rest, in_loop=in_loop)
        if in_loop and is_loop:
            return (*before, rewritten, self._if_returned(first_return, self._leave(node, in_loop=True), None), *rest)
        if in_loop or not rest:
            return (*before, rewritten, *rest)
        return (*before, rewritten, self._if_returned(first_return, (syntax.Pass(span=first_return.span),), rest))

    def _assignments(self, node: syntax.Return) -> syntax.Block:
        span = node.span
        values = {self._result: node.value, self._flag: syntax.Name("true", span=span)}
        items = tuple(
            syntax.Assign(syntax.Name(name, span=span), "=", value, span=span)
            for name, value in values.items()
            if name and value is not None
        )
        return (syntax.Assignments(items, span=span) if items else syntax.Pass(span=span),)

    def _leave(self, node: syntax.Node, *, in_loop: bool) -> syntax.Block:
        return (syntax.Break(span=node.span),) if in_loop else ()  # type: ignore[return-value]  # `jumps` removes it.

    def _if_returned(self, at: syntax.Return, then: syntax.Block, otherwise: syntax.Block | None) -> syntax.If:
        self._is_flag_tested = True
        return syntax.If(((syntax.Name(self._flag, span=at.span), then),), otherwise, tests_flag=True, span=at.span)
