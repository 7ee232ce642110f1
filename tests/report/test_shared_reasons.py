"""What several rules share is printed once."""

import pytest

import dscheck
from dscheck.report.text.status import TextOptions
from dscheck.report.text.traces_as_text import traces_as_text

pytestmark = pytest.mark.second_tier

RULES = """# Not checked: the weather.
event up = "{node} is up"
event ask = "{node} asks"
rule first: not exists a in ask: a.size != none and a.size < 0
rule second: not exists a in ask: a.size != none and a.size > 9
rule third: forall a in ask: exists u in up: u.node == a.node
"""


@pytest.mark.parametrize("quiet", [False, True])
@pytest.mark.parametrize(
    ("log", "shared"),
    [
        ("n1 is up\nn1 asks size=1\n", "the weather"),
        ("n1 is up\nn1 asks\n", "No `ask` has"),
        ("n1 is up\n", "No event matches `ask`"),
        ("n1 boots\n", "No event matches `up`"),
    ],
)
def test_shared_note_warning_or_reason_is_printed_once(tmp_path, log, shared, quiet):
    (tmp_path / "run.log").write_text(log, "utf-8")
    (tmp_path / "rules.dsc").write_text(RULES, "utf-8")
    report = dscheck.verify(tmp_path / "run.log", rules=tmp_path / "rules.dsc")
    assert traces_as_text(report, TextOptions(quiet=quiet)).count(shared) == 1
