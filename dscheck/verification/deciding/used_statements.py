"""Enters in the findings of a run what its checks and rules have used, and the statements that only the run shows."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from dscheck.traces.checks import CHECKS, CONFORMANCE
from dscheck.traces.checks.read_fields import ReadFields, possible_uses
from dscheck.traces.events.event import Trace
from dscheck.traces.finding import TraceFinding, TraceOutcome, with_statements, with_uses
from dscheck.traces.options import VerifyOptions
from dscheck.traces.statements import Statement, Use
from dscheck.traces.verdict import TraceResult

if TYPE_CHECKING:
    from dscheck.language.rules.terms import RuleFile

_CHECKS = {check.name: check for check in CHECKS}
# Conformance itself reports the names within `args` and `vars`.
_OF_CONFORMANCE = ("args", "vars", "msg", "peer", "step", "step_of", "torn", "f", "key", "value")
_OF_HAPPENS_BEFORE = ("msg", "peer", "vc")


def with_read_fields(findings: Iterable[TraceFinding], trace: Trace) -> Iterator[TraceFinding]:
    """Give the finding of each check that has applied the fields that it has read."""
    fields = ReadFields(trace)
    for finding in findings:
        if finding.outcome is TraceOutcome.NOT_ASKED:
            yield finding
        elif finding.check == CONFORMANCE:
            yield with_uses(finding, *map(Use, _OF_CONFORMANCE))
        else:
            yield with_uses(finding, *fields.uses_of(_CHECKS[finding.check]))


def uses_of_rules(rules: RuleFile) -> Iterator[Use]:
    """Yield the fields that some rules read. Without `as`, the user has asked for no check of any other field."""
    from dscheck.language.rules.terms import Field

    for name in {term.name for term in rules.terms() if isinstance(term, Field)}:
        yield from (Use(name), Use(f"{{{name}}}"))  # It is a field, or a capture that fills one.
    yield from map(Use, _OF_HAPPENS_BEFORE)
    if not rules.has_fields and not rules.templates:
        yield from _uses_of_checks(())


def uses_of_omitted_checks(options: VerifyOptions) -> Iterator[Use]:
    """Yield the fields of the checks that `--checks` leaves out. With it, the user has withdrawn those."""
    if options.checks:
        yield from _uses_of_checks(options.checks)


def _uses_of_checks(selected: tuple[str, ...]) -> Iterator[Use]:
    for check in CHECKS:
        if check.name not in selected:
            yield from possible_uses(check)
    if CONFORMANCE not in selected:
        yield from (Use(field) for field in _OF_CONFORMANCE if field not in _OF_HAPPENS_BEFORE)


def with_entries(result: TraceResult, statements: Iterable[Statement] = (), uses: Iterable[Use] = ()) -> TraceResult:
    """Enter statements and uses that concern a whole run. Each finding gets them, since a review may replace one."""
    statements, uses = tuple(statements), tuple(uses)
    findings = (with_uses(with_statements(finding, *statements), *uses) for finding in result.findings)
    return replace(result, findings=tuple(findings))
