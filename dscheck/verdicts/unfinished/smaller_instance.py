"""Finds the settings under which a check has three processes in each set, or four if some are Byzantine.

Only constants that depend on no other are lowered, so `N = 2 * F + 1` stays true. Fault budgets shrink with their
sets, because a protocol that tolerates two crashes among five nodes need not tolerate them among three.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import replace
from math import ceil

from dscheck.base.options import CheckOptions
from dscheck.base.record import record
from dscheck.language import syntax, types
from dscheck.language.checked import CheckedSpec, Tables, walk_with_callees
from dscheck.language.syntax.traversal import walk
from dscheck.model.constants import evaluate_constant
from dscheck.model.overrides import Override
from dscheck.model.plans import Plan, constants_used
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
        step = _command(plan, options, instance.changes, checked.source.path)
    else:
        after = {name: wanted[name] for name, size in large.items() if not instance.free_constants([size])}
        edits = (f"`{name}[{after[name]}]` in line {checked.source.line_of(large[name].span)}" for name in after)
        step = f"write {' and '.join(edits)}, and check again"
    sets = [f"{name}[{size}]" for name, size in after.items() if size < before[name]]
    if not sets:
        return None
    note = f"a smaller instance, {' and '.join(sets)}, shows most bugs quickly, but a pass does not prove this size"
    if fixed := dict.fromkeys(instance.fixed_thresholds()):
        note += f" (adapt {' and '.join(fixed)} to it)"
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
        """Lower the numbers of faulty processes for the new sizes. A minority stays one, as does less than a third."""
        wanted = {}
        for key, budget in _faulty_processes(self._plan.configuration).items():
            name = key.rpartition(".")[2]
            if after.get(name) != before.get(name):
                wanted[key] = ceil(budget * (after[name] - 1) / (before[name] - 1))

        def measure(configuration: Configuration) -> dict[str, int]:
            budgets = _faulty_processes(configuration)
            return {key: budgets.get(key, 0) for key in wanted} | self.sizes(configuration)

        overrides = [override for override in self._plan.overrides if override.key[0] == "faults"]
        declared = self._checked.faults.options if self._checked.faults else ()
        constants = self.free_constants((*declared, *(override.value for override in overrides)))
        self.shrink((*constants, *(override.name for override in overrides), *wanted), measure, {**wanted, **after})

    def fixed_thresholds(self) -> Iterator[str]:
        """Name the numbers of processes that the protocol waits for, and that the changes have not affected."""
        checked = self._checked
        sizing = self.free_constants(self.written_sizes.values())
        declarations = tuple(info.declaration for info in checked.processes.values())
        for node, tables in walk_with_callees(declarations, checked.tables):
            for threshold in _thresholds(node, tables):
                if isinstance(threshold, syntax.Number) and threshold.value > 1:
                    yield f"the {threshold.value} in line {checked.source.line_of(threshold.span)}"
                for name in self.free_constants([threshold]):
                    value = evaluate_constant(syntax.Name(name), self.configuration.constants)
                    if name not in self.changes and name not in sizing and value > 1:
                        yield f"`{name}`"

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


def _thresholds(node: object, tables: Tables) -> Iterator[syntax.Expression]:
    """Yield the threshold of a quorum handler, or what a comparison compares with a number of processes."""
    if isinstance(node, syntax.Handler) and node.threshold is not None:
        yield node.threshold
    elif isinstance(node, syntax.Comparison) and any(_counts_processes(part, tables) for part in walk(node)):
        yield from (operand for operand in node.operands if not _counts_processes(operand, tables))


def _counts_processes(node: object, tables: Tables) -> bool:
    match node:
        case syntax.Call(syntax.Identifier("len"), (counted,)) | syntax.Count((syntax.Binder(_, counted),)):
            collection = tables.type_of.get(id(counted))
            return isinstance(collection, types.Set) and isinstance(collection.element, types.Id)
    return False
