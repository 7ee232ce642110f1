"""Generates tiny polls that vary the type of their ballots, how they count votes, and how they spell liveness."""

from random import Random
from typing import NamedTuple


class Ballot(NamedTuple):
    """One way to write a ballot. `value` is that of the chair's `round`, and `tests` recognise a current `b`."""

    record: str
    type: str
    initial: str
    value: str
    tests: tuple[str, ...] = ("b == ballot", "ballot == b", "(b, 1) == (ballot, 1)")


_OPTIONAL_TESTS = ("b == ballot", "ballot != none and b == ballot", "ballot != none and b >= ballot")
_PAIR = "record B(major: 0..1, minor: 0..1) ordered"
_PAIR_VALUE = "B(round / 2, round % 2)"
BALLOTS = {
    "integer": Ballot("", "0..2", "0", "round"),
    "optional": Ballot("", "0..2", "none", "round", _OPTIONAL_TESTS),
    "pair": Ballot(_PAIR, "B", "B(0, 0)", _PAIR_VALUE),
    "fields": Ballot(_PAIR, "B", "B(0, 0)", _PAIR_VALUE, ("b.major == ballot.major and ballot.minor == b.minor",)),
    "tuple": Ballot(_PAIR, "B", "B(0, 0)", _PAIR_VALUE, ("(b.major, b.minor) == (ballot.major, ballot.minor)",)),
    "optional pair": Ballot(_PAIR, "B", "none", _PAIR_VALUE, _OPTIONAL_TESTS),
    "optional field": Ballot("record B(n: 0..2)", "B", "none", "B(round)", ("ballot != none and b.n == ballot.n",)),
    "nested": Ballot(f"{_PAIR}\nrecord C(urgent: bool, at: B)", "C", "C(true, B(0, 0))", f"C(false, {_PAIR_VALUE})"),
    "descending": Ballot("record B(left: 0..2)", "B", "B(2)", "B(2 - round)"),
    "ID first": Ballot("record B(by: Voter, n: 0..2)", "B", "none", "B(v, round)", ("b == ballot",)),
    "ID last": Ballot("record B(n: 0..2, by: Voter?)", "B", "B(0, none)", "B(round, v)"),
}
PLAIN_FORMULAS = [
    "forall v in Voter: ({P} ~> {Q})",
    "forall v in Voter: always ({P} implies eventually {Q})",
    "always (forall v in Voter: ((eventually {Q}) or not {P}))",
    "forall v in Voter: ({P} ~> eventually {Q})",
    "forall v in Voter: eventually {Q}",
    "forall v in Voter: always eventually {Q}",
    "forall v in Voter: eventually always {Q}",
    "forall v in Voter: not (eventually always (not {Q}))",
    "forall v in Voter: (({P} ~> {Q}) and (eventually always {Q}))",
]
GENERAL_FORMULAS = [
    "exists v in Voter: ({P} ~> {Q})",
    "forall v in Voter: ({P} implies eventually {Q})",
    "forall v in Voter: ({P} ~> always {Q})",
]
_TRIGGERS = ["Chair.round > 0", "v.asked", "Chair.round == 1"]
_GOALS = ["Chair.done", "Chair.done", "Chair.done or crashed(v)", "Chair.carried", "v.asked", "Chair.round == 1"]
_FAULTS = [
    *[""] * 4,
    "    loss up to 1",
    "    duplicate up to 1",
    "    cut up to 1",
    "faults:\n    crash up to 1 of Voter",
    "faults:\n    crash up to 1 of Chair\n    recover up to 1 of Chair",
]
_REACTIONS = [
    *["carried = true"] * 5,
    "carried = round == 2",
    "require round == 1\n        carried = true",
    "choose passes in {true, false}:\n            carried = passes",
]
_RETRY = "choose v in Voter:\n            send Ask(b) to v"


def poll(ballot, test, *, votes="2 ", reaction="carried = true", voters="[2]", kept="", extra="", rest=""):
    """Return a spec in which a chair asks for votes in up to two rounds."""
    return f"""protocol Poll
{ballot.record}
type Ballot = {ballot.type}
message Ask(b: Ballot){kept}, Aye(b: Ballot){kept}
process Chair:
    var round: 0..2 = 0
    var ballot: Ballot{"?" * (ballot.initial == "none")} = {ballot.initial}
    var carried: bool = false
    var done: bool = false
    fair action ask when round < 2 and not carried:
        choose v in Voter:
            round += 1
            ballot = {ballot.value}
            send Ask(ballot) to Voter
    on {votes}Aye(b) when {test} and not carried:
        {reaction}
    action close_at_leisure when carried and not done: done = true
    {extra}
process Voter{voters}:
    var asked: bool = false
    on Ask(b):
        asked = true
        send Aye(b) to Chair
final: true
{rest}
"""


def random_poll(seed):
    """Return a poll with one liveness property, `ends`. Some return to an old ballot, stall, or never end."""
    random = Random(seed)
    ballot = random.choice(list(BALLOTS.values()))
    test = random.choice(ballot.tests)
    extra = []
    if random.random() < 0.85:
        extra.append("fair action close when carried and not done: done = true")
    if random.random() < 0.25:
        old = ballot.value.replace("round", "1")
        extra.append("var relapsed: bool = false")
        extra.append(f"action relapse(v in Voter) when round == 2 and not relapsed: relapsed = true, ballot = {old}")
    if random.random() < 0.3:  # The quorum may be complete before its handler can run.
        extra.append("var awake: bool = false")
        extra.append(f"{random.choice(['fair ', 'fair ', ''])}action wake when not awake: awake = true")
        test += " and awake"
    faults = random.choice(_FAULTS)
    formula = random.choice(2 * PLAIN_FORMULAS + GENERAL_FORMULAS)
    formula = formula.format(P=f"({random.choice(_TRIGGERS)})", Q=f"({random.choice(_GOALS)})")
    rest = f"""network:
    order {random.choice(["unordered", "unordered", "fifo"])}
{faults}
progress ends: {formula}
reachable late: Chair.carried and Chair.round == 2
"""
    return poll(
        ballot,
        test,
        votes=random.choice(["2 ", "2 ", "2 ", "1 ", ""]),
        reaction=random.choice([*_REACTIONS, _RETRY]),
        voters=random.choice(["[2]", "[2]", "[2] ordered", "[2] ring"]),
        kept=" kept" if not faults and "unordered" in rest and random.random() < 0.3 else "",
        extra="\n    ".join(extra),
        rest=rest,
    )
