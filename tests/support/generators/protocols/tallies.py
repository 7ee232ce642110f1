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
