"""Extends a template to the ids in the preamble of its lines, as in `[order-17] shop.pay - payment accepted`."""

import re
from collections.abc import Iterable
from typing import NamedTuple

from dscheck.language.rules.template_patterns import DISCARD, SKIP

_BRACKETS = re.compile(r"\[(?:(?P<label>[A-Za-z_]++(?:: ?|=))?(?P<word>[\w-]++)|[^\[\]]*+)\](?P<gap>\s++(?=\[))?")
_THREAD = re.compile(r"thread|pool|exec-|process-|^qtp", re.IGNORECASE)
_ANYTHING = f"[{SKIP}]"


class Bracket(NamedTuple):
    """A pair of brackets in a preamble.

    Attributes:
        template: matches it, with a hole if it holds one word.
        adjoins_next: only spaces separate it from the next pair.
    """

    template: str
    is_id: bool
    adjoins_next: bool


def brackets_in(preamble: str) -> tuple[Bracket, ...]:
    """Return the brackets of a preamble, in order."""
    return tuple(map(_bracket, _BRACKETS.finditer(preamble)))


def _bracket(match: re.Match[str]) -> Bracket:
    adjoins_next = bool(match["gap"])
    word = match["word"]
    is_attached = match.string[: match.start()][-1:].strip() not in ("", "]")  # as the process id in `sshd[17]`
    if not word or is_attached:
        return Bracket(_ANYTHING, is_id=False, adjoins_next=adjoins_next)
    label = match["label"] or ""
    is_id = any(map(str.isdigit, word)) and not _THREAD.search(word)
    return Bracket(f"[{label}{DISCARD}]", is_id or label.endswith(" "), adjoins_next)


def with_ids(template: str, preambles: Iterable[tuple[Bracket, ...]]) -> str:
    """Begin a template with the ids that all its lines have.

    The brackets before an id are written too, since its hole would otherwise capture the first of them.
    """
    so_far = ""
    up_to_id = ""
    for column in zip(*preambles, strict=False):
        if len({one.template for one in column}) == 1 and any(one.is_id for one in column):
            so_far += column[0].template
            up_to_id = f"{so_far} {SKIP} "
        else:
            so_far += _ANYTHING
        so_far += " " if all(one.adjoins_next for one in column) else f" {SKIP} "
    return up_to_id + template
