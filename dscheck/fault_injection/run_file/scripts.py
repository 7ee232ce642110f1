"""Reads `faults.script`, which lists the faults of a run instead of drawing them, and writes faults in that form.

    script = ["partition of 3 for 13s", "restart of leader after acked", "restart_all of all nodes for 0s"]

A string with commas between the entries is such a list too, as in `--set 'faults.script=pause of 1,kill of 2'`.
"""

import re
from collections.abc import Collection, Mapping, Sequence

from dscheck.base.wording import hint
from dscheck.fault_injection.config import FOLLOWER, ROLES, ScriptedFault
from dscheck.fault_injection.fault import Kind
from dscheck.fault_injection.run_file.toml_table import Table, seconds_of
from dscheck.run_results.runs import ALL_NODES, InjectedFault, RunResult

SCRIPT = "script"
_EXAMPLE = "pause of 3 for 2s after acked"
_ENTRY = re.compile(r"(?P<kind>\S+) of (?P<nodes>.+?)(?: for (?P<duration>.+?))?(?: after (?P<trigger>.+))?")


def read_script(table: Table, kinds: Mapping[str, Kind], nodes: Collection[str]) -> tuple[ScriptedFault, ...]:
    """Validate the key `script` of the table `[faults]`. The result is empty if there is none.

    Raises:
        UserError: an entry is malformed, or names an unknown kind or node.
    """
    value = table.values.get(SCRIPT)
    entries = _split(value, kinds) if isinstance(value, str) else table.strings(SCRIPT, (), _EXAMPLE)
    script = []
    killed: set[str] = set()
    for entry in filter(None, map(str.strip, entries)):
        fault = _fault(table, entry, kinds, nodes)
        script.append(fault)
        if fault.role:
            continue
        if not kinds[fault.kind].hits_all and killed.intersection(fault.victims):
            raise table.error(SCRIPT, f"has `{entry}`, but that node is killed before", "use `restart` there")
        if kinds[fault.kind].end is None:
            killed.update(fault.victims)
    return tuple(script)


def _split(text: str, kinds: Collection[str]) -> list[str]:
    """Split a string where an entry seems to begin. The template of a trigger may contain commas too."""
    names = "|".join(map(re.escape, kinds))
    return re.split(rf"[,;](?=\s*(?:\S+ of |(?:{names})\b|$))", text)


def _fault(table: Table, entry: str, kinds: Mapping[str, Kind], nodes: Collection[str]) -> ScriptedFault:
    parts = _ENTRY.fullmatch(entry)
    if parts is None:
        remedy = f'write KIND of NODE [for DURATION] [after EVENT], as in "{_EXAMPLE}"'
        raise table.error(SCRIPT, f"has `{entry}`, which is no fault", remedy)
    if parts["kind"] not in kinds:
        remedy = hint(parts["kind"], kinds, f"the kinds are {', '.join(kinds)}")
        raise table.error(SCRIPT, f"has the unknown kind `{parts['kind']}`", remedy)
    kind = kinds[parts["kind"]]
    role = parts["nodes"] if is_role(parts["nodes"], nodes) else None
    if role and kind.hits_all:
        raise table.error(SCRIPT, f"has `{entry}`, but `{kind.name}` hits several nodes", f"write `{ALL_NODES}`")
    victims = tuple(nodes if role or parts["nodes"] == ALL_NODES else dict.fromkeys(parts["nodes"].split(" and ")))
    for victim in victims:
        if victim not in nodes:
            remedy = possible_victims(victim, nodes)
            raise table.error(SCRIPT, f"has `{entry}`, but `{victim}` is not in [nodes]", remedy)
    if len(victims) > 1 and not kind.hits_all and not role:
        remedy = "write an entry for each node; with `max_down` above 1, they may overlap"
        raise table.error(SCRIPT, f"has `{entry}`, but `{kind.name}` hits one node", remedy)
    seconds = None
    if parts["duration"]:
        if kind.end is None:
            raise table.error(SCRIPT, f"has `{entry}`, but `{kind.name}` is permanent", "use `restart`, or omit `for`")
        seconds = seconds_of(parts["duration"])
        if seconds is None:
            remedy = "write a number and a unit, as in `for 2s` or `for 500ms`"
            raise table.error(SCRIPT, f"has `{entry}`, but `{parts['duration']}` is no duration", remedy)
    elif parts["trigger"] and kind.end:
        trigger, _, duration = parts["trigger"].rpartition(" for ")
        if trigger and seconds_of(duration) is not None:
            remedy = f'write "{kind.name} of {parts["nodes"]} for {duration} after {trigger}"'
            raise table.error(SCRIPT, f"has `{entry}`, but `for` must precede `after`", remedy)
    return ScriptedFault(kind.name, victims, seconds, parts["trigger"], role)


def is_role(victim: str, nodes: Collection[str]) -> bool:
    """Return whether a victim is named by its role. A node may also be called `leader`."""
    return victim in ROLES and victim not in nodes


def possible_victims(wrong: str, nodes: Collection[str]) -> str:
    """Return the remedy for a victim that is neither a node nor a role."""
    return hint(wrong, ROLES, f"the nodes are {', '.join(nodes)}; a single victim may also be {', '.join(ROLES)}")


def script_of(faults: Sequence[InjectedFault], nodes: Collection[str]) -> tuple[str, ...]:
    """Return the entries that repeat the faults of a run. `nodes` are all those of the run file."""
    entries = []
    for fault in faults:
        is_everybody = len(fault.nodes) == len(nodes) > 1
        entries.append(_entry(fault, ALL_NODES if is_everybody else " and ".join(fault.nodes)))
    return tuple(entries)


def script_by_roles(run: RunResult, nodes: Collection[str]) -> tuple[str, ...]:
    """Like `run.script`, but name each single victim by the role that it had, if that is known."""
    entries = []
    for fault, entry in zip(run.faults, run.script, strict=True):
        role = FOLLOWER if fault.victim_role == "" and run.is_election else fault.victim_role
        is_single = fault.victim != ALL_NODES
        entries.append(_entry(fault, role) if role and is_role(role, nodes) and is_single else entry)
    return tuple(entries)


def _entry(fault: InjectedFault, victims: str) -> str:
    entry = f"{fault.kind} of {victims}"
    if fault.seconds is not None:
        digits = 2 if fault.seconds >= 0.1 else 6
        entry += f" for {fault.seconds:.{digits}f}".rstrip("0").rstrip(".") + "s"
    if fault.trigger:
        entry += f" after {fault.trigger}"
    return entry
