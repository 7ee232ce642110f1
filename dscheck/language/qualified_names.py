"""Rewrites code that is written inside a process, so that a property can evaluate it for any one of its members.

Given the owner `p`, the condition `n < len(others) and ready()` becomes `p.n < len(Node - {p}) and p.ready()`.
"""

from dataclasses import replace

from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.syntax.traversal import substituted


def qualified[Node](code: Node, process: syntax.Process, owner: str) -> Node:
    """Return a copy of `code` in which the name `owner` stands for `self`, and qualifies the process's members."""
    variables = {member.name.name for member in process.members if isinstance(member, syntax.Variable)}
    functions = {member.name.name for member in process.members if isinstance(member, syntax.Function)}
    if any(isinstance(member, syntax.Clock) and member.kind in ("physical", "monotonic") for member in process.members):
        variables.add("now")

    def implied_owner(node: syntax.Node) -> syntax.Name:
        # Its span is empty, since an explanation would otherwise quote the text of `node` as the name of a process.
        return syntax.Name(owner, span=Span(node.span.start, node.span.start))

    def member(name: str, node: syntax.Node) -> syntax.Attribute:
        return syntax.Attribute(implied_owner(node), syntax.Identifier(name, span=node.span), span=node.span)

    def convert(node: object) -> object | None:
        match node:
            case syntax.Name("self"):
                return replace(node, name=owner)
            case syntax.Name("others"):
                own = syntax.SetOf((implied_owner(node),), span=node.span)
                everyone: syntax.Expression = replace(node, name=process.name.name)
                if process.size is None:
                    everyone = replace(own, items=(implied_owner(node),))
                return syntax.Binary("-", everyone, own, span=node.span)
            case syntax.Name(name) if name in variables:
                return member(name, node)
            case syntax.BuiltinCall():
                pass
            case syntax.Call(syntax.Identifier("running"), (argument,)):
                timer, index = syntax.timer_and_index(argument)
                if isinstance(timer, syntax.Name):
                    named: syntax.Expression = member(timer.name, timer)
                    if index is not None:
                        named = syntax.Index(named, substituted(index, convert), span=argument.span)
                    return replace(node, arguments=(named,))
            case syntax.Call(name, arguments) if name.name in functions:
                return syntax.MemberCall(member(name.name, name), substituted(arguments, convert), span=node.span)
        return None

    return substituted(code, convert)
