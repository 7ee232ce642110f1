"""What the cells of a sweep say."""

import pytest

import dscheck
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.pipeline.sweeps.rows import Origin, plan_rows
from tests.support.fixtures.sweep_specs import (
    ADD,
    BEHIND_AN_ERROR,
    BUSY_HANDOVER,
    COIN,
    DEADLINE,
    HANDOVER,
    PROVED_HANDOVER,
    outcomes,
    swept,
)


def only_row(tmp_path, text, key, value, check=None, **options):
    (row,) = swept(tmp_path, text, check, vary={key: [value]}, **options).rows
    return row


def test_a_deadlock_hides_no_invariant(tmp_path):
    row = only_row(tmp_path, ADD, "network.loss", 1, constants={"network.duplicate": 1})
    assert outcomes(row) == {"once": "violated", "bounded": "holds", "added": "holds", "deadlock": "violated"}
    assert row.cell("deadlock").length < row.cell("once").length


def test_the_search_goes_on_past_a_run_time_error_and_nothing_holds(tmp_path):
    row = only_row(tmp_path, BEHIND_AN_ERROR, "network.duplicate", 1)
    assert outcomes(row) == {
        "once": "violated", "small": "unknown", "added": "holds", "impossible": "unknown", "deadlock": "unknown",
        "range": "violated",
    }  # fmt: skip
    assert row.cell("range").length < row.cell("once").length
    assert "seen" in row.cell("range").subject


@pytest.mark.parametrize(
    ("statement", "name", "subject"),
    [
        ("total += 2 / total", "division", "2 / total"),
        ("total += 5", "range", "total"),
        ('assert total > 0, "the total would be zero"', "assertion", ""),
    ],
)
def test_a_run_time_error_names_what_fails_whatever_its_message_says(tmp_path, statement, name, subject):
    row = only_row(tmp_path, ADD.replace("total += 1", statement), "network.loss", 1)
    assert row.cell(name).subject == subject


def test_a_run_time_error_may_hide_the_way_out_of_a_trap(tmp_path):
    text = ADD.replace("total += 1", "total += 2") + "always reachable served: Server.total == 2\n"
    narrow, wide = swept(tmp_path, text, vary={"LIMIT": [1, 2]}).rows
    assert (outcomes(narrow)["served"], outcomes(wide)["served"]) == ("unknown", "holds")
    assert outcomes(only_row(tmp_path, text, "network.loss", 1))["served"] == "violated"


@pytest.mark.parametrize(("only", "is_decided"), [("once", True), ("{once,small}", False)])
def test_further_run_time_errors_matter_only_if_a_property_may_hold(tmp_path, only, is_decided):
    row = only_row(tmp_path, BEHIND_AN_ERROR, "network.duplicate", 1, constants={"only": only, "deadlock": False})
    assert row.cell("once").outcome == row.cell("range").outcome == "violated"
    assert all(cell.outcome != "unknown" for cell in row.properties if cell.kind == "failure") is is_decided


def test_run_time_errors_stay_unknown_if_nothing_else_is_checked(tmp_path):
    row = only_row(tmp_path, ADD, "network.duplicate", 2, constants={"only": "{}", "deadlock": False}, max_states=2)
    assert {cell.outcome for cell in row.properties} == {"unknown"}


@pytest.mark.parametrize(
    ("limit", "max_states", "expected"),
    [(0, None, {"few": "violated"}), (1, 1, {"few": "unknown", "tight few": "unknown"})],
)
def test_a_violated_bound_is_not_asked_to_be_tight(tmp_path, limit, max_states, expected):
    text = ADD.replace(
        "    on start:", "    var asked: bool = false\n    action ask when not asked:\n        asked = true"
    )
    text += f"bound few: sent(Add) <= {limit}\ntight few\n"
    row = only_row(tmp_path, text, "LIMIT", 3, constants={"only": "few", "deadlock": False}, max_states=max_states)
    assert outcomes(row) == expected


@pytest.mark.parametrize("text", [HANDOVER, BUSY_HANDOVER], ids=["in a final state", "on a cycle"])
def test_a_violated_assumption_leaves_the_other_cells_unknown(tmp_path, text):
    reliable, lossy = swept(tmp_path, text, vary={"network.loss": "0..1"}).rows
    assert set(outcomes(reliable).values()) == {"holds"}
    assert reliable.assumptions
    assert outcomes(lossy) == {"single": "unknown", "deadlock": "unknown", "takeover": "violated"}


def test_an_assumption_that_delays_but_never_releases_is_not_idle(tmp_path):
    text = """protocol Cancelled
process P:
    var rung: bool = false
    timer alarm
    on start:
        start alarm
    action cancel when running(alarm):
        stop alarm
    on timeout alarm:
        rung = true
assume alarm waits until P.rung
invariant silent: not P.rung
"""
    row = only_row(tmp_path, text, "faults.crash", 0)
    assert outcomes(row) == {"silent": "unknown", "deadlock": "unknown", "alarm": "violated"}


@pytest.mark.second_tier
def test_a_timing_block_is_proved_for_each_row(tmp_path):
    short, long = swept(tmp_path, PROVED_HANDOVER, vary={"wait": [10, 20]}).rows
    assert outcomes(short)["single"] == "holds"
    assert outcomes(long) == {"single": "unknown", "deadlock": "unknown", "takeover": "violated"}


def test_a_limit_leaves_only_its_own_row_unknown(tmp_path):
    small, large = swept(tmp_path, ADD, vary={"network.duplicate": [0, 2]}, max_states=3).rows
    assert set(outcomes(small).values()) == {"holds"}
    assert outcomes(large)["bounded"] == "unknown"
    assert "3 states" in large.cell("bounded").note


def test_a_deadline_does_not_apply_without_time(tmp_path):
    row = only_row(tmp_path, DEADLINE, "timed", False)
    assert outcomes(row) == {"sane": "holds", "deadlock": "holds"}
    assert list(row.not_applicable) == ["soon"]


def test_a_chance_has_its_value(tmp_path):
    rows = swept(tmp_path, COIN, vary={"TOSSES": range(1, 4)}).rows
    assert [row.cell("lucky").greatest.exact for row in rows] == ["1/2", "1/4", "1/8"]


def test_the_check_gives_settings_and_properties_but_no_expectation(tmp_path):
    table = swept(tmp_path, ADD, "own", vary={"LIMIT": [2, 3]})
    assert [outcomes(row) for row in table.rows] == [{"bounded": "holds", "deadlock": "holds"}] * 2
    assert [row.derived for row in table.rows] == [{"TWICE": "4"}, {"TWICE": "6"}]
    assert table.settings["network.duplicate"] == "1"
    assert table.not_tried == ("once", "added")


def test_a_limit_on_the_depth_stays(tmp_path):
    text = ADD + "check brief: expect holds within 1 step\n"
    table = swept(tmp_path, text, "brief", vary={"network.duplicate": [2]})
    assert outcomes(table.rows[0])["once"] == "holds_within"
    assert table.scope


def test_a_vacuous_pass_is_unknown(tmp_path):
    text = ADD + "invariant guarded: Server.total == 2 implies Server.total > 0\n"
    row = only_row(tmp_path, text, "network.loss", 1)
    assert outcomes(row)["guarded"] == "unknown"
    assert [warning.kind for warning in row.warnings] == ["doubt"]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("final", "crashed"), [("Server.total >= 1", ("Server",)), ("up(Server) and Server.total >= 1", ())]
)
def test_a_violation_names_the_crashed_process_that_it_reads(tmp_path, final, crashed):
    row = only_row(tmp_path, ADD.replace("final: Server.total >= 1", f"final: {final}"), "faults.crash.Server", 1)
    assert row.cell("deadlock").outcome == "violated"
    assert row.cell("deadlock").reads_crashed == crashed


@pytest.mark.parametrize(
    ("final", "checks_progress"), [("final: Server.total >= 1", True), ("final: true", False), ("", False)]
)
def test_a_table_knows_whether_it_would_notice_a_standstill(tmp_path, final, checks_progress):
    table = swept(tmp_path, ADD.replace("final: Server.total >= 1", final), vary={"LIMIT": [1]})
    assert table.checks_progress is checks_progress


@pytest.mark.second_tier
@pytest.mark.parametrize(("key", "value"), [("network.duplicate", 1), ("network.loss", 1)])
def test_the_regression_check_is_met(tmp_path, key, value):
    table = swept(tmp_path, ADD, "one", vary={key: [0, value]}, constants={"LIMIT": 2})
    report = dscheck.check_text(ADD.partition("check one")[0] + table.regression_check + "\n")
    assert report.ok
    assert report.checks[0].counterexamples


@pytest.mark.second_tier
def test_a_key_may_begin_with_the_name_of_the_check(tmp_path):
    table = swept(tmp_path, ADD, "own", vary={"own.network.loss": [1]}, constants={"own.LIMIT": 3})
    assert table.rows[0].settings == {"network.loss": "1"}
    assert dscheck.check_text(ADD.partition("check one")[0] + table.regression_check + "\n").ok


def test_a_report_is_true_only_if_every_cell_holds(tmp_path):
    (tmp_path / "add.dsc").write_text(ADD, "utf-8")
    target = f"{tmp_path / 'add.dsc'}::one"
    assert dscheck.sweep(target, vary={"LIMIT": "1,2"})
    assert not dscheck.sweep(target, vary={"network.loss": 1})
    assert not dscheck.sweep(target, vary={"network.duplicate": 1}, max_states=1)


@pytest.mark.second_tier
def test_every_size_keeps_its_meaning(tmp_path):
    text = """protocol Flags
const N = 2
process Node[N]:
    var raised: bool = false
    var was: bool = false
    action lift:
        raised = true, was = true
faults:
    crash up to N - 1 of Node
invariant known: forall p in Node: p.raised implies p.was
invariant few: count(p in Node if p.raised) <= 2
progress lifted for p in Node: true ~> p.raised
check all: N = every expect holds
"""
    table = swept(tmp_path, text, "all", vary={"faults.recover": [0]})
    assert table.settings["N"] == "every"
    assert outcomes(table.rows[0])["few"] == "violated"
    assert outcomes(table.rows[0])["known"] == "holds"
    assert set(table.rows[0].not_applicable) == {"lifted", "deadlock"}


def test_every_size_has_room_for_any_fault_budget():
    text = (
        "protocol Any\nconst N = 2\nprocess Node[3 * N]:\n    var x: bool = false\ncheck all: N = every expect holds\n"
    )
    checked = read_spec(SourceFile("any.dsc", text))
    rows = plan_rows(Origin(checked, checked.checks[0]), {})
    assert "Node restarts" in [row.heading.fault for row in rows]
    assert not any(row.heading.refused or row.heading.no_effect for row in rows)


DRAIN = """protocol Drain
const LEFT = 0
enum Job = write | ack
process Node:
    var left: 0..2 = LEFT
    var last: Job? = none
    fair action run when last == none:
        left = 0
        for job in {write, ack}:
            last = job
eventually drained: Node.left == 0
final: true
"""


def test_a_row_has_the_warnings_on_loops_and_goals_that_a_check_has(tmp_path):
    rows = swept(tmp_path, DRAIN, vary={"LEFT": [0, 1]}).rows
    assert [len(row.warnings) for row in rows] == [2, 1]
    for left, row in enumerate(rows):
        (check,) = dscheck.check_text(DRAIN.replace("LEFT = 0", f"LEFT = {left}")).checks
        assert row.warnings == check.warnings
