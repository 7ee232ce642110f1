"""Finds the settings under which a check has three processes in each set, or four if some are Byzantine.

Only constants that depend on no other are lowered, so `N = 2 * F + 1` stays true. Fault budgets and thresholds
shrink with their sets: two crashes would be a majority of three nodes, and a quorum of two would no longer be a bug.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import permutations
from math import ceil

from dscheck.base.options import CheckOptions
from dscheck.base.record import record
from dscheck.language import syntax, types
from dscheck.language.checked import CheckedSpec, Tables, walk_with_callees
from dscheck.language.syntax.traversal import walk
from dscheck.model.constants import evaluate_constant
from dscheck.model.overrides import Override
from dscheck.model.plans import Plan, constants_used
from dscheck.model.quorum_handlers import quorum_handlers
from dscheck.model.settings import Configuration, configure

_SIZE = 3
_BYZANTINE_SIZE = 4
_TRIED_VALUES = range(1, 8)


@record
class SmallerInstance:
    """A note on what the smaller check can show, and its command, or else the lines to edit."""

    note: str
    step: str


def smaller_instance(checked: CheckedSpec, plan: Plan, options: CheckOptions) -> SmallerInstance | None:
    """Say how to check fewer processes. Return None if there are few, or if a scenario names them."""
    instance = _Instance(checked, plan)
    before = instance.sizes(plan.configuration)
    byzantine = plan.configuration.byzantine
    wanted = {name: min(size, _BYZANTINE_SIZE if name in byzantine else _SIZE) for name, size in before.items()}
    large = {name: size for name, size in instance.written_sizes.items() if before[name] > wanted[name]}
    if plan.prefix or not large:
        return None
    instance.shrink(instance.free_constants(large.values()), instance.sizes, wanted)
    if instance.changes:
        after = instance.sizes(instance.configuration)
        instance.shrink_budgets(before, after)
        instance.shrink_thresholds(before, after)
        step = _command(plan, options, instance.changes, checked.source.path)
    else:
        after = {name: wanted[name] for name, size in large.items() if not instance.free_constants([size])}
        edits = (f"`{name}[{after[name]}]` in line {checked.source.line_of(large[name].span)}" for name in after)
        step = f"write {' and '.join(edits)}, and check again"
    shrunk = [name for name, size in after.items() if size < before[name]]
    if not shrunk:
        return None
    sets = " and ".join(f"{name}[{after[name]}]" for name in shrunk)
    note = f"a smaller instance, {sets}, shows most bugs quickly, but a pass does not prove this size"
    thresholds = (threshold for process, threshold in _thresholds(checked) if process in shrunk)
    if instance.changes:  # The command has adapted the constants.
        thresholds = (threshold for threshold in thresholds if isinstance(threshold, syntax.Number))
    fixed = (threshold for threshold in thresholds if threshold not in (syntax.Number(0), syntax.Number(1)))
    if lines := sorted({checked.source.line_of(threshold.span) for threshold in fixed}):
        note += f"; first adapt the threshold in {' and '.join(f'line {line}' for line in lines)}"
    return SmallerInstance(note, step)


def _command(plan: Plan, options: CheckOptions, changes: Mapping[str, int], path: str) -> str:
    name = plan.name.partition("[")[0]
    own = {override.name for override in plan.overrides if override.span is not None}
    constants = dict(options.constants)
    for key, value in changes.items():
        qualified = f"{name}.{key}"
        if key in own or qualified in constants:
            constants.pop(key, None)
            constants[qualified] = str(value)
        else:
            constants[key] = str(value)
    # The name of a member of a sweep has the values that are replaced here.
    selected = name if own & changes.keys() else plan.name
    return replace(options, constants=constants).command("check", path, selected if plan.line else None)


class _Instance:
    """The settings of a check while they are being lowered.

    Attributes:
        changes: The new value of each setting that has been lowered.
        configuration: The configuration with those values.
    """

    def __init__(self, checked: CheckedSpec, plan: Plan) -> None:
        self._checked = checked
        self._plan = plan
        self.changes: dict[str, int] = {}
        self.configuration = plan.configuration
        declared = {name: info.declaration.size for name, info in checked.processes.items()}
        self.written_sizes = {name: size for name, size in declared.items() if size is not None}

    def sizes(self, configuration: Configuration) -> dict[str, int]:
        """Return the size of each process set."""
        return {name: evaluate_constant(size, configuration.constants) for name, size in self.written_sizes.items()}

    def free_constants(self, nodes: Iterable[syntax.Node]) -> list[str]:
        """Return the integer constants on which the nodes depend, and which depend on no other."""
        checked, overrides = self._checked, self._plan.overrides
        used = {name for node in nodes for name in constants_used(checked, overrides, node)}
        integers = (name for name in checked.constants if name in used and checked.constant_types[name] == types.Int())
        return [name for name in integers if constants_used(checked, overrides, syntax.Name(name)) == {name}]

    def shrink(
        self, keys: Iterable[str], measure: Callable[[Configuration], Mapping[str, int]], wanted: Mapping[str, int]
    ) -> None:
        """Give each key the least value that lowers some measured number, and takes none below what is `wanted`."""
        for key in keys:
            current = measure(self.configuration)
            for value in _TRIED_VALUES:
                trial = self._configured({**self.changes, key: value})
                if trial is None:
                    continue
                numbers = measure(trial)
                is_between = all(min(wanted[name], old) <= numbers[name] <= old for name, old in current.items())
                if is_between and numbers != current:
                    self.changes[key] = value
                    self.configuration = trial
                    break

    def shrink_budgets(self, before: Mapping[str, int], after: Mapping[str, int]) -> None:
        """Lower the numbers of faulty processes for the new sizes."""
        wanted = {}
        for key, budget in _faulty_processes(self._plan.configuration).items():
            name = key.rpartition(".")[2]
            if after.get(name) != before.get(name):
                wanted[key] = _scaled(budget, before[name], after[name])

        def measure(configuration: Configuration) -> dict[str, int]:
            budgets = _faulty_processes(configuration)
            return {key: budgets.get(key, 0) for key in wanted} | self.sizes(configuration)

        overrides = [override for override in self._plan.overrides if override.key[0] == "faults"]
        declared = self._checked.faults.options if self._checked.faults else ()
        constants = self.free_constants((*declared, *(override.value for override in overrides)))
        self.shrink((*constants, *(override.name for override in overrides), *wanted), measure, {**wanted, **after})

    def shrink_thresholds(self, before: Mapping[str, int], after: Mapping[str, int]) -> None:
        """Lower the constants in thresholds that do not follow from the sizes, such as `QUORUM = 3`."""
        settled = {*self.free_constants(self.written_sizes.values()), *_switches(self._checked)}
        for process, threshold in _thresholds(self._checked):
            if before.get(process) == after.get(process):
                continue
            old_size, new_size = before[process], after[process]
            for name in self.free_constants([threshold]):
                old = evaluate_constant(syntax.Name(name), self.configuration.constants)
                if name in settled or name in self.changes or not 1 < old <= old_size:
                    continue
                if threshold == syntax.Name(name):  # A quorum is scaled by those who may be absent.
                    new = max(1, new_size - _scaled(old_size - old, old_size, new_size))
                else:
                    new = _scaled(old, old_size, new_size)
                trial = self._configured({**self.changes, name: new})
                if new < old and trial and _faulty_processes(trial) == _faulty_processes(self.configuration):
                    self.changes[name] = new
                    self.configuration = trial

    def _configured(self, changes: Mapping[str, int]) -> Configuration | None:
        """Return the configuration with these values, or None if they are invalid."""
        new = {key: Override(tuple(key.split(".")), syntax.Number(value), None) for key, value in changes.items()}
        replaced = [new.pop(override.name, override) for override in self._plan.overrides]
        configuration, _ = configure(self._checked, (*new.values(), *replaced))
        return configuration


def _faulty_processes(configuration: Configuration) -> dict[str, int]:
    """Return the budgets that count processes, by the keys of their settings. With recovery, `crash` counts events."""
    crash = {name: budget for name, budget in configuration.crash.items() if not configuration.may_recover(name)}
    kinds: dict[str, Mapping[str, int | None]] = {
        "byzantine": configuration.byzantine,
        "down": configuration.down,
        "crash": crash,
    }
    return {f"faults.{kind}.{name}": budget for kind in kinds for name, budget in kinds[kind].items() if budget}


def _scaled(processes: int, old_size: int, new_size: int) -> int:
    """Scale a part of a set. A minority becomes one of three, and less than a third becomes one of four."""
    return ceil(processes * (new_size - 1) / (old_size - 1))


def _switches(checked: CheckedSpec) -> Iterator[str]:
    """Yield the names that select a variant of the protocol, as in `BUG == 2`."""
    for node in walk(checked.spec):
        match node:
            case syntax.Comparison((syntax.Name(name), syntax.Number())):
                yield name


def _thresholds(checked: CheckedSpec) -> Iterator[tuple[str, syntax.Expression]]:
    """Yield each number of processes that a quorum handler or a comparison waits for, after the counted set."""
    for (senders, _), handler in quorum_handlers(checked):
        assert handler.threshold is not None
        yield senders, handler.threshold
    declarations = tuple(info.declaration for info in checked.processes.values())
    for node, tables in walk_with_callees(declarations, checked.tables):
        if isinstance(node, syntax.Comparison):
            for count, threshold in permutations(node.operands, 2):
                if process := _counted_set(count, tables):
                    yield process, threshold


def _counted_set(expression: syntax.Expression, tables: Tables) -> str:
    """Return the process set whose members are counted, as in `len(votes) + 1`, or else an empty string."""
    match expression:
        case syntax.Binary("+", count, syntax.Number()):
            return _counted_set(count, tables)
        case syntax.Call(syntax.Identifier("len"), (counted,)) | syntax.Count((syntax.Binder(_, counted),)):
            match tables.type_of.get(id(counted)):
                case types.Set(types.Id(process)) | types.Map(types.Id(process)):
                    return process
    return ""
