"""An observed `IntEnum` member means the same to the driver as in its saved trace."""

from dataclasses import make_dataclass
from enum import IntEnum
from types import SimpleNamespace

import pytest

import dscheck
from dscheck.traces.recorder import save_trace

pytestmark = pytest.mark.second_tier

LOW, HIGH = IntEnum("Level", "LOW HIGH")
Job = make_dataclass("Job", ["level", "rank"])
SPEC = """protocol Levels
enum Level = low | high
record Job(level: Level, rank: 0..2)
process P[2]:
    var x: {}
    var done: bool = false
    timer t
    action finish:
        done = true
        start t
    on timeout t:
        done = false
"""


@pytest.mark.parametrize(
    ("declaration", "right", "wrong"),
    [
        ("Level? = low", LOW, HIGH),
        ("0..2 = 1", LOW, HIGH),
        ("set[Level] = {low}", {LOW}, {HIGH}),
        ("list[Level, 2] = [low]", [LOW], {LOW}),
        ("map[Level, 0..2] = {low: 2}", {LOW: HIGH}, {HIGH: HIGH}),
        ("Job = Job(low, 1)", Job(LOW, LOW), Job(HIGH, LOW)),
        ("Job = Job(low, 1)", (LOW, LOW), (LOW, LOW, LOW)),
    ],
)
def test_the_saved_trace_has_the_verdict_of_the_test(tmp_path, declaration, right, wrong):
    spec = tmp_path / "levels.dsc"
    spec.write_text(SPEC.format(declaration))
    saved = tmp_path / "run.jsonl"

    def drive(last):
        values = {"x": right, "t": False}
        adapter = SimpleNamespace(finish=lambda _: values.update(x=last, t=True), observe=lambda: {"P[1]": values})
        return dscheck.drive(adapter, spec, ["P[1] finish"], left_out=["timeout t"], save_to=saved)

    save_trace(drive(right), saved)
    assert dscheck.verify(saved).outcome == "accepted"
    with pytest.raises(dscheck.Deviation):
        drive(wrong)
    has_other_shape = isinstance(wrong, tuple) and len(wrong) != len(right)  # In a log, that is a matter of set-up.
    assert dscheck.verify(saved).outcome == ("unknown" if has_other_shape else "rejected")
