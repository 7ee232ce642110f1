"""Finds the text with which a line may continue a declared value.

did cmd=SET x term=2          `entry={cmd}` is `SET`, and ` x` may belong to it
sent to 2 and 3, clock 1      `peer={to}` is `2`, and ` and 3` names another receiver
"""

import re
from collections.abc import Callable, Sequence
from functools import lru_cache, partial

from dscheck.language.rules.template_patterns import SKIP
from dscheck.language.rules.templates import Template
from dscheck.traces.logs.templates.leads import lead_of
from dscheck.traces.logs.templates.peer_lists import listed_peers

RestFinder = Callable[[re.Match[str], Sequence[str]], str | None]  # It is given a match, and all texts of its line.


def rest_finder(template: Template) -> RestFinder | None:
    """Return the function that finds the `REST` of a line, or None if `Template.rest_after` does."""
    fields = {field.key: field for field in template.fields}
    if template.begins_with_entry:
        return partial(_with_lead, template, fields["entry"].holes[0])
    if template.may_cut_value:
        keys = fields["entry"].holes[-1:] if "entry" in fields else ()
        return next((partial(_after_pair, template, key) for key in keys if key in template.logged_holes), None)
    if "peer" in fields and "kind" in fields and fields["kind"].parts == ("send",):
        captured = (hole for hole in fields["peer"].holes if hole in template.exact.groupindex)
        return next((partial(_after_peer, hole) for hole in captured), None)
    return None


def _with_lead(template: Template, hole: str, match: re.Match[str], _: Sequence[str]) -> str | None:
    rest = template.rest_after(match)
    lead = lead_of(match, hole)
    return lead + (rest or "").removeprefix(SKIP) if lead else rest


def _after_pair(template: Template, key: str, match: re.Match[str], texts: Sequence[str]) -> str | None:
    rest = template.rest_after(match) or ""
    words = max(text_after_pair(key, text) for text in texts).rstrip(". ")
    return (rest if words in rest else words + rest) or None


def _after_peer(hole: str, match: re.Match[str], _: Sequence[str]) -> str | None:
    end = match.end(hole)
    next_capture = next((start for start, _ in match.regs if start >= end), None)
    return listed_peers(match[hole], match.string[end:next_capture]) or None


def text_after_pair(key: str, text: str) -> str:
    """Return the words between a bare value and the next pair, as ` x 1` in `cmd=SET x 1 term=2`."""
    found = _pair_with_words(key).search(text)
    return "" if found is None else found["words"]


@lru_cache(maxsize=16)
def _pair_with_words(key: str) -> re.Pattern[str]:
    return re.compile(rf"""(?<![\w.]){re.escape(key)}=(?P<value>[^\s"'(\[{{<]\S*+)(?P<words>(?: ++[^\s=]++(?!=))+)""")
