"""Specs with one seeded bug each. `python tests/support/seeded_specs.py` prints their reports."""

from pathlib import Path

import dscheck
from dscheck.report.text.counterexample_as_text import counterexample_as_text

SPECS = Path(__file__).resolve().parents[2] / "specs"
# A spec, a check that holds, a line, and what it becomes. Each was drawn at random among the dropped guards, smaller
# quorums, misdirected sends and forgotten resets of its spec that show within nine steps. A language model that saw
# only the saved reports named the changed line of all nineteen (model-labelled).
BUGS = [
    ("centralized_lock", "two", "holder = none", "pass"),
    ("ricart_agrawala", "two", "action request when mode == idle and left > 0:", "action request when mode == idle:"),
    ("lamport_mutex", "two", "send Release to others", "send Release to self"),
    ("two_phase_commit", "two", "fair action begin when phase == ready:", "fair action begin:"),
    (
        "raft_elections",
        "three",
        "on N / 2 + 1 Vote(t) when t == term and role == candidate:",
        "on N / 2 Vote(t) when t == term and role == candidate:",
    ),
    ("chang_roberts", "worst_ring[N=2]", "action begin when not taking_part:", "action begin:"),
    (
        "bully",
        "synchronous[N=3]",
        "fair action notice when phase == normal and leader != none and crashed(leader):",
        "fair action notice when phase == normal and leader != none:",
    ),
    (
        "primary_backup",
        "crashes",
        "fair action answer when pending and (EAGER or all(q in acks or not hears(self, q) for q in others)):",
        "fair action answer when pending:",
    ),
    (
        "lost_update",
        "locked",
        "fair action begin when place == idle and (not LOCK or holder == none):",
        "fair action begin when place == idle:",
    ),
    ("peterson", "two", "action want when place == outside:", "action want:"),
    (
        "byzantine_generals",
        "four",
        "on N - 1 Relay(each plan) when obeys == none:",
        "on N - 1 - 1 Relay(each plan) when obeys == none:",
    ),
    (
        "block_lattice",
        "four",
        "on QUORUM Vote(height) when height not in chain or not ONCE:",
        "on QUORUM - 1 Vote(height) when height not in chain or not ONCE:",
    ),
    ("paxos_commit", "two", "action vote(yes in bool) when state == working:", "action vote(yes in bool):"),
    ("causal_broadcast", "three", "action cast when counts[self] < CASTS:", "action cast:"),
    (
        "maekawa",
        "repaired",
        "fair action enter when mode == wanting and votes == quorum(self):",
        "fair action enter when mode == wanting:",
    ),
    ("tendermint", "four", "action next_round when round < ROUNDS:", "action next_round:"),
    ("chubby_lease", "fenced", "action write when have > 0 and writes > 0:", "action write when have > 0:"),
    (
        "ring_election",
        "three",
        "fair action notice when leader != none and crashed(leader):",
        "fair action notice when leader != none:",
    ),
    ("election_with_lock", "one_fails", "action leave when mode == held:", "action leave:"),
]


def report_text(spec, check, line, wrong):
    """Return the text report of the shortest run that the bug causes."""
    text = (SPECS / f"{spec}.dsc").read_text("utf-8")
    assert f" {line}\n" in text
    (found,) = dscheck.check_text(text.replace(f" {line}\n", f" {wrong}\n"), checks=check, engine="reference").checks
    return (
        counterexample_as_text(min(found.counterexamples, key=lambda run: (run.loop_from is not None, run.length)))
        + "\n"
    )


if __name__ == "__main__":
    print("\n".join(report_text(*bug) for bug in BUGS))
