"""Each row of the table of faults is an option, a setting and a rule."""

from typing import get_args

import pytest

from dscheck.base.fault_kinds import FAULTS, NETWORK_FAULTS, PROCESS_FAULTS
from dscheck.language.block_options import OPTIONS, option_meant
from dscheck.model_checking.model.added_faults import budget_of
from dscheck.model_checking.model.settings import Configuration
from dscheck.model_checking.model.system import RuleKind


@pytest.mark.parametrize("name", FAULTS)
def test_a_row_names_an_option_a_rule_and_a_prerequisite_that_exist(name):
    kind = FAULTS[name]
    block = "network" if name in NETWORK_FAULTS else "faults"
    option = name.replace("_", " ")
    assert OPTIONS[block][option].written.startswith(f"{option} up to")
    assert all(option_meant(word) == (block, option) for word in kind.synonyms)
    assert kind.rule_kind in ("", *get_args(RuleKind))
    assert kind.prerequisite in ("", *FAULTS)


def test_every_budget_is_reported_under_its_own_key():
    amounts = {name: amount for amount, name in enumerate(FAULTS, start=1)}
    of_network = {name: amounts[name] for name in NETWORK_FAULTS}
    of_nodes = {name: {"Node": amounts[name]} for name in PROCESS_FAULTS}
    configuration = Configuration({}, **of_network, **of_nodes)
    shown = configuration.shown()
    for name, amount in amounts.items():
        key = f"network.{name}" if name in NETWORK_FAULTS else f"faults.{name}.Node"
        assert (shown[key], budget_of(configuration, key)) == (str(amount), amount)
