"""Each shipped rule file agrees with an independent statement of its promises, on generated logs."""

from collections import Counter

import pytest

from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.sweeps import slow_blocks
from tests.support.generators.damaged_logs import PROTOCOLS, generated
from tests.support.oracles.rule_files import violated
from tests.support.oracles.rule_files.comparison import assert_formulas_agree, assert_verdicts_agree
from tests.support.oracles.rule_files.plain_evaluation import violations_of

SEEDS = range(2000)
# Reading a rule file takes longer than checking fifty logs, so the quick sample has one setting for each.
QUICK_SETTINGS = {
    "election": {"HIGHEST": True},
    "replication": {"COPIES": 2, "DURABLE": False},
    "multicast": {"TOTAL": True, "delivery": "causal"},
    "ledger": {"STRICTLY_LONGER": True, "DURABLE": True, "ONLY_TIPS": False, "TIE": 2},
}


def rule_names(protocol):
    """Return the rules that a log can violate. `declared` is about the rule file itself."""
    return violations_of(protocol, **QUICK_SETTINGS.get(protocol, {})).keys() - {"declared"}


def sample(protocol, size, settings=None):
    """Return the first logs, and further ones until each rule is violated."""
    missing = rule_names(protocol)
    logs = []
    for seed in SEEDS:
        log = generated(protocol, seed, settings)
        names = violated(log)
        if seed < size or names & missing:
            logs.append(log)
        missing -= names
        if seed >= size and not missing:
            return logs
    raise AssertionError(f"no log violates {missing}")


def assert_both_verdicts_are_common(logs):
    healthy = sum(not violated(log) for log in logs)
    assert 0.2 < healthy / len(logs) < 0.8


def test_every_shipped_rule_file_has_an_oracle():
    assert {path.stem for path in (ROOT / "specs" / "rules").iterdir()} == {f"{name}_rules" for name in PROTOCOLS}


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_formulas_agree_on_a_quick_sample(protocol):
    logs = sample(protocol, 30, QUICK_SETTINGS.get(protocol))
    assert_both_verdicts_are_common(logs)
    for log in logs:
        assert_formulas_agree(log)


@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.parametrize(
    "size", [pytest.param(300, marks=pytest.mark.second_tier), pytest.param(len(SEEDS), marks=pytest.mark.slow)]
)
def test_formulas_agree_with_every_setting(protocol, size):
    logs = [generated(protocol, seed) for seed in SEEDS[:size]]
    assert_both_verdicts_are_common(logs)
    violations = Counter(name for log in logs for name in violated(log))
    assert all(violations[name] >= size // 200 for name in rule_names(protocol)), violations
    for log in logs:
        assert_formulas_agree(log)


@pytest.mark.second_tier
@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_verify_agrees_on_a_violation_of_each_rule(tmp_path, protocol):
    for log in sample(protocol, 2, QUICK_SETTINGS.get(protocol)):
        assert_verdicts_agree(log, tmp_path)


@pytest.mark.usefixtures("quick_rules")
@pytest.mark.parametrize("seeds", slow_blocks(SEEDS, 50))
@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_verify_agrees_on_many_logs(tmp_path, protocol, seeds):
    logs = [generated(protocol, seed) for seed in seeds]
    assert {bool(violated(log)) for log in logs} == {False, True}
    for log in logs:
        assert_verdicts_agree(log, tmp_path)
