"""Follow-up searches keep the reductions of the main search, and stopping them keeps its outcomes."""

import pytest

from dscheck.base.limits import OutOfTime
from dscheck.base.options import CheckOptions, Limits
from dscheck.model_checking.engines.strategy import first_search, pacing
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.verdicts.running_check import RunningCheck
from dscheck.results.verdict import Outcome

# Only a follow-up finds a state in which `closes` has to wait, and that state follows all deliveries.
POLL = """protocol Poll
message Ask, Answer
process Chair:
    var answers: 0..5 = 0
    var asked: bool = false
    var closed: bool = false
    fair action ask when not asked:
        asked = true
        send Ask to Voter
    on Answer:
        answers += 1
    fair action close when answers == 5 and not closed:
        closed = true
process Voter[5] ordered:
    on Ask:
        send Answer to Chair
invariant late: not Chair.closed or Chair.answers == 5
progress closes: Chair.answers == 5 ~> Chair.closed
final: Chair.closed
"""


def checked(**options):
    (result,) = check_text(POLL, CheckOptions(**options)).files[0].checks
    return result


@pytest.mark.second_tier
def test_follow_up_keeps_the_reductions_of_the_main_search(monkeypatch):
    monkeypatch.setattr(first_search, "SMALL", 10)
    monkeypatch.setattr(first_search, "SMALL_IF_FOLLOW_UP", 10)
    monkeypatch.setattr(pacing, "ANALYSES", ("order",))
    result = checked(engine="reference", explain=True)
    assert result.met
    *_, last = (note for note in result.notes if "follow-up for closes" in note)
    assert "order" in last


@pytest.mark.parametrize("stop", [KeyboardInterrupt, OutOfTime])
def test_stopped_follow_up_keeps_the_outcomes_but_is_no_pass(stop, monkeypatch):
    def stopped(*_, **__):
        raise stop

    monkeypatch.setattr(RunningCheck, "follow_up", stopped)
    result = checked(limits=Limits(timeout=600))
    assert (result.met, result.interrupted) == (None, stop is KeyboardInterrupt)
    assert {prop.outcome for prop in result.properties} == {Outcome.HOLDS}
    assert result.statistics.states > 100
