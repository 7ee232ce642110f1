"""`caplog` is read with the records of its fixtures. Each row is a module of one nested pytest run."""

import json

MODULE = """
import json, logging, pytest, dscheck

def elect(leaders):
    for node, term in leaders.split():
        logging.getLogger("app").warning("node=%s role=leader term=%s", node, term)

def fixture(name, scope, leaders, value):
    @pytest.fixture(name=name, scope=scope)
    def logs():
        elect(leaders)
        return value
    return logs

FIXTURES = {fixtures!r}
for name, row in FIXTURES.items():
    globals()[name] = fixture(name, *row)

@pytest.mark.usefixtures(*FIXTURES)
def test(caplog, record_property):
    if {clears}:
        caplog.clear()
    elect({leaders!r})
    report = dscheck.verify(caplog, checks="single-leader")
    notes = " ".join(report.traces[0].notes)
    record_property("result", json.dumps([report.outcome, "caplog.clear()" in notes, "by themselves" in notes]))
"""
ACCEPTED, REJECTED = ["accepted", False, False], ["rejected", False, False]
ADVISES_CLEARING, NOTES_FIXTURE = ["rejected", True, False], ["accepted", False, True]
SPLIT = "a1 b1"
# The fixtures as (scope, leaders and their terms, value), the leaders of the test, and the result.
ROWS = {
    "second_leader": ([("module", "a1 b2", "cluster")], "a2 b3", ADVISES_CLEARING),
    "successors": ([("module", "a1 b2", "cluster")], "a3 b4", ACCEPTED),
    "second_leader_without_object": ([("session", "a1 b2", None)], "b1 a2", ADVISES_CLEARING),
    "cleared": ([("session", "a1 b2", None)], "b1 a2", ACCEPTED),
    "only_fixture": ([("module", "a1 b2", None)], "", ACCEPTED),
    "violation_of_module": ([("module", SPLIT, None)], "c2 d3", NOTES_FIXTURE),
    "violation_of_session": ([("session", SPLIT, None)], "c2 d3", NOTES_FIXTURE),
    "violation_of_class": ([("class", SPLIT, None)], "c2 d3", ADVISES_CLEARING),
    "violation_of_function": ([("function", SPLIT, None)], "c2 d3", ADVISES_CLEARING),
    "violation_of_given_cluster": ([("module", SPLIT, "cluster")], "c2 d3", ADVISES_CLEARING),
    "violation_and_silent_test": ([("module", SPLIT, None)], "", ADVISES_CLEARING),
    "violations_of_both": ([("module", SPLIT, None)], "c2 d2", ["rejected", False, True]),
    "violation_of_test": ([("module", "a1 b2", None)], "c3 d3", REJECTED),
    "other_fixture_is_read": ([("session", SPLIT, None), ("module", "c2", None)], "d2 e3", ["rejected", True, True]),
}


def test_verdicts_on_the_records_of_fixtures(pytester):
    for name, (fixtures, leaders, _) in ROWS.items():
        named = {f"fixture_{number}": row for number, row in enumerate(fixtures)}
        text = MODULE.format(fixtures=named, leaders=leaders, clears=name == "cleared")
        pytester.makepyfile(**{f"test_{name}": text})
    recorded = pytester.inline_run("-p", "dscheck.integrations.pytest_plugin", "--assert=plain")
    reports = [report for report in recorded.getreports("pytest_runtest_logreport") if report.when == "call"]
    found = {report.location[0]: json.loads(dict(report.user_properties)["result"]) for report in reports}
    assert found == {f"test_{name}.py": row[-1] for name, row in ROWS.items()}
