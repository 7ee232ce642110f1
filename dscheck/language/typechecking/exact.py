"""Type-checks the exact arithmetic of drifts, decimal constants and decimal factors."""

from dscheck.language import syntax
from dscheck.language.checked import ConstantMeaning
from dscheck.language.scopes import CONSTANT, Context
from dscheck.language.syntax.traversal import walk
from dscheck.language.typechecking.expectations import check
from dscheck.language.types import Bool, Decimal, Int, Type, Unknown


def check_exact(ctx: Context, node: syntax.Expression) -> Type:
    """Check a constant expression in which decimals are allowed and division is exact."""
    match node:
        case syntax.Decimal():
            pass
        case syntax.Name(name) if ctx.types.constants.get(name) == Decimal():
            ctx.tables.name[id(node)] = ConstantMeaning(name)
            ctx.usage.read.add(("", name))
        case syntax.Binary("+" | "-" | "*" | "/", left, right):
            check_exact(ctx, left)
            check_exact(ctx, right)
        case syntax.Unary("-", operand):
            check_exact(ctx, operand)
        case syntax.Call(syntax.Identifier("min" | "max"), arguments) if len(arguments) > 1:
            for argument in arguments:
                check_exact(ctx, argument)
        case syntax.IfElse(then, condition, otherwise):
            check(ctx, condition, Bool())
            check_exact(ctx, then)
            check_exact(ctx, otherwise)
        case _:
            check(ctx, node, Int())
    ctx.tables.type_of.setdefault(id(node), Decimal())
    return Decimal()


def infer_scaled(ctx: Context, node: syntax.Scaled) -> Type:
    """The type of a product with a decimal factor."""
    check(ctx, node.operand, Int())
    known = {*ctx.declarations.constants, *ctx.declarations.literals, "true", "false"}.difference(ctx.locals)
    for part in walk(node.factor):
        if isinstance(part, syntax.Name) and part.name not in known:
            message = "the divisors and decimal factors of this product must be constant"
            advice = "name the decimal product first, as in `let share = 0.9 * ttl`, and compute with that integer"
            ctx.findings.error("DS0783", message, part.span, "not a constant", advice=advice)
            return Unknown()
    check_exact(ctx.at(CONSTANT), node.factor)
    return Int()


def refuse_decimal(ctx: Context, node: syntax.Decimal | syntax.Name) -> Type:
    """Report a decimal, or a constant that holds one, in a place for an integer."""
    text = ctx.text(node)
    message = f"the decimal `{text}` is allowed only in a factor, a drift or a `timing` block"
    advice = f"multiply by it, as in `{text} * TTL`; a constant takes decimals if it is declared with one, such as 0.0"
    if _is_in_weights(ctx, node):
        advice = "use integer weights: `{lost: 1, delivered: 3}` gives the probabilities 1/4 and 3/4"
    ctx.findings.error("DS0783", message, node.span, "an integer is needed here", advice=advice)
    return Unknown()


def _is_in_weights(ctx: Context, node: syntax.Expression) -> bool:
    """Return whether `node` is part of the set of a `choose … by chance`."""
    processes = tuple(process.declaration for process in ctx.declarations.processes.values())
    draws = (part for part in walk(processes) if isinstance(part, syntax.Choose) and part.by_chance)
    return any(part is node for draw in draws for part in walk(draw.binder))
