"""Small random protocols whose persistent votes go stale, or only seem to."""

from random import Random

_GUARDS = [
    "t == round",
    "t == round and not done",
    "t >= round",
    "t > round",
    "not done",
    "not done and t <= round",
    "t not in seen",
    "t == round and 1 / (1 + t - round) == 1",
]
_RARE_GUARDS = ["true", "t != round", "1 / (1 + t - round) == 1 and not done"]
_BODIES = [
    "done = true",
    "done = true, round = 1",
    "round = max(round, t)",
    "seen += {t}",
    "seen += {t}, done = true",
    "if t == round:\n            done = true",
    "require t >= round\n        done = true",
]
_SAFETY = [
    "invariant early: all(not (j.done and j.round == 1) for j in honest(Judge))",
    "invariant few: all(len(j.seen) < 2 for j in honest(Judge))",
    "invariant backed: all(j.done implies any(v.next > 0 for v in honest(Voter)) for j in honest(Judge))",
    "reachable late: any(j.done and j.round == 1 for j in honest(Judge))",
    "step grows: all(j.round >= old(j.round) for j in honest(Judge))",
    "invariant settled: quiet implies all(j.done for j in honest(Judge))",
    "invariant unsaid: not all(said(Vote(1), v) for v in Voter)",
    "bound cheap: sent(Vote) <= 4",
]
_LIVENESS = [
    "eventually decides: all(j.done for j in honest(Judge))",
    "eventually moves: all(j.done or j.round == 1 for j in honest(Judge))",
    "progress follows: any(v.next > 0 for v in honest(Voter)) ~> all(j.round == 1 for j in honest(Judge))",
    "always reachable open: all(j.done for j in honest(Judge))",
]
_FINALS = ["final: true", "final: true", "final: all(j.done for j in honest(Judge))", ""]
_CRASH = "crash up to 1 of Judge"
_FAULTS = [[]] * 5 + [[_CRASH], [_CRASH, "recover up to 1 of Judge"], [_CRASH, "torn"]]
_NETWORKS = [[]] * 5 + [["loss up to 1"], ["cut up to 1"], ["cut up to 1", "heal up to 1"]]


def voting_rounds(seed: int) -> str:
    """Return a spec with one check. Bit 0 of the seed adds a Byzantine voter, and bit 1 a liveness property."""
    random = Random(seed)
    is_byzantine = bool(seed & 1)
    faults = random.choice(_FAULTS)
    network = [] if faults and random.random() < 0.8 else random.choice(_NETWORKS)
    is_one_set = not (faults or network) and random.random() < 0.3
    is_large = is_one_set or bool(faults or network)
    voters = 1 if len(faults + network) > 1 and not is_byzantine else 2
    reply = "" if is_one_set else random.choice(["", "", "Ack(t: 0..1) kept", "Ack(t: 0..1)"])
    voter = _voter(random, reply, may_resend=not is_large or voters == 1)
    judge = _judge(random, reply, voters)
    properties = [random.choice(_LIVENESS if seed & 2 else _SAFETY), *random.sample(_SAFETY, random.randrange(2))]
    constraint = "constraint all(j.round == 0 or not j.done for j in honest(Judge))" if random.random() < 0.1 else ""
    lines = [
        "protocol Rounds",
        "message Vote(t: 0..1) kept" + (f", {reply}" if reply else ""),
        *_block(f"process Voter[{voters}]", voter + judge if is_one_set else voter),
        *_block("process Judge[1]", [] if is_one_set else judge),
        *_block("network", network),
        *_block("faults", [*faults, "byzantine up to 1 of Voter"] if is_byzantine else faults),
        *dict.fromkeys(properties),
        random.choice(_FINALS),
        f"check c: {constraint} expect holds\n",
    ]
    text = "\n".join(lines)
    return text.replace("Judge", "Voter") if is_one_set else text


def _block(head: str, members: list[str]) -> list[str]:
    return [f"{head}:", *(f"    {member}" for member in members)] if members else []


def _voter(random: Random, reply: str, *, may_resend: bool) -> list[str]:
    starts = random.random() < 0.2
    members = [
        f"var next: 0..2 = {int(starts)}",
        f"{_fairness(random)}action vote when next < 2:\n        send Vote(next) to Judge\n        next += 1",
    ]
    if random.random() < 0.7:  # Otherwise `next` tells which votes were sent, so that removing them merges no states.
        members.append("action abstain when next == 0:\n        next = 1")
    if starts:
        members.append("on start:\n        send Vote(0) to Judge")
    if may_resend and random.random() < 0.4:
        members.append(f"{_fairness(random)}action resend when next == 1:\n        send Vote(0) to Judge")
    if reply:
        handlers = [
            " when t >= next:\n        next = t + 1",
            " when next < 2:\n        next = 2",
            ":\n        next = max(next, t)",
            " when t + 1 == next:\n        send Vote(t) to Judge",
        ]
        members.append(f"on Ack(t) from j in Judge{random.choice(handlers)}")
    return members


def _judge(random: Random, reply: str, voters: int) -> list[str]:
    members = [
        f"{random.choice(['', 'durable '])}var round: 0..1 = 0",
        f"{random.choice(['', 'durable '])}var done: bool = false",
        "var seen: set[0..1] = {}",
        f"{_fairness(random)}action advance when round == 0:\n        round = 1{random.choice(['', ', done = false'])}",
    ]
    if random.random() < 0.1:
        members.append("action wrap when round == 1 and done:\n        round = 0")
    if reply and not reply.endswith("kept"):
        members.append("on start:\n        send Ack(1) to Voter")
    members.append(_handler(random, voters, replies=reply.endswith("kept")))
    if random.random() < 0.25:
        members.append(_handler(random, voters, replies=False))
    return members


def _handler(random: Random, voters: int, *, replies: bool) -> str:
    guard = random.choice(_RARE_GUARDS if random.random() < 0.2 else _GUARDS)
    body = random.choice(_BODIES)
    if replies:
        body += "\n        send Ack(t) to Voter"
    threshold = random.choice([1, voters, voters, f"({voters} - round)"])
    heads = [
        f"{threshold} Vote(t) when {guard}",
        f"{threshold} Vote(t) when {guard}",
        f"{threshold} Vote(t) from Q when {guard} and len(Q) > round",
        f"Vote(t) when {guard}",
        f"Vote(t) when {guard} and all(signed(Vote(t), v) for v in Voter)",
        f"{voters} Vote(each w) when {random.choice(['not done', 'round == 0'])}",
    ]
    head = random.choice(heads)
    if "each" in head:
        body = f"let t = max(w[q] for q in w)\n        {body}"
    return f"{random.choice(['', '', '', 'strong fair '])}on {head}:\n        {body}"


def _fairness(random: Random) -> str:
    return random.choice(["", "fair ", "fair "])
