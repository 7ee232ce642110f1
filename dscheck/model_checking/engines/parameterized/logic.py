"""Constructors of SMT-LIB terms and commands, as strings, with constant folding."""

import re
from collections.abc import Iterable, Iterator, Mapping

from dscheck.base.record import record
from dscheck.base.source import Span

BOOL = "Bool"
INT = "Int"
STAMP = "|the stamps|"
COUNT = "count"  # a binder that z3 lacks; `cardinalities` replaces it
HEAVY = ":weight 1"  # marks a quantifier whose instantiation creates new process terms; `solver` sets the actual weight
TOKEN = re.compile(r"[()]|\|[^|]*\||[^\s()]+")
Tree = str | tuple["Tree", ...]


class Untranslatable(Exception):
    """A part of the spec is outside the fragment that proofs support. The message gives the remedy."""

    def __init__(self, span: Span | None, advice: str) -> None:
        super().__init__(advice)
        self.span = span


@record
class Term:
    """A Boolean, integer, timestamp or process. Enum values are numbered, and a singleton process is the integer 0."""

    text: str
    sort: str


@record
class Definition:
    """A defined function (`define-fun`)."""

    result: Term
    parameters: tuple[Term, ...]
    body: str


@record
class Choice:
    """An uninterpreted function that models a nondeterministic choice.

    The other fields only guide random simulation, which picks a value that satisfies `hint` when substituted for
    `name`. It picks among the first `numbers` integers, or among the values of the sort if `numbers` is 0.
    """

    result: Term
    parameters: tuple[Term, ...]
    name: Term
    hint: str
    numbers: int = 0


Line = Definition | Choice | str  # a string is an asserted formula


def as_text(line: Line) -> str:
    """Return the SMT-LIB command for a line."""
    match line:
        case Definition(result, parameters, body):
            return call("define-fun", result.text, binders(parameters), result.sort, body)
        case Choice(result, parameters):
            return call(
                "declare-fun", result.text, f"({' '.join(parameter.sort for parameter in parameters)})", result.sort
            )
    return call("assert", line)


def call(function: str, *arguments: str) -> str:
    """Apply a function, which may already be partially applied."""
    opened = function[:-1] if function[0] == "(" else f"({function}"
    return f"{opened} {' '.join(arguments)})" if arguments else function


def applied(function: str, arguments: Iterable[Term]) -> str:
    """Apply a function to terms."""
    return call(function, *(argument.text for argument in arguments))


def _joined(sign: str, neutral: str, parts: Iterable[str]) -> str:
    left = [part for part in dict.fromkeys(parts) if part != neutral]
    if not_(neutral) in left:
        return not_(neutral)
    return call(sign, *left) if len(left) > 1 else left[0] if left else neutral


def and_(*parts: str) -> str:
    """Return the conjunction of formulas."""
    return _joined("and", "true", parts)


def or_(*parts: str) -> str:
    """Return the disjunction of formulas."""
    return _joined("or", "false", parts)


def not_(part: str) -> str:
    """Return the negation of a formula."""
    return {"true": "false", "false": "true"}.get(part) or call("not", part)


def equals(one: str, other: str) -> str:
    """Return the equation of two terms."""
    if one == other or (one + other).isdecimal():
        return str(one == other).lower()
    return {"true": one, "false": not_(one)}.get(other) or call("=", one, other)


def ite(test: str, then: str, otherwise: str) -> str:
    """Return a conditional term."""
    return {"true": then, "false": otherwise}.get("true" if then == otherwise else test) or call(
        "ite", test, then, otherwise
    )


def less(one: Term, other: Term) -> str:
    """Return `one < other` in the order of their sort."""
    return call("<" if one.sort == INT else f"|less {one.sort[1:]}", one.text, other.text)


def number(value: int) -> Term:
    """Return an integer or Boolean literal."""
    if isinstance(value, bool):
        return Term(str(value).lower(), BOOL)
    return Term(str(value) if value >= 0 else f"(- {-value})", INT)


def binders(names: Iterable[Term]) -> str:
    """Format a list of sorted variables, such as `((p Node) (q Node))`."""
    return f"({' '.join(call(name.text, name.sort) for name in names)})"


def exists(names: Iterable[Term], body: str, *, heavy: bool = False) -> str:
    """Quantify existentially. Constant bodies are folded, which is valid because no sort is empty."""
    bound = binders(names)
    return (
        body
        if bound == "()" or body in {"true", "false"}
        else call("exists", bound, call("!", body, HEAVY) if heavy else body)
    )


def forall(names: Iterable[Term], body: str, *, heavy: bool = False) -> str:
    """Quantify universally."""
    return not_(exists(names, not_(body), heavy=heavy))


def count(name: Term, body: str) -> str:
    """Return the number of values of a variable that satisfy a formula."""
    return call(COUNT, binders([name]), body)


def for_a_quorum(quorum: Term, who: Term, body: str) -> str:
    """State that all members of some quorum satisfy `body`. The `named` predicate only triggers instantiation in z3."""
    inside = or_(not_(call(f"|in {quorum.sort[1:]}", who.text, quorum.text)), body)
    return exists([quorum], and_(call(f"|named {quorum.sort[1:]}", quorum.text), forall([who], inside)), heavy=True)


def substituted(text: str, replacements: Mapping[str, str]) -> str:
    """Replace names in a term."""
    return TOKEN.sub(lambda token: replacements.get(token[0], token[0]), text)


def parsed(text: str) -> list[Tree]:
    """Parse a sequence of terms or commands."""
    opened: list[list[Tree]] = [[]]
    for word in TOKEN.findall(text):
        if word == "(":
            opened.append([])
        else:
            finished = tuple(opened.pop()) if word == ")" else word
            opened[-1].append(finished)
    return opened[0]


def unparsed(tree: Tree) -> str:
    """Return the text of a parsed term."""
    return tree if isinstance(tree, str) else f"({' '.join(map(unparsed, tree))})"


def leaves(tree: Tree) -> Iterator[str]:
    """Yield the names and literals of a parsed term from left to right."""
    if isinstance(tree, str):
        yield tree
    else:
        for part in tree:
            yield from leaves(part)


def infix(term: str) -> str:
    """Format an integer term over the open constants as it would be written in a spec."""

    def written(tree: Tree, context: int) -> str:
        match tree:
            case ("-", operand):
                return f"-{written(operand, 3)}"
            case (str() as operator, left, right):
                precedence = 1 if operator in {"+", "-"} else 2
                sign = {"div": "/", "mod": "%"}.get(operator, operator)
                text = f"{written(left, precedence)} {sign} {written(right, precedence + 1)}"
                return f"({text})" if precedence < context else text
        return str(tree).removeprefix("|const ").removesuffix("|")

    return written(parsed(term)[0], 0)
