"""Prints the reason that several unknown rules share only once.

One template without a match makes every rule about its event unknown, each with the same problem and remedy. The later
rules refer to the first instead:

    unknown   one_order  setup
              As for `known_nodes`.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from dscheck.traces.finding import TraceFinding, TraceOutcome, is_of_rule
from dscheck.traces.wording.rule_summaries import is_rule_summary


def without_repeated_reasons(findings: Iterable[TraceFinding]) -> Iterator[TraceFinding]:
    """Yield the findings, with a reference in place of the lines that an earlier unknown rule has in its reason."""
    first_rules: dict[str, str] = {}  # by line
    for finding in findings:
        if finding.outcome is not TraceOutcome.UNKNOWN or not is_of_rule(finding):
            yield finding
            continue
        lines = []
        earlier_rules: dict[str, None] = {}
        for line in finding.reason.split("\n"):
            first_rule = first_rules.setdefault(line, finding.check)
            if first_rule == finding.check or is_rule_summary(line):  # A summary counts the rule's own events.
                lines.append(line)
            else:
                earlier_rules[f"`{first_rule}`"] = None
        if earlier_rules:
            lines.append(f"As for {' and '.join(earlier_rules)}.")
        yield replace(finding, reason="\n".join(lines))
