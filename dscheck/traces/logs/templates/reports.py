"""Lines such as `leader n1 is down`. The node that they name is their subject, and need not be their writer."""

from collections.abc import Iterable, Mapping
from typing import Any

from dscheck.language.rules.matches import MATCH, Match
from dscheck.language.rules.templates import Template
from dscheck.traces.events.event import CRASH
from dscheck.traces.logs.meaning.detection.writers import Writer

RECOVER = "recover"
SUBJECT = "@subject"  # replaces `node` among the captures of a report, and is added to its writer


def reported_actions(templates: Iterable[Template]) -> tuple[str, ...]:
    """Return the actions whose lines are reports. Whoever reports a crash may also report the recovery."""
    return (CRASH, RECOVER) if any(action_of(template, {}) == CRASH for template in templates) else (CRASH,)


def action_of(template: Template, values: Mapping[str, str]) -> str | None:
    """Return the declared action of a line with these values, or None."""
    for field in template.fields:
        if field.key == "action" and all(hole in values for hole in field.holes):
            return field.filled(values)
    return None


def node_holes(template: Template) -> tuple[str, ...]:
    """Return the holes that make up the node of an event."""
    return next((field.holes for field in template.fields if field.key == "node"), ("node",))


def mark_report(captures: dict[str, Any], actions: tuple[str, ...]) -> None:
    """Mark a match as a report, in place, if its action is among `actions` and it names the affected node."""
    match: Match = captures[MATCH]
    has_action = any(field.key == "action" for field in match.template.fields)
    if not has_action or action_of(match.template, match.values) not in actions:
        return
    if "node" in node_holes(match.template):  # In `{node}: {q} is down` with `node={q}`, `{node}` is the writer.
        if "node" not in captures:
            return
        captures[SUBJECT] = captures.pop("node")
    captures[MATCH] = match._replace(is_report=True)


def subject_of(writer: Writer) -> str | None:
    """Return the node that the lines of a writer report on, or None."""
    return dict(writer).get(SUBJECT)
