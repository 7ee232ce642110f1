"""Makes the tests of the large, ready-made rule files quick enough for the default suite."""

import pytest

from dscheck.language.rules.lowering import read_rules

RULE_FILES = {}


def read_once(source, overrides=None):
    key = (source.text, *(overrides or {}).items())
    if key not in RULE_FILES:
        RULE_FILES[key] = read_rules(source, overrides)
    return RULE_FILES[key]


@pytest.fixture
def quick_rules(monkeypatch):
    """Parse each rule file once, and omit the reasons of a rejection. Each takes longer than the verdict does."""
    monkeypatch.setattr("dscheck.verification.declared.fields.read_rules", read_once)
    monkeypatch.setattr("dscheck.traces.rules.explanation.Explanation._reasons", lambda *_: [])
