"""Tells the names of leaders' roles from others."""

import re

from dscheck.traces.lazy_pattern import lazy_pattern

LEADER_WORDS = ("leader", "leading", "master", "primary")
_NEGATIONS = (
    "no", "non", "not", "pre", "ex", "former", "lost", "stopped", "standby", "backup", "deputy", "candidate",
    "follower", "following",
)  # fmt: skip
_NEUTRAL = (
    "state", "role", "status", "mode", "raft", "node", "server", "cluster", "is", "the", "now", "new", "current",
    "active", "became", "elected",
)  # fmt: skip
ARROW = lazy_pattern(r"[-=]>|→")
_LEADER = "|".join(LEADER_WORDS)
_FILLER = f"(?:{'|'.join(_NEUTRAL)})*"
_PLAIN_LEADER = lazy_pattern(f"{_FILLER}(?:{_LEADER}){_FILLER}")
_NEGATED_LEADER = lazy_pattern(f"{_FILLER}(?:{'|'.join(_NEGATIONS)}){_FILLER}(?:{_LEADER}){_FILLER}")


def is_leader(role: str) -> bool | None:
    """Classify a role, ignoring case, padding and punctuation.

    Returns:
        True for `leader`, `StateLeader`, `Role.MASTER` and the like; False for `pre-leader` and for unrelated names;
        None for a name that mentions leadership in another way, such as `LEADER_ELECTION`.
    """
    role = ARROW.split(role)[-1]  # candidate->leader
    letters = re.sub(r"[^a-z]", "", role.casefold())
    if not any(word in letters for word in LEADER_WORDS):
        return False
    if _PLAIN_LEADER.fullmatch(letters):
        return True
    words = [word.casefold() for word in re.findall(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])", role)]
    if "to" in words[:-1] and _PLAIN_LEADER.fullmatch("".join(words[words.index("to") + 1 :])):
        return None  # CandidateToLeader, but also ForwardToLeader
    if _NEGATED_LEADER.fullmatch(letters) or not set(words).isdisjoint(_NEGATIONS):
        return False
    is_waiting = not set(words).isdisjoint(("for", "to", "of", "from", "without", "wait", "waiting", "awaiting"))
    return True if letters.endswith(LEADER_WORDS) and not is_waiting else None
