"""`{node} ...` captures the first word of a line. If that is its timestamp, no verdict may rest on the nodes."""

import pytest

from tests.support.fixtures.sentence_logs import verified

FENCED = "--word '{node} ... took {token}=fenced'"
LEADER = "--word '{node} ... leads term {term}=leader'"
LOCK = "--word '{node} ... acquired=acquire' --word '{node} ... released=release'"
OFFSET = "--word '{node} ... is off by {offset}=offset' --skew 5ms"
GUESSED = "unknown guessed node"
TIMESTAMPS = [
    "10:00:0{}",
    "[10:00:0{}]",
    "10:00:0{},040",
    "2026-03-14T10:00:0{}.5Z",
    "2026-03-14T10:00:0{}+01:00",
    "2026-03-1{} 10:00:00",
]
# The lines, each after the second of its timestamp, the options, and the outcome with its kind.
CASES = {
    "two leaders in one second": (
        "1 a INFO leads term 1; 1 b INFO leads term 1; 2 a INFO leads term 2",
        LEADER,
        GUESSED,
    ),
    "a leader repeats itself": ("1 a INFO leads term 1; 2 a INFO leads term 1", LEADER, GUESSED),
    "holds in turn": ("1 a INFO acquired; 2 a INFO released; 3 b INFO acquired", LOCK, GUESSED),
    "an offset needs no node": ("1 a INFO is off by 1ms", OFFSET, "accepted"),
    "a large offset": ("1 a INFO is off by 9ms", OFFSET, "rejected offset too large"),
    "the advice is followed": (
        "1 db INFO took 2; 2 db INFO took 1",
        FENCED.replace("{node}", "{_} {node}"),
        "rejected stale token",
    ),
}


def outcome_of(folder, lines, options, file="run.log"):
    (folder / file).write_text("".join(f"{line}\n" for line in lines), "utf-8")
    (result,) = verified(folder, options).traces
    kinds = [finding.kind for finding in result.answered if finding.outcome is result.outcome != "accepted"]
    return " ".join((result.outcome, *kinds))


@pytest.mark.parametrize("timestamp", TIMESTAMPS)
def test_a_stale_token_does_not_pass(tmp_path, timestamp):
    lines = [f"{timestamp.format(1)} db INFO took 2", f"{timestamp.format(2)} db INFO took 1"]
    assert outcome_of(tmp_path, lines, FENCED) == GUESSED


@pytest.mark.parametrize("name", CASES)
def test_verdict(tmp_path, name):
    log, options, expected = CASES[name]
    assert outcome_of(tmp_path, [f"10:00:0{line}" for line in log.split("; ")], options) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("file", "node", "options"),
    [("2026-03-14.log", "db", "--word 'took {token}=fenced'"), ("run.log", "02:42:10:11:00:02", FENCED)],
)
def test_other_names_may_look_like_timestamps(tmp_path, file, node, options):
    assert outcome_of(tmp_path, [f"{node} INFO took 1", f"{node} INFO took 2"], options, file) == "accepted"
