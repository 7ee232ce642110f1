"""Doubts that need no search: a setting that has no effect, and text that the compiler has warned about."""

from collections.abc import Iterable, Iterator

from dscheck.base.diagnostics import Diagnostic
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.language.configuration import IMPLICIT
from dscheck.language.pitfalls import DOUBTFUL, SUSPICIONS, TRIVIAL_FORMULAS
from dscheck.model_checking.model.plans import Plan
from dscheck.model_checking.model.selected_properties import DEADLOCK, selected_kinds
from dscheck.model_checking.model.settings import declared_settings, full_key
from dscheck.model_checking.verdicts.vacuity.constant_conditions import is_in_switched_off_code
from dscheck.results.spec_doubts import SpecDoubt
from dscheck.results.verdict import Caution, doubt


def ambiguous_settings(checked: CheckedSpec, plan: Plan) -> Iterator[Caution]:
    """Warn about settings without effect, a `total … of P` that limits more than `P`, and ambiguous result names."""
    yield from _ignored(checked, plan)
    yield from _built_in_names(checked, plan)
    yield from _repeated_warnings(checked, plan)
    overridden = {full_key(checked, override.name) for override in plan.overrides}
    declared = [(key, option) for key, option in declared_settings(checked) if key not in overridden]
    yield from _replaced(checked, declared)
    total = dict(declared).get("faults.total")
    if total and total.process and _has_faults_outside(plan, total.process.name):
        text = f"`{checked.source.words(total.span)}` is read as a limit on all faults together"
        remedy = f"to limit only {total.process.name}, lower the budgets of its own faults instead"
        line = checked.source.line_of(total.span)
        yield doubt(SpecDoubt.IGNORED_SETTING, f"{text}; remove `of {total.process.name}`", line, remedy)
    name = plan.name.partition("[")[0]
    own = plan.scenario or next((check for check in checked.checks if check.name.name == name), None)
    # `every` wins wherever it stands.
    settings = sorted(own.settings if own else (), key=lambda setting: setting.value == syntax.Name("every"))
    keys = (full_key(checked, ".".join(part.name for part in setting.key)) for setting in settings)
    yield from _replaced(checked, zip(keys, settings, strict=True))


def _ignored(checked: CheckedSpec, plan: Plan) -> Iterator[Caution]:
    durations = plan.configuration.durations
    affected = {*durations.monotonic, *(owner for owner, _ in durations.timers)}
    for name, info in checked.processes.items():
        if info.drift is not None and name in durations.drift and name not in affected:
            text = f"`clock drift` has no effect, because no timer of {name} has a duration"
            remedy = "give a timer a duration, as in `timer t = 100ms`, or delete `clock drift`"
            yield doubt(SpecDoubt.IGNORED_SETTING, text, checked.source.line_of(info.drift.span), remedy)
    for override in plan.overrides:
        line = checked.source.line_of(override.span) if override.span else plan.line
        if override.name.startswith("only."):
            text = f"`{override.name}` has no effect; write `only = {{…}}`"
        elif override.name == "network.full" and plan.configuration.capacity is None:
            text = "`network.full` has no effect without a `network.capacity`"
        elif override.name == "network.on_cut" and not _mentions_cuts(plan):
            text = "`network.on_cut` has no effect without a `network.cut`"
        else:
            continue
        yield doubt(SpecDoubt.IGNORED_SETTING, text, line, SpecDoubt.IGNORED_SETTING.statement)


def _mentions_cuts(plan: Plan) -> bool:
    """Return whether links can fail, or the check turns that off on purpose with `network.cut = 0`."""
    return bool(plan.configuration.cut) or any(override.name == "network.cut" for override in plan.overrides)


def _repeated_warnings(checked: CheckedSpec, plan: Plan) -> Iterator[Caution]:
    """Attach to the result those of the compiler's warnings that put it in doubt."""
    for warning in checked.warnings:
        if warning.code in DOUBTFUL:
            yield _pitfall(checked, plan, warning)
        elif warning.code in SUSPICIONS:
            yield Caution("remark", warning.message, checked.source.line_of(warning.span))


def _pitfall(checked: CheckedSpec, plan: Plan, warning: Diagnostic) -> Caution:
    """Return a doubt about what the text can affect, or only a warning if the check does not use that text."""
    line = checked.source.line_of(warning.span)
    kind = SpecDoubt.TRIVIAL_FORMULA if warning.code in TRIVIAL_FORMULAS else SpecDoubt.DIFFERS_FROM_PYTHON
    concerns = _properties_at(checked, warning.span)
    is_left_out = bool(concerns) and concerns[0] not in selected_kinds(checked, plan)
    if is_left_out or (warning.span and is_in_switched_off_code(checked.spec, warning.span, plan.configuration)):
        return Caution("vacuity", warning.message, line)
    return doubt(kind, warning.message, line, warning.help, concerns)


def _properties_at(checked: CheckedSpec, span: Span | None) -> list[str]:
    """Return the name of the property whose declaration contains a span, if any."""
    declarations = {**checked.properties, DEADLOCK: checked.final} if checked.final else checked.properties
    return [name for name, one in declarations.items() if span and one and one.span.start <= span.start < one.span.end]


def _built_in_names(checked: CheckedSpec, plan: Plan) -> Iterator[Caution]:
    """Warn about a property that has a built-in name. That is no doubt, since a pass shows that both hold."""
    only = plan.configuration.only
    for name in (*IMPLICIT, "deadlock"):
        if name in checked.properties and (only is None or name in only):
            text = f"`{name}` is also a built-in property, and is reported as violated if either is; rename it"
            yield Caution("vacuity", text, checked.source.line_of(checked.properties[name].span))


def _replaced(checked: CheckedSpec, entries: Iterable[tuple[str, syntax.Node]]) -> Iterator[Caution]:
    source = checked.source
    latest: dict[str, syntax.Node] = {}
    for key, node in entries:
        if earlier := latest.get(key):
            text = f"`{source.words(earlier.span)}` has no effect, because `{source.words(node.span)}` replaces it"
            line = source.line_of(earlier.span)
            if earlier == node or (isinstance(node, syntax.Setting) and node.value == syntax.Name("every")):
                yield Caution("vacuity", text, line)  # What the earlier one asks for is checked all the same.
            else:
                yield doubt(SpecDoubt.REPLACED_SETTING, text, line, SpecDoubt.REPLACED_SETTING.statement)
        latest[key] = node


def _has_faults_outside(plan: Plan, process: str) -> bool:
    settings = plan.configuration
    return bool(settings.counted_network_faults() or settings.faulty_sets() - {process})
