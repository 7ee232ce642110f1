"""A counterexample shows the values of a failed assertion, and the readings of the clocks that matter."""

import re

import pytest

from dscheck.base.options import CheckOptions, Limits
from dscheck.model_checking.pipeline import check_text
from dscheck.report.formats import render_report
from dscheck.report.serialization.reports import report_from_json
from dscheck.report.text.as_text import report_as_text
from dscheck.results.run_as_diagram import diagram_of
from tests.support.generators.protocols.clocks import faulty_protocol, spec_of

pytestmark = pytest.mark.second_tier

TILL = """protocol Till
message Pay(amount: 0..200)
process Till:
    var cash: 0..999 = 400
    def keep(least):
        assert cash >= least
    on start:
        {start}
        send Pay(137) to Till
    on Pay(amount):
        cash -= amount
        let reserve = 2 * amount
        {handler}
"""
HANDOFF = """protocol Handoff
message Note(at: time)
process Sender:
    clock physical offset {sender}
    on start:
        send Note(now) to Receiver
process Receiver:
    clock physical offset {receiver}
    var stale: bool = false
    on Note(at):
        {handler}
network:
    delay 17
invariant fresh: not Receiver.stale
"""
LATE = "if now - at >= 917: stale = true"


def report_of(text):
    """Check a spec, and read its report back from JSON."""
    return report_from_json(render_report(check_text(text, CheckOptions()), "json"), "saved.json")


def run_of(text):
    return report_of(text).checks[0].counterexamples[0]


def marks_of(run):
    diagram = diagram_of(run)
    return [(diagram.lanes[event.lane], event.note.partition(",")[0]) for event in diagram.events if event.note]


@pytest.mark.parametrize(
    ("text", "values"),
    [
        (TILL.format(start="pass", handler="assert cash >= reserve"), ["Till.cash = 263", "reserve = 274"]),
        (TILL.format(start="pass", handler="assert amount < 100"), ["amount = 137"]),
        (TILL.format(start="pass", handler="keep(reserve + 1)"), ["Till.cash = 263", "least = 275"]),
        (TILL.format(start="choose fee in 0..2: assert cash - fee > 398", handler="pass"), ["fee = 2"]),
        (HANDOFF.format(sender=0, receiver=900, handler="assert now - at < 917"), ["Receiver.now = 917", "at = 0"]),
    ],
)
def test_a_failed_assertion_shows_the_values_in_mid_step(text, values):
    why = " ".join(report_as_text(report_of(text)).partition(" why ")[2].split())
    assert [value for value in values if value not in why] == []


def test_a_condition_on_times_shows_its_readings():
    (cause,) = run_of(HANDOFF.format(sender=0, receiver=900, handler=LATE)).causes
    assert set(cause.branches[0].values) >= {"at = 0", "now = 917"}


@pytest.mark.parametrize(("handler", "shown"), [(LATE, ["now"]), ("stale = true", [])])
def test_a_step_shows_only_the_clock_that_it_reads(handler, shown):
    text = report_as_text(report_of(HANDOFF.format(sender=0, receiver=900, handler=handler)))
    step = text.partition("t=17")[2].partition("\n\n")[0]
    assert [word for word in step.split() if word.endswith("now")] == shown


@pytest.mark.parametrize(
    ("sender", "receiver", "mark"),
    [(0, 900, ("Receiver", "clock 900 ahead")), (900, 0, ("Sender", "clock 900 behind"))],
)
def test_the_diagram_marks_a_wrong_clock(sender, receiver, mark):
    assert mark in marks_of(run_of(HANDOFF.format(sender=sender, receiver=receiver, handler=LATE)))


def test_the_diagram_marks_how_far_a_clock_is_set_back():
    run = run_of("""protocol Ids
process Node:
    clock physical offset 250ms
    var last: time? = none
    action issue:
        assert last == none or last - now < 500ms
        last = now
faults: clock back up to 1
""")
    assert ("Node", "by 500ms to 250ms behind") in marks_of(run)
    assert [cause.step for cause in run.causes] == [1, 3]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(40))
def test_generated_protocols_with_clocks_are_explained_and_drawn(seed):
    """Each condition is also asserted, so the values that are shown must make it false."""
    text = re.sub(r"(?m)^( +)if (.*):$", r"\1assert \2\n\g<0>", spec_of(faulty_protocol(seed)))
    report = check_text(text + "\ncheck c: expect violates assertion\n", CheckOptions(limits=Limits(max_states=2_000)))
    for run in report.checks[0].counterexamples:
        assert render_report(report, "svg")
        if run.steps and run.steps[-1].failure.startswith("assertion failed"):
            assert run.why[1].value == "false"


def test_the_time_of_an_idle_clock_has_its_unit():
    run = run_of("""protocol Idle
process P:
    clock physical offset 1s
process Q:
    clock physical
    var began: time = 0
invariant close: Q.now - Q.began != 7s or P.now - Q.now < 1s
""")
    assert "now = 8s at t=7s" in [event.name for event in diagram_of(run).events]


@pytest.mark.parametrize(
    "text",
    [
        TILL.format(start="pass", handler="assert abs(amount - cash) < 5"),
        HANDOFF.format(sender=0, receiver=900, handler="assert abs(at - now) < 917"),
    ],
)
def test_an_absolute_value_is_not_shown_as_a_condition(text):
    assert not re.search(r"abs\(.*\) +is (true|false)", report_as_text(report_of(text)))
