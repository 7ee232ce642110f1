"""Comparison of two reports, result by result. Time and memory use are ignored."""

from collections import Counter
from collections.abc import Iterator

from dscheck.base.diagnostics import Severity
from dscheck.base.wording import counted
from dscheck.report.text.assumptions import caveats_of_passes
from dscheck.report.text.columns import printable
from dscheck.report.text.run_ending import with_length
from dscheck.report.text.status import status
from dscheck.results.verdict import CheckResult, Report
from dscheck.traces.verdict import TraceReport

_GOOD = {"met", "accepted"}
_Facts = dict[str, str]  # The compared attributes of one result. The empty key holds its verdict.


def differences_as_text(old: Report | TraceReport, new: Report | TraceReport) -> tuple[str, bool]:
    """Return the differences as text, followed by what the new passes rest on, and whether there is a regression."""
    before = _by_name(old)
    after = _by_name(new)
    changed = [name for name in before | after if before.get(name) != after.get(name)]
    lines = []
    regressions = 0
    for name in changed:
        old_facts = before.get(name, {"": "new"})
        new_facts = after.get(name, {"": "missing"})
        regressions += old_facts[""] in {*_GOOD, "new"} and new_facts[""] not in _GOOD
        lines.append(f"{name}: {' → '.join(dict.fromkeys((old_facts[''], new_facts[''])))}")
        keys = [key for key in old_facts | new_facts if key and old_facts.get(key) != new_facts.get(key)]
        if name in before and name in after:
            lines += [f"    {key}: {old_facts.get(key, 'none')} → {new_facts.get(key, 'none')}" for key in keys]
    lines += _warnings(new)
    lines += map(str, caveats_of_passes(new))
    lines.append(f"{counted(len(before | after), 'result')}: {len(changed)} changed, {regressions} regressed")
    return "".join(f"{printable(line)}\n" for line in lines), bool(regressions)


def _warnings(report: Report | TraceReport) -> Iterator[str]:
    for file in report.files if isinstance(report, Report) else ():
        for diagnostic in file.diagnostics:
            if diagnostic.severity is Severity.WARNING:
                yield f"{file.path}: warning: {diagnostic.message}"


def _by_name(report: Report | TraceReport) -> dict[str, _Facts]:
    """Number the results that share a name, so that a later one cannot hide an earlier one."""
    seen: Counter[str] = Counter()
    results = {}
    for name, facts in _facts(report):
        seen[name] += 1
        results[name if seen[name] == 1 else f"{name} ({seen[name]})"] = facts
    return results


def _facts(report: Report | TraceReport) -> Iterator[tuple[str, _Facts]]:
    if isinstance(report, TraceReport):
        yield from ((error.file, {"": "unreadable"}) for error in report.errors)
        for trace in report.traces:
            yield from (
                (f"{trace.name} {finding.check}", {"": str(finding.outcome), "kind": finding.kind})
                for finding in trace.answered
            )
            if not trace.answered:
                yield trace.name, {"": str(trace.outcome)}
        if report.interrupted or not (report.traces or report.errors):
            yield "verification", {"": "incomplete"}
        return
    for file in report.files:
        if any(diagnostic.severity is Severity.ERROR for diagnostic in file.diagnostics):
            yield file.path, {"": "not checked"}
        for result in file.questions:
            if isinstance(result, CheckResult):
                facts = _of_check(result)
            else:
                facts = {claim.text: claim.value or str(claim.outcome) for claim in result.claims}
            yield f"{file.path} {result.name}", {**facts, "": status(result)[0].lower()}


def _of_check(check: CheckResult) -> _Facts:
    facts = {"expect": check.expect, **check.settings}
    facts |= {f"property {prop.name}": prop.note if prop.greatest else str(prop.outcome) for prop in check.properties}
    facts |= {f"property {run.property}": with_length("violated", run) for run in reversed(check.counterexamples)}
    return facts | {"states": f"{check.statistics.states:,}" if check.statistics.complete else "incomplete"}
