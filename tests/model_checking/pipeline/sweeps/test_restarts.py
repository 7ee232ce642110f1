"""Which passes are marked because a restart may have caused them."""

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.pipeline.lowering import lower_plan
from dscheck.model_checking.pipeline.sweeps.restarts import restart_effects
from dscheck.model_checking.pipeline.sweeps.rows import Origin
from dscheck.report.sweeps.grids import columns_of
from tests.support.fixtures.sweep_specs import ADD, swept
from tests.support.fixtures.tiered_cases import one_healthy, only_first

RESTART = {"faults.crash.Node": "1", "faults.recover.Node": "1"}
SPEC = """protocol Restart
const FIXED = false
message Ping, Total(n: 0..3), Other(n: 0..3)
process Node:
    {declaration}
    ghost var record: 0..9 = 0
    durable var saved: 0..3 = 0
    timer tick
    action first when saved < 3:
        saved += 1
        {first}
    action second:
        {second}
    on timeout tick:
        pass
    {hooks}
process Peer:
    var seen: 0..3 = 0
    on Ping:
        pass
    on Total(n):
        seen = n
    on Other(n):
        pass
{claim}
"""
DEFAULTS = {
    "declaration": "var x: 0..3 = 0",
    "first": "x += 1",
    "second": "pass",
    "hooks": "",
    "claim": "invariant p: Node.x <= 1",
}
GHOST = "invariant p: Node.record <= 1"
PEER = "invariant p: Peer.seen <= 1"
SET = {"declaration": "var x: set[bool] = {}", "first": "x += {true}", "claim": "invariant p: len(Node.x) < 2"}
LIST = {**SET, "declaration": "var x: list[bool, 3] = []", "first": "x += [true]"}
FLAG = {"declaration": "var x: bool = false", "first": "x = true", "claim": "invariant p: not Node.x"}
COPIED = {"declaration": "var x: 0..3 = 0\n    durable var disk: 0..3 = 0", "hooks": "on recover:\n        x = disk"}
ERASED = {
    "a counter": {},
    "a flag": FLAG,
    "a growing set": SET,
    "a countdown": {"declaration": "var x: 0..3 = 3", "first": "x -= 1"},
    "an input": {"declaration": "var x: 0..3 in {0, 1}", "first": "pass"},
    "assigned at the start": {"first": "pass", "hooks": "on start:\n        x = 1"},
    "set back in another variant": {"second": "if FIXED:\n            x = 0"},
    "overwritten by the recovery": {"hooks": "on recover:\n        x = 1"},
    "in a deadline": {"claim": "progress p: Node.x == 1 ~> Node.x == 0 within 5"},
    "set back in a dead else": {"second": "if not FIXED:\n            pass\n        else:\n            x = 0"},
    "computed from another variable": {"second": "x = saved - 1"},
    "in a function": {"claim": "def small() = Node.x <= 1\ninvariant p: small()"},
    "in a liveness property": {"claim": "eventually p: Node.x == 0"},
    "assigned to a ghost": {"second": "record = x", "claim": GHOST},
    "through a let": {"second": "let y = x\n        record = y", "claim": GHOST},
    "deciding only a ghost": {"second": "if x == 2:\n            record = 2", "claim": GHOST},
    "a counter in a message": {"second": "send Total(x) to Peer", "claim": PEER},
    "restored from an older snapshot": {**COPIED, "second": "disk = x"},
    "an unsaved constant": {**COPIED, "first": "x = 1", "second": "disk = x"},
    "changed in a branch": {**COPIED, "first": "if saved == 1:\n            x += 1", "second": "disk = x"},
    "changed in a choice": {**COPIED, "first": "choose v in 1..2:\n            x = v", "second": "disk = x"},
    "saved before the change": {**COPIED, "first": "disk = x, x += 1"},
    "saved only sometimes": {**COPIED, "first": "x += 1\n        if saved == 1:\n            disk = x"},
    "only the condition of the recovery is saved": {
        **COPIED,
        "first": "x += 1, saved = 1",
        "hooks": "on recover:\n        x = disk if saved == 1 else 0",
    },
    "saved only in another variant": {**COPIED, "first": "x += 1\n        if FIXED:\n            disk = x"},
    "a counter in a durable copy": {"second": "saved = x", "claim": "invariant p: Node.saved <= 3"},
}
KEPT = {
    "durable": {"declaration": "durable var x: 0..3 = 0"},
    "ghost": {"declaration": "ghost var x: 0..3 = 0"},
    "never assigned": {"first": "pass"},
    "not read": {"claim": "invariant p: Node.saved <= 3"},
    "a phase": {"second": "x = 0"},
    "a conditional phase": {"second": "x = 0 if x == 1 else x"},
    "up and down": {"second": "x -= 1"},
    "a toggle": {**FLAG, "first": "x = not x"},
    "a set that shrinks": {**SET, "second": "x -= {true}"},
    "a queue": {**LIST, "second": "x = tail(x)"},
    "restored": {"hooks": "on recover:\n        x = saved"},
    "saved after the change": {**COPIED, "first": "x += 1, disk = x"},
    "restored through a local": {
        **COPIED,
        "first": "x += 1, disk = x",
        "hooks": "on recover:\n        let loaded = disk\n        x = loaded",
    },
    "written ahead": {**COPIED, "first": "disk = x + 1, x += 1"},
    "applied from the copy": {**COPIED, "first": "disk = saved", "second": "x = disk"},
    "saved in this variant": {**COPIED, "first": "x += 1\n        if not FIXED:\n            disk = x"},
    "a ghost counts the steps": {"first": "if x == 0:\n            x = 1, record += 1", "claim": GHOST},
    "a counter in another message": {"second": "send Other(x) to Peer\n        send Total(1) to Peer", "claim": PEER},
    "a plain value in a message": {"first": "x = 1", "second": "send Total(x) to Peer", "claim": PEER},
    "only quiet reads it": {"first": "if x == 0:\n            x = 1", "claim": "invariant p: quiet or Node.saved < 9"},
}


def effects(settings=RESTART, **parts):
    checked = read_spec(SourceFile("restart.dsc", SPEC.format(**DEFAULTS | parts)))
    return restart_effects(checked, lower_plan(checked, Origin(checked, None).plan(settings)))


@pytest.mark.parametrize("name", [*ERASED, *only_first(KEPT)])
def test_a_variable_is_named_if_only_a_restart_sets_it_back(name):
    assert effects(**(ERASED | KEPT)[name]).resets["p"] == (("Node.x",) if name in ERASED else ())


CHECKED = {
    "an assertion": ({"second": "assert x <= 1"}, {"assertion", "range"}),
    "a branch that only asserts": ({**FLAG, "second": "if x:\n            assert saved > 0"}, {"assertion"}),
    "a range": ({}, {"range"}),
    "a capacity": (LIST, {"capacity"}),
    "a counter that the protocol limits": ({"first": "if x < 3:\n            x += 1"}, set()),
    "an assertion about something else": ({**FLAG, "second": "assert saved < 3"}, set()),
}


@pytest.mark.parametrize(("parts", "marked"), CHECKED.values(), ids=CHECKED)
def test_a_run_time_error_is_marked_if_a_restart_resets_what_it_checks(parts, marked):
    resets = effects(**{**parts, "claim": ""}).resets
    assert {name for name, variables in resets.items() if variables} == marked


def test_a_marked_run_time_error_gets_a_column(tmp_path):
    text = SPEC.format(**DEFAULTS | FLAG | {"second": "assert saved > 0 or not x", "claim": ""})
    table = swept(tmp_path, text, vary={"faults.recover.Node": [1]}, constants={"faults.crash.Node": 1})
    assert "assertion" in [column.name for column in columns_of(table)]


@pytest.mark.parametrize(
    ("hooks", "idle"),
    one_healthy(
        [
            ("on start:\n        start tick", ("Node",)),
            ("on start:\n        send Ping to Peer", ("Node",)),
            ("on start:\n        x = 1", ()),
            ("on start:\n        if FIXED:\n            start tick", ()),
            ("on start:\n        start tick\n    on recover:\n        start tick", ()),
        ],
        healthy=(),
    ),
)
def test_a_process_is_named_if_a_restart_leaves_it_idle(hooks, idle):
    assert effects(hooks=hooks).idle == idle


def test_the_default_final_does_not_depend_on_what_messages_contain():
    assert not effects(second="send Total(x) to Peer").resets["deadlock"]


@pytest.mark.parametrize(("final", "idle"), [("true", ()), ("Node.saved <= 3", ("Node",))])
def test_a_deadlock_is_marked_only_if_it_could_occur(tmp_path, final, idle):
    text = SPEC.format(**DEFAULTS | {"hooks": "on start:\n        send Ping to Peer", "claim": f"final: {final}"})
    (row,) = swept(tmp_path, text, vary={"faults.recover.Node": [1]}, constants={"faults.crash.Node": 1}).rows
    assert row.cell("deadlock").idle_after_restart == idle


def test_a_crash_without_recovery_hides_nothing():
    assert effects({"faults.crash.Node": "1"}, hooks="on start:\n        start tick") == ({}, ())


def test_only_the_passes_of_rows_with_restarts_are_marked(tmp_path):
    constants = {"faults.crash.Server": 1, "network.duplicate": 1}
    crash, restart = swept(tmp_path, ADD, vary={"faults.recover.Server": [0, 1]}, constants=constants).rows
    assert not any(cell.reset_by_restart for cell in crash.properties)
    marked = {cell.name: cell.reset_by_restart for cell in restart.properties if cell.reset_by_restart}
    assert marked["bounded"] == ("Server.total",)
    assert restart.cell("bounded").outcome == "holds"
