"""Tells the names of leaders' roles from others, and those of an election from an application's own."""

import re

from dscheck.base.lazy_pattern import lazy_pattern

LEADER_WORDS = ("leader", "leading", "master", "primary")
_NEGATIONS = (
    "no", "non", "not", "pre", "ex", "former", "lost", "stopped", "standby", "backup", "deputy", "candidate",
    "follower", "following",
)  # fmt: skip
_NEUTRAL = (
    "state", "role", "status", "mode", "raft", "node", "server", "cluster", "is", "the", "now", "new", "current",
    "active", "became", "elected",
)  # fmt: skip
# The roles of high-availability pairs and of Raft's members without a vote. They show that there is an election.
_MEMBER_ROLES = frozenset({"active", "passive", "learner", "voter", "nonvoter"})
# What else a former leader may call itself. Programs without an election use these words too.
_IDLE_ROLES = frozenset({
    "", "none", "unknown", "idle", "inactive", "observer", "observing", "witness", "arbiter", "member", "worker",
    "init", "initializing", "starting", "startup", "joining", "recovering", "syncing", "waiting", "electing",
    "demoted", "deposed", "steppeddown", "draining", "stopping", "stopped", "shutdown", "down", "offline", "dead",
    "crashed", "failed", "fault", "removed",
})  # fmt: skip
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


def is_member_role(role: str) -> bool:
    """Return whether a role shows that its node takes part in an election, without saying whether it leads."""
    return _bare(role) in _MEMBER_ROLES or any(word in _bare(role) for word in LEADER_WORDS)


def is_idle_role(role: str) -> bool:
    """Return whether a role describes the state of a node, such as `stopped`, rather than a user or a message."""
    return _bare(role) in _IDLE_ROLES


def _bare(role: str) -> str:
    """Return a role in lower case, without punctuation or the name of its enumeration."""
    name = re.sub(r"[^a-z]", "", re.split(r"\.|::", role.casefold())[-1])
    return re.sub(r"\A(?:raft|node|state|role)*", "", name)
