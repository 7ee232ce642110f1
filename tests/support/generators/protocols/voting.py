"""Tiny protocols of votes, retransmissions, certificates and timers, with properties about fairness and quiescence."""

from random import Random

_VOTERS = [
    ["on start:", "send Vote(self) to Chair"],
    ["on start:", "send Vote(1) to Chair"],
    ["fair action vote:", "send Vote(1) to Chair"],
    ["fair action vote:", "send Vote(self) to Chair"],
    ["fair action vote when round == 0 or self == Voter.first:", "round = 1", "send Vote(1) to Chair"],
    ["action vote when round == 0 or self == Voter.first:", "round = 1", "send Vote(1) to Chair"],
    ["fair action vote when round < 1 + self:", "round += 1", "send Vote(round % 2) to Chair"],
    ["fair action vote:", "round = 1", "send Vote(1) to Chair", "round = 0"],
    ["fair action vote:", "if round == 0:", "    send Vote(1) to Chair", "round = self"],
]
_GUARDS = ["true", "true", "x < 2", "x < 2", "x == 0", "x == 1", "x != 1"]
_ASSIGNMENTS = ["x = min(x + 1, 2)", "x = (x + 1) % 3", "x = 0", "x = 2", "x = 1 + {value}", "pass"]
_CERTIFICATES = ["count(q in Voter if signed(Vote(1), q)) >= 2", "all(signed(Vote(v), q) for q in Voter)"]
_TIMER_STATEMENTS = [["start alarm"], ["stop alarm", "start alarm"], ["if x == 0:", "    stop alarm", "start alarm"]]
_BYZANTINE = "byzantine up to 1 of Voter"
_RESTART = ["crash up to 1 of Chair", "recover up to 1 of Chair"]
_FAULTS = [
    ([], []),
    ([], []),
    (["loss up to 1"], []),
    (["cut up to 1"], []),
    (["cut up to 1", "heal up to 1"], []),
    ([], _RESTART),
    ([], [_BYZANTINE]),
    ([], [_BYZANTINE]),
]
_FAULTS_WITH_RESTART = [
    (["cut up to 1"], _RESTART),
    (["cut up to 1", "heal up to 1"], _RESTART),
    (["loss up to 1"], _RESTART),
    ([], [*_RESTART, "torn"]),
    ([], [*_RESTART, _BYZANTINE]),
]
# Only `linked` shows whether a link failed before or after a recovery.
_RECOVERY = ["on recover:", "isolated = not linked(self, Voter.first)"]
_ISOLATION = "invariant never_isolated_at_{n}: not (Chair.isolated and Chair.x == {n})"
_PROPERTIES = """
invariant never_{n}: Chair.x != {n}
invariant never_quiet_at_{n}: not (quiet and Chair.x == {n})
eventually reaches_{n}: Chair.x == {n}
always eventually leaves_{n}: Chair.x != {n} or not up(Chair)
eventually always avoids_{n}: Chair.x != {n}
always reachable can_reach_{n}: Chair.x == {n}"""


def block(lines):
    """Indent all lines but the first. A block without a body is omitted."""
    head, *body = lines
    return [head, *(f"    {line}" for line in body)] if body else []


def _handler(random, *, certificates):
    """Return a handler for `Vote`, usually with a quorum."""
    threshold = random.choice(["", "1 ", "2 ", "2 ", "2 "])
    each = threshold and not certificates and random.random() < 0.3
    fields, value = ("each v", "min(values(v))") if each else ("v", "v")
    guard = random.choice([*_GUARDS, f"x <= {value}"])
    body = [random.choice(_ASSIGNMENTS).format(value=value)]
    if certificates and random.random() < 0.5:
        guard += f" and {random.choice(_CERTIFICATES)}"
    elif certificates:
        body.insert(0, f"require {random.choice(_CERTIFICATES)}")
    return [f"on {threshold}Vote({fields}) when {guard}:", *body]


def random_voting_spec(seed, *, members=(), statement=None, restarts=False):
    """Return a spec in which two voters send persistent votes to a chair.

    Args:
        seed: Determines the protocol.
        members: Additional declarations for both process sets.
        statement: Lines to append to the body of every step.
        restarts: Whether to combine a restart of the chair with a second kind of fault.
    """
    random = Random(seed)
    models = _FAULTS_WITH_RESTART if restarts else _FAULTS
    network, faults = models[seed % len(models)]
    voter = random.choice(_VOTERS)
    chair = [
        _handler(random, certificates=_BYZANTINE in faults and random.random() < 0.6)
        for _ in range(random.choice([1, 1, 2]))
    ]
    if random.random() < 0.5:
        fairness = random.choice(["fair", "fair", "strong fair"])
        chair.append([f"{fairness} action work when {random.choice(_GUARDS[2:])}:", random.choice(_ASSIGNMENTS[:4])])
    timers = ["timer alarm"] * (random.random() < 0.25)
    if timers:
        chair[0] += random.choice(_TIMER_STATEMENTS)
        chair += [["on start:", "start alarm"], ["on timeout alarm:", "x = 2"]]
    network = [*network, *["order fifo"] * (random.random() < 0.3)]
    detector = ["var isolated: bool = false", *block(_RECOVERY)] * (restarts and "cut up to 1" in network)
    extra = statement or []
    lines = [
        "protocol Voting",
        "message Vote(v: 0..1) kept",
        *block(["process Voter[2] ordered:", "var round: 0..2 = 0", *members, *block([*voter, *extra])]),
        *block(
            ["process Chair:", "var x: 0..2 = 0", *timers, *members, *detector]
            + [line for step in chair for line in block([*step, *extra])]
        ),
        *block(["network:", *network]),
        *block(["faults:", *faults]),
        *(_PROPERTIES.format(n=n) for n in range(3)),
        *(_ISOLATION.format(n=n) for n in range(3) if detector),
        f"final: Chair.x {random.choice(['==', '!='])} {random.randrange(3)}",
    ]
    return "\n".join(lines) + "\n"


_ANNOUNCEMENTS = [
    ["fair action announce:", "send Join to Registry"],
    ["fair action announce when not done:", "send Join to Registry"],
    ["fair action announce when not done:", "done = true", "send Join to Registry"],
    ["fair action announce when not done:", "done = true", "send Join to Registry", "done = false"],
    ["fair action announce when not seen:", "seen = false", "send Join to Registry"],
    ["fair action announce when not done:", "noted = true", "send Join to Registry"],
]
_QUIET_CLAIMS = ["p in Registry.members", "p.done", "p.done or p in Registry.members"]


def random_enrolment_spec(seed):
    """Return a spec with a claim about `quiet` that may fail only with several processes. Its size is `N`."""
    random = Random(seed)
    room = random.choice(["true", "len(members) < 2", "len(members) < 3", "len(members) < 3", "len(members) < 4"])
    variables = ["var done: bool = false", "var seen: bool = false", "ghost var noted: bool = false"]
    lines = [
        "protocol Enrolment",
        "const N = 2",
        "message Join kept",
        *block(
            ["process Registry:", "var members: set[Node] = {}", "on Join from p:", f"    if {room}: members += {{p}}"]
        ),
        *block(["process Node[N]:", *variables, *block(_ANNOUNCEMENTS[seed % len(_ANNOUNCEMENTS)])]),
        f"invariant claim: quiet implies forall p in Node: {random.choice(_QUIET_CLAIMS)}",
        "final: true",
    ]
    return "\n".join(lines) + "\n"
