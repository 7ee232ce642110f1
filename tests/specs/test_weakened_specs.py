"""A shipped check that expects `holds` fails once the mechanism that it claims to check is removed."""

import pytest

import dscheck
from tests.support.fixtures.manual import ROOT

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("name", "check", "old", "new"),
    [
        ("raft", "two_terms", " and (logTerm, index) >= (term_at(log, len(log)), len(log))", ""),
        ("raft", "keeps_vote", "durable var term", "var term"),
        ("raft", "keeps_vote", "durable var vote", "var vote"),
        ("raft", "keeps_log", "durable var log", "var log"),
        ("raft_log", "restart", "durable var term", "var term"),
        ("raft_messages", "restart", "durable var vote", "var vote"),
        ("pbft", "byzantine_primary", "on QUORUM Prepare", "on QUORUM - 1 Prepare"),
    ],
)
def test_weakened_spec_is_violated(name, check, old, new):
    text = (ROOT / "specs" / f"{name}.dsc").read_text("utf-8")
    results = dscheck.check_text(text.replace(old, new), checks=check).checks
    assert [result.outcome for result in results] == ["violated"]
