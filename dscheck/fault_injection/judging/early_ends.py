"""Decides whether a violation in the log so far may end a run of `dscheck run` early.

The log is verified repeatedly while it grows. To stop is right only if the whole log would be rejected too, and that
can fail in two ways:

- A later line may repair the violation, as an answer does for an open request. `stays_violated` rules that out.
- A later line may change how the earlier ones are read, since a built-in check guesses that from the whole log. `add`
  and `read` fit a counter until a read returns a list. Two leaders of one term conflict until later lines have
  `shard=1` and `shard=2`, which shows that there are several *groups*, each with its own election. `may_end_run` also
  rules that out.

The history of a `[workload]` needs no guess, and an operation that is still open counts as indeterminate, which allows
every outcome that it may yet get.

Any other violation waits for the verification at the end of the run. A *finding* is the result of one built-in check,
or of one rule that the user has written.
"""

from dscheck.fault_injection.config import RunConfig
from dscheck.traces.checks import CHECKS, CONFORMANCE, agreement, linearizability, single_leader
from dscheck.traces.checks.definition import Finality
from dscheck.traces.events.event import GROUP_NAMES
from dscheck.traces.events.stated_meanings import DECIDE, RECOVER
from dscheck.traces.finding import IRREPARABLE, TraceFinding, TraceOutcome, is_of_rule
from dscheck.traces.logs.syntax.service_names import service_of
from dscheck.traces.options import VerifyOptions

_FINALITIES = {check.name: check.finality for check in CHECKS}
_REPAIRABLE = {(check.name, kind) for check in CHECKS for kind in check.repairable}


def awaits_line(finding: TraceFinding) -> bool:
    """Return whether a built-in check only lacks a line, such as the delivery of a message or a replica's entry."""
    return (finding.check, finding.kind) in _REPAIRABLE


def stays_violated(finding: TraceFinding) -> bool:
    """Return whether a finding is a violation however its log goes on, if the lines so far are read as they are now."""
    if finding.outcome is not TraceOutcome.REJECTED:
        return False
    if is_of_rule(finding) or finding.check == CONFORMANCE:
        return bool(finding.data.get(IRREPARABLE))
    return _FINALITIES.get(finding.check) is Finality.FINAL and not awaits_line(finding)


def may_end_run(finding: TraceFinding, config: RunConfig, options: VerifyOptions) -> bool:
    """Return whether a finding `stays_violated`, and rests on no guess that a later line can change."""
    if config.workload and _FINALITIES.get(finding.check) is Finality.IF_PROMPT:
        return finding.outcome is TraceOutcome.REJECTED
    if not stays_violated(finding):
        return False
    if is_of_rule(finding):
        return True
    if finding.check == linearizability.CHECK:
        return options.model is not None or options.object is not None
    if finding.check == single_leader.CHECK:
        return _has_fixed_groups(finding, config)
    if finding.check == agreement.CHECK:
        return not _may_withdraw(options)
    return True


def _may_withdraw(options: VerifyOptions) -> bool:
    """Return whether a recovery may have an index, above which its node withdraws its decisions."""
    if DECIDE.name not in map(str.lower, options.words.values()):  # The lines state their own meanings.
        return True
    texts = [text for text, meaning in options.words.items() if meaning.lower() == RECOVER]
    return any("{index}" in text or text == RECOVER or "index" in options.fields for text in texts)


def _has_fixed_groups(finding: TraceFinding, config: RunConfig) -> bool:
    """Return whether no later line can move the rejected events out of their election."""
    if len(set(map(service_of, config.nodes))) > 1:  # `db-1` and `cache-1` may turn out to elect separately.
        return False
    if "groups" in finding.counts:  # Events without a group are then never compared.
        return True
    # Otherwise the rule file must settle it: either all lines about leaders name a group, or none does.
    templates = (template for event in config.events.values() for template in event.templates)
    declared = [{field.key for field in template.fields} for template in templates]
    has_group = {not keys.isdisjoint(GROUP_NAMES) for keys in declared if keys & {"role", "term"}}
    return len(has_group) == 1
