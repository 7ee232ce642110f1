"""Bounds that make a check smaller, and the spec that results from pasting them.

A trial checks the very text that the report prints. So pasting it gives the same outcome and number of states.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import field, replace
from itertools import count

from dscheck.base.property_kinds import KINDS, Claim
from dscheck.base.record import record
from dscheck.base.source import SourceFile, Span
from dscheck.language.analysis import read_spec
from dscheck.language.checked import CheckedSpec
from dscheck.language.formatting.expressions import format_expression
from dscheck.language.formatting.nodes import format_node
from dscheck.model_checking.model.plans import Plan, plans_of
from dscheck.model_checking.model.selected_properties import DEADLOCK, selected_kinds
from dscheck.model_checking.model.system import System
from dscheck.model_checking.verdicts.expectations import expected_property
from dscheck.results.verdict import TrialBound

Lower = Callable[[CheckedSpec, Plan], System]
_SHOWN_BY_A_RUN = frozenset({Claim.SAFETY, Claim.LIVENESS})


@record
class Bounds:
    """Changes to a spec and to one of its checks.

    Attributes:
        edits: New texts for parts of the spec, each within one line.
        settings: Settings that the check gains, or that replace its own. An empty text removes one.
        constraints: Formulas that the check gains.
        left_out: What the changes exclude, as noun phrases.
        has_fewer_processes: Whether the result is another system, and not a part of the original one.
        has_other_constants: Whether a constant that seems to be a mere limit is lowered.
        is_safety_only: Whether deadlock and liveness are not checked, since the search would stop at their violation.
        omits_liveness: Whether liveness is not checked, since a constraint would leave it unknown.
        amounts: For each variable, the greatest of the kept values that a step may add to it or store in it.
        room: For each variable, how far a constraint lets it move from its initial value.
    """

    edits: Mapping[Span, str] = field(default_factory=dict)
    settings: Mapping[str, str] = field(default_factory=dict)
    constraints: tuple[str, ...] = ()
    left_out: tuple[str, ...] = ()
    has_fewer_processes: bool = False
    has_other_constants: bool = False
    is_safety_only: bool = False
    omits_liveness: bool = False
    amounts: Mapping[str, int] = field(default_factory=dict)
    room: Mapping[str, int] = field(default_factory=dict)

    @property
    def clauses(self) -> list[str]:
        """The settings and constraints as a check declares them."""
        settings = (f"{key} = {value}" for key, value in self.settings.items() if value)
        return [*settings, *(f"constraint {formula}" for formula in self.constraints)]


def combined(parts: Collection[Bounds]) -> Bounds:
    """Return the bounds that make all of these changes."""
    return Bounds(
        {span: text for part in parts for span, text in part.edits.items()},
        {key: text for part in parts for key, text in part.settings.items()},
        tuple(formula for part in parts for formula in part.constraints),
        tuple(dict.fromkeys(phrase for part in parts for phrase in part.left_out)),
        any(part.has_fewer_processes for part in parts),
        any(part.has_other_constants for part in parts),
        any(part.is_safety_only for part in parts),
        any(part.omits_liveness for part in parts),
    )


@record
class BoundedCheck:
    """A check under bounds, and the lines that turn the original spec into `checked`.

    `omitted` are the properties of the original check that it does not select.
    """

    checked: CheckedSpec
    plan: Plan
    system: System
    lines: tuple[TrialBound, ...]
    omitted: tuple[str, ...]


def bounded_check(checked: CheckedSpec, plan: Plan, bounds: Bounds, lower: Lower) -> BoundedCheck:
    """Paste the bounds into a copy of the spec, as a further check, and lower that.

    Raises:
        SpecError: The spec is invalid under these bounds.
    """
    source = checked.source
    name = _unused_name(source, plan)
    edited = dict(_edited_lines(source, bounds.edits))
    check = _check_line(checked, plan, name, bounds)
    lines = (edited.get(number, line) for number, line in enumerate(source.text.split("\n"), start=1))
    pasted = read_spec(replace(source, text="\n".join((*lines, check, ""))))
    (own,) = plans_of(pasted, {}, lambda other: other == name)
    own = replace(own, awaited=plan.awaited)
    changes = (*(TrialBound(text, number) for number, text in edited.items()), TrialBound(check))
    kept = selected_kinds(pasted, own)
    omitted = tuple(name for name in selected_kinds(checked, plan) if name not in kept)
    return BoundedCheck(pasted, own, lower(pasted, own), changes, omitted)


def _unused_name(source: SourceFile, plan: Plan) -> str:
    stem = f"{plan.name.partition('[')[0]}_bounded"
    names = (f"{stem}{number if number > 1 else ''}" for number in count(1))
    return next(name for name in names if name not in source.text)


def _edited_lines(source: SourceFile, edits: Mapping[Span, str]) -> Iterator[tuple[int, str]]:
    """Yield the number and the new text of each line that changes."""
    by_line = defaultdict(list)
    for span in sorted(edits):
        by_line[source.line_of(span)].append(span)
    for number, spans in by_line.items():
        text, offset = source.line(number), source.line_starts[number - 1]
        for span in reversed(spans):
            text = text[: span.start - offset] + edits[span] + text[span.end - offset :]
        yield number, text


def _check_line(checked: CheckedSpec, plan: Plan, name: str, bounds: Bounds) -> str:
    """Declare the check with its bounds. It includes the settings of the command line, so it needs no `--set`."""
    settings = {override.name: format_expression(override.value) for override in plan.overrides}
    settings |= bounds.settings
    has_liveness = not (bounds.is_safety_only or bounds.omits_liveness)
    settings |= _selection(checked, plan, _SHOWN_BY_A_RUN if has_liveness else {Claim.SAFETY})
    if bounds.is_safety_only or (plan.awaited is not None and not plan.configuration.deadlock):
        settings[DEADLOCK] = "false"
    constraints = (*(checked.source.words(one.span) for one in plan.configuration.constraints), *bounds.constraints)
    clauses = [f"from {plan.prefix[-1].name.name}"] if plan.prefix else []
    clauses += Bounds(settings=settings, constraints=constraints).clauses
    return " ".join(filter(None, (f"check {name}:", ", ".join(clauses), f"expect {format_node(plan.expectation)}")))


def _selection(checked: CheckedSpec, plan: Plan, claims: Iterable[Claim]) -> dict[str, str]:
    """Select the properties with these claims. That a goal is out of reach under bounds, for one, shows nothing."""
    kinds = selected_kinds(checked, plan)
    expected = (expected_property(plan.expectation) or "").removeprefix("tight ")
    declared = [name for name in kinds if name in checked.properties]
    kept = [name for name in declared if name == expected or KINDS[kinds[name]].claim in claims]
    return {} if len(kept) == len(checked.properties) else {"only": f"{{{', '.join(kept)}}}"}
