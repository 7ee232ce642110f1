"""A check runs under the settings that were written, and its result says how they were read."""

import pytest

import dscheck

SPEC = """protocol Store
const SPARES = 1
const LIMIT = 1
const NEXT = LIMIT + 1
process Server:
    var value: bool = false
    action write when not value:
        value = true
process Spare[SPARES]:
    var idle: bool = true
invariant typed: true
final: true
faults:
    crash up to 1 of Server
"""

BROADCAST = """protocol Broadcast
const N = 1
message M
process Node[N]:
    durable var has_sent: bool = false
    var has_heard: bool = false
    action go when not has_sent:
        has_sent = true
        send M to Node
    on M:
        has_heard = true
invariant valid: forall p in Node: p.has_heard implies (exists q in Node: q.has_sent)
"""

IDLE = """protocol Idle
const N = 1
process Node[N]:
    var idle: bool = true
"""


def report_of(declared, settings):
    return dscheck.check_text(f"{SPEC}    {declared}\ncheck c: {settings} expect holds\n", engine="definition")


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("declared", "settings", "key", "value", "warning"),
    [
        ("total NEXT", "", "faults.total", "2", None),
        ("total up to 1 of Server", "", "faults.total", "1", None),
        ("total up to 1 of Server", "faults.crash.Spare = 1", "faults.total", "1", "a limit on all faults"),
        ("total up to 1 of Server", "faults.crash.Spare = 1, faults.total = 2", "faults.total", "2", None),
        ("total up to 1\n    total up to 2 of Server", "", "faults.total", "2", "`total up to 1` has no effect"),
        ("crash up to 0", "", "faults.crash.Server", None, "because `crash up to 0` replaces it"),
        ("crash up to 0", "faults.crash = 2", "faults.crash.Server", "2", None),
        ("", "faults.crash = 1, faults.crash.Server = 0", "faults.crash.Server", None, "`faults.crash = 1` has no"),
        ("", "faults.crash in 1..1, faults.crash = 0", "faults.crash.Server", None, "`faults.crash in 1..1` has no"),
        ("", "faults.down = 0", "faults.down.Server", "0", None),
        ("", "network.capacity = 0", "network.capacity", "0", None),
        ("", "only.x = typed", "only", None, "`only.x` has no effect"),
        ("", "network.full = drop", "network.full", None, "`network.full` has no effect"),
        ("", "network.capacity = 1 drop", "network.full", "drop", None),
    ],
)
def test_a_result_says_how_a_setting_was_read(declared, settings, key, value, warning):
    report = report_of(declared, settings)
    (result,) = report.checks
    assert result.settings.get(key) == value
    assert (report.exit_code(), report.exit_code(strict=True)) == ((3, 1) if warning else (0, 0))
    assert warning is None or warning in result.warnings[0].text


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("bounds", "members"),
    [
        ("1..LIMIT", [(1, 1), (1, 2), (2, 2)]),
        ("3..NEXT", [(3, 2)]),
    ],
)
def test_the_bounds_of_a_sweep_follow_a_constant_that_is_swept_later(bounds, members):
    report = report_of("", f"SPARES in {bounds}, LIMIT in 1..2")
    assert [result.name for result in report.checks] == [f"c[SPARES={a},LIMIT={b}]" for a, b in members]


def test_a_sweep_without_members_is_an_error():
    (file,) = report_of("", "SPARES in 3..LIMIT, LIMIT in 1..2").files
    assert "the sweep 3..LIMIT is empty" in [diagnostic.message for diagnostic in file.diagnostics]


@pytest.mark.second_tier
def test_a_proof_shows_the_faults_that_only_larger_instances_have():
    (result,) = dscheck.check_text(
        f"{BROADCAST}check c: N = every, faults.down = (N - 1) / 3 expect holds\n", engine="definition"
    ).checks
    assert result.reason == "proved for every N from 1"
    assert result.settings["faults.down.Node"] == "depends on N"
    assert "broadcasts are all-or-nothing (faults.torn is off)" in result.assumptions


def test_a_scenario_lists_the_assumptions_of_its_settings():
    text = f"{BROADCAST}scenario s: N = 2, faults.crash = 1\n    Node[0] go\n"
    assert (
        "broadcasts are all-or-nothing (faults.torn is off)"
        in dscheck.check_text(text, engine="definition").checks[-1].assumptions
    )


@pytest.mark.second_tier
@pytest.mark.parametrize("nodes", [IDLE, pytest.param(BROADCAST, marks=pytest.mark.slow)], ids=["idle", "broadcast"])
def test_a_proof_finds_the_process_set_of_a_budget_as_a_search_does(nodes):
    text = f"""{nodes}process Spare:
    var idle: bool = true
invariant one_down: forall p in Node, q in Node: p == q or up(p) or up(q)
faults:
    crash up to 0 of Node
check c: N = every, faults.down.Spare = 1, faults.down = 1, only = {{one_down}} expect holds
"""
    (result,) = dscheck.check_text(text, engine="definition").checks
    assert result.reason == "proved for every N from 1"
    assert result.settings["faults.down.Node"] == "1"


@pytest.mark.parametrize("name", ["deadlock", "range"])
@pytest.mark.parametrize("declaration", ["reachable {}: false", "bound {}: fired(write) <= 0"])
def test_a_property_with_a_built_in_name_is_checked_and_gets_a_warning(name, declaration):
    (result,) = dscheck.check_text(f"{SPEC}{declaration.format(name)}\n", engine="definition").checks
    assert result.met is False
    assert f"`{name}` is also a built-in property" in result.warnings[0].text


@pytest.mark.parametrize(("last", "met"), [("cut up to 0 of Spare", True), ("cut up to 1", False)])
def test_only_the_last_budget_for_cuts_counts_and_the_other_gets_a_warning(last, met):
    cuts = f"network:\n    cut up to 1 of Server\n    {last}\n"
    text = f"{SPEC}{cuts}invariant whole: forall s in Spare: linked(s, Server)\n"
    (result,) = dscheck.check_text(text, engine="definition").checks
    assert result.met is (None if met else False)
    assert f"`cut up to 1 of Server` has no effect, because `{last}` replaces it" in [w.text for w in result.warnings]


@pytest.mark.parametrize("full", ["drop", "block"])
def test_a_capacity_on_the_command_line_may_say_what_a_full_channel_does(full):
    (result,) = dscheck.check_text(
        f"{SPEC}\ncheck c: expect holds\n", constants={"network.capacity": f"2 {full}"}
    ).checks
    assert (result.settings["network.capacity"], result.settings["network.full"]) == ("2", full)
