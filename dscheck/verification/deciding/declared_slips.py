"""Points out where a failure may be due to the declarations, and not to the program. The outcome stays."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace

from dscheck.base.wording import listed
from dscheck.language.rules.templates import Template
from dscheck.traces.checks import causality, delivery, single_leader
from dscheck.traces.checks.reading_doubts import with_layout_remedy
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.events.node_names import NUMBERED
from dscheck.traces.events.packed_events import nodes_in, packed
from dscheck.traces.finding import (
    TraceFinding,
    advised,
)
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.lifetimes.origins import ORIGIN

_MAX_LISTED = 4
_WORD = re.compile(r"[a-z]{3,}")
_AFFIXES = re.compile(r"^re(?=...)|(?<=...)(?:ing|ed|[dest])+$")
_PREPOSITIONS = frozenset({"for", "from", "the", "with"})
_ID_OF_ONE_MESSAGE = "`msg` is an id of one message. The name of its type belongs in `message`."
# The rejections that a slip in a declaration often causes, by check and kind.
_HINTS: dict[tuple[str, str], str] = {
    (
        single_leader.CHECK,
        FindingKind.OVERLAP_SEEN,
    ): "If the earlier leader was restarted, declare `action=crash` and `action=recover`.",
    (causality.CHECK, FindingKind.GAP): "If the clock also ticks at other lines, declare those too.",
    (delivery.CHECK, FindingKind.SENT_TWICE): _ID_OF_ONE_MESSAGE,
    (delivery.CHECK, FindingKind.RECEIVED_TWICE): _ID_OF_ONE_MESSAGE,
}


def with_overlapping_declarations(rejection: TraceFinding, translated: Trace, path: str) -> TraceFinding:
    """Name the declarations of the rule file at `path` that match the offending line, if there are several."""
    if not rejection.events:
        return rejection
    place = rejection.events[0].place
    events = packed(translated.events)
    at_line = (translated.events[at] for at in np.flatnonzero(events.lines() == place.line).tolist())
    origins = (event.other[ORIGIN] for event in at_line if event.place == place)
    templates = (origin.match.template for origin in origins if origin.declared)
    names = list(dict.fromkeys(f"`{one.event}` ({one.origin(path)})" for one in templates))
    if len(names) < 2:
        return rejection
    text = f"several declarations match this line, and each gives an event: {listed(names, _MAX_LISTED)}"
    return advised(rejection, text)


def with_unread_send(
    rejection: TraceFinding, templates: Sequence[Template], unread: Iterable[tuple[Place, str]]
) -> TraceFinding:
    """Cite the line that may log a missing send: of the `unread` lines of its node, the nearest that is like a send."""
    sends = [template for template in templates if _may_be_send(template)]
    of_others = {stem for template in templates if template not in sends for stem in _stems(template.words)}
    telling = {stem for template in sends for stem in _stems(template.words)} - of_others
    similar = [place for place, message in unread if telling & _stems([message])]
    if not similar:
        return rejection
    step = rejection.events[0].place
    nearest = min(similar, key=lambda place: (place.file != step.file, abs(place.line - step.line)))
    text = f"{nearest} is not read; if it logs this send or a failed attempt, record it as a send too"
    return advised(rejection, text)


def _may_be_send(template: Template) -> bool:
    return any(field.key == "kind" and (field.holes or field.parts == ("send",)) for field in template.fields)


def _stems(texts: Iterable[str]) -> set[str]:
    """Return the words of some texts without their affixes, so that `sends`, `sent` and `resending` are equal."""
    words = {word for text in texts for word in _WORD.findall(text.lower())}
    return {_AFFIXES.sub("", word) for word in words - _PREPOSITIONS}


def with_hint(finding: TraceFinding, trace: Trace) -> TraceFinding:
    """Add to a failure the change of a declaration that may resolve it."""
    finding = with_layout_remedy(trace, finding)
    hint = _HINTS.get((finding.check, finding.kind))
    if finding.kind == FindingKind.MISSING_FIELD:
        hint = "In the rule file, add the field after `as`."
    elif finding.kind in (FindingKind.WRONG_PEER, FindingKind.UNKNOWN_NODE):
        hint = _spelling_of_peers(trace)
    return replace(finding, reason=f"{finding.reason}\n{hint}") if hint else finding


def _spelling_of_peers(trace: Trace) -> str | None:
    """Return a hint if a peer is a bare number such as `2`, and a node is called `node2`."""
    nodes = nodes_in(trace.events)
    peers = set(packed(trace.events).column("peer")).difference(nodes)
    for name in filter(None, map(NUMBERED.fullmatch, nodes)):
        if name[2] in peers:
            return f"If the peer `{name[2]}` is the node `{name[0]}`, declare `peer={name[1]}{{…}}{name[3]}`."
    return None
