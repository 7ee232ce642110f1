"""Applies `--max-states` to the initial states, which are all listed before a search stores the first."""

from collections.abc import Iterator

from dscheck.base.limits import LimitReached, SearchEnd, for_at_most, guarded
from dscheck.base.options import Limits
from dscheck.base.wording import listed
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec, walk_with_callees
from dscheck.model.system import System
from dscheck.semantics.step import has_more_starts

# The limit counts the states that remain after reductions, so this many more may be listed.
_MARGIN = 20_000
_MARGIN_WITH_SYMMETRY = 500_000
_MANY = 1_000  # So many initial states are worth a note.
_MAX_LISTED = 6


def limit_initial_states(system: System, limits: Limits) -> None:
    """Raise `LimitReached` if there are far more initial states than the search may store."""
    if limits.max_states is None:
        return
    has_symmetry = any(system.processes[name] > 1 for name in system.symmetric | system.rings)
    margin = _MARGIN_WITH_SYMMETRY if has_symmetry else _MARGIN
    with guarded(limits):
        if has_more_starts(system, limits.max_states + margin):
            raise LimitReached(SearchEnd.MAX_STATES)


def initial_choices_note(checked: CheckedSpec, system: System, limits: Limits, seconds: float) -> str:
    """Name the choices that multiply the initial states. Return an empty string unless there are many states."""
    many = min(limits.max_states or _MANY, _MANY)
    choices = list(dict.fromkeys(_choices(checked, system)))
    problem = "the initial states take long to list"
    with for_at_most(seconds):
        problem = f"there are over {many:,} initial states" if choices and has_more_starts(system, many) else ""
    if not problem:
        return ""
    return f"{problem}, one for each combination of {listed(choices, _MAX_LISTED)}; give these fewer values"


def _choices(checked: CheckedSpec, system: System) -> Iterator[str]:
    def located(text: str, node: syntax.Node) -> str:
        return f"`{text}` (line {checked.source.line_of(node.span)})"

    for process, info in checked.processes.items():
        yield from (located(f"{process}.{name}", one) for name, one in info.variables.items() if one.several)
        for node, _ in walk_with_callees(info.hooks.get("start"), checked.tables):
            if isinstance(node, syntax.Choose):
                yield located(f"choose {node.binder.name.name}", node)
    yield from (located(name, one) for name, one in checked.shared.items() if one.several)
    if any(variable.role == "honest" for variable in system.variables):
        yield "the Byzantine processes"
