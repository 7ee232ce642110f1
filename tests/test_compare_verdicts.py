"""What `scripts/compare_verdicts.py` counts as a difference between two reports."""

import runpy
from pathlib import Path

import pytest

SCRIPT = runpy.run_path(str(Path(__file__).parents[1] / "scripts" / "compare_verdicts.py"))


def result(code=3, **fields):
    return {"code": code, "report": {"checks": [{"name": "delivery", "kind": "gaps", **fields}]}}


CASES = {
    "same": (result(), set(), set()),
    "other value": (result(kind="clocks"), set(), {"DIFFERS: .checks[delivery].kind"}),
    "new key": (result(remedy="x"), set(), {"DIFFERS: .checks[delivery].remedy"}),
    "lost key": (
        {"code": 3, "report": {"checks": [{"name": "delivery"}]}},
        {"LOST KEY: .checks[delivery].kind"},
        {"DIFFERS: .checks[delivery].kind"},
    ),
    "other failure": (result(1), {"changed: exit 3 -> 1"}, {"DIFFERS: exit 3 -> 1"}),
    "new pass": (result(0), {"NEWLY PASSES: exit 3 -> 0"}, {"NEWLY PASSES: exit 3 -> 0"}),
}


@pytest.mark.parametrize(("new", "by_default", "exactly"), CASES.values(), ids=CASES)
def test_differences(new, by_default, exactly):
    assert SCRIPT["differences_of"](result(), new, is_exact=False) == by_default
    assert SCRIPT["differences_of"](result(), new, is_exact=True) == exactly
