"""Healthy runs of toy services, and the same runs with one planted violation.

The services ran on a simulated clock, and their log calls were replayed through the library in the folder's name. A
script added the prefixes of compose and kubectl, and split the rotations. Most lines are unrelated to the checks.
"""

from pathlib import Path

import pytest

import dscheck

LOGS = Path(__file__).parents[1] / "cases" / "logs"


@pytest.mark.second_tier
@pytest.mark.parametrize(("run", "outcome"), [("healthy", "accepted"), ("violation", "rejected")])
@pytest.mark.parametrize(
    ("service", "check", "options"),
    [
        ("delivery_bunyan", "delivery", {"delivery": ["fifo"]}),
        ("election_zap", "single-leader", {}),
        ("election_slog_text", "single-leader", {"mapping": Path("service.map")}),
        ("kv_pino", "linearizability", {"mapping": Path("service.map")}),
        ("lock_structlog", "mutual-exclusion", {}),
        ("spec_winston", "conformance", {"spec": "service.dsc"}),
    ],
)
def test_log_gets_its_verdict_from_the_intended_check(monkeypatch, service, check, options, run, outcome):
    monkeypatch.chdir(LOGS / service)
    [result] = dscheck.verify(run, **options).traces
    assert result.outcome == outcome
    assert [finding.outcome for finding in result.findings if finding.check == check] == [outcome]
