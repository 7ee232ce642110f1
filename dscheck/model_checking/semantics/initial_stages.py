"""Splits the initialisation into stages, each of which reads few slots.

Independent choices multiply the initial states. A stage, such as the initial values of one process, does the same in
all states that agree on what it reads, so it needs to run only once for them.
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.model.analysis.traversal import effects_in, parts_of
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.effects import Choose, Effects, ForEach, LetIn
from dscheck.model_checking.model.expressions import Bound, Collected, Invoke, Let, Literal, Quantified, Read
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.evaluate import elements_of

_BINDERS = (ForEach, Choose, LetIn, Quantified, Collected, Let)


class Stage(NamedTuple):
    """Effects, and the values of the loop variables around them."""

    effects: Effects
    bindings: Mapping[str, Value]


def stages_of(system: System) -> Iterator[Stage]:
    """Yield the stages in the order in which they run. A loop over processes has one for each."""
    for effect in system.initial:
        match effect:
            case ForEach(name, Literal(collection, domain), body):
                yield from (Stage(body, {name: element}) for element in elements_of(collection, domain))
            case _:
                yield Stage((effect,), {})


def slots_read_by(system: System, stage: Stage) -> list[int]:
    """Return all slots that a stage may read."""
    parts = parts_of(stage.effects)
    rebound = {node.name for node in (*parts, *effects_in(stage.effects)) if isinstance(node, _BINDERS)}
    known = {name: value for name, value in stage.bindings.items() if name not in rebound}
    read_by_definitions = read_by(system, tuple(part for part in parts if isinstance(part, Invoke)))
    reads = {part for part in parts if isinstance(part, Read)}

    def may_select(read: Read, indices: tuple[int, ...]) -> bool:
        pairs = zip(read.indices, indices, strict=True)
        return all(known.get(index.name, value) == value for index, value in pairs if isinstance(index, Bound))

    slots = []
    for slot, (variable, indices) in enumerate(layout_of(system).slots):
        is_read = any(read.variable == variable.name and may_select(read, indices) for read in reads)
        if is_read or variable.name in read_by_definitions:
            slots.append(slot)
    return slots
