"""A report that was saved without the newer keys opens like one that has them."""

import json

import pytest

import dscheck
from dscheck.report.serialization.reports import report_as_json, report_from_json
from dscheck.results.marked_text import DatedTruth, UnfairStatus

HISTORY = "0 :invoke :write 1\n0 :ok :write 1\n2 :invoke :write 2\n" + "".join(
    f"1 :invoke :read nil\n1 :ok :read {value}\n" for value in (2, 1)
)
OVERLAP = """2024-05-01T10:00:01Z INFO locked node=a hold=true lock=L
2024-05-01T10:00:12Z INFO locked node=b hold=true lock=L
2024-05-01T10:00:23Z INFO unlocked node=a hold=false lock=L
2024-05-01T10:00:34Z INFO unlocked node=b hold=false lock=L
"""
OUTAGE = """protocol Outage
process Server:
    action serve: pass
faults:
    crash up to 1 of Server
invariant running: up(Server)
scenario outage:
    Server crashes
check after: from outage expect holds
"""


def assert_is_recovered(report, keys):
    def without_keys(item):
        is_check = "counterexamples" in item
        return {key: value for key, value in item.items() if is_check or key not in keys}

    saved = report_as_json(report)
    older = json.loads(saved, object_hook=without_keys)
    assert older != json.loads(saved)
    assert report_as_json(report_from_json(json.dumps(older), "older.json")) == saved


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("log", "keys"), [(HISTORY, {"operation"}), (OVERLAP, {"offset", "position"})], ids=["history", "overlap"]
)
def test_keys_of_witnesses_are_recovered(log, keys, tmp_path):
    (tmp_path / "run.log").write_text(log, "utf-8")
    assert_is_recovered(dscheck.verify(tmp_path / "run.log"), keys)


def test_scenario_of_a_run_is_recovered():
    assert_is_recovered(dscheck.check_text(OUTAGE), {"starts_from"})


STOPS_EARLY = """protocol StopsEarly
process A:
    var x: 0..1 = 0
    action go when x == 0: x = 1
eventually moved: A.x == 1
final: true
"""


def test_a_saved_check_gets_back_the_attributes_of_its_texts():
    report = dscheck.check_text(STOPS_EARLY)
    for one in (report, report_from_json(report_as_json(report), "saved.json")):
        (check,) = one.checks
        (run,) = check.counterexamples
        assert check.reason.violated == "moved"
        assert any(isinstance(reason.value, DatedTruth) for reason in run.why)
        assert any(isinstance(reason.value, UnfairStatus) for reason in run.fairness)
