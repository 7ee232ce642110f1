"""Compares the result of a shipped rule file on a generated log with that of its oracle."""

from pathlib import Path

import dscheck
from dscheck.traces.account import Cause
from tests.support.generators.damaged_logs import Log
from tests.support.oracles.rule_files import violated
from tests.support.oracles.rule_files.plain_evaluation import rejecting_rules, rules_of

# The other rules assume these, so their results may differ from the oracle's once one of these rejects the log.
PREMISES = {"survivor", "known_nodes", "cluster_size", "one_client", "new_ids", "once", "delivery"}
BUILT_IN_CHECKS = {"delivery", "mutual-exclusion"}


def assert_formulas_agree(log: Log) -> None:
    """Compare only the formulas, which is quick. The built-in checks are taken to agree."""
    _compare(log, rejecting_rules(log) | (violated(log) & BUILT_IN_CHECKS), set())


def assert_verdicts_agree(log: Log, folder: Path) -> None:
    """Compare the findings of `dscheck.verify` on the text of the log."""
    path = folder / "run.log"
    path.write_text(log.text(), "utf-8")
    constants = dict(log.settings)
    order = constants.pop("delivery", None)
    report = dscheck.verify(
        path,
        rules=rules_of(log.protocol),
        constants=constants,
        delivery=[order] if order else [],
        order="total",
        complete=True,
        finished=log.is_finished and log.protocol != "clock",  # No rule of that file is about the end.
        context=0,
    )
    assert not report.errors, report.errors
    assert log.is_damaged or report.ok, f"{report}\n{log.text()}"
    findings = report.traces[0].findings
    rejected = {one.check for one in findings if one.outcome == "rejected"}
    # A rule may have nothing to test, as `one_leader` has if nobody leads yet.
    undecided = {one.check for one in findings if one.outcome == "unknown" and one.cause is not Cause.VACUOUS}
    _compare(log, rejected, undecided)


def _compare(log: Log, rejected: set[str], undecided: set[str]) -> None:
    names = violated(log)
    assert log.is_damaged or not names, f"a correct run violates {names}\n{log.text()}"
    unspecified = {name.removesuffix("?") for name in names if name.endswith("?")}
    expected = {name for name in names if not name.endswith("?")}
    if expected & rejected & PREMISES:
        return
    difference = f"expected {expected}, rejected {rejected}, unknown {undecided}"
    details = f"{difference}, with {log.settings}, finished={log.is_finished}\n{log.text()}"
    assert rejected - unspecified == expected, details
    assert undecided <= unspecified, details
