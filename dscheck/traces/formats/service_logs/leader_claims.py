"""Finds log lines that announce a leader in a form that is not read as a role, such as `msg="won election"`.

Such a line is harmless if the log also has a proper event for that node and term. Otherwise it may be the second leader
of a term, so the trace must not be accepted.
"""

import re
from bisect import bisect
from collections.abc import Iterator, Mapping
from functools import lru_cache
from itertools import product
from typing import Any, NamedTuple

from dscheck.traces.errors import shortened
from dscheck.traces.events.event import GROUP_SYNONYMS
from dscheck.traces.events.role_names import is_leader
from dscheck.traces.formats.service_logs.log_fields import message_text, uninterpreted_text
from dscheck.traces.formats.service_logs.log_lines import FILE
from dscheck.traces.formats.signals import CLAIM, LEADER_WORD
from dscheck.traces.lazy_pattern import lazy_pattern

_MENTIONS_LEADER = lazy_pattern(LEADER_WORD, re.IGNORECASE)
_TERM_IN_PROSE = lazy_pattern(r"\b(?:term|epoch) #?(\d{1,18})\b", re.IGNORECASE)
_TERM_AS_FIELD = lazy_pattern(r"""(?<![\w.-])(?:term|epoch)["']? ?[=:] ?(\d{1,9})\b""", re.IGNORECASE)

_Leadership = tuple[str | None, str | None, str | None]  # a node, a term and a group; None matches any


class Claim(NamedTuple):
    """A record that announces a leader.

    Attributes:
        position: the number of records with a role up to this one.
    """

    line: int
    position: int
    words: str
    logged: Mapping[str, Any]
    native: Mapping[str, Any]


def leader_claim(text: str, native: Mapping[str, Any]) -> str:
    """Return the words by which the text of a record announces a leader although its role does not, if any."""
    if may_lead(role := str(native.get("role", ""))):
        return ""
    text = text.lower()
    match = CLAIM.search(text.replace(role.lower(), "?") if mentions_leader(role) else text)  # leader->follower
    return match[0] if match else ""


@lru_cache(maxsize=256)
def mentions_leader(role: str) -> bool:
    """Return whether the name of a role may denote a leader."""
    return _MENTIONS_LEADER.search(role) is not None


@lru_cache(maxsize=256)
def may_lead(role: str) -> bool:
    """Like `mentions_leader`, but false for a negation such as `non-leader`."""
    return is_leader(role) is not False


def _leadership(node: Any, native: Mapping[str, Any]) -> _Leadership:
    other = native.get("other", {})
    groups = [native.get("group"), *[other[name] for name in GROUP_SYNONYMS if name in other]]
    group = next((str(name) for name in groups if name is not None), None)
    term = native.get("term")
    return None if node is None else str(node), None if term is None else str(term), group


class LeaderClaims:
    """The claims in one file, and the events that confirm them.

    Attributes:
        records_elections: an event has a role or a term. Otherwise the claims matter only if another file has one.
    """

    def __init__(self) -> None:
        self._claims: dict[tuple[_Leadership, int], tuple[int, str]] = {}
        self._possible_terms: dict[_Leadership, tuple[int, str]] = {}  # claims with a term that was not read
        self._lack_terms: set[str | None] = set()  # the nodes that lead without one
        self._confirmed: set[tuple[str | None, ...]] = set()
        self._groups: set[str | None] = set()
        self._role_count = 0
        # For each node and group, the positions of its roles among all roles, and whether each is a leader's.
        self._roles: dict[str | None, dict[str | None, list[tuple[int, bool]]]] = {}
        self.records_elections = False

    def add_claim(self, claim: Claim, node: Any) -> None:
        """Remember the first claim for each node, term and group, and each one without a term."""
        native = claim.native
        if "term" not in native and (term := _TERM_IN_PROSE.search(message_text(claim.logged))):
            native = {**native, "term": int(term[1])}
        if "term" not in native and (term := _TERM_AS_FIELD.search(uninterpreted_text(claim.logged, (FILE,)))):
            leadership = _leadership(node, {**native, "term": int(term[1])})
            self._possible_terms.setdefault(leadership, (claim.line, claim.words))
        position = 0 if "term" in native else claim.position
        self._claims.setdefault((_leadership(node, native), position), (claim.line, claim.words))

    def add_event(self, native: Mapping[str, Any]) -> None:
        """Take note of an event that has a node."""
        self.records_elections |= "role" in native or "term" in native
        if "role" in native:
            node, term, group = _leadership(native["node"], native)
            leads = may_lead(str(native["role"]))
            self._role_count += 1
            self._roles.setdefault(node, {}).setdefault(group, []).append((self._role_count, leads))
            self._groups.add(group)
            if leads:
                self._confirmed.update(product((node, None), (term, None), (group, None)))
                self._lack_terms.update((node, None) if term is None else ())

    def unconfirmed(self) -> Iterator[tuple[int, str]]:
        """Yield the line and the problem of each claim without a matching event."""
        reported = set()
        with_terms = {(key, 0): claim for key, claim in self._possible_terms.items() if key[0] not in self._lack_terms}
        for key, (line, words) in (with_terms | self._claims).items():
            if line not in reported and not self._is_confirmed(*key):
                reported.add(line)
                yield line, f"says {shortened(words)}, but no event gives that node and term a leader's role"

    def _is_confirmed(self, leadership: _Leadership, position: int) -> bool:
        """A claim without a term needs a leader's role directly before or after it, among the roles of its node."""
        node, term, group = leadership
        group = group if group in self._groups else None
        if (node, term, group) not in self._confirmed:
            return False
        if node is None or term is not None:
            return True
        for roles in self._roles[node].values() if group is None else [self._roles[node][group]]:
            after = bisect(roles, (position, True))
            if any(leads for _, leads in roles[max(0, after - 1) : after + 1]):
                return True
        return False
