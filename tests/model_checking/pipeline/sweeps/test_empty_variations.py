"""Rows that vary less than their labels suggest get a warning."""

import pytest

import dscheck
from dscheck.cli.commands import run
from tests.support.fixtures.sweep_specs import HANDOVER, PROVED_HANDOVER, outcomes, swept
from tests.support.fixtures.tiered_cases import one_healthy

COPIES = """protocol Copies
const F = 1
const N = 3
process Disk[N]:
    var spins: bool = true
    action rest when spins:
        spins = false
faults:
    crash up to F of Disk
    total up to 2
invariant kept: exists d in Disk: up(d)
final: true
check free: expect holds
check pinned: faults.crash = 1 expect holds
"""
SUCCESSION = """protocol Succession
const N = 2
process Node[N] ordered:
    var leads: bool = false
    var input: 0..1 in {0, 1}
    action take_over when not leads and crashed(Node.last):
        leads = true
faults:
    crash up to 1 of Node
final: true
scenario fails:
    STEP
check later: from fails expect holds
"""


def warned(table, word):
    return [any(word in warning.text for warning in row.warnings) for row in table.rows]


def test_a_derived_budget_that_no_run_uses_up_has_a_warning(tmp_path):
    table = swept(tmp_path, COPIES, "free", vary={"F": [2, 3]})
    assert warned(table, "faults.crash.Disk=3") == [False, True]
    assert outcomes(table.rows[1])["kept"] == "unknown"


@pytest.mark.parametrize(("check", "is_idle"), [("free", False), ("pinned", True)])
def test_a_constant_that_changes_nothing_has_a_warning(tmp_path, check, is_idle):
    table = swept(tmp_path, COPIES, check, vary={"F": [1, 2], "N": [2, 3]})
    assert warned(table, "F changes nothing") == [is_idle] * 4
    assert not any(warned(table, "N changes nothing"))


@pytest.mark.second_tier
def test_a_constant_that_only_a_proof_reads_changes_something(tmp_path):
    text = PROVED_HANDOVER.replace("wait = 10", "wait = WAIT") + "const WAIT = 10\n"
    assert not any(warned(swept(tmp_path, text, vary={"WAIT": [10, 11]}), "changes nothing"))


@pytest.mark.parametrize(
    ("step", "expected"),
    one_healthy(
        [
            ("Node[1] crashes", [False, True]),
            ("Node.last crashes", [False, False]),
            ("Node[N - 1] crashes", [False, False]),
            ("Node.first crashes", [True, True]),
            (
                "given Node.last.input = 1\n    given Node[N / 2].input = 1\n    Node[max(0, N-1)] crashes",
                [False, False],
            ),
        ],
        healthy=[False, False],
    ),
)
def test_a_row_in_which_no_step_follows_the_scenario_has_a_warning(tmp_path, step, expected):
    table = swept(tmp_path, SUCCESSION.replace("STEP", step), "later", vary={"N": [2, 3]})
    assert warned(table, "no step of the protocol") == expected


def test_a_step_that_needs_a_fault_first_follows_the_scenario(tmp_path):
    text = SUCCESSION.replace("STEP", "Node[0] crashes")
    table = swept(tmp_path, text, "later", vary={"faults.crash": [1, 2]}, constants={"N": 3})
    assert warned(table, "no step of the protocol") == [True, False]


@pytest.mark.parametrize("process", ["Node[N]", "Node[M - 1]", "Node[N -]", "Node[N == 2]", "Node[]", "Node[-N]"])
def test_a_scenario_cannot_name_a_process_that_does_not_exist(process):
    text = SUCCESSION.replace("STEP", f"{process} crashes").replace("check later: from fails", "check later:")
    assert {check.name: check.met for check in dscheck.check_text(text).checks} == {"later": True, "fails": False}


def test_an_assumption_that_delays_nothing_leaves_the_row_decided(tmp_path, capsys):
    text = HANDOVER.replace("until not Primary.serves", "until Primary.serves or not Primary.serves")
    (row,) = swept(tmp_path, text + "invariant sane: Primary.serves or true\n", vary={"network.loss": [0]}).rows
    assert outcomes(row) == {"single": "violated", "sane": "holds", "deadlock": "holds", "takeover": "holds"}
    assert any("takeover has no effect" in warning.text for warning in row.warnings)
    assert run(["check", str(tmp_path / "spec.dsc"), "--property", "takeover"]) == 0
    assert "takeover has no effect" in capsys.readouterr().out
