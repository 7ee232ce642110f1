"""Identifiers and the constant pool of generated code.

Objects that have no source form (failures, domains, sort keys) or that would be rebuilt repeatedly (sets) get a
name in the namespace in which the code runs.
"""

import builtins
import keyword
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache, lru_cache
from typing import Any

from dscheck.model_checking.engines.generated.runtime import FUNCTIONS, applied, fail_with
from dscheck.model_checking.model.domains import (
    Bag,
    Domain,
    List,
    Map,
    Message,
    Optional,
    Record,
    Set,
    Tuple,
    Value,
    contains,
    order_key,
)
from dscheck.model_checking.model.expressions import Apply, Expression, Failure
from dscheck.model_checking.model.layout import Layout, State, layout_of
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of

_RESERVED = {*keyword.kwlist, *dir(builtins), *FUNCTIONS, "add", "add_obligations", "before", "branches", "contains",
             "state", "stopped", "StepFailed"}  # fmt: skip


@cache
def identifier(text: str) -> str:
    """Convert text to a similar Python identifier without leading, trailing or double underscores."""
    words = re.sub(r"[\W_]+", "_", text, flags=re.ASCII).strip("_") or "x"
    if words[0].isdigit() or words in _RESERVED:
        return f"the_{words}"
    return words


class Names:
    """The names in the generated code of one system.

    Attributes:
        slots: The name of the local variable for each slot of the state.
        namespace: The globals of the generated code.
    """

    def __init__(self, system: System) -> None:
        self.system = system
        self.layout: Layout = layout_of(system)
        self.namespace: dict[str, Any] = {**FUNCTIONS, "StepFailed": StepFailed, "contains": contains}
        self._pooled: dict[Any, str] = {}
        self._taken: dict[str, int] = {}  # the last numeric suffix used for each identifier
        self.slots: tuple[str, ...] = tuple(
            self.fresh("_".join((identifier(variable.name), *map(str, indices))))
            for variable, indices in self.layout.slots
        )

    def fresh(self, text: str) -> str:
        """Return an unused identifier that resembles `text`."""
        name = first = identifier(text)
        while name in self._taken:
            self._taken[first] += 1
            name = f"{first}_{self._taken[first]}"
        self._taken[name] = 1
        return name

    @contextmanager
    def scope(self) -> Iterator[None]:
        """Release the identifiers created in the block when it ends, since they are local to one function."""
        taken = dict(self._taken)
        yield
        self._taken = taken

    def fail(self, failure: Failure | None, domain: Domain | None) -> str:
        """Return the name of a function that raises the failure. `domain` is that of the offending value, if any."""
        assert failure is not None, "an expression that can fail must have a failure"
        # Equality of failures ignores the source location, but the report needs it.
        key = (failure, failure.span, domain)
        return self._pool("fail", key, lambda: fail_with(failure, domain, self.system.singletons))

    def operator(self, application: Apply) -> str:
        """Return the name of a function that applies the operator through the reference semantics."""
        return self._pool(
            "apply", (application, application.span), lambda: applied(application, self.system.singletons)
        )

    def formula(self, expression: Expression) -> str:
        """Return the name of a function that evaluates a formula through the reference semantics."""

        def evaluated(state: State, before: State | None) -> Value:
            return evaluate(expression, scope_of(self.system, state, before, self.layout))

        return self._pool("formula", ("formula", id(expression)), lambda: evaluated)

    def domain(self, domain: Domain) -> str:
        """Return the name of a domain object."""
        return self._pool("domain", domain, lambda: domain)

    def key(self, domain: Domain) -> str:
        """Return the name of the domain's sort key, or the text `None`."""
        key = order_key(domain)
        return "None" if key is None else self._pool("key", ("key", domain), lambda: lru_cache(4096)(key))

    def literal(self, value: Value, domain: Domain) -> str:
        """Return source for a constant."""
        text = _literal_text(value, domain)
        if not isinstance(value, tuple | frozenset) or value == ():
            return text
        return self._pool("constant", ("constant", text), lambda: value)

    def _pool(self, prefix: str, key: Any, make: Callable[[], Any]) -> str:
        name = self._pooled.get(key)
        if name is None:
            name = self._pooled[key] = f"_{prefix}_{len(self._pooled)}"  # `fresh` never returns a leading underscore
            self.namespace[name] = make()
        return name


def _literal_text(value: Value, domain: Domain) -> str:
    """Return canonical text for a value, independent of the hash order of sets."""
    if value is None:
        return "None"
    match domain:
        case Optional(inner):
            return _literal_text(value, inner)
        case Set(element):
            items = [_literal_text(item, element) for item in sorted(value, key=order_key(element))]
            return f"frozenset(({', '.join(items)}))"
        case Bag(element) | List(element, _):
            items = [_literal_text(item, element) for item in value]
        case Map(key, image):
            items = [f"({_literal_text(k, key)}, {_literal_text(v, image)})" for k, v in value]
        case Record(items=domains) | Tuple(domains):
            items = list(map(_literal_text, value, domains))
        case Message():
            items = [repr(value[0]), *map(_literal_text, value[1:], domain.kind(value[0]).items)]
        case _:
            return repr(value)
    return f"({', '.join(items)}{',' if len(items) == 1 else ''})"
