"""Selection of the integer variables that a proof represents as counters. See `counters` for the representation.

Every selection is sound. It only affects which invariants can be expressed, so a proof tries a few in turn.
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from dscheck.language import checked, syntax, types
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.engines.parameterized.constants import OpenConstants
from dscheck.model_checking.engines.parameterized.symbols import Counter


class Encoding(NamedTuple):
    """The counters by variable name, and whether some of them have a range that is unrelated to any process set."""

    counters: Mapping[str, Counter]
    is_speculative: bool = False


class _Write(NamedTuple):
    """An assignment, with the process sets that its step involves, most likely to be counted first.

    It `is_received` if it stores a field of the handled message.
    """

    assignment: syntax.Assign
    tables: checked.Tables
    involved: list[str]
    is_received: bool

    @property
    def direction(self) -> int:
        """1 if it adds to the variable or assigns it a count, -1 if it subtracts, and otherwise 0."""
        parts = list(walk(self.assignment.value))
        operators = {self.assignment.operator[0]}
        if not self.is_constant:
            operators |= {part.operator for part in parts if isinstance(part, syntax.Binary)}
        if "-" in operators:
            return -1
        has_count = any(isinstance(part, syntax.Count) or self.tables.call.get(id(part)) == _LEN for part in parts)
        return int("+" in operators or has_count)

    @property
    def is_constant(self) -> bool:
        return self.assignment.operator == "=" and _is_constant(self.assignment.value, self.tables)


_LEN = checked.BuiltinMeaning("len")


def encodings(constants: OpenConstants) -> list[Encoding]:
    """Return the selections of counters, most promising first. The last one has no counter."""
    spec = constants.lowering.checked
    declared = [(name, "", variable) for name, variable in spec.shared.items()]
    for info in spec.processes.values():
        declared += [(f"{info.name}.{name}", info.name, variable) for name, variable in info.variables.items()]
    writes, sent = _uses(spec)
    by_size: dict[str, Counter] = {}
    by_use: dict[str, Counter] = {}
    for name, owner, variable in declared:
        bounds = _range_in(spec, variable.type)
        own_writes = writes.get(name, [])
        is_copy = any(write.is_received for write in own_writes) and not any(write.direction for write in own_writes)
        if bounds is None or is_copy:
            continue
        involved = [process for write in own_writes if not write.is_constant for process in write.involved]
        involved = [process for process in involved if f"|a {process}|" in constants.sizes]
        roomy = [process for process in spec.processes if _has_room(constants, process, bounds)]
        related = [process for process in (*involved, *roomy) if _bounds_it(constants, process, bounds)]
        if related:
            by_size[name] = _counter(constants, related[0], owner, variable, bounds, own_writes)
        elif involved and name not in sent and any(write.direction and write.involved for write in own_writes):
            by_use[name] = _counter(constants, involved[0], owner, variable, bounds, own_writes)
    unsent = {name: counter for name, counter in by_size.items() if name not in sent}
    selections = [Encoding(by_size | by_use, is_speculative=True)] if by_use else []
    for counters in (by_size, unsent, {}):
        if Encoding(counters) not in selections:
            selections.append(Encoding(counters))
    return selections


def _range_in(spec: checked.CheckedSpec, written: syntax.Type) -> syntax.RangeType | None:
    """Return the range of an integer variable, an optional integer or the values of a map."""
    match spec.unaliased(written):
        case syntax.OptionalType(inner) | syntax.MapType(_, inner):
            return _range_in(spec, inner)
        case syntax.RangeType() as bounds:
            return bounds
    return None


def _has_room(constants: OpenConstants, process: str, bounds: syntax.RangeType) -> bool:
    """Return whether the process set has enough members to represent the upper bound."""
    size = constants.sizes.get(f"|a {process}|", "0")
    return constants.is_open(bounds) and constants.always(f"(<= {constants.arithmetic(bounds.high)} {size})")


def _bounds_it(constants: OpenConstants, process: str, bounds: syntax.RangeType) -> bool:
    """Return whether the upper bound and the size of the process set depend on a common open constant."""
    size = constants.sizes.get(f"|a {process}|", "")
    high = constants.arithmetic(bounds.high)
    return any(f" {name}|" in size and f" {name}|" in high for name in constants.least)


def _counter(
    constants: OpenConstants,
    process: str,
    owner: str,
    variable: syntax.Variable,
    bounds: syntax.RangeType,
    writes: list[_Write],
) -> Counter:
    """Describe a counter of `process`. It gets a start value if it is set to a constant that no obvious set has."""
    size = constants.sizes[f"|a {process}|"]
    obvious = ["0", size, *(("1", f"(- {size} 1)") if owner == process else ())]
    assigned = [write.assignment.value for write in writes if write.is_constant]
    initial = variable.initial.value if isinstance(variable.initial, syntax.MapComprehension) else variable.initial
    if _is_constant(initial, constants.lowering.checked.tables):
        assigned.insert(0, initial)
    values = map(constants.arithmetic, assigned)
    start = next((value for value in values if not any(constants.always(f"(= {value} {it})") for it in obvious)), "")
    return Counter(
        constants.lowering.id_domain(process),
        constants.arithmetic(bounds.low),
        constants.arithmetic(bounds.high),
        start,
        counts_down=any(write.direction < 0 for write in writes),
        is_reset=any(write.is_constant for write in writes),
    )


def _is_constant(value: syntax.Expression, tables: checked.Tables) -> bool:
    return all(
        isinstance(part, syntax.Number)
        or (isinstance(part, syntax.Binary) and part.operator in {"+", "-", "*", "/"})
        or isinstance(tables.name.get(id(part)), checked.ConstantMeaning)
        for part in walk(value)
    )


def _uses(spec: checked.CheckedSpec) -> tuple[dict[str, list[_Write]], set[str]]:
    """Return the assignments to each variable, and the variables whose value is sent in a message."""
    writes: dict[str, list[_Write]] = {}
    sent: set[str] = set()
    for info in spec.processes.values():
        for step in (*info.handlers, *info.actions.values(), *info.timeouts, *info.hooks.values()):
            nodes = list(checked.walk_with_callees(step, spec.tables))
            fields = {field.name for field in step.parameters} if isinstance(step, syntax.Handler) else set()
            partners = list(_partners(spec, info, step, nodes))
            for node, tables in nodes:
                if isinstance(node, syntax.Assign):
                    name = next(_variables(node.target, tables))
                    involved = [info.name, *partners] if name in spec.shared else partners
                    is_received = isinstance(node.value, syntax.Name) and node.value.name in fields
                    writes.setdefault(name, []).append(_Write(node, tables, involved, is_received))
                elif isinstance(node, syntax.Send):
                    numbers = (value for value in node.arguments if tables.type_of.get(id(value)) != types.Bool())
                    sent.update(name for value in numbers for name in _variables(value, tables))
    return writes, sent


def _variables(value: syntax.Expression, tables: checked.Tables) -> Iterator[str]:
    for part in walk(value):
        match tables.name.get(id(part)):
            case checked.OwnVariableMeaning(process, name):
                yield f"{process}.{name}"
            case checked.SharedVariableMeaning(name):
                yield name


def _partners(
    spec: checked.CheckedSpec, info: checked.ProcessInfo, step: syntax.Node, nodes: list[tuple[object, checked.Tables]]
) -> Iterator[str]:
    """Yield the process sets of the senders of a handler's message, and of the IDs that a step binds."""
    if isinstance(step, syntax.Handler):
        for sender, receiver in sorted(spec.senders[step.message.name]):
            if receiver == info.name and spec.sender_of.get(id(step)) in {None, sender}:
                yield sender
    for node, tables in nodes:
        match tables.type_of.get(id(node.over)) if isinstance(node, syntax.Binder) else None:
            case types.Set(types.Id(process)):
                yield process
