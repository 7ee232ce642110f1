"""Binding of the string ids of a log, such as `ord_8f3a`, to the values of an integer range of the spec.

Distinct strings get distinct values, in the order of their first occurrence. One order stands for all only if the spec
treats the values alike, so a range is bound only if its parameters are used in no arithmetic and no ordering.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from typing import Any

from dscheck.model.analysis.traversal import effects_in, parts_of
from dscheck.model.domains import Bag, Domain, Int, List, Map, Optional, Record, Set, element_of
from dscheck.model.effects import Choose
from dscheck.model.expressions import Apply, Bound
from dscheck.model.system import System
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.conformance.event_classes import flat_value
from dscheck.traces.conformance.steps import messages_between
from dscheck.traces.events.event import Event
from dscheck.traces.events.typed_values import is_id

_COMPARISONS = ("==", "!=", "<", "<=", ">", ">=")


class RecordedIds:
    """The ids of one trace.

    Attributes:
        values: for each range that is bound, the value of each id.
    """

    def __init__(self, system: System, events: Sequence[Event]) -> None:
        """Bind the ids in the arguments and variables of some events."""
        self._arguments = _argument_domains(system)
        self._variables: defaultdict[str, set[Domain]] = defaultdict(set)
        for variable in system.variables:
            self._variables[variable.name.rpartition(".")[2]].add(variable.domain)
        self._ids: defaultdict[Int, dict[str, None]] = defaultdict(dict)
        numeric = set()
        for event in events:
            for name, domain, value in self._integers_of(event):
                if is_id(value):
                    self._ids[domain][value] = None
                elif name in self._arguments:
                    numeric.add(domain)
        # Beside numbers, a string is a wrong value and not an id.
        chosen = {domain for domains in self._arguments.values() for domain in domains} - numeric
        self._ids = defaultdict(dict, {domain: ids for domain, ids in self._ids.items() if domain in chosen})
        self._computed = _computed_ranges(system) if self._ids else set()
        self.values = {
            domain: dict(zip(ids, range(domain.low, domain.high + 1), strict=False))
            for domain, ids in self._ids.items()
            if domain not in self._computed
        }

    def assumptions(self) -> Iterator[str]:
        """Yield a clause for each range that is bound."""
        for domain, values in self.values.items():
            yield f"distinct strings such as `{next(iter(values))}` are distinct values of {domain.low}..{domain.high}"

    def doubt_about(self, event: Event) -> Doubt | None:
        """Return a doubt if an event has an id without a value, so that no step could have matched it."""
        for name, domain, value in self._integers_of(event):
            if not is_id(value) or value not in self._ids[domain] or value in self.values.get(domain, ()):
                continue
            span = f"{domain.low}..{domain.high}"
            if domain in self._computed:
                problem = f"`{name}` is the string `{value}`, but the spec computes with it as a number in {span}."
                return Doubt(Cause.SETUP, problem, "Record a number, or compare such values only by `==`.", event.place)
            count = len(self._ids[domain])
            problem = f"The trace outgrows the type {span} of `{name}`, since it has {count:,} distinct ids."
            return Doubt(Cause.SETUP, problem, f"Raise its bound to {domain.low + count - 1}.", event.place)
        return None

    def _integers_of(self, event: Event) -> Iterator[tuple[str, Int, Any]]:
        """Yield each recorded value in a place where the spec has an integer, with its field and range."""
        for recorded, declared in (
            (event.arguments, self._arguments),
            (event.before, self._variables),
            (event.variables, self._variables),
        ):
            for name, domains in declared.items():
                value = recorded.get(name, flat_value(event, name))
                for domain in domains if value is not None else ():
                    yield from ((name, *leaf) for leaf in _integers_in(value, domain))


def _argument_domains(system: System) -> dict[str, set[Domain]]:
    """Return the domains of the parameters, choices and message fields, by name."""
    named = [
        field for messages in messages_between(system).values() for kind in messages.kinds for field in kind.fields
    ]
    for rule in system.rules:
        named += [(parameter.name, parameter.domain) for parameter in rule.parameters if parameter.shown]
        choices = (effect for effect in effects_in(rule.body) if isinstance(effect, Choose) and effect.shown)
        named += [(choice.written or choice.name, element_of(choice.over.domain)) for choice in choices]
    domains = defaultdict(set)
    for name, domain in named:
        domains[name].add(domain)
    return dict(domains)


def _integers_in(recorded: Any, domain: Domain) -> Iterator[tuple[Int, Any]]:
    match domain:
        case Int():
            yield domain, recorded
        case Optional(inner) if is_id(recorded) or not isinstance(recorded, str | None):
            yield from _integers_in(recorded, inner)
        case Set(element) | Bag(element) | List(element, _) if isinstance(recorded, list | tuple | AbstractSet):
            for item in recorded:
                yield from _integers_in(item, element)
        case Map(key, inner) if isinstance(recorded, Mapping):
            for name, value in recorded.items():
                yield from _integers_in(name, key)
                yield from _integers_in(value, inner)
        case Record(_, fields) if isinstance(recorded, Mapping):
            for name, of in fields:
                yield from _integers_in(recorded[name], of) if name in recorded else ()


def _computed_ranges(system: System) -> set[Domain]:
    """Return the ranges of the bound names that are operands of anything but a comparison with their own kind."""
    found: set[Domain] = set()
    for rule in system.rules:
        for part in (*parts_of(rule.guard), *parts_of(rule.body)):
            if not isinstance(part, Apply) or not all(isinstance(one.domain, Int) for one in part.arguments):
                continue
            is_equality = part.operator in ("==", "!=") and len({one.domain for one in part.arguments}) == 1
            if not is_equality and (part.operator in _COMPARISONS or isinstance(part.domain, Int)):
                found |= {one.domain for one in part.arguments if isinstance(one, Bound)}
    return found
