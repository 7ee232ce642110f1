"""What the absence of deadlock means in a spec without `final`: a note on the result, and a remark with the ends."""

from dataclasses import replace

from dscheck.base.limits import Deadline
from dscheck.base.wording import counted, listed
from dscheck.language import syntax
from dscheck.model_checking.explanations.end_states import EndStates, end_states, telling_variables
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.system import Property, System
from dscheck.model_checking.verdicts.expectations import depth_bound
from dscheck.results.verdict import Caution, CheckResult

_MAX_KINDS = 4
_MAX_OMITTED = 3


def with_accepted_ends(
    result: CheckResult, system: System, default: Property, expectation: syntax.Expectation, deadline: Deadline | None
) -> CheckResult:
    """Qualify the result of a search in which the `default` final condition held.

    A check that expects another violation gets only the note, because its verdict does not rest on the ends.
    So does one without a `deadline` for finding them.
    """
    is_silent = not any(variable.role in {"channel", "due", "timer"} for variable in system.variables)
    note = "any end is accepted" if is_silent else "any end with an empty network is accepted"
    remarks: tuple[Caution, ...] = ()
    if deadline is not None and not isinstance(expectation, syntax.ExpectViolates):
        bound = None if result.statistics.complete else depth_bound(expectation)
        ends = end_states(system, default.condition, bound, deadline)
        if ends.complete and not ends.kinds and system.constraint is None:
            note = "every state enables a step"
        else:
            detail = f"{_detail(ends, system)}\ndeclare the valid ends{_example(system)}"
            remarks = (Caution("remark", f"no `final:`, so {note}", detail=detail),)
    properties = (replace(prop, note=note) if prop.kind == "deadlock" else prop for prop in result.properties)
    return replace(result, properties=tuple(properties), warnings=(*remarks, *result.warnings))


def _example(system: System) -> str:
    """Begin a `final` declaration over the first enum variable of a process. Only the user knows its last value."""
    for variable in telling_variables(system):
        if variable.indices and isinstance(variable.domain, domains.Enum):
            process, _, name = variable.name.partition(".")
            subject = variable.name if process in system.singletons else f"forall p in {process}: p.{name}"
            return f", as in `final: {subject} == …`"
    return ""


def _detail(ends: EndStates, system: System) -> str:
    """List the kinds of end, one on each line, and say if there may be others."""
    kinds = [kind or "no variable to show" for kind in ends.kinds]
    if not kinds:
        return "no run ends under the constraint" if ends.complete else "no end was found in a sample of the runs"
    is_exact = system.timing is None or system.timing.is_exact
    caveats = [] if is_exact else ["not confirmed in real time"]
    if ends.omitted:
        caveats.append(f"{listed(ends.omitted, _MAX_OMITTED)} not shown")
    heading = f"runs {'end' if is_exact else 'may end'} with" + (f" ({'; '.join(caveats)}):" if caveats else ":")
    lines = [heading, *(f"- {kind}" for kind in kinds[:_MAX_KINDS])]
    if len(kinds) > _MAX_KINDS:
        lines.append(f"- {counted(len(kinds) - _MAX_KINDS, 'other kind')} of state")
    if not ends.complete:
        lines.append("- possibly other states, since these come from a sample of the runs")
    return "\n".join(lines)
