"""Which rows a sweep has, and which keys and values it refuses."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.pipeline.sweeps.rows import origin_of, plan_rows
from tests.support.fixtures.sweep_specs import ADD, DEADLINE, outcomes, swept
from tests.support.fixtures.tiered_cases import one_healthy

PAIR = """protocol Pair
const N = 2 in 1..4
const F = 1
const WAIT = 2s
message Ping
process Node[N]:
    var heard: bool = false
    timer retry = WAIT
    on start:
        start retry
    on timeout retry:
        send Ping to others
    on Ping:
        heard = true
invariant sane: forall p in Node: p.heard or not p.heard
"""


def planned(text, check=None, fixed=None, **varied):
    varied = {key.replace("__", "."): value for key, value in varied.items()}
    origin = origin_of(read_spec(SourceFile("spec.dsc", text)), check, fixed or {}, varied)
    return origin, plan_rows(origin, varied)


def words(row):
    return " ".join(f"{key.partition('.')[2] or key}={value}" for key, value in row.heading.settings.items())


def rows_of(declarations, check=None):
    """Return the settings of each row after the first, with whether it has an effect."""
    _, rows = planned(PAIR + declarations, check)
    return {words(row): not row.heading.no_effect for row in rows[1:]}


def test_each_row_adds_one_fault():
    assert list(rows_of("network:\n    order fifo\n    loss up to 1\n")) == [
        "order=unordered", "loss=2", "duplicate=1", "crash.Node=1", "crash.Node=1 recover.Node=1",
        "cut=1", "timed=false",
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("declarations", "row", "has_effect"),
    one_healthy(
        [
            ("faults:\n    crash up to 1\n", "crash.Node=2", True),
            ("faults:\n    crash up to 2\n", "crash.Node=3", False),
            ("faults:\n    crash up to 2\n    recover up to 1\n", "crash.Node=3", True),
            ("faults:\n    crash up to 1\n    down up to 1\n    recover up to 0\n", "crash.Node=2", False),
            ("faults:\n    crash up to 1\n    total up to 1\n", "crash.Node=2", False),
            ("faults:\n    crash up to 1\n    total up to 1\n", "crash.Node=1 recover.Node=1", True),
            (
                "faults:\n    crash up to 1\n    recover up to 1\n    total up to 1\n",
                "crash.Node=2 recover.Node=2",
                False,
            ),
            ("faults:\n    crash up to 1\n    total up to 1\n", "loss=1", True),
            ("faults:\n    crash up to 1\n    total up to 1\n", "total=2", False),
            ("faults:\n    crash up to 2\n    total up to 1\n", "total=2", True),
            ("faults:\n    total up to 0\n", "duplicate=1", False),
            ("faults:\n    down up to 1\n", "down.Node=2", True),
            ("faults:\n    down up to 2\n", "down.Node=3", False),
            ("faults:\n    down up to 1\n    crash up to 1\n", "down.Node=2", False),
            ("faults:\n    down up to 0\n    crash up to 1\n", "crash.Node=1 recover.Node=1", None),
            ("faults:\n    down up to 1\n", "crash.Node=1", None),
            ("faults:\n    byzantine up to 0\n", "byzantine.Node=1", True),
            ("faults:\n    byzantine up to 2\n", "byzantine.Node=3", False),
            ("faults:\n    pause up to 1\n", "pause.Node=2", True),
            ("", "byzantine.Node=1", None),
            ("network:\n    duplicate\n", "duplicate=1", None),
            ("network:\n    cut up to 1\n", "cut=2", False),
            ("network:\n    cut up to 1\n    heal\n", "cut=2", True),
        ],
        healthy=True,
    ),
)
def test_a_row_has_no_effect_if_its_fault_cannot_occur(declarations, row, has_effect):
    assert rows_of(declarations).get(row) is has_effect


@pytest.mark.parametrize("recoveries", ["recover up to 1", "recover up to 9", "down up to 1"])
def test_spare_recoveries_add_no_second_fault(recoveries):
    _, rows = planned(f"{PAIR}faults:\n    crash up to 0\n    {recoveries}\n")
    settings = {row.heading.fault: words(row) for row in rows}
    assert settings["Node crashes"] == "recover.Node=0 crash.Node=1"
    assert settings["Node restarts"] == "crash.Node=1 recover.Node=1"


def test_a_spec_without_messages_gets_no_network_faults():
    _, rows = planned(DEADLINE, fixed={"network.order": "fifo"})
    assert [row.heading.fault for row in rows] == ["as written", "Node crashes", "Node restarts", "no timing"]


def test_a_duplicate_of_kept_messages_has_no_effect():
    _, rows = planned(PAIR.replace("message Ping", "message Ping kept"), network__duplicate="0,1")
    assert [bool(row.heading.no_effect) for row in rows] == [False, True]


def test_a_fault_that_no_run_has_does_not_hold(tmp_path):
    silent = ADD.replace("    on start:", "    var wants = false\n    on start: pass\n    action ask when wants:")
    silent = silent.replace("final: Server.total >= 1\n", "")
    reliable, lossy = swept(tmp_path, silent, vary={"network.loss": "0,1"}).rows
    assert reliable.properties
    assert lossy.no_effect
    assert not lossy.properties


def test_a_budget_that_grows_with_every_size_gets_no_row():
    rows = rows_of("faults:\n    crash up to N - 1\ncheck all: N = every, timed = false expect holds\n", "all")
    assert "loss=1" in rows
    assert not [row for row in rows if "crash" in row]


@pytest.mark.parametrize(
    ("varied", "expected"),
    [
        ({"N": "1..3"}, ["N=1", "N=2", "N=3"]),
        ({"N": "4, 1..2,2"}, ["N=4", "N=1", "N=2"]),
        ({"N": "{2,3}", "F": "0,1"}, ["N=2 F=0", "N=2 F=1", "N=3 F=0", "N=3 F=1"]),
        ({"WAIT": "1s..3s"}, ["WAIT=1s", "WAIT=2s", "WAIT=3s"]),
        ({"network.delay": "0..20ms,0..1s"}, ["delay=0..20ms", "delay=0..1s"]),
        ({"only": "{sane},{}"}, ["only={sane}", "only={}"]),
        ({"faults.crash": "1"}, ["crash.Node=1"]),
    ],
)
def test_values_give_all_combinations(varied, expected):
    assert list(map(words, planned(PAIR, **varied)[1])) == expected


def test_a_check_that_is_a_sweep_adds_its_keys():
    text = PAIR + "check all: N in 2..3, F in {0, N - 1} expect holds\n"
    assert list(map(words, planned(text, "all", WAIT="1s")[1])) == [
        "WAIT=1s N=2 F=0", "WAIT=1s N=2 F=1", "WAIT=1s N=3 F=0", "WAIT=1s N=3 F=2",
    ]  # fmt: skip
    assert list(map(words, planned(text, "all", N="4")[1])) == ["N=4 F=0", "N=4 F=3"]
    origin, rows = planned(text, "all[N=3,F=2]")
    assert origin.plan(rows[1].varied).configuration.constants["F"] == 2


@pytest.mark.parametrize(
    ("own", "key", "value", "shown"),
    [
        ("N = 3", "N", "4", "N"),
        ("faults.crash = 2", "faults.crash.Node", "1", "faults.crash.Node"),
        ("faults.crash.Node = 2", "faults.crash", "1", "faults.crash.Node"),
        ("timers.Node.retry = 5s", "timers.retry", "1s", "timers.Node.retry"),
        ("timers.retry = 5s", "timers.Node.retry", "1s", "timers.Node.retry"),
    ],
)
@pytest.mark.parametrize("name", ["own", "network"])
def test_a_varied_value_overrides_that_of_the_check(name, own, key, value, shown):
    origin, (row,) = planned(f"{PAIR}check {name}: {own} expect holds\n", name, **{key: value})
    assert origin.plan(row.varied).configuration.shown()[shown] == value


def test_an_added_cut_keeps_the_policy_of_the_command_line():
    origin, rows = planned(PAIR, fixed={"N": "3", "network.cut": "1 drop"})
    configuration = next(origin.plan(row.varied) for row in rows if words(row) == "cut=2").configuration
    assert (configuration.cut, configuration.on_cut) == (2, "drop")


@pytest.mark.parametrize(
    ("fixed", "varied", "expected"),
    [
        ({}, {"M": "1,2"}, "no setting named `M`"),
        ({"M": "1"}, {}, "no setting named `M`"),
        ({}, {"N": "2,true"}, "--vary N=true"),
        ({}, {"N": "2,,3"}, "missing"),
        ({}, {"N": "3..2"}, "empty"),
        ({}, {"N": "1..F"}, "integers"),
        ({}, {"N": "2;3"}, "--vary N=2;3"),
        ({}, {"WAIT": "1s,2"}, "--vary WAIT=2"),
        ({}, {"network.order": "fifo,lifo"}, "--vary network.order=lifo"),
        ({}, {"network.loss": "-1..1"}, "non-negative"),
        ({"faults.crash": "1"}, {"faults.crash.Node": "1,2"}, "also sets"),
        ({}, {"F": "0..999999999999"}, "limit"),
        ({}, {"F": "1..101", "network.loss": "1..100"}, "limit"),
    ],
)
def test_a_wrong_key_or_value_is_an_error_before_any_search(fixed, varied, expected):
    with pytest.raises(SpecError, match=expected):
        planned(PAIR, fixed=fixed, **varied)


def test_a_refused_combination_leaves_the_other_rows(tmp_path):
    rows = swept(tmp_path, ADD, vary={"LIMIT": [3, 4]}).rows
    assert [(bool(row.properties), "1..3" in row.refused) for row in rows] == [(True, False), (False, True)]
    _, rows = planned(PAIR, fixed={"faults.pause_for": "1s..2s"}, faults__pause="0,1")
    assert [bool(row.heading.refused) for row in rows] == [True, False]


def test_a_combination_that_cannot_be_lowered_is_refused(tmp_path):
    text = DEADLINE + "chance lucky: Node.rung\n"
    timed, untimed = swept(tmp_path, text, vary={"timed": [True, False]}).rows
    assert "durations" in timed.refused
    assert outcomes(untimed)["lucky"] == "holds"


@pytest.mark.parametrize("varied", [{"LIMIT": [4, 5]}, {"faults.crash.Server": [2]}])
def test_a_table_in_which_no_row_can_run_is_an_error(tmp_path, varied):
    with pytest.raises(SpecError):
        swept(tmp_path, ADD, vary=varied)
