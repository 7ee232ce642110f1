"""Finds what a statement or expression changes, before any types are known.

Python distinguishes changing an object from giving a name another object. The *depth* of a change counts the indices
and fields that lead to the object that is changed:

    m = {}          -1          m[k] = []       0           m[k].append(x)      1
"""

from collections.abc import Iterator
from functools import cache

from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.mutating_methods import RECEIVERS
from dscheck.language.syntax.traversal import walk

IN_PLACE_SIGNS = ("|=", "&=", "^=")
Definition = syntax.Helper | syntax.Function
_EFFECTS = (
    syntax.Send | syntax.StartTimer | syntax.StopTimer | syntax.EmitEvent | syntax.InvokeOperation | syntax.Respond
    | syntax.Assert | syntax.Require | syntax.Defer | syntax.Choose | syntax.CallHelper
)  # fmt: skip


@record
class Place:
    """A variable or local, or a part of one. Each step is an index, or the name of a field."""

    root: str
    steps: tuple[syntax.Expression | syntax.Identifier, ...]


@record
class Change:
    """A write. `place` is its target or receiver, and `is_method` says that a method, `del` or `|=` makes it."""

    place: Place
    depth: int
    node: syntax.Node
    is_method: bool = False


def place_of(node: syntax.Expression) -> Place | None:
    """Return the place that an expression names, if it does. `m.setdefault(k, d)` names `m[k]`."""
    step: syntax.Expression | syntax.Identifier
    match node:
        case syntax.Name(name):
            return Place(name, ())
        case syntax.Index(base, step) | syntax.Attribute(base, step):
            pass
        case syntax.MemberCall(syntax.Attribute(base, syntax.Identifier("setdefault")), (step, *_)):
            pass
        case _:
            return None
    outer = place_of(base)
    return outer and Place(outer.root, (*outer.steps, step))


class Changes:
    """Answers for the code of one process, or of a top-level function.

    Attributes:
        state: The variables that the code can assign.
        definitions: The helpers and functions of the process.
    """

    def __init__(self, state: set[str], definitions: dict[str, Definition], process_functions: set[str]) -> None:
        self.state = state
        self.definitions = definitions
        self._process_functions = process_functions
        self._callees = cache(self._reachable_from)

    def receiver_of(self, node: object) -> Place | None:
        """If `node` calls a method that changes a place, return that place."""
        if not isinstance(node, syntax.MemberCall) or node.member.name.name not in RECEIVERS:
            return None
        place = place_of(node.member.base)
        if place and node.member.name.name in self._process_functions and place.root not in self.state:
            return None  # A property may call `p.pop()`, a function of the process `p`.
        return place

    def within(self, code: object) -> Iterator[Change]:
        """Yield the changes that `code` makes, including those of the state by the helpers and functions it calls."""
        yield from self._direct(code)
        for name in self._called(code):
            for callee in self._callees(name):
                yield from (change for change in self._direct(callee.body) if change.place.root in self.state)

    def timer_statements(self, code: object) -> Iterator[syntax.StartTimer | syntax.StopTimer]:
        """Yield each `start` and `stop` in `code`, and in the helpers and functions that it calls."""
        callees = tuple(callee.body for name in self._called(code) for callee in self._callees(name))
        return (node for node in walk((code, callees)) if isinstance(node, syntax.StartTimer | syntax.StopTimer))

    def has_effects(self, name: str) -> bool:
        """Return whether `name` is a function of the process that does more than compute its value."""
        if not isinstance(self.definitions.get(name), syntax.Function):
            return False
        return any(
            any(isinstance(node, _EFFECTS) for node in walk(callee.body))
            or any(change.place.root in self.state for change in self._direct(callee.body))
            for callee in self._callees(name)
        )

    def is_effect(self, node: object) -> bool:
        """Return whether `node` itself is a call that changes something."""
        if isinstance(node, syntax.Call) and not isinstance(node, syntax.BuiltinCall):
            return self.has_effects(node.function.name)
        return self.receiver_of(node) is not None

    def _called(self, code: object) -> Iterator[str]:
        for node in walk(code):
            match node:
                case syntax.Call(name) | syntax.CallHelper(name) if name.name in self.definitions:
                    yield name.name

    def _reachable_from(self, name: str) -> list[Definition]:
        names = [name]
        for caller in names:  # The list grows.
            names += sorted(set(self._called(self.definitions[caller].body)).difference(names))
        return [self.definitions[name] for name in names]

    def _direct(self, code: object) -> Iterator[Change]:
        for node in walk(code):
            match node:
                case syntax.Assign(syntax.ClampedSlice(base)) if place := place_of(base):
                    yield Change(place, len(place.steps), node, True)
                case syntax.Assign(target, operator) if place := place_of(target):
                    yield Change(place, len(place.steps) - (operator == "="), node, operator in IN_PLACE_SIGNS)
                case syntax.ParallelAssignment(targets) | syntax.Delete(targets):
                    for target in targets:
                        if isinstance(target, syntax.ClampedSlice) and (place := place_of(target.base)):
                            yield Change(place, len(place.steps), node, True)
                    for part in filter(None, map(place_of, syntax.single_targets(targets))):
                        yield Change(part, len(part.steps) - 1, node, isinstance(node, syntax.Delete))
                case syntax.MemberCall() if place := self.receiver_of(node):
                    yield Change(place, len(place.steps), node, True)
