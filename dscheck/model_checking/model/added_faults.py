"""The single faults that a sweep adds to a configuration, and the reasons why a fault budget cannot be used up.

Raising a budget does not always add runs. Under `total up to 1`, `crash up to 2` gives the runs of `crash up to 1`,
so a property that holds there has not survived two crashes.
"""

from collections.abc import Collection, Iterator, Mapping
from math import comb, inf

from dscheck.base.fault_kinds import NETWORK_FAULTS, PROCESS_FAULTS, FaultKind
from dscheck.base.record import record
from dscheck.base.wording import counted
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model.lowering.context import Lowering
from dscheck.model_checking.model.lowering.values.calls import links
from dscheck.model_checking.model.settings import Configuration, declared_settings

_Limit = tuple[float, str]  # How often a fault can occur at most, and why.


@record
class AddedFault:
    """One more fault.

    Attributes:
        label: the fault in words, such as `Server crashes`.
        settings: the settings that allow it, as for `--set`. The last is that of the fault itself.
    """

    label: str
    settings: Mapping[str, str]

    @property
    def key(self) -> str:
        """The key of the setting that is raised."""
        return list(self.settings)[-1]


def added_faults(checked: CheckedSpec, configuration: Configuration) -> Iterator[AddedFault]:
    """Yield each way to allow one more fault. A fault is omitted if it is unlimited, or has no network."""
    if configuration.order == "fifo" and checked.messages:
        yield AddedFault("reordering", {"network.order": "unordered"})
    within = "" if configuration.total is None else " (within total)"
    for fault in _raised_budgets(checked, configuration):
        yield AddedFault(fault.label + within, fault.settings)
    if configuration.total is not None:
        yield AddedFault("one more in total", {"faults.total": str(configuration.total + 1)})
    durations = configuration.durations
    if durations.restricts_runs and not durations.offsets and "timed" not in checked.constants:
        yield AddedFault("no timing", {"timed": "false"})


def _raised_budgets(checked: CheckedSpec, configuration: Configuration) -> Iterator[AddedFault]:
    """Yield one more fault of the messages, of each process set, and of the links."""
    of_links = [name for name, kind in NETWORK_FAULTS.items() if kind.is_about_links]
    if checked.messages:
        for name, kind in NETWORK_FAULTS.items():
            if name not in of_links:
                yield from _one_more(configuration, kind, f"network.{name}")
    declared = {key for key, _ in declared_settings(checked)}
    for process in checked.processes:
        yield from _crash_and_restart(configuration, process)
        for name, kind in PROCESS_FAULTS.items():  # The others are raised only if the spec or the check names them.
            key = f"faults.{name}.{process}"
            if process in configuration.process_budgets(name) or key in declared:
                yield from _one_more(configuration, kind, key, process)
    if checked.linked_sets():
        for name in of_links:
            yield from _one_more(configuration, NETWORK_FAULTS[name], f"network.{name}")


def _one_more(configuration: Configuration, kind: FaultKind, key: str, process: str = "") -> Iterator[AddedFault]:
    """Yield the budget with this full key raised by one, unless it is unlimited or its kind is not swept."""
    budget = budget_of(configuration, key)
    if budget is not None and kind.sweep_labels is not None:
        first, further = kind.sweep_labels
        label = further if budget else first
        yield AddedFault(label.format(process=process), {key: str(budget + 1)})


def _crash_and_restart(configuration: Configuration, name: str) -> Iterator[AddedFault]:
    """Yield one more crash, and one more recovery with the crash that it needs.

    Recoveries beyond the number of crashes are unusable, as in `crash up to 0` with `recover up to 9`. They must not
    turn the added crash into a restart, nor the added restart into ten.
    """
    crash_key = f"faults.crash.{name}"
    recover_key = f"faults.recover.{name}"
    crashes = configuration.crash.get(name, 0)
    recoveries = configuration.recover.get(name, 0)
    if crashes is not None:
        settings = {}
        if recoveries is None or recoveries > crashes:
            recoveries = crashes
            settings[recover_key] = str(recoveries)
        settings[crash_key] = str(crashes + 1)
        yield AddedFault(f"one more {name} crash" if crashes else f"{name} crashes", settings)
    if recoveries is not None:
        settings = {} if crashes is None else {crash_key: str(max(crashes, recoveries + 1))}
        settings[recover_key] = str(recoveries + 1)
        yield AddedFault(f"one more {name} restart" if recoveries else f"{name} restarts", settings)


def untried_faults(checked: CheckedSpec, configuration: Configuration, tried: Collection[str]) -> Iterator[str]:
    """Yield the settings of the faults that apply to a spec, except those with a full key that is `tried`."""
    yield from (fault.key for fault in added_faults(checked, configuration) if fault.key not in tried)
    kinds = {key.rpartition(".")[0] for key in tried}
    if checked.messages:
        if not configuration.torn:
            yield "faults.torn"
        if "faults.byzantine" not in kinds and not configuration.byzantine:
            yield "faults.byzantine"
        if configuration.heal == 0:
            yield "network.heal"
        yield "network.on_cut=" + ("drop" if configuration.on_cut == "wait" else "wait")
        if not configuration.reset:
            yield "network.reset"
    if configuration.durations.restricts_runs and "faults.pause" not in kinds:
        yield "faults.pause"
    if any(info.has_wall_clock for info in checked.processes.values()) and not configuration.clock_back:
        yield "faults.clock_back"
    has_waiting_timers = any(timer.after for info in checked.processes.values() for timer in info.timers.values())
    if has_waiting_timers and not configuration.early:
        yield "timers.early"


def budget_of(configuration: Configuration, key: str) -> int | None:
    """Return the fault budget with this full key: None if it is unlimited, and 0 if the key names no budget."""
    match key.split("."):
        case ["faults", "total"]:
            return configuration.total
        case ["network", name] if name in NETWORK_FAULTS:
            return configuration.network_budget(name)
        case ["faults", name, process] if name in PROCESS_FAULTS:
            return configuration.process_budgets(name).get(process, 0)
    return 0


def why_without_effect(
    checked: CheckedSpec, configuration: Configuration, key: str, *, is_any_size: bool = False
) -> str:
    """Say why no run can use up the budget with this full key, or return "" if one might.

    With `is_any_size`, the configuration stands for a proof, whose process sets may be too large for a search.

    Raises:
        SpecError: The size of a process set is invalid.
    """
    budget = budget_of(configuration, key)
    if not budget:
        return ""
    _, name, *process = key.split(".")
    lowering = Lowering(checked, configuration)
    if is_any_size:
        sizes = {name: info.declaration.size for name, info in checked.processes.items()}
        lowering.sizes = {name: 1 if size is None else max(0, lowering.constant(size)) for name, size in sizes.items()}
    limits = list(_process_limits(lowering, name, process[0]) if process else _network_limits(lowering, name))
    if name == "total":
        limits.append((_all_faults(lowering), "the other budgets allow no further fault"))
    elif configuration.total is not None:
        limits.append((configuration.total, f"faults.total is {configuration.total}"))
    return next((reason for limit, reason in limits if budget > limit), "")


def _network_limits(lowering: Lowering, name: str) -> Iterator[_Limit]:
    configuration = lowering.configuration
    messages = lowering.checked.messages
    if name in {"loss", "duplicate"} and not messages:
        yield 0, "the spec has no messages"
    elif name == "duplicate" and all(map(lowering.is_persistent, messages)):
        yield 0, "all messages are `kept`, and so repeat already"
    elif name == "heal":
        yield configuration.cut, f"network.cut is {configuration.cut}"
    elif name == "cut":
        sizes = lowering.sizes
        count = sum(comb(sizes[a], 2) if a == b else sizes[a] * sizes[b] for a, b in links(lowering))
        if not count:
            yield 0, "there is no link to cut"
        yield (
            count + _or_infinite(configuration.heal),
            f"there {'is' if count == 1 else 'are'} only {counted(count, 'link')}",
        )


def _process_limits(lowering: Lowering, name: str, process: str) -> Iterator[_Limit]:
    configuration = lowering.configuration
    size = lowering.sizes[process]
    down = configuration.down.get(process)
    if not size:
        yield 0, f"there is no {process}"
    if name in {"crash", "recover"} and down == 0:
        yield 0, f"faults.down.{process} is 0"
    if name in {"recover", "down"}:
        crashes = configuration.crash.get(process, 0)
        yield _or_infinite(crashes), f"faults.crash.{process} is {crashes}"
    if name in {"down", "byzantine"}:
        yield size, f"there {'is' if size == 1 else 'are'} only {size} {process}"
    if name == "crash":
        recoveries = _or_infinite(configuration.recover.get(process, 0))
        yield size + recoveries, f"no {process} is left to crash"
        yield _or_infinite(down) + recoveries, f"faults.down.{process} is {down}"


def _all_faults(lowering: Lowering) -> float:
    """Return how many of the faults that `total` limits a run can have at most."""
    configuration = lowering.configuration
    count: float = configuration.counted_network_faults()
    for name, kind in PROCESS_FAULTS.items():
        if kind.counts_in_total and not kind.is_about_crashes:
            count += sum(map(_or_infinite, configuration.process_budgets(name).values()))
    for process, crashes in configuration.crash.items():
        count += min(_or_infinite(crashes), *(limit for limit, _ in _process_limits(lowering, "crash", process)))
    return count


def _or_infinite(budget: int | None) -> float:
    return inf if budget is None else budget
