"""States and CPU time of equal spellings of a protocol, as ratios to the first.

    python bench/spellings.py [--repeats 3] [--reduce auto] [--group NAME]

Each spelling is checked by a whole command with one worker. The time is the least of the repeats.
"""

import argparse
import json
import sys
import tempfile
from pathlib import Path
from string import Template

from processes import completed

PAXOS = Template("""protocol Paxos
$ballots
record Vote(at: Ballot, value: Proposer) ordered
message Prepare(b: Ballot), Promise(b: Ballot, last: Vote), Accept(vote: Vote), Accepted(b: Ballot)
process Proposer[2] ordered:
    var round: 0..2 = 0
    var ballot: $stored
    var phase: idle | preparing | accepting | done = idle
    var value: Proposer = self
    action retry when phase != done and round < 2:
        round += 1, phase = preparing
        ballot = $next
        send Prepare(ballot) to Acceptor
    on 2 Promise(b, each last) when $current and phase == preparing:
        let latest = max(values(last))
        value = self if latest.at == ZERO else latest.value
        phase = accepting
        send Accept(Vote(b, value)) to Acceptor
    on 2 Accepted(b) when $current and phase == accepting:
        phase = done
process Acceptor[3]:
    var promised: $stored
    var accepted: Vote = Vote(ZERO, Proposer.first)
    on Prepare(b) from p when $unset b > promised:
        promised = b
        send Promise(b, accepted) to p
    on Accept(vote) from p when $unset vote.at >= promised:
        promised = vote.at, accepted = vote
        send Accepted(vote.at) to p
invariant agreement: len({p.value for p in Proposer if p.phase == done}) <= 1
final: true
check safe: expect holds
""")
INTEGER = {
    "ballots": "type Ballot = 0..4\nconst ZERO = 0",
    "stored": "Ballot = ZERO",
    "next": "2 * round - (1 if self == Proposer.first else 0)",
    "current": "b == ballot",
    "unset": "",
}
RECORD = INTEGER | {
    "ballots": "record Ballot(n: 0..2, by: Proposer) ordered\nconst ZERO = Ballot(0, Proposer.first)",
    "next": "Ballot(round, self)",
}
OPTIONAL = {"stored": "Ballot? = none", "unset": "promised == none or"}

COMMIT = """protocol Commit
message Prepare, Vote(yes: bool), Decision
process Coordinator:
    var phase: idle | asking | decided = idle
    var ayes: set[Shard] = {}
    fair action ask when phase == idle:
        phase = asking
        send Prepare to Shard
    on Vote(yes) from s when phase == asking:
        ayes += {s}
        if not yes or ayes == Shard:
            phase = decided
            send Decision to Shard
process Shard[7]:
    var voted: bool = false
    var done: bool = false
    on Prepare:
        choose yes in {true, false}:
            voted = true
            send Vote(yes) to Coordinator
    on Decision:
        done = true
final: true
check live: expect holds
"""

MEDIAN = Template("""protocol Median
process Leader:
    var match: map[Replica, 0..9] = {r: 0 for r in Replica}
    var commit: 0..9 = 0
    action advance(r in Replica) when match[r] < 9:
        match[r] += 1
        commit = $median
process Replica[7]:
    var idle = true
invariant majority: count(r in Replica if Leader.match[r] >= Leader.commit) >= 4
final: true
check safe: expect holds
""")

ELECTION = Template("""protocol Election
message Ask(t: 0..5), Vote(t: 0..5)
process Candidate:
    var term: 0..5 = 0
    var votes: set[Voter] = {}
    var leads = false
    $function
    action stand when term < 5:
        term += 1, leads = false, votes = {}
        send Ask(term) to Voter
    on Vote(t) from v:
        $test
            votes += {v}
            leads = len(votes) > 2
process Voter[5]:
    var term: 0..5 = 0
    on Ask(t):
        if t > term:
            term = t
            send Vote(t) to Candidate
invariant backed: Candidate.leads implies count(v in Voter if v.term >= Candidate.term) > 2
final: true
check safe: expect holds
""")

GROUPS = {
    "stale votes": {
        "one expression": ELECTION.substitute(function="def counts(t) = not leads and t == term", test="if counts(t):"),
        "function with `return`": ELECTION.substitute(
            function="def counts(t):\n        if leads: return false\n        return t == term", test="if counts(t):"
        ),
        "local flag": ELECTION.substitute(
            function="", test="var counts = t == term\n        if leads: counts = false\n        if counts:"
        ),
    },
    "median": {
        "counting": MEDIAN.substitute(
            median="max(match[p] for p in Replica if count(q in Replica if match[q] >= match[p]) >= 4)"
        ),
        "sorted": MEDIAN.substitute(median="sorted([match[p] for p in Replica])[3]"),
    },
    "ballots": {
        "integer": PAXOS.substitute(INTEGER),
        "record": PAXOS.substitute(RECORD),
        "tuple": PAXOS.substitute(RECORD, current="(b.n, b.by) == (round, self)"),
        "optional integer": PAXOS.substitute(INTEGER | OPTIONAL),
        "optional record": PAXOS.substitute(RECORD | OPTIONAL),
    },
    "leads-to": {
        "plain": COMMIT + "progress ends for s in Shard: s.voted ~> s.done",
        "forall": COMMIT + "progress ends: forall s in Shard: (s.voted ~> s.done)",
        "always": COMMIT + "progress ends: always (forall s in Shard: (s.voted implies eventually s.done))",
    },
    "eventually-always": {
        "plain": COMMIT + "eventually always ends for s in Shard: s.done",
        "formula": COMMIT + "progress ends: forall s in Shard: eventually always s.done",
    },
}


def cost_of(text: str, reduce: str, repeats: int) -> tuple[int, float]:
    """Return the states and the CPU seconds of a spec, whose one check must hold."""
    with tempfile.TemporaryDirectory() as folder:
        spec = Path(folder) / "spelling.dsc"
        spec.write_text(text + "\n", "utf-8")
        options = ["--workers", "1", "--reduce", reduce, "--format", "json", "-q"]
        costs = [completed([sys.executable, "-m", "dscheck", "check", spec, *options]) for _ in range(repeats)]
    return json.loads(costs[0].output)["files"][0]["checks"][0]["states"], min(cost.cpu for cost in costs)


def main() -> None:
    """Print one row per spelling."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--group", action="append", choices=list(GROUPS), help="measure only this group")
    parser.add_argument("--repeats", type=int, default=3, help="runs of each command")
    parser.add_argument("--reduce", default="auto", help="passed to dscheck")
    arguments = parser.parse_args()
    print("| group | spelling | states | ratio | CPU seconds | ratio |\n|---|---|--:|--:|--:|--:|")
    for group in arguments.group or GROUPS:
        costs = {name: cost_of(text, arguments.reduce, arguments.repeats) for name, text in GROUPS[group].items()}
        first_states, first_seconds = next(iter(costs.values()))
        for name, (states, seconds) in costs.items():
            cells = f"{states:,} | {states / first_states:.2f} | {seconds:.2f} | {seconds / first_seconds:.2f}"
            print(f"| {group} | {name} | {cells} |", flush=True)


if __name__ == "__main__":
    main()
