"""What a spec does with the values that some fields hold: whether it names any of them, or computes with them.

The model has ranges but no type names, and unrelated types often have the same range. So names count as one type if a
value of the range can pass between them. In doubt they are merged, which only makes a rejection less certain.
"""

from collections.abc import Iterable, Iterator
from typing import Any

from dscheck.model_checking.model.analysis.traversal import children_of, effects_in, parts_of
from dscheck.model_checking.model.domains import (
    Bag,
    Bool,
    Domain,
    Int,
    List,
    Map,
    Message,
    Optional,
    Set,
    inner_domains,
)
from dscheck.model_checking.model.effects import Choose, Effect, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Collected, Expression, Invoke, Literal, Read
from dscheck.model_checking.model.system import System

_SELECTORS = ("item", "lookup", "field", "payload")  # The result comes from the first argument.
_NUMERIC = ("<", "<=", ">", ">=", "+", "-", "*", "/", "%", "negate", "min", "max")


class IdUses:
    """The uses of one range by the names that exchange values with some fields.

    Attributes:
        names: these fields, parameters and variables.
        named: the values that the spec writes out, such as an initial 0 that stands for nobody.
        operands: the names that are used in arithmetic or in an ordering.
    """

    def __init__(self, system: System, domain: Int, fields: Iterable[str]) -> None:
        self._range = domain
        self._variables = {variable.name: variable.domain for variable in system.variables}
        effects = list(effects_in((*system.initial, *(effect for rule in system.rules for effect in rule.body))))
        parts = parts_of((*system.initial, *system.rules, *system.definitions.values()))
        self.names = set(fields)
        links = [*map(self._linked_by, (*effects, *parts)), *self._declared_links(system, parts)]
        while new := {name for link in links if link & self.names for name in link} - self.names:
            self.names |= new
        self.named: set[int] = set()
        self.operands: set[str] = set()
        for write in (effect for effect in effects if isinstance(effect, Write)):
            if _short(write.variable) in self.names and _innermost(self._variables[write.variable]) == domain:
                self.named |= self._literals_in(write.value)
        for part in (part for part in parts if isinstance(part, Apply)):
            ours = [one for one in part.arguments if _innermost(one.domain) == domain]
            if used := self._names_in(ours) & self.names:
                if part.operator in _NUMERIC:
                    self.operands |= used
                elif part.operator in ("==", "!=", "in"):
                    self.named.update(*map(self._literals_in, part.arguments))

    def _declared_links(self, system: System, parts: list[Expression]) -> Iterator[set[str]]:
        for rule in system.rules:
            yield from ({one.name} | self._names_in([one.over]) for one in rule.parameters if self._has(one.domain))
            if rule.kind == "arrival":
                yield {"message", *(name for one in rule.parameters for name in self._fields_of(one.domain))}
        for call in (part for part in parts if isinstance(part, Invoke)):
            called = system.definitions[call.definition]
            parameters = {name for name, domain in called.parameters if self._has(domain)}
            yield parameters | self._names_in([*call.arguments, called.body])

    def _fields_of(self, message: Domain) -> list[str]:
        kinds = message.kinds if isinstance(message, Message) else ()
        return [name for kind in kinds for name, domain in kind.fields if self._has(domain)]

    def _linked_by(self, node: Expression | Effect) -> set[str]:
        names = self._names_in(children_of(node))
        if isinstance(node, Write):
            return names | {_short(node.variable)} if self._has(self._variables[node.variable]) else set()
        if isinstance(node, Choose) and names:
            names.add(node.written or node.name)
        return names | {node.name} if names and hasattr(node, "name") else names

    def _names_in(self, expressions: Iterable[Expression]) -> set[str]:
        leaves = (leaf for expression in expressions for leaf in _sources(expression) if self._has(leaf.domain))
        return {
            one.name if isinstance(one, Bound) else _short(one.variable)
            for one in leaves
            if not isinstance(one, Literal)
        }

    def _literals_in(self, expression: Expression) -> set[int]:
        low, high = self._range.low, self._range.high
        found: set[int] = set()
        for leaf in _sources(expression):
            if isinstance(leaf, Literal) and isinstance(_innermost(leaf.domain), Int):
                values = {value for value in _written_in(leaf.value, leaf.domain) if low <= value <= high}
                is_whole_type = isinstance(leaf.domain, Set) and len(values) > high - low
                found |= set() if is_whole_type else values
        return found

    def _has(self, domain: Domain) -> bool:
        return domain == self._range or any(map(self._has, inner_domains(domain)))


def _sources(expression: Expression) -> Iterator[Bound | Read | Literal]:
    """Yield the leaves whose integers can become part of the value of an expression."""
    if isinstance(expression, Bound | Read | Literal):
        yield expression
    elif isinstance(expression, Apply) and expression.operator in _SELECTORS:
        yield from _sources(expression.arguments[0])
    elif isinstance(expression, Collected) and expression.kind != "count" and expression.element is not None:
        yield from _sources(expression.element)
    elif not isinstance(expression.domain, Bool) and getattr(expression, "operator", None) != "length":
        for child in children_of(expression):
            yield from _sources(child)


def _innermost(domain: Domain) -> Domain:
    """Return the domain of the values inside optionals and collections. The keys of a map do not count."""
    is_container = isinstance(domain, Optional | Set | Bag | List | Map)
    return _innermost(inner_domains(domain)[-1]) if is_container else domain


def _written_in(value: Any, domain: Domain) -> set[int]:
    """Return the innermost values of a literal."""
    if value is None or isinstance(value, int):
        return set() if value is None else {value}
    inner = inner_domains(domain)[-1]
    items = [value] if isinstance(domain, Optional) else dict(value).values() if isinstance(domain, Map) else value
    return {number for item in items for number in _written_in(item, inner)}


def _short(variable: str) -> str:
    return variable.rpartition(".")[2]
