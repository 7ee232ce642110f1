"""Replaces a set of times by a list where duplicates make no difference, as in `max(values(m))`.

A set would have to know which of its times are equal, which a zone leaves open.
"""

from dataclasses import replace

from dscheck.model_checking.model.analysis.intervals import max_elements
from dscheck.model_checking.model.analysis.rewriting import rewritten, rewritten_in
from dscheck.model_checking.model.domains import List, Set
from dscheck.model_checking.model.expressions import Apply, Collected, Expression, Literal, Quantified
from dscheck.model_checking.model.physical_time import holds_times
from dscheck.model_checking.model.system import System


def without_sets_of_times(system: System) -> System:
    """Rewrite the operands of `min`, `max`, `in`, quantifiers and tests for emptiness. Other sets remain."""
    rules, initial, properties = rewritten_in((system.rules, system.initial, system.properties), _over_list)
    return replace(system, rules=rules, initial=initial, properties=properties)


def _over_list(part: Expression) -> Expression | None:
    result: Expression
    match part:
        case Collected("min" | "max") | Quantified() if items := _as_list(part.over):
            result = replace(part, over=items)
        case Apply("in", (item, collection)) if items := _as_list(collection):
            result = replace(part, arguments=(item, items))
        case Apply(">" | "==" | "!=", (Apply("length", (collection,)) as size, Literal(0) as zero)) if (
            items := _as_list(collection)
        ):
            result = replace(part, arguments=(replace(size, arguments=(items,)), zero))
        case _:
            return None
    return rewritten(result, _over_list)


def _as_list(collection: Expression) -> Expression | None:
    """Return a list with the elements of an expression that builds a set of times, or None for any other."""
    if not isinstance(collection.domain, Set) or not holds_times(collection.domain):
        return None
    element = collection.domain.element
    match collection:
        case Apply("set", items):
            return replace(collection, operator="list", domain=List(element, len(items)))
        case Collected("set", _, over):
            over = _as_list(over) or over
            return replace(collection, kind="list", over=over, domain=List(element, max_elements(over.domain)))
        case Apply("union", (one, other)) if (first := _as_list(one)) and (second := _as_list(other)):
            size = max_elements(first.domain) + max_elements(second.domain)
            return Apply("concatenate", (first, second), List(element, size), span=collection.span)
    return None
