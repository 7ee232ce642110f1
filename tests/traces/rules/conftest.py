"""Makes the tests of the large, ready-made rule files quick enough for the default suite."""

import pytest


@pytest.fixture
def quick_rules(monkeypatch):
    """Omit the reasons of a rejection, which take longer than the verdict does."""
    monkeypatch.setattr("dscheck.traces.rules.explaining.explanation.Explanation._reasons", lambda *_: [])
