"""Small random protocols whose nodes broadcast two waves of votes. Only quorums read them, so most can be masked."""

from random import Random

_GUARDS = ["r == round", "r == round", "r >= round", "r > round", "r <= round"]
_CRASH = "faults:\n    crash up to 1 of Node\n"
ENVIRONMENTS = {
    "calm": "",
    "byzantine": "faults:\n    byzantine up to 1 of Node\n",
    "crash": _CRASH,
    "torn": f"{_CRASH}    torn\n",
    "recovery": f"{_CRASH}    recover up to 1 of Node\n",
    "loss": "network:\n    loss up to 1\n",
    "heal": "network:\n    cut up to 1\n    heal up to 1\n",
}
_PROPERTIES = [
    "invariant same: len({n.round for n in honest(Node) if n.done}) <= 1",
    "invariant first: all(n.done implies n.round == 0 for n in honest(Node))",
    "reachable late: all(n.done and n.round == 1 for n in honest(Node))",
    "step grows: all(n.round >= old(n.round) for n in honest(Node))",
    "bound cheap: sent(Vote) <= 6",
    "always reachable open: any(n.done for n in honest(Node))",
    "eventually decides: all(n.done for n in honest(Node))",
    "progress follows: any(n.done for n in honest(Node)) ~> all(n.ready for n in honest(Node))",
]


def broadcast_votes(seed: int) -> str:
    """Return a spec without a check. Consecutive seeds take the `ENVIRONMENTS` in turn."""
    random = Random(seed)
    environment = list(ENVIRONMENTS)[seed % len(ENVIRONMENTS)]
    nodes = random.choice([2, 3]) if environment in {"calm", "byzantine"} else 2
    durable = random.choice(["durable ", "durable ", ""])
    return f"""protocol Waves
message Vote(r: 0..1) kept, Commit(r: 0..1) kept
process Node[{nodes}]:
    durable var round: 0..1 = 0
    {durable}var voted: bool = false
    {durable}var ready: bool = false
    {durable}var done: bool = false
    fair action vote when not voted:
        voted = true
        send Vote(round) to {random.choice(["Node", "every Node", "others"])}
    {random.choice(["", "fair "])}action skip when round == 0 and not done:
        round = 1{random.choice(["", ", voted = false", ", voted = false, ready = false"])}
    on {random.choice([nodes - 1, 2])} Vote(r) when {random.choice(_GUARDS)} and not ready:
        send Commit(r) to {random.choice(["Node", "others"])}
        ready = true{random.choice(["", ", round = max(round, r)"])}
    on {random.choice([nodes - 1, 2])} Commit(r) when {random.choice(_GUARDS)} and not done:
        done = true
{ENVIRONMENTS[environment]}{random.choice(_PROPERTIES)}
final: true
"""
