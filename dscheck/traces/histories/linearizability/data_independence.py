"""Lets a model interpret the operations of a history in groups, even if all their values differ.

A store hands most values on without looking at them (*data independence*; Wolper 1986). Operations that differ only in
such a value, their *payload*, have the same *shape*. A model interprets one operation per shape, and the calls of the
others follow by substitution.
"""

from collections.abc import Hashable, Iterable, Sequence
from itertools import chain, pairwise, repeat

from dscheck.base.record import record
from dscheck.traces.events.arrays import Numbers, dense_codes, grouped_order, np
from dscheck.traces.events.history import ACKNOWLEDGEMENTS, Groups, OperationTable
from dscheck.traces.events.recorded_values import Truth
from dscheck.traces.histories.models.object_type import Call, ObjectType

_CONSTANTS = frozenset({*ACKNOWLEDGEMENTS, Truth.FALSE, 0, 1, "", ()})  # the values that mean something to a model
_OTHER, _CONSTANT = 0, 1
_PAYLOAD_TYPES = {str: 2, int: 3, tuple: 4}


@record
class Shapes:
    """The operations of a history by shape, and by *variant*: a shape with one payload.

    Attributes:
        groups: the operations by shape.
        variants: the variant of each operation. Variants are numbered shape by shape.
        payloads: for each shape, those of its variants, beginning with that of its representative. None is no payload.
    """

    groups: Groups
    variants: Numbers
    payloads: Sequence[Sequence[Hashable]] = ()

    def calls(self, templates: list[Call | None]) -> list[Call | None]:
        """Return the call of each variant, given that of each shape's representative."""
        return [*chain.from_iterable(map(_substituted, templates, self.payloads))] if self.payloads else templates


def _substituted(template: Call | None, payloads: Sequence[Hashable]) -> Iterable[Call | None]:
    if template is None or len(payloads) == 1:
        return [template] * len(payloads)
    values = (payloads if value == payloads[0] else repeat(value) for value in template[1:])
    fields = zip([template.function] * len(payloads), *values, strict=False)
    return map(tuple.__new__, repeat(Call), fields)  # `Call._make` takes twice as long.


def shapes_of(operations: OperationTable, model: ObjectType) -> Shapes:
    """Group operations by shape. Those without a payload have the same shape only if they have the same contents."""
    functions = {name.lower() for name in operations.functions()}
    context = model.context(functions)
    if functions.isdisjoint(model.data_independent):
        groups = operations.grouped_by("contents", *context)
        return Shapes(groups, groups.codes)
    columns = operations.codes("contents", *context)
    variants, firsts = dense_codes(columns)
    function, outcome, invoked, completed, *others = (column[firsts] for column in columns)
    recorded = np.stack([invoked, completed])
    indices, positions = dense_codes([recorded.ravel()])
    values = operations.events.frozen_values(recorded.ravel()[positions])
    indices = indices.reshape(recorded.shape)
    types = _types(values)[indices]
    # Values with different codes may be equal, so an operation with two of them has no payload.
    is_payload = (types > _CONSTANT) & ((types[::-1] == _CONSTANT) | (invoked == completed))
    by_function = operations.grouped_by("function")
    is_payload &= by_function.where(lambda first: first.function.lower() in model.data_independent)[firsts]
    shape_of, shown = dense_codes([function, outcome, *(types * is_payload), *(recorded * ~is_payload), *others])
    order = grouped_order(shape_of, len(shown))
    payloads = list(map([*values, None].__getitem__, np.where(is_payload, indices, -1).max(axis=0)[order].tolist()))
    bounds = pairwise([0, *np.bincount(shape_of).cumsum().tolist()])
    groups = Groups(list(operations.select(firsts[shown])), shape_of[variants])
    return Shapes(groups, np.argsort(order)[variants], [payloads[start:end] for start, end in bounds])


def _types(values: Sequence[Hashable]) -> Numbers:
    types = np.fromiter(map(_PAYLOAD_TYPES.get, map(type, values), repeat(_OTHER)), np.int8, len(values))
    types[np.fromiter(map(_CONSTANTS.__contains__, values), bool, len(values))] = _CONSTANT
    return types
