"""Ends a step by numbering the stored times in the order in which they first occur; see `model/physical_time.py`.

Equal pairs get one number and different ones do not. So a message still finds its deadline, and a copy its original.
"""

from collections.abc import Callable, Iterator, Sequence

from dscheck.model_checking.model.domains import Bag, Enum, Id, List, Map, Message, Optional, Record, Set, element_of
from dscheck.model_checking.model.effects import Effect, Effects, ForEach, If, LetIn, Write
from dscheck.model_checking.model.expressions import (
    Apply,
    Collected,
    Conditional,
    Expression,
    Failure,
    Literal,
    Read,
    empty_collection,
    fields_of,
    tuple_of,
)
from dscheck.model_checking.model.lowering.context import BOOL, Lowering
from dscheck.model_checking.model.lowering.encodings.byzantine import payload
from dscheck.model_checking.model.lowering.encodings.deadlines import ZERO, number, positions
from dscheck.model_checking.model.lowering.formulas.failure_conditions import item_at, length
from dscheck.model_checking.model.lowering.scope import internal
from dscheck.model_checking.model.lowering.steps.deliveries import is_kind
from dscheck.model_checking.model.lowering.timed.clock_deadlines import ClockDeadlines
from dscheck.model_checking.model.lowering.timed.monotonic_clocks import MonotonicDeadlines
from dscheck.model_checking.model.lowering.timed.timed_settings import channel_kind
from dscheck.model_checking.model.physical_time import INTEGER, NUMBERS, TIME, holds_times, variable_time
from dscheck.model_checking.model.range_checks import as_member
from dscheck.model_checking.model.real_time import NATURAL, Operation
from dscheck.model_checking.model.system import Variable


class Renumbering:
    """Builds the effects that renumber the times in variables and record that for the zone."""

    def __init__(self, lowering: Lowering, deadlines: ClockDeadlines) -> None:
        self._lowering = lowering
        self._deadlines = deadlines

    def effects(self, variables: Sequence[Variable]) -> Effects:
        """Return the effects for all variables that hold stored times."""
        entries = [self._for_each(variable, (), self._renumber) for variable in variables]
        if isinstance(self._deadlines, MonotonicDeadlines):
            entries.append(self._deadlines.renumbering(self._numbering_time))
        forget = Write(NUMBERS.variable, (), empty_collection(NUMBERS.domain), mark="renumbering")
        return (forget, *(effect for effects in entries for effect in effects), forget)

    def _for_each(
        self, variable: Variable, indices: tuple[Expression, ...], body: Callable[[Read], Iterator[Effect]]
    ) -> Effects:
        if len(indices) == len(variable.indices):
            return tuple(body(Read(variable.name, indices, variable.domain)))
        ids = variable.indices[len(indices)]
        index = self._deadlines.fresh("owner", ids)
        inner = self._for_each(variable, (*indices, index), body)
        return (ForEach(index.name, self._lowering.all_ids(ids.process), inner),)

    def _renumber(self, entry: Read) -> Iterator[Effect]:
        deadlines = self._deadlines
        yield from self._numbering(entry)
        if not isinstance(entry.domain, Bag):
            yield Write(entry.variable, entry.indices, self._renamed(entry))
            return
        if entry.indices and self._lowering.configuration.durations.delay:  # The keys of this channel have messages.
            message = deadlines.fresh("message", entry.domain.element)
            kind = channel_kind(*(index.domain.process for index in entry.indices if isinstance(index.domain, Id)))
            old, new = (deadlines.key(kind, *entry.indices, one) for one in (message, self._renamed(message)))
            yield ForEach(message.name, entry, (deadlines.relate(Operation.RENAME, old, new, ZERO),))
        # A bag is stored in sorted order, so it is rebuilt instead of updated in place.
        bag, at = deadlines.fresh("bag", entry.domain), deadlines.fresh("position", NATURAL)
        add = Write(entry.variable, entry.indices, Apply("add", (entry, self._renamed(item_at(bag, at))), entry.domain))
        clear = Write(entry.variable, entry.indices, empty_collection(entry.domain))
        yield LetIn(bag.name, entry, (clear, ForEach(at.name, positions(bag), (add,))))

    def _numbering(self, value: Expression) -> Iterator[Effect]:
        """Yield the effects that give a number to each time in a value that has none yet."""
        deadlines = self._deadlines
        match value.domain:
            case domain if not holds_times(domain):
                pass
            case domain if domain == TIME:
                yield from self._numbering_time(value)
            case Optional(inner):
                yield If(_is_none(value), (), tuple(self._numbering(as_member(value, inner))))
            case List() | Bag() | Map() | Set():
                item = deadlines.fresh("item", element_of(value.domain))
                part = _image(value, item) if isinstance(value.domain, Map) else item
                yield ForEach(item.name, value, tuple(self._numbering(part)))
            case Message(kinds):
                for kind in filter(holds_times, kinds):
                    effects = (effect for field in _payloads(value, kind) for effect in self._numbering(field))
                    yield If(is_kind(value, kind.name), tuple(effects), ())
            case _:
                yield from (effect for field in fields_of(value) for effect in self._numbering(field))

    def _numbering_time(self, time: Expression) -> Effects:
        deadlines = self._deadlines
        new = Apply("+", (length(NUMBERS), number(1)), INTEGER)

        def renaming(real: Expression) -> Effects:
            variable, shift = fields_of(real)
            keys = deadlines.time_key(variable), deadlines.time_key(new)
            return (deadlines.relate(Operation.RENAME, *keys, deadlines.in_ticks(shift)),)

        put = Write(NUMBERS.variable, (), Apply("put", (NUMBERS, time, new), NUMBERS.domain))
        return (If(Apply("in", (time, NUMBERS), BOOL), (), (*deadlines.in_real_time(time, renaming), put)),)

    def _renamed(self, value: Expression) -> Expression:
        """Return a value with the new numbers of its times."""
        return with_times_replaced(value, lambda time: variable_time(_image(NUMBERS, time)))


def with_times_replaced(value: Expression, change: Callable[[Expression], Expression], depth: int = 0) -> Expression:
    """Return a value with `change` applied to each of its times. `depth` keeps nested binders apart."""

    def replaced(part: Expression) -> Expression:
        return with_times_replaced(part, change, depth + 1)

    match domain := value.domain:
        case _ if not holds_times(domain):
            return value
        case _ if domain == TIME:
            return change(value)
        case Optional(inner):
            return Conditional(_is_none(value), value, replaced(as_member(value, inner)), domain)
        case List(element) | Set(element):
            item = internal(f"item with times {depth}!", element)
            return Collected(
                "set" if isinstance(domain, Set) else "list", item.name, value, None, replaced(item), domain
            )
        case Map(keys):
            key = internal(f"key of times {depth}!", keys)
            return Collected("map", key.name, value, None, tuple_of((key, replaced(_image(value, key)))), domain)
        case Message(kinds):
            result = value
            for kind in filter(holds_times, kinds):
                parts = Literal(kind.name, Enum((kind.name,))), *map(replaced, _payloads(value, kind))
                result = Conditional(is_kind(value, kind.name), Apply("message", parts, domain), result, domain)
            return result
        case _:
            return Apply("tuple", tuple(map(replaced, fields_of(value))), domain)


def _is_none(value: Expression) -> Expression:
    return Apply("==", (value, Literal(None, value.domain)), BOOL)


def _image(mapping: Expression, key: Expression) -> Expression:
    assert isinstance(mapping.domain, Map)
    return Apply("lookup", (mapping, key), mapping.domain.value, Failure("absent", "the map has no key {value}"))


def _payloads(message: Expression, kind: Record) -> list[Expression]:
    return [payload(message, position, domain) for position, domain in enumerate(kind.items)]
