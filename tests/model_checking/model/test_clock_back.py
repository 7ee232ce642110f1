"""The fault `clock back`. The least safe values are derived from the offset, and checked on both sides."""

import pytest

from dscheck.base.options import CheckOptions
from dscheck.model_checking.pipeline import check_text
from dscheck.report.exports.scenario import report_as_scenarios
from tests.support.fixtures.manual import ROOT

HYBRID = """
protocol Hybrid
const LEAD = 10
record Stamp(l: time, c: 0..6) ordered
message Tell(s: Stamp)
shared var fuel: 0..3 = 3
process Node[2]:
    clock physical offset 5
    var h: Stamp = Stamp(0, 0)
    def advance(known):
        h = Stamp(now, 0) if now > known.l else Stamp(known.l, known.c + 1)
    action tell(q in others) when fuel > 0:
        fuel -= 1
        advance(h)
        send Tell(h) to q
    on Tell(s):
        advance(max(h, s))
invariant near: forall p in Node: p.h.l - p.now <= LEAD
final: true
"""


def checked(text, settings):
    report = check_text(f"{text}\ncheck mine: {settings} expect holds\n", CheckOptions(checks=("mine",)))
    return report.checks[0]


@pytest.mark.sampled(2)
@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("spec", "setting", "least", "violated"),
    [
        ("last_writer_wins", "N = 1, GAP", 495, "none_lost"),
        ("commit_wait", "N = 1, WAIT", 14_001, "external"),
        ("clock_ids", "only = {in_order}, WAIT", 500, "in_order"),
        ("lock_row", "only = {one_holder}, MARGIN", 500, "one_holder"),
        (None, "LEAD", 10, "near"),
    ],
)
def test_least_safe_value_with_one_step_back(spec, setting, least, violated):
    text = (ROOT / "specs" / f"{spec}.dsc").read_text("utf-8") if spec else HYBRID
    assert checked(text, f"faults.clock_back = 1, {setting} = {least}").met
    below = checked(text, f"faults.clock_back = 1, {setting} = {least - 1}")
    assert [run.property for run in below.counterexamples] == [violated]


JOURNAL = """
protocol Journal
process Writer:
    clock physical offset 7
    var back: time? = none
    action monotonic:
        assert back == none or now >= back
        back = now
faults:
    clock back up to 1
final: true
"""


@pytest.mark.parametrize("setting", ["faults.clock_back = 0", "faults.total = 0"])
def test_pass_without_the_fault_states_the_offset_and_the_assumption(setting):
    check = checked(JOURNAL, setting)
    assert check.met
    assert check.settings["clock.offset.Writer"] == "7"
    assert any("set back" in assumption for assumption in check.assumptions)


def test_fault_on_a_clock_without_an_offset_is_a_doubt():
    check = checked(JOURNAL, "clock.offset = 0")
    assert check.met is None
    assert [warning.kind for warning in check.warnings] == ["doubt"]


@pytest.mark.second_tier
def test_saved_counterexample_with_a_step_back_is_met():
    report = check_text(f"{JOURNAL}check c: expect holds\n", CheckOptions())
    assert "clock_back" in [step.kind for step in report.checks[0].counterexamples[0].steps]
    assert check_text(JOURNAL + report_as_scenarios(report), CheckOptions(checks=("c_assertion",))).checks[0].met


@pytest.mark.second_tier
@pytest.mark.parametrize(("total", "holds"), [(1, True), (2, False)])
def test_step_back_and_crash_share_the_total_budget(total, holds):
    text = JOURNAL.replace("assert back", "assert up(Other) or back").replace(
        "faults:", "process Other:\n    var idle: bool = true\nfaults:\n    crash up to 1 of Other"
    )
    assert checked(text.replace("up(Other)", "not crashed(Other)"), f"faults.total = {total}").met == holds
