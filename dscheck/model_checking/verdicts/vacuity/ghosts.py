"""Doubts a property that reads a ghost variable which has one initial value, and which no statement assigns.

    ghost var written: set[Ts] = {}                     but nothing says `written.add(ts)`
    invariant nothing_missed: written <= Reader.seen

A ghost exists only to record history, so one that records nothing is a forgotten statement, whatever its type.
"""

from collections.abc import Iterator, Sequence

from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.model.analysis.read_sets import writes_in, written_by
from dscheck.model_checking.model.system import System
from dscheck.model_checking.verdicts.vacuity.switched_off_properties import is_plainly_off, variables_of
from dscheck.results.spec_doubts import SpecDoubt
from dscheck.results.verdict import Caution, Outcome, PropertyResult, doubt


def unassigned_ghosts(checked: CheckedSpec, system: System, results: Sequence[PropertyResult]) -> Iterator[Caution]:
    """Yield a doubt for each such ghost and each property that reads it, unless that is violated or switched off."""
    ghosts = dict(_unassigned(checked, system))
    open_names = {result.name for result in results if result.outcome is not Outcome.VIOLATED}
    for prop in system.properties if ghosts else ():
        read = sorted(variables_of(system, prop).intersection(ghosts))
        if not read or prop.name not in open_names or is_plainly_off(system, prop):
            continue
        open_names.remove(prop.name)  # The two parts of a refinement share their name.
        subject = "`final:`" if prop.kind == "final" else prop.name
        for name in read:
            value = checked.source.words(ghosts[name].initial.span)
            text = f"{subject} reads the ghost `{name}`, which no statement assigns"
            remedy = (
                f"assign it in the step that it should record, or if it is meant to stay `{value}`, write that value"
            )
            yield doubt(SpecDoubt.GHOST_NEVER_ASSIGNED, text, system.source.line_of(prop.span), remedy, [prop.name])


def _unassigned(checked: CheckedSpec, system: System) -> Iterator[tuple[str, syntax.Variable]]:
    declared = [("", variable) for variable in checked.shared.values()]
    declared += [(name, variable) for name, info in checked.processes.items() for variable in info.variables.values()]
    for process, variable in declared:
        name = f"{process}.{variable.name.name}" if process else variable.name.name
        is_single = variable.kind == "ghost" and not variable.several
        if is_single and _stays_as_declared(system, name) and not _has_assignment(checked, process, variable.name.name):
            yield name, variable


def _stays_as_declared(system: System, name: str) -> bool:
    writes = [write for write in writes_in(system.initial) if write.variable == name]
    return len(writes) == 1 and not any(name in written_by(rule.body) for rule in system.rules)


def _has_assignment(checked: CheckedSpec, process: str, name: str) -> bool:
    """Look also at the code that this check does not lower, such as `on recover` without a budget for restarts."""
    pending: list[syntax.Node] = []
    callees: dict[str, list[syntax.Node]] = {}
    owners = [checked.processes[process]] if process else list(checked.processes.values())
    functions = (one for one in checked.spec.declarations if isinstance(one, syntax.Helper | syntax.Function))
    for member in (*functions, *(member for info in owners for member in info.declaration.members)):
        if isinstance(member, syntax.Helper | syntax.Function):
            callees.setdefault(member.name.name, []).append(member)
        else:
            pending.append(member)
    while pending:  # A helper that nothing calls assigns nothing.
        for node in walk(pending.pop()):
            if isinstance(node, syntax.Assign) and node.root.name == name:
                return True
            if isinstance(node, syntax.CallHelper):
                pending += callees.pop(node.helper.name, ())
            elif isinstance(node, syntax.Call):
                pending += callees.pop(node.function.name, ())
    return False
