"""Finds the receivers of a multicast, whose list may go on after the capture `{to}`."""

import re
from collections.abc import Sequence

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.meaning.word_classes import WHO, classes_in
from dscheck.traces.logs.syntax.name_lists import names_in_list

_DIGITS = lazy_pattern(r"\d+")
# What follows the first receiver in `to 2 and 3`, `to P2, P3` or `to host 2 & host 3`
_NEXT_PEER = lazy_pattern(
    r"(?:\s*[,&+/]\s*(?:and\s+)?|\s+and\s+|(?P<space>\s+))(?P<first>[\w.:-]*\w)(?: (?P<second>\w+))?"
)
# A number that counts something, as in `to 2, 3 bytes` or `to 2, 1 entry`
_AMOUNT = lazy_pattern(r"[\s,]+\d+ (?:[kKMG]?i?B|ms|byte|entry|[a-z]{2,}[^\Wisu]s)\b(?![=:])")


def listed_peers(peer: str, following: str) -> str:
    """Return the start of the text after a receiver in which further ones may be, without a value such as a clock."""
    is_numbered = _DIGITS.search(peer) is not None
    end = 0
    while (found := _NEXT_PEER.match(following, end)) and not _AMOUNT.match(following, end):
        group = "second" if found["second"] and _is_label(found) else "first"
        has_digits = _DIGITS.search(found[group]) is not None
        if has_digits and found["space"] and not is_numbered:  # `to alice at 17`
            break
        end = found.end(group)
        if is_numbered and not has_digits:  # `to 2 at 17`
            break
    return following[:end]


def receivers(peer: str, following: str, nodes: Sequence[str]) -> list[str]:
    """Return the receivers in a capture and in the text that follows it."""
    peers = [peer] if peer in nodes else names_in_list(peer)
    while peers and (found := _NEXT_PEER.match(following)):
        group = _group_of_peer(found, peers[0], nodes)
        if group is None:
            is_open = len(peers) > 1 and "and" in found[0].split()  # `to 2, 3 and others`
            return [*peers, found["first"]] if is_open else peers
        peers.append(found[group])
        following = following[found.end(group) :]
    return peers


def _is_label(found: re.Match[str]) -> bool:
    """Return whether the first word of a match of `_NEXT_PEER` is one like `host`."""
    return not found["space"] and WHO in classes_in(found["first"])


def _group_of_peer(found: re.Match[str], peer: str, nodes: Sequence[str]) -> str | None:
    """Return the group of a match of `_NEXT_PEER` that names another receiver, if one does."""
    shape = _DIGITS.sub("0", peer)
    names = ["first", "second"] if _is_label(found) else ["first"]
    for name in filter(found.__getitem__, names):
        if found[name] in nodes or _DIGITS.sub("0", found[name]) == shape:
            return name
    return None
