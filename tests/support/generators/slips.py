"""Makes one slip of the hand in a spec: a misspelt name, a dropped index, call or comparison, or a capital letter."""

from collections.abc import Iterator
from typing import NamedTuple

from dscheck.base.source import SourceFile, Span
from dscheck.language import syntax
from dscheck.language.parser import parse
from dscheck.language.syntax.traversal import walk

_WITHOUT_CODE = syntax.Timing | syntax.Schedule | syntax.Schedules | syntax.Scenario | syntax.Check
_LITERALS = ("true", "false", "none")


class Slip(NamedTuple):
    """The text at `span` is replaced."""

    kind: str
    span: Span
    replacement: str

    def applied_to(self, text):
        return text[: self.span.start] + self.replacement + text[self.span.end :]


def slips_of(text, random) -> Iterator[Slip]:
    """Yield every slip in the processes, functions and properties of a spec. `random` chooses the misspellings."""
    source = SourceFile("slip.dsc", text)
    code = tuple(node for node in parse(source).declarations if not isinstance(node, _WITHOUT_CODE))
    targets = set()
    for node in walk(code):
        match node:
            case syntax.Assign(syntax.Name() as target):
                targets.add(id(target))
            case syntax.Handler(parameters=fields):
                literals = (field for field in fields if field.name in _LITERALS)
                yield from (Slip("capital", field.span, field.name.title()) for field in literals)
            case syntax.Name(name) if name in _LITERALS:
                yield Slip("capital", node.span, name.title())
            case syntax.Name(name) if len(name) > 2:
                yield Slip("target" if id(node) in targets else "name", node.span, _misspelt(name, random))
            case syntax.Index(base):
                yield Slip("index", node.span, source.slice(base.span))
            case syntax.Call(function) | syntax.CallHelper(function):
                yield Slip("parentheses", node.span, function.name)
            case syntax.MemberCall(member):
                yield Slip("parentheses", node.span, source.slice(member.span))
            case syntax.Comparison(operands) | syntax.Binary("in" | "not in", _, _ as operands):
                sides = operands if isinstance(operands, tuple) else (operands,)
                yield from (Slip("comparison", node.span, source.slice(side.span)) for side in sides)


def _misspelt(name, random):
    at = random.randrange(1, len(name) - 1)
    omitted = name[:at] + name[at + 1 :]
    doubled = name[:at] + name[at] + name[at:]
    exchanged = name[:at] + name[at + 1] + name[at] + name[at + 2 :]
    return random.choice([one for one in (omitted, doubled, exchanged, name + "s") if one != name])
