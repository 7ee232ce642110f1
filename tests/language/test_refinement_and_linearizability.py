"""`refines`, `linearizable` and `always reachable`: edge cases, counterexamples, errors and referenced files."""

import shutil
from types import SimpleNamespace

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.options import CheckOptions
from dscheck.base.source import examples_folder
from dscheck.cli.commands import run
from dscheck.language.formatting.formatter import format_syntax
from dscheck.model_checking.pipeline import check_text
from dscheck.report.text.as_text import report_as_text
from dscheck.report.text.status import TextOptions
from tests.support.fixtures.parsing import parse_text
from tests.support.oracles.agreement import system_of

pytestmark = pytest.mark.second_tier

ABSTRACT = """protocol Clock
const N = 2
process Node[N]:
    var hour: 0..2 = 0
    action tick when hour < 2:
        hour += 1
"""
CONCRETE = """protocol Halves
const START = 0
const STRIDE = 1
const END = 4
process Node[2]:
    var half: 0..9 = START
    action tick when half < END:
        half += STRIDE
faults:
    crash up to 0 of Node
    recover up to 1 of Node
refines hours "clock.dsc" with N = 2:
    Node[p].hour = p.half / 2
"""
REGISTER = """protocol Cell
const STALE = false
const OPS = 1
message Put, Done, Get, Got(v: 0..1)
process Server:
    var cell: 0..1 = 0
    on Put from c:
        cell = 1
        send Done to c
    on Get from c:
        send Got(0 if STALE else cell) to c
process Client[3]:
    var ops: 0..OPS = 0
    var busy: bool = false
    action put when ops < OPS and not busy:
        ops += 1, busy = true
        invoke write(1)
        send Put to Server
    on Done:
        busy = false
        respond write
    action get when ops < OPS and not busy:
        ops += 1, busy = true
        invoke read
        send Get to Server
    on Got(v):
        busy = false
        respond read with v
faults:
    crash up to 0 of Client
final: true
linearizable history: register with initial = 0
"""
TOKENS = """protocol Tokens
const LEAKS = false
shared var free: bool = true
process Node[2]:
    var has: bool = false
    action take when free:
        has = true, free = false
    action give when has:
        has = false, free = not LEAKS
always reachable turn for p in Node: p.has
"""
SPECS = {"refines": CONCRETE, "linearizable": REGISTER, "always": TOKENS}


@pytest.fixture(autouse=True)
def abstract(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    path = tmp_path / "clock.dsc"
    path.write_text(ABSTRACT)
    return path


@pytest.mark.parametrize(
    ("engine", "reduce"), [("auto", "all"), pytest.param("reference", "none", marks=pytest.mark.slow)]
)
@pytest.mark.parametrize(
    ("spec", "check"),
    [
        ("refines", "expect holds"),
        ("refines", "START = 2 expect violates hours in 0 steps"),
        ("refines", "START = 8 expect violates hours in 0 steps"),
        ("refines", "STRIDE = 4 expect violates hours in 1 steps"),
        ("refines", "END = 6 expect violates hours in 6 steps"),
        ("refines", "faults.crash = 1 expect violates hours in 4 steps"),
        ("linearizable", "faults.crash = 1 expect holds"),
        ("linearizable", "faults.crash = 1, faults.torn = true expect holds"),
        ("linearizable", "STALE = true expect violates history in 6 steps"),
        ("linearizable", "network.duplicate = 1 expect violates assertion"),
        ("always", "expect holds"),
        ("always", "LEAKS = true expect violates turn in 1 steps"),
    ],
)
def test_the_expectation_is_met(spec, check, engine, reduce):
    report = check_text(f"{SPECS[spec]}check c: {check}\n", CheckOptions(engine=engine, reduce=reduce))
    assert report.exit_code() == 0, report_as_text(report)


@pytest.mark.parametrize(
    ("spec", "setting", "phrases"),
    [
        ("refines", "STRIDE = 4", ["abstract state before", "and after it", "Node[0] tick gives Node[0].hour = 1"]),
        ("refines", "START = 2", ["initial"]),
        ("linearizable", "STALE = true", ["invokes write(1)", "read() returns 0", "the last read returns 1"]),
        ("always", "LEAKS = true", ["in every state that can follow"]),
    ],
)
def test_counterexample_explains_the_violation(spec, setting, phrases):
    text = report_as_text(check_text(f"{SPECS[spec]}check c: {setting} expect holds\n", CheckOptions()))
    assert [phrase for phrase in phrases if phrase not in text] == [], text


@pytest.mark.parametrize(
    ("spec", "old", "new", "expected"),
    [
        ("refines", "clock.dsc", "missing.dsc", "does not exist"),
        ("refines", "clock.dsc", "paxos.dsc", "it has messages"),
        ("refines", "with N = 2", "with N = 3", "has 2 members, but 3"),
        ("refines", "with N = 2", "with M = 2", "no constant `M`"),
        ("refines", "Node[p].hour", "Node[p].minute", "`Node[p].hour = …`"),
        ("refines", "p.half / 2", "0\n    Node[p].hour = 0", "mapped twice"),
        ("linearizable", ": register", ": regster", "no built-in object"),
        ("linearizable", "invoke read", "invoke load", "no operation `load`"),
        ("linearizable", "read with v", "read", "`respond read with …`"),
        ("linearizable", "respond write", "respond write with 1", "has no result"),
        ("linearizable", "invoke read", "pass", "never invokes `read`"),
        ("linearizable", "linearizable history", "#", "belongs to no object"),
        ("linearizable", "crash up to 0", "byzantine up to 1", "honest process set"),
    ],
)
def test_error_is_explained(spec, old, new, expected):
    with pytest.raises(SpecError) as raised:
        system_of(SPECS[spec].replace(old, new))
    error = raised.value.diagnostics[0]
    assert expected in f"{error.message} {error.help}"


@pytest.mark.parametrize("spec", SPECS)
def test_formatting_keeps_the_syntax(spec):
    tree = parse_text(SPECS[spec])
    assert parse_text(format_syntax(tree)) == tree


@pytest.mark.parametrize("name", ["invoke", "respond", "refines", "linearizable", "failed", "with"])
def test_the_new_keywords_are_still_names(name):
    system_of(TOKENS.replace("has", name))
    system_of(
        TOKENS.replace(
            "    action take when free:", f"    def {name}(x):\n        pass\n    action a:\n        {name}(1)"
        )
    )


def test_symmetry_is_kept_only_if_the_abstract_spec_has_it(abstract):
    assert "Client" in system_of(REGISTER).symmetric
    assert "Node" in system_of(CONCRETE).symmetric
    abstract.write_text(ABSTRACT.replace("[N]", "[N] ordered").replace("hour < 2", "hour <= self"))
    assert "Node" not in system_of(CONCRETE).symmetric


def test_monitor_needs_no_more_states_than_a_manual_encoding():
    by_hand = REGISTER
    for old, new in {
        "invoke write(1)": "call(1)",
        "invoke read": "call(0)",
        "respond write": "finish(1)",
        "respond read with v": "finish(v)",
        "linearizable history: register with initial = 0": "invariant history: worlds != {}",
        "process Client[3]:": """record World(value: 0..1, results: map[Client, 0..1])
shared var calls: map[Client, 0..1] = {}
shared var worlds: set[World] = {World(0, {})}
def apply(w, c, argument) = World(max(w.value, argument), w.results + {c: max(w.value, argument)})
process Client[3] ordered:
    def call(argument):
        calls[self] = argument
        for i in 1..3:
            worlds += {apply(w, c, calls[c]) for w in worlds for c in calls if c not in w.results}
    def finish(result):
        worlds = {World(w.value, w.results - {self}) for w in worlds if get(w.results, self, 2) == result}
        calls -= {self}""",
    }.items():
        by_hand = by_hand.replace(old, new)

    def states(text, reduce):
        return (
            check_text(f"{text}check c: OPS = 2 expect holds\n", CheckOptions(reduce=reduce))
            .checks[0]
            .statistics.states
        )

    assert states(REGISTER, "symmetry") < states(REGISTER, "none") <= states(by_hand, "none")


def test_a_single_process_cannot_be_resized(abstract):
    abstract.write_text(ABSTRACT.replace("Node[N]", "Node"))
    with pytest.raises(SpecError) as raised:
        system_of(CONCRETE.replace("Node[p].hour = p.half / 2", "Node.hour = 0"))
    assert "rename one of them" in raised.value.diagnostics[0].help


def test_a_shipped_example_does_not_replace_a_missing_file_silently(abstract):
    text = """protocol Idle
process P:
    var chosen: set[0..1] = {}
refines consensus "consensus.dsc":
    Decree.proposed = {}
    Decree.chosen = P.chosen
"""
    assert "the shipped example" in report_as_text(check_text(text, CheckOptions()))
    assert "the shipped example" in report_as_text(check_text(text, CheckOptions()), TextOptions(quiet=True))
    shutil.copy(examples_folder() / "consensus.dsc", abstract.parent)
    assert "the shipped example" not in report_as_text(check_text(text, CheckOptions()))


def test_watch_notices_a_change_of_the_referenced_spec(abstract, monkeypatch, capsys):
    abstract.with_name("halves.dsc").write_text(CONCRETE)
    edits = [ABSTRACT.replace("hour < 2", "hour < 1")]

    def meanwhile(_seconds):
        if not edits:
            raise KeyboardInterrupt
        abstract.write_text(edits.pop())

    monkeypatch.setattr("dscheck.cli.check.time", SimpleNamespace(sleep=meanwhile))
    run(["check", "halves.dsc", "--watch"])
    sums = [line for line in capsys.readouterr().out.splitlines() if line.startswith("1 check")]
    assert sums == ["1 check: 1 met", "1 check: 1 not met"]


def test_a_change_of_the_referenced_spec_invalidates_the_pytest_cache(pytester, monkeypatch):
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    pytester.makefile(".dsc", halves=CONCRETE, clock=ABSTRACT)
    arguments = ("-p", "dscheck.integrations.pytest_plugin", "halves.dsc")
    pytester.runpytest_inprocess(*arguments).assert_outcomes(passed=1)
    pytester.makefile(".dsc", clock=ABSTRACT.replace("hour < 2", "hour < 1"))
    pytester.runpytest_inprocess(*arguments).assert_outcomes(failed=1)


def test_a_checkpoint_keeps_the_referenced_spec(abstract):
    abstract.with_name("halves.dsc").write_text(CONCRETE)
    assert run(["check", "halves.dsc", "--checkpoint", "saved", "--max-states", "5"]) != 0
    abstract.unlink()
    assert run(["resume", "saved", "--max-states", "1000"]) == 0


@pytest.mark.parametrize(("end", "is_vacuous"), [(1, True), (2, False)])
def test_a_constant_mapping_is_vacuous(tmp_path, end, is_vacuous):
    (tmp_path / "clock.dsc").write_text(ABSTRACT)
    report = check_text(f"{CONCRETE}check c: END = {end} expect holds\n", CheckOptions(), path=str(tmp_path / "a.dsc"))
    warnings = [warning.text for warning in report.checks[0].warnings if warning.kind == "doubt"]
    assert warnings == ["hours: no step changes the mapped state"] * is_vacuous
