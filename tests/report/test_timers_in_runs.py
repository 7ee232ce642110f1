"""What a timed counterexample shows of its timers and delays."""

import pytest

from dscheck.base.options import CheckOptions
from dscheck.model_checking.pipeline import check_text
from dscheck.report.diagrams.svg import report_as_svg
from dscheck.report.text.counterexample_as_text import effects_text
from dscheck.results.run_as_diagram import diagram_of

RENEWAL = """protocol Renewal
message Renew
process Holder:
    timer renew = 50
    on start: start renew
    on timeout renew: send Renew to Store
process Store:
    var free: bool = false
    timer ttl = 100..120
    on start: start ttl
    on Renew: start ttl
    on timeout ttl: free = true
network:
    delay 10
invariant held: not Store.free
"""


def run_of(text):
    return check_text(text, CheckOptions()).checks[0].counterexamples[0]


@pytest.mark.second_tier
def test_a_restart_is_shown_with_the_new_expiry():
    run = run_of(RENEWAL)
    assert run.expiries == {"Holder.renew": "50", "Store.ttl": "100..120"}
    assert [step.expiries for step in run.steps] == [{}, {"Store.ttl": "160..180"}, {}]
    assert "restarts timer ttl" in effects_text(run.steps[1])


@pytest.mark.second_tier
def test_each_start_is_a_span_of_the_diagram():
    spans = {(span.timer, span.start, span.end, span.ending) for span in diagram_of(run_of(RENEWAL)).timers}
    assert spans == {
        ("Holder.renew", 0, 1, "expires"),
        ("Store.ttl", 0, 2, "restarted"),
        ("Store.ttl", 2, 3, "expires"),
    }
    assert report_as_svg(check_text(RENEWAL, CheckOptions())).count('<line class="timer"') == 3


@pytest.mark.second_tier
@pytest.mark.parametrize(("network", "is_named"), [("order fifo", True), ("delay 0..inf", False), ("delay 200", False)])
def test_a_missing_delay_is_named_if_a_message_takes_time(network, is_named):
    run = run_of(RENEWAL.replace("delay 10", network))
    assert any("no `delay`" in reason.text for reason in run.why) == is_named


def test_instant_messages_are_refused_in_a_cycle_of_handlers():
    text = RENEWAL.replace("delay 10", "delay 0").replace("on Renew: start ttl", "on Renew: send Renew to Store")
    assert [error.code for error in check_text(text, CheckOptions()).files[0].diagnostics] == ["DS0511"]
