"""Tiny protocols whose quorum handlers count ordinary messages, under each kind of fault, with and without time."""

from random import Random

from tests.support.generators.protocols.voting import block

_VOTERS = [
    ["on start:", "send Vote(1) to Chair"],
    ["on start:", "send Vote(0) to Chair", "send Vote(1) to Chair"],
    ["fair action vote when round == 0:", "round = 1", "send Vote(1) to Chair"],
    ["action vote(v in 0..1) when round == 0:", "round = 1", "send Vote(v) to Chair"],
    ["on Ask(v):", "send Vote(v) to Chair"],
    ["on Ask(v):", "if v >= round:", "    round = v", "    send Vote(v) to Chair"],
]
_GUARDS = ["true", "x < 2", "x == 0", "x == 1", "x == 1", "x != 1", "x == {value}", "x == {value}", "x <= {value}"]
_ASSIGNMENTS = ["x = min(x + 1, 2)", "x = min(x + 1, 2)", "x = 2", "x = (x + 1) % 3", "x = 1 + {value}", "pass"]
_RESTART = ["crash up to 1 of Chair", "recover up to 1 of Chair"]
_FAULTS = [
    ([], []),
    (["loss up to 1"], []),
    (["duplicate up to 1"], []),
    (["cut up to 1", "heal up to 1"], []),
    (["cut up to 1 drop", "heal up to 1"], []),
    ([], ["crash up to 1 of Chair", "crash up to 1 of Voter"]),
    ([], _RESTART),
    ([], [*_RESTART, "torn"]),
    (["reset"], [*_RESTART, "crash up to 1 of Voter"]),
    (["capacity 2 block"], []),
]
_PAUSE = ([], ["pause up to 1 of Chair for 1..2"])
_SAFETY = ["invariant never_{n}: Chair.x != {n}", "invariant never_quiet_at_{n}: quiet implies Chair.x != {n}"]
_LIVENESS = ["eventually reaches_{n}: Chair.x == {n}", "eventually always avoids_{n}: Chair.x != {n}"]


def _handler(random, *, asks):
    threshold = random.choice(["1", "2", "2", "2", "(2 if x == 0 else 1)"])
    head, value = random.choice(
        [*[("Vote(v)", "v")] * 4, ("Vote(each v)", "min(values(v))"), ("Vote(v) from Q", "min(v, len(Q) - 1)")]
    )
    guard = random.choice(_GUARDS).format(value=value)
    body = [random.choice(_ASSIGNMENTS).format(value=value)]
    if asks and random.random() < 0.5:
        body += ["if not asked:", "    asked = true", "    send Ask(1) to Voter"]
    if random.random() < 0.2:
        body += ["send Done to Voter"] * random.choice([1, 2])
    head = f"on {threshold} {head}"
    return random.choice(
        [
            [f"{head} when {guard}:", *body],
            [f"{head} when {guard}:", *body],
            [f"{head}:", f"require {guard}", *body],
            [f"{head}:", f"if not ({guard}): defer", *body],
        ]
    )


def random_tally_spec(seed, *, timed=False, liveness=False, voters=2):
    """Return a spec in which symmetric voters send ordinary votes to a chair, often before it can use them."""
    random = Random(seed)
    models = [*_FAULTS, _PAUSE] if timed else _FAULTS
    network, faults = models[seed % len(models)]
    voter = random.choice(_VOTERS)
    asks = voter[0].startswith("on Ask")
    steps = [_handler(random, asks=asks) for _ in range(random.choice([1, 1, 2]))]
    members = [f"{random.choice(['', 'durable '])}var x: 0..2 = 0", "durable var asked: bool = false"]
    start = ["send Ask(0) to Voter"] * asks
    if timed:
        members += [f"timer wake = {random.choice(['1', '2', '1..2'])}", "timer limit = 3", "var at_limit: 0..3 = 3"]
        start += ["start wake", "start limit"]
        steps += [["on timeout wake:", "x = max(x, 1)"], ["on timeout limit:", "at_limit = x"]]
        network = [*network, f"delay {random.choice(['0..1', '1', '1..2', '0..inf'])}"]
    elif random.random() < 0.7:
        steps.append([f"{random.choice(['', 'fair '])}action wake when x == 0:", "x = 1"])
    if random.random() < 0.3:
        network = [*network, "order fifo"]
    properties = [*_SAFETY, *_LIVENESS * liveness, *["invariant limit_not_{n}: Chair.at_limit != {n}"] * timed]
    chair = [line for step in (["on start:", *start], *steps) for line in block(step)]
    lines = [
        "protocol Tallies",
        "message Vote(v: 0..1), Ask(v: 0..1), Done",
        *block([f"process Voter[{voters}]:", "var round: 0..1 = 0", *block(voter), "on Done: pass"]),
        *block(["process Chair:", *members, *chair]),
        *block(["network:", *network]),
        *block(["faults:", *faults]),
        *(line.format(n=n) for line in properties for n in range(3)),
        *[f"final: Chair.x {random.choice(['==', '!='])} {random.randrange(3)}"] * (random.random() < 0.7),
    ]
    return "\n".join(lines) + "\n"


_PEER_GUARDS = ["t == term and not won", "t == term and not won", "t == term", "t >= term", "t > term", "not won"]
_PEER_BODIES = ["won = true", "won = true", "won = true, term = t", "won = not won"]
_PEER_FAULTS = [
    ([], []),
    (["loss up to 1"], []),
    (["duplicate up to 1"], []),
    (["cut up to 1 drop", "heal up to 1"], []),
    (["cut up to 1", "heal up to 1"], []),
    ([], ["crash up to 1"]),
    ([], ["crash up to 1", "recover up to 1"]),
    (["reset"], ["crash up to 1", "recover up to 1"]),
]


def random_peer_tally_spec(seed, *, timed=False):
    """Return a spec in which peers vote in rising terms. Most old votes stay useless, but some specs revive them."""
    random = Random(seed)
    models = [*_PEER_FAULTS, ([], ["pause up to 1 for 1..3"])] if timed else _PEER_FAULTS
    network, faults = models[seed % len(models)]
    network = [*network, *["order fifo"] * (random.random() < 0.3), *["delay 1..2"] * timed]
    members = [f"{random.choice(['', 'durable '])}var term: 0..2 = 0", "var won: bool = false"]
    members.append("durable var rounds: 0..2 = 0")
    request = random.choice(
        ["send Vote(term, won) to Node", "send Vote(term, won) to others", "send Ask(term) to others"]
    )
    advance = ["rounds += 1, term = min(term + 1, 2)", request, "won = false"]
    steps = [["on Ask(t) from q:", "if t >= term: send Vote(t, won) to q"]] * ("Ask" in request)
    if timed:
        members.append("timer next = 2..3")
        steps += [["on start:", "start next"], ["on timeout next:", *advance, "if rounds < 2: start next"]]
    else:
        steps.append(["action next when rounds < 2:", *advance])
    for _ in range(random.choice([1, 1, 2])):
        threshold = random.choice(["1", "2", "(2 if term < 2 else 1)"]) if request.endswith("Node") else "1"
        fields, extra = random.choice([("t, w", ""), ("t, w", " and not w"), ("t, each w", "")])
        head = f"on {threshold} Vote({fields}) when {random.choice(_PEER_GUARDS)}{extra}:"
        steps.append([head, random.choice(_PEER_BODIES)])
    if random.random() < 0.25:
        steps.append(["action relapse when term == 2 and won:", "term = 1, won = false"])
    claims = [
        "invariant one_winner: count(p in Node if p.won and p.term == 1) <= 1",
        "invariant no_late_win: forall p in Node: not (p.won and p.term < p.rounds)",
        "invariant settled: quiet implies forall p in Node: p.won or p.term != 1",
        "step stays: forall p in Node: old(p.won) and p.term == old(p.term) implies p.won",
        "reachable both: forall p in Node: p.won and p.term == 2",
        "final: exists p in Node: p.won",
        *["bound few: delivered(Vote) <= 3"] * (not timed),
    ]
    lines = [
        "protocol Peers",
        "message Ask(t: 0..2), Vote(t: 0..2, w: bool)",
        *block(["process Node[2]:", *members, *(line for step in steps for line in block(step))]),
        *block(["network:", *network]),
        *block(["faults:", *faults]),
        *random.sample(claims, 2),
    ]
    return "\n".join(lines) + "\n"
