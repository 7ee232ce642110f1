"""Resolution of recorded variable names, such as `x`, `n1.x` or `bank::x`, to the state slots of a spec."""

from collections.abc import Callable, Hashable, Iterator, Mapping
from typing import Any

from dscheck.base.options import setting_text
from dscheck.conformance.constraints import ObservedValue
from dscheck.conformance.event_classes import fingerprint
from dscheck.conformance.explaining.spec_text import SpecText
from dscheck.conformance.name_matching import Naming, without_module
from dscheck.conformance.unknown_names import UnknownNames
from dscheck.conformance.value_paths import Parts, domain_at, paths_near
from dscheck.model_checking.engines.recordable_steps import Actor
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.system import System
from dscheck.traces.events.recorded_values import SCALAR_TYPES


class RecordedVariables:
    """Finds the slots of recorded variables.

    Args:
        ignore: is called with a description of each value of the header that has no slot.
        unknown: collects the names without a slot that events record.
    """

    def __init__(
        self, system: System, names: Naming, text: SpecText, ignore: Callable[[str], None], unknown: UnknownNames
    ) -> None:
        self._unknown = unknown
        self._system = system
        self._names = names
        self._text = text
        self._ignore = ignore
        self._layout = layout_of(system)
        self._actors = {**{system.process_name(*process): process for process in names.ids}, **names.actors}
        self._slots = {(variable.name, indices): slot for slot, (variable, indices) in enumerate(self._layout.slots)}
        self._observed: dict[tuple[Actor, str, Hashable], ObservedValue] = {}

    def initial(self, recorded: Mapping[str, Any]) -> tuple[ObservedValue, ...]:
        """Resolve the header's initial values, which are keyed by variable (`n1.x`, `x`) or nested by node."""
        constants = self._system.settings
        for name in filter(constants.__contains__, recorded):
            if setting_text(recorded[name]) != constants[name]:
                self._ignore(f"`{name}` of the header's `init` (the spec has {name} = {constants[name]})")
        return tuple(
            self.of(None, {name: recorded[name] for name in recorded if name not in constants}, is_header=True)
        )

    def of(self, actor: Actor, recorded: Mapping[str, Any], *, is_header: bool = False) -> Iterator[ObservedValue]:
        """Yield the values that an event of an actor records."""
        for name, value in recorded.items():
            key = (actor, name, value if value.__class__ in SCALAR_TYPES else fingerprint(value))
            if key not in self._observed and (slot := self.slot(actor, name)) is not None:
                self._observed[key] = self._observation(slot, value)
            if key in self._observed:
                yield self._observed[key]
                continue
            short = without_module(name)
            if list(map(without_module, recorded)).count(short) == 1 and (slot := self.slot(actor, short)) is not None:
                yield self._observation(slot, value)
            elif name in self._actors and isinstance(value, Mapping):
                yield from self.of(self._actors[name], value, is_header=is_header)
            elif observations := self._by_process(short, value):
                yield from observations
            elif (part := self._part(actor, name, value)) is not None:
                self._observed[key] = part
                yield part
            else:
                owner = f"a variable of {actor[0] if actor else 'one process'}"
                if is_header:
                    self._ignore(f"`{name}` of the header's `init`, which is not {owner}")
                else:
                    self._unknown.add("vars", name, value, owner, self._names_near(actor, name))

    def _part(self, actor: Actor, name: str, value: Any) -> ObservedValue | None:
        """Resolve a name such as `table.seq`, which records a part of a variable."""
        for _, slot, path in self._splits(actor, name):
            if domain_at(self._layout.slots[slot][0].domain, path) is not None:
                return self._observation(slot, Parts({path: value}))
        return None

    def _splits(self, actor: Actor, name: str) -> Iterator[tuple[str, int, str]]:
        """Yield each variable with which a dotted name begins, its slot, and the rest of the name."""
        for at, character in enumerate(name):
            if character == "." and (slot := self.slot(actor, name[:at])) is not None:
                yield name[:at], slot, name[at + 1 :]

    def _names_near(self, actor: Actor, name: str) -> list[str]:
        """Return the names that may be meant by one that has no slot."""
        for variable, slot, path in self._splits(actor, name):
            paths = paths_near(self._layout.slots[slot][0].domain, path)
            return [f"{variable}.{one}" for one in paths] or [variable]
        declared = (one.name for one in self._system.variables if one.role in ("variable", "shared"))
        names = (one.rpartition(".") for one in declared)
        return [own for process, _, own in names if not actor or process in ("", actor[0])]

    def slot(self, actor: Actor, name: str) -> int | None:
        """Return the slot of a variable. The name may be qualified with a node or a process."""
        if (name, ()) in self._slots:
            return self._slots[name, ()]
        owner, dot, rest = name.replace(" honest", ".honest").rpartition(".")
        if dot:
            actor, name = self._actors.get(owner), rest
        if actor is None:  # without a process, the name must be unique
            alone = [slot for key, slot in self._slots.items() if key[0].partition(".")[2] == name and not dot]
            return alone[0] if len(alone) == 1 else None
        own = (f"{actor[0]}.{name}", f"{name} {actor[0]}")
        return next((self._slots[key, (actor[1],)] for key in own if (key, (actor[1],)) in self._slots), None)

    def _by_process(self, name: str, value: Any) -> tuple[ObservedValue, ...]:
        """Expand a map such as `{n1: 0, n2: 3}` to one observation per process."""
        if not isinstance(value, Mapping):
            return ()
        for process, size in self._system.processes.items():
            slots = [self.slot((process, index), name) for index in range(size)]
            observations = [
                self._observation(slot, part)
                for key, part in value.items()
                for index, slot in enumerate(slots)
                if slot is not None and self._names.is_process(key, process, index)
            ]
            if observations and len(observations) == len(value) == len({observed.slot for observed in observations}):
                return tuple(observations)
        return ()

    def _observation(self, slot: int, recorded: Any) -> ObservedValue:
        return ObservedValue(slot, self._text.slot(slot), recorded, self._layout.slots[slot][0].domain)
