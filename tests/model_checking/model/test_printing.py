"""The text of a transition system, which `dscheck show --ir` prints, names each of its variables and properties."""

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.model.printing import system_as_text
from tests.support.fixtures.manual import ROOT

pytestmark = pytest.mark.second_tier


@pytest.mark.parametrize("name", ["peterson", "bully", "paxos", "heartbeat", "lamport_mutex", "selfish_mining"])
def test_the_text_names_every_variable_and_property(name):
    spec = read_spec(SourceFile.read(ROOT / "specs" / f"{name}.dsc"))
    system = lower(spec, next(iter(plans_of(spec, {}))).configuration)
    text = system_as_text(system)
    assert system.variables
    assert [part.name for part in (*system.variables, *system.properties) if part.name not in text] == []
