"""The typing rule for the order of lists, a derived form.

k < l       exists i in 0..len(l) - 1: i <= len(k) and k[..i] == l[..i] and (i == len(k) or k[i] < l[i])
"""

from functools import reduce

from dscheck.language import syntax
from dscheck.language.scopes import Context
from dscheck.language.typechecking.templates import Template
from dscheck.language.types import Type


def infer_list_order(ctx: Context, node: syntax.Comparison) -> Type:
    """The type of `a < b` for two lists. The first elements that differ decide, and a proper prefix is less."""
    form = Template(ctx, node)
    [sign] = node.operators
    left, right = form.let("left", node.operands[0]), form.let("right", node.operands[1])
    less, greater = (left, right) if sign[0] == "<" else (right, left)
    binder, index = form.each_position(greater)
    prefixes = [syntax.Slice(items(), None, index(), span=node.span) for items in (less, greater)]
    has_ended = form.compared(index(), "==", form.length(less))
    tests = (
        form.compared(index(), "<=", form.length(less)),
        form.compared(prefixes[0], "==", prefixes[1]),
        form.binary(has_ended, "or", form.compared(form.at(less, index()), "<", form.at(greater, index()))),
    )
    decides = reduce(lambda one, other: form.binary(one, "and", other), tests)
    result: syntax.Expression = syntax.Quantifier("exists", (binder,), decides, span=node.span)
    if sign.endswith("="):
        result = form.binary(form.compared(left(), "==", right()), "or", result)
    return form.infer(result)
