"""Finds the *lead* of an entry: the text between the start of a message and a template that begins with the entry.

    10:00:01 INFO [n1] SET x 1 committed at index 7

`{entry} committed at index {index}` captures `1`, and its lead is `SET x `. `{entry...}` captures `SET x 1`.
The readers remove the time and the level. A label such as `[n1]` goes later, when the node of the line is known.
"""

import re
from collections.abc import Sequence
from contextlib import suppress

from dscheck.traces.events.stated_meanings import END_OF_LEAD
from dscheck.traces.logs.meaning.entries import LocatedMessage, entry_of_text
from dscheck.traces.logs.syntax.service_logs.key_values import DamagedLine

LEADING_WORD, LEADING_PHRASE = "{entry}", "{entry...}"


def without_preamble(start_of_line: str) -> str:
    """Return the start of a line's message."""
    with suppress(DamagedLine):
        time = entry_of_text(start_of_line).heading[1]
        return LocatedMessage(start_of_line, has_preamble=True, time=time).read() or ""
    return start_of_line


def lead_of(match: re.Match[str], hole: str, *, is_whole_line: bool = True) -> str:
    """Return the message before a capture with `END_OF_LEAD`, or an empty string if the capture begins it."""
    text = match.string[: match.end(hole)]
    lead = (without_preamble(text) if is_whole_line else text)[: -len(match[hole])]
    return lead + END_OF_LEAD if lead.strip() else ""


def without_labels(texts: Sequence[str], nodes: Sequence[str], *, even_bare: bool = False) -> Sequence[str]:
    """Remove a first `[n1]`, `n1:` or `node=n1` from some texts, if each has one that names its own node.

    Args:
        even_bare: also remove a mere `n1`, which may be the first word of an entry.
    """
    labels = {node: _label_of(node, even_bare=even_bare) for node in set(nodes)}
    found = [labels[node].match(text) for text, node in zip(texts, nodes, strict=True)]
    return [match.string[match.end() :] for match in found if match] if all(found) else texts


def _label_of(node: str, *, even_bare: bool) -> re.Pattern[str]:
    name = re.escape(node)
    return re.compile(rf"(?:\[{name}\]:?|[\w.]+={name}|{name}:{'?' * even_bare}) +")
